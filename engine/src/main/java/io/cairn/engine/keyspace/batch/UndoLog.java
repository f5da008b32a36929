package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.RowChanges;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Records the values that a batch's changes replaced, so that the batch can roll back to a savepoint.
 *
 * <p>A rollback needs only the value that a row had at the savepoint. The log therefore keeps one value per row and
 * active savepoint, however often the row changes: a later value is not recorded, and {@link #release} discards those
 * that only the released savepoint needed. In-place edits are small and are all kept.
 *
 * <p>The records of one row form a chain. Its head is stored in the {@link Target} and is never reset, so it is valid
 * only if the record at that position belongs to the row.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class UndoLog {
    /** Holds values that can be restored, each identified by an index. */
    interface Target {
        /** Returns the position that was last stored for the value, or any number if none was. */
        int undoPosition(int index);

        void undoPosition(int index, int position);

        /** Undoes the changes of a value. {@code before} is what was passed to {@link #save}. */
        void restore(int index, @Nullable Object before);

        /** Returns the heap that the batch counted when it set the value. */
        long countedBytes(int index, @Nullable Object value);
    }

    private static final int NONE = -1;
    private static final int INITIAL = 32;

    // A record is a target with an index and its previous value, or an edit with its row.
    private @Nullable Object[] targets = new Object[INITIAL];
    private @Nullable Object[] values = new Object[INITIAL];
    private int[] indexes = new int[INITIAL];
    private int[] previous = new int[INITIAL];
    private int size;
    private int savepoint;

    boolean isEmpty() {
        return size == 0;
    }

    /** Returns the position of the innermost active savepoint. */
    int savepoint() {
        return savepoint;
    }

    /** Sets a savepoint and returns its position. */
    int newSavepoint() {
        savepoint = size;
        return size;
    }

    void clear() {
        if (targets.length > RowChanges.KEPT) {
            size = 0;
            resize(INITIAL);
        } else {
            truncate(0);
        }
        savepoint = 0;
    }

    /**
     * Records a value that is being replaced, unless an earlier one has been recorded since the innermost savepoint.
     *
     * @return the heap that is freed because the value is not needed
     */
    long save(Target target, int index, @Nullable Object before) {
        int last = target.undoPosition(index);
        if (last < 0 || last >= size || targets[last] != target || indexes[last] != index) {
            last = NONE;
        } else if (last >= savepoint) {
            return target.countedBytes(index, before);
        }
        add(target, index, before, last);
        target.undoPosition(index, size - 1);
        return 0;
    }

    /** Edits a row in place. The row must belong to the batch. */
    void edit(byte[] row, RowEdit edit) {
        add(edit, 0, row, NONE);
        edit.apply(row);
    }

    private void add(@Nullable Object target, int index, @Nullable Object value, int last) {
        if (size == targets.length) {
            resize(size + size / 2);
        }
        targets[size] = target;
        indexes[size] = index;
        values[size] = value;
        previous[size] = last;
        size++;
    }

    private void resize(int capacity) {
        values = resized(values, capacity);
        indexes = Arrays.copyOf(indexes, capacity);
        previous = Arrays.copyOf(previous, capacity);
        targets = resized(targets, capacity); // last, so that its length is valid after an OutOfMemoryError
    }

    private @Nullable Object[] resized(@Nullable Object[] array, int capacity) {
        @Nullable Object[] copy = new Object[capacity];
        System.arraycopy(array, 0, copy, 0, size);
        return copy;
    }

    private void truncate(int position) {
        for (; size > position; size--) {
            targets[size - 1] = null;
            values[size - 1] = null;
        }
    }

    /** Undoes all changes since the savepoint at {@code position}, which becomes the innermost one. */
    void rollback(int position) {
        for (int at = size - 1; at >= position; at--) {
            if (targets[at] instanceof Target target) {
                target.undoPosition(indexes[at], previous[at]);
                target.restore(indexes[at], values[at]);
            } else if (targets[at] instanceof RowEdit edit && values[at] instanceof byte[] row) {
                edit.revert(row);
            }
            truncate(at);
        }
        savepoint = size;
    }

    /**
     * Merges the records since the savepoint at {@code position} into the savepoint at {@code enclosing}, which becomes
     * the innermost one.
     *
     * @return the heap that is freed
     */
    long release(int position, int enclosing) {
        int end = size;
        for (int at = end - 1; at >= position; at--) {
            if (targets[at] instanceof Target target) {
                target.undoPosition(indexes[at], previous[at]);
            }
        }
        size = Math.min(position, end);
        savepoint = Math.min(enclosing, size);
        long freed = 0;
        for (int at = size; at < end; at++) {
            Object owner = targets[at];
            Object value = values[at];
            targets[at] = null;
            values[at] = null;
            if (owner instanceof Target target) {
                freed += save(target, indexes[at], value);
            } else {
                add(owner, 0, value, NONE);
            }
        }
        return freed;
    }
}
