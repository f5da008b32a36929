package io.cairn.engine.offline;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Generation;
import io.cairn.engine.directory.InitialData;
import io.cairn.engine.directory.Loader;
import io.cairn.engine.keyspace.AppliedState;
import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.keyspace.Keyspace;
import io.cairn.engine.maintenance.Collector;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.bulk.BulkLoad;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.wal.ExaminedLog;
import io.cairn.wal.LogIdentity;
import io.cairn.wal.Wal;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Loads data into a data directory that no server has open, and resumes an interrupted load.
 *
 * <p>The load has two phases: complete keys are ingested as SST files, and then commands are executed against them. The
 * applied offset of the rows serves as the position in the input. Rows and position therefore reach the disk
 * atomically, and nothing is lost or loaded twice however the process exits. (A separate position file could get ahead
 * of the rows.) The final position becomes the WAL's first offset.
 *
 * <pre>
 *   LOADING := 'cairn 1 ' generation ' ' begun ' ' taken ' ' commands LF input
 *       begun      Unix milliseconds of the first attempt, so that every attempt treats the same keys as expired
 *       taken      position up to which keys may be stored although the applied offset does not cover them yet;
 *                  they must be loaded as complete keys again
 *       commands   position at which the command phase starts; -1 during the key phase
 *       input      the caller's description of the input
 * </pre>
 *
 * <p>The generation becomes current when it is complete. Until then the directory keeps its previous data, and no
 * engine opens it.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public final class DirectoryLoad implements LoadSteps, Closeable {
    private static final String FILE = "LOADING";
    private static final String FORMAT = "cairn 1";
    private static final int STEPS_EACH = 1024;

    /** The contents of the LOADING file. */
    private record Note(String generation, long begunMillis, long takenTo, long commandsFrom, String input) {
        Note with(long taken, long commands) {
            return new Note(generation, begunMillis, taken, commands, input);
        }

        static @Nullable Note read(DataDirectory data) throws IOException {
            Path file = data.root().resolve(FILE);
            if (!Files.exists(file)) {
                return null;
            }
            String[] parts = Files.readString(file, StandardCharsets.UTF_8).split("\n", 2);
            String[] words = parts[0].split(" ", -1);
            if (parts.length < 2
                    || !parts[0].matches(FORMAT + " gen-[0-9]+ [0-9]{1,18} [0-9]{1,18} (-1|[0-9]{1,18})")) {
                throw new IOException(
                        "file " + file + " is corrupt or was written by another version of Cairn: delete it to abandon"
                                + " the interrupted load");
            }
            return new Note(
                    words[2], Long.parseLong(words[3]), Long.parseLong(words[4]), Long.parseLong(words[5]), parts[1]);
        }

        void write(DataDirectory data) throws IOException {
            data.write(
                    FILE,
                    FORMAT + " " + generation + " " + begunMillis + " " + takenTo + " " + commandsFrom + "\n" + input);
        }
    }

    private final DataDirectory data;
    private final EngineOptions options;
    private final long keepNanos;
    private final EngineContext context = new EngineContext();
    private final boolean isResumed;
    private Note note;
    private @Nullable Loader loader; // set during the key phase
    private @Nullable BulkLoad bulk;
    private @Nullable RowStore store; // set during the command phase
    private volatile AppliedState state; // other threads read its counts to report progress
    private boolean discardOnClose;
    private long steps;
    private long reachedPosition;
    private int reachedDb = -1;
    private long commandsFrom;
    private long keptNanos = System.nanoTime();

    private DirectoryLoad(DataDirectory data, EngineOptions options, long keepMillis, Note note, boolean isResumed)
            throws IOException {
        this.data = data;
        this.options = options;
        this.keepNanos = TimeUnit.MILLISECONDS.toNanos(keepMillis);
        this.note = note;
        AppliedState stored = isResumed ? stored(data, options, note.generation()) : null;
        this.isResumed = stored != null;
        this.discardOnClose = !this.isResumed;
        this.state = stored == null
                ? AppliedState.empty(LogIdentity.of(options.newId().get()), options.databases(), options.slots(), 0, -1)
                : stored;
        context.limits(options.limits());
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
    public static DirectoryLoad open(EngineOptions options, String input, boolean replaces, long keepMillis)
            throws IOException {
        DataDirectory data = DataDirectory.open(options);
        try {
            DataDirectory.@Nullable Current current = data.current();
            Note left = unfinished(data, current);
            if (left != null && left.input().equals(input)) {
                return new DirectoryLoad(data, options, keepMillis, left, true);
            }
            if (left != null && !replaces) {
                throw new DirectoryInUseException("data directory " + data.root()
                        + " holds an interrupted load of different or modified files:\n"
                        + left.input());
            }
            if (!replaces && current != null && holdsData(data, options, current)) {
                throw new DirectoryInUseException("data directory " + data.root() + " holds data already");
            }
            if (current == null) {
                data.announceFirst();
            }
            Files.deleteIfExists(data.root().resolve(FILE));
            data.deleteLeftovers(
                    current == null || current.stage() == DataDirectory.Stage.MAKING ? null : current.generation());
            Note begun = new Note(data.newGeneration(), options.wallMillis().getAsLong(), 0, -1, input);
            begun.write(data);
            return new DirectoryLoad(data, options, keepMillis, begun, false);
        } catch (IOException | RuntimeException e) {
            data.close();
            throw e;
        }
    }

    /** Returns the record of an unfinished earlier load, or null. Deletes the record of a load that has finished. */
    private static @Nullable Note unfinished(DataDirectory data, DataDirectory.@Nullable Current current)
            throws IOException {
        Note note = Note.read(data);
        if (note == null) {
            return null;
        }
        boolean isWhole = current != null
                && current.stage() != DataDirectory.Stage.MAKING
                && current.generation().equals(note.generation());
        if (isWhole || !Files.isDirectory(data.generation(note.generation()))) {
            Files.delete(data.root().resolve(FILE));
            return null;
        }
        return note;
    }

    /** Rejects a directory with an unfinished load or restore: its data is incomplete or about to be replaced. */
    public static void requireNone(DataDirectory data, DataDirectory.@Nullable Current current) throws IOException {
        DirectoryRestore.requireNone(data.root());
        if (unfinished(data, current) != null) {
            throw new IOException(
                    "data directory " + data.root() + " is not loaded yet: cairn-load was interrupted; run it"
                            + " again with the same arguments to resume, or delete "
                            + data.root().resolve(FILE)
                            + " to start without the loaded data");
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
        ExaminedLog log = Generation.examineLog(data, options, name, Long.MAX_VALUE);
        return log.end() > 0 || !log.identity().formers().isEmpty();
    }

    private static @Nullable AppliedState stored(DataDirectory data, EngineOptions options, String name)
            throws IOException {
        if (!Files.exists(data.store(name).resolve("CURRENT"))) {
            return null;
        }
        try (RowView rows = RocksRowStore.openReadOnly(data.store(name), options.rocks())) {
            return Keyspace.readState(rows, options.databases());
        }
    }

    // ---- progress

    /** Returns whether this load resumes an earlier attempt. */
    public boolean isResumed() {
        return isResumed;
    }

    /** Returns the input position up to which everything has been loaded. */
    @Override
    public long position() {
        return Math.max(state.offset(), note.commandsFrom());
    }

    @Override
    public int db() {
        return state.offset() < note.commandsFrom() ? -1 : state.streamDb();
    }

    /** Returns whether the key phase is complete. */
    public boolean isAtCommands() {
        return note.commandsFrom() >= 0;
    }

    @Override
    public long commandsFrom() {
        return note.commandsFrom();
    }

    @Override
    public long begunMillis() {
        return note.begunMillis();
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
        makeCurrent();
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
        Path rows = data.store(note.generation());
        reachedPosition = state.offset();
        reachedDb = state.streamDb();
        if (!isResumed) {
            DataDirectory.delete(rows);
            Files.createDirectories(rows);
            note = note.with(0, -1);
        }
        BulkLoad taking = isResumed
                ? BulkLoad.resume(rows, options.rocks(), state.versions())
                : BulkLoad.begin(rows, options.rocks());
        try (taking) {
            Loader sink = new Loader(taking, state, options.limits());
            bulk = taking;
            loader = sink;
            readInput(() -> load.into(sink));
            // Record the end of the last key, so that the input after it is read again after a crash.
            recordKeyPosition(reachedPosition);
            sink.finish(reachedPosition, reachedDb);
            taking.finish();
        } finally {
            loader = null;
            bulk = null;
        }
        note = note.with(note.takenTo(), commandsFrom);
        note.write(data);
    }

    @Override
    public void reached(long position, int db) {
        reachedPosition = position;
        reachedDb = db;
        if (++steps % STEPS_EACH != 0 || System.nanoTime() - keptNanos < keepNanos) {
            return;
        }
        Loader taking = loader;
        BulkLoad rows = bulk;
        RowStore running = store;
        if (taking != null && rows != null) {
            recordKeyPosition(position);
            taking.finish(position, db);
            rows.keep();
        } else if (running != null) {
            running.flush(); // the rows include their position
        }
        keptNanos = System.nanoTime();
    }

    @Override
    public void keysEnd(long position) {
        if (position < note.takenTo()) {
            throw new StorageException(
                    "the interrupted load had more memory to track keys: resume it with the same heap size");
        }
        commandsFrom = position;
    }

    private void recordKeyPosition(long position) {
        try {
            note = note.with(position, -1);
            note.write(data);
        } catch (IOException e) {
            throw new StorageException("file " + FILE + " could not be written: " + e.getMessage(), e);
        }
    }

    private void runCommands(InitialData load) throws IOException {
        // Commands since the last flush are executed again, so their effects must not be recovered from the journal, as
        // they would be under the same boot ID.
        String noBoot = UUID.randomUUID().toString();
        try (RowStore rows = RocksRowStore.open(data.store(note.generation()), options.rocks(), noBoot)) {
            AppliedState stored = Keyspace.readState(rows, options.databases());
            if (stored == null) {
                throw new IOException("the partially loaded data in " + data.root() + " is missing: restart the load");
            }
            state = stored;
            store = rows;
            Keyspace keyspace = new Keyspace(rows, null, stored);
            context.keyspace(keyspace);
            Collector collector = new Collector(context);
            readInput(() -> load.run(new CommandBatch(context, true), () -> {
                while (collector.runOnce()) {
                    // Repeat until no garbage is left.
                }
            }));
            keyspace.setPosition(Math.max(1, position()), -1); // offset 0 always denotes the empty keyspace
            rows.flush();
        } finally {
            store = null;
        }
    }

    private void makeCurrent() throws IOException {
        String name = note.generation();
        DataDirectory.delete(data.wal(name));
        try (Wal log = Generation.openWal(
                data, options, name, state.offset(), -1, state.identity().id())) {
            log.sync();
        }
        data.current(name, DataDirectory.Stage.PRIMARY);
        Files.delete(data.root().resolve(FILE));
        data.deleteLeftovers(name);
    }

    /** Releases the directory, and restores its previous state if the load produced nothing worth keeping. */
    @Override
    public void close() throws IOException {
        try {
            if (discardOnClose) {
                data.delete(note.generation());
                Files.delete(data.root().resolve(FILE));
            }
        } finally {
            data.close();
        }
    }
}
