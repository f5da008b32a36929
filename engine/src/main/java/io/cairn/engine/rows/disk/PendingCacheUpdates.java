package io.cairn.engine.rows.disk;

import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.StampedLock;

/**
 * Counts the batches that the write buffer has and the row cache still lacks, so that a thread can wait for them.
 *
 * <p><i>Thread-safe.</i>
 */
final class PendingCacheUpdates {
    private final Lock writing;
    private final StampedLock pending = new StampedLock(); // each update holds it in shared mode

    /** @param writing the lock that every write holds */
    PendingCacheUpdates(Lock writing) {
        this.writing = writing;
    }

    /** Adds an update. The caller holds the lock of writes, so this never waits. */
    void begin() {
        pending.readLock();
    }

    /** Removes an update, whether or not it has succeeded. */
    void end() {
        pending.asReadLock().unlock();
    }

    /**
     * Waits for the write in progress and for all pending updates. It keeps further writes out meanwhile, because they
     * could overlap for ever. An update needs only the lock of the row cache to end.
     */
    void await() {
        writing.lock();
        try {
            pending.unlockWrite(pending.writeLock());
        } finally {
            writing.unlock();
        }
    }
}
