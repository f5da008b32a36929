package io.cairn.engine.keyspace.batch;

/**
 * An in-place change to a row that preserves its length.
 *
 * <p><i>Immutable.</i>
 */
public interface RowEdit {
    /** Changes the row. */
    void apply(byte[] row);

    /** Undoes the change. */
    void revert(byte[] row);
}
