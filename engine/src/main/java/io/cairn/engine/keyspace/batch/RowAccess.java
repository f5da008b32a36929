package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.state.OldestDeliveries;
import io.cairn.engine.keyspace.state.RowSizes;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.CollectionPart;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.GapCursor;
import io.cairn.engine.rows.Gaps;
import io.cairn.engine.rows.IndexedCursor;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.NewerRows;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.WouldBlockException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes rows through a {@link CommandBatch}'s uncommitted changes. The value types store the elements of
 * large collections with it.
 *
 * <p>Changes are recorded in the batch's undo log and count against its row and heap limits.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class RowAccess {
    private final KeyspaceAccess access;
    private final BatchMode mode;
    private final RowOverlays rows;
    private final MetaIndex metas;
    private final UndoLog undo;
    private final DroppedVersions trash;
    private final BatchNeeds needs;
    private final BooleanSupplier holdsAllKeys;
    private final Consumer<List<Runnable>> inParallel;

    RowAccess(
            KeyspaceAccess access,
            BatchMode mode,
            RowOverlays rows,
            MetaIndex metas,
            UndoLog undo,
            DroppedVersions trash,
            BatchNeeds needs,
            BooleanSupplier holdsAllKeys,
            Consumer<List<Runnable>> inParallel) {
        this.access = access;
        this.mode = mode;
        this.rows = rows;
        this.metas = metas;
        this.undo = undo;
        this.trash = trash;
        this.needs = needs;
        this.holdsAllKeys = holdsAllKeys;
        this.inParallel = inParallel;
    }

    /** A row of ROWS, SCORES or SYSTEM as the batch sees it, or null. The array must not be changed. */
    public byte @Nullable [] get(Family family, byte[] key) {
        needs.countRow();
        byte[] own = rows.find(family, key);
        byte[] row = own == null && !trash.isUnwritten(family, key) ? access.row(family, key, false) : own;
        return row == RowChanges.DELETED ? null : row;
    }

    /** The length of a row of ROWS as the batch sees it, or -1. A large row is not copied from disk into the heap. */
    public int valueBytes(byte[] key) {
        needs.countRow();
        byte[] own = rows.find(Family.ROWS, key);
        if (own != null || trash.isUnwritten(Family.ROWS, key)) {
            return own == null || own == RowChanges.DELETED ? -1 : own.length;
        }
        return LargeRows.length(() -> access.row(Family.ROWS, key, false));
    }

    /** Returns the indexes of those ROWS keys whose rows need not be read to know that they differ from a value. */
    public BitSet knownToDiffer(byte[][] keys, byte[] value) {
        BitSet differing = access.keyspace().store().knownToDiffer(keys, value);
        for (int i = differing.nextSetBit(0); i >= 0; i = differing.nextSetBit(i + 1)) {
            needs.countRow();
            differing.set(i, rows.find(Family.ROWS, keys[i]) == null);
        }
        return differing;
    }

    /** Like {@link #get} for several small rows of ROWS. Those that are not in memory are read in parallel. */
    public List<byte @Nullable []> getAll(List<byte[]> keys) {
        if (keys.size() > 1 && access.readMode().mayWait() && access.keyspace().readPool() != null) {
            prefetch(keys);
        }
        List<byte @Nullable []> found = new ArrayList<>(keys.size());
        keys.forEach(key -> found.add(get(Family.ROWS, key)));
        return found;
    }

    private void prefetch(List<byte[]> keys) {
        RowStore store = access.keyspace().store();
        List<Runnable> reads = new ArrayList<>();
        for (byte[] key : keys) {
            try {
                if (rows.of(Family.ROWS).find(key) == null) {
                    store.get(Family.ROWS, key, ReadMode.MEMORY);
                }
            } catch (WouldBlockException e) {
                reads.add(() -> store.get(Family.ROWS, key, ReadMode.PREFETCH));
            }
        }
        inParallel.accept(reads);
    }

    /**
     * Reads a large ROWS row and caches it in the batch, because later commands are likely to need it. {@code once}
     * means that no other batch is likely to.
     */
    public byte @Nullable [] getAndKeep(byte[] key, boolean once) {
        needs.countRow();
        byte[] known = rows.element(key);
        byte[] row = known == null ? rows.keep(key, access.row(Family.ROWS, key, once)) : known;
        return row == RowChanges.DELETED ? null : row;
    }

    /** See {@link RowStore#isCached}. */
    public boolean isCached(long version) {
        return access.keyspace().store().isCached(version);
    }

    /** Like {@link RowStore#visitAdjacent}, as the batch sees the rows. */
    public void visitAdjacent(List<byte[]> keys, BiPredicate<byte[], byte[]> visitor) {
        byte[] to = RowCursor.successor(keys.get(keys.size() - 1));
        if (mayHaveChanged(Family.ROWS, keys.get(0), to)) {
            visit(keys.get(0), to, visitor);
        } else {
            keys.forEach(key -> needs.countRow());
            access.keyspace().store().visitAdjacent(keys, access.readMode(mode.isQuiet()), visitor);
        }
    }

    /** Visits the keys and values in a range of ROWS, until the visitor returns false. */
    public void visit(byte[] from, byte[] to, BiPredicate<byte[], byte[]> visitor) {
        try (RowCursor found = cursor(Family.ROWS, from, to)) {
            found.seekToFirst();
            while (found.valid() && visitor.test(found.key(), found.value())) {
                found.next();
            }
        }
    }

    /** Gives a read-ahead hint, see {@link io.cairn.engine.rows.RowView#reading}. */
    public void reading(Family family, byte[] key, byte[] last, boolean missed) {
        access.keyspace().store().reading(family, key, last, missed);
    }

    /** Sets a row of ROWS or SCORES, or of SYSTEM in an exclusive batch. */
    public void put(Family family, byte[] key, byte[] value) {
        changeRow(family, key, value, false);
    }

    /** Sets a row that is known not to exist. If it is deleted again soon, it never reaches the disk. */
    public void putNew(Family family, byte[] key, byte[] value) {
        changeRow(family, key, value, true);
    }

    /** Deletes a row of ROWS or SCORES. */
    public void delete(Family family, byte[] key) {
        changeRow(family, key, RowChanges.DELETED, false);
    }

    /**
     * Returns the batch's own copy of a row that {@link #get} returned, for {@link #edit}. The copy remains the key's
     * row until the key is set or deleted, or the batch ends, spills or rolls back.
     */
    public byte[] writable(Family family, byte[] key, byte[] row) {
        if (rows.of(family).find(key) == row) {
            return row;
        }
        byte[] own = row.clone();
        changeRow(family, key, own, false);
        return own;
    }

    /** Modifies part of a {@link #writable} row in place. */
    public void edit(byte[] row, RowEdit edit) {
        needs.countEdit();
        undo.edit(row, edit);
    }

    private void changeRow(Family family, byte[] key, byte[] value, boolean isNew) {
        needs.countRowChange(key, value);
        RowOverlay overlay = rows.of(family);
        if (needs.retained.hasLargeRows()) {
            needs.retained.remove(overlay.find(key));
        }
        boolean isMeasured =
                access.keyspace().liveSize() != null && family != Family.SYSTEM && overlay.find(key) == null;
        int storedBytes = isMeasured && !isNew ? storedBytes(family, key, value) : -1;
        long freed = overlay.put(key, value, isNew, undo);
        if (isMeasured) {
            overlay.lastReplaces(storedBytes);
        }
        needs.count(-freed);
    }

    /** The length of the row that a change replaces, or -1. Most commands have just read it, so it is cached. */
    private int storedBytes(Family family, byte[] key, byte[] next) {
        byte[] spilled = rows.isSpilled() ? rows.find(family, key) : null;
        if (spilled != null) {
            return spilled == RowChanges.DELETED ? -1 : spilled.length;
        }
        if (trash.isUnwritten(family, key)) {
            return -1;
        }
        if (next == RowChanges.DELETED && !RowSizes.countsValue(family, key)) {
            return 0; // only existing rows are deleted from the score index
        }
        if (access.isDryRun()) {
            access.row(family, key, false);
            return -1;
        }
        return access.keyspace().store().valueBytes(family, key, access.readMode());
    }

    /** A cursor over rows of any family as the batch sees them (EXPIRES: only what is committed). */
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to) {
        RowStore store = access.keyspace().store();
        ReadMode readMode = access.readMode(mode.isQuiet());
        return merged(family, from, to, (low, high, isLimited) -> store.cursor(family, low, high, readMode));
    }

    /** Like {@link #cursor}, for a command that reads most of a collection of {@code count} elements. */
    public RowCursor wholeCursor(CollectionPart part, byte[] from, byte[] to, long count) {

        RowStore store = access.keyspace().store();
        ReadMode readMode = access.readMode(mode.isQuiet());
        return merged(
                part.family(),
                from,
                to,
                (low, high, isLimited) -> store.wholeCursor(part, low, high == null ? to : high, count, readMode));
    }

    private RowCursor merged(Family family, byte[] from, byte @Nullable [] to, GapCursor.Opener ofStore) {
        GapCursor.Opener stored = trash.isUnwritten(family, from) && RowRange.version(from, to) >= 0
                ? (low, high, isLimited) -> IndexedCursor.empty()
                : ofStore;
        NewerRows own = switch (family) {
            case META -> metas.isEmpty() ? null : metas;
            case EXPIRES -> null;
            default -> mayHaveChanged(family, from, to) ? rows.of(family) : null;
        };
        RowCursor seen = own == null
                ? stored.open(from, to, false)
                : GapCursor.merged(
                        () -> own,
                        (low, high, isLimited) ->
                                rows.withSpilled(stored.open(low, high, isLimited), family, low, high),
                        gaps(family),
                        from,
                        to,
                        access.readMode().mayWait());
        return access.mayWaitForDisk() ? seen : new CountedCursor(seen, needs::countRow);
    }

    /**
     * Gaps outlive a cursor only if no other batch can add rows to them. That is true of a collection in which this
     * batch has deleted rows, but of the keys only if it has locked them all.
     */
    private Gaps gaps(Family family) {
        return family != Family.META || holdsAllKeys.getAsBoolean() ? rows.gaps(family) : new Gaps();
    }

    /**
     * Like {@link RowStore#random}, but draws one row as the batch sees them. Returns null if none can be drawn this
     * way.
     */
    public RowCursor.@Nullable Pick random(Family family, byte[] from, byte[] to, long count, RandomGenerator random) {
        return rows.random(
                family,
                from,
                to,
                count,
                random,
                wanted -> access.keyspace().store().random(family, from, to, count, wanted, access.readMode(), random));
    }

    /** Returns the value types' decoded state by version. The map is cleared when the batch ends, spills or rolls back. */
    public Map<Long, Object> ahead() {
        return rows.ahead();
    }

    /** Returns the cache for claims in consumer groups, which outlives the batch. */
    public OldestDeliveries oldestDeliveries() {
        return access.keyspace().oldestDeliveries();
    }

    /** Runs a task, before any lock is released, if the batch may be discarding changes that it has made to a version. */
    public void whenDiscarded(long version, Runnable task) {
        if (mayHaveChanged(Family.ROWS, SystemRows.versionStart(version), SystemRows.versionStart(version + 1))) {
            rows.whenDiscarded(task);
        }
    }

    private boolean mayHaveChanged(Family family, byte[] from, byte @Nullable [] to) {
        return rows.of(family).mayHave(from, to) || rows.isSpilled();
    }

    /** Allocates a version for a new collection, whose rows must be put through this batch. Versions are never reused. */
    public long newVersion() {
        endDryRun(); // the rows of a new collection need no reads
        return trash.allocated(access.keyspace().newVersion());
    }

    /** Aborts the command if this is a dry run, because its further reads would be of no use. */
    public void endDryRun() {
        if (access.isDryRun()) {
            throw WouldBlockException.INSTANCE;
        }
    }

    /** Like {@link #newVersion}, for a collection that is read by point lookups. Its rows are cached when written. */
    public long newVersionOfElements() {
        return trash.ofElements(newVersion());
    }
}
