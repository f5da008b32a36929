package io.cairn.replication.primary;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.TestClock;
import io.cairn.replication.peer.ReplicationSettings;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SnapshotThrottleTest {
    private static final long LOG_BYTES_MAX = 1000;

    private final AtomicLong clock = new AtomicLong();
    private final AtomicLong limit = new AtomicLong();
    private final SnapshotThrottle throttle = new SnapshotThrottle(
            () -> new ReplicationSettings(
                    1,
                    null,
                    null,
                    null,
                    1,
                    1,
                    true,
                    LOG_BYTES_MAX,
                    16,
                    null,
                    false,
                    limit.get(),
                    0,
                    false,
                    60_000,
                    false,
                    true),
            TestClock.following(clock::get));

    private long millisToSend(int writes, int bytes) {
        long start = clock.get();
        for (int i = 0; i < writes; i++) {
            for (long wait = throttle.acquire(bytes); wait > 0; wait = throttle.acquire(bytes)) {
                clock.addAndGet(wait);
            }
        }
        return clock.get() - start;
    }

    @Test
    void honoursTheRateAlsoAfterAnIdleTime() {
        assertEquals(0, millisToSend(100, 250_000));
        limit.set(1_000_000);
        assertEquals(25_000, millisToSend(101, 250_000));
        clock.addAndGet(3_600_000);
        assertEquals(24_900, millisToSend(101, 250_000));
    }

    @Test
    void followsANewLimitDuringALongWait() {
        limit.set(1);
        assertEquals(0, throttle.acquire(250_000));
        assertEquals(100, throttle.acquire(250_000));
        limit.set(0);
        assertEquals(0, throttle.acquire(250_000));
    }

    @Test
    void yieldsWhileClientsWaitUnlessTheWalLimitIsNear() {
        assertEquals(0, throttle.yieldMillis(1, 0));
        assertEquals(3, throttle.yieldMillis(3, 0));
        assertEquals(10, throttle.yieldMillis(5000, 0));
        throttle.yieldWhile(() -> true);
        assertEquals(10, throttle.yieldMillis(0, LOG_BYTES_MAX / 2));
        assertEquals(0, throttle.yieldMillis(5000, LOG_BYTES_MAX / 2 + 1));
    }
}
