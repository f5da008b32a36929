package io.cairn.server.search.lucene;

import io.cairn.platform.heap.HeapLimit;
import io.cairn.platform.time.Clock;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * What the files of all indexes share.
 *
 * <p><i>Thread-safe.</i>
 *
 * @param heapBytes the size of the heap, from which the limits for buffers and graphs follow
 * @param spareBytes the bytes that can be written before the disk is nearly full
 * @param graphs has one permit, because a graph is built in the heap
 * @param isCached whether the files of all indexes fit into the memory that is left to the page cache for them
 */
public record Resources(
        long heapBytes, LongSupplier spareBytes, Clock clock, Semaphore graphs, BooleanSupplier isCached) {

    /** Returns the heap for the unflushed documents of all indexes. */
    public long bufferBytes() {
        return HeapLimit.SEARCH_BUFFERS.bytes(heapBytes);
    }
}
