package io.cairn.server.changes.tool;

import io.cairn.platform.files.StateFile;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.tool.KeyOptions;
import io.cairn.server.changes.Change;
import io.cairn.server.changes.ChangeBatch;
import io.cairn.server.changes.ChangeFilter;
import io.cairn.server.changes.ChangeReader;
import io.cairn.server.changes.FilterBoundary;
import io.cairn.server.changes.Position;
import io.cairn.server.command.CommandException;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.KeyPattern;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ServerSession;
import io.cairn.snapshot.digest.KeyText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code cairn changes}. A position is recorded only after everything before it has been written, and never
 * within a transaction or a snapshot.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "changes",
        description = {
            "Prints the committed transactions of a server as JSON Lines, and waits for new ones.",
            "It reconnects after a failure, in a standalone group also to the other members. A key or an argument that is"
                    + " not UTF-8 is printed as {\"base64\":\"...\"}. The user needs read access to all keys, CHANGES READ,"
                    + " in a group GROUP NODES, and for --snapshot PSYNC and REPLCONF."
        },
        footer = {
            "",
            "The position is recorded after the lines before it have been written. After a kill, the lines that were not"
                    + " recorded are repeated, and the last one before them may be cut off. A pipe does not confirm that its"
                    + " reader has stored them, so such a reader should keep the position itself and pass it as --from.",
            "",
            "An encrypted archive needs --archive-key-file. An archive has no WAL from before the start of a new history,"
                    + " as after a rollback or a full resync of the node that writes it.",
            "",
            "",
            "For --snapshot, the server reads all keys, whatever the filter selects. With --db, it also prints a new"
                    + " snapshot after SWAPDB has replaced that database."
        },
        exitCodeList = "3:The feed cannot continue, because the position was discarded or is not retained, or because a"
                + " change depends on keys that the filter excludes")
@Examples({
    "cairn changes --match 'order:*'",
    "# Print all keys and then their changes, and resume after a restart",
    "cairn changes --snapshot --position-file /var/lib/export/position --archive /mnt/backups/cairn"
})
public final class ChangesCommand implements Callable<Integer> {
    private static final String BLOCK_MILLIS = "1000";
    private static final int MAX_NAMED_KEYS = 5;

    /** The heartbeats of a group advance the position, by default every 10 seconds. A member that misses them is cut off. */
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** A change depends on a key that the filter excludes. */
    private static final class ExcludedKeyException extends IOException {
        private static final long serialVersionUID = 1;

        ExcludedKeyException(Change change) {
            super(KeyText.of(change.args().getFirst()) + " of the keys "
                    + change.keys().stream()
                            .limit(MAX_NAMED_KEYS)
                            .map(KeyText::of)
                            .toList() + " in database "
                    + change.db() + " depends on a key that the filter excludes");
        }
    }

    private final Console console;
    private final ChangePrinter printer;

    @Option(
            names = "--from",
            paramLabel = "POSITION",
            description =
                    "Start after this position; '-' is the oldest one that the server retains. Default: the present")
    private @Nullable String from;

    @Option(
            names = "--snapshot",
            description = "First print the selected keys as of one position, and continue there. Functions and search"
                    + " indexes are not included")
    private boolean startsWithSnapshot;

    @Option(
            names = "--position-file",
            paramLabel = "FILE",
            description =
                    "Record the position in this file. If it exists, resume there instead of at --from or a snapshot")
    private @Nullable Path positionFile;

    @Option(
            names = "--archive",
            paramLabel = "ARCHIVE",
            description =
                    "Read what the server no longer retains from its WAL archive: a directory, s3://BUCKET/PREFIX or"
                            + " https://HOST/BUCKET/PREFIX")
    private @Nullable String archive;

    @Option(
            names = "--match",
            paramLabel = "PATTERN",
            converter = KeyPattern.Converter.class,
            description = "Only commands with a key that matches this glob pattern, and those that remove or swap"
                    + " databases. \\xNN stands for a byte. It can be repeated")
    private List<KeyPattern> patterns = new ArrayList<>();

    @Option(names = "--db", paramLabel = "N", description = "Only commands with a key in this database, likewise")
    private @Nullable Integer db;

    @Option(
            names = "--partial",
            description = "Also print the commands that cannot be repeated on the selected keys alone, such as a RENAME"
                    + " or MOVE from an excluded key. Use it if the reader keeps no copy, or reads the keys again")
    private boolean isPartial;

    @Option(names = "--no-follow", description = "Exit at the end of the feed")
    private boolean exitsAtEnd;

