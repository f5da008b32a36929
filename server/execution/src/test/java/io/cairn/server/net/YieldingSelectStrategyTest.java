package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.SelectStrategy;
import org.junit.jupiter.api.Test;

class YieldingSelectStrategyTest {
    private static final long MILLI = 1_000_000;

    private long now;
    private long yieldNanos = 1000;
    private int yields;
    private final YieldingSelectStrategy strategy = new YieldingSelectStrategy(() -> now, () -> {
        yields++;
        now += yieldNanos;
    });

    private int yieldsAfter(long millis) throws Exception {
        now += millis * MILLI;
        yields = 0;
        assertEquals(SelectStrategy.SELECT, strategy.calculateStrategy(() -> 0, false));
        return yields;
    }

    @Test
    void stopsYieldingWhileAnotherThreadUsesItsWholeTimeSlice() throws Exception {
        assertEquals(5, yieldsAfter(0));
        yieldNanos = 3 * MILLI;
        assertEquals(1, yieldsAfter(0));
        assertEquals(0, yieldsAfter(49));
        assertEquals(1, yieldsAfter(1));
        assertEquals(0, yieldsAfter(99));
        yieldNanos = 1000;
        assertEquals(5, yieldsAfter(1));

        yieldNanos = 3 * MILLI;
        assertEquals(1, yieldsAfter(1000));
        yieldNanos = 1000;
        assertEquals(5, yieldsAfter(50));
    }
}
