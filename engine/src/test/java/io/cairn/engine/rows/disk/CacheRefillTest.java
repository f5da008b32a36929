package io.cairn.engine.rows.disk;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.KeyFilterState;
import io.cairn.engine.rows.Phase;
import io.cairn.engine.rows.Priorities;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.Refill;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.threads.Threads;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The refill of a store whose keys and elements fit into the row cache. */
class CacheRefillTest {
    private static final long VERSION = 7;
    private static final RocksOptions OPTIONS = RocksOptions.small().withRowCacheBytes(32 << 20);

    @TempDir
    Path directory;

    private final CompletableFuture<Void> resumed = new CompletableFuture<>();
    private RocksRowStore store;

    @AfterEach
    void close() {
        resumed.complete(null);
        DiskReads.injectFaults(null);
        store.close();
    }

    /** The rows are enough for several parts, and each file has keys from all of them. */
    @Test
    void parallelScansLoadEveryKeyAndElement() {
        int count = 10_000;
        load(count);
        store.refillCaches(row -> VERSION);
        awaitRefill();
        for (int i = 0; i < count; i++) {
            assertArrayEquals(value(i), meta(i, ReadMode.DISK));
            assertArrayEquals(value(i), store.get(Family.ROWS, element(i), ReadMode.DISK));
        }
        store.maintainKeyFilter();
        assertNull(meta(count, ReadMode.MEMORY));
        assertNull(store.get(Family.ROWS, element(count), ReadMode.MEMORY));
        assertEquals(0, store.stats().get("element_cache_misses"));
        assertEquals(count, store.stats().get("row_cache_rows"));
    }

    /** These rows end each batch by their size, long before their number would. */
    @Test
    void loadsEveryLongValue() {
        int count = 400;
        IntFunction<byte[]> longValue = i -> Arrays.copyOf(value(i), 20_000);
        load(count, longValue);
        store.refillCaches(row -> VERSION);
        awaitRefill();
        for (int i = 0; i < count; i++) {
            assertArrayEquals(longValue.apply(i), meta(i, ReadMode.MEMORY));
        }
    }

    @Test
    void servesMissesAndLoadsACollectionInUseBeforeTheKeys() throws Exception {
        int count = 100;
        load(count);
        CompletableFuture<Void> held = new CompletableFuture<>();
        DiskReads.injectFaults(mode -> {
            if (Thread.currentThread().getName().equals("cache-refill") && held.complete(null)) {
                resumed.join(); // the first seek is that of the keys
            }
        });
        store.refillCaches(row -> -1);
        held.get(2, TimeUnit.MINUTES);
        assertArrayEquals(value(1), meta(1, ReadMode.DISK));

        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        while (store.stats().get("element_cache_rows") < count) {
            assertTrue(System.nanoTime() - deadline < 0, "the collection is not loaded");
            store.touchElements(VERSION, new int[0], 0);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        assertEquals(1, store.stats().get("row_cache_rows"));

        resumed.complete(null);
        awaitRefill();
        assertEquals(count, store.stats().get("row_cache_rows"));
        assertNull(store.get(Family.ROWS, element(count), ReadMode.MEMORY));
        assertEquals(0, store.stats().get("element_cache_misses"));
    }

    @Test
    void waitsForAShortBacklogButNotForALongOne() {
        load(100);
        AtomicReference<Priorities> phase = new AtomicReference<>(new Priorities(Phase.CATCHING_UP, true, true, false));
        Semaphore asked = new Semaphore(0);
        store.obey(() -> {
            asked.release(Thread.currentThread().getName().equals("cache-refill") ? 1 : 0);
            return phase.get();
        });
        store.refillCaches(row -> -1);
        asked.acquireUninterruptibly(3);
        assertEquals(Refill.OTHER, store.refill());
        assertEquals(0, store.stats().get("row_cache_rows"));
        store.maintainKeyFilter();
        assertEquals(KeyFilterState.READY, store.keyFilterState(), "a missing filter is built in every phase");

        phase.set(new Priorities(Phase.CATCHING_UP, false, true, false));
        awaitRefill();
        assertEquals(100, store.stats().get("row_cache_rows"));
        assertEquals(Refill.NONE, store.refill());
    }

    @Test
    @Timeout(120)
    void closingDoesNotWaitForThePhase() {
        load(100);
        store.obey(() -> new Priorities(Phase.CATCHING_UP, true, true, false));
        store.refillCaches(row -> -1);
        store.close();
        assertEquals(Refill.NONE, store.refill());
    }

    private void load(int count) {
        load(count, CacheRefillTest::value);
    }

    private void load(int count, IntFunction<byte[]> values) {
        int files = 4;
        try (RocksRowStore writing = RocksRowStore.open(directory, OPTIONS)) {
            for (int file = 0; file < files; file++) {
                RowBatch batch = writing.newBatch();
                for (int i = file; i < count; i += files) {
                    batch.putMeta(RowHash.of(1, key(i)), 1, key(i), values.apply(i));
                    batch.put(Family.ROWS, element(i), values.apply(i));
                }
                writing.write(batch);
                writing.flush();
            }
        }
        store = RocksRowStore.open(directory, OPTIONS);
    }

    private static void awaitRefill() {
        Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("cache-refill"))
                .forEach(Threads::join);
    }

    private byte[] meta(int number, ReadMode mode) {
        return store.meta(RowHash.of(1, key(number)), 1, key(number), mode);
    }

    private static byte[] key(int number) {
        return bytes("key:" + number);
    }

    private static byte[] element(int number) {
        return ByteBuffer.allocate(12).putLong(VERSION).putInt(number).array();
    }

    private static byte[] value(int number) {
        byte[] value = new byte[300];
        new Random(number).nextBytes(value);
        return value;
    }
}
