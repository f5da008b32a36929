package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.testing.peer.Await;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a shutdown leaves compactions unfinished. At their rate limit, each would take more than a minute. */
class RocksCompactionsTest {
    private static final int FILE_ROWS = 100_000;
    private static final int SLOW_BYTES_PER_SECOND = 256 << 10;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShutdownAbortsARewriteAndACompactionThatWaitsForAnAutomaticOne(boolean isRewrite, @TempDir Path directory)
            throws Exception {
        RocksOptions small = RocksOptions.small();
        RocksOptions options = new RocksOptions(
                small.blockCacheBytes(),
                0,
                small.writeBufferBytes(),
                small.backgroundJobs(),
                1L << 30,
                small.blockBytes(),
                small.compression(),
                small.directReads(),
                small.maxOpenFiles(),
                "disable_auto_compactions=true;level0_file_num_compaction_trigger=1;num_levels=2",
                "writable_file_max_buffer_size=65536");
        try (RawDatabase raw = new RawDatabase(directory, options)) {
            RocksDatabase database = raw.database;
            raw.ingest(Family.ROWS, IntStream.range(0, FILE_ROWS), 200);
            raw.ingest(Family.ROWS, IntStream.of(0, FILE_ROWS), 200);
            List<String> files = database.files();
            Objects.requireNonNull(database.tuning().limiter()).setBytesPerSecond(SLOW_BYTES_PER_SECOND);
            if (!isRewrite) {
                database.resumeCompactions();
                awaitCompaction(database);
            }
            RocksCompactions compactions = new RocksCompactions(database);
            FutureTask<?> call = new FutureTask<>(
                    isRewrite
                            ? () -> compactions.rewrite(Family.ROWS, files, 1, true)
                            : () -> compactions.compact(Family.ROWS),
                    null);
            Thread caller = new Thread(call);
            caller.start();
            awaitCompaction(database);
            Await.await(
                    "the call of RocksDB",
                    () -> Arrays.stream(caller.getStackTrace())
                            .anyMatch(frame -> frame.isNativeMethod()
                                    && frame.getMethodName().startsWith("compact")));

            compactions.cancelAll();
            call.get();

            assertTrue(database.files().containsAll(files));
            assertEquals(0, raw.property(Family.ROWS, "rocksdb.background-errors"));
            raw.ingest(Family.ROWS, IntStream.of(1), 200);
            if (!isRewrite) {
                awaitCompaction(database); // automatic compactions continue until the database is closed
            }
        }
    }

    private static void awaitCompaction(RocksDatabase database) throws Exception {
        Await.await(
                "a compaction", () -> database.listFiles(Family.ROWS).stream().anyMatch(LiveFile::isBeingCompacted));
    }
}
