package io.cairn.engine.rows.cache;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.budget.NativeMemory;
import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowHash;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keys and elements share one cache, which yields to the other users of the memory pool. */
class CachedRowsTest {
    private static final int MIB = 1 << 20;
    private static final int BYTES = 64 * MIB;

    /** This many rows fill the cache. */
    private static final int ROWS = 56_000;

    private final MemoryPool pool = new MemoryPool(BYTES);
    private final CacheMemory memory = new CacheMemory(BYTES);
    private final CachedRows rows = new CachedRows(BYTES, memory, pool);
    private final RowCache metas = rows.of(RowCache.Kind.METAS);
    private final RowCache elements = rows.of(RowCache.Kind.ELEMENTS);

    @Test
    @Tag("full")
    void allMemoryGoesToTheKindOfRowsThatIsRead() {
        assertTrue(memory.bytes() < 2 * MIB, "before anything is cached: " + memory.bytes());
        int hot = ROWS * 3 / 4;
        for (RowCache cache : new RowCache[] {metas, elements, metas}) {
            for (int pass = 0; pass < 3; pass++) {
                read(cache, 0, hot);
            }
            assertEquals(0, read(cache, 0, hot));
            assertTrue(memory.bytes() <= BYTES, "allocated: " + memory.bytes());
        }
    }

    @Test
    void rowsOfDifferentKindsWithTheSameKeyAreDistinct() {
        read(elements, 1, 2);
        assertSame(RowCache.MISS, metas.find(RowHash.of(key(1)), 0, key(1)));
    }

    @Test
    @Tag("full")
    void rowsThatArePrefetchedAndUsedOnceDoNotDisplaceHotRows() {
        int hot = ROWS / 2;
        read(metas, 0, hot);
        for (int cold = hot; cold < 4 * ROWS; cold += 100) {
            read(metas, cold, cold + 100);
            read(metas, cold, cold + 100);
            if (cold % 20_000 == 0) {
                assertEquals(0, read(metas, 0, hot), "after row " + cold);
            }
        }
    }

    @Test
    void yieldsColdRowsToALeaseAndGrowsBackAfterwards() {
        int hot = ROWS / 4;
        read(metas, 0, ROWS * 9 / 10);
        read(metas, 0, hot);

        MemoryPool.Lease load = pool.lease(BYTES / 2);
        assertTrue(pool.freeBytes() >= 0, "free: " + pool.freeBytes());
        assertEquals(0, read(metas, 0, hot));
        read(metas, ROWS, 2 * ROWS);
        assertTrue(pool.freeBytes() >= 0, "free: " + pool.freeBytes());

        load.close();
        pool.divide();
        read(metas, ROWS, 2 * ROWS);
        assertTrue(memory.bytes() > BYTES * 3L / 4, "allocated: " + memory.bytes());
    }

    @Test
    void yieldsLittleMoreThanALeaseNeedsAlthoughEverySegmentHasHotRows() {
        int cached = ROWS * 9 / 10;
        read(metas, 0, cached);
        for (int hot = 0; hot < cached; hot += 2) {
            read(metas, hot, hot + 1);
        }
        pool.lease(pool.freeBytes() + 3 * MIB);
        assertTrue(pool.freeBytes() >= 0, "free: " + pool.freeBytes());
        assertTrue(rows.rowCount() > cached * 3L / 4, rows.rowCount() + " of " + cached);
        for (int hot = 0; hot < cached; hot += 2) {
            assertEquals(0, read(metas, hot, hot + 1));
        }
    }

    @Test
    void yieldsToAGrowingUserButKeepsAnEighthOfThePool() {
        AtomicLong network = new AtomicLong();
        pool.count(network::get);
        read(metas, 0, ROWS);

        network.set(BYTES / 2);
        pool.divide();
        assertTrue(pool.freeBytes() >= 0, "free: " + pool.freeBytes());

        network.set(2L * BYTES);
        pool.divide();
        assertEquals(BYTES / 8, rows.capacityBytes());
        read(metas, 0, 500);
        assertEquals(0, read(metas, 0, 500));
    }

    @Test
    void aWaveringShareDoesNotReallocateMemory() {
        AtomicLong network = new AtomicLong(BYTES / 2);
        pool.count(network::get);
        pool.divide();
        read(metas, 0, ROWS);
        network.set(BYTES - memory.bytes() + 1);
        pool.divide();
        long shrunkBytes = memory.bytes();
        network.decrementAndGet();
        pool.divide();
        read(elements, 0, ROWS / 4);
        assertEquals(shrunkBytes, memory.bytes());
    }

    @Test
    void aCollectionThatLosesRowsToALeaseProvesNoneOfThemAbsent() {
        BatchRows batch = new BatchRows();
        batch.begins(7);
        for (int i = 0; i < ROWS / 2; i++) {
            batch.putNew(Family.ROWS, key(i), value(i));
        }
        elements.committed(batch);
        assertSame(RowChanges.DELETED, elements.find(RowHash.of(key(-1)), 0, key(-1)));

        pool.lease(BYTES).close();
        assertTrue(read(elements, 0, ROWS / 2) > 0);
    }

