package io.cairn.platform.threads;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks in order of arrival, on as many threads at a time as a changing limit allows.
 *
 * <p>A thread is started only when no other is idle, and lives until the pool is closed. The thread that became idle
 * last is woken first, so surplus threads stay asleep. A failing task does not terminate its thread, and no thread is
 * ever interrupted, which would close the WAL's file channels under it.
 *
 * <p><i>Thread-safe.</i>
 *
 * @param <T> the type of the tasks
 */
public final class ElasticPool<T> implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ElasticPool.class);

    private static final long RETRY_NANOS = 100_000_000;

    private final String name;
    private final long stackBytes;
    private final Supplier<Consumer<T>> runners;

    // ---- guarded by this
    private final Deque<T> queue = new ArrayDeque<>();
    private final Deque<PoolThread> idle = new ArrayDeque<>();
    private final List<Thread> threads = new ArrayList<>();
    private int limit;

    private volatile boolean closed;

    /**
     * Creates a pool without threads.
     *
     * @param name the threads are named {@code name-N}
     * @param stackBytes their stack size, or 0 for the default
     * @param runners is called by each thread before its first task, and returns what runs the thread's tasks
     */
    public ElasticPool(String name, long stackBytes, Supplier<Consumer<T>> runners) {
        this.name = name;
        this.stackBytes = stackBytes;
        this.runners = runners;
    }

    /** Queues a task, and sets the number of tasks that may run at a time. A closed pool drops the task. */
    public void add(T task, int maxRunning) {
        PoolThread woken;
        synchronized (this) {
            if (closed) {
                return;
            }
            limit = maxRunning;
            queue.add(task);
            if (running() >= limit) {
                return;
            }
            woken = idle.pollLast();
            if (woken == null) {
                start();
                return;
            }
            woken.isIdle = false;
        }
        LockSupport.unpark(woken);
    }

    /** The number of tasks that may run at a time, as set with the last one. */
    public synchronized int limit() {
        return limit;
    }

    private int running() {
        return threads.size() - idle.size();
    }

    private void start() {
        Thread thread = new PoolThread(name + "-" + (threads.size() + 1));
        try {
            thread.start();
            threads.add(thread);
        } catch (OutOfMemoryError e) { // the process may not have more threads
            if (threads.isEmpty()) {
                queue.removeLast();
                throw e;
            }
            LOG.debug("cannot start another thread; the task waits for a running one pool={}", name, e);
        }
    }

    /** The number of tasks that are running or queued. */
    public synchronized int load() {
        return running() + queue.size();
    }

    /** The number of tasks that wait for a thread. */
    public synchronized int waiting() {
        return running() < limit ? 0 : queue.size();
    }

    /** Removes and returns the queued tasks. */
    public synchronized List<T> drain() {
        List<T> tasks = new ArrayList<>(queue);
        queue.clear();
        return tasks;
    }

    /** Takes the next task, or makes the thread idle. */
    private synchronized @Nullable T take(PoolThread thread) {
        T task = running() > limit ? null : queue.poll();
        if (task == null) {
            idle.add(thread);
            thread.isIdle = true;
        }
        return task;
    }

    private synchronized void requeue(T task) {
        queue.addFirst(task);
    }

    private final class PoolThread extends Thread {
        private final Runnable body = Threads.asChild(this::runTasks);
        private volatile boolean isIdle;
        private @Nullable Consumer<T> runner;

        PoolThread(String threadName) {
            super(null, null, threadName, stackBytes);
            setDaemon(true);
        }

        @Override
        public void run() {
            body.run();
        }

        private void runTasks() {
            while (!closed) {
                try {
                    if (isIdle) {
                        LockSupport.park(ElasticPool.this);
                        Thread.interrupted();
                    } else {
                        runNext();
                    }
                } catch (RuntimeException | Error e) {
                    LOG.error("worker thread task failed", e);
                }
            }
        }

        /** A separate method, so that an idle thread keeps no reference to its last task, which may be large. */
        private void runNext() {
            T task = take(this);
            if (task != null) {
                runnerFor(task).accept(task);
            }
        }

        /** A task that gets no runner stays in the queue, because its client waits for a reply. */
        private Consumer<T> runnerFor(T task) {
            try {
                if (runner == null) {
                    runner = runners.get();
                }
                return runner;
            } catch (RuntimeException | Error e) {
                requeue(task);
                LockSupport.parkNanos(ElasticPool.this, RETRY_NANOS);
                throw e;
            }
        }
    }

    /** Whether the pool has been stopped, in which case a long task should end early. */
    public boolean isStopped() {
        return closed;
    }

    /** Drops the queued tasks and accepts no more. */
    public synchronized void stop() {
        closed = true;
        queue.clear();
        threads.forEach(LockSupport::unpark);
    }

    /** Stops the pool, and waits for the tasks in progress and for the threads to exit. A task may call this. */
    @Override
    public void close() {
        List<Thread> started;
        synchronized (this) {
            stop();
            started = new ArrayList<>(threads);
        }
        started.remove(Thread.currentThread());
        started.forEach(Threads::join);
    }
}
