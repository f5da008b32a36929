package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the estimate of whether a cache lookup is worthwhile. */
class CacheHitEstimatorTest {
    private final CacheHitEstimator odds = new CacheHitEstimator();

    private long asked(int times, boolean knows) {
        return IntStream.range(0, times)
                .filter(i -> {
                    boolean asks = odds.shouldTry();
                    if (asks) {
                        odds.recordResult(knows);
                    }
                    return asks;
                })
                .count();
    }

    @Test
    void probesRarelyAtALowHitRateAndAlwaysAtAHighOne() {
        assertEquals(10_000, asked(10_000, true));
        assertTrue(asked(10_000, false) < 2_000);
        assertEquals(1_000, asked(16_000, false));
        asked(1_000, true);
        assertEquals(10_000, asked(10_000, true));
    }

    @Test
    void keepsProbingAtAHitRateOfTenPercent() {
        asked(10_000, false);
        Random chance = new Random(1);
        IntStream.range(0, 100_000)
                .filter(i -> odds.shouldTry())
                .forEach(i -> odds.recordResult(chance.nextInt(10) == 0));
        assertTrue(IntStream.range(0, 15).allMatch(i -> odds.shouldTry()));
    }
}
