package io.cairn.engine.rows.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.rocks.RawDatabase;
import io.cairn.engine.rows.rocks.RocksCompactions;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;

/** Tests the options that RocksDB has after an adjustment. */
class OptionTunerTest {
    private static final long MB = 1 << 20;
    private static final long PLENTY = Long.MAX_VALUE;
    private static final int THREADS = 4;
    private static final RocksOptions OPTIONS = RocksOptions.small().withFlushThreads(THREADS);

    @TempDir
    Path directory;

    @Test
    void theLimitsOfLevel0CountFlushes() throws RocksDBException, IOException {
        try (RawDatabase raw = new RawDatabase(directory, OPTIONS)) {
            RocksDatabase database = raw.database;
            Level0Limits limits = new Level0Limits(database);
            OptionTuner tuner = new OptionTuner(database, () -> PLENTY, new LevelSizer(database, () -> 0), limits);
            assertLimits(THREADS, database);
            database.db().pauseBackgroundWork();
            for (int i = 0; i < 22; i++) {
                raw.ingest(Family.META, IntStream.of(0), 1); // these files overlap, so nearly all go to level 0
                limits.flushed(Family.META, 1);
            }
            tuner.adjust(PLENTY, 0);
            assertLimits(2, database); // level 0 still has too many files for the lowest limits

            database.db().continueBackgroundWork();
            new RocksCompactions(database).compact(Family.META);
            tuner.adjust(PLENTY, 0);
            assertLimits(1, database);

            for (int i = 0; i < 12; i++) {
                limits.flushed(Family.META, OPTIONS.writeBufferBytes());
            }
            tuner.adjust(PLENTY, 0);
            assertLimits(THREADS, database);
        }
    }

    private static void assertLimits(int filesPerFlush, RocksDatabase database) throws RocksDBException {
        var actual = database.db().getOptions(database.handle(Family.META));
        assertEquals(12 * filesPerFlush, actual.level0FileNumCompactionTrigger());
        assertEquals(64 * filesPerFlush, actual.level0SlowdownWritesTrigger());
        assertEquals(96 * filesPerFlush, actual.level0StopWritesTrigger());
        assertEquals(12 * filesPerFlush, database.targets(Family.META).level0Files());
    }

    @Test
    void theFileSizeFollowsTheSizeOfTheColumnFamily() throws RocksDBException, IOException {
        for (long[] megabytes : new long[][] {{1, 64}, {100, 8}, {2500, 32}, {1_000_000, 64}}) {
            assertEquals(megabytes[1] * MB, OptionTuner.fileBytes(megabytes[0] * MB, 64 * MB));
        }
        try (RawDatabase raw = new RawDatabase(directory, OPTIONS)) {
            RocksDatabase database = raw.database;
            raw.ingest(Family.ROWS, IntStream.range(0, 700), 100_000);
            new OptionTuner(database, () -> PLENTY).adjust(PLENTY, 0);
            assertEquals(
                    8 * MB,
                    database.db().getOptions(database.handle(Family.ROWS)).targetFileSizeBase());
        }
    }

    @Test
    void aCompactionTakesAtMostAQuarterOfTheFreeSpace() throws RocksDBException {
        try (RawDatabase raw = new RawDatabase(directory, OPTIONS)) {
            RocksDatabase database = raw.database;
            OptionTuner tuner = new OptionTuner(database, () -> PLENTY);
            // The limit ignores a small rise and a full disk, and never exceeds the configured one.
            for (long[] megabytes : new long[][] {{300, 64}, {600, 64}, {0, 64}, {10, 16}, {1_000_000, 1600}}) {
                tuner.adjust(megabytes[0] * MB, 0);
                assertEquals(
                        megabytes[1] * MB,
                        database.db().getOptions(database.handle(Family.ROWS)).maxCompactionBytes());
            }
        }
    }
}
