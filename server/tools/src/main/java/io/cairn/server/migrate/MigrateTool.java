package io.cairn.server.migrate;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.Interruption;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.ProgressLine;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/**
 * {@code cairn migrate}.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "migrate",
        description = {
            "Moves a running Redis or Valkey to a Cairn node or group, or one Cairn node back.",
            "It checks the servers, copies the data by replication, and asks before it cuts over. The source then becomes"
                    + " a replica of the first target, and no acknowledged write is lost."
        },
        footer = {
            "",
            "The servers must reach each other at the given addresses. An address with a login of its own has the form"
                    + " redis://[[USER:]PASSWORD@]HOST:PORT, or rediss://... for TLS. The nodes of a group share one login.",
            "",
            "The new roles are saved with CONFIG REWRITE, which changes the configuration files. SAVEROLE is"
                    + " used instead for a Cairn target during the copy, and for a Cairn source without a writable"
                    + " configuration file. The command warns if a server cannot save its role, because that server"
                    + " would restart as a second primary.",
            "",
            "The check compares logins, users, modules, renamed commands, the commands in INFO commandstats,"
                    + " and the settings for durability, eviction, events, client limits and access. A target that"
                    + " needs no password where the source does is a problem. The check ends with commands that copy"
                    + " settings and missing users. It tries the logins from this machine, so a firewall or an"
                    + " untrusted certificate between the servers shows only when they connect.",
            "",
            "It is safe to repeat: the command completes an interrupted run. Always repeat it with the same"
                    + " addresses, because a demoted source records only the host of its successor.",
            "",
            "The login needs the administrative commands. A migration has these steps:",
            "1. Check. An error or a kill changes nothing.",
            "2. Copy. The first target replicates from the source, and the other targets from the first."
                    + " The command waits until they have caught up and built their search indexes, and until a Redis"
                    + " target has saved the data. After an error or a kill, replication continues, also across a"
                    + " restart of a target.",
            "3. Pause. The source pauses its writes. They resume if the target does not have them all within"
                    + " --max-pause, and the command tries three times. After a kill, they resume at the latest two"
                    + " seconds after --max-pause.",
            "4. Demote. The source becomes a replica of port 0, so that neither clients nor a full resync"
                    + " can change its data. An error restores the source. After a kill, both servers are read-only"
                    + " until you repeat the command.",
            "5. Promote. The first target becomes the primary, and the source its replica. With several"
                    + " targets, the command creates the group, which --max-pause does not limit. It prints the length"
                    + " of the pause. From this step on, a repeated command only goes forward.",
            "",
            "See docs/start/migration.md."
        },
        exitCodeList = "3:A check found a problem")
@Examples({
    "cairn migrate --check 127.0.0.1:6379 127.0.0.1:7000",
    "cairn migrate 127.0.0.1:6379 127.0.0.1:7000",
    "cairn migrate --cut-over 127.0.0.1:6379 127.0.0.1:7000 127.0.0.1:7001 127.0.0.1:7002"
})
public final class MigrateTool implements Callable<Integer> {
    private static final int ATTEMPTS = 3;

    private final Console console;
    private final Participant.Observer observer;
    private final @Nullable InputStream terminal;

    @Parameters(index = "0", paramLabel = "SOURCE", description = "The current primary, as HOST:PORT")
    private String source = "";

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "TARGET",
            description = "An empty server, or the nodes of a group that has yet to be created")
    private List<String> targets = List.of();

    @Option(
            names = "--check",
            description =
                    "Only check the servers, and change nothing. Without --no-scan, Redis or Valkey forks for a snapshot")
    private boolean onlyChecks;

    @Option(names = "--cut-over", description = "Cut over without asking, as soon as the targets have caught up")
    private boolean cutsOver;

    @Option(
            names = "--no-scan",
            description = "Do not check types and space, for which the source sends an extra snapshot")
    private boolean skipsScan;

    @Option(
            names = "--max-pause",
            paramLabel = "MILLISECONDS",
            description = "Resume the writes if the target has not caught up after this pause. Default: 1000")
    private int maxPauseMillis = 1000;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            description = "How long to wait for a reply or a replication link. Default: 60")
    private int timeoutSeconds = 60;

    @Mixin
    private LoginOptions login = new LoginOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    /** Creates the command. */
    public MigrateTool(Console console) {
        this(console, Participant.Observer.NONE, ProgressLine.isTerminal() ? System.in : null);
    }

    /** @param terminal where the confirmation is read, or null if nobody can be asked */
    MigrateTool(Console console, Participant.Observer observer, @Nullable InputStream terminal) {
        this.console = console;
        this.observer = observer;
        this.terminal = terminal;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (Move move = parse()) {
            CutOver cutOver = new CutOver(move, console);
            if (move.source().state().isFenced() || move.source().follows(move.successor())) {
                String state = move.source() + " is read-only, so a cut-over has begun or the addresses are swapped";
                if (onlyChecks || !isConfirmed(state + ". Complete the cut-over to " + move.successor() + "?")) {
                    console.line(
                            "problem: %s; to complete it, give the same addresses as before and --cut-over", state);
                    return ExitStatus.PROBLEM_FOUND;
                }
                if (uninterrupted(cutOver::resume)) {
                    return finish(move, cutOver);
                }
                console.say("the interrupted cut-over was abandoned, and " + move.source() + " is the primary again");
            }
            return migrate(move, cutOver);
        }
    }

    private int migrate(Move move, CutOver cutOver) throws IOException, InterruptedException {
        Checks checks = new Checks(move, console);
        // A Cairn replica reports by itself what it cannot load.
        boolean isAttached = move.successor().isCairn() && move.successor().follows(move.source());
        boolean hasPassed = checks.pass(!skipsScan && (onlyChecks || !isAttached));
        checks.printVerdict();
        if (!hasPassed) {
            return ExitStatus.PROBLEM_FOUND;
        }
        if (onlyChecks) {
            return ExitStatus.SUCCESS;
        }
        if (!checks.pass(false)) { // a target may have been written to during the scan
            return ExitStatus.PROBLEM_FOUND;
        }
        if (move.isToGroup()) {
            move.group(console).introduce();
        }
        Copy copy = new Copy(move, console);
        copy.run();
        console.line("%s has caught up", move.successor());
        move.close(); // idle connections could time out
        if (!isConfirmed("Cut over now? " + move.source() + " will refuse writes from then on.")) {
            console.line("%s is still the primary; to switch, repeat this command with --cut-over", move.source());
            return ExitStatus.SUCCESS;
        }
        String remedy = "";
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            if (!checks.pass(false)) { // hours may have passed
                return ExitStatus.PROBLEM_FOUND;
            }
            copy.run();
            CutOver.Outcome outcome = uninterrupted(cutOver::attempt);
            if (outcome == CutOver.Outcome.COMPLETE) {
                return finish(move, cutOver);
            }
            if (outcome == CutOver.Outcome.AOF_INCOMPLETE) {
                console.say(move.successor() + " has not finished rewriting its AOF, so the writes were resumed");
                remedy = "set auto-aof-rewrite-percentage 0 on " + move.successor() + " until the cut-over";
            } else {
                console.say(move.successor() + " did not catch up within " + maxPauseMillis
                        + " ms, so the writes were resumed");
                remedy = "slow down the writers, or raise --max-pause";
            }
        }
        throw new ToolException(move.source() + " is still the primary", remedy);
    }

    private int finish(Move move, CutOver cutOver) throws IOException, InterruptedException {
        console.line(
                move.isToGroup()
                        ? "the group has taken over; point the clients at the primary port of any node"
                        : move.successor() + " is the primary; point the clients at it");
        cutOver.finish();
        return ExitStatus.SUCCESS;
    }

    private Move parse() throws IOException {
        if (onlyChecks && cutsOver) {
            throw new ParameterException(spec.commandLine(), "give either --check or --cut-over");
        }
        if (maxPauseMillis < 1 || timeoutSeconds < 1) {
            throw new ParameterException(spec.commandLine(), "--max-pause and --timeout must be positive");
        }
        long timeoutMillis = TimeUnit.SECONDS.toMillis(timeoutSeconds);
        login.timeout(timeoutMillis);
        try {
            List<Participant> nodes = new ArrayList<>();
            for (String target : targets) {
                nodes.add(new Participant(ServerAddress.parse(target, login), observer));
            }
            return new Move(
                    new Participant(ServerAddress.parse(source, login), observer),
                    nodes,
                    maxPauseMillis,
                    timeoutMillis);
        } catch (TypeConversionException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
    }

    private boolean isConfirmed(String question) throws IOException {
        return cutsOver || (terminal != null && console.confirms(question, terminal));
    }

    private interface Steps<T> {
        T run() throws IOException, InterruptedException;
    }

    /** Delays the exit after Ctrl-C or SIGTERM, which could otherwise leave no primary. */
    private <T> T uninterrupted(Steps<T> steps) throws IOException, InterruptedException {
        Semaphore done = new Semaphore(0);
        Interruption interruption = Interruption.runs(() -> {
            console.say("interrupted; ending the pause first. Repeat this command to complete the migration");
            done.acquireUninterruptibly();
        });
        try {
            return steps.run();
        } finally {
            done.release();
            interruption.close();
        }
    }
}
