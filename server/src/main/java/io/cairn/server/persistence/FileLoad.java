package io.cairn.server.persistence;

import io.cairn.engine.Engine;
import io.cairn.engine.LoadSteps;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.StreamApplier;
import io.cairn.engine.replay.StreamCutException;
import io.cairn.engine.replay.UnitFailedException;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbReadOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads files one after another: the snapshot that the first may begin with, then the commands of all.
 *
 * <p>What is there is loaded whole or refused, with file and place. Only the last file may end within a command or a
 * transaction, which is left out then, as Redis does. The files stay as they are.
 *
 * <p>A position is one in all files, as if they were one.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public final class FileLoad implements Engine.Load {
    private static final Logger LOG = LoggerFactory.getLogger(FileLoad.class);
    private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final int PROGRESS_EACH = 1024;
    private static final int COLLECTED_EACH = 1 << 16;

    /** Fields by which a snapshot says that commands follow it, since 7.0 and before. */
    private static final Set<String> FOLLOWED = Set.of("aof-base", "aof-preamble");

    private static final int ERRORS_TOLD = 10;
    private static final int SET_WORDS = 3;
    private static final byte[] SCRIPT = "SCRIPT".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] LOAD = "LOAD".getBytes(StandardCharsets.US_ASCII);

    /** The part of the heap that the names of new strings may take. */
    private static final int KNOWN_SHARE = 6;

    private static final Pattern DATABASE = Pattern.compile("[0-9]{1,4}");

    /**
     * What is done about files that are not as they should be.
     *
     * <p><i>Immutable.</i>
     *
     * @param takesTorn whether the last file may end within a command
     * @param passesOverErrors whether commands that fail are told of and left out
     * @param toGoWithout what the operator can do about a file that cannot be loaded; ends a message, as the others do
     * @param toTakeTorn the same, about one that ends within a command
     * @param toMendErrors the same, about a command that fails
     */
    public record Rules(
            boolean takesTorn, boolean passesOverErrors, String toGoWithout, String toTakeTorn, String toMendErrors) {}

    private final List<Path> files;
    private final List<FileKind> kinds = new ArrayList<>();
    private final CommandExecutor executor;
    private final RdbReadOptions options;
    private final Rules rules;
    private final Loading loading;
    private final LoadSteps course;
    private final long totalBytes;
    private long bytesBefore; // in files that are done
    private final long firstCommandsFrom; // -1 unless an earlier try has come to commands
    private long commandsFrom;
    private int commandsDb;
    private long commands;
    private long errors;
    private long expired;
    private long steps;
    private long reportedNanos = System.nanoTime();

    /**
     * @param course where to begin
     * @throws IOException if they are of no known kind, or not in an order that can be loaded
     */
    public FileLoad(
            DataFiles data,
            CommandExecutor executor,
            RdbReadOptions options,
            Rules rules,
            Loading loading,
            LoadSteps course)
            throws IOException {
        this.files = data.files();
        this.executor = executor;
        this.options = options;
        this.rules = rules;
        this.loading = loading;
        this.course = course;
        this.firstCommandsFrom = course.commandsFrom();
        this.commandsFrom = course.position();
        this.commandsDb = course.db();
        long bytes = 0;
        for (Path file : files) {
            bytes += Files.size(file);
            FileKind kind = FileKind.of(file);
            if (kind.form() == FileKind.Form.SNAPSHOT && !kinds.isEmpty()) {
                throw new IOException(
                        "file " + file + " begins with a snapshot, and others go before it: only the first may");
            }
            kinds.add(kind);
        }
        this.totalBytes = bytes;
    }

    /** Commands that were run. */
    public long commands() {
        return commands;
    }

    /** Keys of the snapshot that had expired, and were left out. */
    public long expired() {
        return expired;
    }

    /** Commands that failed and were left out. */
    public long errors() {
        return errors;
    }

    // ---- the snapshot

    @Override
    public void into(EntrySink sink) throws IOException {
        if (kinds.get(0).form() == FileKind.Form.SNAPSHOT) {
            commandsFrom = snapshot(files.get(0), sink);
            commandsDb = -1;
        } else {
            newStrings(sink);
            bytesBefore = 0;
        }
        course.keysEnd(commandsFrom);
    }

    /**
     * Commands that only set strings that are not there yet are whole keys, too, and these are loaded much faster: so all are up to the first
     * that is anything else.
     */
    private void newStrings(EntrySink sink) throws IOException {
        long done = commandsFrom; // by an earlier try; these are read for their names
        DistinctKeys known = new DistinctKeys(Runtime.getRuntime().maxMemory() / KNOWN_SHARE);
        for (int i = 0; i < files.size(); i++) {
            long bytes = Files.size(files.get(i));
            try (CommandReader reader = kinds.get(i).open(files.get(i), 0)) {
                int db = 0;
                for (byte[][] args = reader.next(); args != null; args = reader.next()) {
                    boolean isNew = bytesBefore + reader.position() > done;
                    if (isWord(args, 2, "select")
                            && DATABASE.matcher(text(args[1])).matches()) {
                        db = Integer.parseInt(text(args[1]));
                    } else if (isWord(args, 2, "auth") || isWord(args, 1, "ping")) {
                        // nothing to load
                    } else if (!isWord(args, SET_WORDS, "set")
                            || db >= options.databases()
                            || !known.add(db, args[1])) {
                        return;
                    } else if (isNew) {
                        sink.string(db, args[1], -1, args[2]);
                    }
                    if (isNew) {
                        commands++;
                        commandsFrom = bytesBefore + reader.position();
                        commandsDb = db;
                        course.reached(commandsFrom, db);
                        report(files.get(i), reader.position(), bytes);
                    }
                }
            } catch (ProtocolException e) {
                return; // running the commands meets it again, and knows what to say
            }
            bytesBefore += bytes;
        }
    }

    private static boolean isWord(byte[][] args, int count, String name) {
        return args.length == count
                && args[0].length == name.length()
                && text(args[0]).equalsIgnoreCase(name);
    }

    private static String text(byte[] word) {
        return new String(word, StandardCharsets.ISO_8859_1);
    }

    /** Returns the position from which commands follow. */
    private long snapshot(Path file, EntrySink sink) throws IOException {
        UnexpiredKeys keys = new UnexpiredKeys(sink, course.begunMillis());
        boolean[] isFollowed = {files.size() > 1};
        if (isFollowed[0]) {
            keys.keepDue();
        }
        long bytes = Files.size(file);
        RdbEvents events = new RdbEvents() {
            @Override
            public void aux(String name, byte[] value) {
                if (FOLLOWED.contains(name) && value.length == 1 && value[0] == '1') {
                    isFollowed[0] = true;
                    keys.keepDue();
                }
            }

            @Override
            public void key(int db, long position) {
                course.reached(position, db);
                report(file, position, bytes);
            }
        };
        try {
            long end = RdbFile.load(file, keys, events, options, course.position(), course.db())
                    .bytes();
            expired = keys.leftOut();
            loading.expired(expired);
            if (isFollowed[0]) {
                return end;
            }
            if (bytes > end) { // as Redis does, a dump file is read to the end that it states
                LOG.warn(
                        "bytes behind the end of the dump file are not looked at file={} position={} bytes={}",
                        file,
                        end,
                        bytes - end);
            }
            return bytes;
        } catch (IOException e) {
            throw new IOException(
                    "file " + file + " cannot be loaded: " + e.getMessage() + "; put a good one in its place, or "
                            + rules.toGoWithout(),
                    e);
        }
    }

    // ---- commands

    @Override
    public void run(CommandBatch batch, Runnable collect) throws IOException {
        if (commandsFrom == totalBytes) {
            return;
        }
        try {
            batch.exclusively(
                    System.currentTimeMillis(),
                    () -> { // nobody else is there, and scripts may ask for it
                        try {
                            runAll(batch, collect);
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    });
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private void runAll(CommandBatch batch, Runnable collect) throws IOException {
        batch.commit(); // what applies a stream begins the batch itself
        rememberScripts(batch);
        for (int i = 0; i < files.size(); i++) {
            long bytes = Files.size(files.get(i));
            long from = Math.max(0, commandsFrom - bytesBefore);
            if (from < bytes) {
                try (CommandReader reader = kinds.get(i).open(files.get(i), from)) {
                    run(batch, collect, i, reader, from == 0 ? -1 : commandsDb);
                }
            }
            bytesBefore += bytes;
        }
    }

    /** Loads the scripts again that stand in commands that an earlier try has run: later ones may call them by their sums. */
    private void rememberScripts(CommandBatch batch) throws IOException {
        long before = 0;
        for (int i = 0; firstCommandsFrom >= 0 && before < commandsFrom; i++) {
            long bytes = Files.size(files.get(i));
            if (firstCommandsFrom < before + bytes) {
                try (CommandReader reader = kinds.get(i).open(files.get(i), Math.max(0, firstCommandsFrom - before))) {
                    while (before + reader.position() < commandsFrom) {
                        byte[][] args = reader.next();
                        if (args == null) {
                            break;
                        }
                        rememberScript(batch, args);
                    }
                }
            }
            before += bytes;
        }
    }

    private void rememberScript(CommandBatch batch, byte[][] args) {
        boolean isCall = args.length > 2 && isWord(args, args.length, "eval");
        if (isCall || isWord(args, 3, "script") && text(args[1]).equalsIgnoreCase("load")) {
            batch.begin(System.currentTimeMillis());
            executor.execute(batch, 0, new byte[][] {SCRIPT, LOAD, isCall ? args[1] : args[2]});
            batch.commit();
        }
    }

    private void run(CommandBatch batch, Runnable collect, int number, CommandReader reader, int db)
            throws IOException {
        Path file = files.get(number);
        boolean isLast = number == files.size() - 1;
        long bytes = Files.size(file);
        StreamApplier applier = applier(batch, reader, db);
        long whole = reader.position(); // behind the last command or transaction that is whole
        long begun = whole;
        try {
            for (byte[][] args = reader.next(); args != null; args = reader.next()) {
                if (applier.isWithinUnit() && isMulti(args)) {
                    throw new ProtocolException("MULTI within a transaction");
                }
                try {
                    applier.take(args, bytesBefore + reader.position(), System.currentTimeMillis());
                } catch (UnitFailedException e) {
                    failed(file, reader.place(e.position() - bytesBefore), e);
                    applier = applier(batch, reader, applier.db());
                }
                if (++commands % COLLECTED_EACH == 0) {
                    collect.run();
                }
                begun = reader.position();
                whole = applier.isWithinUnit() ? whole : begun;
                course.reached(bytesBefore + begun, -1);
                report(file, begun, bytes);
            }
            if (applier.isWithinUnit()) {
                leaveOut(file, whole, bytes, isLast);
            }
            applier.commit(System.currentTimeMillis());
        } catch (StreamCutException e) {
            if (TornEnd.isFollowed(file, begun)) {
                throw damaged(file, reader.place(begun), "it goes on behind a command that is not whole", e);
            }
            leaveOut(file, whole, bytes, isLast);
            applier.commit(System.currentTimeMillis());
        } catch (ProtocolException e) {
            throw damaged(file, reader.place(begun), String.valueOf(e.getMessage()), e);
        } finally {
            applier.abandon();
        }
    }

    private StreamApplier applier(CommandBatch batch, CommandReader reader, int db) {
        return new StreamApplier(batch, executor, (offset, isSynced) -> {}, bytesBefore + reader.position(), db);
    }

    /** Notes a command that failed, or refuses the file. */
    private void failed(Path file, String place, UnitFailedException e) throws IOException {
        String what = "file " + file + ", " + place + ": command " + e.command() + " cannot be run: " + e.getMessage();
        if (!rules.passesOverErrors()) {
            throw new IOException(what + "; " + rules.toMendErrors(), e);
        }
        if (++errors <= ERRORS_TOLD) {
            LOG.warn(what);
        }
    }

    private static boolean isMulti(byte[][] args) {
        return isWord(args, 1, "multi");
    }

    private static IOException damaged(Path file, String place, String reason, ProtocolException cause) {
        return new IOException(
                "file " + file + " is damaged at " + place + ": " + reason
                        + "; put a good one in its place, or cut it off there to load what precedes",
                cause);
    }

    private void leaveOut(Path file, long whole, long bytes, boolean isLast) throws IOException {
        String what = "file " + file + " ends within a command or a transaction that begins at position " + whole;
        if (!isLast) {
            throw new IOException(what + ", and others follow it: put a good one in its place");
        }
        if (!rules.takesTorn()) {
            throw new IOException(what + ": " + rules.toTakeTorn() + ", or cut the file off there");
        }
        LOG.warn("{}: it is loaded up to there, and stays as it is bytes_left_out={}", what, bytes - whole);
    }

    private void report(Path file, long position, long bytes) {
        if (++steps % PROGRESS_EACH != 0) {
            return;
        }
        loading.reached(bytesBefore + position, totalBytes);
        if (System.nanoTime() - reportedNanos > PROGRESS_NANOS) {
            reportedNanos = System.nanoTime();
            LOG.info("loading file={} position={} of={} percent={}", file, position, bytes, 100 * position / bytes);
        }
    }
}
