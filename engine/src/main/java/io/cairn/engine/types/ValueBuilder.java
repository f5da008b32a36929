package io.cairn.engine.types;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.NewRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.types.element.BatchElements;
import io.cairn.engine.types.element.CollectionLoader;
import io.cairn.engine.types.spi.CollectionType;
import io.cairn.engine.types.string.Strings;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * Builds one value of any type within a batch, for RESTORE and for results that are stored as new keys.
 *
 * <p>It accepts one key in the grammar of {@link EntrySink} and ignores the key's name and expiry. {@link #row} then
 * returns the meta row for the caller to set. By then, any element rows have been written through {@link NewRows} under
 * a new version.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class ValueBuilder implements EntrySink, AutoCloseable {
    /** A typical lower bound on the row size of a large value. */
    private static final int ROW_BYTES = 256;

    /** The fields of a module value may be compressed, so that a few bytes stand for a row. */
    private static final int MIN_COMPRESSED_ROW_BYTES = 4;

    private final CommandBatch batch;
    private final long bytes;
    private long elementBytes;
    private @Nullable NewRows rows;
    private @Nullable CollectionLoader open;
    private byte @Nullable [] row;

    /** Creates a builder for a value of about {@code bytes} bytes. */
    public ValueBuilder(CommandBatch batch, long bytes) {
        this.batch = batch;
        this.bytes = bytes;
    }

    /**
     * Reserves heap for a large element and its row. A small payload may expand to such an element.
     *
     * @param length the bytes of the element so far, or 0 once it has been added. Its row then stays reserved, unless it has
     *     gone to an SST file
     */
    public void reserveForElement(long length) {
        BatchNeeds needs = batch.needs();
        if (length > 0) {
            needs.requireHeap(2 * (length - elementBytes));
        } else {
            long releasedBytes = rows != null && rows.isIngested() ? 2 * elementBytes : elementBytes;
            needs.heldBytes(Math.max(0, needs.heldBytes() - releasedBytes));
        }
        elementBytes = length;
    }

    @Override
    public void string(int db, byte[] key, long expireAtMillis, byte[] value) {
        NewRows target = open(true, 0);
        row = Strings.load(BatchElements.to(target, batch), target::newVersion, MetaRow.NO_EXPIRY, value);
        target.finish();
    }

    @Override
    public void longString(int db, byte[] key, long expireAtMillis, int length, InputStream value) throws IOException {
        LargeRows.reading(length); // a small payload may expand to a large value
        batch.needs().expectRows(length / ROW_BYTES);
        NewRows target = open(true, length / ROW_BYTES);
        row = Strings.load( // in chunks, because a replica cannot refuse a value that exceeds its heap
                target.newVersion(),
                length,
                value,
                MetaRow.NO_EXPIRY,
                (chunkKey, chunk) -> target.put(Family.ROWS, chunkKey, chunk));
        target.finish();
    }

    @Override
    public void module(int db, byte[] key, long expireAtMillis, ValueType type, ModuleValue value) throws IOException {
        batch.needs().expectRows(bytes / MIN_COMPRESSED_ROW_BYTES);
        NewRows target = open(true, 0);
        row = DataTypes.module(type)
                .load(
                        value,
                        MetaRow.NO_EXPIRY,
                        target::newVersion,
                        (rowKey, bytes) -> target.put(Family.ROWS, rowKey, bytes));
        target.finish();
    }

    @Override
    public void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) {
        begin(type, count);
    }

    /** Opens a collection of {@code count} elements. */
    public void begin(ValueType type, long count) {
        CollectionType collection = DataTypes.collection(type);
        boolean isLongList = type == ValueType.LIST && count == UNKNOWN_COUNT;
        NewRows target =
                open(collection.loadsRowsOnce(count, batch.limits()), isLongList ? NewRows.MIN_INGESTED_ROWS : count);
        open = collection.loader(
                count, MetaRow.NO_EXPIRY, batch.limits(), BatchElements.to(target, batch), target::newVersion);
    }

    private NewRows open(boolean once, long count) {
        NewRows opened = new NewRows(batch, once ? Math.max(count, bytes / ROW_BYTES) : 0);
        rows = opened;
        return opened;
    }

    @Override
    public void element(byte[] element) {
        current().element(element);
    }

    @Override
    public void pair(byte[] field, byte[] value) {
        current().pair(field, value);
    }

    @Override
    public void timedPair(byte[] field, byte[] value, long fieldExpireAtMillis) {
        current().timedPair(field, value, fieldExpireAtMillis);
    }

    @Override
    public void scored(byte[] member, double score) {
        current().scored(member, score);
    }

    @Override
    public void part(StreamPart part) {
        current().part(part);
    }

    @Override
    public void end() {
        row = current().row();
        open = null;
        if (rows != null) {
            rows.finish();
        }
    }

    @Override
    public void close() {
        if (rows != null) {
            rows.close();
        }
    }

    private CollectionLoader current() {
        CollectionLoader loader = open;
        if (loader == null) {
            throw new IllegalStateException("no collection was begun");
        }
        return loader;
    }

    /** Returns the value's meta row without an expiry, or null if no value was received. */
    public byte @Nullable [] row() {
        return row;
    }
}
