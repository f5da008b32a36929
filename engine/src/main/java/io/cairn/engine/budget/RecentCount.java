package io.cairn.engine.budget;

import io.cairn.platform.time.Stopwatch;

/**
 * Derives the number of recent events from a running total. The weight of an event decays exponentially, to about a third
 * after 30 seconds.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RecentCount {
    private static final double DECAY_NANOS = 30e9;

    private long lastNanos = Stopwatch.nanos();
    private long lastTotal;
    private double recent;

    /** Ignores the events that the total has counted so far. */
    public RecentCount(long total) {
        this.lastTotal = total;
    }

    /** Takes the current total, and returns the weighted number of events. */
    public double update(long total) {
        return update(total, Stopwatch.nanos());
    }

    synchronized double update(long total, long nowNanos) {
        recent = Math.max(0, recent * Math.exp((lastNanos - nowNanos) / DECAY_NANOS) + (double) (total - lastTotal));
        lastTotal = total;
        lastNanos = nowNanos;
        return recent;
    }
}
