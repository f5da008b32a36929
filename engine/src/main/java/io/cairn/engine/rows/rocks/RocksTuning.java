package io.cairn.engine.rows.rocks;

import io.cairn.engine.budget.CompactionLimits;
import io.cairn.engine.rows.CompressionRatios;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.Switch;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.ConfigOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.HistogramType;
import org.rocksdb.IndexType;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RateLimiter;
import org.rocksdb.RateLimiterMode;
import org.rocksdb.Statistics;
import org.rocksdb.StatsLevel;
import org.rocksdb.WriteBufferManager;

/**
 * Builds the RocksDB options for one database and owns the native objects behind them.
 *
 * <p>Options are set by their RocksDB names, so that the operator's options can override them. Options on which
 * atomicity and corruption detection depend are set last and cannot be overridden; {@link OptionString} lists them. Close this after the database.
 *
 * <p>Filters and indexes are partitioned, so a miss in the block cache does not read the filter of a whole file. Only the
 * small ones of flushed files are whole.
 *
 * <p><i>Confined to the opening thread.</i>
 */
public final class RocksTuning implements AutoCloseable {
    private static final String BTRFS = "btrfs";

    private static final long CHECKPOINT_CACHE_BYTES = 16 << 20;
    private static final int WRITE_BUFFERS = 4;
    private static final double BLOOM_BITS = 10;

    /**
     * A lookup checks the filter of every file in level 0, and each false positive is a disk read. These files hold few
     * keys, so filters with a twentieth of the false positives cost little memory.
     */
    private static final double FLUSHED_BLOOM_BITS = 17;

    private static final int LEVELS = 7;
    private static final int INDEX_RESTART_INTERVAL = 4;

    /** The divisor of a configured block size above the default that gives the block size of VALUES. */
    private static final int VALUE_BLOCKS = 4;

    /** The part of the block cache in which blocks that were read only once cannot evict filters and indexes. */
    static final double PROTECTED_CACHE_SHARE = 0.9;

    /** A shard of the block cache must be much larger than the unpartitioned filter of an older file. */
    private static final long MIN_SHARD_BYTES = 8 << 20;

    private static final int MAX_SHARDS = 64;

    /** The whole filter and index of a flushed file take at most this part of a shard. */
    private static final int WHOLE_FILTER_PART = 16;

    /** The size of the files that compactions write, unless {@code OptionTuner} lowers it. */
    public static final long FILE_BYTES = 64 << 20;

    /** Every read checks these files, and more of them make writes no faster. */
    private static final int LEVEL_0_FILES = 12;

    private static final int LEVEL_0_MEMTABLES = 6;

    /** The options that {@code LevelSizer} changes or relies on. */
    private static final List<String> LEVEL_OPTIONS = List.of(
            "compaction_style",
            "level_compaction_dynamic_level_bytes",
            "max_bytes_for_level_base",
            "level0_file_num_compaction_trigger",
            "level0_slowdown_writes_trigger",
            "level0_stop_writes_trigger",
            "soft_pending_compaction_bytes_limit",
            "hard_pending_compaction_bytes_limit");

    /** The options that {@code ValueCompression} changes. */
    private static final List<String> COMPRESSION_OPTIONS =
            List.of("compression", "compression_per_level", "bottommost_compression");

    private static final String NO_COMPRESSION = "kNoCompression";
    private static final String LZ4 = "kLZ4Compression";

    /** With fewer open files, the reads of a raised level 0 would keep closing and reopening its files. */
    private static final int SIZED_OPEN_FILES = 8 * LevelTargets.RAISED_FILES;

    /** A limited compaction reads what it is granted for this period at once. */
    private static final long COMPACTION_REFILL_MICROS = 20_000;

    /** While blob files are being collected, RocksDB starts compactions until their share of garbage is below this. */
    public static final double BLOB_GARBAGE_MAX = 0.25;

    /** RocksDB's default for the size of a compaction, in files of the target size. */
    private static final int COMPACTION_FILES = 25;

    /** What the database is opened for. */
    public enum Purpose {
        LIVE,
        CHECKPOINT,
        BULK_LOAD
    }

