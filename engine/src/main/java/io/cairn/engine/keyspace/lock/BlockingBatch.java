package io.cairn.engine.keyspace.lock;

import io.cairn.engine.rows.Need;
import io.cairn.wal.time.Stopwatch;
import java.util.concurrent.locks.LockSupport;

/**
 * A long-running batch that blocks another, either by holding its keys or by preventing exclusive mode. The blocked
 * command need not occupy a thread and can be retried once the batch has ended.
 *
 * <p><i>Thread-safe.</i>
 *
 * @param owner the blocking batch's ID
 * @param entry the value of its keyspace lock counter, which identifies this run of the batch
 * @param notBeforeNanos the earliest time to retry
 */
public record BlockingBatch(KeyspaceLock keyspaceLock, int owner, long entry, long notBeforeNanos)
        implements Need.Until {
    private static final long SLEEP_NANOS = 1_000_000;

    @Override
    public boolean isOver() {
        return !keyspaceLock.isInProgress(owner, entry) && Stopwatch.nanos() - notBeforeNanos >= 0;
    }

    /** Sleeps until {@link #isOver}. The calling thread must not have an open batch. */
    public void awaitEnd() {
        boolean interrupted = false;
        while (!isOver()) {
            LockSupport.parkNanos(this, SLEEP_NANOS);
            interrupted |= Thread.interrupted();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
