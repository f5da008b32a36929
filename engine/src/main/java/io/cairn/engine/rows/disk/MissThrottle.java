package io.cairn.engine.rows.disk;

import io.cairn.platform.time.Stopwatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the rate of cache misses during a short {@link CacheRefill}. A lookup in RocksDB costs many times as much CPU
 * time as a scanned row, and reads what the scan is about to read, so a busy server reaches its normal throughput sooner
 * if misses wait. The first ones do not, so that a few clients get their replies at once.
 *
 * <p>A <i>miss</i> is a client's command that needs a disk thread, however many rows it reads. It waits without a lock
 * or a thread, so it delays no command that finds its rows in the cache, nor the stream of a replica.
 *
 * <p>Life cycle: {@link #begin} at most once, then {@link #end}. The limit also ends by itself after five seconds.
 *
 * <p><i>Thread-safe.</i>
 */
final class MissThrottle {
    /** The number of misses that may arrive at once without waiting. */
    static final int BURST = 200;

    /** The interval between further misses, each of which takes up to 0.5 ms of CPU time in a JVM that has just started. */
    static final long NANOS_PER_MISS = TimeUnit.MILLISECONDS.toNanos(5);

    static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final LongSupplier clock;
    private final BooleanSupplier isDiskSlow;
    private volatile boolean isLimiting;

    // Guarded by this.
    private long deadlineNanos;
    private long nextNanos; // when the next miss may proceed

    /** @param isDiskSlow whether misses wait for the disk rather than for a CPU, in which case they are not limited */
    MissThrottle(BooleanSupplier isDiskSlow) {
        this(Stopwatch::nanos, isDiskSlow);
    }

    MissThrottle(LongSupplier clock, BooleanSupplier isDiskSlow) {
        this.clock = clock;
        this.isDiskSlow = isDiskSlow;
    }

    synchronized void begin() {
        long now = clock.getAsLong();
        deadlineNanos = now + MAX_NANOS;
        nextNanos = now - BURST * NANOS_PER_MISS;
        isLimiting = true;
    }

    /** Lifts the limit, and ends all waits. */
    void end() {
        isLimiting = false;
    }

    /** Counts misses, and returns the condition after which they may read from RocksDB, or null if they may now. */
    @Nullable
    BooleanSupplier admit(int misses) {
        long waitNanos = isLimiting ? reserve(misses) : 0;
        if (waitNanos == 0) {
            return null;
        }
        long dueNanos = clock.getAsLong() + waitNanos;
        return () -> !isLimiting || clock.getAsLong() - dueNanos >= 0;
    }

    /** Counts misses, and returns how many nanoseconds they have to wait. */
    synchronized long reserve(int misses) {
        long now = clock.getAsLong();
        if (now - deadlineNanos >= 0 || isDiskSlow.getAsBoolean()) {
            end();
        }
        if (!isLimiting) {
            return 0;
        }
        long waitNanos = Math.max(nextNanos - now, -BURST * NANOS_PER_MISS) + misses * NANOS_PER_MISS;
        nextNanos = now + waitNanos;
        return Math.max(0, Math.min(waitNanos, deadlineNanos - now));
    }
}
