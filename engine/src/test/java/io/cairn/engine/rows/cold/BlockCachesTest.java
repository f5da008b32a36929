package io.cairn.engine.rows.cold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.rocks.DirectReads;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The two block caches share one limit, and claim from the pool only what they can use. */
final class BlockCachesTest {
    private static final long POOL_BYTES = 256 << 20;
    private static final long CACHE_BYTES = 64 << 20;
    private static final List<WantedKey> KEYS = IntStream.range(0, 1000)
            .mapToObj(i -> new WantedKey(0, ("key:" + i).getBytes(StandardCharsets.US_ASCII), true))
            .toList();

    @TempDir
    Path directory;

    private final MemoryPool pool = new MemoryPool(POOL_BYTES);
    private ModelledStore modelled;

    @AfterEach
    void close() {
        if (modelled != null) {
            modelled.store().close();
        }
        assertEquals(POOL_BYTES, pool.freeBytes());
    }

    private void open(long maxCacheBytes) {
        RocksOptions options = new RocksOptions(
                CACHE_BYTES,
                maxCacheBytes,
                POOL_BYTES,
                pool,
                1 << 20,
                4,
                0,
                4096,
                RocksOptions.Compression.LZ4,
                DirectReads.YES,
                256,
                "",
                "");
        modelled = new ModelledStore(directory, options, 1);
        KEYS.forEach(key -> modelled.set(key, 10));
        modelled.reopen();
    }

    private long stat(String name) {
        return modelled.store().stats().get(name + "_bytes");
    }

    @Test
    void theReaderGetsRoomToGrowWhileItIsUsedAndTheRowCacheHasTheRest() {
        open(2 * CACHE_BYTES);
        long idleBytes = stat("point_cache_share");
        modelled.store().cold().load(KEYS);
        modelled.review();
        assertTrue(stat("point_cache_share") > Math.max(idleBytes, stat("point_cache")));
        assertTrue(stat("point_cache_share") < stat("block_cache_share"), "RocksDB keeps a part");
        assertTrue(stat("block_cache_share") < CACHE_BYTES);
        assertTrue(stat("row_cache_capacity") > POOL_BYTES - CACHE_BYTES);
        assertTrue(stat("row_cache_capacity") + stat("block_cache_share") + stat("key_filter_share") <= POOL_BYTES);
    }

    @Test
    void aConfiguredSizeStaysFixed() {
        open(CACHE_BYTES);
        modelled.store().cold().load(KEYS);
        modelled.review();
        assertEquals(CACHE_BYTES, stat("block_cache_share"));
        MemoryPool.Lease half = pool.lease(POOL_BYTES / 2);
        assertEquals(CACHE_BYTES, stat("block_cache_share"));
        half.close();
    }
}
