package io.cairn.engine.keyspace.lock;

import java.lang.invoke.VarHandle;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;

/**
 * The FIFO queue of threads that are waiting for a lock stripe.
 *
 * <p>A batch that releases stripes wakes the readers and the longest-waiting writer of each. A thread may find the stripe locked
 * again, because any batch can take a free stripe, and then keeps its position. Sleeps are bounded, so a missed wakeup
 * is harmless.
 *
 * <p><i>Thread-safe.</i>
 */
public final class StripeQueue {
    private static final long SLEEP_NANOS = 1_000_000;

    private static final class Sleeper {
        private final int stripe;
        private final LockMode mode;
        private final Thread thread = Thread.currentThread();

        Sleeper(int stripe, LockMode mode) {
            this.stripe = stripe;
            this.mode = mode;
        }
    }

    private final Queue<Sleeper> sleepers = new ConcurrentLinkedQueue<>();

    /** One attempt to lock the stripe, which also decides whether to keep waiting. */
    public interface Attempt {
        /** Returns the maximum time to wait before the next attempt, or 0 to stop waiting. */
        long nanosLeft();
    }

    /** Sleeps until an attempt ends the wait. */
    public void sleepUntil(int stripe, LockMode mode, Attempt attempt) {
        Sleeper sleeper = new Sleeper(stripe, mode);
        sleepers.add(sleeper);
        try {
            for (long left = attempt.nanosLeft(); left > 0; left = attempt.nanosLeft()) {
                LockSupport.parkNanos(this, Math.min(left, SLEEP_NANOS));
            }
        } finally {
            sleepers.remove(sleeper);
        }
    }

    /** Wakes threads that wait for stripes that they can get now. */
    public void wake(Stripes stripes) {
        VarHandle.fullFence(); // order the stripe releases before the check for waiters
        if (sleepers.isEmpty()) {
            return;
        }
        int ofLastWriter = -1;
        for (Sleeper sleeper : sleepers) {
            boolean isReader = sleeper.mode == LockMode.SHARED;
            if ((isReader || sleeper.stripe != ofLastWriter) && stripes.isAvailable(sleeper.stripe, sleeper.mode)) {
                ofLastWriter = isReader ? ofLastWriter : sleeper.stripe;
                LockSupport.unpark(sleeper.thread);
            }
        }
    }
}
