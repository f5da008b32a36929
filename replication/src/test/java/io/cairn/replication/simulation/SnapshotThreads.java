package io.cairn.replication.simulation;

import io.cairn.platform.threads.Threads;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * Runs tasks that may block, such as the sender of a snapshot, under the control of the scheduler. Each has a thread,
 * but the scheduler waits while it runs, until it ends or waits on a {@linkplain #newCondition condition}. A signal or a
 * timeout in simulated time resumes it. Neither real time nor the operating system can therefore reorder events.
 *
 * <p><i>Confined to the scheduler's thread</i>, or to the task that it is waiting for.
 */
final class SnapshotThreads {
    private final World world;
    private final Semaphore scheduler = new Semaphore(0);
    private Semaphore running; // resumes the task that is running, or null if the scheduler is
    private Throwable failure;

    SnapshotThreads(World world) {
        this.world = world;
    }

    /** Runs a task until it ends or waits. */
    void start(Runnable task) {
        Semaphore own = new Semaphore(0);
        Threads.startDaemon("snapshot", () -> {
            own.acquireUninterruptibly();
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                failure = e;
            } finally {
                scheduler.release();
            }
        });
        resume(own);
    }

    private void resume(Semaphore task) {
        running = task;
        task.release();
        try {
            scheduler.acquire();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("a task has neither ended nor waited on a condition of the simulation", e);
        }
        running = null;
        Throwable failed = failure;
        failure = null;
        if (failed != null) {
            throw new AssertionError("a task has failed", failed);
        }
    }

    /** Returns a condition on which tasks wait in simulated time. */
    Condition newCondition(Lock lock) {
        return new SimulatedCondition(lock);
    }

    /** One wait of a task, which the signal or the timeout ends, whichever is first. */
    private final class Wait {
        private final Semaphore task = running;
        private boolean hasEnded;

        void end() {
            if (!hasEnded) {
                hasEnded = true;
                resume(task);
            }
        }
    }

    /** Supports only the methods that replication uses. */
    private final class SimulatedCondition implements Condition {
        private final Lock lock;
        private final List<Wait> waits = new ArrayList<>();

        SimulatedCondition(Lock lock) {
            this.lock = lock;
        }

        @Override
        @SuppressWarnings("LockNotBeforeTry") // the caller holds the lock before and after the wait
        public long awaitNanos(long nanos) {
            if (running == null) {
                throw new IllegalStateException("the scheduler must not wait");
            }
            long startMillis = world.millis();
            Wait wait = new Wait();
            waits.add(wait);
            world.after(TimeUnit.NANOSECONDS.toMillis(nanos - 1) + 1, wait::end);
            lock.unlock();
            scheduler.release();
            wait.task.acquireUninterruptibly();
            lock.lock();
            waits.remove(wait);
            return nanos - TimeUnit.MILLISECONDS.toNanos(world.millis() - startMillis);
        }

        @Override
        public void signal() {
            signalAll(); // a condition may wake a thread spuriously
        }

        @Override
        public void signalAll() {
            waits.forEach(wait -> world.post(wait::end));
            waits.clear();
        }

        @Override
        public void await() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean await(long time, TimeUnit unit) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void awaitUninterruptibly() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean awaitUntil(Date deadline) {
            throw new UnsupportedOperationException();
        }
    }
}
