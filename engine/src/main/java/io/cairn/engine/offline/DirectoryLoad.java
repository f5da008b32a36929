package io.cairn.engine.offline;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Generation;
import io.cairn.engine.directory.InitialData;
import io.cairn.engine.directory.ResumeNote;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.maintenance.Collector;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.time.Stopwatch;
import io.cairn.wal.ExaminedWal;
import io.cairn.wal.WalIdentity;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Loads data into a data directory that no server has open, and resumes an interrupted load.
 *
 * <p>The load has two phases: complete keys are ingested as SST files, and then commands are executed against them. The
 * final position in the input becomes the WAL's first offset. The {@link ResumeNote} has this progress:
 *
 * <pre>
 *   progress := begun ' ' taken ' ' commands
 *       begun      Unix milliseconds of the first attempt, so that every attempt treats the same keys as expired
 *       taken      position up to which keys may be stored although the applied offset does not cover them yet;
 *                  they must be loaded as complete keys again
 *       commands   position at which the command phase starts; -1 during the key phase
 * </pre>
 *
 * <p>The generation becomes current when it is complete. Until then the directory keeps its previous data, and no
 * engine opens it.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public final class DirectoryLoad implements LoadSteps, Closeable {
    private static final int STEPS_EACH = 1024;

    private record Progress(long begunMillis, long takenTo, long commandsFrom) {
        static Progress parse(DataDirectory data, String text) throws IOException {
            if (!text.matches("[0-9]{1,18} [0-9]{1,18} (-1|[0-9]{1,18})")) {
                throw data.corruptNote();
            }
            String[] words = text.split(" ", -1);
            return new Progress(Long.parseLong(words[0]), Long.parseLong(words[1]), Long.parseLong(words[2]));
        }

        String text() {
            return begunMillis + " " + takenTo + " " + commandsFrom;
        }
    }

    private final DataDirectory data;
    private final Staging staging;
    private final long keepNanos;
    private final EngineContext context;
    private final boolean isResumed;
    private Progress progress;
    private @Nullable RowStore store; // set during the command phase
    private volatile AppliedState state; // other threads read its counts to report progress
    private boolean discardOnClose;
    private long steps;
    private long reachedPosition;
    private int reachedDb = -1;
    private long commandsFrom;
    private long keptNanos = Stopwatch.nanos();

    private DirectoryLoad(
            DataDirectory data, EngineOptions options, long keepMillis, Staging staging, StepObserver observer)
            throws IOException {
        this.data = data;
        this.staging = staging;
        this.keepNanos = TimeUnit.MILLISECONDS.toNanos(keepMillis);
        Progress recorded = Progress.parse(data, staging.note().progress());
        AppliedState stored = staging.storedState();
        this.progress = stored == null ? new Progress(recorded.begunMillis(), 0, -1) : recorded;
        this.isResumed = stored != null;
        this.discardOnClose = !this.isResumed;
        this.state = stored == null
                ? AppliedState.empty(WalIdentity.of(options.newId().get()), options.databases(), options.slots(), 0, -1)
                : stored;
        context = new EngineContext(options.clock(), observer);
        context.configure(old -> old.withLimits(options.limits()));
    }

    /**
     * Locks the data directory and starts or resumes a load.
     *
     * @param input a description that uniquely identifies the input
     * @param replaces whether existing data, or an unfinished load of other input, may be discarded; existing data is
     *     discarded only once the new data is complete
     * @param keepMillis the maximum amount of work that an interruption may lose
     * @throws IOException if a server is using the directory or it is not empty; nothing has been changed in that case
     */
    public static DirectoryLoad open(
            EngineOptions options, String input, boolean replaces, long keepMillis, StepObserver observer)
            throws IOException {
        DataDirectory data = DataDirectory.open(options);
        try {
            DataDirectory.@Nullable Current current = data.current();
            ResumeNote left = data.unfinished();
            if (left != null && left.kind() == ResumeNote.Kind.RESYNC) {
                left = null; // a replica can repeat it
            }
            if (left != null
                    && left.kind() == ResumeNote.Kind.LOAD
                    && left.input().equals(input)) {
                return new DirectoryLoad(
                        data, options, keepMillis, Staging.resumeOffline(data, options, left, observer), observer);
            }
            if (left != null && !replaces) {
                throw new DirectoryInUseException("data directory " + data.root()
                        + (left.kind() == ResumeNote.Kind.LOAD
                                ? " holds an interrupted load of different or modified files: "
                                : " holds an interrupted restore: ")
                        + left.input().strip().replace("\n", ", "));
            }
            if (!replaces && current != null && holdsData(data, options, current)) {
                throw new DirectoryInUseException("data directory " + data.root() + " holds data already");
            }
            String begun = new Progress(options.clock().wallMillis(), 0, -1).text();
            return new DirectoryLoad(
                    data,
                    options,
                    keepMillis,
                    Staging.createOffline(data, options, ResumeNote.Kind.LOAD, begun, input, observer),
                    observer);
        } catch (IOException | RuntimeException e) {
            data.close();
            throw e;
        }
    }

    /** A keyspace stays at offset 0 until the first write, however often the server has been started. */
    private static boolean holdsData(DataDirectory data, EngineOptions options, DataDirectory.Current current)
            throws IOException {
        String name = current.generation();
        if (current.stage() == DataDirectory.Stage.MAKING) {
            return false;
        }
        if (current.replica() || !Files.exists(data.wal(name))) {
            return current.replica() || Files.exists(data.store(name));
        }
        ExaminedWal log = Generation.examineLog(data, options, name, Long.MAX_VALUE);
        return log.end() > 0 || !log.identity().formers().isEmpty();
    }

    // ---- progress

    /** Returns whether this load resumes an earlier attempt. */
    public boolean isResumed() {
        return isResumed;
    }

    /** Returns the input position up to which everything has been loaded. */
    @Override
    public long position() {
        return Math.max(state.offset(), progress.commandsFrom());
    }

    @Override
    public int db() {
        return state.offset() < progress.commandsFrom() ? -1 : state.streamDb();
    }

    /** Returns whether the key phase is complete. */
    public boolean isAtCommands() {
        return progress.commandsFrom() >= 0;
    }

    @Override
    public long commandsFrom() {
        return progress.commandsFrom();
    }

    @Override
    public long begunMillis() {
        return progress.begunMillis();
    }

    /** Returns the number of keys loaded so far. */
    public long keys() {
        return state.allKeys();
    }

    /** Returns the context in which the commands are executed. */
    public EngineContext context() {
        return context;
    }

    // ---- loading

    /**
     * Loads everything from {@link #position()} onward and makes the new generation current. {@code load} must report
     * its progress to this object.
     *
     * @throws IOException if {@code load} throws it; the input is then invalid, and everything loaded is discarded
     * @throws StorageException on a disk error; the loaded data is kept for the next attempt
     */
    public void load(InitialData load) throws IOException {
        discardOnClose = false;
        if (!isAtCommands()) {
            loadKeys(load);
        }
        runCommands(load);
        staging.publish();
    }

    private interface Work {
        void run() throws IOException;
    }

    private void readInput(Work work) throws IOException {
        try {
            work.run();
        } catch (IOException e) {
            discardOnClose = true;
            throw e;
        }
    }

    private void loadKeys(InitialData load) throws IOException {
        reachedPosition = state.offset();
        reachedDb = state.streamDb();
        if (isResumed) {
            staging.resumeKeys(state);
        } else {
            staging.beginKeys(state.identity().id(), 0);
            state = staging.state();
        }
        readInput(() -> load.into(staging.sink()));
        if (load.dataSet() != null) { // a resumed load may start after the place that names it
            staging.dataSet(load.dataSet());
        }
        // Record the end of the last key, so that the input after it is read again after a crash.
        record(reachedPosition, -1);
        staging.endKeys(reachedPosition, reachedDb);
        record(reachedPosition, commandsFrom);
    }

    @Override
    public void reached(long position, int db) {
        reachedPosition = position;
        reachedDb = db;
        if (++steps % STEPS_EACH != 0 || Stopwatch.nanos() - keptNanos < keepNanos) {
            return;
        }
        RowStore running = store;
        if (running == null) {
            record(position, -1);
            staging.keep(position, db);
        } else {
            context.steps().at(Step.BEFORE_FLUSH);
            running.flush(); // the rows include their position
            context.steps().at(Step.AFTER_FLUSH);
        }
        keptNanos = Stopwatch.nanos();
    }

    @Override
    public void keysEnd(long position) {
        if (position < progress.takenTo()) {
            throw new StorageException(
                    "the interrupted load had more memory to track keys: resume it with the same heap size");
        }
        commandsFrom = position;
    }

    private void record(long takenTo, long commandsAt) {
        progress = new Progress(progress.begunMillis(), takenTo, commandsAt);
        try {
            staging.record(ResumeNote.Kind.LOAD, progress.text(), staging.note().input());
        } catch (IOException e) {
            throw new StorageException("file LOADING could not be written: " + e.getMessage(), e);
        }
    }

    private void runCommands(InitialData load) throws IOException {
        Keyspace keyspace = staging.openRows();
        state = keyspace.state();
        store = keyspace.store();
        context.keyspace(keyspace);
        readInput(() -> load.run(new CommittableBatch(context, true), new Collector(context)::runToEnd));
        keyspace.setPosition(Math.max(1, position()), -1); // offset 0 always denotes the empty keyspace
    }

    /** Releases the directory, and restores its previous state if the load produced nothing worth keeping. */
    @Override
    public void close() throws IOException {
        try {
            if (discardOnClose) {
                staging.close();
                data.withdrawFirst();
            } else {
                staging.suspend();
            }
        } finally {
            data.close();
        }
    }
}
