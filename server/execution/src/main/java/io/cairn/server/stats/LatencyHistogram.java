package io.cairn.server.stats;

import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * How long calls took: counts by time, sixteen for each doubling, so a percentile is told within 6 %.
 *
 * <p>One thread adds; others may read meanwhile.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LatencyHistogram {
    private static final int SUB_BITS = 4;
    private static final int SUBS = 1 << SUB_BITS;
    private static final int BUCKETS = (40 - SUB_BITS) * SUBS; // up to 9 minutes; what takes longer counts as that

    private final AtomicLongArray counts = new AtomicLongArray(BUCKETS);

    /** Nothing counted. */
    LatencyHistogram() {}

    /** Counts a call. */
    void add(long nanos) {
        int bucket = bucket(Math.max(nanos, 0));
        counts.setPlain(bucket, counts.getPlain(bucket) + 1);
    }

    /** Adds what another has counted. */
    void add(LatencyHistogram other) {
        for (int i = 0; i < BUCKETS; i++) {
            counts.setPlain(i, counts.getPlain(i) + other.counts.getOpaque(i));
        }
    }

    /** What was counted since another, which is this one as it was earlier. */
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

    /** The longest time that the bucket counts. */
    private static long mostNanos(int bucket) {
        int shift = Math.max(0, bucket / SUBS - 1);
        return ((long) (bucket - shift * SUBS) + 1 << shift) - 1;
    }

    /** Number of calls. */
    public long calls() {
        return callsWithin(Long.MAX_VALUE);
    }

    /** Number of calls that took that long at most, to the accuracy of the buckets. */
    public long callsWithin(long nanos) {
        long sum = 0;
        for (int i = 0; i < BUCKETS && mostNanos(i) <= nanos; i++) {
            sum += counts.getOpaque(i);
        }
        return sum;
    }

    /** For microseconds 1, 2, 4, .. how many calls took that long at most; those alone that have more than the one before. */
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

    /** The time within which so many percent of the calls were done. */
    public long percentileNanos(double percent) {
        long wanted = Math.max(1, (long) Math.ceil(percent / 100 * calls()));
        long sum = 0;
        for (int i = 0; i < BUCKETS; i++) {
            sum += counts.getOpaque(i);
            if (sum >= wanted) {
                return mostNanos(i);
            }
        }
        return 0;
    }
}
