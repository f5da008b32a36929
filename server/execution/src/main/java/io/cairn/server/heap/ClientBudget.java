package io.cairn.server.heap;

import io.cairn.engine.keyspace.batch.SharedHeap;
import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The part of the heap that all clients of one server together may use. They reserve it from the {@link HeapBudget} as
 * one consumer, so a request may also have to wait for scripts, search, the applier or another server in this JVM.
 *
 * <p>Large requests and replies reserve their memory before it is allocated, and wait until enough is free:
 *
 * <ul>
 *   <li>Reservations are granted in FIFO order. A single client can get the entire budget.
 *   <li>A client that extends its reservation, for the next large argument of a request, goes before clients that have
 *       none. If all holders wait for more, none would ever release any, so one is allowed to exceed the budget.
 *   <li>A stalled client cannot block others for long ({@link HeapShare#isStalled}).
 *   <li>Rows count while they are on the heap, because they hold the values of large requests.
 * </ul>
 *
 * <p>The changes of a batch stay on the heap until it ends. A batch holds locks that others wait for, so it only takes
 * memory that is free immediately ({@link SharedHeap}). Otherwise it releases its locks and waits for a reservation
 * like a reply.
 *
 * <p>All other memory is counted after allocation ({@link UnreservedUsage}): partial requests, pending requests, queued
 * commands, and unread replies and messages. Its limit is half of the budget, but at least 32 MB. Above half of that
 * limit, clients are throttled ({@link #isTight}) and small requests also need a reservation. Above the limit, the
 * largest client is evicted; an exempt client is evicted only if no other holds much. Unauthenticated clients have a
 * separate limit, one eighth as large, and cannot displace other clients.
 *
 * <p>Throttling reads requests in smaller parts, and delays publishers and transactions. With
 * {@code notify-keyspace-events}, it delays all writes.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ClientBudget implements SharedHeap, AutoCloseable {
    /** The heap usage of rows. */
    public interface Rows {
        /** Bytes of large values waiting to be flushed to disk. */
        default long unflushedLargeRowBytes() {
            return 0;
        }

        /** Bytes of rows that stay on the heap. */
        default long datasetExcessBytes() {
            return 0;
        }
    }

    private static final long MIN_HELD_BYTES = HeapLimit.CLIENT_BUFFERS.bytes();

    private static final int UNAUTHENTICATED_DIVISOR = 8;

    private long maxBytes;
    private final Rows rows;
    private final HeapBudget process;
    private final HeapAccount account;
    private final HeapAccount dataset;

    private final List<HeapShare> shares = new ArrayList<>(); // the non-empty shares
    private final Deque<HeapShare> waiting = new ArrayDeque<>();
    private long takenBytes;
    private long changedBytes; // held by open batches
    private final UnreservedUsage clients = new UnreservedUsage();
    private final UnreservedUsage unauthenticated = new UnreservedUsage();
    private volatile boolean tight;

    /** Creates an unused budget of the given size. */
    public ClientBudget(HeapBudget process, long maxBytes, Rows rows) {
        this.process = process;
        this.account = process.open(HeapLimit.CLIENTS);
        this.dataset = process.open(HeapLimit.DATASET);
        this.rows = rows;
        resize(maxBytes);
    }

    /** Changes the size. Existing reservations are kept even if they exceed it. */
    public final synchronized void resize(long bytes) {
        maxBytes = bytes;
        long maxHeldBytes = Math.max(bytes / 2, MIN_HELD_BYTES);
        clients.resize(maxHeldBytes);
        unauthenticated.resize(maxHeldBytes / UNAUTHENTICATED_DIVISOR);
        tight = clients.isTight();
        grant();
    }

    /** The size of the budget, which is also the maximum for one client. */
    public synchronized long maxBytes() {
        return maxBytes;
    }

    /**
     * Whether the queued commands of one transaction are too large. They keep their reservations, which a client that is
     * alone could otherwise extend without limit.
     */
    public boolean isTooMuchQueued(long bytes) {
        return bytes > MIN_HELD_BYTES && bytes > maxBytes();
    }

    /** Bytes reserved by clients. */
    public synchronized long takenBytes() {
        return takenBytes;
    }

    synchronized long takenBytes(HeapShare share) {
        return share.bytes;
    }

    /** Bytes that clients hold without a reservation. */
    public synchronized long heldBytes() {
        return clients.bytes() + unauthenticated.bytes();
    }

    /** Whether unreserved usage is so high that anything adding to it should be throttled. */
    public boolean isTight() {
        return tight;
    }

    /** Whether a client holds enough memory to affect others. */
    synchronized boolean isHeldBy(HeapShare share) {
        return clients.isMuch(share);
    }

    /** Adjusts a client's usage, and evicts the largest clients if the total exceeds the limit. */
    synchronized void hold(HeapShare share, long more) {
        if (share.dismissed) {
            return;
        }
        holdingsOf(share).remove(share);
        share.heldBytes += more;
        share.countsAsUnauthenticated = share.isUnauthenticated();
        UnreservedUsage holdings = holdingsOf(share);
        holdings.add(share);
        if (more > 0) {
            holdings.dismissLargest();
        }
        tight = clients.isTight();
        account.resize(usageWith(0));
    }

    private UnreservedUsage holdingsOf(HeapShare share) {
        return share.countsAsUnauthenticated ? unauthenticated : clients;
    }

    /** Number of clients waiting for a reservation. */
    public synchronized int waiting() {
        return waiting.size();
    }

    /** Whether a client or another consumer of the heap is waiting. */
    public boolean isContended() {
        return process.hasWaiters() || waiting() > 0;
    }

    /**
     * Extends a reservation.
     *
     * @param later runs on an arbitrary thread if the bytes are granted later; it must only dispatch a task
     * @return whether the bytes were granted immediately
     */
    synchronized boolean take(HeapShare share, long bytes, Runnable later) {
        HeapShare first = waiting.peek();
        boolean isNext = first == null || (share.bytes > 0 && first.bytes == 0);
        if (isNext && reserve(share, bytes)) {
            add(share, bytes);
            return true;
        }
        share.wantedBytes = bytes;
        share.whenGranted = later;
        if (share.bytes > 0) {
            waiting.addFirst(share);
        } else {
            waiting.addLast(share);
        }
        grant(); // this may have been the last holder that could release memory
        return false;
    }

    /** Shrinks a reservation to the given size. */
    synchronized void keep(HeapShare share, long bytes) {
        if (share.bytes > bytes) {
            takenBytes -= share.bytes - bytes;
            resize(share, bytes);
            if (bytes == 0) {
                shares.remove(share);
            }
            grant();
        }
    }

    /** Cancels a client's pending reservation and returns whether there was one. */
    synchronized boolean withdraw(HeapShare share) {
        boolean waited = waiting.remove(share);
        share.wantedBytes = 0;
        grant();
        return waited;
    }

    /**
     * Grants the pending reservations that fit. Must be called periodically, because rows leave the heap without
     * notice.
     */
    public synchronized void grant() {

        dataset.resize(rows.datasetExcessBytes());
        account.resize(usageWith(0));
        for (HeapShare next = waiting.peek(); next != null && reserve(next, next.wantedBytes); next = waiting.peek()) {
            waiting.remove();
            add(next, next.wantedBytes);
            next.wantedBytes = 0;
            next.whenGranted.run();
        }
        if (waiting.isEmpty()) {
            account.withdraw();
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
        UnreservedUsage holdings = holdingsOf(share);
        holdings.remove(share);
        share.bytes = bytes;
        if (!share.dismissed) {
            holdings.add(share);
        }
        tight = clients.isTight();
    }

    /** Takes the bytes from the budget of the process if they fit into this one. */
    private boolean reserve(HeapShare share, long bytes) {
        if (!fits(share, bytes)) {
            account.withdraw();
            return false;
        }
        return account.requestResize(usageWith(bytes), areOthersWaiting(share));
    }

    /**
     * Reservations can exceed the budget by far, because they are made ahead of need. Their actual use is at most the
     * budget and the arguments of one request, to which all of it can be granted.
     */
    private long usageWith(long moreBytes) {
        return Math.min(maxBytes + maxBytes / 2, takenBytes + changedBytes + heldBytes() + moreBytes);
    }

    private boolean areOthersWaiting(HeapShare share) {
        return changedBytes == 0 && shares.stream().allMatch(each -> each == share || each.wantedBytes > 0);
    }

    private boolean fits(HeapShare share, long bytes) {
        boolean isAlone = takenBytes + changedBytes == 0;
        return Math.min(bytes, maxBytes) <= freeBytes() + (isAlone ? heldBytes() : -rows.datasetExcessBytes())
                || (share.bytes > 0 && areOthersWaiting(share));
    }

    private long freeBytes() {
        return maxBytes - takenBytes - changedBytes - heldBytes() - rows.unflushedLargeRowBytes();
    }

    // ---- batches

    @Override
    public synchronized boolean take(long bytes, boolean anyway) {
        boolean isThere = anyway
                || (waiting.isEmpty()
                        && bytes <= freeBytes() - rows.datasetExcessBytes()
                        && account.tryResize(usageWith(bytes)));
        changedBytes += isThere ? bytes : 0;
        account.resize(usageWith(0));
        return isThere;
    }

    @Override
    public synchronized void releaseBytes(long bytes) {
        changedBytes -= bytes;
        grant();
    }

    /** Returns everything to the budget of the process. */
    @Override
    public void close() {
        account.close();
        dataset.close();
    }
}
