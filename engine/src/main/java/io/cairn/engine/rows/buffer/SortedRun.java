package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over sorted entries of a {@link Table}. A row may be {@link RowChanges#DELETED}, and may be updated
 * concurrently.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class SortedRun implements RowCursor {
    /** The number of records that are touched together, and the cache lines per record. */
    private static final int FETCHED = 32;

    private static final int FETCHED_LINES = 3;

    private final Records records;
    private final int[] addresses;
    private final int[] entries;
    private int from;
    private int to;
    private int at;
    private int unused; // keeps the touches from being optimized away

    SortedRun(Records records, int[] addresses, int[] entries) {
        this.records = records;
        this.addresses = addresses;
        this.entries = entries;
        this.to = entries.length;
    }

    /** Restricts the cursor to a range. */
    SortedRun within(byte[] low, byte @Nullable [] high) {
        from = ceiling(low);
        if (high != null && from < to) {
            to = records.compare(address(from), 0, high) >= 0 ? from : ceiling(high);
        }
        return this;
    }

    /** Returns a cursor of its own over one of {@code parts} consecutive key ranges with equal numbers of rows. */
    public SortedRun part(int part, int parts) {
        SortedRun range = new SortedRun(records, addresses, entries);
        range.from = from + (int) ((long) size() * part / parts);
        range.to = from + (int) ((long) size() * (part + 1) / parts);
        return range;
    }

    /** The position among all entries of the run. */
    int index() {
        return at;
    }

    void index(int index) {
        at = index;
    }

    private int address(int index) {
        int address = addresses[entries[index]];
        VarHandle.acquireFence(); // the record was written before its address
        return address;
    }

    /** The index of the first entry whose key is at least {@code key}. */
    int ceiling(byte[] key) {
        int low = from;
        int high = to;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (records.compare(address(middle), 0, key) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** The number of rows. */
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

    /** Moves to the row that has {@code index} rows before it. */
    public void seekToIndex(int index) {
        at = from + index;
    }

    @Override
    public void seekToLast() {
        at = to - 1;
    }

    @Override
    public void seekForPrev(byte[] key) {
        seek(key);
        if (!valid() || records.compare(address(at), 0, key) != 0) {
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
                unused += records.touch(addresses[entries[i]], FETCHED_LINES);
            }
        }
    }

    @Override
    public void prev() {
        at--;
    }

    @Override
    public byte[] key() {
        return records.key(address(at));
    }

    @Override
    public byte[] value() {
        return records.row(address(at));
    }

    /** The length of the row, or a negative number for a deletion. */
    @Override
    public int valueBytes() {
        return records.rowLength(address(at));
    }

    public int keyBytes() {
        return records.keyLength(address(at));
    }

    /** Copies the current key and row into two buffers. Valid only once the table is no longer written. */
    public void copyTo(ByteBuffer key, ByteBuffer row) {
        records.copy(address(at), key, row);
    }

    @Override
    public void close() {
        to = from; // the memory may be reused from now on
    }
}
