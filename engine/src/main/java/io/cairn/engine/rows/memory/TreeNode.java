package io.cairn.engine.rows.memory;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node of a {@link RowTree}: a sorted array of entries. In a leaf they are keys and values. In an inner node they are
 * the children and their lower bounds.
 *
 * <p>All keys between the node's bounds have a common prefix. The bytes that follow it in each key are copied to an
 * array of <i>heads</i>. A search compares the heads, and reads a key only if its head is equal, so it causes few CPU
 * cache misses. It is valid only for keys within the bounds.
 *
 * <p><i>Guarded by the tree's monitor.</i>
 */
final class TreeNode {
    /** The maximum number of entries. */
    static final int CAPACITY = 64;

    /** The number of heads in a CPU cache line. The capacity of a node is a multiple of it. */
    static final int GROUP = 8;

    /** The head of an unused entry, which is not lower than any other. */
    private static final long UNUSED = Long.MAX_VALUE;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    final boolean isLeaf;

    /** The inclusive lower bound of the keys. */
    final byte[] low;

    /** The exclusive upper bound of the keys, or null if there is none. */
    byte @Nullable [] high;

    int size;

    private int prefixBytes;
    private long[] heads;

    /** The key and the value of each entry, alternating. */
    private @Nullable Object[] entries;

    /** Creates an empty node whose keys have a common prefix of {@code prefixBytes} bytes. */
    TreeNode(boolean isLeaf, byte[] low, byte @Nullable [] high, int prefixBytes, int capacity) {
        this.isLeaf = isLeaf;
        this.low = low;
        this.high = high;
        this.prefixBytes = prefixBytes;
        this.heads = new long[capacity];
        this.entries = new Object[2 * capacity];
        Arrays.fill(heads, UNUSED);
    }

    // ---- reads

    byte[] key(int entry) {
        return (byte[]) Objects.requireNonNull(entries[2 * entry]);
    }

    Object value(int entry) {
        return Objects.requireNonNull(entries[2 * entry + 1]);
    }

    TreeNode child(int entry) {
        return (TreeNode) value(entry);
    }

    /** Copies the alternating keys and values of a range of entries. */
    @Nullable
    Object[] copy(int from, int to) {
        return Arrays.copyOfRange(entries, 2 * from, 2 * to);
    }

    /** Whether a key is within the bounds. */
    boolean covers(byte[] key) {
        byte[] end = high;
        return Arrays.compareUnsigned(key, low) >= 0 && (end == null || Arrays.compareUnsigned(key, end) < 0);
    }

    /** Returns the entry with this key, or else the complement of its insertion point. */
    int search(byte[] key) {
        long head = head(key);
        int from = countLower(head);
        int to = from;
        while (to < size && heads[to] == head) {
            to++;
        }
        while (from < to) {
            int middle = (from + to) >>> 1;
            int order = entries[2 * middle] == key ? 0 : Arrays.compareUnsigned(key(middle), key);
            if (order == 0) {
                return middle;
            }
            if (order < 0) {
                from = middle + 1;
            } else {
                to = middle;
            }
        }
        return ~from;
    }

    /** Counts the lower heads, by group and then within one. Unlike a binary search, this mispredicts no branches. */
    private int countLower(long head) {
        long[] all = heads;
        int group = 0;
        for (int i = GROUP; i < all.length; i += GROUP) {
            group += GROUP * isLower(all[i], head);
        }
        int count = group;
        for (int i = 0; i < GROUP; i++) {
            count += isLower(all[group + i], head);
        }
        return count;
    }

    /** Returns 1 if the first head is lower, and 0 otherwise. */
    private static int isLower(long head, long other) {
        return (int) ((head - other) >>> (Long.SIZE - 1));
    }

    /** The number of entries with a lower key. */
    int below(byte[] key) {
        int found = search(key);
        return found < 0 ? ~found : found;
    }

    /** The entry of an inner node whose child covers a key. */
    int entryOf(byte[] key) {
        int found = search(key);
        return found < 0 ? ~found - 1 : found;
    }

    /** The 63 bits after the common prefix, padded with zeros. Heads are not negative, so they can be subtracted. */
    private long head(byte[] key) {
        if (key.length - prefixBytes >= Long.BYTES) {
            return (long) LONG.get(key, prefixBytes) >>> 1;
        }
        long head = 0;
        for (int i = prefixBytes; i < key.length; i++) {
            head |= (key[i] & 0xFFL) << (Long.SIZE - Byte.SIZE * (i - prefixBytes + 1));
        }
        return head >>> 1;
    }

    /** Touches the entries. The result is meaningless. */
    int touch() {
        int seen = 0;
        for (int i = 0; i < size; i += GROUP) {
            seen += (int) heads[i] + (entries[2 * i] == entries[2 * i + 1] ? 1 : 0);
        }
        return seen;
    }

    /** Touches the stored key with which a search would compare this one, if any. The result is meaningless. */
    int touch(byte[] key) {
        long head = head(key);
        int entry = countLower(head);
        return entry < size && heads[entry] == head ? key(entry).length : 0;
    }

    // ---- changes

    void set(int entry, Object value) {
        entries[2 * entry + 1] = value;
    }

    /** Inserts an entry into a node that is not full. */
    void insert(int entry, byte[] key, Object value) {
        if (size == heads.length) {
            heads = Arrays.copyOf(heads, 2 * size);
            entries = Arrays.copyOf(entries, 4 * size);
            Arrays.fill(heads, size, heads.length, UNUSED);
        }
        move(entry, this, entry + 1, size - entry);
        heads[entry] = head(key);
        entries[2 * entry] = key;
        entries[2 * entry + 1] = value;
        size++;
    }

    void remove(int entry) {
        move(entry + 1, this, entry, size - entry - 1);
        truncate(size - 1);
    }

    /** Moves the upper half of a full node into a new node, and returns that. */
    TreeNode split() {
        int half = size / 2;
        byte[] first = key(half);
        byte[] bound = isLeaf ? Arrays.copyOf(first, Arrays.mismatch(key(half - 1), first) + 1) : first;
        TreeNode upper = new TreeNode(isLeaf, bound, high, prefixBytes, CAPACITY);
        upper.size = size - half;
        move(half, upper, 0, upper.size);
        truncate(half);
        high = bound;
        extendPrefix();
        upper.extendPrefix();
        return upper;
    }

    /** Takes over the entries and the range of the next sibling. They must fit. */
    void merge(TreeNode next) {
        int common = Math.min(prefixBytes, next.prefixBytes);
        setPrefix(common);
        next.setPrefix(common);
        next.move(0, this, size, next.size);
        size += next.size;
        high = next.high;
    }

    private void extendPrefix() {
        byte[] end = high;
        if (end != null) {
            setPrefix(Math.max(prefixBytes, Arrays.mismatch(low, end)));
        }
    }

    private void setPrefix(int bytes) {
        if (bytes != prefixBytes) {
            prefixBytes = bytes;
            for (int i = 0; i < size; i++) {
                heads[i] = head(key(i));
            }
        }
    }

    private void move(int from, TreeNode target, int to, int count) {
        System.arraycopy(heads, from, target.heads, to, count);
        System.arraycopy(entries, 2 * from, target.entries, 2 * to, 2 * count);
    }

    private void truncate(int count) {
        while (size > count) {
            size--;
            heads[size] = UNUSED;
            entries[2 * size] = null;
            entries[2 * size + 1] = null;
        }
    }
}
