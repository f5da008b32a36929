package io.cairn.engine.rows.sst;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.CompressionType;

/** Fails if an upgrade of RocksDB changes the hash of its filters, which would hide keys from the point reader. */
final class FilterHashTest {
    private static final int KEYS_PER_LENGTH = 6;

    @Test
    void everyLengthMatchesTheFilterOfARealFile(@TempDir Path directory) throws Exception {
        int[] lengths = IntStream.concat(
                        IntStream.rangeClosed(1, 1_100), IntStream.of(2_047, 2_048, 2_049, 3_072, 5_000, 70_001))
                .toArray();
        Random random = new Random(1);
        NavigableMap<byte[], byte[]> rows = SampleFile.noRows();
        for (int length : lengths) {
            for (int i = 0; i < KEYS_PER_LENGTH; i++) {
                rows.put(key(random, length), new byte[1]);
            }
        }
        SampleFile.Format whole = new SampleFile.Format(CompressionType.NO_COMPRESSION, false, false, false);
        try (SampleFile file = new SampleFile(SampleFile.write(directory, whole, rows))) {
            for (byte[] key : rows.keySet()) {
                assertTrue(FilterHash.accepts(key.length));
                assertTrue(file.mayContain(key), () -> "the filter hides a key of " + key.length + " bytes");
            }
            int falsePositives = 0;
            for (int length : lengths) {
                int matches = 0;
                for (int i = 0; i < KEYS_PER_LENGTH; i++) {
                    byte[] key = key(random, length);
                    matches += !rows.containsKey(key) && file.mayContain(key) ? 1 : 0;
                }
                assertTrue(matches <= KEYS_PER_LENGTH / 2, "the filter excludes few keys of " + length + " bytes");
                falsePositives += matches;
            }
            assertEquals(0.01, (double) falsePositives / rows.size(), 0.008);
        }
        assertFalse(FilterHash.accepts(0));
    }

    private static byte[] key(Random random, int length) {
        byte[] key = new byte[length];
        random.nextBytes(key);
        return key;
    }
}
