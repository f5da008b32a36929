package io.cairn.engine.keyspace;

import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Databases, or slots, as a batch sees them: as they are committed, until it empties or swaps some.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class BatchLayout implements UndoLog.Layout {
    private @Nullable PendingLayout pending;
    private byte[] slotKey = SystemRows.EMPTY;
    private int slotOfKey;

    boolean isChanged() {
        return pending != null;
    }

    void clear() {
        pending = null;
        slotKey = SystemRows.EMPTY;
    }

    /** Slot of a key, which is worked out once for a key that is asked for again and again. */
    int slot(byte[] key) {
        if (key != slotKey) {
            slotOfKey = KeySlot.of(key);
            slotKey = key;
        }
        return slotOfKey;
    }

    /** One of the namespaces in use: of a database, or of a slot. */
    int namespace(AppliedState state, int space) {
        PendingLayout changed = pending;
        return changed == null ? state.namespace(space) : changed.namespaces[space];
    }

    /** Slots that are on their way here. */
    SlotImports imports(AppliedState state) {
        PendingLayout changed = pending;
        return changed == null ? state.imports() : changed.imports;
    }

    /** Keys of a database, without what the batch does to single ones. */
    long keys(AppliedState state, int db) {
        PendingLayout changed = pending;
        if (changed == null) {
            return state.keys(db);
        }
        return state.hasSlots() ? Arrays.stream(changed.keys).sum() : changed.keys[db];
    }

    /** As {@link #keys}, of one of the namespaces in use. */
    long keysOf(AppliedState state, int space) {
        PendingLayout changed = pending;
        return changed == null ? state.keysOf(space) : changed.keys[space];
    }

    /** As {@link #keysOf}, but counts only the keys that have an expiry time. */
    long expiresOf(AppliedState state, int space) {
        PendingLayout changed = pending;
        return changed == null ? state.expiresOf(space) : changed.expires[space];
    }

    /** Database of a key that was found in a namespace, or -1 if that is not in use any more. */
    int database(AppliedState state, int namespace, byte[] key) {
        PendingLayout changed = pending;
        return changed == null ? state.database(namespace, key) : state.database(changed.namespaces, namespace, key);
    }

    /** What the batch changes now; it can be taken back. */
    PendingLayout change(boolean exclusive, AppliedState state, UndoLog undo) {
        if (!exclusive) {
            throw new IllegalStateException("only in exclusive mode");
        }
        PendingLayout before = pending;
        PendingLayout changed = before == null ? new PendingLayout(state) : new PendingLayout(before);
        undo.layout(this, before);
        pending = changed;
        return changed;
    }

    @Override
    public void restore(@Nullable PendingLayout before) {
        pending = before;
    }

    /** Namespaces that no database has any more. */
    List<Integer> emptied(AppliedState state) {
        PendingLayout changed = pending;
        if (changed == null) {
            return List.of();
        }
        Set<Integer> emptied = new LinkedHashSet<>();
        Arrays.stream(state.namespaces()).forEach(emptied::add);
        Arrays.stream(changed.namespaces).forEach(emptied::remove);
        return List.copyOf(emptied);
    }

    /** Tells the listener if anything changed. */
    void tell(ChangeListener listener) {
        if (pending != null) {
            listener.changedAll();
        }
    }

    /** Makes the changes count. */
    void commitTo(AppliedState state) {
        PendingLayout changed = pending;
        if (changed != null) {
            changed.apply(state);
        }
    }
}
