package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.engine.keyspace.lock.LockMode;
import io.cairn.engine.keyspace.lock.StripeQueue;
import io.cairn.engine.keyspace.lock.Stripes;
import io.cairn.platform.time.Stopwatch;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The lock stripes that one batch holds, and the logic for waiting for stripes held by others.
 *
 * <p>A batch starts waiting only when it holds no stripes, which {@link #takeAll} enforces.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class HeldStripes {
    private static final long LOOP_TIMEOUT_NANOS = 100_000;
    private static final long POOL_TIMEOUT_NANOS = 5_000_000;

    /** How long a reader leaves a reserved stripe free. A writer that has given up its thread needs time to return. */
    private static final long RESERVATION_NANOS = 5_000_000;

    private static final int INITIAL = 64;
    private static final int KEPT = 1 << 16;

    private final EngineContext context;
    private final Stripes stripes;
    private final int owner;
    private final boolean isOnLoop;
    private final StripeSet shared = new StripeSet(); // taken as a reader, and perhaps upgraded since
    private int[] held = new int[INITIAL]; // in either mode
    private int count;
    private boolean holdsAll;

    HeldStripes(EngineContext context, int owner, boolean isOnLoop) {
        this.isOnLoop = isOnLoop;
        this.context = context;
        this.stripes = context.stripes;
        this.owner = owner;
    }

    /** Takes or upgrades the stripe of a key's hash without waiting; true if it is held in at least that mode now. */
    boolean tryTake(int hash, LockMode mode) {
        return take(Stripes.of(hash), mode);
    }

    /** Locks the stripes of the hashes exclusively, waiting as long as necessary. */
    void takeAll(int[] hashes) {
        takeEach(hashes, LockMode.EXCLUSIVE, false);
    }

    /**
     * Locks the stripes of the hashes, waiting only briefly. Returns null on success, or else the long-running holder of
     * a stripe, and holds none.
     */
    @Nullable
    BlockingBatch tryTakeAll(int[] hashes, LockMode mode) {
        int missed = takeEach(hashes, mode, true);
        if (missed < 0) {
            return null;
        }
        int other = stripes.owner(missed);
        return other == 0
                ? new BlockingBatch(0, () -> !stripes.isDraining(missed))
                : context.keyspaceLock.blockingBatch(other);
    }

    /**
     * Waits briefly while another batch owns all stripes. This batch must not be open.
     *
     * @return that batch if it still owns them, or null
     */
    @Nullable
    BlockingBatch awaitOwnerOfAll() {
        if (stripes.ownerOfAll() != 0) {
            long began = Stopwatch.nanos();
            context.sleepers.sleepUntil(
                    0,
                    LockMode.EXCLUSIVE,
                    () -> stripes.ownerOfAll() == 0
                            ? 0
                            : Math.max(0, POOL_TIMEOUT_NANOS - (Stopwatch.nanos() - began)));
        }
        int other = stripes.ownerOfAll();
        return other == 0 ? null : context.keyspaceLock.blockingBatch(other);
    }

    /** Takes every stripe. The caller holds the keyspace lock exclusively. */
    void takeEveryStripe() {
        stripes.ownerOfAll(owner);
        holdsAll = true;
    }

    boolean holdsAny() {
        return count > 0;
    }

    boolean holdsEveryStripe() {
        return holdsAll;
    }

    /** Returns -1 if all stripes were locked. Otherwise releases them all and returns the one that was unavailable. */
    private int takeEach(int[] hashes, LockMode mode, boolean isBrief) {
        if (count > 0) {
            throw new IllegalStateException("a batch that holds stripes must not wait for others");
        }
        int[] wanted = new int[hashes.length];
        for (int i = 0; i < hashes.length; i++) {
            wanted[i] = Stripes.of(hashes[i]);
        }
        // Lock in sorted order, so that two batches cannot deadlock.
        Arrays.sort(wanted);
        for (int stripe : wanted) {
            if (!take(stripe, mode) && !new Wait(stripe, mode, isBrief).run()) {
                release();
                return stripe;
            }
        }
        return -1;
    }

    /**
     * A wait for one stripe. It does not spin, because the holder may need this CPU, and a hypervisor deschedules a
     * spinning virtual CPU.
     *
     * <p>An event loop waits for another event loop until that has committed, but for a disk thread only as long as a
     * batch without disk reads would take. Not waiting at all would send every later batch that needs the key to the
     * disk threads too. The same limit applies to the reservation of a writer that a disk thread has delayed, because
     * that writer has left its event loop and may need this one to continue. It applies to every holder while a
     * WAL append is stalled.
     */
    private final class Wait implements StripeQueue.Attempt {
        private final int stripe;
        private final LockMode mode;
        private final boolean isBrief;
        private long deadlineNanos;
        private long reservationEndNanos;
        private boolean isTaken;

        Wait(int stripe, LockMode mode, boolean isBrief) {
            this.stripe = stripe;
            this.mode = mode;
            this.isBrief = isBrief;
        }

        /** Returns whether the stripe was locked. */
        boolean run() {
            context.sleepers.sleepUntil(stripe, mode, this);
            return isTaken;
        }

        @Override
        public long nanosLeft() {
            isTaken = take(stripe, mode);
            if (isTaken) {
                return 0;
            }
            if (mode == LockMode.EXCLUSIVE) {
                stripes.reserve(stripe);
            } else if (stripes.awaitsWriter(stripe) && !(isOnLoop && isHolderSlow())) {
                return yieldToWriter();
            }
            reservationEndNanos = 0;
            if (!isBrief || (isOnLoop && !isHolderSlow())) {
                return Long.MAX_VALUE; // the holder wakes this thread when it commits
            }
            long now = Stopwatch.nanos();
            if (deadlineNanos == 0) {
                deadlineNanos = now + (isOnLoop ? LOOP_TIMEOUT_NANOS : POOL_TIMEOUT_NANOS);
            }
            return Math.max(0, deadlineNanos - now);
        }

        /** The writer that reserved the stripe may never return, so a reader waits for it only for a limited time. */
        private long yieldToWriter() {
            long now = Stopwatch.nanos();
            if (reservationEndNanos == 0) {
                reservationEndNanos = now + RESERVATION_NANOS;
            } else if (now - reservationEndNanos >= 0) {
                stripes.cancelReservation(stripe);
            }
            return Math.max(1, reservationEndNanos - now);
        }

        private boolean isHolderSlow() {
            int other = stripes.owner(stripe);
            return (other == 0 ? stripes.hasSlowReader(stripe) : context.waitsForDisk(other))
                    || context.keyspace().appender().isStalled();
        }
    }

    /** Whether the hash's stripe is held exclusively. */
    boolean holds(int hash) {
        return stripes.owner(Stripes.of(hash)) == owner;
    }

    /** Whether the hash's stripe was taken in shared mode. */
    boolean shares(int hash) {
        return shared.contains(Stripes.of(hash));
    }

    /** Waits while the batch that owns the hash's stripe publishes its commit. */
    void awaitPublication(int hash) {
        context.publications.await(stripes, Stripes.of(hash), owner);
    }

    void release() {
        for (int i = 0; i < count; i++) {
            stripes.release(held[i]);
        }
        if (holdsAll) {
            stripes.ownerOfAll(0);
        }
        if (count > 0 || holdsAll) {
            context.sleepers.wake(stripes);
        }
        count = 0;
        holdsAll = false;
        shared.clear();
        if (held.length > KEPT) {
            held = new int[INITIAL];
        }
    }

    private boolean take(int stripe, LockMode mode) {
        context.steps().mayBeOvertaken();
        if (stripes.owner(stripe) == owner) {
            return true;
        }
        if (shared.contains(stripe)) {
            return mode == LockMode.SHARED || stripes.tryUpgrade(stripe, owner);
        }
        if (count == held.length) { // first, so that an OutOfMemoryError leaves no stripe locked
            held = Arrays.copyOf(held, count * 2);
        }
        if (mode == LockMode.SHARED) {
            shared.prepareAdd();
            if (!stripes.tryShare(stripe, !isOnLoop)) {
                return false;
            }
            shared.add(stripe);
        } else if (!stripes.tryTake(stripe, owner)) {
            return false;
        }
        held[count++] = stripe;
        return true;
    }
}
