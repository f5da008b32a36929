package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.ColdReads;
import io.cairn.engine.rows.CollectionPart;
import io.cairn.engine.rows.Compactions;
import io.cairn.engine.rows.CompressionRatios;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Corruption;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.FileSample;
import io.cairn.engine.rows.KeyFilterState;
import io.cairn.engine.rows.Priorities;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.ReadPool;
import io.cairn.engine.rows.Refill;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowFiles;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.bulk.BulkLoad;
import io.cairn.engine.rows.bulk.NewFiles;
import io.cairn.engine.rows.cache.CachedRows;
import io.cairn.engine.rows.cache.RowCache;
import io.cairn.engine.rows.cold.ColdKeys;
import io.cairn.engine.rows.compaction.OptionTuner;
import io.cairn.engine.rows.compaction.StoreCompactions;
import io.cairn.engine.rows.rocks.BackgroundErrors;
import io.cairn.engine.rows.rocks.CompactionPacer;
import io.cairn.engine.rows.rocks.CompressionStatistics;
import io.cairn.engine.rows.rocks.CopySize;
import io.cairn.engine.rows.rocks.LinkedCopy;
import io.cairn.engine.rows.rocks.ManifestCopy;
import io.cairn.engine.rows.rocks.MetadataPurge;
import io.cairn.engine.rows.rocks.RocksCheckpoint;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksDirectory;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.rows.rocks.RocksSpill;
import io.cairn.engine.rows.rocks.RocksWriter;
import io.cairn.engine.rows.rocks.SpaceSampler;
import io.cairn.engine.rows.rocks.SstIngester;
import io.cairn.engine.rows.rocks.StateCopy;
import io.cairn.engine.rows.rocks.TableSizes;
import io.cairn.platform.BootId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;

