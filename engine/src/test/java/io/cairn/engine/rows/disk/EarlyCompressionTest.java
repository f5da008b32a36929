package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.rocks.DirectReads;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code rocksdb-compression lz4-early}. */
class EarlyCompressionTest {
    private static final int KEYS = 1000;
    private static final int VALUE_BYTES = 1000;

    @ParameterizedTest
    @CsvSource({"lz4, 500, 1.05", "lz4-early, 500, 0.55", "lz4-early, 1000, 1.05"})
    void flushedOverwritesAreCompressedAndAnySettingReadsThem(
            String name, int randomBytes, double share, @TempDir Path directory) {
        RocksOptions options = new RocksOptions(
                8 << 20, 0, 4 << 20, 2, 0, 4096, RocksOptions.Compression.named(name), DirectReads.NO, 256, "", "");
        try (RocksRowStore store = RocksRowStore.open(directory, options)) {
            flush(store, 0);
            long before = store.fileBytes();
            flush(store, randomBytes);
            assertEquals(share, (double) (store.fileBytes() - before) / KEYS / VALUE_BYTES, 0.05);
        }
        try (RocksRowStore store = RocksRowStore.open(directory, RocksOptions.small())) {
            for (int i = 0; i < KEYS; i++) {
                assertArrayEquals(row(i, randomBytes), store.meta(RowHash.of(0, key(i)), 0, key(i), ReadMode.DISK));
            }
        }
    }

    private static void flush(RocksRowStore store, int randomBytes) {
        RowBatch batch = store.newBatch();
        for (int i = 0; i < KEYS; i++) {
            batch.putMeta(RowHash.of(0, key(i)), 0, key(i), row(i, randomBytes));
        }
        store.write(batch);
        store.flush();
    }

    private static byte[] key(int number) {
        return ByteText.bytes("k" + number);
    }

    private static byte[] row(int number, int randomBytes) {
        byte[] noise = new byte[randomBytes];
        new Random(number).nextBytes(noise);
        return MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, Arrays.copyOf(noise, VALUE_BYTES));
    }
}
