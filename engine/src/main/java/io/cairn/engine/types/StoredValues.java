package io.cairn.engine.types;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.element.BatchElements;
import io.cairn.engine.types.element.CollectionLoader;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.engine.types.list.Lists;
import io.cairn.engine.types.set.Sets;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.engine.types.stream.StreamDrain;
import io.cairn.engine.types.stream.StreamLoader;
import io.cairn.engine.types.string.Strings;
import io.cairn.engine.types.zset.SortedSets;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/**
 * Type-independent access to stored values: draining them from a view into a sink, and bulk-loading them into a batch.
 *
 * <p><i>Thread-safe.</i>
 */
public final class StoredValues {
    private StoredValues() {}

    /** Number of elements, entries or items; 1 for a string. */
    public static long count(byte[] row) {
        return switch (MetaRow.type(row)) {
            case STRING -> 1;
            case LIST -> Lists.size(row);
            case SET -> Sets.count(row);
            case ZSET -> SortedSets.size(row);
            case HASH -> Hashes.count(row);
            case STREAM -> StoredStream.length(row);
        };
    }

    /** Sends a key's value to the sink. */
    public static void drain(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        switch (MetaRow.type(row)) {
            case STRING -> Strings.drain(view, db, key, row, sink);
            case LIST -> Lists.drain(db, key, row, view, sink);
            case SET -> Sets.drain(db, key, row, view, sink);
            case ZSET -> SortedSets.drain(db, key, row, view, sink);
            case HASH -> Hashes.drain(db, key, row, view, sink);
            case STREAM -> StreamDrain.drain(db, key, row, view, sink);
        }
    }

    /** Sends a key's value to the sink as the batch sees it. The key's stripe must be held if the value is in rows. */
    public static void drain(CommandBatch batch, int db, byte[] key, byte[] row, EntrySink sink) throws IOException {
        drain(db, key, row, new BatchElements(batch), sink);
    }

    /**
     * Sends only a stream's groups, consumers and producers to the sink, with no entries or pending entries. Adding the
     * entries and claims afterwards and setting the state again reproduces the stream.
     */
    public static void drainGroups(CommandBatch batch, int db, byte[] key, byte[] row, EntrySink sink)
            throws IOException {
        StreamDrain.drainGroups(db, key, row, new BatchElements(batch), sink);
    }

    /** The meta row of a string; chunks of a large one go to the batch. */
    public static byte[] string(long expireAtMillis, byte[] value, RowBatch rowBatch, LongSupplier versions) {
        return Strings.load(rowBatch, versions, expireAtMillis, value);
    }

    /** Returns the meta row of a long string. Each chunk's key and value are passed to {@code chunks} as it is read. */
    public static byte[] longString(
            long expireAtMillis, int length, InputStream value, long version, BiConsumer<byte[], byte[]> chunks)
            throws IOException {
        return Strings.load(version, length, value, expireAtMillis, chunks);
    }

    /** A loader of a collection with {@code count} elements. */
    public static CollectionLoader loader(
            ValueType type, long count, long expireAtMillis, Limits limits, RowBatch rowBatch, LongSupplier versions) {
        return switch (type) {
            case STRING -> throw new IllegalArgumentException("a string is not a collection");
            case LIST -> Lists.loader(count, expireAtMillis, limits, rowBatch, versions);
            case SET -> Sets.loader(count, expireAtMillis, limits, rowBatch, versions);
            case ZSET -> SortedSets.loader(count, expireAtMillis, limits, rowBatch, versions);
            case HASH -> Hashes.loader(count, expireAtMillis, limits, rowBatch, versions);
            case STREAM -> new StreamLoader(expireAtMillis, rowBatch, versions.getAsLong());
        };
    }
}
