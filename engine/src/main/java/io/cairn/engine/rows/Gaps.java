package io.cairn.engine.rows;

import io.cairn.platform.heap.HeapLimit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The key ranges of a layer of rows that cursors need not visit, because every row in them is deleted, either in that
 * layer or by a newer one. A {@link GapCursor} records a gap when it has skipped many such rows.
 *
 * <ul>
 *   <li>A gap says nothing about the live rows of newer layers, so writes to those layers do not change it.
 *   <li>When rows move into the layer, {@link #split} must be called before they leave the newer layer.
 *   <li>Gaps are an optimization. If they take too much memory, all are discarded and rediscovered later.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class Gaps {
    /** The position after all keys. Compared by identity. */
    static final byte[] END = new byte[0];

    private static final long BYTES_MAX = HeapLimit.GAPS.bytes() / Family.values().length;
    private static final int OVERHEAD_BYTES = 80;

    /** The keys from {@code from} (inclusive) to {@code to} (exclusive). */
    record Gap(byte[] from, byte[] to) {}

    /** A range that is being searched from one end, and the part of it that no row has entered since. */
    private static final class Search {
        final boolean forward;
        byte[] from;
        byte[] to;

        Search(byte[] from, byte[] to, boolean forward) {
            this.from = from;
            this.to = to;
            this.forward = forward;
        }
    }

    /** Maps the start of each gap to its end. No two gaps are adjacent. */
    private final ConcurrentSkipListMap<byte[], byte[]> ends = new ConcurrentSkipListMap<>(Gaps::compare);

    private final List<Search> searches = new ArrayList<>(0); // guarded by this
    private final LongAdder skipped = new LongAdder();
    private long bytes; // guarded by this

    /** Counts the starts and ends of {@link #split}, so it is odd while the gaps are outdated. */
    private volatile long version;

    /** Compares two positions, each of which is a key or {@link #END}. */
    @SuppressWarnings("ReferenceEquality")
    static int compare(byte[] left, byte[] right) {
        return left == END || right == END
                ? Boolean.compare(left == END, right == END)
                : Arrays.compareUnsigned(left, right);
    }

    /** The first gap that a cursor meets when it moves from a position. It may contain the position. */
    @Nullable
    Gap nearest(byte[] position, boolean forward) {
        Map.Entry<byte[], byte[]> gap = forward ? ends.floorEntry(position) : ends.lowerEntry(position);
        if (forward && (gap == null || compare(gap.getValue(), position) <= 0)) {
            gap = ends.higherEntry(position);
        }
        return gap == null ? null : new Gap(gap.getKey(), gap.getValue());
    }

    /** The number of rows that cursors have stepped over because a newer layer had deleted them. */
    public long skippedRows() {
        return skipped.sum();
    }

    void countSkippedRow() {
        skipped.increment();
    }

    // ---- recording

    /** The value for {@link #add(long, byte[], byte[])}, which a cursor must read before it opens any layer. */
    long version() {
        return version;
    }

    /** Records a gap, unless rows may have entered the layer that the cursor has not seen. */
    void add(long seenVersion, byte[] from, byte[] to) {
        if (seenVersion % 2 == 0 && seenVersion == version) { // checked first, so as not to wait for a split
            synchronized (this) {
                if (seenVersion == version) {
                    add(from, to);
                }
            }
        }
    }

    /**
     * Searches a range from one end, and records the gap that the search crosses. A search can take longer than the
     * interval between two flushes, so rows that enter meanwhile shorten the gap rather than invalidate it.
     *
     * @param search opens a new cursor on the layer, and returns the position at which the gap ends
     */
    byte[] search(byte[] from, byte[] to, boolean forward, Supplier<byte[]> search) {
        Search running = new Search(from, to, forward);
        synchronized (this) {
            searches.add(running);
        }
        try {
            byte[] found = search.get();
            synchronized (this) {
                add(forward ? from : max(running.from, found), forward ? min(running.to, found) : to);
            }
            return found;
        } finally {
            synchronized (this) {
                searches.remove(running);
            }
        }
    }

    /** Adds a gap and merges it with adjacent or overlapping ones. */
    private void add(byte[] from, byte[] to) {
        if (compare(from, to) >= 0) {
            return;
        }
        byte[] start = from;
        byte[] end = to;
        for (Map.Entry<byte[], byte[]> gap = ends.floorEntry(to);
                gap != null && compare(gap.getValue(), from) >= 0;
                gap = ends.floorEntry(to)) {
            start = min(start, gap.getKey());
            end = max(end, gap.getValue());
            remove(gap.getKey(), gap.getValue());
        }
        if (bytes > BYTES_MAX) {
            ends.clear();
            bytes = 0;
        }
        ends.put(start.clone(), compare(end, END) == 0 ? END : end.clone()); // callers may reuse their keys
        bytes += bytes(start, end);
    }

    private void remove(byte[] from, byte[] to) {
        ends.remove(from);
        bytes -= bytes(from, to);
    }

    private static long bytes(byte[] from, byte[] to) {
        return (long) OVERHEAD_BYTES + from.length + to.length;
    }

    static byte[] min(byte[] one, byte[] other) {
        return compare(one, other) <= 0 ? one : other;
    }

    static byte[] max(byte[] one, byte[] other) {
        return compare(one, other) >= 0 ? one : other;
    }

    // ---- invalidation

    /**
     * Removes rows that have entered the layer from the gaps. Of a gap that receives rows, only the parts before the
     * first row and after the last one remain. A row with a negative length is a deletion.
     */
    public void split(RowCursor rows) {
        split(from -> firstRow(rows, from), to -> afterLastRow(rows, to));
    }

    /** Like {@link #split(RowCursor)}, for rows that may be anywhere in a range. Null stands for no rows. */
    public void split(@Nullable RowRange rows) {
        if (rows != null) {
            split(
                    from -> compare(from, rows.to()) < 0 ? max(from, rows.from()) : END,
                    to -> compare(rows.from(), to) < 0 ? min(to, rows.to()) : new byte[0]);
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // written only under the lock
    private synchronized void split(UnaryOperator<byte[]> firstRow, UnaryOperator<byte[]> afterLastRow) {
        version++;
        try {
            for (Search search : searches) {
                if (search.forward) {
                    search.to = min(search.to, firstRow.apply(search.from));
                } else {
                    search.from = max(search.from, afterLastRow.apply(search.to));
                }
            }
            for (Gap gap = nearest(new byte[0], true); gap != null; ) {
                byte[] first = firstRow.apply(gap.from);
                if (compare(first, gap.to) < 0) {
                    remove(gap.from, gap.to);
                    add(gap.from, first);
                    add(afterLastRow.apply(gap.to), gap.to);
                }
                gap = nearest(max(first, gap.to), true);
            }
        } finally {
            version++;
        }
    }

    /** The key of the first row at or after a key, or {@link #END}. */
    private static byte[] firstRow(RowCursor rows, byte[] from) {
        rows.seek(from);
        while (rows.valid() && rows.valueBytes() < 0) {
            rows.next();
        }
        return rows.valid() ? rows.key() : END;
    }

    /** The position after the last row before a position, or the empty key. */
    private static byte[] afterLastRow(RowCursor rows, byte[] to) {
        seekBefore(rows, to);
        while (rows.valid() && rows.valueBytes() < 0) {
            rows.prev();
        }
        return rows.valid() ? RowCursor.successor(rows.key()) : new byte[0];
    }

    /** Moves a cursor to the last row before a position. */
    static void seekBefore(RowCursor rows, byte[] position) {
        if (compare(position, END) == 0) {
            rows.seekToLast();
            return;
        }
        rows.seekForPrev(position);
        if (rows.valid() && Arrays.equals(rows.key(), position)) {
            rows.prev();
        }
    }
}
