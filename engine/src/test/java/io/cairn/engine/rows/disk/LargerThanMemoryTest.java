package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.engine.budget.MachineMemory;
import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.bulk.BulkLoad;
import io.cairn.engine.rows.rocks.DirectReads;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.threads.Threads;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts bytes read and cache misses in a store whose filters alone are larger than its block cache. */
class LargerThanMemoryTest {
    private static final int MIB = 1 << 20;
    private static final int KEYS = 1_200_000;
    private static final int HOT_STEP = 30;

    @TempDir
    static Path loaded;

    @TempDir
    Path directory;

    private final Random random = new Random(1);
    private RocksRowStore store;

    @BeforeAll
    static void load() {
        try (BulkLoad load = BulkLoad.begin(loaded, RocksOptions.small())) {
            RowBatch batch = load.newBatch();
            for (int i = 0; i < KEYS; i++) {
                batch.putMeta(RowHash.of(1, key(2 * i)), 1, key(2 * i), value(2 * i));
            }
            load.write(batch);
            load.finish();
        }
    }

    @BeforeEach
    void copy() throws IOException {
        try (Stream<Path> files = Files.list(loaded)) {
            for (Path file : files.toList()) {
                Files.copy(file, directory.resolve(file.getFileName()));
            }
        }
    }

    @AfterEach
    void close() {
        if (store != null) {
            store.close();
        }
    }

    @Test
    void aLookupReadsAFewSmallBlocksAlthoughFiltersDoNotFit() {
        open(MIB, 0);
        store.compactions().compactUrgently(); // one file, whose whole filter would be 1.5 MB
        store.reviewCaches(0);
        assertTrue(stat("filter_and_index_bytes") > stat("block_cache_capacity_bytes"));

        assertTrue(bytesPerLookup(0) < 13_000);
        assertTrue(bytesPerLookup(1) < 5_000);
    }

    @Test
    void filtersAndIndexesGetTheBlockCacheThatTheyNeedAndStayInIt() {
        open(64 * MIB, 0);
        long needed = stat("block_cache_capacity_bytes");
        assertTrue(needed > KEYS * 10 / 8 && needed < 4 * MIB, "block cache: " + needed);

        bytesPerLookup(0);
        assertTrue(bytesPerLookup(0) < 5_000);
        assertTrue(bytesPerLookup(1) < 300);
    }

    @Test
    void theFilesOfLevel0AddFewFalsePositives() {
        open(64 * MIB, 0);
        for (int file = 0; file < 8; file++) {
            RowBatch batch = store.newBatch();
            for (int i = file; i < KEYS; i += 200) {
                batch.putMeta(RowHash.of(1, key(2 * i)), 1, key(2 * i), value(2 * i));
            }
            store.write(batch);
            store.flush();
        }
        long before = stat("filter_useful");
        int lookups = 20_000;
        for (int i = 0; i < lookups; i++) {
            byte[] absent = key(2 * random.nextInt(KEYS) + 1);
            assertNull(store.meta(RowHash.of(1, absent), 1, absent, ReadMode.DISK));
        }
        // The last level alone has 1 % of false positives, and eight more filters of its kind would make that 9 %.
        long falsePositives = 9L * lookups - (stat("filter_useful") - before);
        assertTrue(falsePositives > 0 && falsePositives < lookups / 40, "false positives: " + falsePositives);
    }

