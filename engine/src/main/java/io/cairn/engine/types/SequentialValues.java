package io.cairn.engine.types;

import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.ScanLimit;
import io.cairn.engine.rows.ScanPool;
import java.util.Objects;

/**
 * Reads the rows of values whose versions ascend, in one sequential scan per column family. It copies them into the
 * heap, so that other threads can encode them. Those threads read the rest of a large value themselves.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
public final class SequentialValues implements AutoCloseable {
    /** The heap that the copied rows of one value can take: a 64th, and at most 4 MiB. */
    public static final long MAX_VALUE_BYTES = 4L * LargeRows.THRESHOLD_BYTES;

    private final RowView view;
    private final ScanPool pool;
    private ScanLimit limit;
    private ValueLoader loader;
    private long heapBytes;
    private long refusedBytes;

    /** Creates a reader for a view that has a {@link ScanPool}. */
    public SequentialValues(RowView view) {
        this.view = view;
        this.pool = Objects.requireNonNull(view.scanPool());
        this.limit = pool.limit();
        this.loader = newLoader(view, limit);
    }

    private static ValueLoader newLoader(RowView view, ScanLimit limit) {
        return new ValueLoader(view, limit, Long.MAX_VALUE - 1, ReadMode.SEQUENTIAL);
    }

    /** Returns the view from which to drain the value of a meta row. */
    public RowView load(byte[] row) {
        if (pool.limit() != limit) { // the values with very large blobs have become known
            loader.close();
            limit = pool.limit();
            loader = newLoader(view, limit);
        }
        heapBytes = 0;
        refusedBytes = 0;
        RowView rows = loader.load(row, this::admit);
        if (refusedBytes >= LargeRows.THRESHOLD_BYTES) {
            loader.close(); // its cursor would keep a second copy of that row in native memory
        }
        return rows;
    }

    private boolean admit(long length) {
        long total = heapBytes + length + ValueReadAhead.ROW_OVERHEAD_BYTES;
        if (total > MAX_VALUE_BYTES) {
            refusedBytes = Math.max(refusedBytes, length);
            return false;
        }
        heapBytes = total;
        return true;
    }

    /** The heap that the last {@link #load} has used. */
    public long heapBytes() {
        return heapBytes;
    }

    @Override
    public void close() {
        loader.close();
    }
}
