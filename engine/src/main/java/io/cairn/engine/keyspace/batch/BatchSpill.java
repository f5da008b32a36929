package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.LiveSize;
import io.cairn.engine.keyspace.state.RowSizes;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.Switch;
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
 * </ul>
 *
 * <p>A unit spills when its changed rows outgrow their share of the heap, which is at most 64 MB. It does so between two
 * commands, or between two {@link Slices} of one. The commands that it logs, its messages and its lines for MONITOR
 * cannot spill, and are counted by {@link RetainedBytes}. Moving a bound instead of spilling would serve only the ends of
 * lists and streams.
 *
 * <p>Writing the rows to the store in steps would spare the temporary files, but every checkpoint would have to wait,
 * and every abort would have to reopen the store.
 *
 * <p>Besides those in {@code docs/reference/limits.md}, these rarer things stay in the heap:
 *
 * <ul>
 *   <li>the {@code keymiss} events of a script;
 *   <li>the consumers and producers of a stream for MIGRATE in a cluster, and 32 bytes per pending entry of a group for
 *       a slot migration;
 *   <li>in a load or a full resync, 24 bytes per member of a JSON object, and about 17 bytes per member of a sorted set
 *       whose members share their score and their first 1,024 bytes;
 *   <li>occasionally the rows of many neighbours, for a ZADD among such members.
 * </ul>
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class BatchSpill {
    static final long FORCED_BYTES = Switch.SPILL_BYTES.value();

    private static final long UNSPILLED_BYTES = HeapLimit.UNSPILLED_ROWS.bytes();

    private static final long BUFFERED_BYTES = HeapLimit.BUFFERED_COMMIT.bytes();

    private final EngineContext context;
    private final KeyspaceAccess access;
    private final MetaOverlay metas;
    private final RowOverlays rows;
    private final BatchEffects log;
    private final UndoLog undo;

    private @Nullable Spill spill;
    private @Nullable RowSizes sizes;
    private int count;
    private long keptBytes; // the heap that the last spill could not release
    private boolean isAllowed;
    private boolean isFirstUnit;

    BatchSpill(
            EngineContext context,
            KeyspaceAccess access,
            MetaOverlay metas,
            RowOverlays rows,
            BatchEffects log,
            UndoLog undo) {
        this.context = context;
        this.access = access;
        this.metas = metas;
        this.rows = rows;
        this.log = log;
        this.undo = undo;
    }

    /** See {@link CommittableBatch#allowSpill}. */
    void allow(boolean hasChangedLayout) {
        isAllowed = true;
        isFirstUnit = spill == null && metas.size() == 0 && rows.isEmpty() && !hasChangedLayout;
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

    /**
     * Returns whether the batch should {@link #spill} now. Most of its limit stays free, for the next command and for other
     * clients.
     *
     * @throws WouldBlockException if the unit must first be retried in a batch of its own
     */
    boolean isDue(long heldBytes, long limitBytes) {
        long bytes = heldBytes - keptBytes;
        boolean isLarge =
                bytes > LargeRows.THRESHOLD_BYTES && bytes > Math.min(UNSPILLED_BYTES, (limitBytes - keptBytes) / 4);
        boolean isDue = isAllowed && (isLarge || bytes > FORCED_BYTES) && isPossible();
        if (isDue && !(isFirstUnit && access.mayWaitForDisk())) {
            throw WouldBlockException.INSTANCE;
        }
        return isDue;
    }

    /** A corrupt store cannot ingest files. */
    private boolean isPossible() {
        return access.keyspace().store() instanceof DiskStore disk
                && disk.corruption().files().isEmpty();
    }

    /**
     * Completes the spill of a batch that is about to commit, if it has one. A command that could not spill while it ran does
     * so now if it has very many rows, because the write buffer would take nearly as much heap for them again.
     */
    void beforeCommit(long heldBytes) {

        if (spill != null || (heldBytes > Math.min(FORCED_BYTES, BUFFERED_BYTES) && isPossible())) {
            spillElements();
        }
    }

    /** Spills, and returns how much of the heap that the batch held stays counted. */
    long spill(long heldBytes) {
        count++; // first, so that the rollback after a failure discards everything
        undo.clear();
        long keyBytes = metas.park(spillElements());
        keptBytes = Math.min(heldBytes, keyBytes + log.effectBytes()); // so it never refuses what would fit without it

        access.avoidDiskUnderLock(false);
        context.steps().at(Step.SPILLED);
        return keptBytes;
    }

    private Spill spillElements() {
        Keyspace keyspace = access.keyspace();
        Spill into = spill == null
                ? keyspace.diskStore().newSpill(context.admission().reservedDiskBytes())
                : spill;
        spill = into;
        LiveSize size = keyspace.liveSize();
        if (size != null) {
            sizes = sizes == null ? size.newSizes() : sizes;
            rows.addChanges(sizes);
        }
        rows.spillTo(into, keyspace.store().newBatch(), context.watches().listeners());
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
