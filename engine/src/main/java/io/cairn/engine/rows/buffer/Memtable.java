package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.Spill;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A memtable: consecutive batches that are flushed atomically. It holds the newest row of each key and the dropped
 * ranges.
 *
 * <p>Supports one writer at a time and any number of readers. <i>Thread-safe.</i>
 */
public final class Memtable {
    private static final Family[] FAMILIES = Family.values();

    /** The heap used per row for the hash index and for sorting. */
    private static final int ROW_BYTES = 32;

    final Records records;
    private final long bytesMax;
    private final Table[] tables = new Table[FAMILIES.length];
    private final List<RowRange> dropped = new ArrayList<>();
    private volatile @Nullable Spill spill;
    private volatile boolean isSpillRetired;

    /** The last {@link Journal} frame that belongs to this memtable. */
    long lastFrame;

    /** Creates a memtable that is full at {@code bytesMax}, sized for as many keys as the previous one. */
    Memtable(long bytesMax, @Nullable Memtable previous) {
        this.bytesMax = bytesMax;
        this.records = new Records(directBytes(bytesMax));
        Arrays.setAll(
                tables, at -> new Table(FAMILIES[at], records, previous == null ? 0 : previous.tables[at].size()));
    }

    /** The off-heap memory of a memtable with this limit, which the batches in progress may exceed. */
    static long directBytes(long bytesMax) {
        return bytesMax + bytesMax / 4;
    }

    public Table table(Family family) {
        return tables[family.ordinal()];
    }

    /** The ranges whose rows are deleted by the flush, including rows in this memtable. */
    public List<RowRange> dropped() {
        return dropped;
    }

    /** The rows of the last batch if it has spilled them, or null. They are newer than those of the tables. */
    public @Nullable Spill spill() {
        return spill;
    }

    /** Retains the {@link #spill} for a reader. Returns false after the flush, when the whole memtable must be ignored. */
    boolean retain(Spill own) {
        return !isSpillRetired && own.retain();
    }

    /** Releases the {@link #spill}, if there is one. */
    synchronized void retireSpill() {
        Spill own = spill;
        if (own != null && !isSpillRetired) {
            isSpillRetired = true;
            own.close();
        }
    }

    /** The frame number to pass to {@link WriteBuffer} at the next start if this is the last flushed memtable. */
    public long lastFrame() {
        return lastFrame;
    }

    /** See {@link Table#touch}. Any thread may call this. */
    int touch(BatchRows batch) {
        int seen = 0;
        for (Table table : tables) {
            seen += table.touch(batch.of(table.family()));
        }
        return seen;
    }

    void add(BatchRows batch, Table.LongRows inMeta) {
        // Value rows come first, so that a reader never finds a new head together with an old value.
        table(Family.VALUES).put(batch.of(Family.VALUES), Table.LongRows.COMPLETE);
        for (Table table : tables) {
            if (table.family() != Family.VALUES) {
                table.put(batch.of(table.family()), table.family() == Family.META ? inMeta : Table.LongRows.COMPLETE);
            }
        }
        Spill last = batch.spill();
        if (last != null && last.retain()) {
            spill = last;
        }
    }

    void drop(RowRange range) {
        // RocksDB does not treat a reversed range as empty.
        if (Arrays.compareUnsigned(range.from(), range.to()) < 0) {
            dropped.add(range);
            // Recorded under SYSTEM, whose keys are stored without a namespace prefix.
            byte[] from = MetaKey.of(range.family().id(), range.from());
            records.append(Family.SYSTEM, Records.RANGE, 0, from, range.to(), 0);
        }
    }

    /**
     * Adds a journal frame during recovery. No row is marked as new: recovery may split memtables at different points,
     * so the row that a deletion here refers to may be in the previous memtable.
     */
    void add(ByteBuffer sealed) {
        Records.visit(sealed, (family, isRange, namespace, key, row) -> {
            if (isRange) {
                byte[] from = MetaKey.name(key);
                drop(new RowRange(FAMILIES[MetaKey.namespace(key)], from, row));
            } else {
                table(family).put(RowHash.of(namespace, key), namespace, key, row, false);
            }
        });
        Arrays.stream(tables).forEach(Table::publish);
    }

    /** The size of the rows that are on the heap, which are mostly long ones. */
    public long heapBytes() {
        return records.heapBytes();
    }

    /** The number of keys in all column families. */
    public int rows() {
        int rows = 0;
        for (Table table : tables) {
            rows += table.size();
        }
        return rows;
    }

    /** The fill level, where 1 means that a flush is due. Only the writer may call this. */
    double fill() {
        return Math.max(
                (records.bytes() + ROW_BYTES * (double) rows()) / bytesMax,
                (double) records.heapBytes() / Records.HEAP_BYTES_MAX);
    }
}
