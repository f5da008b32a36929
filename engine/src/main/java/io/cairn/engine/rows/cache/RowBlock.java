package io.cairn.engine.rows.cache;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Sorted rows packed into one byte array.
 *
 * <pre>
 *   bytes := (key value)*            in any order, with gaps and spare capacity at the end
 *   slots := (start lengths head)*   in key order; lengths: 16 bits for the key, 16 for the value
 * </pre>
 *
 * <p>All keys start with the same version, and {@code head} holds the next four bytes. These usually decide a
 * comparison, so a binary search reads one row instead of half a dozen scattered ones.
 *
 * <p>Adding or removing a row creates a block with its own slots that usually shares the byte array, appending to its
 * spare capacity. Therefore only the newest block of such a chain may be modified further.
 *
 * <p><i>Immutable.</i>
 */
final class RowBlock {
    /** The placeholder for a missing key. */
    static final byte[] NO_KEY = new byte[0];

    static final RowBlock NONE = new RowBlock(0, NO_KEY, 0, 0, new int[0]);

    private static final byte[] NO_VALUE = new byte[0];
    private static final int OVERHEAD_BYTES = 64;
    private static final int LENGTH_BITS = 16;
    private static final int LENGTH_MASK = (1 << LENGTH_BITS) - 1;
    private static final int VERSION_BYTES = 8;

    /** The number of ints per slot. */
    private static final int SLOT_INTS = 3;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    private final long version;
    private final byte[] bytes;
    private final int used;
    private final int live;
    private final int[] slots;

    private RowBlock(long version, byte[] bytes, int used, int live, int[] slots) {
        this.version = version;
        this.bytes = bytes;
        this.used = used;
        this.live = live;
        this.slots = slots;
    }

    /** Builds a block from rows that are added in ascending or descending key order. */
    static final class Builder {
        private byte[] bytes;
        private int[] slots;
        private long version;
        private int used;
        private int size;

        Builder(int rows, int bytes) {
            this.bytes = new byte[bytes];
            this.slots = new int[SLOT_INTS * rows];
        }

        int size() {
            return size;
        }

        int usedBytes() {
            return used;
        }

        void add(byte[] key, byte[] value) {
            int end = used + key.length + value.length;
            if (end > bytes.length) {
                bytes = Arrays.copyOf(bytes, Math.max(end, 2 * bytes.length));
            }
            if (SLOT_INTS * size == slots.length) {
                slots = Arrays.copyOf(slots, SLOT_INTS * (2 * size + 1));
            }
            version = (long) LONG.get(key, 0);
            System.arraycopy(key, 0, bytes, used, key.length);
            System.arraycopy(value, 0, bytes, used + key.length, value.length);
            put(slots, size, used, key, value);
            used = end;
            size++;
        }

        /** Reverses the order of the rows that were added. */
        void reverse() {
            for (int low = 0, high = SLOT_INTS * (size - 1); low < high; low += SLOT_INTS, high -= SLOT_INTS) {
                for (int i = 0; i < SLOT_INTS; i++) {
                    int number = slots[low + i];
                    slots[low + i] = slots[high + i];
                    slots[high + i] = number;
                }
            }
        }

        /** Returns the block. No rows may be added afterwards. */
        RowBlock block() {
            return new RowBlock(version, bytes, used, used, Arrays.copyOf(slots, SLOT_INTS * size));
        }
    }

    private static void put(int[] slots, int row, int start, byte[] key, byte[] value) {
        slots[SLOT_INTS * row] = start;
        slots[SLOT_INTS * row + 1] = key.length << LENGTH_BITS | value.length;
        slots[SLOT_INTS * row + 2] = head(key);
    }

    private static int head(byte[] key) {
        return (int) INT.get(
                key.length < VERSION_BYTES + Integer.BYTES ? Arrays.copyOf(key, VERSION_BYTES + Integer.BYTES) : key,
                VERSION_BYTES);
    }

    int size() {
        return slots.length / SLOT_INTS;
    }

    /** The total length of all keys and values. */
    int bytes() {
        return live;
    }

    /** The combined length of a row's key and value. */
    int bytes(int row) {
        int lengths = slots[SLOT_INTS * row + 1];
        return (lengths >>> LENGTH_BITS) + (lengths & LENGTH_MASK);
    }

    /** The approximate heap size. */
    long heapBytes() {
        return OVERHEAD_BYTES + bytes.length + (long) Integer.BYTES * slots.length;
    }

    private int start(int row) {
        return slots[SLOT_INTS * row];
    }

    private int keyEnd(int row) {
        return slots[SLOT_INTS * row] + (slots[SLOT_INTS * row + 1] >>> LENGTH_BITS);
    }

    /** A copy of a row's key. */
    byte[] key(int row) {
        return Arrays.copyOfRange(bytes, start(row), keyEnd(row));
    }

