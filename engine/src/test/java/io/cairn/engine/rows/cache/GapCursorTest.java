package io.cairn.engine.rows.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.wal.simulation.Seeded;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what cursors return and skip in key ranges with many deletions. */
class GapCursorTest {
    private static final int SPACE = 3;
    private static final byte[] FROM = MetaKey.of(SPACE, new byte[0]);
    private static final byte[] TO = MetaKey.of(SPACE + 1, new byte[0]);
    private static final byte[] ROW = {1};

    @TempDir
    Path directory;

    private static byte[] key(int number) {
        return ByteBuffer.allocate(4).putInt(number).array();
    }

    private static byte[] fullKey(int number) {
        return MetaKey.of(SPACE, key(number));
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

    private static List<Integer> walk(RowStore store, ReadOptions mode) {
        List<Integer> found = new ArrayList<>();
        try (RowCursor cursor = store.cursor(Family.META, FROM, TO, mode)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                found.add(number(cursor.key()));
            }
        }
        return found;
    }

    @Test
    void stepsOverDeletedKeysOnceAndNeverWhereItMustNotTakeLong() {
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small())) {
            int keys = 50_000;
            put(store, 0, keys);
            store.flush();
            delete(store, 1, keys / 2);
            delete(store, keys / 2 + 1, keys - 1);
            store.flush();
            List<Integer> left = List.of(0, keys / 2, keys - 1);
            assertThrows(WouldBlockException.class, () -> walk(store, ReadOptions.MEMORY));
            assertEquals(left, walk(store, ReadOptions.DISK));
            long before = store.stats().get("rows_skipped");
            for (int i = 0; i < 10; i++) {
                assertEquals(left, walk(store, ReadOptions.MEMORY));
            }
            long skipped = store.stats().get("rows_skipped") - before;
            assertTrue(skipped <= 10 * 2 * (RocksDatabase.SKIPPED_MAX + 2), "skipped " + skipped);
            put(store, 100, 101);
            assertEquals(List.of(0, 100, keys / 2, keys - 1), walk(store, ReadOptions.DISK));
        }
    }

    /** A key that came and went in a gap must not have the rest of the gap walked over each time. */
    @Test
    void stepsOverDeletedKeysOnceThoughOneCameBetween() {
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small())) {
            int keys = 50_000;
            put(store, 0, keys);
            store.flush();
            delete(store, 0, keys);
            assertEquals(List.of(), walk(store, ReadOptions.DISK));
            put(store, keys / 2, keys / 2 + 1);
            store.flush();
            delete(store, keys / 2, keys / 2 + 1);
            assertEquals(List.of(), walk(store, ReadOptions.DISK));
            assertEquals(List.of(), walk(store, ReadOptions.MEMORY));
        }
    }

    /** RocksDB knows nothing of the key that the write buffer has in its gap, until that is flushed. */
    @Test
    void findsAKeyThatWaitsAmongDeletedOnes() {
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small())) {
            put(store, 0, 50_000);
            store.flush();
            delete(store, 0, 50_000);
            store.flush();
            put(store, 7, 8);
            assertEquals(List.of(7), walk(store, ReadOptions.DISK));
            assertEquals(List.of(7), walk(store, ReadOptions.MEMORY));
            store.flush();
            assertEquals(List.of(7), walk(store, ReadOptions.DISK));
        }
    }

    @Seeded(runs = 1, longRuns = 20)
    void losesNothingToWritersMeanwhile(long seed) throws InterruptedException {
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
                before.removeAll(new TreeSet<>(walk(store, ReadOptions.DISK)));
                assertEquals(Set.of(), before, "written, but not seen");
            } while (!last);
            writer.join();
        }
    }

    /** Keys, and keys that were deleted, over which only a patient cursor steps at will. */
    private static final class Rows {
        final NavigableSet<Integer> live = new TreeSet<>();
        final NavigableSet<Integer> deleted = new TreeSet<>();

        RowCursor cursor(boolean patient) {
            MemoryRowStore store = new MemoryRowStore();
            live.forEach(each -> put(store, each, each + 1));
            RowCursor all = store.cursor(Family.META, FROM, TO, ReadOptions.DISK);
            return new RowCursor() {
                private boolean valid;

                private void moved(int from) {
                    int to = all.valid() ? number(all.key()) : Integer.MAX_VALUE;
                    valid = false;
                    if (!patient
                            && deleted.subSet(Math.min(from, to), Math.max(from, to))
                                            .size()
                                    > 2) {
                        throw WouldBlockException.INSTANCE;
                    }
                    valid = all.valid();
                }

                @Override
                public void seek(byte[] key) {
                    all.seek(key);
                    if (Arrays.compareUnsigned(key, TO) >= 0) {
                        valid = false;
                        return;
                    }
                    byte[] padded = Arrays.copyOf(key, FROM.length + 4);
                    moved(number(padded) + (key.length > padded.length ? 1 : 0));
                }

                @Override
                public void seekToFirst() {
                    seek(FROM);
                }

                @Override
                public void next() {
                    int at = number(all.key());
                    all.next();
                    moved(at);
                }

                @Override
                public void seekToLast() {
                    all.seekToLast();
                    valid = all.valid();
                }

                @Override
                public void seekForPrev(byte[] key) {
                    all.seekForPrev(key);
                    valid = all.valid();
                }

                @Override
                public void prev() {
                    all.prev();
                    valid = all.valid();
                }

                @Override
                public boolean valid() {
                    return valid;
                }

                @Override
                public byte[] key() {
                    return all.key();
                }

                @Override
                public byte[] value() {
                    return all.value();
                }

                @Override
                public void close() {
                    all.close();
                }
            };
        }
    }

    @Seeded(runs = 5, longRuns = 200)
    void findsWhatTheModelHas(long seed) {
        Random random = new Random(seed);
        Rows rows = new Rows();
        Gaps gaps = new Gaps(Family.META);
        int keys = 60;
        for (int step = 0; step < 2000; step++) {
            int number = random.nextInt(keys);
            switch (random.nextInt(5)) {
                case 0 -> {
                    rows.live.add(number);
                    rows.deleted.remove(number);
                    gaps.put(0, SPACE, key(number), ROW);
                }
                case 1, 2 -> {
                    int end = number + random.nextInt(12);
                    for (int i = number; i < end; i++) {
                        if (rows.live.remove(i)) {
                            rows.deleted.add(i);
                        }
                    }
                }
                default -> {
                    List<Integer> found = new ArrayList<>();
                    try (RowCursor cursor =
                            GapCursor.of(gaps, FROM, TO, ReadOptions.DISK, (from, patient) -> rows.cursor(patient))) {
                        for (cursor.seek(fullKey(number)); cursor.valid(); cursor.next()) {
                            found.add(number(cursor.key()));
                        }
                    }
                    assertEquals(new ArrayList<>(rows.live.tailSet(number)), found, "step " + step);
                }
            }
        }
    }
}
