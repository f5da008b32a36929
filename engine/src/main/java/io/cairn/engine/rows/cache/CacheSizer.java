package io.cairn.engine.rows.cache;

import io.cairn.engine.budget.Claim;
import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.budget.PoolMember;
import io.cairn.engine.budget.RecentCount;
import io.cairn.engine.budget.Share;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * The row cache as a member of the {@link MemoryPool}. Its thread has the pool divided periodically, and allocates the
 * cache's memory in advance.
 *
 * <p><i>Thread-safe.</i>
 */
final class CacheSizer implements PoolMember {
    private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** The divisor of the pool size that gives the minimum, and the room for growth that the cache claims. */
    private static final int MIN_PART = 8;

    /** The smallest cache for which the memory that is allocated in advance is a small fraction. */
    private static final long PREALLOCATION_THRESHOLD_BYTES = 256L << 20;

    private final RowRing rows;
    private final boolean preallocates;
    private final CacheMemory memory;
    private final MemoryPool pool;
    private final long maxBytes;
    private final LongSupplier savedReads;
    private final RecentCount recent = new RecentCount(0);
    private final Share share;
    private final Thread thread = Threads.daemon("cache-memory", this::run);
    private volatile boolean isClosed;
    private boolean hasShrunk; // guarded by the pool's lock

    CacheSizer(RowRing rows, CacheMemory memory, long maxBytes, MemoryPool pool, LongSupplier savedReads) {
        this.preallocates = maxBytes >= PREALLOCATION_THRESHOLD_BYTES;
        this.rows = rows;
        this.memory = memory;
        this.pool = pool;
        this.maxBytes = maxBytes;
        this.savedReads = savedReads;
        this.share = pool.join(Kind.ROW_CACHE, this);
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
                pool.divide();
            }
            if (preallocates) {
                memory.prepare();
            }
            LockSupport.parkNanos(this, dueNanos - nowNanos);
        }
    }

    @Override
    public long bytes() {
        return memory.bytes();
    }

    @Override
    public Claim claim() {
        long minBytes = pool.bytes() / MIN_PART;
        return new Claim(minBytes, Math.min(maxBytes, bytes() + minBytes), recent.update(savedReads.getAsLong()));
    }

    /** After it has shrunk, it grows again only by a large step. A wavering share would otherwise keep reallocating a chunk. */
    @Override
    public void resize(long bytes) {
        hasShrunk &= bytes < bytes() + memory.chunkBytes() + pool.negligibleBytes();
        long limit = Math.max(pool.bytes() / MIN_PART, hasShrunk ? Math.min(bytes, bytes()) : bytes);
        memory.limitBytes(limit);
        if (memory.bytes() > limit) {
            hasShrunk = true;
            memory.releaseReady();
        }
        while (memory.bytes() > limit && rows.releaseSegment()) {
            Thread.onSpinWait(); // each round takes the lock again, so that commits continue
        }
    }

    /** Stops the thread, and frees all memory of the cache. */
    void close() {
        isClosed = true;
        LockSupport.unpark(thread);
        share.close();
        memory.limitBytes(0);
        rows.close();
    }
}
