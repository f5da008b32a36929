package io.cairn.bench.largedata;

import io.cairn.bench.load.Load;
import io.cairn.bench.process.Contender;
import io.cairn.bench.process.MemoryLimit;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.process.Usage;
import io.cairn.bench.report.Chart;
import io.cairn.bench.report.ProgressOutput;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code cairn-bench large-data}: reads and writes a dataset several times larger than the server's memory limit.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "large-data",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Loads a dataset several times larger than the server's memory limit, then reads and writes it"
                + " at maximum throughput or at a fixed rate.")
public final class LargeDataCommand implements Callable<Integer> {
    private static final int DISK_SECONDS = 3;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--memory",
            defaultValue = "1024",
            description = "Memory limit of the Cairn server in MiB, including page cache; 0 for none."
                    + " Default: ${DEFAULT-VALUE}")
    private long memoryMegabytes;

    @Option(names = "--keys", defaultValue = "4000000", description = "Keys. Default: ${DEFAULT-VALUE}")
    private long keys;

    @Option(names = "--size", defaultValue = "1000", description = "Value size in bytes. Default: ${DEFAULT-VALUE}")
    private int size;

    @Option(
            names = "--mixes",
            split = ",",
            defaultValue = "read,write",
            description = "Requests: read, write (SET of existing keys), exists, expire, or a mix of YCSB:"
                    + " a (half reads, half writes), b (95 %% reads), c (reads), d (5 %% new"
                    + " keys), e (MGET of up to 100 keys, 5 %% new keys), f (half of the reads followed by a write)."
                    + " Default: ${DEFAULT-VALUE}")
    private List<String> mixes = List.of();

    @Option(
            names = "--distributions",
            split = ",",
            defaultValue = "uniform,zipfian",
            description = "Key distribution: uniform, zipfian, latest. Default: ${DEFAULT-VALUE}")
    private List<String> distributions = List.of();

    @Option(
            names = "--rates",
            split = ",",
            defaultValue = "max",
            description = "max: closed loop; a number: requests per second, with latency measured from the scheduled"
                    + " time; 50%%: that share of the max result. Default: ${DEFAULT-VALUE}")
    private List<String> rates = List.of();

    @Option(names = "--clients", defaultValue = "50", description = "Connections. Default: ${DEFAULT-VALUE}")
    private int clients;

    @Option(
            names = "--pipeline",
            split = ",",
            defaultValue = "1",
            description = "Pipeline depth. Default: ${DEFAULT-VALUE}")
    private List<Integer> pipelines = List.of();

    @Option(
            names = "--seconds",
            defaultValue = "20",
            description = "Duration per measurement. Default: ${DEFAULT-VALUE}")
    private int seconds;

    @Option(
            names = "--rounds",
            defaultValue = "1",
            description = "Rounds; servers take turns. Default: ${DEFAULT-VALUE}")
    private int rounds;

    @Option(
            names = "--against",
            paramLabel = "NAME=HOST:PORT",
            description = "A running server, whose memory you must limit yourself. Keys named key:... are written to"
                    + " it. May be repeated.")
    private List<String> against = List.of();

    @Option(
            names = "--baseline",
            paramLabel = "CHECKOUT",
            description = "Another checkout of Cairn, which gets the same memory limit and takes turns with this one.")
    private @Nullable Path baseline;

    @Option(names = "--disk", defaultValue = "local", description = "The disk of Cairn: " + SlowDisk.FORMS)
    private SlowDisk diskModel = SlowDisk.LOCAL;

    @Option(names = "--scan", description = "After loading, measure a SCAN of all keys and the bytes that it reads.")
    private boolean scans;

    @Option(names = "--without-references", description = "Do not measure the read rates of RocksDB and of the disk.")
    private boolean withoutReferences;

    @Option(names = "--loaded", description = "The --against servers are already loaded.")
    private boolean areLoaded;

    @Option(names = "--without-cairn", description = "Measure only the --against servers.")
    private boolean withoutCairn;

    @Option(names = "--java-opts", defaultValue = "", description = "Additional JVM options for Cairn.")
    private String javaOptions = "";

    @Option(names = "--out", defaultValue = "bench-report.html", description = "Report file. Default: ${DEFAULT-VALUE}")
    private Path out = Path.of("bench-report.html");

    private final ProgressOutput progress = ProgressOutput.standard();
    private final Map<String, Long> keysNow = new HashMap<>();
    private final Map<String, List<Double>> throughput = new HashMap<>();

    /** One workload to measure. */
    private record Workload(Mix mix, Distribution distribution, int pipeline) {
        @Override
        public String toString() {
            return mix + " " + distribution + " P=" + pipeline;
        }
    }

    /** Loads the data and runs all measurements. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        List<Workload> workloads = workloads();
        List<Pace> paces = parsed(() -> rates.stream().map(Pace::of).toList());
        try (Scratch scratch = Scratch.create();
                MemoryLimit limit = withoutCairn ? null : limit("cairn");
                MemoryLimit otherLimit = baseline == null ? null : limit("baseline");
                ServerProcess cairn = withoutCairn ? null : start("cairn", Scratch.root(), scratch, limit);
                ServerProcess other = baseline == null ? null : start("baseline", baseline, scratch, otherLimit)) {
            List<Contender> contenders = new ArrayList<>();
            Stream.of(cairn, other).filter(Objects::nonNull).map(Contender::of).forEach(contenders::add);
            parsed(() -> against.stream().map(Contender::parse).toList()).forEach(contenders::add);
            Report report = new Report("Cairn: data larger than memory")
                    .fact(
                            "command",
                            "bin/cairn-bench "
                                    + String.join(
                                            " ",
                                            spec.commandLine().getParseResult().originalArgs()))
                    .fact("data", String.format(Locale.ROOT, "%,d keys with values of %,d bytes", keys, size))
                    .fact("server memory limit", limit == null ? "no limit set here" : limit)
                    .fact("disk model", diskModel)
                    .fact("connections", clients);
            try (Turns turns = new Turns(contenders)) {
                WholeDataset dataset = new WholeDataset(turns, progress, keys, size);
                report.table(dataset.load(contenders.stream()
                        .filter(contender -> !areLoaded || contender.process() != null)
                        .toList()));
                if (scans) {
                    report.table(dataset.scan());
                }
                measure(turns, workloads, paces, report);
            }
            if (other != null) {
                other.kill();
            }
            if (cairn != null && !withoutReferences) {
                report.fact("RocksDB baseline", raw(cairn, limit));
                report.fact("disk", disk(cairn.directory()));
            }
            report.note(
                    "At a fixed rate, latency is measured from the scheduled time. Client and server share the CPUs.");
            report.publish(out, spec.commandLine().getOut());
            return 0;
        }
    }

    private @Nullable MemoryLimit limit(String name) throws IOException {
        return memoryMegabytes == 0 ? null : MemoryLimit.of("cairn-bench-" + name, memoryMegabytes << 20);
    }

    private ServerProcess start(String name, Path checkout, Scratch scratch, @Nullable MemoryLimit limit)
            throws IOException, InterruptedException {
        ServerProcess server = ServerProcess.cairn(
                        name, checkout, scratch.directory(name), ServerProcess.freePort(), "--appendfsync", "everysec")
                .environment("CAIRN_JAVA_OPTS", javaOptions);
        diskModel.attach(server, scratch);
        (limit == null ? server : server.within(limit)).start();
        return server;
    }

    private List<Workload> workloads() {
        return parsed(() -> {
            List<Workload> all = new ArrayList<>();
            for (String distribution : distributions) {
                for (String mix : mixes) {
                    pipelines.forEach(
                            pipeline -> all.add(new Workload(Mix.of(mix), Distribution.of(distribution), pipeline)));
                }
            }
            return all;
        });
    }

    private <T> T parsed(java.util.function.Supplier<T> parser) {
        try {
            return parser.get();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        }
    }

    private static String disk(Path directory) throws IOException, InterruptedException {
        return String.format(
                Locale.ROOT,
                "%,.0f random 4 KiB reads/s with one thread, %,.0f with 32 threads",
                DiskReads.perSecond(directory, 1, DISK_SECONDS),
                DiskReads.perSecond(directory, 32, DISK_SECONDS));
    }

    private String raw(ServerProcess cairn, @Nullable MemoryLimit limit) throws IOException, InterruptedException {
        progress.status("reading directly from RocksDB");
        long cacheBytes = Long.parseLong(Objects.requireNonNull(
                cairn.info("memory", "memory_block_cache_target"), "INFO has no block cache size"));
        cairn.stop();
        return String.format(
                Locale.ROOT,
                "%,.0f reads/s of the same data with the same block cache size and %d threads",
                RawReads.perSecond(cairn.directory(), limit, cacheBytes, keys),
                RawReads.THREADS);
    }

    private void measure(Turns turns, List<Workload> workloads, List<Pace> paces, Report report)
            throws IOException, InterruptedException {
        List<Contender> contenders = turns.contenders();
        ResultTable table = new ResultTable(
                "Requests",
                "what",
                "server",
                "rate",
                "requests/s",
                "CPU µs",
                "p50 ms",
                "p99 ms",
                "p99.9 ms",
                "max ms",
                "min requests/s",
                "bytes read / written",
                "misses");
        List<Chart> overTime = new ArrayList<>();
        // All rounds of a workload come first, so that the compactions after writes do not affect earlier workloads.
        for (Workload workload : workloads) {
            for (int round = 1; round <= rounds; round++) {
                Chart chart = new Chart(
                        "Over time: " + workload,
                        "requests/s",
                        IntStream.rangeClosed(1, seconds)
                                .mapToObj(Integer::toString)
                                .toList());
                for (Contender contender : contenders) {
                    turns.giveTo(contender);
                    double max = 0;
                    for (Pace pace : paces) {
                        Pace chosen = pace.after(max);
                        Load.Outcome outcome = measure(contender, workload, chosen, table);
                        max = Math.max(max, outcome.perSecond());
                        chart.series(contender.name() + " " + chosen, overTime(outcome));
                        throughput
                                .computeIfAbsent(
                                        workload + "|" + contender.name() + " " + pace, any -> new ArrayList<>())
                                .add(outcome.perSecond());
                    }
                }
                if (round == rounds) {
                    overTime.add(chart);
                }
            }
        }
        report.table(table);
        report.chart(summary(contenders, workloads, paces));
        overTime.forEach(report::chart);
    }

    private Load.Outcome measure(Contender contender, Workload workload, Pace pace, ResultTable table)
            throws IOException {
        if (pace.share() > 0 && pace.perSecond() == 0) {
            throw new ParameterException(spec.commandLine(), "a percentage in --rates must come after max");
        }
        progress.status(workload + "  " + contender.name() + "  " + pace);
        long count = keysNow.getOrDefault(contender.name(), keys);
        // Use a new seed each time, because the previous measurement's keys are now cached.
        Requests requests = new Requests(workload.mix(), workload.distribution(), count, size, System.nanoTime());
        Usage before = Usage.of(contender);
        Load.Outcome outcome = new Load(requests, workload.pipeline(), pace.perSecond())
                .run(contender.host(), contender.port(), clients, seconds);
        Usage used = Usage.of(contender).since(before);
        keysNow.put(contender.name(), requests.keys());
        Histogram micros = outcome.micros();
        table.row(
                workload.toString(),
                contender.name(),
                pace.toString(),
                String.format(Locale.ROOT, "%,.0f", outcome.perSecond()),
                used.cpuPer(outcome.done()),
                millis(micros.getValueAtPercentile(50)),
                millis(micros.getValueAtPercentile(99)),
                millis(micros.getValueAtPercentile(99.9)),
                millis(micros.getMaxValue()),
                String.format(Locale.ROOT, "%,d", outcome.slowestSecond()),
                used.bytesPer(outcome.done()),
                String.format(Locale.ROOT, "%,d", outcome.missing()));
        progress.line(String.format(
                Locale.ROOT, "%-22s %-10s %-8s %,10.0f/s", workload, contender.name(), pace, outcome.perSecond()));
        return outcome;
    }

    private static String millis(long micros) {
        return String.format(Locale.ROOT, "%,.2f", micros / 1000.0);
    }

    private List<Spread> overTime(Load.Outcome outcome) {
        List<Long> each = outcome.eachSecond();
        return IntStream.range(0, seconds)
                .mapToObj(second -> Spread.of(second < each.size() ? each.get(second) : 0.0))
                .toList();
    }

    private Chart summary(List<Contender> contenders, List<Workload> workloads, List<Pace> paces) {
        Chart chart = new Chart(
                "Throughput",
                "requests/s",
                workloads.stream().map(Workload::toString).toList());
        for (Contender contender : contenders) {
            for (Pace pace : paces) {
                String name = contender.name() + " " + pace;
                chart.series(
                        name,
                        workloads.stream()
                                .map(workload ->
                                        Spread.of(throughput.getOrDefault(workload + "|" + name, List.of(Double.NaN))))
                                .toList());
            }
        }
        return chart;
    }
}
