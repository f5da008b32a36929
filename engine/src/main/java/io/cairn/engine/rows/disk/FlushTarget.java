package io.cairn.engine.rows.disk;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.Gaps;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.buffer.Memtable;
import io.cairn.engine.rows.buffer.Table;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.compaction.OptionTuner;
import io.cairn.engine.rows.rocks.BackgroundErrors;
import io.cairn.engine.rows.rocks.CompactionPacer;
import io.cairn.engine.rows.rocks.ManifestCopy;
import io.cairn.engine.rows.rocks.SstIngester;
import io.cairn.engine.rows.rocks.StateCopy;
import io.cairn.platform.threads.Threads;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import java.util.stream.Stream;

/**
 * Adds flushed memtables and new SST files to RocksDB, and updates what depends on RocksDB's rows: the key filter, the path of
 * cold keys, the gaps that cursors skip, the cached blocks of scores, the write rate that compaction allows, and the copies that a salvage needs.
 *
 * <p><i>Thread-safe.</i>
 */
final class FlushTarget implements WriteBuffer.Target {
    /** The number of copies that RocksDB makes of a long row while it is flushed. */
    private static final int NATIVE_COPIES = 3;

    private final SstIngester files;
    private final KeyFilter keys;

    private final CompactionPacer pacer;
    private final OptionTuner tuner;
    private final ManifestCopy manifestCopy;
    private final StateCopy stateCopy;
    private final BackgroundErrors backgroundErrors;
    private final MemoryPool pool;
    private final PendingCacheUpdates cacheUpdates;
    private final ScoreBlockLoader scoreBlocks;
    private final ReentrantLock ingesting = new ReentrantLock(); // keeps the state copy out of a flush
    private final Gaps[] gaps =
            Stream.generate(Gaps::new).limit(Family.values().length).toArray(Gaps[]::new);
    private volatile Runnable beforeFlush = () -> {};
    private volatile Consumer<Memtable> afterFlush = memtable -> {};

    FlushTarget(
            SstIngester files,
            KeyFilter keys,
            CompactionPacer pacer,
            OptionTuner tuner,
            ManifestCopy manifestCopy,
            StateCopy stateCopy,
            BackgroundErrors backgroundErrors,
            MemoryPool pool,
            PendingCacheUpdates cacheUpdates,
            ScoreBlockLoader scoreBlocks) {
        this.files = files;
        this.keys = keys;

        this.pacer = pacer;
        this.tuner = tuner;
        this.manifestCopy = manifestCopy;
        this.stateCopy = stateCopy;
        this.backgroundErrors = backgroundErrors;
        this.pool = pool;
        this.cacheUpdates = cacheUpdates;
        this.scoreBlocks = scoreBlocks;
    }

    /** Returns the key ranges of a column family in which RocksDB has no live rows. */
    Gaps gaps(Family family) {
        return gaps[family.ordinal()];
    }

    /** Sets the work that must have succeeded before a flush becomes durable. */
    void beforeFlush(Runnable work) {
        beforeFlush = work;
    }

    /** Sets the work that follows each flush, while the write buffer still has its rows. */
    void afterFlush(Consumer<Memtable> work) {
        afterFlush = work;
    }

    @Override
    public void flush(Memtable memtable, DoubleConsumer progress) {
        cacheUpdates.await(); // no value row may reach RocksDB while an older head is cached
        // The task syncs the WAL, which takes about half as long as building the files.
        FutureTask<?> task = new FutureTask<>(beforeFlush, null);
        Thread thread = Threads.startDaemon("rows-flush-sync", task);
        Spill spill = memtable.spill();
        ingesting.lock();
        try {
            Runnable beforeDurable = () -> {
                keys.sync();
                awaitSuccess(thread, task);
            };
            keys.flush(memtable.table(Family.META), spill, id -> {
                MemoryPool.Lease copies = pool.lease(NATIVE_COPIES * memtable.heapBytes());
                try (copies) {
                    files.flush(memtable, id, progress, beforeDurable);
                }
            });
            updateCopies();
        } catch (CorruptStoreException e) {
            throw backgroundErrors.recorded(e);
        } finally {
            ingesting.unlock();
            Threads.join(thread);
        }
        for (Family family : Family.values()) {
            splitGaps(memtable.table(family));
            if (spill != null) {
                gaps(family).split(spill.puts(family));
            }
        }
        afterFlush.accept(memtable);
        pacer.flushed(memtable);
        tuner.flushed(memtable, files.valueCompression());
        scoreBlocks.flushed(memtable.table(Family.SCORES));
    }

    @Override
    public long bytesPerSecond(long filledBytes) {
        backgroundErrors.check();
        updateCopies();
        return pacer.update(filledBytes);
    }

    /** Adds the rows of a table as a new SST file, bypassing the write buffer. */
    void add(Table table) {
        table.family().requireNotMeta(); // its keys would bypass the key filter
        try {
            files.add(table);
        } finally {
            splitGaps(table); // a failure may have left some of the rows
        }
    }

    /** Updates the copies that a salvage needs, unless another thread is flushing and will do so. */
    void updateCopies() {
        if (ingesting.tryLock()) {
            try {
                manifestCopy.update();
                stateCopy.update();
            } finally {
                ingesting.unlock();
            }
        }
    }

    /** Removes the rows of a table from the gaps, after RocksDB has received them. */
    private void splitGaps(Table table) {
        if (table.size() > 0) {
            gaps(table.family()).split(table.sorted(List.of()));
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

    void stats(Map<String, Long> stats) {
        stats.put("compaction_debt_percent", Math.round(100 * pacer.debt()));
        stats.merge("flush_written_bytes", files.writtenBytes(), Long::sum);
        stats.merge("rows_skipped", Stream.of(gaps).mapToLong(Gaps::skippedRows).sum(), Long::sum);
    }
}
