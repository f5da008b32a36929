package io.cairn.engine.keyspace.state;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Key counts stored in one row per cluster slot, or per database when there are many. Tracks the totals and which rows
 * are out of date.
 *
 * <pre>
 *   SYSTEM prefix(1) number(2):  keys(8) expires(8)
 * </pre>
 *
 * <p><i>Guarded by the commit lock; {@link #keys} and {@link #expires} may be read by any thread.</i>
 */
final class CountRows {
    /** Receives the counts of one row. */
    @FunctionalInterface
    interface Visitor {
        void counts(int number, long keys, long expires);
    }

    private final byte prefix;
    private final AtomicLong keys = new AtomicLong();
    private final AtomicLong expires = new AtomicLong();
    private final BitSet changed = new BitSet();

    /** Rows whose keys begin with {@code prefix}. */
    CountRows(byte prefix) {
        this.prefix = prefix;
    }

    long keys() {
        return keys.get();
    }

    long expires() {
        return expires.get();
    }

    void count(int number, long moreKeys, long moreExpires) {
        if (moreKeys != 0 || moreExpires != 0) {
            keys.addAndGet(moreKeys);
            expires.addAndGet(moreExpires);
            changed.set(number);
        }
    }

    /** Adds the rows whose counts have changed. */
    void writeTo(RowBatch batch, AtomicLongArray keysOf, AtomicLongArray expiresOf) {
        for (int number = changed.nextSetBit(0); number >= 0; number = changed.nextSetBit(number + 1)) {
            byte[] key =
                    ByteBuffer.allocate(3).put(prefix).putShort((short) number).array();
            byte[] counts = ByteBuffer.allocate(16)
                    .putLong(keysOf.get(number))
                    .putLong(expiresOf.get(number))
                    .array();
            batch.put(Family.SYSTEM, key, counts);
        }
        changed.clear();
    }

    /** Marks all rows as up to date. */
    void written() {
        changed.clear();
    }

    /**
     * Marks the first {@code rows} rows as out of date, since they may predate a period when the counts were in the
     * applied row.
     */
    void outdated(int rows) {
        changed.set(0, rows);
    }

    /** Visits the rows, and returns false if it has skipped some. */
    static boolean read(RowView view, byte prefix, boolean skipsCorrupt, Visitor visitor) {
        byte[] to = {(byte) (prefix + 1)};
        try (RowCursor cursor = view.cursor(Family.SYSTEM, new byte[] {prefix}, to, ReadMode.DISK)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                ByteBuffer counts = ByteBuffer.wrap(cursor.value());
                int number = ByteBuffer.wrap(cursor.key()).getShort(1) & 0xFFFF;
                visitor.counts(number, counts.getLong(), counts.getLong());
            }
            return true;
        } catch (CorruptStoreException e) {
            if (!skipsCorrupt) {
                throw e;
            }
            return false;
        }
    }
}