    /**
     * Where an external SST file is expected to be ingested, and how it is written.
     *
     * @param isPartitioned whether its filter and its index are divided into small blocks
     */
    record Placement(boolean isBottommost, boolean isCompressed, boolean isPartitioned) {
        static final Placement ABOVE_OTHER_FILES = new Placement(false, false, true);

        static Placement bottommost(boolean isCompressed) {
            return new Placement(true, isCompressed, true);
        }
    }

    private final RocksOptions options;
    private final Purpose purpose;
    private final boolean sizesLevels;
    private final boolean suspendsLz4;
    private final Deque<AutoCloseable> owned = new ArrayDeque<>();
    private final Cache cache;
    private final Statistics statistics;
    private final BloomFilter filter;
    private final BloomFilter flushedFilter;
    private final @Nullable RateLimiter limiter;
    private final @Nullable RateLimiter compactionLimiter;
    private final DBOptions database;
    private final List<ColumnFamilyDescriptor> families = new ArrayList<>();

    private volatile boolean isCacheLent;

    public RocksTuning(RocksOptions options, Purpose purpose) {
        RocksLibrary.load();
        this.options = options;
        this.purpose = purpose;
        this.sizesLevels = purpose == Purpose.LIVE
                && options.openFilesLimit() >= SIZED_OPEN_FILES * options.flushThreads()
                && LEVEL_OPTIONS.stream().noneMatch(new OptionString(options.familyOptions())::has);
        this.suspendsLz4 = compressionName().equals(LZ4)
                && COMPRESSION_OPTIONS.stream().noneMatch(new OptionString(options.familyOptions())::has);
        long cacheBytes = purpose == Purpose.LIVE ? options.blockCacheBytes() : CHECKPOINT_CACHE_BYTES;
        this.cache = own(blockCache(Math.min(cacheBytes, options.blockCacheBytes())));
        own(options.pool().count(() -> isCacheLent ? 0 : cache.getUsage()));
        if (purpose == Purpose.BULK_LOAD) {
            own(options.pool().lease(options.workBytes()));
        }
        // Histograms are disabled because they would read the clock twice per operation.
        this.statistics = own(new Statistics(EnumSet.allOf(HistogramType.class)));
        this.statistics.setStatsLevel(StatsLevel.EXCEPT_DETAILED_TIMERS);
        this.filter = own(new BloomFilter(BLOOM_BITS));
        this.flushedFilter = own(new BloomFilter(FLUSHED_BLOOM_BITS));
        long rate = options.backgroundBytesPerSecond();
        this.limiter = rate > 0 ? own(new RateLimiter(rate)) : null;
        this.compactionLimiter = rate > 0 || purpose != Purpose.LIVE
                ? null
                : own(new RateLimiter(
                        CompactionPacer.UNLIMITED_BYTES_PER_SECOND,
                        COMPACTION_REFILL_MICROS,
                        RateLimiter.DEFAULT_FAIRNESS,
                        RateLimiterMode.READS_ONLY));
        try {
            this.database = database();
            for (Family family : Family.values()) {
                byte[] name = family.columnFamily().getBytes(StandardCharsets.UTF_8);
                families.add(new ColumnFamilyDescriptor(name, family(family)));
            }
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** An LRU cache, because HyperClockCache keeps filters for only one more sweep than data blocks. */
    private static Cache blockCache(long bytes) {
        long shards = Long.highestOneBit(Math.max(1, Math.min(MAX_SHARDS, bytes / MIN_SHARD_BYTES)));
        return new LRUCache(bytes, Long.numberOfTrailingZeros(shards), false, PROTECTED_CACHE_SHARE);
    }

    public DBOptions databaseOptions() {
        return database;
    }

    /** Adapts the options to the file system of a store that is about to be opened for writing. */
    void suitFileSystem(Path directory) {
        try {
            Path existing = Files.exists(directory)
                    ? directory
                    : directory.toAbsolutePath().resolveSibling(".");
            suitFileSystem(Files.getFileStore(existing).type());
        } catch (IOException e) {
            suitFileSystem(BTRFS); // The JVM can fail to find the mount point of a subvolume.
        }
    }

    /** RocksDB preallocates an output file by the size of its inputs, and btrfs never frees the excess. */
    void suitFileSystem(String type) {
        if (type.equals(BTRFS) && !new OptionString(options.databaseOptions()).has("allow_fallocate")) {
            databaseOptions().setAllowFAllocate(false);
        }
    }

    List<ColumnFamilyDescriptor> families() {
        return families;
    }

    /**
     * Returns the highest targets that the store in a directory may have had when it was closed. With lower ones, RocksDB
     * would begin to compact during recovery.
     */
    List<LevelTargets> startTargets(Path directory) {
        List<LevelTargets> all = new ArrayList<>();
        for (Family family : Family.values()) {
            ColumnFamilyOptions configured = familyOptions(family);
            LevelTargets targets = sizesLevels && family == LevelTargets.RAISED_FAMILY
                    ? LevelTargets.fitting(
                            configured,
                            LevelTargets.RAISED_FILES * options.writeBufferBytes(),
                            DirectReads.tableBytes(directory),
                            directory.toFile().getUsableSpace())
                    : LevelTargets.of(configured);
            boolean isDivided = purpose == Purpose.LIVE && family != Family.SYSTEM;
            all.add(targets.withFilesPerFlush(isDivided ? options.flushThreads() : 1));
        }
        return all;
    }

    /** Returns the column families with the given targets. */
    List<ColumnFamilyDescriptor> families(List<LevelTargets> targets) {
        List<ColumnFamilyDescriptor> all = new ArrayList<>(families);
        for (int at = 0; at < all.size(); at++) {
            LevelTargets ofFamily = targets.get(at);
            if (ofFamily.isRaised() || ofFamily.filesPerFlush() > 1) {
                ColumnFamilyOptions changed = own(new ColumnFamilyOptions(ofFamily.configured()));
                ofFamily.applyTo(changed);
                all.set(at, new ColumnFamilyDescriptor(all.get(at).getName(), changed));
            }
        }
        return all;
    }

    /** Whether {@code LevelSizer} may raise the targets of the levels, which it leaves to an operator who sets them. */
    public boolean sizesLevels() {
        return sizesLevels;
    }

    /** The options for an external SST file that will be ingested. */
    Options fileOptions(Family family, Placement placement) {
        Options created = new Options(database, families.get(family.ordinal()).getOptions());
        if (!placement.isBottommost) {
            BlockBasedTableConfig table = table(family, flushedFilter);
            if (!placement.isPartitioned) {
                table.setPartitionFilters(false).setIndexType(IndexType.kBinarySearch);
            }
            created.setTableFormatConfig(table);
        }
        if (!placement.isCompressed) {
            created.setCompressionPerLevel(List.of());
            created.setCompressionType(CompressionType.NO_COMPRESSION);
            created.setBottommostCompressionType(CompressionType.NO_COMPRESSION); // SstFileWriter prefers this one
        }
        return created;
    }

    /**
     * Whether a flushed file needs a partitioned filter and index. Level 0 pins them anyway, so partitions only add a
     * search to each lookup. But a whole one is a single entry of the block cache, and must be a small part of its shard.
     * A checkpoint pins nothing, and would read it again for each cursor over the rows of a collection.
     */
    boolean partitionsFlushed(Family family, long rows, long bytes, int keyBytes) {
        double filterBytes = rows * FLUSHED_BLOOM_BITS / Byte.SIZE;
        long indexBytes = Math.min(rows, bytes / blockBytes(family)) * keyBytes;
        return !family.hasNamespace()
                || !Switch.WHOLE_FILTERS.isOn()
                || filterBytes + indexBytes
                        > (double) Math.min(MIN_SHARD_BYTES, options.blockCacheBytes()) / WHOLE_FILTER_PART;
    }

    /** Whether the flushed files and the base level of a column family are compressed too. */
    public boolean compressesTop(Family family) {
        return family == Family.VALUES && options.compression() == RocksOptions.Compression.LZ4_EARLY;
    }

    /** Whether the bottommost level of a column family uses LZ4, so that a {@link CompressionSample} applies to it. */
    boolean compressesWithLz4(Family family) {
        return familyOptions(family).bottommostCompressionType() == CompressionType.LZ4_COMPRESSION;
    }

    /** Whether {@code ValueCompression} may suspend LZ4, which it leaves to an operator who sets RocksDB's options for it. */
    public boolean suspendsLz4() {
        return suspendsLz4;
    }

    /** Returns the options that suspend or resume the compression of a column family. */
    Map<String, String> compression(Family family, boolean isOn) {
        return Map.of(
                "compression_per_level", isOn ? compressionPerLevel(family) : NO_COMPRESSION,
                "bottommost_compression", isOn ? compressionName() : NO_COMPRESSION);
    }

    /** The size of a data block. Large ones are smaller in VALUES, where a read needs only one row of a block. */
    public int blockBytes(Family family) {
        int bytes = options.blockBytes();
        return family == Family.VALUES
                ? Math.max(bytes / VALUE_BLOCKS, Math.min(bytes, RocksOptions.BLOCK_BYTES))
                : bytes;
    }

    /** Rows of at least this length are not written to external SST files, which cannot refer to blob files. */
    long longRowBytes(Family family) {
        ColumnFamilyOptions of = families.get(family.ordinal()).getOptions();
        return of.enableBlobFiles() ? Math.max(1, of.minBlobSize()) : Long.MAX_VALUE;
    }

    /** Whether a column family leaves it to {@code BlobCollection} to choose the age cutoff. */
    public boolean collectsBlobsOnDemand(Family family) {
        ColumnFamilyOptions of = families.get(family.ordinal()).getOptions();
        return of.enableBlobGarbageCollection() && of.blobGarbageCollectionAgeCutoff() == 0;
    }

    /** The limiter of background writes, or null if there is no limit. */
    @Nullable
    RateLimiter limiter() {
        return limiter;
    }

    /** The limiter that {@link CompactionPacer} sets for the reads of compactions, or null if writes are limited. */
    @Nullable
    RateLimiter compactionLimiter() {
        return compactionLimiter;
    }

    /**
     * The options with which a column family is opened. {@code RocksDB.getOptions} cannot provide them, because it fails
     * in a locale with a decimal comma.
     */
    MutableOptions startOptions(Family family, LevelTargets targets) {
        ColumnFamilyOptions of = familyOptions(family);
        long fileBytes = of.targetFileSizeBase();
        long compactionBytes = of.maxCompactionBytes() != 0 ? of.maxCompactionBytes() : COMPACTION_FILES * fileBytes;
        return new MutableOptions(targets, fileBytes, compactionBytes, of.blobGarbageCollectionAgeCutoff(), true);
    }

    ColumnFamilyOptions familyOptions(Family family) {
        return families.get(family.ordinal()).getOptions();
    }

    public RocksOptions options() {
        return options;
    }

    /** Sets whether the point reader reports the memory of the block cache to the pool, together with its own. */
    void lendCache(boolean isLent) {
        isCacheLent = isLent;
    }

    Cache cache() {
        return cache;
    }

    Statistics statistics() {
        return statistics;
    }

    /**
     * The compaction read-ahead size per input file. With direct reads it counts as process memory, and each
     * subcompaction reads all files of level 0 at once. Together they need at most half as much as the block cache,
     * unless that would leave a file less than 16 KiB.
     */
    private long compactionReadaheadBytes() {
        int files = subcompactions()
                * CompactionLimits.LEVEL_0_MAX_FILES
                * (purpose == Purpose.LIVE ? options.flushThreads() : 1);
        return Math.min(2 << 20, Math.max(16 << 10, options.blockCacheBytes() / 2 / files));
    }

    private int subcompactions() {
        return purpose == Purpose.BULK_LOAD ? options.backgroundJobs() : options.subcompactions();
    }

    private DBOptions database() {
        Properties names = new Properties();
        OptionString configured = new OptionString(options.databaseOptions());
        set(names, "max_background_jobs", options.backgroundJobs());
        set(names, "max_subcompactions", subcompactions());
        set(names, "max_open_files", options.maxOpenFiles());
        set(names, "use_direct_reads", options.directReads() == DirectReads.YES);
        // RocksDB refuses direct I/O together with memory-mapped files.
        set(
                names,
                "use_direct_io_for_compaction_reads",
                options.directReads() == DirectReads.COMPACTIONS && !configured.has("allow_mmap_reads"));
        set(
                names,
                "use_direct_io_for_flush_and_compaction",
                options.directReads() == DirectReads.YES && !configured.has("allow_mmap_writes"));
        set(names, "bytes_per_sync", 1 << 20);
        set(names, "compaction_readahead_size", compactionReadaheadBytes());
        set(names, "keep_log_file_num", 4);
        set(names, "max_log_file_size", 16 << 20);
        set(names, "info_log_level", purpose == Purpose.LIVE ? "INFO_LEVEL" : "WARN_LEVEL");
        set(names, "stats_persist_period_sec", 0);
        // There is only one writer at a time, so the cheaper non-concurrent memtable inserts are enough.
        set(names, "allow_concurrent_memtable_write", false);
        set(names, "enable_write_thread_adaptive_yield", false);
        if (purpose == Purpose.BULK_LOAD) {
            set(names, "max_background_jobs", Math.max(8, options.backgroundJobs()));
        }
        configured.addTo(names);
        DBOptions created;
        try (ConfigOptions strict = new ConfigOptions()) {
            strict.setIgnoreUnknownOptions(false);
            created = DBOptions.getDBOptionsFromProps(strict, names);
        }
        if (created == null) {
            throw new IllegalArgumentException("RocksDB rejected these database options: " + options.databaseOptions());
        }
        own(created);
        created.setCreateIfMissing(purpose != Purpose.CHECKPOINT);
        created.setCreateMissingColumnFamilies(purpose != Purpose.CHECKPOINT);
        created.setErrorIfExists(purpose == Purpose.BULK_LOAD);
        created.setAtomicFlush(true);
        created.setParanoidChecks(true);
        created.setOpenFilesAsync(false);
        // Unflushed data is in Cairn's WAL, so closing need not wait for a flush.
        created.setAvoidFlushDuringShutdown(true);
        created.setStatistics(statistics);
        if (purpose == Purpose.LIVE) {
            created.setWriteBufferManager(
                    own(new WriteBufferManager(WRITE_BUFFERS * options.writeBufferBytes(), cache, false)));
        }
        if (limiter != null) {
            created.setRateLimiter(limiter);
        } else if (compactionLimiter != null) {
            created.setRateLimiter(compactionLimiter);
        }
        return created;
    }

    private ColumnFamilyOptions family(Family family) {
        Properties names = new Properties();
        set(names, "write_buffer_size", options.writeBufferBytes());
        set(names, "max_write_buffer_number", WRITE_BUFFERS);
        set(names, "level_compaction_dynamic_level_bytes", true);
        set(names, "target_file_size_base", FILE_BYTES);
        // A level 0 compaction rewrites most of level 1, so it waits for many files, at the cost of more filter checks
        // per read. It also starts when level 0 exceeds the size limit of level 1. LevelSizer raises both.
        set(names, "level0_file_num_compaction_trigger", LEVEL_0_FILES);
        set(names, "max_bytes_for_level_base", Math.max(64 << 20, LEVEL_0_MEMTABLES * options.writeBufferBytes()));
        // CompactionPacer throttles writers long before these are reached.
        set(names, "level0_slowdown_writes_trigger", 64);
        set(names, "level0_stop_writes_trigger", CompactionLimits.LEVEL_0_MAX_FILES);
        set(names, "compression_per_level", compressionPerLevel(family));
        OptionString configured = new OptionString(options.familyOptions());
        if (!configured.has("compression_per_level")) {
            // The entry for level 1 also applies to the last level, until the store has outgrown a single level.
            set(names, "bottommost_compression", compressionName());
        }
        // Rows are inserted in key order, so each insert position is a hint for the next. Keys with the same first
        // byte, which is nearly all keys of a column family, share one hint.
        set(names, "memtable_insert_with_hint_prefix_extractor", "fixed:1");
        if (family == Family.ROWS) {
            // Without blob files, a value of hundreds of megabytes would be one block that is read, cached and
            // compacted as a whole.
            set(names, "enable_blob_files", true);
            set(names, "min_blob_size", CompressionRatios.MIN_BLOB_BYTES);
            set(names, "blob_compression_type", compressionName());
            set(names, "enable_blob_garbage_collection", true);
            set(names, "blob_garbage_collection_age_cutoff", 0.0); // raised on demand, see BlobCollection
            set(names, "blob_garbage_collection_force_threshold", BLOB_GARBAGE_MAX);
            if (Switch.VERSION_FILTERS.isOn()) {
                set(names, "prefix_extractor", "capped:" + Long.BYTES); // the version, see RocksCursor
            }
        }
        // A value row is read only if it probably exists, so a filter in the last level would rarely save a read.
        set(names, "optimize_filters_for_hits", family == Family.VALUES);
        // The filters and indexes of a deleted file would otherwise stay in the protected part of the cache.
        set(names, "uncache_aggressiveness", 300);
        if (purpose == Purpose.BULK_LOAD) {
            set(names, "disable_auto_compactions", true);
        }
        configured.addTo(names);
        FractionalOptions.rewrite(names);
        ColumnFamilyOptions created;
        try (ConfigOptions strict = new ConfigOptions()) {
            strict.setIgnoreUnknownOptions(false);
            created = ColumnFamilyOptions.getColumnFamilyOptionsFromProps(strict, names);
        }
        if (created == null) {
            throw new IllegalArgumentException(
                    "RocksDB rejected these column family options: " + options.familyOptions());
        }
        own(created);
        created.setForceConsistencyChecks(true);
        created.setTableFormatConfig(table(family, filter));
        if (family == Family.SYSTEM) {
            // It gets two tiny files per flush, which must not stall writes while other compactions take all threads.
            created.setLevel0SlowdownWritesTrigger(doubled(created.level0SlowdownWritesTrigger()));
            created.setLevel0StopWritesTrigger(doubled(created.level0StopWritesTrigger()));
        }
        return created;
    }

    private static int doubled(int files) {
        return (int) Math.min(Integer.MAX_VALUE, 2L * files);
    }

    /**
     * Filters and indexes are partitioned, and only their top levels are pinned. However little of them fits into the
     * cache, a lookup then reads at most three small blocks of a file.
     */
    private BlockBasedTableConfig table(Family family, BloomFilter keys) {
        BlockBasedTableConfig table = new BlockBasedTableConfig()
                .setBlockCache(cache)
                .setBlockSize(blockBytes(family))
                .setFormatVersion(6)
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setIndexBlockRestartInterval(INDEX_RESTART_INTERVAL)
                .setEnableIndexCompression(false)
                .setCacheIndexAndFilterBlocks(true)
                .setCacheIndexAndFilterBlocksWithHighPriority(true)
                .setPinTopLevelIndexAndFilter(true)
                // Level 0 of a bulk load can hold all the data.
                .setPinL0FilterAndIndexBlocksInCache(purpose == Purpose.LIVE);
        if (family == Family.META) {
            // A block has over a hundred heads, and a binary search among them is slower than a hash lookup.
            table.setDataBlockIndexType(DataBlockIndexType.kDataBlockBinaryAndHash);
        }
        if (hasPointReads(family)) {
            table.setFilterPolicy(keys).setPartitionFilters(true).setOptimizeFiltersForMemory(true);
        }
        return table;
    }

    /** SCORES and EXPIRES are only read by range scans. */
    private static boolean hasPointReads(Family family) {
        return family != Family.SCORES && family != Family.EXPIRES;
    }

    private String compressionName() {
        return switch (options.compression()) {
            case NONE -> NO_COMPRESSION;
            case AUTO, LZ4, LZ4_EARLY -> LZ4;
            case ZSTD -> "kZSTD";
        };
    }

    private String compressionPerLevel(Family family) {
        String name = compressionName();
        StringBuilder levels =
                new StringBuilder(compressesTop(family) ? name + ":" + name : "kNoCompression:kNoCompression");
        for (int level = 2; level < LEVELS; level++) {
            levels.append(':').append(name);
        }
        return levels.toString();
    }

    private static void set(Properties names, String name, Object value) {
        names.setProperty(name, value.toString());
    }

    private <T extends AutoCloseable> T own(T created) {
        owned.push(created);
        return created;
    }

    @Override
    public void close() {
        for (AutoCloseable each = owned.poll(); each != null; each = owned.poll()) {
            closeQuietly(each);
        }
    }

    /** Closes a native object, whose close method declares an exception only because AutoCloseable does. */
    static void closeQuietly(@Nullable AutoCloseable closeable) {
        if (closeable == null) {
            return;
        }
        try {
            closeable.close();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new StorageException("cannot release a native object", e);
        }
    }
}
