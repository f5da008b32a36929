package io.cairn.engine.rows.disk;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowStoreContract;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.bulk.BulkLoad;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the disk store when nearly every value in ROWS is large enough to be stored in a blob file. */
class RocksBlobsTest extends RowStoreContract {
    private static final int LONG = 9 << 20;

    static RocksOptions options() {
        RocksOptions small = RocksOptions.small();
        return new RocksOptions(
                small.blockCacheBytes(),
                small.rowCacheBytes(),
                small.writeBufferBytes(),
                small.backgroundJobs(),
                small.backgroundBytesPerSecond(),
                small.blockBytes(),
                small.compression(),
                small.directReads(),
                small.maxOpenFiles(),
                "min_blob_size=2",
                "");
    }

    @Override
    protected RowStore open(Path where) {
        return RocksRowStore.open(where, options());
    }

    @Override
    protected RowStore reopened(RowStore open) {
        open.flush();
        open.close();
        return open(directory.resolve("rows"));
    }

    private static byte[] noise(int seed) {
        byte[] value = new byte[LONG];
        new Random(seed).nextBytes(value);
        return value;
    }

    private static long fileBytes(Path where, String kind) throws IOException {
        try (Stream<Path> files = Files.list(where)) {
            return files.filter(file -> file.toString().endsWith(kind))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    private static List<Path> blobs(Path where) throws IOException {
        try (Stream<Path> files = Files.list(where)) {
            return files.filter(file -> file.toString().endsWith(".blob")).toList();
        }
    }

    /** Else a disk that is full, so that nothing more is written, would stay full. */
    @Test
    void reclaimsSpaceOfDeletedRowsOnRequest() throws IOException {
        for (int i = 0; i < 20; i++) {
            byte[] key = bytes("k" + i);
            write(batch -> batch.put(Family.SCORES, key, noise(1)));
        }
        store.flush();
        long before = fileBytes(directory.resolve("rows"), ".sst");
        assertTrue(before >= 20 * LONG);
        for (int i = 0; i < 20; i++) {
            byte[] key = bytes("k" + i);
            write(batch -> batch.delete(Family.SCORES, key));
        }
        ((DiskStore) store).compactions().compactUrgently();
        assertTrue(
                store.stats().get("sst_bytes") < LONG, "left: " + store.stats().get("sst_bytes"));
    }

    /** Whatever waits or lies in memtables behind a value is bounded, so a long one goes to disk at once. */
    @Test
    void flushesALongValueAutomatically() throws IOException {
        write(batch -> batch.put(Family.ROWS, bytes("k"), noise(1)));
        store.flush();
        assertEquals(0, store.stats().get("memtable_bytes") >> 20);
        assertTrue(fileBytes(directory.resolve("rows"), ".blob") >= LONG);
        assertArrayEquals(noise(1), store.get(Family.ROWS, bytes("k"), ReadMode.DISK));
    }

    @Test
    void refusesAStoreWithAMissingBlobFile() throws IOException {
        write(batch -> batch.put(Family.ROWS, bytes("k"), noise(1)));
        store.flush();
        store.close();
        Path blob = blobs(directory.resolve("rows")).get(0);
        Path runUnlocked = directory.resolve("aside");
        Files.move(blob, runUnlocked);
        assertThrows(CorruptStoreException.class, () -> open(directory.resolve("rows")));
        Files.move(runUnlocked, blob);
        store = open(directory.resolve("rows"));
        assertArrayEquals(noise(1), store.get(Family.ROWS, bytes("k"), ReadMode.DISK));
    }

    @Test
    void keepsLongValuesOfABulkLoadOutOfBlocks() throws IOException {
        Path where = directory.resolve("loaded");
        try (BulkLoad bulk = BulkLoad.begin(where, options())) {
            RowBatch batch = bulk.newBatch();
            for (int i = 0; i < 3; i++) {
                batch.put(Family.ROWS, bytes("k" + i), noise(i));
            }
            bulk.write(batch);
            bulk.finish();
        }
        try (RocksRowStore loaded = RocksRowStore.open(where, options())) {
            assertTrue(fileBytes(where, ".sst") < LONG);
            assertTrue(fileBytes(where, ".blob") >= 3 * LONG);
            for (int i = 0; i < 3; i++) {
                assertArrayEquals(noise(i), loaded.get(Family.ROWS, bytes("k" + i), ReadMode.DISK));
            }
            try (RowView view = loaded.checkpoint(directory.resolve("checkpoint"))) {
                loaded.drop(List.of(new RowRange(Family.ROWS, bytes("k"), bytes("l"))));
                loaded.compactions().purge(Family.ROWS, bytes("k"), bytes("l"), 3 * LONG);
                assertNull(loaded.get(Family.ROWS, bytes("k1"), ReadMode.DISK));
                assertArrayEquals(noise(1), view.get(Family.ROWS, bytes("k1"), ReadMode.DISK));
            }
            assertEquals(0, blobs(where).size());
        }
    }
}
