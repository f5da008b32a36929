package io.cairn.server.heap;

import java.util.concurrent.atomic.AtomicLong;

/**
 * What one client has of the {@link HeapBudget}: what it has asked for, for large requests and replies, and what it holds without.
 *
 * <p>Other threads may call {@link #awaits}, and the room guards its part.
 *
 * <p><i>Confined to the event loop thread.</i>
 */
public final class HeapShare {
    /**
     * The client whose share it is.
     *
     * <p><i>Thread-safe.</i>
     */
    public interface Owner {
        /** Whether others that hold much go first. */
        default boolean isExempt() {
            return false;
        }

        /** Whether nobody knows yet who it is. */
        default boolean isStranger() {
            return false;
        }

        /** It has to go, because it holds too much. */
        void dismiss();
    }

    private static final long PATIENCE_MILLIS = 10_000;
    private static final long MOMENT_MILLIS = 1_000;
    private static final int LEAST_MOVED_BYTES = 1 << 20;

    // The room is told in steps, so that most clients have nothing to tell. Small ones count, too: there may be many of
    // them.
    private static final long STEP_BYTES = 64 << 10;
    private static final long SMALL_STEP_BYTES = 1 << 10;

    private final HeapBudget heapBudget;

    // Guarded by the budget.
    long bytes;
    long wantedBytes; // while the client waits
    long heldBytes;
    boolean dismissed;
    boolean isAmongStrangers;
    Runnable whenLetIn = () -> {};

    private final Owner owner;
    private final AtomicLong mailBytes = new AtomicLong();
    private long toldBytes;
    private boolean isEmpty = true; // as far as the event loop knows
    private long movedBytes;
    private long stillMillis;
    private long askedMillis = -1; // not yet

    /** Nothing yet. */
    public HeapShare(HeapBudget heapBudget, Owner owner) {
        this.heapBudget = heapBudget;
        this.owner = owner;
    }

    /** Says what the client holds without having asked: requests that wait or have come in part, queued commands, replies that are not read. */
    public void holds(long all) {
        long bytes = all - all % (all < STEP_BYTES ? SMALL_STEP_BYTES : STEP_BYTES);
        if (bytes != toldBytes) {
            heapBudget.hold(this, bytes - toldBytes);
            toldBytes = bytes;
        }
    }

    /** Says that more messages are on their way to the client, or fewer; from any thread. */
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

    boolean isStranger() {
        return owner.isStranger();
    }

    void dismiss() {
        dismissed = true;
        owner.dismiss();
    }

    /** Whether the client has nothing and waits for nothing. */
    public boolean isEmpty() {
        return isEmpty;
    }

    /** Bytes that the client has asked for and has. */
    public long takenBytes() {
        return isEmpty ? 0 : heapBudget.takenBytes(this);
    }

    /** As {@link HeapBudget#take}. */
    public boolean take(long more, Runnable later) {
        isEmpty = false;
        return heapBudget.take(this, more, later);
    }

    /** Gives back all but so many bytes. */
    public void keep(long most) {
        if (!isEmpty) {
            heapBudget.keep(this, most);
            isEmpty = most == 0;
        }
    }

    /** Waits no more; returns whether the client did. */
    public boolean withdraw() {
        return !isEmpty && heapBudget.withdraw(this);
    }

    /** Says that so many bytes came from the client or went to it. */
    public void moved(long more) {
        movedBytes += more;
    }

    /**
     * Whether the client has kept others waiting for ten seconds in which next to nothing came from it or went to it; a stranger that sends a
     * request is always in the way. To be asked several times a second.
     *
     * @param isServed whether the client waits for the server
     * @param isSending whether a request of the client has come in part
     */
    public boolean isStuck(long nowMillis, boolean isServed, boolean isSending) {
        boolean isInTheWay = heapBudget.waiting() > 0 || heapBudget.isTight() || isStranger();
        boolean isExcused = isServed
                || movedBytes >= LEAST_MOVED_BYTES
                || !isInTheWay
                || isEmpty && !isSending && !heapBudget.isHeldBy(this);
        // While this process stood still, nobody could get on: then it is asked late, and that counts as a moment.
        stillMillis += askedMillis < 0 ? 0 : Math.min(nowMillis - askedMillis, MOMENT_MILLIS);
        askedMillis = nowMillis;
        if (isExcused) {
            stillMillis = 0;
            movedBytes = 0;
        }
        return stillMillis > PATIENCE_MILLIS;
    }
}
