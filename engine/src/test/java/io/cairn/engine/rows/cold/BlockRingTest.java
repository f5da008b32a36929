package io.cairn.engine.rows.cold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "the ring maps its memory with a system call of Linux")
final class BlockRingTest {
    private static final int CHUNKS = 5;
    private static final int ADDRESSES = 400;
    private static final int MAX_WORDS = 8000;

    private static int words(long address) {
        return 1 + (int) (address * 7919 % MAX_WORDS);
    }

    private static void add(BlockRing ring, long address) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(Long.BYTES * words(address)).order(ByteOrder.LITTLE_ENDIAN);
        while (content.hasRemaining()) {
            content.putLong(address);
        }
        Block block = new Block();
        block.set(content, 0, content.capacity(), null, 0);
        ring.add(address, block);
    }

    private static boolean isRight(Block block, long address) {
        boolean isRight = block.bytes() == Long.BYTES * words(address);
        for (int at = 0; isRight && at < block.bytes(); at += Long.BYTES) {
            isRight = block.buffer().getLong(block.at() + at) == address;
        }
        return isRight;
    }

    @Test
    void aBlockBecomesOldAndThenInvalid() throws IOException {
        try (BlockRing ring = new BlockRing(CHUNKS * BlockRing.CHUNK_BYTES)) {
            ring.limit(Long.MAX_VALUE);
            Block first = new Block();
            assertFalse(ring.find(1, first));
            add(ring, 1);
            assertTrue(ring.find(1, first) && !first.isOld());
            boolean wasOld = false;
            for (long address = 2; first.isValid(); address++) {
                assertTrue(isRight(first, 1));
                wasOld = first.isOld();
                add(ring, address);
            }
            assertTrue(wasOld);
            ring.add(1, first);
            assertFalse(ring.find(1, first), "a replaced block was renewed");
            assertEquals(CHUNKS, ring.bytes() / BlockRing.CHUNK_BYTES);
            ring.limit(0);
            assertEquals(1, ring.bytes() / BlockRing.CHUNK_BYTES);
        }
    }

    @Seeded(runs = 5)
    void aValidBlockIsRightWhileAnotherThreadReplacesAndShrinks(long seed) throws Exception {
        try (BlockRing ring = new BlockRing(CHUNKS * BlockRing.CHUNK_BYTES)) {
            FutureTask<Integer> other = new FutureTask<>(() -> use(ring, new Random(seed + 1)));
            new Thread(other).start();
            try {
                assertTrue(use(ring, new Random(seed)) > 0);
            } finally {
                assertTrue(other.get() > 0);
            }
        }
    }

    /** Returns the number of hits. */
    private static int use(BlockRing ring, Random random) throws IOException {
        Block block = new Block();
        int hits = 0;
        for (int step = 0; step < 3000; step++) {
            long address = 1L + random.nextInt(ADDRESSES);
            if (step % 200 == 0) {
                ring.limit(random.nextInt(CHUNKS + 3) * (long) BlockRing.CHUNK_BYTES);
            } else if (!ring.find(address, block)) {
                add(ring, address);
            } else {
                if (block.isOld()) {
                    ring.add(address, block);
                }
                assertTrue(isRight(block, address) || !block.isValid());
                hits++;
            }
        }
        return hits;
    }
}
