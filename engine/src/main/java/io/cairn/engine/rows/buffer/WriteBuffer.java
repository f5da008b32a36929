package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.NewerRows;
import io.cairn.engine.rows.Refusal;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds rows that are committed but not yet in an SST file. It takes the place of RocksDB's own memtables.
 *
 * <ul>
 *   <li>Writes go to the <i>active</i> {@link Memtable}. When it is full it is <i>frozen</i>, and the
 *       {@code rows-flush} thread flushes it atomically while the next one fills. A crash therefore loses only complete
 *       batches, newest first.
 *   <li>A batch with a {@link Spill} is the last one of its memtable, which is frozen at once.
 *   <li>Readers check both memtables before RocksDB. A memtable is released only after RocksDB has its rows.
 *   <li>Every few megabytes, or after 100 ms, the {@code rows-journal} thread copies new records to the
 *       {@link Journal}. Long rows wait for another 250 ms.
 *   <li>{@link #add} never waits for the disk, because its caller holds locks. Instead, writers wait before they take
 *       any lock while {@link #isBehind} is true (see {@link WriteThrottle}). Batches that are already in progress are
 *       still added.
 *   <li>If a flush fails for lack of disk space or memory, the memtable is kept and the flush is retried. If the disk
 *       is full and the next memtable fills too, {@link #requireSpace} rejects writes. If a flush fails for any other
 *       reason, the memtable stays readable and all later writes fail.
 * </ul>
 *
 * <p>A memtable never refuses a commit, and continues on the heap when it is full. Every background writer therefore asks
 * {@code WriteAdmission} before each step. An ingestion reads the blocks that overlap its file, so a corrupt store is
 * flushed through RocksDB's memtable.
 *
 * <p>Dropped ranges are deleted by a flush, because a range deletion in a commit would block all other commits. The
 * cost of a read follows the live rows that it returns, however many were deleted ({@code GapCursor}).
 *
 * <p><i>Thread-safe.</i>
 */
public final class WriteBuffer {
    private static final Logger LOG = LoggerFactory.getLogger(WriteBuffer.class);
    private static final Family[] FAMILIES = Family.values();
    private static final long POLL_NANOS = 250_000_000;
    private static final long IDLE_POLL_NANOS = 1_000_000_000;
    private static final long JOURNAL_POLL_NANOS = 1_000_000;
    private static final int OUT_OF_MEMORY_RETRIES = 40;

    /** How long a frame stays open at most. After a crash, a cold JVM must replay the commands of this period. */
    private static final long FRAME_NANOS = 100_000_000;

    /** The size of a journal frame. A row that is rewritten within one frame takes space only once. */
    private static final long FRAME_BYTES = Journal.FRAME_BYTES_MAX / 8;

    /**
     * A full frame whose rows have at least this average length waits before it is journaled. Under sustained writes
     * its memtable is flushed meanwhile. After a crash, its few commands are replayed from the WAL.
     */
    private static final int LONG_ROW_BYTES = 256;

    /** The destination of flushes. */
    @FunctionalInterface
    public interface Target {
        /**
         * Atomically makes all of a memtable durable and readable. After a failure, the next call, if any, passes the
         * same memtable.
         *
         * @param progress periodically receives the fraction that is done
         */
        void flush(Memtable memtable, DoubleConsumer progress);

        /**
         * Returns the write rate that the target currently accepts, in bytes per second; 0 means unlimited. It is called
         * after each flush, and at least once per second in between. If it throws a {@link StorageException}, the
         * buffer fails as it does after a failed flush.
         *
         * @param filledBytes how much all batches so far have filled the memtables
         */
        default long bytesPerSecond(long filledBytes) {
            return 0;
        }
    }

    private record Memtables(Memtable active, @Nullable Memtable frozen) {}

    private final Target target;
    private final long memtableBytes;
    private final long frameBytes;
    private final Journal journal;
    private final WriteThrottle throttle = new WriteThrottle();
    private final Queue<Journal.Frame> frames = new ConcurrentLinkedQueue<>();
    private final Thread flusher = Threads.daemon("rows-flush", this::runFlusher);
    private final Thread journalWriter = Threads.daemon("rows-journal", this::runJournalWriter);
    private final ReentrantLock flushing = new ReentrantLock();
    private final ReentrantLock adding = new ReentrantLock(); // last in the lock order
    private final LongAdder skipped = new LongAdder(); // deleted entries that cursors have examined
    private final HeapAccount heap = HeapBudget.PROCESS.open(HeapLimit.UNFLUSHED_ROWS);

    private volatile Memtables memtables;
    private volatile boolean isFlushDue; // the active memtable should be flushed
    private volatile boolean isUnsealed;
    private volatile boolean hasUnsplitRows;
    private volatile long excessBytes;
    private long frozenExcessBytes; // guarded by adding; it lasts until the rows of that memtable are released
    private volatile long addedBytes;
    private volatile long filledBytes; // unlike addedBytes, without the rows that were updated in place
    private volatile long flushedFrame;
    private volatile long journaledFrame; // the last one that the journal thread has handled
    private volatile @Nullable StorageException failure;
    private volatile @Nullable StoreFullException fullDisk; // why the frozen memtable cannot be flushed
    private volatile boolean closed;
    private int unused; // keeps the touches from being optimized away
    private final long[] changeCounts = new long[FAMILIES.length]; // guarded by adding
    private long lastFrame; // guarded by adding
    private long unsealedChanges; // guarded by adding
    private int outOfMemoryFailures; // consecutive out-of-memory failures, which may be temporary; guarded by flushing

    /**
     * Creates a write buffer and recovers its content from the journal in a directory.
     *
     * @param flushedFrame {@link Memtable#lastFrame} of the last memtable that the target holds, or 0 if there is none
     */
    public WriteBuffer(Target target, long memtableBytes, Path directory, long flushedFrame) {
        this.target = target;
        this.memtableBytes = memtableBytes;
        this.frameBytes = Math.min(FRAME_BYTES, memtableBytes / 4);
        this.flushedFrame = flushedFrame;
        this.lastFrame = flushedFrame;
        this.memtables = new Memtables(new Memtable(memtableBytes, null), null);
        this.journal = new Journal(directory);
        journal.read(flushedFrame, this::recover);
        journaledFrame = lastFrame;
        memtables.active.records.seal();
        updateFillLevel();
        Chunks.reserve(chunks());
        flusher.start();
        journalWriter.start();
    }

    /** The chunks of two full memtables, and those that are allocated in advance for a frame. */
    private int chunks() {
        return Math.toIntExact((2 * Memtable.directBytes(memtableBytes) + frameBytes) / Chunks.BYTES + 2);
    }

    /** Refuses a frame if the journal is far larger than two memtables, as after a reduction of the memory budget. */
    private boolean recover(ByteBuffer frame, long number) {
        Memtable active = memtables.active;
        if (memtables.frozen != null && excess(active) > memtableBytes) {
            return false;
        }
        if (active.fill() >= 1 && memtables.frozen == null) {
            active.lastFrame = lastFrame;
            memtables = new Memtables(new Memtable(memtableBytes, active), active);
        }
        memtables.active.add(frame);
        lastFrame = number;
        return true;
    }

    // ---- readers

    /**
     * Returns the key's row or {@link RowChanges#DELETED}, or null if the caller must look in RocksDB.
     *
     * <p>For META it returns a buffered value row rather than a head, which need not even be buffered. No writer
     * therefore obtains and changes a head before its value row is flushed, and the header of a buffered value row is
     * always current.
     */
    public byte @Nullable [] find(Family family, int hash, int namespace, byte[] key) {
        Memtables now = memtables;
        Memtable frozen = now.frozen;
        byte[] row = find(now.active, family, hash, namespace, key);
        if (row != null || frozen == null) {
            return row;
        }
        row = find(frozen, family, hash, namespace, key);
        // A commit in progress may just have deleted a newer value row that had no head of its own. With the head, the
        // reader waits for that commit instead of returning the outdated value.
        return family == Family.META
                        && row != null
                        && SplitRow.isLong(row)
                        && now.active.table(Family.VALUES).find(hash, namespace, key) != null
                ? SplitRow.head(row)
                : row;
    }

    private byte @Nullable [] find(Memtable memtable, Family family, int hash, int namespace, byte[] key) {
        Spill spill = memtable.spill();
        if (spill != null) {
            if (!memtable.retain(spill)) {
                return null;
            }
            try (spill) {
                byte[] spilled = find(spill, family, family.fullKey(namespace, key));
                if (spilled != null) {
                    return spilled;
                }
            }
        }
        byte[] row = memtable.table(family).find(hash, namespace, key);
        if (family != Family.META) {
            return row;
        }
        if (row != null && !SplitRow.isHead(row)) {
            foundInMeta(row);
            return row;
        }
        byte[] value = memtable.table(Family.VALUES).find(hash, namespace, key);
        return value == null || value == RowChanges.DELETED ? row : value;
    }

    private static byte @Nullable [] find(Spill spill, Family family, byte[] key) {
        byte[] row = spill.find(family, key);
        byte[] value =
                family == Family.META && row != null && SplitRow.isHead(row) ? spill.find(Family.VALUES, key) : null;
        return value == null ? row : value;
    }

    /** Returns false only if {@link #find} would return null for every key in META with this hash. */
    public boolean mayContainKey(int hash) {
        Memtables now = memtables;
        Memtable frozen = now.frozen;
        return mayContainKey(now.active, hash) || (frozen != null && mayContainKey(frozen, hash));
    }

    private static boolean mayContainKey(Memtable memtable, int hash) {
        return memtable.table(Family.META).mayContain(hash)
                || memtable.table(Family.VALUES).mayContain(hash)
                || memtable.spill() != null;
    }

    /** Touches most of what {@link #mayContainKey} reads. The result is meaningless. */
    public int touchKey(int hash) {
        Memtables now = memtables;
        Memtable frozen = now.frozen;
        return now.active.table(Family.META).touchSlot(hash)
                + (frozen == null ? 0 : frozen.table(Family.META).touchSlot(hash));
    }

    /**
     * Must see every row that is read from META, before it is cached or returned. A long one is from an earlier
     * release, and a writer cannot tell it from a joined row. From then on, heads are written even if they seem
     * unchanged, because they may have to replace such a row.
     */
    public void foundInMeta(byte @Nullable [] row) {
        if (row != null && SplitRow.isLong(row) && !hasUnsplitRows) {
            hasUnsplitRows = true;
        }
    }

    /**
     * Returns the buffered rows of a column family, to be merged over a RocksDB cursor. If that cursor is opened
     * afterwards, no row is missed. Rows that are flushed in between appear in both, which is harmless.
     */
    public NewerRows pin(Family family) {
        Memtables now = memtables;
        return PinnedTables.of(family, now.active, now.frozen, skipped);
    }

    /** The last flushed frame. It increases with each flush, before the flushed rows disappear from this buffer. */
    public long flushedFrame() {
        return flushedFrame;
    }

    /** Whether the buffer has any rows of a column family. */
    public boolean hasRows(Family family) {
        Memtables now = memtables;
        Memtable frozen = now.frozen;
        return now.active.table(family).size() > 0
                || (frozen != null && (frozen.table(family).size() > 0 || frozen.spill() != null));
    }

    /** The total size of all batches that have been added. */
    public long addedBytes() {
        return addedBytes;
    }

    /** A counter that grows whenever rows of a column family may have changed. */
    public long changes(Family family) {
        adding.lock();
        try {
            return changeCounts[family.ordinal()];
        } finally {
            adding.unlock();
        }
    }

    /** The ranges of a column family that the next flushes delete. */
    public List<RowRange> dropped(Family family) {
        adding.lock();
        try {
            return Stream.concat(Stream.of(memtables.active), Stream.ofNullable(memtables.frozen))
                    .flatMap(memtable -> memtable.dropped().stream())
                    .filter(range -> range.family() == family)
                    .toList();
        } finally {
            adding.unlock();
        }
    }

    /** The heap that memtables use beyond their normal limit, as happens with large values. */
    public long excessBytes() {
        return excessBytes;
    }

    /** Adds this buffer's statistics to RocksDB's. */
    public void stats(Map<String, Long> stats) {
        Memtables now = memtables;
        Memtable frozen = now.frozen;
        long bytes = now.active.records.bytes() + (frozen == null ? 0 : frozen.records.bytes());
        stats.put("pending_rows", (long) now.active.rows() + (frozen == null ? 0 : frozen.rows()));
        stats.merge("memtable_bytes", bytes, Long::sum);
        stats.merge("running_flushes", isFlushing() ? 1L : 0L, Math::max);
        stats.merge("rows_skipped", skipped.sum(), Long::sum);
        stats.merge("delayed_write_bytes_per_second", throttle.bytesPerSecond(), (rocks, own) -> own > 0 ? own : rocks);
        stats.merge("stall_micros", throttle.stalledMicros(), Long::sum);
    }

    // ---- writers

    /** Touches what {@link #add} reads, without a lock, so that other writers do not wait for its cache misses. */
    public void touch(BatchRows batch) {
        unused = memtables.active.touch(batch);
    }

    /** Adds a batch, which is visible when the call returns. */
    public void add(BatchRows batch) {
        if (!batch.splitsRows()) {
            hasUnsplitRows = true;
        }
        Table.LongRows inMeta = !batch.splitsRows()
                ? Table.LongRows.COMPLETE
                : hasUnsplitRows ? Table.LongRows.HEADS : Table.LongRows.CHANGED_HEADS;
        if (batch.spill() == null) {
            change(memtable -> add(memtable, batch, inMeta), batch.size(), batch.bytes());
            return;
        }
        if (!flushing.isHeldByCurrentThread() || memtables.frozen != null) {
            throw new IllegalStateException("a spill can be added only within withoutFrozen");
        }
        Memtable next = new Memtable(memtableBytes, memtables.active);
        whileAdding(() -> {
            change(memtable -> add(memtable, batch, inMeta), batch.size(), batch.bytes());
            freeze(next);
        });
        LockSupport.unpark(flusher);
    }

    private void add(Memtable memtable, BatchRows batch, Table.LongRows inMeta) {
        memtable.add(batch, inMeta);
        for (Family family : FAMILIES) {
            changeCounts[family.ordinal()] +=
                    batch.spill() == null ? batch.of(family).size() : 1;
        }
    }

    /** Schedules ranges for deletion when the active memtable is flushed. */
    public void drop(List<RowRange> ranges) {
        change(memtable -> ranges.forEach(memtable::drop), ranges.size(), 0);
        whileAdding(() -> ranges.forEach(range -> changeCounts[range.family().ordinal()]++));
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // written only under the lock
    private void change(Consumer<Memtable> change, int changes, long bytes) {
        adding.lock();
        try {
            requireUsable();
            Memtable active = memtables.active;
            double fillBefore = active.fill();
            try {
                change.accept(active);
            } catch (RuntimeException | Error e) {
                throw failed(e); // a partial batch must never become durable
            }
            unsealedChanges += changes;
            if (active.records.unsealedBytes() >= frameBytes) {
                seal();
            } else if (!isUnsealed) {
                isUnsealed = true;
                LockSupport.unpark(journalWriter);
            }
            long filled = (long) (Math.max(0, active.fill() - fillBefore) * memtableBytes);
            throttle.added(filled);
            filledBytes += filled;
            addedBytes += bytes;
            updateFillLevel();
        } finally {
            adding.unlock();
        }
    }

    /** Updates the throttle and the excess heap from the memtables' fill levels, and triggers a flush if one is due. */
    private void updateFillLevel() {
        Memtable frozen = memtables.frozen;
        Memtable active = memtables.active;
        double fill = active.fill();
        throttle.filled(fill);
        frozenExcessBytes = frozen == null ? frozenExcessBytes : excess(frozen);
        long excess = excess(active) + (frozen == null ? 0 : 2 * excess(frozen)); // twice: RocksDB copies it
        if (excess != excessBytes) {
            excessBytes = excess;
            heap.resize(excess(active) + frozenExcessBytes);
        }
        if (fill >= 1 && !isFlushDue) {
            requestFlush();
        }
    }

    private void requestFlush() {
        isFlushDue = true;
        LockSupport.unpark(flusher);
    }

    private static long excess(Memtable memtable) {
        return Math.max(0, memtable.records.heapBytes() - Records.HEAP_BYTES_MAX);
    }

    /**
     * Called before a change is appended to the WAL.
     *
     * @throws StoreFullException if both the disk and the memtables are full
     */
    public void requireSpace() {
        StoreFullException cause = fullDisk;
        if (cause != null && isFlushDue) {
            throw new StoreFullException(
                    Refusal.DISK_FULL.text() + ": " + cause.getMessage()
                            + ". Writes resume automatically when space is available.",
                    cause);
        }
    }

    /** The failure that permanently stopped flushing, or null. */
    public @Nullable StorageException failure() {
        return failure;
    }

    /** Whether rows arrive faster than they are flushed. A writer that holds no lock yet waits until this is false. */
    public boolean isBehind() {
        return throttle.isBehind() && canCatchUp();
    }

    /**
     * Returns the flushing thread if writers wait for a flush, and otherwise null. If another thread is flushing instead,
     * the returned one is about to wait for its lock.
     */
    public @Nullable Thread awaitedFlusher() {
        return throttle.isFull() && canCatchUp() ? flusher : null;
    }

    /** A counter that grows whenever a flush advances. */
    public long flushSteps() {
        return throttle.flushSteps();
    }

    /**
     * Like {@link #isBehind}, but true slightly earlier, for background writers that yield to clients. They also wait
     * until very large rows are flushed, because they have no heap budget that would count those.
     */
    public boolean isNearlyBehind() {
        return (throttle.isNearlyBehind() || excessBytes() >= Records.HEAP_BYTES_MAX) && canCatchUp();
    }

    /** Whether the active memtable has used all its off-heap memory, so that further rows would go to the heap. */
    public boolean isOverfull() {
        return throttle.isOverfull() && canCatchUp();
    }

    private boolean canCatchUp() {
        return failure == null && fullDisk == null && !closed;
    }

    // ---- the journal

    private void seal() {
        Records records = memtables.active.records;
        if (records.unsealedBytes() > 0) {
            boolean waits = records.unsealedBytes() >= Math.max(frameBytes, unsealedChanges * LONG_ROW_BYTES);
            long dueNanos = Stopwatch.nanos() + (waits ? POLL_NANOS : 0);
            List<ByteBuffer> parts = records.seal();
            Journal.Frame frame = new Journal.Frame(
                    ++lastFrame, records, memtables.active.spill() == null ? parts : List.of(), dueNanos);
            frames.add(frame);
            if (frame.isOmitted()) {
                requestFlush(); // the journal omits this frame, so it has a gap until the flush
            }
            LockSupport.unpark(journalWriter);
        }
        isUnsealed = false;
        unsealedChanges = 0;
    }

    private void runJournalWriter() {
        long sealNanos = Stopwatch.nanos() + FRAME_NANOS;
        while (!closed) {
            journal.flushed(flushedFrame);
            Journal.Frame frame = frames.peek();
            if (frame != null) {
                Chunks.prepare((int) (frame.bytes() >= frameBytes ? frameBytes / Chunks.BYTES : 0));
                long waitNanos = frame.dueNanos() - Stopwatch.nanos();
                if (waitNanos > 0 && frame.number() > flushedFrame) {
                    LockSupport.parkNanos(this, waitNanos);
                    continue;
                }
                journal.append(frames.remove());
                journaledFrame = frame.number();
            } else if (!isUnsealed || failure != null) {
                LockSupport.park(this);
            } else if (Stopwatch.nanos() - sealNanos < 0) {
                LockSupport.parkNanos(this, sealNanos - Stopwatch.nanos());
                continue;
            } else {
                whileAdding(this::sealUnlessFailed);
            }
            sealNanos = Stopwatch.nanos() + FRAME_NANOS;
        }
        frames.forEach(journal::append);
        journal.flushed(flushedFrame);
        journal.close();
    }

    /** Waits until the journal thread has handled everything that was added before the call. */
    public void awaitJournal() {
        long[] last = {0};
        whileAdding(() -> {
            sealUnlessFailed();
            last[0] = lastFrame;
        });
        while (journaledFrame < last[0] && !closed) {
            LockSupport.parkNanos(this, JOURNAL_POLL_NANOS);
        }
    }

    private void sealUnlessFailed() {
        if (failure == null) {
            seal();
        }
    }

    private void whileAdding(Runnable work) {
        adding.lock();
        try {
            work.run();
        } finally {
            adding.unlock();
        }
    }

    // ---- flushes

    /** Whether a flush is in progress. */
    public boolean isFlushing() {
        return memtables.frozen != null && fullDisk == null && failure == null;
    }

    /**
     * Makes everything durable that was added before the call.
     *
     * @throws StoreFullException if the disk is full; the memtable stays frozen and is flushed before the next one
     */
    public void flush() {
        flush(Runnable::run);
    }

    /** Flushes exactly what has been added when {@code guard} runs its argument, which does no I/O. */
    public void flush(Consumer<Runnable> guard) {
        between(() -> {
            flushFrozen();
            guard.accept(this::freeze);
            flushFrozen();
        });
    }

    /** Runs a task while no other thread is flushing. */
    public void between(Runnable work) {
        flushing.lock();
        try {
            work.run();
        } finally {
            flushing.unlock();
        }
    }

    /** Runs a task while there is no frozen memtable, so that it can add one batch with a {@link Spill}. */
    public void withoutFrozen(Runnable work) {
        between(() -> {
            flushFrozen();
            work.run();
        });
    }

    /** Waits until the memtable that is frozen now has been flushed, or until its flush has failed. */
    public void awaitFrozen() {
        Memtable frozen = memtables.frozen;
        while (frozen != null && memtables.frozen == frozen && canCatchUp()) {
            LockSupport.parkNanos(this, JOURNAL_POLL_NANOS);
        }
    }

    private void freeze() {
        freeze(new Memtable(memtableBytes, memtables.active));
    }

    private void freeze(Memtable next) {
        whileAdding(() -> {
            requireUsable();
            Memtable active = memtables.active;
            if (active.records.bytes() > 0 || active.spill() != null) {
                seal();
                active.lastFrame = lastFrame;
                memtables = new Memtables(next, active);
                isFlushDue = false;
                updateFillLevel();
                // Only after the fill level is updated: the old memtable's level would briefly stall writers.
                throttle.flushed(0);
            }
        });
    }

    private void flushFrozen() {
        requireUsable();
        Memtable frozen = memtables.frozen;
        if (frozen == null) {
            return;
        }
        try {
            target.flush(frozen, this::reportProgress);
            outOfMemoryFailures = 0;
        } catch (OutOfMemoryError e) {
            if (++outOfMemoryFailures < OUT_OF_MEMORY_RETRIES) {
                throw e;
            }
            throw failed(e);
        } catch (StoreFullException e) {
            if (fullDisk == null) {
                LOG.warn("cannot flush the memtable, waiting for free disk space reason=\"{}\"", e.getMessage());
            }
            fullDisk = e;
            throw e;
        } catch (RuntimeException | Error e) {
            throw failed(e);
        } finally {
            LockSupport.unpark(flusher); // to retry, or to update the write rate
        }
        release(frozen);
    }

    /** Skips the report rather than wait for a writer. Writers that the throttle has stalled do not hold the lock. */
    private void reportProgress(double part) {
        if (adding.tryLock()) {
            try {
                throttle.flushed(part);
            } finally {
                adding.unlock();
            }
        }
    }

    /** Releases the frozen memtable after RocksDB has received its rows. */
    private void release(Memtable frozen) {
        flushedFrame = frozen.lastFrame;
        whileAdding(() -> {
            memtables = new Memtables(memtables.active, null);
            throttle.flushed(1);
            updateFillLevel();
        });
        frozen.records.retire();
        frozen.retireSpill();
        whileAdding(() -> {
            frozenExcessBytes = 0;
            heap.resize(excess(memtables.active));
        });
        LockSupport.unpark(journalWriter);
        if (fullDisk != null) {
            fullDisk = null;
            LOG.info("memtable flushes resumed, disk space is available");
        }
    }

    private void runFlusher() {
        while (!closed) {
            try {
                if (fullDisk != null) {
                    target.bytesPerSecond(filledBytes); // the compactions that free the disk need a current rate too
                }
                between(() -> {
                    if (isFlushDue && memtables.frozen == null) {
                        freeze();
                    }
                    flushFrozen();
                });
                long rate = target.bytesPerSecond(filledBytes);
                whileAdding(() -> throttle.limit(rate));
                if (!isFlushDue && memtables.frozen == null && !closed) {
                    LockSupport.parkNanos(this, rate > 0 ? POLL_NANOS : IDLE_POLL_NANOS);
                }
            } catch (StoreFullException e) {
                pauseBeforeRetry();
            } catch (StorageException e) {
                if (!closed) {
                    LOG.error(
                            "memtable flushes stopped after a failure reason={}",
                            Refusal.STORAGE_FAILURE.code(),
                            failed(e));
                }
                return;
            } catch (OutOfMemoryError e) {
                LOG.warn("out of memory while flushing the memtable; will retry", e);
                pauseBeforeRetry();
            }
        }
    }

    private void pauseBeforeRetry() {
        long until = Stopwatch.nanos() + POLL_NANOS;
        while (!closed && Stopwatch.nanos() - until < 0) {
            LockSupport.parkNanos(this, until - Stopwatch.nanos());
        }
    }

    /** Latches a failure of any type, so that stalled writers are released and see it. */
    private synchronized StorageException failed(Throwable cause) {
        StorageException failed = cause instanceof StorageException known
                ? known
                : new StorageException("write buffer failed: " + cause, cause);
        if (failure == null) {
            failure = failed;
        }
        return failed;
    }

    private void requireUsable() {
        StorageException cause = failure;
        if (closed) {
            throw new StorageException("row store is closed");
        }
        if (cause != null) {
            String message = "an earlier memtable flush failed: " + cause.getMessage();
            throw cause instanceof CorruptStoreException
                    ? new CorruptStoreException(message, cause)
                    : new StorageException(message, cause);
        }
    }

    public boolean isClosed() {
        return closed;
    }

    /** Stops the threads without flushing. The most recent rows may be missing from the journal. */
    public void close() {
        if (!closed) {
            Chunks.reserve(-chunks());
        }
        closed = true;
        for (Thread thread : List.of(flusher, journalWriter)) {
            LockSupport.unpark(thread);
            Threads.join(thread);
        }
        Memtable frozen = memtables.frozen;
        if (frozen != null && frozen.spill() != null) {
            between(frozen::retireSpill);
        }
        heap.close();
    }
}
