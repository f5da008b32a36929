package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.JoinedCursor;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.cache.HotRows;
import io.cairn.engine.rows.cache.RowCache;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Warms the row cache with keys, with the elements of each set, hash and sorted set, or with the rows that were hot
 * before. A sequential scan costs far less than the equivalent point lookups, and afterwards the caches can also prove
 * that an element is absent. {@link WarmupPace} sets its speed.
 *
 * <p>Rows are added between commits, updated with any newer version from the write buffer. A scan that reports
 * success must have passed on every row, because the cache then treats all other elements as absent.
 *
 * <p><i>Thread-safe.</i>
 */
final class CacheWarmer {
    /** The number of rows added to the cache at a time, while commits are blocked. */
    private static final int BATCH_ROWS = 256;

    /** Long rows end a batch earlier, because several threads hold one each. */
    private static final int BATCH_BYTES = LargeRows.THRESHOLD_BYTES;

    /** The number of rows after which a batch ends, however few of them are wanted. */
    private static final int SCANNED_MAX = 16 * BATCH_ROWS;

    /** A placeholder for rows that are too long to cache. Loading them could exhaust the heap. */
    private static final byte[] TOO_LONG = new byte[RowCache.TOO_LONG];

    /**
     * Reads from the write buffer and RocksDB, bypassing all caches. Caches are notified of a commit one after another,
     * so another cache may still lack a row that the cache being filled has already skipped.
     */
    @FunctionalInterface
    interface Stored {
        RowCursor cursor(Family family, byte[] from, byte @Nullable [] to);
    }

    private final Stored store;
    private final WriteBuffer buffer;
    private final Lock writing;
    private final WarmupPace pace;

    /** @param writing the lock that every commit holds */
    CacheWarmer(Stored store, WriteBuffer buffer, Lock writing, WarmupPace pace) {
        this.store = store;
        this.buffer = buffer;
        this.writing = writing;
        this.pace = pace;
    }

    /**
     * Fills the cache with a range of keys, and returns whether it received all of them.
     *
     * @param withValues whether to read the value rows too; otherwise only the heads of long rows are cached
     * @param found receives each row that is short enough to be cached
     */
    boolean keys(byte[] from, byte @Nullable [] to, RowCache cache, boolean withValues, Consumer<byte[]> found) {
        return fill(Family.META, from, to, withValues, hash -> true, rows -> {
            for (RowCache.Row each : rows) {
                byte[] row = each.row();
                if (row != null && row != TOO_LONG) {
                    found.accept(row);
                }
            }
            return cache.refill(rows);
        });
    }

    /** Fills the cache with the hot rows of a range, and returns whether it received all of them. */
    boolean hotRows(Family family, byte[] from, byte @Nullable [] to, HotRows hot, RowCache cache) {
        return fill(family, from, to, family == Family.META, hot::mayContain, cache::refill);
    }

    /** Fills the cache with a range of elements, and returns whether it received all of them. */
    boolean elements(byte[] from, byte @Nullable [] to, RowCache cache) {
        return fill(Family.ROWS, from, to, false, hash -> true, cache::refill);
    }

    /** Adds the rows of a range to a cache, and returns whether it accepted all of them. */
    private boolean fill(
            Family family,
            byte[] from,
            byte @Nullable [] to,
            boolean withValues,
            IntPredicate wanted,
            Predicate<List<RowCache.Row>> cache) {
        List<RowCache.Row> rows = new ArrayList<>(BATCH_ROWS);
        long rowBytes = pace.rowBytes(family, withValues);
        for (byte[] next = from; next != null; ) {
            long flushed = buffer.flushedFrame();
            byte[] first = next;
            RowCursor stored = store.cursor(family, first, to);
            try (JoinedCursor joined = new JoinedCursor(stored, () -> store.cursor(Family.VALUES, first, to))) {
                stored.seekToFirst();
                while (next != null) {
                    int scanned = read(family, stored, withValues ? joined : null, wanted, rows);
                    writing.lock();
                    try {
                        rows.replaceAll(row -> newest(family, row));
                        if (buffer.flushedFrame() != flushed) {
                            break; // reopen the cursor: newer rows may have been flushed out of the buffer
                        }
                        if (buffer.isClosed() || !cache.test(rows)) {
                            return false;
                        }
                    } finally {
                        writing.unlock();
                    }
                    next = stored.valid() ? stored.key() : null;
                    pace.pause(family, scanned, rowBytes);
                }
            }
        }
        return true;
    }

    /**
     * Reads the next batch of rows whose hashes are wanted, and returns the number that it has scanned. {@code joined}
     * follows the same cursor, or is null if no value rows are wanted.
     */
    private int read(
            Family family,
            RowCursor rows,
            @Nullable JoinedCursor joined,
            IntPredicate wanted,
            List<RowCache.Row> into) {
        int scanned = 0;
        long bytes = 0;
        into.clear();
        for (; rows.valid() && into.size() < BATCH_ROWS && bytes < BATCH_BYTES && scanned < SCANNED_MAX; rows.next()) {
            scanned++;
            byte[] full = rows.key();
            int namespace = family == Family.META ? MetaKey.namespace(full) : 0;
            byte[] key = family == Family.META ? MetaKey.name(full) : full;
            int hash = RowHash.of(namespace, key);
            if (!wanted.test(hash)) {
                continue;
            }
            byte[] row = rows.valueBytes() < TOO_LONG.length ? rows.value() : TOO_LONG;
            if (family == Family.META) {
                buffer.foundInMeta(row);
            }
            if (joined != null && SplitRow.isHead(row) && SplitRow.payloadBytes(row) < TOO_LONG.length) {
                // A key that is written meanwhile may get the wrong value or none, but newest() replaces its row.
                byte[] value = joined.valueRow();
                row = value != null && SplitRow.matches(row, value) ? SplitRow.join(row, value) : row;
            }
            into.add(new RowCache.Row(hash, namespace, key, row));
            bytes += key.length + (row.length < TOO_LONG.length ? row.length : 0);
        }
        return scanned;
    }

    private RowCache.Row newest(Family family, RowCache.Row read) {
        byte[] row = buffer.find(family, read.hash(), read.namespace(), read.key());
        return row == null
                ? read
                : new RowCache.Row(
                        read.hash(), read.namespace(), read.key(), row == RowChanges.DELETED ? null : cacheable(row));
    }

    private static byte[] cacheable(byte[] row) {
        return row.length < TOO_LONG.length ? row : TOO_LONG;
    }
}
