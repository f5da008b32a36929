package io.cairn.server.net;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Measures from another thread for how long an event loop has been blocked, whatever blocks it.
 *
 * <p>Three kinds of time do not count: that of a command which runs under the exclusive keyspace lock, that of slow disk
 * calls once they have returned, and that in which the caller did not run either. It must be called about ten times per
 * second.
 *
 * <p>The time in which the loop works, or waits for work such as a large commit, is subtracted. It does not reset the
 * measure, so that occasional work cannot hide a loop that hangs.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LoopWatch {
    /** A loop is heard from every 100 ms, and a busy one somewhat later. */
    private static final long RESPONSIVE_MILLIS = 500;

    /** A longer time between two calls is a pause of the whole process. */
    private static final long MAX_STEP_MILLIS = 300;

    private final LongSupplier clock;
    private final LongSupplier silentMillis;
    private final BooleanSupplier runsExclusiveCommand;
    private final BooleanSupplier isWorking;
    private final LongSupplier slowCallMillis;
    private long sampledMillis;
    private long sampledSlowMillis;
    private long blockedMillis;

    /**
     * @param clock supplies the monotonic time in milliseconds
     * @param silentMillis supplies {@link Network#silentMillis}
     * @param isWorking whether the threads on which the silent loops depend are using CPU time
     * @param slowCallMillis supplies the total duration of the slow disk calls that have returned
     */
    public LoopWatch(
            LongSupplier clock,
            LongSupplier silentMillis,
            BooleanSupplier runsExclusiveCommand,
            BooleanSupplier isWorking,
            LongSupplier slowCallMillis) {
        this.clock = clock;
        this.silentMillis = silentMillis;
        this.runsExclusiveCommand = runsExclusiveCommand;
        this.isWorking = isWorking;
        this.slowCallMillis = slowCallMillis;
    }

    /** Returns whether every event loop has been heard from a moment ago. */
    public boolean areResponsive() {
        return silentMillis.getAsLong() < RESPONSIVE_MILLIS;
    }

    /** Returns for how long an event loop has been blocked. Up to 100 ms are normal. */
    public synchronized long blockedMillis() {
        long now = clock.getAsLong();
        long slow = slowCallMillis.getAsLong();
        long elapsed = Math.min(now - sampledMillis, MAX_STEP_MILLIS);
        long step = (isWorking.getAsBoolean() ? -elapsed : elapsed) - (slow - sampledSlowMillis);
        sampledMillis = now;
        sampledSlowMillis = slow;
        blockedMillis = runsExclusiveCommand.getAsBoolean()
                ? 0
                : Math.max(0, Math.min(blockedMillis + step, silentMillis.getAsLong()));
        return blockedMillis;
    }
}
