package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Long key ranges of a column family that are known to contain only tombstones. RocksDB keeps tombstones until
 * compaction removes them, and every cursor would have to skip them. There can be hundreds of thousands after a mass
 * deletion, or after many keys expired together, because {@link Family#EXPIRES} is consumed from the front.
 *
 * <p>A {@link GapCursor} records a gap after skipping many tombstones, and a new row splits the gap that it falls into.
 * There are usually few gaps; if there are too many, all are discarded and rediscovered later.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Gaps implements CommitListener, RowChanges.Visitor {
    private static final int GAPS_MAX = 4096;

    private final Family family;

    /** Maps the start of each gap (inclusive) to its end (exclusive). No two gaps are adjacent. */
    private final ConcurrentSkipListMap<byte[], byte[]> ends = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    /** Whether there are gaps or a search is in progress. Otherwise writers can skip this listener. */
    private volatile boolean isActive;

    private int size;
    private volatile byte @Nullable [] searchStart;
    private byte @Nullable [] added; // the lowest key at or after the search's start that was written during the search

    public Gaps(Family family) {
        this.family = family;
    }

    /** The end of the gap that contains {@code key}, or the key itself if it is in no gap. */
    public byte[] skipGap(byte[] key) {
        Map.Entry<byte[], byte[]> gap = ends.floorEntry(key);
        return gap != null && Arrays.compareUnsigned(key, gap.getValue()) < 0 ? gap.getValue() : key;
    }

    /**
     * Starts a search for the first row from a key onwards; returns false if another search is in progress. The search
     * must see all rows written before this call.
     */
    synchronized boolean beginSearch(byte[] from) {
        if (searchStart != null) {
            return false;
        }
        added = null;
        searchStart = from;
        isActive = true;
        return true;
    }

    /** Ends a search. {@code found} is the first row that existed when it started, or null if that is unknown. */
    synchronized void endSearch(byte @Nullable [] found) {
        byte[] from = searchStart;
        byte[] since = added;
        if (found != null && from != null) {
            add(from, since != null && Arrays.compareUnsigned(since, found) < 0 ? since : found);
        }
        searchStart = null; // last, so that a writer that reads it without the lock sees the gap
        isActive = !ends.isEmpty();
    }

    /** Adds a gap and merges it with adjacent or overlapping ones. */
    private void add(byte[] from, byte[] end) {
        if (Arrays.compareUnsigned(from, end) >= 0) {
            return;
        }
        byte[] start = from;
        byte[] stop = end;
        for (Map.Entry<byte[], byte[]> gap = ends.floorEntry(end);
                gap != null && Arrays.compareUnsigned(gap.getValue(), from) >= 0;
                gap = ends.floorEntry(end)) {
            start = Arrays.compareUnsigned(gap.getKey(), start) < 0 ? gap.getKey() : start;
            stop = Arrays.compareUnsigned(gap.getValue(), stop) > 0 ? gap.getValue() : stop;
            ends.remove(gap.getKey());
            size--;
        }
        if (size >= GAPS_MAX) {
            ends.clear();
            size = 0;
        }
        ends.put(start, stop);
        size++;
    }

    @Override
    public void committed(BatchRows batch) {
        if (isActive) {
            batch.of(family).visit(this);
        }
    }

    @Override
    public void put(int hash, int namespace, byte[] key, byte[] row) {
        put(family.fullKey(namespace, key));
    }

    /** Splits gaps for all rows of a flush. A row with a negative length is a deletion. */
    public void put(RowCursor rows) {
        for (rows.seekToFirst(); isActive && rows.valid(); rows.next()) {
            if (rows.valueBytes() >= 0) {
                put(rows.key());
            }
        }
    }

    private void put(byte[] full) {
        // The order matters: a search that ends after the first check has published its gap before the second.
        if (searchStart != null || skipGap(full) != full) {
            split(full);
        }
    }

    private synchronized void split(byte[] key) {
        byte[] from = searchStart;
        if (from != null
                && Arrays.compareUnsigned(key, from) >= 0
                && (added == null || Arrays.compareUnsigned(key, added) < 0)) {
            added = key;
        }
        Map.Entry<byte[], byte[]> gap = ends.floorEntry(key);
        if (gap != null && Arrays.compareUnsigned(key, gap.getValue()) < 0) {
            ends.remove(gap.getKey());
            size--;
            add(gap.getKey(), key);
            add(Arrays.copyOf(key, key.length + 1), gap.getValue());
        }
    }

    @Override
    public void delete(int hash, int namespace, byte[] key) {
        // Deletions are ignored; a cursor records a gap when it skips many of them.
    }
}
