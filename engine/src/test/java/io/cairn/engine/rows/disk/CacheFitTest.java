package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whether a store exceeds its row cache depends on its live rows, and not on the size or the shape of its files. */
class CacheFitTest {
    private static final int CACHE_BYTES = 4 << 20;
    private static final int VALUE_BYTES = 2000;
    private static final int CAPACITY = CACHE_BYTES / VALUE_BYTES;
    private static final RocksOptions OPTIONS =
            RocksOptions.small().withRowCacheBytes(CACHE_BYTES).withWriteBufferBytes(32 << 20);

    @TempDir
    Path directory;

    /** Writes one file of compressible values. The keys of different series interleave. */
    private static void flush(RocksRowStore store, int series, int count) {
        RowBatch batch = store.newBatch();
        for (int i = 0; i < count; i++) {
            byte[] key = ByteBuffer.allocate(8).putInt(i).putInt(series).array();
            batch.putMeta(RowHash.of(1, key), 1, key, new byte[VALUE_BYTES]);
        }
        store.write(batch);
        store.flush();
    }

    private static boolean exceeds(RocksRowStore store) {
        store.reviewCaches(0);
        return store.exceedsRowCache();
    }

    @Test
    void countsRowsUncompressedEvenWhileTheCacheIsEmpty() {
        try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
            flush(store, 0, 2 * CAPACITY);
            assertTrue(store.fileBytes() < CACHE_BYTES / 2);
        }
        try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
            assertTrue(exceeds(store));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void countsOverlappingFilesOnlyIfTheyHoldOtherKeys(boolean hasOtherKeys) {
        try (RocksRowStore store = RocksRowStore.open(directory, OPTIONS)) {
            for (int file = 0; file < 3; file++) {
                flush(store, hasOtherKeys ? file : 0, CAPACITY * 45 / 100);
            }
            assertEquals(hasOtherKeys, exceeds(store));
        }
    }
}
