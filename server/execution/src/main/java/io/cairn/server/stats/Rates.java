package io.cairn.server.stats;

/**
 * Commands and bytes a second, averaged over the last samples.
 *
 * <p><i>Guarded by its monitor.</i>
 */
public final class Rates {
    private static final int SAMPLES = 16;
    private static final int KINDS = 6;
    private static final long MIN_PERIOD_MILLIS = 90;
    private static final long PERIOD_MILLIS = 100;

    private final Counters counters;
    private final double[][] samples = new double[SAMPLES][KINDS];
    private int next;
    private long lastMillis;
    private long[] last = new long[KINDS];

    /** Rates of these counters. */
    public Rates(Counters counters) {
        this.counters = counters;
    }

    /** What a second brings; the bytes of replication are counted among the others, too. */
    public record Rate(
            double commands,
            double inputBytes,
            double outputBytes,
            double replicationInputBytes,
            double replicationOutputBytes,
            double eventLoopCycles) {}

    /** Takes a sample if the last one is old enough, which counts for as many as there should have been since; call it some ten times a second. */
    public synchronized void sample(long nowMillis) {
        long elapsed = nowMillis - lastMillis;
        if (elapsed < MIN_PERIOD_MILLIS) {
            return;
        }
        long[] now = {
            counters.calls(),
            counters.inputBytes(),
            counters.outputBytes(),
            counters.replicationInputBytes.sum(),
            counters.replicationOutputBytes.sum(),
            counters.batches.sum()
        };
        double[] sample = new double[KINDS];
        for (int i = 0; i < KINDS; i++) {
            sample[i] = Math.max(0, now[i] - last[i]) * 1000.0 / elapsed;
        }
        long count = Math.max(1, Math.min(SAMPLES, elapsed / PERIOD_MILLIS));
        for (int i = 0; i < count; i++) {
            samples[next] = sample;
            next = (next + 1) % SAMPLES;
        }
        lastMillis = nowMillis;
        last = now;
    }

    /** The averages. */
    public synchronized Rate rate() {
        double[] sums = new double[KINDS];
        for (double[] sample : samples) {
            for (int i = 0; i < KINDS; i++) {
                sums[i] += sample[i] / SAMPLES;
            }
        }
        return new Rate(sums[0], sums[1], sums[2], sums[3], sums[4], sums[5]);
    }
}
