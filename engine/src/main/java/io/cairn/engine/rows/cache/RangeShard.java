package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.RowCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One shard of a {@link RangeCache}: the cached ranges of some collections, and the lock that guards them.
 *
 * <p>Every change to a collection advances its stamp, so rows that were read before the change are not cached after it.
 *
 * <p><i>Thread-safe.</i>
 */
final class RangeShard {
    /** The number of rows in a new range. */
    static final int INITIAL_ROWS = 64;

    /** The maximum number of rows in a range. */
    static final int MAX_ROWS = 2 * INITIAL_ROWS;

    private static final int INITIAL_BYTES = 8 << 10;
    private static final int MERGE_BELOW_ROWS = 24;
    private static final int MAX_READ_ROWS = 1 << 11;
    private static final int STAMPS = 1 << 8;
    private static final int COLLECTION_BYTES = 256;
    private static final int ROW_BYTES = 40;
    private static final int UNREAD_CHANGES_MAX = 2;

    private final RangeCache cache;
    private final Map<Long, CollectionRanges> collections = new HashMap<>();
    private final int[] stamps = new int[STAMPS];

    RangeShard(RangeCache cache) {
        this.cache = cache;
    }

    // ---- reads

    /** The range that contains a key, or null. */
    synchronized @Nullable CachedRange at(long id, byte[] key) {
        CollectionRanges ranges = collections.get(id);
        return ranges == null ? null : used(ranges.at(key));
    }

    /** The range that contains the position just before a key, or null. */
    synchronized @Nullable CachedRange before(long id, byte[] key) {
        CollectionRanges ranges = collections.get(id);
        CachedRange below = ranges == null ? null : ranges.below(key);
        return below == null || Arrays.compareUnsigned(below.to, key) < 0 ? null : used(below);
    }

    /** The rows of all ranges of a collection, in key order. */
    synchronized List<RowBlock> blocks(long id) {
        List<RowBlock> blocks = new ArrayList<>();
        CollectionRanges ranges = collections.get(id);
        if (ranges != null) {
            ranges.all().forEach(range -> blocks.add(range.rows));
        }
        return blocks;
    }

    static @Nullable CachedRange used(@Nullable CachedRange range) {
        if (range != null) {
            range.used = true;
            range.changes = 0;
        }
        return range;
    }

    /** Samples rows uniformly from the given range; returns none unless all of it is cached. */
    synchronized List<RowCursor.Pick> random(long id, byte[] from, byte[] to, int wanted, RandomGenerator random) {
        CollectionRanges ranges = collections.get(id);
        return ranges == null || !ranges.isAll(from, to) ? List.of() : ranges.random(wanted, random);
    }

    /**
     * Returns a key in the given range that is not cached. Returns null if there is none, or if the average row takes
     * more than {@code rowBytesMax}.
     */
    synchronized byte @Nullable [] gap(long id, byte[] from, byte[] to, long rowBytesMax) {
        CollectionRanges ranges = collections.get(id);
        if (ranges == null || ranges.isEmpty()) {
            return rowBytesMax < ROW_BYTES ? null : from;
        }
        return ranges.rowBytes() > rowBytesMax ? null : ranges.gap(from, to);
    }

    /** The start of the next range above a key, or {@code upperBound} if that is lower. */
    synchronized byte[] startAbove(long id, byte[] key, byte[] upperBound) {
        CollectionRanges ranges = collections.get(id);
        CachedRange above = ranges == null ? null : ranges.above(key);
        return above == null || Arrays.compareUnsigned(above.from, upperBound) > 0 ? upperBound : above.from;
    }

    /**
     * The end of the next range below a key, or {@code lowerBound} if that is higher. Returns the key itself if it has
     * been cached in the meantime.
     */
    synchronized byte[] endBelow(long id, byte[] key, byte[] lowerBound) {
        CollectionRanges ranges = collections.get(id);
        CachedRange below = ranges == null ? null : ranges.below(key);
        if (below == null || Arrays.compareUnsigned(below.to, lowerBound) < 0) {
            return lowerBound;
        }
        return Arrays.compareUnsigned(below.to, key) > 0 ? key : below.to;
    }

    /** The number of rows to read from a key in either direction. It doubles with each sequential read. */
    synchronized int rowsToRead(long id, byte[] key) {
        CollectionRanges ranges = collections.get(id);
        return ranges == null ? INITIAL_ROWS : rowsToRead(ranges, key, key);
    }

    private static int rowsToRead(CollectionRanges ranges, byte[] from, byte[] to) {
        return Arrays.equals(ranges.readTo, from) || Arrays.equals(ranges.readFrom, to)
                ? Math.min(2 * ranges.readRows, MAX_READ_ROWS)
                : INITIAL_ROWS;
    }

    // ---- filling the cache

    /** The collection's stamp, which must be read before the rows that are to be cached. */
    synchronized int stamp(long id) {
        return stamps[stampIndex(id)];
    }

    private static int stampIndex(long id) {
        return (int) (id >>> 6) & STAMPS - 1;
    }

    /**
     * Caches all rows of a range, unless the collection may have changed since they were read or the range overlaps a
     * cached one.
     */
    synchronized void add(long id, int stamp, byte[] from, byte[] to, RowBlock rows) {
        if (stamp != stamps[stampIndex(id)]) {
            return;
        }
        CollectionRanges ranges = collections.get(id);
        if (ranges == null) {
            ranges = new CollectionRanges(RangeCache.version(from));
            collections.put(id, ranges);
            cache.grew(COLLECTION_BYTES);
        }
        CachedRange below = ranges.below(to);
        if (below != null && Arrays.compareUnsigned(below.to, from) > 0) {
            return;
        }
        ranges.readRows = rowsToRead(ranges, from, to);
        ranges.readFrom = from;
        ranges.readTo = to;
        byte[] start = from;
        int row = 0;
        do {
            int end = chunkEnd(rows, row);
            byte[] stop = end == rows.size() ? to : rows.key(end);
            join(ranges, put(ranges, id, start, stop, rows.part(row, end)));
            start = stop;
            row = end;
        } while (row < rows.size());
        CachedRange next = ranges.from(to);
        if (next != null) {
            join(ranges, next);
        }
    }

