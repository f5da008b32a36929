package io.cairn.engine.rows.buffer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AppenderBase;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.rows.rocks.RocksTuning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.WriteOptions;
import org.slf4j.LoggerFactory;

/** Tests which unflushed rows survive a process kill, and which survive a power loss. */
class JournalTest {
    private static final int ROWS = 3;
    private static final byte[] FLUSHED = {1};

    /** A row of this length ends its frame, and three do not fill a window. */
    private static final int FRAME_BYTES = (int) RocksOptions.small().writeBufferBytes() / 4;

    @TempDir
    Path directory;

    private Path rows;

    /** A row that is flushed, then some that are not, each a frame; closing flushes nothing, as a kill does. */
    @BeforeEach
    void leaveRowsInTheJournal() {
        rows = directory.resolve("rows");
        try (RocksRowStore store = open("boot")) {
            put(store, FLUSHED, 1);
            store.flush();
            for (int i = 0; i < ROWS; i++) {
                put(store, key(i), FRAME_BYTES);
            }
            assertNull(store.persisted(Family.SYSTEM, key(0)), "a power cut would take it");
        }
    }

    private RocksRowStore open(String boot) {
        return RocksRowStore.open(rows, RocksOptions.small(), boot);
    }

    private static void put(RocksRowStore store, byte[] key, int bytes) {
        RowBatch batch = store.newBatch();
        batch.put(Family.SYSTEM, key, new byte[bytes]);
        store.write(batch);
    }

    private static byte[] key(int number) {
        return new byte[] {2, (byte) number};
    }

    /** How many of the rows are there; they are the first ones. */
    private static int found(RowView store) {
        int found = 0;
        while (found < ROWS && store.get(Family.SYSTEM, key(found), ReadMode.DISK) != null) {
            found++;
        }
        for (int i = found; i < ROWS; i++) {
            assertNull(store.get(Family.SYSTEM, key(i), ReadMode.DISK), "row " + i + " behind a missing one");
        }
        assertNotNull(store.get(Family.SYSTEM, FLUSHED, ReadMode.DISK));
        return found;
    }

    private int found(String boot) {
        try (RocksRowStore store = open(boot)) {
            return found(store);
        }
    }

    @Test
    void recoversAllRowsWithinTheSameBoot() throws IOException {
        assertEquals(ROWS, found("boot"));
        try (RocksRowStore store = open("boot")) {
            assertEquals(ROWS, found(store), "killed once more");
            assertNull(store.persisted(Family.SYSTEM, key(0)), "a power cut would still take it");
            store.flush();
        }
        assertEquals(List.of(), files());
        assertEquals(ROWS, found("next boot"));
    }

    /** A short row waits for its frame to be sealed, and a long one for a flush that does not come. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void journalsARowAfterAShortDelay(boolean isLong) throws IOException {
        try (RocksRowStore store = open("boot")) {
            store.flush();
            while (!files().isEmpty()) {
                LockSupport.parkNanos(1_000_000);
            }
            put(store, key(9), isLong ? FRAME_BYTES : 1);
            while (files().isEmpty()) {
                LockSupport.parkNanos(1_000_000);
            }
        }
        try (RocksRowStore store = open("boot")) {
            assertNotNull(store.get(Family.SYSTEM, key(9), ReadMode.DISK));
        }
    }

    /** Else the rows would stay for ever: what says that they are garbage is deleted behind the drop. */
    @Test
    void recoversDroppedRanges() {
        try (RocksRowStore store = open("boot")) {
            store.flush();
            store.drop(List.of(new RowRange(Family.SYSTEM, key(1), key(9))));
            put(store, key(9), FRAME_BYTES);
        }
        try (RocksRowStore store = open("boot")) {
            store.flush();
            assertEquals(1, found(store));
        }
    }

    /** A row that is new and deleted in one window needs no deletion in a file; but a start may put the two into different windows. */
    @Test
    void recoversDeletionOfANewRowAtAnyMemtableBoundary() {
        try (RocksRowStore store = open("boot")) {
            store.flush();
            RowBatch batch = store.newBatch();
            batch.putNew(Family.SYSTEM, key(7), new byte[FRAME_BYTES]);
            store.write(batch);
            batch.clear();
            batch.delete(Family.SYSTEM, key(7));
            store.write(batch);
            put(store, key(8), FRAME_BYTES);
        }
        RocksOptions smaller = RocksOptions.small().withWriteBufferBytes(FRAME_BYTES);
        try (RocksRowStore store = RocksRowStore.open(rows, smaller, "boot")) {
            store.flush();
            assertNotNull(store.get(Family.SYSTEM, key(8), ReadMode.DISK));
            assertNull(store.get(Family.SYSTEM, key(7), ReadMode.DISK));
        }
    }

