package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.rocks.DirectReads;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that lookups fill the block cache, in a store that has grown from empty beyond its row cache. */
class BlockCacheUsageTest {
    private static final int MIB = 1 << 20;
    private static final int BLOCK_CACHE_BYTES = 32 * MIB;
    private static final int KEYS = 60_000;
    private static final int LOOKUPS = 15_000;
    private static final int INLINE_BYTES = 250;

    @TempDir
    Path directory;

    private final Random random = new Random(1);
    private RocksRowStore store;

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void scatteredLookupsReadOneBlockAndSequentialOnesReadEachBlockOnce() {
        grow();
        readsPerLookup(random.ints(LOOKUPS, 0, KEYS));
        double scattered = readsPerLookup(random.ints(LOOKUPS, 0, KEYS));
        assertTrue(scattered < 1.05, scattered + " reads");
        assertTrue(stat("block_cache_bytes") > 8 * MIB, stat("block_cache_bytes") + " bytes");

        store.close();
        open();
        double sequential = readsPerLookup(IntStream.range(0, LOOKUPS));
        assertTrue(sequential < 0.4, sequential + " reads");
    }

    private void grow() {
        open();
        for (int first = 0; first < KEYS; first += 1000) {
            RowBatch batch = store.newBatch();
            for (int i = first; i < first + 1000; i++) {
                batch.putMeta(RowHash.of(1, key(i)), 1, key(i), row(i));
            }
            store.write(batch);
        }
        store.flush();
        store.compactions().compactUrgently();
    }

    /** Small blocks make lookups in a small store as scattered as in a large one. */
    private void open() {
        store = RocksRowStore.open(
                directory,
                new RocksOptions(
                        BLOCK_CACHE_BYTES,
                        2 * BLOCK_CACHE_BYTES,
                        2 * MIB,
                        new MemoryPool(BLOCK_CACHE_BYTES + MIB),
                        4 * MIB,
                        2,
                        0,
                        1 << 10,
                        RocksOptions.Compression.NONE,
                        DirectReads.NO,
                        -1,
                        "",
                        ""));
    }

    private double readsPerLookup(IntStream numbers) {
        long before = stat("block_cache_misses");
        numbers.forEach(i -> assertArrayEquals(row(i), store.meta(RowHash.of(1, key(i)), 1, key(i), ReadMode.DISK)));
        return (double) (stat("block_cache_misses") - before) / LOOKUPS;
    }

    private long stat(String name) {
        return store.stats().get(name);
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static byte[] row(int number) {
        return ByteBuffer.allocate(INLINE_BYTES)
                .putShort((short) 0x1000)
                .putInt(number)
                .array();
    }
}
