package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.cache.KeyFilter;
import io.cairn.platform.threads.Threads;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the {@link KeyFilter} again from the existing keys when deleted keys fill half of it. Otherwise a store through
 * which many keys pass would exceed the filter's memory limit, and would look up every new key in RocksDB from then on.
 *
 * <p><i>Thread-safe.</i>
 */
final class KeyFilterRebuilder {
    private static final Logger LOG = LoggerFactory.getLogger(KeyFilterRebuilder.class);

    private final KeyFilter filter;
    private final Lock writing;
    private final Supplier<CacheWarmer> warmers;
    private volatile @Nullable Thread thread;

    /** @param writing the lock that every commit holds */
    KeyFilterRebuilder(KeyFilter filter, Lock writing, Supplier<CacheWarmer> warmers) {
        this.filter = filter;
        this.writing = writing;
        this.warmers = warmers;
    }

    /**
     * Starts a scan of the keys if it is due. It has its own thread, because only closing the store cancels it.
     *
     * @param isWarming whether another scan is in progress, which would complete the filter without its first keys
     */
    void startIfOutdated(long estimatedKeys, BooleanSupplier isWarming) {
        writing.lock();
        try {
            Thread previous = thread;
            boolean isScanning = isWarming.getAsBoolean() || (previous != null && previous.isAlive());
            if (filter.isOutdated() && estimatedKeys <= filter.maxKeys() && !isScanning) {
                filter.clear();
                thread = Threads.startDaemon("key-filter", this::rebuild);
            }
        } finally {
            writing.unlock();
        }
    }

    private void rebuild() {
        boolean hasAllKeys = false;
        try {
            hasAllKeys = warmers.get().keys(filter);
        } catch (RuntimeException | Error e) {
            // Either the store was closed, or a later read of these rows will hit the same error and report it.
            LOG.debug("cannot rebuild the key filter; new keys are looked up in RocksDB", e);
        }
        writing.lock();
        try {
            filter.complete(hasAllKeys);
        } finally {
            writing.unlock();
        }
    }

    /** Waits for the scan in progress. The store must be closed. */
    void close() {
        Thread scanning = thread;
        if (scanning != null) {
            Threads.join(scanning);
        }
    }
}
