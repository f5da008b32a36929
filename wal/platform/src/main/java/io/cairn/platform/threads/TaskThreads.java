package io.cairn.platform.threads;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * Runs each task on a new thread, and lets a shutdown wait for them. They are never interrupted, which would close the
 * file channels that they use.
 *
 * <p><i>Thread-safe.</i>
 */
public final class TaskThreads implements Executor {
    private final String role;
    private final Set<Thread> running = new HashSet<>(); // guarded by this
    private long started; // guarded by this

    /** Creates an executor whose threads are named {@code role-N}. */
    public TaskThreads(String role) {
        this.role = role;
    }

    @Override
    public synchronized void execute(Runnable task) {
        running.add(Threads.startDaemon(role + "-" + ++started, () -> run(task)));
    }

    private void run(Runnable task) {
        try {
            task.run();
        } finally {
            synchronized (this) {
                running.remove(Thread.currentThread());
                notifyAll();
            }
        }
    }

    /** Waits until no task is running, including those that other tasks start; see {@link Threads#awaitAtShutdown}. */
    public void awaitAll() {
        Threads.awaitAtShutdown(role, (timeout, unit) -> {
            synchronized (this) {
                if (!running.isEmpty()) {
                    unit.timedWait(this, timeout);
                }
                return running.isEmpty();
            }
        });
    }
}
