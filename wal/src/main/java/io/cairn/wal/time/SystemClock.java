package io.cairn.wal.time;

import java.time.Instant;
import java.util.concurrent.TimeUnit;

/**
 * The only class that reads the clocks of the operating system.
 *
 * <p><i>Immutable.</i>
 */
final class SystemClock implements Clock {
    /** Makes the monotonic time start at ten years, which is far from both zero and any wall time. */
    private static final long OFFSET_NANOS = TimeUnit.DAYS.toNanos(3650) - System.nanoTime();

    static long nanos() {
        return System.nanoTime() + OFFSET_NANOS;
    }

    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public long wallMicros() {
        Instant now = Instant.now();
        return now.getEpochSecond() * 1_000_000 + now.getNano() / 1000;
    }

    @Override
    public long monotonicNanos() {
        return nanos();
    }
}
