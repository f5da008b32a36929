package io.cairn.engine.rows.disk;

import io.cairn.engine.budget.NativeMemory;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;

/**
 * An off-heap Bloom filter of 64-bit hashes, with a fixed size. The upper half of a hash selects a block of one CPU cache
 * line, which has all bits of that hash. The positions are part of the format of {@link KeyFilterFile}.
 *
 * <p>Bits are never cleared, so readers need no lock. A reader sees every hash whose addition happens before its read.
 * Once the filter has been freed, it may contain any hash.
 *
 * <p><i>Thread-safe.</i>
 */
final class BloomBits {
    static final int BLOCK_BYTES = 64;

    /** The number of hashes that callers add at a time. Their blocks fit into the CPU's cache. */
    static final int BATCH_HASHES = 2048;

    private static final int BITS_PER_HASH = 6;
    private static final int POSITION_BITS = 9;
    private static final int SEGMENT_BYTES = 4 << 20;

    private final NativeMemory memory;
    private final long blocks;
    private final ByteBuffer[] segments;
    private volatile long entries;
    private int unused; // keeps the touches from being optimized away

    /**
     * Allocates a filter without any bits set.
     *
     * @param bytes a positive multiple of {@link #BLOCK_BYTES}
     * @param entries the number of hashes in the bits that the caller will read into the {@link #segments}
     */
    BloomBits(long bytes, long entries) {
        this.memory = new NativeMemory(bytes);
        this.blocks = bytes / BLOCK_BYTES;
        this.entries = entries;
        this.segments = new ByteBuffer[(int) ((bytes + SEGMENT_BYTES - 1) / SEGMENT_BYTES)];
        for (int i = 0; i < segments.length; i++) {
            int length = (int) Math.min(SEGMENT_BYTES, bytes - (long) i * SEGMENT_BYTES);
            segments[i] = memory.slice((long) i * SEGMENT_BYTES, length);
        }
    }

    long bytes() {
        return blocks * BLOCK_BYTES;
    }

    /** The number of distinct hashes, without those that were false positives when they were added. */
    long entries() {
        return entries;
    }

    /** Returns views of all bits, in order. */
    List<ByteBuffer> segments() {
        return Stream.of(segments).map(ByteBuffer::duplicate).toList();
    }

    boolean mayContain(long hash) {
        long offset = blockOffset(upperHalf(hash));
        ByteBuffer segment = segments[(int) (offset / SEGMENT_BYTES)];
        int block = (int) (offset % SEGMENT_BYTES);
        int found = 1;
        try {
            for (int i = 0; i < BITS_PER_HASH; i++) {
                int bit = position(hash, i);
                found &= segment.get(block + (bit >>> 3)) >> (bit & 7);
            }
        } catch (IllegalStateException filterWasFreed) {
            NativeMemory.readFailed();
            return true;
        }
        return found != 0;
    }

    /** Touches the block of the hashes with this upper half. The result is meaningless. */
    int touch(int upperHalf) {
        long offset = blockOffset(upperHalf);
        try {
            return segments[(int) (offset / SEGMENT_BYTES)].get((int) (offset % SEGMENT_BYTES));
        } catch (IllegalStateException filterWasFreed) {
            NativeMemory.readFailed();
            return 0;
        }
    }

    /** Frees the memory. No thread may add hashes or use the {@link #segments} afterwards. */
    void free() {
        memory.close();
    }

    /** Adds hashes, moves those that have changed the filter to the front of the array, and returns their number. */
    synchronized int add(long[] hashes, int count) {
        for (int i = 0; i < count; i++) {
            unused += touch(upperHalf(hashes[i]));
        }
        int added = 0;
        for (int i = 0; i < count; i++) {
            if (!mayContain(hashes[i])) {
                set(hashes[i]);
                hashes[added++] = hashes[i];
            }
        }
        entries += added;
        return added;
    }

    private void set(long hash) {
        long offset = blockOffset(upperHalf(hash));
        ByteBuffer segment = segments[(int) (offset / SEGMENT_BYTES)];
        int block = (int) (offset % SEGMENT_BYTES);
        for (int i = 0; i < BITS_PER_HASH; i++) {
            int bit = position(hash, i);
            int at = block + (bit >>> 3);
            segment.put(at, (byte) (segment.get(at) | 1 << (bit & 7)));
        }
    }

    private static int upperHalf(long hash) {
        return (int) (hash >>> Integer.SIZE);
    }

    private long blockOffset(int upperHalf) {
        return ((Integer.toUnsignedLong(upperHalf) * blocks) >>> Integer.SIZE) * BLOCK_BYTES;
    }

    private static int position(long hash, int index) {
        long mixed = (hash ^ hash >>> Integer.SIZE) * 0x9E3779B97F4A7C15L;
        return (int) ((mixed << (index * POSITION_BITS)) >>> (Long.SIZE - POSITION_BITS));
    }
}
