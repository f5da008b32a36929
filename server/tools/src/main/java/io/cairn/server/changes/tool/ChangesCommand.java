package io.cairn.server.changes.tool;

import io.cairn.platform.files.StateFile;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.tool.KeyOptions;
import io.cairn.server.changes.ChangeBatch;
import io.cairn.server.changes.ChangeFilter;
import io.cairn.server.changes.Position;
import io.cairn.server.command.Glob;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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
            "Members of a group that run release 1.5 have no feed, and are skipped.",
            "",
            "For --snapshot, the server reads all keys, whatever the filter selects."
        },
        exitCodeList = "3:The feed cannot continue at the position, because that was discarded or is not retained")
@Examples({
    "cairn changes --match 'order:*'",
    "# Print all keys and then their changes, and resume after a restart",
    "cairn changes --snapshot --position-file /var/lib/export/position --archive /mnt/backups/cairn"
})
public final class ChangesCommand implements Callable<Integer> {
    private static final String BLOCK_MILLIS = "1000";

    /** The heartbeats of a group advance the position, by default every 10 seconds. A member that misses them is cut off. */
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(15);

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
                    "Record the position in this file. If it exists, resume there and ignore --from and --snapshot")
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
            description =
                    "Only commands with a key that matches this glob pattern, and those that remove or swap databases")
    private @Nullable String pattern;

    @Option(names = "--db", paramLabel = "N", description = "Only commands with a key in this database, likewise")
    private @Nullable Integer db;

    @Option(names = "--no-follow", description = "Exit at the end of the feed")
    private boolean exitsAtEnd;

    @Mixin
    private KeyOptions keys = new KeyOptions();

    @Mixin
    private ServerAddress server = new ServerAddress();

    private @Nullable Position recorded;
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
        Archive gaps = archive == null ? null : keys.open(archive);
        recorded = positionFile == null ? null : PositionText.read(positionFile);
        try (FeedNodes nodes = new FeedNodes(server, console)) {
            follow(nodes, start(nodes), gaps);
            return ExitStatus.SUCCESS;
        } catch (RefusedException e) {
            if (!e.error().startsWith("DIVERGED ") && !isNotRetained(e)) {
                throw e;
            }
            console.say("the feed cannot continue: " + e.error() + "; start again with --snapshot"
                    + (positionFile == null ? "" : ", after deleting " + positionFile));
            return ExitStatus.PROBLEM_FOUND;
        }
    }

    private @Nullable String usageError() {
        if (from != null && startsWithSnapshot) {
            return "a snapshot determines its own position, so omit --from";
        }
        if (from != null && !from.equals("-") && !from.equals("$") && PositionText.parse(from) == null) {
            return "--from is not a position: " + PositionText.problem(from);
        }
        return db != null && db < 0 ? "--db is negative" : null;
    }

    /** Returns the first position, which is recorded before any transaction is printed. */
    private Position start(FeedNodes nodes) throws IOException, InterruptedException {
        Position given = recorded != null || from == null ? recorded : PositionText.parse(from);
        ChangeBatch first;
        if (given != null) {
            first = new ChangeBatch(given, List.of());
        } else if (startsWithSnapshot) {
            first = new ChangeBatch(nodes.call(this::printSnapshot), List.of());
            nodes.close();
        } else {
            first = nodes.call(session -> FeedReply.read(session, from == null ? "$" : from, options(false)))
                    .batch();
        }
        print(first);
        return first.next();
    }

    /** A node that has no feed refuses the first request. Its snapshot could contain uncommitted writes. */
    private Position printSnapshot(ServerSession session) throws IOException {
        FeedReply.read(session, "$", options(false));
        return FeedSnapshot.print(session, filter(), printer);
    }

    private void follow(FeedNodes nodes, Position start, @Nullable Archive gaps)
            throws IOException, InterruptedException {
        Position position = start;
        long advancedNanos = Stopwatch.nanos();
        for (boolean blocks = false; ; blocks = true) {
            FeedReply reply = read(nodes, position, blocks, gaps);
            print(reply.batch());
            if (exitsAtEnd && reply.lagBytes() == 0) {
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
    private FeedReply read(FeedNodes nodes, Position position, boolean blocks, @Nullable Archive gaps)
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
            if (gaps == null) {
                throw e;
            }
            Position oldest = nodes.call(session -> oldest(session, position));
            if (!oldest.equals(position) && !fill(gaps, position, oldest)) {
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

    private boolean fill(Archive gaps, Position position, Position oldest) throws IOException {
        ArchivedChanges changes = ArchivedChanges.between(gaps, position, oldest);
        if (changes == null) {
            console.say("the archive has no WAL that leads from offset " + position.offset() + " of this history to the"
                    + " server's offset " + oldest.offset());
            return false;
        }
        console.say("reading offsets " + position.offset() + " to " + oldest.offset() + " from the archive");
        changes.read(position, filter(), this::print);
        return true;
    }

    private static boolean isNotRetained(RefusedException e) {
        return e.error().startsWith("NOTRETAINED ");
    }

    private List<String> options(boolean blocks) {
        List<String> options = new ArrayList<>(blocks ? List.of("BLOCK", BLOCK_MILLIS) : List.of());
        options.addAll(List.of("COUNT", "10000")); // because each batch costs a sync of the position file
        if (pattern != null) {
            options.addAll(List.of("MATCH", pattern));
        }
        if (db != null) {
            options.addAll(List.of("DB", db.toString()));
        }
        return options;
    }

    private ChangeFilter filter() {
        return new ChangeFilter(
                pattern == null ? null : new Glob(pattern.getBytes(StandardCharsets.UTF_8)),
                db == null ? ChangeFilter.ANY_DB : db);
    }

    private void print(ChangeBatch batch) throws IOException {
        for (ChangeBatch.Transaction transaction : batch.transactions()) {
            printer.transaction(transaction, !isInTransaction);
            isInTransaction = !transaction.isLast();
        }
        printer.flush();
        Position next = batch.next();
        isInTransaction = next.isInTransaction();
        if (positionFile != null && !next.isInTransaction() && !next.equals(recorded)) {
            new StateFile(positionFile.toAbsolutePath()).write(next + "\n");
            recorded = next;
        }
    }
}
