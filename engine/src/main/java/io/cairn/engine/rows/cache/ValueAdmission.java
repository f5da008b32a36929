package io.cairn.engine.rows.cache;

/**
 * Decides whether the row cache takes a long value that is written, or only its head.
 *
 * <p>Every write needs the previous head of its key, and a value of 1 KB displaces about twenty heads. A store that
 * exceeds the cache therefore admits written values only while clients read them: a read that finds only a head earns
 * a credit for several more values.
 *
 * <p><i>Guarded by the lock of the {@link RowRing}, unless a method says otherwise.</i>
 */
final class ValueAdmission {
    /** If each written value is read once, one read in 17 still finds only a head. */
    private static final int VALUES_PER_READ = 16;

    private volatile boolean storeFits = true;
    private volatile long cacheBytes;
    private long creditBytes;

    /** Records the capacity of the cache, and whether all rows of the store fit into it. Needs no lock. */
    void update(long capacityBytes, boolean fits) {
        cacheBytes = capacityBytes;
        storeFits = fits;
    }

    /** Whether all rows of the store fit into the cache. Needs no lock. */
    boolean storeFits() {
        return storeFits;
    }

    /** Records that a value was read whose head was cached. The credit never covers more than half of the cache. */
    void missed(int valueBytes) {
        creditBytes = Math.min(cacheBytes / 2, creditBytes + (long) VALUES_PER_READ * valueBytes);
    }

    /** Whether to cache a written value. If so, it is charged to the credit. */
    boolean admits(int valueBytes) {
        if (storeFits) {
            return true;
        }
        boolean isCovered = creditBytes >= valueBytes;
        creditBytes -= isCovered ? valueBytes : 0;
        return isCovered;
    }
}
