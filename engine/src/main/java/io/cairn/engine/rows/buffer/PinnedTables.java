package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.NewerRows;
import io.cairn.engine.rows.RowCursor;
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
    private @Nullable Table active;
    private @Nullable Table frozen;

    /**
     * Pins the newer table first. If that one is already retired, then so is the older one.
     *
     * @param skipped counts the deleted entries that cursors examine
     */
    PinnedTables(Table active, @Nullable Table frozen, LongAdder skipped) {
        this.skipped = skipped;
        this.active = pin(active);
        this.frozen = pin(frozen);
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
        if (frozen != null) {
            frozen.runs(
                    from, to, mayWait, (run, bits) -> cursors.add(new LiveRun(run, bits, active, mayWait, skipped)));
        }
        return cursors;
    }

    @Override
    public byte @Nullable [] find(byte[] key) {
        byte[] row = active == null ? null : active.findPinned(key);
        return row != null || frozen == null ? row : frozen.findPinned(key);
    }

    @Override
    public void close() {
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
