package io.cairn.server.stats;

import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A histogram of call durations with 16 buckets per power of two, so percentiles are accurate to 6%.
 *
 * <p>One thread writes; others may read concurrently.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LatencyHistogram {
    private static final int SUB_BITS = 4;
    private static final int SUBS = 1 << SUB_BITS;
    private static final int BUCKETS = (40 - SUB_BITS) * SUBS; // up to 9 minutes; longer calls go into the last bucket

    private final AtomicLongArray counts = new AtomicLongArray(BUCKETS);

    LatencyHistogram() {}

    /** Counts a call. */
    void add(long nanos) {
        int bucket = bucket(Math.max(nanos, 0));
        counts.setPlain(bucket, counts.getPlain(bucket) + 1);
    }

    /** Adds the counts of another histogram. */
    void add(LatencyHistogram other) {
        for (int i = 0; i < BUCKETS; i++) {
            counts.setPlain(i, counts.getPlain(i) + other.counts.getOpaque(i));
        }
    }

    /** Returns the difference from an earlier snapshot of this histogram. */
    public LatencyHistogram since(LatencyHistogram earlier) {
        LatencyHistogram difference = new LatencyHistogram();
        for (int i = 0; i < BUCKETS; i++) {
            difference.counts.setPlain(i, Math.max(0, counts.getOpaque(i) - earlier.counts.getOpaque(i)));
        }
        return difference;
    }

    private static int bucket(long nanos) {
        int shift = Math.max(0, Long.SIZE - SUB_BITS - 1 - Long.numberOfLeadingZeros(nanos));
        return (int) Math.min(BUCKETS - 1, (long) shift * SUBS + (nanos >>> shift));
    }

    /** The upper bound of a bucket. */
    private static long upperBoundNanos(int bucket) {
        int shift = Math.max(0, bucket / SUBS - 1);
        return (((long) (bucket - shift * SUBS) + 1) << shift) - 1;
    }

    /** Number of calls. */
    public long calls() {
        return callsWithin(Long.MAX_VALUE);
    }

    /** Number of calls that took at most the given time, to the accuracy of the buckets. */
    public long callsWithin(long nanos) {
        long sum = 0;
        for (int i = 0; i < BUCKETS && upperBoundNanos(i) <= nanos; i++) {
            sum += counts.getOpaque(i);
        }
        return sum;
    }

    /** Cumulative call counts for 1, 2, 4, ... microseconds, omitting the buckets that add no calls. */
    public SortedMap<Long, Long> callsByMicros() {
        SortedMap<Long, Long> counted = new TreeMap<>();
        long calls = calls();
        long before = 0;
        for (long nanos = 1024; before < calls; nanos *= 2) {
            long within = callsWithin(nanos);
            if (within > before) {
                counted.put(nanos / 1000, within);
                before = within;
            }
        }
        return counted;
    }

    /** The duration at the given percentile. */
    public long percentileNanos(double percent) {
        long wanted = Math.max(1, (long) Math.ceil(percent / 100 * calls()));
        long sum = 0;
        for (int i = 0; i < BUCKETS; i++) {
            sum += counts.getOpaque(i);
            if (sum >= wanted) {
                return upperBoundNanos(i);
            }
        }
        return 0;
    }
}
