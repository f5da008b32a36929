package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.cold.KeySummary;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.platform.time.Stopwatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The speed of a cache warm-up. It is unlimited at first, while most requests miss the cache, and later leaves most of the
 * CPU time to other threads. While clients wait for a slow disk, it leaves them most of that disk's throughput. A scan
 * that busy clients do not need {@linkplain RefillDemand at present} nearly stops.
 *
 * <p><i>Thread-safe.</i>
 */
final class WarmupPace {
    /** The number of threads that may scan at once. */
    static final int THREADS = 4;

    private static final long FULL_SPEED_NANOS = TimeUnit.SECONDS.toNanos(20);
    private static final long NANOS_PER_ROW = 4000;
    private static final long NANOS_PER_DISPENSABLE_ROW = 100_000;

    /** Closing the store waits for a pause. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final RocksDatabase database;
    private final Predicate<Family> isDispensable;
    private final BooleanSupplier yields;
    private final long startNanos = Stopwatch.nanos();

    /** @param yields whether other work should have the CPUs, which counts only while the speed is unlimited */
    WarmupPace(RocksDatabase database, Predicate<Family> isDispensable, BooleanSupplier yields) {
        this.yields = yields;
        this.isDispensable = isDispensable;
        this.database = database;
    }

    /** The average number of bytes that a scan reads from disk per row. */
    long rowBytes(Family family, boolean withValues) {
        long bytes = database.bytes(family) + (withValues ? database.bytes(Family.VALUES) : 0);
        return bytes / Math.max(1, database.estimatedRows(family));
    }

    /** How long a thread pauses after it has scanned some rows of the given average size. */
    long pauseNanos(Family family, int rows, long rowBytes) {
        if (isDispensable.test(family)
                || (yields.getAsBoolean() && Stopwatch.nanos() - startNanos < FULL_SPEED_NANOS)) {
            return rows * NANOS_PER_DISPENSABLE_ROW;
        }
        return pauseNanos(
                rows, rowBytes, Stopwatch.nanos() - startNanos, database.reads().isSlowAndBusy());
    }

    static long pauseNanos(int rows, long rowBytes, long elapsedNanos, boolean yieldsDisk) {
        double forDisk = yieldsDisk ? 1e9 * THREADS * rows * rowBytes / KeySummary.YIELDING_BYTES_PER_SECOND : 0;
        long forCpu = elapsedNanos > FULL_SPEED_NANOS ? rows * NANOS_PER_ROW : 0;
        return Math.min(MAX_PAUSE_NANOS, Math.max(forCpu, (long) forDisk));
    }
}
