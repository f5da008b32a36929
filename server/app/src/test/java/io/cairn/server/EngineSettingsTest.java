package io.cairn.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryBudget;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.EngineSettings;
import java.util.List;
import org.junit.jupiter.api.Test;

class EngineSettingsTest {
    /** What takes all memory outside of the heap leaves none for a full resynchronization. */
    @Test
    void capsTheRowCacheAtHalfOfOffHeapMemory() {
        assertEquals(RocksOptions.maxRowCacheBytes(), rowCacheBytes("rocksdb-row-cache-bytes", "1000gb"));
        assertEquals(1 << 20, rowCacheBytes("rocksdb-row-cache-bytes", "1mb"));
    }

    @Test
    void configuredSizesOverrideThePool() {
        RocksOptions pooled = settings("--maxmemory", "96mb").options().rocks();
        assertEquals(96 << 20, pooled.pool().bytes());
        assertEquals(96 << 20, pooled.rowCacheBytes());
        assertEquals(48 << 20, pooled.blockCacheBytes());
        assertEquals(64 << 20, pooled.maxBlockCacheBytes());

        RocksOptions fixed = settings("--rocksdb-row-cache-bytes", "20mb", "--rocksdb-block-cache-bytes", "9mb")
                .options()
                .rocks();
        assertFalse(fixed.pool().isLimited());
        assertEquals(20 << 20, fixed.rowCacheBytes());
        assertEquals(9 << 20, fixed.blockCacheBytes());
        assertEquals(9 << 20, fixed.maxBlockCacheBytes());

        MemoryBudget plain = settings().budget();
        MemoryBudget small = settings("--rocksdb-write-buffer-bytes", "2mb").budget();
        assertEquals(5 << 20, small.writeBufferBytes());
        assertEquals(plain.poolBytes() + plain.writeBufferBytes(), small.poolBytes() + small.writeBufferBytes());
    }

    @Test
    void clampsMaxmemoryToTheMemoryBudget() {
        EngineSettings disk = settings("--maxmemory", "8000gb");
        assertEquals(
                settings().budget().poolBytes(), disk.options().rocks().pool().bytes());
        assertTrue(warnings("--maxmemory", "8000gb")
                .contains("maxmemory is clamped to " + (disk.maxMemory() >> 20) + " MB"));

        EngineSettings memory = settings("--engine", "memory", "--maxmemory", "8000gb");
        assertTrue(memory.maxMemory() < Runtime.getRuntime().maxMemory() / 4 * 3);
        assertTrue(warnings("--engine", "memory", "--maxmemory", "8000gb").startsWith("maxmemory is clamped to"));

        assertEquals(20 << 20, settings("--maxmemory", "20mb").maxMemory());
        assertEquals("", warnings("--engine", "memory", "--maxmemory", "20mb"));
    }

    @Test
    void warnsAboutCachesAboveTheMemoryBudget() {
        assertTrue(warnings("--rocksdb-block-cache-bytes", "8000gb").contains("the server may run out of memory"));
        assertEquals("", warnings("--rocksdb-block-cache-bytes", "8mb", "--rocksdb-row-cache-bytes", "8mb"));
    }

    @Test
    void warnsAboutAMaxdiskThatTheVolumeCannotHold() {
        String warning =
                warnings("--maxdisk", "1000000gb", "--wal-retention-bytes", "1gb", "--min-free-disk-bytes", "1mb");
        assertTrue(warning.startsWith("maxdisk of 1024000000 MB needs 2048001025 MB"), warning);
        assertEquals("", warnings("--maxdisk", "1mb", "--wal-retention-bytes", "1mb", "--min-free-disk-bytes", "0"));
    }

    @Test
    void warnsAboutEvictionSettingsWithoutEffect() {
        assertEquals(
                List.of("maxmemory-policy has no effect: no key is evicted unless maxdisk is set"),
                configuration("--maxmemory-policy", "allkeys-lru").warnings());
        assertEquals(
                List.of("maxdisk has no effect with engine memory: maxmemory limits the data"),
                configuration("--engine", "memory", "--maxdisk", "1gb").warnings());
        assertEquals(
                List.of(),
                configuration("--maxmemory-policy", "allkeys-lru", "--maxdisk", "1gb")
                        .warnings());
    }

    @Test
    void warnsAboutOverriddenRocksDbOptions() {
        assertEquals(
                "rocksdb-database-options atomic_flush has no effect: Cairn sets this option itself",
                warnings("--rocksdb-database-options", "atomic_flush=false;paranoid_checks=true;max_open_files=99"));
    }

    private static String warnings(String... options) {
        return String.join("\n", settings(options).warnings());
    }

    private static long rowCacheBytes(String name, String value) {
        return settings("--" + name, value).options().rocks().rowCacheBytes();
    }

    private static EngineSettings settings(String... options) {
        return new EngineSettings(configuration(options));
    }

    private static Configuration configuration(String... options) {
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, options);
        return configuration;
    }
}
