package io.cairn.replication.primary;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.replication.peer.ApplyLag;
import org.junit.jupiter.api.Test;

/** Runs the estimate and the throttle against a model of a replica. Rates are in bytes per millisecond. */
class ApplyThrottleTest {
    private final ApplyLag lag = new ApplyLag();
    private final ApplyThrottle throttle = new ApplyThrottle();
    private long limitMillis = 5_000;
    private int ackMillis = 100;
    private long now;
    private long end;
    private long applied;
    private long maxBacklog;

    /** Returns the number of bytes written. */
    private long run(int millis, int writeRate, int applyRate) {
        long before = end;
        maxBacklog = 0;
        for (int i = 0; i < millis; i++, now++) {
            applied = Math.min(end, applied + applyRate);
            end += throttle.isExceeded(end, now) ? 0 : writeRate;
            maxBacklog = Math.max(maxBacklog, end - applied);
            if (now % ackMillis == 0) {
                lag.sample(end, applied, now);
            }
            if (now % 100 == 50) {
                throttle.update(lag.estimate(), limitMillis, end, now);
            }
        }
        return end - before;
    }

    @Test
    void aFastWorkloadDoesNotHideTheLagOfASlowOne() {
        assertEquals(10_000L * 50_000, run(10_000, 50_000, 60_000));
        run(60_000, 800, 100);
        assertTrue(maxBacklog <= 100 * limitMillis, () -> maxBacklog + " bytes");
        assertEquals(3_750, (double) lag.estimate().millis(), 100);
    }

    @Test
    void convergesWithAReplicaThatAcknowledgesOncePerSecond() {
        ackMillis = 1_000;
        run(30_000, 800, 100);
        assertEquals(100 * 20_000, (double) run(20_000, 800, 100), 100_000);
        assertTrue(maxBacklog <= 100 * limitMillis, () -> maxBacklog + " bytes");
    }

    @Test
    void aShortStallOfTheReplicaDoesNotDelayWriters() {
        run(1_000, 1_000, 5_000);
        run(1_000, 1_000, 0);
        run(5_000, 1_000, 5_000);
        assertEquals(7_000 * 1_000, end);
    }

    @Test
    void writesNeverStopAndRecoverAfterALongStall() {
        run(10_000, 1_000, 0);
        assertEquals(160_000, (double) run(10_000, 1_000, 0), 2_000);
        run(5_000, 1_000, 5_000);
        assertEquals(1_000 * 1_000, run(1_000, 1_000, 5_000));
    }

    @Test
    void aLimitOfZeroDisablesIt() {
        limitMillis = 0;
        assertEquals(10_000 * 800, run(10_000, 800, 100));
        assertEquals(0, throttle.throttledMillis());
    }
}
