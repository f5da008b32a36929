package io.cairn.engine.rows.rocks;

import java.util.Arrays;

/**
 * Decides whether the read of a value row adds its blocks to the block cache. The row cache keeps hot values, so a
 * cached value block is rarely read again, and inserting it evicts the heads that every lookup needs.
 *
 * <p>A block is admitted if the thread's previous key was a close neighbor, as in an MGET of consecutive keys. A sample
 * of the other reads is admitted too, because RocksDB caches a file's index only together with data blocks.
 *
 * <p><i>Confined to one thread.</i>
 */
final class BlockAdmission {
    private static final int SAMPLE_INTERVAL = 16;

    /** Neighbors differ only in this many bytes at their end. */
    private static final int SUFFIX_BYTES = 2;

    private byte[] previous = {};
    private int reads;

    /** Records the read of a key, and returns whether its blocks should be cached. */
    boolean admits(byte[] key) {
        int common = Arrays.mismatch(previous, key);
        previous = key;
        return reads++ % SAMPLE_INTERVAL == 0 || common < 0 || common >= key.length - SUFFIX_BYTES;
    }
}
