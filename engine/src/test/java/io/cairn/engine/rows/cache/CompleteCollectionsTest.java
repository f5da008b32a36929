package io.cairn.engine.rows.cache;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStoreContract;
import io.cairn.testing.Seeded;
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
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.junit.jupiter.api.Test;

/** Tests what the element cache knows about collection versions whose rows it has seen since their creation. */
class CompleteCollectionsTest {
    private static final byte[] TOO_LONG = new byte[RowCache.TOO_LONG];
    private static final byte[] NOTHING = new byte[0];

    private final CachedRows cached = CachedRows.open(4 << 20, MemoryPool.unlimited());
    private final RowCache cache = cached.of(RowCache.Kind.ELEMENTS);
    private final BatchRows batch = new BatchRows();

    @Test
    void rowMissingFromACompleteVersionIsAbsent() {
        begins(cache, 7);
        assertSame(RowChanges.DELETED, find(key(7, 1)));
        assertSame(RowCache.MISS, find(key(8, 1)));
        put(key(7, 1), NOTHING, true);
        assertArrayEquals(NOTHING, find(key(7, 1)));
        assertNotSame(RowChanges.DELETED, find(key(7, 1)));
        put(key(7, 1), bytes("longer than before"), false);
        assertArrayEquals(bytes("longer than before"), find(key(7, 1)));
        put(key(7, 1), RowChanges.DELETED, false);
        assertSame(RowChanges.DELETED, find(key(7, 1)));
        put(key(7, 1), bytes("again, and longer than anything before"), true);
        assertArrayEquals(bytes("again, and longer than anything before"), find(key(7, 1)));
        assertSame(RowChanges.DELETED, find(key(7, 2)));
        assertEquals(1, figure("whole_versions"));
        ends(cache, 7);
        assertSame(RowCache.MISS, find(key(7, 2)));
        assertEquals(0, figure("whole_versions"));
    }

    @Test
    void uncachedRowIsNotReportedAbsent() {
        begins(cache, 7);
        put(key(7, 1), TOO_LONG, false);
        assertSame(RowCache.MISS, find(key(7, 1)));
        assertSame(RowChanges.DELETED, find(key(7, 2)));

        put(key(7, 3), bytes("row"), true);
        put(key(7, 3), new byte[RowLog.RECORD_MAX], false);
        assertSame(RowCache.MISS, find(key(7, 3)));
        put(key(7, 4), new byte[RowLog.RECORD_MAX], true);
        assertSame(RowCache.MISS, find(key(7, 4)));
        assertSame(RowChanges.DELETED, find(key(7, 2)));

        fill(key(7, 1), bytes("row"));
        assertArrayEquals(bytes("row"), find(key(7, 1)));
        put(key(7, 1), RowChanges.DELETED, false);
        assertSame(RowChanges.DELETED, find(key(7, 1)));
    }

    @Test
    void versionWithTooManyUncachedRowsIsNotComplete() {
        begins(cache, 7);
        begins(cache, 8);
        for (int i = 0; i < CompleteCollections.MAX_UNCACHED_PER_VERSION; i++) {
            put(key(7, i), TOO_LONG, false);
            put(key(7, i), TOO_LONG, false); // the same once more is not one more
        }
        for (int i = 0; i < CompleteCollections.MAX_UNCACHED_PER_VERSION; i++) {
            assertSame(RowCache.MISS, find(key(7, i)));
        }
        assertSame(RowChanges.DELETED, find(key(7, -1)));
        put(key(7, CompleteCollections.MAX_UNCACHED_PER_VERSION), TOO_LONG, false);
        assertSame(RowCache.MISS, find(key(7, -1)));
        assertSame(RowChanges.DELETED, find(key(8, -1)));
        assertEquals(1, figure("whole_versions"));
    }

