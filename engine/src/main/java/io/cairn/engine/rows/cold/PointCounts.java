package io.cairn.engine.rows.cold;

import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * What the point reader of a store has done, across its starts.
 *
 * <p><i>Thread-safe.</i>
 */
final class PointCounts {
    final LongAdder blockHits = new LongAdder();
    final LongAdder blockReads = new LongAdder();

    private final LongAdder answered = new LongAdder();
    private final LongAdder declined = new LongAdder();

    void ended(KeyLookup key) {
        (key.isDeclined() ? declined : answered).increment();
    }

    long answered() {
        return answered.sum();
    }

    /** Adds statistics under their INFO names. Its blocks count as a part of the block cache. */
    void stats(Map<String, Long> stats) {
        stats.put("point_answered_keys", answered.sum());
        stats.put("point_declined_keys", declined.sum());
        stats.put("point_block_reads", blockReads.sum());
        stats.merge("block_cache_hits", blockHits.sum(), Long::sum);
        stats.merge("block_cache_misses", blockReads.sum(), Long::sum);
    }
}
