package io.cairn.engine.rows.memory;

import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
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

    /** The current partition, or null after the last one. */
    private @Nullable Partition partition;

    /**
     * The position in the partition: the next row is beyond this key, or at it if inclusive. Null means the partition's
     * start.
     */
    private byte @Nullable [] edge;

    private boolean inclusive;
    private boolean upwards;

    /** The remaining live rows and the first of them, while moving forward. */
    private @Nullable Iterator<Map.Entry<byte[], Object>> ahead;

    private Map.@Nullable Entry<byte[], Object> head;

    private byte @Nullable [] key;
    private byte @Nullable [] row;

    MemoryCursor(MemoryTable table, @Nullable MemoryCheckpoint checkpoint, byte[] from, byte @Nullable [] to) {
        this.table = table;
        this.checkpoint = checkpoint;
        this.from = from;
        this.to = to;
    }

    @Override
    public void seek(byte[] at) {
        walkUp(Arrays.compareUnsigned(at, from) < 0 ? from : at, true);
    }

    @Override
    public void seekToFirst() {
        walkUp(from, true);
    }

    @Override
    public void seekToLast() {
        byte[] end = to;
        if (end != null) {
            walkDown(end, false);
        } else {
            enterFromAbove(partitionBelow(-1, true));
            stepDown();
        }
    }

    @Override
    public void seekForPrev(byte[] at) {
        byte[] end = to;
        if (end != null && Arrays.compareUnsigned(at, end) >= 0) {
            walkDown(end, false);
        } else {
            walkDown(at, true);
        }
    }

    @Override
    public boolean valid() {
        return key != null;
    }

    @Override
    public void next() {
        byte[] at = key();
        if (upwards) {
            stepUp();
        } else {
            walkUp(at, false);
        }
    }

    @Override
    public void prev() {
        byte[] at = key();
        if (upwards) {
            walkDown(at, false);
        } else {
            stepDown();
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
        leave();
    }

    private void leave() {
        partition = null;
        ahead = null;
        head = null;
        key = null;
        row = null;
    }

    // ---- forward

    private void walkUp(byte[] at, boolean including) {
        long prefix = table.prefix(at);
        Partition first = partitionAbove(prefix, true);
        enterFromBelow(first);
        if (first != null && first.prefix == prefix) {
            edge = at;
            inclusive = including;
            ahead = first.rows.tailMap(at, including).entrySet().iterator();
        }
        stepUp();
    }

    private void enterFromBelow(@Nullable Partition next) {
        upwards = true;
        partition = next;
        edge = null;
        head = null;
        ahead = next == null ? null : next.rows.entrySet().iterator();
    }

    private void stepUp() {
        for (Partition current = partition; current != null; current = partition) {
            if (mergeUp(current)) {
                byte[] end = to;
                if (end != null && Arrays.compareUnsigned(key(), end) >= 0) {
                    leave();
                }
                return;
            }
            enterFromBelow(partitionAbove(current.prefix, false));
        }
        leave();
    }

    private boolean mergeUp(Partition current) {
        while (true) {
            if (head == null && ahead != null && ahead.hasNext()) {
                head = ahead.next();
            }
            Map.Entry<byte[], Object> live = head;
            byte[] liveRow = live == null ? null : Partition.row(live.getValue());
            Map.Entry<byte[], byte[]> saved = saved(current);
            if (live == null && saved == null) {
                return false;
            }
            int order = order(live, saved);
            if (order <= 0) {
                head = null;
            }
            if (settle(order, live, liveRow, saved)) {
                return true;
            }
        }
    }

    // ---- backward

    private void walkDown(byte[] at, boolean including) {
        long prefix = table.prefix(at);
        Partition first = partitionBelow(prefix, true);
        enterFromAbove(first);
        if (first != null && first.prefix == prefix) {
            edge = at;
            inclusive = including;
        }
        stepDown();
    }

    private void enterFromAbove(@Nullable Partition next) {
        upwards = false;
        partition = next;
        edge = null;
        head = null;
        ahead = null;
    }

    private void stepDown() {
        for (Partition current = partition; current != null; current = partition) {
            if (mergeDown(current)) {
                if (Arrays.compareUnsigned(key(), from) < 0) {
                    leave();
                }
                return;
            }
            enterFromAbove(partitionBelow(current.prefix, false));
        }
        leave();
    }

    private boolean mergeDown(Partition current) {
        while (true) {
            Map.Entry<byte[], Object> live = liveBelow(current);
            byte[] liveRow = live == null ? null : Partition.row(live.getValue());
            Map.Entry<byte[], byte[]> saved = saved(current);
            if (live == null && saved == null) {
                return false;
            }
            if (settle(-order(live, saved), live, liveRow, saved)) {
                return true;
            }
        }
    }

    private Map.@Nullable Entry<byte[], Object> liveBelow(Partition current) {
        byte[] at = edge;
        if (at == null) {
            return current.rows.lastEntry();
        }
        return inclusive ? current.rows.floorEntry(at) : current.rows.lowerEntry(at);
    }

    // ---- both directions

    /** Compares the two keys. If only one entry exists, it comes first in the current direction. */
    private int order(Map.@Nullable Entry<byte[], Object> live, Map.@Nullable Entry<byte[], byte[]> saved) {
        if (live == null) {
            return upwards ? 1 : -1;
        }
        if (saved == null) {
            return upwards ? -1 : 1;
        }
        return Arrays.compareUnsigned(live.getKey(), saved.getKey());
    }

    /**
     * Moves to the live row if {@code order < 0}, otherwise to the saved row, which wins on equal keys. Returns false
     * if the chosen entry means that no row existed.
     */
    private boolean settle(
            int order,
            Map.@Nullable Entry<byte[], Object> live,
            byte @Nullable [] liveRow,
            Map.@Nullable Entry<byte[], byte[]> saved) {
        if (order < 0 && live != null) {
            key = live.getKey();
            row = liveRow;
        } else if (saved != null) {
            key = saved.getKey();
            row = saved.getValue() == RowChanges.DELETED ? null : saved.getValue();
        }
        edge = key;
        inclusive = false;
        return row != null;
    }

    private Map.@Nullable Entry<byte[], byte[]> saved(Partition current) {
        MemoryCheckpoint frozen = checkpoint;
        if (frozen == null) {
            return null;
        }
        Map.Entry<byte[], byte[]> entry = frozen.nearest(table, current.prefix, edge, inclusive, upwards);
        return entry != null && table.prefix(entry.getKey()) == current.prefix ? entry : null;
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
