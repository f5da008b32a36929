package io.cairn.testing;

import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Delays threads at random if the property {@code cairn.stalls} has a seed. The test clients call it directly, and the
 * server loads it by name in its class {@code Stalls}.
 *
 * <p>The seed and the name of a thread determine its sequence of delays. A thread spends at most about a tenth of its
 * time in them, so a task that rarely runs is often delayed, and a test with many round trips still ends in time.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RandomStalls implements BooleanSupplier {
    private static final String PROPERTY = "cairn.stalls";
    private static final String SEED = System.getProperty(PROPERTY, "");
    private static final ThreadLocal<Sequence> SEQUENCES = ThreadLocal.withInitial(
            () -> new Sequence(Long.parseLong(SEED), Thread.currentThread().getName()));

    /** The decisions for one thread. */
    static final class Sequence {
        private static final int STALL_ONE_IN = 4;
        private static final int SHORT_SLICE_ONE_IN = 4;
        private static final int MAX_MILLIS_LOG2 = 7;
        private static final int TIME_DIVISOR = 10;

        private final SplittableRandom delays;
        private final SplittableRandom slices;
        private long notBeforeMillis = Long.MIN_VALUE;

        Sequence(long seed, String thread) {
            delays = new SplittableRandom(new SplittableRandom(seed).nextLong() + thread.hashCode());
            slices = delays.split();
        }

        /** Returns the delay at the next point, which is mostly 0. */
        long delayMillis(long nowMillis) {
            if (nowMillis < notBeforeMillis || delays.nextInt(STALL_ONE_IN) != 0) {
                return 0;
            }
            long millis = 1L << delays.nextInt(MAX_MILLIS_LOG2 + 1);
            notBeforeMillis = nowMillis + TIME_DIVISOR * millis;
            return millis;
        }

        boolean isSliceShort() {
            return slices.nextInt(SHORT_SLICE_ONE_IN) == 0;
        }
    }

    public RandomStalls() {}

    /** Returns the options that pass the seed on to a child JVM. */
    public static List<String> childOptions() {
        return SEED.isEmpty() ? List.of() : List.of("-D" + PROPERTY + "=" + SEED);
    }

    /** May delay the calling thread. It sleeps, because parking could consume a wake-up. */
    public static void point() {
        long millis =
                SEED.isEmpty() ? 0 : SEQUENCES.get().delayMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public boolean getAsBoolean() {
        point();
        return !SEED.isEmpty() && SEQUENCES.get().isSliceShort();
    }
}
