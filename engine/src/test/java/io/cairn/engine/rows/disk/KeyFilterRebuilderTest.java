package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.cache.KeyFilter;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyFilterRebuilderTest {
    /** The filter gets one layer, for 524,288 keys. */
    private static final RocksOptions OPTIONS = RocksOptions.small().withRowCacheBytes(16 << 20);

    private static final int BATCH_KEYS = 1000;
    private static final int KEPT_EVERY = 10;

    /** Large enough that the row cache cannot hold all keys that are kept. */
    private static final byte[] ROW = new byte[300];

    @TempDir
    Path directory;

    private int keys;
    private int absentKeys;

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static byte @Nullable [] get(RocksRowStore store, int number) {
        return store.meta(RowHash.of(0, key(number)), 0, key(number), ReadOptions.DISK);
    }

    /** Creates keys with even numbers, and deletes most of them again. */
    private void passKeysThrough(RocksRowStore store) {
        RowBatch creates = store.newBatch();
        RowBatch deletes = store.newBatch();
        for (int i = 0; i < BATCH_KEYS; i++, keys++) {
            byte[] key = key(2 * keys);
            boolean isKept = keys % KEPT_EVERY == 0;
            creates.putNewMeta(RowHash.of(0, key), 0, key, isKept ? ROW : key);
            if (!isKept) {
                deletes.deleteMeta(RowHash.of(0, key), 0, key);
            }
        }
        if (keys > 2 * BATCH_KEYS) { // overwrites an old key, which adds nothing to the filter
            byte[] old = key(2 * (keys / 2 / KEPT_EVERY * KEPT_EVERY));
            creates.replaceMeta(RowHash.of(0, old), 0, old, ROW);
        }
        store.write(creates);
        store.write(deletes);
    }

    /** Whether most lookups of absent keys are answered before they reach RocksDB's filters. */
    private boolean isFilterEffective(RocksRowStore store) {
        long before = store.stats().get("filter_useful");
        for (int i = 0; i < 100; i++) {
            assertNull(get(store, 2 * absentKeys++ + 1));
        }
        return store.stats().get("filter_useful") - before < 20;
    }

    @Test
    void filtersNewKeysAgainAfterManyHavePassedThrough() throws InterruptedException {
        try (RocksRowStore store = RocksRowStore.open(directory.resolve("rows"), OPTIONS)) {
            while (keys < 600_000) {
                passKeysThrough(store);
            }
            store.flush();
            assertFalse(isFilterEffective(store));

            store.reclaimDeleted(0, () -> 0);
            while (keys < 700_000) {
                passKeysThrough(store); // commits and flushes run beside the scan
                assertNotNull(get(store, 2 * (keys - 600_000)));
            }
            while (!isFilterEffective(store)) {
                assertTrue(absentKeys < keys / 2, "the filter was not rebuilt");
                Thread.sleep(50);
            }
            for (int i = 0; i < keys; i += KEPT_EVERY) {
                assertNotNull(get(store, 2 * i));
            }
        }
    }

    @Test
    void leavesTheFilterAloneWhileItIsBeingFilledOrIfTheKeysDoNotFit() {
        KeyFilter filter = new KeyFilter(8 << 20, true);
        for (int i = 0; i < 600_000; i++) {
            filter.add(i * 0x9E3779B9);
        }
        filter.namespaceDropped();
        KeyFilterRebuilder rebuilder = new KeyFilterRebuilder(filter, new ReentrantLock(), () -> {
            throw new AssertionError("no scan is expected");
        });
        rebuilder.startIfOutdated(0, () -> true);
        rebuilder.startIfOutdated(filter.maxKeys() + 1, () -> false);
        rebuilder.close();
        assertTrue(filter.isOutdated());
    }
}
