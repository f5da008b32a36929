package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.util.Random;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class BlockAdmissionTest implements BlockAdmission.Blocks {
    private static final int ROWS_PER_BLOCK = 4;
    private static final byte[] ROW = new byte[100];

    private final Random random = new Random(1);
    private final BlockAdmission admission = new BlockAdmission(this);
    private long misses;
    private long added;

    @Test
    void admitsTheBlocksOfSequentialReadersAmongOthers() {
        assertFalse(admitsAfter(this::scattered, ROW));
        for (int first : new int[] {0, 1, 2, 3}) {
            assertTrue(admitsAfter(lookup -> first + lookup, ROW));
        }
        assertTrue(admitsAfter(lookup -> 5000 - lookup, ROW));
        assertTrue(admitsAfter(lookup -> lookup % 50 * 10_001 + lookup / 50, ROW));
        assertTrue(admitsAfter(lookup -> lookup % 2 == 0 ? lookup / 2 : scattered(lookup), ROW));
        assertFalse(admitsAfter(this::scattered, ROW));
    }

    @Test
    void admitsTheBlocksOfShortRowsLongRowsAndCollections() {
        assertTrue(admitsAfter(this::scattered, new byte[5]));
        assertTrue(admitsAfter(this::scattered, new byte[40_000]));
        assertTrue(admitsAfter(
                this::scattered,
                ByteBuffer.allocate(100).putShort((short) 0x1040).array()));
    }

    @Test
    void aKeyThatIsLookedUpTwiceSharesNoBlockWithItself() {
        assertFalse(admitsAfter(lookup -> lookup / 2 * 1000, ROW));
        assertTrue(admitsAfter(lookup -> lookup / 2, ROW));
    }

    @Test
    void admitsNoBlocksForNewKeys() {
        assertFalse(admitsAfter(lookup -> lookup, null));
    }

    @Test
    void admitsBlocksUntilThePartitionsAreCachedButNotForANewFile() {
        assertFalse(admitsAfter(this::scattered, ROW));
        misses += 500;
        added += 500;
        assertFalse(admitsAfter(this::scattered, ROW));

        misses += 500;
        assertTrue(admitsAfter(this::scattered, null));
        misses += 100;
        added += 100;
        assertTrue(admitsAfter(this::scattered, ROW));
        assertFalse(admitsAfter(this::scattered, ROW));
    }

    private int scattered(int lookup) {
        return lookup + random.nextInt(1_000_000);
    }

    private boolean admitsAfter(IntUnaryOperator keys, byte @Nullable [] row) {
        for (int lookup = 0; lookup < BlockAdmission.PERIOD; lookup++) {
            admission.record(
                    ByteBuffer.allocate(Integer.BYTES)
                            .putInt(keys.applyAsInt(lookup))
                            .array(),
                    row);
            admission.reviewIfDue();
        }
        return admission.admits();
    }

    @Override
    public boolean areInOneBlock(byte[] first, byte[] second) {
        return ByteBuffer.wrap(first).getInt() / ROWS_PER_BLOCK
                == ByteBuffer.wrap(second).getInt() / ROWS_PER_BLOCK;
    }

    @Override
    public long partitionMisses() {
        return misses;
    }

    @Override
    public long partitionsAdded() {
        return added;
    }
}
