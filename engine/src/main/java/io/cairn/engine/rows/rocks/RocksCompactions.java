package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.RocksDBException;
import org.rocksdb.TickerType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The calls that make RocksDB compact, and their cancellation. They take no precautions, so a store in service makes
 * them only through the package {@code compaction}. A bulk load, which has no clients, makes them directly.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksCompactions {
    private static final Logger LOG = LoggerFactory.getLogger(RocksCompactions.class);

    private static final long POLL_NANOS = 1_000_000;

    /** Larger upper levels are left to a compaction of the entire column family. */
    private static final long MAX_UPPER_BYTES = 1 << 30;

    private final RocksDatabase database;

    // The compactions of key ranges in progress, each with the condition that cancels it; guarded by itself.
    private final IdentityHashMap<CompactRangeOptions, BooleanSupplier> ranges = new IdentityHashMap<>();
    private final AtomicInteger calls = new AtomicInteger(); // in progress, of any kind
    private volatile boolean isCancelled;

    public RocksCompactions(RocksDatabase database) {
        this.database = database;
    }

    /** Compacts an entire column family, which removes all deleted rows. */
    public void compact(Family family) {
        compactRange(family, null, null, false, true, () -> false);
    }

    /**
     * Compacts the keys between two inclusive bounds, where null means no bound.
     *
     * @param rewritesLastLevel whether to rewrite even those files of the last level that no other file overlaps
     * @param isParallel whether the compaction may use several threads
     * @param isUnwanted cancels it. It is evaluated at the start, and by {@link #checkCancellations}.
     */
    public void compactRange(
            Family family,
            byte @Nullable [] from,
            byte @Nullable [] to,
            boolean rewritesLastLevel,
            boolean isParallel,
            BooleanSupplier isUnwanted) {
        run("compact files", db -> {
            try (CompactRangeOptions how = new CompactRangeOptions().setExclusiveManualCompaction(false)) {
                how.setMaxSubcompactions(isParallel ? 0 : 1);
                if (rewritesLastLevel) {
                    how.setBottommostLevelCompaction(CompactRangeOptions.BottommostLevelCompaction.kForceOptimized);
                }
                synchronized (ranges) {
                    ranges.put(how, isUnwanted);
                    how.setCanceled(isCancelled || isUnwanted.getAsBoolean());
                }
                try {
                    db.compactRange(database.handle(family), from, to, how);
                } catch (RocksDBException e) {
                    if (!isCancelled && !(how.canceled() && RocksFailures.isIncomplete(e))) {
                        throw e;
                    }
                } finally {
                    synchronized (ranges) {
                        ranges.remove(how);
                    }
                }
            }
        });
    }

    /**
     * Compacts all files above the last level into the level just above it, unless they have more than a quarter of its size.
     * That empties level 0 without rewriting most of the data. No other compaction may be in progress.
     */
    public void compactUpperLevels(Family family) {
        run("compact files", db -> {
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
     * has compacted one of them or is doing so.
     *
     * @param usesZstd whether to compress with Zstandard instead of the algorithm of the level
     */
    public void rewrite(Family family, List<String> names, int level, boolean usesZstd) {
        run("rewrite files", db -> {
            try (CompactionOptions how = new CompactionOptions().setMaxSubcompactions(1)) {
                // RocksDB deprecates this option, but has no other for a single compaction. A temporary change of
                // bottommost_compression would also apply to every automatic compaction that starts meanwhile.
                how.setCompression(
                        usesZstd ? CompressionType.ZSTD_COMPRESSION : CompressionType.DISABLE_COMPRESSION_OPTION);
                db.compactFiles(how, database.handle(family), names, level, 0, null);
            } catch (RocksDBException e) {
                if (!RocksFailures.isDeclined(e)) {
                    throw e;
                }
                LOG.debug("files were not rewritten files={} reason=\"{}\"", names, e.getMessage());
            }
        });
    }

    private void run(String what, RocksDatabase.Work compaction) {
        calls.incrementAndGet(); // first, so that either this call sees the cancellation or cancelAll sees this call
        try {
            if (!isCancelled) {
                database.work(what, compaction);
            }
        } finally {
            calls.decrementAndGet();
        }
    }

    /** Stops the compactions of key ranges that are no longer wanted, without waiting for them. */
    public void checkCancellations() {
        synchronized (ranges) {
            ranges.forEach((how, isUnwanted) -> {
                if (isCancelled || isUnwanted.getAsBoolean()) {
                    how.setCanceled(true);
                }
            });
        }
    }

    /**
     * Cancels the current and all future calls because the database is about to be closed, and waits until none is in
     * progress. A rewrite has no flag that cancels it, and the compaction of a range ignores its flag while it waits for
     * an automatic one, so RocksDB has to abort all its compactions.
     */
    public synchronized void cancelAll() {
        isCancelled = true;
        checkCancellations();
        if (calls.get() == 0 || database.isClosed()) {
            return; // closing stops the automatic compactions
        }
        database.work("abort compactions", db -> {
            db.abortAllCompactions();
            while (calls.get() > 0) {
                LockSupport.parkNanos(POLL_NANOS);
            }
            db.resumeAllCompactions(); // the last flush may have to wait for a compaction of level 0
        });
    }

    /** Whether {@link #cancelAll} has been called. */
    public boolean isCancelled() {
        return isCancelled;
    }

    /** The bytes that all compactions have read, including the automatic ones. */
    public long readBytes() {
        long[] bytes = {0};
        database.work(
                "read its statistics",
                db -> bytes[0] = database.tuning().statistics().getTickerCount(TickerType.COMPACT_READ_BYTES));
        return bytes[0];
    }
}