    @Mixin
    private KeyOptions keys = new KeyOptions();

    @Mixin
    private ServerAddress server = new ServerAddress();

    private ChangeFilter filter = ChangeFilter.of(List.of(), ChangeFilter.ANY_DB);
    private @Nullable Archive gaps;
    private @Nullable Position recorded;
    private @Nullable Position printed; // the last position that the reader knows
    private boolean isInTransaction; // whether the next transaction that is printed continues an earlier part

    public ChangesCommand(Console console) {
        this.console = console;
        this.printer = new ChangePrinter(console.out());
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        String usage = usageError();
        if (usage != null) {
            console.say(usage + "; see cairn changes --help");
            return ExitStatus.USAGE;
        }
        filter = ChangeFilter.of(
                patterns.stream().map(KeyPattern::bytes).toList(), db == null ? ChangeFilter.ANY_DB : db);
        gaps = archive == null ? null : keys.open(archive);
        recorded = positionFile == null ? null : PositionText.read(positionFile);
        String restart =
                "start again with --snapshot" + (positionFile == null ? "" : ", after deleting " + positionFile);
        try (FeedNodes nodes = new FeedNodes(server, console)) {
            follow(nodes, start(nodes));
            return ExitStatus.SUCCESS;
        } catch (RefusedException e) {
            if (!e.error().startsWith("DIVERGED ") && !isNotRetained(e) && !isSwapped(e)) {
                throw e;
            }
            console.say("the feed cannot continue: " + e.error() + "; " + restart);
        } catch (ExcludedKeyException e) {
            console.say("the feed cannot continue: " + e.getMessage() + "; widen the filter and " + restart
                    + ", or add --partial if the reader does not repeat the commands");
        }
        return ExitStatus.PROBLEM_FOUND;
    }

    private @Nullable String usageError() {
        if (from != null && startsWithSnapshot) {
            return "a snapshot determines its own position, so omit --from";
        }
        if (from != null && !from.equals("-") && !from.equals("$") && PositionText.parse(from) == null) {
            return "--from is not a position: " + PositionText.problem(from);
        }
        if (patterns.stream().anyMatch(pattern -> pattern.text().isEmpty())) {
            return "--match is empty"; // the likely result of an unset shell variable
        }
        return db != null && db < 0 ? "--db is negative" : null;
    }

    /** Returns the first position, which is recorded before any transaction is printed. */
    private Position start(FeedNodes nodes) throws IOException, InterruptedException {
        Position given = recorded != null || from == null ? recorded : PositionText.parse(from);
        if (given == null && startsWithSnapshot) {
            return snapshot(nodes);
        }
        printed = given;
        ChangeBatch first = given != null
                ? new ChangeBatch(given, List.of())
                : nodes.call(session -> FeedReply.read(session, from == null ? "$" : from, options(false)))
                        .batch();
        print(first);
        return first.next();
    }

    private Position snapshot(FeedNodes nodes) throws IOException, InterruptedException {
        Position position = nodes.call(session -> {
            // A node that has no feed refuses this. Its snapshot could contain uncommitted writes.
            FeedReply.read(session, "$", List.of("DB", String.valueOf(db == null ? 0 : db)));
            return FeedSnapshot.print(session, filter, printer);
        });
        nodes.close();
        printed = position;
        print(new ChangeBatch(position, List.of()));
        return position;
    }

    private void follow(FeedNodes nodes, Position start) throws IOException, InterruptedException {
        for (Position position = start; ; position = snapshot(nodes)) {
            try {
                followTransactions(nodes, position);
                return;
            } catch (RefusedException e) {
                if (!startsWithSnapshot || !isSwapped(e)) {
                    throw e;
                }
                console.say("printing a new snapshot, because SWAPDB has replaced database " + db);
            }
        }
    }

    private void followTransactions(FeedNodes nodes, Position start) throws IOException, InterruptedException {
        Position position = start;
        long advancedNanos = Stopwatch.nanos();
        for (boolean blocks = false; ; blocks = true) {
            FeedReply reply = read(nodes, position, blocks);
            print(reply.batch());
            if (exitsAtEnd && reply.lagBytes() == 0) {
                print(new ChangeBatch(reply.batch().next(), List.of()));
                return;
            }
            if (reply.batch().next().offset() > position.offset()) {
                advancedNanos = Stopwatch.nanos();
            } else if (Stopwatch.nanos() - advancedNanos > STALL_NANOS) {
                nodes.moveOn();
                advancedNanos = Stopwatch.nanos();
            }
            position = reply.batch().next();
        }
    }

