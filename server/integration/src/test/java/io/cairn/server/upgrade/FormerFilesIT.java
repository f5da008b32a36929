package io.cairn.server.upgrade;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.PointReaderState;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.DirectReads;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the point reader with RocksDB on the SST files in all samples of {@link FormerVersionIT}. */
final class FormerFilesIT {
    private static int stores;
    private static long answered;

    @TempDir
    Path directory;

    static List<String> samples() throws IOException, URISyntaxException {
        Path all = Path.of(Objects.requireNonNull(FormerFilesIT.class.getResource("former"))
                .toURI());
        try (Stream<Path> files = Files.list(all)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".zip") && !name.contains("memory"))
                    .sorted()
                    .toList();
        }
    }

    @ParameterizedTest
    @MethodSource("samples")
    void thePointReaderAnswersEveryKey(String sample) throws IOException {
        assumeTrue(DirectReads.areSupported(directory), "the file system lacks direct I/O");
        FormerVersionIT.unpack("former/" + sample, directory);
        // The store of an interrupted full resync is incomplete.
        try (Stream<Path> files = Files.find(
                directory,
                4,
                (file, attributes) ->
                        file.endsWith("store/CURRENT") && !file.startsWith(directory.resolve("resyncing")))) {
            files.toList().forEach(current -> compare(Objects.requireNonNull(current.getParent())));
        }
    }

    private static void compare(Path path) {
        RocksOptions options = RocksOptions.small().withRowCacheBytes(32 << 20).withDirectReads(DirectReads.YES);
        try (RocksRowStore store = RocksRowStore.open(path, options)) {
            Map<WantedKey, byte[]> metas = scan(store, Family.META);
            Map<WantedKey, byte[]> values = scan(store, Family.VALUES);
            store.reviewCaches(0);
            assumeTrue(
                    store.cold().pointReaderState() == PointReaderState.RUNNING,
                    () -> "" + store.cold().pointReaderState());
            store.cold().load(List.copyOf(metas.keySet()));
            assertEquals(0, store.stats().get("point_declined_keys"), path::toString);
            assertEquals(metas.size(), store.stats().get("point_answered_keys"), path::toString);
            metas.forEach((key, row) -> {
                assertFalse(store.cold().isCold(key));
                assertArrayEquals(
                        SplitRow.isHead(row) ? SplitRow.join(row, values.get(key)) : row,
                        store.meta(
                                RowHash.of(key.namespace(), key.name()), key.namespace(), key.name(), ReadMode.DISK));
            });
            stores++;
            answered += metas.size();
        }
    }

    private static Map<WantedKey, byte[]> scan(RocksRowStore store, Family family) {
        Map<WantedKey, byte[]> rows = new TreeMap<>(WantedKey.ORDER);
        try (RowCursor cursor = store.cursor(family, new byte[0], null, ReadMode.DISK_ONCE)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                byte[] key = cursor.key();
                rows.put(new WantedKey(MetaKey.namespace(key), MetaKey.name(key), true), cursor.value());
            }
        }
        return rows;
    }

    /** A single sample may have all its keys in the WAL. */
    @AfterAll
    static void theSamplesHaveKeys() {
        assertTrue(answered >= 10L * stores, answered + " keys in " + stores + " stores");
    }
}
