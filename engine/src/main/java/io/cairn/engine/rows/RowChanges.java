package io.cairn.engine.rows;

import java.util.Arrays;

/**
 * The ordered list of changes that a batch makes to one column family. It is used both while the batch's commands run
 * and when the batch is written. Keys and rows are referenced, not copied.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
public final class RowChanges {
    /** The tombstone that all layers use in place of a row when a key has none. Compared by identity. */
    public static final byte[] DELETED = new byte[0];

    /**
     * The largest capacity that is kept from one batch to the next. There are dozens of batches, and a small heap
     * cannot afford large arrays for all of them.
     */
    public static final int KEPT = LargeRows.THRESHOLD_BYTES / 128;

    private static final byte[] EMPTY = new byte[0];

    /** Receives the changes in order. */
    public interface Visitor {
        void put(int hash, int namespace, byte[] key, byte[] row);

        /** A put to a key that already had a row. */
        default void replace(int hash, int namespace, byte[] key, byte[] row) {
            put(hash, namespace, key, row);
        }

        void delete(int hash, int namespace, byte[] key);
    }

    /** What is known about the key's row in the store before the change. */
    private enum Before {
        UNKNOWN,
        NO_ROW,
        A_ROW,
        SAME_HEAD
    }

    private int[] hashes;
    private int[] namespaces;
    private byte[][] keys;
    private byte[][] rows;
    private Before[] before;
    private int size;

    public RowChanges(int capacity) {
        hashes = new int[capacity];
        namespaces = new int[capacity];
        keys = new byte[capacity][];
        rows = new byte[capacity][];
        before = new Before[capacity];
    }

    public void add(int hash, int namespace, byte[] key, byte[] row) {
        if (size == hashes.length) {
            int length = size * 2;
            hashes = Arrays.copyOf(hashes, length);
            namespaces = Arrays.copyOf(namespaces, length);
            keys = Arrays.copyOf(keys, length);
            rows = Arrays.copyOf(rows, length);
            before = Arrays.copyOf(before, length);
        }
        hashes[size] = hash;
        namespaces[size] = namespace;
        keys[size] = key;
        rows[size] = row;
        before[size] = Before.UNKNOWN;
        size++;
    }

    /** Marks the last change as creating a row that did not exist. */
    public void lastIsNew() {
        before[size - 1] = Before.NO_ROW;
    }

    /** Marks the last change as replacing an existing row. */
    public void lastReplaces() {
        before[size - 1] = Before.A_ROW;
    }

    /** Marks the last change as replacing a long meta row with one that has the same head. */
    public void lastKeepsHead() {
        before[size - 1] = Before.SAME_HEAD;
    }

    /** Whether a change replaces a long meta row with one that has the same head. */
    public boolean keepsHead(int change) {
        return before[change] == Before.SAME_HEAD;
    }

    /** Replaces the row of a change. */
    public void set(int change, byte[] row) {
        rows[change] = row;
    }

    /** Turns a change into the deletion of a row that has never been stored. */
    public void cancel(int change) {
        rows[change] = DELETED;
        before[change] = Before.NO_ROW;
    }

    public void removeLast() {
        size--;
        keys[size] = EMPTY;
        rows[size] = EMPTY;
    }

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    /** The hash of a change's key. */
    public int hash(int change) {
        return hashes[change];
    }

    public int namespace(int change) {
        return namespaces[change];
    }

    public byte[] key(int change) {
        return keys[change];
    }

    /** The row, or {@link #DELETED}. */
    public byte[] row(int change) {
        return rows[change];
    }

    /** Whether the store is known to have no row for the key. */
    public boolean isNew(int change) {
        return before[change] == Before.NO_ROW;
    }

    public void visit(Visitor visitor) {
        for (int i = 0; i < size; i++) {
            if (rows[i] == DELETED) {
                visitor.delete(hashes[i], namespaces[i], keys[i]);
                continue;
            }
            switch (before[i]) {
                case UNKNOWN, NO_ROW -> visitor.put(hashes[i], namespaces[i], keys[i], rows[i]);
                case A_ROW, SAME_HEAD -> visitor.replace(hashes[i], namespaces[i], keys[i], rows[i]);
            }
        }
    }

    /** The hashes of all keys, in an array that can be longer than this list and must not be changed. */
    public int[] hashes() {
        return hashes;
    }

    /** Returns an empty list: this one after clearing it, or a new one if this one has grown too large to keep. */
    public RowChanges cleared(int capacity) {
        if (hashes.length > KEPT) {
            return new RowChanges(capacity);
        }
        Arrays.fill(keys, 0, size, EMPTY);
        Arrays.fill(rows, 0, size, EMPTY);
        size = 0;
        return this;
    }
}
