package io.cairn.engine.rows;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SortedSet;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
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
        store = RocksRowStore.open(
                directory.resolve("rows"), RocksOptions.small().withWriteBufferBytes(8 << 20));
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
        try (RowCursor cursor = store.cursor(Family.EXPIRES, begin, to == null ? null : due(to), ReadMode.DISK)) {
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
    void doesNotRescanTombstonesOfProcessedRows() {
        int rows = 20_000;
        write(batch -> {
            for (int i = 0; i < rows; i++) {
                batch.put(Family.EXPIRES, due(i), NOTHING);
                batch.put(Family.SYSTEM, mark(i), NOTHING);
            }
        });
        store.flush();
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
        assertTrue(skipped() <= rows, "skipped " + skipped());
        store.flush();
        due(0, (long) rows, 1);
        marks();
        long before = skipped();
        for (int i = 0; i < 10; i++) {
            assertEquals(List.of(), due(0, rows + 10L, 1));
            assertEquals(0, marks());
        }
        long skipped = skipped() - before;
        assertTrue(skipped <= 10 * RocksDatabase.SKIPPED_MAX, "skipped " + skipped);
    }

    private int marks() {
        int found = 0;
        try (RowCursor cursor = store.cursor(Family.SYSTEM, new byte[] {KIND}, new byte[] {KIND + 1}, ReadMode.DISK)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                found++;
            }
        }
        return found;
    }

    /** Rows that come before those that are known to be the first, in ranges of every kind. */
    @Seeded(runs = 5, longRuns = 500)
    void agreesWithTheModel(long seed) {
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
    void missesNoRowUnderConcurrentWrites(long seed) throws InterruptedException {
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

    /** The rows of a flush. */
    private static RowCursor flushed(long... times) {
        MemoryRowStore rows = new MemoryRowStore();
        RowBatch batch = rows.newBatch();
        Arrays.stream(times).forEach(at -> batch.put(Family.EXPIRES, due(at), NOTHING));
        rows.write(batch);
        return rows.cursor(Family.EXPIRES, NOTHING, null, ReadMode.DISK);
    }

    /** Lists the gaps, with a + for the position just after a key. */
    private static String text(Gaps gaps) {
        StringJoiner all = new StringJoiner(" ");
        for (Gaps.Gap gap = gaps.nearest(NOTHING, true); gap != null; gap = gaps.nearest(gap.to(), true)) {
            all.add(text(gap.from()) + ".." + text(gap.to()));
        }
        return all.toString();
    }

    private static String text(byte[] position) {
        return ByteBuffer.wrap(position).getLong() + (position.length > Long.BYTES ? "+" : "");
    }

    @Test
    void aFlushLeavesTheOuterPartsOfEachGap() {
        Gaps gaps = new Gaps();
        for (int from = 10; from < 90; from += 20) {
            gaps.add(gaps.version(), due(from), due(from + 10));
        }
        gaps.split(flushed(5, 12, 14, 17, 20, 50, 85));
        assertEquals("10..12 17+..20 30..40 50+..60 70..80", text(gaps));
    }

    @Test
    void aCursorThatWasOpenedBeforeAFlushRecordsNothing() {
        Gaps gaps = new Gaps();
        long version = gaps.version();
        gaps.split(flushed(5));
        gaps.add(version, due(1), due(9));
        assertEquals("", text(gaps));
    }

    @Test
    void aFlushDuringASearchShortensItsGap() {
        Gaps gaps = new Gaps();
        gaps.search(due(10), due(20), true, () -> {
            gaps.split(flushed(5, 14, 16));
            return due(19);
        });
        gaps.search(due(30), due(40), false, () -> {
            gaps.split(flushed(34, 36, 40));
            return due(31);
        });
        assertEquals("10..14 36+..40", text(gaps));
    }
}
