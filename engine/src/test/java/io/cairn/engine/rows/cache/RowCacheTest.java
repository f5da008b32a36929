package io.cairn.engine.rows.cache;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.budget.NativeMemory;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStoreContract;
import io.cairn.testing.Seeded;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.junit.jupiter.api.Test;

class RowCacheTest {
    private final CachedRows cached = rows(2 << 20);
    private final RowCache cache = cached.of(RowCache.Kind.METAS);
    private final BatchRows batch = new BatchRows();

    @Test
    void findsWhatWasWritten() {
        put(1, "a", "row");
        assertEquals("row", find(1, "a"));
        assertSame(RowCache.MISS, raw(1, "b"));
        assertSame(RowCache.MISS, raw(2, "a"));
        put(1, "a", "raw");
        assertEquals("raw", find(1, "a"));
        put(1, "a", "a much longer row than there was before");
        assertEquals("a much longer row than there was before", find(1, "a"));
        put(1, "a", "");
        assertEquals("", find(1, "a"));
    }

    @Test
    @SuppressWarnings("NullAway") // the missing key makes the update fail
    void anUpdateThatFailsHalfwayLeavesNoOutdatedRow() {
        put(1, "a", "old");
        BatchRows failing = new BatchRows();
        failing.of(Family.META).add(0, 1, null, bytes("row"));
        failing.putMeta(hash(1, "a"), 1, bytes("a"), bytes("new"));
        assertThrows(NullPointerException.class, () -> cache.committed(failing));
        assertSame(RowCache.MISS, raw(1, "a"));
        put(1, "a", "later");
        assertEquals("later", find(1, "a"));
    }

    @Test
    void theIndexDoesNotGrowWithTheRowsOfDroppedVersions() {
        int rows = 20_000;
        CachedRows all = rows(64 << 20);
        RowCache elements = all.of(RowCache.Kind.ELEMENTS);
        for (long version = 1; version <= 12; version++) {
            elements.ended(new RowRange(Family.ROWS, versionStart(version - 1), versionStart(version)));
            BatchRows added = new BatchRows();
            added.begins(version);
            for (int i = 0; i < rows; i++) {
                byte[] key = ByteBuffer.allocate(12).putLong(version).putInt(i).array();
                added.putNew(Family.ROWS, key, bytes("row"));
            }
            elements.committed(added);
        }
        Map<String, Long> stats = new HashMap<>();
        all.stats(stats);
        assertTrue(stats.get("element_cache_rows") < 4L * rows, stats.toString());
        assertEquals(0, stats.get("element_cache_evictions"));
        for (int i = 0; i < rows; i++) {
            byte[] key = ByteBuffer.allocate(12).putLong(12).putInt(i).array();
            assertArrayEquals(bytes("row"), elements.find(RowHash.of(key), 0, key));
        }
    }

    private static byte[] versionStart(long version) {
        return ByteBuffer.allocate(Long.BYTES).putLong(version).array();
    }

    @Test
    void remembersThatADeletedKeyIsAbsent() {
        put(1, "a", "row");
        delete(1, "a");
        assertSame(RowChanges.DELETED, raw(1, "a"));
        put(1, "a", "row of another length");
        assertEquals("row of another length", find(1, "a"));
        delete(1, "unknown");
        assertSame(RowCache.MISS, raw(1, "unknown"));
    }

    @Test
    void fillsOnlyWithoutAConcurrentWrite() {
        int stamp = cache.stamp(hash(1, "a"));
        cache.fill(hash(1, "a"), 1, bytes("a"), null, stamp);
        assertSame(RowChanges.DELETED, raw(1, "a"));

        stamp = cache.stamp(hash(1, "b"));
        put(1, "b", "new");
        cache.fill(hash(1, "b"), 1, bytes("b"), bytes("old"), stamp);
        assertEquals("new", find(1, "b"));

        stamp = cache.stamp(hash(1, "c"));
        delete(1, "c");
        cache.fill(hash(1, "c"), 1, bytes("c"), bytes("old"), stamp);
        assertSame(RowCache.MISS, raw(1, "c"));
    }

    @Test
    void refillAddsOnlyMissingRows() {
        put(1, "known", "row");
        assertTrue(cache.refill(
                List.of(row("known"), row("other"), new RowCache.Row(hash(1, "gone"), 1, bytes("gone"), null))));
        assertEquals(2, figure("row_cache_rows"));
        assertEquals("row", find(1, "known"));
        assertNotNull(find(1, "other"));
        assertSame(RowCache.MISS, raw(1, "gone"));
    }

