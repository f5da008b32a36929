package io.cairn.server.history;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.StorageException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * Delays a server's threads where they take locks, read keys and publish rows, and makes the WAL appends of clients
 * fail.
 *
 * <p><i>Thread-safe.</i>
 */
final class Faults implements StepObserver {
    static final String FAILED_APPEND = "MISCONF injected failure of the WAL append";

    private volatile int delayPercent;
    private volatile int failurePercent;

    void set(int delayPercent, int failurePercent) {
        this.delayPercent = delayPercent;
        this.failurePercent = failurePercent;
    }

    @Override
    public void at(Step step) {
        mayBeOvertaken();
        if (step == Step.BEFORE_APPEND
                && ThreadLocalRandom.current().nextInt(100) < failurePercent
                && Thread.currentThread().getName().matches("(io|disk|script)-\\d+")) {
            throw new StorageException(FAILED_APPEND);
        }
    }

    @Override
    public void mayBeOvertaken() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        if (random.nextInt(100) < delayPercent) {
            LockSupport.parkNanos(random.nextInt(random.nextInt(10) == 0 ? 3_000_000 : 100_000));
        }
    }
}
