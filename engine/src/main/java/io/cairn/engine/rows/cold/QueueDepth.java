package io.cairn.engine.rows.cold;

/**
 * The number of reads that one {@link PointThread} may have in flight. A disk at its IOPS limit serves a longer queue no
 * faster, and the WAL's sync, flushes, compactions and scans all wait behind it. The depth therefore falls while reads are
 * late, and the lookups wait in the process instead.
 *
 * <p><i>Confined to that thread.</i>
 */
final class QueueDepth {
    /** A read that takes longer has probably waited in a queue, even on a network volume. */
    private static final long LATE_NANOS = 5_000_000;

    /** All threads together may always have this many reads in flight, so that even a disk with a high latency stays busy. */
    private static final int MIN_TOTAL = 32;

    private final int min;
    private final int max;
    private int depth;

    QueueDepth(int threads, int max) {
        this.min = Math.max(1, MIN_TOTAL / threads);
        this.max = max;
        this.depth = min;
    }

    boolean allowsMoreThan(int reads) {
        return reads < depth;
    }

    /** Records the duration of a read. */
    void ended(long nanos) {
        depth = nanos > LATE_NANOS ? Math.max(min, depth - 1) : Math.min(max, depth + 1);
    }
}
