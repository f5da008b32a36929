package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.LiveSize;
import io.cairn.engine.keyspace.state.RowSizes;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.heap.HeapLimit;
import org.jspecify.annotations.Nullable;

/**
 * Moves the uncommitted rows of a large atomic unit from the heap to a {@link Spill}. Primaries, replicas and recovery
 * all do that, each by its own heap, and nothing of it is logged.
 *
 * <ul>
 *   <li>Element rows leave the heap entirely. Of a key, the heads of its meta rows stay, so that counts, watchers and
 *       blocked clients work as in any batch.
 *   <li>The undo log is dropped. A rollback to an earlier savepoint is therefore possible only by discarding all changes,
 *       and so the unit must be the first of its batch.
 *   <li>A primary does not spill while a replica is unable to, and so refuses what that replica could not apply.
 * </ul>
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class BatchSpill {
    /** Tests set this property, so that every batch with more bytes of changes spills, at the latest in its commit. */
    static final long FORCED_BYTES = Long.getLong("cairn.spill.bytes", Long.MAX_VALUE);

    private static final long UNSPILLED_BYTES = HeapLimit.UNSPILLED_ROWS.bytes();

    private final CommandBatch batch;
    private @Nullable Spill spill;
    private @Nullable RowSizes sizes;
    private int count;
    private long keptBytes; // the heap that the last spill could not release
    private boolean isAllowed;
    private boolean isFirstUnit;
    private boolean isLogged;
    private @Nullable String refusal;

    BatchSpill(CommandBatch batch) {
        this.batch = batch;
    }

    /** See {@link CommittableBatch#allowSpill}. */
    void allow(boolean logs) {
        isAllowed = true;
        isLogged = logs;
        isFirstUnit = spill == null && batch.metas.size() == 0 && batch.rows.isEmpty() && !batch.layout.isChanged();
        refusal = null;
    }

    /** Keeps the rest of the unit from spilling. */
    void forbid() {
        isAllowed = false;
    }

    /** Returns the spill, or null if the batch has none. */
    @Nullable
    Spill rows() {
        return spill;
    }

    /** Returns what the spilled element rows add to the live size, or null. */
    @Nullable
    RowSizes sizes() {
        return sizes;
    }

    /** Returns how often the batch has spilled. */
    int count() {
        return count;
    }

    /** Returns which replica has kept the unit from spilling, or null. */
    @Nullable
    String refusal() {
        return isAllowed ? refusal : null;
    }

    /** See {@link CommandBatch#spillIfLarge}. */
    void ifLarge() {
        long bytes = batch.needs.uncommittedBytes() - keptBytes;
        if (isAllowed && (bytes > FORCED_BYTES || isLarge(bytes)) && isPossible()) {
            if (!isFirstUnit || !batch.mayWaitForDisk()) {
                throw WouldBlockException.INSTANCE;
            }
            spill();
        }
    }

    /** Most of the unit's limit stays free, for the next command and for other clients. */
    private boolean isLarge(long bytes) {
        return bytes > BatchNeeds.SMALL_BYTES
                && bytes > Math.min(UNSPILLED_BYTES, (batch.needs.limitOfChanges() - keptBytes) / 4);
    }

    /** A corrupt store cannot ingest files. */
    private boolean isPossible() {
        if (!(batch.current().store() instanceof DiskStore disk)
                || !disk.corruption().files().isEmpty()) {
            return false;
        }
        if (isLogged && spill == null && refusal == null) {
            refusal = batch.context.admission().spillRefusal();
        }
        return refusal == null;
    }

    /** Fails a unit that this node would log, if a replica has no {@link Slices} and no spills. */
    void requireAtReplicas() {
        String replica = isLogged ? batch.context.admission().spillRefusal() : null;
        if (replica != null) {
            throw new BatchTooLargeException(batch.needs.maxHeapBytes(), replica);
        }
    }

    /** Completes the spill of a batch that is about to commit, if it has one. */
    void beforeCommit() {

        if (spill != null || (batch.needs.uncommittedBytes() > FORCED_BYTES && isPossible())) {
            spillElements();
        }
    }

    private void spill() {
        count++; // first, so that the rollback after a failure discards everything
        batch.undo.clear();
        long keyBytes = batch.metas.park(spillElements());
        keptBytes = batch.needs.spilled(keyBytes + batch.log.effectBytes());
        batch.access.avoidDiskUnderLock(false);
        batch.context.steps().at(Step.SPILLED);
    }

    private Spill spillElements() {
        Keyspace keyspace = batch.current();
        Spill into = spill == null
                ? keyspace.diskStore().newSpill(batch.context.admission().reservedDiskBytes())
                : spill;
        spill = into;
        LiveSize size = keyspace.liveSize();
        if (size != null) {
            sizes = sizes == null ? size.newSizes() : sizes;
            batch.rows.addChanges(sizes);
        }
        batch.rows.spillTo(
                into, keyspace.store().newBatch(), batch.context.watches().listeners());
        return into;
    }

    /** Releases the spill, after a commit or to discard it. */
    void clear() {
        count = 0;
        Spill ended = spill;
        if (ended != null) {
            spill = null;
            sizes = null;
            keptBytes = 0;
            ended.close();
        }
    }
}