    @Test
    void closingFreesALargeCacheAndLeavesThePool() {
        read(metas, 0, ROWS);
        rows.close();
        assertEquals(BYTES, pool.freeBytes());
        assertTrue(memory.bytes() <= BYTES / 8, "allocated: " + memory.bytes());
        Map<String, Long> stats = new HashMap<>();
        rows.stats(stats);
        assertEquals(0, stats.get("row_cache_rows"));
    }

    @Test
    void mayBeLargerThanTwoGigabytes() {
        assertNotNull(new CacheMemory(3L << 30).segment());
    }

    /** A reader may be about to copy a row whose segment is recycled or released. */
    @Test
    void readersSeeOnlyTheirOwnRowsWhileSegmentsAreRecycledAndReleased() {
        read(metas, 0, ROWS);
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> reader = CompletableFuture.runAsync(
                () -> {
                    for (int i = 0; !done.get(); i = (i + 7) % ROWS) {
                        read(metas, i, i + 1);
                    }
                },
                task -> new Thread(task).start());
        try {
            for (int round = 0; round < 3; round++) {
                read(elements, 0, ROWS);
                pool.lease(BYTES / 2).close();
                pool.divide();
            }
        } finally {
            done.set(true);
        }
        reader.join();
    }

    /** The garbage collector may free the memory of earlier tests meanwhile, so the total of the process may also fall. */
    @Test
    void closeFreesAllMemoryWithoutACollection() {
        long others = NativeMemory.allocatedBytes() - memory.bytes();
        read(metas, 0, ROWS / 2); // splits the index
        memory.prepare();
        rows.close();
        long leaked = NativeMemory.allocatedBytes() - others;
        assertTrue(leaked <= 0, "still allocated: " + leaked);
        assertEquals(0, memory.bytes());
    }

    @Test
    void aChunkThatIsAllocatedInAdvanceDuringCloseIsFreed() {
        AtomicBoolean closes = new AtomicBoolean();
        CachedRows[] closing = new CachedRows[1];
        CacheMemory late = new CacheMemory(BYTES, bytes -> {
            if (closes.get()) {
                closing[0].close();
            }
            return new NativeMemory(bytes);
        });
        closing[0] = new CachedRows(BYTES, late, MemoryPool.unlimited());
        closes.set(true);
        late.prepare();
        assertEquals(0, late.bytes());
    }

    @Test
    void aClosedCacheMissesAndTakesNoRows() {
        read(metas, 0, 100);
        rows.close();
        BatchRows batch = new BatchRows();
        batch.begins(7);
        batch.putNew(Family.ROWS, key(1), value(1));
        elements.committed(batch);
        rows.collections().committed(batch);
        assertSame(RowCache.MISS, elements.find(RowHash.of(key(1)), 0, key(1)));
        assertFalse(metas.refill(List.of(new RowCache.Row(RowHash.of(key(1)), 0, key(1), value(1)))));
        metas.clear();
        rows.close();
        assertEquals(100, read(metas, 0, 100));
        assertEquals(100, read(metas, 0, 100));
        assertEquals(0, rows.rowCount());
        assertEquals(0, memory.bytes());
    }

    @Test
    void aReaderThatRacesWithCloseGetsItsRowOrAMiss() {
        for (int round = 0; round < 50; round++) {
            CachedRows closing = new CachedRows(BYTES, new CacheMemory(BYTES), MemoryPool.unlimited());
            RowCache cache = closing.of(RowCache.Kind.METAS);
            read(cache, 0, 10);
            CompletableFuture<Boolean> started = new CompletableFuture<>();
            CompletableFuture<Void> reader = CompletableFuture.runAsync(
                    () -> {
                        started.complete(true);
                        while (read(cache, 0, 10) == 0) {
                            Thread.onSpinWait();
                        }
                        assertFalse(Thread.interrupted(), "an interrupt would close the WAL");
                    },
                    task -> Thread.ofPlatform().daemon().start(task));
            started.join();
            closing.close();
            reader.join();
        }
    }

    /** Reads rows as the store does, checks them, and returns the number of misses. */
    private static int read(RowCache cache, int from, int to) {
        int misses = 0;
        for (int i = from; i < to; i++) {
            byte[] key = key(i);
            int hash = RowHash.of(key);
            byte[] row = cache.find(hash, 0, key);
            if (row == RowCache.MISS) {
                misses++;
                cache.fill(hash, 0, key, value(i), cache.stamp(hash));
            } else {
                assertArrayEquals(value(i), row);
            }
        }
        return misses;
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(12).putLong(7).putInt(number).array();
    }

    private static byte[] value(int number) {
        byte[] value = new byte[1000];
        Arrays.fill(value, (byte) number);
        return ByteBuffer.wrap(value).putInt(number).array();
    }
}
