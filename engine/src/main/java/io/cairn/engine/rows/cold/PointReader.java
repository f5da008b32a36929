package io.cairn.engine.rows.cold;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.LoadedKeys;
import io.cairn.engine.rows.aio.ReadQueue;
import io.cairn.engine.rows.cache.RowCache;
import io.cairn.engine.rows.rocks.LentResources;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.CFunction;
import io.cairn.platform.Switch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Looks up keys in the SST files of META and VALUES without RocksDB, so that the reads of many keys are submitted together.
 * It reports no errors: it declines a key for which it is not sure of the answer.
 *
 * <p>{@link PointReaderKeeper} starts and closes it.
 *
 * <p>Each {@link PointThread} runs {@link PointLookup}s. They find their files in {@link LiveTables}, and their blocks in the
 * {@link BlockCache} or on disk.
 *
 * <ul>
 *   <li>Only a flush changes rows, and it publishes the new list of files before its keys leave the write buffer. A
 *       list from before a compaction is still correct.
 *   <li>The reader's blocks take the place of RocksDB's in the memory of the block cache ({@link BlockCaches}).
 *   <li>Its direct reads would bypass a useful page cache, so it stops when the store has shrunk to half of the memory.
 * </ul>
 *
 * <p><i>Thread-safe.</i> Only one thread at a time may {@link #review} or close it.
 */
final class PointReader implements AutoCloseable {
    /** A cold GET spends about two thirds of its CPU time on the reader's threads. */
    private static final double THREADS_PER_CPU = 2.0 / 3;

    private static final int MAX_THREADS = 32;

    private final LiveTables tables;
    private final OpenTables files;
    private final LentResources lent;
    private final BlockCaches blocks;
    private final BlockCache cache;
    private final FreedMemory freed;
    private final MemoryPool.Lease lease;
    private final BlockingSubmissions submissions = new BlockingSubmissions();
    private final List<PointThread> threads = new ArrayList<>(); // unchanged after the constructor

    /**
     * Starts the threads. It has no view of the files until the first {@link #review}.
     *
     * @param readsSectors whether the file system can read single sectors directly
     */
    PointReader(RocksDatabase database, boolean readsSectors, PointCounts counts) throws IOException {
        RocksOptions options = database.tuning().options();
        this.tables = new LiveTables(database);
        this.lent = new LentResources(database);
        this.files = new OpenTables((int) Math.min(lent.openFiles(), Switch.POINT_OPEN_FILES.value()));
        this.freed = new FreedMemory(options.pool(), CFunction.PROCESS);
        this.cache = new BlockCache(Math.max(options.blockCacheBytes(), options.maxBlockCacheBytes()));
        // A block can exceed its nominal size by one row. A row that is too long for the row cache is not worth
        // reading.
        int maxRowsBytes = Math.min(BlockRing.MAX_BLOCK_BYTES, 2 * options.blockBytes() + RowCache.TOO_LONG);

        // The number of background jobs follows the CPUs that the memory budget can afford.
        int cpus = Math.min(Runtime.getRuntime().availableProcessors(), options.backgroundJobs());
        int count = (int) Math.min(MAX_THREADS, Math.ceil(cpus * THREADS_PER_CPU));
        PointThread.Shared shared = new PointThread.Shared(
                cache, files, database.reads(), counts, submissions, maxRowsBytes, readsSectors, count);
        this.lease = options.pool().count(() -> (long) count * ReadQueue.BYTES);
        try {
            while (threads.size() < count) {
                threads.add(new PointThread("point-read-" + (threads.size() + 1), shared));
            }
            this.blocks =
                    new BlockCaches(database, lent, cache, counts); // last, so that a failed start resizes nothing
        } catch (IOException | RuntimeException | Error e) {
            release();
            throw e;
        }
        lent.takeOpenFiles();
    }

    /**
     * Starts one or more lookups of keys that the caller has missed in the write buffer. Returns null if it has no list of files. The result is completed on a thread that must not block.
     */
    @Nullable
    CompletableFuture<LoadedKeys> start(@Nullable KeyLookup[] keys) {
        LiveTables.View view = tables.view();
        if (view == null) {
            return null;
        }
        PointBatch batch = new PointBatch(keys, view);
        threads.get((int) (Thread.currentThread().threadId() % threads.size())).start(batch);
        return batch.done();
    }

    /** Must be called after RocksDB has received a memtable, and before its rows leave the write buffer. */
    void flushed() {
        tables.refresh();
    }

    /** Whether its reads have turned out not to be asynchronous. */
    boolean isSynchronous() {
        return submissions.prevail();
    }

    boolean hasFailed() {
        return threads.stream().anyMatch(PointThread::isStopped);
    }

    /**
     * Updates the list of files after compactions, and the sizes of the block caches.
     *
     * @param allPartitionBytes the size of the filters and indexes of all column families
     */
    void review(long allPartitionBytes) {
        long ownPartitionBytes = tables.review();
        files.close(table -> !tables.contains(table));
        blocks.review(ownPartitionBytes, allPartitionBytes);
        freed.review();
    }

    /** Updates only the list of files, and closes those that compactions have deleted. */
    void closeDeletedFiles() {
        tables.review();
        files.close(table -> !tables.contains(table));
    }

    /** Adds the statistics about memory. */
    void memoryStats(Map<String, Long> stats) {
        long bytes = cache.bytes() + (long) threads.size() * ReadQueue.BYTES;
        stats.put("point_cache_bytes", bytes);
        stats.merge("block_cache_bytes", bytes, Long::sum);
        blocks.stats(stats);
    }

    int openFiles() {
        return files.size();
    }

    /** Returns its memory and its descriptors to a database that stays open. It must have been closed. */
    void giveBack() {
        lent.giveBack();
    }

    /** Ends all lookups, and waits for the reads in flight. */
    @Override
    public void close() {
        blocks.close();
        release();
    }

    private void release() {
        threads.forEach(PointThread::stop);
        files.close(any -> true);
        lease.close();
        cache.close();
    }
}