    private static int chunkEnd(RowBlock rows, int from) {
        int end = from;
        for (int bytes = 0; end < rows.size() && end - from < INITIAL_ROWS && bytes < INITIAL_BYTES; end++) {
            bytes += rows.bytes(end);
        }
        return end;
    }

    private CachedRange put(CollectionRanges ranges, long id, byte[] from, byte[] to, RowBlock rows) {
        CachedRange range = new CachedRange(this, id, from, to, rows);
        ranges.add(range);
        cache.rangeAdded(range);
        return range;
    }

    /** Merges a range with its adjacent predecessor if the result is not too large. */
    private void join(CollectionRanges ranges, CachedRange range) {
        CachedRange before = ranges.below(range.from);
        if (before != null
                && Arrays.equals(before.to, range.from)
                && before.rows.size() + range.rows.size() <= INITIAL_ROWS
                && before.rows.bytes() + range.rows.bytes() <= INITIAL_BYTES) {
            remove(ranges, before);
            remove(ranges, range);
            put(ranges, range.id, before.from, range.to, before.rows.and(range.rows))
                    .inherit(range);
        }
    }

    private void remove(CollectionRanges ranges, CachedRange range) {
        ranges.remove(range);
        range.gone = true;
        cache.rangeRemoved(range);
    }

    // ---- changes

    /** Applies a committed put. */
    synchronized void put(long id, long commit, byte[] key, byte[] value) {
        stamps[stampIndex(id)]++;
        CollectionRanges ranges = collections.get(id);
        CachedRange range = ranges == null ? null : ranges.at(key);
        if (ranges == null || range == null) {
            return;
        }
        if (RangeCache.isLarge(key, value.length)) {
            discard(ranges, range);
        } else if (isWorthKeeping(ranges, range, commit)) {
            change(ranges, range, range.rows.with(key, value));
            int size = range.rows.size();
            if (size == MAX_ROWS || (size > 1 && range.rows.bytes() > 2 * INITIAL_BYTES)) {
                split(ranges, range);
            }
        }
    }

    /** Applies committed deletions. Consecutive keys in one range are removed together. */
    synchronized void delete(long id, long commit, List<byte[]> keys) {
        stamps[stampIndex(id)]++;
        CollectionRanges ranges = collections.get(id);
        for (int from = 0, to; ranges != null && from < keys.size(); from = to) {
            CachedRange range = ranges.at(keys.get(from));
            to = from + 1;
            if (range == null) {
                continue;
            }
            while (to < keys.size() && range.holds(keys.get(to))) {
                to++;
            }
            if (isWorthKeeping(ranges, range, commit)) {
                change(ranges, range, range.rows.without(keys.subList(from, to)));
                if (range.rows.size() < MERGE_BELOW_ROWS) {
                    join(ranges, range);
                }
            }
        }
    }

    /**
     * Evicts a range that several commits changed without a read in between, because updating it costs more than
     * rereading it. Returns whether the range is kept.
     */
    private boolean isWorthKeeping(CollectionRanges ranges, CachedRange range, long commit) {
        if (range.commit != commit) {
            range.commit = commit;
            range.changes++;
        }
        if (range.changes <= UNREAD_CHANGES_MAX) {
            return true;
        }
        discard(ranges, range);
        return false;
    }

    private void change(CollectionRanges ranges, CachedRange range, RowBlock rows) {
        cache.grew(rows.heapBytes() - range.rows.heapBytes());
        range.rows = rows;
        ranges.resized(range);
    }

    private void split(CollectionRanges ranges, CachedRange range) {
        RowBlock rows = range.rows;
        int middle = rows.size() / 2;
        byte[] start = rows.key(middle);
        remove(ranges, range);
        put(ranges, range.id, range.from, start, rows.part(0, middle)).inherit(range);
        put(ranges, range.id, start, range.to, rows.part(middle, rows.size())).inherit(range);
    }

    /** Removes all ranges of a dropped collection. */
    synchronized void drop(long id) {
        stamps[stampIndex(id)]++;
        CollectionRanges ranges = collections.remove(id);
        if (ranges != null) {
            cache.grew(-COLLECTION_BYTES);
            for (CachedRange range : ranges.all()) {
                range.gone = true;
                cache.rangeRemoved(range);
            }
        }
    }

    /** Evicts all collections, and keeps the reads in progress from caching their rows. */
    synchronized void clear() {
        Arrays.setAll(stamps, at -> stamps[at] + 1);
        List.copyOf(collections.keySet()).forEach(this::drop);
    }

    /** Evicts a range unless it was used since the last sweep. */
    synchronized void evict(CachedRange range) {
        CollectionRanges ranges = collections.get(range.id);
        if (range.gone || ranges == null) {
            return;
        }
        if (range.used) {
            range.used = false;
            return;
        }
        discard(ranges, range);
    }

    /** Removes a range, and the collection's entry along with its last range, since nothing else would remove it. */
    private void discard(CollectionRanges ranges, CachedRange range) {
        remove(ranges, range);
        if (ranges.isEmpty()) {
            collections.remove(range.id);
            cache.grew(-COLLECTION_BYTES);
        }
    }
}
