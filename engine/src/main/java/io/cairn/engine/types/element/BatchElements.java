package io.cairn.engine.types.element;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.NewRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a batch's element rows to the interfaces used to drain and load complete values.
 *
 * <p>Meta rows are not accessible here. They are read and set through the batch itself.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class BatchElements implements RowView, RowBatch {
    private final CommandBatch batch;
    private final boolean keeping;
    private final @Nullable NewRows newRows;
    private int changes;

    public BatchElements(CommandBatch batch) {
        this(batch, false, null);
    }

    private BatchElements(CommandBatch batch, boolean keeping, @Nullable NewRows newRows) {
        this.batch = batch;
        this.keeping = keeping;
        this.newRows = newRows;
    }

    /** Returns a view that caches rows in the batch, because later commands are likely to read them. */
    public static BatchElements keeping(CommandBatch batch) {
        return new BatchElements(batch, true, null);
    }

    /** Returns a view whose writes go to {@code newRows}. */
    public static BatchElements to(NewRows newRows, CommandBatch batch) {
        return new BatchElements(batch, false, newRows);
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
        return keeping && family == Family.ROWS
                ? batch.rows().getAndKeep(key, false)
                : batch.rows().get(family, key);
    }

    @Override
    public byte @Nullable [] meta(int hash, int namespace, byte[] key, ReadMode mode) {
        throw noKeys();
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
        return batch.rows().cursor(family, from, to);
    }

    @Override
    public void reading(Family family, byte[] key, byte[] last, boolean missed) {
        batch.rows().reading(family, key, last, missed);
    }

    @Override
    public void putMeta(int hash, int namespace, byte[] key, byte[] row) {
        throw noKeys();
    }

    @Override
    public void deleteMeta(int hash, int namespace, byte[] key) {
        throw noKeys();
    }

    private static IllegalStateException noKeys() {
        return new IllegalStateException("meta rows must be accessed through the batch");
    }

    @Override
    public void put(Family family, byte[] key, byte[] value) {
        if (newRows == null) {
            batch.rows().put(family, key, value);
        } else {
            newRows.put(family, key, value);
        }
        changes++;
    }

    @Override
    public void delete(Family family, byte[] key) {
        batch.rows().delete(family, key);
        changes++;
    }

    @Override
    public int size() {
        return changes;
    }

    @Override
    public void clear() {
        throw new IllegalStateException("a batch is rolled back to a mark, not cleared");
    }

    @Override
    public void close() {}
}
