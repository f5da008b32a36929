package io.cairn.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.EngineSettings;
import org.junit.jupiter.api.Test;

class EngineSettingsTest {
    /** What takes all memory outside of the heap leaves none for a full resynchronization. */
    @Test
    void leavesOthersHalfOfTheMemoryOutsideOfTheHeap() {
        assertEquals(RocksOptions.maxRowCacheBytes(), rowCacheBytes("rocksdb-row-cache-bytes", "1000gb"));
        assertEquals(RocksOptions.maxRowCacheBytes(), rowCacheBytes("maxmemory", "8000gb"));
        assertEquals(1 << 20, rowCacheBytes("rocksdb-row-cache-bytes", "1mb"));
    }

    private static long rowCacheBytes(String name, String value) {
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, "--" + name, value);
        return new EngineSettings(configuration).options().rocks().rowCacheBytes();
    }
}
