package io.cairn.server.search.index;

import io.cairn.server.search.schema.Document;

/**
 * The fraction of their bytes that an index has read from recent JSON documents or packed hashes. A commit cannot afford
 * to evaluate the schema, so it estimates its work with this. All bytes count until a document has been recorded.
 *
 * <p><i>Thread-safe.</i>
 */
final class IndexedFraction {
    /** The weight that earlier documents keep when another one is recorded. */
    private static final double DECAY = 15.0 / 16;

    private double indexedBytes;
    private double storedBytes;
    private volatile double fraction = 1;

    synchronized void record(Document document) {
        if (document.storedBytes() > 0) {
            indexedBytes = DECAY * indexedBytes + document.valueBytes();
            storedBytes = DECAY * storedBytes + document.storedBytes();
            fraction = Math.min(1, indexedBytes / storedBytes);
        }
    }

    /** Estimates how many of the written bytes the index reads. */
    long of(long writtenBytes) {
        return (long) (fraction * writtenBytes);
    }
}
