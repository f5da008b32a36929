package io.cairn.wal;

/**
 * Joins a thread uninterruptibly, for callers that are about to close resources that the thread uses.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ThreadEnd {
    private ThreadEnd() {}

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
