package io.cairn.server.history;

import io.cairn.engine.TestClock;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.time.Clock;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * Delays a server's threads where they take locks, read keys and publish rows, and makes the WAL appends of clients
 * fail. It also steps the clock while a commit is in progress, so that keys expire then however fast the machine is.
 *
 * <p><i>Thread-safe.</i>
 */
final class Faults implements StepObserver {
    static final String FAILED_APPEND = "MISCONF injected failure of the WAL append";

    static final int TICK_MILLIS = 500;

    private static final int MAX_DELAY_NANOS = 2_000_000;

    private final TestClock clock = TestClock.running();
    private volatile int delayPercent;
    private volatile int failurePercent;
    private volatile int tickPercent;

    /** The clock of the servers and their clients. */
    Clock clock() {
        return clock;
    }

    void set(int delayPercent, int failurePercent, int tickPercent) {
        this.delayPercent = delayPercent;
        this.failurePercent = failurePercent;
        this.tickPercent = tickPercent;
    }

    @Override
    public void at(Step step) {
        mayBeOvertaken();
        if (step == Step.BEFORE_APPEND && ThreadLocalRandom.current().nextInt(100) < tickPercent) {
            clock.stepWall(TICK_MILLIS);
            LockSupport.parkNanos(MAX_DELAY_NANOS);
        } else if (step == Step.BEFORE_APPEND) {
            mayBeOvertaken(4 * delayPercent);
        }
        if (step == Step.BEFORE_APPEND
                && ThreadLocalRandom.current().nextInt(100) < failurePercent
                && Thread.currentThread().getName().matches("(io|disk|script)-\\d+")) {
            throw new StorageException(FAILED_APPEND);
        }
    }

    @Override
    public void mayBeOvertaken() {
        mayBeOvertaken(delayPercent);
    }

    private static void mayBeOvertaken(int percent) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        if (random.nextInt(100) < percent) {
            LockSupport.parkNanos(
                    random.nextInt(random.nextInt(100) < percent ? MAX_DELAY_NANOS : MAX_DELAY_NANOS / 20));
        }
    }
}
