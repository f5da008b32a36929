package io.cairn.engine.rows.cache;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowStoreContract;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CacheMemoryTest {
    private static final int BYTES = 16 << 20;

    private final AtomicLong taken = new AtomicLong();
    private final CacheMemory memory = new CacheMemory(BYTES, bytes -> {
        taken.addAndGet(bytes);
        return ByteBuffer.allocateDirect(bytes);
    });
    private final RowCache metas = new RowCache(RowCache.Kind.METAS, BYTES / 2, memory);
    private final RowCache elements = new RowCache(RowCache.Kind.ELEMENTS, BYTES / 2, memory);

    CacheMemoryTest() {
        memory.shareAmong(List.of(metas, elements));
    }

    @Test
    void goesToTheCacheThatNeedsItAndBackToItsShare() {
        assertTrue(taken.get() < 7 << 18, "before anything is kept: " + taken);
        fillMetas(0);
        assertTrue(bytes(metas, "metas") > BYTES * 3L / 4, "alone: " + bytes(metas, "metas"));
        fillElements();
        assertTrue(bytes(elements, "elements") > BYTES * 3L / 8, "its share: " + bytes(elements, "elements"));
        assertTrue(bytes(metas, "metas") > BYTES * 3L / 8, "its own: " + bytes(metas, "metas"));
        fillMetas(100_000);
        assertTrue(bytes(elements, "elements") > BYTES * 3L / 8, "and keeps it: " + bytes(elements, "elements"));
        assertTrue(taken.get() <= BYTES, "of the system: " + taken);
    }

    @Test
    void mayBeMoreThanTwoGigabytes() {
        try (CacheMemory large = new CacheMemory(3L << 30)) {
            assertNotNull(large.segment(metas, CacheMemory.MIN_SEGMENTS));
        }
    }

    /** A reader may be about to copy a row whose segment another cache is given. */
    @Test
    @Tag("slow")
    void neverShowsAReaderWhatAnotherCacheHasWritten() throws InterruptedException {
        fillMetas(0);
        AtomicBoolean done = new AtomicBoolean();
        AtomicLong found = new AtomicLong();
        AtomicLong wrong = new AtomicLong();
        Thread reader = new Thread(() -> {
            for (int i = 0; !done.get(); i = (i + 7) % 100_000) {
                byte[] key = key(i);
                byte[] row = metas.find(KeyHash.of(1, key), 1, key);
                if (row != RowCache.MISS) {
                    found.incrementAndGet();
                    wrong.addAndGet(Arrays.equals(value(i), row) ? 0 : 1);
                }
            }
        });
        reader.start();
        while (found.get() == 0) {
            Thread.onSpinWait();
        }
        for (int round = 0; round < 5; round++) {
            fillElements();
            fillMetas(0);
        }
        done.set(true);
        reader.join();
        assertEquals(0, wrong.get());
    }

    private void fillMetas(int from) {
        BatchRows batch = new BatchRows();
        for (int i = from; i < from + 100_000; i++) {
            batch.clear();
            batch.putMeta(KeyHash.of(1, key(i)), 1, key(i), value(i));
            metas.committed(batch);
        }
        int last = from + 99_999;
        assertArrayEquals(value(last), metas.find(KeyHash.of(1, key(last)), 1, key(last)));
    }

    private void fillElements() {
        for (int i = 0; i < 100_000; i++) {
            byte[] key = RowStoreContract.row(7, i);
            int hash = RowHash.of(key);
            for (int twice = 0; twice < 2; twice++) { // a full cache wants to be asked again
                elements.fill(hash, 0, key, value(i), elements.stamp(hash));
            }
        }
    }

    private static byte[] key(int number) {
        return ("key" + number).getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] value(int number) {
        return ("a row of two hundred bytes " + number + "-".repeat(170)).getBytes(StandardCharsets.UTF_8);
    }

    private static long bytes(RowCache cache, String name) {
        Map<String, Long> stats = new HashMap<>();
        cache.stats(name, stats);
        return stats.getOrDefault(name + "_bytes", 0L);
    }
}
