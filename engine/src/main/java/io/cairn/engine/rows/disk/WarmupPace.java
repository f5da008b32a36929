package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.cold.KeySummary;
import io.cairn.engine.rows.rocks.RocksDatabase;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * The speed of a cache warm-up. It is unlimited while upkeep waits for it, and in the normal phase it leaves most of the
 * CPU time to other threads. While clients wait for a slow disk, it leaves them most of that disk's throughput. A scan
 * that busy clients do not need {@linkplain RefillDemand at present} nearly stops.
 *
 * <p><i>Thread-safe.</i>
 */
final class WarmupPace {
    /** The number of threads that may scan at once. */
    static final int THREADS = 4;

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long NANOS_PER_ROW = 4000;
    private static final long NANOS_PER_DISPENSABLE_ROW = 200_000;

    /** Closing the store waits for a pause. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RocksDatabase database;
    private final Predicate<Family> isDispensable;

    WarmupPace(RocksDatabase database, Predicate<Family> isDispensable) {
        this.isDispensable = isDispensable;
        this.database = database;
    }

    /** The average number of bytes that a scan reads from disk per row. */
    long rowBytes(Family family, boolean withValues) {
        long bytes = database.bytes(family) + (withValues ? database.bytes(Family.VALUES) : 0);
        return bytes / Math.max(1, database.estimatedRows(family));
    }

    /** Waits while the phase defers the warm-up, unless the database is closed. */
    static void awaitTurn(RocksDatabase database) {
        while (database.priorities().defersWarmup() && !database.isClosed()) {
            LockSupport.parkNanos(database, POLL_NANOS);
        }
    }

    /** Pauses a thread that has scanned some rows of the given average size. */
    void pause(Family family, int rows, long rowBytes) {
        awaitTurn(database);
        LockSupport.parkNanos(
                this,
                isDispensable.test(family) && !database.priorities().defersMisses() // waiting requests count no misses
                        ? rows * NANOS_PER_DISPENSABLE_ROW
                        : pauseNanos(
                                rows,
                                rowBytes,
                                !database.priorities().defersUpkeep(),
                                database.reads().isSlowAndBusy()));
    }

    static long pauseNanos(int rows, long rowBytes, boolean yieldsCpu, boolean yieldsDisk) {
        double forDisk = yieldsDisk ? 1e9 * THREADS * rows * rowBytes / KeySummary.YIELDING_BYTES_PER_SECOND : 0;
        long forCpu = yieldsCpu ? rows * NANOS_PER_ROW : 0;
        return Math.min(MAX_PAUSE_NANOS, Math.max(forCpu, (long) forDisk));
    }
}
