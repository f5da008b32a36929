package io.cairn.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.rocks.MemoryBudget;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.EngineSettings;
import java.util.List;
import org.junit.jupiter.api.Test;

class EngineSettingsTest {
    /** What takes all memory outside of the heap leaves none for a full resynchronization. */
    @Test
    void leavesOthersHalfOfTheMemoryOutsideOfTheHeap() {
        assertEquals(RocksOptions.maxRowCacheBytes(), rowCacheBytes("rocksdb-row-cache-bytes", "1000gb"));
        assertEquals(1 << 20, rowCacheBytes("rocksdb-row-cache-bytes", "1mb"));
    }

    @Test
    void movesMemoryToTheWriteBufferOnlyIfNoSizeIsConfigured() {
        long bytes = Runtime.getRuntime().maxMemory() + (512 << 20);
        MemoryBudget plain = MemoryBudget.of(bytes);
        assertTrue(settings("--memory-budget", "" + bytes).budget().writeBufferBytes() > plain.writeBufferBytes());
        for (String name : List.of("maxmemory", "rocksdb-row-cache-bytes", "rocksdb-write-buffer-bytes")) {
            assertEquals(
                    plain,
                    settings("--memory-budget", "" + bytes, "--" + name, "64mb").budget(),
                    name);
        }
    }

    @Test
    void clampsMaxmemoryToTheMemoryBudget() {
        EngineSettings disk = settings("--maxmemory", "8000gb");
        RocksOptions caches = disk.options().rocks();
        assertTrue(caches.blockCacheBytes() + caches.rowCacheBytes()
                <= disk.budget().blockCacheBytes() + disk.budget().rowCacheBytes());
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
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, options);
        return new EngineSettings(configuration);
    }
}
