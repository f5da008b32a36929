package io.cairn.engine.rows.memory;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * A copy-on-write snapshot of the in-memory store: the live rows, overridden by the old rows that the writer saves
 * before it changes them.
 *
 * <p>The writer saves a row first and then changes it, while readers read the live row first and then the saved one. A
 * reader that sees a changed row therefore always finds its old value. Partitions created after the checkpoint are
 * invisible, and partitions dropped since then are retained in full.
 *
 * <p><i>Thread-safe.</i>
 */
final class MemoryCheckpoint implements RowView {
    private final MemoryRowStore store;
    private final MemoryTable[] tables;
    private final int epoch;
    private final Saved[] saved;
    private volatile boolean closed;

    private static final class Saved {
        final ConcurrentSkipListMap<byte[], byte[]> rows = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
        final ConcurrentSkipListMap<Long, Partition> dropped = new ConcurrentSkipListMap<>(Long::compareUnsigned);
    }

    MemoryCheckpoint(MemoryRowStore store, MemoryTable[] tables, int epoch) {
        this.store = store;
        this.tables = tables;
        this.epoch = epoch;
        this.saved = new Saved[tables.length];
        for (int i = 0; i < saved.length; i++) {
            saved[i] = new Saved();
        }
    }

    // ---- for the writer

    void keep(Family family, Partition partition, byte[] key, byte @Nullable [] row) {
        if (sees(partition)) {
            saved[family.ordinal()].rows.putIfAbsent(key, row == null ? RowChanges.DELETED : row);
        }
    }

    void keep(Family family, Partition partition) {
        if (sees(partition)) {
            saved[family.ordinal()].dropped.put(partition.prefix, partition);
        }
    }

    // ---- for readers

    boolean sees(Partition partition) {
        return partition.createdEpoch <= epoch;
    }

    /**
     * The saved row nearest to {@code edge}, or to the partition's boundary if that is null. It may belong to another
     * partition.
     */
    Map.@Nullable Entry<byte[], byte[]> nearest(
            MemoryTable table, long prefix, byte @Nullable [] edge, boolean inclusive, boolean upwards) {
        ConcurrentSkipListMap<byte[], byte[]> rows = saved[table.family.ordinal()].rows;
        if (upwards) {
            byte[] above = edge == null ? table.minKey(prefix) : edge;
            return inclusive || edge == null ? rows.ceilingEntry(above) : rows.higherEntry(above);
        }
        byte[] below = edge == null ? table.minKeyOfNext(prefix) : edge;
        if (below == null) {
            return rows.lastEntry();
        }
        return inclusive && edge != null ? rows.floorEntry(below) : rows.lowerEntry(below);
    }

    ConcurrentSkipListMap<Long, Partition> dropped(Family family) {
        return saved[family.ordinal()].dropped;
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
        requireOpen();
        MemoryTable table = tables[family.ordinal()];
        long prefix = table.prefix(key);
        Partition live = table.partition(prefix);
        byte[] row = live == null || !sees(live) ? null : live.find(key);
        Saved before = saved[family.ordinal()];
        Partition dropped = before.dropped.get(prefix);
        if (dropped != null) {
            row = dropped.find(key);
        }
        byte[] savedRow = before.rows.get(key);
        if (savedRow == null) {
            return row;
        }
        return savedRow == RowChanges.DELETED ? null : savedRow;
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
        requireOpen();
        return new MemoryCursor(tables[family.ordinal()], this, from, to);
    }

    @Override
    public long estimatedRows(Family family) {
        return tables[family.ordinal()].rows();
    }

    long rowsKept() {
        return Arrays.stream(saved).mapToLong(family -> family.rows.size()).sum();
    }

    @Override
    public void close() {
        closed = true;
        store.release(this);
    }

    private void requireOpen() {
        if (closed) {
            throw new StorageException("checkpoint is closed");
        }
    }
}
