package io.cairn.engine.rows.sst;

import java.nio.ByteBuffer;

/**
 * The place of a block in its file.
 *
 * <p><i>Immutable.</i>
 *
 * @param bytes its stored size, without the trailer
 */
public record BlockHandle(long offset, long bytes) {
    /** The compression type and the checksum, which follow each block. */
    public static final int TRAILER_BYTES = 5;

    /** Validates the ranges. */
    public BlockHandle {
        if (offset < 0 || bytes < 0 || offset + bytes + TRAILER_BYTES < TRAILER_BYTES) {
            throw new IllegalArgumentException("no block has " + bytes + " bytes at offset " + offset);
        }
    }

    /** The offset after its trailer. */
    public long end() {
        return offset + bytes + TRAILER_BYTES;
    }

    /** Whether the trailer at a position belongs to a compressed block. */
    static boolean isCompressed(ByteBuffer buffer, int trailer) {
        return buffer.get(trailer) != 0;
    }
}
