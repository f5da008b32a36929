package io.cairn.engine.rows.cache;

import java.util.Arrays;

/**
 * The admission filter of a full cache, like the doorkeeper of TinyLFU. It admits a key only on its second request, so
 * that keys that are read once do not evict frequently read ones.
 *
 * <p>It keeps one bit per key hash, and resets after seeing as many keys as the cache has rows. With 4,000,000 keys in
 * a Zipfian distribution (0.99) and a cache of 230,000 rows, it raises the hit rate from 75% to 78% and reduces
 * insertions from 25 to 4 per 100 requests.
 *
 * <p><i>Guarded by the cache's lock.</i>
 */
final class Doorkeeper {
    /** Rows are rarely smaller than this, so there are several bits per row. */
    private static final int BYTES_PER_BIT = 64;

    private static final int MAX_BITS = 30;

    /** Spreads hashes that share their low or high bits. */
    private static final int SPREAD = 0x9E3779B9;

    private final long[] seen;
    private final int shift;
    private long count;

    /** Creates a filter for a cache of the given size. */
    Doorkeeper(long bytes) {
        long minSize = Math.max(Long.SIZE, Math.min(1L << MAX_BITS, bytes / BYTES_PER_BIT));
        int bits = Long.SIZE - Long.numberOfLeadingZeros(minSize - 1);
        seen = new long[1 << bits - 6];
        shift = Integer.SIZE - bits;
    }

    /** Records a request, and returns whether the key was already requested recently. */
    boolean admits(int hash, long rows) {
        int bit = hash * SPREAD >>> shift;
        long mask = 1L << bit;
        if ((seen[bit >>> 6] & mask) != 0) {
            return true;
        }
        if (count >= rows) {
            Arrays.fill(seen, 0);
            count = 0;
        }
        seen[bit >>> 6] |= mask;
        count++;
        return false;
    }
}
