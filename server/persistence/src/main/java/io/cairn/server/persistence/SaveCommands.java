package io.cairn.server.persistence;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.purge.PurgeParticipant.Duration;
import io.cairn.engine.purge.PurgeParticipant.Obstacle;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.platform.SystemError;
import io.cairn.platform.threads.TaskScheduler;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Clock;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.info.InfoSection;
import io.cairn.server.info.InfoValues;
import io.cairn.server.session.Session;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * SAVE, BGSAVE, LASTSAVE and BGREWRITEAOF. A save reads a checkpoint on a separate thread and does not block other
 * clients.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SaveCommands implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SaveCommands.class);
    private static final long ABORT_POLL_MILLIS = 10;
    private static final String NO_SPACE =
            "save aborted: the dump file would leave less free disk space than min-free-disk-bytes";

    private final Engine engine;
    private final DumpFile file;
    private final ThreadFactory threads;
    private final Semaphore idle = new Semaphore(1); // Held for the duration of a save.
    private final Clock clock;
    private volatile long lastSaveSeconds; // the Unix time that LASTSAVE returns
    private volatile long savedMillis; // monotonic, like startedMillis
    private volatile long startedMillis;
    private volatile long lastDurationSeconds = -1;
    private volatile long offsetAtLastSave;
    private volatile long changesAtLastSave;
    private final AtomicLong consecutiveFailures = new AtomicLong();
    private volatile boolean inBackground;
    private volatile boolean cancelled; // Whether the background save was canceled.
    private volatile boolean isDue; // Whether a save point started the background save, so that no client waits for it.
    private volatile boolean lacksSpace; // Whether the last save ran out of disk space.
    private volatile boolean isSaved; // Whether a save has succeeded since startup.
    /**
     * The keyspace that was last saved or was present at startup. The reference is weak, because a keyspace may hold
     * all its rows in memory.
     */
    private volatile WeakReference<@Nullable Keyspace> known = new WeakReference<>(null);

    private volatile boolean areRowsKept = true; // Whether the last attempt to persist the rows succeeded.
    private volatile @Nullable Path savedPath;
    private volatile BooleanSupplier isWalPrivate = () -> false;
    private final AtomicBoolean isRewriteDue = new AtomicBoolean();
    private final LongAdder saves = new LongAdder();
    private final LongAdder rewrites = new LongAdder(); // BGREWRITEAOF

    /** Creates the commands that save an engine's keyspace to a file. */
    public SaveCommands(Engine engine, DumpFile file) {
        this(engine, file, work -> Threads.daemon("snapshot-save", work));
    }

    SaveCommands(Engine engine, DumpFile file, ThreadFactory threads) {
        this.engine = engine;
        this.file = file;
        this.threads = threads;
        this.clock = engine.clock();
        noteSaved();
    }

    private void noteSaved() {
        lastSaveSeconds = clock.wallMillis() / 1000;
        savedMillis = clock.monotonicMillis();
    }

    /** Sets what tells whether no other node or program can need the old WAL, so that BGREWRITEAOF may delete it. */
    public void isWalPrivate(BooleanSupplier condition) {
        isWalPrivate = condition;
    }

    /** Returns the command declarations. */
    public List<Command> commands() {
        return List.of(
                Command.of("save", 1, this::save)
                        .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_ASYNC_LOADING, Flag.NO_MULTI, Flag.OFF_LOOP)
                        .group("server")
                        .build(),
                Command.of("bgsave", -1, this::bgsave)
                        .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_ASYNC_LOADING)
                        .group("server")
                        .build(),
                Command.of("lastsave", 1, call -> Reply.integer(lastSaveSeconds))
                        .flags(Flag.LOADING, Flag.STALE, Flag.FAST)
                        .categories("admin", "dangerous")
                        .group("server")
                        .build(),
                Command.of("bgrewriteaof", 1, this::shortenLog)
                        .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_ASYNC_LOADING)
                        .group("server")
                        .build());
    }

    private Reply save(Call call) {
        CommittableBatch.of(call.batch()).commit(); // The save must not block other batches.
        if (!idle.tryAcquire()) {
            throw alreadyInProgress();
        }
        cancelled = false;
        runNow();
        return Reply.OK;
    }

    private Reply bgsave(Call call) {
        if (call.count() == 2 && call.is(1, "cancel")) {
            return cancel();
        }
        if (call.count() > 2 || (call.count() == 2 && !call.is(1, "schedule"))) {
            throw CommandException.syntax();
        }
        boolean starts = Session.of(call).transaction().once(call.args(), () -> saveIfIdle() ? 1 : 0) > 0;
        if (!starts && call.count() == 1) {
            throw alreadyInProgress();
        }
        return Reply.simple(starts ? "Background saving started" : "Background saving scheduled");
    }

    private Reply cancel() {
        if (!inBackground) {
            throw new CommandException("ERR Background saving is currently not in progress or scheduled");
        }
        cancelled = true;
        file.abort();
        return Reply.simple("Background saving cancelled");
    }

    /** BGREWRITEAOF: persists the rows, which shortens WAL replay, and deletes the old WAL if it is private. */
    private Reply shortenLog(Call call) {
        Session.of(call).transaction().once(call.args(), () -> {
            isRewriteDue.set(true);
            return startIfIdle(this::keepRowsOnly, false) ? 1 : 0;
        });
        return Reply.simple(
                "Background append only file rewriting started"); // Otherwise it follows the save in progress.
    }

    private void keepRowsOnly() {
        try {
            rewrites.increment();
            discardWalIfDue();
            keepRows();
        } finally {
            release();
        }
        engine.janitor().retainWalSoon();
    }

    /** Releases the permit, and takes it again for a BGREWRITEAOF that has arrived meanwhile, so that a shutdown waits for it. */
    private void release() {
        idle.release();
        while (isRewriteDue.get() && idle.tryAcquire()) {
            try {
                discardWalIfDue();
            } finally {
                idle.release();
            }
        }
    }

    /** Retention persists the rows itself if they need the discarded WAL. */
    private void discardWalIfDue() {
        try {
            if (isRewriteDue.getAndSet(false) && isWalPrivate.getAsBoolean()) {
                engine.janitor().discardWal();
            }
        } catch (IOException | StorageException e) {
            LOG.warn("BGREWRITEAOF could not discard the old WAL reason=\"{}\"", e.toString());
        }
    }

    /** Takes part in a purge: names the RDB and AOF files, except for one that this process has saved after an offset. */
    public List<Obstacle> purge(long offset) throws IOException {
        Path current = isSaved && offsetAtLastSave >= offset && !isReplaced() ? savedPath : null;
        return file.dataFilesOtherThan(current).stream()
                .map(name -> new Obstacle(name, Duration.LASTING))
                .toList();
    }

    private static CommandException alreadyInProgress() {
        return new CommandException("ERR Background save already in progress");
    }

    /** Starts a background save for a save point. Unlike BGSAVE, it does not also persist the rows. */
    void saveAsDue() {
        try {
            isDue = startIfIdle(
                    () -> {
                        try {
                            write();
                        } catch (IOException | RuntimeException | Error e) {
                            logFailure(e);
                        }
                    },
                    true);
        } catch (CommandException e) {
            LOG.debug("could not start a scheduled save, will retry", e);
        }
    }

    /** Skips or aborts a save point's save, because writes need the remaining disk space. */
    void yieldDiskSpace() {
        if (isInProgress()) {
            if (isDue) {
                lacksSpace = true;
                file.abort();
            }
            return;
        }
        startedMillis = clock.monotonicMillis();
        failed(true);
        lacksSpace = true;
        LOG.warn(NO_SPACE);
    }

    /** Returns whether a save is in progress. */
    boolean isInProgress() {
        return idle.availablePermits() == 0;
    }

    /** Returns the seconds since the last successful save, or since startup. */
    long secondsSinceSave() {
        return clock.monotonicMillis() / 1000 - savedMillis / 1000;
    }

    /** Returns the seconds since the last save started. */
    long secondsSinceAttempt() {
        return clock.monotonicMillis() / 1000 - startedMillis / 1000;
    }

    private void failed(boolean hasFailed) {
        consecutiveFailures.updateAndGet(count -> hasFailed ? count + 1 : 0);
    }

    /** Returns whether the last save failed. */
    boolean lastFailed() {
        return consecutiveFailures.get() > 0;
    }

    /** Returns whether the last save failed for lack of disk space. */
    boolean lacksSpace() {
        return lastFailed() && lacksSpace;
    }

    /** Treats the current keyspace as the one that the dump file contains. */
    void beginWithData() {
        known = new WeakReference<>(engine.context().keyspace());
    }

    /** Returns whether a full resync has replaced the data since the last save. Its keys do not count as changes. */
    boolean isReplaced() {
        return !known.refersTo(engine.context().keyspace());
    }

    /** Returns whether the dump file contains all changes. */
    boolean isUpToDate() {
        return isSaved && engine.applied() == offsetAtLastSave && changes() == 0 && !isReplaced();
    }

    /** Returns the number of changes since the last save, or since startup. */
    long changes() {
        return engine.context().changeCount() - changesAtLastSave;
    }

    /** Returns the free space on the dump file's disk. */
    long usableBytes() {
        return file.directory().toFile().getUsableSpace();
    }

    private boolean saveIfIdle() {
        return startIfIdle(this::runInBackground, true);
    }

    private boolean startIfIdle(Runnable work, boolean saves) {
        boolean starts = idle.tryAcquire();
        if (starts) {
            cancelled = false;
            inBackground = saves;
            isDue = false;
            try {
                threads.newThread(work).start();
            } catch (OutOfMemoryError e) { // The OS cannot create a thread, perhaps only temporarily.
                if (saves) {
                    startedMillis = clock.monotonicMillis();
                    failed(true);
                    lacksSpace = false;
                }
                inBackground = false;
                idle.release();
                LOG.error("cannot save: unable to create a thread reason=\"{}\"", e.getMessage());
                throw new CommandException("ERR " + e.getMessage());
            }
        }
        return starts;
    }

    private void runInBackground() {
        try {
            run();
        } catch (IOException | RuntimeException | Error e) {
            logFailure(e);
        }
    }

    private static boolean isFull(Throwable failure) {
        return failure instanceof StoreFullException
                || SystemError.NO_SPACE.isReportedBy(failure)
                || SystemError.QUOTA_EXCEEDED.isReportedBy(failure);
    }

    private void logFailure(Throwable failure) {
        if (lacksSpace) {
            LOG.warn(NO_SPACE);
        } else if (failure instanceof InterruptedIOException) { // Caused by BGSAVE CANCEL or by shutdown.
            LOG.info("background save cancelled");
        } else if (isFull(failure)) {
            lacksSpace = true;
            LOG.error("dump file could not be written reason=\"{}\"", failure.getMessage());
        } else {
            LOG.error("dump file could not be written", failure);
        }
    }

    /**
     * Writes the final dump file at shutdown, aborting any save in progress. Writes must be paused.
     *
     * @throws CommandException if the save fails, in which case the server can keep running
     */
    public void saveAtEnd() {
        abort();
        cancelled = false;
        runNow();
    }

    /** Aborts any save in progress and prevents further ones. */
    @Override
    public void close() {
        abort();
    }

    private void abort() {
        boolean interrupted = false;
        while (true) {
            file.abort(); // Repeated, because the save may not have started writing yet.
            try {
                if (idle.tryAcquire(ABORT_POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                    break;
                }
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Saves on the calling thread, which must hold the permit. */
    private void runNow() {
        try {
            run();
        } catch (IOException | StorageException e) {
            throw new CommandException("ERR " + e.getMessage());
        }
    }

    private void run() throws IOException {
        write();
        keepRows();
    }

    private void write() throws IOException {
        startedMillis = clock.monotonicMillis();
        lacksSpace = false;
        Keyspace saving = engine.context().keyspace();
        long offset = engine.applied();
        long changes = engine.context().changeCount();
        boolean saved = false;
        try {
            Path path = file.path();
            long keys = file.save(engine, () -> !cancelled);
            savedPath = path.equals(file.path()) ? path : null;
            saved = true;
            isSaved = true;
            known = new WeakReference<>(saving);
            saves.increment();
            offsetAtLastSave = offset;
            changesAtLastSave = changes;
            noteSaved();
            LOG.info("dump file written keys={} millis={}", keys, clock.monotonicMillis() - startedMillis);
        } finally {
            failed(!saved && !cancelled);
            lastDurationSeconds = (clock.monotonicMillis() - startedMillis) / 1000;
            inBackground = false;
            release();
        }
    }

    /**
     * Persists the rows, because an operator who saves before a restart wants that restart to be fast. Shutdown does
     * not wait for this.
     */
    private void keepRows() {
        try {
            engine.keepRows();
            areRowsKept = true;
        } catch (IOException | StorageException e) {
            areRowsKept = false;
            LOG.warn("the dump file was written, but the next start must replay the entire WAL", e);
        }
    }

    /** Adds Redis's fields of the Persistence section of INFO. */
    public void infoFields(InfoSection.Fields fields) {
        boolean busy = idle.availablePermits() == 0;
        fields.add("rdb_changes_since_last_save", changes());
        fields.add("rdb_bgsave_in_progress", busy ? 1 : 0);
        fields.add("rdb_last_save_time", lastSaveSeconds);
        fields.total("rdb_saves", saves.sum());
        fields.total("aof_rewrites", rewrites.sum());
        fields.add("aof_last_bgrewrite_status", InfoValues.status(areRowsKept));
        fields.add("rdb_last_bgsave_status", InfoValues.status(!lastFailed()));
        fields.add("rdb_saves_consecutive_failures", consecutiveFailures.get());
        fields.add("rdb_last_bgsave_time_sec", lastDurationSeconds);
        fields.add("rdb_current_bgsave_time_sec", busy ? (clock.monotonicMillis() - startedMillis) / 1000 : -1);
    }

    TaskScheduler scheduler() {
        return engine.context().scheduler();
    }
}
