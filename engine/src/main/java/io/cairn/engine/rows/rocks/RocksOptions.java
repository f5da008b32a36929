package io.cairn.engine.rows.rocks;

import io.cairn.engine.budget.CompactionLimits;
import io.cairn.engine.budget.MemoryBudget;
import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.budget.OpenFiles;
import java.util.Locale;

/**
 * The memory, disk and CPU settings of the RocksDB row store.
 *
 * <p><i>Immutable.</i>
 *
 * @param blockCacheBytes size of the block cache, which also holds indexes and filters
 * @param maxBlockCacheBytes size of the block cache if the indexes and filters of a store need that much when it is opened
 * @param rowCacheBytes maximum size of the off-heap row cache; 0 disables it
 * @param pool the memory that the caches share with other users
 * @param writeBufferBytes size at which a memtable is flushed, capped by the memory of this JVM
 * @param backgroundJobs number of RocksDB's threads, which also determines the {@link #flushThreads}
 * @param backgroundBytesPerSecond write rate limit for those threads, or 0 for none
 * @param blockBytes uncompressed size of a data block
 * @param compression compression of the last level, and of all others except levels 0 and 1
 * @param directReads whether reads bypass the page cache
 * @param maxOpenFiles number of SST files kept open, or -1 for all
 * @param familyOptions additional options for every column family, in RocksDB syntax ({@code name=value;name=value})
 * @param databaseOptions additional database options, in RocksDB syntax
 */
