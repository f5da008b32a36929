package io.cairn.replication.replica;

import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.snapshot.rdb.RdbReadOptions;
import java.io.IOException;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Bounds the heap that the decoders of a snapshot use for keys and elements. One that exceeds the limit for clients is
 * rejected, and only one decoder at a time works on a segment with large ones. That decoder waits for no other.
 *
 * <p><i>Thread-safe.</i>
 */
final class LargeElements implements RdbReadOptions.Heap {

    /** The elements of all other decoders together are limited to this fraction of the largest permitted one. */
    private static final int OTHERS_SHARE = 4;

    private static final int ELEMENT_COPIES = 2;

    private final long maxBytes;
    private final long smallBytes;
    private final ReentrantLock turn = new ReentrantLock();
    private final HeapAccount heap = HeapBudget.PROCESS.open(HeapLimit.SNAPSHOT_ELEMENT); // guarded by the turn

    /** @param clientBytes the heap budget of all clients, half of which one argument of a request may take */
    LargeElements(long heapBytes, long clientBytes, int decoders) {
        this.maxBytes = Math.max(HeapLimit.SNAPSHOT_ELEMENT.bytes(heapBytes), Math.min(heapBytes, clientBytes) / 2);
        this.smallBytes = maxBytes / OTHERS_SHARE / decoders;
    }

    @Override
    @SuppressWarnings("LockNotBeforeTry") // The decoder calls release when its segment ends.
    public void reserve(long bytes) throws IOException {
        if (bytes > maxBytes) {
            throw new IOException("the snapshot has a key, value or element of " + bytes
                    + " bytes, but the heap has space for " + maxBytes + ": raise memory-budget");
        }
        if (bytes > smallBytes && !turn.isHeldByCurrentThread()) {
            turn.lock();
        }
        if (bytes > smallBytes && ELEMENT_COPIES * bytes > heap.bytes()) {
            heap.claim(ELEMENT_COPIES * bytes);
        }
    }

    /** Signals that the calling thread no longer holds any element. */
    void release() {
        if (turn.isHeldByCurrentThread()) {
            heap.resize(0);
            turn.unlock();
        }
    }
}
