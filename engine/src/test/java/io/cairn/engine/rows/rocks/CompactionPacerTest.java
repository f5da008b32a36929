package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;
import org.rocksdb.TickerType;

/** Tests the compaction debt, and the rates that follow from it, on a database whose compactions are paused. */
class CompactionPacerTest {
    private static final int MB = 1 << 20;

    @TempDir
    Path directory;

    private RocksDatabase database;
    private RocksWriter writer;
    private SstIngester ingester;

    @BeforeEach
    void open() throws RocksDBException {
        RocksOptions small = RocksOptions.small();
        RocksOptions options = new RocksOptions(
                small.blockCacheBytes(),
                0,
                MB,
                small.backgroundJobs(),
                0,
                small.blockBytes(),
                small.compression(),
                small.directReads(),
                small.maxOpenFiles(),
                "max_bytes_for_level_base=" + 4 * MB,
                "");
        database = RocksDatabase.open(directory, options);
        writer = new RocksWriter(database, directory);
        ingester = new SstIngester(database, writer, directory);
        database.db().pauseBackgroundWork();
    }

    @AfterEach
    void close() {
        writer.close();
    }

    /** Ingests a file of incompressible rows. All such files overlap. */
    private void ingest(int bytes) throws RocksDBException, IOException {
        byte[] row = new byte[1024];
        Random random = new Random(bytes);
        try (SstFile file = new SstFile(
                database.tuning(), Family.ROWS, RocksTuning.Placement.ABOVE_OTHER_FILES, ingester.nextFile())) {
            for (int i = 0; i < bytes / row.length; i++) {
                random.nextBytes(row);
                file.put(ByteBuffer.allocate(Integer.BYTES).putInt(i).array(), row);
            }
            file.finish();
            ingester.ingest(Family.ROWS, file.path());
        }
    }

    @Test
    void eachLevel0FileSlowsWritersALittleMore() throws RocksDBException, IOException {
        CompactionPacer pacer = new CompactionPacer(database);
        long before = 0;
        while (database.level0Files(Family.ROWS) < 60) {
            ingest(1024);
            long rate = pacer.update(0);
            assertEquals(database.level0Files(Family.ROWS) < 20, rate == 0, "limit " + rate);
            assertTrue(before == 0 || (rate < before && rate > 0.85 * before), before + " became " + rate);
            before = rate;
        }
        assertTrue(before < 2 * MB, "limit " + before);

        database.db().continueBackgroundWork();
        new RocksCompactions(database).compact(Family.ROWS);
        assertEquals(0, pacer.update(0));
    }

    @Test
    void overwritesAreDebtButNewRowsAreNot() throws RocksDBException, IOException {
        CompactionDebt overwriting = new CompactionDebt(database, MB);
        CompactionDebt inserting = new CompactionDebt(database, MB);
        ingest(24 * MB);
        assertEquals(0, overwriting.measure());
        for (int i = 0; i < 6; i++) {
            ingest(4 * MB);
            overwriting.flushed(Family.ROWS, 4 * MB, 1);
            inserting.flushed(Family.ROWS, 4 * MB, 0);
        }
        assertTrue(overwriting.measure() > 1, "twice the live data is debt " + overwriting.measure());
        assertEquals(0, inserting.measure(), 0.01);
        assertEquals(0, new CompactionDebt(database, MB).measure(), 0.01, "a restart must not throttle writers");
    }

    @Test
    void compactionYieldsOnlyWhileClientsRead() {
        CompactionPacer pacer = new CompactionPacer(database);
        pacer.update(0);
        assertEquals(CompactionPacer.UNLIMITED_BYTES_PER_SECOND, compactionRate());
        for (int i = 0; i < 1000; i++) {
            database.get(Family.ROWS, new byte[1], ReadMode.DISK);
        }
        pacer.update(0);
        assertEquals(CompactionPacer.YIELDING_BYTES_PER_SECOND, compactionRate());
        pacer.lift();
        assertEquals(CompactionPacer.UNLIMITED_BYTES_PER_SECOND, compactionRate());
    }

    @Test
    void compactionDoesNotYieldToExpiry() {
        CompactionPacer pacer = new CompactionPacer(database);
        for (int i = 0; i < 1000; i++) {
            DiskReads.inBackground(() -> database.get(Family.ROWS, new byte[1], ReadMode.DISK));
        }
        pacer.update(0);
        assertEquals(CompactionPacer.UNLIMITED_BYTES_PER_SECOND, compactionRate());
    }

