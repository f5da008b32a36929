package io.cairn.engine.rows.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks that cached ranges are found by key, and that evicted ranges are removed and their memory counts as free. */
class CollectionRangesTest {
    private static final int STRETCHES = 200;
    private static final long VERSION = 7;

    @Test
    void keepsNoReferenceToRemovedRanges() throws InterruptedException {
        CollectionRanges ranges = new CollectionRanges(VERSION);
        List<WeakReference<CachedRange>> gone = allButOneGone(ranges, new Random(3));
        assertEquals(STRETCHES - 1, gone.size());
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (held(gone) > 0 && System.nanoTime() < deadline) {
            System.gc();
            Thread.sleep(10);
        }
        assertEquals(0, held(gone));
        assertTrue(ranges.rowBytes() > 0); // and is still there itself
    }

    @Test
    void findsRangesWithAnyKeyPrefix() {
        Random random = new Random(5);
        RangeShard shard = new RangeShard(new RangeCache(1 << 20));
        for (int round = 0; round < 200; round++) {
            TreeSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
            for (int i = 0; i < 40; i++) {
                keys.add(randomKey(random));
            }
            keys.add(ByteBuffer.allocate(Long.BYTES).putLong(VERSION + 1).array()); // the end of all rows
            List<byte[]> ends = List.copyOf(keys);
            CollectionRanges ranges = new CollectionRanges(VERSION);
            TreeMap<byte[], CachedRange> known = new TreeMap<>(Arrays::compareUnsigned);
            for (int changes = 0; changes < 60; changes++) {
                int at = random.nextInt(ends.size() - 1);
                CachedRange there = known.remove(ends.get(at));
                if (there == null) {
                    there = new CachedRange(shard, 1, ends.get(at), ends.get(at + 1), RowBlock.NONE);
                    known.put(there.from, there);
                    ranges.add(there);
                } else {
                    ranges.remove(there);
                }
                byte[] key = random.nextBoolean() ? ends.get(random.nextInt(ends.size())) : randomKey(random);
                CachedRange floor = value(known.floorEntry(key));
                boolean isIn = floor != null && Arrays.compareUnsigned(key, floor.to) < 0;
                assertSame(isIn ? floor : null, ranges.at(key));
                assertSame(value(known.lowerEntry(key)), ranges.below(key));
                assertSame(value(known.higherEntry(key)), ranges.above(key));
                assertSame(value(known.ceilingEntry(key)), ranges.from(key));
                assertEquals(known.size() == ends.size() - 1, ranges.isAll(ends.get(0), ends.get(ends.size() - 1)));
            }
        }
    }

    private static @Nullable CachedRange value(Map.@Nullable Entry<byte[], CachedRange> entry) {
        return entry == null ? null : entry.getValue();
    }

    private static byte[] randomKey(Random random) {
        byte[] tail = new byte[random.nextInt(12)];
        for (int i = 0; i < tail.length; i++) {
            tail[i] = (byte) (random.nextInt(3) - 1);
        }
        return key(tail);
    }

    private static byte[] key(byte... tail) {
        return ByteBuffer.allocate(Long.BYTES + tail.length)
                .putLong(VERSION)
                .put(tail)
                .array();
    }

    private static List<WeakReference<CachedRange>> allButOneGone(CollectionRanges ranges, Random random) {
        RangeShard shard = new RangeShard(new RangeCache(1 << 20));
        List<CachedRange> there = new ArrayList<>();
        for (int i = 0; i < STRETCHES; i++) {
            CachedRange range =
                    new CachedRange(shard, 1, key((byte) i, (byte) 0), key((byte) i, (byte) 1), RowBlock.NONE);
            ranges.add(range);
            there.add(range);
        }
        List<WeakReference<CachedRange>> gone = new ArrayList<>();
        while (there.size() > 1) {
            CachedRange range = there.remove(random.nextInt(there.size()));
            ranges.remove(range);
            gone.add(new WeakReference<>(range));
        }
        return gone;
    }

    private static long held(List<WeakReference<CachedRange>> gone) {
        return gone.stream().filter(reference -> reference.get() != null).count();
    }
}
