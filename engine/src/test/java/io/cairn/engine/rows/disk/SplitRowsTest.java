package io.cairn.engine.rows.disk;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.types.Workbench;
import io.cairn.testing.Seeded;
import java.io.File;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Long meta rows, which the disk store keeps as a head and a value row. */
final class SplitRowsTest {
    private static final long LATER = Workbench.NOW + 1_000_000;
    private static final byte[] KEY = bytes("key");
    private static final int[] LENGTHS = {0, 100, SplitRow.INLINE_MAX_BYTES, SplitRow.INLINE_MAX_BYTES + 1, 1000, 65_536
    };

    /** A row cache of this size works like a larger one, but no store fits, so it takes only heads of written values. */
    private static final int HEADS_ONLY = 1 << 10;

    @TempDir
    Path directory;

    private Workbench bench = new Workbench(new MemoryRowStore(), Limits.DEFAULT);

    @AfterEach
    void close() {
        bench.close();
    }

    /** Flushes and reopens the store, so that nothing is buffered or cached. */
    private void reopen(long rowCacheBytes) {
        bench.commit();
        bench.store.flush();
        bench.close();
        RocksOptions options = RocksOptions.small().withRowCacheBytes(rowCacheBytes);
        bench = new Workbench(RocksRowStore.open(directory.resolve("rows"), options), Limits.DEFAULT);
        if (rowCacheBytes == HEADS_ONLY) {
            RowBatch filler = bench.store.newBatch();
            filler.put(Family.ROWS, new byte[Long.BYTES], new byte[HEADS_ONLY]);
            bench.store.write(filler);
            bench.store.flush();
            ((DiskStore) bench.store).reviewCaches(0);
        }
    }

    private void reopen() {
        reopen(2 << 20);
    }

    private static byte[] string(int length, int content, long expireAtMillis) {
        byte[] value = new byte[length];
        Arrays.fill(value, (byte) content);
        return MetaRow.of(ValueType.STRING, Encoding.RAW, false, expireAtMillis, value);
    }

    private CommittableBatch locked(byte[] key) {
        assertTrue(bench.batch.tryLock(0, key));
        return bench.batch;
    }

    private void set(byte[] key, byte @Nullable [] row) {
        locked(key).set(0, key, row);
    }

    private void expire(byte[] key, long atMillis) {
        set(key, MetaRow.withExpiry(Objects.requireNonNull(locked(key).writeHead(0, key)), atMillis));
    }

