package io.cairn.bench.cluster;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.RedisBenchmark;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.Turn;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench cluster}: failover time, cluster mode overhead, slot migration, and MIGRATE of a large hash.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "cluster",
        mixinStandardHelpOptions = true,
        description = "Measures failover time against Redis, the overhead of cluster mode, slot migration against"
                + " Valkey, and client latency while a large hash is migrated.")
public final class ClusterCommand extends Benchmark {
    private static final int PIPELINE = 16;

    @Option(
            names = "--parts",
            split = ",",
            defaultValue = "failover,cost,slots,move",
            description = "What to measure; also synchronous, and relay for a standalone group.")
    private List<String> parts = List.of();

    @Option(names = "--rounds", description = "Failovers of each cluster.")
    private int rounds = 20;

    @Option(names = "--requests", description = "Requests per overhead measurement.")
    private int requests = 2_000_000;

    @Option(names = "--moves", description = "Slot migrations per server type, in alternating directions.")
    private int moves = 6;

    @Option(names = "--keys", description = "Keys with 100-byte values in the migrated slots.")
    private int keys = 1_000_000;

    @Option(names = "--megabytes", description = "Size of the migrated hash.")
    private int megabytes = 2048;

    @Option(names = "--out", description = "Report file.")
    private Path out = Path.of("bench-report.html");

    /** Runs the parts. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        Report report = new Report("Cairn: cluster");
        for (String part : parts) {
            try (Fleet fleet = new Fleet()) {
                report.table(
                        switch (part) {
                            case "failover" -> failover(fleet);
                            case "synchronous" -> synchronousFailover(fleet);
                            case "cost" -> cost(fleet);
                            case "relay" -> RelayCost.measure(fleet, requests, progress);
                            case "slots" -> slots(fleet);
                            case "move" -> move(fleet);
                            default -> throw new IllegalArgumentException("'" + part + "' is not a known part");
                        });
            }
        }
        report.publish(out, output());
        return 0;
    }

    private ResultTable failover(Fleet fleet) throws IOException, InterruptedException {
        LocalCluster cairn = new LocalCluster(fleet, small("cairn"), 3, 6);
        return failover("six nodes", "cairn", cairn, "redis", new LocalCluster(fleet, Product.peer(null), 3, 6));
    }

    private static Product small(String name) {
        return Product.cairn(name).with("--memory-budget", "384mb");
    }

    /** The first shard has a second replica, which it needs to accept synchronous writes after a failover. */
    private ResultTable synchronousFailover(Fleet fleet) throws IOException, InterruptedException {
        LocalCluster asynchronous = new LocalCluster(fleet, small("n0").with("--min-replicas-to-ack", "0"), 3, 7);
        LocalCluster synchronous = new LocalCluster(fleet, small("n1").with("--min-replicas-to-ack", "1"), 3, 7);
        return failover("min-replicas-to-ack", "0", asynchronous, "1", synchronous);
    }

    /** Alternates between two clusters, so that both run under the same conditions. */
    private ResultTable failover(String heading, String name, LocalCluster one, String otherName, LocalCluster other)
            throws IOException, InterruptedException {
        List<Double> millis = new ArrayList<>();
        List<Double> otherMillis = new ArrayList<>();
        for (int round = 1; round <= rounds; round++) {
            millis.add(one.failover());
            otherMillis.add(other.failover());
            progress.line(text(
                    "failover %d/%d  %s: %.0f ms, %s: %.0f ms",
                    round, rounds, name, millis.get(round - 1), otherName, otherMillis.get(round - 1)));
        }
        ResultTable table = new ResultTable(
                "From kill -9 of a primary to a write on its successor, ms", heading, "median", "min", "max");
        table.row(name, Spread.of(millis).cells("%.0f"));
        table.row(otherName, Spread.of(otherMillis).cells("%.0f"));
        return table;
    }

