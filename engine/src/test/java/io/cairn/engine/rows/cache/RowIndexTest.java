package io.cairn.engine.rows.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.NativeMemory;
import io.cairn.engine.rows.RowHash;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RowIndexTest {
    private static final int RECORDS = 400_000;

    private final CacheMemory memory = new CacheMemory(64 << 20);
    private final RowIndex index = new RowIndex(memory, 1 << 22);

    @Test
    void findsEachRecordWhileItGrows() {
        long least = index.bytes();
        for (int i = 0; i < RECORDS; i++) {
            add(i);
            assertTrue(finds(i) && finds(i / 2), "record " + i);
        }
        for (int i = 0; i < RECORDS; i++) {
            assertTrue(finds(i), "record " + i);
        }
        assertEquals(RECORDS, index.used());
        assertTrue(index.bytes() > 8 * least);

        index.clear();
        assertEquals(0, index.used());
        assertTrue(!finds(0) && !finds(RECORDS - 1));
    }

    /** Rows of which that is said are not looked for in RocksDB. */
    @Test
    void neverLetsAReaderConcludeThatARecordIsMissingWhileATableIsSplit() throws InterruptedException {
        AtomicInteger added = new AtomicInteger();
        AtomicInteger missed = new AtomicInteger();
        AtomicInteger looked = new AtomicInteger();
        Thread reader = new Thread(() -> {
            for (int i = 0; added.get() < RECORDS; i++) {
                int known = added.get();
                int hash = hash(known == 0 ? 0 : i % known);
                RowIndex.Table table = index.table(hash);
                if (known > 0 && !finds(table, hash, i % known) && index.isStillIn(table, hash)) {
                    missed.incrementAndGet();
                }
                looked.incrementAndGet();
            }
        });
        reader.start();
        while (looked.get() == 0) {
            Thread.onSpinWait();
        }
        for (int i = 0; i < RECORDS; i++) {
            add(i);
            added.set(i + 1);
        }
        reader.join();
        assertEquals(0, missed.get());
    }

    /** Others take memory outside the heap, too. */
    @Test
    void evictsRecordsIfThereIsNoMemoryToGrow() {
        CacheMemory little = new CacheMemory(64 << 20, bytes -> {
            if (bytes > 1 << 20) {
                throw new OutOfMemoryError("no more");
            }
            return new NativeMemory(bytes);
        });
        RowIndex poor = new RowIndex(little, 1 << 22);
        for (int i = 0; i < RECORDS; i++) {
            RowIndex.Table table = poor.tableForInsert(hash(i));
            int slot = table.victim(hash(i));
            table.free(slot);
            table.set(slot, hash(i), position(i));
            assertEquals(position(i), table.position(slot, hash(i)));
        }
        assertEquals(RowIndex.TABLE_BYTES, poor.bytes());
        assertTrue(poor.used() <= CacheMemory.SEGMENT_BYTES / Long.BYTES);
    }

    private void add(int record) {
        RowIndex.Table table = index.tableForInsert(hash(record));
        int slot = table.victim(hash(record));
        assertEquals(0, table.position(slot), "no room for record " + record);
        table.set(slot, hash(record), position(record));
    }

    private boolean finds(int record) {
        return finds(index.table(hash(record)), hash(record), record);
    }

    private static boolean finds(RowIndex.Table table, int hash, int record) {
        for (int slot = table.bucket(hash); slot < table.bucketEnd(hash); slot++) {
            if (table.position(slot, hash) == position(record)) {
                return true;
            }
        }
        return false;
    }

    private static long position(int record) {
        return (record + 1L) << 3;
    }

    private static int hash(int record) {
        return RowHash.of(record, new byte[0]);
    }
}
