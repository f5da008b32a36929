package io.cairn.bench.scale;

import io.cairn.bench.locks.LockShares;
import io.cairn.bench.locks.Profiler;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.report.Benchmark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench locks}: the share of the CPU time under each lock, whose inverse bounds the number of CPUs that a
 * workload can use.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "locks",
        mixinStandardHelpOptions = true,
        description = "Measures the share of Cairn's CPU time that is spent under each lock, with a sampling profiler.")
public final class LocksCommand extends Benchmark {
    private static final int CONNECTIONS = 50;
    private static final double MIN_PERCENT = 0.2;
    private static final long CACHED_MEGABYTES = 4096;

    /** The ratio of the cold strings to the cached ones, and to the hashes. */
    private static final int COLD_RATIO = 16;

    private enum Part {
        CACHED,
        COLD,
        HASHES
    }

    @Option(
            names = "--parts",
            split = ",",
            defaultValue = "cached,cold,hashes",
            description = {
                "cached: GET and SET of a sixteenth of the keys, in 4,096 MiB.",
                "cold: GET and SET of all keys.",
                "hashes: HSET on a sixteenth as many hashes of 1 KB."
            })
    private List<Part> parts = List.of();

    @Option(names = "--keys", description = "Small keys.")
    private long keys = 16_000_000;

    @Option(names = "--pipelines", split = ",", defaultValue = "16,1", description = "Default: ${DEFAULT-VALUE}")
    private List<Integer> pipelines = List.of();

    @Option(
            names = "--recordings",
            paramLabel = "DIR",
            description = "Keep the profiles in this directory, as JFR files.")
    private @Nullable Path recordings;

    @Option(
            names = "--cpus",
            defaultValue = "16",
            description =
                    "Divide flushes among as many threads as this number of CPUs would. Default: ${DEFAULT-VALUE}")
    private int cpus;

    @Mixin
    private TestbedOptions options = new TestbedOptions();

    /** Runs the selected parts. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        require(
                keys >= COLD_RATIO && Collections.min(pipelines) >= 1,
                "--keys must be at least " + COLD_RATIO + ", and --pipelines at least 1");

        try (Testbed testbed = new Testbed(options, output())) {
            Profiler profiler = Profiler.in(testbed.newDirectory());
            for (Part part : parts) {
                Dataset.Group group = switch (part) {
                    case CACHED -> Dataset.Group.strings(keys / COLD_RATIO, Value.SHORT);
                    case COLD -> Dataset.Group.strings(keys, Value.SHORT);
                    case HASHES -> Dataset.Group.hashes("hash:", keys / COLD_RATIO, 12, Value.SHORT);
                };
                testbed.runOnCairn(
                        part.name().toLowerCase(Locale.ROOT),
                        Dataset.of(group),
                        product -> run(testbed, profiler, product, part, group));
            }
            return testbed.status();
        }
    }

    private void run(Testbed testbed, Profiler profiler, Product product, Part part, Dataset.Group group)
            throws IOException, InterruptedException {
        long megabytes = part == Part.CACHED ? testbed.megabytes(CACHED_MEGABYTES) : testbed.megabytes();
        try (Node node = testbed.start(product, Dataset.of(group), megabytes, SlowDisk.LOCAL)) {
            node.server().stop();
            // Polling for requests is not part of their cost.
            String java = System.getenv().getOrDefault("CAIRN_JAVA_OPTS", "") + " -Dcairn.idle.polls=0 ";
            node.server()
                    .environment("CAIRN_JAVA_OPTS", java + profiler.javaOptions())
                    .start("--rocksdb-background-jobs", Integer.toString(cpus));
            node.awaitKeyFilter();
            if (part == Part.CACHED) {
                node.complete(
                        new Node.Clients(CONNECTIONS, 16),
                        group.keys().count(),
                        (sequence, random) ->
                                Traffic.command("GET", group.keys().at(sequence)));
            }
            Map<String, Traffic.Generator> workloads = part == Part.HASHES
                    ? Map.of(
                            "HSET",
                            (sequence, random) -> Traffic.command(
                                    "HSET",
                                    group.keys().any(random),
                                    group.elements().any(random),
                                    group.value().next(random)))
                    : Map.of("GET", group.gets(), "SET", group.overwrites());
            Path directory = recordings == null ? testbed.newDirectory() : Files.createDirectories(recordings);
            for (Map.Entry<String, Traffic.Generator> workload : new TreeMap<>(workloads).entrySet()) {
                for (int pipeline : pipelines) {
                    Node.Clients clients = new Node.Clients(CONNECTIONS, pipeline);
                    String what = workload.getKey() + " P=" + pipeline;
                    Path recording = directory.resolve(
                            (product.name() + " " + part + " " + what).replaceAll("\\W", "-") + ".jfr");
                    testbed.warmUp(node, clients, workload.getValue());
                    profiler.start(node.server().pid(), recording);
                    testbed.print(what, node.measure(clients, options.seconds, workload.getValue()));
                    profiler.stop(node.server().pid());
                    Path jar = Objects.requireNonNull(product.checkout()).resolve("server/target/cairn-server.jar");
                    print(testbed, what, LockShares.read(recording, jar));
                }
            }
        }
    }

    private static void print(Testbed testbed, String what, LockShares shares) {
        testbed.print(what, "%,d samples", shares.samples());
        shares.samplesByLock().entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .forEach(lock -> {
                    double percent = 100.0 * lock.getValue() / shares.samples();
                    if (percent >= MIN_PERCENT) {
                        testbed.print(what, "%5.1f %% %s", percent, lock.getKey());
                        testbed.save(what, Map.of("% under " + lock.getKey(), percent));
                    }
                });
    }
}
