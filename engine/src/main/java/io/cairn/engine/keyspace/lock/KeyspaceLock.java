package io.cairn.engine.keyspace.lock;

import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.BitSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A shared/exclusive lock on the keyspace. Batches hold it shared, and one thread at a time may hold it exclusively.
 *
 * <p>Each batch records whether it is active in its own counter, so batches on different threads share no written
 * memory. A thread that wants exclusive access closes the <em>gate</em> through which batches enter, and waits for
 * those inside.
 *
 * <p>A batch inside may be a script that never ends, and a fair read-write lock would block everything for that long.
 * The gate is therefore closed only briefly. On a timeout the thread learns which batch is long-running, reopens the
 * gate, and retries when that batch has ended. The timeout grows with each consecutive failure, so a succession of long
 * batches cannot starve the thread, but after a failed attempt the gate stays open at least {@value #OPEN_SHARE} times
 * as long as it was closed.
 *
 * <p>A batch that waited at a closed gate enters before the gate is closed again.
 *
 * <p><i>Thread-safe.</i>
 */
public final class KeyspaceLock {
    private static final int OPEN_SHARE = 4;
    private static final long MIN_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long MAX_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long SLEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long SHORT_SLEEP_NANOS = TimeUnit.MICROSECONDS.toNanos(50);

    /** The spacing of the batches' counters in longs, which avoids false sharing. */
    private static final int DISTANCE = 16;

    private static final VarHandle ENTRIES = MethodHandles.arrayElementVarHandle(long[].class);

    public static final int OWNERS_MAX = 255;
    private static final int GUESTS = 0;

    private final AtomicInteger owners = new AtomicInteger(); // the highest ID so far
    private final BitSet usedOwners = new BitSet(); // guarded by itself

    /** For each batch, the number of times it has entered or left. The count is odd while it is inside. */
    private final long[] entries = new long[(OWNERS_MAX + 1) * DISTANCE];

    private final ReentrantLock order = new ReentrantLock(true); // queues the threads that want exclusive access
    private volatile @Nullable Thread closer; // the thread that has closed the gate
    private long timeoutNanos = MIN_TIMEOUT_NANOS; // guarded by order
    private volatile @Nullable BlockingBatch longRunning; // the last long-running batch found
    private int atGate; // guarded by this
    private int owed; // waiting batches that must enter before the gate closes again; guarded by this
    private int guests; // guarded by guestsLock
    private final Object guestsLock = new Object();

    /** Creates a lock with no batches. */
    public KeyspaceLock() {}

    /** Allocates the ID of a new batch, from 1 to {@value #OWNERS_MAX}. */
    public int newOwner() {
        synchronized (usedOwners) {
            int owner = usedOwners.nextClearBit(1);
            if (owner > OWNERS_MAX) {
                throw new IllegalStateException("more than " + OWNERS_MAX + " batches");
            }
            usedOwners.set(owner);
            owners.set(Math.max(owners.get(), owner));
            return owner;
        }
    }

    /** Frees the ID of a batch that is outside. Its counter goes on, so no waiting thread mistakes the next batch for it. */
    public void releaseOwner(int owner) {
        synchronized (usedOwners) {
            usedOwners.clear(owner);
        }
    }

    // ---- shared

    /** Acquires the shared lock for a batch, waiting while another thread has the gate closed. */
    public void enter(int owner) {
        count(owner);
        if (isClosed()) {
            leave(owner);
            enterWhenOpen(owner);
        }
    }

    /** Releases a batch's shared lock. */
    public void leave(int owner) {
        count(owner);
        Thread waiting = closer;
        if (waiting != null) {
            LockSupport.unpark(waiting);
        }
    }

    private void count(int owner) {
        int at = owner * DISTANCE;
        ENTRIES.setVolatile(entries, at, entries[at] + 1); // must be visible before the gate is checked
    }

    private long counted(int owner) {
        return (long) ENTRIES.getVolatile(entries, owner * DISTANCE);
    }

    private boolean isClosed() {
        Thread by = closer;
        return by != null && by != Thread.currentThread();
    }

    private synchronized void enterWhenOpen(int owner) {
        atGate++;
        Threads.waitWhile(this, this::isClosed);
        atGate--;
        count(owner); // the gate closes only under this monitor, so it is still open
        if (owed > 0 && --owed == 0) {
            notifyAll();
        }
    }

    /** Whether a batch waits for the gate to be opened. */
    synchronized boolean hasWaiting() {
        return atGate > 0;
    }

    /** Acquires the shared lock for a thread that has no batch. */
    public void enter() {
        if (!isExclusive()) {
            synchronized (guestsLock) {
                if (guests++ == 0) {
                    enter(GUESTS);
                }
            }
        }
    }

    /** Ends an {@link #enter()}. */
    public void leave() {
        if (!isExclusive()) {
            synchronized (guestsLock) {
                if (--guests == 0) {
                    leave(GUESTS);
                }
            }
        }
    }

    /**
     * Waits until all batches that are inside now have left. Others may enter meanwhile. Must not be called from
     * inside.
     *
     * @return false if a batch is still inside after {@code nanos}
     */
    public boolean awaitInside(long nanos) {
        long begunNanos = Stopwatch.nanos();
        boolean interrupted = false;
        boolean timedOut = false;
        for (int owner = 1; owner <= owners.get(); owner++) {
            long entry = counted(owner);
            while ((entry & 1) != 0 && isInProgress(owner, entry) && !timedOut) {
                LockSupport.parkNanos(this, SHORT_SLEEP_NANOS);
                interrupted |= Thread.interrupted();
                timedOut = Stopwatch.nanos() - begunNanos > nanos;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return !timedOut;
    }

    /** Returns whether the batch is still inside with the counter value {@code entry}. */
    boolean isInProgress(int owner, long entry) {
        return counted(owner) == entry;
    }

    /**
     * Returns a handle for waiting on a batch that holds needed keys. It is over immediately if the batch has just
     * ended.
     */
    public BlockingBatch blockingBatch(int owner) {
        return blockingBatch(owner, counted(owner), Stopwatch.nanos());
    }

    /** {@code entry} is the value of the batch's counter, which identifies this run of it. */
    private BlockingBatch blockingBatch(int owner, long entry, long notBeforeNanos) {
        long inside = (entry - 1) | 1;
        return new BlockingBatch(owner, () -> !isInProgress(owner, inside) && Stopwatch.nanos() - notBeforeNanos >= 0);
    }

    // ---- exclusive

    /** Returns whether the calling thread holds the lock exclusively. */
    public boolean isExclusive() {
        return closer == Thread.currentThread();
    }

    /** Returns the thread that holds the lock exclusively or is about to, or null. */
    public @Nullable Thread exclusiveThread() {
        return closer;
    }

    /** Acquires the exclusive lock, which is reentrant. */
    public void lockExclusively() {
        for (BlockingBatch blockingBatch = tryLockExclusively();
                blockingBatch != null;
                blockingBatch = tryLockExclusively()) {
            blockingBatch.awaitEnd();
        }
    }

    /** Waits briefly for the exclusive lock. Returns null on success, or the long-running batch that prevented it. */
    @Nullable
    public BlockingBatch tryLockExclusively() {
        BlockingBatch found = null;
        order.lock();
        try {
            if (order.getHoldCount() == 1) {
                BlockingBatch known = longRunning;
                found = known != null && !known.isOver() ? known : close();
            }
        } finally {
            if (found != null) {
                order.unlock();
            }
        }
        return found;
    }

    /** Ends a {@link #lockExclusively} or a {@link #tryLockExclusively} that returned null. */
    public void unlockExclusively() {
        if (order.getHoldCount() == 1) {
            open();
        }
        order.unlock();
    }

    /** Releases the calling thread's exclusive lock, if it holds it, while {@code work} runs. */
    public void runUnlocked(Runnable work) {
        int holds = order.getHoldCount();
        for (int i = 0; i < holds; i++) {
            unlockExclusively();
        }
        try {
            work.run();
        } finally {
            for (int i = 0; i < holds; i++) {
                lockExclusively();
            }
        }
    }

    /**
     * Closes the gate and waits for the batches inside. On a timeout, reopens it and returns the long-running batch.
     */
    private @Nullable BlockingBatch close() {
        synchronized (this) {
            Threads.waitWhile(this, () -> owed > 0);
            closer = Thread.currentThread();
        }
        long closedNanos = Stopwatch.nanos();
        boolean interrupted = false;
        int inside = inside();
        while (inside >= 0 && Stopwatch.nanos() - closedNanos < timeoutNanos) {
            LockSupport.parkNanos(this, SLEEP_NANOS);
            interrupted |= Thread.interrupted();
            inside = inside();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        if (inside < 0) {
            timeoutNanos = MIN_TIMEOUT_NANOS;
            longRunning = null;
            return null;
        }
        long entry = counted(inside);
        open();
        timeoutNanos = Math.min(2 * timeoutNanos, MAX_TIMEOUT_NANOS);
        long now = Stopwatch.nanos();
        BlockingBatch found = blockingBatch(inside, entry, now + OPEN_SHARE * (now - closedNanos));
        longRunning = found;
        return found;
    }

    private synchronized void open() {
        closer = null;
        owed = atGate;
        notifyAll();
    }

    /** Returns the ID of a batch that is inside, or -1. */
    private int inside() {
        for (int owner = 0; owner <= owners.get(); owner++) {
            if ((counted(owner) & 1) != 0) {
                return owner;
            }
        }
        return -1;
    }
}
