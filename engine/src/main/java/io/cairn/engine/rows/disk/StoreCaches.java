package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.Refill;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.cache.CachedRows;
import io.cairn.engine.rows.cache.CollectionCache;
import io.cairn.engine.rows.cache.CommitListener;
import io.cairn.engine.rows.cache.RandomKeys;
import io.cairn.engine.rows.cache.RangeCache;
import io.cairn.engine.rows.cache.RowCache;
import io.cairn.engine.rows.rocks.CompressionStatistics;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.heap.HeapLimit;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The caches of a store: the row cache, the range cache and the key samples. This class sizes them,
 * keeps them in sync with commits and dropped ranges, and starts the scans that fill them.
 *
 * <p><i>Thread-safe.</i>
 */
final class StoreCaches {
    private static final Logger LOG = LoggerFactory.getLogger(StoreCaches.class);

    /** The rows of a spill that are applied at once, under the lock of the row cache. */
    private static final int PART_ROWS = 512;

    /** The divisor of the row cache size that gives the size of the range cache on the heap. */
    private static final int RANGES_SHARE = 8;

    /** A smaller size disables the row cache. */
    private static final long MIN_CACHE_BYTES = 1 << 10;

    private final Lock writing;
    private final @Nullable CachedRows rows;
    private final @Nullable RowCache metas;
    private final @Nullable RowCache elements;
    private final @Nullable RowCache nodes;
    private final @Nullable CollectionCache collections;
    private final @Nullable RangeCache ranges;
    private final RandomKeys randomKeys = new RandomKeys();

    /** The caches above that are notified of a commit under its lock, and those that are notified afterwards. */
    private final CommitListener[] listeners;

    private final CommitListener[] rowCaches;

    private final @Nullable CacheRefill refill;

    /** @param writing the lock that every commit holds */
    StoreCaches(
            RocksDatabase database,
            CompressionStatistics compression,
            WriteBuffer buffer,
            StoredRows stored,
            Path directory,
            RocksOptions options,
            Lock writing) {
        this.writing = writing;
        long cacheBytes = options.rowCacheBytes() < MIN_CACHE_BYTES ? 0 : options.rowCacheBytes();
        this.rows = cacheBytes > 0 ? CachedRows.open(cacheBytes, options.pool()) : null;
        this.metas = rows == null ? null : rows.of(RowCache.Kind.METAS);
        this.elements = rows == null ? null : rows.of(RowCache.Kind.ELEMENTS);
        this.nodes = rows == null ? null : rows.of(RowCache.Kind.NODES);
        this.collections = rows == null ? null : rows.collections();
        long rangeBytes = Math.min(cacheBytes / RANGES_SHARE, HeapLimit.RANGE_CACHE.bytes());
        this.ranges = cacheBytes > 0 ? new RangeCache(rangeBytes) : null;
        Function<Predicate<Family>, CacheWarmer> warmers = isDispensable -> new CacheWarmer(
                (family, from, to) -> stored.cursor(family, from, to, ReadMode.DISK_ONCE),
                buffer,
                writing,
                new WarmupPace(database, isDispensable));
        this.refill = rows == null ? null : new CacheRefill(database, compression, directory, rows, warmers);
        this.listeners = present(randomKeys, ranges);
        this.rowCaches = present(metas, collections, elements, nodes); // elements are filled from collections
    }

    private static CommitListener[] present(@Nullable CommitListener... listeners) {
        return Stream.of(listeners).filter(Objects::nonNull).toArray(CommitListener[]::new);
    }

    /** Returns the row cache, or null if it is disabled. */
    @Nullable
    CachedRows rows() {
        return rows;
    }

    /** Returns the part of the row cache for a column family, or null if there is none. */
    @Nullable
    RowCache of(Family family) {
        return switch (family) {
            case META -> metas;
            case ROWS -> elements;
            case SCORES -> nodes;
            case SYSTEM, EXPIRES, VALUES -> null;
        };
    }

