package io.cairn.engine.rows.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ManualCompaction;
import io.cairn.engine.rows.ManualCompaction.Result;
import io.cairn.engine.rows.Phase;
import io.cairn.engine.rows.Priorities;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDBException;

/** Tests the estimates of garbage, and the compactions that they and operators cause, on a simulated clock. */
final class BackgroundCompactorTest {
    private static final int MB = 1 << 20;
    private static final int ROW_BYTES = 10_000;
    private static final int FILE_ROWS = 100;
    private static final int DELETED = -1;

    @TempDir
    Path directory;

    private final SplittableRandom random = new SplittableRandom(1);
    private RocksRowStore store;
    private long nowMillis;
    private long spareBytes = Long.MAX_VALUE;
    private LongSupplier usedBytes = () -> 0; // of the spare bytes

    private void open() {
        open("rows", MB / 2, 0, "disable_auto_compactions=true");
    }

    private void open(String name, long memtableBytes, long bytesPerSecond, String familyOptions) {
        RocksOptions small = RocksOptions.small();
        store = RocksRowStore.open(
                directory.resolve(name),
                new RocksOptions(
                        small.blockCacheBytes(),
                        0,
                        memtableBytes,
                        small.backgroundJobs(),
                        bytesPerSecond,
                        small.blockBytes(),
                        small.compression(),
                        small.directReads(),
                        small.maxOpenFiles(),
                        familyOptions,
                        ""));
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void write(Family family, IntStream numbers, int bytes) {
        RowBatch batch = store.newBatch();
        numbers.forEach(number -> {
            byte[] key = ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
            if (bytes == DELETED) {
                batch.delete(family, key);
            } else {
                byte[] value = new byte[bytes];
                random.nextBytes(value);
                batch.put(family, key, value);
            }
        });
        store.write(batch);
    }

    private void flush(IntStream numbers, int bytes) {
        write(Family.ROWS, numbers, bytes);
        store.flush();
    }

    /** Writes files of one megabyte, and deletes the first rows of each. */
    private void writeFiles(int files, int deletedRows) {
        for (int first = 0; first < files * FILE_ROWS; first += FILE_ROWS) {
            flush(IntStream.range(first, first + FILE_ROWS), ROW_BYTES);
            flush(IntStream.range(first, first + deletedRows), DELETED);
        }
    }

    private void idle(int seconds) {
        for (int i = 0; i < seconds; i++) {
            nowMillis += 1000;
            store.compactions().adjustOptions(Long.MAX_VALUE, 0);
            store.compactions().runBackground(nowMillis, () -> spareBytes - usedBytes.getAsLong());
        }
    }

    private void busy(int seconds) {
        for (int i = 0; i < seconds; i++) {
            write(Family.SCORES, IntStream.range(0, 100).map(any -> 0), 1000);
            idle(1);
        }
    }

    private long stat(String name) {
        return store.stats().get(name);
    }

    private ManualCompaction.Status status() {
        return store.compactions().manual().status();
    }

    @Test
    void onlyAManualCompactionRunsWhileUpkeepIsDeferred() {
        open();
        writeFiles(8, FILE_ROWS / 2);
        long bytes = store.fileBytes();
        store.obey(() -> new Priorities(Phase.CATCHING_UP, true, true, false));
        idle(30);
        assertEquals(bytes, store.fileBytes());

        store.compactions().manual().start();
        idle(30);
        assertFalse(status().isInProgress());
        assertTrue(store.fileBytes() < 0.6 * bytes);
    }

    // ---- garbage

    /** Each large row lies between two hundred small ones. */
    @ParameterizedTest
    @CsvSource({"60000,-1", "60000,10", "300000,-1", "300000,10", "1000000,270000"})
    void estimatesGarbageByItsBytesAndReclaimsItUnderWritesAfterARestart(int oldBytes, int newBytes) {
        open("rows", 32 * MB, 0, "");
        int large = 6_000_000 / oldBytes;
        write(Family.ROWS, IntStream.range(0, 200 * large), 20);
        flush(IntStream.range(0, large).map(i -> 200 * i), oldBytes);
        long liveBytes = store.fileBytes() - (long) large * (oldBytes - newBytes);
        flush(IntStream.range(0, large).map(i -> 200 * i), newBytes);
        store.close();
        open("rows", 32 * MB, 0, "");
        spareBytes = 0;
        busy(12);
        assertEquals(6e6, (double) stat("reclaimable_bytes"), 0.9e6);
        spareBytes = Long.MAX_VALUE;
        busy(12);
        assertEquals((double) liveBytes, (double) store.fileBytes(), 0.3e6);
        assertEquals(0, stat("reclaimable_bytes"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void estimatesDeletionsThatHaveTheSamePositionsInEachBlock(int first) {
        open();
        flush(IntStream.range(0, 4000), 1000);
        flush(IntStream.range(0, 2000).map(i -> first + 2 * i), DELETED);
        spareBytes = 0;
        idle(6);
        assertEquals(2e6, (double) stat("reclaimable_bytes"), 1e6);
    }

    @Test
    void doesNotMistakeManySmallDeletionsForMuchGarbage() {
        open("rows", 32 * MB, 0, "");
        write(Family.ROWS, IntStream.range(0, 10_000), 1);
        flush(IntStream.range(10_000, 10_200), 60_000);
        flush(IntStream.range(0, 10_000), DELETED);
        idle(300);
        assertEquals(0, stat("compaction_written_bytes"));
    }

    @Test
    void compactsOnlyTheRangeThatHasGarbageAndThenReadsNothing() {
        open();
        for (int first = 0; first < 2400; first += 300) {
            flush(IntStream.range(first, first + 300), ROW_BYTES);
        }
        write(Family.ROWS, IntStream.range(900, 1100), DELETED);
        busy(30);
        assertEquals(22e6, (double) store.fileBytes(), 0.3e6);
        assertEquals(1e6, (double) stat("compaction_written_bytes"), 0.1e6);
        long blocks = stat("block_cache_hits") + stat("block_cache_misses");
        idle(300);
        assertEquals(blocks, stat("block_cache_hits") + stat("block_cache_misses"));
    }

    @Test
    void reclaimsOverwritesOfEqualSizeOnceTheyHaveEnded() {
        open();
        flush(IntStream.range(0, 400), ROW_BYTES);
        flush(IntStream.range(0, 400), ROW_BYTES);
        busy(100);
        assertEquals(4e6, (double) stat("reclaimable_bytes"), 0.2e6);
        busy(40);
        assertEquals(4e6, (double) store.fileBytes(), 0.2e6);
    }

    @Test
    void overwritesOfEqualSizeWriteAtMostATenthMore() throws RocksDBException {
        assertAtMostATenthMore(5000, 1000, false);
    }

    @Test
    @Tag("full")
    void overwritesThatRenewATtlWriteAtMostATenthMore() throws RocksDBException {
        assertAtMostATenthMore(100_000, 50, true);
    }

    private void assertAtMostATenthMore(int rows, int rowBytes, boolean renewsTtl) throws RocksDBException {
        long without = bytesWrittenByOverwrites(rows, rowBytes, renewsTtl, false);
        store.close();
        long with = bytesWrittenByOverwrites(rows, rowBytes, renewsTtl, true);
        System.out.println("overwrites wrote " + with + " bytes with the rule, and " + without + " without it");
        assertTrue(with <= 1.1 * without, with + " bytes instead of " + without);
    }

    private long bytesWrittenByOverwrites(int rows, int rowBytes, boolean renewsTtl, boolean reclaims)
            throws RocksDBException {
        open("rows-" + reclaims, 32 * MB, 0, "");
        int[] deadlines = IntStream.range(0, renewsTtl ? rows : 0).toArray();
        write(Family.EXPIRES, IntStream.of(deadlines), 0);
        flush(IntStream.range(0, rows), rowBytes);
        SplittableRandom keys = new SplittableRandom(2);
        for (int second = 1; second <= 300; second++) {
            int[] updated = keys.ints(rows / 50, 0, rows).distinct().toArray();
            write(Family.ROWS, IntStream.of(updated), rowBytes);
            if (renewsTtl) {
                write(Family.EXPIRES, IntStream.of(updated).map(key -> deadlines[key]), DELETED);
                for (int key : updated) {
                    deadlines[key] = second * rows + key;
                }
                write(Family.EXPIRES, IntStream.of(updated).map(key -> deadlines[key]), 0);
            }
            if (second % 10 == 0) {
                store.flush();
            }
            while (store.db().getAggregatedLongProperty("rocksdb.compaction-pending") + stat("running_compactions")
                    > 0) {
                LockSupport.parkNanos(1_000_000);
            }
            idle(reclaims ? 1 : 0);
        }
        return stat("flush_written_bytes") + stat("compaction_written_bytes");
    }

    @ParameterizedTest
    @CsvSource({"false,false", "false,true", "true,false", "true,true"})
    void isPacedOnlyUnderWrites(boolean isManual, boolean isBusy) {
        open();
        for (int first = 0; first < 3000; first += 500) {
            flush(IntStream.range(first, first + 500), ROW_BYTES);
            flush(IntStream.range(first, first + 450), DELETED);
        }
        Runnable second = isBusy ? () -> busy(1) : () -> idle(1);
        IntStream.range(0, 5).forEach(any -> second.run());
        if (isManual) {
            store.compactions().manual().start();
        }
        second.run();
        assertEquals(isBusy ? 12e6 : 3e6, (double) store.fileBytes(), 0.5e6);
        assertEquals(isManual && isBusy, status().isInProgress());
        assertEquals(!isManual ? 0 : isBusy ? 66 : 100, status().percent(), 1);
        second.run();
        assertEquals(3e6, (double) store.fileBytes(), 0.5e6);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void leavesSpaceForWritesWhileACheckpointKeepsTheReplacedFiles(boolean isManual) {
        open();
        writeFiles(15, isManual ? 5 : 50);
        Path rows = directory.resolve("rows");
        Path checkpoint = directory.resolve("checkpoint");
        store.link(checkpoint);
        spareBytes = isManual ? 14_000_000 : 10_000_000;
        usedBytes = () -> store.files().stream()
                .filter(name -> !Files.exists(checkpoint.resolve(name)))
                .mapToLong(name -> rows.resolve(name).toFile().length())
                .sum();
        if (isManual) {
            assertEquals(Result.NO_SPACE, compactManually());
        }
        idle(100);
        long used = usedBytes.getAsLong();
        assertTrue(used > MB && spareBytes - used > 5e6, used + " bytes");
    }

    @Test
    void defersASmallPassIfScatteredWritesMadeTheLastOneRewriteAllFiles() {
        open("rows", MB / 2, 0, "disable_auto_compactions=true;target_file_size_base=3000000");
        for (int first = 0; first < 2400; first += 300) {
            flush(IntStream.range(first, first + 300), ROW_BYTES);
        }
        write(Family.ROWS, IntStream.of(0, 2399), ROW_BYTES);
        write(Family.ROWS, IntStream.range(900, 1100), DELETED);
        busy(30);
        long written = stat("compaction_written_bytes");
        assertEquals(22e6, (double) written, 0.3e6);
        write(Family.ROWS, IntStream.of(0, 2399), ROW_BYTES);
        write(Family.ROWS, IntStream.range(1500, 1800), DELETED);
        busy(120);
        assertEquals(written, stat("compaction_written_bytes"));
        busy(80);
        assertEquals(19e6, (double) store.fileBytes(), 0.3e6);
    }

    @Test
    void backsOffWhileARangeDoesNotFit() {
        open();
        flush(IntStream.range(0, 600), ROW_BYTES);
        flush(IntStream.range(0, 600), ROW_BYTES);
        flush(IntStream.range(600, 700), ROW_BYTES);
        spareBytes = 10 * MB;
        for (int second = 0; second < 100; second++) {
            write(Family.ROWS, IntStream.of(650), ROW_BYTES);
            idle(1);
        }
        assertEquals(4e6, (double) stat("compaction_written_bytes"), 0.3e6, "four passes rewrite the small file");
        spareBytes = Long.MAX_VALUE;
        idle(100);
        assertEquals(7e6, (double) store.fileBytes(), 0.3e6);
    }

    // ---- manual compactions

    @Test
    void aManualCompactionNeedsSpaceForOnlyOneRange() {
        open();
        writeFiles(15, 5);
        spareBytes = MB;
        assertEquals(Result.NO_SPACE, compactManually());
        spareBytes = 5 * MB;
        assertEquals(Result.OK, compactManually());
        assertEquals(14.25e6, (double) store.fileBytes(), 0.2e6);
        List<String> files = store.files();
        assertEquals(Result.OK, compactManually());
        assertEquals(files, store.files());
    }

    @Test
    void aFileThatSpansAllKeysDoesNotMakeARangeNeedSpaceForAllFiles() {
        open(
                "rows",
                MB / 2,
                0,
                "disable_auto_compactions=true;max_bytes_for_level_base=4000000;max_compaction_bytes=3000000");
        writeFiles(20, 0);
        store.compactions().compactUrgently();
        flush(IntStream.range(0, FILE_ROWS).map(i -> 20 * i), DELETED);
        spareBytes = 15 * MB;
        assertEquals(Result.OK, compactManually());
        assertEquals(19e6, (double) store.fileBytes(), 0.2e6);
    }

    private Result compactManually() {
        assertTrue(store.compactions().manual().start());
        idle(2); // a store counts as busy after its start, so 16 MB take a second
        assertFalse(status().isInProgress());
        return status().result();
    }

    @Test
    void aManualCompactionCollectsBlobs() {
        open();
        flush(IntStream.range(0, 10), 300_000);
        write(Family.ROWS, IntStream.of(5), DELETED);
        assertEquals(Result.OK, compactManually());
        assertEquals(2.7e6, (double) store.fileBytes(), 0.1e6);
    }

    @ParameterizedTest
    @ValueSource(ints = {ROW_BYTES, 300_000})
    void aManualCompactionReportsACorruptFileAndStopsNoWrites(int rowBytes) throws IOException {
        open();
        flush(IntStream.range(0, 3_000_000 / rowBytes), rowBytes);
        flush(IntStream.of(5), DELETED);
        String name = corruptTheLargeFile();
        assertEquals(Result.ERR, compactManually());
        assertEquals(Set.of(name), store.corruption().files().keySet());
        flush(IntStream.of(1000), 10);
        assertNull(store.failure());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCompactionThatFreesSpaceReportsACorruptFileAndStopsNoWrites(boolean isUrgent) throws IOException {
        open();
        flush(IntStream.range(0, 300), ROW_BYTES);
        flush(IntStream.of(5), DELETED);
        String name = corruptTheLargeFile();
        if (isUrgent) {
            store.compactions().compactUrgently();
        } else {
            store.compactions().purge(Family.ROWS, new byte[] {0, 0, 0, 5}, new byte[] {0, 0, 0, 6}, Long.MAX_VALUE);
        }
        assertEquals(Set.of(name), store.corruption().files().keySet());
        assertEquals(0, stat("background_errors"));
        flush(IntStream.of(1000), 10);
        assertNull(store.failure());
    }

    private String corruptTheLargeFile() throws IOException {
        Path rows = directory.resolve("rows");
        String name = store.files().stream()
                .filter(file -> rows.resolve(file).toFile().length() > MB)
                .findAny()
                .orElseThrow();
        try (RandomAccessFile out = new RandomAccessFile(rows.resolve(name).toFile(), "rw")) {
            out.seek(MB);
            out.write(new byte[16]);
        }
        return name;
    }

    @Test
    void verifiesTheInputsThatAFlushAddsAfterTheListing() throws IOException, RocksDBException {
        open();
        writeFiles(3, 5);
        flush(IntStream.range(300, 600), ROW_BYTES);
        String name = corruptTheLargeFile();
        store.db().compactRange(); // SYSTEM, so that the first range with work is one of ROWS
        AtomicInteger calls = new AtomicInteger();
        usedBytes = () -> {
            if (calls.incrementAndGet() == 2) { // the first call begins the pass, and the second admits a range
                flush(IntStream.of(10, 599), DELETED);
            }
            return 0;
        };
        assertEquals(Result.ERR, compactManually());
        assertEquals(Set.of(name), store.corruption().files().keySet());
        flush(IntStream.of(1000), 10);
        assertNull(store.failure());
    }

    @Test
    void relocatesNoBlobsWhileABlobFileIsKnownToBeCorrupt() throws IOException {
        open();
        flush(IntStream.range(0, 10), 300_000);
        corruptTheLargeFile();
        flush(IntStream.range(5, 10), DELETED);
        assertEquals(Result.ERR, compactManually());
        flush(IntStream.of(0), DELETED);
        assertEquals(Result.ERR, compactManually());
        flush(IntStream.of(1), DELETED);
        store.compactions().compactUrgently();
        flush(IntStream.of(1000), 10);
        assertNull(store.failure());
    }

    @Test
    void oneDeadBlobDoesNotMakeAManualCompactionRewriteAllFiles() {
        open("rows", MB / 2, 0, "disable_auto_compactions=true;min_blob_size=20000");
        writeFiles(9, 0);
        flush(IntStream.range(1000, 1010), 30_000);
        flush(IntStream.of(1005), DELETED);
        assertEquals(Result.OK, compactManually());
        assertTrue(stat("compaction_written_bytes") < 4e6);
    }

    /** At this rate the range would take more than a minute. */
    private FutureTask<?> startSlowCompaction() throws Exception {
        open();
        flush(IntStream.range(0, 2000), ROW_BYTES);
        flush(IntStream.range(0, 100), DELETED);
        store.close();
        open("rows", MB, 256 << 10, "disable_auto_compactions=true");
        List<String> files = store.files();
        store.compactions().manual().start();
        FutureTask<?> round = new FutureTask<>(() -> idle(1), null);
        new Thread(round).start();
        Await.await(
                "the compaction of the rows",
                () -> !store.files().equals(files)
                        && store.db().getLiveFilesMetaData().stream()
                                .anyMatch(file -> file.size() > MB && file.beingCompacted()));
        return round;
    }

    @Test
    void closingStopsTheRangeInProgress() throws Exception {
        FutureTask<?> round = startSlowCompaction();
        store.close();
        try {
            round.get();
        } catch (ExecutionException e) { // the round may also end before the database is closed
            assertTrue(String.valueOf(e.getCause()).endsWith("row store is closed"), e::toString);
        }
        open();
        assertTrue(store.fileBytes() > 20e6);
        assertEquals(Result.OK, compactManually());
        assertEquals(19e6, (double) store.fileBytes(), 0.2e6);
    }

    @Test
    void cancellingStopsTheRangeInProgress() throws Exception {
        FutureTask<?> round = startSlowCompaction();
        assertTrue(store.compactions().manual().cancel());
        round.get();
        assertEquals(Result.CANCELLED, status().result());
        assertTrue(store.fileBytes() > 20e6);
        flush(IntStream.of(1), 10);
        assertNull(store.failure());
    }
}
