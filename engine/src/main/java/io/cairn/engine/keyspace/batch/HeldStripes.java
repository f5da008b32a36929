package io.cairn.engine.keyspace.batch;

import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.engine.keyspace.lock.StripeQueue;
import io.cairn.engine.keyspace.lock.Stripes;
import io.cairn.wal.time.Stopwatch;
import java.util.Arrays;
import java.util.function.IntPredicate;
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
    private static final int INITIAL = 64;
    private static final int KEPT = 1 << 16;

    private final EngineContext context;
    private final Stripes stripes;
    private final int owner;
    private int[] held = new int[INITIAL];
    private int count;
    private boolean holdsAll;

    HeldStripes(EngineContext context, int owner) {
        this.context = context;
        this.stripes = context.stripes;
        this.owner = owner;
    }

    /** Takes the stripe of a key's hash unless another batch has it; true if it is held now. */
    boolean tryTake(int hash) {
        return take(Stripes.of(hash));
    }

    /** Locks the stripes of the hashes, waiting as long as necessary. */
    void takeAll(int[] hashes) {
        takeEach(hashes, stripe -> await(stripe, Long.MAX_VALUE));
    }

    /**
     * Locks the stripes of the hashes, waiting only briefly. Returns null on success, or else the long-running owner of
     * a stripe, and holds none.
     *
     * @param onLoop whether the caller is an event loop
     */
    @Nullable
    BlockingBatch tryTakeAll(int[] hashes, boolean onLoop) {
        int missed = takeEach(hashes, onLoop ? this::awaitShortly : stripe -> await(stripe, POOL_TIMEOUT_NANOS));
        return missed < 0 ? null : context.keyspaceLock.blockingBatch(stripes.owner(missed));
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
    private int takeEach(int[] hashes, IntPredicate wait) {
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
            if (!wait.test(stripe)) {
                release();
                return stripe;
            }
        }
        return -1;
    }

    /**
     * Waits on an event loop. It waits for another event loop until that has committed, but for a disk thread only as
     * long as a batch without disk reads would take. Not waiting at all would send every later batch that needs the key
     * to the disk threads too. It does not spin, because the owner may need this CPU, and a hypervisor deschedules a
     * spinning virtual CPU.
     */
    private boolean awaitShortly(int stripe) {
        if (take(stripe)) {
            return true;
        }
        LoopAttempt attempt = new LoopAttempt(stripe);
        context.sleepers.sleepUntil(stripe, attempt);
        return attempt.taken;
    }

    /** An event loop's attempts to lock a stripe. */
    private final class LoopAttempt implements StripeQueue.Attempt {
        private final int stripe;
        private long until;
        private boolean taken;

        LoopAttempt(int stripe) {
            this.stripe = stripe;
        }

        @Override
        public long nanosLeft() {
            taken = take(stripe);
            if (taken) {
                return 0;
            }
            int other = stripes.owner(stripe);
            if (other == 0 || !context.waitsForDisk(other)) {
                return Long.MAX_VALUE; // the owner wakes this thread when it commits
            }
            long now = Stopwatch.nanos();
            if (until == 0) {
                until = now + LOOP_TIMEOUT_NANOS;
            }
            return Math.max(0, until - now);
        }
    }

    /** Waits on a disk thread. It sleeps, so that many waiters take no CPU time from the owner. */
    private boolean await(int stripe, long maxNanos) {
        if (!take(stripe)) {
            long began = Stopwatch.nanos();
            context.sleepers.sleepUntil(
                    stripe, () -> take(stripe) ? 0 : Math.max(0, maxNanos - (Stopwatch.nanos() - began)));
        }
        return stripes.owner(stripe) == owner;
    }

    boolean holds(int hash) {
        return stripes.owner(Stripes.of(hash)) == owner;
    }

    /** Waits while the batch that holds the hash's stripe publishes its commit. */
    @SuppressWarnings("ThreadPriorityCheck") // the owner only needs the CPU to finish its commit
    void awaitPublication(int hash) {
        int other = context.publishing;
        if (other != 0 && other != owner) {
            int stripe = Stripes.of(hash);
            while (context.publishing == other && stripes.owner(stripe) == other) {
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
            context.sleepers.wake(stripes);
        }
        count = 0;
        holdsAll = false;
        if (held.length > KEPT) {
            held = new int[INITIAL];
        }
    }

    private boolean take(int stripe) {
        context.steps().mayBeOvertaken();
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
