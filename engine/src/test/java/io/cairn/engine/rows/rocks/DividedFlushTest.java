package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MachineMemory;
import io.cairn.engine.budget.MemoryBudget;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowModel;
import io.cairn.engine.rows.RowStoreContract;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks flushes that are divided among four threads. A directory in place of a file makes a step fail. */
class DividedFlushTest {
    private static final int THREADS = 4;
    private static final int ROWS = 3000;
    private static final byte[] STATE = {1};
    private static final List<Family> LARGE = List.of(Family.ROWS, Family.SCORES);
    private static final RocksOptions OPTIONS = RocksOptions.small().withFlushThreads(THREADS);

    @TempDir
    Path directory;

    private Path rows;
    private RocksRowStore store;

    @BeforeEach
    void open() {
        rows = directory.resolve("rows");
        store = open(rows, OPTIONS);
    }

    @AfterEach
    void close() {
        store.close();
    }

    /** Opens a store as after a reboot, which discards the journal. */
    private static RocksRowStore open(Path where, RocksOptions options) {
        return RocksRowStore.open(where, options, UUID.randomUUID().toString());
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static byte[] row(int generation) {
        byte[] row = new byte[100];
        Arrays.fill(row, (byte) generation);
        return row;
    }

    /** Overwrites all rows in a scattered order, and deletes the one with the number of the generation. */
    private void write(int generation) {
        RowBatch batch = store.newBatch();
        for (Family family : LARGE) {
            for (int i = 0; i < ROWS; i++) {
                batch.put(family, key(i * 7919 % ROWS), row(generation));
            }
            batch.delete(family, key(generation));
        }
        batch.put(Family.SYSTEM, STATE, row(generation));
        store.write(batch);
    }

    private static void assertGeneration(int generation, RowView view) {
        assertArrayEquals(row(generation), view.get(Family.SYSTEM, STATE, ReadMode.DISK_ONCE));
        for (Family family : LARGE) {
            for (int i = 0; i < ROWS; i++) {
                assertArrayEquals(
                        i == generation ? null : row(generation), view.get(family, key(i), ReadMode.DISK_ONCE));
            }
            assertEquals(ROWS - 1, RowStoreContract.count(view, family));
        }
    }

    /** Flushes generation 1, and makes the flush of generation 2 fail at a file. */
    private void failAt(String file) throws IOException {
        write(1);
        store.flush();
        write(2);
        Path inside = Files.createDirectories(rows.resolve(file).resolve("in the way"));
        StorageException failure = assertThrows(StorageException.class, store::flush);
        assertTrue(String.valueOf(failure.getMessage()).contains(file), failure::toString);
        Files.delete(inside);
        Files.delete(inside.getParent());
    }

    private static List<String> flushFiles(Path where) throws IOException {
        try (Stream<Path> files = Files.list(where)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith("window-") || name.startsWith("run-"))
                    .sorted()
                    .toList();
        }
    }

    @Test
    void eachThreadWritesAQuarterOfTheKeys() {
        write(1);
        store.flush();
        write(2);
        store.flush();
        List<Integer> firstKeys = store.db().getLiveFilesMetaData().stream()
                .filter(file -> file.numEntries() == ROWS / THREADS && file.size() > 50_000)
                .map(file -> ByteBuffer.wrap(file.smallestKey()).getInt())
                .sorted()
                .toList();
        assertEquals(List.of(0, 0, 750, 750, 1500, 1500, 2250, 2250), firstKeys);
        assertGeneration(2, store);
    }

    /** The first flush has used the links up to number 8. The store is recovered with one thread. */
    @ParameterizedTest
    @CsvSource({"window-rows.sst, 1", "window-scores-3.sst, 1", "run-11.sst, 2", "run-14.sst, 2"})
    void restartAndCopySeeAllPartsOrNone(String file, int generation) throws IOException {
        failAt(file);
        assertGeneration(2, store);
        Path copy = directory.resolve("copy");
        store.linkPersisted(copy);
        store.close();
        for (Path where : List.of(copy, rows)) {
            store = open(where, RocksOptions.small());
            assertGeneration(generation, store);
            assertEquals(List.of(), flushFiles(where));
            store.close();
        }
    }

