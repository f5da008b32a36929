package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over entries of a {@link Table} in the order of their keys. A row may be {@link RowChanges#DELETED}, and may change meanwhile.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Run implements RowCursor {
    /** Records that are fetched from main memory together, and how much of each. */
    private static final int FETCHED = 32;

    private static final int FETCHED_LINES = 3;

    private final Records records;
    private final int[] places;
    private final int[] entries;
    private int from;
    private int to;
    private int at;
    private boolean keepsRecords;
    private int unused; // kept, so that looking is not optimised away

    Run(Records records, int[] places, int[] entries) {
        this.records = records;
        this.places = places;
        this.entries = entries;
        this.to = entries.length;
    }

    /** Narrows it to a range, and keeps the records until it is closed; null if it has nothing there, or the records are retired. */
    @Nullable
    Run within(byte[] low, byte @Nullable [] high) {
        from = ceiling(low);
        if (high != null && from < to) {
            to = records.compare(place(from), 0, high) >= 0 ? from : ceiling(high);
        }
        keepsRecords = from < to && records.enter();
        return keepsRecords ? this : null;
    }

    private int place(int index) {
        int place = places[entries[index]];
        VarHandle.acquireFence(); // the record was written before its place
        return place;
    }

    /** Index of the first entry whose key is not below {@code key}. */
    int ceiling(byte[] key) {
        int low = from;
        int high = to;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (records.compare(place(middle), 0, key) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Number of rows. */
    public int size() {
        return to - from;
    }

    @Override
    public void seek(byte[] key) {
        at = ceiling(key);
    }

    @Override
    public void seekToFirst() {
        at = from;
    }

    @Override
    public void seekToLast() {
        at = to - 1;
    }

    @Override
    public void seekForPrev(byte[] key) {
        seek(key);
        if (!valid() || records.compare(place(at), 0, key) != 0) {
            at--;
        }
    }

    @Override
    public boolean valid() {
        return at >= from && at < to;
    }

    @Override
    public void next() {
        if ((++at - from) % FETCHED == 0) {
            for (int i = at; i < Math.min(to, at + FETCHED); i++) {
                unused += records.touch(places[entries[i]], FETCHED_LINES);
            }
        }
    }

    @Override
    public void prev() {
        at--;
    }

    @Override
    public byte[] key() {
        return records.key(place(at));
    }

    @Override
    public byte[] value() {
        return records.row(place(at));
    }

    /** Length of the row; negative if it is deleted. */
    @Override
    public int valueBytes() {
        return records.rowLength(place(at));
    }

    public int keyBytes() {
        return records.keyLength(place(at));
    }

    /** Whether what is behind the table never had a row of the key. */
    public boolean isNew() {
        return records.isNew(place(at));
    }

    /** Makes two buffers hold the key and the row, where nothing is written any more. */
    public void copyTo(ByteBuffer key, ByteBuffer row) {
        records.copy(place(at), key, row);
    }

    @Override
    public void close() {
        if (keepsRecords) {
            keepsRecords = false;
            to = from; // others may have the memory from now on
            records.leave();
        }
    }
}
