package io.cairn.engine.rows.disk;

import io.cairn.platform.heap.HeapLimit;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The order in which {@link CacheRefill} loads the elements of collections, each once and by its version. Those that
 * clients are using come at once. The others follow when the scan of the keys has ended, in the order of their rows.
 *
 * <p><i>Thread-safe.</i>
 */
final class CollectionQueue {
    /** The result of {@link #take} when no collection is left. */
    static final long END = -1;

    /** The heap usage per queued collection: its entries in {@link #known} and in one of the other two sets. */
    private static final int COLLECTION_BYTES = 128;

    private final long maxCollections;
    private final Lock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private volatile boolean acceptsRequests;
    private volatile boolean isServingRequest;

    // Guarded by the lock.
    private Set<Long> known = new HashSet<>();
    private final Set<Long> requested = new LinkedHashSet<>();
    private final Set<Long> found = new TreeSet<>();
    private boolean hasAllKeys;

    /** Creates a queue that fits into a small part of the heap. Further collections are left to be read on demand. */
    CollectionQueue(long heapBytes) {
        maxCollections = HeapLimit.REFILL_QUEUE.bytes(heapBytes) / COLLECTION_BYTES;
    }

    /** Lets {@link #request} take effect from now on. */
    void acceptRequests() {
        acceptsRequests = true;
    }

    /** Moves a collection that clients are using to the front, unless it has been taken. It does not block. */
    void request(long version) {
        if (acceptsRequests && lock.tryLock()) { // a collection in use is soon requested again
            try {
                if (found.remove(version) || isNew(version)) {
                    requested.add(version);
                    changed.signalAll();
                }
            } finally {
                lock.unlock();
            }
        }
    }

    /** Adds a collection that the scan of the keys has found. A negative version stands for any other value. */
    void add(long version) {
        if (version < 0) {
            return;
        }
        lock.lock();
        try {
            if (isNew(version)) {
                found.add(version);
            }
        } finally {
            lock.unlock();
        }
    }

    private boolean isNew(long version) {
        return known.size() < maxCollections && known.add(version);
    }

    /** Records that the scan of the keys has ended, for whatever reason. */
    void keysEnded() {
        lock.lock();
        try {
            hasAllKeys = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Waits for the next collection, and returns its version or {@link #END}. */
    long take() {
        lock.lock();
        try {
            isServingRequest = false;
            while (requested.isEmpty() && !hasAllKeys) {
                changed.awaitUninterruptibly();
            }
            isServingRequest = !requested.isEmpty();
            Set<Long> from = isServingRequest ? requested : found;
            long version = from.isEmpty() ? END : from.iterator().next();
            from.remove(version);
            return version;
        } finally {
            lock.unlock();
        }
    }

    /** Whether the collection that was taken last had been requested. */
    boolean isServingRequest() {
        return isServingRequest;
    }

    /** Ignores further requests, and frees the memory. */
    void close() {
        lock.lock();
        try {
            acceptsRequests = false;
            isServingRequest = false;
            known = new HashSet<>();
            requested.clear();
            found.clear();
        } finally {
            lock.unlock();
        }
    }
}
