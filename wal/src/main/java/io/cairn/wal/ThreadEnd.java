package io.cairn.wal;

import io.cairn.wal.time.Stopwatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins a thread uninterruptibly, for callers that are about to close resources that the thread uses.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ThreadEnd {
    /** Waits for at most the given time, and returns whether some threads have terminated. */
    public interface Termination {
        boolean await(long timeout, TimeUnit unit) throws InterruptedException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(ThreadEnd.class);
    private static final long SHUTDOWN_NANOS = TimeUnit.MINUTES.toNanos(1);

    private ThreadEnd() {}

    /**
     * Waits for threads that have been asked to stop, and preserves the caller's interrupt status. It gives up with a
     * warning after a minute, because they may be waiting for a disk that is full.
     */
    public static void atShutdown(String role, Termination termination) {
        boolean interrupted = false;
        boolean hasEnded = false;
        long deadline = Stopwatch.nanos() + SHUTDOWN_NANOS;
        for (long left = SHUTDOWN_NANOS; left > 0 && !hasEnded; left = deadline - Stopwatch.nanos()) {
            try {
                hasEnded = termination.await(left, TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (!hasEnded) {
            LOG.warn("shutting down although a thread is still running thread={}", role);
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Waits until {@code thread} has terminated, or returns immediately if it was never started. Preserves the caller's
     * interrupt status.
     */
    public static void await(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
