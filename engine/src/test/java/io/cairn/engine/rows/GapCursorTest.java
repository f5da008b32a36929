package io.cairn.engine.rows;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what cursors return and skip in key ranges with many deletions. */
class GapCursorTest {
    private static final int SPACE = 3;
    private static final byte[] FROM = MetaKey.of(SPACE, new byte[0]);
    private static final byte[] TO = MetaKey.of(SPACE + 1, new byte[0]);
    private static final byte[] ROW = {1};
    private static final int MODEL_KEYS = 2000;

    @TempDir
    Path directory;

    private static byte[] key(int number) {
        return ByteBuffer.allocate(4).putInt(number).array();
    }

    private static int number(byte[] fullKey) {
        return ByteBuffer.wrap(fullKey).getInt(4);
    }

    private static void put(RowStore store, int from, int to) {
        RowBatch batch = store.newBatch();
        for (int i = from; i < to; i++) {
            batch.putMeta(KeyHash.of(SPACE, key(i)), SPACE, key(i), ROW);
        }
        store.write(batch);
    }

    private static void delete(RowStore store, int from, int to) {
        RowBatch batch = store.newBatch();
        for (int i = from; i < to; i++) {
            batch.deleteMeta(KeyHash.of(SPACE, key(i)), SPACE, key(i));
        }
        store.write(batch);
    }

