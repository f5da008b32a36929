package io.cairn.testing.server;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import java.util.concurrent.Semaphore;

/**
 * Stops the background flushes of a server at {@link Step#BEFORE_FLUSH}, so that a test knows which writes are only in
 * the WAL. It does not stop the flush of a full memtable.
 *
 * <p><i>Thread-safe.</i>
 */
public final class FlushGate implements StepObserver, AutoCloseable {
    private static final int FLUSHES_MAX = 1_000;

    private final Semaphore flushes = new Semaphore(FLUSHES_MAX, true);

    /** Creates a gate that lets flushes pass. */
    public FlushGate() {}

    @Override
    public void at(Step step) {
        if (step == Step.BEFORE_FLUSH) {
            flushes.acquireUninterruptibly();
        } else if (step == Step.AFTER_FLUSH) {
            flushes.release();
        }
    }

    /** Waits for the flushes in progress, and stops later ones until {@link #close}. */
    public void hold() {
        flushes.acquireUninterruptibly(FLUSHES_MAX);
    }

    /** Lets flushes pass again, which a server needs to shut down. */
    @Override
    public void close() {
        flushes.release(FLUSHES_MAX);
    }
}
