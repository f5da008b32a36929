package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class CommandRateTest {
    private final CommandRate rate = new CommandRate();
    private long nowMillis = -1_000_000;

    private void run(int commandsPerMilli) {
        for (int i = 0; i < 2 * CommandRate.WINDOW_MILLIS; i++) {
            rate.add(commandsPerMilli, ++nowMillis);
        }
    }

    @Test
    void followsTheLoadInBothDirections() {
        assertFalse(rate.isHigh());
        run(CommandRate.HIGH_PER_MILLI);
        assertTrue(rate.isHigh());
        run(CommandRate.HIGH_PER_MILLI - 1);
        assertFalse(rate.isHigh());
    }

    /** Otherwise one slow yield would cause the next. */
    @Test
    void backlogAfterAStallIsNotAHighRate() {
        run(10);
        for (int i = 0; i < 20; i++) {
            nowMillis += 5;
            rate.add(50, nowMillis);
            assertFalse(rate.isHigh());
        }
    }
}
