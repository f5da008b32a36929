package io.cairn.engine.purge;

import io.cairn.engine.inspect.KeyspaceCheck;
import io.cairn.engine.inspect.Orphan;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.types.UnusedRows;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the {@linkplain Orphan orphaned rows} of a store, which can contain deleted data. Nothing is logged, because no key
 * changes.
 *
 * <p>It checks all rows of a checkpoint. Orphans are rare, so only if there are any does it take a second checkpoint, under the
 * exclusive keyspace lock. No uncommitted write then has rows in it, and a version without a key never gets one. All other
 * orphans can have come into use since, and are verified in the live store under that lock.
 *
 * <p><i>Confined to the purge thread.</i>
 */
final class OrphanSweep {
    private static final Logger LOG = LoggerFactory.getLogger(OrphanSweep.class);

    /** The orphans for whose removal clients wait at a time. */
    private static final int PER_LOCK = 64;

    private final EngineContext context;
    private final Keyspace keyspace;
    private final Path checkpoint;
    private final Runnable step;
    private final List<Orphan> pending = new ArrayList<>();
    private long found;

    /** @param step runs often, and throws a {@link CancellationException} to stop the sweep */
    OrphanSweep(EngineContext context, Keyspace keyspace, Path checkpoint, Runnable step) {
        this.context = context;
        this.keyspace = keyspace;
        this.checkpoint = checkpoint;
        this.step = step;
    }

    /** Runs the whole sweep. It leaves the rows of orphaned versions to the garbage collector. */
    void run() {
        @Nullable RowView[] view = new RowView[1];
        Runnable create = () -> view[0] = keyspace.store().checkpoint(checkpoint);
        context.shared(create::run);
        try (RowView rows = Objects.requireNonNull(view[0])) {
            KeyspaceCheck.findOrphans(rows, step, orphan -> found++);
        }
        if (found == 0) {
            return;
        }
        exclusively(create);
        try (RowView rows = Objects.requireNonNull(view[0])) {
            KeyspaceCheck.findOrphans(rows, this::removeIfDue, pending::add);
        }
        removePending();
        LOG.info("purge has removed orphaned rows findings={}", found);
    }

    /** It is not done in the listener, because the check takes an exception there for a defect of the current key. */
    private void removeIfDue() {
        step.run();
        if (pending.size() >= PER_LOCK) {
            removePending();
        }
    }

    private void removePending() {
        for (int from = 0; from < pending.size(); from += PER_LOCK) {
            List<Orphan> some = pending.subList(from, Math.min(pending.size(), from + PER_LOCK));
            exclusively(() -> keyspace.maintain(batch -> some.forEach(orphan -> remove(orphan, batch))));
        }
        pending.clear();
    }

    private void exclusively(Runnable work) {
        try (CommittableBatch batch = new CommittableBatch(context, true)) {
            Runnable guarded = () -> {
                step.run();
                work.run();
            };
            while (batch.tryExclusively(guarded) != null) {
                step.run();
            }
        }
    }

    private void remove(Orphan orphan, RowBatch batch) {
        switch (orphan) {
            case Orphan.Namespace(int namespace) -> dropNamespace(namespace);
            case Orphan.Version(long version) ->
                batch.put(Family.SYSTEM, SystemRows.trashedVersion(version), SystemRows.EMPTY);
            case Orphan.ValueRow(int namespace, byte[] key) -> deleteValueRow(namespace, key, batch);
            case Orphan.ExpiryEntry(int namespace, byte[] key, byte[] entry) -> {
                byte[] row = liveRow(namespace, key);
                if (row == null
                        || KeyspaceCheck.expiryEntries(namespace, key, row).stream()
                                .noneMatch(own -> Arrays.equals(own, entry))) {
                    batch.delete(Family.EXPIRES, entry);
                }
            }
            case Orphan.Elements(int namespace, byte[] key) -> deleteElements(liveRow(namespace, key), batch);
        }
    }

    private byte @Nullable [] liveRow(int namespace, byte[] key) {
        return keyspace.state().database(namespace, key) < 0
                ? null
                : keyspace.store().meta(KeyHash.of(namespace, key), namespace, key, ReadMode.DISK);
    }

    /** A garbage marker would also condemn the collections that these keys name, which live keys may use. */
    private void dropNamespace(int namespace) {
        RowStore store = keyspace.store();
        if (IntStream.of(keyspace.state().namespaces()).noneMatch(used -> used == namespace)
                && store.get(Family.SYSTEM, SystemRows.trashedNamespace(namespace), ReadMode.DISK) == null) {
            store.drop(List.of(new RowRange(
                    Family.META, SystemRows.namespaceStart(namespace), SystemRows.namespaceStart(namespace + 1))));
        }
    }

    /** The store deletes a value row only together with a change of its key. */
    private void deleteValueRow(int namespace, byte[] key, RowBatch batch) {
        byte[] row = liveRow(namespace, key);
        if (keyspace.state().database(namespace, key) < 0 || (row != null && SplitRow.hasValueRow(row))) {
            return; // The database has been flushed, or the row has been overwritten.
        }
        int hash = KeyHash.of(namespace, key);
        if (row == null) {
            batch.deleteMeta(hash, namespace, key);
        } else {
            batch.putMeta(hash, namespace, key, row);
        }
        batch.deleteValue(hash, namespace, key);
    }

    private void deleteElements(byte @Nullable [] row, RowBatch batch) {
        if (row != null && MetaRow.inRows(row)) {
            UnusedRows.visit(row, keyspace.store(), batch::delete);
        }
    }
}