    @Test
    void isRefilledUntilItIsFull() {
        put(1, "first", "row");
        int refilled = 0;
        while (cache.refill(List.of(row("key" + refilled)))) {
            refilled++;
        }
        assertTrue(refilled > 1000, "refilled " + refilled);
        assertEquals(0, figure("row_cache_evictions"));
        assertEquals("row", find(1, "first"));
    }

    private static RowCache.Row row(String key) {
        return new RowCache.Row(hash(1, key), 1, bytes(key), new byte[500]);
    }

    @Test
    void rejectsAStaleFillAfterTheNewerRowIsEvicted() {
        int hash = hash(1, "a");
        int stamp = cache.stamp(hash);
        fill("a", "old"); // another reader was first
        put(1, "a", "new");
        for (int i = 0; i < 100_000; i++) {
            fill("other " + i, "x".repeat(1000));
        }
        cache.fill(hash, 1, bytes("a"), bytes("old"), stamp);
        assertSame(RowCache.MISS, cache.find(hash, 1, bytes("a")));
    }

    @Test
    void keepsElementsOnlyOnceTheyWereRead() {
        RowCache elements = rows(2 << 20).of(RowCache.Kind.ELEMENTS);
        byte[] key = RowStoreContract.row(7, 1);
        int hash = RowHash.of(key);
        batch.put(Family.ROWS, key, bytes("v"));
        elements.committed(batch);
        assertSame(RowCache.MISS, elements.find(hash, 0, key));
        elements.fill(hash, 0, key, bytes("v"), elements.stamp(hash));
        assertArrayEquals(bytes("v"), elements.find(hash, 0, key));
        batch.clear();
        batch.put(Family.ROWS, key, bytes("a longer value than before"));
        elements.committed(batch);
        assertArrayEquals(bytes("a longer value than before"), elements.find(hash, 0, key));
    }

    @Test
    void keysAndRowsAroundTheLargestRecordAreCachedWholeOrNotAtAll() {
        for (int length = RowLog.RECORD_MAX - 40; length <= RowLog.RECORD_MAX + 1; length++) {
            String text = "x".repeat(length);
            boolean fits = RowLog.recordBytes(bytes("a"), bytes(text)) <= RowLog.RECORD_MAX;
            put(1, "a", text);
            assertArrayEquals(fits ? bytes(text) : RowCache.MISS, raw(1, "a"));
            put(1, text, "a");
            assertArrayEquals(fits ? bytes("a") : RowCache.MISS, raw(1, text));
        }
    }

    @Test
    void evictsARowThatHasBecomeTooLarge() {
        put(1, "a", "row");
        write(cache, 1, bytes("a"), new byte[RowLog.RECORD_MAX]);
        assertSame(RowCache.MISS, raw(1, "a"));
    }

    @Test
    void staysBoundedAndCorrectWhileItEvicts() {
        Random random = new Random(9);
        Map<String, byte[]> model = new HashMap<>();
        int found = 0;
        for (int step = 0; step < 300_000; step++) {
            String key = "key" + random.nextInt(20_000);
            if (random.nextInt(3) == 0) {
                byte[] row = new byte[random.nextInt(600)];
                random.nextBytes(row);
                write(cache, 1, bytes(key), row);
                model.put(key, row);
            } else {
                byte[] row = raw(1, key);
                if (row != RowCache.MISS) {
                    found++;
                    assertArrayEquals(model.get(key), row);
                }
            }
        }
        assertTrue(found > 10_000, "found " + found);
        assertTrue(figure("row_cache_bytes") <= 2 << 20, () -> stats().toString());
        assertTrue(figure("row_cache_evictions") > 0, () -> stats().toString());
        assertTrue(figure("row_cache_live_bytes") > 1 << 19, () -> stats().toString());
    }

    /** Others take memory outside the heap, too; a cache that could not grow would end all writes. */
    @Test
    void stopsGrowingWhenMemoryIsExhausted() {
        AtomicInteger left = new AtomicInteger(5 << 19);
        CacheMemory little = new CacheMemory(16 << 20, bytes -> {
            if (left.get() < bytes) {
                throw new OutOfMemoryError("Cannot reserve " + bytes + " bytes of direct buffer memory");
            }
            left.addAndGet(-bytes);
            return new NativeMemory(bytes);
        });
        RowCache poor = new CachedRows(16 << 20, little, MemoryPool.unlimited()).of(RowCache.Kind.METAS);
        int found = 0;
        for (int i = 0; i < 100_000; i++) {
            write(poor, 1, bytes("key" + i), bytes("a row of some length " + i));
            int known = i - i % 1000;
            byte[] row = poor.find(hash(1, "key" + known), 1, bytes("key" + known));
            if (row != RowCache.MISS) {
                found++;
                assertArrayEquals(bytes("a row of some length " + known), row);
            }
        }
        assertTrue(found > 90_000, "found " + found);
    }

