package io.cairn.server.command.hyperloglog;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.cairn.testing.Seeded;
import java.util.Random;

final class SketchTest {
    private static final int SPARSE_MAX_BYTES = 3000;

    @Seeded
    void mergesAsIfEachRegisterWereRaised(long seed) {
        Random random = new Random(seed);
        for (int changes : new int[] {20, 600, 30_000}) { // sparse, dense only when merged, and dense
            int[] highest = new int[Sketch.REGISTERS];
            Registers union = new Registers();
            for (int i = 0; i < 4; i++) {
                Sketch source = Sketch.empty();
                for (int n = 0; n < changes; n++) {
                    int register = random.nextInt(Sketch.REGISTERS);
                    int value = random.nextInt(1, source.isDense() ? Sketch.VALUES : 33);
                    source.raise(register, value, SPARSE_MAX_BYTES);
                    highest[register] = Math.max(highest[register], value);
                }
                source.mergeInto(union);
            }
            Sketch expected = Sketch.empty();
            int[] histogram = new int[Sketch.VALUES];
            for (int register = 0; register < Sketch.REGISTERS; register++) {
                histogram[highest[register]]++;
                if (highest[register] > 0) {
                    expected.raise(register, highest[register], SPARSE_MAX_BYTES);
                }
            }
            Sketch merged = Sketch.empty();
            merged.raiseTo(union, SPARSE_MAX_BYTES);
            assertArrayEquals(expected.bytes(), merged.bytes());
            assertArrayEquals(histogram, merged.histogram());
        }
    }
}
