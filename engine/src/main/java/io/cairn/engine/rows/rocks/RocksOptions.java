package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.disk.RocksRowStore;
import java.lang.management.ManagementFactory;
import java.util.Locale;

/**
 * How a {@link RocksRowStore} uses memory, disk and processors.
 *
 * <p><i>Immutable.</i>
 *
 * @param blockCacheBytes memory for blocks of rows, their indexes and filters
 * @param rowCacheBytes memory, outside the heap, for hot rows of META and ROWS; 0 for none
 * @param writeBufferBytes size at which a window of the write buffer is flushed, as far as this JVM has memory for that
 * @param backgroundJobs threads for flushes and compactions together
 * @param backgroundBytesPerSecond limit of what they write, 0 for none
 * @param blockBytes size of a block of rows before compression
 * @param compression of all levels but the youngest two
 * @param directReads whether reads bypass the page cache
 * @param maxOpenFiles SST files kept open, -1 for all
 * @param familyOptions further options for every column family in RocksDB's own words ({@code name=value;name=value})
 * @param databaseOptions further options for the database in RocksDB's own words
 */
public record RocksOptions(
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

    private static final long MIB = 1 << 20;
    private static final int BLOCK_BYTES = 16 << 10;
    private static final int LEAST_FILES = 64;
    private static final int MOST_FILES = 1 << 20;
    private static final int FILES_PART = 16;

    /** Compression of rows on disk. */
    public enum Compression {
        /** None. */
        NONE,
        /** LZ4: fast. */
        LZ4,
        /** Zstandard: small. */
        ZSTD;

        /** By its name, in any case. */
        public static Compression named(String name) {
            return valueOf(name.toUpperCase(Locale.ROOT));
        }
    }

    /** Checks the ranges. */
    public RocksOptions {
        require(blockCacheBytes >= MIB, "block cache must have 1 MiB at least");
        require(rowCacheBytes >= 0, "row cache size must not be negative");
        require(writeBufferBytes >= 64 << 10, "write buffer must have 64 KiB at least");
        require(backgroundJobs >= 1, "at least one background job is needed");
        require(backgroundBytesPerSecond >= 0, "background rate must not be negative");
        require(blockBytes >= 1 << 10 && blockBytes <= 1 << 20, "block size must be between 1 KiB and 1 MiB");
        require(
                maxOpenFiles == -1 || maxOpenFiles >= LEAST_FILES,
                LEAST_FILES + " open files are the least, -1 means all");
        writeBufferBytes = Math.min(writeBufferBytes, MemoryBudget.windowBytesMost());
    }

    private static void require(boolean holds, String message) {
        if (!holds) {
            throw new IllegalArgumentException(message);
        }
    }

    /** Defaults for this machine: its memory (or its container's), its processors, its limit of open files. */
    public static RocksOptions defaults() {
        return defaults(MemoryBudget.of(0));
    }

    /** The same with a budget of memory. */
    public static RocksOptions defaults(MemoryBudget budget) {
        long limit = descriptors();
        int files = limit >= 1 << 16 ? -1 : openFiles(limit);
        return defaults(budget, Runtime.getRuntime().availableProcessors(), files);
    }

    /** Files and sockets that the system lets this process have open. */
    public static long descriptors() {
        return ManagementFactory.getOperatingSystemMXBean()
                        instanceof com.sun.management.UnixOperatingSystemMXBean system
                ? system.getMaxFileDescriptorCount()
                : Integer.MAX_VALUE;
    }

    /** How many of so many descriptors the files of one store take; what is not kept open is opened again when it is read. */
    public static int openFiles(long descriptors) {
        return (int) Math.max(LEAST_FILES, Math.min(MOST_FILES, descriptors / FILES_PART));
    }

    /** The largest row cache that leaves others enough of the memory that this JVM may take outside of the heap. */
    public static long rowCacheBytesMost() {
        return MemoryBudget.rowCacheShare(MemoryBudget.directBytesMost());
    }

    static RocksOptions defaults(MemoryBudget budget, int processors, int maxOpenFiles) {
        return new RocksOptions(
                budget.blockCacheBytes(),
                budget.rowCacheBytes(),
                budget.windowBytes(),
                Math.max(2, processors),
                0,
                BLOCK_BYTES,
                Compression.LZ4,
                DirectReads.AUTO,
                maxOpenFiles,
                "",
                "");
    }

    /** A store of a few megabytes of memory, for tests and tools. */
    public static RocksOptions small() {
        return new RocksOptions(8 * MIB, 2 * MIB, MIB, 2, 0, 16 << 10, Compression.LZ4, DirectReads.NO, 256, "", "");
    }

    /** These options with another row cache. */
    public RocksOptions withRowCacheBytes(long bytes) {
        return with(bytes, writeBufferBytes, directReads);
    }

    /** These options with windows of another size. */
    public RocksOptions withWriteBufferBytes(long bytes) {
        return with(rowCacheBytes, bytes, directReads);
    }

    /** These options with direct reads or without. */
    public RocksOptions withDirectReads(DirectReads use) {
        return with(rowCacheBytes, writeBufferBytes, use);
    }

    private RocksOptions with(long cacheBytes, long windowBytes, DirectReads direct) {
        return new RocksOptions(
                blockCacheBytes,
                cacheBytes,
                windowBytes,
                backgroundJobs,
                backgroundBytesPerSecond,
                blockBytes,
                compression,
                direct,
                maxOpenFiles,
                familyOptions,
                databaseOptions);
    }
}
