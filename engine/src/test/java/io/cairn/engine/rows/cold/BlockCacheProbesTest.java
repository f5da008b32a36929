package io.cairn.engine.rows.cold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.WouldBlockException;
import org.junit.jupiter.api.Test;

/** Probes of the block cache stop while they miss, and resume by themselves. */
class BlockCacheProbesTest {
    private static final int READS = 10_000;

    private final BlockCacheProbes probes = new BlockCacheProbes();
    private int lookups;

    /** Returns the number of reads that would have to wait. */
    private int read(boolean isCached) {
        int refused = 0;
        lookups = 0;
        for (int i = 0; i < READS; i++) {
            try {
                probes.probe(() -> {
                    lookups++;
                    if (!isCached) {
                        throw WouldBlockException.INSTANCE;
                    }
                    return null;
                });
            } catch (WouldBlockException e) {
                refused++;
            }
        }
        return refused;
    }

    @Test
    void followsTheHitRate() {
        assertEquals(0, read(true));
        assertEquals(READS, read(false));
        assertTrue(lookups < READS / 10, lookups + " lookups");
        assertTrue(read(true) < READS / 2);
        assertEquals(0, read(true));
    }
}
