package io.cairn.platform.threads;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PeriodicTaskTest {
    private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);

    @Test
    void runsWithoutDelayWhileThereIsMoreWork() throws InterruptedException {
        CountDownLatch work = new CountDownLatch(3);
        PeriodicTask task = new PeriodicTask("test", () -> DAY_MILLIS, () -> {
            work.countDown();
            return work.getCount() > 0;
        });
        task.start();
        assertTrue(work.await(180, TimeUnit.SECONDS));
        assertTrue(task.isRunning());
        task.stop();
        task.join();
        assertFalse(task.isRunning());
    }

    @Test
    void stopCancelsADelayedFirstRound() {
        AtomicInteger rounds = new AtomicInteger();
        PeriodicTask task = new PeriodicTask("test", DAY_MILLIS, rounds::incrementAndGet);
        task.startDelayed();
        task.stop();
        task.join();
        assertEquals(0, rounds.get());
    }
}
