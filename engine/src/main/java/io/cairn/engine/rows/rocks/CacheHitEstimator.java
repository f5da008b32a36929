package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.WouldBlockException;
import org.jspecify.annotations.Nullable;

/**
 * Estimates whether a memory-only RocksDB read is likely enough to succeed to be worth attempting.
 *
 * <p>An attempt searches filters and indexes, and after a miss the disk thread repeats that search. When nearly all
 * rows must be read from disk, these attempts are a quarter of an event loop's work. So while the hit rate is very low,
 * only a sample of the reads is attempted.
 *
 * <p>It takes no lock: a race can lose an update, which is one sample among hundreds.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CacheHitEstimator {
    /** The hit rate is a moving average in which each sample has a weight of 1/256. */
    private static final int WEIGHT_BITS = 8;

    private static final int ALL = 1 << 20;

    /** The break-even hit rate of 1 in 16. */
    private static final int MIN_HIT_RATE = ALL / 16;

    private static final int SAMPLE_INTERVAL = 16;

    private int hitRate = ALL;
    private int skipped;

    /** A memory-only read, which throws {@link WouldBlockException} if it needs the disk. */
    @FunctionalInterface
    public interface Read<E extends Exception> {
        /** Returns the row, or null if there is none. */
        byte @Nullable [] row() throws E;
    }

    /**
     * Performs a read unless it is likely to need the disk, and records whether it did.
     *
     * @throws WouldBlockException if the read was skipped or needs the disk
     */
    public <E extends Exception> byte @Nullable [] attempt(Read<E> read) throws E {
        if (!shouldTry()) {
            throw WouldBlockException.INSTANCE;
        }
        boolean hit = false;
        try {
            byte[] row = read.row();
            hit = true;
            return row;
        } finally {
            recordResult(hit);
        }
    }

    /** Whether to attempt a memory-only read. */
    boolean shouldTry() {
        return hitRate >= MIN_HIT_RATE || ++skipped % SAMPLE_INTERVAL == 0;
    }

    /** Records whether an attempt was answered from memory. */
    void recordResult(boolean hit) {
        hitRate += ((hit ? ALL : 0) - hitRate) >> WEIGHT_BITS;
    }
}