    /** Returns the cache of whole collections, or null if it is disabled. */
    @Nullable
    CollectionCache collections() {
        return collections;
    }

    /** Returns the range cache, or null if it is disabled. */
    @Nullable
    RangeCache ranges() {
        return ranges;
    }

    RandomKeys randomKeys() {
        return randomKeys;
    }

    /** Applies a batch in the write buffer to all but the row cache. The caller holds the lock of commits. */
    void committed(BatchRows batch) {
        for (CommitListener each : listeners) {
            each.committed(batch);
        }
    }

    /** Applies a batch to the row cache, after {@link #committed}. It takes only the lock of that cache. */
    void updateRowCache(BatchRows batch) {
        for (CommitListener each : rowCaches) {
            each.committed(batch);
        }
        Spill spill = batch.spill();
        if (spill != null) {
            update(spill, Family.META);
        }
    }

    /** Applies one column family of a committed spill to the caches, in parts. No other thread may write its rows. */
    void update(Spill spill, Family family) {
        RowCache cache = of(family);
        BatchRows part = new BatchRows(Long.MAX_VALUE, true);
        try (RowCursor changes = spill.cursor(family)) {
            for (changes.seekToFirst(); changes.valid(); part.clear()) {
                for (int count = 0; changes.valid() && count < PART_ROWS && !part.isFull(); count++, changes.next()) {
                    add(spill, family, changes.key(), changes.value(), part);
                }
                randomKeys.committed(part);
                updateRowCache(part);
            }
        } catch (RuntimeException | Error e) {
            if (cache != null) {
                cache.clear();
            }
            LOG.warn("cannot update the row cache after a large write, so it has been emptied", e);
        }
    }

    private static void add(Spill spill, Family family, byte[] key, byte[] row, BatchRows into) {
        if (family != Family.META) {
            into.change(family, RowHash.of(key), key, row, false);
            return;
        }
        int namespace = MetaKey.namespace(key);
        byte[] name = MetaKey.name(key);
        if (row == RowChanges.DELETED) {
            into.deleteMeta(RowHash.of(namespace, name), namespace, name);
        } else {
            byte[] value = SplitRow.isHead(row) ? spill.find(Family.VALUES, key) : null;
            into.putMeta(RowHash.of(namespace, name), namespace, name, value == null ? row : value);
        }
    }

    /** Records that a range is never read again. */
    void dropped(RowRange range) {
        RowCache cache = of(range.family());
        if (cache != null) {
            cache.ended(range);
        }
    }

    /** Starts warming the caches in the background, unless that has been started before. */
    void refill(ToLongFunction<byte[]> versionOfElements) {
        if (refill != null) {
            betweenCommits(() -> refill.start(versionOfElements));
        }
    }

    Refill refillState() {
        return refill == null ? Refill.NONE : refill.state();
    }

    /** Records that clients are using a set, hash or sorted set, which a refill in progress then loads first. */
    void inUse(long version) {
        if (refill != null) {
            refill.request(version);
        }
    }

    /** Does the periodic work: compares the store's size with the cache, and saves the hot rows. */
    void maintain(long nowMillis) {
        if (refill != null && rows != null) {
            rows.storeFits(refill.fitsCompletely());
            refill.saveIfDue(nowMillis);
        }
    }

    /** Saves the list of hot rows for the next start. The store must still be open. */
    void saveHotRows() {
        if (refill != null) {
            refill.save();
        }
    }

    private void betweenCommits(Runnable task) {
        writing.lock();
        try {
            task.run();
        } finally {
            writing.unlock();
        }
    }

    void stats(Map<String, Long> stats) {
        if (rows != null) {
            rows.stats(stats);
        }
        if (ranges != null) {
            ranges.stats(stats);
        }
    }

    /** Waits for the scans in progress, and releases the memory. The store must be closed. */
    void close() {
        if (refill != null) {
            refill.close();
        }
        if (rows != null) {
            rows.close();
        }
    }
}
