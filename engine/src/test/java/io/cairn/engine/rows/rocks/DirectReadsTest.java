package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.disk.RocksRowStore;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectReadsTest {
    @TempDir
    Path directory;

    @Test
    void areChosenIfTheDataExceedsMemory() throws Exception {
        Files.write(directory.resolve("1.sst"), new byte[4096]);
        Files.write(directory.resolve("2.blob"), new byte[4096]);
        Files.write(directory.resolve("LOG"), new byte[4096]);
        assertFalse(DirectReads.isLarger(directory, 8192));
        assertTrue(DirectReads.isLarger(directory, 8191));
        assertFalse(DirectReads.isLarger(directory.resolve("missing"), 0));
    }

    @Test
    void readDataWrittenWithBufferedIo() {
        byte[] key = "row".getBytes(StandardCharsets.UTF_8);
        RocksOptions small = RocksOptions.small();
        try (RocksRowStore store = RocksRowStore.open(directory, small)) {
            RowBatch batch = store.newBatch();
            batch.put(Family.ROWS, key, key);
            store.write(batch);
            store.flush();
        }
        RocksOptions direct = small.withDirectReads(DirectReads.YES);
        try (RocksRowStore store = RocksRowStore.open(directory, direct)) {
            assertEquals("row", new String(store.get(Family.ROWS, key, ReadOptions.DISK), StandardCharsets.UTF_8));
        }
    }
}
