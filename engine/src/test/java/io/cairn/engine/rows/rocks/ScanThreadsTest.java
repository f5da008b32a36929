package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.ScanPool;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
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

    @Test
    void excludesOnlyTheValuesWithLargeBlobsInsteadOfLimitingAllOthers(@TempDir Path directory) throws IOException {
        RocksOptions options = RocksOptions.small().withWriteBufferBytes(64 << 20);
        try (DiskStore store = RocksRowStore.open(directory, options)) {
            RowBatch batch = store.newBatch();
            for (long version = 1; version <= 6; version++) {
                batch.put(
                        Family.ROWS,
                        ByteBuffer.allocate(12).putLong(version).array(),
                        new byte[version % 2 == 0 ? 8 << 20 : 270_000]);
            }
            store.write(batch);
            store.flush();
        }
        RocksDatabase database = RocksDatabase.open(directory, options, RocksTuning.Purpose.CHECKPOINT);
        ScanThreads limits = new ScanThreads(database, 18 << 20);
        try (ScanPool pool = new ScanPool(database.reads(), limits)) {
            int allThreads = new ScanThreads(database, 1L << 40).initial().threads();
            assertTrue(limits.initial().threads() <= 4 && allThreads > 4);
            assertEquals(limits.initial().threads(), limits.refined(() -> true).threads());

            Await.await("the refined limit", () -> pool.limit().threads() == allThreads);
            assertArrayEquals(
                    new long[] {2, 2, 4, 4, 6, 6, Long.MAX_VALUE},
                    LongStream.rangeClosed(1, 7).map(pool.limit()::nextExcluded).toArray());
        } finally {
            database.close();
        }
    }
}
