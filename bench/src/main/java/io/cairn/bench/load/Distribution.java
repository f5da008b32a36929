package io.cairn.bench.load;

import java.util.Locale;
import java.util.SplittableRandom;

/**
 * The key access distribution.
 *
 * <p><i>Immutable.</i>
 */
public enum Distribution {
    /** All keys are equally likely. */
    UNIFORM,
    /** The k-th most popular key has weight 1 / k^0.99. Popular keys are scattered over the key range. */
    ZIPFIAN,
    /** Zipfian, with the most recently inserted keys being the most popular. */
    LATEST;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Creates a chooser for a key set that may grow. */
    public Chooser over(long keys, SplittableRandom random) {
        if (this == UNIFORM) {
            return count -> random.nextLong(count);
        }
        Zipf zipf = new Zipf(keys);
        if (this == LATEST) {
            return count -> count - 1 - zipf.rank(random.nextDouble());
        }
        return count -> Math.floorMod(mixed(zipf.rank(random.nextDouble())), count);
    }

    /** Chooses a number from 0 (inclusive) to a count (exclusive). */
    @FunctionalInterface
    public interface Chooser {
        /** Returns the next number. */
        long next(long count);
    }

    /** Scatters adjacent numbers with a deterministic hash. */
    private static long mixed(long number) {
        long mixed = (number + 1) * 0x9E3779B97F4A7C15L;
        mixed = (mixed ^ (mixed >>> 32)) * 0xD6E8FEB86659FD93L;
        return mixed ^ (mixed >>> 32);
    }

    /** Draws ranks by Gray's method ("Quickly generating billion-record synthetic databases", 1994). */
    private static final class Zipf {
        private static final double THETA = 0.99;

        private final long count;
        private final double zeta;
        private final double eta;

        Zipf(long count) {
            this.count = count;
            double sum = 0;
            for (long i = 1; i <= count; i++) {
                sum += 1 / Math.pow((double) i, THETA);
            }
            this.zeta = sum;
            double zetaOfTwo = 1 + Math.pow(0.5, THETA);
            this.eta = (1 - Math.pow(2.0 / count, 1 - THETA)) / (1 - zetaOfTwo / zeta);
        }

        /** Returns a rank; 0 is the most popular. */
        long rank(double chance) {
            double scaled = chance * zeta;
            if (scaled < 1) {
                return 0;
            }
            if (scaled < 1 + Math.pow(0.5, THETA)) {
                return Math.min(1, count - 1);
            }
            return Math.min(count - 1, (long) (count * Math.pow(eta * chance - eta + 1, 1 / (1 - THETA))));
        }
    }
}
