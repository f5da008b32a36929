package io.cairn.replication.peer;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Lets event loops wait briefly for another thread that forwards the replication stream in rounds. The wait only makes
 * stale reads rare, and no guarantee depends on it.
 *
 * <p>A wait ends at the latest after two rounds, because the second one began after the wait did. It also ends after a
 * timeout, and then no thread waits again until a round has ended, so a stalled thread delays each loop only once.
 *
 * <p><i>Thread-safe.</i>
 */
public final class BriefWait {
    private static final long TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final long timeoutNanos;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition roundEnded = lock.newCondition();
    private final AtomicLong rounds = new AtomicLong(); // written under the lock
    private volatile long stalledAt = -1; // the number of rounds at the last timeout

    /** Creates a wait that lasts at most as long as an iteration of an event loop. */
    public BriefWait() {
        this(TIMEOUT_NANOS);
    }

    BriefWait(long timeoutNanos) {
        this.timeoutNanos = timeoutNanos;
    }

    /** Ends a round. Its result must already be visible to the conditions of {@link #await}. */
    public void endRound() {
        lock.lock();
        try {
            rounds.incrementAndGet();
            roundEnded.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Waits while the other thread has work pending, within the limits of this class. */
    public void await(BooleanSupplier isPending) {
        long first = rounds.get();
        long leftNanos = timeoutNanos;
        for (long seen = first;
                seen - first < 2 && seen != stalledAt && isPending.getAsBoolean();
                seen = rounds.get()) {
            leftNanos = awaitRoundAfter(seen, leftNanos);
        }
    }

    private long awaitRoundAfter(long seen, long maxNanos) {
        long leftNanos = maxNanos;
        lock.lock();
        try {
            while (rounds.get() == seen && leftNanos > 0) {
                leftNanos = roundEnded.awaitNanos(leftNanos);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            stalledAt = rounds.get() == seen ? seen : stalledAt;
            lock.unlock();
        }
        return leftNanos;
    }
}
