package io.cairn.engine.rows.cold;

import io.cairn.engine.budget.Claim;
import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.budget.PoolMember;
import io.cairn.engine.budget.RecentCount;
import io.cairn.engine.budget.Share;
import io.cairn.engine.rows.rocks.LentResources;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.rows.rocks.TableSizes;
import io.cairn.platform.Switch;
import java.util.List;
import java.util.Map;

/**
 * The block caches of the point reader and of RocksDB, which still reads elements, scans and the declined keys. They are one
 * member of the {@link MemoryPool}, because {@code rocksdb-block-cache-bytes} limits their sum. Their share is divided
 * between them in the same way as the pool.
 *
 * <p>Without a point reader, RocksDB's cache has a fixed capacity, and the pool only counts it.
 *
 * <p><i>Thread-safe.</i> Only one thread at a time may {@link #review} it.
 */
final class BlockCaches implements PoolMember {
    /** RocksDB keeps at least this part of the capacity, because a prefetch is useless without room for its blocks. */
    private static final int MIN_ROCKS_PART = 16;

    /** The least room for growth that a cache in use claims. The reader's cache grows by whole chunks. */
    private static final long MIN_GROWTH_BYTES = 4L * BlockRing.CHUNK_BYTES;

    /**
     * The result of a review.
     *
     * @param capacityBytes the limit on the sum of both caches
     * @param pinnedBytes what RocksDB's cache cannot evict, and has in addition to its share
     */
    private record Needs(
            long capacityBytes,
            long pinnedBytes,
            long readerPartitionBytes,
            long rocksPartitionBytes,
            double readerLookups,
            double rocksLookups) {}

    private final RocksDatabase database;
    private final RocksOptions options;
    private final LentResources rocks;
    private final BlockCache reader;
    private final PointCounts counts;
    private final RecentCount readerLookups;
    private final RecentCount rocksLookups;
    private final RecentCount hits;
    private final Share share;
    private volatile Needs needs;
    private volatile long readerBytes;

    BlockCaches(RocksDatabase database, LentResources rocks, BlockCache reader, PointCounts counts) {
        this.database = database;
        this.options = database.tuning().options();
        this.rocks = rocks;
        this.reader = reader;
        this.counts = counts;
        this.readerLookups = new RecentCount(counts.answered());
        this.rocksLookups = new RecentCount(database.lookups());
        this.hits = new RecentCount(rocks.cacheHits());
        this.needs = needs(0, 0);
        rocks.lendCache(true);
        this.share = options.pool().join(Kind.BLOCK_CACHE, this);
    }

    /** Updates the claims, given the sizes of the filters and indexes of the reader's files and of all files. */
    void review(long readerPartitionBytes, long allPartitionBytes) {
        needs = needs(readerPartitionBytes, Math.max(readerPartitionBytes, allPartitionBytes));
        options.pool().divide();
    }

    private Needs needs(long readerPartitionBytes, long allPartitionBytes) {
        long neededBytes = Math.min(options.maxBlockCacheBytes(), TableSizes.cacheBytesFor(allPartitionBytes));
        return new Needs(
                Math.max(options.blockCacheBytes(), neededBytes),
                rocks.pinnedBytes(),
                readerPartitionBytes,
                allPartitionBytes - readerPartitionBytes,
                readerLookups.update(counts.answered()),
                rocksLookups.update(database.lookups()));
    }

    @Override
    public long bytes() {
        return rocks.cacheBytes() + reader.bytes();
    }

    /** Returns the claims of RocksDB and of the reader. Lookups stand for saved reads here, as both keep the same blocks. */
    private List<Claim> claims(Needs now) {
        long rocksMinBytes = TableSizes.cacheBytesFor(now.rocksPartitionBytes);
        long readerMinBytes = BlockCache.minBytes(now.readerPartitionBytes);
        double fitting = Math.min(1, (double) (now.capacityBytes - now.pinnedBytes) / (rocksMinBytes + readerMinBytes));
        rocksMinBytes = Math.max(now.capacityBytes / MIN_ROCKS_PART, (long) (fitting * rocksMinBytes));
        return List.of(
                claim(rocksMinBytes, rocks.cacheBytes() - now.pinnedBytes, now.rocksLookups),
                claim(readerMinBytes, reader.bytes(), now.readerLookups));
    }

    private Claim claim(long minBytes, long heldBytes, double lookups) {
        long growthBytes =
                lookups < 1 ? 0 : Math.max(MIN_GROWTH_BYTES, options.pool().negligibleBytes());
        return new Claim(minBytes, Math.max(minBytes, heldBytes + growthBytes), lookups);
    }

    @Override
    public Claim claim() {
        Needs now = needs;
        if (options.blockCacheBytes() == options.maxBlockCacheBytes()) { // an operator has set the size
            return Claim.exactly(now.capacityBytes);
        }
        List<Claim> both = claims(now);
        return new Claim(
                now.pinnedBytes + both.stream().mapToLong(Claim::minBytes).sum(),
                Math.min(
                        now.capacityBytes,
                        now.pinnedBytes
                                + both.stream().mapToLong(Claim::maxBytes).sum()),
                hits.update(rocks.cacheHits() + reader.shortRowHits()));
    }

    @Override
    public void resize(long bytes) {
        Needs now = needs;
        long[] shares = Claim.divide(Math.max(bytes, claim().minBytes()) - now.pinnedBytes, claims(now));
        long nextBytes = Math.min(shares[1], Switch.POINT_CACHE_BYTES.value());
        reader.limit(Math.min(readerBytes, nextBytes), now.readerPartitionBytes); // it shrinks before RocksDB's grows
        rocks.limitCache(now.pinnedBytes + Math.max(now.capacityBytes / MIN_ROCKS_PART, shares[0]));
        reader.limit(nextBytes, now.readerPartitionBytes);
        readerBytes = nextBytes;
    }

    /** Adds statistics under their INFO names. */
    void stats(Map<String, Long> stats) {
        stats.merge("block_cache_capacity_bytes", needs.capacityBytes, Math::max);
        stats.put("block_cache_share_bytes", share.bytes());
        stats.put("point_cache_share_bytes", readerBytes);
    }

    /** Leaves the pool, which then counts RocksDB's cache again. */
    void close() {
        rocks.lendCache(false);
        share.close();
    }
}
