package io.cairn.snapshot.chunk;

import java.io.IOException;

/**
 * Thrown when a chunk has a wrong length, position or checksum.
 *
 * <p><i>Immutable.</i>
 */
public final class CorruptChunkException extends IOException {
    private static final long serialVersionUID = 1;

    CorruptChunkException(String problem) {
        super("corrupt snapshot chunk: " + problem);
    }
}
