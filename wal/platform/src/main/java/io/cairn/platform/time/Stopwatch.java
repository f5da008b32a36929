package io.cairn.platform.time;

import java.util.concurrent.TimeUnit;

/**
 * Measures how long a thread really works or waits: time slices, lock waits, I/O pacing, latency statistics and the
 * rate of log messages. These must not follow a simulated {@link Clock}, because the thread runs and parks in real
 * time. A timeout or a period that also passes while nothing runs belongs on the clock.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Stopwatch {
    /** Makes the readings start at ten years, which is far from both zero and any wall time. */
    private static final long OFFSET_NANOS = TimeUnit.DAYS.toNanos(3650) - System.nanoTime();

    private Stopwatch() {}

    /** A monotonic reading in nanoseconds. Only the difference between two readings has a meaning. */
    public static long nanos() {
        return System.nanoTime() + OFFSET_NANOS;
    }
}
