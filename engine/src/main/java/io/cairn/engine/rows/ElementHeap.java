package io.cairn.engine.rows;

import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap reservation of a task that passes elements on one at a time, outside a command: a save, an export, a full resync
 * or a load. An element is on the heap twice, as it was read and as it is passed on. A small one needs no reservation.
 *
 * <p>The task cannot be refused, so it overdraws the budget after a bounded wait for other consumers, which may be waiting for
 * it. It never overdraws beside a task of its own kind, because there can be any number of them. It fails instead if none of
 * them releases an element for a minute, because a holder may have a receiver that does not read, or be waiting for this task.
 *
 * <p><i>Confined to the task's thread.</i>
 */
public final class ElementHeap implements AutoCloseable {
    private static final int COPIES = 2;

    /** The length of the largest element that a server with this heap can load. */
    public static final long MAX_BYTES = HeapLimit.ELEMENT.bytes() / COPIES;

    private static final Object OVERDRAFT = new Object(); // held by the task that decides on one

    private static final int IDLE_WAITS_MAX = 5;
    private static final AtomicLong RELEASES = new AtomicLong();

    private final HeapBudget budget;
    private final HeapAccount account;
    private final long patienceMillis;
    private boolean isReserved;

    /** Creates an empty reservation in the budget of this process. */
    public ElementHeap() {
        this(HeapBudget.PROCESS, HeapAccount.CLAIM_MILLIS);
    }

    ElementHeap(HeapBudget budget, long patienceMillis) {
        this.budget = budget;
        this.account = budget.open(HeapLimit.ELEMENT);
        this.patienceMillis = patienceMillis;
    }

    /**
     * Waits until the reservation covers an element of this length.
     *
     * @throws StorageException if another task does not release the heap
     */
    public void cover(long bytes) {
        long wanted = COPIES * bytes;
        if (bytes <= LargeRows.THRESHOLD_BYTES || wanted <= account.bytes()) {
            return;
        }
        isReserved = true;
        long releases = RELEASES.get();
        int idleWaits = 0;
        while (!account.awaitResize(wanted, patienceMillis)) {
            synchronized (OVERDRAFT) {
                if (budget.reservedBytes(HeapLimit.ELEMENT) == account.bytes()
                        || Thread.currentThread().isInterrupted()) {
                    account.resize(wanted);
                    return;
                }
            }
            long seen = releases;
            releases = RELEASES.get();
            idleWaits = releases == seen ? idleWaits + 1 : 0;
            if (idleWaits == IDLE_WAITS_MAX) {
                throw new StorageException("OOM another transfer holds the heap that an element of " + bytes
                        + " bytes needs; try again, or increase memory-budget");
            }
        }
    }

    /** Signals that the task no longer refers to the element. */
    public void release() {
        if (isReserved) {
            isReserved = false;
            if (account.bytes() > 0) {
                RELEASES.incrementAndGet();
            }
            account.resize(0);
        }
    }

    @Override
    public void close() {
        release();
    }
}
