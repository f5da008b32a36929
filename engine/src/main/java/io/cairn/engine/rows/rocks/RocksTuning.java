package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.StorageException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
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
import org.rocksdb.HistogramType;
import org.rocksdb.HyperClockCache;
import org.rocksdb.Options;
import org.rocksdb.RateLimiter;
import org.rocksdb.RocksDB;
import org.rocksdb.Statistics;
import org.rocksdb.StatsLevel;
import org.rocksdb.WriteBufferManager;

/**
 * RocksDB's options for one open database, and the native objects behind them.
 *
 * <p>Written in RocksDB's own names, so that the operator's options can overrule ours. What must not be overruled, because
 * atomicity and the detection of damage rest on it, is set last. Closed after the database.
 *
 * <p><i>Confined to the opening thread.</i>
 */
public final class RocksTuning implements AutoCloseable {
    private static final long CHECKPOINT_CACHE_BYTES = 16 << 20;
    private static final int WRITE_BUFFERS = 4;
    private static final double BLOOM_BITS = 10;
    private static final int LEVELS = 7;
    private static final int LEVEL_0_FILES = 12;
    private static final int LEVEL_0_WINDOWS = 6;

    /** Values of ROWS from this length on stand in files of their own, and not in blocks. */
    private static final int BLOB_BYTES_LEAST = 256 << 10;

    /** What the database is opened for. */
    public enum Purpose {
        LIVE,
        CHECKPOINT,
        BULK_LOAD
    }

    private final RocksOptions options;
    private final Purpose purpose;
    private final Deque<AutoCloseable> owned = new ArrayDeque<>();
    private final Cache cache;
    private final Statistics statistics;
    private final DBOptions database;
    private final List<ColumnFamilyDescriptor> families = new ArrayList<>();

