package io.cairn.engine.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.rows.UsageClock;
import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class AccessTableTest {
    private static final byte[] ROW = new byte[2];
    private static final UsageClock.Form LFU = new UsageClock.Form(true, false, 0, 1);

    private static int hash(int key) {
        return KeyHash.of(0, ByteBuffer.allocate(Integer.BYTES).putInt(key).array());
    }

    private static double countBelow(AccessTable table, int from, int to, double level) {
        return (double) IntStream.range(from, to)
                .filter(key -> table.level(hash(key)) < level)
                .count();
    }

    /** Creates keys in order, and starts periods as the eviction thread does. */
    private static AccessTable filled(int keys, int bytes) {
        AccessTable table = new AccessTable(bytes, UsageClock.LAST_USED, 0);
        for (int key = 0; key < keys; key++) {
            table.committed(hash(key), null, ROW);
            if (key % (keys / 200) == 0) {
                table.age(key / 10, key / 10);
            }
        }
        return table;
    }

    @Test
    void theColdestShareHasTheOldestKeys() {
        AccessTable table = filled(100_000, 320_000);
        double threshold = table.quantile(0.2, 100_000, false);
        assertEquals(10_000, countBelow(table, 0, 10_000, threshold), 500);
        assertEquals(0, countBelow(table, 40_000, 100_000, threshold), 500);
    }

    @Test
    void aTableThatIsTooSmallStillKnowsTheNewestKeys() {
        AccessTable table = filled(100_000, 50_000);
        assertTrue(table.quantile(0.2, 100_000, false) < 1);
        assertEquals(0, countBelow(table, 95_000, 100_000, 1), 100);
    }

    @Test
    void countersGrowWithAccessesAndDecayWithTime() {
        AccessTable table = new AccessTable(AccessTable.MIN_BYTES, LFU, 0);
        table.age(0, 0);
        table.committed(hash(1), null, ROW);
        table.accessed(hash(1), ROW);
        assertEquals(6, table.level(hash(1)));
        table.age(120_000, 120_000);
        assertEquals(4, table.level(hash(1)));
        table.age(3_600_000, 3_600_000);
        assertEquals(1, table.level(hash(1)));
        table.committed(hash(1), ROW, null);
        assertEquals(0, table.level(hash(1)));
    }

    @Test
    void aRebuildKeepsExistingKeysAndConcurrentAccesses() {
        AccessTable table = new AccessTable(AccessTable.MIN_BYTES, LFU, 0);
        table.level(hash(1), 9);
        table.level(hash(2), 9);
        table.rebuild(2 * AccessTable.MIN_BYTES, hashes -> false);
        assertEquals(AccessTable.MIN_BYTES, table.bytes());
        table.rebuild(2 * AccessTable.MIN_BYTES, hashes -> {
            hashes.accept(hash(1));
            table.accessed(hash(1), ROW);
            return true;
        });
        assertEquals(2 * AccessTable.MIN_BYTES, table.bytes());
        assertEquals(10, table.level(hash(1)));
        assertEquals(0, table.level(hash(2)));
    }
}
