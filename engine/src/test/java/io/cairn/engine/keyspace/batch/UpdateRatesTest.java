package io.cairn.engine.keyspace.batch;

import static io.cairn.engine.keyspace.batch.UpdateRates.HOT_UPDATES;
import static io.cairn.engine.keyspace.batch.UpdateRates.PERIOD_MILLIS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class UpdateRatesTest {
    private final UpdateRates rates = new UpdateRates();
    private final Random random = new Random(1);
    private final BitSet hot = new BitSet();

    @Test
    void countsWithinOnePeriod() {
        for (int period = 0; period < 1000; period++) {
            for (int i = 1; i < HOT_UPDATES; i++) {
                assertFalse(rates.updated(-7, period * PERIOD_MILLIS));
            }
        }
        assertTrue(rates.updated(-7, 1000 * PERIOD_MILLIS - 1));
        assertTrue(rates.updated(-7, 1000 * PERIOD_MILLIS - 1), "a retry gets the same answer");
    }

    @Test
    void findsManyHotKeysAmongColdOnes() {
        int[] hashes = random.ints(20_000).toArray();
        for (int i = 0; i < 2 * HOT_UPDATES * hashes.length; i++) {
            update(hashes, random.nextInt(hashes.length), 0);
            assertFalse(rates.updated(random.nextInt(), 0));
        }
        assertTrue(hot.cardinality() > 0.95 * hashes.length, "hot keys: " + hot.cardinality());
    }

    /** There are 20,000 updates per second for five minutes. */
    @Test
    void leavesTheTailOfAZipfDistributionCold() {
        int[] hashes = random.ints().distinct().limit(200_000).toArray();
        for (int i = 0; i < 6_000_000; i++) {
            update(hashes, (int) Math.pow(hashes.length, random.nextDouble()) - 1, i / 20);
        }
        assertEquals(2000, hot.get(0, 2000).cardinality());
        assertTrue(hot.length() < 10_000, "the highest hot rank: " + hot.length());
    }

    private void update(int[] hashes, int key, long millis) {
        if (!hot.get(key) && rates.updated(hashes[key], millis)) {
            hot.set(key);
        }
    }
}
