package io.cairn.engine.replay;

import io.cairn.engine.rows.LargeRows;
import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;

/**
 * The heap reservation for the atomic unit that a {@link CommandApplier} or a slot import is working on. A small unit has none.
 *
 * <p>The unit has already succeeded on a primary, so it cannot be refused. It waits a limited time for the other
 * consumers, and then overdraws the budget.
 *
 * <p><i>Confined to the applier's thread.</i>
 */
public final class UnitHeap {
    /** The heap that is left to the buffers of the replication link. */
    private static final long LINK_BYTES = 6 << 20;

    /** The limit does not fall below that of a heap of this size. */
    private static final long MIN_HEAP_BYTES = 38 << 20;

    /**
     * The heap that a replica allows a unit for its commands and changes. A primary with the same heap accepts no more
     * by default. A larger unit would exhaust the heap, and would do so again at every start.
     */
    public static final long MAX_BYTES =
            HeapLimit.APPLIER.bytes(Math.max(MIN_HEAP_BYTES, HeapLimit.heapBytes() - LINK_BYTES));

    /** The wait of a thread that others depend on, possibly the very clients that hold the budget. */
    public static final long SHORT_WAIT_MILLIS = 1_000;

    private final HeapAccount account = HeapBudget.PROCESS.open(HeapLimit.APPLIER);
    private long reservedBytes;
    private boolean isOverdrawn;

    /** Returns whether a unit of this size needs a larger reservation. */
    public boolean lacks(long bytes) {
        return bytes > reservedBytes + LargeRows.THRESHOLD_BYTES;
    }

    public boolean isReserved() {
        return reservedBytes > 0;
    }

    /** Raises the reservation to the given size. */
    public void reserve(long bytes, long waitMillis) {
        if (bytes > reservedBytes) {
            reservedBytes = bytes;
            long totalBytes = Math.min(bytes, MAX_BYTES);
            if (isOverdrawn || !account.awaitResize(totalBytes, waitMillis)) {
                isOverdrawn = true;
                account.resize(totalBytes);
            }
        }
    }

    public void release() {
        reservedBytes = 0;
        isOverdrawn = false;
        account.resize(0);
    }
}
