package io.cairn.engine.rows;

import java.util.Arrays;

/**
 * The changes that a batch makes to one family, in their order, as references: while its commands run, and when it is written.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
public final class RowChanges {
    /** In place of a row, everywhere: the key has none. By identity. */
    public static final byte[] DELETED = new byte[0];

    /** Changes for which there is place from one batch to the next: there are dozens of batches, and a small heap has no place for all to be large. */
    public static final int KEPT = LargeRows.LEAST_BYTES / 128;

    private static final byte[] NOTHING = new byte[0];

    /** Takes the changes in their order. */
    public interface Visitor {
        void put(int hash, int namespace, byte[] key, byte[] row);

        /** The key had a row before. */
        default void replace(int hash, int namespace, byte[] key, byte[] row) {
            put(hash, namespace, key, row);
        }

        void delete(int hash, int namespace, byte[] key);
    }

    /** What the store had for the key of a change. */
    private enum Before {
        UNKNOWN,
        NO_ROW,
        A_ROW
    }

    private int[] hashes;
    private int[] spaces;
    private byte[][] keys;
    private byte[][] rows;
    private Before[] before;
    private int size;

    public RowChanges(int capacity) {
        hashes = new int[capacity];
        spaces = new int[capacity];
        keys = new byte[capacity][];
        rows = new byte[capacity][];
        before = new Before[capacity];
    }

    public void add(int hash, int namespace, byte[] key, byte[] row) {
        if (size == hashes.length) {
            int length = size * 2;
            hashes = Arrays.copyOf(hashes, length);
            spaces = Arrays.copyOf(spaces, length);
            keys = Arrays.copyOf(keys, length);
            rows = Arrays.copyOf(rows, length);
            before = Arrays.copyOf(before, length);
        }
        hashes[size] = hash;
        spaces[size] = namespace;
        keys[size] = key;
        rows[size] = row;
        before[size] = Before.UNKNOWN;
        size++;
    }

    /** The row that was added last was not there before. */
    public void lastIsNew() {
        before[size - 1] = Before.NO_ROW;
    }

    /** The key that was added last had a row before. */
    public void lastReplaces() {
        before[size - 1] = Before.A_ROW;
    }

    /** Gives a change another row. */
    public void set(int change, byte[] row) {
        rows[change] = row;
    }

    public void removeLast() {
        size--;
        keys[size] = NOTHING;
        rows[size] = NOTHING;
    }

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    /** Hash of a change's key. */
    public int hash(int change) {
        return hashes[change];
    }

    public int namespace(int change) {
        return spaces[change];
    }

    public byte[] key(int change) {
        return keys[change];
    }

    /** The row, or {@link #DELETED}. */
    public byte[] row(int change) {
        return rows[change];
    }

    /** Whether the store is known to have no row of the key. */
    public boolean isNew(int change) {
        return before[change] == Before.NO_ROW;
    }

    public void visit(Visitor visitor) {
        for (int i = 0; i < size; i++) {
            if (rows[i] == DELETED) {
                visitor.delete(hashes[i], spaces[i], keys[i]);
                continue;
            }
            switch (before[i]) {
                case UNKNOWN, NO_ROW -> visitor.put(hashes[i], spaces[i], keys[i], rows[i]);
                case A_ROW -> visitor.replace(hashes[i], spaces[i], keys[i], rows[i]);
            }
        }
    }

    /** Hashes of the keys that were deleted. */
    public int[] hashesOfDeleted() {
        int[] deleted = new int[size];
        int count = 0;
        for (int i = 0; i < size; i++) {
            if (rows[i] == DELETED) {
                deleted[count++] = hashes[i];
            }
        }
        return Arrays.copyOf(deleted, count);
    }

    /** An empty list: this one, unless it has grown large. */
    public RowChanges cleared(int capacity) {
        if (hashes.length > KEPT) {
            return new RowChanges(capacity);
        }
        Arrays.fill(keys, 0, size, NOTHING);
        Arrays.fill(rows, 0, size, NOTHING);
        size = 0;
        return this;
    }
}
