package io.cairn.engine.rows;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The changes to one column family that lie above an older layer of rows: the write buffer above RocksDB, or a batch
 * above the store. Deletions are only looked up and never iterated, so a cursor pays nothing for a row that was created
 * and deleted in this layer.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public interface NewerRows extends AutoCloseable {
    /**
     * Returns cursors over the live rows in a range, newest first. They are valid until this object is closed. A row
     * that is deleted after a cursor has reached it has the value {@link RowChanges#DELETED}.
     */
    List<RowCursor> cursors(byte[] from, byte @Nullable [] to, boolean mayWait);

    /** Returns the row of a full key or {@link RowChanges#DELETED}, or null if this layer has not changed it. */
    byte @Nullable [] find(byte[] key);

    @Override
    default void close() {}
}
