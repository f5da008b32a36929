package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.cache.KeyFilter;
import io.cairn.engine.rows.cache.RowCache;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Brings rows back into their caches when the store has been opened: those of all keys, then those of each set, hash and sorted set. To read them in
 * the order of their keys takes a tenth of what it costs to look for each one when somebody asks for it, and afterwards memory also knows what is not
 * there. At first nearly everybody waits for rows, so it goes as fast as it can; later it leaves the processors to others for most of the time.
 *
 * <p>Rows are added between two commits, with what the write buffer has of them by then. Nothing depends on it.
 *
 * <p><i>Confined to the {@code cache-refill} thread.</i>
 */
final class Refill {
    /** Commits wait while so many are put into the cache. */
    private static final int ROWS_AT_ONCE = 256;

    private static final int COLLECTIONS_MAX = 1 << 16;

    /** Stands for a row that no cache takes: together such rows could take more than the heap. */
    private static final byte[] TOO_LONG = new byte[RowCache.TOO_LONG];

    private static final long HURRY_NANOS = TimeUnit.SECONDS.toNanos(20);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /**
     * Rows of write buffer and RocksDB, behind all caches: those hear of a commit one after the other, so one may still lack a row that the cache
     * which is filled has passed over.
     */
    @FunctionalInterface
    interface Stored {
        RowCursor cursor(Family family, byte[] from, byte @Nullable [] to);
    }

    private final Stored store;
    private final WriteBuffer buffer;
    private final Lock writing;
    private final Set<Long> versions = new TreeSet<>();
    private final long begunNanos = System.nanoTime();

    /** @param writing is held by each commit */
    Refill(Stored store, WriteBuffer buffer, Lock writing) {
        this.store = store;
        this.buffer = buffer;
        this.writing = writing;
    }

    /** Fills the cache of keys, and tells the filter of them; returns whether that were all. */
    boolean keys(RowCache cache, KeyFilter filter, ToLongFunction<byte[]> versionOfElements) {
        return fill(Family.META, new byte[0], null, rows -> {
            for (RowCache.Row each : rows) {
                filter.add(each.hash());
                byte[] row = each.row();
                long version = row == null || row == TOO_LONG ? -1 : versionOfElements.applyAsLong(row);
                if (version >= 0 && versions.size() < COLLECTIONS_MAX) {
                    versions.add(version);
                }
            }
            return cache.refill(rows);
        });
    }

    /** Fills the cache of elements with the collections of those keys, as far as it has room. */
    void elements(RowCache cache) {
        for (long version : versions) {
            if (!cache.complete(version, () -> fill(Family.ROWS, start(version), start(version + 1), cache::refill))) {
                return;
            }
        }
    }

    private static byte[] start(long version) {
        return ByteBuffer.allocate(Long.BYTES).putLong(version).array();
    }

    /** Returns whether all rows of a range were taken. */
    private boolean fill(Family family, byte[] from, byte @Nullable [] to, Predicate<List<RowCache.Row>> cache) {
        List<RowCache.Row> rows = new ArrayList<>(ROWS_AT_ONCE);
        for (byte[] next = from; next != null; ) {
            long flushed = buffer.flushedFrame();
            try (RowCursor stored = store.cursor(family, next, to)) {
                stored.seekToFirst();
                while (next != null) {
                    read(family, stored, rows);
                    writing.lock();
                    try {
                        rows.replaceAll(row -> newest(family, row));
                        if (buffer.flushedFrame() != flushed) {
                            break; // rows that are newer than the cursor's may have left the buffer
                        }
                        if (buffer.isClosed() || !cache.test(rows)) {
                            return false;
                        }
                    } finally {
                        writing.unlock();
                    }
                    next = stored.valid() ? stored.key() : null;
                    if (System.nanoTime() - begunNanos > HURRY_NANOS) {
                        LockSupport.parkNanos(this, PAUSE_NANOS * rows.size() / ROWS_AT_ONCE);
                    }
                }
            }
        }
        return true;
    }

    /** Reads the next few rows. */
    private static void read(Family family, RowCursor rows, List<RowCache.Row> into) {
        for (into.clear(); rows.valid() && into.size() < ROWS_AT_ONCE; rows.next()) {
            byte[] full = rows.key();
            int namespace = family == Family.META ? MetaKey.namespace(full) : 0;
            byte[] key = family == Family.META ? MetaKey.name(full) : full;
            byte[] row = rows.valueBytes() < TOO_LONG.length ? rows.value() : TOO_LONG;
            into.add(new RowCache.Row(RowHash.of(namespace, key), namespace, key, row));
        }
    }

    private RowCache.Row newest(Family family, RowCache.Row read) {
        byte[] row = buffer.find(family, read.hash(), read.namespace(), read.key());
        return row == null
                ? read
                : new RowCache.Row(
                        read.hash(),
                        read.namespace(),
                        read.key(),
                        row == RowChanges.DELETED ? null : row.length < TOO_LONG.length ? row : TOO_LONG);
    }
}
