package io.cairn.engine.rows.disk;

import static io.cairn.engine.rows.disk.MissThrottle.BURST;
import static io.cairn.engine.rows.disk.MissThrottle.MAX_NANOS;
import static io.cairn.engine.rows.disk.MissThrottle.NANOS_PER_MISS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MissThrottleTest {
    private long nanos = Long.MAX_VALUE - NANOS_PER_MISS; // the clock wraps around
    private boolean isDiskSlow;
    private final MissThrottle throttle = new MissThrottle(() -> nanos, () -> isDiskSlow);

    /** Returns the wait of the last of some misses that arrive at once. */
    private long longestWait(int misses) {
        return IntStream.range(0, misses)
                .mapToLong(i -> throttle.reserve(1))
                .max()
                .orElseThrow();
    }

    @Test
    void theFirstMissesDoNotWaitAndLaterOnesAreSpaced() {
        throttle.begin();
        assertEquals(0, longestWait(BURST));
        assertEquals(3 * NANOS_PER_MISS, longestWait(3));
        nanos += 10 * NANOS_PER_MISS;
        assertEquals(0, longestWait(7));
        assertEquals(16 * NANOS_PER_MISS, throttle.reserve(16));
    }

    @Test
    void aQuietPeriodAllowsOnlyOneBurst() {
        throttle.begin();
        nanos += 3 * BURST * NANOS_PER_MISS;
        assertEquals(NANOS_PER_MISS, longestWait(BURST + 1));
    }

    @Test
    void nothingWaitsBeforeOrAfterTheRefill() {
        assertEquals(0, longestWait(2 * BURST));
        throttle.begin();
        assertEquals(BURST * NANOS_PER_MISS, longestWait(2 * BURST));
        throttle.end();
        assertEquals(0, longestWait(2 * BURST));
    }

    @Test
    void nothingWaitsBeyondTheDeadline() {
        throttle.begin();
        assertEquals(MAX_NANOS, longestWait(10 * BURST));
        nanos += MAX_NANOS;
        assertEquals(0, longestWait(10 * BURST));
    }

    @Test
    void aWaitEndsWhenItIsDueOrTheRefillHasEnded() {
        throttle.begin();
        assertNull(throttle.admit(BURST));
        BooleanSupplier first = throttle.admit(1);
        BooleanSupplier second = throttle.admit(1);
        assertFalse(first.getAsBoolean());
        nanos += NANOS_PER_MISS;
        assertTrue(first.getAsBoolean());
        assertFalse(second.getAsBoolean());
        throttle.end();
        assertTrue(second.getAsBoolean());
        assertNull(throttle.admit(BURST));
    }

    @Test
    void aSlowDiskLiftsTheLimit() {
        throttle.begin();
        assertEquals(NANOS_PER_MISS, longestWait(BURST + 1));
        isDiskSlow = true;
        assertEquals(0, longestWait(BURST));
    }
}
