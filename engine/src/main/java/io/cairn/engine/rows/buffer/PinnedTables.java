package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.NewerRows;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.WouldBlockException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The tables of one column family in the active and the frozen memtable. They stay readable until this object is
 * closed, even if they are flushed meanwhile.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class PinnedTables implements NewerRows {
    private final LongAdder skipped;
    private final Family family;
    private @Nullable Table active;
    private @Nullable Spill spill; // lies between the two tables
    private @Nullable Table frozen;

    /**
     * Pins the newer table first. If that one is already retired, then so is the older one.
     *
     * @param skipped counts the deleted entries that cursors examine
     */
    PinnedTables(Table active, @Nullable Table frozen, LongAdder skipped) {
        this.family = active.family();
        this.skipped = skipped;
        this.active = pin(active);
        this.frozen = pin(frozen);
    }

    /** Pins a column family of both memtables, and the spill of the frozen one. */
    static PinnedTables of(Family family, Memtable active, @Nullable Memtable frozen, LongAdder skipped) {
        PinnedTables pinned = new PinnedTables(active.table(family), null, skipped);
        Spill spilled = frozen == null ? null : frozen.spill();
        if (frozen != null && (spilled == null || frozen.retain(spilled))) {
            pinned.spill = spilled;
            pinned.frozen = pin(frozen.table(family));
        }
        return pinned;
    }

    private static @Nullable Table pin(@Nullable Table table) {
        return table != null && table.size() > 0 && table.records().enter() ? table : null;
    }

    @Override
    public List<RowCursor> cursors(byte[] from, byte @Nullable [] to, boolean mayWait) {
        List<RowCursor> cursors = new ArrayList<>();
        if (active != null) {
            active.runs(from, to, mayWait, (run, bits) -> cursors.add(new LiveRun(run, bits, null, mayWait, skipped)));
        }
        if (spill != null && spill.mayHave(family, from, to)) {
            if (!mayWait) {
                throw WouldBlockException.INSTANCE;
            }
            cursors.add(spill.cursor(
                    family, from, to, key -> active != null && active.findPinned(key) == RowChanges.DELETED));
        }
        if (frozen != null) {
            frozen.runs(
                    from, to, mayWait, (run, bits) -> cursors.add(new LiveRun(run, bits, active, mayWait, skipped)));
        }
        return cursors;
    }

    @Override
    public byte @Nullable [] find(byte[] key) {
        byte[] row = active == null ? null : active.findPinned(key);
        row = row != null || spill == null ? row : spill.find(family, key);
        return row != null || frozen == null ? row : frozen.findPinned(key);
    }

    @Override
    public void close() {
        if (spill != null) {
            spill.close();
            spill = null;
        }
        if (active != null) {
            active.records().leave();
            active = null;
        }
        if (frozen != null) {
            frozen.records().leave();
            frozen = null;
        }
    }
}
