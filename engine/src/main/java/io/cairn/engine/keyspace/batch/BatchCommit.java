package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.event.ChangeListener;
import io.cairn.engine.keyspace.event.IndexHooks;
import io.cairn.engine.keyspace.hint.Hint;
import io.cairn.engine.keyspace.hint.HintBlock;
import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.keyspace.hint.KeyCounts;
import io.cairn.engine.keyspace.hint.OldRow;
import io.cairn.engine.keyspace.hint.OldString;
import io.cairn.engine.keyspace.state.AccessTable;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Commit;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.LiveSize;
import io.cairn.engine.keyspace.state.RowSizes;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowStore;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Turns the changes of a {@link CommandBatch} into the {@link Commit} that its keyspace executes.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class BatchCommit implements Commit {
    private final EngineContext context;
    private final int owner;
    private final BatchEffects log;
    private final MetaOverlay metas;
    private final RowOverlays elements;
    private final DroppedVersions trash;
    private final BatchLayout layout;
    private final BatchEvents events;
    private final BatchDependencies dependencies;

    private @Nullable RowStore store; // the store that created the row batch
    private @Nullable RowBatch rows;
    private boolean isSpilled;
    private long replayedTo;
    private long nowMillis;
    private boolean exclusive;
    private boolean changesLibraries;
    private boolean serves;
    private @Nullable HintLog hintLog;
    private List<Hint> hints = List.of();
    private List<OldRow> oldRows = List.of();
    private @Nullable LiveSize size;
    private LiveSize.@Nullable Change sizeChange;

    /** Creates the commit for the given components of the batch with ID {@code owner}. */
    BatchCommit(
            EngineContext context,
            int owner,
            BatchEffects log,
            MetaOverlay metas,
            RowOverlays elements,
            DroppedVersions trash,
            BatchLayout layout,
            BatchEvents events,
            BatchDependencies dependencies) {
        this.context = context;
        this.owner = owner;
        this.log = log;
        this.metas = metas;
        this.elements = elements;
        this.trash = trash;
        this.layout = layout;
        this.events = events;
        this.dependencies = dependencies;
    }

    /** Declares that the batch's owner serves the clients that are blocked on its keys. */
    void serves() {
        serves = true;
    }

    /** Serializes the batch's current changes. {@code isExclusive} means that the batch runs in exclusive mode. */
    Commit of(Keyspace current, long replayed, long now, boolean isExclusive, BatchSpill spilled) {
        isSpilled = spilled.rows() != null;
        replayedTo = replayed;
        nowMillis = now;
        exclusive = isExclusive;
        changesLibraries = !elements.of(Family.SYSTEM).isEmpty();
        RowBatch into = rows;
        if (into == null || store != current.store()) {
            store = current.store();
            into = current.store().newBatch();
            rows = into;
        }
        metas.writeTo(into, trash, entry -> isFlushed(current.state(), entry));
        if (!isSpilled) {
            elements.omit(trash.removeTemporary());
        }
        elements.drainTo(into, context.watches().listeners());
        size = current.liveSize();
        LiveSize.Change change = size == null ? null : new LiveSize.Change(size.newSizes(), new ArrayList<>(0));
        sizeChange = change;
        RowSizes spilledSizes = spilled.sizes();
        if (change != null && spilledSizes != null) {
            change.sizes().add(spilledSizes);
        }
        trash.writeTo(into, layout.emptied(current.state()), change);
        AccessTable table = context.accessTable();
        if (table != null || change != null) {
            account(current.state(), table, change);
        }
        hintLog = current.hints();
        boolean hasHints = !exclusive && !layout.isChanged() && !isSpilled;
        hints = hasHints && !log.sets().isEmpty() ? hints(current.state()) : List.of();
        oldRows = hasHints && !log.oldRows().isEmpty() ? oldRows(current) : List.of();
        return this;
    }

    /** A SET has replaced the stored row if nothing else in the batch has changed its key or its database. */
    private List<Hint> hints(AppliedState state) {
        List<Hint> found = new ArrayList<>(log.sets().size());
        for (BatchEffects.LoggedSet set : log.sets()) {
            int namespace = state.namespace(set.db(), set.key());
            MetaOverlay.Entry entry = metas.find(KeyHash.of(namespace, set.key()), namespace, set.key());
            OldString replaced = entry != null && entry.isTouchedOnce() ? OldString.of(entry.original) : null;
            if (entry != null && replaced != null) {
                found.add(new Hint(set.end(), set.checksum(), replaced));
                entry.hasHint = true;
            }
        }
        return found;
    }

    /** A replica probably has to read from disk what its primary had to. The hint of a SET is smaller than a row. */
    private List<OldRow> oldRows(Keyspace current) {
        List<OldRow> found = new ArrayList<>(log.oldRows().size());
        for (OldRow old : log.oldRows()) {
            int namespace = current.state().namespace(old.db(), old.key());
            int hash = KeyHash.of(namespace, old.key());
            MetaOverlay.Entry entry = metas.find(hash, namespace, old.key());
            if (entry != null
                    && entry.touched()
                    && current.diskStore().cold().takeValueRead(hash)
                    && !(entry.hasHint && old.replacesHead())) {
                found.add(old);
            }
        }
        return found;
    }

    /** Records the hints when the WAL has the commands, and the key counts do not include them yet. */
    private void recordHints(AppliedState state) {
        long base = state.offset() - log.size();
        if (hintLog != null && !oldRows.isEmpty() && replayedTo < 0) {
            hintLog.oldRows().record(base, oldRows, () -> new KeyCounts(base, state.allKeys(), state.allExpires()));
        }
        if (hintLog != null && !hints.isEmpty() && replayedTo < 0) {
            hintLog.record(
                    base,
                    hints,
                    () -> new HintBlock.Origin(state.identity().id(), base, state.allKeys(), state.allExpires()));
        }
    }

    /** Records the changes for eviction on disk. */
    private void account(AppliedState state, @Nullable AccessTable table, LiveSize.@Nullable Change change) {
        for (int i = 0; i < metas.size(); i++) {
            MetaOverlay.Entry entry = metas.unparked(metas.entry(i));
            byte[] left = entry.changed() && isFlushed(state, entry) ? null : entry.row;
            if (entry.changed() && table != null) {
                table.committed(entry.hash, entry.original, left);
            }
            if (entry.changed() && change != null) {
                change.sizes().changeKey(entry.namespace, entry.key, entry.original, left);
            }
        }
        if (change != null) {
            elements.addChanges(change.sizes());
        }
    }

    private int database(AppliedState state, MetaOverlay.Entry entry) {
        return exclusive ? layout.database(state, entry.namespace, entry.key) : entry.db;
    }

    private boolean isFlushed(AppliedState state, MetaOverlay.Entry entry) {
        return exclusive && layout.database(state, entry.namespace, entry.key) < 0;
    }

    /** Releases the rows, which may be large, since the next batch may be a long time away. */
    void clear() {
        hintLog = null;
        oldRows = List.of();
        hints = List.of();
        size = null;
        sizeChange = null;
        RowBatch used = rows;
        if (used != null && (used.size() > 0 || isSpilled)) {
            used.clear();
        }
        isSpilled = false;
    }

    @Override
    public RowBatch rows() {
        RowBatch made = rows;
        if (made == null) {
            throw new IllegalStateException("no commit has been prepared");
        }
        return made;
    }

    @Override
    public boolean isSpilled() {
        return isSpilled;
    }

    @Override
    public BatchEffects log() {
        return log;
    }

    @Override
    public long replayedTo() {
        return replayedTo;
    }

    @Override
    public long nowMillis() {
        return nowMillis;
    }

    @Override
    public boolean isPrimary() {
        return context.primary();
    }

    @Override
    public StepObserver steps() {
        return context.steps();
    }

    @Override
    public void count(AppliedState state) {
        if (log.size() > 0) {
            dependencies.logged(state, changesLibraries);
            recordHints(state);
        }
        layout.commitTo(state);
        events.added(metas.countInto(state, exclusive, entry -> isFlushed(state, entry)));
    }

    @Override
    public void begins() {
        context.publications.begin(owner);
        IndexHooks.Listener indexes = context.indexes().listener();
        if (indexes != null) {
            AppliedState state = context.keyspace().state();
            indexes.committing(
                    metas.changes(entry -> database(state, entry) == 0, new ChangedRows(elements)),
                    layout.isChanged(),
                    state.offset());
        }
    }

    @Override
    public void written() {
        metas.notifyChanges(context.watches());
        ChangeListener elsewhere = serves ? ChangeListener.NONE : context.changes();
        metas.notifyChanges(elsewhere);
        layout.notifyChanges(elsewhere);
    }

    @Override
    public void ends() {
        context.publications.end(owner);
    }

    @Override
    public void committed(long offset) {
        if (size != null && sizeChange != null) {
            size.committed(sizeChange, context.keyspace().state());
        }
        events.committed(offset, replayedTo);
    }
}
