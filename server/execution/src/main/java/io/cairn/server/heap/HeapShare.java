package io.cairn.server.heap;

import java.util.concurrent.atomic.AtomicLong;

/**
 * One client's part of the {@link ClientBudget}: its reservation for large requests and replies, and the memory that it
 * holds without one.
 *
 * <p>Other threads may call {@link #awaits}, and the budget guards the fields marked below.
 *
 * <p><i>Confined to the event loop thread.</i>
 */
public final class HeapShare {
    /**
     * The client that owns the share.
     *
     * <p><i>Thread-safe.</i>
     */
    public interface Owner {
        /** Whether other large clients are evicted first (CLIENT NO-EVICT). */
        default boolean isExempt() {
            return false;
        }

        /** Whether the client is unauthenticated. */
        default boolean isUnauthenticated() {
            return false;
        }

        /** Evicts the client because it holds too much memory. */
        void dismiss();
    }

    private static final long STALL_TIMEOUT_MILLIS = 10_000;
    private static final long MOMENT_MILLIS = 1_000;
    private static final int MIN_MOVED_BYTES = 1 << 20;

    // Usage is reported to the budget in steps, so that most clients never report. Small amounts count too, because
    // there may be many clients.
    private static final long STEP_BYTES = 64 << 10;
    private static final long SMALL_STEP_BYTES = 1 << 10;

    private final ClientBudget heapBudget;

    // Guarded by the budget.
    long bytes;
    long wantedBytes; // while the client waits
    long heldBytes;
    boolean dismissed;
    boolean countsAsUnauthenticated;
    Runnable whenGranted = () -> {};

    private final Owner owner;
    private final AtomicLong mailBytes = new AtomicLong();
    private long reportedBytes;
    private boolean isEmpty = true; // as far as the event loop knows
    private long movedBytes;
    private long stillMillis;
    private long askedMillis = -1; // -1 before the first check

    /** Creates an empty share. */
    public HeapShare(ClientBudget heapBudget, Owner owner) {
        this.heapBudget = heapBudget;
        this.owner = owner;
    }

    /** Sets the client's unreserved usage: pending and partial requests, queued commands and unread replies. */
    public void holds(long all) {
        long bytes = all - all % (all < STEP_BYTES ? SMALL_STEP_BYTES : STEP_BYTES);
        if (bytes != reportedBytes) {
            heapBudget.hold(this, bytes - reportedBytes);
            reportedBytes = bytes;
        }
    }

    /** Adjusts the bytes of messages in flight to the client; may be called from any thread. */
    public void awaits(long more) {
        long before = mailBytes.getAndAdd(more);
        long steps = Math.floorDiv(before + more, STEP_BYTES) - Math.floorDiv(before, STEP_BYTES);
        if (steps != 0) {
            heapBudget.hold(this, steps * STEP_BYTES);
        }
    }

    boolean isExempt() {
        return owner.isExempt();
    }

    boolean isUnauthenticated() {
        return owner.isUnauthenticated();
    }

    void dismiss() {
        dismissed = true;
        owner.dismiss();
    }

    /** Whether the client neither has nor awaits a reservation. */
    public boolean isEmpty() {
        return isEmpty;
    }

    /** Bytes reserved by the client. */
    public long takenBytes() {
        return isEmpty ? 0 : heapBudget.takenBytes(this);
    }

    /** See {@link ClientBudget#take}. */
    public boolean take(long more, Runnable later) {
        isEmpty = false;
        return heapBudget.take(this, more, later);
    }

    /** Shrinks the reservation to the given size. */
    public void keep(long max) {
        if (!isEmpty) {
            heapBudget.keep(this, max);
            isEmpty = max == 0;
        }
    }

    /** Cancels a pending reservation and returns whether there was one. */
    public boolean withdraw() {
        return !isEmpty && heapBudget.withdraw(this);
    }

    /** Records bytes received from or sent to the client. */
    public void moved(long more) {
        movedBytes += more;
    }

    /**
     * Whether the client has blocked others for ten seconds with almost no traffic. An unauthenticated client with a
     * partial request always counts as blocking others. Must be called several times per second.
     *
     * @param isServed whether the client is waiting for the server
     * @param isSending whether the client has sent a partial request
     */
    public boolean isStalled(long nowMillis, boolean isServed, boolean isSending) {
        boolean blocksOthers = heapBudget.isContended() || heapBudget.isTight() || isUnauthenticated();
        boolean isExcused = isServed
                || movedBytes >= MIN_MOVED_BYTES
                || !blocksOthers
                || (isEmpty && !isSending && !heapBudget.isHeldBy(this));
        // No client can make progress while this process is stalled, so a late call counts as one second at most.
        stillMillis += askedMillis < 0 ? 0 : Math.min(nowMillis - askedMillis, MOMENT_MILLIS);
        askedMillis = nowMillis;
        if (isExcused) {
            stillMillis = 0;
            movedBytes = 0;
        }
        return stillMillis > STALL_TIMEOUT_MILLIS;
    }
}
