package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowStoreContract;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.disk.RocksRowStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.LiveFileMetaData;

/**
 * Checks that a flush is ingested into RocksDB atomically, whichever step is interrupted. A directory in place of a
 * file makes a step fail.
 */
class SstIngesterTest {
    private static final int ROWS = 1000;
    private static final byte[] STATE = {1};
    private static final List<Family> LARGE = List.of(Family.ROWS, Family.SCORES);

    @TempDir
    Path directory;

    private Path rows;
    private RocksRowStore store;

    /** Window 1 is flushed, in two files, and window 2 waits. */
    @BeforeEach
    void flushOneWindowAndFillTheNext() {
        rows = directory.resolve("rows");
        store = open(rows);
        write(1);
        store.flush();
        write(2);
    }

    @AfterEach
    void close() {
        store.close();
    }

    /** Each time after a power cut. */
    private static RocksRowStore open(Path where) {
        return RocksRowStore.open(where, RocksOptions.small(), UUID.randomUUID().toString());
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(4).putInt(number).array();
    }

    private static byte[] row(int memtable) {
        byte[] row = new byte[100];
        Arrays.fill(row, (byte) memtable);
        return row;
    }

    /** Each window deletes the row of its number. */
    private void write(int memtable) {
        RowBatch batch = store.newBatch();
        for (Family family : LARGE) {
            for (int i = 0; i < ROWS; i++) {
                batch.put(family, key(i), row(memtable));
            }
            batch.delete(family, key(memtable));
        }
        batch.put(Family.EXPIRES, STATE, row(memtable));
        batch.put(Family.SYSTEM, STATE, row(memtable));
        store.write(batch);
    }

    private static void requireWindow(int memtable, RowView view) {
        assertArrayEquals(row(memtable), view.get(Family.SYSTEM, STATE, ReadMode.DISK_ONCE));
        assertArrayEquals(row(memtable), view.get(Family.EXPIRES, STATE, ReadMode.DISK_ONCE));
        assertEquals(1, RowStoreContract.count(view, Family.SYSTEM));
        for (Family family : LARGE) {
            for (int i = 0; i < ROWS; i++) {
                assertArrayEquals(i == memtable ? null : row(memtable), view.get(family, key(i), ReadMode.DISK_ONCE));
            }
            assertEquals(ROWS - 1, RowStoreContract.count(view, family));
        }
    }

    private void failAt(String file) throws IOException {
        Path inside = Files.createDirectories(rows.resolve(file).resolve("in the way"));
        StorageException failure = assertThrows(StorageException.class, store::flush);
        assertTrue(String.valueOf(failure.getMessage()).contains(file), failure::toString);
        assertSame(failure, store.failure());
        Files.delete(inside);
    }

