package io.cairn.engine.rows.cache;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.CollectionPart;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.IndexedCursor;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowHash;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** Tests which collections are cached whole, and when they leave the cache. */
class CollectionCacheTest {
    private static final int BYTES = 4 << 20;

    private final CachedRows rows = new CachedRows(BYTES, new CacheMemory(BYTES), new MemoryPool(BYTES));
    private final CollectionCache cache = rows.collections();
    private Runnable duringRead = () -> {};
    private int rowsRead;

    @Test
    void holdsTheLargestCollectionUntilItGrows() {
        assertTrue(read(1, 1024, 12));
        put(1, 0, new byte[11]);
        put(1, 1, new byte[13]);
        assertArrayEquals(new byte[13], cache.find(key(1, 1)));
        assertSame(RowChanges.DELETED, cache.find(key(1, 1024)));
        put(1, 1, new byte[5000]);
        assertFalse(isCached(1));
    }

    @Test
    void triesALargerCollectionOnlyOnceUntilItShrinks() {
        assertFalse(read(1, 1025, 0));
        assertEquals(0, rowsRead);
        assertFalse(read(2, 200, 100));
        put(2, 0, new byte[1]);
        assertFalse(read(2, 199, 100));
        assertEquals(8, rowsRead);
        assertTrue(read(2, 150, 100));
    }

    @Test
    void triesAgainAfterManyCommits() {
        assertFalse(read(1, 100, 1000));
        for (int commit = 0; commit < 256; commit++) {
            put(1, 0, new byte[1]);
        }
        assertTrue(read(1, 100, 100));
    }

    @Test
    void leavesTheCacheToAStoreThatFits() {
        for (int version = 1; version < 500; version++) {
            rows.storeFits(true);
            read(version, 100, 100);
        }
        assertTrue(isCached(1));
        assertFalse(isCached(499));
    }

    @Test
    void aHotElementOutlastsItsPage() {
        RowCache elements = rows.of(RowCache.Kind.ELEMENTS);
        byte[] key = key(1, 7);
        read(1, 100, 100);
        for (int i = 0; i < 2000; i++) {
            elements.find(RowHash.of(key), 0, key);
        }
        put(1, 0, new byte[20_000]);
        assertArrayEquals(new byte[100], elements.find(RowHash.of(key), 0, key));
        assertEquals(0, elements.misses());
    }

    @Test
    void cachesNothingThatACommitOrAClearHasOvertaken() {
        duringRead = () -> put(1, 0, new byte[1]);
        assertTrue(read(1, 100, 100));
        assertFalse(isCached(1));
        duringRead = rows.of(RowCache.Kind.ELEMENTS)::clear;
        assertTrue(read(1, 100, 100));
        assertFalse(isCached(1));
    }

    @Test
    void releasesACollectedVersion() {
        read(1, 100, 100);
        BatchRows batch = new BatchRows();
        batch.ends(1);
        cache.committed(batch);
        assertFalse(isCached(1));
    }

    @Test
    void dropsAPageThatCannotGrow() {
        read(1, 100, 100);
        HeldRows held = rows.hold(0);
        put(1, 100, new byte[100]);
        held.close();
        assertFalse(isCached(1));
    }

    /** The command of a declined prefetch would miss again, and its pipeline would queue for the disk once more. */
    @Test
    void acceptsEveryCollectionWhileSweepsFindHotRows() {
        RowCache metas = rows.of(RowCache.Kind.METAS);
        for (int version = 1; version < 1200; version++) {
            for (int i = 0; i < 100; i++) {
                byte[] key = key(0, (version * 100 + i) % 10_000);
                int hash = RowHash.of(key);
                if (metas.find(hash, 0, key) == RowCache.MISS) {
                    metas.fill(hash, 0, key, key, metas.stamp(hash));
                }
            }
            read(version, 100, 100);
            assertTrue(isCached(version), "version " + version);
        }
    }

    private boolean read(long version, int count, int valueBytes) {
        CollectionCache.Source source = (from, to, reader) -> {
            duringRead.run();
            return reader.apply(new IndexedCursor(
                    count,
                    i -> {
                        rowsRead++;
                        return key(version, i);
                    },
                    i -> new byte[valueBytes]));
        };
        byte[] end = Arrays.copyOf(key(version + 1, 0), Long.BYTES);
        return cache.cursor(CollectionPart.ELEMENTS, key(version, 0), end, count, source) != null;
    }

    private boolean isCached(long version) {
        return cache.find(key(version, 0)) != RowCache.MISS;
    }

    private void put(long version, int row, byte[] value) {
        BatchRows batch = new BatchRows();
        batch.put(Family.ROWS, key(version, row), value);
        cache.committed(batch);
    }

    private static byte[] key(long version, int row) {
        return ByteBuffer.allocate(12).putLong(version).putInt(row).array();
    }
}
