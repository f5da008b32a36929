package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;

/** Adds up the pauses that a verification requests. */
final class InputVerifierTest {
    private static final long BYTES_PER_SECOND = 40_000_000;

    @Test
    void readsEachFileOnceAtTheRateOfCompaction(@TempDir Path directory) throws RocksDBException {
        RocksDatabase database = RocksDatabase.open(directory, RocksOptions.small());
        try (RocksWriter writer = new RocksWriter(database, directory)) {
            byte[] value = new byte[2_000_000];
            new Random(1).nextBytes(value);
            database.db().put(database.handle(Family.ROWS), new byte[1], value);
            writer.flush();
            Objects.requireNonNull(database.tuning().compactionLimiter()).setBytesPerSecond(BYTES_PER_SECOND);
            LongAdder nanos = new LongAdder();
            InputVerifier verifier =
                    new InputVerifier(database, writer::isIntact, writer::isClosing, directory, nanos::add);
            for (int i = 0; i < 2; i++) {
                assertTrue(verifier.areIntact(database.files(), () -> false));
                assertEquals(1e9 * value.length / BYTES_PER_SECOND, nanos.doubleValue(), 1e6);
            }
        }
    }
}
