package io.cairn.engine.rows.memory;

import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over the in-memory store or one of its checkpoints.
 *
 * <p>On a checkpoint, the live row must be read before the saved one; see {@link MemoryCheckpoint}. Saved rows are
 * therefore looked up again at every step, which is why {@link io.cairn.engine.rows.MergedCursor} cannot be used.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class MemoryCursor implements RowCursor {
    private final MemoryTable table;
    private final @Nullable MemoryCheckpoint checkpoint;
    private final byte[] from;
    private final byte @Nullable [] to;

    // The direction and the range of the current scan.
    private boolean upwards;
    private byte[] low;
    private byte @Nullable [] high;

    /** The current partition, or null after the last one. */
    private @Nullable Partition partition;

    /** The partition's remaining live rows. */
    private RowTree.@Nullable Scan live;

    /** Whether {@link #live} is on a row that the cursor has not reached yet. */
    private boolean isLiveAhead;

    private byte @Nullable [] key;
    private byte @Nullable [] row;

    MemoryCursor(MemoryTable table, @Nullable MemoryCheckpoint checkpoint, byte[] from, byte @Nullable [] to) {
        this.table = table;
        this.checkpoint = checkpoint;
        this.from = from;
        this.to = to;
        this.low = from;
    }

    @Override
    public void seek(byte[] at) {
        start(true, Arrays.compareUnsigned(at, from) < 0 ? from : at, to);
    }

    @Override
    public void seekToFirst() {
        start(true, from, to);
    }

    @Override
    public void seekToLast() {
        start(false, from, to);
    }

    @Override
    public void seekForPrev(byte[] at) {
        byte[] end = to;
        start(false, from, end != null && Arrays.compareUnsigned(at, end) >= 0 ? end : RowCursor.successor(at));
    }

    @Override
    public boolean valid() {
        return key != null;
    }

    @Override
    public void next() {
        byte[] at = key();
        if (upwards) {
            step();
        } else {
            start(true, RowCursor.successor(at), to);
        }
    }

    @Override
    public void prev() {
        byte[] at = key();
        if (upwards) {
            start(false, from, at);
        } else {
            step();
        }
    }

    @Override
    public byte[] key() {
        byte[] at = key;
        if (at == null) {
            throw new IllegalStateException("cursor is not positioned on a row");
        }
        return at;
    }

    @Override
    public byte[] value() {
        byte[] at = row;
        if (at == null) {
            throw new IllegalStateException("cursor is not positioned on a row");
        }
        return at;
    }

    @Override
    public void close() {
        enter(null);
    }

    /** Moves to the first row of a range, or to its last one if not {@code up}. */
    private void start(boolean up, byte[] first, byte @Nullable [] end) {
        upwards = up;
        low = first;
        high = end;
        enter(
                up
                        ? partitionAbove(table.prefix(first), true)
                        : partitionBelow(end == null ? -1 : table.prefix(end), true));
        step();
    }

    /** Positions the cursor before the rows of a partition, or ends the scan if that is outside its range. */
    private void enter(@Nullable Partition next) {
        byte[] end = high;
        boolean isInRange = next != null
                && Long.compareUnsigned(next.prefix, table.prefix(low)) >= 0
                && (end == null || Long.compareUnsigned(next.prefix, table.prefix(end)) <= 0);
        partition = isInRange ? next : null;
        live = next != null && isInRange ? table.scan(next, low, end, upwards) : null;
        isLiveAhead = false;
        key = null;
        row = null;
    }

    private void step() {
        for (Partition current = partition; current != null; current = partition) {
            if (stepIn(current, Objects.requireNonNull(live))) {
                return;
            }
            enter(upwards ? partitionAbove(current.prefix, false) : partitionBelow(current.prefix, false));
        }
    }

    /** Moves to the partition's next row, if there is one. A saved row hides the live row with the same key. */
    private boolean stepIn(Partition current, RowTree.Scan rows) {
        do {
            isLiveAhead = isLiveAhead || rows.next();
            byte[] liveRow = isLiveAhead ? Partition.row(rows.value()) : null;
            Map.Entry<byte[], byte[]> saved = nextSaved(current);
            if (saved == null && !isLiveAhead) {
                return false;
            }
            int order = saved == null ? -1 : isLiveAhead ? order(rows.key(), saved.getKey()) : 1;
            if (saved == null || order < 0) {
                key = rows.key();
                row = liveRow;
            } else {
                key = saved.getKey();
                row = saved.getValue() == RowChanges.DELETED ? null : saved.getValue();
            }
            isLiveAhead &= order > 0;
        } while (row == null);
        return true;
    }

    /** Compares two keys in the direction of the scan. */
    private int order(byte[] one, byte[] other) {
        return upwards ? Arrays.compareUnsigned(one, other) : Arrays.compareUnsigned(other, one);
    }

    /** The next row of the scan that the checkpoint has saved from the partition, or null. */
    private Map.@Nullable Entry<byte[], byte[]> nextSaved(Partition current) {
        MemoryCheckpoint frozen = checkpoint;
        if (frozen == null) {
            return null;
        }
        byte[] edge = key;
        boolean isFirst = edge == null;
        if (isFirst) {
            byte[] bound = upwards ? low : high;
            edge = bound != null && table.prefix(bound) == current.prefix ? bound : null;
        }
        Map.Entry<byte[], byte[]> saved = frozen.nearest(table, current.prefix, edge, isFirst && upwards, upwards);
        return saved != null && table.prefix(saved.getKey()) == current.prefix && isInRange(saved.getKey())
                ? saved
                : null;
    }

    private boolean isInRange(byte[] other) {
        byte[] end = high;
        return Arrays.compareUnsigned(other, low) >= 0 && (end == null || Arrays.compareUnsigned(other, end) < 0);
    }

    private @Nullable Partition partitionAbove(long prefix, boolean including) {
        MemoryCheckpoint frozen = checkpoint;
        Map.Entry<Long, Partition> live = table.above(prefix, including);
        if (frozen == null) {
            return live == null ? null : live.getValue();
        }
        while (live != null && !frozen.sees(live.getValue())) {
            live = table.above(live.getKey(), false);
        }
        Map.Entry<Long, Partition> dropped = including
                ? frozen.dropped(table.family).ceilingEntry(prefix)
                : frozen.dropped(table.family).higherEntry(prefix);
        return nearer(live, dropped, 1);
    }

    private @Nullable Partition partitionBelow(long prefix, boolean including) {
        MemoryCheckpoint frozen = checkpoint;
        Map.Entry<Long, Partition> live = table.below(prefix, including);
        if (frozen == null) {
            return live == null ? null : live.getValue();
        }
        while (live != null && !frozen.sees(live.getValue())) {
            live = table.below(live.getKey(), false);
        }
        Map.Entry<Long, Partition> dropped = including
                ? frozen.dropped(table.family).floorEntry(prefix)
                : frozen.dropped(table.family).lowerEntry(prefix);
        return nearer(live, dropped, -1);
    }

    private static @Nullable Partition nearer(
            Map.@Nullable Entry<Long, Partition> live, Map.@Nullable Entry<Long, Partition> dropped, int sign) {
        if (live == null || dropped == null) {
            Map.Entry<Long, Partition> only = live == null ? dropped : live;
            return only == null ? null : only.getValue();
        }
        return Long.compareUnsigned(live.getKey(), dropped.getKey()) * sign < 0 ? live.getValue() : dropped.getValue();
    }
}
