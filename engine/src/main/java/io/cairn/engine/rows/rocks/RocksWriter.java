package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.TickerType;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes to an open RocksDB instance, and flushes, compacts and deletes its files.
 *
 * <p>After a flush fails on a full disk, RocksDB rejects writes for several seconds, so no flush is started that would
 * not fit.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksWriter implements AutoCloseable {
    /** The free space that a change of options needs, because RocksDB writes them to a new file. */
    public static final long OPTIONS_BYTES = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(RocksWriter.class);
    private static final long MIN_COMPACTION_BYTES = 16 << 20;
    private static final long MIN_FILE_BYTES = 8 << 20;
    private static final int MIN_FILES = 64;

    /** A compaction of given files cannot be cancelled, so it must not delay a shutdown for long. */
    private static final long MAX_UPPER_BYTES = 1 << 30;

    private final RocksDatabase database;
    private final Path directory;
    private final BlobCollection blobs;
    private final WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
    private final FlushOptions flushing =
            new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true);
    // Compactions in progress, each with the condition that cancels it; guarded by itself.
    private final IdentityHashMap<CompactRangeOptions, BooleanSupplier> compactions = new IdentityHashMap<>();
    private volatile boolean compactionsCanceled;
    private long compactionBytes = Long.MAX_VALUE; // guarded by this
    private final Map<Family, Long> fileBytes = new EnumMap<>(Family.class); // guarded by this
    private volatile @Nullable FileStore fileSystem; // cached, because finding it reads the entire mount table

    /** Creates a writer that owns the database and closes it in {@link #close}. */
    public RocksWriter(RocksDatabase database, Path directory) {
        this.database = database;
        this.directory = directory;
        this.blobs = new BlobCollection(database);
    }

    // ---- memtables

    /** Writes a batch atomically. RocksDB's WAL is disabled, so only a {@link #flush} makes it durable. */
    void write(WriteBatch batch) {
        // Checked first, because every retry would add the rows to RocksDB's memtable again.
        requireSpace("write rows", batch.getDataSize());
        database.work("write", db -> db.write(unlogged, batch));
    }

    /** Deletes a range. Like a write, this is durable only after a flush. */
    public void delete(RowRange range) {
        database.work(
                "write", db -> db.deleteRange(database.handle(range.family()), unlogged, range.from(), range.to()));
    }

    /** Makes all previous writes durable. */
    public void flush() {
        requireSpace("flush", 0);
        database.work("flush", db -> db.flush(flushing, database.handles()));
    }

    // ---- files

    /** Throws unless the disk has space for {@code more} bytes in addition to the content of RocksDB's memtables. */
    void requireSpace(String what, long more) {
        database.work("read its statistics", db -> {
            long needed = more + db.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables");
            long usable = usableBytes();
            if (usable < needed) {
                throw new StoreFullException("row store has not enough disk space to " + what + ": " + (usable >> 20)
                        + " MB are free, " + (needed >> 20) + " MB needed");
            }
        });
    }

    private long usableBytes() {
        try {
            FileStore found = fileSystem;
            if (found == null) {
                found = Files.getFileStore(directory);
                fileSystem = found;
            }
            return found.getUsableSpace();
        } catch (IOException e) {
            throw new StorageException("cannot read the free space of " + directory, e);
        }
    }

    /** Counts the rows of a column family by reading all of them. It fails if the database is about to be closed. */
    public long countRows(Family family) {
        long[] count = {0};
        database.work("count rows", db -> {
            try (ReadOptions once = new ReadOptions().setFillCache(false).setTotalOrderSeek(true);
                    RocksIterator rows = db.newIterator(database.handle(family), once)) {
                for (rows.seekToFirst(); rows.isValid(); rows.next()) {
                    if (compactionsCanceled) {
                        throw new InterruptedIOException("the store is being closed");
                    }
                    count[0]++;
                }
                rows.status();
            }
        });
        return count[0];
    }

    /** The approximate size of a range in SST files, excluding blob files. */
    public long bytes(Family family, byte[] from, byte[] to) {
        return KeyRanges.bytes(database, family, from, to);
    }

    /**
     * Deletes the files that lie entirely within a dropped range, and compacts those that overlap it. The deleted files
     * may contain the range tombstone while an overlapping file still holds some of the rows, so a new tombstone is
     * first written and flushed above all files.
     *
     * <p>If the column family has blob files, all files of the range are compacted instead. RocksDB counts a blob as
     * garbage only when a compaction drops the reference to it.
     */
    public void deleteFiles(RowRange range) {
        delete(range);
        flush();
        database.work("delete files", db -> {
            if (database.property(range.family(), "rocksdb.live-blob-file-size") == 0) {
                db.deleteFilesInRanges(database.handle(range.family()), List.of(range.from(), range.to()), false);
            }
        });
        compact(range.family(), range.from(), range.to(), false, true, () -> false);
    }

    /** Compacts an entire column family, which removes all deleted rows. */
    public void compact(Family family) {
        compact(family, null, null, false, true, () -> false);
    }

    /**
     * Compacts all files above the last level into the level just above it, unless they have more than a quarter of its size.
     * That empties level 0 without rewriting most of the data. No other compaction may be in progress.
     */
    public void compactUpperLevels(Family family) {
        database.work("compact files", db -> {
            List<LiveFile> files = database.listFiles(family);
            int last = db.numberLevels(database.handle(family)) - 1;
            List<LiveFile> upper =
                    files.stream().filter(file -> file.level() < last).toList();
            long bytes = upper.stream().mapToLong(LiveFile::bytes).sum();
            long lastBytes = files.stream().mapToLong(LiveFile::bytes).sum() - bytes;
            if (last > 1 && bytes > 0 && bytes <= Math.min(MAX_UPPER_BYTES, lastBytes / 4)) {
                try (CompactionOptions how = new CompactionOptions().setOutputFileSizeLimit(RocksTuning.FILE_BYTES)) {
                    how.setCompression(CompressionType.DISABLE_COMPRESSION_OPTION);
                    db.compactFiles(
                            how,
                            database.handle(family),
                            upper.stream().map(LiveFile::name).toList(),
                            last - 1,
                            0,
                            null);
                }
            }
        });
    }

    /**
     * Rewrites adjacent files of one level as one file of that level, on the calling thread. Nothing happens if RocksDB
     * has compacted one of them or is doing so, or if one is corrupt.
     *
     * @param usesZstd whether to compress with Zstandard instead of the algorithm of the level
     */
    public void rewrite(Family family, List<FamilyFiles.Sst> files, boolean usesZstd) {
        rewrite(
                family,
                files.stream().map(FamilyFiles.Sst::name).toList(),
                files.get(0).level(),
                usesZstd);
    }

    void rewrite(Family family, List<String> names, int level, boolean usesZstd) {
        database.work("rewrite files", db -> {
            try (CompactionOptions how = new CompactionOptions().setMaxSubcompactions(1)) {
                how.setCompression(
                        usesZstd ? CompressionType.ZSTD_COMPRESSION : CompressionType.DISABLE_COMPRESSION_OPTION);
                if (names.stream().allMatch(name -> !compactionsCanceled && isIntact(name))) {
                    db.compactFiles(how, database.handle(family), names, level, 0, null);
                }
            } catch (RocksDBException e) {
                if (!RocksFailures.isDeclined(e)) {
                    throw e;
                }
                LOG.debug("files were not rewritten files={} reason=\"{}\"", names, e.getMessage());
            }
        });
    }

    /** Creates a verifier for one series of compactions. */
    public InputVerifier newVerifier() {
        return new InputVerifier(database, this::isIntact, this::isClosing, directory, LockSupport::parkNanos);
    }

    /** Verifies a file. A compaction that finds corruption stops all writes, which an optional one must not risk. */
    boolean isIntact(String name) {
        if (database.corruption().files().containsKey(name)) {
            return false;
        }
        Path file = directory.resolve(name);
        try {
            FileChecksums.verify(file, name, true);
        } catch (CorruptStoreException e) {
            if (Files.exists(file)) { // otherwise a compaction has replaced it
                database.corruption().report(name, String.valueOf(e.getMessage()));
                return false;
            }
        } catch (IOException e) {
            if (Files.exists(file)) {
                throw RocksFailures.of("verify " + name, e);
            }
        }
        return true;
    }

    /** Compacts all column families, and collects all the garbage in blob files that the compactions come across. */
    public void compactAll() {
        collectingBlobs(Long.MAX_VALUE, () -> Arrays.stream(Family.values()).forEach(this::compact));
    }

    /** Runs compactions that collect any amount of garbage in blob files, as far as the given free space allows. */
    public void collectingBlobs(long spareBytes, Runnable work) {
        blobs.force(true);
        try {
            adjustBlobCollection(spareBytes);
            work.run();
        } finally {
            blobs.force(false);
        }
        adjustBlobCollection();
    }

    /** Starts or ends the garbage collection of blob files; see {@link BlobCollection}. */
    public void adjustBlobCollection() {
        adjustBlobCollection(Long.MAX_VALUE);
    }

    private void adjustBlobCollection(long spareBytes) {
        long usable = Math.min(spareBytes, usableBytes());
        if (usable >= OPTIONS_BYTES) {
            blobs.adjust(usable);
        }
    }

    /**
     * Compacts the keys between two inclusive bounds, where null means no bound.
     *
     * @param rewritesLastLevel whether to rewrite even those files of the last level that no other file overlaps
     * @param isParallel whether the compaction may use several threads
     * @param isCancelled is evaluated at the start, and by {@link #checkCancellations}
     * @return false if it was omitted because it may read a corrupt file, after which RocksDB would accept no writes
     */
    public boolean compact(
            Family family,
            byte @Nullable [] from,
            byte @Nullable [] to,
            boolean rewritesLastLevel,
            boolean isParallel,
            BooleanSupplier isCancelled) {
        Set<String> corrupt = database.corruption().files().keySet();
        if (!corrupt.isEmpty() && CompactionReach.includes(corrupt, database.sstFiles(family), from, to)) {
            return false;
        }
        database.work("compact files", db -> {
            try (CompactRangeOptions how = new CompactRangeOptions().setExclusiveManualCompaction(false)) {
                how.setMaxSubcompactions(isParallel ? 0 : 1);
                if (rewritesLastLevel) {
                    how.setBottommostLevelCompaction(CompactRangeOptions.BottommostLevelCompaction.kForceOptimized);
                }
                synchronized (compactions) {
                    compactions.put(how, isCancelled);
                    how.setCanceled(compactionsCanceled || isCancelled.getAsBoolean());
                }
                try {
                    db.compactRange(database.handle(family), from, to, how);
                } catch (RocksDBException e) {
                    if (!compactionsCanceled && !(how.canceled() && RocksFailures.isIncomplete(e))) {
                        throw e;
                    }
                } finally {
                    synchronized (compactions) {
                        compactions.remove(how);
                    }
                }
            }
        });
        return true;
    }

    /** Stops the manual compactions that have been cancelled, without waiting for them. */
    public void checkCancellations() {
        synchronized (compactions) {
            compactions.forEach((how, isCancelled) -> {
                if (compactionsCanceled || isCancelled.getAsBoolean()) {
                    how.setCanceled(true);
                }
            });
        }
    }

    /** Cancels current and future manual compactions, because the database is about to be closed. */
    public void cancelCompactions() {
        compactionsCanceled = true;
        checkCancellations();
    }

    /** Whether {@link #cancelCompactions} has been called. */
    public boolean isClosing() {
        return compactionsCanceled;
    }

    /**
     * Limits the size of one compaction to what fits on the disk. Input files are deleted only after the output is
     * complete, and without a limit a few scattered deletions could make RocksDB rewrite everything at once.
     */
    public synchronized void limitCompactionSize(long usableBytes) {
        long fitting = Math.max(MIN_COMPACTION_BYTES, Long.highestOneBit(usableBytes / 4));
        if (fitting == compactionBytes || (fitting > compactionBytes && fitting <= 2 * compactionBytes)) {
            // Small changes are ignored, because each change makes RocksDB write an options file.
            return;
        }
        database.work("change the compaction size limit", db -> {
            for (Family family : Family.values()) {
                long configured = database.tuning().maxCompactionBytes(family);
                long bytes = Math.min(fitting, configured);
                if (bytes != Math.min(compactionBytes, configured)) {
                    db.setOptions(
                            database.handle(family),
                            MutableColumnFamilyOptions.builder()
                                    .setMaxCompactionBytes(bytes)
                                    .build());
                }
            }
            compactionBytes = fitting;
        });
    }

    /** The current limit on the size of one compaction. */
    public synchronized long maxCompactionBytes(Family family) {
        long[] bytes = {compactionBytes};
        database.work(
                "read its options",
                db -> bytes[0] = Math.min(bytes[0], database.tuning().maxCompactionBytes(family)));
        return bytes[0];
    }

    /** The bytes that all compactions have read. */
    public long compactedBytes() {
        long[] bytes = {0};
        database.work(
                "read its statistics",
                db -> bytes[0] = database.tuning().statistics().getTickerCount(TickerType.COMPACT_READ_BYTES));
        return bytes[0];
    }

    /**
     * Makes compactions write smaller files while a column family has a few gigabytes or less. A compaction rewrites
     * about ten files and keeps them until it ends, which must be a small part of the whole. A size that the operator has
     * configured is left alone.
     */
    public synchronized void fitFileSize(Family family, long familyBytes) {
        long fitting = Math.max(MIN_FILE_BYTES, Long.highestOneBit(familyBytes / MIN_FILES));
        long bytes = Math.min(RocksTuning.FILE_BYTES, fitting);
        if (familyBytes < RocksTuning.FILE_BYTES || bytes == fileBytes.getOrDefault(family, RocksTuning.FILE_BYTES)) {
            return;
        }
        database.work("change the file size", db -> {
            if (database.tuning().familyOptions(family).targetFileSizeBase() == RocksTuning.FILE_BYTES) {
                db.setOptions(
                        database.handle(family),
                        MutableColumnFamilyOptions.builder()
                                .setTargetFileSizeBase(bytes)
                                .build());
            }
        });
        fileBytes.put(family, bytes);
    }

    @Override
    public void close() {
        cancelCompactions();
        if (database.close()) {
            unlogged.close();
            flushing.close();
        }
    }
}
