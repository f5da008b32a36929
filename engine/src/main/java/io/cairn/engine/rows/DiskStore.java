package io.cairn.engine.rows;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RowStore} whose rows are in files and survive a restart. It adds flushes, compactions and integrity checks.
 *
 * <p><i>Thread-safe.</i>
 */
public interface DiskStore extends RowStore {
    /** The threads that prefetch rows. */
    ReadPool readPool();

    /** The loading of keys that the row cache lacks. */
    ColdReads cold();

    /** Whether the key filter shows that a key does not exist. False means that this is unknown. */
    boolean provesAbsent(int hash, int namespace, byte[] key);

    /** Loads a key into the row cache, or returns false if that may need the disk. */
    boolean loadWithoutWaiting(WantedKey key);

    /**
     * Takes one step of the scan after which a long value is read without its head, and returns whether another is due.
     *
     * @param awaitsBatches waits for the batches in progress, which may have assumed a head, or returns false
     */
    boolean scanValues(BooleanSupplier awaitsBatches);

    /** The size to which the row cache can grow at present. */
    long rowCacheCapacityBytes();

    /** Makes the optional background work follow a phase. Until then none of it waits. */
    void obey(Supplier<Priorities> priorities);

    /** The state of what {@link #refillCaches} starts. */
    Refill refill();

    /** Loads what a write of this batch will touch into the CPU caches. This is only a hint, and takes no lock. */
    void touch(RowBatch batch);

    /**
     * Like {@link #write}, but leaves the row cache to {@link #updateRowCache}, which the same thread must call next. Other
     * batches can be written meanwhile. Until then a read of one of this batch's rows may return the old or the new one,
     * and the caller must keep other writers from these rows.
     */
    void writeExceptRowCache(RowBatch batch);

    /** Completes {@link #writeExceptRowCache}. Call it after a failure too; it does nothing if no row was written. */
    void updateRowCache(RowBatch batch);

    /**
     * Creates a place for the changes of a batch that do not fit into the heap. The caller must close it.
     *
     * @param reservedBytes the free disk space that it leaves, by throwing {@link StoreFullException}
     */
    Spill newSpill(long reservedBytes);

    /**
     * Writes a batch together with a spill. It waits for the disk before and after {@code commit}, but not within it. The
     * caller must keep readers from the spilled rows of ROWS and SCORES until it returns, and writers from all of them.
     *
     * @param commit writes the batch, which must change a row of SYSTEM
     */
    void commit(Spill spill, RowBatch batch, Runnable commit);

    /**
     * Compares the size of the store with its caches, maintains the point reader, and saves the list of hot rows if that is due at this monotonic time.
     * One thread calls this about once per second.
     */
    void reviewCaches(long nowMillis);

    /** Does only the part of {@link #reviewCaches} that frees the disk space of compacted files. It writes nothing. */
    void closeDeletedFiles();

    /** Whether the rows were too large for the row cache at the last {@linkplain #reviewCaches review}. */
    boolean exceedsRowCache();

    /** Waits until the row cache has all batches that have been written. */
    void awaitRowCache();

    /** Returns the flushing thread if writers wait for a flush. It is null if they wait only for the write rate limit. */
    @Nullable
    Thread awaitedFlusher();

    /** A counter that grows whenever a flush advances, even if writers still have to wait. */
    long flushSteps();

    /**
     * Starts warming the caches in the background. Call it once, when recovery has ended and the store goes into service.
     *
     * @param versionOfElements maps a META row to the version whose rows are read by point lookups, or to -1
     */
    void refillCaches(ToLongFunction<byte[]> versionOfElements);

    /** Whether the filter of all keys is in use. */
    KeyFilterState keyFilterState();

    /** Returns a writer for the rows of a large new collection. */
    RowFiles newFiles();

    /**
     * Creates an independent store, from hard links, with the rows at a point between two writes.
     *
     * @param directory a path that does not exist yet; it is kept when this store is closed
     */
    void link(Path directory);

    /**
     * Like {@link #link}, but includes only the rows that would survive a crash now. It also works after a
     * {@link #failure() failure}.
     */
    void linkPersisted(Path directory);

    /** Whether a flush is in progress, so that {@link #persisted} will soon see newer data. */
    boolean isFlushing();

    /** Waits until the journal is up to date, so that a simulated crash leaves the same rows in every run. */
    void awaitJournal();

    /** Registers a task for each flush. It starts once the rows are fixed, and ends before they become durable. */
    void beforeFlush(Runnable work);

    /** The compactions that writes do not cause. */
    Compactions compactions();

    /**
     * Removes the traces of deleted keys from the files other than the live SST and blob files. Call it after a
     * {@linkplain ManualCompaction#startPurge purging compaction}.
     *
     * @return the source of the replaced files that have not been deleted yet
     */
    Supplier<List<Path>> purgeMetadata() throws IOException;

    /**
     * Aborts the {@link #compactions} in progress, prevents further ones and lifts the rate limit of flushes, so that
     * closing does not wait for them.
     */
    void cancelCompactions();

    /** The names of the SST and blob files that hold rows. */
    List<String> files();

    /** The total size of the {@link #files}. */
    long fileBytes();

    /**
     * Draws about this many rows from the {@link #files}. Returns null as soon as {@code isOver}.
     *
     * @param prefix files that are ordered by key names are left out if none of their names can begin with this
     */
    @Nullable
    FileSample sampleFiles(int draws, byte[] prefix, FileSample.Headers headers, BooleanSupplier isOver);

    /** An estimate, which errs on the high side, of the disk space that a bulk load of all rows needs at its peak. */
    long copyBytes();

    /**
     * Returns a view for a repair. A cache may have the last intact copy of a row, so no cache gains or loses a row until
     * the view is closed. Nothing may write to the store meanwhile.
     */
    RowView holdCaches();

    /** The compression of the {@link #files}. It lists them, so the cost grows with the store. */
    CompressionRatios compressionRatios();

    /** The files in which reads, compactions or a scrub have found corruption. */
    Corruption corruption();

    /**
     * Verifies the files that list the {@link #files}, and rewrites corrupt ones. Returns the names of those that it has
     * rewritten, and reports the others to {@link #corruption}.
     */
    List<String> scrubMetadata();

    /** The heap temporarily used by large rows that are waiting to be flushed. */
    long unflushedLargeRowBytes();
}
