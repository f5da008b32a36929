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
        assertEquals(RocksOptions.maxRowCacheBytes(), rowCacheBytes("maxmemory", "8000gb"));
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

    private static long rowCacheBytes(String name, String value) {
        return settings("--" + name, value).options().rocks().rowCacheBytes();
    }

    private static EngineSettings settings(String... options) {
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, options);
        return new EngineSettings(configuration);
    }
}
