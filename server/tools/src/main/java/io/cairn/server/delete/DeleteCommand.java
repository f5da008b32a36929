package io.cairn.server.delete;

import io.cairn.engine.entry.ValueType;
import io.cairn.server.rdb.report.Names;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.Interruption;
import io.cairn.server.tool.KeyPattern;
import io.cairn.server.tool.Primaries;
import io.cairn.server.tool.Primary;
import io.cairn.server.tool.ProgressLine;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code cairn delete}. It keeps no state, so a repetition simply deletes the keys that are left.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "delete",
        description = {
            "Deletes the keys that match a pattern, on a running server, standalone group or cluster.",
            "It shows their number and a random sample, and asks for a confirmation. It reads only the keys that begin"
                    + " with the literal start of the pattern. It slows down for other clients, compaction and lagging"
                    + " replicas, and continues after a failover. After an interruption, repeat it."
        },
        footer = {
            "",
            "The deletion is not atomic, so stop the writers of these keys first. The user needs SCAN, RM, INFO, read and write access"
                    + " to the keys, SELECT for other databases, and in a cluster or a group CLUSTER NODES or GROUP NODES.",
            "",
            "While other clients are active, the command works for a quarter of the time. It nearly stops while"
                    + " a replica lags by two seconds or compaction throttles writers."
        },
        exitCodeList = {
            "1:Failure, or the deletion was not confirmed",
            "3:Matching keys remain, without --db in any database, or may remain because slots are migrating or the user may not read them"
        })
@Examples({"cairn delete --match 'tenant:17:*' --yes", "cairn delete --match 'session:*' --type hash --db 2 --yes"})
public final class DeleteCommand implements Callable<Integer> {
    /** A failover or a migration needs one more pass, but the tool cannot outlast a writer. */
    private static final int MAX_PASSES = 4;

    /** With --yes, nobody decides by the count and the sample, so they do not justify reading a large range twice. */
    private static final long UNATTENDED_COUNT = 10_000;

    private static final List<String> TYPES =
            ValueType.ofKeys().stream().map(ValueType::typeName).toList();

    private final Console console;

    @Option(
            names = "--match",
            paramLabel = "PATTERN",
            required = true,
            converter = KeyPattern.Converter.class,
            description = "A glob pattern, as for SCAN. \\xNN stands for a byte")
    private KeyPattern pattern = new KeyPattern("");

    @Option(names = "--type", paramLabel = "TYPE", description = "Only keys of this type, as TYPE names it")
    private @Nullable String type;

    @Option(
            names = {"-n", "--db"},
            paramLabel = "N",
            description =
                    "The database. Default: that of the URI, or else 0, in which case the other databases are checked for matching keys")
    private @Nullable Integer db;

    @Option(names = "--yes", description = "Delete without a confirmation, and stop the count at 10,000 keys")
    private boolean isConfirmed;

    @Option(names = "--no-pacing", description = "Do not slow down for clients, compaction or replicas")
    private boolean isUnpaced;

