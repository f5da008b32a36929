package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class WarmupPaceTest {
    private static final long SECOND = 1_000_000_000;

    @Test
    void pausesOnlyAfterItsFirstSecondsOnADiskThatNoClientWaitsFor() {
        assertEquals(0, WarmupPace.pauseNanos(250, 100, SECOND, false));
        assertEquals(SECOND / 1000, WarmupPace.pauseNanos(250, 100, 30 * SECOND, false));
    }

    @Test
    void allThreadsTogetherReadAQuarterOfASmallVolumeWhileClientsWait() {
        assertEquals(SECOND / 8, WarmupPace.pauseNanos(1024, 1024, 0, true));
        assertEquals(SECOND, WarmupPace.pauseNanos(4096, 1 << 20, 0, true));
    }
}