    @Test
    void olderVersionIsCompleteOnceAllItsRowsAreCached() {
        assertTrue(cache.complete(7, () -> {
            assertSame(RowCache.MISS, find(key(7, 1)));
            put(key(7, 2), bytes("written meanwhile"), false);
            return cache.refill(List.of(
                    new RowCache.Row(RowHash.of(key(7, 1)), 0, key(7, 1), bytes("old")),
                    new RowCache.Row(RowHash.of(key(7, 3)), 0, key(7, 3), TOO_LONG)));
        }));
        assertArrayEquals(bytes("old"), find(key(7, 1)));
        assertArrayEquals(bytes("written meanwhile"), find(key(7, 2)));
        assertSame(RowCache.MISS, find(key(7, 3)));
        assertSame(RowChanges.DELETED, find(key(7, 4)));
        assertFalse(cache.complete(8, () -> false));
        assertSame(RowCache.MISS, find(key(8, 4)));
    }

    /** Each lacks what one may; what all of them may lack is less. */
    @Test
    void uncachedRowsOfAllVersionsAreBounded() {
        int versions = 100;
        for (int version = 1; version <= versions; version++) {
            begins(cache, version);
            for (int i = 0; i < CompleteCollections.MAX_UNCACHED_PER_VERSION; i++) {
                put(key(version, i), TOO_LONG, false);
            }
        }
        assertEquals(64, figure("whole_versions"));
        for (int version = 1; version <= versions; version++) {
            for (int i = 0; i < CompleteCollections.MAX_UNCACHED_PER_VERSION; i++) {
                assertSame(RowCache.MISS, find(key(version, i)));
            }
            ends(cache, version);
        }
        begins(cache, versions + 1);
        put(key(versions + 1, 1), TOO_LONG, false);
        assertSame(RowChanges.DELETED, find(key(versions + 1, 2)));
    }

    @Test
    void rowsOfEndedVersionsAreEvictedFirst() {
        RowCache tight = CachedRows.open(8 << 20, MemoryPool.unlimited()).of(RowCache.Kind.ELEMENTS);
        for (int version = 1; version <= 40; version++) {
            begins(tight, version);
            for (int i = 0; i < 10_000; i++) {
                put(tight, key(version, i), NOTHING, true);
            }
            byte[] unknown = key(version, 10_001);
            assertSame(RowChanges.DELETED, tight.find(RowHash.of(unknown), 0, unknown), "version " + version);
            tight.ended(new RowRange(Family.ROWS, RowStoreContract.row(version), RowStoreContract.row(version + 1)));
            ends(tight, version);
        }
    }

    @Test
    void neverReportsAnEvictedRowAsAbsent() {
        Random random = new Random(11);
        Map<Integer, byte[]> model = new HashMap<>();
        int version = 0;
        int wholes = 0;
        for (int step = 0; step < 400_000; step++) {
            if (step % 100_000 == 0) {
                version++;
                model.clear();
                begins(cache, version);
            }
            int number = random.nextInt(60_000);
            byte[] before = model.get(number);
            if (random.nextInt(3) == 0) {
                byte[] row = bytes("x".repeat(random.nextInt(200)));
                put(key(version, number), row, before == null);
                model.put(number, row);
                continue;
            }
            byte[] found = find(key(version, number));
            if (found == RowChanges.DELETED) {
                assertEquals(null, before);
                wholes++;
            } else if (found != RowCache.MISS) {
                assertArrayEquals(before, found);
            }
        }
        assertTrue(wholes > 10_000, "known to be absent " + wholes);
        assertTrue(figure("evictions") > 0);
    }

    /** What is known of the rows of one version: the number of the last write begun and done for each, 0 for none. */
    private record Epoch(
            long version, AtomicReferenceArray<byte[]> behind, AtomicIntegerArray begun, AtomicIntegerArray done) {
        Epoch(long version, int keys) {
            this(version, new AtomicReferenceArray<>(keys), new AtomicIntegerArray(keys), new AtomicIntegerArray(keys));
        }
    }

