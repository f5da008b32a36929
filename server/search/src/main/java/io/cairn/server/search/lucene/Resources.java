package io.cairn.server.search.lucene;

import io.cairn.platform.time.Clock;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * What the files of all indexes share.
 *
 * <p><i>Thread-safe.</i>
 *
 * @param heapBytes the maximum heap less the server's fixed overhead; the buffers and the building of a graph get
 *     fixed fractions of it
 * @param spareBytes the bytes that can be written before the disk is nearly full
 * @param graphs has one permit, because a graph is built in the heap
 * @param isCached whether the files of all indexes fit into the memory that is left to the page cache for them
 */
public record Resources(
        long heapBytes, LongSupplier spareBytes, Clock clock, Semaphore graphs, BooleanSupplier isCached) {
    private static final long MAX_BUFFER_BYTES = 64 << 20;

    /** Returns the heap for the unflushed documents of all indexes. */
    public long bufferBytes() {
        return Math.min(heapBytes / 8, MAX_BUFFER_BYTES);
    }
}
