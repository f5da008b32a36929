package io.cairn.bench.cluster;

import io.cairn.bench.load.Distribution;
import io.cairn.bench.load.Load;
import io.cairn.bench.load.Mix;
import io.cairn.bench.load.Requests;
import io.cairn.bench.process.Endpoint;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench group}: the write rate of a standalone group, and its pause at a failover.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "group",
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        description = "Measures the write rate of a standalone group of three nodes, and its pause at a failover.")
public final class GroupCommand extends Benchmark {
    private static final int CLIENTS = 50;
    private static final int PIPELINE = 16;
    private static final int VALUE_BYTES = 100;

    @Option(names = "--keys", description = "The number of keys that are written.")
    private int keys = 100_000;

    @Option(names = "--warmup", description = "Seconds of unmeasured writes.")
    private int warmupSeconds = 30;

    @Option(names = "--seconds", description = "Time per round of writes.")
    private int seconds = 5;

    @Option(names = "--rounds", description = "Rounds per workload, and failovers per signal.")
    private int rounds = 3;

    @Option(names = "--node-timeout", paramLabel = "MILLIS", description = "The cluster-node-timeout of the nodes.")
    private int nodeTimeoutMillis = 2000;

    @Mixin
    private FigureFile figures = new FigureFile();

    /** Runs the rounds. The exit status is 1 if an acknowledged write was lost. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        require(keys >= 1 && seconds >= 1 && rounds >= 1, "--keys, --seconds and --rounds must be at least 1");
        try (Fleet fleet = new Fleet()) {
            LocalGroup group = LocalGroup.start(fleet, "--cluster-node-timeout", Integer.toString(nodeTimeoutMillis));
            write(group.endpoint(group.awaitInSync()), CLIENTS, PIPELINE, warmupSeconds);
            measureWrites(group, "50 clients, P=16", CLIENTS, PIPELINE);
            measureWrites(group, "50 clients, P=1", CLIENTS, 1);
            measureWrites(group, "1 client, P=1", 1, 1);
            int lost = measureFailovers(group, "SIGTERM", ProcessHandle::destroy)
                    + measureFailovers(group, "kill -9", ProcessHandle::destroyForcibly);
            return lost == 0 ? 0 : 1;
        }
    }

    private Load.Outcome write(Endpoint primary, int clients, int pipeline, int duration) throws IOException {
        Requests requests = new Requests(Mix.WRITE, Distribution.UNIFORM, keys, VALUE_BYTES, System.nanoTime());
        return new Load(requests, pipeline, 0).run("127.0.0.1", primary.port(), clients, duration);
    }

    private void measureWrites(LocalGroup group, String workload, int clients, int pipeline)
            throws IOException, InterruptedException {
        ServerProcess primary = group.awaitInSync();
        List<Double> rates = new ArrayList<>();
        Histogram micros = new Histogram(3);
        for (int round = 0; round < rounds; round++) {
            Load.Outcome outcome = write(group.endpoint(primary), clients, pipeline, seconds);
            rates.add(outcome.perSecond());
            micros.add(outcome.micros());
        }
        report(workload, FigureFile.RATE, Spread.of(rates));
        report(workload, FigureFile.P50, Spread.of(micros.getValueAtPercentile(50) / 1e3));
        report(workload, FigureFile.P99, Spread.of(micros.getValueAtPercentile(99) / 1e3));
    }

    /** Returns the number of lost writes. */
    private int measureFailovers(LocalGroup group, String name, Consumer<ProcessHandle> signal)
            throws IOException, InterruptedException {
        FailoverWriter writer = new FailoverWriter(name);
        List<Double> pauses = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            ServerProcess primary = group.awaitInSync();
            ProcessHandle process = ProcessHandle.of(primary.pid()).orElseThrow();
            pauses.add(writer.pause(group.endpoint(group.others(primary).get(0)), process, signal));
            primary.start();
        }
        int lost = writer.lost(group.endpoint(group.awaitInSync()));
        report(name, FigureFile.SECONDS, Spread.of(pauses));
        report(name, FigureFile.ACKNOWLEDGED, Spread.of(writer.acknowledged()));
        report(name, FigureFile.LOST, Spread.of(lost));
        return lost;
    }

    private void report(String workload, String quantity, Spread value) {
        figures.add(workload, "cairn", quantity, value);
        PrintWriter out = output();
        out.printf(Locale.ROOT, "%-16s | %-19s | %s%n", workload, quantity, value.text());
        out.flush();
    }
}
