package io.cairn.server.command.hyperloglog;

/**
 * Estimates the cardinality of a HyperLogLog from the histogram of its register values.
 *
 * <p>This is algorithm 6 of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017). The
 * operations are in the same order as in Redis, so that the result is identical to the last bit.
 *
 * <p><i>Immutable.</i>
 */
final class Estimate {
    /** 0.5 / ln 2. */
    private static final double ALPHA_INFINITE = 0.7213475204444817;

    /** The hash bits that remain after those that select the register. */
    private static final int RANK_BITS = 50;

    private Estimate() {}

    static long of(int[] histogram) {
        double m = Sketch.REGISTERS;
        double z = m * tau((m - histogram[RANK_BITS + 1]) / m);
        for (int value = RANK_BITS; value >= 1; value--) {
            z += histogram[value];
            z *= 0.5;
        }
        z += m * sigma(histogram[0] / m);
        return rounded(ALPHA_INFINITE * m * m / z);
    }

    /** Rounds half up. An overflow, which needs register values that no hash produces, yields the smallest long. */
    private static long rounded(double estimate) {
        if (!(estimate < 0x1p63)) {
            return Long.MIN_VALUE;
        }
        double floor = Math.floor(estimate);
        return (long) (estimate - floor >= 0.5 ? floor + 1 : floor);
    }

    private static double sigma(double fraction) {
        if (fraction == 1) {
            return Double.POSITIVE_INFINITY;
        }
        double x = fraction;
        double y = 1;
        double z = x;
        double before;
        do {
            x *= x;
            before = z;
            z += x * y;
            y += y;
        } while (before != z);
        return z;
    }

    private static double tau(double fraction) {
        if (fraction == 0 || fraction == 1) {
            return 0;
        }
        double x = fraction;
        double y = 1;
        double z = 1 - x;
        double before;
        do {
            x = Math.sqrt(x);
            before = z;
            y *= 0.5;
            z -= (1 - x) * (1 - x) * y;
        } while (before != z);
        return z / 3;
    }
}
