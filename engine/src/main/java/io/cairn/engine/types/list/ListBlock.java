package io.cairn.engine.types.list;

import io.cairn.engine.types.element.Packed;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * One row of a list, covering 32 consecutive positions. It holds those that are or once were part of the list.
 *
 * <pre>
 *   block := first slot*       first: 1 byte, the slot number of the first item, 0 to 31
 *   slot  := length item       length: varint, the item's length plus 1
 *
 *
 * <p>00                the item is stored in its own row
 * </pre>
 *
 * <p>Slots outside the list's range, which pops leave behind, are ignored. An instance is a cursor over bytes that are
 * never modified.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ListBlock {
    /** The number of positions per block. */
    static final int SLOTS = 32;

    /** The longest item stored inline. A push copies the block, and the block must fit in the row cache. */
    static final int INLINE_MAX = 256;

    private static final int SHIFT = 5;

    private final byte[] bytes;
    private int at = 1;
    private int slot;
    private int start;
    private int end;

    /** Creates a reader positioned before the first slot. */
    ListBlock(byte[] bytes) {
        this.bytes = bytes;
        this.slot = bytes[0] - 1;
    }

    /** Number of the block that a position is in. */
    static long number(long position) {
        return position >> SHIFT;
    }

    /** Number of a position's slot. */
    static int slot(long position) {
        return (int) position & SLOTS - 1;
    }

    /** Position of a block's first slot. */
    static long position(long number) {
        return number << SHIFT;
    }

    static boolean fits(byte[] item) {
        return item.length <= INLINE_MAX;
    }

    /**
     * Returns a block with {@code item} in a slot just outside the list, plus the slots on the list's side of it.
     *
     * @param block the existing block, or null for a new one
     * @param isFirst whether the slots after the item are kept rather than those before it
     * @param item null if the item is stored in its own row
     */
    static byte[] pushed(byte @Nullable [] block, boolean isFirst, int slot, byte @Nullable [] item) {
        int from = 0;
        int to = 0;
        int first = slot;
        if (block != null) {
            ListBlock reader = new ListBlock(block);
            reader.seek(isFirst ? slot : slot - 1);
            from = isFirst ? reader.at : 1;
            to = isFirst ? block.length : reader.at;
            first = isFirst ? slot : block[0];
        }
        int length = item == null ? 0 : item.length + 1;
        int itemBytes = item == null ? 1 : Packed.varintBytes(length) + item.length;
        byte[] next = new byte[1 + itemBytes + to - from];
        next[0] = (byte) first;
        int at = 1;
        if (!isFirst && block != null) {
            System.arraycopy(block, from, next, at, to - from);
            at += to - from;
        }
        at = Packed.putVarint(next, at, length);
        if (item != null) {
            System.arraycopy(item, 0, next, at, item.length);
            at += item.length;
        }
        if (isFirst && block != null) {
            System.arraycopy(block, from, next, at, to - from);
        }
        return next;
    }

    /** Advances to a later slot and returns false if the block does not contain it. */
    boolean seek(int wanted) {
        while (slot < wanted) {
            if (at >= bytes.length) {
                return false;
            }
            int length = 0;
            byte b;
            int shift = 0;
            do {
                b = bytes[at++];
                length |= (b & 0x7F) << shift;
                shift += 7;
            } while (b < 0);
            start = at;
            end = at + length - 1;
            at = Math.max(at, end);
            slot++;
        }
        return slot == wanted;
    }

    /** Returns whether the current item is stored in its own row. */
    boolean isOutside() {
        return end < start;
    }

    byte[] bytes() {
        return bytes;
    }

    int start() {
        return start;
    }

    int end() {
        return end;
    }

    byte[] copy() {
        return Arrays.copyOfRange(bytes, start, end);
    }

    boolean is(byte[] item) {
        return Arrays.equals(bytes, start, end, item, 0, item.length);
    }

    /** Builds a block from consecutive slots. */
    static final class Writer {
        private byte[] into;
        private int size;

        Writer(int firstSlot, int expectedBytes) {
            into = new byte[expectedBytes + 1];
            into[0] = (byte) firstSlot;
            size = 1;
        }

        /** Returns the maximum encoded size of an inline item. */
        static int bytes(byte[] item) {
            return item.length + 2;
        }

        void inline(byte[] from, int start, int end) {
            ensureCapacity(end - start + 2);
            size = Packed.putVarint(into, size, end - start + 1);
            System.arraycopy(from, start, into, size, end - start);
            size += end - start;
        }

        void outside() {
            ensureCapacity(1);
            into[size++] = 0;
        }

        private void ensureCapacity(int more) {
            if (size + more > into.length) {
                into = Arrays.copyOf(into, Math.max(into.length * 2, size + more));
            }
        }

        byte[] block() {
            return size == into.length ? into : Arrays.copyOf(into, size);
        }
    }
}
