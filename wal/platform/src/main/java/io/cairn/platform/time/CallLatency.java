package io.cairn.platform.time;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * The sustained latency of one kind of disk call, which is that of the fastest of the last three. Of calls that overlap,
 * only one counts, so a single stall of the volume or of the process does not raise it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CallLatency {
    private static final int CALLS = 3;

    /** After this time without a call, nothing is known about the volume any more. */
    private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final long[] tookNanos = new long[CALLS];
    private int next;
    private long lastEndedNanos;

    /** Records a call, from two readings of the {@link Stopwatch}. */
    public synchronized void record(long begunNanos, long endedNanos) {
        if (begunNanos >= lastEndedNanos) {
            lastEndedNanos = endedNanos;
            tookNanos[next] = endedNanos - begunNanos;
            next = (next + 1) % CALLS;
        }
    }

    /** Returns the latency as of a reading of the {@link Stopwatch}, or 0 if there has been no recent call. */
    public synchronized long millis(long nowNanos) {
        return nowNanos - lastEndedNanos > EXPIRY_NANOS
                ? 0
                : TimeUnit.NANOSECONDS.toMillis(Arrays.stream(tookNanos).min().orElseThrow());
    }
}
