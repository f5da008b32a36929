package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cursor within one collection skips the files of others, and no cursor misses a row because of that. */
class VersionFiltersTest {
    private static final int VERSIONS = 6000;
    private static final int ELEMENTS = 8;
    private static final int FILES = 8;

    @TempDir
    Path directory;

    private final NavigableSet<byte[]> model = new TreeSet<>(Arrays::compareUnsigned);

    /** Earlier releases write and read without the prefix. */
    private RocksRowStore open(boolean hasPrefix) {
        String options = "disable_auto_compactions=true" + (hasPrefix ? "" : ";prefix_extractor=nullptr");
        RocksOptions small = RocksOptions.small();
        return RocksRowStore.open(
                directory.resolve("rows"),
                new RocksOptions(
                        small.blockCacheBytes(),
                        0,
                        small.writeBufferBytes(),
                        small.backgroundJobs(),
                        0,
                        small.blockBytes(),
                        small.compression(),
                        small.directReads(),
                        small.maxOpenFiles(),
                        options,
                        ""));
    }

    private static byte[] key(long version, int element) {
        return ByteBuffer.allocate(Long.BYTES + 1)
                .putLong(version)
                .put((byte) element)
                .array();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSeekReadsOnlyTheFilesThatHaveItsCollection(boolean isReverse) {
        try (RocksRowStore store = open(true)) {
            for (int file = 0; file < FILES; file++) {
                RowBatch batch = store.newBatch();
                for (int version = file; version < VERSIONS; version += FILES) {
                    batch.put(Family.ROWS, key(version, 1), new byte[300]);
                }
                store.write(batch);
                store.flush();
            }
        }
        long without = blocksRead(false, isReverse);
        long with = blocksRead(true, isReverse);
        assertTrue(with < without / (FILES / 2), with + " blocks instead of " + without);
    }

    private long blocksRead(boolean hasPrefix, boolean isReverse) {
        try (RocksRowStore store = open(hasPrefix)) {
            long before = store.stats().get("block_cache_misses");
            for (int version = 0; version < VERSIONS; version += 151) {
                try (RowCursor rows =
                        store.cursor(Family.ROWS, key(version, 0), key(version, ELEMENTS), ReadMode.DISK)) {
                    if (isReverse) {
                        rows.seekToLast();
                    } else {
                        rows.seekToFirst();
                    }
                    assertArrayEquals(key(version, 1), rows.key());
                }
            }
            return store.stats().get("block_cache_misses") - before;
        }
    }

    @Seeded(runs = 2, longRuns = 50)
    void cursorsAgreeWithAModelOnFilesWithAndWithoutThePrefix(long seed) {
        Random random = new Random(seed);
        for (int file = 0; file < FILES; file++) {
            try (RocksRowStore store = open(file % 3 != 0)) {
                change(store, random);
                if (file == FILES / 2) {
                    store.compactions().compactUrgently();
                }
                try (RowView checkpoint = store.checkpoint(directory.resolve("checkpoint" + file))) {
                    for (int version = 1; version < VERSIONS; version += 1 + random.nextInt(3)) {
                        check(random.nextBoolean() ? store : checkpoint, version, random);
                    }
                }
            }
        }
    }

    /** Each file has enough rows for several partitions of its filter. */
    private void change(RocksRowStore store, Random random) {
        RowBatch batch = store.newBatch();
        for (int i = 0; i < VERSIONS; i++) {
            byte[] key = key(random.nextInt(VERSIONS), random.nextInt(ELEMENTS));
            if (model.add(key)) {
                batch.put(Family.ROWS, key, new byte[50]);
            } else {
                model.remove(key);
                batch.delete(Family.ROWS, key);
            }
        }
        store.write(batch);
        store.flush();
    }

    private void check(RowView view, int version, Random random) {
        byte[] from = key(version, random.nextInt(3));
        byte[] to = key(version + (random.nextInt(4) == 0 ? 2 : 0), ELEMENTS - random.nextInt(3));
        NavigableSet<byte[]> range = new TreeSet<>(model.subSet(from, true, to, false));
        try (RowCursor rows = view.cursor(Family.ROWS, from, to, ReadMode.DISK)) {
            byte[] expected = null;
            for (int step = 0; step < 8; step++) {
                byte[] target = key(version - 1L + random.nextInt(3), random.nextInt(ELEMENTS));
                switch (random.nextInt(expected == null ? 4 : 10)) {
                    case 0 -> {
                        rows.seekToFirst();
                        expected = range.ceiling(from);
                    }
                    case 1 -> {
                        rows.seekToLast();
                        expected = range.floor(to);
                    }
                    case 2 -> {
                        rows.seek(target);
                        expected = range.ceiling(target);
                    }
                    case 3 -> {
                        rows.seekForPrev(target);
                        expected = range.floor(target);
                    }
                    case 4, 5, 6 -> {
                        rows.next();
                        expected = range.higher(expected);
                    }
                    default -> {
                        rows.prev();
                        expected = range.lower(expected);
                    }
                }
                assertArrayEquals(expected, rows.valid() ? rows.key() : null);
            }
        }
    }
}
