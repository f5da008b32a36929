package io.cairn.server.command.strings;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Seeded;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.Random;

/** Compares the loops over bitmaps with a computation on single bits. */
final class BitLoopsTest {
    private static byte[] bytes(Random random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    @Seeded
    void combinesEveryBit(long seed) {
        Random random = new Random(seed);
        for (BitOperation operation : EnumSet.complementOf(EnumSet.of(BitOperation.ONE))) {
            byte[] part = bytes(random, 1 + random.nextInt(300));
            byte[] other = bytes(random, part.length);
            BitSet a = BitSet.valueOf(part);
            BitSet b = BitSet.valueOf(other);
            BitSet expected = new BitSet();
            for (int i = 0; i < 8 * part.length; i++) {
                expected.set(
                        i,
                        switch (operation) {
                            case AND, ANDOR -> a.get(i) && b.get(i);
                            case OR -> a.get(i) || b.get(i);
                            case XOR, ONE -> a.get(i) != b.get(i);
                            case NOT -> !a.get(i);
                            case DIFF -> a.get(i) && !b.get(i);
                            case DIFF1 -> !a.get(i) && b.get(i);
                        });
            }
            operation.combineInto(part, other);
            assertEquals(expected, BitSet.valueOf(part), operation.name());
        }
    }

    @Seeded
    void countsEveryRange(long seed) {
        byte[] bytes = bytes(new Random(seed), 40);
        for (int from = 0; from <= bytes.length; from++) {
            for (int to = from; to <= bytes.length; to++) {
                assertEquals(
                        BitSet.valueOf(bytes).get(8 * from, 8 * to).cardinality(), BitSearch.ones(bytes, from, to));
            }
        }
    }
}
