package io.cairn.engine.rows;

/**
 * Changes that a store writes atomically, in the order in which they were added.
 *
 * <p>A batch is created by {@link RowStore#newBatch()}, is valid only for that store, and can be reused after
 * {@link #clear()}. The caller must not modify arrays that it has passed in.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
public interface RowBatch {
    /** Sets the row of a key in {@link Family#META}. The disk store {@linkplain SplitRow splits} a long one. */
    void putMeta(int hash, int namespace, byte[] key, byte[] row);

    /** Sets the row of a key that is known not to exist. If it is deleted again soon, it never reaches the disk. */
    default void putNewMeta(int hash, int namespace, byte[] key, byte[] row) {
        putMeta(hash, namespace, key, row);
    }

    /** Sets the row of a key that is known to exist in {@link Family#META}, which may let the store save work. */
    default void replaceMeta(int hash, int namespace, byte[] key, byte[] row) {
        putMeta(hash, namespace, key, row);
    }

    /** Like {@link #replaceMeta}, for a row with the {@linkplain SplitRow#hasSameHead same head} as the previous one. */
    default void replaceValue(int hash, int namespace, byte[] key, byte[] row) {
        replaceMeta(hash, namespace, key, row);
    }

    /** Deletes the row of a key in {@link Family#META}. */
    void deleteMeta(int hash, int namespace, byte[] key);

    /**
     * Deletes the value row of a key that {@linkplain SplitRow#hasValueRow had one} and is deleted or gets a short row
     * in this batch. Only the caller knows the previous row.
     */
    default void deleteValue(int hash, int namespace, byte[] key) {}

    /** Sets a row in any family except META. */
    void put(Family family, byte[] key, byte[] value);

    /** Sets a row, in any family except META, that is known not to exist, which may let the store save work later. */
    default void putNew(Family family, byte[] key, byte[] value) {
        put(family, key, value);
    }

    /** Deletes a row in any family except META. */
    void delete(Family family, byte[] key);

    /**
     * Sets a row in any family except META, or deletes it with {@link RowChanges#DELETED}, for a caller that has the
     * {@link RowHash} of the key. {@code isNew} is as in {@link #putNew}.
     */
    default void change(Family family, int hash, byte[] key, byte[] row, boolean isNew) {
        if (row == RowChanges.DELETED) {
            delete(family, key);
        } else if (isNew) {
            putNew(family, key, row);
        } else {
            put(family, key, row);
        }
    }

    /** Hints that a version is new: this batch and later ones write all ROWS rows that it will ever have. */
    default void begins(long version) {}

    /** Hints that a version was dropped: its rows are never read again. */
    default void ends(long version) {}

    /** The number of changes. */
    int size();

    /** Whether the batch holds so much heap that background work should write it before adding more. */
    default boolean isFull() {
        return false;
    }

    /** Discards all changes. */
    void clear();
}
