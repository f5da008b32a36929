package io.cairn.wal;

import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs the WAL according to its {@link SyncPolicy} on a dedicated thread, so that appenders never wait for the disk.
 *
 * <ul>
 *   <li>{@link SyncPolicy#ALWAYS}: syncs as soon as {@link #requestSync} or {@link #appended} is called after an
 *       append. Everything appended during one sync shares the next (group commit). Waiters are notified through
 *       {@link Wal#onDurable}.
 *   <li>{@link SyncPolicy#EVERYSEC}: syncs one second after the last sync, if anything was appended.
 *   <li>{@link SyncPolicy#NO}: does not sync periodically.
 *   <li>Every policy also syncs when a segment is full, when a position is requested, and shortly after one is
 *       {@linkplain #hasten hastened}.
 * </ul>
 *
 * <p>Life cycle: {@link #start} runs the {@code wal-sync} thread until {@link #close}; simulations call
 * {@link #runOnce} instead. The thread exits when the WAL fails, which is reported through {@link Wal#onFailure}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class GroupSync implements AutoCloseable {
    private static final Logger logger = LoggerFactory.getLogger(GroupSync.class);
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Readers that follow the WAL would otherwise cause thousands of syncs per second on a fast disk. */
    static final long HASTENED_PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final Wal wal;
    private final LongSupplier nanoTime;
    private final AtomicLong requested = new AtomicLong();
    private final AtomicLong hastened = new AtomicLong();
    private volatile @Nullable Thread thread;
    private Subscription appends = () -> {};
    private volatile boolean stopping;
    private long lastSyncNanos; // confined to the thread that calls runOnce

    /**
     * Creates the syncer without starting its thread.
     *
     * @param nanoTime monotonic clock, such as {@link Stopwatch#nanos}
     */
    public GroupSync(Wal wal, LongSupplier nanoTime) {
        this.wal = wal;
        this.nanoTime = nanoTime;
        this.lastSyncNanos = nanoTime.getAsLong();
    }

    /** The WAL that this object syncs. */
    public Wal wal() {
        return wal;
    }

    /**
     * Requests a sync up to {@code position}, regardless of the policy. A position beyond the end refers to another WAL
     * and is clamped to the end.
     */
    public void requestSync(long position) {
        raise(requested, position);
    }

    /** Like {@link #requestSync}, but the sync keeps a few milliseconds of distance from the previous one. */
    public void hasten(long position) {
        raise(hastened, position);
    }

    private void raise(AtomicLong wanted, long position) {
        long target = Math.min(position, wal.end());
        if (target <= wal.durable()) {
            return;
        }
        long before = wanted.get();
        while (before < target && !wanted.compareAndSet(before, target)) {
            before = wanted.get();
        }
        LockSupport.unpark(thread);
    }

    /** Signals an append for which no sync is requested. {@link SyncPolicy#ALWAYS} syncs it nevertheless. */
    public void appended() {
        if (wal.policy() == SyncPolicy.ALWAYS) {
            LockSupport.unpark(thread);
        }
    }

    /**
     * Syncs if a sync is due, and returns whether it did.
     *
     * @throws IOException if the WAL has failed or is closed
     */
    public boolean runOnce() throws IOException {
        if (!due(nanoTime.getAsLong())) {
            return false;
        }
        wal.sync();
        lastSyncNanos = nanoTime.getAsLong();
        return true;
    }

    private boolean due(long now) {
        if (wal.rolled() > 0 || requested.get() > wal.durable()) {
            return true;
        }
        if (isHastened() && now - lastSyncNanos >= HASTENED_PERIOD_NANOS) {
            return true;
        }
        boolean dirty = wal.end() > wal.durable();
        return switch (wal.policy()) {
            case ALWAYS -> dirty;
            case EVERYSEC -> dirty && now - lastSyncNanos >= PERIOD_NANOS;
            case NO -> false;
        };
    }

    private boolean isHastened() {
        return hastened.get() > wal.durable();
    }

    /** Starts the sync thread. */
    public synchronized void start() {
        if (thread != null) {
            throw new IllegalStateException("already started");
        }
        Thread started = Threads.daemon("wal-sync", this::run);
        thread = started;
        started.start();
        appends = wal.onAppend(() -> {
            if (wal.isBehind()) {
                LockSupport.unpark(started); // writers are stalled until it catches up
            }
        });
    }

    private void run() {
        while (!stopping) {
            try {
                if (!runOnce()) {
                    LockSupport.parkNanos(this, idleNanos());
                }
            } catch (IOException e) {
                if (!stopping) {
                    logger.error(
                            "WAL sync thread stopped end={} durable={} reason={}",
                            wal.end(),
                            wal.durable(),
                            e.toString());
                }
                return;
            }
        }
    }

    private long idleNanos() {
        long sinceNanos = nanoTime.getAsLong() - lastSyncNanos;
        if (isHastened()) {
            return HASTENED_PERIOD_NANOS - sinceNanos;
        }
        return sinceNanos < PERIOD_NANOS ? PERIOD_NANOS - sinceNanos : PERIOD_NANOS;
    }

    /** Stops the thread and waits for it to exit. {@link Wal#close} syncs whatever remains. */
    @Override
    public void close() {
        Thread running;
        synchronized (this) {
            stopping = true;
            running = thread;
            appends.close();
        }
        if (running == null) {
            return;
        }
        LockSupport.unpark(running);
        Threads.join(running);
    }
}
