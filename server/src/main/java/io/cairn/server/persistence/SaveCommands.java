package io.cairn.server.persistence;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.info.InfoSection;
import io.cairn.server.session.Session;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * SAVE, BGSAVE, LASTSAVE. A save reads a checkpoint on a thread of its own and holds nobody up.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SaveCommands implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SaveCommands.class);
    private static final long GIVE_UP_MILLIS = 10;
    private static final String NO_ROOM =
            "the dump file is given up: the disk has no room for it beside min-free-disk-bytes";

    private final Engine engine;
    private final DumpFile file;
    private final ThreadFactory threads;
    private final Semaphore idle = new Semaphore(1); // its holder saves
    private volatile long lastSaveSeconds = System.currentTimeMillis() / 1000;
    private volatile long startedMillis;
    private volatile long lastDurationSeconds = -1;
    private volatile long offsetAtLastSave;
    private volatile long changesAtLastSave;
    private final AtomicLong consecutiveFailures = new AtomicLong();
    private volatile boolean inBackground;
    private volatile boolean cancelled; // the save in the background
    private volatile boolean isDue; // the save in the background, by a save point: nobody waits for it
    private volatile boolean lacksRoom; // the disk, for the last save
    private volatile boolean isSaved; // since the start
    /** Of which the dump file was written, or with which the server began; weak, since it may have all rows in memory. */
    private volatile WeakReference<@Nullable Keyspace> known = new WeakReference<>(null);

    private volatile boolean areRowsKept = true; // by the last attempt
    private final LongAdder saves = new LongAdder();
    private final LongAdder rewrites = new LongAdder(); // BGREWRITEAOF

    /** Commands that save an engine's keyspace to a file. */
    public SaveCommands(Engine engine, DumpFile file) {
        this(engine, file, work -> new Thread(work, "snapshot-save"));
    }

    SaveCommands(Engine engine, DumpFile file, ThreadFactory threads) {
        this.engine = engine;
        this.file = file;
        this.threads = threads;
    }

    /** The declarations. */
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
        call.batch().commit(); // the save is not to hold others up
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
        if (call.count() > 2 || call.count() == 2 && !call.is(1, "schedule")) {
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
        file.giveUp();
        return Reply.simple("Background saving cancelled");
    }

    /** The log itself is cut by its retention. */
    private Reply shortenLog(Call call) {
        Session.of(call).transaction().once(call.args(), () -> startIfIdle(this::keepRowsAlone, false) ? 1 : 0);
        return Reply.simple("Background append only file rewriting started"); // a save under way does it, too
    }

    private void keepRowsAlone() {
        try {
            rewrites.increment();
            keepRows();
        } finally {
            idle.release();
        }
    }

    private static CommandException alreadyInProgress() {
        return new CommandException("ERR Background save already in progress");
    }

    /** Saves as a save point asks for. The next start need not be shorter for it. */
    void saveAsDue() {
        try {
            isDue = startIfIdle(
                    () -> {
                        try {
                            write();
                        } catch (IOException | RuntimeException | Error e) {
                            tell(e);
                        }
                    },
                    true);
        } catch (CommandException e) {
            LOG.debug("a save that is due has not begun, it is tried again", e);
        }
    }

    /** Does not save what a save point asks for, or gives that up: writes need the room on the disk. */
    void giveWay() {
        if (isUnderWay()) {
            if (isDue) {
                lacksRoom = true;
                file.giveUp();
            }
            return;
        }
        startedMillis = System.currentTimeMillis();
        failed(true);
        lacksRoom = true;
        LOG.warn(NO_ROOM);
    }

    /** Whether somebody saves. */
    boolean isUnderWay() {
        return idle.availablePermits() == 0;
    }

    /** Unix time of the last save that succeeded, or of the start. */
    long lastSaveSeconds() {
        return lastSaveSeconds;
    }

    /** Unix time of the last save that was begun. */
    long lastTrySeconds() {
        return startedMillis / 1000;
    }

    private void failed(boolean hasFailed) {
        consecutiveFailures.updateAndGet(count -> hasFailed ? count + 1 : 0);
    }

    /** Whether the last save failed. */
    boolean lastFailed() {
        return consecutiveFailures.get() > 0;
    }

    /** Whether it failed since the disk has no room for it. */
    boolean lacksRoom() {
        return lastFailed() && lacksRoom;
    }

    /** Takes the data that there is now for what the dump file has. */
    void beginWithData() {
        known = new WeakReference<>(engine.handle().keyspace());
    }

    /** Whether all data has been replaced since the last save, by a full resynchronization; its keys count as no changes. */
    boolean isReplaced() {
        return !known.refersTo(engine.handle().keyspace());
    }

    /** Whether the dump file has everything. */
    boolean isUpToDate() {
        return isSaved && engine.applied() == offsetAtLastSave && changes() == 0 && !isReplaced();
    }

    /** Changes since the last save, or since the start. */
    long changes() {
        return engine.handle().changeCount() - changesAtLastSave;
    }

    /** Bytes that the disk of the dump file has left. */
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
                Thread thread = threads.newThread(work);
                thread.setDaemon(true);
                thread.start();
            } catch (OutOfMemoryError e) { // the system has no thread for it, perhaps only for a while
                if (saves) {
                    startedMillis = System.currentTimeMillis();
                    failed(true);
                    lacksRoom = false;
                }
                inBackground = false;
                idle.release();
                LOG.error("nothing is saved, since no thread can be had reason=\"{}\"", e.getMessage());
                throw new CommandException("ERR " + e.getMessage());
            }
        }
        return starts;
    }

    private void runInBackground() {
        try {
            run();
        } catch (IOException | RuntimeException | Error e) {
            tell(e);
        }
    }

    private static boolean isFull(String ofSystem) {
        return ofSystem.contains("No space left on device") || ofSystem.contains("Disk quota exceeded");
    }

    private void tell(Throwable failure) {
        if (lacksRoom) {
            LOG.warn(NO_ROOM);
        } else if (failure instanceof InterruptedIOException) { // by BGSAVE CANCEL, or since the server ends
            LOG.info("background save cancelled");
        } else if (failure instanceof StoreFullException || isFull(String.valueOf(failure.getMessage()))) {
            lacksRoom = true;
            LOG.error("dump file could not be written reason=\"{}\"", failure.getMessage());
        } else {
            LOG.error("dump file could not be written", failure);
        }
    }

    /**
     * Writes the dump file for the last time, in place of a save that is under way; nobody may write meanwhile.
     *
     * @throws CommandException if that fails: the server can go on
     */
    public void saveAtEnd() {
        giveUp();
        cancelled = false;
        runNow();
    }

    /** Gives up a save that is under way, and begins no other. */
    @Override
    public void close() {
        giveUp();
    }

    private void giveUp() {
        boolean interrupted = false;
        while (true) {
            file.giveUp(); // again and again: it may not have begun to write yet
            try {
                if (idle.tryAcquire(GIVE_UP_MILLIS, TimeUnit.MILLISECONDS)) {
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

    /** Saves on the calling thread, which has the permit. */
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
        startedMillis = System.currentTimeMillis();
        lacksRoom = false;
        Keyspace saving = engine.handle().keyspace();
        long offset = engine.applied();
        long changes = engine.handle().changeCount();
        boolean saved = false;
        try {
            long keys = file.save(engine, () -> !cancelled);
            saved = true;
            isSaved = true;
            known = new WeakReference<>(saving);
            saves.increment();
            offsetAtLastSave = offset;
            changesAtLastSave = changes;
            lastSaveSeconds = System.currentTimeMillis() / 1000;
            LOG.info("dump file written keys={} millis={}", keys, System.currentTimeMillis() - startedMillis);
        } finally {
            failed(!saved && !cancelled);
            lastDurationSeconds = (System.currentTimeMillis() - startedMillis) / 1000;
            inBackground = false;
            idle.release();
        }
    }

    /** An operator that saves before a restart wants that to be short. A server that ends does not wait for it. */
    private void keepRows() {
        try {
            engine.keepRows();
            areRowsKept = true;
        } catch (IOException | StorageException e) {
            areRowsKept = false;
            LOG.warn("the dump file is written, but the next start has to run all of the log", e);
        }
    }

    /** Adds Redis's fields of the section Persistence. */
    public void figures(InfoSection.Fields fields) {
        boolean busy = idle.availablePermits() == 0;
        fields.add("rdb_changes_since_last_save", changes());
        fields.add("rdb_bgsave_in_progress", busy ? 1 : 0);
        fields.add("rdb_last_save_time", lastSaveSeconds);
        fields.total("rdb_saves", saves.sum());
        fields.total("aof_rewrites", rewrites.sum());
        fields.add("aof_last_bgrewrite_status", areRowsKept ? "ok" : "err");
        fields.add("rdb_last_bgsave_status", lastFailed() ? "err" : "ok");
        fields.add("rdb_saves_consecutive_failures", consecutiveFailures.get());
        fields.add("rdb_last_bgsave_time_sec", lastDurationSeconds);
        fields.add("rdb_current_bgsave_time_sec", busy ? (System.currentTimeMillis() - startedMillis) / 1000 : -1);
    }
}
