package io.cairn.engine.keyspace.lock;

import io.cairn.engine.rows.Need;
import java.util.concurrent.locks.LockSupport;

/**
 * A long-running batch that blocks another, either by holding its keys or by preventing exclusive mode. The blocked
 * command need not occupy a thread and can be retried once the batch has ended.
 *
 * <p><i>Thread-safe.</i>
 *
 * @param owner the blocking batch's ID, or 0 if it is unknown, as for the readers of a stripe
 * @param end the condition under which a retry is worthwhile
 */
public record BlockingBatch(int owner, Need.Until end) implements Need.Until {
    private static final long SLEEP_NANOS = 1_000_000;

    @Override
    public boolean isOver() {
        return end.isOver();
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
