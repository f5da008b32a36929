package io.cairn.engine.rows.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.rocks.BackgroundErrors;
import io.cairn.engine.rows.rocks.RawDatabase;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.MutableColumnFamilyOptions.MutableColumnFamilyOptionsBuilder;
import org.rocksdb.RocksDBException;

/** Tests a store of 160 memtables of 64 KiB, which has the proportions of 2 GB of values in 768 MB of memory. */
class LevelSizerTest {
    private static final int VALUE_BYTES = 1 << 10;
    private static final int FLUSH_ROWS = 64;
    private static final int FLUSH_BYTES = FLUSH_ROWS * VALUE_BYTES;
    private static final int DATA_FLUSHES = 160;
    private static final int ROWS = DATA_FLUSHES * FLUSH_ROWS;
    private static final long CONFIGURED_BYTES = 6 * FLUSH_BYTES;
    private static final long RAISED_BYTES = 32 * FLUSH_BYTES;
    private static final long PLENTY = Long.MAX_VALUE;

    @TempDir
    Path directory;

    private final Random random = new Random(1);
    private RocksOptions base = RocksOptions.small();
    private RocksDatabase database;
    private RawDatabase raw;
    private OptionTuner tuner;
    private LevelSizer sizer;
    private long nowNanos;

    private void open(String familyOptions) {
        RocksOptions options = RawDatabase.withFamilyOptions(
                base.withWriteBufferBytes(FLUSH_BYTES),
                "target_file_size_base=" + 4 * FLUSH_BYTES + ";" + familyOptions);
        raw = new RawDatabase(directory, options, CONFIGURED_BYTES);
        database = raw.database;
        sizer = new LevelSizer(database, () -> nowNanos);
        tuner = new OptionTuner(database, () -> PLENTY, sizer, new Level0Limits(database));
    }

    @AfterEach
    void close() {
        raw.close();
    }

    private void load() throws RocksDBException, IOException {
        for (int from = 0; from < ROWS; from += 4 * FLUSH_ROWS) {
            ingest(IntStream.range(from, from + 4 * FLUSH_ROWS));
        }
    }

    private void ingest(IntStream keys) throws RocksDBException, IOException {
        raw.ingest(Family.VALUES, keys, VALUE_BYTES);
    }

    private void flushOverwrites() throws RocksDBException, IOException {
        ingest(random.ints(0, ROWS).distinct().limit(FLUSH_ROWS));
        sizer.flushed(FLUSH_BYTES);
    }

    /** Writes as slowly as compaction needs, so that the counts do not depend on the speed of the machine. */
    private void awaitCompactions() {
        while (raw.property(Family.VALUES, "rocksdb.compaction-pending") > 0
                || raw.property(Family.VALUES, "rocksdb.num-running-compactions") > 0) {
            LockSupport.parkNanos(1_000_000);
        }
    }

    private long compactedBytes() {
        return raw.compactionWrittenBytes();
    }

    private MutableColumnFamilyOptionsBuilder actual() throws RocksDBException {
        return database.db().getOptions(database.handle(Family.VALUES));
    }

    private long baseBytesAfter(int flushes, int flushBytes, long spareBytes) throws RocksDBException {
        IntStream.range(0, flushes).forEach(i -> sizer.flushed(flushBytes));
        tuner.adjust(PLENTY, spareBytes);
        return actual().maxBytesForLevelBase();
    }

    @ParameterizedTest
    @CsvSource({"true, 4.5, 1.5", "false, 10, 1.3"})
    @Tag("full")
    void spareDiskSpaceHalvesWhatOverwritesCost(boolean hasSpace, double maxAmplification, double maxSpace)
            throws RocksDBException, IOException {
        open("");
        load();
        long warmedUp = 0;
        long maxBytes = 0;
        for (int flush = -DATA_FLUSHES / 2; flush < DATA_FLUSHES; flush++) {
            warmedUp = flush == 0 ? compactedBytes() : warmedUp;
            flushOverwrites();
            tuner.adjust(PLENTY, hasSpace ? PLENTY : 0);
            maxBytes = Math.max(maxBytes, database.fileBytes());
            awaitCompactions();
        }
        double amplification = (double) (compactedBytes() - warmedUp) / ROWS / VALUE_BYTES;
        double space = (double) maxBytes / ROWS / VALUE_BYTES;
        String counts = "compactions write " + amplification + " bytes per byte, and files take " + space;
        assertTrue(amplification > 2 && amplification < maxAmplification, counts);
        assertTrue(space < maxSpace, counts);
    }

