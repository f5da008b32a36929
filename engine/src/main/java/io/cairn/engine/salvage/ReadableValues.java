package io.cairn.engine.salvage;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.ValueReadAhead;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Copies the values of ascending keys, each completely or not at all.
 *
 * <p>A value in rows is read once before it is copied. If that fails, it is assembled from the rows that are still
 * readable, provided that its type can prove that none is missing.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ReadableValues implements AutoCloseable {
    private final RowView rows;
    private final RowView readable = new Omitting();
    private final byte[] to;
    private @Nullable ReadableRows longValues;

    /** @param to the META key after all keys that will be copied */
    ReadableValues(RowView rows, byte[] to) {
        this.rows = rows;
        this.to = to;
    }

    /**
     * Sends a key to the sink, and returns its meta row. Returns null and sends nothing if the value is unreadable.
     *
     * @param scanned the key with its meta row or head, or null if that must be looked up
     */
    byte @Nullable [] copy(int db, byte[] metaKey, ValueReadAhead.@Nullable Key scanned, EntrySink sink)
            throws IOException {
        byte[] key = MetaKey.name(metaKey);
        RowView elements = scanned == null ? rows : scanned.rows();
        byte[] row;
        boolean isScannable;
        try {
            row = completeRow(metaKey, scanned == null ? null : scanned.row());
            isScannable = !MetaRow.inRows(row) || isScannable(db, key, row, elements);
            if (!isScannable) {
                DataTypes.requireAllRows(row, readable);
            }
        } catch (CorruptStoreException e) {
            return null; // the caller reports the loss
        }
        if (isScannable) {
            DataTypes.drain(db, key, row, elements, sink);
        } else {
            DataTypes.drainReadable(db, key, row, readable, sink);
        }
        return row;
    }

    private byte[] completeRow(byte[] metaKey, byte @Nullable [] scanned) {
        if (scanned != null && !SplitRow.isHead(scanned)) {
            return scanned;
        }
        byte[] value = scanned == null ? null : longValue(metaKey);
        return scanned != null && value != null
                ? SplitRow.join(scanned, value)
                : Objects.requireNonNull(rows.get(Family.META, metaKey, ReadMode.DISK), "the key has vanished");
    }

    /** Reads VALUES sequentially. A row that this misses may still be in the row cache. */
    private byte @Nullable [] longValue(byte[] metaKey) {
        if (longValues == null) {
            longValues = new ReadableRows(rows, new RowRange(Family.VALUES, metaKey, to), unreadable -> {});
        }
        while (longValues.valid() && Arrays.compareUnsigned(longValues.key(), metaKey) < 0) {
            longValues.next();
        }
        return longValues.valid() && Arrays.equals(longValues.key(), metaKey) ? longValues.value() : null;
    }

    private static boolean isScannable(int db, byte[] key, byte[] row, RowView elements) throws IOException {
        try {
            DataTypes.drain(db, key, row, elements, new EntrySink.Discarding());
            return true;
        } catch (CorruptStoreException e) {
            return false;
        }
    }

    @Override
    public void close() {
        if (longValues != null) {
            longValues.close();
        }
    }

    /** The view whose cursors over ROWS omit unreadable rows. No count would reveal a missing expiry time in SCORES. */
    private final class Omitting implements RowView {
        @Override
        public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
            return rows.get(family, key, mode);
        }

        @Override
        public RowCursor cursor(Family family, byte[] from, byte @Nullable [] end, ReadMode mode) {
            return family == Family.ROWS && end != null
                    ? rows.readableRows(family, from, end, unreadable -> {})
                    : rows.cursor(family, from, end, mode);
        }

        @Override
        public void close() {
            // The caller owns the rows.
        }
    }
}
