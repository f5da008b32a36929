package io.cairn.engine.rows.cache;

import io.cairn.engine.budget.MemoryPool;
import java.util.Arrays;
import java.util.Map;

/**
 * The off-heap row cache. It consists of a {@link RowCache} for each kind of rows, the {@link CollectionCache},
 * the {@link RowRing} that holds the records of all kinds, and the {@link CacheSizer} that fits the ring into the
 * memory pool.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CachedRows implements AutoCloseable {
    private static final RowCache.Kind[] KINDS = RowCache.Kind.values();

    /** The rest is for the index, and for outdated records that have yet to be swept. */
    private static final double NEARLY_FULL_SHARE = 0.55;

    private final long maxBytes;
    private final CacheMemory memory;
    private final RowRing ring;
    private final CacheSizer sizer;
    private final ValueAdmission values = new ValueAdmission();
    private final RowCache[] caches = new RowCache[KINDS.length];
    private final CollectionCache collections;

    /** Creates a cache that grows to {@code maxBytes}, as far as the pool has room. */
    public static CachedRows open(long maxBytes, MemoryPool pool) {
        CachedRows created = new CachedRows(maxBytes, new CacheMemory(maxBytes), pool);
        created.sizer.start();
        return created;
    }

    CachedRows(long maxBytes, CacheMemory memory, MemoryPool pool) {
        this.maxBytes = maxBytes;
        this.memory = memory;
        this.ring = new RowRing(memory, CollectionCache.KIND + 1);
        this.collections = new CollectionCache(ring);
        for (RowCache.Kind kind : KINDS) {
            caches[kind.ordinal()] = new RowCache(kind, ring, values, collections::find);
        }
        this.sizer = new CacheSizer(ring, memory, maxBytes, pool, this::savedReads);
    }

    private long savedReads() {
        return collections.savedReads()
                + Arrays.stream(caches).mapToLong(RowCache::savedReads).sum();
    }

    /** The cache of one kind of rows. */
    public RowCache of(RowCache.Kind kind) {
        return caches[kind.ordinal()];
    }

    /** The cache of whole collections. */
    public CollectionCache collections() {
        return collections;
    }

    /** The size to which the cache can currently grow. */
    public long capacityBytes() {
        return Math.min(maxBytes, memory.limitBytes());
    }

    /** Whether live rows take so much of the capacity that further ones soon evict them. */
    public boolean isNearlyFull() {
        return ring.liveBytes() > capacityBytes() * NEARLY_FULL_SHARE;
    }

    /** Records whether all rows of the store fit into the cache, which then takes every value that is written. */
    public void storeFits(boolean fits) {
        values.update(capacityBytes(), fits);
        collections.admit(!fits || !isNearlyFull());
    }

    /** Returns what {@link #storeFits(boolean)} has last recorded. */
    public boolean storeFits() {
        return values.storeFits();
    }

    /** The approximate number of rows. */
    public long rowCount() {
        return ring.index.used();
    }

    /** The rows that were read since the last sweep. It takes no lock, so it misses some of those that change. */
    public HotRows hotRows() {
        HotRows hot = new HotRows(rowCount());
        ring.index.forEachReferenced(position -> ring.log().identify(position, (kind, hash) -> {
            if (kind != CollectionCache.KIND) {
                hot.add(KINDS[kind], hash);
            }
        }));
        return hot;
    }

    /**
     * Keeps all rows in the cache, and others out of it, until the result is closed.
     *
     * @param maxIndexBytes the heap for an index of the element rows, without which each collection needs a scan
     */
    public HeldRows hold(long maxIndexBytes) {
        return new HeldRows(ring, maxIndexBytes);
    }

    /** Adds the statistics of all kinds, each of which can take the whole capacity. */
    public void stats(Map<String, Long> stats) {
        for (RowCache cache : caches) {
            cache.stats(stats, capacityBytes());
        }
        collections.stats(stats, capacityBytes());
    }

    /** Leaves the pool, and frees all memory. The cache can still be called, but it finds no rows and takes none. */
    @Override
    public void close() {
        sizer.close();
    }
}
