package io.cairn.engine.rows.buffer;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.Refusal;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.wal.ThreadEnd;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.DoubleConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rows that are written and in no file of RocksDB's yet: the store's only memtable.
 *
 * <ul>
 *   <li>The <i>active</i> {@link Window} takes what is written. When it is full it is <i>frozen</i>, and the thread {@code rows-flush} has it made
 *       durable as one, while the next one fills. So a crash takes whole batches, the latest first.
 *   <li>Readers look into both, and only then into RocksDB: a window is left only after RocksDB has it.
 *   <li>Every few megabytes, or after a quarter of a second, the thread {@code rows-journal} copies what is new to the {@link Journal}.
 *   <li>{@link #add} never waits for the disk, since its caller holds locks. Writers wait before they take any, while {@link #isBehind} says so
 *       ({@link Pace}); what was under way by then is added still.
 *   <li>A window that there is no room for, on the disk or in memory, stays and is tried again; meanwhile {@link #requireRoom} refuses writes if the
 *       disk is full and so is the next window. If a window cannot be flushed for another reason it stays readable, and every later write fails.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class WriteBuffer {
    private static final Logger LOG = LoggerFactory.getLogger(WriteBuffer.class);
    private static final long LOOK_AGAIN_NANOS = 250_000_000;
    private static final int SHORTAGES_MAX = 40;

    /** Rows that are written again within so many bytes take room once. */
    private static final long FRAME_BYTES = Journal.FRAME_BYTES_MAX / 8;

    /** Where windows go. */
    @FunctionalInterface
    public interface Target {
        /**
         * Makes all of a window durable and readable, as one. If that fails it is called for the same window again, or never.
         *
         * @param progress is told now and then which part of it is done
         */
        void flush(Window window, DoubleConsumer progress);

        /** How many bytes of rows it takes a second; 0 for any number. */
        default long bytesPerSecond() {
            return 0;
        }
    }

    private record Windows(Window active, @Nullable Window frozen) {}

    private final Target target;
    private final long windowBytes;
    private final long frameBytes;
    private final Journal journal;
    private final Pace pace = new Pace();
    private final Queue<Journal.Frame> frames = new ConcurrentLinkedQueue<>();
    private final Thread flusher = new Thread(this::flushAsTheyFill, "rows-flush");
    private final Thread copier = new Thread(this::copyAsTheyCome, "rows-journal");
    private final ReentrantLock flushing = new ReentrantLock();
    private final ReentrantLock adding = new ReentrantLock(); // taken last
    private volatile Windows windows;
    private volatile boolean isDue; // the active window
    private volatile boolean isUnsealed;
    private volatile long excessBytes;
    private volatile long flushedFrame;
    private volatile @Nullable StorageException failure;
    private volatile @Nullable StoreFullException fullDisk; // why the frozen window waits
    private volatile boolean closed;
    private long lastFrame; // guarded by adding
    private int shortages; // of memory, one after another: others may take it only for a while; guarded by flushing

    /**
     * Begins with what the journal in a directory has.
     *
     * @param flushedFrame {@link Window#lastFrame} of the last window that the target has; 0 if there was none
     */
    public WriteBuffer(Target target, long windowBytes, Path directory, long flushedFrame) {
        this.target = target;
        this.windowBytes = windowBytes;
        this.frameBytes = Math.min(FRAME_BYTES, windowBytes / 4);
        this.flushedFrame = flushedFrame;
        this.lastFrame = flushedFrame;
        this.windows = new Windows(new Window(windowBytes, null), null);
        this.journal = new Journal(directory);
        journal.read(flushedFrame, this::recover);
        windows.active.records.seal();
        look();
        for (Thread thread : List.of(flusher, copier)) {
            thread.setDaemon(true);
            thread.start();
        }
    }

    private void recover(ByteBuffer frame, long number) {
        Window active = windows.active;
        if (active.fill() >= 1 && windows.frozen == null) {
            active.lastFrame = lastFrame;
            windows = new Windows(new Window(windowBytes, active), active);
        }
        windows.active.add(frame);
        lastFrame = number;
    }

    // ---- readers

    /** The key's row, {@link RowChanges#DELETED}, or null if RocksDB has what counts. */
    public byte @Nullable [] find(Family family, int hash, int namespace, byte[] key) {
        Windows now = windows;
        Window frozen = now.frozen;
        byte[] row = now.active.table(family).find(hash, namespace, key);
        return row != null || frozen == null ? row : frozen.table(family).find(hash, namespace, key);
    }

    /**
     * Cursors over the rows of a range, to be laid over RocksDB's, those of the newer window first. A cursor that is opened there afterwards misses
     * none; what is flushed meanwhile is found in both places, which makes no difference.
     */
    public List<RowCursor> cursors(Family family, byte[] from, byte @Nullable [] to, boolean mayWait) {
        Windows now = windows;
        Window frozen = now.frozen;
        List<RowCursor> cursors = new ArrayList<>();
        try {
            now.active.table(family).cursors(from, to, mayWait, cursors);
            if (frozen != null) {
                frozen.table(family).cursors(from, to, mayWait, cursors);
            }
        } catch (RuntimeException e) {
            cursors.forEach(RowCursor::close);
            throw e;
        }
        return cursors;
    }

    /** Grows with each flush, before the rows of that are not found here any more. */
    public long flushedFrame() {
        return flushedFrame;
    }

    /** Whether it has rows of a family. */
    public boolean hasRows(Family family) {
        Windows now = windows;
        Window frozen = now.frozen;
        return now.active.table(family).size() > 0
                || frozen != null && frozen.table(family).size() > 0;
    }

    /** Bytes of the heap that rows take beyond what windows should have, as they do with large values. */
    public long excessBytes() {
        return excessBytes;
    }

    /** Adds its figures to those of RocksDB. */
    public void stats(Map<String, Long> stats) {
        Windows now = windows;
        Window frozen = now.frozen;
        long bytes = now.active.records.bytes() + (frozen == null ? 0 : frozen.records.bytes());
        stats.put("pending_rows", (long) now.active.rows() + (frozen == null ? 0 : frozen.rows()));
        stats.merge("memtable_bytes", bytes, Long::sum);
        stats.merge("running_flushes", isFlushing() ? 1L : 0L, Math::max);
        stats.merge("stall_micros", pace.stalledMicros(), Long::sum);
    }

    // ---- writers

    /** Adds a batch; it is visible when the call returns. */
    public void add(BatchRows batch) {
        change(window -> window.add(batch), batch.bytes());
    }

    /** Has all rows of some ranges deleted when the window is flushed. */
    public void drop(List<RowRange> ranges) {
        change(window -> ranges.forEach(window::drop), 0);
    }

    private void change(Consumer<Window> change, long bytes) {
        adding.lock();
        try {
            requireSound();
            Window active = windows.active;
            try {
                change.accept(active);
            } catch (RuntimeException | Error e) {
                throw failed(e); // half a batch must not become durable
            }
            if (active.records.unsealedBytes() >= frameBytes) {
                seal();
            } else if (!isUnsealed) {
                isUnsealed = true;
                LockSupport.unpark(copier);
            }
            pace.added(bytes);
            look();
        } finally {
            adding.unlock();
        }
    }

    /** Draws the conclusions from how full the windows are. */
    private void look() {
        Window frozen = windows.frozen;
        Window active = windows.active;
        double fill = active.fill();
        pace.filled(fill);
        long excess = excess(active) + (frozen == null ? 0 : 2 * excess(frozen)); // and as RocksDB takes it
        if (excess != excessBytes) {
            excessBytes = excess;
        }
        if (fill >= 1 && !isDue) {
            due();
        }
    }

    private void due() {
        isDue = true;
        LockSupport.unpark(flusher);
    }

    private static long excess(Window window) {
        return Math.max(0, window.records.heapBytes() - Records.HEAP_BYTES_MAX);
    }

    /**
     * Asked before a change is logged.
     *
     * @throws StoreFullException if the disk is full and so is the memory for rows that wait
     */
    public void requireRoom() {
        StoreFullException cause = fullDisk;
        if (cause != null && isDue) {
            throw new StoreFullException(
                    Refusal.DISK_FULL.text() + ": " + cause.getMessage()
                            + ". They come back by themselves when there is space.",
                    cause);
        }
    }

    /** Why no window can be flushed any more, or null. */
    public @Nullable StorageException failure() {
        return failure;
    }

    /** Whether rows come faster than they leave: a writer that holds no lock yet waits until this is over. */
    public boolean isBehind() {
        return pace.isBehind() && canCatchUp();
    }

    /** The same a little earlier, for writers that give way to clients. */
    public boolean isNearlyBehind() {
        return pace.isNearlyBehind() && canCatchUp();
    }

    private boolean canCatchUp() {
        return failure == null && fullDisk == null && !closed;
    }

    // ---- the journal

    private void seal() {
        Records records = windows.active.records;
        if (records.unsealedBytes() > 0) {
            Journal.Frame frame = new Journal.Frame(++lastFrame, records, records.seal());
            frames.add(frame);
            if (frame.bytes() > Journal.FRAME_BYTES_MAX) {
                due(); // the journal ends here
            }
            LockSupport.unpark(copier);
        }
        isUnsealed = false;
    }

    private void copyAsTheyCome() {
        long sealNanos = System.nanoTime() + LOOK_AGAIN_NANOS;
        while (!closed) {
            journal.flushed(flushedFrame);
            Journal.Frame frame = frames.poll();
            if (frame != null) {
                Chunks.prepare((int) (frame.bytes() >= frameBytes ? frameBytes / Chunks.BYTES : 0));
                journal.append(frame);
            } else if (!isUnsealed || failure != null) {
                LockSupport.park(this);
            } else if (System.nanoTime() - sealNanos < 0) {
                LockSupport.parkNanos(this, sealNanos - System.nanoTime());
                continue;
            } else {
                whileAdding(this::sealIfSound);
            }
            sealNanos = System.nanoTime() + LOOK_AGAIN_NANOS;
        }
        frames.forEach(journal::append);
        journal.flushed(flushedFrame);
        journal.close();
    }

    private void sealIfSound() {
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

    /** Whether a window is on its way to the disk. */
    public boolean isFlushing() {
        return windows.frozen != null && fullDisk == null && failure == null;
    }

    /**
     * Makes everything durable that was added before the call.
     *
     * @throws StoreFullException if the disk has no room for a window: it stays frozen, and is flushed before the next
     */
    public void flush() {
        between(() -> {
            flushFrozen();
            freeze();
            flushFrozen();
        });
    }

    /** Does something while no other thread flushes a window. */
    public void between(Runnable work) {
        flushing.lock();
        try {
            work.run();
        } finally {
            flushing.unlock();
        }
    }

    private void freeze() {
        Window next = new Window(windowBytes, windows.active);
        whileAdding(() -> {
            requireSound();
            Window active = windows.active;
            if (active.records.bytes() > 0) {
                seal();
                active.lastFrame = lastFrame;
                windows = new Windows(next, active);
                isDue = false;
                look();
                pace.flushed(0); // not before: by the old window's fill, writers would be behind for a moment
            }
        });
    }

    private void flushFrozen() {
        requireSound();
        Window frozen = windows.frozen;
        if (frozen == null) {
            return;
        }
        try {
            target.flush(frozen, part -> whileAdding(() -> pace.flushed(part)));
            shortages = 0;
        } catch (OutOfMemoryError e) {
            if (++shortages < SHORTAGES_MAX) {
                throw e;
            }
            throw failed(e);
        } catch (StoreFullException e) {
            if (fullDisk == null) {
                LOG.warn("rows wait for room on the disk reason=\"{}\"", e.getMessage());
            }
            fullDisk = e;
            throw e;
        } catch (RuntimeException | Error e) {
            throw failed(e);
        } finally {
            LockSupport.unpark(flusher); // to try again, or to ask for the pace
        }
        leave(frozen);
    }

    /** RocksDB has the frozen window's rows: no reader has to look there any more. */
    private void leave(Window frozen) {
        flushedFrame = frozen.lastFrame;
        whileAdding(() -> {
            windows = new Windows(windows.active, null);
            pace.flushed(1);
            look();
        });
        frozen.records.retire();
        LockSupport.unpark(copier);
        if (fullDisk != null) {
            fullDisk = null;
            LOG.info("rows are flushed again, the disk has room");
        }
    }

    private void flushAsTheyFill() {
        while (!closed) {
            try {
                between(() -> {
                    if (isDue && windows.frozen == null) {
                        freeze();
                    }
                    flushFrozen();
                });
                long rate = target.bytesPerSecond();
                whileAdding(() -> pace.limit(rate));
                if (!isDue && windows.frozen == null && !closed) {
                    LockSupport.parkNanos(this, rate > 0 ? LOOK_AGAIN_NANOS : Long.MAX_VALUE);
                }
            } catch (StoreFullException e) {
                rest();
            } catch (StorageException e) {
                if (!closed) {
                    LOG.error("rows cannot be flushed any more reason={}", Refusal.STORAGE_FAILURE.code(), failed(e));
                }
                return;
            } catch (OutOfMemoryError e) {
                LOG.warn("no memory to flush rows, it will be tried again", e);
                rest();
            }
        }
    }

    private void rest() {
        long until = System.nanoTime() + LOOK_AGAIN_NANOS;
        while (!closed && System.nanoTime() - until < 0) {
            LockSupport.parkNanos(this, until - System.nanoTime());
        }
    }

    /** Whatever it is: a writer that waits must be told. */
    private synchronized StorageException failed(Throwable cause) {
        StorageException failed = cause instanceof StorageException known
                ? known
                : new StorageException("rows could not be kept: " + cause, cause);
        if (failure == null) {
            failure = failed;
        }
        return failed;
    }

    private void requireSound() {
        StorageException cause = failure;
        if (closed) {
            throw new StorageException("row store is closed");
        }
        if (cause != null) {
            throw new StorageException("rows could not be flushed before: " + cause.getMessage(), cause);
        }
    }

    public boolean isClosed() {
        return closed;
    }

    /** Ends the threads; what waits is not flushed, and the last of it is not in the journal. */
    public void close() {
        closed = true;
        for (Thread thread : List.of(flusher, copier)) {
            LockSupport.unpark(thread);
            ThreadEnd.await(thread);
        }
    }
}
