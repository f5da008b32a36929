package io.cairn.bench.scale;

import io.cairn.bench.load.Distribution;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.report.Benchmark;
import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench applications}: measures requests and resyncs on the kinds of data that applications store.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "applications",
        mixinStandardHelpOptions = true,
        description = "Measures requests and resyncs on sessions, small collections and documents that clients have"
                + " written in random order, beside Kvrocks and in alternating rounds.")
public final class ApplicationsCommand extends Benchmark {
    /** One command creates a hot value, and must fit into a request of {@link Traffic}. */
    private static final int MAX_HOT_BYTES = 12_000;

    private enum Part {
        FILES,
        FULL,
        PARTIAL,
        BACKLOG,
        LAGGING,
        READS,
        ZIPF,
        UNIFORM,
        COMMANDS,
        LOAD,
        HOT
    }

    @Option(
            names = "--kinds",
            split = ",",
            defaultValue = "strings,sessions,hashes,large-hashes,lists,sets,sorted-sets,streams,json",
            description = "The datasets. There are also counters (INCR), renewed-sessions (EXPIRE) and"
                    + " capped-streams (XADD that trims).")
    private List<DataKind> kinds = List.of();

    @Option(
            names = "--parts",
            split = ",",
            defaultValue = "files,full,partial,reads,zipf,uniform,load,hot",
            description = {
                "They always run in this order.",
                "files: a full resync with repl-full-sync-format files, and then full.",
                "full: the full resync of an empty replica.",
                "partial: that, and a partial resync after kill -9 of the replica.",
                "backlog: full, and the replica's rate on a long backlog, relative to its primary's.",
                "lagging: full, and the first reply of a replica that is killed while it lags; Cairn only.",
                "reads: whole values of uniformly chosen keys, as with HGETALL.",
                "zipf, uniform: half such reads and half updates.",
                "commands: other single commands, such as HGET and HINCRBY.",
                "load: new keys, which are added to the dataset.",
                "hot: HINCRBY and ZINCRBY on keys that fit in memory, whatever the --kinds."
            })
    private List<Part> parts = List.of();

    @Option(
            names = "--keys",
            description = "Keys of 1 KB per dataset; large-hashes has a tenth as many, capped-streams a quarter, and"
                    + " counters 16 times as many.")
    private int keys = 1_100_000;

    @Option(names = "--disk", split = ",", defaultValue = "local", description = "The disks: " + SlowDisk.FORMS)
    private List<SlowDisk> disks = List.of();

    @Option(names = "--rounds", description = "Rounds of --seconds per workload and server.")
    private int rounds = 3;

    @Option(names = "--resync-rounds", description = "Rounds of resyncs.")
    private int resyncRounds = 3;

    @Option(
            names = "--resync-limit",
            paramLabel = "SECONDS",
            description = "Abandon a resync after this time, and estimate its rate from its progress.")
    private int resyncLimitSeconds = 120;

    @Option(names = "--missed-writes", description = "The updates before a partial resync.")
    private long missedWrites = 100_000;

    @Option(names = "--backlog-writes", description = "The updates of the part backlog.")
    private long backlogWrites = 300_000;

    @Option(names = "--lag-bytes", description = "The unapplied WAL of the part lagging.")
    private long lagBytes = 40_000_000;

    @Option(names = "--hot-keys", description = "Hot keys per size.")
    private long hotKeys = 5000;

    @Option(
            names = "--hot-sizes",
            split = ",",
            defaultValue = "300,1000,1800,3800",
            description = "Their sizes in bytes, in elements of 100 bytes.")
    private List<Integer> hotSizes = List.of();

    @Option(names = "--clients", description = "Connections.")
    private int connections = 50;

    @Option(names = "--pipeline", description = "Pipeline depth.")
    private int pipeline = 16;

    @Mixin
    private TestbedOptions options = new TestbedOptions();

    /** Runs the selected parts for each disk and kind. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        validate();
        Node.Clients clients = new Node.Clients(connections, pipeline);
        boolean needsDatasets = parts.stream().anyMatch(part -> part != Part.HOT);
        try (Testbed testbed = new Testbed(options, output())) {
            for (SlowDisk disk : disks) {
                Applications benchmark = new Applications(testbed, disk, testbed.megabytes(), clients, rounds);
                for (DataKind kind : needsDatasets ? kinds : List.<DataKind>of()) {
                    ClientDataset data = new ClientDataset(kind, kind.keysIn(keys));
                    benchmark.compare(data, nodes -> run(benchmark, nodes, data));
                }
                if (parts.contains(Part.HOT) && !options.onlyPrepares) {
                    benchmark.hot(hotKeys, hotSizes);
                }
            }
            return testbed.status();
        }
    }

    private void validate() {
        require(
                LongStream.of(
                                keys,
                                rounds,
                                resyncRounds,
                                resyncLimitSeconds,
                                missedWrites,
                                backlogWrites,
                                lagBytes,
                                hotKeys)
                        .noneMatch(count -> count < 1),
                "the numbers of keys, rounds, writes and bytes, and --resync-limit, must be at least 1");
        require(
                hotSizes.stream().noneMatch(bytes -> bytes < DataKind.ELEMENT_BYTES || bytes > MAX_HOT_BYTES),
                "--hot-sizes must be from " + DataKind.ELEMENT_BYTES + " to " + MAX_HOT_BYTES);
    }

    /** The parts that change the data least come first. */
    private void run(Applications benchmark, Rotation nodes, ClientDataset data)
            throws IOException, InterruptedException {
        if (Stream.of(Part.FILES, Part.FULL, Part.PARTIAL, Part.BACKLOG, Part.LAGGING)
                .anyMatch(parts::contains)) {
            Resyncs.Sizes sizes = new Resyncs.Sizes(
                    parts.contains(Part.PARTIAL) ? missedWrites : 0,
                    parts.contains(Part.BACKLOG) ? backlogWrites : 0,
                    parts.contains(Part.LAGGING) ? lagBytes : 0);
            new Resyncs(
                            benchmark.testbed(),
                            benchmark.disk(),
                            benchmark.clients(),
                            data,
                            resyncLimitSeconds,
                            parts.contains(Part.FILES),
                            sizes)
                    .measure(nodes, resyncRounds);
        }
        if (parts.contains(Part.READS)) {
            benchmark.reads(nodes, data);
        }
        if (parts.contains(Part.ZIPF)) {
            benchmark.mix(nodes, data, Distribution.ZIPFIAN, false);
        }
        if (parts.contains(Part.UNIFORM)) {
            benchmark.mix(nodes, data, Distribution.UNIFORM, parts.contains(Part.ZIPF));
        }
        if (parts.contains(Part.COMMANDS)) {
            benchmark.commands(nodes, data);
        }
        if (parts.contains(Part.LOAD)) {
            boolean isWarm = parts.contains(Part.ZIPF) || parts.contains(Part.UNIFORM);
            benchmark.measure(nodes, "load of new keys", isWarm, data.inserts());
        }
    }
}