/**
 * The on-disk row store: RocksDB behind a write buffer and caches. This class assembles these layers and writes
 * to them. {@link RowReader} reads through them, {@link StoreCaches} keeps the caches current, and {@link FlushTarget}
 * passes memtables to RocksDB.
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

    /** Long rows reach RocksDB in a single write batch together with those of a full memtable, and must fit into it. */
    private static final long BATCH_BYTES_MAX = Integer.MAX_VALUE - (64L << 20);

    /** A larger key filter is loaded after the start, which would otherwise grow with the number of keys. */
    private static final long SMALL_FILTER_BYTES = 1 << 20;

    private final RocksDatabase database;
    private final RocksWriter writer;
    private final RocksOptions options;
    private final Path directory;
    private final Object spilledCommit = new Object(); // held while the row cache may lack the elements of a spill

    private final ReentrantLock writing = new ReentrantLock();
    private final PendingCacheUpdates cacheUpdates = new PendingCacheUpdates(writing);
    private final SstIngester files;
    private final ManifestCopy manifestCopy;
    private final BackgroundErrors backgroundErrors;
    private final FlushTarget target;
    private final WriteBuffer buffer;
    private final StoredRows stored;
    private final StoreCaches caches;
    private final KeyFilterKeeper keyFilter;
    private final ColdKeys cold;
    private final RowReader reader;

    private final StoreCompactions compactions;
    private final TableSizes tables;
    private final CompressionStatistics compression;
    private final ReadPool readPool;

    private RocksRowStore(RocksDatabase database, RocksWriter writer, Path directory, RocksOptions options) {
        this.database = database;
        this.writer = writer;
        this.options = options;
        this.directory = directory;
        this.readPool = new ReadPool(database.reads());
        this.files = new SstIngester(database, writer, directory);
        CompactionPacer pacer = new CompactionPacer(database);
        OptionTuner tuner = new OptionTuner(database, writer::usableBytes);
        this.manifestCopy = new ManifestCopy(database, directory);
        this.backgroundErrors = new BackgroundErrors(database, directory, options);
        StateCopy stateCopy = new StateCopy(database, directory);
        KeyFilter keys = new KeyFilter(directory, files.flushId(), options.flushThreads());
        // Before the write buffer exists, which may flush rows from the journal at once.
        keys.deferLoad(KeyFilterSizes.of(database.tuning().options()).maxLoadedBytes());
        if (directory.resolve(KeyFilterFile.NAME).toFile().length() <= SMALL_FILTER_BYTES
                || !database.hasRows(Family.META)) {
            keys.loadIfDeferred();
        }
        this.compression = new CompressionStatistics(database, directory);

        this.target = new FlushTarget(
                files,
                keys,
                pacer,
                tuner,
                manifestCopy,
                stateCopy,
                backgroundErrors,
                options.pool(),
                cacheUpdates,
                new ScoreBlockLoader(database, compression, readPool));
        this.buffer = new WriteBuffer(target, options.writeBufferBytes(), directory, files.flushedFrame());
        this.compactions = new StoreCompactions(database, writer, tuner, pacer, buffer, directory, options);
        this.tables = new TableSizes(directory);
        this.stored = new StoredRows(database, buffer, keys, target::gaps);
        this.caches = new StoreCaches(database, compression, buffer, stored, directory, options, writing);
        this.cold = new ColdKeys(database, buffer, caches.of(Family.META), stored::provesAbsent, directory, options);
        this.keyFilter = new KeyFilterKeeper(keys, database, files, directory);
        this.reader = new RowReader(database, buffer, stored, caches, cold, options);
        target.afterFlush(cold::flushed);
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

    /** Whether the key filter would answer a read of this key that misses the row cache, for tests. */
    public boolean provesAbsent(int namespace, byte[] key) {
        return stored.provesAbsent(RowHash.of(namespace, key), namespace, key);
    }

    /** Does the background work of the key filter on the calling thread, for tests. */
    void maintainKeyFilter() {
        keyFilter.maintain();
    }

    // ---- reads

    @Override
    public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
        return reader.get(family, key, mode);
    }

    @Override
    public byte @Nullable [] meta(int hash, int namespace, byte[] key, ReadMode mode) {
        return reader.meta(hash, namespace, key, mode);
    }

    @Override
    public byte @Nullable [] head(int hash, int namespace, byte[] key, ReadMode mode) {
        return reader.head(hash, namespace, key, mode);
    }

    @Override
    public int valueBytes(Family family, byte[] key, ReadMode mode) {
        return reader.valueBytes(family, key, mode);
    }

    @Override
    public boolean provesAbsent(int hash, int namespace, byte[] key) {
        return reader.provesAbsent(hash, namespace, key);
    }

    @Override
    public ReadPool readPool() {
        return readPool;
    }

    @Override
    public ColdReads cold() {
        return cold;
    }

    @Override
    public boolean loadWithoutWaiting(WantedKey key) {
        try {
            reader.read(key, ReadMode.MEMORY);
            return true;
        } catch (WouldBlockException e) {
            return false;
        }
    }

    @Override
    public boolean scanValues(BooleanSupplier awaitsBatches) {
        return exceedsRowCache()
                && cold.scanValues(() -> {
                    if (!awaitsBatches.getAsBoolean()) {
                        return false;
                    }
                    flush();
                    return true;
                });
    }

    /** Like {@link #scanValues(BooleanSupplier)}, for tests that write without batches of commands. */
    public boolean scanValues() {
        return scanValues(() -> true);
    }

    @Override
    public long rowCacheCapacityBytes() {
        CachedRows cache = caches.rows();
        return cache == null ? 0 : cache.capacityBytes();
    }

    @Override
    public void obey(Supplier<Priorities> priorities) {
        database.obey(priorities);
    }

    @Override
    public Refill refill() {
        return caches.refillState();
    }

    @Override
    public int touchMetas(int namespace, int[] hashes, int count) {
        return reader.touchMetas(hashes, count);
    }

    @Override
    public int touchElements(long version, int[] hashes, int count) {
        return reader.touchElements(version, hashes, count);
    }

    @Override
    public BitSet knownToDiffer(byte[][] keys, byte[] value) {
        RowCache elements = caches.of(Family.ROWS);
        return elements == null ? new BitSet() : elements.differing(keys, value);
    }

    @Override
    public byte @Nullable [] peekPrefix(int hash, int namespace, byte[] key, int limit) {
        return reader.peekPrefix(hash, namespace, key, limit);
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
        return reader.cursor(family, from, to, mode);
    }

    @Override
    public RowCursor wholeCursor(CollectionPart part, byte[] from, byte[] to, long count, ReadMode mode) {
        return reader.wholeCursor(part, from, to, count, mode);
    }

    @Override
    public boolean isCached(long version) {
        return reader.isCached(version);
    }

    @Override
    public void visitAdjacent(List<byte[]> keys, ReadMode mode, BiPredicate<byte[], byte[]> visitor) {
        reader.visitAdjacent(keys, mode, visitor);
    }

    @Override
    public RowCursor.@Nullable Pick randomKey(int namespace, long count, ReadMode mode, RandomGenerator random) {
        return reader.randomKey(namespace, count, mode, random);
    }

    @Override
    public List<RowCursor.Pick> random(
            Family family, byte[] from, byte[] to, long count, int wanted, ReadMode mode, RandomGenerator random) {
        return reader.random(family, from, to, count, wanted, mode, random);
    }

    @Override
    public void reading(Family family, byte[] key, byte[] last, boolean missed) {
        reader.reading(family, key, last, missed);
    }

    @Override
    public boolean exceedsRowCache() {
        CachedRows cache = caches.rows();
        return cache == null || !cache.storeFits();
    }

    @Override
    public RowView holdCaches() {
        reader.requireOpen();
        synchronized (spilledCommit) {
            return new RepairView(this, database, buffer, caches.rows(), caches.ranges());
        }
    }

    @Override
    public void refillCaches(ToLongFunction<byte[]> versionOfElements) {
        backgroundErrors.inService();
        caches.refill(versionOfElements);
        keyFilter.start();
    }

    @Override
    public KeyFilterState keyFilterState() {
        return keyFilter.state();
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
    public void write(RowBatch batch) {
        touch(batch);
        writing.lock();
        try {
            cacheUpdates.await(); // this caller need not have locked its rows
            try {
                writeExceptRowCache(batch);
            } finally {
                updateRowCache(batch);
            }
        } finally {
            writing.unlock();
        }
    }

    @Override
    public void touch(RowBatch batch) {
        buffer.touch(changes(batch));
    }

    @Override
    public void writeExceptRowCache(RowBatch batch) {
        BatchRows changes = changes(batch);
        writing.lock();
        try {
            reader.requireOpen();
            buffer.add(changes);
            cacheUpdates.begin(); // the row cache needs these rows even if another cache fails
            changes.awaitsRowCache(true);
            caches.committed(changes);
        } finally {
            writing.unlock();
        }
    }

    @Override
    public void updateRowCache(RowBatch batch) {
        BatchRows changes = changes(batch);
        if (changes.awaitsRowCache()) {
            try {
                caches.updateRowCache(changes);
            } finally {
                changes.awaitsRowCache(false);
                cacheUpdates.end();
            }
        }
    }

    @Override
    public void awaitRowCache() {
        cacheUpdates.await();
    }

    @Override
    public Spill newSpill(long reservedBytes) {
        reader.requireOpen();
        return new RocksSpill(database, writer, directory, reservedBytes);
    }

    @Override
    public void commit(Spill spill, RowBatch batch, Runnable commit) {
        spill.take(batch);
        spill.finish();
        changes(batch).spill(spill);
        synchronized (spilledCommit) {
            try {
                buffer.withoutFrozen(commit);
            } finally {
                if (changes(batch).isWritten()) {
                    caches.update(spill, Family.ROWS);
                    caches.update(spill, Family.SCORES);
                }
            }
        }
        buffer.awaitFrozen(); // a cursor skips deleted rows much faster in RocksDB
    }

    private static BatchRows changes(RowBatch batch) {
        if (batch instanceof BatchRows changes) {
            return changes;
        }
        throw new IllegalArgumentException("batch belongs to another store");
    }

    @Override
    public RowFiles newFiles() {
        return NewFiles.inHeap(target::add);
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
    public @Nullable Thread awaitedFlusher() {
        return buffer.awaitedFlusher();
    }

    @Override
    public long flushSteps() {
        return buffer.flushSteps() + files.steps();
    }

    @Override
    public boolean isNearlyBehind() {
        return buffer.isNearlyBehind();
    }

    @Override
    public boolean isOverfull() {
        return buffer.isOverfull();
    }

    @Override
    public void drop(List<RowRange> ranges) {
        buffer.drop(
                ranges.stream().flatMap(range -> range.withValues().stream()).toList());
        ranges.forEach(caches::dropped);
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
        target.beforeFlush(work);
    }

    @Override
    public void reviewCaches(long nowMillis) {
        long storeBytes = database.fileBytes();
        tables.update(storeBytes);
        cold.review(storeBytes, tables.filterAndIndexBytes());
        caches.maintain(nowMillis);
    }

    @Override
    public void closeDeletedFiles() {
        cold.closeDeletedFiles();
    }

    @Override
    public @Nullable FileSample sampleFiles(
            int draws, byte[] prefix, FileSample.Headers headers, BooleanSupplier isOver) {
        return new SpaceSampler(database, buffer, directory, headers, isOver).sample(draws, prefix);
    }

    @Override
    public Compactions compactions() {
        return compactions;
    }

    @Override
    public Supplier<List<Path>> purgeMetadata() throws IOException {
        MetadataPurge purge = new MetadataPurge(database, writer, directory);
        buffer.between(() -> {
            buffer.flush();
            purge.run();
        });
        manifestCopy.update();
        keyFilter.forgetDeletedKeys();
        Files.deleteIfExists(directory.resolve(CacheRefill.FILE));
        return purge::remainingFiles;
    }

    @Override
    public void cancelCompactions() {
        compactions.cancel();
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
            LinkedCopy.create(database, this.directory, directory);
        });
    }

    @Override
    public void linkPersisted(Path directory) {
        buffer.between(() -> {
            manifestCopy.requireIntact();
            LinkedCopy.create(database, this.directory, directory);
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
        return RocksCheckpoint.open(directory, options, true).beside(database);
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
        compactions.stats(stats);
        target.stats(stats);
        reader.stats(stats);
        cold.stats(stats);
        caches.stats(stats);
        keyFilter.stats(stats);
        return stats;
    }

    @Override
    public Map<String, Long> memoryStats() {
        Map<String, Long> stats = new HashMap<>();
        database.memoryStats(stats);
        cold.memoryStats(stats);
        buffer.stats(stats);
        caches.stats(stats);
        keyFilter.stats(stats);
        return stats;
    }

    @Override
    public void close() {
        caches.saveHotRows();
        cancelCompactions();
        buffer.close();
        keyFilter.close();
        if (!database.isClosed()) {
            target.updateCopies();
        }
        cold.close();
        reader.close();
        readPool.threads().close();
        writing.lock();
        try {
            writer.close();
        } finally {
            writing.unlock();
        }
        caches.close();
    }
}
