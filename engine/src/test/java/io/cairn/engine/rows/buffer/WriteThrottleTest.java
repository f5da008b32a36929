package io.cairn.engine.rows.buffer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class WriteThrottleTest {
    private final WriteThrottle pace = new WriteThrottle();

    @Test
    void activeMemtableFillsAsTheFrozenOneIsFlushed() {
        pace.filled(1.1);
        assertFalse(pace.isBehind());
        pace.filled(0);
        pace.flushed(0);
        double fill = 0;
        for (int step = 1; step <= 10; step++) {
            while (!pace.isBehind()) {
                fill += 0.01;
                pace.filled(fill);
            }
            pace.flushed(step / 10.0);
            assertFalse(pace.isBehind(), "writers go on with each step");
        }
        assertTrue(fill < 1.25, "fill " + fill);
    }

    @Test
    void yieldingBackgroundWriterNeverThrottlesClients() {
        pace.flushed(0);
        double fill = 0;
        for (int step = 1; step <= 10; step++) {
            while (!pace.isNearlyBehind()) {
                fill += 0.01;
                pace.filled(fill);
            }
            assertFalse(pace.isBehind(), "fill " + fill);
            pace.flushed(step / 10.0);
        }
        pace.filled(1);
        assertFalse(pace.isNearlyBehind(), "a window must become full enough to be flushed");
    }

    @Test
    void writersWaitForWhatTheyAddedBeyondTheRate() {
        pace.added(1L << 40);
        assertEquals(0, pace.stalledMicros());
        pace.limit(1000);
        pace.added(500);
        assertTrue(pace.stalledMicros() >= 490_000 && pace.stalledMicros() <= 500_000);
        assertFalse(pace.isFull(), "no flush is due, so none can be stalled");
        pace.limit(0);
        assertFalse(pace.isBehind());
    }

    @Test
    void countsTheStepsOfAFlushThatDoNotReleaseTheWriters() {
        pace.flushed(0);
        pace.filled(3); // one large batch
        pace.flushed(0.1);
        pace.flushed(0.1);
        pace.flushed(0.2);
        assertTrue(pace.isBehind());
        assertEquals(2, pace.flushSteps());
    }
}
