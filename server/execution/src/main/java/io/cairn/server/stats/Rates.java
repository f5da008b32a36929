package io.cairn.server.stats;

/**
 * Commands, network bytes and event loop cycles per second, averaged over the most recent samples.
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

    public Rates(Counters counters) {
        this.counters = counters;
    }

    /** Rates per second. The input and output totals include replication traffic. */
    public record Rate(
            double commands,
            double inputBytes,
            double outputBytes,
            double replicationInputBytes,
            double replicationOutputBytes,
            double eventLoopCycles) {}

    /** Takes a sample if one is due, and repeats it for any missed periods. Call this about ten times per second. */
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
