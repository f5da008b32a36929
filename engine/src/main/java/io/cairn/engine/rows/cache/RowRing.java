package io.cairn.engine.rows.cache;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The records of the row cache. Keys, elements, index nodes and whole collections share one {@link RowLog}, one {@link RowIndex} and one
 * eviction order, so the memory goes to whichever rows are read. The {@link Owner} of each kind keeps its records
 * consistent with the store.
 *
 * <p>Eviction is a CLOCK sweep over the log. When the oldest segment is recycled, rows that were read since the last
 * sweep are copied to the head, as are the other rows while much of the log is garbage; the rest are evicted. Reads
 * directly after the insertion do not count, so rows that are prefetched and used once do not displace hot ones. A
 * full index bucket evicts one row in the same way.
 *
 * <p>New collections are cached as they are written.
 *
 * <p><i>Guarded by {@link #lock}, unless a method says otherwise.</i>
 */
final class RowRing {
    /** The bytes of log per index slot, when the index is at its largest. */
    private static final int BYTES_PER_SLOT = 44;

    /** While sweeps find only hot rows, the cache declines one new row per this many, which bounds the work per row. */
    private static final int SWEPT_PER_DECLINED = 32;

    /** The most segments that {@link #makeRoom} sweeps, which bounds the time for which it holds the lock. */
    private static final int FORCED_SWEEPS_MAX = 4;

    /** After this many rows, a purge continues only while one in {@link #PURGE_SHARE} was of a dropped version. */
    private static final int PURGE_SAMPLE = 64;

    private static final int PURGE_SHARE = 8;

    /** The cache of one kind of records, which is called under the lock. */
    interface Owner {
        /** Whether a record belongs to a dropped namespace or version. */
        default boolean hasEnded(RowLog log, long position) {
            return false;
        }

        /** Called before a record is evicted. */
        default void evicting(RowLog log, long position) {}

        /** Called when no record lies before a position any more. */
        default void swept(long oldest) {}

        /** Called before all records are removed. */
        void clearing();
    }

    final ReentrantLock lock = new ReentrantLock();
    final RowIndex index;

    private final CacheMemory memory;
    private final Owner[] caches;
    private final long[] rows;
    private final long[] liveBytes;
    private final long[] evictions;
    private Runnable grew = () -> {};
    private volatile RowLog log;
    private boolean isHeld;
    private boolean isClosed;
    private int survivors; // of the last sweep
    private int toDecline;
    private int unused; // keeps the touches from being optimized away

    RowRing(CacheMemory memory, int kinds) {
        this.memory = memory;
        this.index = new RowIndex(memory, (long) memory.maxSegments() * RowLog.SEGMENT_BYTES / BYTES_PER_SLOT);
        this.log = newLog();
        this.caches = new Owner[kinds];
        this.rows = new long[kinds];
        this.liveBytes = new long[kinds];
        this.evictions = new long[kinds];
    }

    /** Must be called for each kind before the ring is used. */
    void register(int kind, Owner owner) {
        caches[kind] = owner;
    }

    /** Sets what runs when the log has taken more memory, before the ring is used. */
    void whenGrown(Runnable task) {
        grew = task;
    }

    private RowLog newLog() {
        return new RowLog(
                memory.maxSegments(),
                Objects.requireNonNull(memory.segment()),
                Objects.requireNonNull(memory.segment()));
    }

    /** Needs no lock. */
    RowLog log() {
        return log;
    }

    /** Stops all insertions and evictions, so that the records keep their positions, or resumes them. Takes the lock. */
    void hold(boolean held) {
        lock.lock();
        try {
            isHeld = held;
        } finally {
            lock.unlock();
        }
    }

    /** Whether a record can be added without an eviction. */
    boolean hasRoom(int size) {
        return !isClosed && (log.hasSpace(size) || memory.hasSegment());
    }

    /** The key's slot in its index table, or -1. */
    int locate(int kind, int hash, int namespace, byte[] key) {
        RowIndex.Table table = index.table(hash);
        for (int slot = table.bucket(hash), end = table.bucketEnd(hash); slot < end; slot++) {
            long position = table.position(slot, hash);
            if (position != 0 && log.holds(position, kind, hash, namespace, key)) {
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
    boolean insert(int kind, int hash, int namespace, byte[] key, byte @Nullable [] row, boolean replaces) {
        if (isClosed || isHeld || !reserve(RowLog.recordBytes(key, row))) {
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
        long position = log.append(kind, hash, namespace, key, row);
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
     * Otherwise the index would grow with these rows, and random sampling would get slower.
     */
    private void purge(RowIndex.Table table) {
        int seen = 0;
        int purged = 0;
        long[] positions = new long[PURGE_SAMPLE];
        for (int slot = 0; slot < RowIndex.SLOTS && (seen < PURGE_SAMPLE || purged >= seen / PURGE_SHARE); slot++) {
            if (slot % PURGE_SAMPLE == 0) {
                touchRecords(table, slot, positions);
            }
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

    /** Touches the records of as many slots as {@code positions} has room for, so that the cache misses overlap. */
    private void touchRecords(RowIndex.Table table, int from, long[] positions) {
        int found = 0;
        for (int slot = from; slot < from + positions.length; slot++) {
            positions[found] = table.position(slot);
            found += positions[found] == 0 ? 0 : 1;
        }
        unused += log.touch(positions, found);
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

    /**
     * Sweeps for a record even while the cache declines new rows, and returns whether there is room. It is for records
     * that take longer to read again than a sweep takes.
     */
    boolean makeRoom(int size) {
        if (isClosed) {
            return false;
        }
        for (int sweeps = 0; sweeps < FORCED_SWEEPS_MAX && !isHeld && !log.hasSpace(size); sweeps++) {
            toDecline = 0;
            reserve(size);
        }
        return log.hasSpace(size);
    }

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
            grew.run();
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

    /** Sweeps the oldest segment to give up memory, and returns false if the log is held or has its least size. Takes the lock. */
    boolean releaseSegment() {
        lock.lock();
        try {
            if (isClosed || isHeld || log.segments() <= CacheMemory.MIN_SEGMENTS || log.isExhausted()) {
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
            if (!isClosed) {
                removeAll();
                log = newLog();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Removes all rows and frees all memory, including the index. Lookups then miss, and insertions fail. Takes the lock. */
    void close() {
        lock.lock();
        try {
            if (!isClosed) {
                isClosed = true;
                removeAll();
                memory.close();
            }
        } finally {
            lock.unlock();
        }
    }

    private void removeAll() {
        for (Owner cache : caches) {
            cache.clearing();
        }
        log.releaseAll().forEach(memory::release);
        index.clear();
        Arrays.fill(rows, 0);
        Arrays.fill(liveBytes, 0);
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
        for (Owner cache : caches) {
            cache.swept(now.oldest());
        }
        if (hasAdvanced) {
            now.add(memory.exchange(segment));
            return null;
        }
        return segment;
    }

    /** Touches the index slots of the oldest segment's records, so that the cache misses overlap. */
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

    /** The size of all records that are not outdated. Takes the lock. */
    long liveBytes() {
        lock.lock();
        try {
            return Arrays.stream(liveBytes).sum();
        } finally {
            lock.unlock();
        }
    }

    /** Adds the statistics of one kind. Memory that holds no live record counts as that of the first kind. */
    void stats(int kind, String name, Map<String, Long> stats) {
        long bytes = (long) log.segments() * RowLog.SEGMENT_BYTES + index.bytes();
        stats.put(name + "_rows", rows[kind]);
        stats.put(name + "_live_bytes", liveBytes[kind]);
        stats.put(
                name + "_bytes",
                liveBytes[kind] + (kind == 0 ? bytes - Arrays.stream(liveBytes).sum() : 0));
        stats.put(name + "_evictions", evictions[kind]);
    }
}
