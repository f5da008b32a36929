package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.cache.RowCache;
import io.cairn.wal.ThreadEnd;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the rows of a family back into their cache when the store has been opened, if all are likely to fit: a thread reads them in the order of
 * their keys, which takes a tenth of what it costs to look for each one when somebody asks for it. At first nearly everybody waits for rows, so it
 * goes as fast as it can; later it leaves the processors to others for most of the time.
 *
 * <p>Nothing depends on it.
 *
 * <p><i>Thread-safe.</i>
 */
final class Refill {
    private static final Logger LOG = LoggerFactory.getLogger(Refill.class);

    /** Commits wait while so many are put into the cache. */
    private static final int ROWS_AT_ONCE = 256;

    /** Stands for a row that no cache takes: together such rows could take more than the heap. */
    private static final byte[] TOO_LONG = new byte[RowCache.TOO_LONG];

    private static final long HURRY_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final RowView store;
    private final long bytes;
    private final Family family;
    private final RowCache cache;
    private final Consumer<List<RowCache.Row>> reader;
    private final Consumer<Boolean> ended;
    private final Thread thread = new Thread(this::run, "cache-refill");
    private volatile boolean closed;

    /**
     * Begins.
     *
     * @param bytes of the family's files
     * @param reader is shown all rows
     * @param ended is told at the end whether those were all of the family
     */
    Refill(
            RowView store,
            long bytes,
            Family family,
            RowCache cache,
            Consumer<List<RowCache.Row>> reader,
            Consumer<Boolean> ended) {
        this.store = store;
        this.bytes = bytes;
        this.family = family;
        this.cache = cache;
        this.reader = reader;
        this.ended = ended;
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        boolean isWhole = false;
        try {
            isWhole = bytes <= cache.capacityBytes() && fill();
        } catch (RuntimeException | Error e) { // whoever reads the rows meets the error, too, and says so
            LOG.debug("a cache is filled by what is asked for alone family={}", family, e);
        }
        ended.accept(isWhole);
    }

    /** Returns whether all rows were read. */
    private boolean fill() {
        long begunNanos = System.nanoTime();
        byte[] next = {};
        List<RowCache.Row> rows = new ArrayList<>(ROWS_AT_ONCE);
        while (next != null) {
            rows.clear();
            int[] stamps = cache.stamps();
            next = read(next, rows);
            reader.accept(rows);
            if (closed || !cache.refill(rows, stamps)) {
                return false;
            }
            if (System.nanoTime() - begunNanos > HURRY_NANOS) {
                LockSupport.parkNanos(this, PAUSE_NANOS);
            }
        }
        return true;
    }

    /** Reads some rows; returns where the next ones begin, or null if there are none. */
    private byte @Nullable [] read(byte[] from, List<RowCache.Row> into) {
        try (RowCursor rows = store.cursor(family, from, null, ReadOptions.DISK_ONCE)) {
            for (rows.seekToFirst(); rows.valid() && into.size() < ROWS_AT_ONCE; rows.next()) {
                int namespace = family == Family.META ? MetaKey.namespace(rows.key()) : 0;
                byte[] key = family == Family.META ? MetaKey.name(rows.key()) : rows.key();
                byte[] row = rows.valueBytes() < TOO_LONG.length ? rows.value() : TOO_LONG;
                into.add(new RowCache.Row(RowHash.of(namespace, key), namespace, key, row));
            }
            return rows.valid() ? rows.key() : null;
        }
    }

    /** Waits until nothing is under way. */
    void close() {
        closed = true;
        ThreadEnd.await(thread);
    }
}
