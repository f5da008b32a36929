package io.cairn.engine.rows.cache;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.SplitRow;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the row cache keeps of the long values that are written to a store which exceeds it. */
class ValueAdmissionTest {
    private static final int CACHE_BYTES = 2 << 20;
    private static final byte[] FIRST = string(1000, 1);
    private static final byte[] SECOND = string(1000, 2);
    private static final byte[] HEAD = SplitRow.head(FIRST);

    private final CachedRows rows = CachedRows.open(CACHE_BYTES, MemoryPool.unlimited());
    private final RowCache cache = rows.of(RowCache.Kind.METAS);

    @BeforeEach
    void exceedTheCache() {
        rows.storeFits(false);
    }

    @Test
    void keepsTheHeadsOfThreeTimesAsManyValuesAsFit() {
        int keys = 3 * CACHE_BYTES / FIRST.length;
        IntStream.range(0, keys).forEach(key -> write(key, FIRST));
        IntStream.range(0, keys).forEach(key -> assertArrayEquals(HEAD, find(key)));
    }

    @Test
    void keepsEveryValueOnceTheStoreFits() {
        write(1, FIRST);
        rows.storeFits(true);
        write(1, SECOND);
        write(2, SECOND);
        assertArrayEquals(SECOND, find(1));
        assertArrayEquals(SECOND, find(2));
    }

    @Test
    void aCachedRowStaysCompleteWhenItGrows() {
        write(1, string(10, 1));
        write(1, FIRST);
        assertArrayEquals(FIRST, find(1));
        write(1, string(2000, 2));
        assertArrayEquals(string(2000, 2), find(1));

        byte[] tooLong = string(RowCache.TOO_LONG, 3);
        write(1, tooLong);
        assertArrayEquals(SplitRow.head(tooLong), find(1));
    }

    @Test
    void aBatchWithoutValueRowsLeavesNoHead() {
        BatchRows batch = new BatchRows();
        batch.putMeta(hash(1), 0, key(1), FIRST);
        cache.committed(batch);
        assertArrayEquals(FIRST, find(1));
    }

    /** The new value has the same head, so only the stamp shows that it was written. */
    @Test
    void aSlowReaderDoesNotCacheThePreviousValue() {
        write(1, FIRST);
        int stamp = cache.stamp(hash(1));
        write(1, SECOND);
        cache.fillJoined(hash(1), 0, key(1), HEAD, FIRST, stamp);
        assertArrayEquals(HEAD, find(1));
    }

    @Test
    void keepsMostValuesWhileEachIsReadAfterItWasWritten() {
        int keys = 10_000;
        int lag = 100;
        int misses = 0;
        for (int key = 0; key < keys; key++) {
            write(key, FIRST);
            misses += key >= lag && read(key - lag) ? 1 : 0;
        }
        assertTrue(misses < keys / 10, misses + " reads found only a head");
    }

    @Test
    void theCreditOfManyReadsDoesNotDisplaceTheWholeCache() {
        int keys = 5000;
        IntStream.range(0, keys).forEach(key -> write(key, FIRST));
        assertEquals(500, IntStream.range(0, 500).filter(this::read).count());
        long admitted = IntStream.range(keys, 2 * keys)
                .filter(key -> {
                    write(key, FIRST);
                    return !SplitRow.isHead(find(key));
                })
                .count();
        assertEquals(CACHE_BYTES / 2 / FIRST.length, admitted);
    }

    /** Reads a value as the store does, and returns whether the cache lacked it. */
    private boolean read(int key) {
        boolean misses = !Arrays.equals(FIRST, find(key));
        if (misses) {
            cache.fillJoined(hash(key), 0, key(key), HEAD, FIRST, cache.stamp(hash(key)));
        }
        return misses;
    }

    private void write(int key, byte[] row) {
        BatchRows batch = new BatchRows(Long.MAX_VALUE, true);
        batch.putMeta(hash(key), 0, key(key), row);
        cache.committed(batch);
    }

    private byte[] find(int key) {
        return cache.find(hash(key), 0, key(key));
    }

    private static byte[] key(int number) {
        return bytes("key" + number);
    }

    private static int hash(int number) {
        return RowHash.of(0, key(number));
    }

    private static byte[] string(int length, int content) {
        byte[] value = new byte[length];
        Arrays.fill(value, (byte) content);
        return MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, value);
    }
}
