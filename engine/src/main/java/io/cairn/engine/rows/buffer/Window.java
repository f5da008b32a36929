package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Batches that were written one after the other and are flushed as one: each key's newest row, and the ranges that were dropped.
 *
 * <p>One thread writes at a time, any number read. <i>Thread-safe.</i>
 */
public final class Window {
    private static final Family[] FAMILIES = Family.values();

    /** What a row takes in the heap, to be found and to be sorted. */
    private static final int ROW_BYTES = 32;

    final Records records;
    private final long bytesMax;
    private final Table[] tables = new Table[FAMILIES.length];
    private final List<RowRange> dropped = new ArrayList<>();

    /** The last frame of the {@link Journal} that it has. */
    long lastFrame;

    /** One that is full with so many bytes, and is likely to have as many keys as the one before. */
    Window(long bytesMax, @Nullable Window before) {
        this.bytesMax = bytesMax;
        this.records = new Records(bytesMax + bytesMax / 4);
        Arrays.setAll(tables, at -> new Table(FAMILIES[at], records, before == null ? 0 : before.tables[at].size()));
    }

    public Table table(Family family) {
        return tables[family.ordinal()];
    }

    /** Ranges of which all rows are to be deleted, those of this window too. */
    public List<RowRange> dropped() {
        return dropped;
    }

    /** What {@link WriteBuffer} is to be told at the next start if this is the last window that was flushed. */
    public long lastFrame() {
        return lastFrame;
    }

    void add(BatchRows batch) {
        for (Table table : tables) {
            table.put(batch.of(table.family()));
        }
    }

    void drop(RowRange range) {
        if (Arrays.compareUnsigned(range.from(), range.to()) < 0) { // RocksDB does not take others for empty ones
            dropped.add(range);
            // Under SYSTEM, whose keys stand as they are.
            byte[] from = MetaKey.of(range.family().id(), range.from());
            records.append(Family.SYSTEM, Records.RANGE, 0, from, range.to(), 0);
        }
    }

    /**
     * Adds what another window's records gave when they were sealed. No row counts as new: a start may cut windows elsewhere, and then the window before
     * this one has the row that a deletion here is meant for.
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

    /** Keys of all families. */
    public int rows() {
        int rows = 0;
        for (Table table : tables) {
            rows += table.size();
        }
        return rows;
    }

    /** How full it is: 1 if it is to be flushed. For the writer. */
    double fill() {
        return Math.max(
                (records.bytes() + ROW_BYTES * (double) rows()) / bytesMax,
                (double) records.heapBytes() / Records.HEAP_BYTES_MAX);
    }
}
