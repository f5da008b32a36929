package io.cairn.server.cluster.service;

import io.cairn.platform.threads.Threads;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@code cluster-role} thread, which applies the decisions of the state machine one at a time.
 *
 * <p><i>Thread-safe.</i>
 */
final class RoleThread {
    private static final Logger LOG = LoggerFactory.getLogger(RoleThread.class);

    private final CountDownLatch resumed = new CountDownLatch(1);
    private final ScheduledThreadPoolExecutor executor =
            new ScheduledThreadPoolExecutor(1, task -> Threads.create("cluster-role", task));

    /** Delays all later tasks until {@link #resume}. */
    void suspend() {
        run(() -> {
            try {
                resumed.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    void resume() {
        resumed.countDown();
    }

    void run(Runnable work) {
        run(0, work);
    }

    void run(long inMillis, Runnable work) {
        try {
            executor.schedule(
                    () -> {
                        try {
                            work.run();
                        } catch (RuntimeException | Error e) {
                            LOG.error("cluster role or slot change failed", e);
                        }
                    },
                    inMillis,
                    TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("server is shutting down, role change skipped", e);
        }
    }

    /** Waits for the task in progress, and for the queued ones unless they are discarded. */
    void close(boolean discardsTasks) {
        if (discardsTasks) {
            Threads.stop(executor);
        }
        executor.shutdown();
        resume();
        Threads.awaitAtShutdown("cluster-role", executor::awaitTermination);
    }
}
