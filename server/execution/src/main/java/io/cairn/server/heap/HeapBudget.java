package io.cairn.server.heap;

import io.cairn.engine.keyspace.SharedHeap;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The part of the heap that clients may take together.
 *
 * <p>Large requests and large replies take theirs before the bytes are there, and wait until there is enough:
 *
 * <ul>
 *   <li>Clients are let in in the order in which they asked. One alone gets all that there is.
 *   <li>Who has a share and needs more, for the next large argument of a request, comes before those who have none. If all
 *       who have one need more, none of them would ever give any back: then one goes on beyond the bound.
 *   <li>Nobody keeps others waiting for long who does not get on ({@link HeapShare#isStuck}).
 *   <li>Rows count as long as they are in the heap, since that is where large requests leave their values.
 * </ul>
 *
 * <p>What batches change is in the heap until they end. They hold keys that others wait for, so they take what is there at once ({@link SharedHeap}), and
 * what is not they ask for like a reply, when they have given up what they held.
 *
 * <p>Everything else is counted when it is there ({@link Holdings}): parts of requests, requests that wait to be run, queued commands, replies
 * and messages that their client has not read. It may take half of the budget, but at least 32 MB. Beyond half of that it is slowed down
 * ({@link #isTight}), and small requests, too, ask before they go on; beyond all of it the client that holds the most has to go, one that is exempt
 * only if no other holds much. Strangers, who have not logged in, have an eighth of that for themselves, and are in nobody's way.
 *
 * <p><i>Thread-safe.</i>
 */
public final class HeapBudget implements SharedHeap {
    /** What rows take of the heap. */
    public interface Rows {
        /** Bytes of large values that wait to be written to disk. */
        default long passingBytes() {
            return 0;
        }

        /** Bytes of rows that stay in the heap. */
        default long stayingBytes() {
            return 0;
        }
    }

    private static final long LEAST_HELD_BYTES =
            Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 8);

    private static final int STRANGERS_PART = 8;

    private long mostBytes;
    private final Rows rows;
    private final List<HeapShare> shares = new ArrayList<>(); // that are not empty
    private final Deque<HeapShare> waiting = new ArrayDeque<>();
    private long takenBytes;
    private long changedBytes; // by batches, which have not ended
    private final Holdings clients = new Holdings();
    private final Holdings strangers = new Holdings();
    private volatile boolean tight;

    /** An empty room of so many bytes. */
    public HeapBudget(long mostBytes, Rows rows) {
        this.rows = rows;
        resize(mostBytes);
    }

    /** Changes its size; who has more of it already keeps that. */
    public final synchronized void resize(long bytes) {
        mostBytes = bytes;
        long mostHeldBytes = Math.max(bytes / 2, LEAST_HELD_BYTES);
        clients.resize(mostHeldBytes);
        strangers.resize(mostHeldBytes / STRANGERS_PART);
        tight = clients.isTight();
        letIn();
    }

    /** Bytes that one client gets at the most. */
    public synchronized long mostBytes() {
        return mostBytes;
    }

    /** Bytes that clients have. */
    public synchronized long takenBytes() {
        return takenBytes;
    }

    synchronized long takenBytes(HeapShare share) {
        return share.bytes;
    }

    /** Bytes that clients hold without having asked. */
    public synchronized long heldBytes() {
        return clients.bytes() + strangers.bytes();
    }

    /** Whether clients hold so much that whatever adds to it should be slowed down. */
    public boolean isTight() {
        return tight;
    }

    /** Whether a client holds enough for others to mind. */
    synchronized boolean isHeldBy(HeapShare share) {
        return clients.isMuch(share);
    }

    /** Changes what a client holds; dismisses those who hold the most if it is too much for all. */
    synchronized void hold(HeapShare share, long more) {
        if (share.dismissed) {
            return;
        }
        holdingsOf(share).remove(share);
        share.heldBytes += more;
        share.isAmongStrangers = share.isStranger();
        Holdings holdings = holdingsOf(share);
        holdings.add(share);
        if (more > 0) {
            holdings.dismissLargest();
        }
        tight = clients.isTight();
    }

    private Holdings holdingsOf(HeapShare share) {
        return share.isAmongStrangers ? strangers : clients;
    }

    /** Clients that wait. */
    public synchronized int waiting() {
        return waiting.size();
    }

    /**
     * Adds to a share.
     *
     * @param later is run, on whatever thread, when the bytes are there if they are not now; it must only pass that on
     * @return whether they are there now
     */
    synchronized boolean take(HeapShare share, long bytes, Runnable later) {
        HeapShare first = waiting.peek();
        boolean isNext = first == null || share.bytes > 0 && first.bytes == 0;
        if (isNext && hasRoomFor(share, bytes)) {
            add(share, bytes);
            return true;
        }
        share.wantedBytes = bytes;
        share.whenLetIn = later;
        if (share.bytes > 0) {
            waiting.addFirst(share);
        } else {
            waiting.addLast(share);
        }
        letIn(); // this may have been the last one that could have given something back
        return false;
    }

    /** Takes back all but so many bytes of a share. */
    synchronized void keep(HeapShare share, long bytes) {
        if (share.bytes > bytes) {
            takenBytes -= share.bytes - bytes;
            resize(share, bytes);
            if (bytes == 0) {
                shares.remove(share);
            }
            letIn();
        }
    }

    /** Has a client wait no more; returns whether it did. */
    synchronized boolean withdraw(HeapShare share) {
        boolean waited = waiting.remove(share);
        share.wantedBytes = 0;
        letIn();
        return waited;
    }

    /** Lets in those for whom there is room; to be called now and then, since rows leave the heap without a word. */
    public synchronized void letIn() {
        for (HeapShare next = waiting.peek();
                next != null && hasRoomFor(next, next.wantedBytes);
                next = waiting.peek()) {
            waiting.remove();
            add(next, next.wantedBytes);
            next.wantedBytes = 0;
            next.whenLetIn.run();
        }
    }

    private void add(HeapShare share, long bytes) {
        if (share.bytes == 0) {
            shares.add(share);
        }
        resize(share, share.bytes + bytes);
        takenBytes += bytes;
    }

    private void resize(HeapShare share, long bytes) {
        Holdings holdings = holdingsOf(share);
        holdings.remove(share);
        share.bytes = bytes;
        if (!share.dismissed) {
            holdings.add(share);
        }
        tight = clients.isTight();
    }

    private boolean hasRoomFor(HeapShare share, long bytes) {
        boolean isAlone = takenBytes + changedBytes == 0;
        return Math.min(bytes, mostBytes) <= freeBytes() + (isAlone ? heldBytes() : -rows.stayingBytes())
                || share.bytes > 0
                        && changedBytes == 0
                        && shares.stream().allMatch(each -> each == share || each.wantedBytes > 0);
    }

    private long freeBytes() {
        return mostBytes - takenBytes - changedBytes - heldBytes() - rows.passingBytes();
    }

    // ---- batches

    @Override
    public synchronized boolean take(long bytes, boolean anyway) {
        boolean isThere = anyway || waiting.isEmpty() && bytes <= freeBytes() - rows.stayingBytes();
        changedBytes += isThere ? bytes : 0;
        return isThere;
    }

    @Override
    public synchronized void giveBack(long bytes) {
        changedBytes -= bytes;
        letIn();
    }
}