    /** Reads from the current node. What that does not retain may be on another member, or else in the archive. */
    private FeedReply read(FeedNodes nodes, Position position, boolean blocks)
            throws IOException, InterruptedException {
        try {
            return nodes.call(session -> FeedReply.read(session, position.toString(), options(blocks)));
        } catch (RefusedException e) {
            if (!isNotRetained(e)) {
                throw e;
            }
            FeedReply other = nodes.askOthers(
                    session -> FeedReply.read(session, position.toString(), options(false)),
                    reply -> reply.batch().next().offset() > position.offset());
            if (other != null) {
                return other;
            }
            if (archive == null) {
                throw e;
            }
            Position oldest = nodes.call(session -> oldest(session, position));
            if (!oldest.equals(position) && !fill(archive, position, oldest)) {
                throw e;
            }
            return new FeedReply(new ChangeBatch(oldest, List.of()), Long.MAX_VALUE);
        }
    }

    /** Returns the node's oldest position once that is committed, or the given one if the node has it after all. */
    private Position oldest(ServerSession session, Position position) throws IOException {
        try {
            FeedReply.read(session, position.toString(), options(false));
            return position;
        } catch (RefusedException e) {
            Position oldest = isNotRetained(e) ? Position.parse(e.error().split(" ", -1)[1]) : null;
            if (oldest == null) {
                throw e;
            }
            FeedReply.read(session, "-", List.of("COUNT", "1")); // refused until then
            return oldest;
        }
    }

    private boolean fill(String location, Position position, Position oldest) throws IOException {
        if (keys.canReread()) { // The key may have been rotated since the start.
            gaps = keys.open(location);
        }
        ArchivedChanges changes = ArchivedChanges.between(Objects.requireNonNull(gaps), position, oldest);
        if (changes == null) {
            console.say("the archive has no WAL that leads from offset " + position.offset() + " of this history to the"
                    + " server's offset " + oldest.offset());
            return false;
        }
        console.say("reading offsets " + position.offset() + " to " + oldest.offset() + " from the archive");
        try {
            changes.read(position, filter, this::print);
        } catch (CommandException e) {
            throw new RefusedException(e.reply()); // as the server would have replied
        }
        return true;
    }

    private static boolean isNotRetained(RefusedException e) {
        return e.error().startsWith("NOTRETAINED ");
    }

    private static boolean isSwapped(RefusedException e) {
        return e.error().startsWith(ChangeReader.SWAPPED);
    }

    /** Each character of the result stands for one byte. */
    private List<String> options(boolean blocks) {
        List<String> options = new ArrayList<>(blocks ? List.of("BLOCK", BLOCK_MILLIS) : List.of());
        options.addAll(List.of("COUNT", "10000")); // because each batch costs a sync of the position file
        patterns.forEach(pattern -> options.addAll(List.of("MATCH", pattern.text())));
        if (db != null) {
            options.addAll(List.of("DB", db.toString()));
        }
        return options;
    }

    /** Prints a batch, or its position if it is empty, so that the reader of a quiet filter does not fall behind. */
    private void print(ChangeBatch batch) throws IOException {
        for (ChangeBatch.Transaction transaction : batch.transactions()) {
            requireRepeatable(transaction);
            printer.transaction(transaction, !isInTransaction);
            isInTransaction = !transaction.isLast();
            printed = transaction.position();
        }
        Position next = batch.next();
        isInTransaction = next.isInTransaction();
        if (batch.transactions().isEmpty()
                && !isInTransaction
                && (printed == null || next.offset() > printed.offset())) {
            printer.position(next);
            printed = next;
        }
        record(next);
    }

    private void requireRepeatable(ChangeBatch.Transaction transaction) throws IOException {
        for (Change change : transaction.commands()) {
            boolean isSwap = FilterBoundary.isSwapAcross(change, filter); // A server of release 2.0 delivers it.
            if (isSwap || (!isPartial && FilterBoundary.dependsOnExcludedKey(change, filter))) {
                if (printed != null && (recorded == null || printed.offset() > recorded.offset())) {
                    record(printed);
                }
                throw isSwap
                        ? new RefusedException(ChangeReader.SWAPPED + transaction.position() + " follows a SWAPDB")
                        : new ExcludedKeyException(change);
            }
        }
    }

    private void record(Position position) throws IOException {
        printer.flush();
        if (positionFile != null && !position.isInTransaction() && !position.equals(recorded)) {
            new StateFile(positionFile.toAbsolutePath()).write(position + "\n");
            recorded = position;
        }
    }
}
