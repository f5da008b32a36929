package io.cairn.engine.rows;

import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The statistics that eviction needs from the in-memory store: LRU or LFU data per key, and memory usage.
 *
 * <p><i>Thread-safe.</i>
 */
public interface KeyUsage {
    /** A randomly sampled key with its row and its usage value. */
    record Sample(byte[] key, byte[] row, int usage) {}

    /** The size of all rows in bytes, including estimated overhead. */
    long bytes();

    /** The size in bytes of the rows of one version. */
    long bytesOf(long version);

    /** The clock that encodes and decodes usage values. */
    UsageClock clock();

    /** A key's usage value, or null if the key does not exist. */
    @Nullable
    Integer usage(int hash, int namespace, byte[] key);

    /** Sets a key's usage value. */
    void usage(int hash, int namespace, byte[] key, int next);

    /** Samples a random key of a namespace; returns null if none was found. */
    @Nullable
    Sample random(int namespace, RandomGenerator random);
}
