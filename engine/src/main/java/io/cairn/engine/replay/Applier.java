package io.cairn.engine.replay;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.threads.PeriodicTask;
import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies a replica's WAL to the row store, starting at the applied offset. The replication link appends the primary's
 * stream to the WAL as it arrives, and this class executes it.
 *
 * <p>A command that cannot be executed is never skipped. The applier <em>stops</em> at it: the rows and the applied
 * offset stay unchanged and reads continue. It resumes only after {@link #resume} or when the keyspace is replaced.
 *
 * <p>Without a backlog, the link applies a small record {@linkplain #applyImmediately itself}, which saves waking a
 * thread. One lock admits either that or the applier thread, and both start at the applied offset and commit whole units.
 * The link neither waits nor reports failures: the applier thread repeats from the WAL whatever the link did not commit.
 *
 * <p>While clients are {@linkplain #pauseCheck paused}, the link still logs the stream, but only a promotion applies it.
 *
 * <p>{@link #start} runs it on the {@code applier} thread until {@link #close}. A simulation calls {@link #runOnce}
 * instead, always from the same thread. On a primary the applier is idle.
 *
 * <p>A replica that has diverged does not stop at a later error, because a restart must replay the WAL to the same
 * result. A function library that cannot be loaded is still stored and forwarded.
 *
 * <p>The engine applies the rest of the WAL before a promotion changes anything. A node whose promotion fails keeps its
 * fences and votes. A candidate that cannot apply the writes that it has fetched becomes a replica, so that another
 * node is elected.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Applier {
    /**
     * Where and why the applier stopped.
     *
     * @param offset the applied offset; the atomic unit that follows it cannot be executed
     * @param command the command that failed, or an empty string if the failure is not due to a command
     * @param reason the error reply or the exception text
     * @param preventsPromotion whether the rest of the WAL may hold valid writes, which a promotion must not truncate
     */
    public record Stop(long offset, String command, String reason, boolean preventsPromotion) {}

    /** Receives the applier's events on the thread that applies the stream. */
    public interface Listener {
        /** Ignores all events. */
        Listener NONE = new Listener() {
            @Override
            public void acknowledgementWanted(long offset, boolean isSynced) {
                // There is no primary to acknowledge to.
            }

            @Override
            public void applied() {
                // No thread is waiting.
            }

            @Override
            public void stopped(Stop stop) {
                // The applier has already logged the failure.
            }
        };

        /**
         * Called when the stream contains an acknowledgement request from the primary.
         *
         * @param offset the applied offset at the time the request was reached
         * @param isSynced whether the primary wants the acknowledgement only once that offset is on disk
         */
        void acknowledgementWanted(long offset, boolean isSynced);

        /** Called after the applied offset has advanced. */
        void applied();

        /** Called when the applier stops at a failure. */
        void stopped(Stop stop);
    }

    /** The size of the largest record that the link applies itself. */
    public static final int IMMEDIATE_BYTES_MAX = 16 << 10;

    /**
     * A record that has just been appended to the WAL of a keyspace.
     *
     * @param from the offset before the record
     * @param millis the timestamp of the record
     */
    record Appended(Keyspace keyspace, long from, ByteBuffer bytes, long millis) {}

    private static final Logger LOG = LoggerFactory.getLogger(Applier.class);
    private static final long PERIOD_MILLIS = 100;
    private static final long IDLE_MILLIS = 1000; // while this node is a primary
    private static final int MAX_MEMORY_FAILURES = 10;

    // A large write that fails for lack of space is repeated after this many times its duration.
    private static final long LONG_ATTEMPT_NANOS = 1_000_000_000;
    private static final int RETRY_FACTOR = 4;

    private final EngineContext context;
    private final CommittableBatch batch;
    private final CommandExecutor executor;
    private final CommittableBatch immediateBatch;
    private final ReentrantLock applying = new ReentrantLock(); // guards both batches and the replay
    private final Object progress = new Object();

    private volatile Listener listener = Listener.NONE;
    private volatile Consumer<String> checkListener = id -> {};
    private volatile BooleanSupplier pauseCheck = () -> false;
    private final AtomicInteger awaiting = new AtomicInteger(); // the threads in awaitApplied
    private volatile @Nullable Stop stop;
    private final PeriodicTask task;
    private volatile boolean closed;
    private @Nullable Replay replay;
    private long replayWalStart; // the start of the WAL when the replay was opened
    private @Nullable String lastReason; // last disk error logged; confined to the applier thread
    private long retryNanos = Stopwatch.nanos();
    private int memoryFailures; // consecutive OutOfMemoryErrors, which may be transient

    public Applier(EngineContext context, CommittableBatch batch, CommandExecutor executor) {
        this.context = context;
        this.batch = batch;
        this.immediateBatch = new CommittableBatch(context, false);
        this.executor = executor;
        this.task = context.scheduler().task("applier", this::delayMillis, () -> runOnce(Replay.CHUNK_BYTES));
    }

    /** Replaces the listener. */
    public void listen(Listener next) {
        listener = next;
    }

    /** Sets the receiver of {@link #checkMarkerReached}. */
    public void onCheckMarker(Consumer<String> next) {
        checkListener = next;
    }

    /** Reports the ID of a {@link CheckMarker}, on the thread that applies the primary's stream. */
    public void checkMarkerReached(String id) {
        checkListener.accept(id);
    }

    /** Sets the check for a pause that keeps the data unchanged. Such a pause may begin only between batches. */
    public void pauseCheck(BooleanSupplier check) {
        pauseCheck = check;
    }

    /** Returns whether the stream must not be applied now. */
    public boolean isPaused() {
        return pauseCheck.getAsBoolean() && awaiting.get() == 0;
    }

    /** Returns whether this node is a replica that applies the stream now. */
    public boolean isApplying() {
        return !context.primary() && stop == null && !isPaused();
    }

    /** Returns where and why the applier stopped, or null if it has not stopped. */
    public @Nullable Stop stopped() {
        return stop;
    }

    /** Returns the number of stream bytes that are in the WAL but not yet applied. */
    public long lagBytes() {
        return context.primary() ? 0 : context.keyspace().lagBytes();
    }

    /** Signals that the WAL has new data. */
    void wake() {
        task.wake();
    }

    /** Resumes after a stop: retries the failed unit, or continues with the new keyspace if it was replaced. */
    public void resume() {
        synchronized (progress) {
            stop = null;
        }
        wake();
    }

    /** Stops at the applied offset because the next command in the stream cannot be executed. */
    public void stop(String command, String reason, boolean preventsPromotion) {
        stop(context.keyspace(), command, reason, preventsPromotion);
    }

    private void stop(Keyspace at, String command, String reason, boolean preventsPromotion) {
        Stop found = new Stop(at.state().offset(), command, reason, preventsPromotion);
        synchronized (progress) {
            if (context.keyspace() != at) {
                return; // the failure does not concern the replacement keyspace
            }
            stop = found;
            progress.notifyAll();
        }
        LOG.error(
                "cannot apply the replication stream; replication is stopped and reads continue: id={} offset={} command={}"
                        + " reason=\"{}\"; REPLICAOF host port starts a full resync, {}and a restart retries",
                at.state().identity().id(),
                found.offset(),
                found.command(),
                found.reason(),
                preventsPromotion ? "" : "REPLICAOF NO ONE promotes this node with the data applied so far, ");
        listener.stopped(found);
    }

    // ---- applying

    /** Applies about {@code maxBytes} of the WAL and returns whether the caller should call again immediately. */
    public boolean runOnce(long maxBytes) {
        applying.lock();
        try {
            return applyChunk(maxBytes);
        } finally {
            applying.unlock();
        }
    }

    private boolean applyChunk(long maxBytes) {
        if (closed || stop != null || context.primary()) {
            closeReplay();
            return false;
        }
        Keyspace keyspace = context.keyspace();
        if (replay != null && !replay.isOf(keyspace)) {
            closeReplay(); // the link has moved on, and the reader would keep a deleted segment open
        }
        if (keyspace.lagBytes() == 0 && keyspace.wal().start() != replayWalStart) {
            closeReplay(); // likewise, if the link applies all later records itself
        }
        long beganNanos = Stopwatch.nanos();
        if (keyspace.lagBytes() == 0 || isPaused() || beganNanos - retryNanos < 0) {
            return false;
        }
        try {
            context.steps().at(Step.BEFORE_APPLY);
            boolean more = replay(keyspace).applyChunk(maxBytes);
            memoryFailures = 0;
            lastReason = null;
            signalProgress();
            listener.applied();
            return more;
        } catch (ReplayStoppedException e) {
            closeReplay();
            return true; // the role or keyspace changed, or a pause began; check again
        } catch (UnitFailedException e) {
            closeReplay();
            LOG.debug("failed to apply a replicated command or transaction", e);
            stop(keyspace, e.command(), String.valueOf(e.getMessage()), e.isTooLarge());
        } catch (OutOfMemoryError e) {
            closeReplay();
            LOG.warn(
                    "out of memory while applying the replication stream offset={}",
                    keyspace.state().offset(),
                    e);
            if (++memoryFailures == MAX_MEMORY_FAILURES) {
                stop(keyspace, "", e.toString(), true);
            }
        } catch (StoreFullException e) {
            closeReplay();
            long tookNanos = Stopwatch.nanos() - beganNanos;
            retryNanos = beganNanos + (tookNanos < LONG_ATTEMPT_NANOS ? 0 : RETRY_FACTOR * tookNanos);
            LOG.debug("the data disk is full; waiting to apply the replication stream", e);
        } catch (IOException | RuntimeException | Error e) {
            closeReplay();
            if (context.keyspace() != keyspace || context.primary()) {
                return true; // the WAL was replaced and its files were deleted
            }
            if (keyspace.failure() != null || Replay.isDiskError(e)) {
                logDiskError(e.toString());
            } else {
                LOG.error("failed to apply the WAL", e);
                stop(keyspace, "", e.toString(), true); // a promotion would fail in the same way
            }
        }
        return false;
    }

    /**
     * Applies a record on the calling thread, as far as that is possible without blocking and everything before it is
     * applied. The applier thread gets the rest.
     */
    void applyImmediately(Appended record) {
        if (task.isRunning()) { // a simulation decides by itself when to apply
            tryApply(record);
        }
        if (lagBytes() > 0) {
            wake();
        }
    }

    /** Applies what it can of a record, unless another thread is applying. */
    void tryApply(Appended record) {
        if (applying.tryLock()) {
            try {
                applyRecord(record);
            } finally {
                applying.unlock();
            }
        }
    }

    private void applyRecord(Appended record) {
        Keyspace keyspace = record.keyspace();
        if (closed || stop != null || isPaused() || keyspace.state().offset() != record.from()) {
            return;
        }
        try {
            context.steps().at(Step.BEFORE_IMMEDIATE_APPLY);
            int db = keyspace.state().streamDb();
            new CommandApplier(immediateBatch, executor, new Control(keyspace), record.from(), db)
                    .apply(record.bytes(), record.millis());
        } catch (WouldBlockException e) {
            return;
        } catch (RuntimeException | Error e) {
            LOG.debug("cannot apply a record on the link thread; the applier thread will repeat it", e);
            return;
        }
        signalProgress();
        listener.applied();
    }

    private void logDiskError(String reason) {
        if (!reason.equals(lastReason)) {
            LOG.warn("disk error while applying the replication stream; will retry reason=\"{}\"", reason);
        }
        lastReason = reason;
    }

    private Replay replay(Keyspace keyspace) {
        Replay current = replay;
        if (current == null) {
            replayWalStart = keyspace.wal().start();
            current = Replay.ofApplier(keyspace, batch, executor, new Control(keyspace));
            replay = current;
        }
        return current;
    }

    private void closeReplay() {
        Replay old = replay;
        replay = null;
        if (old != null) {
            try {
                old.close();
            } catch (IOException e) {
                LOG.warn("failed to close the applier's WAL reader", e);
            }
        }
    }

    private void signalProgress() {
        synchronized (progress) {
            progress.notifyAll();
        }
    }

    private final class Control implements CommandApplier.Control {
        private final Keyspace keyspace;

        Control(Keyspace keyspace) {
            this.keyspace = keyspace;
        }

        @Override
        public void acknowledgementWanted(long offset, boolean isSynced) {
            listener.acknowledgementWanted(offset, isSynced);
        }

        @Override
        public void checkMarkerReached(String id) {
            Applier.this.checkMarkerReached(id);
        }

        @Override
        public boolean isCurrent(long applied) {
            return !context.primary()
                    && !isPaused()
                    && context.keyspace() == keyspace
                    && keyspace.state().offset() == applied;
        }
    }

    // ---- life cycle

    /**
     * Waits until the whole WAL is applied, also during a pause. Returns early if the applier stops, is closed, or was never
     * started.
     */
    public void awaitApplied() {
        awaiting.incrementAndGet();
        try {
            awaitNoLag();
        } finally {
            awaiting.decrementAndGet();
        }
    }

    private void awaitNoLag() {
        boolean interrupted = false;
        synchronized (progress) {
            while (task.isRunning() && !closed && stop == null && lagBytes() > 0) {
                wake();
                try {
                    progress.wait(PERIOD_MILLIS);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    public synchronized void start() {
        task.start();
    }

    private long delayMillis() {
        return context.primary() ? IDLE_MILLIS : PERIOD_MILLIS;
    }

    /** Stops the thread after its current chunk. The rest of the WAL is replayed at the next start. */
    public synchronized void close() {
        closed = true;
        task.stop();
        signalProgress();
        task.join();
        applying.lock(); // the link may be applying a record
        try {
            closeReplay();
        } finally {
            applying.unlock();
        }
    }
}
