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
 * Long ranges of a family that are known to have no rows, where many were deleted. RocksDB keeps deleted rows until it compacts
 * them away, and every cursor would step over all of them: over hundreds of thousands when as many keys were deleted, or were due
 * at the same time, since rows of {@link Family#EXPIRES} are worked off from the front.
 *
 * <p>A {@link GapCursor} that has stepped over many says so, and a row that is added splits its gap. There are few gaps at a
 * time; when there would be too many all are forgotten, and found again.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Gaps implements CommitListener, RowChanges.Visitor {
    private static final int GAPS_MAX = 4096;

    private final Family family;

    /** From where no row lies to the key before which none does; no two touch. */
    private final ConcurrentSkipListMap<byte[], byte[]> ends = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

    /** Whether there are gaps, or a cursor looks for one: else writers have nothing to tell. */
    private volatile boolean wanted;

    private int size;
    private volatile byte @Nullable [] lookingFrom;
    private byte @Nullable [] added; // the least behind that since the look began

    public Gaps(Family family) {
        this.family = family;
    }

    /** Where a cursor that is to begin at {@code key} may begin as well. */
    public byte[] behind(byte[] key) {
        Map.Entry<byte[], byte[]> gap = ends.floorEntry(key);
        return gap != null && Arrays.compareUnsigned(key, gap.getValue()) < 0 ? gap.getValue() : key;
    }

    /** Begins to look for the first row from a key on; false if another cursor looks. Rows that were written before are found. */
    synchronized boolean beginLook(byte[] from) {
        if (lookingFrom != null) {
            return false;
        }
        added = null;
        lookingFrom = from;
        wanted = true;
        return true;
    }

    /** Ends a look; {@code found} is the first row that was there when it began, or null if that is not known. */
    synchronized void endLook(byte @Nullable [] found) {
        byte[] from = lookingFrom;
        byte[] since = added;
        if (found != null && from != null) {
            add(from, since != null && Arrays.compareUnsigned(since, found) < 0 ? since : found);
        }
        lookingFrom = null; // last: a writer that sees it without the lock sees the gap
        wanted = !ends.isEmpty();
    }

    /** Adds a gap as one with those that it touches. */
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
        if (wanted) {
            batch.of(family).visit(this);
        }
    }

    @Override
    public void put(int hash, int namespace, byte[] key, byte[] row) {
        put(family.fullKey(namespace, key));
    }

    /** Rows have come all at once; one with a negative length is a deletion. */
    public void put(RowCursor rows) {
        for (rows.seekToFirst(); wanted && rows.valid(); rows.next()) {
            if (rows.valueBytes() >= 0) {
                put(rows.key());
            }
        }
    }

    private void put(byte[] full) {
        // In this order: a look that ends after the first question has left its gap for the second.
        if (lookingFrom != null || behind(full) != full) {
            split(full);
        }
    }

    private synchronized void split(byte[] key) {
        byte[] from = lookingFrom;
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
        // A cursor that steps over many finds out.
    }
}
