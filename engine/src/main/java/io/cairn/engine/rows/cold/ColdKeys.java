package io.cairn.engine.rows.cold;

import io.cairn.engine.rows.ColdReads;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.HeadAttributes;
import io.cairn.engine.rows.LoadedKeys;
import io.cairn.engine.rows.Overwrites;
import io.cairn.engine.rows.PointReaderState;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.buffer.Memtable;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.cache.RowCache;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.time.Stopwatch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the keys that the row cache lacks. It is the entry point of this package, whose description has a diagram.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ColdKeys implements ColdReads {
    /** Proves without I/O that a key does not exist. */
    @FunctionalInterface
    public interface Absence {
        /** Whether a key certainly has no row in META, neither in the write buffer nor in the files. */
        boolean isProved(int hash, int namespace, byte[] key);
    }

    /**
     * A replay calls {@link #load} with thousands of keys at once, and the point reader takes its batches in order. It
     * therefore gets only this many batches of {@link #BULK_KEYS} at a time, which leaves room for clients in its queue.
     */
    static final int BULK_BATCHES = 3;

    private static final int BULK_KEYS = 32;

    private final Semaphore bulkBatches = new Semaphore(BULK_BATCHES, true);
    private final RocksDatabase database;
    private final WriteBuffer buffer;
    private final Absence absence;
    private final ValueFirstReads valueFirst;
    private final KeyLookup.Store store;
    private final KeyReader reader;
    private final MultiGets multiGets;
    private final PointReaderKeeper points;
    private final RecentKeys declined = new RecentKeys();
    private final AnswerCheck check;
    private final UnreadOverwrites overwrites;

    /** Null if the store has no row cache, in which case nothing can be prefetched. */
    private final @Nullable RowCache metas;

    /** @param configured the options before the database has decided whether its reads are direct */
    public ColdKeys(
            RocksDatabase database,
            WriteBuffer buffer,
            @Nullable RowCache metas,
            Absence absence,
            Path directory,
            RocksOptions configured) {
        this.database = database;
        this.buffer = buffer;
        this.absence = absence;
        this.valueFirst = new ValueFirstReads(database);
        this.metas = metas;
        this.multiGets = new MultiGets(database);
        this.points = new PointReaderKeeper(database, directory, configured, metas != null);
        this.check = new AnswerCheck(database, buffer);
        this.store =
                new KeyLookup.Store(buffer, metas, new RecentKeys(), new RecentKeys(), valueFirst, declined, check);
        this.reader = new KeyReader(database, store);
        UnreadOverwrites.Coldness coldness = (hash, namespace, key) ->
                (metas == null || metas.peek(hash, namespace, key, SplitRow.HEAD_MAX_BYTES) == null)
                        && !buffer.mayContainKey(hash)
                        && !absence.isProved(hash, namespace, key);
        this.overwrites = new UnreadOverwrites(database, coldness, valueFirst, store.headReads());
    }

    // ---- single keys

    /** Returns the meta row or only the head of a key that the row cache has missed. */
    public byte @Nullable [] head(int hash, int namespace, byte[] key, ReadMode mode) {
        return absence.isProved(hash, namespace, key) ? null : read(new WantedKey(namespace, key, false), hash, mode);
    }

    /** Returns the complete meta row of a key that the row cache lacks, or of which it has only the given head. */
    public byte @Nullable [] complete(int hash, int namespace, byte[] key, byte @Nullable [] head, ReadMode mode) {
        return head == null && absence.isProved(hash, namespace, key)
                ? null
                : read(new WantedKey(namespace, key, true), hash, mode);
    }

    private byte @Nullable [] read(WantedKey key, int hash, ReadMode mode) {
        byte[] loaded = loadWithPointReader(key, hash, mode);
        if (loaded == null || (key.needsValue() && SplitRow.isHead(loaded))) {
            return reader.read(key, hash, mode);
        }
        return loaded == RowChanges.DELETED ? null : loaded;
    }

    /** Returns what the row cache has after the point reader has looked a key up, or null if it cannot do so. */
    private byte @Nullable [] loadWithPointReader(WantedKey key, int hash, ReadMode mode) {
        PointReader running = points.running();
        if (running == null || metas == null || declined.contains(hash)) {
            return null;
        }
        KeyLookup lookup = KeyLookup.forPrefetch(store, key, hash);
        if (lookup == null) {
            return null;
        }
        if (!mode.mayWait()) {
            throw WouldBlockException.INSTANCE;
        }
        await(running, new KeyLookup[] {lookup});
        return metas.peek(hash, key.namespace(), key.name(), Integer.MAX_VALUE);
    }

    // ---- declared keys

    @Override
    public boolean isCold(WantedKey key) {
        if (metas == null) {
            return false;
        }
        int hash = RowHash.of(key.namespace(), key.name());
        byte[] cached = store.cachedHead(key, hash);
        return (cached == null
                        ? !absence.isProved(hash, key.namespace(), key.name())
                        : KeyLookup.lacksValue(key, cached))
                && !buffer.mayContainKey(hash)
                && !needsNoHead(key, hash);
    }

    private boolean needsNoHead(WantedKey key, int hash) {
        return key.isOverwritten() && overwrites.find(hash, key.namespace(), key.name()) != HeadAttributes.NONE;
    }

    @Override
    public boolean isInMemory(WantedKey key) {
        if (metas == null) {
            return false;
        }
        int hash = RowHash.of(key.namespace(), key.name());
        byte[] cached = store.cachedHead(key, hash);
        return cached == null
                ? absence.isProved(hash, key.namespace(), key.name()) || needsNoHead(key, hash)
                : !SplitRow.isInRows(cached) && !(key.needsValue() && SplitRow.isHead(cached));
    }

    @Override
    public boolean isProbablyInMemory(WantedKey key) {
        if (isInMemory(key)) {
            return true;
        }
        int hash = RowHash.of(key.namespace(), key.name());
        byte[] cached = store.cachedHead(key, hash);
        return (cached == null || !SplitRow.isInRows(cached)) && buffer.mayContainKey(hash);
    }

    @Override
    public @Nullable CompletableFuture<LoadedKeys> startLoad(List<WantedKey> keys) {
        PointReader running = points.running();
        return running == null ? null : start(running, pointLookups(keys));
    }

    private @Nullable KeyLookup[] pointLookups(List<WantedKey> keys) {
        @Nullable KeyLookup[] lookups = new KeyLookup[keys.size()];
        for (int i = 0; i < lookups.length; i++) {
            WantedKey key = keys.get(i);
            int hash = RowHash.of(key.namespace(), key.name());
            lookups[i] = declined.contains(hash) ? null : KeyLookup.forPrefetch(store, key, hash);
        }
        return lookups;
    }

    private @Nullable CompletableFuture<LoadedKeys> start(PointReader running, @Nullable KeyLookup[] lookups) {
        int count = 0;
        for (KeyLookup lookup : lookups) {
            count += lookup == null ? 0 : 1;
        }
        database.reads().bypassing(count);
        return count == 0 ? null : running.start(lookups);
    }

    /** Waits for lookups, and counts their reads as those of this thread. */
    private void await(PointReader running, @Nullable KeyLookup[] lookups) {
        long begunNanos = Stopwatch.nanos();
        CompletableFuture<LoadedKeys> started = start(running, lookups);
        if (started != null) {
            LoadedKeys loaded = started.join();
            int reads = 0;
            for (int i = 0; i < lookups.length; i++) {
                reads += loaded.reads(i);
            }
            DiskReads.ofThread().delegated(reads, Stopwatch.nanos() - begunNanos);
        }
    }

    /** RocksDB loads the keys that the point reader has not. The last key of each MultiGet is read alone, to sample the disk's latency. */
    @Override
    public long load(List<WantedKey> keys) {
        if (metas == null) {
            return 0;
        }
        long bytes = 0;
        List<WantedKey> left = keys;
        PointReader running = points.running();
        if (running != null) {
            for (int from = 0; from < keys.size(); from += BULK_KEYS) {
                bytes += loadInBulk(running, keys.subList(from, Math.min(keys.size(), from + BULK_KEYS)));
            }
            left = keys.stream().filter(this::isCold).toList();
        }
        for (int from = 0; from < left.size(); ) {
            int last = Math.min(left.size(), from + database.reads().batchLookups()) - 1;
            bytes += loadTogether(left.subList(from, last)) + loadWithRocks(left.get(last));
            from = last + 1;
        }
        return bytes;
    }

    private long loadInBulk(PointReader running, List<WantedKey> keys) {
        @Nullable KeyLookup[] lookups = pointLookups(keys);
        if (Arrays.stream(lookups).allMatch(Objects::isNull)) {
            return 0;
        }
        bulkBatches.acquireUninterruptibly();
        try {
            await(running, lookups);
        } finally {
            bulkBatches.release();
        }
        return Arrays.stream(lookups)
                .mapToLong(each -> each == null ? 0 : each.bytes())
                .sum();
    }

    private long loadTogether(List<WantedKey> keys) {
        List<KeyLookup> lookups = new ArrayList<>();
        for (WantedKey key : keys) {
            KeyLookup lookup = KeyLookup.forPrefetch(store, key, RowHash.of(key.namespace(), key.name()));
            if (lookup != null) {
                lookups.add(lookup);
            }
        }
        multiGets.run(lookups);
        return lookups.stream().mapToLong(KeyLookup::bytes).sum();
    }

    private long loadWithRocks(WantedKey key) {
        KeyLookup lookup = KeyLookup.forPrefetch(store, key, RowHash.of(key.namespace(), key.name()));
        if (lookup == null) {
            return 0;
        }
        reader.run(lookup, ReadMode.PREFETCH);
        return lookup.bytes();
    }

    // ---- upkeep

    @Override
    public boolean wasValueRead(int hash) {
        return store.valueReads().contains(hash);
    }

    @Override
    public boolean takeValueRead(int hash) {
        return store.valueReads().remove(hash);
    }

    /** @param flush flushes all writes whose batches have begun, or returns false */
    public boolean scanValues(BooleanSupplier flush) {
        return valueFirst.scan(flush);
    }

    @Override
    public void assumesHead() {
        valueFirst.forget();
    }

    @Override
    public Overwrites overwrites() {
        return overwrites;
    }

    /** Must be called after RocksDB has received a memtable, and before its rows leave the write buffer. */
    public void flushed(Memtable memtable) {
        PointReader running = points.running();
        if (running != null) {
            running.flushed();
        }
        valueFirst.flushed(memtable);
        overwrites.flushed(memtable);
    }

    /**
     * Starts, stops and maintains the point reader. Call it about once per second.
     *
     * @param partitionBytes the size of all filters and indexes
     */
    public void review(long storeBytes, long partitionBytes) {
        points.review(storeBytes, partitionBytes);
        declined.clear();
    }

    public void closeDeletedFiles() {
        PointReader running = points.running();
        if (running != null) {
            running.closeDeletedFiles();
        }
    }

    @Override
    public PointReaderState pointReaderState() {
        return points.state();
    }

    /** Adds statistics under their INFO names, after those of the database. */
    public void stats(Map<String, Long> stats) {
        valueFirst.stats(stats);
        overwrites.stats(stats);
        points.stats(stats);
        check.stats(stats);
    }

    /** Adds only the statistics about memory. */
    public void memoryStats(Map<String, Long> stats) {
        points.memoryStats(stats);
        overwrites.stats(stats);
    }

    /** Ends all loads, and waits for the reads in flight. The database must still be open. */
    public void close() {
        overwrites.close();
        points.close();
    }
}