    @Test
    void recoversOnlyFlushedRowsAfterAReboot() throws IOException {
        assertEquals(0, found("next boot"));
        assertEquals(List.of(), files());
    }

    @Test
    void recoversAllRowsAfterTheDirectoryIsMoved() throws IOException {
        rows = Files.move(rows, directory.resolve("other"));
        assertEquals(ROWS, found("boot"));
    }

    /** It may have been copied later than the log. */
    @Test
    void recoversOnlyFlushedRowsInACopy() throws IOException {
        Path copy = Files.createDirectory(directory.resolve("copy"));
        try (Stream<Path> files = Files.list(rows)) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(file.getFileName()), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
        rows = copy;
        assertEquals(0, found("boot"));
    }

    /** That one has written later rows, and left the journal as it was. What it had in RocksDB's own log is in the write-ahead log, too. */
    @Test
    void isIgnoredAfterAVersionWithoutJournalHasWritten() throws Exception {
        RocksDatabase former =
                RocksDatabase.open(rows, new RocksTuning(RocksOptions.small(), RocksTuning.Purpose.LIVE), false);
        try (WriteOptions logged = new WriteOptions()) {
            former.db().put(logged, key(0), FLUSHED);
        } finally {
            former.close();
        }
        assertEquals(0, found("boot"));
    }

    @Test
    void readOnlyOpenSeesOnlyFlushedRows() {
        try (RowView flushed = RocksRowStore.openReadOnly(rows, RocksOptions.small())) {
            assertEquals(0, found(flushed));
        }
        assertEquals(ROWS, found("boot"), "nothing was changed");
    }

    @Test
    void hardLinkedCopyHasAllRowsAndNoJournal() throws IOException {
        Path links = directory.resolve("links");
        try (RocksRowStore store = open("boot")) {
            store.link(links);
        }
        rows = links;
        assertEquals(List.of(), files());
        assertEquals(ROWS, found("another boot"));
    }

    /** The write-ahead log leads on from wherever that is; what is written then follows the last whole frame. */
    @Test
    void replayStopsAtCorruption() throws IOException {
        Path file = files().get(0);
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
        try (RocksRowStore store = open("boot")) {
            assertEquals(1, found(store));
            put(store, key(1), FRAME_BYTES);
        }
        assertEquals(2, found("boot"));
    }

    /** Each start goes on in a new file, and leaves the old ones until their rows are flushed. */
    @Test
    void recoversOnlyFlushedRowsIfAFileIsMissing() throws IOException {
        Path first = files().get(0);
        Files.write(first, Arrays.copyOf(Files.readAllBytes(first), FRAME_BYTES * 3 / 2));
        try (RocksRowStore store = open("boot")) {
            put(store, key(1), FRAME_BYTES);
        }
        Files.delete(first);
        assertEquals(0, found("boot"));
        assertEquals(List.of(), files());
    }

    /** Writes do not depend on it. */
    @Test
    void resumesWithTheNextMemtableAfterAWriteFailure() throws IOException, InterruptedException {
        CountDownLatch warned = new CountDownLatch(1);
        Appender<ILoggingEvent> warnings = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                warned.countDown();
            }
        };
        warnings.start();
        Logger logger = (Logger) LoggerFactory.getLogger(Journal.class);
        logger.addAppender(warnings);
        try (RocksRowStore store = open("boot")) {
            store.flush();
        }
        try (RocksRowStore store = open("boot")) {
            Files.createDirectory(rows.resolve("buffer-" + (ROWS + 2)));
            put(store, key(8), FRAME_BYTES);
            warned.await();
            store.flush();
            put(store, key(9), FRAME_BYTES);
        } finally {
            logger.detachAppender(warnings);
        }
        try (RocksRowStore store = open("boot")) {
            assertNotNull(store.get(Family.SYSTEM, key(8), ReadMode.DISK));
            assertNotNull(store.get(Family.SYSTEM, key(9), ReadMode.DISK));
        }
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> files = Files.list(rows)) {
            return files.filter(file -> file.getFileName().toString().startsWith("buffer-"))
                    .toList();
        }
    }
}
