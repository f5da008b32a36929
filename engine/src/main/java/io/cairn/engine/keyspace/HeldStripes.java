package io.cairn.engine.keyspace;

import java.util.Arrays;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The stripes that one batch holds, and the waiting for those that others hold.
 *
 * <p>A batch that waits holds nothing that another one could be waiting for: that is what {@link #takeAll} insists on.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class HeldStripes {
    private static final long LOOP_PATIENCE_NANOS = 100_000;
    private static final long POOL_PATIENCE_NANOS = 5_000_000;
    private static final int INITIAL = 64;
    private static final int KEPT = 1 << 16;

    private final EngineContext handle;
    private final Stripes stripes;
    private final int owner;
    private int[] held = new int[INITIAL];
    private int count;
    private boolean holdsAll;

    HeldStripes(EngineContext handle, int owner) {
        this.handle = handle;
        this.stripes = handle.stripes;
        this.owner = owner;
    }

    /** Takes the stripe of a key's hash unless another batch has it; true if it is held now. */
    boolean tryTake(int hash) {
        return take(Stripes.of(hash));
    }

    /** Takes the stripe of a hash, however long others have it; false if an event loop waits for it in vain. */
    boolean take(int hash, boolean onLoop) {
        return takeEach(new int[] {hash}, onLoop ? this::awaitShortly : stripe -> await(stripe, Long.MAX_VALUE)) < 0;
    }

    /** Takes the stripes of hashes, however long others have them. */
    void takeAll(int[] hashes) {
        takeEach(hashes, stripe -> await(stripe, Long.MAX_VALUE));
    }

    /**
     * Takes the stripes of hashes, waiting for a moment; returns an owner that lasts, and holds none, or null.
     *
     * @param onLoop whether an event loop waits
     */
    @Nullable
    Obstacle tryTakeAll(int[] hashes, boolean onLoop) {
        int missed = takeEach(hashes, onLoop ? this::awaitShortly : stripe -> await(stripe, POOL_PATIENCE_NANOS));
        return missed < 0 ? null : handle.keyspaceLock.obstacle(stripes.owner(missed));
    }

    /**
     * Waits briefly while another batch owns all stripes. This batch must not be open.
     *
     * @return that batch if it still owns them, or null
     */
    @Nullable
    Obstacle awaitOwnerOfAll() {
        if (stripes.ownerOfAll() != 0) {
            long began = System.nanoTime();
            handle.sleepers.sleepUntil(
                    0,
                    () -> stripes.ownerOfAll() == 0
                            ? 0
                            : Math.max(0, POOL_PATIENCE_NANOS - (System.nanoTime() - began)));
        }
        int other = stripes.ownerOfAll();
        return other == 0 ? null : handle.keyspaceLock.obstacle(other);
    }

    /** Takes every stripe. The caller holds the keyspace lock exclusively. */
    void takeEveryStripe() {
        stripes.ownerOfAll(owner);
        holdsAll = true;
    }

    boolean holdsEveryStripe() {
        return holdsAll;
    }

    /** Returns a stripe that was not to be had, and then holds none; -1 if it has all. */
    private int takeEach(int[] hashes, IntPredicate wait) {
        if (count > 0) {
            throw new IllegalStateException("a turn that holds stripes must not wait for others");
        }
        int[] wanted = new int[hashes.length];
        for (int i = 0; i < hashes.length; i++) {
            wanted[i] = Stripes.of(hashes[i]);
        }
        // In order, so that two batches that want the same ones cannot each hold what the other waits for.
        Arrays.sort(wanted);
        for (int stripe : wanted) {
            if (!wait.test(stripe)) {
                release();
                return stripe;
            }
        }
        return -1;
    }

    /**
     * As an event loop waits: for another loop until it has committed, for a turn on a disk thread only as long as one takes
     * that finds everything in memory. Giving up at once would send all batches that want a key there after the first. It does not spin:
     * the thread that has the key may need this processor, and a virtual one is taken away from a thread that spins.
     */
    private boolean awaitShortly(int stripe) {
        if (take(stripe)) {
            return true;
        }
        Patience patience = new Patience(stripe);
        handle.sleepers.sleepUntil(stripe, patience);
        return patience.taken;
    }

    /** How an event loop tries for a stripe. */
    private final class Patience implements StripeQueue.Attempt {
        private final int stripe;
        private long until;
        private boolean taken;

        Patience(int stripe) {
            this.stripe = stripe;
        }

        @Override
        public long nanosLeft() {
            taken = take(stripe);
            if (taken) {
                return 0;
            }
            int other = stripes.owner(stripe);
            if (other == 0 || !handle.waitsForDisk(other)) {
                return Long.MAX_VALUE; // it wakes this thread when it has committed
            }
            long now = System.nanoTime();
            if (until == 0) {
                until = now + LOOP_PATIENCE_NANOS;
            }
            return Math.max(0, until - now);
        }
    }

    /** As a disk thread waits: asleep, so that many of them take nothing from the thread that has the key. */
    private boolean await(int stripe, long mostNanos) {
        if (!take(stripe)) {
            long began = System.nanoTime();
            handle.sleepers.sleepUntil(
                    stripe, () -> take(stripe) ? 0 : Math.max(0, mostNanos - (System.nanoTime() - began)));
        }
        return stripes.owner(stripe) == owner;
    }

    boolean holds(int hash) {
        return stripes.owner(Stripes.of(hash)) == owner;
    }

    /** Waits while the batch that holds the hash's stripe publishes its commit. */
    @SuppressWarnings("ThreadPriorityCheck") // the owner is about to finish its commit, if it only gets to run
    void awaitPublication(int hash) {
        int other = handle.publishing;
        if (other != 0 && other != owner) {
            int stripe = Stripes.of(hash);
            while (handle.publishing == other && stripes.owner(stripe) == other) {
                Thread.yield();
            }
        }
    }

    void release() {
        for (int i = 0; i < count; i++) {
            stripes.release(held[i]);
        }
        if (holdsAll) {
            stripes.ownerOfAll(0);
        }
        if (count > 0 || holdsAll) {
            handle.sleepers.wake(stripes);
        }
        count = 0;
        holdsAll = false;
        if (held.length > KEPT) {
            held = new int[INITIAL];
        }
    }

    private boolean take(int stripe) {
        if (stripes.tryTake(stripe, owner)) {
            if (count == held.length) {
                held = Arrays.copyOf(held, count * 2);
            }
            held[count++] = stripe;
            return true;
        }
        return stripes.owner(stripe) == owner;
    }
}
