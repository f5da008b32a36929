package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class LoopWatchTest {
    private long nowMillis;
    private long silentMillis;
    private long slowCallMillis;
    private boolean isWorking;
    private boolean runsExclusiveCommand;
    private final LoopWatch watch = new LoopWatch(
            () -> nowMillis, () -> silentMillis, () -> runsExclusiveCommand, () -> isWorking, () -> slowCallMillis);

    /** Lets time pass while a loop is silent, and returns the last result. */
    private long block(long millis) {
        long blocked = watch.blockedMillis();
        for (long passed = 0; passed < millis; passed += 100) {
            nowMillis += 100;
            silentMillis += 100;
            blocked = watch.blockedMillis();
        }
        return blocked;
    }

    @Test
    void measuresUntilTheLoopIsHeardAgain() {
        assertEquals(5_000, block(5_000));
        assertFalse(watch.areResponsive());
        silentMillis = 0;
        assertEquals(0, watch.blockedMillis());
        assertTrue(watch.areResponsive());
    }

    @Test
    void anExclusiveCommandDoesNotCountAlsoAfterItsEnd() {
        runsExclusiveCommand = true;
        assertEquals(0, block(60_000));
        runsExclusiveCommand = false;
        assertEquals(100, block(100));
    }

    @Test
    void workDoesNotCountButAHangAfterItDoes() {
        block(300);
        isWorking = true;
        assertEquals(0, block(30_000));
        assertFalse(watch.areResponsive(), "replicas must know that the primary is waiting");
        isWorking = false;
        assertEquals(2_000, block(2_000));
    }

    @Test
    void occasionalWorkHidesNoHang() {
        for (int second = 1; second <= 5; second++) {
            isWorking = false;
            block(800);
            isWorking = true;
            assertEquals(second * 600L, block(200));
        }
    }

    @Test
    void aDiskCallCountsOnlyUntilItReturns() {
        for (int call = 0; call < 10; call++) {
            assertEquals(1_000, block(1_000));
            slowCallMillis += 1_000;
        }
    }

    @Test
    void aPauseOfTheProcessHardlyCounts() {
        watch.blockedMillis();
        nowMillis += 60_000;
        silentMillis = 60_000;
        assertTrue(watch.blockedMillis() < 500);
    }
}
