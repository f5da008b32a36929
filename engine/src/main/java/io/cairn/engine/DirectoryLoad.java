package io.cairn.engine;

import io.cairn.engine.keyspace.AppliedState;
import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.keyspace.Keyspace;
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
 * Fills a data directory that no server has open, and goes on where an earlier try was interrupted.
 *
 * <p>First whole keys are taken, as sorted files; then commands are run against them. The applied offset of the rows is the position in
 * the input: rows and position reach the disk as one, so whatever ends the process, nothing is lost and nothing is taken twice. At the end it
 * becomes the offset at which the log begins.
 *
 * <pre>
 *   LOADING := 'cairn 1 ' generation ' ' begun ' ' taken ' ' commands LF input
 *       begun      Unix milliseconds of the first try: what was due then is due in the next, too
 *       taken      position up to which keys may be there, though the rows do not say so yet: these must come again as keys
 *       commands   position from which commands follow the keys; -1 while keys are taken
 *       input      what is loaded, in the caller's words
 * </pre>
 *
 * The generation becomes current when it is whole. Until then the directory holds what it held before, and no engine opens it.
 *
 * <p>(Rejected: a file of its own for the position, which may be ahead of the rows.)
 *
 * <p><i>Confined to the loading thread.</i>
 */
public final class DirectoryLoad implements LoadSteps, Closeable {
    private static final String FILE = "LOADING";
    private static final String FORMAT = "cairn 1";
    private static final int STEPS_EACH = 1024;