    @Test
    void aMissingFileIsNoticedAlthoughFilesAreOpenedOnUse() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            Files.delete(files.filter(file -> file.toString().endsWith(".sst"))
                    .max(Comparator.naturalOrder())
                    .orElseThrow());
        }
        assertThrows(CorruptStoreException.class, () -> open(MIB, 0));
    }

    @Test
    void scansOfTheStoreAndOfACheckpointLeaveTheHotRowsCached(@TempDir Path links) {
        open(64 * MIB, 8 * MIB);
        readHotKeys();
        try (RowView checkpoint = store.checkpoint(links.resolve("checkpoint"))) {
            assertEquals(KEYS, count(checkpoint));
        }
        assertEquals(KEYS, count(store));
        assertEquals(0, readHotKeys());
    }

    @Test
    void aRestartWarmsTheRowsThatWereHotAndIgnoresACorruptHint() throws IOException {
        open(64 * MIB, 8 * MIB);
        readHotKeys();
        readHotKeys();
        store.close();

        open(64 * MIB, 8 * MIB);
        refill();
        assertTrue(stat("row_cache_rows") < KEYS / HOT_STEP * 5 / 4, "cached: " + stat("row_cache_rows"));
        assertTrue(readHotKeys() < KEYS / HOT_STEP / 4);
        store.close();

        Path hint = directory.resolve("HOT_ROWS");
        byte[] bytes = Files.readAllBytes(hint);
        bytes[bytes.length / 2] ^= 1;
        Files.write(hint, bytes);
        open(64 * MIB, 8 * MIB);
        refill();
        assertEquals(0, stat("row_cache_rows"));
        assertEquals(KEYS / HOT_STEP, readHotKeys());
    }

    @Test
    void theHintIsSavedPeriodicallyButNotByAnIdleNode() {
        open(64 * MIB, 8 * MIB);
        store.reviewCaches(0);
        store.reviewCaches(100_000);
        assertFalse(Files.exists(directory.resolve("HOT_ROWS")));

        readHotKeys();
        readHotKeys();
        store.reviewCaches(200_000);
        assertTrue(Files.exists(directory.resolve("HOT_ROWS")));
    }

    private void open(long maxBlockCacheBytes, long rowCacheBytes) {
        RocksOptions small = RocksOptions.small();
        store = RocksRowStore.open(
                directory,
                new RocksOptions(
                        MIB,
                        maxBlockCacheBytes,
                        rowCacheBytes,
                        MemoryPool.unlimited(),
                        MIB,
                        2,
                        0,
                        small.blockBytes(),
                        small.compression(),
                        DirectReads.NO,
                        -1,
                        "",
                        ""));
    }

    private void refill() {
        store.refillCaches(row -> -1);
        Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("cache-refill"))
                .forEach(Threads::join);
    }

    /** Returns the number of misses in the row cache. */
    private long readHotKeys() {
        long before = stat("row_cache_misses");
        for (int i = 0; i < KEYS; i += HOT_STEP) {
            assertArrayEquals(value(2 * i), get(2 * i));
        }
        return stat("row_cache_misses") - before;
    }

    /** Even numbers are existing keys, and odd ones are absent. */
    private long bytesPerLookup(int parity) {
        int lookups = 5000;
        long before = bytesReadByThisThread();

        for (int i = 0; i < lookups; i++) {
            int number = 2 * random.nextInt(KEYS) + parity;
            if (parity == 0) {
                assertArrayEquals(value(number), get(number));
            } else {
                assertNull(get(number));
            }
        }
        return (bytesReadByThisThread() - before) / lookups;
    }

    private static long count(RowView view) {
        long rows = 0;
        try (RowCursor cursor = view.cursor(Family.META, new byte[0], null, ReadMode.DISK)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                rows++;
            }
        }
        return rows;
    }

    private byte[] get(int number) {
        return store.meta(RowHash.of(1, key(number)), 1, key(number), ReadMode.DISK);
    }

    private long stat(String name) {
        return store.stats().get(name);
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static byte[] value(int number) {
        return ByteBuffer.allocate(17)
                .put((byte) 1)
                .putLong(number * 0x9E3779B97F4A7C15L)
                .putLong(number * 0xC2B2AE3D27D4EB4FL)
                .array();
    }

    private static long bytesReadByThisThread() {
        String counts = MachineMemory.text(new File("/proc/thread-self/io"));
        assumeTrue(counts.startsWith("rchar: "), "the kernel does not count I/O per thread");
        return Long.parseLong(counts.substring("rchar: ".length(), counts.indexOf('\n')));
    }
}