    @Test
    void keepsHotRowsWhileColdOnesPassThrough() {
        for (int i = 0; i < 100; i++) {
            put(1, "hot" + i, "row " + i);
        }
        for (int cold = 0; cold < 100_000; cold++) {
            put(1, "cold" + cold, "a row that nobody reads");
            if (cold % 10 == 0) {
                find(1, "hot" + cold / 10 % 100);
            }
        }
        int kept = 0;
        for (int i = 0; i < 100; i++) {
            kept += raw(1, "hot" + i) == RowCache.MISS ? 0 : 1;
        }
        assertTrue(kept >= 95, "kept " + kept);
    }

    @Test
    void admitsNearlyEveryRowEvenIfAllOthersAreRead() {
        int declined = 0;
        for (int i = 0; i < 100_000; i++) {
            fill("key" + i, "a row that fills the cache, and is read");
            declined += raw(1, "key" + i) == RowCache.MISS ? 1 : 0;
            find(1, "key" + Math.max(0, i - 5000));
        }
        assertTrue(declined < 5000, "declined " + declined);
    }

    @Test
    void forgetsARowWhoseLongerSuccessorIsDeclined() {
        for (int i = 0; i < 100_000; i++) {
            String key = "key" + i % 30_000;
            String row = "x".repeat(10 + i / 30_000 * 10);
            put(1, key, row);
            String found = find(1, key);
            assertTrue(found.equals(row) || found.equals("(miss)"), found);
            find(1, "key" + (i + 25_000) % 30_000);
        }
    }

    private void fill(String key, String row) {
        cache.fill(hash(1, key), 1, bytes(key), bytes(row), cache.stamp(hash(1, key)));
    }

    @Test
    void keepsColdRowsWhileHotOnesGrowAndShrink() {
        put(1, "cold", "row");
        for (int i = 0; i < 200_000; i++) {
            put(1, "hot", "x".repeat(1 + i % 100));
        }
        assertEquals("row", find(1, "cold"));
    }

    /** Beside rows of another version whose hashes crowd in one half, so that tables of the index have not split equally often. */
    @Test
    void samplesUniformlyFromACompleteVersion() {
        int count = 20_000;
        RowCache elements = rows(32 << 20).of(RowCache.Kind.ELEMENTS);
        batch.begins(1);
        batch.begins(2);
        for (int i = 0; i < 3 * count; i++) {
            byte[] key = element(i < count ? 1 : 2, i);
            if (i < count || RowHash.of(key) >= 0) {
                batch.putNew(Family.ROWS, key, bytes("row " + i));
            }
        }
        elements.committed(batch);
        batch.clear();
        assertEven(elements, 0, count);

        for (int i = 0; i < count / 2; i++) {
            batch.delete(Family.ROWS, element(1, i));
        }
        elements.committed(batch);
        batch.clear();
        assertEven(elements, count / 2, count);

        batch.putNew(Family.ROWS, element(1, 0), new byte[10 << 10]);
        elements.committed(batch);
        assertTrue(elements.random(element(1, 0), count, 10, new Random(1)).isEmpty(), "one row is too long for it");
    }

    @Test
    void keepsNoEntryForDeletedElementsOfACompleteVersion() {
        RowCache elements = cached.of(RowCache.Kind.ELEMENTS);
        batch.begins(1);
        batch.putNew(Family.ROWS, element(1, 7), bytes("row"));
        elements.committed(batch);
        batch.clear();
        batch.delete(Family.ROWS, element(1, 7));
        elements.committed(batch);
        assertEquals(0, figure("element_cache_rows"));
        assertSame(RowChanges.DELETED, elements.find(RowHash.of(element(1, 7)), 0, element(1, 7)));
    }

    private static void assertEven(RowCache elements, int from, int to) {
        int[] hits = new int[to];
        Random random = new Random(7);
        int draws = 0;
        while (draws < 10 * (to - from)) {
            for (RowCursor.Pick drawn : elements.random(element(1, 0), to - from, 50, random)) {
                int number = ByteBuffer.wrap(drawn.key()).getInt(Long.BYTES);
                assertArrayEquals(bytes("row " + number), drawn.value());
                hits[number]++;
                draws++;
            }
        }
        double mean = (double) draws / (to - from);
        double chiSquare = 0;
        for (int i = 0; i < to; i++) {
            chiSquare += i < from ? hits[i] * 1e6 : (hits[i] - mean) * (hits[i] - mean) / mean;
        }
        int freedom = to - from - 1;
        assertTrue(chiSquare < freedom + 4 * Math.sqrt(2.0 * freedom), "chi square is " + chiSquare);
    }

