package io.cairn.server.stats;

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
 * Whether clients ask for anything, and what is done now and then: ten times a second while they do, once a second when they have not for a
 * second. What they send next has it done at once, and ten times a second again.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Activity {
    /** Between two times while clients ask. */
    public static final long TICK_MILLIS = 100;

    private static final long REST_MILLIS = 1000;

    private final LongAdder turns;
    private final List<Runnable> wakeUps = new CopyOnWriteArrayList<>();
    private volatile boolean rests;
    private long seenTurns; // guarded by this, as is the next
    private long seenNanos = System.nanoTime();

    /** Clients ask for something while {@code turns} grows. */
    Activity(LongAdder turns) {
        this.turns = turns;
    }

    /** To be called when a client has come, or has been served: behind the counting of turns. */
    public void noted() {
        if (rests) {
            rests = false;
            wakeUps.forEach(Runnable::run);
        }
    }

    /** Between two times now. */
    public long periodMillis() {
        return rests ? REST_MILLIS : TICK_MILLIS;
    }

    private synchronized void look() {
        long now = turns.sum();
        if (now != seenTurns) {
            seenTurns = now;
            seenNanos = System.nanoTime();
        } else if (!rests && System.nanoTime() - seenNanos > TimeUnit.MILLISECONDS.toNanos(REST_MILLIS)) {
            rests = true;
            if (turns.sum() != now) {
                noted(); // it came before that was seen
            }
        }
    }

    /** Has a task run, on the thread of whoever asks, when clients ask for something again. */
    public void whenNoted(Runnable task) {
        wakeUps.add(task);
    }

    /**
     * Has something done again and again.
     *
     * @param thread the only one of its kind, which does it
     * @param isUrgent whether it is to be done ten times a second though no client asks for anything
     */
    public void repeat(ScheduledExecutorService thread, BooleanSupplier isUrgent, Runnable task) {
        Repeated repeated = new Repeated(thread, isUrgent, task);
        wakeUps.add(repeated::hurry);
        repeated.hurry();
    }

    /** <i>Confined to its thread</i>, but for {@link #hurry}. */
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
                wakeUps.clear(); // the server ends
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
                look();
                next = thread.schedule(
                        this, isUrgent.getAsBoolean() ? TICK_MILLIS : periodMillis(), TimeUnit.MILLISECONDS);
            }
        }
    }
}
