package io.cairn.engine.rows.bulk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowFiles;
import io.cairn.engine.rows.RowLimits;
import io.cairn.engine.rows.buffer.Records;
import io.cairn.engine.rows.buffer.Table;
import io.cairn.platform.heap.HeapLimit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects rows with unique keys in one {@link Table} per column family. Whenever their total size is enough for an SST
 * file, it hands over the largest table.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class NewFiles implements RowFiles {
    private final @Nullable Table[] tables = new Table[Family.values().length];
    private final long bytesMax;
    private final long directBytesMax;
    private final Consumer<Table> files;
    private long limitBytes;
    private long bytes;

    private NewFiles(long firstBytes, long bytesMax, long directBytesMax, Consumer<Table> files) {
        this.limitBytes = firstBytes;
        this.bytesMax = bytesMax;
        this.directBytesMax = directBytesMax;
        this.files = files;
    }

    /**
     * Creates a collector for a command. Many may run at once, so the rows are kept on the heap, within the command's
     * share.
     */
    public static NewFiles inHeap(Consumer<Table> files) {
        long bytes = Math.max(1 << 20, HeapLimit.COMMAND_SORT.bytes());
        return new NewFiles(bytes, bytes, 0, files);
    }

    /** Creates a collector for a bulk load. The consumer of a table must retire its records. */
    static NewFiles outsideHeap(long firstBytes, long bytesMax, Consumer<Table> files) {
        return new NewFiles(firstBytes, bytesMax, Long.MAX_VALUE, files);
    }

    /** Includes an extra 50% for sorting. */
    @Override
    public long heapBytes() {
        return bytes + bytes / 2 & -1L << 16;
    }

    @Override
    public void put(Family family, byte[] key, byte[] row) {
        put(family.requireNotMeta(), 0, key, row);
    }

    /** The namespace is meaningful only for META. SYSTEM rows are held back until {@link #finish}. */
    void put(Family family, int namespace, byte[] key, byte[] row) {
        RowLimits.requireKey(key);
        Table table = tables[family.ordinal()];
        if (table == null) {
            table = new Table(family, new Records(directBytesMax), 0);
            tables[family.ordinal()] = table;
        }
        Records records = table.records();
        long before = records.bytes();
        table.add(namespace, key, row);
        if (family != Family.SYSTEM) {
            bytes += records.bytes() - before;
            if (directBytesMax > 0 && records.heapBytes() >= Records.HEAP_BYTES_MAX) {
                handOver(table);
            } else if (bytes >= limitBytes) {
                handOver(largest(table));
                limitBytes = Math.min(bytesMax, 2 * limitBytes);
            }
        }
    }

    private Table largest(Table any) {
        Table largest = any;
        for (Table table : tables) {
            if (table != null && table.family() != Family.SYSTEM && table.bytes() > largest.bytes()) {
                largest = table;
            }
        }
        return largest;
    }

    private void handOver(Table table) {
        tables[table.family().ordinal()] = null;
        bytes -= table.family() == Family.SYSTEM ? 0 : table.records().bytes();
        files.accept(table);
    }

    /** Hands over all tables, the SYSTEM table last. */
    @Override
    public void finish() {
        for (int i = tables.length - 1; i >= 0; i--) {
            Table table = tables[i];
            if (table != null) {
                handOver(table);
            }
        }
    }
}
