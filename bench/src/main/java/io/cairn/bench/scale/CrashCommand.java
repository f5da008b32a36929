package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.report.Benchmark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench crash}: measures how soon a replica and a primary are useful again after {@code kill -9}.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "crash",
        mixinStandardHelpOptions = true,
        description = "Measures how soon a replica and a primary are useful again after kill -9, beside Kvrocks and in"
                + " alternating rounds.")
public final class CrashCommand extends Benchmark {
    private static final Node.Clients CLIENTS = new Node.Clients(50, 16);

    private enum Part {
        REPLICA,
        BACKLOG,
        CACHED,
        UNCACHED
    }

    @Option(
            names = "--parts",
            split = ",",
            defaultValue = "replica,backlog,cached,uncached",
            description = {
                "replica: a replica's first read, and the time until it has applied --missed-writes.",
                "backlog: a replica's rate on --backlog-writes.",
                "cached: a primary's first read, its first five seconds and its later rate, on --cached-keys.",
                "uncached: the same on --keys strings."
            })
    private List<Part> parts = List.of();

    @Option(
            names = "--kinds",
            split = ",",
            defaultValue = "hashes,counters,streams",
            description = "The datasets of the replica, as in the command applications.")
    private List<DataKind> kinds = List.of();

    @Option(names = "--keys", description = "Keys of 1 KB per dataset; counters has 16 times as many.")
    private int keys = 1_100_000;

    @Option(names = "--cached-keys", description = "Strings of 60 bytes for the part cached.")
    private int cachedKeys = 300_000;

    @Option(names = "--missed-writes", description = "The updates of the part replica.")
    private long missedWrites = 30_000;

    @Option(names = "--backlog-writes", description = "The updates of the part backlog.")
    private long backlogWrites = 300_000;

    @Option(names = "--rounds", description = "Kills of each server per part.")
    private int rounds = 5;

    @Mixin
    private TestbedOptions options = new TestbedOptions();

    /** Runs the selected parts. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        require(
                LongStream.of(keys, cachedKeys, missedWrites, backlogWrites, rounds)
                        .allMatch(count -> count >= 1),
                "the numbers of keys, writes and rounds must be at least 1");
        try (Testbed testbed = new Testbed(options, output())) {
            if (parts.contains(Part.REPLICA) || parts.contains(Part.BACKLOG)) {
                for (DataKind kind : kinds) {
                    replicas(testbed, new ClientDataset(kind, kind.keysIn(keys)));
                }
            }
            if (parts.contains(Part.CACHED) && !options.onlyPrepares) {
                cached(testbed);
            }
            if (parts.contains(Part.UNCACHED)) {
                ClientDataset data = new ClientDataset(DataKind.STRINGS, keys);
                compare(
                        testbed,
                        data,
                        (nodes, directories) ->
                                new PrimaryCrashes(testbed, CLIENTS, data.keys(), Value.LONG).measure(nodes, rounds));
            }
            return testbed.status();
        }
    }

    @FunctionalInterface
    private interface Comparison {
        void run(Rotation nodes, Map<String, Path> directories) throws IOException, InterruptedException;
    }

    /** Starts each server on a copy of its dataset. The comparison also gets the datasets, by the names of the servers. */
    private void compare(Testbed testbed, ClientDataset data, Comparison comparison) throws InterruptedException {
        testbed.runTogether(text("%,d %s", data.keys().count(), data.kind()), () -> {
            Map<String, Path> directories = new HashMap<>();
            for (Product product : options.products()) {
                directories.put(product.name(), data.provide(testbed, options.writer(product), testbed.megabytes()));
            }
            if (options.onlyPrepares) {
                return;
            }
            try (Rotation nodes = new Rotation(testbed)) {
                for (Product product : options.products()) {
                    Path directory = Objects.requireNonNull(directories.get(product.name()));
                    nodes.add(testbed.startOnCopy(
                            product.retainingWal(), directory, testbed.megabytes(), SlowDisk.LOCAL));
                }
                nodes.run(1, node -> String.valueOf(node.awaitKeyFilter()));
                comparison.run(nodes, directories);
            }
        });
    }

    private void replicas(Testbed testbed, ClientDataset data) throws InterruptedException {
        compare(testbed, data, (primaries, directories) -> {
            try (ReplicaCrashes crashes = new ReplicaCrashes(testbed, CLIENTS, data, primaries)) {
                crashes.addReplicas(directories);
                if (parts.contains(Part.REPLICA)) {
                    crashes.shortBacklogs(missedWrites, rounds);
                }
                if (parts.contains(Part.BACKLOG)) {
                    crashes.longBacklogs(backlogWrites, rounds);
                }
            }
        });
    }

    private void cached(Testbed testbed) throws InterruptedException {
        Names names = new Names("data:", cachedKeys);
        testbed.runTogether(text("%,d cached strings", cachedKeys), () -> {
            try (Rotation nodes = new Rotation(testbed)) {
                for (Product product : options.products()) {
                    nodes.add(testbed.startEmpty(product, testbed.megabytes(), SlowDisk.LOCAL));
                }
                nodes.run(
                        1,
                        node -> node.complete(
                                CLIENTS,
                                cachedKeys,
                                (n, random) -> Traffic.command("SET", names.scattered(n), Value.SHORT.next(random))));
                new PrimaryCrashes(testbed, CLIENTS, names, Value.SHORT).measure(nodes, rounds);
            }
        });
    }
}