    private static List<Integer> walk(RowStore store, ReadMode mode) {
        List<Integer> found = new ArrayList<>();
        try (RowCursor cursor = store.cursor(Family.META, FROM, TO, mode)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                found.add(number(cursor.key()));
            }
        }
        return found;
    }

    @Test
    void skipsTombstonesOnceAndNeverInNonBlockingReads() {
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small())) {
            int keys = 50_000;
            put(store, 0, keys);
            store.flush();
            delete(store, 1, keys / 2);
            delete(store, keys / 2 + 1, keys - 1);
            store.flush();
            List<Integer> left = List.of(0, keys / 2, keys - 1);
            assertThrows(WouldBlockException.class, () -> walk(store, ReadMode.MEMORY));
            assertEquals(left, walk(store, ReadMode.DISK));
            long before = store.stats().get("rows_skipped");
            for (int i = 0; i < 10; i++) {
                assertEquals(left, walk(store, ReadMode.MEMORY));
            }
            long skipped = store.stats().get("rows_skipped") - before;
            assertTrue(skipped <= 10 * 2 * (RocksDatabase.SKIPPED_MAX + 2), "skipped " + skipped);
            put(store, 100, 101);
            assertEquals(List.of(0, 100, keys / 2, keys - 1), walk(store, ReadMode.DISK));
        }
    }

    /** A key that came and went in a gap must not have the rest of the gap walked over each time. */
    @Test
    void skipsTombstonesOnceAfterAShortLivedKeyInTheGap() {
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small())) {
            int keys = 50_000;
            put(store, 0, keys);
            store.flush();
            delete(store, 0, keys);
            assertEquals(List.of(), walk(store, ReadMode.DISK));
            put(store, keys / 2, keys / 2 + 1);
            store.flush();
            delete(store, keys / 2, keys / 2 + 1);
            assertEquals(List.of(), walk(store, ReadMode.DISK));
            assertEquals(List.of(), walk(store, ReadMode.MEMORY));
        }
    }

    /** RocksDB knows nothing of the key that the write buffer has in its gap, until that is flushed. */
    @Test
    void findsAnUnflushedKeyAmongTombstones() {
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small())) {
            put(store, 0, 50_000);
            store.flush();
            delete(store, 0, 50_000);
            store.flush();
            put(store, 7, 8);
            assertEquals(List.of(7), walk(store, ReadMode.DISK));
            assertEquals(List.of(7), walk(store, ReadMode.MEMORY));
            store.flush();
            assertEquals(List.of(7), walk(store, ReadMode.DISK));
        }
    }

    @Seeded(runs = 1, longRuns = 20)
    void missesNoRowUnderConcurrentWrites(long seed) throws InterruptedException {
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small())) {
            int keys = 100_000;
            put(store, 0, keys);
            store.flush();
            delete(store, 0, keys);
            Set<Integer> written = new ConcurrentSkipListSet<>();
            Thread writer = new Thread(() -> {
                Random random = new Random(seed);
                for (int i = 0; i < 2000; i++) {
                    int number = random.nextInt(keys);
                    put(store, number, number + 1);
                    written.add(number);
                }
            });
            writer.start();
            boolean last;
            do {
                last = !writer.isAlive();
                Set<Integer> before = new TreeSet<>(written);
                before.removeAll(new TreeSet<>(walk(store, ReadMode.DISK)));
                assertEquals(Set.of(), before, "written, but not seen");
            } while (!last);
            writer.join();
        }
    }

    /** The rows of a large result are ingested without a flush. */
    @Test
    void findsRowsThatAreIngestedIntoAGap() {
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small())) {
            change(store, 0, 1000, ROW);
            store.flush();
            change(store, 0, 1000, null);
            assertEquals(0, RowStoreContract.count(store, Family.ROWS));
            RowFiles files = store.newFiles();
            files.put(Family.ROWS, key(5000), ROW);
            files.finish();
            assertEquals(1, RowStoreContract.count(store, Family.ROWS));
        }
    }

    private static void change(RowStore store, int from, int to, byte @Nullable [] row) {
        RowBatch batch = store.newBatch();
        for (int i = from; i < to; i++) {
            if (row == null) {
                batch.delete(Family.ROWS, key(i));
            } else {
                batch.put(Family.ROWS, key(i), row);
            }
        }
        store.write(batch);
    }

    /** Runs of rows come and go in RocksDB and in both memtables, and cursors move through them in both directions. */
    @Seeded(runs = 3, longRuns = 200)
    void agreesWithASortedMap(long seed) {
        Random random = new Random(seed);
        NavigableMap<Integer, Byte> model = new TreeMap<>();
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows" + seed), RocksOptions.small())) {
            Runnable steps = () -> {
                for (int step = 0; step < 20; step++) {
                    changeRandomly(store, model, random);
                    requireMoves(store, model, random);
                }
            };
            store.beforeFlush(steps); // while there is a frozen memtable; these rows are too few to fill the next one
            for (int flush = 0; flush < 12; flush++) {
                steps.run();
                store.flush();
            }
        }
    }

    private static void changeRandomly(RowStore store, NavigableMap<Integer, Byte> model, Random random) {
        int from = random.nextInt(MODEL_KEYS);
        int to = from + 1 + random.nextInt(random.nextBoolean() ? 3 : 400);
        byte value = (byte) random.nextInt();
        boolean deletes = random.nextInt(3) > 0;
        change(store, from, to, deletes ? null : new byte[] {value});
        model.subMap(from, to).clear();
        for (int i = from; i < to && !deletes; i++) {
            model.put(i, value);
        }
    }

    private static void requireMoves(RowStore store, NavigableMap<Integer, Byte> model, Random random) {
        int from = random.nextBoolean() ? 0 : random.nextInt(MODEL_KEYS);
        Integer to = random.nextBoolean() ? null : from + random.nextInt(MODEL_KEYS);
        NavigableMap<Integer, Byte> rows = to == null ? model.tailMap(from, true) : model.subMap(from, true, to, false);
        try (RowCursor cursor = store.cursor(Family.ROWS, key(from), to == null ? null : key(to), ReadMode.DISK)) {
            Map.Entry<Integer, Byte> at = null;
            boolean forward = random.nextBoolean();
            for (int move = 0; move < 300; move++) {
                forward ^= random.nextInt(30) == 0;
                if (at != null && random.nextInt(20) > 0) {
                    at = forward ? rows.higherEntry(at.getKey()) : rows.lowerEntry(at.getKey());
                    (forward ? (Runnable) cursor::next : (Runnable) cursor::prev).run();
                } else if (random.nextInt(4) == 0) {
                    at = forward ? rows.firstEntry() : rows.lastEntry();
                    (forward ? (Runnable) cursor::seekToFirst : (Runnable) cursor::seekToLast).run();
                } else {
                    int target = random.nextInt(MODEL_KEYS);
                    at = forward ? rows.ceilingEntry(target) : rows.floorEntry(target);
                    (forward ? (Consumer<byte[]>) cursor::seek : (Consumer<byte[]>) cursor::seekForPrev)
                            .accept(key(target));
                }
                assertEquals(
                        at,
                        cursor.valid() ? Map.entry(ByteBuffer.wrap(cursor.key()).getInt(), cursor.value()[0]) : null);
            }
        }
    }

    /** An open cursor may show a row's old or new state, but not one that was replaced before it was opened. */
    @Test
    void neverShowsARowThatWasReplacedBeforeItWasOpened() {
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small())) {
            change(store, 0, 2, new byte[] {1});
            store.flush();
            change(store, 0, 1, new byte[] {2});
            change(store, 1, 2, null);
            try (RowCursor cursor = store.cursor(Family.ROWS, key(0), null, ReadMode.DISK)) {
                change(store, 0, 1, null);
                change(store, 0, 2, new byte[] {3});
                store.flush();
                List<Byte> values = new ArrayList<>();
                for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                    values.add(cursor.value()[0]);
                }
                assertEquals("[3, 3]", values.toString());
            }
        }
    }
}