    /** What stands in LOADING. */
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
                        "file " + file + " is damaged or of another version of Cairn: delete it to give up"
                                + " the load that it is about");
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
    private final EngineContext handle = new EngineContext();
    private final boolean goesOn;
    private Note note;
    private @Nullable Loader loader; // while keys are taken
    private @Nullable BulkLoad bulk;
    private @Nullable RowStore store; // while commands are run
    private volatile AppliedState state; // its counts are shown by other threads
    private boolean isWorthNothing;
    private long steps;
    private long reachedPosition;
    private int reachedDb = -1;
    private long commandsFrom;
    private long keptNanos = System.nanoTime();

    private DirectoryLoad(DataDirectory data, EngineOptions options, long keepMillis, Note note, boolean goesOn)
            throws IOException {
        this.data = data;
        this.options = options;
        this.keepNanos = TimeUnit.MILLISECONDS.toNanos(keepMillis);
        this.note = note;
        AppliedState stored = goesOn ? stored(data, options, note.generation()) : null;
        this.goesOn = stored != null;
        this.isWorthNothing = !this.goesOn;
        this.state = stored == null
                ? AppliedState.empty(LogIdentity.of(options.newId().get()), options.databases(), options.slots(), 0, -1)
                : stored;
        handle.limits(options.limits());
    }

    /**
     * Takes the data directory.
     *
     * @param input what is to be loaded, in words that are the same only if it is the same
     * @param replaces whether data or an unfinished load of something else may be thrown away, the data once the new one is whole
     * @param keepMillis how much work an interruption may cost
     * @throws IOException if a server has the directory, or it holds something: then nothing in it was changed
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
                        + " holds a load that was interrupted, of other files or of files that have changed since:\n"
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

    /** The load that an earlier try left unfinished; what is left of one that was finished is deleted. */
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

    /** Refuses to open what is not whole, or what is about to be replaced. */
    static void requireNone(DataDirectory data, DataDirectory.@Nullable Current current) throws IOException {
        DirectoryRestore.requireNone(data.root());
        if (unfinished(data, current) != null) {
            throw new IOException(
                    "data directory " + data.root() + " is not loaded yet: cairn-load was interrupted; run it"
                            + " again as before, and it goes on, or delete "
                            + data.root().resolve(FILE)
                            + " to start without what it has loaded");
        }
    }

    /** A keyspace stands at position 0 until something is written, whatever starts there have been. */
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
        try (RowView rows = RocksRowStore.look(data.store(name), options.rocks())) {
            return Keyspace.readState(rows, options.databases());
        }
    }

    // ---- where it stands

    /** Whether an earlier try has left something to go on with. */
    public boolean goesOn() {
        return goesOn;
    }

    /** Position in the input up to which everything is there. */
    @Override
    public long position() {
        return Math.max(state.offset(), note.commandsFrom());
    }

    @Override
    public int db() {
        return state.offset() < note.commandsFrom() ? -1 : state.streamDb();
    }

    /** Whether all whole keys are there, and commands follow. */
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

    /** Keys that are there. */
    public long keys() {
        return state.allKeys();
    }

    /** What the commands are run with. */
    public EngineContext handle() {
        return handle;
    }

    // ---- work

    /**
     * Takes everything from {@link #position()} on, and makes the directory whole. The load tells its steps.
     *
     * @throws IOException if the load throws it: what is to be loaded is at fault then, and nothing of it stays
     * @throws StorageException if the disk is: what is there stays for the next try
     */
    public void load(Engine.Load load) throws IOException {
        isWorthNothing = false;
        if (!isAtCommands()) {
            takeKeys(load);
        }
        runCommands(load);
        makeCurrent();
    }

    private interface Work {
        void run() throws IOException;
    }

    private void ofInput(Work work) throws IOException {
        try {
            work.run();
        } catch (IOException e) {
            isWorthNothing = true;
            throw e;
        }
    }

    private void takeKeys(Engine.Load load) throws IOException {
        Path rows = data.store(note.generation());
        reachedPosition = state.offset();
        reachedDb = state.streamDb();
        if (!goesOn) {
            DataDirectory.delete(rows);
            Files.createDirectories(rows);
            note = note.with(0, -1);
        }
        BulkLoad taking =
                goesOn ? BulkLoad.goOn(rows, options.rocks(), state.versions()) : BulkLoad.begin(rows, options.rocks());
        try (taking) {
            Loader sink = new Loader(taking, state, options.limits());
            bulk = taking;
            loader = sink;
            ofInput(() -> load.into(sink));
            // At the last key's end: a crash here leaves what follows it to be looked at again.
            aboutToKeep(reachedPosition);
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
            aboutToKeep(position);
            taking.finish(position, db);
            rows.keep();
        } else if (running != null) {
            running.flush(); // rows know their position
        }
        keptNanos = System.nanoTime();
    }

    @Override
    public void keysEnd(long position) {
        if (position < note.takenTo()) {
            throw new StorageException(
                    "the load that was interrupted had more memory to know keys by: give the heap as much as then");
        }
        commandsFrom = position;
    }

    private void aboutToKeep(long position) {
        try {
            note = note.with(position, -1);
            note.write(data);
        } catch (IOException e) {
            throw new StorageException("file " + FILE + " could not be written: " + e.getMessage(), e);
        }
    }

    private void runCommands(Engine.Load load) throws IOException {
        // Commands that ran since the last flush run again: a start must not find what they did, as it would in the
        // same boot.
        String noBoot = UUID.randomUUID().toString();
        try (RowStore rows = RocksRowStore.open(data.store(note.generation()), options.rocks(), noBoot)) {
            AppliedState stored = Keyspace.readState(rows, options.databases());
            if (stored == null) {
                throw new IOException("in " + data.root() + " the load has lost its rows: begin anew");
            }
            state = stored;
            store = rows;
            Keyspace keyspace = new Keyspace(rows, null, stored);
            handle.keyspace(keyspace);
            Collector collector = new Collector(handle);
            ofInput(() -> load.run(new CommandBatch(handle, true), () -> {
                while (collector.runOnce()) {
                    // some garbage after another
                }
            }));
            keyspace.standsAt(Math.max(1, position()), -1); // position 0 is the empty keyspace, for everybody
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

    /** Gives the directory up, as it was before if nothing of the load is worth keeping. */
    @Override
    public void close() throws IOException {
        try {
            if (isWorthNothing) {
                data.delete(note.generation());
                Files.delete(data.root().resolve(FILE));
            }
        } finally {
            data.close();
        }
    }
}
