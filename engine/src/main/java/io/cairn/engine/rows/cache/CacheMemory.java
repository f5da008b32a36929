package io.cairn.engine.rows.cache;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Allocates the off-heap memory of all row caches in segments, which can move between caches. A cache that needs more
 * memory and has less than its share takes a segment from one that has more than its share. Index tables never move.
 *
 * <p>New memory must be zeroed, and on a virtual machine the first access to a page can take 25 microseconds. Caches
 * grow during commits, which block all writers, so the {@code cache-memory} thread allocates some memory in advance.
 *
 * <p>If direct memory runs out, the caches continue at their current size.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CacheMemory implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CacheMemory.class);
    static final int SEGMENT_BYTES = 256 << 10;

    /** The number of segments that every cache gets, regardless of the others. */
    static final int MIN_SEGMENTS = 4;

    /** The divisor of the cache size that gives the share reserved for indexes. */
    private static final int INDEX_SHARE = 8;

    /** The unit of preallocation: large enough for huge pages, and zeroed within a few milliseconds. */
    private static final int CHUNK_BYTES = 4 << 20;

    private static final int READY = 4;

    /** The smallest total cache size for which the preallocated memory is a small fraction. */
    private static final long PREALLOCATION_THRESHOLD_BYTES = 256L << 20;

    /** The size of a CPU cache line. An index bucket should not straddle two of them. */
    private static final int LINE_BYTES = 64;

    private final IntFunction<ByteBuffer> allocator;
    private final BlockingQueue<ByteBuffer> ready = new ArrayBlockingQueue<>(READY);
    private final Thread thread = new Thread(this::prepare, "cache-memory");
    private final int maxSegments;
    private volatile List<RowCache> caches = List.of();
    private final Deque<ByteBuffer> free = new ArrayDeque<>();
    private ByteBuffer chunk = ByteBuffer.allocate(0);
    private int left;
    private boolean isExhausted; // direct memory is exhausted

    /** Creates the allocator for caches with the given total size, including their indexes. */
    public CacheMemory(long bytes) {
        this(bytes, ByteBuffer::allocateDirect);
    }

    CacheMemory(long bytes, IntFunction<ByteBuffer> allocator) {
        this.allocator = allocator;
        maxSegments = segments(bytes);
        left = maxSegments;
        if (bytes >= PREALLOCATION_THRESHOLD_BYTES) {
            thread.setDaemon(true);
            thread.start();
        }
    }

    /** The number of segments for caches of the given total size, including their indexes. */
    static int segments(long bytes) {
        long indexBytes = Math.max(bytes / INDEX_SHARE, RowIndex.TABLE_BYTES);
        return (int) Math.min(1 << 20, Math.max(MIN_SEGMENTS, (bytes - indexBytes) / SEGMENT_BYTES));
    }

    /** The maximum number of segments that one cache can have. */
    int maxSegments() {
        return maxSegments + MIN_SEGMENTS;
    }

    /** Registers the caches between which segments may move. */
    public void shareAmong(Collection<RowCache> all) {
        caches = List.copyOf(all);
    }

    /**
     * Returns another segment for a cache that already has {@code has}, or null if the cache must evict one of its own.
     */
    @Nullable
    ByteBuffer segment(RowCache asking, int has) {
        ByteBuffer own = take(has < MIN_SEGMENTS);
        if (own != null || has >= asking.share()) {
            return own;
        }
        for (RowCache other : caches) {
            ByteBuffer given = other == asking ? null : other.releaseSpareSegment();
            if (given != null) {
                return given;
            }
        }
        return null;
    }

    private synchronized @Nullable ByteBuffer take(boolean isRequired) {
        ByteBuffer known = free.poll();
        if (known != null || left <= 0 && !isRequired) {
            return known;
        }
        ByteBuffer segment = next(isRequired);
        if (segment != null) {
            left--;
        }
        return segment;
    }

    /**
     * Allocates a zeroed index table, or returns null if direct memory is exhausted. Indexes have a separate allowance.
     */
    @Nullable
    synchronized ByteBuffer table(boolean isRequired) {
        return next(isRequired);
    }

    private @Nullable ByteBuffer next(boolean isRequired) {
        if (!chunk.hasRemaining()) {
            if (isExhausted && !isRequired) {
                return null;
            }
            try {
                chunk = chunk(isRequired);
            } catch (OutOfMemoryError e) {
                if (isRequired) {
                    throw e;
                }
                LOG.warn(
                        "cannot allocate direct memory; row caches stay smaller than configured bytes={} reason=\"{}\"",
                        (long) (maxSegments - left) * SEGMENT_BYTES,
                        e.getMessage());
                isExhausted = true;
                return null;
            }
        }
        ByteBuffer segment = chunk.slice(chunk.position(), SEGMENT_BYTES).order(ByteOrder.nativeOrder());
        chunk.position(chunk.position() + SEGMENT_BYTES);
        return segment;
    }

    private ByteBuffer chunk(boolean isRequired) {
        // Required segments are allocated one at a time, so that startup does not wait for a large allocation.
        int bytes = isRequired ? SEGMENT_BYTES : (int) Math.min(CHUNK_BYTES, Math.max(1L, left) * SEGMENT_BYTES);
        ByteBuffer made = bytes == CHUNK_BYTES ? ready.poll() : null;
        return made == null ? allocate(bytes) : made;
    }

    private ByteBuffer allocate(int bytes) {
        return allocator.apply(bytes + LINE_BYTES).alignedSlice(LINE_BYTES).slice(0, bytes);
    }

    /** Takes back segments that a cache no longer needs. */
    synchronized void recycle(List<ByteBuffer> segments) {
        free.addAll(segments);
    }

    private void prepare() {
        try {
            while (true) {
                ready.put(allocate(CHUNK_BYTES));
            }
        } catch (InterruptedException | OutOfMemoryError e) {
            // Either closed, or out of memory, which the next cache that needs memory detects and logs.
        }
    }

    /** Stops the thread. Memory that was handed out stays valid. */
    @Override
    public void close() {
        thread.interrupt();
    }
}
