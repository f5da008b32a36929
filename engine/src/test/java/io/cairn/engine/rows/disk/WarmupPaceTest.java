package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class WarmupPaceTest {
    private static final long SECOND = 1_000_000_000;

    @Test
    void pausesOnlyInTheNormalPhaseOnADiskThatNoClientWaitsFor() {
        assertEquals(0, WarmupPace.pauseNanos(250, 100, false, false));
        assertEquals(SECOND / 1000, WarmupPace.pauseNanos(250, 100, true, false));
    }

    @Test
    void allThreadsTogetherReadAQuarterOfASmallVolumeWhileClientsWait() {
        assertEquals(SECOND / 8, WarmupPace.pauseNanos(1024, 1024, false, true));
        assertEquals(SECOND, WarmupPace.pauseNanos(4096, 1 << 20, false, true));
    }
}