    /** One writer and readers: a read gives a state no older than what was written before it began. */
    @Seeded(runs = 1, longRuns = 100)
    void neverMissesARowOnceItsWriteHasReturned(long seed) throws Exception {
        int keys = 4000;
        AtomicReference<Epoch> epoch = new AtomicReference<>(newEpoch(1, keys));
        AtomicBoolean stop = new AtomicBoolean();
        AtomicInteger wholes = new AtomicInteger();
        List<Throwable> failures = new ArrayList<>();
        List<Thread> readers = new ArrayList<>();
        for (int t = 0; t < 3; t++) {
            Random random = new Random(seed + t + 1);
            readers.add(new Thread(() -> {
                try {
                    while (!stop.get()) {
                        readOne(epoch.get(), random.nextInt(keys), wholes);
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
            if (number % 20_000 == 0) {
                ends(cache, epoch.get().version());
                epoch.set(newEpoch(number, keys));
            }
            writeOne(epoch.get(), random.nextInt(random.nextBoolean() ? 30 : keys), number, random);
        }
        while (wholes.get() == 0 && failures.isEmpty()) {
            ends(cache, epoch.get().version());
            epoch.set(newEpoch(epoch.get().version() + 1, keys)); // readers that had no batch yet find an empty version
        }
        stop.set(true);
        for (Thread reader : readers) {
            reader.join();
        }
        assertEquals(List.of(), failures);
    }

    private Epoch newEpoch(long version, int keys) {
        begins(cache, version);
        return new Epoch(version, keys);
    }

    /** Numbers divisible by seven are deletes; some rows are too large to be taken. */
    private void writeOne(Epoch epoch, int at, int number, Random random) {
        byte[] row = number % 7 == 0
                ? null
                : bytes(number + ":" + "x".repeat(random.nextInt(random.nextInt(20) == 0 ? 15_000 : 60)));
        boolean isNew = epoch.behind().get(at) == null;
        epoch.begun().set(at, number);
        epoch.behind().set(at, row == null ? NOTHING : row);
        put(key(epoch.version(), at), row == null ? RowChanges.DELETED : row, isNew && row != null);
        epoch.done().set(at, number);
    }

    private void readOne(Epoch epoch, int at, AtomicInteger wholes) {
        byte[] key = key(epoch.version(), at);
        int hash = RowHash.of(key);
        int min = epoch.done().get(at);
        byte[] row = cache.find(hash, 0, key);
        if (row == RowCache.MISS) {
            int stamp = cache.stamp(hash);
            byte[] behind = epoch.behind().get(at);
            row = behind == NOTHING ? null : behind;
            cache.fill(hash, 0, key, row, stamp);
        } else if (row == RowChanges.DELETED) {
            row = null;
            wholes.incrementAndGet();
        }
        int max = epoch.begun().get(at);
        if (row == null) {
            boolean possible = min == 0 || min % 7 == 0 || max != min;
            assertTrue(possible, "absent between " + min + " and " + max);
            return;
        }
        String text = new String(row, StandardCharsets.UTF_8);
        int number = Integer.parseInt(text.substring(0, text.indexOf(':')));
        assertTrue(number >= min && number <= max, number + " is not between " + min + " and " + max);
    }

    // ---- shorthand

    private static byte[] key(long version, int number) {
        byte[] prefix = RowStoreContract.row(version);
        byte[] name = bytes("member:" + number);
        byte[] key = new byte[prefix.length + name.length];
        System.arraycopy(prefix, 0, key, 0, prefix.length);
        System.arraycopy(name, 0, key, prefix.length, name.length);
        return key;
    }

    private byte[] find(byte[] key) {
        return cache.find(RowHash.of(key), 0, key);
    }

    private void fill(byte[] key, byte[] row) {
        int hash = RowHash.of(key);
        cache.fill(hash, 0, key, row, cache.stamp(hash));
    }

    private void put(byte[] key, byte[] row, boolean isNew) {
        put(cache, key, row, isNew);
    }

    private void put(RowCache to, byte[] key, byte[] row, boolean isNew) {
        if (row == RowChanges.DELETED) {
            batch.delete(Family.ROWS, key);
        } else if (isNew) {
            batch.putNew(Family.ROWS, key, row);
        } else {
            batch.put(Family.ROWS, key, row);
        }
        commit(to);
    }

    private void begins(RowCache to, long version) {
        batch.begins(version);
        commit(to);
    }

    private void ends(RowCache to, long version) {
        batch.ends(version);
        commit(to);
    }

    private void commit(RowCache to) {
        to.committed(batch);
        batch.clear();
    }

    private long figure(String name) {
        Map<String, Long> stats = new LinkedHashMap<>();
        cached.stats(stats);
        return stats.getOrDefault("element_cache_" + name, -1L);
    }
}