    @Test
    void compactionAlsoYieldsToLookupsInBatches() {
        CompactionPacer pacer = new CompactionPacer(database);
        database.prefetchAll(Family.ROWS, Collections.nCopies(1000, new byte[1]));
        pacer.update(0);
        assertEquals(CompactionPacer.YIELDING_BYTES_PER_SECOND, compactionRate());
    }

    @Test
    void theCpuLimitFollowsTheCostOfAByteAndEndsBeforeWritersAreThrottled() {
        CompactionCpuLimit limit = new CompactionCpuLimit(2);
        assertEquals(Long.MAX_VALUE, limit.bytesPerSecond(0), "the cost is not known yet");
        limit.measure(1_000_000, 200 * MB);
        assertEquals(40 * MB, limit.bytesPerSecond(0));
        limit.measure(2_000_000, 220 * MB);
        assertEquals(4 * MB, limit.bytesPerSecond(0));
        assertTrue(limit.bytesPerSecond(CompactionPacer.THROTTLED_DEBT / 2) > 12 * MB);
        assertEquals(Long.MAX_VALUE, limit.bytesPerSecond(CompactionPacer.THROTTLED_DEBT));
        limit.measure(3_000_000, 220 * MB);
        assertEquals(CompactionCpuLimit.MIN_BYTES_PER_SECOND, limit.bytesPerSecond(0));
    }

    @Test
    void theDebtOfABurstIsRepaidWithinTheCpuLimit() throws RocksDBException, IOException {
        CompactionPacer pacer = new CompactionPacer(database);
        CompactionCpuLimit expected = measuredCpuLimit();
        while (database.level0Files(Family.ROWS) < 40) {
            ingest(1024);
        }
        database.prefetchAll(Family.ROWS, Collections.nCopies(100_000, new byte[1]));

        pacer.update(12 * MB);
        assertTrue(pacer.throttlesWriters());
        assertEquals(CompactionPacer.UNLIMITED_BYTES_PER_SECOND, compactionRate());

        Await.await("the average rate of writers to fall", () -> {
            database.prefetchAll(Family.ROWS, Collections.nCopies(1000, new byte[1]));
            pacer.update(12 * MB);
            return !pacer.throttlesWriters();
        });
        assertEquals(0, pacer.update(12 * MB), "a long value does not delay the remaining writers");
        assertTrue(pacer.debt() > 0.5, "debt " + pacer.debt());
        assertTrue(compactionRate() <= expected.bytesPerSecond(0.1), "rate " + compactionRate());
    }

    /** Compacts until the cost of a byte is known, and returns the limit that follows from it. */
    private CompactionCpuLimit measuredCpuLimit() throws RocksDBException, IOException {
        CompactionCpuLimit limit = new CompactionCpuLimit(Runtime.getRuntime().availableProcessors());
        database.db().continueBackgroundWork();
        while (limit.bytesPerSecond(0) == Long.MAX_VALUE) {
            ingest(8 * MB);
            new RocksCompactions(database).compact(Family.ROWS);
            limit.measure(
                    database.tuning().statistics().getTickerCount(TickerType.COMPACTION_CPU_TOTAL_TIME),
                    Objects.requireNonNull(database.tuning().compactionLimiter())
                            .getTotalBytesThrough());
        }
        database.db().pauseBackgroundWork();
        return limit;
    }

    @Test
    void inputsAreVerifiedAtTheRateOfCompactionUnlessThatOnlyLimitsCpuTime() {
        CompactionPacer pacer = new CompactionPacer(database);
        for (long megabytes : new long[] {1, 40}) {
            Objects.requireNonNull(database.tuning().compactionLimiter()).setBytesPerSecond(megabytes * MB);
            assertEquals(Math.max(24, megabytes) * MB, pacer.verifiedBytesPerSecond());
        }
    }

    private long compactionRate() {
        return Objects.requireNonNull(database.tuning().compactionLimiter()).getBytesPerSecond();
    }

    @Test
    void compactionStopsYieldingBeforeWritersAreThrottled() {
        assertTrue(CompactionPacer.compactionRate(0, MB) <= 32 * MB);
        assertTrue(CompactionPacer.compactionRate(CompactionPacer.THROTTLED_DEBT, 10 * MB) >= 400 * MB);
        assertTrue(CompactionPacer.compactionRate(0.6, MB / 10.0) >= 400 * MB);
        assertTrue(CompactionPacer.writeRate(1000, 8 * MB) > 0, "writers never stop completely");
    }
}
