package io.cairn.engine.rows.cold;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Where the verified, uncompressed bytes of a block are. A thread reuses one instance for all its blocks.
 *
 * <p><i>Confined to that thread.</i>
 */
final class Block {
    private ByteBuffer buffer = ByteBuffer.allocate(0);
    private int at;
    private int bytes;
    private @Nullable BlockRing ring;
    private long position;

    /** @param inRing the ring that may replace the bytes, or null if they belong to this thread */
    void set(ByteBuffer memory, int from, int length, @Nullable BlockRing inRing, long atPosition) {
        buffer = memory;
        at = from;
        bytes = length;
        ring = inRing;
        position = atPosition;
    }

    ByteBuffer buffer() {
        return buffer;
    }

    int at() {
        return at;
    }

    int bytes() {
        return bytes;
    }

    /** Whether the bytes that have been read so far were those of this block. */
    boolean isValid() {
        return ring == null || ring.has(position);
    }

    boolean isOld() {
        return ring != null && ring.isOld(position);
    }
}
