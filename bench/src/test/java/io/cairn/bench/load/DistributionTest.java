package io.cairn.bench.load;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class DistributionTest {
    @Test
    void latestKeysArePopular() {
        int keys = 1000;
        int draws = 100_000;
        Distribution.Chooser chooser = Distribution.LATEST.over(keys, new SplittableRandom(1));
        int[] drawn = new int[keys];
        for (int i = 0; i < draws; i++) {
            drawn[(int) chooser.next(keys)]++;
        }
        double zeta = 0;
        for (int i = 1; i <= keys; i++) {
            zeta += Math.pow(i, -0.99);
        }
        assertEquals(draws / zeta, drawn[keys - 1], draws / zeta / 10);
        assertEquals(draws / zeta / Math.pow(100, 0.99), drawn[keys - 100], 100);
    }
}
