package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that any one corrupt byte of a manifest is found and made good from its copy. */
class ManifestCopyTest {
    /** File boundaries with such keys make a manifest of several blocks. */
    private static final int KEY_BYTES = 9000;

    private static final int FLUSHES = 5;

    @TempDir
    Path directory;

    private static byte[] key(int number) {
        return ByteBuffer.allocate(KEY_BYTES).putInt(number).array();
    }

    private static RocksRowStore fill(Path rows) {
        RocksRowStore store = RocksRowStore.open(rows, RocksOptions.small());
        for (int i = 0; i < FLUSHES; i++) {
            RowBatch batch = store.newBatch();
            batch.put(Family.ROWS, key(i), new byte[] {1});
            store.write(batch);
            store.flush();
        }
        return store;
    }

    private static Path manifest(Path rows) throws IOException {
        return rows.resolve(Files.readString(rows.resolve("CURRENT")).strip());
    }

    private static void change(Path file, long position, int bits) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(position);
            int value = bytes.read();
            bytes.seek(position);
            bytes.write(value ^ bits);
        }
    }

    private static void assertComplete(RowView view) {
        for (int i = 0; i < FLUSHES; i++) {
            assertNotNull(view.get(Family.ROWS, key(i), ReadMode.DISK));
        }
    }

    @Seeded(runs = 3, longRuns = 100)
    void restoresAManifestWithAnyCorruptByte(long seed) throws IOException {
        Random random = new Random(seed);
        Path rows = Files.createTempDirectory(directory, "rows");
        try (RocksRowStore store = fill(rows)) {
            assertEquals(List.of(), store.scrubMetadata());
            Path manifest = manifest(rows);
            byte[] intact = Files.readAllBytes(manifest);
            for (int i = 0; i < 40; i++) {
                // Half of the changes hit the header of the first record of a block.
                int at =
                        i % 2 == 0 ? random.nextInt(intact.length) : (32 << 10) * random.nextInt(3) + random.nextInt(7);
                change(manifest, at, 1 + random.nextInt(255));
                if (at % (32 << 10) >= (32 << 10) - 6) {
                    change(manifest, 0, 1); // the byte may be padding, which has no checksum
                }
                assertEquals(List.of(manifest.getFileName().toString()), store.scrubMetadata());
                assertArrayEquals(intact, Files.readAllBytes(manifest));
            }
            change(manifest, random.nextInt(1000), 1);
            try (RowView checkpoint = store.checkpoint(rows.resolveSibling("checkpoint"))) {
                assertComplete(checkpoint);
            }
        }
        change(manifest(rows), random.nextInt(80_000), 1 + random.nextInt(255));
        try (SalvagedStore salvaged = SalvagedStore.open(rows)) {
            assertComplete(salvaged);
        }
    }

    /** RocksDB takes such a record for a torn tail, opens an older version and deletes the newer files. */
    @Test
    void refusesToOpenAManifestWhoseRecordSeemsToExceedIt() throws IOException {
        Path rows = directory.resolve("rows");
        fill(rows).close();
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(manifest(rows))).order(ByteOrder.LITTLE_ENDIAN);
        int last = bytes.limit() / (32 << 10) * (32 << 10);
        while (last + 7 + bytes.getShort(last + 4) < bytes.limit()) {
            last += 7 + bytes.getShort(last + 4);
        }
        change(manifest(rows), last + 5, 0x80);
        assertThrows(
                CorruptStoreException.class,
                () -> RocksRowStore.open(rows, RocksOptions.small()).close());
        try (SalvagedStore salvaged = SalvagedStore.open(rows)) {
            assertComplete(salvaged);
        }
    }

    @Test
    void reportsAManifestThatItsCopyCannotRestore() throws IOException {
        Path rows = directory.resolve("rows");
        try (RocksRowStore store = fill(rows)) {
            String name = manifest(rows).getFileName().toString();
            change(rows.resolve(name), 1000, 1);
            change(rows.resolve("copy-of-" + name), 1000, 1);
            store.scrubMetadata();
            assertEquals(Set.of(name), store.corruption().files().keySet());
            assertThrows(CorruptStoreException.class, () -> store.checkpoint(directory.resolve("checkpoint")));
        }
    }
}