    public RocksTuning(RocksOptions options, Purpose purpose) {
        RocksDB.loadLibrary();
        this.options = options;
        this.purpose = purpose;
        long cacheBytes = purpose == Purpose.LIVE ? options.blockCacheBytes() : CHECKPOINT_CACHE_BYTES;
        this.cache = own(new HyperClockCache(Math.min(cacheBytes, options.blockCacheBytes()), 0, -1, false));
        // Histograms would ask for the time twice an operation.
        this.statistics = own(new Statistics(EnumSet.allOf(HistogramType.class)));
        this.statistics.setStatsLevel(StatsLevel.EXCEPT_DETAILED_TIMERS);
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

    public DBOptions databaseOptions() {
        return database;
    }

    List<ColumnFamilyDescriptor> families() {
        return families;
    }

    /**
     * Options of a file that is written beside the database to be taken into it.
     *
     * @param merged whether the file needs no merging: then it is compressed as the oldest level is, else not at all
     */
    public Options fileOptions(Family family, boolean merged) {
        Options made = new Options(database, families.get(family.ordinal()).getOptions());
        if (!merged) {
            made.setCompressionPerLevel(List.of());
            made.setCompressionType(CompressionType.NO_COMPRESSION);
        }
        return made;
    }

    /** Rows from this length on are not written to files beside the database, which have no place for them but their blocks. */
    long longRowBytes(Family family) {
        ColumnFamilyOptions of = families.get(family.ordinal()).getOptions();
        return of.enableBlobFiles() ? Math.max(1, of.minBlobSize()) : Long.MAX_VALUE;
    }

    RocksOptions options() {
        return options;
    }

    Cache cache() {
        return cache;
    }

    Statistics statistics() {
        return statistics;
    }

    /**
     * How far a compaction reads ahead in each of its files. Where reads bypass the page cache, that is memory of this process, and a
     * load leaves dozens of files that are merged at once.
     */
    private static long mergedAheadBytes(long blockCacheBytes) {
        return Math.min(2 << 20, Math.max(128 << 10, blockCacheBytes / 256));
    }

    private DBOptions database() {
        Properties names = new Properties();
        set(names, "max_background_jobs", options.backgroundJobs());
        set(names, "max_open_files", options.maxOpenFiles());
        set(names, "use_direct_reads", options.directReads() == DirectReads.YES);
        set(names, "bytes_per_sync", 1 << 20);
        set(names, "compaction_readahead_size", mergedAheadBytes(options.blockCacheBytes()));
        set(names, "keep_log_file_num", 4);
        set(names, "max_log_file_size", 16 << 20);
        set(names, "info_log_level", purpose == Purpose.LIVE ? "INFO_LEVEL" : "WARN_LEVEL");
        set(names, "stats_persist_period_sec", 0);
        // One writer at a time, so the cheaper memtable inserts will do.
        set(names, "allow_concurrent_memtable_write", false);
        set(names, "enable_write_thread_adaptive_yield", false);
        if (purpose == Purpose.BULK_LOAD) {
            set(names, "max_background_jobs", Math.max(8, options.backgroundJobs()));
            set(names, "max_subcompactions", options.backgroundJobs());
        }
        addTo(names, options.databaseOptions());
        DBOptions made;
        try (ConfigOptions strict = new ConfigOptions()) {
            strict.setIgnoreUnknownOptions(false);
            made = DBOptions.getDBOptionsFromProps(strict, names);
        }
        if (made == null) {
            throw new IllegalArgumentException("RocksDB refuses these database options: " + options.databaseOptions());
        }
        own(made);
        made.setCreateIfMissing(purpose != Purpose.CHECKPOINT);
        made.setCreateMissingColumnFamilies(purpose != Purpose.CHECKPOINT);
        made.setErrorIfExists(purpose == Purpose.BULK_LOAD);
        made.setAtomicFlush(true);
        made.setParanoidChecks(true);
        made.setOpenFilesAsync(false);
        // What is not flushed is in our log: closing need not wait for a flush.
        made.setAvoidFlushDuringShutdown(true);
        made.setStatistics(statistics);
        if (purpose == Purpose.LIVE) {
            made.setWriteBufferManager(
                    own(new WriteBufferManager(WRITE_BUFFERS * options.writeBufferBytes(), cache, false)));
        }
        if (options.backgroundBytesPerSecond() > 0) {
            made.setRateLimiter(own(new RateLimiter(options.backgroundBytesPerSecond())));
        }
        return made;
    }

    private ColumnFamilyOptions family(Family family) {
        Properties names = new Properties();
        set(names, "write_buffer_size", options.writeBufferBytes());
        set(names, "max_write_buffer_number", WRITE_BUFFERS);
        set(names, "level_compaction_dynamic_level_bytes", true);
        set(names, "target_file_size_base", 64 << 20);
        // A merge of level 0 writes most of level 1 anew, so it waits for many files: there are more filters to ask. It
        // begins, too, when they have more bytes than level 1 may have.
        set(names, "level0_file_num_compaction_trigger", LEVEL_0_FILES);
        set(names, "max_bytes_for_level_base", Math.max(64 << 20, LEVEL_0_WINDOWS * options.writeBufferBytes()));
        set(names, "level0_slowdown_writes_trigger", 48);
        set(names, "level0_stop_writes_trigger", 80);
        set(names, "compression_per_level", compressionPerLevel());
        // Rows come in the order of their keys: where one went in tells where the next belongs. All keys of a
        // family that are alike in their first byte share the place, which is nearly all.
        set(names, "memtable_insert_with_hint_prefix_extractor", "fixed:1");
        if (family == Family.ROWS) {
            // A value of hundreds of megabytes would be a block of its own: read, cached and merged as one.
            set(names, "enable_blob_files", true);
            set(names, "min_blob_size", BLOB_BYTES_LEAST);
            set(names, "blob_compression_type", compressionName());
            set(names, "enable_blob_garbage_collection", true);
            set(names, "blob_garbage_collection_age_cutoff", 1.0);
            set(names, "blob_garbage_collection_force_threshold", 0.5);
        }
        if (purpose == Purpose.BULK_LOAD) {
            set(names, "disable_auto_compactions", true);
        }
        addTo(names, options.familyOptions());
        ColumnFamilyOptions made;
        try (ConfigOptions strict = new ConfigOptions()) {
            strict.setIgnoreUnknownOptions(false);
            made = ColumnFamilyOptions.getColumnFamilyOptionsFromProps(strict, names);
        }
        if (made == null) {
            throw new IllegalArgumentException("RocksDB refuses these family options: " + options.familyOptions());
        }
        own(made);
        made.setTableFormatConfig(table(family));
        return made;
    }

    private BlockBasedTableConfig table(Family family) {
        BlockBasedTableConfig table = new BlockBasedTableConfig()
                .setBlockCache(cache)
                .setBlockSize(options.blockBytes())
                .setFormatVersion(6)
                .setCacheIndexAndFilterBlocks(purpose == Purpose.LIVE)
                .setCacheIndexAndFilterBlocksWithHighPriority(true)
                .setPinL0FilterAndIndexBlocksInCache(true);
        if (hasPointReads(family)) {
            table.setFilterPolicy(own(new BloomFilter(BLOOM_BITS))).setOptimizeFiltersForMemory(true);
        }
        return table;
    }

    /** SCORES and EXPIRES are only ever walked through. */
    private static boolean hasPointReads(Family family) {
        return family != Family.SCORES && family != Family.EXPIRES;
    }

    private String compressionName() {
        return switch (options.compression()) {
            case NONE -> "kNoCompression";
            case LZ4 -> "kLZ4Compression";
            case ZSTD -> "kZSTD";
        };
    }

    private String compressionPerLevel() {
        String name = compressionName();
        StringBuilder levels = new StringBuilder("kNoCompression:kNoCompression");
        for (int level = 2; level < LEVELS; level++) {
            levels.append(':').append(name);
        }
        return levels.toString();
    }

    private static void set(Properties names, String name, Object value) {
        names.setProperty(name, value.toString());
    }

    private static void addTo(Properties names, String text) {
        for (String part : text.split(";", -1)) {
            if (part.isBlank()) {
                continue;
            }
            int equals = part.indexOf('=');
            if (equals < 1) {
                throw new IllegalArgumentException("not name=value: " + part);
            }
            names.setProperty(
                    part.substring(0, equals).trim(), part.substring(equals + 1).trim());
        }
    }

    private <T extends AutoCloseable> T own(T made) {
        owned.push(made);
        return made;
    }

    @Override
    public void close() {
        for (AutoCloseable each = owned.poll(); each != null; each = owned.poll()) {
            closeQuietly(each);
        }
    }

    /** Closes a native object, whose close declares an exception only because AutoCloseable does. */
    static void closeQuietly(@Nullable AutoCloseable closeable) {
        if (closeable == null) {
            return;
        }
        try {
            closeable.close();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new StorageException("native object could not be released", e);
        }
    }
}
