package io.cairn.engine.rows.cold;

/**
 * Decides how much memory the caches keep beside the {@link HeadTable}, by the reads that each has saved recently.
 *
 * <p>Every part of the table saves equally many reads, and a cache loses its least useful entries first. A cache therefore
 * keeps the size at which its average byte would save as many reads as a byte of the table. That errs in favour of the cache.
 *
 * <p><i>Guarded by the monitor of its {@link UnreadOverwrites}.</i>
 */
final class HeadBudget {
    /** The weight of an event falls to about a third within this time. */
    private static final double MEMORY_NANOS = 30e9;

    /** One scan is as expensive as a lookup for each of this many keys. */
    private static final int KEYS_PER_LOOKUP = 256;

    /**
     * Totals since the store was opened.
     *
     * @param served the overwrites that have used the table
     * @param unserved those that a complete table would have saved a lookup
     * @param rowHits the lookups that the row cache has saved
     * @param blockHits the reads that the point reader's blocks of short rows have saved
     */
    record Counts(long served, long unserved, long rowHits, long blockHits) {}

    private Counts last;
    private long lastNanos;
    private double demand;
    private double rowHits;
    private double blockHits;
    private long unservedSinceScan;

    HeadBudget(Counts first, long nowNanos) {
        last = first;
        lastNanos = nowNanos;
    }

    void update(Counts now, long nowNanos) {
        double weight = Math.exp((lastNanos - nowNanos) / MEMORY_NANOS);
        long unserved = now.unserved - last.unserved;
        demand = weight * demand + unserved + (now.served - last.served);
        rowHits = Math.max(0, weight * rowHits + (now.rowHits - last.rowHits));
        blockHits = weight * blockHits + Math.max(0, now.blockHits - last.blockHits); // a new reader counts from 0
        unservedSinceScan += unserved;
        last = now;
        lastNanos = nowNanos;
    }

    /** Whether overwrites of cold strings have stopped for several minutes, or have never begun. */
    boolean isIdle() {
        return demand < 0.01;
    }

    /** Whether the lookups since the last scan have cost as much as a scan of this many keys. */
    boolean hasPaidForScan(long keys) {
        return unservedSinceScan * KEYS_PER_LOOKUP >= keys;
    }

    void scanned() {
        unservedSinceScan = 0;
    }

    /** What the row cache keeps beside a table that needs this much for all strings. */
    long rowCacheBytes(long tableBytes) {
        return keptBytes(rowHits, tableBytes);
    }

    /** The same for the blocks of short rows. */
    long blockBytes(long tableBytes) {
        return keptBytes(blockHits, tableBytes);
    }

    /** The result is small enough for sums not to overflow. */
    private long keptBytes(double hits, long tableBytes) {
        return (long) Math.min(0x1p60, hits / Math.max(Double.MIN_NORMAL, demand) * tableBytes);
    }
}
