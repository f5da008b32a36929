package io.cairn.platform.threads;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * A daemon thread that runs a task in rounds. Rounds follow each other immediately while there is more work. Otherwise
 * the next one starts after a delay, or when the thread is woken. An exception from a round terminates the thread and
 * reaches the uncaught exception handler.
 *
 * <p><i>Thread-safe.</i>
 */
public final class PeriodicTask {
    private final LongSupplier delayMillis;
    private final BooleanSupplier round;
    private final Thread thread;
    private boolean delaysFirstRound; // set before the thread starts
    private volatile boolean stopped;

    /**
     * @param delayMillis supplies the delay before the next round
     * @param round does a bounded amount of work and returns whether the next round should start immediately
     */
    public PeriodicTask(String name, LongSupplier delayMillis, BooleanSupplier round) {
        this.delayMillis = delayMillis;
        this.round = round;
        thread = Threads.daemon(name, this::run);
    }

    /** Creates a task with a fixed delay after every round. */
    public PeriodicTask(String name, long delayMillis, Runnable round) {
        this(name, () -> delayMillis, () -> {
            round.run();
            return false;
        });
    }

    /** Starts the thread, which runs the first round immediately. */
    public void start() {
        thread.start();
    }

    /** Starts the thread, which runs the first round after the delay. */
    public void startDelayed() {
        delaysFirstRound = true;
        thread.start();
    }

    /** Returns whether the thread has started and has not terminated. */
    public boolean isRunning() {
        return thread.isAlive();
    }

    private void run() {
        if (delaysFirstRound) {
            sleep();
        }
        while (!stopped) {
            if (!round.getAsBoolean()) {
                sleep();
            }
        }
    }

    private void sleep() {
        if (!stopped) {
            LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(delayMillis.getAsLong()));
        }
    }

    /** Starts the next round now. */
    public void wake() {
        LockSupport.unpark(thread);
    }

    /** Prevents further rounds, without waiting for the current one. */
    public void stop() {
        stopped = true;
        wake();
    }

    /** Waits for the current round to finish. Call it after {@link #stop}. */
    public void join() {
        Threads.join(thread);
    }
}
