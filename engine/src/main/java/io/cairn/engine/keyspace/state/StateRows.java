package io.cairn.engine.keyspace.state;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link AppliedState} in the SYSTEM column family. Every write to the row store includes the state, so the
 * rows and their applied offset always belong together.
 *
 * <p><i>Guarded by the commit lock.</i>
 */
public final class StateRows {
    private final RowStore store;
    private final AppliedState state;
    private final Versions versions;
    private final WriteStatus status;

    StateRows(RowStore store, AppliedState state, Versions versions, WriteStatus status) {
        this.store = store;
        this.state = state;
        this.versions = versions;
        this.status = status;
    }

    /** The applied state that a store holds, or null if the store is new. */
    public static @Nullable AppliedState read(RowView view, int databases) {
        return read(view, databases, false);
    }

    /** Like {@link #read(RowView, int)}, but omits the key counts that are in corrupt blocks. */
    public static @Nullable AppliedState readSalvaged(RowView view, int databases) {
        return read(view, databases, true);
    }

    private static @Nullable AppliedState read(RowView view, int databases, boolean skipsCorrupt) {
        byte[] applied = view.get(Family.SYSTEM, AppliedState.APPLIED_KEY, ReadMode.DISK);
        byte[] layout = view.get(Family.SYSTEM, AppliedState.LAYOUT_KEY, ReadMode.DISK);
        if (applied == null && layout == null) {
            return null;
        }
        if (applied == null || layout == null) {
            throw new StorageException("row store has only one of its two state rows: restore it from a backup, or "
                    + "start with an empty directory and resynchronize from another node");
        }
        return AppliedState.read(view, applied, layout, databases, skipsCorrupt);
    }

    /** See {@link Keyspace#durableOffset}. It needs no lock. */
    long durableOffset() {
        byte[] applied = store.persisted(Family.SYSTEM, AppliedState.APPLIED_KEY);
        return applied == null ? -1 : AppliedState.offsetIn(applied);
    }

    /** Writes a batch and the current state atomically. A failure stops all writes. */
    void write(RowBatch rowBatch) {
        write(rowBatch, store::write);
    }

    /** Like {@link #write(RowBatch)}, with the given method of the store. */
    void write(RowBatch rowBatch, Consumer<RowBatch> writer) {
        if (status.isLatched()) { // the applied offset may include a commit that the rows lack
            throw new StorageException(String.valueOf(status.failure()));
        }
        state.versions(versions.last());
        if (state.layoutChanged()) {
            rowBatch.put(Family.SYSTEM, AppliedState.LAYOUT_KEY, state.encodeLayout());
        }
        rowBatch.put(Family.SYSTEM, AppliedState.APPLIED_KEY, state.encodeApplied());
        state.writeCounts(rowBatch);
        try {
            writer.accept(rowBatch);
            state.layoutWritten();
        } catch (StorageException e) {
            throw status.latch("row store failed", e);
        }
    }
}
