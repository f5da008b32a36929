package io.cairn.engine.rows.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.rocks.RawDatabase;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;

/** Adds up the pauses that a verification requests. */
final class InputVerifierTest {
    private static final long BYTES_PER_SECOND = 40_000_000;

    @Test
    void readsEachFileOnceAtTheGivenRate(@TempDir Path directory) throws RocksDBException, IOException {
        try (RawDatabase raw = new RawDatabase(directory, RocksOptions.small())) {
            RocksDatabase database = raw.database;
            raw.ingest(Family.ROWS, IntStream.range(0, 20), 100_000);
            LongAdder nanos = new LongAdder();
            InputVerifier verifier =
                    new InputVerifier(directory, database.corruption(), () -> BYTES_PER_SECOND, nanos::add);
            for (int i = 0; i < 2; i++) {
                assertTrue(verifier.areIntact(database.files(), () -> false));
                assertEquals(1e9 * 2e6 / BYTES_PER_SECOND, nanos.doubleValue(), 1e6);
            }
        }
    }
}
