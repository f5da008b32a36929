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

/** Checks which lookups fill the block cache, in stores that have grown from empty beyond their row cache. */
class BlockCacheUsageTest {
    private static final int MIB = 1 << 20;
    private static final int BLOCK_CACHE_BYTES = 32 * MIB;
    private static final int KEYS = 60_000;
    private static final int LOOKUPS = 15_000;
    private static final int INLINE_BYTES = 250;
    private static final int LONG_BYTES = 400;

    @TempDir
    Path directory;

    private final Random random = new Random(1);
    private RocksRowStore store;
    private int rowBytes;

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void scatteredLookupsLeaveTheMemoryToTheRowCacheAndSequentialOnesReadEachBlockOnce() {
        grow(INLINE_BYTES);
        assertScatteredLookupsCacheNoBlocks();
        store.close();
        open(2 * BLOCK_CACHE_BYTES);
        assertScatteredLookupsCacheNoBlocks();

        double reads = readsPerLookup(IntStream.range(0, LOOKUPS));
        assertTrue(reads < 0.4, reads + " reads");
    }

    @Test
    void headsAreCachedInBlocksAndTheirValuesAreNot() {
        grow(LONG_BYTES);
        assertScatteredLookupsCacheNoBlocks();
    }

    @Test
    void aBlockCacheOfAConfiguredSizeIsFilled() {
        grow(INLINE_BYTES);
        store.close();
        open(BLOCK_CACHE_BYTES);
        readsPerLookup(random.ints(LOOKUPS, 0, KEYS));
        assertTrue(stat("block_cache_bytes") > 8 * MIB, stat("block_cache_bytes") + " bytes");
    }

    private void assertScatteredLookupsCacheNoBlocks() {
        long before = stat("block_cache_bytes");
        readsPerLookup(random.ints(LOOKUPS, 0, KEYS));
        double reads = readsPerLookup(random.ints(LOOKUPS, 0, KEYS));
        long added = stat("block_cache_bytes") - before;
        assertTrue(added < 6 * MIB, added + " bytes");
        assertTrue(reads < 1.05, reads + " reads");
    }

    private void grow(int bytes) {
        rowBytes = bytes;
        open(2 * BLOCK_CACHE_BYTES);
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
    private void open(long maxBlockCacheBytes) {
        store = RocksRowStore.open(
                directory,
                new RocksOptions(
                        BLOCK_CACHE_BYTES,
                        maxBlockCacheBytes,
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

    private byte[] row(int number) {
        return ByteBuffer.allocate(rowBytes)
                .putShort((short) 0x1000)
                .putInt(number)
                .array();
    }
}
