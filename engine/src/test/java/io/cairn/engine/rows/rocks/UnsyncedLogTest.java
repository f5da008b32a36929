package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.disk.RocksRowStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;

/** What a kill leaves of rows that were applied and not flushed, and what a power cut does. */
class UnsyncedLogTest {
    private static final int ROWS = 1000;
    private static final byte[] FLUSHED = {1};
    private static final byte[] LATER = {3};
    private static final int LATER_BYTES = 256 << 10;

    @TempDir
    Path directory;

    private Path rows;

    /** A row that is flushed, then a thousand that are not, each applied by itself; closing flushes nothing, as a kill does. */
    @BeforeEach
    void leaveRowsInTheLog() {
        rows = directory.resolve("rows");
        try (RocksRowStore store = open("boot")) {
            put(store, FLUSHED);
            store.flush();
            for (int i = 0; i < ROWS; i++) {
                put(store, key(i));
                store.cursor(Family.SYSTEM, new byte[0], null, ReadOptions.DISK).close(); // has what waits applied
            }
            assertNull(store.persisted(Family.SYSTEM, key(0)), "a power cut would take it");
            assertArrayEquals(FLUSHED, store.persisted(Family.SYSTEM, FLUSHED));
        }
    }

    private RocksRowStore open(String boot) {
        return RocksRowStore.open(rows, RocksOptions.small(), boot);
    }

    private static void put(RocksRowStore store, byte[] key) {
        RowBatch batch = store.newBatch();
        batch.put(Family.SYSTEM, key, key);
        store.write(batch);
    }

    private static byte[] key(int number) {
        return new byte[] {2, (byte) (number >> 8), (byte) number};
    }

    /** How many of the rows are there; they are the first ones. */
    private static int found(RowView store) {
        int found = 0;
        while (found < ROWS && store.get(Family.SYSTEM, key(found), ReadOptions.DISK) != null) {
            found++;
        }
        for (int i = found; i < ROWS; i++) {
            assertNull(store.get(Family.SYSTEM, key(i), ReadOptions.DISK), "row " + i + " behind a missing one");
        }
        assertArrayEquals(FLUSHED, store.get(Family.SYSTEM, FLUSHED, ReadOptions.DISK));
        return found;
    }

    @Test
    void hasAllRowsWhileTheKernelRuns() {
        try (RocksRowStore store = open("boot")) {
            assertEquals(ROWS, found(store));
            assertNull(store.persisted(Family.SYSTEM, key(0)), "a power cut would still take it");
        }
        try (RocksRowStore store = open("boot")) {
            assertEquals(ROWS, found(store), "killed once more");
        }
    }

    @Test
    void hasTheFlushedRowsAfterAnotherBoot() {
        try (RocksRowStore store = open("next boot")) {
            assertEquals(0, found(store));
        }
    }

    @Test
    void hasAllRowsWhereItWasMoved() throws IOException {
        Path other = directory.resolve("other");
        Files.move(rows, other);
        rows = other;
        try (RocksRowStore store = open("boot")) {
            assertEquals(ROWS, found(store));
        }
    }

    /** A part of the log may lack in a copy that was made while the server ran, and nothing would tell. */
    @Test
    void hasTheFlushedRowsInACopy() throws IOException {
        Path copy = Files.createDirectory(directory.resolve("copy"));
        try (Stream<Path> files = Files.list(rows)) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(file.getFileName()), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
        rows = copy;
        try (RocksRowStore store = open("boot")) {
            assertEquals(0, found(store));
        }
    }

    @Test
    void looksAtTheFlushedRowsAlone() {
        try (RowView flushed = RocksRowStore.look(rows, RocksOptions.small())) {
            assertEquals(0, found(flushed));
        }
        try (RocksRowStore store = open("boot")) {
            assertEquals(ROWS, found(store), "nothing was changed");
        }
    }

    @Test
    void linksWhatIsThereAndNoLog() throws IOException {
        Path links = directory.resolve("links");
        try (RocksRowStore store = open("boot")) {
            store.link(links);
        }
        try (Stream<Path> files = Files.list(links)) {
            assertTrue(files.noneMatch(file -> file.toString().endsWith(".log")));
        }
        rows = links;
        try (RocksRowStore linked = open("another boot")) {
            assertEquals(ROWS, found(linked));
        }
    }

    /** The write-ahead log leads on from wherever that is. */
    @Test
    void endsWhereItIsDamaged() throws IOException {
        Path log = log();
        byte[] bytes = Files.readAllBytes(log);
        bytes[bytes.length / 2] ^= 1;
        Files.write(log, bytes);
        try (RocksRowStore store = open("boot")) {
            int found = found(store);
            assertTrue(found > 0 && found < ROWS, found + " rows");
        }
    }

    /** RocksDB does not open with a log that ends early where a family has later rows in files. */
    @Test
    void opensWithoutALogThatIsRefused() throws Exception {
        try (RocksRowStore store = open("boot");
                FlushOptions flushing = new FlushOptions()) {
            RowBatch batch = store.newBatch();
            batch.put(Family.EXPIRES, FLUSHED, new byte[2 * ROWS]);
            store.write(batch);
            store.cursor(Family.EXPIRES, new byte[0], null, ReadOptions.DISK).close();
            store.db().flush(flushing); // SYSTEM alone
        }
        Path log = log();
        Files.write(log, Arrays.copyOf(Files.readAllBytes(log), ROWS));
        for (int start = 0; start < 2; start++) {
            try (RocksRowStore store = open("boot")) {
                assertEquals(ROWS, found(store));
            }
        }
    }

    /** Each start goes on in a new file, and leaves the old ones until their rows are flushed. */
    @Test
    void hasTheFlushedRowsWhereAFileIsMissing() throws IOException {
        leaveLaterRow();
        Files.delete(log());
        RocksOptions small = RocksOptions.small();
        RocksOptions smallest = new RocksOptions(
                small.blockCacheBytes(),
                0,
                LATER_BYTES / 2,
                2,
                0,
                1 << 10,
                small.compression(),
                small.directReads(),
                64,
                "",
                "");
        for (int start = 0; start < 2; start++) {
            try (RocksRowStore store = RocksRowStore.open(rows, smallest, "boot")) {
                assertNull(store.get(Family.SYSTEM, LATER, ReadOptions.DISK), "behind those that are missing");
                assertEquals(0, found(store));
            }
        }
    }

    @Test
    void hasNothingWhereTheFirstFileIsMissing() throws IOException {
        rows = directory.resolve("never flushed");
        try (RocksRowStore store = open("boot")) {
            put(store, FLUSHED);
            store.cursor(Family.SYSTEM, FLUSHED, null, ReadOptions.DISK).close();
        }
        Path first = logs().get(0);
        leaveLaterRow();
        Files.delete(first);
        try (RocksRowStore store = open("boot")) {
            assertNull(store.get(Family.SYSTEM, LATER, ReadOptions.DISK));
        }
    }

    private void leaveLaterRow() {
        try (RocksRowStore store = open("boot")) {
            RowBatch batch = store.newBatch();
            batch.put(Family.SYSTEM, LATER, new byte[LATER_BYTES]);
            store.write(batch);
            store.cursor(Family.SYSTEM, LATER, null, ReadOptions.DISK).close();
        }
    }

    private Path log() throws IOException {
        return logs().stream().filter(UnsyncedLogTest::isLarge).findFirst().orElseThrow();
    }

    private List<Path> logs() throws IOException {
        try (Stream<Path> files = Files.list(rows)) {
            return files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
        }
    }

    private static boolean isLarge(Path file) {
        return file.toFile().length() > ROWS;
    }
}
