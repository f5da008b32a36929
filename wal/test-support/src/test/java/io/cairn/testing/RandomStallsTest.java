package io.cairn.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RandomStallsTest {
    private static List<Long> delays(long seed, String thread, long millisBetweenPoints) {
        RandomStalls.Sequence sequence = new RandomStalls.Sequence(seed, thread);
        return LongStream.iterate(0, now -> now + millisBetweenPoints)
                .map(sequence::delayMillis)
                .filter(millis -> millis > 0)
                .limit(20)
                .boxed()
                .toList();
    }

    @Test
    void theSeedAndTheThreadDetermineTheDelaysAtAnySpeed() {
        assertEquals(delays(1, "io-1", 1), delays(1, "io-1", 500));
        assertNotEquals(delays(1, "io-1", 1), delays(2, "io-1", 1));
        assertNotEquals(delays(1, "io-1", 1), delays(1, "io-2", 1));
    }

    @Test
    void aBusyThreadSpendsATenthOfItsTimeInDelays() {
        RandomStalls.Sequence sequence = new RandomStalls.Sequence(1, "io-1");
        assertEquals(
                0.1,
                (double) LongStream.range(0, 100_000).map(sequence::delayMillis).sum() / 100_000,
                0.01);
    }
}
