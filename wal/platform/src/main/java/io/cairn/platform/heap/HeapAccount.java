package io.cairn.platform.heap;

/**
 * One consumer's reservation in the {@link HeapBudget}. The consumer counts its own usage and passes the new total.
 *
 * <p>A total that differs from the reservation by less than one step, which is at most 1/1024 of the heap, is always
 * granted and not recorded. It costs one volatile read, so small operations never touch the shared state. A total of
 * zero is always recorded.
 *
 * <p>The budget outlives an embedded server, so every account must be closed or return to zero.
 *
 * <p><i>Thread-safe.</i>
 */
public final class HeapAccount implements AutoCloseable {
    /** How long work that must proceed waits. A client that does not read its reply is disconnected within this time. */
    public static final long CLAIM_MILLIS = 12_000;

    final HeapLimit consumer;
    private final HeapBudget budget;
    private final long limitBytes;
    private final long stepBytes;

    // Written under the monitor of the budget.
    volatile long bytes;
    volatile boolean isWaiting;
    long wantedBytes;
    boolean isBlocked;
    boolean isClosed;

    HeapAccount(HeapBudget budget, HeapLimit consumer, long heapBytes) {
        this.budget = budget;
        this.consumer = consumer;
        this.limitBytes = consumer.bytes(heapBytes);
        this.stepBytes = HeapLimit.THREAD_BUFFER.bytes(heapBytes);
    }

    /** Returns the consumer's {@link HeapLimit}, which the account does not enforce. */
    public long limitBytes() {
        return limitBytes;
    }

    /** Returns the part of its limit that a consumer of stored objects can use beside the other stored objects. */
    public long storableBytes() {
        return Math.min(limitBytes, budget.storableBytes(this));
    }

    /** Returns the reservation. */
    public long bytes() {
        return bytes;
    }

    /** Releases memory, or records memory that is needed in any case, even if that overdraws the budget. */
    public void resize(long totalBytes) {
        if (isSignificant(totalBytes)) {
            budget.set(this, totalBytes);
        }
    }

    /** Changes the reservation if that is possible now, and returns whether it was. */
    public boolean tryResize(long totalBytes) {
        return !isSignificant(totalBytes) || budget.trySet(this, totalBytes);
    }

    /**
     * Waits at the front of the queue until the reservation can be changed, or the account is closed. There is a timeout
     * because the holders of the budget may be waiting for the caller's work.
     * Work that must proceed then calls {@link #resize}.
     *
     * @return false after the timeout, which is in real time, or if the thread is interrupted
     */
    public boolean awaitResize(long totalBytes, long timeoutMillis) {
        return !isSignificant(totalBytes) || budget.await(this, totalBytes, timeoutMillis);
    }

    /** Changes the reservation for work that must proceed. It waits for the others first, but not indefinitely. */
    public void claim(long totalBytes) {
        if (!awaitResize(totalBytes, CLAIM_MILLIS)) {
            resize(totalBytes);
        }
    }

    /**
     * Requests a change at the end of the queue, without blocking. If it returns false, the account keeps its position
     * in the queue, and the caller must repeat the request periodically or {@linkplain #withdraw withdraw} it.
     *
     * @param isBlocked whether the consumer releases nothing until the request is granted
     */
    public boolean requestResize(long totalBytes, boolean isBlocked) {
        return (!isWaiting && !isSignificant(totalBytes)) || budget.request(this, totalBytes, isBlocked);
    }

    /** Cancels the pending request, if there is one. */
    public void withdraw() {
        if (isWaiting) {
            budget.withdraw(this);
        }
    }

    /** Returns why a stored object was refused, for an error reply. */
    public String storedLimitText() {
        return "scripts, function libraries, search cursors and ACL users may take at most " + budget.maxStoredBytes()
                + " bytes of the heap together";
    }

    private boolean isSignificant(long totalBytes) {
        long reserved = bytes;
        return totalBytes == 0 ? reserved != 0 : Math.abs(totalBytes - reserved) >= stepBytes;
    }

    /** Releases the reservation and ends a wait. Later changes are not recorded. */
    @Override
    public void close() {
        budget.close(this);
    }
}
