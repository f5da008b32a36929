package io.cairn.engine.rows;

import org.jspecify.annotations.Nullable;

/**
 * Read access to the rows of a live store or a checkpoint.
 *
 * <p><i>Thread-safe.</i>
 */
public interface RowView extends AutoCloseable {
    /**
     * Returns the value of a row, or null if there is none. The array must not be modified.
     *
     * @throws WouldBlockException with {@link ReadOptions#MEMORY}, if the read needs disk I/O
     */
    byte @Nullable [] get(Family family, byte[] key, ReadOptions mode);

    /**
     * Reads the row of a key in {@link Family#META}. This is the hot path, equivalent to
     * {@code get(META, namespace ++ key, mode)}.
     *
     * @param hash {@link io.cairn.engine.keyspace.KeyHash} of namespace and key
     */
    default byte @Nullable [] meta(int hash, int namespace, byte[] key, ReadOptions mode) {
        return get(Family.META, MetaKey.of(namespace, key), mode);
    }

    /**
     * Opens a cursor from {@code from} (inclusive) to {@code to} (exclusive; null for no upper bound).
     * {@link RowCursor} describes how it sees concurrent writes. Except on a checkpoint, a META cursor may return heads
     * ({@link SplitRow}), which a {@link JoinedCursor} completes.
     */
    RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadOptions mode);

    /**
     * Opens a forward cursor over the keys that occur outside the corrupt blocks of a range. It may include deleted
     * and unreadable rows, so the caller must look up each key with {@link #get}.
     */
    default RowCursor candidateKeys(Family family, byte[] from, byte[] to) {
        return cursor(family, from, to, ReadOptions.DISK_ONCE);
    }

    /**
     * A read-ahead hint: the caller is reading a collection's rows in key order, is at {@code key}, and continues
     * towards {@code last}, in either direction. Both keys start with the collection's version.
     *
     * @param missed whether the row was not in memory
     */
    default void reading(Family family, byte[] key, byte[] last, boolean missed) {}

    /** Estimates the number of rows in a column family of a checkpoint. Other views return 0. */
    default long estimatedRows(Family family) {
        return 0;
    }

    @Override
    void close();
}
