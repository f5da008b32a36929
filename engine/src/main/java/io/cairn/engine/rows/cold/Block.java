package io.cairn.engine.rows.cold;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A reference to the verified, uncompressed bytes of an SST block. A thread reuses one instance for all its blocks.
 *
 * <p><i>Confined to that thread.</i>
 */
final class Block {
    /** Memory in which other threads replace old blocks. */
    interface Ring {
        /** Whether all that the caller has read from the record at this position was valid. */
        boolean has(long position);

        /** Whether a block that is in use should be added again, because it will soon be replaced. */
        boolean isOld(long position);
    }

    private static final int LINE_BYTES = 64;
    static final int MAX_TOUCHED_BYTES = 5 << 10;

    private ByteBuffer buffer = ByteBuffer.allocate(0);
    private int at;
    private int bytes;
    private @Nullable Ring ring;
    private long position;
    private int unused; // keeps the touches from being optimized away

    /** @param inRing the ring that may replace the bytes, or null if they belong to this thread */
    void set(ByteBuffer memory, int from, int length, @Nullable Ring inRing, long atPosition) {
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

    /** Loads a small block into the CPU caches. The CPU overlaps these cache misses, but not those of a binary search. */
    void touch() {
        int sum = 0;
        for (int i = at, end = at + bytes; i < end; i += LINE_BYTES) {
            sum += buffer.get(i);
        }
        unused = sum;
    }

    /** Whether the bytes that have been read so far were those of this block. */
    boolean isValid() {
        return ring == null || ring.has(position);
    }

    boolean isOld() {
        return ring != null && ring.isOld(position);
    }
}