public record RocksOptions(
        long blockCacheBytes,
        long maxBlockCacheBytes,
        long rowCacheBytes,
        MemoryPool pool,
        long writeBufferBytes,
        int backgroundJobs,
        long backgroundBytesPerSecond,
        int blockBytes,
        Compression compression,
        DirectReads directReads,
        int maxOpenFiles,
        String familyOptions,
        String databaseOptions) {

    private static final long MIB = 1 << 20;
    static final int BLOCK_BYTES = 4 << 10;

    /** A flush takes up to a quarter of the CPU time of writes, and spends part of its time waiting for syncs. */
    private static final int JOBS_PER_FLUSH_THREAD = 2;

    private static final int JOBS_PER_SUBCOMPACTION = 4;
    private static final int MANY_OPEN_FILES = 1 << 15;

    /** Level 0 grows with the flush threads, and its files stay open while they are read, whatever the limit. */
    private static final int OPEN_FILES_PER_FLUSH_THREAD = 64;

    /** RocksDB might never compact a file with less than this fraction of a memtable. */
    private static final int FILE_SHARE = 16;

    private static final long MIN_WORK_BYTES = 32 * MIB;
    private static final int WORK_SHARE = 5;

    /** The compression algorithm for SST files. */
    public enum Compression {
        /** LZ4, and Zstandard for compressible values once they have settled in the last level. */
        AUTO,

        /** No compression. */
        NONE,
        /** LZ4, which is faster. */
        LZ4,
        /** LZ4, also for long values in flushed files and in the base level, which writes less for more CPU time. */
        LZ4_EARLY,
        /** Zstandard, which compresses better. */
        ZSTD;

        /** Parses a name, ignoring case. */
        public static Compression named(String name) {
            return valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_'));
        }
    }

    /** Validates the ranges. */
    public RocksOptions {
        require(blockCacheBytes >= MIB, "block cache size must be at least 1 MiB");
        require(rowCacheBytes >= 0, "row cache size must not be negative");
        require(writeBufferBytes >= 64 << 10, "write buffer size must be at least 64 KiB");
        require(backgroundJobs >= 1, "at least one background job is needed");
        require(backgroundBytesPerSecond >= 0, "background rate must not be negative");
        require(blockBytes >= 1 << 10 && blockBytes <= 1 << 20, "block size must be between 1 KiB and 1 MiB");
        require(
                maxOpenFiles == -1 || maxOpenFiles >= OpenFiles.MIN_FOR_STORE,
                OpenFiles.MIN_FOR_STORE + " open files is the minimum; -1 means unlimited");
        writeBufferBytes = Math.min(writeBufferBytes, MemoryBudget.maxMemtableBytes());
    }

    /** Creates options with caches of fixed sizes. */
    public RocksOptions(
            long blockCacheBytes,
            long rowCacheBytes,
            long writeBufferBytes,
            int backgroundJobs,
            long backgroundBytesPerSecond,
            int blockBytes,
            Compression compression,
            DirectReads directReads,
            int maxOpenFiles,
            String familyOptions,
            String databaseOptions) {
        this(
                blockCacheBytes,
                blockCacheBytes,
                rowCacheBytes,
                MemoryPool.unlimited(),
                writeBufferBytes,
                backgroundJobs,
                backgroundBytesPerSecond,
                blockBytes,
                compression,
                directReads,
                maxOpenFiles,
                familyOptions,
                databaseOptions);
    }

    /** The memory in which a bulk load sorts its rows, or its compaction reads ahead. */
    public long workBytes() {
        return Math.min(blockCacheBytes, Math.max(MIN_WORK_BYTES, pool.bytes() / WORK_SHARE));
    }

    /** The number of threads among which a flush can be divided. */
    public int flushThreads() {
        int threads = Math.max(1, Math.min(CompactionLimits.MAX_FLUSH_THREADS, backgroundJobs / JOBS_PER_FLUSH_THREAD));
        return maxOpenFiles == -1 ? threads : Math.min(threads, maxOpenFiles / OPEN_FILES_PER_FLUSH_THREAD);
    }

    /** The threads of one compaction out of level 0. Each opens all its files, so more need a high limit of open files. */
    int subcompactions() {
        int wanted = openFilesLimit() >= MANY_OPEN_FILES
                ? Math.min(CompactionLimits.MAX_SUBCOMPACTIONS, backgroundJobs / JOBS_PER_SUBCOMPACTION)
                : 0;
        return Math.min(backgroundJobs, Math.max(CompactionLimits.MIN_SUBCOMPACTIONS, wanted));
    }

    /** Whether there are enough descriptors for {@link DirectReads#COMPACTIONS}. */
    boolean canCompactDirectly(OpenFiles shares) {
        return flushThreads() * subcompactions() * CompactionLimits.LEVEL_0_MAX_FILES <= shares.forCompactions();
    }

    /** The size from which the rows of a column family in one flush are worth an SST file. */
    long minFileBytes() {
        return writeBufferBytes / FILE_SHARE;
    }

    /** The number of key ranges, each with a thread and a file, into which a flush divides rows of this size. */
    public int flushParts(long bytes) {
        return (int) Math.max(1, Math.min(flushThreads(), bytes / minFileBytes()));
    }

    private static void require(boolean holds, String message) {
        if (!holds) {
            throw new IllegalArgumentException(message);
        }
    }

    /** The defaults for this machine or container, based on its memory, CPUs and open file limit. */
    public static RocksOptions defaults() {
        return defaults(MemoryBudget.of(0));
    }

    /** The defaults for a given memory budget. */
    public static RocksOptions defaults(MemoryBudget budget) {
        OpenFiles shares = OpenFiles.ofProcess();
        int files = shares.limit() >= 1 << 16 ? -1 : shares.forStore();
        return defaults(budget, budget.cpus(), files);
    }

    /** The largest row cache that leaves enough direct memory for other uses. */
    public static long maxRowCacheBytes() {
        return MemoryBudget.maxRowCacheBytes(MemoryBudget.maxDirectBytes());
    }

    static RocksOptions defaults(MemoryBudget budget, int processors, int maxOpenFiles) {
        return new RocksOptions(
                budget.blockCacheBytes(),
                budget.maxBlockCacheBytes(),
                Math.min(maxRowCacheBytes(), budget.poolBytes()),
                new MemoryPool(budget.poolBytes()),
                budget.memtableBytes(),
                // With two background jobs, sustained overwrites lose almost a third of their rate.
                Math.max(3, processors),
                0,
                BLOCK_BYTES,
                Compression.AUTO,
                DirectReads.AUTO,
                maxOpenFiles,
                "",
                "");
    }

    /** Options that use only a few megabytes of memory, for tests and tools. */
    public static RocksOptions small() {
        return new RocksOptions(8 * MIB, 2 * MIB, MIB, 2, 0, BLOCK_BYTES, Compression.LZ4, DirectReads.NO, 256, "", "");
    }

    /** Returns a copy with the given row cache size. */
    public RocksOptions withRowCacheBytes(long bytes) {
        return with(blockCacheBytes, bytes, writeBufferBytes, directReads, maxOpenFiles);
    }

    /** Returns a copy with the given memtable size. */
    public RocksOptions withWriteBufferBytes(long bytes) {
        return with(blockCacheBytes, rowCacheBytes, bytes, directReads, maxOpenFiles);
    }

    /** Returns a copy with enough background jobs and open files for the given number of {@link #flushThreads}. */
    public RocksOptions withFlushThreads(int threads) {
        return new RocksOptions(
                blockCacheBytes,
                maxBlockCacheBytes,
                rowCacheBytes,
                pool,
                writeBufferBytes,
                threads * JOBS_PER_FLUSH_THREAD,
                backgroundBytesPerSecond,
                blockBytes,
                compression,
                directReads,
                maxOpenFiles == -1 ? -1 : Math.max(maxOpenFiles, threads * OPEN_FILES_PER_FLUSH_THREAD),
                familyOptions,
                databaseOptions);
    }

    /** Returns a copy with one more column family option. */
    RocksOptions withFamilyOption(String option) {
        return new RocksOptions(
                blockCacheBytes,
                maxBlockCacheBytes,
                rowCacheBytes,
                pool,
                writeBufferBytes,
                backgroundJobs,
                backgroundBytesPerSecond,
                blockBytes,
                compression,
                directReads,
                maxOpenFiles,
                familyOptions.isBlank() ? option : option + ";" + familyOptions,
                databaseOptions);
    }

    /** Returns a copy with the given direct I/O setting. */
    public RocksOptions withDirectReads(DirectReads use) {
        return with(blockCacheBytes, rowCacheBytes, writeBufferBytes, use, maxOpenFiles);
    }

    /**
     * Returns the options for a store whose filters and indexes need a block cache of the given size. Opening a file
     * reads them all, so files are opened on first use if they do not fit.
     */
    RocksOptions forBlockCache(long neededBytes) {
        long blocks = Math.max(blockCacheBytes, Math.min(maxBlockCacheBytes, neededBytes));
        RocksOptions sized = with(blocks, rowCacheBytes, writeBufferBytes, directReads, maxOpenFiles);
        return neededBytes > blocks ? sized.openingFilesOnUse() : sized;
    }

    /** RocksDB opens only a few files at startup if their number is limited. */
    RocksOptions openingFilesOnUse() {
        return with(blockCacheBytes, rowCacheBytes, writeBufferBytes, directReads, openFilesLimit());
    }

    /** The number of files that a store can keep open. Without a limit of its own, it can have half of the process's. */
    public int openFilesLimit() {
        return maxOpenFiles == -1
                ? (int) Math.min(OpenFiles.MAX_FOR_STORE, OpenFiles.ofProcess().limit() / 2)
                : maxOpenFiles;
    }

    private RocksOptions with(long blocks, long rows, long memtableBytes, DirectReads direct, int files) {
        return new RocksOptions(
                blocks,
                maxBlockCacheBytes,
                rows,
                pool,
                memtableBytes,
                backgroundJobs,
                backgroundBytesPerSecond,
                blockBytes,
                compression,
                direct,
                files,
                familyOptions,
                databaseOptions);
    }
}
