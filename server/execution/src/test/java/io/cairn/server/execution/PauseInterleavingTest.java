package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.interleaving.ModelCheck;
import org.jetbrains.lincheck.datastructures.BooleanGen;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that pauses begin, end and expire atomically. */
class PauseInterleavingTest {
    private static final long NOW_MILLIS = 10;

    @Test
    void expiryOfOnePauseDoesNotEndTheNext() {
        new ModelCheck(2, 2, 30, 100).assertLinearizable(Deadlines.class);
    }

    @Test
    @Tag("full")
    void overlappingPausesLeaveNoGap() {
        new ModelCheck(2, 2, 10, 100).assertInvariants(Overlaps.class);
    }

    /** Starts with a pause whose deadline has passed. */
    public static final class Deadlines {
        private final Pause pause = new Pause();

        public Deadlines() {
            pause.begin(NOW_MILLIS, false);
        }

        @Operation
        public void begin(@Param(gen = BooleanGen.class) boolean isOver) {
            pause.begin(isOver ? NOW_MILLIS : NOW_MILLIS + 1, false);
        }

        @Operation
        public void end() {
            pause.end();
        }

        @Operation
        public void tick() {
            pause.tick(NOW_MILLIS);
        }

        @Operation
        public boolean isOn() {
            return pause.isOn();
        }
    }

    /** CLIENT PAUSE and a failover take turns, and each begins before the other ends. */
    public static final class Overlaps {
        private final Pause pause = new Pause();

        public Overlaps() {
            pause.changesRole(true);
        }

        @Operation(nonParallelGroup = "turns")
        public void leaveToClient() {
            pause.begin(NOW_MILLIS, false);
            pause.changesRole(false);
        }

        @Operation(nonParallelGroup = "turns")
        public void leaveToFailover() {
            pause.changesRole(true);
            pause.end();
        }

        @Operation
        public void expireKeys() {
            assertTrue(pause.isOn());
        }
    }
}
