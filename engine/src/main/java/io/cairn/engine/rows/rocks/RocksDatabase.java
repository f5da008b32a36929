package io.cairn.engine.rows.rocks;

import io.cairn.engine.budget.MachineMemory;
import io.cairn.engine.budget.OpenFiles;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Corruption;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.Priorities;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.ReadPool;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.SystemError;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.KeyMayExist;
import org.rocksdb.LevelMetaData;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TickerType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open RocksDB instance with its column families. It provides reads, cursors and statistics, and can be closed
 * safely while other threads use it. {@link RocksWriter} does the writing.
 *
 * <p>Threads enter native code through a {@link Gate}, so no native object is freed while it is in use. Cursors are
 * registered, and are closed with the database.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksDatabase {
    private static final Logger LOG = LoggerFactory.getLogger(RocksDatabase.class);
    private static final byte[] TOO_LONG = new byte[0];
    private static final int KEY_BUFFER_BYTES = 1 << 10;
    static final int VALUE_BUFFER_BYTES = 16 << 10;
    private static final int BATCH_VALUE_BYTES = 1 << 20;

    /** SYSTEM rows from this key onwards are internal to the store. Cursors without an upper bound stop before them. */
    private static final byte[] INTERNAL_ROWS = {-1};

    /** The number of tombstones and outdated rows that one move of a limited cursor may skip. */
    public static final long SKIPPED_MAX = 256;

    /** The SST files of a column family in one version of the database. */
    private record Listing(long version, List<LiveFile> files) {}

    /** Per-thread buffers for passing data to and from native code. */
    static final class Buffers {
        final byte[] value = new byte[VALUE_BUFFER_BYTES];
        int length;

        final ByteBuffer directKey = ByteBuffer.allocateDirect(KEY_BUFFER_BYTES);
        final ByteBuffer directValue = ByteBuffer.allocateDirect(VALUE_BUFFER_BYTES);
    }

    static final ThreadLocal<Buffers> BUFFERS = ThreadLocal.withInitial(Buffers::new);

    final Gate gate;
    private final RocksDB db;
    private final Path directory;
    private final RocksTuning tuning;
    private final ColumnFamilyHandle[] handles;
    private final ReadOptions diskReads = new ReadOptions();
    private final ReadOptions uncachedReads = new ReadOptions().setFillCache(false);
    private final ReadOptions memoryReads = new ReadOptions().setReadTier(ReadTier.BLOCK_CACHE_TIER);
    private final ReadOptions persistedReads = new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER);
    private final Set<RocksCursor> cursors = ConcurrentHashMap.newKeySet();

    private final DiskReads reads = new DiskReads();
    private final boolean isStrict; // false for a salvage, which does without missing and unreadable files
    private final Map<Family, Listing> listings = new ConcurrentHashMap<>();
    private final ManifestListing manifestListing;
    private volatile Corruption corruption = new Corruption();
    private volatile Supplier<Priorities> priorities = () -> Priorities.NORMAL;
    private final Map<Family, MutableOptions> options = new ConcurrentHashMap<>();
    private volatile boolean areCompactionsResumed;
    private volatile boolean isCacheHeld;

    private RocksDatabase(
            String what, RocksDB db, RocksTuning tuning, List<ColumnFamilyHandle> handles, List<LevelTargets> targets) {
        this.gate = new Gate(what);
        this.db = db;
        this.directory = Path.of(db.getName());
        this.manifestListing = new ManifestListing(directory);
        this.tuning = tuning;
        this.isStrict = tuning.databaseOptions().paranoidChecks();
        this.handles = handles.toArray(ColumnFamilyHandle[]::new);
        for (Family family : Family.values()) {
            options.put(family, tuning.startOptions(family, targets.get(family.ordinal())));
        }
    }

    /** Opens the live database in a directory. */
    static RocksDatabase open(Path directory, RocksOptions options) {
        long neededBytes = TableSizes.neededCacheBytes(directory, options.blockCacheBytes());
        return open(directory, options.forBlockCache(neededBytes), RocksTuning.Purpose.LIVE);
    }

    /** Opens the live database or a checkpoint, and decides whether its reads use direct I/O. */
    static RocksDatabase open(Path directory, RocksOptions options, RocksTuning.Purpose purpose) {
        if (options.directReads() == DirectReads.AUTO
                && DirectReads.suitClients(directory, MachineMemory.read().limitBytes())) {
            try {
                return open(directory, options.withDirectReads(DirectReads.YES), purpose);
            } catch (StorageException e) {
                LOG.info(
                        "cannot open the row store with direct reads, using the page cache instead: {}",
                        e.getMessage());
            }
        }
        boolean readOnly = purpose == RocksTuning.Purpose.CHECKPOINT;
        boolean compactsDirectly = !readOnly
                && options.directReads() == DirectReads.AUTO
                && options.canCompactDirectly(OpenFiles.ofProcess())
                && DirectReads.areSupported(directory);
        RocksOptions chosen = compactsDirectly ? options.withDirectReads(DirectReads.COMPACTIONS) : options;
        return open(directory, new RocksTuning(chosen, purpose), readOnly);
    }

    /**
     * Opens the database in a directory, read-only for a checkpoint. The tuning is closed with the database, or
     * immediately if opening fails.
     */
    public static RocksDatabase open(Path directory, RocksTuning tuning, boolean readOnly) {
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        List<LevelTargets> targets = tuning.startTargets(directory);
        if (!readOnly) {
            tuning.suitFileSystem(directory);
        }
        RocksDB db;
        try {
            db = readOnly
                    ? openReadOnly(directory, tuning, handles)
                    : RocksDB.open(tuning.databaseOptions(), directory.toString(), tuning.families(targets), handles);
        } catch (RocksDBException e) {
            tuning.close();
            throw RocksFailures.ofOpen(directory, e);
        }
        RocksDatabase database = new RocksDatabase(readOnly ? "checkpoint" : "row store", db, tuning, handles, targets);
        try {
            requireIds(directory, handles);
            if (database.isStrict) {
                requireFiles(directory, database::files);
            }
        } catch (StorageException e) {
            database.close();
            throw e;
        }
        return database;
    }

    /** A store of an earlier release lacks the last column family, VALUES, until it is opened for writing. */
    private static RocksDB openReadOnly(Path directory, RocksTuning tuning, List<ColumnFamilyHandle> handles)
            throws RocksDBException {
        try {
            return RocksDB.openReadOnly(tuning.databaseOptions(), directory.toString(), tuning.families(), handles);
        } catch (RocksDBException e) {
            if (!RocksFailures.isInvalidArgument(e)) {
                throw e;
            }
            List<ColumnFamilyDescriptor> former = tuning.families().subList(0, Family.VALUES.ordinal());
            return RocksDB.openReadOnly(tuning.databaseOptions(), directory.toString(), former, handles);
        }
    }

    private boolean lacks(Family family) {
        return family.ordinal() >= handles.length;
    }

    private static void requireIds(Path directory, List<ColumnFamilyHandle> handles) {
        for (Family family : Arrays.copyOf(Family.values(), handles.size())) {
            int id = handles.get(family.ordinal()).getID();
            if (id != family.id()) {
                throw new CorruptStoreException("column family " + family.columnFamily() + " of " + directory
                        + " has id " + id + " but " + family.id()
                        + " is expected: the directory was not created by Cairn, use another one");
            }
        }
    }

    /**
     * Checks that all SST and blob files exist. RocksDB itself may notice a missing one only when it reads from it. A
     * compaction can delete a file after it has been listed, but that file is then no longer live.
     */
    static void requireFiles(Path directory, Supplier<List<String>> liveFiles) {
        for (String name : liveFiles.get()) {
            if (!Files.exists(directory.resolve(name)) && liveFiles.get().contains(name)) {
                throw new CorruptStoreException(
                        "row store " + directory + " is missing the file " + name + CorruptStoreException.ADVICE);
            }
        }
    }

    public RocksDB db() {
        return db;
    }

    public RocksTuning tuning() {
        return tuning;
    }

    public ColumnFamilyHandle handle(Family family) {
        return handles[family.ordinal()];
    }

    public List<ColumnFamilyHandle> handles() {
        return Arrays.asList(handles);
    }

    public DiskReads reads() {
        return reads;
    }

    /** Which optional work on this database waits at present. */
    public Priorities priorities() {
        return priorities.get();
    }

    /** Sets the source of {@link #priorities()}. */
    public void obey(Supplier<Priorities> source) {
        priorities = source;
    }

    public boolean isClosed() {
        return gate.isClosed();
    }

    /** An operation that calls native code. */
    @FunctionalInterface
    interface Work {
        void on(RocksDB db) throws RocksDBException, IOException;
    }

    /** Runs an operation and prevents the database from being closed meanwhile. {@code what} names it in errors. */
    void work(String what, Work work) {
        int stripe = gate.enter();
        try {
            work.on(db);
        } catch (RocksDBException e) {
            throw reported(RocksFailures.of(what, e));
        } catch (IOException e) {
            throw RocksFailures.of(what, e);
        } finally {
            gate.leave(stripe);
        }
    }

    /** Runs a task that reads the {@link #tuning} or the {@link #targets}, which are freed when the database is closed. */
    public void whileOpen(Runnable task) {
        work("read its options", open -> task.run());
    }

    /** The files in which this database has found corruption. */
    public Corruption corruption() {
        return corruption;
    }

    void corruption(Corruption shared) {
        corruption = shared;
    }

    /** Records a failure if it is corruption, and returns it. */
    RuntimeException reported(RuntimeException failure) {
        if (failure instanceof CorruptStoreException) {
            corruption.report(String.valueOf(failure.getMessage()));
        }
        return failure;
    }

    /**
     * Returns the exception for a failed read. An I/O error may be transient, so it counts as corruption only in a
     * salvage, or in a file that is known to be corrupt.
     */
    RuntimeException readFailure(RocksDBException e) {
        String message = String.valueOf(e.getMessage());
        boolean isLost = SystemError.isDataLoss(e)
                && (!isStrict || corruption.files().keySet().stream().anyMatch(message::contains));
        if (!isLost && RocksFailures.isIoError(e)) {
            reads.faults().failed();
        }
        return reported(isLost ? RocksFailures.corrupt("read", e) : RocksFailures.ofRead(e));
    }

    /** The SST files of a column family. They are listed again only after a change. */
    public List<LiveFile> sstFiles(Family family) {
        long version = property(family, "rocksdb.current-super-version-number");
        Listing known = listings.get(family);
        if (known != null && known.version() == version) {
            return known.files();
        }
        List<LiveFile> files = listFiles(family);
        listings.put(family, new Listing(version, files));
        return files;
    }

    /** Lists the SST files by level; those of level 0 from the newest to the oldest, and the others by key. */
    public List<LiveFile> listFiles(Family family) {
        List<LiveFile> files = new ArrayList<>();
        work("list its files", open -> {
            List<LiveFile> shortened = manifestListing.list(open, family);
            if (shortened != null) {
                files.addAll(shortened);
                return;
            }
            for (LevelMetaData level :
                    open.getColumnFamilyMetaData(handle(family)).levels()) {
                level.files().forEach(file -> files.add(LiveFile.of(level.level(), file)));
            }
        });
        return List.copyOf(files);
    }

    /** Where a file is. */
    public Path path(LiveFile file) {
        return directory.resolve(file.name());
    }

    /** The names of the SST and blob files that hold rows. */
    public List<String> files() {
        List<String> names = new ArrayList<>();
        work(
                "list its files",
                open -> open.getLiveFiles(false).files.stream()
                        .filter(name -> name.endsWith(".sst") || name.endsWith(".blob"))
                        .sorted()
                        .forEach(name -> names.add(name.substring(name.lastIndexOf('/') + 1))));
        return names;
    }

    /** The names of the blob files. */
    public List<String> blobFiles() {
        return files().stream().filter(name -> name.endsWith(".blob")).toList();
    }

    /** Lowers the read-ahead of compactions, so that merging this many files at once needs no more than the given memory. */
    public void limitReadAhead(int files, long bytes) {
        long each = Math.min(
                tuning.databaseOptions().compactionReadaheadSize(),
                bytes / files / tuning.databaseOptions().maxSubcompactions());
        work(
                "set its options",
                open -> open.setDBOptions(MutableDBOptions.builder()
                        .setCompactionReadaheadSize(each)
                        .build()));
    }

    /** The total size of the {@link #files}. */
    public long fileBytes() {
        long[] bytes = new long[1];
        work(
                "read its statistics",
                open -> bytes[0] = open.getAggregatedLongProperty("rocksdb.live-sst-files-size")
                        + open.getAggregatedLongProperty("rocksdb.live-blob-file-size"));
        return bytes[0];
    }

    /** The size of a column family's SST and blob files, including outdated rows. */
    public long fileBytes(Family family) {
        return property(family, "rocksdb.live-sst-files-size") + blobBytes(family);
    }

    /** The current options of a column family. */
    public MutableOptions options(Family family) {
        return Objects.requireNonNull(options.get(family));
    }

    /** The current targets of a column family. */
    public LevelTargets targets(Family family) {
        return options(family).targets();
    }

    /** Changes the options of a column family, if they differ. RocksDB then writes an options file. */
    public void setOptions(Family family, MutableOptions next) {
        work("change its options", open -> {
            for (MutableColumnFamilyOptions change :
                    options(family).changesTo(next, isOn -> tuning().compression(family, isOn))) {
                open.setOptions(handle(family), change);
            }
        });
        options.put(family, next);
    }

    // ---- reads

    /** Keeps reads from adding blocks to the block cache, and so from evicting others, or lets them again. */
    public void holdCache(boolean isHeld) {
        isCacheHeld = isHeld;
    }

    boolean isCacheHeld() {
        return isCacheHeld;
    }

    private ReadOptions diskReads() {
        return isCacheHeld ? uncachedReads : diskReads;
    }

    /**
     * Looks up several rows at once. An element of the result is null if its row is absent, is unreadable, or was left out
     * because the others are long.
     */
    List<byte @Nullable []> getAll(Family family, List<byte[]> keys) {
        return getAll(family, keys, BATCH_VALUE_BYTES);
    }

    /** Like {@link #getAll(Family, List)}, for rows that go to the row cache, on one of many threads. */
    public List<byte @Nullable []> prefetchAll(Family family, List<byte[]> keys) {
        return reads.ofPrefetch(keys.size(), () -> getAll(family, keys, LargeRows.THRESHOLD_BYTES / 2));
    }

    private List<byte @Nullable []> getAll(Family family, List<byte[]> keys, long maxBytes) {
        int stripe = gate.enter();
        try (ReadOptions how = new ReadOptions()) {
            how.setFillCache(!isCacheHeld).setValueSizeSoftLimit(maxBytes);
            reads.beginBatch();
            return db.multiGetAsList(how, Collections.nCopies(keys.size(), handle(family)), keys);
        } catch (RocksDBException e) {
            LOG.debug("a batch of lookups has failed, and is repeated one at a time", e);
            return Collections.nCopies(keys.size(), null);
        } finally {
            reads.endBatch();
            gate.leave(stripe);
        }
    }

    public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
        if (lacks(family)) {
            return null;
        }
        byte[] row = get(family, key, mode, LargeRows.THRESHOLD_BYTES);
        if (row != TOO_LONG) {
            return row;
        }
        LargeRows.reading(
                BUFFERS.get().length); // It may wait, which must neither hold the gate nor count as a hung read.
        return get(family, key, mode, Integer.MAX_VALUE);
    }

    private byte @Nullable [] get(Family family, byte[] key, ReadMode mode, int maxBytes) {
        int stripe = gate.enter();
        try {
            long begunNanos = reads.begin(mode);
            try {
                return mode.mayWait() ? read(family, key, diskReads(), maxBytes) : readIfCached(family, key);
            } finally {
                reads.end(mode, begunNanos);
            }
        } catch (RocksDBException e) {
            throw readFailure(e);
        } finally {
            gate.leave(stripe);
        }
    }

    /** The length of a row, or -1 if it does not exist. */
    public int valueBytes(Family family, byte[] key, ReadMode mode) {
        if (!mode.mayWait()) {
            byte[] row = get(family, key, mode);
            return row == null ? -1 : row.length;
        }
        int[] length = new int[1];
        work("read", open -> length[0] = open.get(handle(family), diskReads(), key, BUFFERS.get().value));
        return length[0];
    }

    /** Like {@link #get}, but joins a head with its value row. Nothing may write to the database meanwhile. */
    byte @Nullable [] getComplete(Family family, byte[] key, ReadMode mode) {
        byte[] row = get(family, key, mode);
        return family == Family.META && row != null && SplitRow.isHead(row)
                ? SplitRow.join(row, get(Family.VALUES, key, mode))
                : row;
    }

    /** Reads only data that would survive a power failure. */
    public byte @Nullable [] persisted(Family family, byte[] key) {
        int stripe = gate.enter();
        try {
            return read(family, key, persistedReads, Integer.MAX_VALUE);
        } catch (RocksDBException e) {
            throw readFailure(e);
        } finally {
            gate.leave(stripe);
        }
    }

    /** Returns {@link #TOO_LONG} for a row above {@code maxBytes}, and leaves its length in the thread's buffers. */
    private byte @Nullable [] read(Family family, byte[] key, ReadOptions how, int maxBytes) throws RocksDBException {
        ColumnFamilyHandle handle = handles[family.ordinal()];
        if (maxBytes == Integer.MAX_VALUE) {
            return db.get(handle, how, key);
        }
        Buffers buffers = BUFFERS.get();
        int length = db.get(handle, how, key, buffers.value);
        if (length == RocksDB.NOT_FOUND) {
            return null;
        }
        if (length <= buffers.value.length) {
            return Arrays.copyOf(buffers.value, length);
        }
        buffers.length = length;
        return length > maxBytes ? TOO_LONG : db.get(handle, how, key);
    }

    /**
     * Uses {@code keyMayExist}, which reports a cache miss without throwing an exception. If even a file's index is not
     * cached, it wrongly reports an empty value, so empty results are read again.
     */
    private byte @Nullable [] readIfCached(Family family, byte[] key) throws RocksDBException {
        Buffers buffers = BUFFERS.get();
        ColumnFamilyHandle handle = handles[family.ordinal()];
        if (key.length == 0 || key.length > KEY_BUFFER_BYTES) {
            return db.get(handle, memoryReads, key);
        }
        ByteBuffer directKey = buffers.directKey.clear().put(key).flip();
        ByteBuffer directValue = buffers.directValue.clear();
        KeyMayExist found = db.keyMayExist(handle, memoryReads, directKey, directValue);
        switch (found.exists) {
            case kNotExist -> {
                return null;
            }
            case kExistsWithValue -> {
                int length = found.valueLength;
                if (length == 0 && family.hasNamespace()) {
                    // A META or VALUES row is never empty, so this is a cache miss.
                    throw WouldBlockException.INSTANCE;
                }
                if (length == 0 || length > VALUE_BUFFER_BYTES) {
                    return db.get(handle, memoryReads, key);
                }
                byte[] value = new byte[length];
                directValue.get(0, value);
                return value;
            }
            default -> throw WouldBlockException.INSTANCE;
        }
    }

    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
        // A thread that must not block on disk I/O must not skip an unlimited number of tombstones either.
        return cursor(family, from, to, mode, mode.mayWait() ? 0 : SKIPPED_MAX);
    }

    /** Opens a cursor with a limit on skipped tombstones; see {@link RocksCursor}. */
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode, long skippedMax) {
        return cursor(family, from, to, mode, skippedMax, 0);
    }

    /** Also sets how far the cursor reads ahead; see {@link RocksCursor}. */
    public RowCursor cursor(
            Family family, byte[] from, byte @Nullable [] to, ReadMode mode, long skippedMax, int readAheadBytes) {
        if (lacks(family)) {
            return cursor(Family.SYSTEM, INTERNAL_ROWS, INTERNAL_ROWS, mode, skippedMax); // an empty range
        }
        byte[] end = to == null && family == Family.SYSTEM ? INTERNAL_ROWS : to;
        return new FallbackCursor(iterator(family, from, end, mode, skippedMax, readAheadBytes), () -> {
            if (!mode.mayWait()) {
                throw WouldBlockException.INSTANCE;
            }
            return new FileMergeCursor(this, family, from, end, null, null);
        });
    }

    /** Implements {@link io.cairn.engine.rows.RowView#readableRows}. The threads of {@code pool} read ahead. */
    public RowCursor readableRows(
            Family family, byte[] from, byte @Nullable [] to, Consumer<byte[]> unreadable, @Nullable ReadPool pool) {
        return new FileMergeCursor(this, family, from, to, unreadable, pool);
    }

    private RocksCursor iterator(
            Family family, byte[] from, byte @Nullable [] to, ReadMode mode, long skippedMax, int readAheadBytes) {
        int stripe = gate.enter();
        try {
            RocksCursor cursor =
                    new RocksCursor(this, handles[family.ordinal()], from, to, mode, skippedMax, readAheadBytes);
            cursors.add(cursor);
            return cursor;
        } finally {
            gate.leave(stripe);
        }
    }

    /** Loads up to {@code bytes} bytes of the rows between two keys into the block cache, in either direction. */
    public ReadAhead.Reach warm(Family family, byte[] from, byte[] last, long bytes) {
        boolean backward = Arrays.compareUnsigned(from, last) > 0;
        byte[] low = backward ? last : from;
        byte[] high = Arrays.copyOf(backward ? from : last, (backward ? from : last).length + 1); // the successor key
        byte[] middle = from;
        boolean half = false;
        long seen = 0;
        try (RocksCursor cursor = iterator(family, low, high, ReadMode.DISK, 0, 0)) {
            if (backward) {
                cursor.seekToLast();
            } else {
                cursor.seekToFirst();
            }
            while (cursor.valid()) {
                seen += cursor.rowBytes();
                if (seen >= bytes) {
                    return new ReadAhead.Reach(middle, cursor.key());
                }
                if (!half && seen >= bytes / 2) {
                    half = true;
                    middle = cursor.key();
                }
                if (backward) {
                    cursor.prev();
                } else {
                    cursor.next();
                }
            }
        }
        return new ReadAhead.Reach(middle, null);
    }

    // ---- statistics

    /** The number of lookups and seeks that RocksDB has made so far, except for those in the background. */
    public long lookups() {
        long[] count = new long[1];
        whileOpen(() -> count[0] = tuning.statistics().getTickerCount(TickerType.NUMBER_KEYS_READ)
                + tuning.statistics().getTickerCount(TickerType.NUMBER_MULTIGET_KEYS_READ)
                + tuning.statistics().getTickerCount(TickerType.NUMBER_DB_SEEK));
        return count[0] - reads.backgroundLookups();
    }

    /** Whether a column family may have rows. */
    public boolean hasRows(Family family) {
        return property(family, "rocksdb.total-sst-files-size") > 0;
    }

    /** The approximate number of live rows in a column family. */
    public long estimatedRows(Family family) {
        return property(family, "rocksdb.estimate-num-keys");
    }

    /** Enables automatic compactions in a database that was opened without them. */
    void resumeCompactions() {
        work("resume compactions", open -> open.enableAutoCompaction(handles()));
        areCompactionsResumed = true;
    }

    /** Whether automatic compactions are enabled now. The tuning has only the options at the start. */
    public boolean compactsAutomatically(Family family) {
        int stripe = gate.enter();
        try {
            return areCompactionsResumed || !tuning.familyOptions(family).disableAutoCompactions();
        } finally {
            gate.leave(stripe);
        }
    }

    /** Whether RocksDB is compacting a column family or is about to. */
    public boolean isCompactionDue(Family family) {
        return compactsAutomatically(family) && property(family, "rocksdb.estimate-pending-compaction-bytes") > 0;
    }

    /** The level into which level 0 of a column family is compacted, or -1 unless the compaction style is leveled. */
    public int baseLevel(Family family) {
        return (int) Long.parseUnsignedLong(text(family, "rocksdb.base-level"));
    }

    /** The number of level 0 files in a column family. */
    public int level0Files(Family family) {
        return (int) property(family, "rocksdb.num-files-at-level0");
    }

    /** Reads a numeric RocksDB property. */
    long property(Family family, String name) {
        return Long.parseLong(text(family, name));
    }

    /** Reads a RocksDB property. */
    String text(Family family, String name) {
        String[] property = new String[1];
        work("read its statistics", open -> property[0] = open.getProperty(handle(family), name));
        return property[0];
    }

    /** The approximate size of a column family's live data on disk, after compression and without files that overlap others. */
    public long bytes(Family family) {
        return property(family, "rocksdb.estimate-live-data-size") + blobBytes(family);
    }

    /** The size of a column family's blob files. */
    public long blobBytes(Family family) {
        return property(family, "rocksdb.live-blob-file-size");
    }

    /** The part of the {@link #blobBytes} to which no SST file refers any more. */
    public long blobGarbageBytes(Family family) {
        return property(family, "rocksdb.live-blob-file-garbage-size");
    }

    /** Adds statistics under their INFO names. */
    public void stats(Map<String, Long> stats) {
        reads.stats(stats);
        memoryStats(stats);
        work("read its statistics", open -> {
            stats.put("sst_bytes", open.getAggregatedLongProperty("rocksdb.total-sst-files-size"));
            stats.put("live_data_bytes", open.getAggregatedLongProperty("rocksdb.estimate-live-data-size"));
            stats.put(
                    "pending_compaction_bytes",
                    open.getAggregatedLongProperty("rocksdb.estimate-pending-compaction-bytes"));
            stats.put("estimated_rows", open.getAggregatedLongProperty("rocksdb.estimate-num-keys"));
            stats.put("table_reader_bytes", open.getAggregatedLongProperty("rocksdb.estimate-table-readers-mem"));
            stats.put("running_flushes", open.getLongProperty("rocksdb.num-running-flushes"));
            stats.put("running_compactions", open.getLongProperty("rocksdb.num-running-compactions"));
            stats.put("write_stopped", open.getLongProperty("rocksdb.is-write-stopped"));
            stats.put("delayed_write_bytes_per_second", open.getLongProperty("rocksdb.actual-delayed-write-rate"));
            stats.put("background_errors", open.getLongProperty("rocksdb.background-errors"));
            stats.put("block_cache_max_bytes", tuning.options().maxBlockCacheBytes());
            ticker(stats, "block_cache_hits", TickerType.BLOCK_CACHE_HIT);
            ticker(stats, "block_cache_misses", TickerType.BLOCK_CACHE_MISS);
            ticker(stats, "memtable_hits", TickerType.MEMTABLE_HIT);
            ticker(stats, "filter_useful", TickerType.BLOOM_FILTER_USEFUL);
            ticker(stats, "rows_skipped", TickerType.NUMBER_ITER_SKIP);
            ticker(stats, "stall_micros", TickerType.STALL_MICROS);
            ticker(stats, "flush_written_bytes", TickerType.FLUSH_WRITE_BYTES);
            ticker(stats, "compaction_read_bytes", TickerType.COMPACT_READ_BYTES);
            ticker(stats, "compaction_written_bytes", TickerType.COMPACT_WRITE_BYTES);
        });
    }

    /** Adds only the statistics about memory. */
    public void memoryStats(Map<String, Long> stats) {
        work("read its statistics", open -> {
            stats.put("memtable_bytes", open.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables"));
            stats.put("block_cache_bytes", tuning.cache().getUsage());
            stats.put("block_cache_capacity_bytes", tuning.options().blockCacheBytes());
        });
    }

    private void ticker(Map<String, Long> stats, String name, TickerType ticker) {
        stats.put(name, tuning.statistics().getTickerCount(ticker));
    }

    // ---- closing

    void forget(RocksCursor cursor) {
        cursors.remove(cursor);
    }

    /**
     * Waits until no thread is in native code, then frees everything, including open cursors. Returns false if the
     * database was already closed.
     */
    public boolean close() {
        if (!gate.close()) {
            return false;
        }
        for (RocksCursor cursor : cursors) {
            cursor.free();
        }
        cursors.clear();
        for (ColumnFamilyHandle handle : handles) {
            handle.close();
        }
        diskReads.close();
        uncachedReads.close();
        memoryReads.close();
        persistedReads.close();
        try {
            db.closeE();
        } catch (RocksDBException e) {
            throw RocksFailures.of("close", e);
        } finally {
            tuning.close();
        }
        return true;
    }
}
