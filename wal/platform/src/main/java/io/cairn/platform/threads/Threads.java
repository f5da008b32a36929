package io.cairn.platform.threads;

import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and joins threads. Every thread has a name, and inherits its creator's thread group, which handles uncaught
 * exceptions. Joins are uninterruptible, because their callers are about to close resources that the thread uses.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Threads {
    /** Waits for at most the given time, and returns whether some threads have terminated. */
    public interface Termination {
        boolean await(long timeout, TimeUnit unit) throws InterruptedException;
    }

    private static final long SHUTDOWN_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final ThreadLocal<@Nullable Runnable> CHILDREN_BEGIN_WITH = new ThreadLocal<>();

    private Threads() {}

    /**
     * Has the threads that the calling one creates run an action first. It undoes what they inherit from the operating
     * system, such as a scheduling policy.
     */
    public static void beginChildrenWith(Runnable action) {
        CHILDREN_BEGIN_WITH.set(action);
    }

    /** Returns what a thread that the calling one creates must run for a task. */
    static Runnable asChild(Runnable task) {
        Runnable first = CHILDREN_BEGIN_WITH.get();
        if (first == null) {
            return task;
        }
        return () -> {
            first.run();
            task.run();
        };
    }

    /** Returns an unstarted thread, which is a daemon only if the calling thread is one. */
    public static Thread create(String name, Runnable task) {
        return new Thread(asChild(task), name);
    }

    /** Like {@link #create(String, Runnable)}, with the given stack size. */
    public static Thread create(String name, long stackBytes, Runnable task) {
        return new Thread(null, asChild(task), name, stackBytes);
    }

    /** Returns an unstarted daemon thread. */
    public static Thread daemon(String name, Runnable task) {
        Thread thread = create(name, task);
        thread.setDaemon(true);
        return thread;
    }

    /** Starts a daemon thread and returns it. */
    public static Thread startDaemon(String name, Runnable task) {
        Thread thread = daemon(name, task);
        thread.start();
        return thread;
    }

    /**
     * Runs a task on a new thread with the given stack size, and waits for its result uninterruptibly. Rethrows its I/O
     * and runtime exceptions, and wraps any other failure in a {@link CompletionException}.
     */
    public static <T> T call(String name, long stackBytes, Callable<T> task) throws IOException {
        CompletableFuture<T> result = new CompletableFuture<>();
        Runnable completing = () -> {
            try {
                result.complete(task.call());
            } catch (Exception | Error e) {
                result.completeExceptionally(e);
            }
        };
        create(name, stackBytes, completing).start();
        try {
            return result.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : e;
        }
    }

    /**
     * Shuts an executor down and discards its queued tasks. Unlike {@code shutdownNow}, it does not interrupt those in
     * progress, because an interrupt closes any file channel that the thread uses, such as that of the WAL.
     */
    public static void stop(ThreadPoolExecutor executor) {
        executor.shutdown();
        for (Runnable task : executor.getQueue().toArray(new Runnable[0])) {
            executor.remove(task);
        }
    }

    /**
     * Waits for threads that have been asked to stop, and preserves the caller's interrupt status. It gives up with a
     * warning after a minute, because they may be waiting for a disk that is full.
     */
    public static void awaitAtShutdown(String role, Termination termination) {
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
            // Not a static field, so that creating a thread does not initialize logging in a command line tool.
            Logger log = LoggerFactory.getLogger(Threads.class);
            log.warn("shutting down although a thread is still running thread={}", role);
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Waits until {@code thread} has terminated, or returns immediately if it was never started. Preserves the caller's
     * interrupt status.
     */
    public static void join(Thread thread) {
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

    /** Returns whether a thread terminates within a timeout. An interrupt ends the wait and stays set. */
    public static boolean join(Thread thread, long timeoutMillis) {
        try {
            thread.join(Math.max(1, timeoutMillis));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return !thread.isAlive();
    }

    /** Waits on a monitor, which the caller holds, while the condition is true. Preserves the caller's interrupt status. */
    public static void waitWhile(Object monitor, BooleanSupplier condition) {
        boolean interrupted = false;
        while (condition.getAsBoolean()) {
            try {
                monitor.wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