    private static List<String> leftovers(Path where) throws IOException {
        try (Stream<Path> files = Files.list(where)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith("window-") || name.startsWith("run-"))
                    .toList();
        }
    }

    /** The first file, the second; then none is taken in, or one. */
    @ParameterizedTest
    @CsvSource({"window-rows.sst, 1", "window-scores.sst, 1", "run-3.sst, 2", "run-4.sst, 2"})
    void restartAndCopySeeAFlushAtomically(String file, int memtable) throws IOException {
        failAt(file);
        requireWindow(2, store);
        Path copy = directory.resolve("copy");
        store.linkPersisted(copy);
        store.close();
        for (Path where : List.of(copy, rows, rows)) {
            store = open(where);
            requireWindow(memtable, store);
            assertEquals(List.of(), leftovers(where));
            store.close();
        }
        store = open(rows);
        write(3);
        store.flush();
        store.close();
        store = open(rows);
        requireWindow(3, store);
    }

    /** Flips a bit in the first block of each file that has the rows of a memtable. */
    private void corruptLargeFiles() throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(rows, "[0-9]*.sst")) {
            for (Path file : files) {
                byte[] bytes = Files.readAllBytes(file);
                if (bytes.length > 4000) {
                    bytes[20] ^= 1;
                    Files.write(file, bytes);
                }
            }
        }
    }

    @Test
    void flushesRowsThatOverlapACorruptBlock() throws IOException {
        store.close();
        corruptLargeFiles();
        store = open(rows);
        write(2);
        store.flush();
        assertArrayEquals(row(2), store.persisted(Family.ROWS, key(0)));
        assertFalse(store.corruption().files().isEmpty());
    }

    @Test
    void salvageCompletesAFlushThatOverlapsACorruptBlock() throws IOException {
        failAt("run-3.sst");
        store.close();
        Files.deleteIfExists(rows.resolve("run-3.sst"));
        corruptLargeFiles();
        try (SalvagedStore salvaged = SalvagedStore.open(rows)) {
            for (Family family : LARGE) {
                assertArrayEquals(row(2), salvaged.get(family, key(0), ReadMode.DISK));
                assertNull(salvaged.get(family, key(2), ReadMode.DISK));
            }
        }
    }

    @Test
    void refusesAStoreThatLacksAFileOfAnInterruptedFlush() throws IOException {
        failAt("run-3.sst");
        store.close();
        Path aside = Files.move(rows.resolve("window-scores.sst"), directory.resolve("aside"));
        CorruptStoreException refusal = assertThrows(CorruptStoreException.class, () -> open(rows));
        assertTrue(String.valueOf(refusal.getMessage()).contains("window-scores.sst"), refusal::toString);
        Files.move(aside, rows.resolve("window-scores.sst"));
        store = open(rows);
        requireWindow(2, store);
    }

    @Test
    void checkpointsContainOnlyCompleteFlushes() throws InterruptedException {
        AtomicBoolean ends = new AtomicBoolean();
        Thread writer = new Thread(() -> {
            for (int memtable = 3; !ends.get(); memtable++) {
                write(memtable % 100);
                store.flush();
            }
        });
        writer.start();
        try {
            for (int i = 0; i < 10; i++) {
                try (RowView frozen = store.checkpoint(directory.resolve("checkpoint"))) {
                    requireWindow(frozen.get(Family.SYSTEM, STATE, ReadMode.DISK)[0], frozen);
                }
            }
        } finally {
            ends.set(true);
            writer.join();
        }
    }

    /** Such a file lies in the oldest level at once, where nothing would take its deletions out. */
    @Test
    void aFileOfKeysThatAreAllNewIsCompressedAndHasNoDeletions() {
        List<LiveFileMetaData> files = store.db().getLiveFilesMetaData().stream()
                .filter(file -> file.numEntries() > 10)
                .toList();
        assertEquals(2, files.size());
        for (LiveFileMetaData file : files) {
            assertEquals(ROWS - 1, file.numEntries());
            assertTrue(file.size() < ROWS * 30, file.size() + " bytes");
        }
    }

    /** A tiny file that overlaps no other would be ingested into the last level, and stay there. */
    @Test
    void rowsDeletedBeforeTheFlushDoNotCountTowardsFileSize() {
        store.flush();
        for (int i = 0; i < 1000; i++) {
            byte[] key = Arrays.copyOf(key(ROWS + i), 200);
            RowBatch batch = store.newBatch();
            batch.putNew(Family.ROWS, key, STATE);
            if (i > 0) {
                batch.delete(Family.ROWS, key);
            }
            store.write(batch);
        }
        store.flush();
        List<Integer> levels = store.db().getLiveFilesMetaData().stream()
                .filter(file -> file.smallestKey().length == 200)
                .map(LiveFileMetaData::level)
                .toList();
        assertEquals(List.of(0), levels);
    }

    @Test
    void walIsSyncedBeforeRowsBecomeDurable() {
        List<byte[]> durable = new ArrayList<>();
        store.beforeFlush(() -> durable.add(store.persisted(Family.SYSTEM, STATE)));
        store.flush();
        assertArrayEquals(new byte[][] {row(1)}, durable.toArray());
    }
}
