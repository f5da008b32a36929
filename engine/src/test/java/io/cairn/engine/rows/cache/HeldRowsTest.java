package io.cairn.engine.rows.cache;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import java.nio.ByteBuffer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HeldRowsTest {
    private static final int ROWS = 1000;

    /** The index cannot tell the first version from the last one, because they have the same low bits. */
    private static final long[] VERSIONS = {1, 2, (1L << 22) + 1};

    private static byte[] key(long version, int element) {
        return ByteBuffer.allocate(12).putLong(version).putInt(element).array();
    }

    private static void fill(CachedRows cached, long version) {
        BatchRows added = new BatchRows();
        added.begins(version);
        for (int i = ROWS - 1; i >= 0; i--) {
            added.putNew(Family.ROWS, key(version, i), bytes(version + ":" + i));
        }
        cached.of(RowCache.Kind.ELEMENTS).committed(added);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1 << 20})
    void findsTheElementsOfACollectionWhetherOrNotTheIndexFits(long maxIndexBytes) {
        try (CachedRows cached = CachedRows.open(16 << 20, MemoryPool.unlimited())) {
            for (long version : VERSIONS) {
                fill(cached, version);
            }
            try (HeldRows held = cached.hold(maxIndexBytes)) {
                for (long version : VERSIONS) {
                    assertElements(held, version, 0, ROWS);
                    assertElements(held, version, 10, 20);
                }
                try (RowCursor absent = held.elements(key(3, 0), key(3, ROWS))) {
                    absent.seekToFirst();
                    assertFalse(absent.valid());
                }
            }
        }
    }

    private static void assertElements(HeldRows held, long version, int from, int to) {
        try (RowCursor rows = held.elements(key(version, from), key(version, to))) {
            rows.seekToFirst();
            for (int i = from; i < to; i++) {
                assertTrue(rows.valid(), version + ":" + i);
                assertArrayEquals(key(version, i), rows.key());
                assertArrayEquals(bytes(version + ":" + i), rows.value());
                rows.next();
            }
            assertFalse(rows.valid());
        }
    }
}
