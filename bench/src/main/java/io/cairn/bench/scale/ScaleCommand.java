package io.cairn.bench.scale;

import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.report.Benchmark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench scale}: measures how throughput, I/O and disk space change as the data outgrows memory.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "scale",
        mixinStandardHelpOptions = true,
        description = "Measures data of up to thirty times the memory limit, beside Kvrocks under the same limit.")
public final class ScaleCommand extends Benchmark {

    private enum Part {
        KEYS,
        GROWN,
        HOT,
        JSON,
        OVERWRITES,
        PRESSURE,
        CATCHUP,
        LARGEST,
        NONE
    }

    @Option(
            names = "--parts",
            split = ",",
            defaultValue = "keys,grown,hot,json,overwrites",
            description = {
                "keys: GET and SET among small keys that were bulk-loaded, in alternating rounds.",
                "grown: one round of GET and SET on a node that started empty, and after its restart.",
                "hot: a large hot set against a small one, in 1024 MiB.",
                "json: the compression ratio.",
                "overwrites: rate, bytes written and space under sustained overwrites of 1 KB, in 768 MiB.",
                "pressure: a full resync of the first of --keys beside large requests; Cairn only.",
                "catchup: a killed replica with the last of --keys makes up --missed overwrites; Cairn only.",
                "largest: overwrites, kill -9, GET, full resync and backup; Cairn only.",
                "none: only draw the --chart."
            })
    private List<Part> parts = List.of();

    @Option(
            names = "--keys",
            split = ",",
            defaultValue = "1600000,8000000,16000000,48000000",
            description = "The sizes of the part keys.")
    private List<Long> keys = List.of();

    @Option(
            names = "--workloads",
            split = ",",
            defaultValue = "get,absent,new,existing,after",
            description = "Its workloads: GET of existing and of absent keys, SET of new and of existing keys, and GET"
                    + " after those.")
    private Set<ManyKeys.Workload> workloads = Set.of();

    @Option(names = "--rounds", description = "Its rounds of --seconds per workload and server.")
    private int rounds = 3;

    @Option(names = "--grown-keys", split = ",", defaultValue = "8000000", description = "The sizes of the part grown.")
    private List<Long> grownKeys = List.of();

    @Option(
            names = "--grown-order",
            defaultValue = "random",
            description = "The order of its keys: random, or sorted, which is faster.")
    private ManyKeys.Order order = ManyKeys.Order.RANDOM;

    @Option(names = "--hot-among", description = "The keys of the part hot, and also its fields.")
    private long hotAmong = 16_000_000;

    @Option(names = "--hot-small", description = "The small hot set.")
    private long hotSmall = 50_000;

    @Option(names = "--hot-large", description = "The large hot set.")
    private long hotLarge = 2_500_000;

    @Option(
            names = "--hot-phases",
            split = ",",
            defaultValue = "keys,scan,fields,keys",
            description = "The sequence of hot sets and SCANs on one node.")
    private List<HotSets.Phase> phases = List.of();

    @Option(names = "--json-keys", description = "The JSON values.")
    private long jsonKeys = 900_000;

    @Option(names = "--overwritten-keys", description = "The keys of the part overwrites.")
    private long overwrittenKeys = 2_000_000;

    @Option(
            names = "--overwrite-periods",
            description = "Its measured periods, after two of warm-up. Each has half as many SETs as there are keys."
                    + " With --write-seconds, one period of that duration replaces them.")
    private int overwritePeriods = 4;

    @Option(names = "--largest-keys", description = "The keys of the part largest.")
    private long largestKeys = 200_000_000;

    @Option(
            names = "--missed",
            description = "The overwrites of the part catchup, which reports the rate after --write-seconds at the"
                    + " latest.")
    private long missed = 5_000_000;

    @Option(names = "--clients", description = "Connections.")
    private int connections = 50;

    @Option(names = "--pipeline", description = "Pipeline depth.")
    private int pipeline = 16;

    @Option(names = "--disk", defaultValue = "local", description = "The disk: " + SlowDisk.FORMS)
    private SlowDisk disk = SlowDisk.LOCAL;

    @Option(
            names = "--chart",
            paramLabel = "FILE",
            description = "Draw the GETs of the parts keys and largest as SVG, including those that earlier runs have"
                    + " recorded in points.tsv in --data.")
    private @Nullable Path chart;

    @Mixin
    private TestbedOptions options = new TestbedOptions();

    /** Runs the selected parts. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        require(overwritePeriods >= 1, "--overwrite-periods must be at least 1");
        require(rounds >= 1, "--rounds must be at least 1");
        try (Testbed testbed = new Testbed(options, output())) {
            for (Part part : parts) {
                run(part, testbed, new Node.Clients(connections, pipeline));
            }
            if (chart != null) {
                Files.writeString(chart, ScaleChart.draw(testbed.data()));
            }
            return testbed.status();
        }
    }

    private void run(Part part, Testbed testbed, Node.Clients clients) throws IOException, InterruptedException {
        LongFunction<ManyKeys> manyKeys =
                count -> new ManyKeys(testbed, disk, clients, Dataset.Group.strings(count, Value.SHORT));
        switch (part) {
            case KEYS -> {
                for (long count : keys) {
                    manyKeys.apply(count).loaded(workloads, rounds);
                }
            }
            case GROWN -> {
                for (long count : grownKeys) {
                    manyKeys.apply(count).grown(order);
                }
            }
            case HOT -> new HotSets(testbed, disk, clients, hotAmong, hotSmall, hotLarge).run(phases);
            case JSON -> new DiskSpace(testbed, disk, clients).compression(jsonKeys);
            case OVERWRITES ->
                new Overwrites(testbed, disk, clients, Dataset.Group.strings(overwrittenKeys, Value.LONG))
                        .run(
                                overwritePeriods,
                                spec.commandLine().getParseResult().hasMatchedOption("--write-seconds"));
            case PRESSURE ->
                new MemoryPressure(testbed, disk, clients, Dataset.Group.strings(keys.get(0), Value.SHORT)).run();
            case CATCHUP -> {
                Dataset.Group strings = Dataset.Group.strings(keys.get(keys.size() - 1), Value.SHORT);
                new ColdCatchUp(testbed, disk, clients, strings, missed).run();
            }
            case LARGEST -> manyKeys.apply(largestKeys).operations();
            case NONE -> {}
        }
    }
}
