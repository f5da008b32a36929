package io.cairn.engine.rows.cache;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Random;
import org.junit.jupiter.api.Test;

class KeySampleTest {
    private static final int KEYS = 4000;

    @Test
    void boundsTheHeapForKeysWithLongNames() {
        KeySample sample = new KeySample(1, 0);
        Random random = new Random(1);
        byte[] name = new byte[32 << 10];
        for (int i = 0; i < KEYS; i++) {
            random.nextBytes(name);
            sample.put(0, 1, name, new byte[0]);
            assertTrue(sample.landmarkBytes() <= 4 << 20);
        }
        assertTrue(sample.landmarkBytes() > 1 << 20);
        assertTrue(sample.isFor(1, KEYS), "a sparse sample is not rebuilt for each draw");
        assertFalse(sample.isFor(1, 1), "it is rebuilt once most keys are deleted");
    }
}
