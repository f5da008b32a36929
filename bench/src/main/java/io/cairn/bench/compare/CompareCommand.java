package io.cairn.bench.compare;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.Distribution;
import io.cairn.bench.load.Mix;
import io.cairn.bench.load.RedisBenchmark;
import io.cairn.bench.process.Contender;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Usage;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Report;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import redis.clients.jedis.Jedis;

/**
 * {@code cairn-bench compare}: measures several servers under the same workloads, in the same run.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "compare",
        mixinStandardHelpOptions = true,
        description = "Compares servers under the same workloads. They hold the same data and take turns.")
public final class CompareCommand extends Benchmark {

    @Mixin
    private Servers servers = new Servers();

    @Option(
            names = "--latency",
            paramLabel = "RATE",
            split = ",",
            description = "First measure the latency at this many requests per second, from the scheduled send time:"
                    + " half GET and half SET of uniformly chosen keys, without pipelining.")
    private List<Integer> latencyRates = List.of();

    @Option(
            names = "--workloads",
            split = ",",
            defaultValue = "set,get",
            description = "Tests of redis-benchmark -t, or none. With --elements, or written as TEST:ELEMENTS: incr,"
                    + " mset, lpush, lpop, rpop, lrange_100, sadd, spop, hset, hgetall, zadd, zpopmin, zrange, zscore,"
                    + " zrank, zcount, xadd, xlen, xrevrange, bf_add, del (one request per round, which deletes a set),"
                    + " and hset_grow, sadd_grow and zadd_grow, which start each round with an empty collection and draw"
                    + " from that many elements.")
    private List<String> tests = List.of();

    @Option(
            names = "--elements",
            split = ",",
            defaultValue = "0",
            description = "Size of the preloaded collection that each test uses (the number of keys for incr, mset and"
                    + " hgetall). 0 runs redis-benchmark's built-in test.")
    private List<Long> elements = List.of();

    @Option(names = "--requests", description = "Requests per round of a test.")
    private int requests = 1_000_000;

    @Option(
            names = "--mixes",
            split = ",",
            description = "Requests on the preloaded keys: read, write, exists, expire, or a mix of YCSB: a (half"
                    + " reads, half writes), b (95 %% reads), c (reads), d (5 %% new keys), e (MGET of up to 100 keys,"
                    + " 5 %% new keys), f (half of the reads followed by a write).")
    private List<Mix> mixes = List.of();

    @Option(
            names = "--distributions",
            split = ",",
            defaultValue = "uniform",
            description = "Key distributions of the mixes: uniform, zipfian, latest.")
    private List<Distribution> distributions = List.of();

    @Option(
            names = "--rates",
            split = ",",
            defaultValue = "max",
            description = "Rates of the mixes. max: closed loop; a number: requests per second, with latency measured"
                    + " from the scheduled time; 50%%: that share of the result of max.")
    private List<String> rates = List.of();

    @Option(names = "--seconds", description = "Time per round of --latency and of a mix.")
    private int seconds = 10;

    @Option(names = "--scan", description = "After loading, measure a SCAN of all keys.")
    private boolean scans;

    @Option(names = "--pipeline", split = ",", defaultValue = "1,16", description = "Pipeline depth.")
    private List<Integer> pipelines = List.of();

    @Option(names = "--rounds", description = "Measured rounds.")
    private int rounds = 5;

    @Option(names = "--warmup", description = "Warm-up rounds, which are not reported.")
    private int warmup = 1;

    @Option(names = "--peer-warmup", description = "How many of them Redis and Valkey take part in. Default: all")
    private int peerWarmup = Integer.MAX_VALUE;

    @Option(names = "--clients", description = "Connections.")
    private int clients = 50;

    @Option(names = "--keys", description = "Preloaded keys.")
    private int keys = 1_000_000;

    @Option(names = "--size", description = "Value size in bytes.")
    private int size = 100;

    @Option(names = "--loaded", description = "The --against servers already have the keys.")
    private boolean areLoaded;

    @Option(names = "--settle", description = "Idle milliseconds before each measurement.")
    private long settleMillis = 500;

    @Option(names = "--out", description = "Report file.")
    private Path out = Path.of("bench-report.html");

    @Option(names = "--chart", paramLabel = "FILE", description = "Also draw the results as SVG.")
    private @Nullable Path chart;

    @Mixin
    private FigureFile figures = new FigureFile();

    /** Runs the comparison. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        List<Workload> workloads = new ArrayList<>();
        try {
            servers.validate();
            workloads.addAll(mixWorkloads());
            workloads.addAll(commandWorkloads());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        }
        Report report = describe(workloads);
        try (Fleet fleet = new Fleet()) {
            List<Contender> contenders = servers.start(fleet, report);
            if (scans || workloads.stream().anyMatch(CompareCommand::needsKeys)) {
                load(contenders, report);
            }
            List<Results> all = new ArrayList<>();
            for (Workload workload : workloads) {
                if (isSupported(workload, contenders)) {
                    all.add(measure(workload, contenders, warmup, rounds));
                }
            }
            all.forEach(results -> report.table(results.table()));
            List<String> names = contenders.stream().map(Contender::name).toList();
            new Charts(names, all).addTo(report, servers.references());
            if (chart != null) {
                Files.writeString(chart, ComparisonChart.draw(names, all));
            }
        }
        report.publish(out, output());
        return 0;
    }

    private List<Workload> mixWorkloads() {
        List<Pace> paces = Pace.parse(rates);
        MixWorkload.Setup setup = new MixWorkload.Setup(new Keys(keys, size), clients, seconds);
        List<Workload> workloads = new ArrayList<>();
        for (Pace pace : Pace.parse(latencyRates.stream().map(String::valueOf).toList())) {
            workloads.add(new MixWorkload(setup, Mix.A, Distribution.UNIFORM, 1, pace));
        }
        for (Distribution distribution : distributions) {
            for (Mix mix : mixes) {
                for (int pipeline : pipelines) {
                    paces.forEach(pace -> workloads.add(new MixWorkload(setup, mix, distribution, pipeline, pace)));
                }
            }
        }
        if (mixes.isEmpty()) {
            refuseWithout("--mixes", "--distributions", "--rates");
        }
        if (workloads.isEmpty()) {
            refuseWithout("--latency or --mixes", "--seconds");
        }
        return workloads;
    }

    private List<Workload> commandWorkloads() {
        if (tests.equals(List.of("none"))) {
            refuseWithout("--workloads", "--elements", "--requests");
            return List.of();
        }
        CommandWorkload.Setup setup =
                new CommandWorkload.Setup(new RedisBenchmark(requests, clients, keys, size), progress);
        List<Workload> workloads = new ArrayList<>();
        for (int pipeline : pipelines) {
            for (long count : elements) {
                for (String test : tests) {
                    String[] parts = test.split(":", 2);
                    long own = parts.length == 1 ? count : Long.parseLong(parts[1]);
                    workloads.add(new CommandWorkload(setup, parts[0], pipeline, own));
                }
            }
        }
        return workloads.stream().distinct().toList();
    }

    /** Refuses options that would have no effect. */
    private void refuseWithout(String missing, String... options) {
        for (String option : options) {
            if (spec.commandLine().getParseResult().hasMatchedOption(option)) {
                throw new IllegalArgumentException(option + " needs " + missing);
            }
        }
    }

    private static boolean needsKeys(Workload workload) {
        return !(workload instanceof CommandWorkload command) || command.elements() == 0;
    }

    private Report describe(List<Workload> workloads) throws IOException {
        Report report = new Report("Cairn: comparison of servers")
                .fact(
                        "arguments",
                        String.join(" ", spec.commandLine().getParseResult().originalArgs()))
                .fact("clients", clients + " connections, values of " + size + " bytes")
                .fact("rounds", rounds + " after " + warmup + " to warm up, in rotating order")
                .note("Client and servers share the CPUs, so a multithreaded server leaves less for the client.")
                .note("Ratios are computed per round; the table shows their median, not the ratio of medians.");
        if (workloads.stream().anyMatch(MixWorkload.class::isInstance)) {
            report.fact("mixes", seconds + " s per round")
                    .note(
                            "At a fixed rate, latency is measured from the scheduled send time. The percentiles of a mix cover all rounds.")
                    .note("A latency up to the client pause can be due to the client, or to its waiting for a CPU.");
        }
        if (workloads.stream().anyMatch(CommandWorkload.class::isInstance)) {
            report.fact("tests", RedisBenchmark.version() + ", " + requests + " requests per round");
        }
        return report;
    }

    private void load(List<Contender> contenders, Report report) throws IOException, InterruptedException {
        List<Contender> empty = contenders.stream()
                .filter(contender -> !areLoaded || contender.process() != null)
                .toList();
        report.fact("preloaded keys", text("%,d", keys));
        report.table(
                measure(new Keys.Loading(new Keys(keys, size)), empty, 0, 1).table());
        if (scans) {
            report.table(measure(new Keys.Scan(), contenders, 0, 1).table());
        }
    }

    private boolean isSupported(Workload workload, List<Contender> contenders)
            throws IOException, InterruptedException {
        for (Contender contender : contenders) {
            servers.switchTo(contender);
            if (workload instanceof CommandWorkload command && !command.isSupportedBy(contender)) {
                progress.line("skipping " + workload.name() + ", which is not supported by " + contender.name());
                return false;
            }
        }
        return true;
    }

    /** Runs all rounds of a workload, so that the compactions after later writes cannot affect it. */
    private Results measure(Workload workload, List<Contender> contenders, int unreported, int reported)
            throws IOException, InterruptedException {
        Results results =
                new Results(workload, contenders.stream().map(Contender::name).toList(), servers.references());
        List<Contender> order = new ArrayList<>(contenders);
        for (int round = 1 - unreported; round <= reported; round++) {
            for (Contender contender : order) {
                if (round <= 0 && -round >= peerWarmup && servers.isPeer(contender)) {
                    continue;
                }
                Sample sample = sample(workload, contender);
                if (round > 0) {
                    results.add(contender.name(), sample);
                }
                progress.line(text(
                        "%-10s %-28s %-12s %10s/s",
                        round > 0 ? "round " + round + "/" + reported : "warm-up",
                        workload.name(),
                        contender.name(),
                        Figure.RATE.format(sample.get(Figure.RATE))));
            }
            Collections.rotate(order, -1);
        }
        results.addTo(figures);
        return results;
    }

    /** Runs one round on one server, and adds what it has cost the server. */
    private Sample sample(Workload workload, Contender contender) throws IOException, InterruptedException {
        servers.switchTo(contender);
        workload.prepare(contender);
        Thread.sleep(settleMillis);
        Usage before = Usage.of(contender);
        Sample sample = workload.run(contender);
        Usage used = Usage.of(contender).since(before);
        try (Jedis client = contender.client()) {
            sample.with(Figure.KEYS, (double) client.dbSize());
        }
        double count = (double) sample.requests();
        return sample.with(Figure.CPU, used.cpuNanos() / 1e3 / count)
                .with(Figure.RESIDENT, Usage.residentBytes(contender) / 1e6)
                .with(Figure.READ, used.readBytes() / count)
                .with(Figure.WRITTEN, used.writtenBytes() / count);
    }
}
