package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.ScoreKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A size-bounded off-heap cache in front of RocksDB, for the hot rows of one column family and for keys that are known
 * to be absent.
 *
 * <p>Lookups take no lock; commits and readers that fill the cache do. Each key has a stamp, as explained in
 * {@link CommitListener}.
 *
 * <p>For a version that was created while the cache existed, or was loaded completely, the cache may hold every row
 * apart from a few known exceptions ({@link CompleteCollections}). A miss then proves that the row does not exist,
 * which avoids RocksDB's slowest kind of lookup.
 *
 * <p>The rows of a dropped namespace or version are removed lazily. They are never read again, their id is never
 * reused, and they are evicted first.
 *
 * <p>A full cache whose rows are being reused admits a read row only on its second request ({@link Doorkeeper}).
 * Written rows bypass that filter.
 *
 * <p>Eviction is a CLOCK sweep over the {@link RowLog}. When the oldest segment is recycled, rows that were read since
 * the last sweep are copied to the head, as are the other rows while much of the log is garbage; the rest are evicted.
 * A full index bucket evicts one row in the same way.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RowCache implements CommitListener {
    /** The result of a lookup that found no information about the key. Compared by identity. */
    public static final byte[] MISS = new byte[0];

    /** More stamps would reject fewer fills during concurrent writes; fewer cause less cache coherence traffic. */
    private static final int STAMPS = 1 << 12;

    /**
     * If fewer than one row in this many was read again, the cache does not hold the working set and admits every row.
     */
    private static final int REUSED_SHARE = 5;

    private static final int ENDED_MAX = 10_000;

    /** After this many rows, a purge continues only while one in {@link #PURGE_SHARE} was of a dropped version. */
    private static final int PURGE_SAMPLE = 64;

    private static final int PURGE_SHARE = 8;

    /** Random sampling requires that at least one in this many index slots holds a row of the version. */
    private static final int SLOTS_PER_ROW_MAX = 256;

    /** The maximum number of sampling rounds that find no row of the version. */
    private static final int ROUNDS_MAX = 16;

    /** The kind of rows that a cache holds. */
    public enum Kind {
        /**
         * META rows, complete if their value was read or written, and otherwise their heads. Every written row is
         * cached, because the next write to its key needs it.
         */
        METAS(Family.META, MetaKey.NAMESPACE_BYTES, true, RowLog.RECORD_MAX, RowIndex.WAYS, 60),
        /**
         * ROWS rows. Reads are cached, and writes only for completely cached versions, because many other rows are
         * written once and read in long scans, if at all.
         */
        ELEMENTS(Family.ROWS, 8, false, 9 << 10, RowIndex.WAYS_TO_KEEP_ALL, 44),
        /** Index nodes, which are the only SCORES rows that are read by key. */
        NODES(Family.SCORES, 8, true, RowLog.RECORD_MAX, RowIndex.WAYS, 96) {
            @Override
            boolean holds(byte[] key) {
                return ScoreKeys.isIndexNode(key);
            }
        };

        private final Family family;

        /** The length of the key prefix that all rows of one namespace or version share. */
        private final int prefixBytes;

        private final boolean keepsWritten;
        private final int recordMax;
        private final int ways;

        /** The bytes of the cache's share per index slot, when the index is at its largest. */
        private final int bytesPerSlot;

        Kind(Family family, int prefixBytes, boolean keepsWritten, int recordMax, int ways, int bytesPerSlot) {
            this.family = family;
            this.prefixBytes = prefixBytes;
            this.keepsWritten = keepsWritten;
            this.recordMax = recordMax;
            this.ways = ways;
            this.bytesPerSlot = bytesPerSlot;
        }

        /** Whether rows with this key are cacheable. */
        boolean holds(byte[] key) {
            return true;
        }
    }

    /** A row length that no cache accepts. */
    public static final int TOO_LONG = RowLog.RECORD_MAX + 1;

    /** A row that was read from the underlying store, with the fields that {@link #fill} takes. */
    public record Row(int hash, int namespace, byte[] key, byte @Nullable [] row) {}

    private record Contents(RowLog log, RowIndex index) {}

    private final Kind kind;
    private final long bytes;
    private final CacheMemory memory;
    private final ReentrantLock writeLock = new ReentrantLock();
    private final AtomicIntegerArray stamps = new AtomicIntegerArray(STAMPS);
    private final Applier applier = new Applier();
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    /** Dropped namespaces or versions, and the log's head position at that time. Only a hint; guarded by the lock. */
    private final Map<Long, Long> ended = new HashMap<>();

    /** The log position before which all rows of dropped namespaces or versions lie. */
    private long endedTo;

    private final CompleteCollections completeVersions = new CompleteCollections();
    private volatile Contents contents;

    /** Whether many rows in the last recycled segment had been read since their insertion. */
    private boolean isReused;

    /** Created when admission filtering is first needed. */
    private @Nullable Doorkeeper doorkeeper;

    private int unused; // keeps the prefetching from being optimized away
    private long live;
    private long evicted;

    /** Creates a cache of about the given size with its own memory. */
    RowCache(Kind kind, long bytes) {
        this(kind, bytes, new CacheMemory(bytes));
    }

    /**
     * Creates a cache that is guaranteed about {@code bytes} of shared memory, and may use more while other caches do
     * not need it.
     */
    public RowCache(Kind kind, long bytes, CacheMemory memory) {
        this.kind = kind;
        this.bytes = bytes;
        this.memory = memory;
        long slotsMax = (long) share() * RowLog.SEGMENT_BYTES / kind.bytesPerSlot;
        this.contents = new Contents(newLog(), new RowIndex(memory, kind.ways, slotsMax));
    }

    private RowLog newLog() {
        return new RowLog(memory.maxSegments(), firstSegment(0), firstSegment(1));
    }

    private ByteBuffer firstSegment(int before) {
        return Objects.requireNonNull(memory.segment(this, before), "a cache always gets its first segments");
    }

    /** The configured size. */
    public long capacityBytes() {
        return bytes;
    }

    /** The number of segments that this cache is guaranteed. */
    int share() {
        return CacheMemory.segments(bytes);
    }

    // ---- readers

    /** Returns the key's row, {@link RowChanges#DELETED} if it is known to be absent, or {@link #MISS}. */
    public byte[] find(int hash, int namespace, byte[] key) {
        Contents now = contents;
        RowIndex.Table table = now.index.table(hash);
        boolean seenAll = true;
        int learned = completeVersions.learnedCount();
        for (int slot = table.bucket(hash), end = table.bucketEnd(hash); slot < end; slot++) {
            long position = table.position(slot, hash);
            if (position == 0) {
                continue;
            }
            byte[] row = now.log.read(position, hash, namespace, key);
            if (row == RowLog.OTHER) {
                continue;
            }
            if (row == RowLog.TORN) {
                seenAll = false;
                break;
            }
            table.setReferenced(slot, true);
            hits.increment();
            return row;
        }
        // Checked last, so that a row that existed when the lookup began is never reported absent.
        if (seenAll
                && now.index.isStillIn(table, hash)
                && completeVersions.provesAbsent(hash, key)
                && completeVersions.learnedCount() == learned) {
            hits.increment();
            return RowChanges.DELETED;
        }
        misses.increment();
        return MISS;
    }

    /**
     * Samples about {@code wanted} rows of a version uniformly. Returns none unless all its rows are known to be cached
     * and are a large enough fraction of the cache for sampling to be fast.
     *
     * <p>It draws random index slots and keeps the rows that belong to the version. The rows are prefetched together,
     * so that their cache misses overlap.
     *
     * @param from a key that starts with the version
     * @param count approximate number of rows in the version
     */
    public List<RowCursor.Pick> random(byte[] from, long count, int wanted, RandomGenerator random) {
        Contents now = contents;
        long version = prefix(from);
        long places = now.index.places();
        if (count < places / SLOTS_PER_ROW_MAX || !completeVersions.lacksNone(version)) {
            return List.of();
        }
        List<RowCursor.Pick> drawn = new ArrayList<>(wanted);
        SplittableRandom quick = new SplittableRandom(random.nextLong());
        int together = RowIndex.WAYS_TO_KEEP_ALL / RowIndex.STRIDE;
        int draws = (int) Math.max(wanted, wanted * places / count / together);
        long[] positions = new long[draws * together];
        for (int rounds = 0; drawn.isEmpty() && rounds < ROUNDS_MAX; rounds++) {
            for (int i = 0; i < draws; i++) {
                now.index.positions(quick.nextLong() & places - 1, positions, i * together);
            }
            int found = 0;
            for (long position : positions) {
                positions[found] = position; // branch-free, because a branch here would often be mispredicted
                found += position == 0 ? 0 : 1;
            }
            unused = now.log.touch(positions, found);
            for (int i = 0; i < found; i++) {
                RowCursor.Pick row = now.log.pick(positions[i], version);
                if (row != null) {
                    drawn.add(row);
                }
            }
        }
        return drawn;
    }

    /** The first bytes of the key's row if it is cached, or null. Does not count as an access. */
    public byte @Nullable [] peekPrefix(int hash, int namespace, byte[] key, int maxBytes) {
        Contents now = contents;
        RowIndex.Table table = now.index.table(hash);
        for (int slot = table.bucket(hash), end = table.bucketEnd(hash); slot < end; slot++) {
            long position = table.position(slot, hash);
            byte[] row = position == 0 ? RowLog.OTHER : now.log.read(position, hash, namespace, key, maxBytes);
            if (row != RowLog.OTHER) {
                return row == RowLog.TORN || row == RowChanges.DELETED ? null : row;
            }
        }
        return null;
    }

    /**
     * Prefetches the records of these hashes: first all index slots, then all records. Each loop is short, so that the
     * CPU can overlap many cache misses.
     */
    public int touch(int[] hashes, int count) {
        return touch(hashes, count, null);
    }

    /** Also prefetches the key filter, if there is one, for the hashes that are not cached. */
    public int touch(int[] hashes, int count, @Nullable KeyFilter keys) {
        Contents now = contents;
        int seen = 0;
        for (int i = 0; i < count; i++) {
            RowIndex.Table table = now.index.table(hashes[i]);
            for (int slot = table.bucket(hashes[i]), end = table.bucketEnd(hashes[i]);
                    slot < end;
                    slot += RowIndex.WAYS) {
                seen += (int) table.content(slot) + (table.isReferenced(slot) ? 1 : 0);
            }
        }
        long[] positions = new long[count];
        int found = 0;
        for (int i = 0; i < count; i++) {
            int foundBefore = found;
            RowIndex.Table table = now.index.table(hashes[i]);
            for (int slot = table.bucket(hashes[i]), end = table.bucketEnd(hashes[i]); slot < end; slot++) {
                long position = table.position(slot, hashes[i]);
                if (position != 0 && found < count) { // two records with one hash are rare
                    positions[found++] = position;
                }
            }
            if (keys != null && found == foundBefore) {
                seen += keys.touch(hashes[i]);
            }
        }
        return seen + now.log.touch(positions, found);
    }

    /** The key's stamp, which must be read before the underlying store is read for {@link #fill}. */
    public int stamp(int hash) {
        return stamps.get(hash & (STAMPS - 1));
    }

    /**
     * Caches a row that was read from the underlying store, unless the key may have been written since the stamp was
     * read or another thread holds the lock.
     */
    public void fill(int hash, int namespace, byte[] key, byte @Nullable [] row, int stamp) {
        if (!kind.holds(key) || RowLog.recordBytes(key, row) > kind.recordMax || !writeLock.tryLock()) {
            return;
        }
        try {
            if (stamp(hash) == stamp && locate(hash, namespace, key) < 0 && admits(hash)) {
                insert(hash, namespace, key, row, false);
            }
        } finally {
            writeLock.unlock();
        }
    }

    /**
     * Like {@link #fill}, for a META row that was joined from a head and its value row. It replaces that head if it is
     * cached. The stamp covers this case too: after a write of the value, a head is cached again only after an eviction.
     */
    public void fillJoined(int hash, int namespace, byte[] key, byte[] head, byte[] row, int stamp) {
        if (RowLog.recordBytes(key, row) > kind.recordMax) {
            fill(hash, namespace, key, head, stamp);
            return;
        }
        if (!writeLock.tryLock()) {
            return;
        }
        try {
            boolean isCached = locate(hash, namespace, key) >= 0;
            if (stamp(hash) == stamp
                    && (!isCached || Arrays.equals(head, peekPrefix(hash, namespace, key, head.length + 1)))
                    && admits(hash)) {
                insert(hash, namespace, key, row, isCached);
            }
        } finally {
            writeLock.unlock();
        }
    }

    /**
     * Adds rows during cache warm-up. They must be current, and no commit may be in progress.
     *
     * @return false if the cache is full
     */
    public boolean refill(List<Row> rows) {
        int[] hashes = new int[rows.size()];
        Arrays.setAll(hashes, i -> rows.get(i).hash);
        writeLock.lock();
        try {
            unused += touch(hashes, hashes.length);
            for (Row row : rows) {
                int size = RowLog.recordBytes(row.key, row.row);
                if (size > kind.recordMax) {
                    completeVersions.lacks(row.hash, row.key);
                } else if (!contents.log.hasSpace(size) && contents.log.segments() >= share()) {
                    return false;
                } else if (row.row != null && locate(row.hash, row.namespace, row.key) < 0) {
                    insert(row.hash, row.namespace, row.key, row.row, false);
                }
            }
            return true;
        } finally {
            writeLock.unlock();
        }
    }

    /**
     * Loads a version that is older than the cache, and marks it as completely cached if that succeeds.
     *
     * @param refill {@linkplain #refill adds} all current rows of the version, and returns whether it could
     */
    public boolean complete(long version, BooleanSupplier refill) {
        boolean isComplete = false;
        change(() -> completeVersions.learns(version));
        try {
            isComplete = refill.getAsBoolean();
        } finally {
            change(isComplete ? completeVersions::learned : () -> completeVersions.ends(version));
        }
        return isComplete;
    }

    private void change(Runnable change) {
        writeLock.lock();
        try {
            change.run();
        } finally {
            writeLock.unlock();
        }
    }

    /** Whether a row that was only read may evict another row that is likely to be requested again. */
    private boolean admits(int hash) {
        if (!isReused) {
            return true;
        }
        Doorkeeper keeper = doorkeeper;
        if (keeper == null) {
            keeper = new Doorkeeper(bytes);
            doorkeeper = keeper;
        }
        return keeper.admits(hash, contents.index.used());
    }

    // ---- the writer

    @Override
    public void committed(BatchRows batch) {
        RowChanges changes = batch.of(kind.family);
        boolean ofVersions = kind == Kind.ELEMENTS && batch.hasVersions();
        if (changes.isEmpty() && !ofVersions) {
            return;
        }
        writeLock.lock();
        try {
            if (ofVersions) {
                batch.begun().forEach(completeVersions::begins);
                batch.ended().forEach(completeVersions::ends);
            }
            if (kind == Kind.ELEMENTS) { // popped elements were not looked up before, so prefetch them
                int[] deleted = changes.hashesOfDeleted();
                unused += touch(deleted, deleted.length);
            }
            changes.visit(applier);
        } catch (RuntimeException | Error e) {
            completeVersions.abandon(); // it is now unknown which rows are missing
            throw e;
        } finally {
            writeLock.unlock();
        }
    }

    private final class Applier implements RowChanges.Visitor {
        @Override
        public void put(int hash, int namespace, byte[] key, byte[] row) {
            if (!kind.holds(key)) {
                return;
            }
            int slot = locate(hash, namespace, key);
            if (slot >= 0 && replaced(hash, slot, key, row)) {
                return;
            }
            advance(hash);
            if ((slot >= 0 || kind.keepsWritten || completeVersions.has(key))
                    && RowLog.recordBytes(key, row) <= kind.recordMax) {
                insert(hash, namespace, key, row, slot >= 0);
                return;
            }
            completeVersions.lacks(hash, key);
            if (slot >= 0) {
                drop(contents.index.table(hash), slot);
            }
        }

        @Override
        public void delete(int hash, int namespace, byte[] key) {
            if (!kind.holds(key)) {
                return;
            }
            int slot = locate(hash, namespace, key);
            if (slot < 0) {
                advance(hash);
            } else if (replaced(hash, slot, key, null) && completeVersions.provesAbsent(hash, key)) {
                // The complete version already proves the absence, and a tombstone record would hinder random().
                advance(hash);
                drop(contents.index.table(hash), slot);
            }
        }
    }

    /**
     * Advances the stamp when an uncached key is written or a record is evicted. While a key is cached, no reader adds
     * a record for it, so writes leave the stamp alone and avoid cache coherence traffic.
     */
    private void advance(int hash) {
        int at = hash & (STAMPS - 1);
        stamps.lazySet(at, stamps.get(at) + 1);
    }

    private boolean replaced(int hash, int slot, byte[] key, byte @Nullable [] row) {
        Contents now = contents;
        return now.log.replace(now.index.table(hash).position(slot), key, row);
    }

    /** The key's slot in its index table, or -1. The caller holds the lock. */
    private int locate(int hash, int namespace, byte[] key) {
        Contents now = contents;
        RowIndex.Table table = now.index.table(hash);
        for (int slot = table.bucket(hash), end = table.bucketEnd(hash); slot < end; slot++) {
            long position = table.position(slot, hash);
            if (position != 0 && now.log.holds(position, hash, namespace, key)) {
                return slot;
            }
        }
        return -1;
    }

    /**
     * @param replaces whether the key has a record; its slot is then replaced atomically, so that no reader misses both
     */
    private void insert(int hash, int namespace, byte[] key, byte @Nullable [] row, boolean replaces) {
        int size = RowLog.recordBytes(key, row);
        reserve(size);
        Contents now = contents;
        int slot = replaces ? locate(hash, namespace, key) : -1; // reserve() may have evicted it
        RowIndex.Table table = now.index.table(hash);
        if (slot < 0) {
            if (!ended.isEmpty() && now.index.needsSplit(hash)) {
                purge(table);
            }
            table = now.index.tableForInsert(hash);
            slot = victim(table, hash);
            if (table.position(slot) != 0) {
                evict(table, slot);
            }
        } else {
            live -= now.log.size(table.position(slot));
        }
        table.set(slot, hash, now.log.append(hash, namespace, key, row));
        live += size;
    }

    /**
     * Frees a table's slots that hold rows of dropped namespaces or versions, if a sample shows that there are many.
     * Otherwise the index would grow with these rows, and {@link #random} would get slower.
     */
    private void purge(RowIndex.Table table) {
        int rows = 0;
        int purged = 0;
        for (int slot = 0; slot < RowIndex.SLOTS && (rows < PURGE_SAMPLE || purged >= rows / PURGE_SHARE); slot++) {
            long position = table.position(slot);
            if (position != 0) {
                rows++;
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
        if (!ended.isEmpty() && table.position(victim) != 0) {
            for (int slot = table.bucket(hash), end = table.bucketEnd(hash); slot < end; slot++) {
                if (hasEnded(table.position(slot))) {
                    return slot;
                }
            }
        }
        return victim;
    }

    /** Evicts a row that may be read again. */
    private void evict(RowIndex.Table table, int slot) {
        long position = table.position(slot);
        int hash = contents.log.hash(position);
        if (completeVersions.any() && !contents.log.isAbsent(position) && !hasEnded(position)) {
            completeVersions.lacks(hash, contents.log.key(position));
        }
        advance(hash);
        drop(table, slot);
        evicted++;
    }

    private void drop(RowIndex.Table table, int slot) {
        live -= contents.log.size(table.position(slot));
        table.free(slot);
    }

    // ---- eviction

    private void reserve(int size) {
        RowLog log = contents.log;
        if (log.hasSpace(size)) {
            return;
        }
        if (log.isExhausted()) {
            completeVersions.abandon();
            for (int stamp = 0; stamp < STAMPS; stamp++) {
                advance(stamp);
            }
            memory.recycle(log.releaseAll());
            contents.index.clear();
            contents = new Contents(newLog(), contents.index);
            live = 0;
            ended.clear();
            endedTo = 0;
            return;
        }
        log.nextSegment();
        ByteBuffer next = memory.segment(this, log.segments());
        log.add(next == null ? emptyOldest(true) : next);
        if (!log.hasSpace(size)) {
            throw new IllegalStateException("no space after recycling a segment");
        }
    }

    /** Releases a segment to another cache, if this one has more than its share and its lock is free. */
    @Nullable
    ByteBuffer releaseSpareSegment() {
        if (!writeLock.tryLock()) {
            return null;
        }
        try {
            return contents.log.segments() > share() ? emptyOldest(false) : null;
        } finally {
            writeLock.unlock();
        }
    }

    /**
     * Empties and returns the oldest segment. Surviving rows are copied to the newest segment, which starts empty and
     * is left with space for the largest record.
     */
    private ByteBuffer emptyOldest(boolean keeps) {
        RowLog log = contents.log;
        boolean wasteful = live < (long) log.segments() * RowLog.SEGMENT_BYTES * 7 / 10;
        int kept = 0;
        int rows = 0;
        int read = 0;
        int size;
        touchOldestSlots();
        for (long position = log.oldest(); position < log.oldestEnd(); position += size) {
            size = log.size(position);
            int hash = log.hash(position);
            RowIndex.Table table = contents.index.table(hash);
            int slot = slotOf(table, hash, position);
            if (slot < 0) {
                continue;
            }
            if (hasEnded(position)) {
                drop(table, slot);
                continue;
            }
            rows++;
            read += table.isReferenced(slot) ? 1 : 0;
            int limit = wasteful
                    ? RowLog.SEGMENT_BYTES - RowLog.RECORD_MAX
                    : table.isReferenced(slot) ? RowLog.SEGMENT_BYTES / 2 : 0;
            if (keeps && kept + size <= limit) {
                table.set(slot, hash, log.copy(position));
                table.setReferenced(slot, false);
                kept += size;
            } else {
                evict(table, slot);
            }
        }
        isReused = read > rows / REUSED_SHARE;
        ByteBuffer segment = log.releaseOldest();
        if (!ended.isEmpty()) {
            long oldest = log.oldest();
            ended.values().removeIf(head -> head <= oldest);
        }
        return segment;
    }

    /** Prefetches the index slots of the oldest segment's records, so that the cache misses overlap. */
    private void touchOldestSlots() {
        RowLog log = contents.log;
        int seen = 0;
        for (long position = log.oldest(); position < log.oldestEnd(); position += log.size(position)) {
            int hash = log.hash(position);
            RowIndex.Table table = contents.index.table(hash);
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

    // ---- dropped ranges

    /** Marks a range that is never read again. If it is an entire namespace or version, its rows are evicted first. */
    public void ended(RowRange range) {
        if (range.from().length != kind.prefixBytes) {
            return;
        }
        writeLock.lock();
        try {
            if (ended.size() == ENDED_MAX) {
                ended.clear(); // some dropped rows then stay cached a little longer
            }
            endedTo = contents.log.headPosition();
            ended.put(prefix(range.from()), endedTo);
        } finally {
            writeLock.unlock();
        }
    }

    private boolean hasEnded(long position) {
        if (position >= endedTo || ended.isEmpty()) {
            return false;
        }
        long prefix = kind == Kind.METAS
                ? contents.log.namespace(position) & 0xFFFFFFFFL
                : prefix(contents.log.key(position));
        Long head = ended.get(prefix);
        return head != null && position < head;
    }

    /** The key's prefix as a number. A key that is shorter than the prefix belongs to no range that has one. */
    private long prefix(byte[] key) {
        long prefix = 0;
        for (int i = 0; i < kind.prefixBytes; i++) {
            prefix = prefix << 8 | (i < key.length ? key[i] & 0xFF : 0);
        }
        return prefix;
    }

    // ---- statistics

    public void stats(String name, Map<String, Long> stats) {
        stats.put(name + "_hits", hits.sum());
        stats.put(name + "_misses", misses.sum());
        writeLock.lock();
        try {
            stats.put(name + "_rows", contents.index.used());
            stats.put(name + "_live_bytes", live);
            stats.put(name + "_bytes", (long) contents.log.segments() * RowLog.SEGMENT_BYTES + contents.index.bytes());
            stats.put(name + "_evictions", evicted);
        } finally {
            writeLock.unlock();
        }
        stats.put(name + "_capacity_bytes", bytes);
        stats.put(name + "_whole_versions", completeVersions.size());
    }
}