    @Mixin
    private ServerAddress server = ServerAddress.withDatabase();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    /** Creates the command. */
    public DeleteCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        int database = db == null ? server.database().orElse(0) : db;
        require(database >= 0, "--db is negative");
        require(server.database().orElse(database) == database, "--db and the URI name different databases");
        // Both are the likely results of an unset shell variable.
        require(!pattern.text().isEmpty(), "--match is empty");
        require(type != null || !pattern.text().matches("\\*+"), "--match selects all keys; use FLUSHDB for that");
        // The server finds no key of an unknown type, which would look like a success.
        require(
                type == null || TYPES.stream().anyMatch(type::equalsIgnoreCase),
                "--type is not one of " + String.join(", ", TYPES));
        Selection selection = new Selection(pattern, type);
        try (Primaries primaries = Primaries.discover(server, database, !isUnpaced, console)) {
            int status = countAndDelete(primaries, selection, database);
            if (!isReadable(primaries, selection)) {
                console.line("problem: the user may not read all keys that the pattern can match, so some may remain");
                console.say("narrow the pattern, or choose a --user who may read and write all its keys");
                status = ExitStatus.PROBLEM_FOUND;
            }
            boolean isChosen = db != null || server.database().isPresent();
            return isChosen || isAbsentElsewhere(primaries, selection) ? status : ExitStatus.PROBLEM_FOUND;
        }
    }

    private int countAndDelete(Primaries primaries, Selection selection, int database)
            throws IOException, InterruptedException {
        String place = (primaries.isCluster() ? "on " : "in database " + database + " of ")
                + primaries.all().stream().map(Primary::name).collect(Collectors.joining(", "));
        if (!selection.hasPrefix()) {
            console.say("the pattern has no literal prefix, so the names of all keys are read");
        }
        Pass found = count(primaries, selection);
        console.line("found %s %s", keys(found), place);
        printSample(found);
        if (found.keys() == 0 && found.isExact()) {
            return ExitStatus.SUCCESS;
        }
        confirm(found.keys());
        return delete(primaries, selection, found);
    }

    private static boolean isReadable(Primaries primaries, Selection selection)
            throws IOException, InterruptedException {
        return primaries.retrying(() -> {
            for (Primary primary : primaries.all()) {
                if (!selection.isReadable(primary.session())) {
                    return false;
                }
            }
            return true;
        });
    }

    /** Reports the matching keys of the databases other than 0, and returns whether there are certainly none. */
    private boolean isAbsentElsewhere(Primaries primaries, Selection selection)
            throws IOException, InterruptedException {
        List<Integer> databases = primaries.retrying(
                () -> InfoFields.parse(primaries.all().getFirst().session().call("INFO", "keyspace"))
                        .databaseNumbers());
        boolean isAbsent = true;
        for (int other : databases.stream().filter(each -> each != 0).toList()) {
            try {
                primaries.select(other);
                Pass found = count(primaries, selection);
                if (found.keys() > 0) {
                    console.line("problem: found %s in database %d", keys(found), other);
                    printSample(found);
                    isAbsent = false;
                }
            } catch (RefusedException e) {
                console.line("problem: database %d has keys, but cannot be checked: %s", other, e.error());
                isAbsent = false;
            }
        }
        if (!isAbsent) {
            console.say(
                    "only database 0 was covered; repeat the command with --db for each other one, or give --db 0 to leave them");
        }
        return isAbsent;
    }

    private void require(boolean condition, String message) {
        if (!condition) {
            throw new ParameterException(spec.commandLine(), message);
        }
    }

    private void printSample(Pass found) {
        found.sample().stream().sorted(Arrays::compareUnsigned).forEach(key -> console.line("  %s", Names.text(key)));
        if (found.keys() > found.sample().size()) {
            console.line("  ...");
        }
    }

    private void confirm(long count) throws IOException {
        if (!isConfirmed
                && !(ProgressLine.isTerminal() && console.confirms("Delete " + keys(count) + "?", System.in))) {
            throw new ToolException("nothing was deleted", "confirm the deletion on a terminal, or add --yes");
        }
    }

    /** The keys are counted again unless the pass has deleted exactly those that were counted before. */
    private int delete(Primaries primaries, Selection selection, Pass found) throws IOException, InterruptedException {
        long deleted = 0;
        Pass left = found;
        for (int passes = 1; ; passes++) {
            Pass pass = deleteAll(primaries, selection, left);
            deleted += pass.keys();
            boolean isComplete = left.isExact() && pass.isExact() && pass.keys() == left.keys();
            if (!isComplete) {
                left = count(primaries, selection);
                isComplete = left.keys() == 0 && left.isExact();
            }
            boolean isStuck =
                    pass.keys() == 0 && pass.isExact() && left.isUndisturbed(); // another pass would delete nothing
            if (isComplete || isStuck || passes == MAX_PASSES) {
                console.line("deleted %s", keys(deleted));
                return isComplete ? ExitStatus.SUCCESS : reportRest(left);
            }
        }
    }

    private int reportRest(Pass left) {
        if (left.keys() > 0) {
            console.line("problem: found %s afterwards", keys(left));
            printSample(left);
        }
        console.say(
                left.isUndisturbed()
                        ? "keys remain; stop the clients that create them, or choose a --user who may write them"
                        : "keys may remain, because slots or roles are changing; repeat the command when that has ended");
        return ExitStatus.PROBLEM_FOUND;
    }

    private Pass count(Primaries primaries, Selection selection) throws IOException, InterruptedException {
        Pass pass = Pass.counting(primaries, selection, isConfirmed ? UNATTENDED_COUNT : Long.MAX_VALUE);
        run(pass, primaries, () -> "counting: " + keys(pass.keys()));
        return pass;
    }

    private Pass deleteAll(Primaries primaries, Selection selection, Pass counted)
            throws IOException, InterruptedException {
        Pass pass = Pass.deleting(primaries, selection);
        Interruption interruption =
                Interruption.runs(() -> console.say("interrupted; repeat the command to delete the remaining keys"));
        try {
            run(pass, primaries, () -> {
                double done = Math.min(1, pass.keys() / (double) Math.max(1, counted.keys()));
                return "deleting: " + (counted.isPartial() ? "" : ProgressLine.share(done) + ", ") + keys(pass.keys());
            });
        } catch (IOException e) {
            throw new ToolException(
                    String.valueOf(e.getMessage()), "the deletion is incomplete, so repeat the command", e);
        } finally {
            interruption.close();
        }
        return pass;
    }

    private void run(Pass pass, Primaries primaries, Supplier<String> progress)
            throws IOException, InterruptedException {
        ProgressLine line = new ProgressLine(console.messages(), () -> {
            String status = primaries.status();
            return progress.get() + (status.isEmpty() ? "" : ", " + status);
        });
        try (line) {
            pass.run();
        }
    }

    private static String keys(Pass counted) {
        return (counted.isPartial() ? "at least " : "") + keys(counted.keys());
    }

    private static String keys(long count) {
        return String.format(Locale.ROOT, count == 1 ? "%,d key" : "%,d keys", count);
    }
}