    private ResultTable cost(Fleet fleet) throws IOException, InterruptedException {
        ResultTable table = new ResultTable(
                "Cairn, pipelines of " + PIPELINE, "", "requests/s", "in a cluster", "CPU us/request", "in a cluster");
        List<ServerProcess> servers = List.of(
                fleet.start(Product.cairn("alone")), new LocalCluster(fleet, Product.cairn("node"), 1, 1).node(0));
        RedisBenchmark benchmark = new RedisBenchmark(requests, 50, 1_000_000, 100);
        record Run(double perSecond, double cpuMicros) {}
        for (String test : List.of("set", "get")) {
            List<List<Run>> runs = Turn.rotate(servers, 5, (server, round) -> {
                long before = server.cpuNanos();
                RedisBenchmark.Outcome outcome = benchmark.run(
                        "127.0.0.1", server.port(), test, PIPELINE, rate -> progress.status(test + " " + rate));
                return new Run(outcome.requestsPerSecond(), (server.cpuNanos() - before) / 1e3 / requests);
            });
            table.row(
                    test.toUpperCase(Locale.ROOT),
                    Spread.of(runs.get(0), Run::perSecond).cell("%,.0f"),
                    Spread.of(runs.get(1), Run::perSecond).cell("%,.0f"),
                    Spread.of(runs.get(0), Run::cpuMicros).cell("%.2f"),
                    Spread.of(runs.get(1), Run::cpuMicros).cell("%.2f"));
        }
        return table;
    }

    /** Migrates slots back and forth, alternating between a Cairn pair and a Valkey pair. */
    private ResultTable slots(Fleet fleet) throws IOException, InterruptedException {
        ResultTable table = new ResultTable(
                "Atomic slot migration",
                "",
                "seconds",
                "min",
                "max",
                "CPU seconds",
                "max latency, migrated slots",
                "other slots");
        MigrationPair cairn = new MigrationPair(fleet, Product.cairn("cairn"));
        MigrationPair valkey =
                new MigrationPair(fleet, Product.peer("valkey-9.1").named("valkey"));
        progress.status("writing " + keys + " keys to each");
        cairn.fill(keys);
        valkey.fill(keys);
        int slots = MigrationPair.SLOTS;
        inTurns(table, text("%,d keys in %,d slots", keys, slots), cairn, valkey, 0, slots - 1, moves);
        inTurns(table, text("%,d empty slots", slots), cairn, valkey, slots, 2 * slots - 1, moves);
        progress.status("writing a hash of " + megabytes + " MB to each");
        cairn.fill(2 * slots, megabytes);
        valkey.fill(2 * slots, megabytes);
        inTurns(table, text("a hash of %,d MB", megabytes), cairn, valkey, 2 * slots, 2 * slots, 2);

        return table;
    }

    private void inTurns(
            ResultTable table, String what, MigrationPair cairn, MigrationPair valkey, int first, int last, int count)
            throws IOException, InterruptedException {
        List<MigrationPair.Outcome> ours = new ArrayList<>();
        List<MigrationPair.Outcome> theirs = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ours.add(cairn.move(i % 2 == 1, first, last));
            theirs.add(valkey.move(i % 2 == 1, first, last));
            progress.line(text("move %d/%d  cairn %s, valkey %s", i + 1, count, ours.get(i), theirs.get(i)));
        }
        row(table, "cairn, " + what, ours);
        row(table, "valkey, " + what, theirs);
    }

    private static void row(ResultTable table, String name, List<MigrationPair.Outcome> moves) {
        Spread seconds = Spread.of(moves, MigrationPair.Outcome::seconds);
        table.row(
                name,
                seconds.cells("%.2f"),
                Spread.of(moves, MigrationPair.Outcome::cpuSeconds).cell("%.2f"),
                text(
                        "%.0f ms",
                        Spread.of(moves, MigrationPair.Outcome::movedMillis).max()),
                text(
                        "%.0f ms",
                        Spread.of(moves, MigrationPair.Outcome::otherMillis).max()));
    }

    private ResultTable move(Fleet fleet) throws IOException, InterruptedException {
        MigrationPair pair = new MigrationPair(fleet, Product.cairn("cairn"));
        progress.status("filling a hash of " + megabytes + " MB");
        pair.fill(0, megabytes);
        progress.status("migrating the hash");
        MigrationPair.KeyOutcome outcome = pair.moveHash(0);

        return new ResultTable(
                        "MIGRATE of a large hash", "MB", "seconds", "max latency, source", "target", "before migration")
                .row(
                        Integer.toString(megabytes),
                        text("%.1f", outcome.seconds()),
                        text("%.0f ms", outcome.sourceMillis()),
                        text("%.0f ms", outcome.targetMillis()),
                        text("%.0f ms", outcome.restMillis()));
    }
}
