package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.disk.RocksRowStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ScanThreadsTest {
    @Test
    void allowsAsManyThreadsAsTheLargestBlobsFit() {
        BlobFile.Contents small = new BlobFile.Contents(1000, 1);
        BlobFile.Contents large = new BlobFile.Contents(3, 30);
        assertEquals(64, ScanThreads.fitting(List.of(), 100));
        assertEquals(64, ScanThreads.fitting(List.of(large), 100));
        assertEquals(64, ScanThreads.fitting(List.of(small), 100));
        assertEquals(13, ScanThreads.fitting(List.of(small, large), 100));
        assertEquals(2, ScanThreads.fitting(List.of(small, large), 80));
    }

    @Test
    void sizesBlobsAsTheyAreAfterDecompression(@TempDir Path directory) throws IOException {
        try (DiskStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small())) {
            RowBatch batch = store.newBatch();
            batch.put(Family.ROWS, new byte[12], new byte[4_000_000]);
            store.write(batch);
            store.flush();
            String name = store.files().stream()
                    .filter(file -> file.endsWith(".blob"))
                    .findAny()
                    .orElseThrow();
            BlobFile.Contents contents =
                    BlobFile.contents(directory.resolve("rows").resolve(name));
            assertEquals(1, contents.count());
            assertTrue(Math.abs(contents.meanBytes() - 4_000_000) < 100_000, contents.toString());
        }
    }
}
