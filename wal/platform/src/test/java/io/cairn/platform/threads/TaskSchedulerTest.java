package io.cairn.platform.threads;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TaskSchedulerTest {
    private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);

    private final AtomicLong nanos = new AtomicLong();
    private final Semaphore clockReads = new Semaphore(0);
    private final Semaphore rounds = new Semaphore(0);
    private final List<PeriodicTask> tasks = new ArrayList<>();
    private final TaskScheduler scheduler = new TaskScheduler(new Clock() {
        @Override
        public long wallMillis() {
            throw new AssertionError("a delay must not depend on the wall time");
        }

        @Override
        public long wallMicros() {
            return wallMillis();
        }

        @Override
        public long monotonicNanos() {
            clockReads.release();
            return nanos.get();
        }
    });

    private PeriodicTask task(String name, long delayMillis, BooleanSupplier round) {
        PeriodicTask task = scheduler.task(name, () -> delayMillis, () -> {
            rounds.release();
            return round.getAsBoolean();
        });
        tasks.add(task);
        return task;
    }

    @AfterEach
    void stop() {
        tasks.forEach(PeriodicTask::stop);
        tasks.forEach(PeriodicTask::join);
    }

    @Test
    void runsWithoutDelayWhileThereIsMoreWork() throws InterruptedException {
        AtomicInteger work = new AtomicInteger(3);
        PeriodicTask task = task("a", DAY_MILLIS, () -> work.decrementAndGet() > 0);
        task.start();
        rounds.acquire(3);
        assertTrue(task.isRunning());
        stop();
        assertFalse(task.isRunning());
        assertEquals(0, work.get());
    }

    @Test
    void stopCancelsADelayedFirstRound() {
        task("a", DAY_MILLIS, () -> false).startDelayed();
        stop();
        assertEquals(0, rounds.availablePermits());
        assertThrows(IllegalArgumentException.class, () -> scheduler.runRound("a"));
    }

    @Test
    void aDelayPassesOnlyOnTheClock() throws InterruptedException {
        task("a", 1, () -> false).startDelayed();
        clockReads.acquire(10);
        assertEquals(0, rounds.availablePermits());
        nanos.addAndGet(1_000_000);
        rounds.acquire();
    }

    @Test
    void aRoundThatParksDoesNotLoseAWakeUp() throws InterruptedException {
        AtomicInteger wakeUps = new AtomicInteger(1);
        PeriodicTask task = task("a", DAY_MILLIS, () -> {
            if (wakeUps.getAndDecrement() > 0) {
                tasks.get(0).wake();
                LockSupport.park();
            }
            return false;
        });
        task.start();
        rounds.acquire(2);
    }

    @Test
    void aHeldTaskRunsOnlyTheRequestedRoundsOnItsOwnThread() throws InterruptedException {
        TaskScheduler.Hold hold = scheduler.hold("a");
        PeriodicTask task = task("a", 0, () -> Thread.currentThread().getName().equals("a"));
        task.start();
        for (int i = 0; i < 100; i++) {
            task.wake();
            scheduler.awaitIdle();
            assertTrue(scheduler.runRound("a"));
            assertEquals(1, rounds.drainPermits());
        }
        hold.close();
        rounds.acquire();
    }

    @Test
    void aHoldWaitsForTheRoundInProgressAndDoesNotPreventAStop() throws InterruptedException {
        Semaphore finish = new Semaphore(0);
        PeriodicTask task = task("a", 0, () -> {
            finish.acquireUninterruptibly();
            return true;
        });
        task.start();
        rounds.acquire();
        Thread.currentThread().interrupt();
        try {
            assertThrows(CancellationException.class, () -> scheduler.hold("a"));
            assertTrue(Thread.interrupted());
        } finally {
            finish.release(Integer.MAX_VALUE);
        }
        scheduler.hold("a");
        stop();
        assertEquals(0, rounds.availablePermits());
    }

    @Test
    void awaitIdleIncludesTheWorkThatOneTaskLeavesForAnother() {
        AtomicInteger expired = new AtomicInteger(5);
        AtomicInteger garbage = new AtomicInteger();
        task("collect", DAY_MILLIS, () -> garbage.updateAndGet(n -> Math.max(0, n - 1)) > 0)
                .startDelayed();
        task("expire", DAY_MILLIS, () -> garbage.addAndGet(expired.getAndSet(0)) < 0)
                .startDelayed();
        scheduler.awaitIdle();
        assertEquals(List.of(0, 0), List.of(expired.get(), garbage.get()));
    }

    @Test
    void awaitIdleIncludesPendingWork() {
        PeriodicTask task = task("a", DAY_MILLIS, () -> false);
        task.pendingWhile(() -> rounds.availablePermits() < 5);
        task.startDelayed();
        scheduler.awaitIdle("a");
        assertTrue(rounds.availablePermits() >= 5);
    }
}
