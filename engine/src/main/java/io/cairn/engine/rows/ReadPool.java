package io.cairn.engine.rows;

import io.cairn.platform.threads.ElasticPool;

/**
 * The threads that prefetch the rows of a store, and the measurements that determine their number.
 *
 * <p><i>Thread-safe.</i>
 */
public record ReadPool(DiskReads reads, ElasticPool<Runnable> threads) {
    /** Creates a pool of threads named {@code read-N}, which the store must close. */
    public ReadPool(DiskReads reads) {
        this(reads, new ElasticPool<>("read", 0, () -> Runnable::run));
    }
}
