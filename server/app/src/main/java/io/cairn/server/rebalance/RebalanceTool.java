package io.cairn.server.rebalance;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.cairn.engine.entry.SlotRanges;
import io.cairn.server.Main;
import io.cairn.server.Version;
import io.cairn.server.rebalance.Plan.Move;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.ProgressLine;
import io.cairn.server.tool.ServerAddress;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code bin/cairn-rebalance}: balances the primaries of a cluster, or drains some of them.
 *
 * <p>The tool is stateless: each run inspects the cluster, computes a plan and tells the nodes to migrate slots.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "cairn-rebalance",
        versionProvider = RebalanceTool.OwnVersion.class,
        sortOptions = false,
        description = "Balances keys, bytes or slots across the primaries of a cluster, or drains some of them."
                + " Slots are migrated atomically while clients keep writing.",
        footer = {
            "",
            "It is safe to interrupt: the migration in progress completes on its own, and running the same command"
                    + " again resumes the work.",
            "",
            "All nodes must accept the same credentials and certificate as the first one, and need masterauth if the"
                    + " others require a password.",
            "",
            "Exit status: 0 success, 1 failure, 2 usage error. See docs/cluster.md."
        })
public final class RebalanceTool implements Callable<Integer> {
    /** Limits the work that is lost if a migration fails. */
    private static final int SLOTS_PER_MOVE = 1_000;

    private static final long KEYS_PER_MOVE = 1_000_000;

    private enum Load {
        KEYS,
        BYTES,
        SLOTS
    }

    @Mixin
    private ServerAddress server = new ServerAddress();

    @Option(
            names = "--by",
            paramLabel = "LOAD",
            defaultValue = "keys",
            description = "What to balance: keys, bytes or slots. Balancing bytes scans all keys first."
                    + " Default: ${DEFAULT-VALUE}")
    private Load load = Load.KEYS;

    @Option(
            names = "--drain",
            paramLabel = "NODE",
            description = "Move all slots off this primary, given as HOST:PORT or a node ID prefix; repeatable")
    private List<String> drained = List.of();

    @Option(
            names = "--threshold",
            paramLabel = "PERCENT",
            defaultValue = "2",
            description = "The allowed deviation of a node from the average. Default: ${DEFAULT-VALUE}")
    private double thresholdPercent;

    @Option(names = "--dry-run", description = "Print the plan without moving any slots")
    private boolean isDry;

    @Option(names = "--cancel", description = "Cancel the migrations in progress and exit")
    private boolean cancels;

    @SuppressWarnings("UnusedVariable") // picocli handles the option but needs a field.
    @Option(names = "--help", usageHelp = true, description = "Show this help")
    private boolean wantsHelp;

    @SuppressWarnings("UnusedVariable")
    @Option(names = "--version", versionHelp = true, description = "Show the version")
    private boolean wantsVersion;

    private final Console console;
    private volatile boolean isMoving;

    private RebalanceTool(Console console) {
        this.console = console;
    }

