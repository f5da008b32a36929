package io.cairn.snapshot.rdb;

import io.cairn.engine.rows.ElementHeap;

/**
 * Valid RDB data has a key, a library or an element that does not fit into the heap.
 *
 * <p><i>Immutable.</i>
 */
public final class ElementTooLargeException extends UnsupportedRdbContentException {
    private static final long serialVersionUID = 1;

    ElementTooLargeException(long bytes, long position) {
        super(
                "an element needs " + bytes + " bytes, but the heap has space for " + ElementHeap.MAX_BYTES
                        + ": raise memory-budget, or -Xmx for a tool",
                position);
    }
}
