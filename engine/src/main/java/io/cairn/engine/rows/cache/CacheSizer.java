package io.cairn.engine.rows.cache;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the row cache within what the other users of the {@link MemoryPool} leave, and allocates its memory in advance.
 *
 * <p><i>Thread-safe.</i>
 */
final class CacheSizer {
    private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** The divisors of the pool size that give the least size, the tolerated excess and the growth per period. */
    private static final int MIN_SHARE = 8;

    private static final int TOLERANCE_SHARE = 32;
    private static final int GROWTH_SHARE = 256;

    /** The smallest cache for which the memory that is allocated in advance is a small fraction. */
    private static final long PREALLOCATION_THRESHOLD_BYTES = 256L << 20;

    private final RowRing rows;
    private final boolean preallocates;
    private final CacheMemory memory;
    private final MemoryPool pool;
    private final MemoryPool.Lease counted;
    private final MemoryPool.Lease yielding;
    private final Thread thread = Threads.daemon("cache-memory", this::run);
    private volatile boolean isClosed;

    CacheSizer(RowRing rows, CacheMemory memory, long maxBytes, MemoryPool pool) {
        this.preallocates = maxBytes >= PREALLOCATION_THRESHOLD_BYTES;
        this.rows = rows;
        this.memory = memory;
        this.pool = pool;
        this.counted = pool.count(memory::bytes);
        memory.limitBytes(availableBytes());
        this.yielding = pool.yielding(this::shrink);
        if (preallocates) {
            rows.whenGrown(() -> LockSupport.unpark(thread));
        }
    }

    /** Starts the thread, if the cache needs one. */
    void start() {
        if (pool.isLimited() || preallocates) {
            thread.start();
        }
    }

    private void run() {
        long dueNanos = Stopwatch.nanos();
        while (!isClosed) {
            long nowNanos = Stopwatch.nanos();
            if (nowNanos - dueNanos >= 0) {
                dueNanos = nowNanos + PERIOD_NANOS;
                adjust();
            }
            if (preallocates) {
                memory.prepare();
            }
            LockSupport.parkNanos(this, dueNanos - nowNanos);
        }
    }

    /** Lets the cache take all that is free at once, because the store that it replaces has been closed. */
    synchronized void takeFreeMemory() {
        memory.limitBytes(availableBytes());
    }

    /** The work of one period. */
    synchronized void adjust() {
        if (pool.isLimited()) {
            memory.limitBytes(memory.limitBytes() + pool.bytes() / GROWTH_SHARE);
            shrink();
        }
    }

    private long availableBytes() {
        return pool.isLimited()
                ? Math.max(pool.bytes() / MIN_SHARE, memory.bytes() + pool.freeBytes())
                : Long.MAX_VALUE;
    }

    private synchronized void shrink() {
        long limit = Math.min(memory.limitBytes(), availableBytes());
        memory.limitBytes(limit);
        long before = memory.bytes();
        if (isClosed || before - limit <= pool.bytes() / TOLERANCE_SHARE) {
            return;
        }
        memory.releaseReady();
        while (memory.bytes() > limit && rows.releaseSegment()) {
            Thread.onSpinWait(); // each round takes the lock again, so that commits continue
        }
    }

    /** Stops the thread, and frees the rows. */
    synchronized void close() {
        isClosed = true;
        LockSupport.unpark(thread);
        yielding.close();
        memory.limitBytes(0);
        memory.releaseReady();
        rows.clear();
        counted.close();
    }
}
