package io.cairn.platform.threads;

import io.cairn.platform.time.Clock;
import java.util.Collection;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * A daemon thread that runs a task of a {@link TaskScheduler} in rounds. Rounds follow each other immediately while there
 * is more work. Otherwise the next one starts after a delay on the scheduler's clock, or when the task is woken. An
 * exception from a round terminates the thread and reaches the uncaught exception handler.
 *
 * <p><i>Thread-safe.</i>
 */
public final class PeriodicTask {
    private static final long PENDING_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final Clock clock;
    private final Collection<PeriodicTask> running;
    private final BooleanSupplier isHeld;
    private final String name;
    private final LongSupplier delayMillis;
    private final BooleanSupplier round;
    private final Thread thread;
    private volatile BooleanSupplier isPending = () -> false;
    private volatile boolean woken;
    private volatile boolean stopped;
    private long dueNanos; // confined to the thread once it has started

    // Guarded by this. Rounds are numbered from 1.
    private long startedRound;
    private long finishedRound;
    private long requestedRound;
    private boolean hasMore;
    private boolean terminated;

    /** The task is in the thread-safe collection {@code running} for as long as its thread runs. */
    PeriodicTask(
            Clock clock,
            Collection<PeriodicTask> running,
            BooleanSupplier isHeld,
            String name,
            LongSupplier delayMillis,
            BooleanSupplier round) {
        this.clock = clock;
        this.running = running;
        this.isHeld = isHeld;
        this.name = name;
        this.delayMillis = delayMillis;
        this.round = round;
        thread = Threads.daemon(name, this::run);
    }

    /**
     * Declares when the task is not {@linkplain TaskScheduler#awaitIdle idle} although it waits between its rounds, for
     * example because it limits its rate. Any thread may evaluate the condition.
     */
    public void pendingWhile(BooleanSupplier condition) {
        isPending = condition;
    }

    /** Starts the thread, which runs the first round immediately. */
    public void start() {
        woken = true;
        startThread();
    }

    /** Starts the thread, which runs the first round after the delay. */
    public void startDelayed() {
        delay();
        startThread();
    }

    private synchronized void startThread() {
        thread.start();
        running.add(this); // the thread needs the monitor to begin a round or to remove the task
    }

    /** Returns whether the thread has started and has not terminated. */
    public boolean isRunning() {
        return thread.isAlive();
    }

    /** Starts the next round now, or as soon as the current one has finished. */
    public void wake() {
        woken = true;
        signal();
    }

    /** Prevents further rounds, without waiting for the current one. */
    public void stop() {
        stopped = true;
        signal();
    }

    /** Waits for the current round to finish. Call it after {@link #stop}. */
    public void join() {
        Threads.join(thread);
    }

    /** Like {@link #join()}, but gives up after a timeout in real time. Returns whether the thread has terminated. */
    public boolean join(long timeoutMillis) {
        return Threads.join(thread, timeoutMillis);
    }

    // ---- the task's thread

    private void run() {
        try {
            while (!stopped) {
                long leftNanos = woken ? 0 : dueNanos - clock.monotonicNanos();
                if (beginRound(leftNanos <= 0)) {
                    Stalls.point();
                    finishRound(round.getAsBoolean());
                } else if (leftNanos > 0) {
                    LockSupport.parkNanos(this, leftNanos);
                } else {
                    LockSupport.park(this); // the task is held
                }
            }
        } finally {
            terminate();
        }
    }

    private synchronized boolean beginRound(boolean isDue) {
        boolean begins = requestedRound > startedRound || (isDue && !isHeld.getAsBoolean());
        if (begins) {
            startedRound++;
            woken = false;
        }
        return begins;
    }

    private void finishRound(boolean more) {
        if (more) {
            woken = true;
        } else if (!stopped) {
            delay();
        }
        synchronized (this) {
            finishedRound = startedRound;
            hasMore = more;
            notifyAll();
        }
    }

    private void delay() {
        dueNanos = clock.monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(delayMillis.getAsLong());
    }

    private synchronized void terminate() {
        terminated = true;
        running.remove(this);
        notifyAll();
    }

    // ---- control by the scheduler

    String name() {
        return name;
    }

    /** Makes the thread check again whether a round may start. */
    void signal() {
        LockSupport.unpark(thread);
    }

    synchronized void awaitCurrentRound() {
        awaitRound(startedRound);
    }

    /** Waits for a round that starts after this call, and returns whether the task has more work. */
    synchronized boolean runRound() {
        requestedRound = startedRound + 1;
        signal();
        awaitRound(requestedRound);
        return hasMore && !terminated;
    }

    /** Runs rounds until the task is idle, and returns whether that took more than one. */
    boolean drain() {
        for (boolean hadWork = false; ; hadWork = true) {
            boolean wasPending = isPending();
            if (!runRound()) {
                if (isPending()) {
                    LockSupport.parkNanos(this, PENDING_POLL_NANOS);
                } else if (!wasPending) {
                    return hadWork;
                }
            }
        }
    }

    private boolean isPending() {
        return !stopped && isRunning() && isPending.getAsBoolean();
    }

    private synchronized void awaitRound(long number) {
        try {
            while (finishedRound < number && !terminated) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted while waiting for the task " + name);
        }
    }
}
