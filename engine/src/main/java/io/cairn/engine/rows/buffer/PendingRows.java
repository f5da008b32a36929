package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.Refusal;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.engine.rows.WouldBlockException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rows that are written but not yet applied to RocksDB: a thread applies them a little later, many batches as one, in the
 * order of their keys, which costs a third of applying each batch as it comes.
 *
 * <p>Two windows: the active one takes what is written; the other, if there is one, is being applied. Readers look into
 * both, and only then into RocksDB, so they find each row in one of the three: a window is left only after RocksDB has
 * it. Windows are applied in order and each is one RocksDB batch, so a crash still takes whole batches, the latest first.
 *
 * <p>{@link #add} only puts a batch into a queue. The writer places it in the active window after its commit ({@link #place}), so no
 * command that waits for the keys of the commit waits for that. A reader that looks into the windows before does it instead: seldom,
 * since caches have what was just written.
 *
 * <p>{@link #add} never waits, since its caller holds locks. When the active window is twice as large as it should be,
 * {@link #isBehind} says so, and writers wait before they take any lock: what was under way by then is added still. A window that
 * there is no room for, on the disk or in memory, stays and is tried again; meanwhile {@link #requireRoom} refuses writes if the disk is
 * full and so is the next window. If a window cannot be applied for another reason, every later write fails.
 *
 * <p>(Rejected: a larger memtable, which is walked more slowly and makes recovery replay more; sorted files for all rows, since RocksDB's
 * Java interface cannot add them to several column families as one unit.)
 *
 * <p><i>Thread-safe.</i>
 */
public final class PendingRows {
    private static final Logger LOG = LoggerFactory.getLogger(PendingRows.class);
    private static final int ROWS_MAX = 1 << 16;
    private static final int ROW_BYTES = 80; // what a row takes in a window besides
    private static final int ROWS_AT_ONCE = 1 << 11;
    private static final int SORTED_AT_ONCE = 1 << 13;
    private static final long IDLE_NANOS = 250_000_000;
    private static final int LARGE_WINDOWS = 4;
    private static final int UNPLACED_MAX = 8;
    private static final int SHORTAGES_MAX = 100;
    private static final long SHORTAGE_NANOS = 100_000_000;

    /** Applies a batch in RocksDB's form. */
    @FunctionalInterface
    public interface Target {
        /** Writes it, as one. */
        void write(byte[] batch);

        /** Writes a window without another copy of it in the heap, and has it leave memory. */
        default void writeLarge(PendingWindow window) {
            write(window.serialised());
        }
    }

    /** What waits at some moment: whoever reads rows from RocksDB afterwards finds newer ones here. */
    @FunctionalInterface
    public interface Waiting {
        /** The key's row, {@link RowChanges#DELETED}, or null if RocksDB has what counts. */
        byte @Nullable [] find(Family family, int hash, int namespace, byte[] key);
    }

    private record Windows(PendingWindow active, @Nullable PendingWindow applied) implements Waiting {
        @Override
        public byte @Nullable [] find(Family family, int hash, int namespace, byte[] key) {
            byte[] row = active.find(family, hash, namespace, key);
            return row != null || applied == null ? row : applied.find(family, hash, namespace, key);
        }
    }

    private final Target target;
    private final long bytesMax;
    private final ReentrantLock applying = new ReentrantLock();
    private final ReentrantLock adding = new ReentrantLock();
    private final Thread applier;
    private final Queue<RowChanges[]> unplaced = new ConcurrentLinkedQueue<>();
    private final AtomicInteger unplacedCount = new AtomicInteger();
    private volatile boolean full;
    private volatile Windows windows = new Windows(new PendingWindow(), null);
    private volatile @Nullable StorageException failure;
    private volatile @Nullable StoreFullException fullDisk; // why the frozen window waits
    private volatile boolean closed;
    private int shortages; // of memory, one after another: others may take it only for a while; guarded by applying

    /** Begins to apply what will be added, in windows of at most about so many bytes. */
    public PendingRows(Target target, long bytesMax) {
        this.target = target;
        this.bytesMax = bytesMax;
        applier = new Thread(this::applyAsTheyCome, "rows-applier");
        applier.setDaemon(true);
        applier.start();
    }

    // ---- readers

    /** The key's row, {@link RowChanges#DELETED}, or null if RocksDB has what counts. */
    public byte @Nullable [] find(Family family, int hash, int namespace, byte[] key) {
        return waiting().find(family, hash, namespace, key);
    }

    /** What waits now. */
    public Waiting waiting() {
        place();
        return windows;
    }

    /**
     * Cursors over the rows of a range that wait, to be laid over RocksDB's, those of the newer window first. A cursor that is opened
     * there afterwards misses none; what is applied meanwhile is found in both places, which makes no difference.
     */
    public List<RowCursor> parts(Family family, byte[] from, byte @Nullable [] to, ReadOptions mode) {
        place();
        Windows now = windows;
        List<RowCursor> parts = new ArrayList<>();
        addParts(now.active, family, from, to, mode, parts);
        PendingWindow applied = now.applied;
        if (applied != null) {
            addParts(applied, family, from, to, mode, parts);
        }
        return parts;
    }

    private static void addParts(
            PendingWindow window,
            Family family,
            byte[] from,
            byte @Nullable [] to,
            ReadOptions mode,
            List<RowCursor> into) {
        PendingTable table = window.table(family);
        if (!table.mayHave(from, to)) {
            return;
        }
        if (!mode.mayWait() && table.unsorted() > SORTED_AT_ONCE) {
            throw WouldBlockException.INSTANCE; // that much work is not for an event loop
        }
        table.parts(from, to, into);
    }

    /** Makes RocksDB have all rows of a range that were added before the call, so that a cursor sees them. */
    public void settle(Family family, byte[] from, byte @Nullable [] to, ReadOptions mode) {
        place();
        Windows now = windows;
        PendingWindow applied = now.applied;
        if (!now.active.mayHave(family, from, to) && (applied == null || !applied.mayHave(family, from, to))) {
            return;
        }
        if (mode.mayWait()) {
            drain();
            return;
        }
        // On an event loop only what takes no longer than the batch that wrote it took.
        if (applied != null || now.active.rows() > ROWS_AT_ONCE || !applying.tryLock()) {
            throw WouldBlockException.INSTANCE;
        }
        try {
            apply();
        } finally {
            applying.unlock();
        }
    }

    /** Rows that wait. */
    public int rows() {
        place();
        Windows now = windows;
        PendingWindow applied = now.applied;
        return now.active.rows() + (applied == null ? 0 : applied.rows());
    }

    /** Bytes that wait beyond what windows should have, as they do with large values. */
    public long excessBytes() {
        place();
        adding.lock();
        try {
            Windows now = windows;
            PendingWindow applied = now.applied;
            return excess(now.active) + (applied == null ? 0 : 2 * excess(applied)); // and as RocksDB takes it
        } finally {
            adding.unlock();
        }
    }

    private long excess(PendingWindow window) {
        return Math.max(0, window.bytes() + ROW_BYTES * (long) window.rows() - bytesMax);
    }

    // ---- the writer

    /** Adds a batch; it is visible when the call returns. */
    public void add(BatchRows rows) {
        if (unplacedCount.get() >= UNPLACED_MAX) {
            place();
        }
        requireSound();
        if (closed) {
            throw new StorageException("row store is closed");
        }
        unplacedCount.incrementAndGet();
        unplaced.add(rows.all());
        if (rows.bytes() > bytesMax / UNPLACED_MAX) {
            place(); // so that the next writer finds the window full, if it is
        }
    }

    /**
     * Asked before a change is logged.
     *
     * @throws StoreFullException if the disk is full and so is the memory for rows that wait
     */
    public void requireRoom() {
        StoreFullException cause = fullDisk;
        if (cause != null && isFull(windows.active, 1)) {
            throw new StoreFullException(
                    Refusal.DISK_FULL.text() + ": " + cause.getMessage()
                            + ". They come back by themselves when there is space.",
                    cause);
        }
    }

    /** Why no window can be applied any more, or null. */
    public @Nullable StorageException failure() {
        return failure;
    }

    /** Whether more rows wait than should, and will be fewer soon: a writer that holds no lock yet waits until this is over. */
    public boolean isBehind() {
        return full && failure == null && fullDisk == null && !closed;
    }

    /** Places what was added in the active window, where it is found. */
    public void place() {
        if (unplaced.isEmpty()) {
            return;
        }
        adding.lock();
        try {
            placeAll();
        } finally {
            adding.unlock();
        }
    }

    /** A batch leaves the queue when it is placed: a reader that finds the queue empty finds its rows. */
    private void placeAll() {
        PendingWindow active = windows.active;
        for (RowChanges[] next = unplaced.peek(); next != null; next = unplaced.peek()) {
            active.add(next);
            unplaced.remove();
            unplacedCount.decrementAndGet();
        }
        full = isFull(active, 2);
        if (isFull(active, 1)) {
            LockSupport.unpark(applier);
        }
    }

    private boolean isFull(PendingWindow window, int times) {
        return window.rows() >= times * ROWS_MAX || window.bytes() >= times * bytesMax;
    }

    // ---- applying

    /** Applies everything that was added before the call. */
    public void drain() {
        applying.lock();
        try {
            apply();
        } finally {
            applying.unlock();
        }
    }

    /** @throws OutOfMemoryError if there is none to write a window now: that one stays frozen, and is written before the next
     * @throws StoreFullException if the disk has no room for it: the same */
    private void apply() {
        requireSound();
        PendingWindow left = windows.applied;
        if (left != null) {
            write(left);
        }
        PendingWindow next;
        try {
            next = freeze();
        } catch (RuntimeException | Error e) {
            throw failed(e);
        }
        if (next != null) {
            write(next);
        }
    }

    private void write(PendingWindow window) {
        try {
            if (window.bytes() > LARGE_WINDOWS * bytesMax) {
                target.writeLarge(window); // several such windows would be too much for memory, wherever they wait
            } else {
                target.write(window.serialised());
            }
            leave();
            shortages = 0;
        } catch (OutOfMemoryError e) {
            if (++shortages < SHORTAGES_MAX) {
                throw e;
            }
            throw failed(e);
        } catch (StoreFullException e) {
            diskIsFull(e);
            throw e;
        } catch (RuntimeException | Error e) {
            throw failed(e);
        }
    }

    /** Whatever it is: a writer that waits must be told. */
    private StorageException failed(Throwable cause) {
        StorageException failed = cause instanceof StorageException known
                ? known
                : new StorageException("rows could not be applied: " + cause, cause);
        fail(failed);
        return failed;
    }

    /** RocksDB has the frozen window's rows: no reader has to look there any more. */
    private void leave() {
        adding.lock();
        try {
            windows = new Windows(windows.active, null);
            if (fullDisk != null) {
                fullDisk = null;
                LOG.info("rows are applied again, the disk has room");
            }
        } finally {
            adding.unlock();
        }
    }

    /** What is applied next, or null if nothing waits. */
    private @Nullable PendingWindow freeze() {
        adding.lock();
        try {
            placeAll();
            PendingWindow next = windows.active;
            if (next.rows() == 0) {
                return null;
            }
            windows = new Windows(new PendingWindow(), next);
            full = false;
            return next;
        } finally {
            adding.unlock();
        }
    }

    private void applyAsTheyCome() {
        while (!closed) {
            if (!isFull(windows.active, 1)) {
                LockSupport.parkNanos(IDLE_NANOS);
            }
            try {
                if (!closed) {
                    drain();
                }
            } catch (StoreFullException e) {
                LockSupport.parkNanos(IDLE_NANOS);
            } catch (StorageException e) {
                LOG.error(
                        "rows cannot be applied any more reason={} rows={}", Refusal.STORAGE_FAILURE.code(), rows(), e);
                return;
            } catch (OutOfMemoryError e) {
                LOG.warn("no memory to apply rows, it will be tried again", e);
                LockSupport.parkNanos(SHORTAGE_NANOS);
            }
        }
    }

    private void diskIsFull(StoreFullException cause) {
        adding.lock();
        try {
            if (fullDisk == null) {
                LOG.warn("rows wait for room on the disk reason=\"{}\"", cause.getMessage());
            }
            fullDisk = cause;
        } finally {
            adding.unlock();
        }
    }

    private void fail(StorageException cause) {
        adding.lock();
        try {
            if (failure == null) {
                failure = cause;
            }
        } finally {
            adding.unlock();
        }
    }

    private void requireSound() {
        StorageException cause = failure;
        if (cause != null) {
            throw new StorageException("rows could not be applied before: " + cause.getMessage(), cause);
        }
    }

    /** Ends the thread; what waits is not applied. */
    public void close() {
        closed = true;
        LockSupport.unpark(applier);
        try {
            applier.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