    /** Runs the tool and exits. */
    public static void main(String[] args) {
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            context.getLogger(Logger.ROOT_LOGGER_NAME)
                    .detachAndStopAllAppenders(); // These are the server's log appenders.
        }
        RebalanceTool tool = new RebalanceTool(Console.of("cairn-rebalance", System.out, System.err));
        Runtime.getRuntime().addShutdownHook(new Thread(tool::interrupted, "interrupted"));
        System.exit(tool.run(args));
    }

    /** Runs the tool and returns its exit status. */
    static int run(Console console, String... args) {
        return new RebalanceTool(console).run(args);
    }

    private int run(String... args) {
        CommandLine line = new CommandLine(this);
        line.setUsageHelpAutoWidth(true);
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.setExecutionExceptionHandler((e, command, parsed) -> {
            isMoving = false;
            console.say(Main.reason(e));
            return 1;
        });
        return line.execute(args);
    }

    private void interrupted() {
        if (isMoving) {
            console.say("interrupted; the migration in progress continues: cancel it with --cancel,"
                    + " or run the same command to resume");
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!(thresholdPercent >= 0 && thresholdPercent <= 100)) {
            throw new CommandLine.ParameterException(
                    new CommandLine(this), "--threshold is a percentage: 0 to 100, not " + thresholdPercent);
        }
        try (Cluster cluster = Cluster.of(server)) {
            Mover mover = new Mover(cluster, console);
            if (cancels) {
                int cancelled = mover.cancel();
                console.line(
                        cancelled == 0 ? "no migration is in progress" : "cancelled the migrations from %d nodes",
                        cancelled);
                return 0;
            }
            if (!isDry) {
                mover.awaitOthers();
            }
        }
        try (Cluster cluster = Cluster.of(server)) { // Reads the topology again after waiting.
            rebalance(cluster);
        }
        return 0;
    }

    private void rebalance(Cluster cluster) throws IOException, InterruptedException {
        Set<String> empty =
                drained.stream().map(name -> cluster.named(name).id()).collect(Collectors.toSet());
        if (empty.size() == cluster.primaries().size()) {
            throw new IllegalArgumentException("cannot drain all primaries: at least one must keep the slots");
        }
        long[] keys = SlotLoads.keys(cluster);
        long[] loads = switch (load) {
            case KEYS -> keys;
            case BYTES -> SlotLoads.bytes(cluster, keys);
            case SLOTS -> new long[SlotRanges.SLOTS];
        };
        List<Plan.Node> nodes = cluster.primaries().stream()
                .map(each -> new Plan.Node(each.id(), each.slots(), empty.contains(each.id())))
                .toList();
        List<Move> moves = Plan.of(nodes, loads, thresholdPercent / 100);
        show(cluster, moves, keys, loads);
        if (moves.isEmpty()) {
            console.line("nothing to move");
            return;
        }
        Mover mover = new Mover(cluster, console);
        mover.check(moves);
        if (!isDry) {
            move(mover, Plan.parts(moves, keys, KEYS_PER_MOVE, SLOTS_PER_MOVE), keys);
        }
    }

    /** Prints each node's current and planned load. */
    private void show(Cluster cluster, List<Move> moves, long[] keys, long[] loads) {
        Map<String, BitSet> after = new HashMap<>();
        cluster.primaries()
                .forEach(each -> after.put(each.id(), (BitSet) each.slots().clone()));
        for (Move move : moves) {
            after.getOrDefault(move.from(), new BitSet()).andNot(move.slots());
            after.getOrDefault(move.to(), new BitSet()).or(move.slots());
        }
        boolean hasBytes = load == Load.BYTES;
        console.line("%-21s %15s %27s%s", "primary", "slots", "keys", hasBytes ? "                        bytes" : "");
        for (Primary each : cluster.primaries()) {
            BitSet next = after.getOrDefault(each.id(), new BitSet());
            console.line(
                    "%-21s %6d -> %5d %,12d -> %,11d%s",
                    each.address(),
                    each.slots().cardinality(),
                    next.cardinality(),
                    sum(each.slots(), keys),
                    sum(next, keys),
                    hasBytes
                            ? String.format(
                                    Locale.ROOT,
                                    " %12s -> %12s",
                                    Console.size(sum(each.slots(), loads)),
                                    Console.size(sum(next, loads)))
                            : "");
        }
        for (Move move : moves) {
            console.line(
                    "%s slots %s from %s to %s",
                    isDry ? "would move" : "moves",
                    SlotRanges.text(move.slots()),
                    cluster.primary(move.from()).address(),
                    cluster.primary(move.to()).address());
        }
    }

    private static long sum(BitSet slots, long[] of) {
        return slots.stream().mapToLong(slot -> of[slot]).sum();
    }

    private void move(Mover mover, List<Move> parts, long[] keys) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        // Even an empty slot takes time.
        long[] works = Arrays.stream(keys).map(count -> count + 100).toArray();
        long all = parts.stream().mapToLong(part -> sum(part.slots(), works)).sum();
        AtomicLong done = new AtomicLong();
        isMoving = true;
        try (ProgressLine line =
                new ProgressLine(console.messages(), () -> text(done.get(), all, startNanos, mover.now()))) {
            for (Move part : parts) {
                mover.run(part, text -> line.line(console.tool() + ": " + text));
                done.addAndGet(sum(part.slots(), works));
            }
        }
        isMoving = false;
        console.line(
                "%,d slots with %,d keys have moved, in %.1f s",
                parts.stream().mapToInt(part -> part.slots().cardinality()).sum(),
                parts.stream().mapToLong(part -> sum(part.slots(), keys)).sum(),
                seconds(startNanos));
    }

    private static double seconds(long startNanos) {
        return (System.nanoTime() - startNanos) / (double) TimeUnit.SECONDS.toNanos(1);
    }

    private static String text(long done, long all, long startNanos, String now) {
        double share = done / (double) all;
        String left =
                done == 0 ? "" : "  " + ProgressLine.duration(seconds(startNanos) * (1 - share) / share) + " left";
        return ProgressLine.share(share) + left + "  " + now;
    }

    /** Supplies the version for {@code --version}. */
    static final class OwnVersion implements CommandLine.IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"cairn-rebalance " + Version.text()};
        }
    }
}
