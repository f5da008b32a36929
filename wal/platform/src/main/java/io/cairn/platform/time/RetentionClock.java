package io.cairn.platform.time;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * The time with which the timestamps of retained data are compared, such as those of the WAL and of base backups. It differs from
 * the wall time in two cases, in which the data would otherwise expire early:
 *
 * <ul>
 *   <li>It follows a forward step of the wall clock only after the retention time. All data from before the step has really
 *       expired by then, and no later data has.
 *   <li>Nothing expires just after a start, so that replicas and consumers can resume after a long downtime, and a clock that was
 *       wrong at boot can be corrected.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class RetentionClock {
    private static final long MAX_GRACE_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /** The divisor that keeps the grace period short in relation to a short retention time. */
    private static final int GRACE_SHARE = 8;

    /** The wall time minus the monotonic time, and the last monotonic time at which it had this value. */
    private record Skew(long millis, long seenMillis) {}

    private final Clock clock;
    private final Deque<Skew> skews = new ArrayDeque<>(); // ascending in both components
    private long startedMillis; // monotonic; 0 until the first call, which follows the recovery

    public RetentionClock(Clock clock) {
        this.clock = clock;
    }

    /** Returns the time in Unix milliseconds, or 0 while nothing may expire. Call it regularly, so that it notices the steps. */
    public synchronized long millis(long retentionMillis) {
        long wall = clock.wallMillis();
        long now = clock.monotonicMillis();
        while (!skews.isEmpty() && skews.getLast().millis() >= wall - now) {
            skews.removeLast();
        }
        skews.addLast(new Skew(wall - now, now));
        while (now - skews.getFirst().seenMillis() > retentionMillis) {
            skews.removeFirst();
        }
        startedMillis = startedMillis == 0 ? now : startedMillis;
        boolean isStarting = now - startedMillis < Math.min(MAX_GRACE_MILLIS, retentionMillis / GRACE_SHARE);
        return isStarting ? 0 : now + skews.getFirst().millis();
    }
}
