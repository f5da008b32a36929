package io.cairn.engine.rows;

import java.util.List;
import java.util.function.Consumer;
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
     * @throws WouldBlockException with {@link ReadMode#MEMORY}, if the read needs disk I/O
     */
    byte @Nullable [] get(Family family, byte[] key, ReadMode mode);

    /**
     * Reads the row of a key in {@link Family#META}. This is the hot path, equivalent to
     * {@code get(META, namespace ++ key, mode)}.
     *
     * @param hash {@link io.cairn.engine.keyspace.KeyHash} of namespace and key
     */
    default byte @Nullable [] meta(int hash, int namespace, byte[] key, ReadMode mode) {
        return get(Family.META, MetaKey.of(namespace, key), mode);
    }

    /**
     * Opens a cursor from {@code from} (inclusive) to {@code to} (exclusive; null for no upper bound).
     * {@link RowCursor} describes how it sees concurrent writes. Except on a checkpoint, a META cursor may return heads
     * ({@link SplitRow}), which a {@link JoinedCursor} completes.
     */
    RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode);

    /**
     * Opens a forward cursor for a range that cannot be scanned. It returns the rows whose keys occur outside the corrupt
     * blocks and whose lookups succeed, so it omits any number of others. Nothing may write to the range meanwhile.
     *
     * @param unreadable receives the keys whose lookups fail, because a corrupt block may have their newest values
     */
    default RowCursor readableRows(Family family, byte[] from, byte[] to, Consumer<byte[]> unreadable) {
        return cursor(family, from, to, ReadMode.DISK_ONCE);
    }

    /** Returns the META keys of the cached rows in any order, if this view {@linkplain DiskStore#holdCaches holds} them. */
    default Iterable<byte[]> cachedKeys() {
        return List.of();
    }

    /** Leaves a key out of {@link #cachedKeys}. */
    default void skipCachedKey(byte[] metaKey) {}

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

    /** Returns the threads that read ahead of a scan of all keys, or null if this view needs or allows none. */
    default @Nullable ScanPool scanPool() {
        return null;
    }

    @Override
    void close();
}
