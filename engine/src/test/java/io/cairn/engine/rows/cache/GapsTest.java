package io.cairn.engine.rows.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.wal.simulation.Seeded;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the disk store reads rows that are consumed from the front, as in a queue. */
class GapsTest {
    private static final byte[] NOTHING = new byte[0];
    private static final byte KIND = 'v';

    @TempDir
    Path directory;

    private RocksRowStore store;

    @BeforeEach
    void open() {
        store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small());
    }

    @AfterEach
    void close() {
        store.close();
    }

    private static byte[] due(long at) {
        return ByteBuffer.allocate(8).putLong(at).array();
    }

    private static byte[] mark(long number) {
        return ByteBuffer.allocate(9).put(KIND).putLong(number).array();
    }

    private void write(Consumer<RowBatch> changes) {
        RowBatch batch = store.newBatch();
        changes.accept(batch);
        store.write(batch);
        batch.clear();
    }

    private List<Long> due(long from, @Nullable Long to, int limit) {
        List<Long> found = new ArrayList<>();
        byte[] begin = from == 0 ? NOTHING : due(from);
        try (RowCursor cursor = store.cursor(Family.EXPIRES, begin, to == null ? null : due(to), ReadOptions.DISK)) {
            for (cursor.seekToFirst(); cursor.valid() && found.size() < limit; cursor.next()) {
                found.add(ByteBuffer.wrap(cursor.key()).getLong());
            }
        }
        return found;
    }

    private long skipped() {
        return store.stats().get("rows_skipped");
    }

    @Test
    void doesNotWalkOverWhatWasWorkedOff() {
        int rows = 20_000;
        write(batch -> {
            for (int i = 0; i < rows; i++) {
                batch.put(Family.EXPIRES, due(i), NOTHING);
                batch.put(Family.SYSTEM, mark(i), NOTHING);
            }
        });
        int perBatch = 100;
        for (int i = 0; i < rows; i += perBatch) {
            List<Long> found = due(0, (long) rows, perBatch);
            assertEquals(perBatch, found.size());
            assertEquals(i, found.get(0));
            write(batch -> found.forEach(at -> {
                batch.delete(Family.EXPIRES, due(at));
                batch.delete(Family.SYSTEM, mark(at));
            }));
        }
        long limit = 2L * rows / perBatch * (RocksDatabase.SKIPPED_MAX + 2);
        assertTrue(skipped() < limit, "skipped " + skipped()); // each turn over all before it: five times as many
        due(0, (long) rows, 1);
        marks();
        long before = skipped();
        for (int i = 0; i < 10; i++) {
            assertEquals(List.of(), due(0, rows + 10L, 1));
            assertEquals(0, marks());
        }
        long skipped = skipped() - before;
        assertTrue(skipped <= 2 * 10 * (RocksDatabase.SKIPPED_MAX + 2), "skipped " + skipped);
    }

    private int marks() {
        int found = 0;
        try (RowCursor cursor =
                store.cursor(Family.SYSTEM, new byte[] {KIND}, new byte[] {KIND + 1}, ReadOptions.DISK)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                found++;
            }
        }
        return found;
    }

    /** Rows that come before those that are known to be the first, in ranges of every kind. */
    @Seeded(runs = 5, longRuns = 500)
    void findsWhatTheModelHas(long seed) {
        Random random = new Random(seed);
        SortedSet<Long> model = new TreeSet<>();
        for (int step = 0; step < 3000; step++) {
            long at = 1L + random.nextInt(200);
            switch (random.nextInt(6)) {
                case 0, 1 -> {
                    write(batch -> batch.put(Family.EXPIRES, due(at), NOTHING));
                    model.add(at);
                }
                case 2 -> {
                    write(batch -> batch.delete(Family.EXPIRES, due(at)));
                    model.remove(at);
                }
                case 3 -> {
                    if (step % 8 == 0) {
                        store.drop(List.of(new RowRange(Family.EXPIRES, due(0), due(at / 2))));
                        store.flush();
                        model.headSet(at / 2).clear();
                    }
                }
                case 4 -> assertEquals(new ArrayList<>(model.headSet(at)), due(0, at, 1000), "step " + step);
                default -> {
                    long from = random.nextInt(3) == 0 ? 0 : random.nextInt(200);
                    Long to = random.nextBoolean() ? null : from + random.nextInt(50);
                    SortedSet<Long> expected = to == null ? model.tailSet(from) : model.subSet(from, to);
                    assertEquals(new ArrayList<>(expected), due(from, to, 1000), "step " + step);
                }
            }
        }
    }

    /** The thread that works them off misses none, wherever they are added meanwhile. */
    @Seeded(runs = 2, longRuns = 100)
    void losesNothingToWritersMeanwhile(long seed) throws InterruptedException {
        int rows = 30_000;
        AtomicInteger added = new AtomicInteger();
        Thread writer = new Thread(() -> {
            Random random = new Random(seed);
            for (int i = 0; i < rows; i++) {
                long at = ((long) random.nextInt(1000) << 32) + i;
                write(batch -> batch.put(Family.EXPIRES, due(at), NOTHING));
                added.incrementAndGet();
            }
        });
        writer.start();
        Random random = new Random(seed + 1);
        int seen = 0;
        while (true) {
            boolean last = added.get() == rows;
            List<Long> found = due(0, Long.MAX_VALUE, 1 + random.nextInt(64));
            write(batch -> found.forEach(at -> batch.delete(Family.EXPIRES, due(at))));
            seen += found.size();
            if (last && found.isEmpty()) {
                break;
            }
        }
        writer.join();
        assertEquals(rows, seen);
    }

    /** One row is written just as a look ends: wherever it falls, no gap has it. */
    @Test
    void neverHaveARowThatWasAddedInThatMoment() throws InterruptedException {
        int rounds = 10_000;
        AtomicInteger begun = new AtomicInteger();
        AtomicInteger ended = new AtomicInteger();
        AtomicBoolean written = new AtomicBoolean();
        AtomicReference<Gaps> gaps = new AtomicReference<>(new Gaps(Family.EXPIRES));
        BatchRows batch = new BatchRows();
        batch.put(Family.EXPIRES, due(5), NOTHING);
        Thread writer = new Thread(() -> {
            Random random = new Random(1);
            for (int round = 1; round <= rounds; round++) {
                while (begun.get() < round) {
                    Thread.onSpinWait();
                }
                spin(random.nextInt(12));
                written.set(true);
                gaps.get().committed(batch);
                ended.set(round);
            }
        });
        writer.start();
        int lost = 0;
        Random random = new Random(2);
        for (int round = 1; round <= rounds; round++) {
            written.set(false);
            Gaps fresh = new Gaps(Family.EXPIRES);
            gaps.set(fresh);
            begun.set(round);
            spin(random.nextInt(12));
            assertTrue(fresh.beginSearch(NOTHING));
            fresh.endSearch(written.get() ? due(5) : due(9));
            while (ended.get() < round) {
                LockSupport.parkNanos(1); // there may be few processors
            }
            lost += Arrays.compareUnsigned(fresh.skipGap(NOTHING), due(5)) > 0 ? 1 : 0;
        }
        writer.join();
        assertEquals(0, lost);
    }

    private static void spin(int times) {
        for (int i = 0; i < times; i++) {
            Thread.onSpinWait();
        }
    }
}
