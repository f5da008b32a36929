package io.cairn.engine.rows.memory;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Compares the tree with a sorted map. */
class RowTreeTest {
    private static final int PREFIX_BYTES = 2;
    private static final byte[] BYTES = {0, 1, 2, -2, -1};

    private final TreeMap<byte[], Object> model = new TreeMap<>(Arrays::compareUnsigned);
    private RowTree tree = new RowTree(PREFIX_BYTES);

    /** Keys with long common prefixes, trailing zeros and neighbours that differ only in the last bit of a head. */
    private static byte[] key(Random random) {
        int common = PREFIX_BYTES + 9 * random.nextInt(3);
        byte[] key = new byte[1 + random.nextInt(common + 12)];
        key[0] = 7;
        for (int i = common; i < key.length; i++) {
            key[i] = BYTES[random.nextInt(BYTES.length)];
        }
        return key;
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(PREFIX_BYTES + Integer.BYTES)
                .putInt(PREFIX_BYTES, number)
                .array();
    }

    @Seeded(runs = 3)
    void agreesWithASortedMapWhileItGrowsAndShrinks(long seed) {
        Random random = new Random(seed);
        model.clear();
        tree = new RowTree(PREFIX_BYTES);
        for (int round = 0; round < 3; round++) {
            while (model.size() < 8000) { // three levels
                byte[] key = key(random);
                Object value = new Object();
                assertEquals(model.put(key, value), tree.put(key, value));
                check(random);
            }
            List<byte[]> keys = new ArrayList<>(model.keySet());
            if (round == 0) {
                Collections.shuffle(keys, random);
            } else {
                Collections.rotate(keys, random.nextInt(keys.size()));
            }
            for (byte[] key : keys.subList(random.nextInt(100), keys.size())) {
                assertEquals(model.remove(key), tree.remove(key.clone()));
                byte[] other = key(random);
                assertEquals(model.get(other), tree.get(other));
                check(random);
            }
            assertScan(model, tree.scan(RowTree.FIRST, null, true));
            assertTrue(tree.nodes() < 20, tree.nodes() + " nodes");
        }
    }

    private void check(Random random) {
        assertEquals(model.size(), tree.size());
        if (random.nextInt(200) > 0) {
            return;
        }
        byte[] from = key(random);
        byte[] to = key(random);
        NavigableMap<byte[], Object> range = Arrays.compareUnsigned(from, to) > 0
                ? new TreeMap<>(model.comparator())
                : model.subMap(from, true, to, false);
        assertScan(range, tree.scan(from, to, true));
        assertScan(range.descendingMap(), tree.scan(from, to, false));
        assertScan(model.tailMap(from, true).descendingMap(), tree.scan(from, null, false));
    }

    private static void assertScan(Map<byte[], Object> expected, RowTree.Scan scan) {
        expected.forEach((key, value) -> {
            assertTrue(scan.next());
            assertArrayEquals(key, scan.key());
            assertEquals(value, scan.value());
        });
        assertFalse(scan.next());
        assertFalse(scan.next());
    }

    @Test
    void aQueueLeavesNoNodesBehind() {
        for (int i = 0; i < 200_000; i++) {
            tree.put(key(i), i);
            if (i >= 5000) {
                assertEquals(i - 5000, tree.remove(key(i - 5000)));
            }
        }
        assertTrue(tree.nodes() < 5000 / 16, tree.nodes() + " nodes");
    }

    @Test
    void aScanFindsEveryUnchangedKeyWhileLeavesSplitAndMerge() {
        for (boolean upwards : new boolean[] {true, false}) {
            Random random = new Random(1);
            tree = new RowTree(PREFIX_BYTES);
            for (int i = 0; i < 1000; i++) {
                tree.put(key(20 * i), i);
            }
            int found = 0;
            for (RowTree.Scan scan = tree.scan(RowTree.FIRST, null, upwards); scan.next(); ) {
                if (scan.value() instanceof Integer number) {
                    assertEquals(upwards ? found : 999 - found, number);
                    found++;
                    changeNeighbours(number, random.nextBoolean());
                }
            }
            assertEquals(1000, found);
        }
    }

    private void changeNeighbours(int number, boolean adds) {
        for (int i = Math.max(0, 20 * number - 200); i < 20 * number + 200; i++) {
            if (i % 20 != 0 && adds) {
                tree.put(key(i), "temporary");
            } else if (i % 20 != 0) {
                tree.remove(key(i));
            }
        }
    }
}