    @Test
    void theBaseSizeIsLimitedByTheDataTheFlushesAndTheDisk() throws RocksDBException, IOException {
        open("");
        assertEquals(CONFIGURED_BYTES, baseBytesAfter(32, FLUSH_BYTES, PLENTY));
        load();
        assertEquals(RAISED_BYTES, baseBytesAfter(32, 4 * FLUSH_BYTES, PLENTY));
        assertEquals(RAISED_BYTES / 2, baseBytesAfter(100, FLUSH_BYTES / 2, PLENTY));
        assertEquals(RAISED_BYTES / 4, baseBytesAfter(0, 0, 2 * RAISED_BYTES));
        assertEquals(RAISED_BYTES / 4, baseBytesAfter(0, 0, 2 * RAISED_BYTES + FLUSH_BYTES), "a small change");
        assertEquals(CONFIGURED_BYTES, baseBytesAfter(0, 0, -1));
    }

    @Test
    void theConfiguredTargetsReturnWhenWritesEndAndCompactionHasCaughtUp() throws RocksDBException, IOException {
        open("");
        load();
        String configured = actual().build().toString();
        assertEquals(RAISED_BYTES, baseBytesAfter(32, FLUSH_BYTES, PLENTY));
        database.db().pauseBackgroundWork();
        while (!database.isCompactionDue(Family.VALUES)) {
            flushOverwrites();
        }
        nowNanos += TimeUnit.MINUTES.toNanos(4);
        IntStream.range(0, 32).forEach(second -> tuner.adjust(PLENTY, PLENTY));
        assertEquals(RAISED_BYTES, actual().maxBytesForLevelBase());

        database.db().continueBackgroundWork();
        for (int second = 0; second < 32; second++) {
            awaitCompactions();
            tuner.adjust(PLENTY, PLENTY);
        }
        assertEquals(configured, actual().build().toString());
    }

    @Test
    void aRaisedLevel0IsNeitherDebtNorARocksDbStall() throws RocksDBException, IOException {
        open("");
        load();
        long pendingLimit = actual().softPendingCompactionBytesLimit();
        baseBytesAfter(32, FLUSH_BYTES, PLENTY);
        database.db().pauseBackgroundWork();
        while (database.level0Files(Family.VALUES) < 70) {
            flushOverwrites();
            int files = database.level0Files(Family.VALUES);
            assertEquals(Math.max(0, files - 32) / 52.0, raw.debt(FLUSH_BYTES), 0.01, files + " files");
        }
        assertEquals(0, raw.property(Family.VALUES, "rocksdb.actual-delayed-write-rate"));
        assertTrue(actual().softPendingCompactionBytesLimit() > 5 * pendingLimit);
    }

    @Test
    void aRaisedLevel0MayHaveMoreFilesIfTheyAreCompressed() throws RocksDBException, IOException {
        open("compression_per_level=kLZ4Compression");
        load();
        assertEquals(RAISED_BYTES, baseBytesAfter(32, FLUSH_BYTES, PLENTY));
        assertEquals(48, database.targets(Family.VALUES).level0Files());
    }

    @Test
    void aRestartCausesNoCompaction() throws RocksDBException, IOException {
        open("");
        load();
        baseBytesAfter(32, FLUSH_BYTES, PLENTY);
        while (database.level0Files(Family.VALUES) < 20) {
            flushOverwrites();
        }
        close();
        open("");
        tuner.adjust(PLENTY, PLENTY);
        awaitCompactions();
        assertEquals(20, database.level0Files(Family.VALUES));
    }

    @Test
    void heldCompactionsCountAsDebtAndAreSizedOnceTheyResume() throws RocksDBException, IOException {
        Files.createFile(directory.resolve("HOLD-COMPACTIONS"));
        open("");
        BackgroundErrors errors = new BackgroundErrors(database, directory, base);
        load();
        database.db().pauseBackgroundWork();
        while (database.level0Files(Family.VALUES) < 38) {
            flushOverwrites();
        }
        assertEquals(0, raw.debt(FLUSH_BYTES), "recovery must not wait for compactions that are held");

        errors.inService();
        errors.check();
        assertEquals(0.5, raw.debt(FLUSH_BYTES), 0.01);
        assertTrue(database.isCompactionDue(Family.VALUES));
        assertEquals(RAISED_BYTES, baseBytesAfter(32, FLUSH_BYTES, PLENTY));
    }

    @Test
    void aStoreWithFewOpenFilesKeepsLevel0Small() throws RocksDBException, IOException {
        base = RawDatabase.forOpenFiles(64);
        open("");
        load();
        assertEquals(CONFIGURED_BYTES, baseBytesAfter(32, FLUSH_BYTES, PLENTY));
    }

    @Test
    void targetsThatTheOperatorHasSetAreLeftAlone() throws RocksDBException, IOException {
        open("level0_file_num_compaction_trigger=4");
        load();
        assertEquals(CONFIGURED_BYTES, baseBytesAfter(32, FLUSH_BYTES, PLENTY));
        close();
        open("level0_file_num_compaction_trigger=4");
        assertFalse(database.targets(Family.VALUES).isRaised());
        assertEquals(4, actual().level0FileNumCompactionTrigger());
    }
}
