package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.CompressionRatios;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Corruption;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.GapCursor;
import io.cairn.engine.rows.Gaps;
import io.cairn.engine.rows.MemoryPool;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.ReadPool;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowFiles;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.buffer.Memtable;
import io.cairn.engine.rows.buffer.Table;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.bulk.BulkLoad;
import io.cairn.engine.rows.bulk.NewFiles;
import io.cairn.engine.rows.cache.CachedRows;
import io.cairn.engine.rows.cache.CommitListener;
import io.cairn.engine.rows.cache.KeyFilter;
import io.cairn.engine.rows.cache.RandomKeys;
import io.cairn.engine.rows.cache.RangeCache;
import io.cairn.engine.rows.cache.RangeCursor;
import io.cairn.engine.rows.cache.RowCache;
import io.cairn.engine.rows.rocks.BackgroundErrors;
import io.cairn.engine.rows.rocks.CacheHitEstimator;
import io.cairn.engine.rows.rocks.CompactionPacer;
import io.cairn.engine.rows.rocks.CompressionStatistics;
import io.cairn.engine.rows.rocks.CopySize;
import io.cairn.engine.rows.rocks.ManifestCopy;
import io.cairn.engine.rows.rocks.ReadAhead;
import io.cairn.engine.rows.rocks.RocksCheckpoint;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksDirectory;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.rows.rocks.RocksWriter;
import io.cairn.engine.rows.rocks.SstIngester;
import io.cairn.engine.rows.rocks.StateCopy;
import io.cairn.engine.rows.rocks.TableSizes;
import io.cairn.platform.BootId;
import io.cairn.platform.threads.Threads;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;

