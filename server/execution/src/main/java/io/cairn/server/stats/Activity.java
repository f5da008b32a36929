package io.cairn.server.stats;

import io.cairn.platform.time.Stopwatch;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether the server is idle, and schedules periodic tasks accordingly: ten times per second while clients are
 * active, and once per second after a second without requests. The next request runs the tasks immediately and restores
 * the higher rate.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Activity {
    /** The period while clients are active. */
    public static final long TICK_MILLIS = 100;

    private static final long REST_MILLIS = 1000;

    private final LongAdder iterations;
    private final List<Runnable> wakeUps = new CopyOnWriteArrayList<>();
    private volatile boolean rests;
    private long seenIterations; // guarded by this, like seenNanos
    private long seenNanos = Stopwatch.nanos();

    /** Clients count as active while {@code iterations} increases. */
    Activity(LongAdder iterations) {
        this.iterations = iterations;
    }

    /** Must be called when a client has connected or been served, after the loop iteration has been counted. */
    public void noted() {
        if (rests) {
            rests = false;
            wakeUps.forEach(Runnable::run);
        }
    }

    /** The current period. */
    public long periodMillis() {
        return rests ? REST_MILLIS : TICK_MILLIS;
    }

    private synchronized void sample() {
        long now = iterations.sum();
        if (now != seenIterations) {
            seenIterations = now;
            seenNanos = Stopwatch.nanos();
        } else if (!rests && Stopwatch.nanos() - seenNanos > TimeUnit.MILLISECONDS.toNanos(REST_MILLIS)) {
            rests = true;
            if (iterations.sum() != now) {
                noted(); // a request arrived before the idle flag was visible
            }
        }
    }

    /** Registers a task that runs, on the thread that notices it, whenever the server becomes active again. */
    public void whenNoted(Runnable task) {
        wakeUps.add(task);
    }

    /**
     * Schedules a periodic task.
     *
     * @param thread a single-threaded executor for the task
     * @param isUrgent whether the task needs the short period although the server is idle
     */
    public void repeat(ScheduledExecutorService thread, BooleanSupplier isUrgent, Runnable task) {
        Repeated repeated = new Repeated(thread, isUrgent, task);
        wakeUps.add(repeated::hurry);
        repeated.hurry();
    }

    /** A periodic task. <i>Confined to its thread</i>, except for {@link #hurry}. */
    private final class Repeated implements Runnable {
        private final ScheduledExecutorService thread;
        private final BooleanSupplier isUrgent;
        private final Runnable task;
        private @Nullable ScheduledFuture<?> next;

        Repeated(ScheduledExecutorService thread, BooleanSupplier isUrgent, Runnable task) {
            this.thread = thread;
            this.isUrgent = isUrgent;
            this.task = task;
        }

        void hurry() {
            try {
                thread.execute(this);
            } catch (RejectedExecutionException e) {
                wakeUps.clear(); // the server is shutting down
            }
        }

        @Override
        public void run() {
            ScheduledFuture<?> other = next;
            if (other != null) {
                other.cancel(false);
            }
            try {
                task.run();
            } finally {
                sample();
                next = thread.schedule(
                        this, isUrgent.getAsBoolean() ? TICK_MILLIS : periodMillis(), TimeUnit.MILLISECONDS);
            }
        }
    }
}
