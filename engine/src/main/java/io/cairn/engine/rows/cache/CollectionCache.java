package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.CollectionPart;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.IndexedCursor;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The part of the row cache that holds medium collections whole. Each {@link CollectionPart} that a command has read
 * completely is one record, a {@link CollectionPage}, which commits change in place.
 *
 * <p>A record's key is the version, and its namespace is the part. All parts of a version share one hash and one stamp,
 * which every commit to the version advances ({@link CommitListener}). A page that was read during a commit may have any
 * of its rows, and is correct once the commit has been applied to it.
 *
 * <p>A collection that is too large gets a <i>marker</i> instead, which holds its number of rows. It is not read in
 * vain again until it has lost a quarter of them, or evictions or many commits have removed the marker.
 *
 * <p>A hash or set in rows is cached when a command reads all of it, and a sorted set when a command reads most of it by
 * rank, up to 16 KiB and 1,024 elements. Such a read bypasses the range cache, and does not evict the rows of a store
 * that fits into the cache. HKEYS has a record of its own without the values, with which HGETALL finds long values that
 * are cached by key.
 *
 * <p>A cursor copies the record, so short ranges stay with the range cache, and so do streams, which are read at their
 * ends. Lists, JSON documents and Bloom filters already have pages that are cached by key, and so do strings of up to 2
 * MiB.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CollectionCache implements CommitListener {
    /** The most bytes of names and values in a cached collection. */
    public static final int MAX_BYTES = CollectionPage.MAX_DATA_BYTES;

    /** The kind of its records in the {@link RowRing}. */
    static final int KIND = RowCache.Kind.values().length;

    private static final CollectionPart[] PARTS = CollectionPart.values();
    private static final int STAMPS = 1 << 14;
    private static final int COMMITS_PER_MARKER = 256;
    private static final int MARKER_BYTES = Character.BYTES;

    /** Reads from the underlying store. */
    @FunctionalInterface
    public interface Source {
        /** Passes a cursor over a range to {@code reader}, and returns its result, or null to give up. */
        byte @Nullable [] read(byte[] from, byte[] to, Function<RowCursor, byte @Nullable []> reader);
    }

    private final RowRing ring;
    private final AtomicIntegerArray stamps = new AtomicIntegerArray(STAMPS);
    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private volatile boolean admits = true;

    CollectionCache(RowRing ring) {
        this.ring = ring;
        ring.register(KIND, () -> {
            for (int stamp = 0; stamp < STAMPS; stamp++) {
                advance(stamp);
            }
        });
    }

    /** Sets whether reads add collections. They must not evict the rows of a store that fits into the cache. */
    void admit(boolean now) {
        admits = now;
    }

    // ---- readers

    /**
     * Opens a cursor over a range of one collection. Returns null if the collection is too large, or if it is not cached
     * and there is no source.
     *
     * @param count approximate number of rows in the collection
     */
    public @Nullable IndexedCursor cursor(
            CollectionPart part, byte[] from, byte[] to, long count, @Nullable Source source) {
        if (count > CollectionPage.MAX_ROWS) {
            return null;
        }
        byte[] version = Arrays.copyOf(from, Long.BYTES);
        byte[] page = read(part, version, source != null, CollectionCache::copy);
        if (page.length > MARKER_BYTES) {
            hits.increment();
        } else if (source == null
                || !admits
                || (page.length == MARKER_BYTES && count > ByteBuffer.wrap(page).getChar() * 3L / 4)) {
            return null;
        } else {
            misses.increment();
            page = load(part, version, count, source);
        }
        return page == null ? null : new CollectionPage(ByteBuffer.wrap(page)).cursor(from, to);
    }

    /**
     * Like {@link RowCache#find}, for a row of ROWS. It does not count as an access, because one hot element is no reason
     * to keep all the others.
     */
    public byte[] find(byte[] key) {
        if (key.length < Long.BYTES) {
            return RowCache.MISS;
        }
        byte[] row = read(
                CollectionPart.ELEMENTS,
                Arrays.copyOf(key, Long.BYTES),
                false,
                page -> isMarker(page) ? RowCache.MISS : new CollectionPage(page).get(key));
        if (row != RowCache.MISS) {
            hits.increment();
        }
        return row;
    }

    private byte[] read(CollectionPart part, byte[] version, boolean isAccess, Function<ByteBuffer, byte[]> reader) {
        int hash = RowHash.of(version);
        RowLog log = ring.log();
        RowIndex.Table table = ring.index.table(hash);
        for (int slot = table.bucket(hash), end = table.bucketEnd(hash); slot < end; slot++) {
            long position = table.position(slot, hash);
            byte[] found = position == 0
                    ? RowLog.OTHER
                    : log.readInPlace(position, KIND, hash, part.ordinal(), version, reader);
            if (found != RowLog.OTHER && found != RowLog.TORN) {
                if (isAccess && found.length > MARKER_BYTES && !log.isRecent(position)) {
                    table.setReferenced(slot, true);
                }
                return found;
            }
        }
        return RowCache.MISS;
    }

    private static byte[] copy(ByteBuffer record) {
        byte[] bytes = new byte[record.limit()];
        record.get(0, bytes);
        return bytes;
    }

    private static boolean isMarker(ByteBuffer record) {
        return record.limit() == MARKER_BYTES;
    }

    private byte @Nullable [] load(CollectionPart part, byte[] version, long count, Source source) {
        int hash = RowHash.of(version);
        int stamp = stamps.get(hash & (STAMPS - 1));
        byte[] page = source.read(
                version, key(RangeCache.version(version) + 1), rows -> CollectionPage.read(part, rows, count));
        if (page != null && new CollectionPage(ByteBuffer.wrap(page)).count() == 0) {
            return page; // the version is not committed yet, or has been collected
        }
        ring.lock.lock();
        try {
            if (page == null) {
                store(
                        part,
                        hash,
                        version,
                        ByteBuffer.allocate(MARKER_BYTES).putChar((char) count).array());
            } else if (stamps.get(hash & (STAMPS - 1)) == stamp) {
                store(part, hash, version, page);
            }
        } finally {
            ring.lock.unlock();
        }
        return page;
    }

    private static byte[] key(long version) {
        return ByteBuffer.allocate(Long.BYTES).putLong(version).array();
    }

    // ---- changes, under the lock

    @Override
    public void committed(BatchRows batch) {
        if (batch.of(Family.ROWS).isEmpty()
                && batch.of(Family.SCORES).isEmpty()
                && batch.ended().isEmpty()) {
            return;
        }
        ring.lock.lock();
        try {
            batch.ended().forEach(version -> ended(key(version)));
            apply(Family.ROWS, batch.of(Family.ROWS));
            apply(Family.SCORES, batch.of(Family.SCORES));
        } catch (RuntimeException | Error e) {
            ring.clear(); // any row of this batch may be outdated, also in the other kinds
            throw e;
        } finally {
            ring.lock.unlock();
        }
    }

    private void ended(byte[] version) {
        int hash = RowHash.of(version);
        advance(hash);
        for (CollectionPart part : PARTS) {
            forget(part, hash, version);
        }
    }

    /** Takes consecutive changes of one version together, so that a collection without a page costs one lookup. */
    private void apply(Family family, RowChanges changes) {
        for (int first = 0, end; first < changes.size(); first = end) {
            end = first + 1;
            if (changes.key(first).length < Long.BYTES) {
                continue;
            }
            byte[] version = Arrays.copyOf(changes.key(first), Long.BYTES);
            while (end < changes.size() && belongsTo(version, changes.key(end))) {
                end++;
            }
            int hash = RowHash.of(version);
            advance(hash);
            for (CollectionPart part : PARTS) {
                boolean hasRecord = part.family() == family;
                for (int i = first; i < end && hasRecord; i++) {
                    hasRecord = change(part, hash, version, changes.key(i), changes.row(i));
                }
            }
        }
    }

    private static boolean belongsTo(byte[] version, byte[] key) {
        return key.length >= Long.BYTES && RangeCache.version(key) == RangeCache.version(version);
    }

    /** Applies one change, and returns false if there is no page. */
    private boolean change(CollectionPart part, int hash, byte[] version, byte[] key, byte[] row) {
        long position = position(part, hash, version);
        ByteBuffer record = position == 0 ? null : ring.log().row(position);
        if (record == null || isMarker(record)) {
            if (record != null && stamps.get(hash & (STAMPS - 1)) % COMMITS_PER_MARKER == 0) {
                forget(part, hash, version); // its long values may have been replaced
            }
            return false;
        }
        CollectionPage page = new CollectionPage(record);
        byte[] value = row == RowChanges.DELETED || part.hasValue(key) ? row : CollectionPage.NO_VALUE;
        if (!ring.log().edit(position, () -> page.change(key, value))) {
            byte[] rebuilt = page.rebuiltWith(key, value);
            if (rebuilt == null || !store(part, hash, version, rebuilt)) {
                forget(part, hash, version);
            }
        }
        return true;
    }

    private boolean store(CollectionPart part, int hash, byte[] version, byte[] record) {
        long position = position(part, hash, version);
        return (position != 0 && ring.log().replace(position, version, record))
                || (ring.makeRoom(RowLog.recordBytes(version, record))
                        && ring.insert(KIND, hash, part.ordinal(), version, record, position != 0));
    }

    private long position(CollectionPart part, int hash, byte[] version) {
        int slot = ring.locate(KIND, hash, part.ordinal(), version);
        return slot < 0 ? 0 : ring.index.table(hash).position(slot);
    }

    private void forget(CollectionPart part, int hash, byte[] version) {
        int slot = ring.locate(KIND, hash, part.ordinal(), version);
        if (slot >= 0) {
            ring.drop(ring.index.table(hash), slot);
        }
    }

    private void advance(int hash) {
        int at = hash & (STAMPS - 1);
        stamps.lazySet(at, stamps.get(at) + 1);
    }

    /** An estimate of the disk reads that hits have saved. A missed collection is usually prefetched, and then found. */
    long savedReads() {
        return hits.sum() - misses.sum();
    }

    void stats(Map<String, Long> stats, long capacityBytes) {
        stats.put("collection_cache_hits", hits.sum());
        stats.put("collection_cache_misses", misses.sum());
        stats.put("collection_cache_capacity_bytes", capacityBytes);
        ring.lock.lock();
        try {
            ring.stats(KIND, "collection_cache", stats);
        } finally {
            ring.lock.unlock();
        }
    }
}
