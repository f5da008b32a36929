package io.cairn.engine.rows.cache;

import io.cairn.engine.budget.NativeMemory;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Allocates the off-heap memory of the row cache in chunks, and hands it out in segments. A chunk whose segments have
 * all been released is freed at once, even if lock-free readers still refer to it. Index tables
 * are freed only by {@link #close}, so they have chunks of their own.
 *
 * <p>If the system refuses memory, the cache continues at its current size.
 *
 * <p><i>Thread-safe.</i>
 */
final class CacheMemory {
    private static final Logger LOG = LoggerFactory.getLogger(CacheMemory.class);

    static final int SEGMENT_BYTES = 256 << 10;

    /** The number of segments that the log always gets. */
    static final int MIN_SEGMENTS = 4;

    /** The divisor of the cache size that gives the share reserved for the index. */
    private static final int INDEX_SHARE = 8;

    /** Large enough for huge pages, and for malloc to return a freed chunk to the system. */
    private static final int CHUNK_BYTES = 4 << 20;

    /** A cache that is smaller than this many chunks allocates single segments. */
    private static final int MIN_CHUNKS = 16;

    private static final int READY = 4;

    /** One allocation, and those of its segments that are not in use. */
    private static final class Chunk {
        final Deque<ByteBuffer> free = new ArrayDeque<>();
        final NativeMemory memory;
        final int segments;

        Chunk(NativeMemory memory, int bytes) {
            this.memory = memory;
            this.segments = bytes / SEGMENT_BYTES;
            for (int at = 0; at < bytes; at += SEGMENT_BYTES) {
                free.add(memory.slice(at, SEGMENT_BYTES));
            }
        }
    }

    private final IntFunction<NativeMemory> allocator;
    private final int maxSegments;
    private final int chunkBytes;

    private final Deque<Chunk> ready = new ArrayDeque<>();
    private final Set<Chunk> partlyFree = new LinkedHashSet<>();
    private final IdentityHashMap<ByteBuffer, Chunk> inUse = new IdentityHashMap<>();
    private final Deque<Chunk> tables = new ArrayDeque<>();
    private boolean isExhausted; // the system has refused memory
    private boolean isClosed;
    private volatile long bytes;
    private volatile long limitBytes = Long.MAX_VALUE;

    /** Creates the allocator for a cache with the given maximum size, including its index. */
    CacheMemory(long maxBytes) {
        this(maxBytes, NativeMemory::new);
    }

    CacheMemory(long maxBytes, IntFunction<NativeMemory> allocator) {
        this.allocator = allocator;
        long indexBytes = Math.max(maxBytes / INDEX_SHARE, RowIndex.TABLE_BYTES);
        maxSegments = (int) Math.min(1 << 28, Math.max(MIN_SEGMENTS, (maxBytes - indexBytes) / SEGMENT_BYTES));
        chunkBytes = maxBytes >= MIN_CHUNKS * CHUNK_BYTES ? CHUNK_BYTES : SEGMENT_BYTES;
    }

    /** The maximum number of segments of the log. */
    int maxSegments() {
        return maxSegments;
    }

    /** The unit in which memory is allocated and freed. */
    int chunkBytes() {
        return chunkBytes;
    }

    /** The memory that is allocated. */
    long bytes() {
        return bytes;
    }

    /** The size beyond which the log gets no more memory. */
    long limitBytes() {
        return limitBytes;
    }

    void limitBytes(long limit) {
        limitBytes = limit;
    }

    /** Whether {@link #segment} would succeed, unless the system refuses memory. */
    synchronized boolean hasSegment() {
        return inUse.size() < MIN_SEGMENTS
                || (inUse.size() < maxSegments && (!partlyFree.isEmpty() || !ready.isEmpty() || mayGrow()));
    }

    private boolean mayGrow() {
        return !isClosed && !isExhausted && bytes + chunkBytes <= limitBytes;
    }

    /** Returns a segment for the log, or null if the cache must recycle one of its own. */
    synchronized @Nullable ByteBuffer segment() {
        if (!hasSegment()) {
            return null;
        }
        Chunk chunk = partlyFree.isEmpty()
                ? chunk(inUse.size() < MIN_SEGMENTS)
                : partlyFree.iterator().next();
        return chunk == null ? null : take(chunk);
    }

    /**
     * Exchanges an empty segment for a free one of another chunk, if there is one. Without that, a shrinking log would
     * keep its hot rows in a few segments of every chunk, and could free none before it had evicted all other rows.
     */
    synchronized ByteBuffer exchange(ByteBuffer segment) {
        Chunk own = inUse.get(segment);
        Chunk other =
                partlyFree.stream().filter(chunk -> chunk != own).findFirst().orElse(null);
        if (other == null) {
            return segment;
        }
        release(segment);
        return take(other);
    }

    private ByteBuffer take(Chunk chunk) {
        ByteBuffer segment = chunk.free.remove();
        inUse.put(segment, chunk);
        if (chunk.free.isEmpty()) {
            partlyFree.remove(chunk);
        } else {
            partlyFree.add(chunk);
        }
        return segment;
    }

    /** Takes back a segment of the log. */
    synchronized void release(ByteBuffer segment) {
        Chunk chunk = Objects.requireNonNull(inUse.remove(segment));
        chunk.free.add(segment);
        if (chunk.free.size() < chunk.segments) {
            partlyFree.add(chunk);
        } else {
            partlyFree.remove(chunk);
            free(chunk);
        }
    }

    private synchronized void free(Chunk chunk) {
        chunk.memory.close();
        bytes -= (long) chunk.segments * SEGMENT_BYTES;
    }

    /** Returns a zeroed index table, or null if the system refuses memory. The index may exceed the limit. */
    synchronized @Nullable ByteBuffer table() {
        if (tables.isEmpty() || tables.getLast().free.isEmpty()) {
            Chunk next = chunk(tables.isEmpty());
            if (next == null) {
                return null;
            }
            tables.add(next);
        }
        return tables.getLast().free.remove();
    }

    /** Required memory is allocated one segment at a time, so that startup does not wait for a large allocation. */
    private synchronized @Nullable Chunk chunk(boolean isRequired) {
        if (!ready.isEmpty()) {
            return ready.remove();
        }
        Chunk chunk = isRequired ? allocate(SEGMENT_BYTES) : isExhausted ? null : allocateIfPossible();
        bytes += chunk == null ? 0 : (long) chunk.segments * SEGMENT_BYTES;
        return chunk;
    }

    private @Nullable Chunk allocateIfPossible() {
        try {
            return allocate(chunkBytes);
        } catch (OutOfMemoryError e) {
            LOG.warn(
                    "cannot allocate native memory; the row cache stays smaller than configured bytes={} reason=\"{}\"",
                    bytes,
                    e.getMessage());
            synchronized (this) {
                isExhausted = true;
            }
            return null;
        }
    }

    private Chunk allocate(int size) {
        return new Chunk(allocator.apply(size), size);
    }

    /**
     * Allocates some memory in advance. New memory must be zeroed, and on a virtual machine the first access to a page
     * can take 25 microseconds. The cache grows during commits, which block all writers.
     */
    void prepare() {
        while (wantsReady()) {
            Chunk chunk = allocateIfPossible();
            if (chunk != null) {
                synchronized (this) {
                    ready.add(chunk);
                    bytes += chunkBytes;
                    if (isClosed) { // during the allocation
                        releaseReady();
                    }
                }
            }
        }
    }

    private synchronized boolean wantsReady() {
        return ready.size() < READY && inUse.size() < maxSegments && mayGrow();
    }

    /** Releases the memory that was allocated in advance. */
    synchronized void releaseReady() {
        ready.forEach(this::free);
        ready.clear();
    }

    /** Frees the index tables and the memory that was allocated in advance. The log must have released its segments. */
    synchronized void close() {
        isClosed = true;
        releaseReady();
        tables.forEach(this::free);
        tables.clear();
    }

    /** Whether the index tables may have been freed. */
    synchronized boolean isClosed() {
        return isClosed;
    }
}