    private static byte[] element(long version, int number) {
        return ByteBuffer.allocate(12).putLong(version).putInt(number).array();
    }

    /**
     * One writer, readers that fill from the map behind the cache. A read must give a state no older than what was written
     * before it began and no younger than what was begun before it ended.
     */
    @Seeded(runs = 1, longRuns = 200)
    void neverServesAnOlderRowOnceAWriteHasReturned(long seed) throws Exception {
        int keys = 3000;
        AtomicReferenceArray<byte[]> behind = new AtomicReferenceArray<>(keys);
        AtomicIntegerArray begun = new AtomicIntegerArray(keys);
        AtomicIntegerArray done = new AtomicIntegerArray(keys);
        AtomicBoolean stop = new AtomicBoolean();
        List<Throwable> failures = new ArrayList<>();
        List<Thread> readers = new ArrayList<>();
        for (int t = 0; t < 3; t++) {
            Random random = new Random(seed + t + 1);
            readers.add(new Thread(() -> {
                try {
                    while (!stop.get()) {
                        readOne(random.nextInt(keys), behind, begun, done);
                    }
                } catch (Throwable e) {
                    synchronized (failures) {
                        failures.add(e);
                    }
                }
            }));
        }
        readers.forEach(Thread::start);
        Random random = new Random(seed);
        for (int number = 1; number < 400_000 && failures.isEmpty(); number++) {
            int at = random.nextInt(random.nextBoolean() ? 30 : keys);
            writeOne(at, number, random, behind, begun, done);
        }
        stop.set(true);
        for (Thread reader : readers) {
            reader.join();
        }
        assertEquals(List.of(), failures);
    }

    /** Numbers divisible by seven are deletes; a row starts with its number. */
    private void writeOne(
            int at,
            int number,
            Random random,
            AtomicReferenceArray<byte[]> behind,
            AtomicIntegerArray begun,
            AtomicIntegerArray done) {
        byte[] key = bytes("k" + at);
        byte[] row = number % 7 == 0
                ? null
                : (number + ":" + "x".repeat(random.nextInt(random.nextInt(20) == 0 ? 2000 : 60)))
                        .getBytes(StandardCharsets.UTF_8);
        begun.set(at, number);
        behind.set(at, row);
        write(cache, 1, key, row);
        done.set(at, number);
    }

    private void readOne(
            int at, AtomicReferenceArray<byte[]> behind, AtomicIntegerArray begun, AtomicIntegerArray done) {
        byte[] key = bytes("k" + at);
        int hash = KeyHash.of(1, key);
        int min = done.get(at);
        byte[] row = cache.find(hash, 1, key);
        if (row == RowCache.MISS) {
            int stamp = cache.stamp(hash);
            row = behind.get(at);
            cache.fill(hash, 1, key, row, stamp);
        } else if (row == RowChanges.DELETED) {
            row = null;
        }
        int max = begun.get(at);
        if (row == null) {
            // Absent at first, after a delete, or in the middle of a span that may hold one.
            boolean possible = min == 0 || min % 7 == 0 || max != min;
            assertTrue(possible, "absent between " + min + " and " + max);
            return;
        }
        String text = new String(row, StandardCharsets.UTF_8);
        int number = Integer.parseInt(text.substring(0, text.indexOf(':')));
        assertTrue(number >= min && number <= max, number + " is not between " + min + " and " + max);
    }

    // ---- shorthand

    private static CachedRows rows(long bytes) {
        return CachedRows.open(bytes, MemoryPool.unlimited());
    }

    private void put(int namespace, String key, String row) {
        write(cache, namespace, bytes(key), bytes(row));
    }

    private void delete(int namespace, String key) {
        write(cache, namespace, bytes(key), null);
    }

    private void write(RowCache to, int namespace, byte[] key, byte[] row) {
        int hash = KeyHash.of(namespace, key);
        if (row == null) {
            batch.deleteMeta(hash, namespace, key);
        } else {
            batch.putMeta(hash, namespace, key, row);
        }
        to.committed(batch);
        batch.clear();
    }

    private byte[] raw(int namespace, String key) {
        return cache.find(hash(namespace, key), namespace, bytes(key));
    }

    private String find(int namespace, String key) {
        byte[] row = raw(namespace, key);
        return row == RowCache.MISS ? "(miss)" : new String(row, StandardCharsets.UTF_8);
    }

    private long figure(String name) {
        return stats().getOrDefault(name, -1L);
    }

    private Map<String, Long> stats() {
        Map<String, Long> stats = new LinkedHashMap<>();
        cached.stats(stats);
        return stats;
    }

    private static int hash(int namespace, String key) {
        return KeyHash.of(namespace, bytes(key));
    }
}
