package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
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
 * Hot rows of a family, and keys known to be absent, in front of RocksDB: bounded in bytes, outside the heap.
 *
 * <p>Reads take no lock; commits, and readers that add what they found, do. Each key has a stamp, as {@link CommitListener} explains.
 *
 * <p>Of a version that began while the cache was there, or was read as a whole, it may have every row, but for a few that it knows of ({@link
 * CompleteCollections}). What else it lacks of such a version is not there: RocksDB need not be asked, which takes longest to find out
 * what it does not have.
 *
 * <p>Rows of a namespace or a version that has ended are not searched for: they are never read again, no other gets its number, and
 * they make way first.
 *
 * <p>A full cache whose rows are asked for admits what was read only if it is asked for again ({@link Doorkeeper}). That does not hold for what
 * is written.
 *
 * <p>Eviction is a clock over the log: when its oldest segment must make room, rows read since the last round move to the
 * front, and so do others while there is more waste than data; the rest goes. A bucket that is full lets go of one row in
 * the same way.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RowCache implements CommitListener {
    /** Found instead of a row: nothing is known. By identity. */
    public static final byte[] MISS = new byte[0];

    /** More would let readers add more of what they found while others wrote; fewer take less time from processor to processor. */
    private static final int STAMPS = 1 << 12;

    /** Where fewer than one row in so many was read again, the cache does not hold what is asked for, and takes what it gets. */
    private static final int WANTED_SHARE = 5;

    private static final int ENDED_MAX = 10_000;

    /** Rows are drawn at random where one in so many places has one of them. */
    private static final int PLACES_PER_ROW_MAX = 256;

    /** So often are places drawn where none of them has a row of the version. */
    private static final int ROUNDS_MAX = 16;

    /** What rows a cache is for. */
    public enum Kind {
        /** META: every row that is written is kept, since the next write to its key needs it. */
        METAS(Family.META, MetaKey.NAMESPACE_BYTES, true, RowLog.RECORD_MAX, RowIndex.WAYS, 60),
        /**
         * ROWS: what was read is kept, and what is written under a version of which all rows are here; many other rows are
         * written once and read in long walks, if at all.
         */
        ELEMENTS(Family.ROWS, 8, false, 9 << 10, RowIndex.WAYS_TO_KEEP_ALL, 44),
        /** SCORES, but only rows that are read by their keys, nodes of indexes, which have FF bytes for a score. */
        NODES(Family.SCORES, 8, true, RowLog.RECORD_MAX, RowIndex.WAYS, 96) {
            @Override
            boolean holds(byte[] key) {
                for (int i = SCORE_AT; i < SCORE_END; i++) {
                    if (i >= key.length || key[i] != -1) {
                        return false;
                    }
                }
                return true;
            }
        };

        private static final int SCORE_AT = 8;
        private static final int SCORE_END = 16;

        private final Family family;

        /** Bytes at the front of full keys that rows of one namespace or version have in common. */
        private final int prefixBytes;

        private final boolean keepsWritten;
        private final int recordMax;
        private final int ways;

        /** Of the cache's share, for each slot of the index at its largest. */
        private final int bytesPerSlot;

        Kind(Family family, int prefixBytes, boolean keepsWritten, int recordMax, int ways, int bytesPerSlot) {
            this.family = family;
            this.prefixBytes = prefixBytes;
            this.keepsWritten = keepsWritten;
            this.recordMax = recordMax;
            this.ways = ways;
            this.bytesPerSlot = bytesPerSlot;
        }

        /** Whether rows of a key are kept at all. */
        boolean holds(byte[] key) {
            return true;
        }
    }

    /** No cache takes rows of so many bytes. */
    public static final int TOO_LONG = RowLog.RECORD_MAX + 1;

    /** A row that was read behind the cache, as {@link #fill} takes it. */
    public record Row(int hash, int namespace, byte[] key, byte @Nullable [] row) {}

    private record Contents(RowLog log, RowIndex index) {}

    private final Kind kind;
    private final long bytes;
    private final CacheMemory memory;
    private final ReentrantLock changing = new ReentrantLock();
    private final AtomicIntegerArray stamps = new AtomicIntegerArray(STAMPS);
    private final Applier applier = new Applier();
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    /** Namespaces or versions that have ended, and where the log was then: hints, under the lock. */
    private final Map<Long, Long> ended = new HashMap<>();

    /** Behind all rows of those. */
    private long endedTo;

    private final CompleteCollections whole = new CompleteCollections();
    private volatile Contents contents;

    /** Whether many of the rows that were the oldest last had been read since they came. */
    private boolean isWanted;

    /** From when that is so. */
    private @Nullable Doorkeeper doorkeeper;

    private int unused; // kept, so that looking is not optimised away
    private long live;
    private long evicted;

    /** A cache of about so many bytes. */
    RowCache(Kind kind, long bytes) {
        this(kind, bytes, new CacheMemory(bytes));
    }

    /** A cache that may always have about so many bytes of some memory, and more while others do not need it. */
    public RowCache(Kind kind, long bytes, CacheMemory memory) {
        this.kind = kind;
        this.bytes = bytes;
        this.memory = memory;
        long slotsMax = (long) share() * RowLog.SEGMENT_BYTES / kind.bytesPerSlot;
        this.contents = new Contents(newLog(), new RowIndex(memory, kind.ways, slotsMax));
    }

    private RowLog newLog() {
        return new RowLog(memory.segmentsMost(), firstSegment(0), firstSegment(1));
    }

    private ByteBuffer firstSegment(int before) {
        return Objects.requireNonNull(memory.segment(this, before), "a cache always gets its first segments");
    }

    /** What it may take. */
    public long capacityBytes() {
        return bytes;
    }

    /** Segments that it may have whatever others need. */
    int share() {
        return CacheMemory.segments(bytes);
    }

    // ---- readers

    /** The key's row, {@link RowChanges#DELETED} if it is known to have none, or {@link #MISS}. */
    public byte[] find(int hash, int namespace, byte[] key) {
        Contents now = contents;
        RowIndex.Table table = now.index.table(hash);
        boolean seenAll = true;
        int learned = whole.learnedCount();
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
        // Asked last: a row that was there when this began is found.
        if (seenAll
                && now.index.isStillIn(table, hash)
                && whole.provesAbsent(hash, key)
                && whole.learnedCount() == learned) {
            hits.increment();
            return RowChanges.DELETED;
        }
        misses.increment();
        return MISS;
    }

    /**
     * About so many rows of a version, each drawn from all with the same probability. None if not all are known to be here, or if they
     * are so few among others that it would take long.
     *
     * <p>Places of the index are drawn, and what is found there is taken if it is of the version: all are looked at together, so that
     * they come from main memory side by side.
     *
     * @param from begins with the version
     * @param count about how many rows the version has
     */
    public List<RowCursor.Pick> random(byte[] from, long count, int wanted, RandomGenerator random) {
        Contents now = contents;
        long version = prefix(from);
        long places = now.index.places();
        if (count < places / PLACES_PER_ROW_MAX || !whole.lacksNone(version)) {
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
                positions[found] = position; // mostly 0: a branch would be guessed wrong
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

    /** The first bytes of the key's row, if that is here; no use of it that counts. */
    public byte @Nullable [] peekPrefix(int hash, int namespace, byte[] key, int most) {
        Contents now = contents;
        RowIndex.Table table = now.index.table(hash);
        for (int slot = table.bucket(hash), end = table.bucketEnd(hash); slot < end; slot++) {
            long position = table.position(slot, hash);
            byte[] row = position == 0 ? RowLog.OTHER : now.log.read(position, hash, namespace, key, most);
            if (row != RowLog.OTHER) {
                return row == RowLog.TORN || row == RowChanges.DELETED ? null : row;
            }
        }
        return null;
    }

    /**
     * Looks at the records of these hashes: at all places in the index, then at all records. Each loop is short, so that the processor
     * is far ahead of what it waits for.
     */
    public int touch(int[] hashes, int count) {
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
            RowIndex.Table table = now.index.table(hashes[i]);
            for (int slot = table.bucket(hashes[i]), end = table.bucketEnd(hashes[i]); slot < end; slot++) {
                long position = table.position(slot, hashes[i]);
                if (position != 0 && found < count) { // two of a hash are rare
                    positions[found++] = position;
                }
            }
        }
        return seen + now.log.touch(positions, found);
    }

    /** To be noted before what is behind the cache is read for {@link #fill}. */
    public int stamp(int hash) {
        return stamps.get(hash & (STAMPS - 1));
    }

    /** Adds what was read behind the cache, unless the key may have been written since the stamp, or another thread is at work here. */
    public void fill(int hash, int namespace, byte[] key, byte @Nullable [] row, int stamp) {
        if (!kind.holds(key) || RowLog.recordBytes(key, row) > kind.recordMax || !changing.tryLock()) {
            return;
        }
        try {
            if (stamp(hash) == stamp && locate(hash, namespace, key) < 0 && admits(hash)) {
                insert(hash, namespace, key, row, false);
            }
        } finally {
            changing.unlock();
        }
    }

    /**
     * Adds rows for which nobody has asked yet. They are the newest, and no commit is under way.
     *
     * @return false if the cache is full
     */
    public boolean refill(List<Row> rows) {
        int[] hashes = new int[rows.size()];
        Arrays.setAll(hashes, i -> rows.get(i).hash);
        changing.lock();
        try {
            unused += touch(hashes, hashes.length);
            for (Row row : rows) {
                int size = RowLog.recordBytes(row.key, row.row);
                if (size > kind.recordMax) {
                    whole.lacks(row.hash, row.key);
                } else if (!contents.log.hasRoom(size) && contents.log.segments() >= share()) {
                    return false;
                } else if (row.row != null && locate(row.hash, row.namespace, row.key) < 0) {
                    insert(row.hash, row.namespace, row.key, row.row, false);
                }
            }
            return true;
        } finally {
            changing.unlock();
        }
    }

    /**
     * Makes a version that is older than the cache one of which it has every row.
     *
     * @param refill {@linkplain #refill adds} all rows that the version has when it is called, and says whether it could
     */
    public boolean complete(long version, BooleanSupplier refill) {
        boolean isComplete = false;
        change(() -> whole.learns(version));
        try {
            isComplete = refill.getAsBoolean();
        } finally {
            change(isComplete ? whole::learned : () -> whole.ends(version));
        }
        return isComplete;
    }

    private void change(Runnable change) {
        changing.lock();
        try {
            change.run();
        } finally {
            changing.unlock();
        }
    }

    /** Whether a row that was only read may take another's place, if that is likely to be asked for again. */
    private boolean admits(int hash) {
        if (!isWanted) {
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
        changing.lock();
        try {
            if (ofVersions) {
                batch.begun().forEach(whole::begins);
                batch.ended().forEach(whole::ends);
            }
            if (kind == Kind.ELEMENTS) { // what is popped was not looked for before
                int[] deleted = changes.hashesOfDeleted();
                unused += touch(deleted, deleted.length);
            }
            changes.visit(applier);
        } catch (RuntimeException | Error e) {
            whole.giveUp(); // it is not known what is missing now
            throw e;
        } finally {
            changing.unlock();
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
            if ((slot >= 0 || kind.keepsWritten || whole.has(key)) && RowLog.recordBytes(key, row) <= kind.recordMax) {
                insert(hash, namespace, key, row, slot >= 0);
                return;
            }
            whole.lacks(hash, key);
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
            } else if (replaced(hash, slot, key, null) && whole.provesAbsent(hash, key)) {
                advance(hash); // the version says that there is no such row; a record would be in the way of random()
                drop(contents.index.table(hash), slot);
            }
        }
    }

    /**
     * A key was written that the cache has no record of, or it lets go of a record. While it has one, no reader adds another: then the
     * stamp, which processors would have to fetch from each other, stays as it is.
     */
    private void advance(int hash) {
        int at = hash & (STAMPS - 1);
        stamps.lazySet(at, stamps.get(at) + 1);
    }

    private boolean replaced(int hash, int slot, byte[] key, byte @Nullable [] row) {
        Contents now = contents;
        return now.log.replace(now.index.table(hash).position(slot), key, row);
    }

    /** The key's slot in its table, or -1. Under the lock. */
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

    /** @param replaces whether the key has a record, whose place in the index is taken at once: no reader must miss both */
    private void insert(int hash, int namespace, byte[] key, byte @Nullable [] row, boolean replaces) {
        int size = RowLog.recordBytes(key, row);
        reserve(size);
        Contents now = contents;
        int slot = replaces ? locate(hash, namespace, key) : -1; // making room may have let go of it
        RowIndex.Table table = now.index.table(hash);
        if (slot < 0) {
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

    /** The slot for a new row; in a full bucket, if it can be, that of a row that is never read again. */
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

    /** Lets go of a row that may still be read. */
    private void evict(RowIndex.Table table, int slot) {
        long position = table.position(slot);
        int hash = contents.log.hash(position);
        if (whole.any() && !contents.log.isAbsent(position) && !hasEnded(position)) {
            whole.lacks(hash, contents.log.key(position));
        }
        advance(hash);
        drop(table, slot);
        evicted++;
    }

    private void drop(RowIndex.Table table, int slot) {
        live -= contents.log.size(table.position(slot));
        table.free(slot);
    }

    // ---- room

    private void reserve(int size) {
        RowLog log = contents.log;
        if (log.hasRoom(size)) {
            return;
        }
        if (log.isExhausted()) {
            whole.giveUp();
            for (int stamp = 0; stamp < STAMPS; stamp++) {
                advance(stamp);
            }
            memory.giveBack(log.releaseAll());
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
        if (!log.hasRoom(size)) {
            throw new IllegalStateException("no room after cleaning");
        }
    }

    /** Makes room for another cache, if this one has more than its share and no thread is at work here. */
    @Nullable
    ByteBuffer giveUpOldest() {
        if (!changing.tryLock()) {
            return null;
        }
        try {
            return contents.log.segments() > share() ? emptyOldest(false) : null;
        } finally {
            changing.unlock();
        }
    }

    /** Takes the oldest segment; what is to be kept goes into the newest, which is empty then, and has room for the largest record after it. */
    private ByteBuffer emptyOldest(boolean keeps) {
        RowLog log = contents.log;
        boolean wasteful = live < (long) log.segments() * RowLog.SEGMENT_BYTES * 7 / 10;
        int kept = 0;
        int rows = 0;
        int read = 0;
        int size;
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
        isWanted = read > rows / WANTED_SHARE;
        ByteBuffer segment = log.releaseOldest();
        if (!ended.isEmpty()) {
            long oldest = log.oldest();
            ended.values().removeIf(head -> head <= oldest);
        }
        return segment;
    }

    private static int slotOf(RowIndex.Table table, int hash, long position) {
        for (int slot = table.bucket(hash), end = table.bucketEnd(hash); slot < end; slot++) {
            if (table.position(slot, hash) == position) {
                return slot;
            }
        }
        return -1;
    }

    // ---- what has ended

    /** Rows of a range are never read again: they make way first, if it is a whole namespace or version. */
    public void ended(RowRange range) {
        if (range.from().length != kind.prefixBytes) {
            return;
        }
        changing.lock();
        try {
            if (ended.size() == ENDED_MAX) {
                ended.clear(); // then some stay a little longer
            }
            endedTo = contents.log.headPosition();
            ended.put(prefix(range.from()), endedTo);
        } finally {
            changing.unlock();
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

    /** The first bytes of a key as a number; a key too short for a prefix is in no range that has one. */
    private long prefix(byte[] key) {
        long prefix = 0;
        for (int i = 0; i < kind.prefixBytes; i++) {
            prefix = prefix << 8 | (i < key.length ? key[i] & 0xFF : 0);
        }
        return prefix;
    }

    // ---- figures

    public void stats(String name, Map<String, Long> stats) {
        stats.put(name + "_hits", hits.sum());
        stats.put(name + "_misses", misses.sum());
        changing.lock();
        try {
            stats.put(name + "_rows", contents.index.used());
            stats.put(name + "_live_bytes", live);
            stats.put(name + "_bytes", (long) contents.log.segments() * RowLog.SEGMENT_BYTES + contents.index.bytes());
            stats.put(name + "_evictions", evicted);
        } finally {
            changing.unlock();
        }
        stats.put(name + "_capacity_bytes", bytes);
        stats.put(name + "_whole_versions", whole.size());
    }
}
