package io.cairn.engine.rows.rocks;

import io.cairn.platform.time.Stopwatch;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RateLimiter;

/**
 * Applies the background write rate limit to the SST files of a flush, which RocksDB's rate limiter does not see.
 *
 * <p>Flushes and compactions share the limit. While a file is being written, RocksDB may use half of the rate, and the
 * flush gets whatever RocksDB leaves. {@link RateLimiter#request} cannot be used instead, because it passes a priority
 * for which the limiter has no queue.
 *
 * <p><i>Guarded by the monitor of {@link FlushProgress}</i>, except for {@link #suspend} and {@link #resume}.
 */
final class FlushPacer {
    private static final long PAUSE_NANOS_MAX = 100_000_000;

    /** Time that a flush has spent on other work counts towards its next bytes, up to this much. */
    private static final long CREDIT_NANOS = 100_000_000;

    /**
     * RocksDB's rate during a suspension. Its limiter keeps the bytes that it was granted for a tenth of a second until
     * they are used, so an unlimited rate would lift the limit long after the suspension.
     */
    static final long SUSPENDED_BYTES_PER_SECOND = 512 << 20;

    private final @Nullable RateLimiter limiter;
    private final long bytesPerSecond;
    private final LongSupplier nanos;
    private final LongConsumer pause;
    private volatile int suspensions; // written under this
    private boolean isWriting; // guarded by this
    private long countedBytes; // of the current files and of RocksDB
    private long dueNanos;

    /** @param limiter RocksDB's limiter, or null if there is no limit */
    FlushPacer(@Nullable RateLimiter limiter) {
        this(limiter, Stopwatch::nanos, LockSupport::parkNanos);
    }

    FlushPacer(@Nullable RateLimiter limiter, LongSupplier nanos, LongConsumer pause) {
        this.limiter = limiter;
        this.bytesPerSecond = limiter == null ? 0 : limiter.getBytesPerSecond();
        this.nanos = nanos;
        this.pause = pause;
    }

    /** Starts a group of files. {@link #end} must follow. */
    void begin() {
        if (limiter != null) {
            writing(true);
            countedBytes = limiter.getTotalBytesThrough();
            dueNanos = nanos.getAsLong();
        }
    }

    /** Waits until the limit allows the files to have grown to the given total size. */
    void written(long fileBytes) {
        if (limiter == null) {
            return;
        }
        long total = fileBytes + limiter.getTotalBytesThrough();
        dueNanos += (long) (1e9 * (total - countedBytes) / bytesPerSecond);
        countedBytes = total;
        long left = dueNanos - nanos.getAsLong();
        dueNanos += Math.max(0, -left - CREDIT_NANOS);
        for (; left > 0 && suspensions == 0; left = dueNanos - nanos.getAsLong()) {
            pause.accept(Math.min(left, PAUSE_NANOS_MAX));
        }
        dueNanos -= Math.max(0, left); // what was written during a suspension is not made up for
    }

    void end() {
        writing(false);
    }

    private synchronized void writing(boolean now) {
        isWriting = now;
        updateLimiter();
    }

    /** Lifts the limit until {@link #resume}, and raises it for RocksDB, which flushes the long rows itself. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // written only under the lock
    synchronized void suspend() {
        suspensions++;
        updateLimiter();
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // written only under the lock
    synchronized void resume() {
        suspensions--;
        updateLimiter();
    }

    private void updateLimiter() {
        if (limiter != null) {
            long share = isWriting ? Math.max(1, bytesPerSecond / 2) : bytesPerSecond;
            limiter.setBytesPerSecond(suspensions > 0 ? Math.max(bytesPerSecond, SUSPENDED_BYTES_PER_SECOND) : share);
        }
    }
}
