package io.cairn.engine.keyspace.state;

import java.util.concurrent.locks.ReentrantLock;

/**
 * Orders the commits of a {@link Keyspace} in two stages, so that one commit can append to the WAL while the previous
 * one writes its rows. A commit takes the second stage before it releases the first, so both have the same order. All
 * other work holds both stages, and therefore sees no commit that has only reached the WAL. Only a reader of all keys or
 * of their counts needs just the second.
 *
 * <p><i>Thread-safe.</i>
 */
final class CommitLock {
    final ReentrantLock wal = new ReentrantLock();
    final ReentrantLock rows = new ReentrantLock();

    /** Takes both stages. */
    void lock() {
        if (rows.isHeldByCurrentThread() && !wal.isHeldByCurrentThread()) {
            throw new IllegalStateException("a commit must not take the commit lock again while it writes its rows");
        }
        wal.lock();
        rows.lock();
    }

    void unlock() {
        rows.unlock();
        wal.unlock();
    }
}
