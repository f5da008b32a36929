package io.cairn.engine.rows;

/**
 * A destination for batches of rows: a live store, or one that is being built.
 *
 * <p><i>Confined to the writing thread.</i>
 */
public interface RowSink {
    /** Creates an empty batch for this sink. */
    RowBatch newBatch();

    /** Writes the batch's changes. */
    void write(RowBatch batch);
}