    /** A copy of a row's value. */
    byte[] value(int row) {
        int length = slots[SLOT_INTS * row + 1] & LENGTH_MASK;
        int from = keyEnd(row);
        return length == 0 ? NO_VALUE : Arrays.copyOfRange(bytes, from, from + length);
    }

    /** Touches a row. The result is meaningless. */
    int touch(int row) {
        return bytes[start(row)];
    }

    /** The index of the first row whose key is at least {@code key}, or the size if there is none. */
    int ceiling(byte[] key) {
        long of = (long) LONG.get(key, 0);
        if (of != version) { // for example the collection's end key
            return Long.compareUnsigned(of, version) < 0 ? 0 : size();
        }
        int head = head(key);
        int low = 0;
        int high = size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = Integer.compareUnsigned(slots[SLOT_INTS * middle + 2], head);
            if (order == 0) {
                order = Arrays.compareUnsigned(bytes, start(middle), keyEnd(middle), key, 0, key.length);
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private boolean is(int row, byte[] key) {
        return row < size() && Arrays.equals(bytes, start(row), keyEnd(row), key, 0, key.length);
    }

    /** Returns a block in which the row is added or replaced. */
    RowBlock with(byte[] key, byte[] value) {
        int length = key.length + value.length;
        if (used + length > bytes.length) {
            return packed(0, size(), length + live / 4).with(key, value);
        }
        int row = ceiling(key);
        boolean exists = is(row, key);
        int[] changed = new int[exists ? slots.length : slots.length + SLOT_INTS];
        System.arraycopy(slots, 0, changed, 0, SLOT_INTS * row);
        put(changed, row, used, key, value);
        int after = exists ? SLOT_INTS * (row + 1) : SLOT_INTS * row;
        System.arraycopy(slots, after, changed, SLOT_INTS * (row + 1), slots.length - after);
        System.arraycopy(key, 0, bytes, used, key.length);
        System.arraycopy(value, 0, bytes, used + key.length, value.length);
        return new RowBlock(
                (long) LONG.get(key, 0), bytes, used + length, live + length - (exists ? bytes(row) : 0), changed);
    }

    /** Returns a block without the given keys, or this block if it contains none of them. */
    RowBlock without(List<byte[]> keys) {
        BitSet gone = new BitSet(size());
        int left = live;
        int row = -1;
        for (byte[] key : keys) {
            boolean isNext = is(row + 1, key); // as in a run of pops
            row = isNext ? row + 1 : ceiling(key);
            if ((isNext || is(row, key)) && !gone.get(row)) {
                gone.set(row);
                left -= bytes(row);
            }
        }
        if (gone.isEmpty()) {
            return this;
        }
        int[] changed = new int[slots.length - SLOT_INTS * gone.cardinality()];
        int at = 0;
        for (int from = gone.nextClearBit(0); from < size(); ) {
            int end = gone.nextSetBit(from);
            int to = end < 0 ? size() : end;
            System.arraycopy(slots, SLOT_INTS * from, changed, at, SLOT_INTS * (to - from));
            at += SLOT_INTS * (to - from);
            from = gone.nextClearBit(to);
        }
        RowBlock less = new RowBlock(version, bytes, used, left, changed);
        return left < bytes.length / 2 ? less.packed(0, less.size(), 0) : less;
    }

    /** Copies the rows from index {@code from} (inclusive) to {@code to} (exclusive) into a new array. */
    RowBlock part(int from, int to) {
        return packed(from, to, 0);
    }

    private RowBlock packed(int from, int to, int spare) {
        int length = 0;
        for (int row = from; row < to; row++) {
            length += bytes(row);
        }
        byte[] together = new byte[length + spare];
        int[] moved = Arrays.copyOfRange(slots, SLOT_INTS * from, SLOT_INTS * to);
        int at = 0;
        for (int i = 0; i < moved.length; i += SLOT_INTS) {
            int size = bytes(from + i / SLOT_INTS);
            System.arraycopy(bytes, moved[i], together, at, size);
            moved[i] = at;
            at += size;
        }
        return new RowBlock(version, together, length, length, moved);
    }

    /** Copies these rows, followed by those of a block with higher keys, into a new array. */
    RowBlock and(RowBlock other) {
        RowBlock all = packed(0, size(), other.live);
        RowBlock after = other.packed(0, other.size(), 0);
        System.arraycopy(after.bytes, 0, all.bytes, all.live, after.live);
        int[] both = Arrays.copyOf(all.slots, slots.length + after.slots.length);
        System.arraycopy(after.slots, 0, both, slots.length, after.slots.length);
        for (int i = slots.length; i < both.length; i += SLOT_INTS) {
            both[i] += all.live;
        }
        return new RowBlock(
                Math.max(version, other.version), all.bytes, all.live + after.live, all.live + after.live, both);
    }
}