    private static Map<String, byte[]> rows(RowView view, Family family) {
        Map<String, byte[]> rows = new TreeMap<>();
        try (RowCursor cursor = view.cursor(family, new byte[0], null, ReadMode.DISK)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                rows.put(Workbench.text(MetaKey.name(cursor.key())), cursor.value());
            }
        }
        return rows;
    }

    @Seeded(runs = 2, longRuns = 100)
    void keepsHeadsAndValueRowsPaired(long seed) {
        compareWithModel(seed, 2 << 20, 1 << 20, 0);
    }

    @Seeded(runs = 2, longRuns = 100)
    void keepsThemPairedIfOnlyHeadsAreCached(long seed) {
        compareWithModel(seed, HEADS_ONLY);
    }

    private void compareWithModel(long seed, int... rowCacheBytes) {
        Random random = new Random(seed);
        Map<String, byte[]> model = new TreeMap<>();
        reopen(rowCacheBytes[0]);
        for (int round = 0; round < 12; round++) {
            for (int step = 0; step < 60; step++) {
                change(random, model);
                String name = "key" + random.nextInt(20);
                if (random.nextInt(3) == 0) {
                    assertArrayEquals(model.get(name), bench.batch.read(0, bytes(name)), name);
                    bench.commit();
                    if (random.nextInt(20) == 0) {
                        bench.store.flush();
                    }
                }
            }
            bench.commit();
            assertEquals(
                    model.keySet().stream()
                            .filter(name -> SplitRow.hasValueRow(model.get(name)))
                            .toList(),
                    List.copyOf(rows(bench.store, Family.VALUES).keySet()));
            if (random.nextBoolean()) {
                reopen(rowCacheBytes[random.nextInt(rowCacheBytes.length)]);
            }
            if (random.nextInt(4) == 0) {
                ((DiskStore) bench.store).refillCaches(MetaRow::versionOfElements);
            }
        }
        try (RowView checkpoint = bench.store.checkpoint(directory.resolve("checkpoint"))) {
            Map<String, byte[]> scanned = rows(checkpoint, Family.META);
            assertEquals(model.keySet(), scanned.keySet());
            model.forEach((name, row) -> {
                assertArrayEquals(row, scanned.get(name), name);
                assertArrayEquals(row, checkpoint.get(Family.META, MetaKey.of(0, bytes(name)), ReadMode.DISK));
            });
        }
    }

    private void change(Random random, Map<String, byte[]> model) {
        String name = "key" + random.nextInt(20);
        long due = random.nextBoolean() ? MetaRow.NO_EXPIRY : LATER + random.nextInt(1000);
        byte[] before = model.get(name);
        int kind = before == null ? 0 : random.nextInt(6);
        if (kind < 2) {
            model.put(
                    name,
                    before != null && random.nextBoolean() // the same head
                            ? string(SplitRow.payloadBytes(before), random.nextInt(), MetaRow.expireAtMillis(before))
                            : string(LENGTHS[random.nextInt(LENGTHS.length)], random.nextInt(), due));
            set(bytes(name), model.get(name));
        } else if (kind < 5) {
            model.put(name, MetaRow.withExpiry(Objects.requireNonNull(before), due));
            expire(bytes(name), due);
        } else {
            String other = "key" + random.nextInt(20);
            byte[] row = bench.row(bytes(name));
            set(bytes(name), null);
            set(bytes(other), row);
            model.put(other, model.remove(name));
        }
    }

    @Test
    void changesExpiryWithoutReadingOrWritingTheValue() {
        reopen();
        set(KEY, string(1000, 1, MetaRow.NO_EXPIRY));
        reopen();
        assertTrue(SplitRow.isHead(Objects.requireNonNull(bench.batch.readHead(0, KEY))));
        expire(KEY, LATER);
        assertArrayEquals(string(1000, 1, LATER), bench.row(KEY));
        reopen();
        assertArrayEquals(
                string(1000, 1, MetaRow.NO_EXPIRY),
                rows(bench.store, Family.VALUES).get("key"));
        assertArrayEquals(string(1000, 1, LATER), bench.batch.read(0, KEY));
    }

    /** The batch keeps only the head of the first key, but its value row is still in the write buffer. */
    @ParameterizedTest
    @ValueSource(ints = {0, HEADS_ONLY, 2 << 20})
    void changesExpiryOfABufferedValueAfterLoadingAnotherKey(int rowCacheBytes) {
        reopen(rowCacheBytes);
        set(KEY, string(1000, 1, MetaRow.NO_EXPIRY));
        bench.commit();
        locked(KEY).writeHead(0, KEY);
        set(bytes("other"), string(1000, 2, MetaRow.NO_EXPIRY));
        assertArrayEquals(string(1000, 1, MetaRow.NO_EXPIRY), bench.row(KEY));
        expire(KEY, LATER);
        bench.commit();
        assertArrayEquals(string(1000, 1, LATER), bench.batch.read(0, KEY));
        reopen();
        assertArrayEquals(string(1000, 1, LATER), bench.batch.read(0, KEY));
    }

    @Test
    void overwritesWithoutGarbageMarkers() {
        reopen();
        set(KEY, string(1000, 1, MetaRow.NO_EXPIRY));
        reopen();
        int systemRows = rows(bench.store, Family.SYSTEM).size();
        set(KEY, string(2000, 2, MetaRow.NO_EXPIRY));
        bench.commit();
        assertEquals(systemRows, rows(bench.store, Family.SYSTEM).size());
        assertEquals(1, rows(bench.store, Family.VALUES).size());
    }

    @Test
    void overwriteWithTheSameLengthAndExpiryWritesOnlyTheValueRow() {
        reopen();
        set(KEY, string(1000, 1, LATER));
        reopen(0);
        long before = bufferedRows();
        set(KEY, string(1000, 2, LATER));
        bench.commit();
        long withoutHead = bufferedRows() - before;
        assertArrayEquals(string(1000, 2, LATER), bench.batch.read(0, KEY));
        set(KEY, string(1001, 3, LATER));
        bench.commit();
        assertEquals(withoutHead + 1, bufferedRows() - before);
        reopen(0);
        set(KEY, string(1001, 4, LATER));
        bench.commit();
        expire(KEY, LATER + 1);
        bench.commit();
        assertArrayEquals(string(1001, 4, LATER + 1), bench.batch.read(0, KEY));
    }

    private long bufferedRows() {
        return Objects.requireNonNull(bench.store.stats().get("pending_rows"));
    }

    /** Such a row looks like a joined one, but META has no head yet. It may come from any layer of the store. */
    @ParameterizedTest
    @ValueSource(strings = {"buffer", "journal", "file", "warmed cache"})
    void overwriteWithTheSameLengthReplacesARowOfAnEarlierRelease(String source) {
        reopen();
        RowBatch former = new BatchRows();
        former.putMeta(KeyHash.of(0, KEY), 0, KEY, string(1000, 1, LATER));
        bench.store.write(former);
        if (source.equals("journal")) {
            await("the journal has the row", this::hasJournal);
            bench.close();
            bench = new Workbench(RocksRowStore.open(directory.resolve("rows"), RocksOptions.small()), Limits.DEFAULT);
        } else if (!source.equals("buffer")) {
            reopen();
        }
        if (source.equals("warmed cache")) {
            ((DiskStore) bench.store).refillCaches(MetaRow::versionOfElements);
            await("the row is cached", () -> bench.store.peekPrefix(KeyHash.of(0, KEY), 0, KEY, 1) != null);
        }
        assertArrayEquals(string(1000, 1, LATER), bench.row(KEY));
        set(KEY, string(1000, 2, LATER));
        reopen();
        assertArrayEquals(string(1000, 2, LATER), bench.batch.read(0, KEY));
    }

    private static void await(String what, BooleanSupplier condition) {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - deadline < 0, "timed out waiting until " + what);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
        }
    }

    private boolean hasJournal() {
        File[] files = directory.resolve("rows").toFile().listFiles();
        return Arrays.stream(Objects.requireNonNull(files))
                .anyMatch(file -> file.getName().startsWith("buffer-") && file.length() > 1000);
    }

    @Test
    void cachesTheValueInPlaceOfItsHead() {
        reopen();
        set(KEY, string(1000, 1, LATER));
        reopen();
        int hash = KeyHash.of(0, KEY);
        bench.store.head(hash, 0, KEY, ReadMode.DISK);
        bench.store.meta(hash, 0, KEY, ReadMode.DISK);
        assertArrayEquals(string(1000, 1, LATER), bench.store.peekPrefix(hash, 0, KEY, Integer.MAX_VALUE));
    }

    @Test
    void aStoreThatOutgrowsItsCacheKeepsOnlyHeadsOfWrittenValues() {
        reopen();
        DiskStore store = (DiskStore) bench.store;
        store.reviewCaches(0);
        set(KEY, string(1000, 1, LATER));
        bench.commit();
        assertArrayEquals(string(1000, 1, LATER), cached(KEY));

        Random random = new Random(1);
        for (int i = 0; i < 200; i++) {
            byte[] value = new byte[20_000];
            random.nextBytes(value);
            set(bytes("filler" + i), MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, value));
            bench.commit();
        }
        store.compactions().compactUrgently();
        store.reviewCaches(0);
        set(bytes("later"), string(1000, 2, LATER));
        bench.commit();
        assertArrayEquals(SplitRow.head(string(1000, 2, LATER)), cached(bytes("later")));
    }

    @Test
    void anEventLoopReadsAndCachesABufferedValueWhoseHeadIsCached() {
        reopen(HEADS_ONLY);
        set(KEY, string(1000, 1, LATER));
        bench.commit();
        assertTrue(SplitRow.isHead(cached(KEY)));
        assertDoesNotThrow(() -> bench.store.meta(KeyHash.of(0, KEY), 0, KEY, ReadMode.MEMORY));
        assertArrayEquals(string(1000, 1, LATER), cached(KEY));
    }

    /**
     * Runs every sequence of three steps while a reader, which has found the cached head, is about to look up the value
     * row. The reader must return a row that the key has had meanwhile, and must not leave an outdated one in the cache.
     */
    @Test
    void aReaderOfAValueRowIsOvertakenInEveryWay() {
        reopen(HEADS_ONLY);
        int kinds = Step.values().length;
        int sequences = kinds * kinds * kinds;
        IntFunction<byte[]> keys = sequence -> bytes("key" + sequence);
        IntStream.range(0, sequences).forEach(sequence -> set(keys.apply(sequence), string(1000, 0, LATER)));
        bench.commit();
        bench.store.flush();
        for (int sequence = 0; sequence < sequences; sequence++) {
            List<Step> steps = IntStream.of(sequence / kinds / kinds, sequence / kinds % kinds, sequence % kinds)
                    .mapToObj(kind -> Step.values()[kind])
                    .toList();
            byte[] key = keys.apply(sequence);
            assertTrue(SplitRow.isHead(cached(key)));
            List<byte @Nullable []> rows = new ArrayList<>(List.of(string(1000, 0, LATER)));
            Thread reader = Thread.currentThread();
            AtomicBoolean isOvertaken = new AtomicBoolean();
            DiskReads.injectFaults(mode -> {
                if (Thread.currentThread().equals(reader) && !isOvertaken.getAndSet(true)) {
                    steps.forEach(step -> rows.add(take(step, key, rows.get(rows.size() - 1), rows.size())));
                }
            });
            try {
                byte[] read = bench.store.meta(KeyHash.of(0, key), 0, key, ReadMode.DISK);
                assertTrue(rows.stream().anyMatch(row -> Arrays.equals(row, read)), steps.toString());
            } finally {
                DiskReads.injectFaults(null);
            }
            assertArrayEquals(rows.get(steps.size()), bench.batch.read(0, key), steps.toString());
        }
    }

    private enum Step {
        OVERWRITE,
        TOGGLE_EXPIRY,
        DELETE,
        FLUSH
    }

    /** Takes a step on a key with the given row, and returns its next one. */
    private byte @Nullable [] take(Step step, byte[] key, byte @Nullable [] row, int content) {
        byte[] next = row;
        if (step == Step.FLUSH) {
            bench.store.flush();
        } else if (step != Step.TOGGLE_EXPIRY) {
            next = step == Step.DELETE ? null : string(1000, content, LATER);
            set(key, next);
        } else if (row != null) {
            next = MetaRow.withExpiry(row, MetaRow.expireAtMillis(row) ^ 1);
            expire(key, MetaRow.expireAtMillis(next));
        }
        bench.commit();
        return next;
    }

    private byte[] cached(byte[] key) {
        return Objects.requireNonNull(bench.store.peekPrefix(KeyHash.of(0, key), 0, key, Integer.MAX_VALUE));
    }

    @Test
    void eventLoopsReadAValueOnlyIfItIsCached() {
        reopen();
        set(KEY, string(1000, 1, LATER));
        reopen(0);
        int hash = KeyHash.of(0, KEY);
        bench.store.head(hash, 0, KEY, ReadMode.DISK);
        assertThrows(WouldBlockException.class, () -> bench.store.meta(hash, 0, KEY, ReadMode.MEMORY));
        assertTrue(SplitRow.isHead(Objects.requireNonNull(bench.store.head(hash, 0, KEY, ReadMode.MEMORY))));

        byte[] row = bench.store.meta(hash, 0, KEY, ReadMode.PREFETCH);
        assertArrayEquals(row, bench.store.meta(hash, 0, KEY, ReadMode.MEMORY));
    }

    @Test
    void refusesToUseAHeadAsAValue() {
        reopen();
        set(KEY, string(1000, 1, LATER));
        reopen();
        byte[] head = Objects.requireNonNull(locked(KEY).writeHead(0, KEY));
        assertThrows(StorageException.class, () -> MetaRow.payload(head));
        assertThrows(IllegalStateException.class, () -> set(bytes("other"), head));
    }

    @Test
    void reportsAMissingValueRow() {
        reopen();
        set(KEY, string(1000, 1, LATER));
        reopen();
        RowBatch damage = bench.store.newBatch();
        damage.deleteValue(KeyHash.of(0, KEY), 0, KEY);
        bench.store.write(damage);
        reopen();
        assertThrows(CorruptStoreException.class, () -> bench.batch.read(0, KEY));
        set(KEY, null); // the key can still be deleted
        bench.commit();
        assertNull(bench.batch.read(0, KEY));
    }

    @Test
    void splitsARowOfAnEarlierReleaseWhenItIsWritten() {
        reopen();
        RowBatch former = new BatchRows();
        former.putMeta(KeyHash.of(0, KEY), 0, KEY, string(1000, 1, MetaRow.NO_EXPIRY));
        bench.store.write(former);
        reopen();
        assertArrayEquals(string(1000, 1, MetaRow.NO_EXPIRY), bench.batch.read(0, KEY));
        assertEquals(Map.of(), rows(bench.store, Family.VALUES));
        expire(KEY, LATER);
        reopen();
        assertTrue(SplitRow.isHead(
                Objects.requireNonNull(rows(bench.store, Family.META).get("key"))));
        assertArrayEquals(string(1000, 1, LATER), bench.batch.read(0, KEY));
    }

    @Test
    void splitsOnlyOnDiskUnderTheSameLayoutFormat() {
        set(KEY, string(1000, 1, LATER));
        bench.commit();
        assertEquals(16, layoutFormat());
        assertFalse(SplitRow.isHead(Objects.requireNonNull(bench.batch.readHead(0, KEY))));
        reopen();
        assertEquals(16, layoutFormat());
        set(KEY, string(1000, 1, LATER));
        bench.commit();
        assertEquals(16, layoutFormat());
    }

    private int layoutFormat() {
        return Objects.requireNonNull(bench.store.get(Family.SYSTEM, bytes("layout"), ReadMode.DISK))[0];
    }

    /**
     * Every write gives a key a higher expiry time, and a value records the time that it was written with. A reader
     * must never see a time go back, or a value with a time that does not belong to it. Some values are too long for
     * the row cache, and the others overflow it.
     */
    @Seeded(runs = 1, longRuns = 20)
    void readersSeeMatchingHeadsAndValuesDuringWritesAndFlushes(long seed) throws Exception {
        raceReadersWithAWriter(seed, 2 << 20);
    }

    @Seeded(runs = 1, longRuns = 20)
    @Tag("full")
    void readersSeeMatchingValuesIfOnlyHeadsAreCached(long seed) throws Exception {
        raceReadersWithAWriter(seed, HEADS_ONLY);
    }

    private void raceReadersWithAWriter(long seed, int rowCacheBytes) throws Exception {
        reopen(rowCacheBytes);
        int keys = 100;
        AtomicLongArray committed = new AtomicLongArray(keys);
        AtomicBoolean isOver = new AtomicBoolean();
        List<FutureTask<?>> readers = new ArrayList<>();
        RowStore store = bench.store;
        for (int i = 0; i < 2; i++) {
            Random random = new Random(seed + i);
            FutureTask<?> reader = new FutureTask<>(() -> read(store, committed, random, isOver), null);
            readers.add(reader);
            new Thread(reader, "reader-" + i).start();
        }
        Random random = new Random(seed);
        try {
            for (int step = 0; step < 3000; step++) {
                int number = random.nextInt(keys);
                long time = committed.get(number) + 1;
                byte[] key = bytes("key" + number);
                if (time % 2 == 0) {
                    expire(key, LATER + time);
                } else {
                    byte[] row = string(number % 4 == 0 ? 40_000 : 25_000, 0, LATER + time);
                    MetaRow.payloadLong(row, 0, time);
                    set(key, row);
                }
                bench.commit();
                committed.set(number, time);
                if (store.isBehind()) {
                    store.flush();
                }
            }
        } finally {
            isOver.set(true);
        }
        for (FutureTask<?> reader : readers) {
            reader.get();
        }
    }

    private static void read(RowStore store, AtomicLongArray committed, Random random, AtomicBoolean isOver) {
        while (!isOver.get()) {
            int number = random.nextInt(committed.length());
            long atLeast = committed.get(number);
            byte[] key = bytes("key" + number);
            store.head(KeyHash.of(0, key), 0, key, ReadMode.DISK);
            byte[] row = store.meta(KeyHash.of(0, key), 0, key, ReadMode.DISK);
            long time = row == null ? 0 : MetaRow.expireAtMillis(row) - LATER;
            assertTrue(time >= atLeast, "an outdated row");
            if (row != null) {
                assertEquals(time - 1 | 1, ByteBuffer.wrap(row).getLong(MetaRow.payloadStart(row)));
            }
        }
    }
}
