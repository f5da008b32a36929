package io.cairn.server.persistence;

import io.cairn.engine.directory.InitialData;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.JsonDialect;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.offline.LoadSteps;
import io.cairn.engine.replay.CommandApplier;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.TruncatedInputException;
import io.cairn.engine.replay.UnitFailedException;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.platform.time.Stopwatch;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbFields;
import io.cairn.snapshot.rdb.RdbOrigin;
import io.cairn.snapshot.rdb.RdbReadOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads a sequence of files: the snapshot at the start of the first, if any, and then the commands of all.
 *
 * <p>The data is either loaded completely or rejected with the file and position of the error. Only the last file may
 * end inside a command or transaction, which is then skipped, as in Redis. The files are not modified.
 *
 * <p>Positions refer to the concatenation of all files.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public final class FileLoad implements InitialData {
    private static final Logger LOG = LoggerFactory.getLogger(FileLoad.class);
    private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final int PROGRESS_EACH = 1024;
    private static final int COLLECTED_EACH = 1 << 16;

    private static final int MAX_REPORTED_ERRORS = 10;
    private static final int SET_ARGUMENTS = 3;
    private static final byte[] SCRIPT = "SCRIPT".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] LOAD = "LOAD".getBytes(StandardCharsets.US_ASCII);

    private static final Pattern DATABASE = Pattern.compile("[0-9]{1,4}");

    /**
     * How to handle faulty files.
     *
     * <p><i>Immutable.</i>
     *
     * @param acceptsTruncated whether the last file may end inside a command
     * @param skipsErrors whether failing commands are reported and skipped
     * @param adviceToSkipFile the advice that ends the error message for a file that cannot be loaded
     * @param adviceForTruncation the advice for a truncated file
     * @param adviceForErrors the advice for a failing command
     */
    public record Rules(
            boolean acceptsTruncated,
            boolean skipsErrors,
            String adviceToSkipFile,
            String adviceForTruncation,
            String adviceForErrors) {}

    private final RdbFields fields = new RdbFields();
    private final List<Path> files;
    private final List<FileKind> kinds = new ArrayList<>();
    private final CommandExecutor executor;
    private final RdbReadOptions options;
    private final Rules rules;
    private final Loading loading;
    private final LoadSteps course;
    private final long totalBytes;
    private long bytesBefore; // The total size of the completed files.
    private final long firstCommandsFrom; // -1 unless an earlier attempt reached the commands.
    private long commandsFrom;
    private int commandsDb;
    private long commands;
    private long errors;
    private long expired;
    private long steps;
    private long reportedNanos = Stopwatch.nanos();

    /**
     * @param course tracks progress and supplies the position at which to resume
     * @throws IOException if a file has an unknown format, or the files cannot be loaded in this order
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
                throw new IOException("file " + file
                        + " begins with a snapshot, which only the first file may, unless all are dump files");
            }
            kinds.add(kind);
        }
        this.totalBytes = bytes;
    }

    /** Returns the number of commands executed. */
    public long commands() {
        return commands;
    }

    /** Returns the number of snapshot keys that were skipped because they had expired. */
    public long expired() {
        return expired;
    }

    /** Returns the number of commands that failed and were skipped. */
    public long errors() {
        return errors;
    }

    // ---- the snapshot

    @Override
    public @Nullable String dataSet() {
        return fields.origin().map(RdbOrigin::dataSet).orElse(null);
    }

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
     * Bulk-loads the leading commands that only SET new keys, which is much faster than executing them. Stops at the
     * first other command.
     */
    private void newStrings(EntrySink sink) throws IOException {
        long done = commandsFrom; // Loaded by an earlier attempt; those commands are read only for their key names.
        DistinctKeys known = new DistinctKeys(HeapLimit.IMPORTED_KEYS.bytes());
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
                    } else if (!isWord(args, SET_ARGUMENTS, "set")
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
                return; // Executing the commands hits the same error and reports it.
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

    /** Loads the snapshot and returns the position at which commands start. */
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
                fields.aux(name, value);
                if (RdbEvents.announcesCommands(name, value)) {
                    isFollowed[0] = true;
                    keys.keepDue();
                }
            }

            @Override
            public void key(int db, long position) {
                course.reached(position, db);
                report(file, Math.min(position, bytes), bytes); // positions in a compressed file exceed its size
            }
        };
        try {
            long end = RdbFile.load(file, keys, events, options, course.position(), course.db())
                    .bytes();
            expired = keys.leftOut();
            loading.expired(expired);
            if (FileKind.isSnapshotAt(file, end)) {
                throw new IOException(DumpReader.CONCATENATED);
            }
            if (isFollowed[0]) {
                return end;
            }
            if (bytes > end) { // As in Redis, a dump file is read only up to its EOF marker.
                LOG.warn(
                        "ignoring bytes after the end of the dump file file={} position={} bytes={}",
                        file,
                        end,
                        bytes - end);
            }
            return bytes;
        } catch (IOException e) {
            throw new IOException(
                    "file " + file + " cannot be loaded: " + e.getMessage() + "; replace it with a valid file, or "
                            + rules.adviceToSkipFile(),
                    e);
        }
    }

    // ---- commands

    @Override
    public void run(CommittableBatch batch, Runnable collect) throws IOException {
        if (commandsFrom == totalBytes) {
            return;
        }
        try {
            batch.exclusively(
                    () -> { // No other batch is running, and scripts may require exclusive access.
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

    private void runAll(CommittableBatch batch, Runnable collect) throws IOException {
        batch.commit(); // The stream applier begins its own batch.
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

    /**
     * Reloads the scripts from commands that an earlier attempt executed, because later commands may call them by SHA1.
     */
    private void rememberScripts(CommittableBatch batch) throws IOException {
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

    private void rememberScript(CommittableBatch batch, byte[][] args) {
        boolean isCall = args.length > 2 && isWord(args, args.length, "eval");
        if (isCall || (isWord(args, 3, "script") && text(args[1]).equalsIgnoreCase("load"))) {
            batch.begin();
            executor.execute(batch, 0, new byte[][] {SCRIPT, LOAD, isCall ? args[1] : args[2]});
            batch.commit();
        }
    }

    private void run(CommittableBatch batch, Runnable collect, int number, CommandReader reader, int db)
            throws IOException {
        Path file = files.get(number);
        boolean isLast = number == files.size() - 1;
        long bytes = Files.size(file);
        CommandApplier applier = applier(batch, reader, db);
        long whole = reader.position(); // The end of the last complete command or transaction.
        long begun = whole;
        try {
            for (byte[][] args = reader.next(); args != null; args = reader.next()) {
                if (applier.isWithinUnit() && isMulti(args)) {
                    throw new ProtocolException("MULTI within a transaction");
                }
                try {
                    applier.take(
                            args, bytesBefore + reader.position(), batch.clock().wallMillis());
                } catch (UnitFailedException e) {
                    if (e.isTooLarge()) {
                        throw e; // A valid command is never skipped.
                    }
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
            applier.commit(batch.clock().wallMillis());
        } catch (UnitFailedException e) {
            throw new IOException("file " + file + ", " + reader.place(whole) + ": " + e.getMessage(), e);
        } catch (TruncatedInputException e) {
            if (TornEnd.isFollowed(file, begun)) {
                throw corrupt(file, reader.place(begun), "an incomplete command is followed by other commands", e);
            }
            leaveOut(file, whole, bytes, isLast);
            applier.commit(batch.clock().wallMillis());
        } catch (ProtocolException e) {
            throw corrupt(file, reader.place(begun), String.valueOf(e.getMessage()), e);
        } finally {
            applier.abandon();
        }
    }

    private CommandApplier applier(CommittableBatch batch, CommandReader reader, int db) {
        return new CommandApplier(batch, executor, (offset, isSynced) -> {}, bytesBefore + reader.position(), db)
                .withDialects(position -> JsonDialect.CURRENT)
                .forFile();
    }

    /** Counts a failed command, or rejects the file. */
    private void failed(Path file, String place, UnitFailedException e) throws IOException {
        String what = "file " + file + ", " + place + ": command " + e.command() + " cannot be run: " + e.getMessage();
        if (!rules.skipsErrors()) {
            throw new IOException(what + "; " + rules.adviceForErrors(), e);
        }
        if (++errors <= MAX_REPORTED_ERRORS) {
            LOG.warn(what);
        }
    }

    private static boolean isMulti(byte[][] args) {
        return isWord(args, 1, "multi");
    }

    private static IOException corrupt(Path file, String place, String reason, ProtocolException cause) {
        return new IOException(
                "file " + file + " is corrupt at " + place + ": " + reason
                        + "; replace it with a valid file, or truncate it there to load what precedes",
                cause);
    }

    private void leaveOut(Path file, long whole, long bytes, boolean isLast) throws IOException {
        String what = "file " + file + " ends within a command or a transaction that begins at position " + whole;
        if (!isLast) {
            throw new IOException(what + ", and it is not the last file: replace it with a complete one");
        }
        if (!rules.acceptsTruncated()) {
            throw new IOException(what + ": " + rules.adviceForTruncation() + ", or truncate the file there");
        }
        LOG.warn(
                "{}: loading it up to that position and leaving the file unchanged bytes_skipped={}",
                what,
                bytes - whole);
    }

    private void report(Path file, long position, long bytes) {
        if (++steps % PROGRESS_EACH != 0) {
            return;
        }
        loading.reached(bytesBefore + position, totalBytes);
        if (Stopwatch.nanos() - reportedNanos > PROGRESS_NANOS) {
            reportedNanos = Stopwatch.nanos();
            LOG.info("loading file={} position={} of={} percent={}", file, position, bytes, 100 * position / bytes);
        }
    }
}
