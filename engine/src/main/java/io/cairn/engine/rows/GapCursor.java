package io.cairn.engine.rows;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over an older layer of rows that applies the changes of {@link NewerRows} to them, and skips each long run
 * of deleted rows only once. It records such a run in {@link Gaps}, and later cursors seek past it.
 *
 * <p>Rows that the newer layer has deleted are counted here. The older layer reports a long run of its own tombstones
 * by throwing {@link WouldBlockException}, and the end of the run is then found with a second cursor that has no limit.
 * An event loop does not do that: there the move fails, and the command is retried on a thread that may block.
 *
 * <p>A <i>position</i> lies between two keys, and is represented by the higher one or by {@link Gaps#END}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class GapCursor implements RowCursor {
    /** The number of deleted rows that are worth a gap. Skipping them costs a few times as much as a seek. */
    private static final int GAP_ROWS_MIN = 32;

    /** The number of deleted rows that one move on an event loop may skip. */
    private static final int NONBLOCKING_ROWS_MAX = 1024;

    /** Opens cursors on the older layer that see everything written to it before the call. */
    @FunctionalInterface
    public interface Opener {
        /** If {@code isLimited}, a move may throw {@link WouldBlockException} rather than skip many tombstones. */
        RowCursor open(byte[] from, byte @Nullable [] to, boolean isLimited);
    }

    private final Gaps gaps;
    private final long version;
    private final NewerRows newer;
    private final Opener opener;
    private final byte[] from;
    private final byte[] to;
    private final boolean mayWait;
    private RowCursor older;
    private boolean forward;
    private Gaps.@Nullable Gap ahead; // the next gap in the current direction
    private byte @Nullable [] key;
    private byte @Nullable [] newerRow; // replaces the older layer's current row

    /**
     * Opens a cursor over the rows of both layers. The newer layer is opened first, so that rows which move to the
     * older one meanwhile are not missed.
     *
     * @param gaps the gaps of the older layer
     */
    public static RowCursor merged(
            Supplier<NewerRows> newerLayer,
            Opener olderLayer,
            Gaps gaps,
            byte[] from,
            byte @Nullable [] to,
            boolean mayWait) {
        long version = gaps.version();
        NewerRows newer = newerLayer.get();
        try {
            List<RowCursor> live = newer.cursors(from, to, mayWait);
            RowCursor older = new GapCursor(gaps, version, newer, olderLayer, from, to, mayWait);
            return live.isEmpty() ? older : new MergedCursor(live, older);
        } catch (RuntimeException | Error e) {
            newer.close();
            throw e;
        }
    }

    private GapCursor(
            Gaps gaps,
            long version,
            NewerRows newer,
            Opener opener,
            byte[] from,
            byte @Nullable [] to,
            boolean mayWait) {
        this.gaps = gaps;
        this.version = version;
        this.newer = newer;
        this.opener = opener;
        this.from = from;
        this.to = to == null ? Gaps.END : to;
        this.mayWait = mayWait;
        this.older = opener.open(from, to, true);
    }

    // ---- movement

    @Override
    public void seek(byte[] target) {
        move(Gaps.max(target, from), true, false);
    }

    @Override
    public void seekToFirst() {
        move(from, true, false);
    }

    @Override
    public void seekToLast() {
        move(to, false, false);
    }

    @Override
    public void seekForPrev(byte[] target) {
        move(Gaps.min(RowCursor.successor(target), to), false, false);
    }

    @Override
    public void next() {
        move(RowCursor.successor(key()), true, true);
    }

    @Override
    public void prev() {
        move(key(), false, true);
    }

    /**
     * Moves from a position to the nearest live row.
     *
     * @param isAdjacent whether the older cursor is on the row just behind that position, so that it needs no seek
     */
    private void move(byte[] start, boolean upwards, boolean isAdjacent) {
        if (!isAdjacent || upwards != forward) {
            forward = upwards;
            ahead = gaps.nearest(start, forward);
        }
        key = null;
        byte[] position = start;
        boolean canStep = isAdjacent;
        int skipped = 0;
        try {
            while (key == null && isBefore(position, limit())) {
                Gaps.Gap gap = ahead;
                if (gap != null && !isBefore(position, forward ? gap.from() : gap.to())) {
                    byte[] exit = forward ? gap.to() : gap.from();
                    if (isBefore(position, exit)) {
                        position = exit;
                        canStep = false;
                        skipped += GAP_ROWS_MIN / 2; // so that two gaps with no live row in between are merged
                    }
                    ahead = gaps.nearest(position, forward);
                } else if (skipped > NONBLOCKING_ROWS_MAX && !mayWait) {
                    throw WouldBlockException.INSTANCE;
                } else if (!moveOlder(position, canStep)) {
                    position = skipTombstones(position);
                    canStep = false;
                    skipped += GAP_ROWS_MIN;
                } else if (!older.valid()) {
                    position = limit();
                } else {
                    byte[] found = older.key();
                    newerRow = newer.find(found);
                    canStep = true;
                    if (newerRow == null ? older.isTombstone() : newerRow == RowChanges.DELETED) {
                        position = forward ? RowCursor.successor(found) : found;
                        skipped++;
                        gaps.countSkippedRow();
                    } else {
                        position = forward ? found : RowCursor.successor(found);
                        key = found;
                    }
                }
            }
        } finally {
            if (skipped >= GAP_ROWS_MIN) {
                gaps.add(version, forward ? start : position, forward ? position : start);
            }
        }
    }

    /** The bound in the current direction. */
    private byte[] limit() {
        return forward ? to : from;
    }

    /** Whether one position comes before another in the current direction. */
    private boolean isBefore(byte[] one, byte[] other) {
        int order = Gaps.compare(one, other);
        return forward ? order < 0 : order > 0;
    }

    /** Moves the older cursor to its nearest row from a position. Returns false if it met too many tombstones. */
    private boolean moveOlder(byte[] position, boolean canStep) {
        try {
            if (canStep && forward) {
                older.next();
            } else if (canStep) {
                older.prev();
            } else if (forward && Gaps.compare(position, from) == 0) {
                older.seekToFirst();
            } else if (forward) {
                older.seek(position);
            } else if (Gaps.compare(position, to) == 0) {
                older.seekToLast();
            } else {
                Gaps.seekBefore(older, position);
            }
            return true;
        } catch (WouldBlockException e) {
            if (!mayWait) {
                throw e;
            }
            return false;
        }
    }

    /** Returns the position at which a run of tombstones ends, or at which it reaches the next gap. */
    private byte[] skipTombstones(byte[] position) {
        Gaps.Gap gap = ahead;
        byte[] low = forward ? position : gap == null ? from : Gaps.max(from, gap.to());
        byte[] high = !forward ? position : gap == null ? to : Gaps.min(to, gap.from());
        byte[] end = gaps.search(low, high, forward, () -> {
            try (RowCursor rows = openUnlimited(low, high)) {
                if (forward) {
                    rows.seekToFirst();
                    return rows.valid() ? rows.key() : high;
                }
                rows.seekToLast();
                return rows.valid() ? RowCursor.successor(rows.key()) : low;
            }
        });
        if (!isBefore(position, end)) {
            // The run is shorter now than in the older cursor's snapshot, so that cursor would fail again.
            older.close();
            older = openUnlimited(from, to);
            if (!moveOlder(position, false)) {
                throw WouldBlockException.INSTANCE; // tombstones were not the reason
            }
        }
        return end;
    }

    private RowCursor openUnlimited(byte[] low, byte[] high) {
        return opener.open(low, Gaps.compare(high, Gaps.END) == 0 ? null : high, false);
    }

    // ---- current row

    @Override
    public boolean valid() {
        return key != null;
    }

    @Override
    public byte[] key() {
        byte[] known = key;
        if (known == null) {
            throw new IllegalStateException("cursor is not positioned on a row");
        }
        return known;
    }

    @Override
    public byte[] value() {
        byte[] row = newerRow();
        return row == null ? older.value() : LargeRows.found(row);
    }

    @Override
    public int valueBytes() {
        byte[] row = newerRow();
        return row == null ? older.valueBytes() : row.length;
    }

    private byte @Nullable [] newerRow() {
        key(); // throws unless the cursor is on a row
        return newerRow;
    }

    @Override
    public void close() {
        key = null;
        try {
            older.close();
        } finally {
            newer.close();
        }
    }
}