/**
 * The on-disk row store: RocksDB behind a write buffer and caches. This class routes reads and writes through these
 * layers.
 *
 * <ul>
 *   <li>Every {@link Family} is a column family whose id is its ordinal. A directory with other ids is rejected.
 *   <li>Rows stay in the {@link WriteBuffer} and reach RocksDB many batches at a time through {@link SstIngester}. This
 *       is invisible to readers.
 *   <li>A crash loses only complete batches. A power failure loses everything that was not flushed (see
 *       {@link #persisted}); a process crash loses only the most recent writes. Closing behaves like a process crash.
 *   <li>A directory with missing or corrupt files is rejected and left unchanged.
 * </ul>
 *
 * <p>Life cycle: {@link #open}, use, close. A bulk load can build the files of a new store. Closing waits for
 * reads in progress; after it, any operation that needs RocksDB throws.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksRowStore implements DiskStore {

    /** The divisor of the row cache size, or of a smaller heap, that gives the size of the range cache on the heap. */
    private static final int RANGES_SHARE = 8;

    /** The divisor that gives the size of the key filter in the same way. */
    private static final int KEYS_SHARE = 16;

    /** Long rows reach RocksDB in a single write batch together with those of a full memtable, and must fit into it. */
    private static final long BATCH_BYTES_MAX = Integer.MAX_VALUE - (64L << 20);

    /** The number of copies that RocksDB makes of a long row while it is flushed. */
    private static final int NATIVE_COPIES = 3;

    /** A smaller size disables the row cache. */
    private static final long MIN_CACHE_BYTES = 1 << 10;

    private static final long MIN_RECLAIM_BYTES = 8 << 20;

    private static final long AHEAD_BYTES_MAX = 4 << 20;

    /** The divisor of the block cache size that limits one read-ahead. */
    private static final int AHEAD_SHARE = 16;

    private final RocksDatabase database;
    private final SstIngester files;
    private final RocksWriter writer;
    private final RocksOptions options;
    private final ManifestCopy manifestCopy;
    private final StateCopy stateCopy;
    private final BackgroundErrors backgroundErrors;
    private final ReentrantLock ingesting = new ReentrantLock(); // keeps the state copy out of a flush
    private final @Nullable CachedRows cached;
    private final @Nullable RowCache metas;
    private final @Nullable RowCache elements;
    private final @Nullable RowCache nodes;
    private final @Nullable RangeCache ranges;
    private final KeyFilter keys;

    /** Finding a cached head is wasted work if its value row must be read from disk, so both reads count as one. */
    private final CacheHitEstimator completeReads = new CacheHitEstimator();

    private final KeyFilterRebuilder keysRebuilder;
    private final ReentrantLock writing = new ReentrantLock();

    private final WriteBuffer buffer;
    private final CompactionPacer pacer;
    private final IdleCompactor idle;
    private volatile Runnable beforeFlush = () -> {};

    /** The key ranges in which RocksDB has no live rows, by column family. */
    private final Gaps[] gaps =
            Stream.generate(Gaps::new).limit(Family.values().length).toArray(Gaps[]::new);

    private final RandomKeys randomKeys = new RandomKeys();

    /** The caches above that track commits, in the order in which they must be notified. */
    private final CommitListener[] listeners;

    private final ReadAhead ahead;
    private final TableSizes tables;
    private final CompressionStatistics compression;
    private final @Nullable CacheRefill refill;
    private final ReadPool readPool;

    private RocksRowStore(RocksDatabase database, RocksWriter writer, Path directory, RocksOptions options) {
        this.database = database;
        this.writer = writer;
        this.options = options; // before the write buffer, which may flush at once
        this.readPool = new ReadPool(database.reads());
        this.files = new SstIngester(database, writer, directory);
        this.pacer = new CompactionPacer(database);
        this.manifestCopy = new ManifestCopy(database, directory);
        this.backgroundErrors = new BackgroundErrors(database, directory, options);
        this.stateCopy = new StateCopy(database, directory);
        this.buffer = new WriteBuffer(new Flush(), options.writeBufferBytes(), directory, files.flushedFrame());
        this.idle = new IdleCompactor(database, writer, buffer, options);
        this.tables = new TableSizes(directory);
        this.compression = new CompressionStatistics(database, directory);
        long cacheBytes = options.rowCacheBytes() < MIN_CACHE_BYTES ? 0 : options.rowCacheBytes();
        long heapShareBytes = Math.min(cacheBytes, Runtime.getRuntime().maxMemory());
        this.cached = cacheBytes > 0 ? CachedRows.open(cacheBytes, options.pool()) : null;
        this.metas = cached == null ? null : cached.of(RowCache.Kind.METAS);
        this.elements = cached == null ? null : cached.of(RowCache.Kind.ELEMENTS);
        this.nodes = cached == null ? null : cached.of(RowCache.Kind.NODES);
        this.ranges = cacheBytes > 0 ? new RangeCache(heapShareBytes / RANGES_SHARE) : null;
        this.keys = new KeyFilter(
                heapShareBytes / KEYS_SHARE, !buffer.hasRows(Family.META) && !database.hasRows(Family.META));
        this.keysRebuilder = new KeyFilterRebuilder(keys, writing, this::newWarmer);
        this.refill =
                cached == null ? null : new CacheRefill(database, directory, cached, keys, writing, this::newWarmer);
        this.listeners = Stream.of(randomKeys, keys, metas, elements, nodes, ranges)
                .filter(Objects::nonNull)
                .toArray(CommitListener[]::new);
        this.ahead = new ReadAhead(database::warm, Math.min(AHEAD_BYTES_MAX, options.blockCacheBytes() / AHEAD_SHARE));
    }

    /** Removes the rows of a table from the gaps, after RocksDB has received them. */
    private void splitGaps(Table table) {
        if (table.size() > 0) {
            gaps[table.family().ordinal()].split(table.sorted(List.of()));
        }
    }

    private final class Flush implements WriteBuffer.Target {
        @Override
        public void flush(Memtable memtable, DoubleConsumer progress) {
            awaitListeners();
            // The task syncs the WAL, which takes about half as long as building the files.
            FutureTask<?> task = new FutureTask<>(beforeFlush, null);
            Thread thread = Threads.startDaemon("rows-flush-sync", task);
            MemoryPool.Lease copies = options.pool().lease(NATIVE_COPIES * memtable.heapBytes());
            ingesting.lock();
            try {
                files.flush(memtable, progress, () -> awaitSuccess(thread, task));
                updateCopies();
            } catch (CorruptStoreException e) {
                throw backgroundErrors.recorded(e);
            } finally {
                ingesting.unlock();
                copies.close();
                Threads.join(thread);
            }
            for (Family family : Family.values()) {
                splitGaps(memtable.table(family));
            }
            pacer.flushed(memtable);
        }

        @Override
        public long bytesPerSecond(long filledBytes) {
            backgroundErrors.check();
            updateCopies();
            return pacer.update(filledBytes);
        }
    }

    /** Updates the copies that a salvage needs, unless another thread is flushing and will do so. */
    private void updateCopies() {
        if (ingesting.tryLock()) {
            try {
                manifestCopy.update();
                stateCopy.update();
            } finally {
                ingesting.unlock();
            }
        }
    }

    /** Waits for the thread that runs a task, and throws what the task has thrown. */
    private static void awaitSuccess(Thread thread, FutureTask<?> task) {
        Threads.join(thread);
        try {
            task.get();
        } catch (InterruptedException e) {
            throw new IllegalStateException("the task has already ended", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw (RuntimeException) Objects.requireNonNull(e.getCause());
        }
    }

    /** Waits for the commit in progress, so that no value row reaches RocksDB while an older head is cached. */
    private void awaitListeners() {
        betweenCommits(() -> {});
    }

    /**
     * Opens the store in a directory, which is created if it does not exist.
     *
     * @throws CorruptStoreException if files are missing or corrupt
     */
    public static RocksRowStore open(Path directory, RocksOptions options) {
        return open(directory, options, BootId.current());
    }

    /**
     * Opens the store with a given boot id.
     *
     * @param bootId identifies the lifetime of the page cache
     */
    public static RocksRowStore open(Path directory, RocksOptions options, String bootId) {
        RocksDatabase database = RocksDirectory.open(directory, options, bootId);
        RocksWriter writer = new RocksWriter(database, directory);
        try {
            return new RocksRowStore(database, writer, directory, options);
        } catch (RuntimeException | Error e) {
            writer.close();
            throw e;
        }
    }

    /**
     * Opens the flushed data of a store read-only. After a crash, only SYSTEM is guaranteed to be complete.
     *
     * @throws CorruptStoreException if files are missing or corrupt
     */
    public static RowView openReadOnly(Path directory, RocksOptions options) {
        RocksDirectory.validate(directory);
        return RocksCheckpoint.open(directory, options, false);
    }

    /** The underlying database, for tests. */
    public RocksDB db() {
        return database.db();
    }

    // ---- reads

    @Override
    public byte @Nullable [] get(Family family, byte[] key, ReadOptions mode) {
        if (family.hasNamespace()) {
            int namespace = MetaKey.namespace(key);
            byte[] name = MetaKey.name(key);
            int hash = RowHash.of(namespace, name);
            return family == Family.META
                    ? meta(hash, namespace, name, mode)
                    : readUncached(family, hash, namespace, name, mode);
        }
        return find(cache(family), family, RowHash.of(key), 0, key, mode);
    }

    @Override
    public byte @Nullable [] meta(int hash, int namespace, byte[] key, ReadOptions mode) {
        byte[] cached = metas == null ? RowCache.MISS : metas.find(hash, namespace, key);
        if (cached != RowCache.MISS && !SplitRow.isHead(cached)) {
            return fromCache(cached);
        }
        if (metas != null && keys.provesAbsent(hash)) {
            return null;
        }
        return mode.mayWait()
                ? readComplete(hash, namespace, key, mode)
                : completeReads.attempt(() -> readComplete(hash, namespace, key, mode));
    }

    @Override
    public byte @Nullable [] head(int hash, int namespace, byte[] key, ReadOptions mode) {
        return find(metas, Family.META, hash, namespace, key, mode);
    }

    /**
     * Reads and caches a meta row with its value, without a lock. A value row in RocksDB belongs to the head that was
     * read before it unless it has been written since. Such a write is still in the write buffer, or a flush has ended.
     */
    @SuppressWarnings("ThreadPriorityCheck") // the writer needs only a moment of CPU time to finish
    private byte @Nullable [] readComplete(int hash, int namespace, byte[] key, ReadOptions mode) {
        while (true) {
            long flushed = buffer.flushedFrame();
            int stamp = metas == null ? 0 : metas.stamp(hash);
            byte[] row = peekPrefix(hash, namespace, key, SplitRow.HEAD_MAX_BYTES);
            if (row == null || !SplitRow.isHead(row)) {
                row = readUncached(Family.META, hash, namespace, key, mode);
            }
            if (row == null || !SplitRow.isHead(row)) {
                if (metas != null) {
                    metas.fill(hash, namespace, key, row, stamp);
                }
                return row;
            }
            byte[] value = database.get(Family.VALUES, MetaKey.of(namespace, key), mode);
            byte[] newer = buffer.find(Family.VALUES, hash, namespace, key);
            if (newer == null && buffer.flushedFrame() == flushed) {
                byte[] joined = SplitRow.join(row, value);
                if (metas != null) {
                    metas.fillJoined(hash, namespace, key, row, joined, stamp);
                }
                return joined;
            }
            if (newer != null && newer != RowChanges.DELETED) {
                return newer;
            }
            StorageException failure = buffer.failure();
            if (failure != null && newer != null) {
                throw failure; // the commit that deleted the value row will never finish
            }
            Thread.yield();
        }
    }

    @Override
    public int valueBytes(Family family, byte[] key, ReadOptions mode) {
        int hash = RowHash.of(key);
        RowCache cache = cache(family);
        byte[] row = cache == null ? RowCache.MISS : cache.find(hash, 0, key);
        row = row == RowCache.MISS ? buffer.find(family, hash, 0, key) : row;
        return row == null ? database.valueBytes(family, key, mode) : row == RowChanges.DELETED ? -1 : row.length;
    }

    @Override
    public ReadPool readPool() {
        return readPool;
    }

    @Override
    public int touchMetas(int namespace, int[] hashes, int count) {
        return metas == null ? 0 : metas.touch(hashes, count, keys);
    }

    @Override
    public int touchElements(long version, int[] hashes, int count) {
        return elements == null ? 0 : elements.touch(hashes, count);
    }

    @Override
    public byte @Nullable [] peekPrefix(int hash, int namespace, byte[] key, int limit) {
        return metas == null ? null : metas.peekPrefix(hash, namespace, key, limit);
    }

    /** Looks up a row in the cache, then in the write buffer, then in RocksDB. */
    private byte @Nullable [] find(
            @Nullable RowCache cache, Family family, int hash, int namespace, byte[] key, ReadOptions mode) {
        if (cache == null) {
            return readUncached(family, hash, namespace, key, mode);
        }
        byte[] cached = cache.find(hash, namespace, key);
        if (cached != RowCache.MISS) {
            return fromCache(cached);
        }
        if (family == Family.META && keys.provesAbsent(hash)) {
            return null;
        }
        int stamp = cache.stamp(hash);
        byte[] row = readUncached(family, hash, namespace, key, mode);
        if (family == Family.META || mode.fillsCaches()) {
            cache.fill(hash, namespace, key, row, stamp);
        }
        return row;
    }

    private byte @Nullable [] readUncached(Family family, int hash, int namespace, byte[] key, ReadOptions mode) {
        byte[] row = buffer.find(family, hash, namespace, key);
        if (row != null) {
            return orNull(row);
        }
        byte[] flushed = database.get(family, family.fullKey(namespace, key), mode);
        if (family == Family.META) {
            buffer.foundInMeta(flushed);
        }
        return flushed;
    }

    private byte @Nullable [] fromCache(byte[] row) {
        requireOpen();
        return orNull(row);
    }

    private static byte @Nullable [] orNull(byte[] row) {
        return row == RowChanges.DELETED ? null : row;
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadOptions mode) {
        RangeCache known = mode == ReadOptions.PREFETCH ? null : ranges; // ranges are read under the key's lock
        if (known != null && to != null && (family == Family.ROWS || family == Family.SCORES)) {
            requireOpen();
            RowCursor cursor =
                    known.cursor(family, from, to, mode.fillsCaches(), new UncachedRange(family, from, to, mode));
            if (cursor != null) {
                return cursor;
            }
        }
        return stored(family, from, to, mode);
    }

    @Override
    public RowView holdCaches() {
        requireOpen();
        return new RepairView(this, database, buffer, cached, ranges);
    }

    @Override
    public RowCursor.@Nullable Pick randomKey(int namespace, long count, ReadOptions mode, RandomGenerator random) {
        byte[] end = MetaKey.of(namespace + 1, new byte[0]);
        return randomKeys.draw(namespace, count, mode, random, from -> cursor(Family.META, from, end, mode));
    }

    @Override
    public List<RowCursor.Pick> random(
            Family family, byte[] from, byte[] to, long count, int wanted, ReadOptions mode, RandomGenerator random) {
        requireOpen();
        if (elements == null || ranges == null) {
            return List.of();
        }
        List<RowCursor.Pick> drawn = family == Family.ROWS ? elements.random(from, count, wanted, random) : List.of();
        return drawn.isEmpty()
                ? ranges.random(family, from, to, count, wanted, random, new UncachedRange(family, from, to, mode))
                : drawn;
    }

    private final class UncachedRange implements RangeCursor.Source {
        private final Family family;
        private final byte[] from;
        private final byte[] to;
        private final ReadOptions mode;

        UncachedRange(Family family, byte[] from, byte[] to, ReadOptions mode) {
            this.family = family;
            this.from = from;
            this.to = to;
            this.mode = mode;
        }

        @Override
        public RowCursor open() {
            return stored(family, from, to, mode);
        }

        @Override
        public void reading(byte[] key, byte[] last, boolean missed) {
            ahead.reading(family, key, last, missed);
        }
    }

    /** Opens a cursor over the write buffer and RocksDB. */
    private RowCursor stored(Family family, byte[] from, byte @Nullable [] to, ReadOptions mode) {
        return GapCursor.merged(
                () -> buffer.pin(family),
                (low, high, isLimited) ->
                        database.cursor(family, low, high, mode, isLimited ? RocksDatabase.SKIPPED_MAX : 0),
                gaps[family.ordinal()],
                from,
                to,
                mode.mayWait());
    }

    @Override
    public void reading(Family family, byte[] key, byte[] last, boolean missed) {
        ahead.reading(family, key, last, missed);
    }

    @Override
    public void refillCaches(ToLongFunction<byte[]> versionOfElements) {
        backgroundErrors.inService();
        if (refill != null) {
            betweenCommits(() -> refill.start(versionOfElements));
        }
    }

    private boolean isRefilling() {
        return refill != null && refill.isRunning();
    }

    private CacheWarmer newWarmer() {
        return new CacheWarmer(
                (family, from, to) -> stored(family, from, to, ReadOptions.DISK_ONCE),
                buffer,
                writing,
                new WarmupPace(database));
    }

    private void betweenCommits(Runnable task) {
        writing.lock();
        try {
            task.run();
        } finally {
            writing.unlock();
        }
    }

    @Override
    public byte @Nullable [] persisted(Family family, byte[] key) {
        return database.persisted(family, key);
    }

    // ---- writes

    @Override
    public RowBatch newBatch() {
        return new BatchRows(BATCH_BYTES_MAX, true);
    }

    @Override
    public boolean splitsRows() {
        return true;
    }

    @Override
    public void write(RowBatch batch) {
        if (!(batch instanceof BatchRows changes)) {
            throw new IllegalArgumentException("batch belongs to another store");
        }
        writing.lock();
        try {
            requireOpen();
            buffer.add(changes);
            for (CommitListener each : listeners) {
                each.committed(changes);
            }
        } finally {
            writing.unlock();
        }
    }

    @Override
    public RowFiles newFiles() {
        return NewFiles.inHeap(table -> {
            try {
                files.add(table);
            } finally {
                splitGaps(table); // a failure may have left some of the rows
            }
        });
    }

    @Override
    public void requireSpace() {
        buffer.requireSpace();
    }

    @Override
    public boolean isBehind() {
        return buffer.isBehind();
    }

    @Override
    public long flushSteps() {
        return buffer.flushSteps();
    }

    @Override
    public boolean isNearlyBehind() {
        return buffer.isNearlyBehind();
    }

    @Override
    public void drop(List<RowRange> ranges) {
        buffer.drop(ranges.stream().flatMap(RocksRowStore::withValues).toList());
        for (RowRange range : ranges) {
            RowCache cache = cache(range.family());
            if (cache != null) {
                cache.ended(range);
            }
            if (range.family() == Family.META) {
                betweenCommits(keys::namespaceDropped);
            }
        }
    }

    private static Stream<RowRange> withValues(RowRange range) {
        return range.family() == Family.META
                ? Stream.of(range, new RowRange(Family.VALUES, range.from(), range.to()))
                : Stream.of(range);
    }

    private @Nullable RowCache cache(Family family) {
        return switch (family) {
            case META -> metas;
            case ROWS -> elements;
            case SCORES -> nodes;
            case SYSTEM, EXPIRES, VALUES -> null;
        };
    }

    private void requireOpen() {
        if (database.isClosed()) {
            throw new StorageException("row store is closed");
        }
    }

    @Override
    public long unflushedLargeRowBytes() {
        return buffer.excessBytes();
    }

    @Override
    public void flush() {
        buffer.flush();
    }

    @Override
    public void flushUrgently() {
        files.suspendPacing();
        try {
            flush();
        } finally {
            files.resumePacing();
        }
    }

    @Override
    public boolean isFlushing() {
        return buffer.isFlushing();
    }

    @Override
    public void awaitJournal() {
        buffer.awaitJournal();
    }

    @Override
    public void beforeFlush(Runnable work) {
        beforeFlush = work;
    }

    /**
     * Deletes the SST files within the range. File deletion takes effect immediately, so the logical deletion is
     * flushed first. Otherwise a crash could bring back a collection with missing rows, and the WAL would be replayed
     * on top of it.
     */
    @Override
    public void reclaim(Family family, byte[] from, byte[] to, long minBytes) {
        List<RowRange> dropped = withValues(new RowRange(family, from, to)).toList();
        if (minBytes >= MIN_RECLAIM_BYTES
                || dropped.stream()
                                .mapToLong(range -> writer.bytes(range.family(), from, to))
                                .sum()
                        >= MIN_RECLAIM_BYTES) {
            flush();
            dropped.forEach(writer::deleteFiles);
        }
    }

    @Override
    public void reclaimDeleted(long nowMillis, LongSupplier spareBytes) {
        tables.update(database.fileBytes());
        if (refill != null) {
            refill.saveIfDue(nowMillis);
        }
        keysRebuilder.startIfOutdated(database.estimatedRows(Family.META), this::isRefilling);
        writer.adjustBlobCollection();
        idle.runOnce(nowMillis, spareBytes);
    }

    @Override
    public void usableBytes(long bytes, long spareBytes) {
        // Changing options writes a file, and no compaction can run on a full disk anyway.
        if (bytes >= RocksWriter.OPTIONS_BYTES) {
            writer.limitCompactionSize(bytes);
            pacer.sizeLevels(spareBytes);
        }
    }

    @Override
    public void compact() {
        try {
            flush();
            writer.compactAll();
        } catch (StorageException e) {
            if (!database.isClosed()) { // closing cancels the compaction
                throw e;
            }
        }
    }

    @Override
    public void cancelCompactions() {
        pacer.lift();
        writer.cancelCompactions();
        files.suspendPacing();
    }

    @Override
    public void link(Path directory) {
        link(directory, Runnable::run);
    }

    private void link(Path directory, Consumer<Runnable> guard) {
        buffer.between(() -> {
            buffer.flush(guard);
            manifestCopy.requireIntact();
            writer.linkFlushed(directory);
        });
    }

    @Override
    public void linkPersisted(Path directory) {
        buffer.between(() -> {
            manifestCopy.requireIntact();
            writer.linkFlushed(directory);
            files.linkUnfinished(directory);
        });
    }

    @Override
    public @Nullable StorageException failure() {
        return buffer.failure();
    }

    @Override
    public RowView checkpoint(Path directory) {
        return checkpoint(directory, Runnable::run);
    }

    @Override
    public RowView checkpoint(Path directory, Consumer<Runnable> guard) {
        link(directory, guard);
        return RocksCheckpoint.open(directory, options, true).reportingTo(corruption());
    }

    @Override
    public List<String> files() {
        return database.files();
    }

    @Override
    public long fileBytes() {
        return database.fileBytes();
    }

    @Override
    public long copyBytes() {
        return CopySize.of(database, stats().getOrDefault("memtable_bytes", 0L), BulkLoad.tableBytes(options));
    }

    @Override
    public CompressionRatios compressionRatios() {
        return compression.ratios();
    }

    @Override
    public Corruption corruption() {
        return database.corruption();
    }

    @Override
    public List<String> scrubMetadata() {
        return manifestCopy.scrub();
    }

    // ---- statistics

    @Override
    public Map<String, Long> stats() {
        Map<String, Long> stats = new LinkedHashMap<>();
        database.stats(stats);
        tables.stats(stats);
        stats.put("max_open_files", (long) options.openFilesLimit());
        buffer.stats(stats);
        idle.stats(stats);
        stats.put("compaction_debt_percent", Math.round(100 * pacer.debt()));
        stats.merge("flush_written_bytes", files.writtenBytes(), Long::sum);
        stats.merge("rows_skipped", Stream.of(gaps).mapToLong(Gaps::skippedRows).sum(), Long::sum);
        ahead.stats(stats);
        if (cached != null) {
            cached.stats(stats);
        }
        if (ranges != null) {
            ranges.stats(stats);
        }
        return stats;
    }

    @Override
    public void close() {
        if (refill != null) {
            refill.save();
        }
        pacer.lift();
        files.suspendPacing();
        buffer.close();
        if (!database.isClosed()) {
            updateCopies();
        }
        ahead.close();
        readPool.threads().close();
        betweenCommits(writer::close);
        keysRebuilder.close();
        if (refill != null) {
            refill.close();
        }
        if (cached != null) {
            cached.close();
        }
    }
}
