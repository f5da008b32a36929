package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.MemoryPool;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The records of the row cache. Keys, elements and index nodes share one {@link RowLog}, one {@link RowIndex} and one
 * eviction order, so the memory goes to whichever rows are read. A {@link RowCache} for each kind keeps its records
 * consistent with the store.
 *
 * <p>Eviction is a CLOCK sweep over the log. When the oldest segment is recycled, rows that were read since the last
 * sweep are copied to the head, as are the other rows while much of the log is garbage; the rest are evicted. Reads
 * directly after the insertion do not count, so rows that are prefetched and used once do not displace hot ones. A
 * full index bucket evicts one row in the same way.
 *
 * <p><i>Thread-safe; package-private methods need the {@link #lock} unless they say otherwise.</i>
 */
public final class CachedRows implements AutoCloseable {
    /** The bytes of log per index slot, when the index is at its largest. */
    private static final int BYTES_PER_SLOT = 44;

    /** While sweeps find only hot rows, the cache declines one new row per this many, which bounds the work per row. */
    private static final int SWEPT_PER_DECLINED = 32;

    /** After this many rows, a purge continues only while one in {@link #PURGE_SHARE} was of a dropped version. */
    private static final int PURGE_SAMPLE = 64;

    private static final int PURGE_SHARE = 8;

    private static final RowCache.Kind[] KINDS = RowCache.Kind.values();

    final ReentrantLock lock = new ReentrantLock();
    final RowIndex index;

    private final long maxBytes;
    private final CacheMemory memory;
    private final CacheSizer sizer;
    private final RowCache[] caches = new RowCache[KINDS.length];
    private final long[] rows = new long[KINDS.length];
    private final long[] liveBytes = new long[KINDS.length];
    private final long[] evictions = new long[KINDS.length];
    private volatile RowLog log;
    private int survivors; // of the last sweep
    private int toDecline;
    private int unused; // keeps the prefetching from being optimized away

    /** Creates a cache that grows to {@code maxBytes}, as far as the pool has room. */
    public static CachedRows open(long maxBytes, MemoryPool pool) {
        CachedRows created = new CachedRows(maxBytes, new CacheMemory(maxBytes), pool);
        created.sizer.start();
        return created;
    }

    CachedRows(long maxBytes, CacheMemory memory, MemoryPool pool) {
        this.maxBytes = maxBytes;
        this.memory = memory;
        this.index = new RowIndex(memory, (long) memory.maxSegments() * RowLog.SEGMENT_BYTES / BYTES_PER_SLOT);
        this.log = newLog();
        for (RowCache.Kind kind : KINDS) {
            caches[kind.ordinal()] = new RowCache(kind, this);
        }
        this.sizer = new CacheSizer(this, memory, pool);
    }

    private RowLog newLog() {
        return new RowLog(
                memory.maxSegments(),
                Objects.requireNonNull(memory.segment()),
                Objects.requireNonNull(memory.segment()));
    }

    /** The cache of one kind of rows. */
    public RowCache of(RowCache.Kind kind) {
        return caches[kind.ordinal()];
    }

    /** The size to which the cache can currently grow. */
    public long capacityBytes() {
        return Math.min(maxBytes, memory.limitBytes());
    }

    long maxBytes() {
        return maxBytes;
    }

    CacheSizer sizer() {
        return sizer;
    }

    /** Needs no lock. */
    RowLog log() {
        return log;
    }

    /** Whether a record can be added without an eviction. */
    boolean hasRoom(int size) {
        return log.hasSpace(size) || memory.hasSegment();
    }

    /** The key's slot in its index table, or -1. */
    int locate(RowCache.Kind kind, int hash, int namespace, byte[] key) {
        RowIndex.Table table = index.table(hash);
        for (int slot = table.bucket(hash), end = table.bucketEnd(hash); slot < end; slot++) {
            long position = table.position(slot, hash);
            if (position != 0 && log.holds(position, kind.ordinal(), hash, namespace, key)) {
                return slot;
            }
        }
        return -1;
    }

    /**
     * Adds a record, and returns false if there is no room for it at the moment.
     *
     * @param replaces whether the key has a record; its slot is then replaced atomically, so that no reader misses both
     */
    boolean insert(RowCache.Kind kind, int hash, int namespace, byte[] key, byte @Nullable [] row, boolean replaces) {
        if (!reserve(RowLog.recordBytes(key, row))) {
            return false;
        }
        int slot = replaces ? locate(kind, hash, namespace, key) : -1; // reserve() may have evicted it
        RowIndex.Table table = index.table(hash);
        if (slot < 0) {
            if (index.needsSplit(hash)) {
                purge(table);
            }
            table = index.tableForInsert(hash);
            slot = victim(table, hash);
            if (table.position(slot) != 0) {
                evict(table, slot);
            }
        } else {
            count(table.position(slot), -1);
        }
        long position = log.append(kind.ordinal(), hash, namespace, key, row);
        table.set(slot, hash, position);
        count(position, 1);
        return true;
    }

    private void count(long position, int sign) {
        int kind = log.kind(position);
        rows[kind] += sign;
        liveBytes[kind] += (long) sign * log.size(position);
    }

    /**
     * Frees a table's slots that hold rows of dropped namespaces or versions, if a sample shows that there are many.
     * Otherwise the index would grow with these rows, and {@link RowCache#random} would get slower.
     */
    private void purge(RowIndex.Table table) {
        int seen = 0;
        int purged = 0;
        for (int slot = 0; slot < RowIndex.SLOTS && (seen < PURGE_SAMPLE || purged >= seen / PURGE_SHARE); slot++) {
            long position = table.position(slot);
            if (position != 0) {
                seen++;
                if (hasEnded(position)) {
                    drop(table, slot);
                    purged++;
                }
            }
        }
    }

    /** Chooses the slot for a new row. In a full bucket it prefers a row of a dropped namespace or version. */
    private int victim(RowIndex.Table table, int hash) {
        int victim = table.victim(hash);
        if (table.position(victim) != 0) {
            for (int slot = table.bucket(hash), end = table.bucketEnd(hash); slot < end; slot++) {
                if (hasEnded(table.position(slot))) {
                    return slot;
                }
            }
        }
        return victim;
    }

    private boolean hasEnded(long position) {
        return caches[log.kind(position)].hasEnded(log, position);
    }

    /** Evicts a row that may be read again. */
    private void evict(RowIndex.Table table, int slot) {
        long position = table.position(slot);
        int kind = log.kind(position);
        caches[kind].evicting(log, position);
        drop(table, slot);
        evictions[kind]++;
    }

    void drop(RowIndex.Table table, int slot) {
        count(table.position(slot), -1);
        table.free(slot);
    }

    // ---- eviction

    private boolean reserve(int size) {
        if (log.hasSpace(size)) {
            return true;
        }
        if (log.isExhausted()) {
            clear();
            return true;
        }
        ByteBuffer next = memory.segment();
        if (next != null) {
            sizer.grew();
        } else if (toDecline > 0) {
            toDecline--;
        } else {
            next = sweepOldest();
            toDecline = next == null ? survivors / SWEPT_PER_DECLINED : 0;
        }
        if (next != null) {
            log.nextSegment();
            log.add(next);
        }
        return log.hasSpace(size);
    }

    /** Sweeps the oldest segment to give up memory, and returns false if the log has its least size. Takes the lock. */
    boolean releaseSegment() {
        lock.lock();
        try {
            if (log.segments() <= CacheMemory.MIN_SEGMENTS || log.isExhausted()) {
                return false;
            }
            ByteBuffer emptied = sweepOldest();
            if (emptied != null) {
                memory.release(emptied);
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Removes all rows and releases their memory. Takes the lock. */
    void clear() {
        lock.lock();
        try {
            for (RowCache cache : caches) {
                cache.clearing();
            }
            log.releaseAll().forEach(memory::release);
            index.clear();
            log = newLog();
            Arrays.fill(rows, 0);
            Arrays.fill(liveBytes, 0);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Empties the oldest segment, and copies its surviving rows to the head. Returns the segment, or null if the
     * survivors have begun the next segment, whose place it has taken.
     */
    private @Nullable ByteBuffer sweepOldest() {
        RowLog now = log;
        long live = Arrays.stream(liveBytes).sum();
        boolean isWasteful = live < (now.segments() - 2L) * RowLog.SEGMENT_BYTES * 7 / 10;
        boolean hasAdvanced = false;
        int size;
        survivors = 0;
        touchOldestSlots();
        for (long position = now.oldest(); position < now.oldestEnd(); position += size) {
            size = now.size(position);
            int hash = now.hash(position);
            RowIndex.Table table = index.table(hash);
            int slot = slotOf(table, hash, position);
            if (slot < 0) {
                continue;
            }
            if (hasEnded(position)) {
                drop(table, slot);
            } else if (isWasteful || table.isReferenced(slot)) {
                if (!now.hasSpace(size)) { // at most once, because the survivors fit into one segment
                    now.nextSegment();
                    hasAdvanced = true;
                }
                table.set(slot, hash, now.copy(position));
                table.setReferenced(slot, false);
                survivors++;
            } else {
                evict(table, slot);
            }
        }
        ByteBuffer segment = now.releaseOldest();
        for (RowCache cache : caches) {
            cache.swept(now.oldest());
        }
        if (hasAdvanced) {
            now.add(segment);
            return null;
        }
        return segment;
    }

    /** Prefetches the index slots of the oldest segment's records, so that the cache misses overlap. */
    private void touchOldestSlots() {
        RowLog now = log;
        int seen = 0;
        for (long position = now.oldest(); position < now.oldestEnd(); position += now.size(position)) {
            int hash = now.hash(position);
            RowIndex.Table table = index.table(hash);
            seen += (int) table.content(table.bucket(hash)) + (table.isReferenced(table.bucket(hash)) ? 1 : 0);
        }
        unused += seen;
    }

    private static int slotOf(RowIndex.Table table, int hash, long position) {
        for (int slot = table.bucket(hash), end = table.bucketEnd(hash); slot < end; slot++) {
            if (table.position(slot, hash) == position) {
                return slot;
            }
        }
        return -1;
    }

    // ---- statistics

    /** The approximate number of rows. Needs no lock. */
    public long rowCount() {
        return index.used();
    }

    /** The rows that were read since the last sweep. It takes no lock, so it misses some of those that change. */
    public HotRows hotRows() {
        HotRows hot = new HotRows(rowCount());
        index.forEachReferenced(position -> log.identify(position, (kind, hash) -> hot.add(KINDS[kind], hash)));
        return hot;
    }

    /** Adds the statistics of all kinds. Memory that holds no live record counts as that of the keys. */
    public void stats(Map<String, Long> stats) {
        lock.lock();
        try {
            long overhead = (long) log.segments() * RowLog.SEGMENT_BYTES
                    + index.bytes()
                    - Arrays.stream(liveBytes).sum();
            for (RowCache.Kind kind : KINDS) {
                int at = kind.ordinal();
                String name = kind.statsName();
                caches[at].stats(stats);
                stats.put(name + "_rows", rows[at]);
                stats.put(name + "_live_bytes", liveBytes[at]);
                stats.put(name + "_bytes", liveBytes[at] + (kind == RowCache.Kind.METAS ? overhead : 0));
                stats.put(name + "_evictions", evictions[at]);
                stats.put(name + "_capacity_bytes", capacityBytes());
            }
        } finally {
            lock.unlock();
        }
    }

    /** Leaves the pool. The cache can still be used. */
    @Override
    public void close() {
        sizer.close();
    }
}