    @Test
    void theOtherPartsOfAFailedColumnFamilyAreDeleted() throws IOException {
        failAt("window-rows-2.sst");
        assertEquals(List.of(), flushFiles(rows));
    }

    /** The names and the record are version 2 of the format. */
    @Test
    void checkAndSalvageCompleteAnInterruptedFlush() throws IOException {
        failAt("run-9.sst");
        assertArrayEquals(
                new byte[] {0x02, 0x12, 0x22, 0x32, 0x03, 0x13, 0x23, 0x33},
                store.persisted(Family.SYSTEM, SstIngester.INTENT));
        assertEquals(
                List.of("window-rows-1.sst", "window-rows-2.sst", "window-rows-3.sst", "window-rows.sst"),
                flushFiles(rows).subList(0, THREADS));
        store.close();
        try (InspectedStore inspected = InspectedStore.open(rows)) {
            assertTrue(inspected.completeFlush());
            assertGeneration(2, inspected);
        }
        try (SalvagedStore salvaged = SalvagedStore.open(rows)) {
            assertGeneration(2, salvaged);
        }
    }

    @Test
    void refusesAStoreThatLacksOnePart() throws IOException {
        failAt("run-9.sst");
        store.close();
        Files.delete(rows.resolve("window-scores-2.sst"));
        CorruptStoreException refusal = assertThrows(CorruptStoreException.class, () -> open(rows, OPTIONS));
        assertTrue(String.valueOf(refusal.getMessage()).contains("window-scores-2.sst"), refusal::toString);
    }

    @Test
    void refusesARecordThatNamesAnUnknownFile() {
        assertThrows(CorruptStoreException.class, () -> FlushFile.decode(new byte[] {0x0F}));
        assertThrows(CorruptStoreException.class, () -> FlushFile.decode(new byte[] {(byte) 0x82}));
    }

    /** An SST file cannot be empty. The first key range has only deletions of unknown keys, and the last only a blob. */
    @Test
    void aPartWithoutRowsGetsNoFile() {
        RowBatch batch = store.newBatch();
        byte[] blob = new byte[600_000];
        batch.delete(Family.ROWS, key(0));
        batch.put(Family.ROWS, key(1), row(1));
        batch.put(Family.ROWS, key(2), blob);
        store.write(batch);
        store.flush();
        assertArrayEquals(row(1), store.persisted(Family.ROWS, key(1)));
        assertArrayEquals(blob, store.persisted(Family.ROWS, key(2)));
        assertEquals(2, RowStoreContract.count(store, Family.ROWS));
    }

    @Seeded(runs = 5, longRuns = 200)
    void agreesWithAModel(long seed) {
        Random random = new Random(seed);
        RocksOptions options = OPTIONS.withWriteBufferBytes(128 << 10).withFlushThreads(2 + random.nextInt(7));
        store.close();
        store = open(rows, options);
        RowModel model = new RowModel();
        for (int step = 0; step < 12; step++) {
            RowBatch batch = store.newBatch();
            for (int i = random.nextInt(1500); i > 0; i--) {
                model.change(random, batch);
            }
            store.write(batch);
            model.check(random, store, false);
        }
        store.flush();
        store.close();
        store = open(rows, options);
        model.check(random, store, true);
        model.checkValueRows(store);
    }

    @ParameterizedTest
    @CsvSource({"LIVE, 1, 1", "LIVE, 8, 8", "BULK_LOAD, 4, 1"})
    void readAheadOfAFullLevel0FitsIntoHalfTheBlockCache(RocksTuning.Purpose purpose, int threads, int filesPerFlush) {
        MemoryBudget budget = MemoryBudget.of(0, new MachineMemory(1L << 30, 1L << 30), 100 << 20, 2);
        RocksOptions options = RocksOptions.defaults(budget, 2, -1).withFlushThreads(threads);
        try (RocksTuning tuning = new RocksTuning(options, purpose)) {
            long bytes = tuning.databaseOptions().compactionReadaheadSize()
                    * tuning.databaseOptions().maxSubcompactions()
                    * 96
                    * filesPerFlush;
            assertTrue(bytes <= options.blockCacheBytes() / 2, bytes + " of " + options.blockCacheBytes());
        }
    }
}
