package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.ReadPool;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the cursor that reads file by file against a model, and that corrupt blocks do not hide other ranges. */
class FileMergeCursorTest {
    private static final int KEYS = 300;

    @TempDir
    Path directory;

    private static byte[] key(int number) {
        return ByteBuffer.allocate(4).putInt(number).array();
    }

    private static int number(byte[] bytes) {
        return ByteBuffer.wrap(bytes).getInt();
    }

    @Seeded(runs = 5, longRuns = 200)
    void movesLikeASortedMap(long seed) throws IOException {
        Random random = new Random(seed);
        NavigableMap<Integer, Integer> model = new TreeMap<>();
        Path rows = Files.createTempDirectory(directory, "rows");
        try (RocksRowStore store = RocksRowStore.open(rows, RocksOptions.small())) {
            for (int flush = 0; flush < 6; flush++) {
                RowBatch batch = store.newBatch();
                int first = random.nextInt(KEYS);
                for (int key = first; key < Math.min(KEYS, first + 150); key += 1 + random.nextInt(4)) {
                    if (random.nextInt(3) == 0) {
                        batch.delete(Family.ROWS, key(key));
                        model.remove(key);
                    } else {
                        batch.put(Family.ROWS, key(key), key(flush));
                        model.put(key, flush);
                    }
                }
                store.write(batch);
                store.flush();
                if (flush == 2) {
                    store.compactions().compactUrgently();
                }
            }
        }
        RocksDatabase database = RocksDatabase.open(rows, RocksOptions.small());
        try {
            for (int range = 0; range < 20; range++) {
                int from = random.nextInt(KEYS);
                int to = from + random.nextInt(KEYS);
                // Only the cursor that omits unreadable rows looks up those of collections in batches.
                Consumer<byte[]> unreadable = range % 2 == 0 ? null : key -> fail("no row is unreadable");
                try (RowCursor cursor =
                        new FileMergeCursor(database, Family.ROWS, key(from), key(to), unreadable, null)) {
                    moveRandomly(cursor, model.subMap(from, true, to, false), random);
                }
            }
        } finally {
            database.close();
        }
    }

    @Test
    void returnsTheSameRowsWhenAPoolLooksThemUpAhead() throws IOException {
        int keys = 5_000;
        try (RocksRowStore store = RocksRowStore.open(directory, RocksOptions.small())) {
            for (int step = 1; step <= 3; step++) { // writes all keys, overwrites every second, and deletes every third
                RowBatch batch = store.newBatch();
                for (int key = 0; key < keys; key += step) {
                    if (step == 3) {
                        batch.delete(Family.ROWS, key(key));
                    } else {
                        batch.put(Family.ROWS, key(key), key(step));
                    }
                }
                store.write(batch);
                store.flush();
            }
        }
        RocksDatabase database = RocksDatabase.open(directory, RocksOptions.small());
        ReadPool pool = new ReadPool(database.reads());
        try (RowCursor cursor = database.readableRows(Family.ROWS, key(0), null, key -> fail("unreadable"), pool)) {
            cursor.seekToFirst();
            for (int move = 0; move < 1_000; move++) {
                cursor.next();
            }
            cursor.seekToFirst(); // discards the batches that were read ahead
            for (int key = 0; key < keys; key++) {
                if (key % 3 != 0) {
                    assertEquals(List.of(key, 2 - key % 2), List.of(number(cursor.key()), number(cursor.value())));
                    cursor.next();
                }
            }
            assertFalse(cursor.valid());
        } finally {
            pool.threads().close();
            database.close();
        }
    }

    private static void moveRandomly(RowCursor cursor, NavigableMap<Integer, Integer> model, Random random) {
        Integer at = null;
        for (int move = 0; move < 50; move++) {
            int target = random.nextInt(KEYS);
            switch (random.nextInt(at == null ? 4 : 12)) {
                case 0 -> {
                    cursor.seek(key(target));
                    at = model.ceilingKey(target);
                }
                case 1 -> {
                    cursor.seekForPrev(key(target));
                    at = model.floorKey(target);
                }
                case 2 -> {
                    cursor.seekToFirst();
                    at = model.ceilingKey(0);
                }
                case 3 -> {
                    cursor.seekToLast();
                    at = model.floorKey(KEYS);
                }
                case 4, 5, 6, 7 -> {
                    cursor.next();
                    at = model.higherKey(at);
                }
                default -> {
                    cursor.prev();
                    at = model.lowerKey(at);
                }
            }
            assertEquals(at, cursor.valid() ? number(cursor.key()) : null);
            if (at != null) {
                assertEquals(model.get(at), number(cursor.value()));
            }
        }
    }

    @Test
    void aCorruptFileDoesNotHideTheRangesOfOtherFiles() throws IOException {
        List<String> middle = new ArrayList<>();
        try (RocksRowStore store = RocksRowStore.open(directory, RocksOptions.small())) {
            for (int first : List.of(100, 0, 200)) {
                RowBatch batch = store.newBatch();
                for (int key = first; key < first + 10; key++) {
                    batch.put(Family.SCORES, key(key), key(key));
                }
                store.write(batch);
                store.flush();
                if (middle.isEmpty()) {
                    store.db().getLiveFilesMetaData().stream()
                            .filter(file -> Arrays.equals(file.smallestKey(), key(first)))
                            .forEach(file -> middle.add(file.fileName().replace("/", "")));
                }
            }
        }
        Path file = directory.resolve(middle.get(0));
        byte[] bytes = Files.readAllBytes(file);
        bytes[10] ^= 1;
        Files.write(file, bytes);
        try (RocksRowStore store =
                RocksRowStore.open(directory, RocksOptions.small().withRowCacheBytes(0))) {
            for (int first : List.of(0, 200)) {
                assertEquals(10, count(store, first, true));
                assertEquals(10, count(store, first, false));
            }
            assertThrows(CorruptStoreException.class, () -> count(store, 100, true));
            assertThrows(CorruptStoreException.class, () -> count(store, 100, false));
        }
    }

    private static int count(RowView view, int first, boolean forward) {
        int count = 0;
        try (RowCursor cursor = view.cursor(Family.SCORES, key(first), key(first + 100), ReadMode.DISK)) {
            if (forward) {
                cursor.seekToFirst();
            } else {
                cursor.seekToLast();
            }
            for (; cursor.valid(); count++) {
                if (forward) {
                    cursor.next();
                } else {
                    cursor.prev();
                }
            }
        }
        return count;
    }
}
