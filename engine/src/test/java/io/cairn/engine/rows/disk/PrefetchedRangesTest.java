package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the ranges that the cursors of dry runs cache without the lock of their key. */
final class PrefetchedRangesTest {
    private static final int ROWS = 300;

    private final Map<Integer, Integer> model = new TreeMap<>();
    private RowStore store;

    @BeforeEach
    void open(@TempDir Path directory) {
        store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small());
        write(new Random(0), ROWS);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private static byte[] key(int row) {
        return ByteBuffer.allocate(12).putLong(1).putInt(row).array();
    }

    private void write(Random random, int changes) {
        RowBatch batch = store.newBatch();
        for (int row : random.ints(changes, 0, ROWS).distinct().toArray()) {
            if (random.nextInt(4) == 0) {
                model.remove(row);
                batch.delete(Family.ROWS, key(row));
            } else {
                model.put(row, random.nextInt());
                batch.put(
                        Family.ROWS,
                        key(row),
                        ByteBuffer.allocate(4).putInt(model.get(row)).array());
            }
        }
        store.write(batch);
    }

    private Map<Integer, Integer> scan(ReadMode mode, Runnable afterSeek) {
        Map<Integer, Integer> rows = new TreeMap<>();
        try (RowCursor cursor = store.cursor(Family.ROWS, key(0), key(ROWS), mode)) {
            cursor.seekToFirst();
            afterSeek.run();
            for (; cursor.valid(); cursor.next()) {
                rows.put(
                        ByteBuffer.wrap(cursor.key()).getInt(8),
                        ByteBuffer.wrap(cursor.value()).getInt());
            }
        }
        return rows;
    }

    /** This mode reads the cache without filling it. */
    private void assertCurrent() {
        assertEquals(model, scan(ReadMode.DISK_ONCE, () -> {}));
    }

    @Test
    void cachesRangesOnlyForCommandsThatWould() {
        scan(ReadMode.PREFETCH.once(), () -> {});
        assertEquals(0, store.stats().get("range_cache_ranges"));
        scan(ReadMode.PREFETCH, () -> {});
        long misses = store.stats().get("range_cache_misses");
        assertCurrent();
        assertEquals(misses, store.stats().get("range_cache_misses"));
    }

    @Test
    void cachesNothingThatACommitHasOvertaken() {
        store.flush();
        scan(ReadMode.PREFETCH, () -> {
            write(new Random(1), ROWS);
            store.flush();
        });
        assertCurrent();
        assertTrue(store.stats().get("range_cache_hits") > 0);
    }

    @Seeded(runs = 3)
    void staysCurrentBesideCommitsAndFlushes(long seed) throws Exception {
        Random random = new Random(seed);
        AtomicBoolean isDone = new AtomicBoolean();
        FutureTask<?> filler = new FutureTask<>(
                () -> {
                    while (!isDone.get()) {
                        scan(ReadMode.PREFETCH, () -> {});
                    }
                },
                null);
        new Thread(filler, "filler").start();
        try {
            for (int round = 0; round < 500; round++) {
                for (int commits = random.nextInt(6); commits > 0; commits--) { // several evict an unread range
                    write(random, 20);
                }
                if (round % 100 == 0) {
                    store.flush();
                }
                assertCurrent();
            }
        } finally {
            isDone.set(true);
            filler.get();
        }
    }
}
