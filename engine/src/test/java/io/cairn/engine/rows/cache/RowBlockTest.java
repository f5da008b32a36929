package io.cairn.engine.rows.cache;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Seeded;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Compares row blocks with a sorted map, using keys that share a prefix or are very short. */
class RowBlockTest {
    private static final long VERSION = 7;

    private final TreeMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);

    @Seeded(runs = 20)
    void agreesWithASortedMap(long seed) {
        Random random = new Random(seed);
        RowBlock block = RowBlock.NONE;
        for (int step = 0; step < 400; step++) {
            byte[] key = key(random);
            if (random.nextInt(3) > 0) {
                byte[] value = new byte[random.nextInt(5)];
                block = block.with(key, value);
                model.put(key, value);
            } else {
                List<byte[]> keys = Stream.generate(() -> key(random))
                        .limit(1 + random.nextInt(4))
                        .toList();
                block = block.without(keys);
                keys.forEach(model::remove);
            }
            if (random.nextInt(20) == 0) {
                int middle = random.nextInt(block.size() + 1);
                block = block.part(0, middle).and(block.part(middle, block.size()));
            }
            check(block, key(random));
        }
        check(block, version(VERSION - 1));
        check(block, version(VERSION + 1));
        int row = 0;
        for (byte[] key : model.keySet()) {
            assertArrayEquals(key, block.key(row));
            assertArrayEquals(model.get(key), block.value(row++));
        }
    }

    private void check(RowBlock block, byte[] key) {
        assertEquals(model.size(), block.size());
        assertEquals(model.headMap(key, false).size(), block.ceiling(key));
    }

    /** The lowest key of a version. */
    private static byte[] version(long version) {
        return ByteBuffer.allocate(Long.BYTES).putLong(version).array();
    }

    private static byte[] key(Random random) {
        byte[] key = new byte[Long.BYTES + random.nextInt(7)];
        for (int i = Long.BYTES; i < key.length; i++) {
            key[i] = (byte) (random.nextInt(3) - 1); // FF, 0 and 1
        }
        ByteBuffer.wrap(key).putLong(VERSION);
        return key;
    }
}
