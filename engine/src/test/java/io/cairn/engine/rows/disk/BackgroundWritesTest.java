package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.engine.budget.MachineMemory;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.io.File;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/** Counts the bytes that flushes and compactions write, and the bytes that they leave on disk. */
class BackgroundWritesTest {
    private static final int MB = 1 << 20;
    private static final int BLOB_BYTES = 256 << 10;

    @TempDir
    Path directory;

    private RocksRowStore store;
    private long nowMillis;
    private long memtableBytes = 16 * MB;
    private LongSupplier spareBytes = () -> Long.MAX_VALUE;

    private void open(long bytesPerSecond, String familyOptions) {
        RocksOptions small = RocksOptions.small();
        RocksOptions options = new RocksOptions(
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
                "");
        store = RocksRowStore.open(directory.resolve("rows"), options);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static byte[] value(int number, int bytes) {
        byte[] value = new byte[bytes];
        new Random(number).nextBytes(value);
        return value;
    }

    private void put(int from, int to, int bytes) {
        RowBatch batch = store.newBatch();
        IntStream.range(from, to).forEach(i -> batch.put(Family.ROWS, key(i), value(i, bytes)));
        store.write(batch);
    }

    private void delete(int to, IntPredicate which) {
        RowBatch batch = store.newBatch();
        IntStream.range(0, to).filter(which).forEach(i -> batch.delete(Family.ROWS, key(i)));
        store.write(batch);
    }

    private void idle(int seconds) {
        for (int i = 0; i < seconds; i++) {
            nowMillis += 1000;
            store.compactions().adjustOptions(Long.MAX_VALUE, 0);
            store.compactions().runBackground(nowMillis, spareBytes);
        }
    }

    private long property(String name) throws RocksDBException {
        return store.db().getAggregatedLongProperty("rocksdb." + name);
    }

    private long storedBytes() throws RocksDBException {
        return property("live-sst-files-size") + property("live-blob-file-size");
    }

    private long compactedBytes() {
        return store.stats().get("compaction_written_bytes");
    }

    private void awaitCompactions() throws RocksDBException {
        while (property("compaction-pending") > 0 || property("num-running-compactions") > 0) {
            LockSupport.parkNanos(1_000_000);
        }
    }

    /** Its files are tiny, but they wait as long as any others while a large compaction runs. */
    @Test
    void systemFilesStallWritesNoSoonerThanDataFiles() throws RocksDBException {
        open(0, "disable_auto_compactions=true;level0_slowdown_writes_trigger=64");
        int flushes = 4;
        for (int i = 0; i < flushes; i++) {
            put(0, 2000, 1000);
            store.flush();
        }
        long filesPerFlush = Long.parseLong(store.db().getProperty("rocksdb.num-files-at-level0")) / flushes;
        assertEquals(64, store.db().getOptions().level0SlowdownWritesTrigger() / filesPerFlush);
    }

    // ---- compression

    private String compressionOf(LiveFileMetaData file) {
        try (Options options = new Options();
                SstFileReader reader = new SstFileReader(options)) {
            reader.open(file.path() + file.fileName());
            return reader.getTableProperties().getCompressionName();
        } catch (RocksDBException e) {
            throw new AssertionError(e);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 300})
    void compressesAFlushedFileOnlyIfSomeOfItsRowsShrink(int zeroRows) throws RocksDBException {
        open(0, "");
        put(0, 3000, 1000);
        RowBatch batch = store.newBatch();
        IntStream.range(3000, 3000 + zeroRows).forEach(i -> batch.put(Family.ROWS, key(i), new byte[1000]));
        store.write(batch);
        store.flush();
        assertTrue(storedBytes() < 3_100_000, storedBytes() + " bytes");
        String tables = store.db().getLiveFilesMetaData().stream()
                .filter(file -> file.size() > MB)
                .map(this::compressionOf)
                .toList()
                .toString();
        assertEquals(zeroRows > 0 ? "[LZ4]" : "[NoCompression]", tables);
    }

    // ---- an idle store

    @Test
    void reclaimsDeletedRowsWhenIdleAndThenStops() throws RocksDBException {
        open(0, "");
        put(0, 1000, 10_000);
        store.flush();
        delete(1000, i -> i % 4 == 0);
        idle(11);
        assertTrue(storedBytes() < 8_000_000, storedBytes() + " bytes");
        assertArrayEquals(value(1, 10_000), store.get(Family.ROWS, key(1), ReadMode.DISK));

        long compacted = compactedBytes();
        idle(1000);
        assertEquals(compacted, compactedBytes());
    }

    @Test
    void reclaimsDeletionsFromBeforeARestart() throws RocksDBException {
        open(0, "");
        put(0, 1000, 10_000);
        store.flush();
        delete(1000, i -> true);
        store.flush();
        store.close();
        open(0, "");
        idle(11);
        assertTrue(storedBytes() < 100_000, storedBytes() + " bytes");
    }

    @Test
    void reclaimsDroppedRanges() throws RocksDBException {
        open(0, "");
        put(0, 4000, 1000);
        store.flush();
        store.drop(List.of(new RowRange(Family.ROWS, key(0), key(4000))));
        idle(20);
        assertTrue(storedBytes() < 100_000, storedBytes() + " bytes");
    }

    @Test
    void reclaimsAFewLargeRowsAmongManySmallOnes() throws RocksDBException {
        open(0, "");
        put(0, 100, 60_000);
        put(100, 10_000, 100);
        store.flush();
        delete(100, i -> true);
        idle(30);
        assertTrue(storedBytes() < 2 * MB, storedBytes() + " bytes");
    }

    @Test
    void reclaimsLargeRowsThatSmallOnesHaveReplaced() throws RocksDBException {
        open(0, "");
        put(0, 1000, 10_000);
        store.flush();
        put(0, 1000, 10);
        store.flush();
        idle(11);
        assertTrue(storedBytes() < 100_000, storedBytes() + " bytes");
    }

    @Test
    void leavesLittleGarbageAlone() {
        open(0, "");
        put(0, 10_000, 1000);
        store.flush();
        delete(10, i -> true);
        idle(1000);
        assertEquals(0, compactedBytes());
    }

    @Test
    void stopsBetweenRangesWhenSpaceIsShort() throws RocksDBException {
        memtableBytes = MB / 4;
        open(0, "disable_auto_compactions=true");
        for (int i = 0; i < 600; i += 100) {
            put(i, i + 100, 10_000);
            store.flush();
        }
        for (int i = 0; i < 600; i += 100) {
            int from = i;
            delete(from + 100, each -> each >= from && each % 4 > 0);
            store.flush();
        }
        spareBytes = () -> compactedBytes() > 0 ? 0 : Long.MAX_VALUE; // is asked before each range
        idle(6);
        long sstBytes = property("live-sst-files-size");
        assertTrue(sstBytes > 3_000_000 && sstBytes < 5_500_000, sstBytes + " bytes");

        spareBytes = () -> Long.MAX_VALUE;
        idle(10);
        assertTrue(property("live-sst-files-size") < 1_700_000);
    }

    @Test
    void stopsCompactingOverwritesBetweenRangesWhenWritesResume() throws RocksDBException {
        memtableBytes = MB / 4;
        open(0, "disable_auto_compactions=true");
        for (int i = 0; i < 1200; i += 100) {
            put(i % 600, i % 600 + 100, 10_000);
            store.flush();
        }
        spareBytes = () -> { // is asked before each range
            if (compactedBytes() > 0) {
                put(1000, 1001, MB / 2);
            }
            return Long.MAX_VALUE;
        };
        idle(6);
        long sstBytes = property("live-sst-files-size");
        assertTrue(sstBytes > 9_000_000 && sstBytes < 11_500_000, sstBytes + " bytes");

        spareBytes = () -> Long.MAX_VALUE;
        idle(10);
        assertTrue(property("live-sst-files-size") < 6_200_000);
    }

    // ---- blob files

    @Test
    void doesNotRewriteLiveBlobs() throws RocksDBException {
        open(0, "level0_file_num_compaction_trigger=2");
        for (int i = 0; i < 12; i++) {
            put(0, 1, 10); // so that the files overlap
            put(i + 1, i + 2, BLOB_BYTES);
            store.flush();
            idle(1);
            awaitCompactions();
        }
        assertTrue(compactedBytes() > 0 && compactedBytes() < BLOB_BYTES, compactedBytes() + " bytes");
    }

    @Test
    void collectsBlobFilesThatAreHalfDead() throws RocksDBException {
        open(0, "");
        put(0, 40, BLOB_BYTES);
        store.flush();
        delete(40, i -> i % 2 == 0);
        idle(12);
        awaitCompactions();
        assertTrue(storedBytes() < 21 * BLOB_BYTES, storedBytes() + " bytes");
        assertArrayEquals(value(1, BLOB_BYTES), store.get(Family.ROWS, key(1), ReadMode.DISK));

        idle(1);
        long compacted = compactedBytes();
        delete(2, i -> true);
        idle(60);
        awaitCompactions();
        assertTrue(compactedBytes() - compacted < BLOB_BYTES, "collection has not ended");
    }

    /** An older live blob keeps RocksDB from deleting newer blob files unless it has counted their garbage. */
    @Test
    void reclaimsTheBlobsOfADroppedRange() throws RocksDBException {
        open(0, "");
        put(0, 1, BLOB_BYTES);
        store.compactions().compactUrgently();
        put(1, 40, BLOB_BYTES);
        store.compactions().compactUrgently();
        store.drop(List.of(new RowRange(Family.ROWS, key(1), key(40))));
        store.compactions().purge(Family.ROWS, key(1), key(40), 39 * BLOB_BYTES);
        assertTrue(storedBytes() < 2 * BLOB_BYTES, storedBytes() + " bytes");
        assertArrayEquals(value(0, BLOB_BYTES), store.get(Family.ROWS, key(0), ReadMode.DISK));
    }

    /** This is what runs on a nearly full disk. */
    @Test
    void aFullCompactionCollectsEveryDeadBlob() throws RocksDBException {
        open(0, "");
        put(0, 10, BLOB_BYTES);
        store.flush();
        delete(10, i -> i == 5);
        store.compactions().compactUrgently();
        assertTrue(storedBytes() < 10 * BLOB_BYTES, storedBytes() + " bytes");
    }

    // ---- flushes

    /** At this rate the flush would take minutes. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFlushWaitsForTheRateLimitUntilItIsUrgentOrTheStoreIsAboutToClose(boolean isUrgent)
            throws InterruptedException {
        open(32 << 10, "");
        put(0, 1000, 8000);
        Thread flush = new Thread(store::flush);
        flush.start();
        while (flush.getState() != Thread.State.TIMED_WAITING
                || Arrays.stream(flush.getStackTrace())
                        .noneMatch(frame -> frame.getClassName().endsWith("FlushPacer"))) {
            assertTrue(flush.isAlive(), "the flush did not wait");
            LockSupport.parkNanos(1_000_000);
        }
        if (isUrgent) {
            store.flushUrgently();
        } else {
            store.cancelCompactions();
        }
        flush.join();
        assertArrayEquals(value(1, 8000), store.persisted(Family.ROWS, key(1)));
    }

    @Test
    void aFlushReadsItsFileBackIntoThePageCache() {
        open(0, "");
        put(0, 1000, 2000);
        long before = bytesReadByThisThread();
        store.flush();
        assertTrue(bytesReadByThisThread() - before >= 2_000_000);
    }

    private static long bytesReadByThisThread() {
        String counts = MachineMemory.text(new File("/proc/thread-self/io"));
        assumeTrue(counts.startsWith("rchar: "), "the kernel does not count I/O per thread");
        return Long.parseLong(counts.substring("rchar: ".length(), counts.indexOf('\n')));
    }
}
