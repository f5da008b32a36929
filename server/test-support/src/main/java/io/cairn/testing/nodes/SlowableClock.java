package io.cairn.testing.nodes;

import io.cairn.platform.time.Clock;

/**
 * The clock of a server in the test's process. Slowing its monotonic time extends the timeouts that no directive sets,
 * and also the delays of its periodic tasks.
 *
 * <p><i>Thread-safe.</i>
 */
final class SlowableClock implements Clock {
    private long sinceNanos = SYSTEM.monotonicNanos();
    private long elapsedNanos = sinceNanos;
    private int divisor = 1;

    /** Makes the monotonic time pass the given number of times slower than real time. */
    synchronized void slowDown(int factor) {
        elapsedNanos = monotonicNanos();
        sinceNanos = SYSTEM.monotonicNanos();
        divisor = factor;
    }

    @Override
    public synchronized long monotonicNanos() {
        return elapsedNanos + (SYSTEM.monotonicNanos() - sinceNanos) / divisor;
    }

    @Override
    public long wallMillis() {
        return SYSTEM.wallMillis();
    }

    @Override
    public long wallMicros() {
        return SYSTEM.wallMicros();
    }
}
