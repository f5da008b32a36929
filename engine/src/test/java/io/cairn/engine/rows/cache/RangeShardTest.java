package io.cairn.engine.rows.cache;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import org.junit.jupiter.api.Test;

/** Tests how two readers of the same collection affect each other. */
class RangeShardTest {
    private static final byte[] LEAST = key(0);

    @Test
    void endBelowNeverExceedsTheKey() {
        RangeShard shard = new RangeShard(new RangeCache(1 << 20));
        assertArrayEquals(LEAST, shard.endBelow(1, key(5), LEAST));
        // Comes after the reader found nothing known before the key.
        shard.add(1, shard.stamp(1), key(3), key(9), RowBlock.NONE);
        assertArrayEquals(key(5), shard.endBelow(1, key(5), LEAST));
        assertArrayEquals(key(9), shard.endBelow(1, key(9), LEAST));
        assertArrayEquals(key(9), shard.endBelow(1, key(12), LEAST));
        assertArrayEquals(LEAST, shard.endBelow(1, key(3), LEAST));
        assertArrayEquals(key(10), shard.endBelow(1, key(12), key(10)));
    }

    private static byte[] key(int behindVersion) {
        return new byte[] {0, 0, 0, 0, 0, 0, 0, 1, (byte) behindVersion};
    }
}
