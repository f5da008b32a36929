package io.cairn.engine;

import io.cairn.platform.time.Clock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * A clock that a test advances instead of sleeping, and whose wall time it can step.
 *
 * <p><i>Thread-safe.</i>
 */
public final class TestClock implements Clock {
    private static final long MAX_STEP_MILLIS = TimeUnit.DAYS.toMillis(1);

    private final LongSupplier baseWallMicros;
    private final LongSupplier baseMonotonicNanos;
    private final AtomicLong advancedMillis = new AtomicLong();
    private final AtomicLong steppedMillis = new AtomicLong();

    private TestClock(LongSupplier baseWallMicros, LongSupplier baseMonotonicNanos) {
        this.baseWallMicros = baseWallMicros;
        this.baseMonotonicNanos = baseMonotonicNanos;
    }

    /** A clock that also runs in real time, for servers with threads. */
    public static TestClock running() {
        return new TestClock(Clock.SYSTEM::wallMicros, Clock.SYSTEM::monotonicNanos);
    }

    /** A clock that stays at this wall time until the test moves it. */
    public static TestClock stopped(long wallMillis) {
        return following(() -> wallMillis);
    }

    /** A clock whose two times are the time of a simulation, until the wall time is stepped. */
    public static TestClock following(LongSupplier millis) {

        return new TestClock(() -> millis.getAsLong() * 1000, () -> millis.getAsLong() * 1_000_000);
    }

    /** Lets time pass: both times move forward. */
    public void advance(long millis) {
        if (millis < 0) {
            throw new IllegalArgumentException("the monotonic time cannot decrease: " + millis);
        }
        advancedMillis.addAndGet(millis);
    }

    /** Steps only the wall time, as an operator or NTP does. A negative value sets it back. */
    public void stepWall(long millis) {
        steppedMillis.addAndGet(millis);
    }

    /** With a probability of one in {@code oneIn}, sets the wall time right, or wrong by up to a second or a day. */
    public void stepWallSometimes(RandomGenerator random, int oneIn) {
        if (random.nextInt(oneIn) == 0) {
            long max = new long[] {0, 1000, MAX_STEP_MILLIS}[random.nextInt(3)];
            steppedMillis.set(random.nextLong(-max, max + 1));
        }
    }

    @Override
    public long wallMillis() {
        return Math.floorDiv(wallMicros(), 1000);
    }

    @Override
    public long wallMicros() {
        return baseWallMicros.getAsLong() + (advancedMillis.get() + steppedMillis.get()) * 1000;
    }

    @Override
    public long monotonicNanos() {
        return baseMonotonicNanos.getAsLong() + advancedMillis.get() * 1_000_000;
    }
}
