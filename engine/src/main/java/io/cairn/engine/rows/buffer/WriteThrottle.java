package io.cairn.engine.rows.buffer;

import io.cairn.platform.time.Stopwatch;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides when writers must stall, so that stalls are frequent and short rather than rare and long.
 *
 * <ul>
 *   <li>While a memtable is being flushed, the next one may fill in proportion to the progress of the flush, with a
 *       head start of half a memtable.
 *   <li>Background writers stall slightly earlier, so that they alone never cause a client to stall.
 *   <li>While compaction is behind, the memtable fills no faster than a rate that follows the compaction debt.
 * </ul>
 *
 * <p><i>Guarded by the write buffer's writer lock</i>; the query methods may be called from any thread.
 */
final class WriteThrottle {
    private static final double HEAD_START = 0.5;
    private static final double FILL_MAX = 1.25;
    private static final double CLIENT_RESERVE = 0.125;

    /** The longest stall that one large batch can cause. */
    private static final long WAIT_NANOS_MAX = 1_000_000_000;

    /** Credit for idle time, because writers resume slightly later than they are allowed to. */
    private static final long CREDIT_NANOS = 10_000_000;

    private double fill;
    private double allowed = FILL_MAX;
    private volatile long bytesPerSecond;
    private long fullNanos;
    private volatile boolean isFull;
    private volatile boolean isNearlyFull;
    private volatile boolean isOverfull;
    private volatile boolean isLimited;
    private volatile long notBeforeNanos;
    private final AtomicLong flushSteps = new AtomicLong();
    private long stalledNanos; // read without the lock, for statistics

    boolean isBehind() {
        return isFull || (isLimited && Stopwatch.nanos() - notBeforeNanos < 0);
    }

    /** Whether writers wait for a flush, rather than for the rate limit. */
    boolean isFull() {
        return isFull;
    }

    /** Whether the memtable has reached the level at which all clients wait, however far the flush has advanced. */
    boolean isOverfull() {
        return isOverfull;
    }

    boolean isNearlyBehind() {
        return isNearlyFull || isBehind();
    }

    /** How often a flush has advanced. */
    long flushSteps() {
        return flushSteps.get();
    }

    /** The total time for which writers were stalled. */
    long stalledMicros() {
        return stalledNanos / 1000;
    }

    /** Reports the fill level of the active memtable; see {@link Memtable#fill}. */
    void filled(double now) {
        fill = now;
        if (isOverfull != fill > FILL_MAX) {
            isOverfull = fill > FILL_MAX;
        }
        if (isNearlyFull != fill > allowed - CLIENT_RESERVE) {
            isNearlyFull = fill > allowed - CLIENT_RESERVE;
        }
        if (isFull != fill > allowed) {
            long nanos = Stopwatch.nanos();
            stalledNanos += isFull ? nanos - fullNanos : 0;
            fullNanos = nanos;
            isFull = fill > allowed;
        }
    }

    /** Reports the fraction of the frozen memtable that is flushed, or 1 if there is no frozen memtable. */
    void flushed(double part) {
        double next = HEAD_START + (FILL_MAX - HEAD_START) * part;
        if (next > allowed) {
            flushSteps.incrementAndGet();
        }
        allowed = next;
        filled(fill);
    }

    /** Sets the write rate limit in bytes per second; 0 means unlimited. */
    void limit(long rate) {
        if (!isLimited) {
            notBeforeNanos = Stopwatch.nanos();
        }
        bytesPerSecond = rate;
        isLimited = rate > 0;
    }

    /** The current limit in bytes per second, or 0. */
    long bytesPerSecond() {
        return bytesPerSecond;
    }

    /** Reports by how much a batch has filled the memtable. */
    void added(long bytes) {
        if (bytesPerSecond > 0) {
            long now = Stopwatch.nanos();
            long before = Math.max(-CREDIT_NANOS, notBeforeNanos - now);
            long after = Math.min(WAIT_NANOS_MAX, before + (long) (1e9 * bytes / bytesPerSecond));
            stalledNanos += Math.max(0, after) - Math.max(0, before);
            notBeforeNanos = now + after;
        }
    }
}
