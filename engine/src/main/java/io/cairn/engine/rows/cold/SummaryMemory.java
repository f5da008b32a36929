package io.cairn.engine.rows.cold;

import io.cairn.engine.budget.MemoryPool;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The part of the {@link MemoryPool} that a {@link KeySummary} holds off the heap.
 *
 * <p>Only one thread at a time reserves memory.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SummaryMemory implements AutoCloseable {
    /** The divisor of the pool size that gives a negligible size. */
    private static final int NEGLIGIBLE_SHARE = 32;

    private final MemoryPool pool;
    private final LongSupplier heldBytes;
    private final LongSupplier yieldingBytes;
    private final MemoryPool.Lease counted;
    private final AtomicLong garbageBytes = new AtomicLong();
    private volatile long reservedBytes; // what the summary will hold once an allocation in progress has ended

    /** @param yieldingBytes returns the memory that others hold, and would yield to this summary */
    public SummaryMemory(MemoryPool pool, LongSupplier heldBytes, LongSupplier yieldingBytes) {
        this.pool = pool;
        this.heldBytes = heldBytes;
        this.yieldingBytes = yieldingBytes;
        this.counted = pool.count(() -> Math.max(reservedBytes, heldBytes.getAsLong()));
    }

    /** The memory that is free or would be yielded. It is negative if the pool needs some of the summary's. */
    public long roomBytes() {
        return pool.isLimited() ? pool.freeBytes() + yieldingBytes.getAsLong() : Long.MAX_VALUE;
    }

    /** The size up to which an excess is tolerated, because freeing memory pauses the process. */
    public long negligibleBytes() {
        return pool.bytes() / NEGLIGIBLE_SHARE;
    }

    /** Makes the others yield memory for an allocation. It stays reserved until {@link #settle}. */
    public void reserve(long moreBytes) {
        reservedBytes = heldBytes.getAsLong() + moreBytes;
        pool.makeRoom();
    }

    /** Records that the summary no longer refers to some of its memory. */
    public void discarded(long bytes) {
        garbageBytes.addAndGet(bytes);
    }

    /** Frees the discarded memory. Only a garbage collection can do that, because lock-free readers may refer to it. */
    public void collect() {
        if (garbageBytes.get() > negligibleBytes()) {
            garbageBytes.set(0);
            System.gc();
        }
    }

    /** Ends the reservation, and {@linkplain #collect frees} the discarded memory. */
    public void settle() {
        reservedBytes = 0;
        collect();
    }

    @Override
    public void close() {
        counted.close();
    }
}
