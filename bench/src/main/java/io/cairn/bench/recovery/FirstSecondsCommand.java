package io.cairn.bench.recovery;

import static io.cairn.bench.recovery.ReplicationPair.text;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.RedisBenchmark;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.ProgressOutput;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code cairn-bench first-seconds}: the throughput right after a crash and restart, relative to before.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "first-seconds",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Kills a server under load, restarts it, and measures the throughput in each following second.")
public final class FirstSecondsCommand implements Callable<Integer> {
    private static final int PIPELINE = 16;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--server", defaultValue = "cairn", description = "cairn or redis. Default: ${DEFAULT-VALUE}")
    private String server = "cairn";

    @Option(
            names = "--workloads",
            split = ",",
            defaultValue = "set,get,hset,sadd,incr",
            description = "Tests of redis-benchmark. Default: ${DEFAULT-VALUE}")
    private List<String> workloads = List.of();

    @Option(names = "--keys", defaultValue = "1000000", description = "Keys, or elements. Default: ${DEFAULT-VALUE}")
    private int keys;

    @Option(names = "--seconds", defaultValue = "10", description = "Duration of each phase. Default: ${DEFAULT-VALUE}")
    private int seconds;

    @Option(names = "--out", defaultValue = "bench-report.html", description = "Report file. Default: ${DEFAULT-VALUE}")
    private Path out = Path.of("bench-report.html");

    private final ProgressOutput progress = ProgressOutput.standard();

    /** Runs the workloads in sequence. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        ResultTable table = new ResultTable(
                "Throughput after the restart, relative to before the kill",
                "workload",
                "before, requests/s",
                "all",
                "each second");
        try (Scratch scratch = Scratch.create();
                ServerProcess process = Kind.of(server).server(scratch.directory(server), "--appendonly", "yes")) {
            process.start();
            new KeyLoader(100, 1).load("127.0.0.1", process.port(), 0, keys);
            for (String workload : workloads) {
                progress.status(workload);
                List<Double> warm = requests(process, workload);
                double before = mean(warm.subList(seconds / 2, seconds));
                process.kill();
                process.start();
                List<Double> after = requests(process, workload);
                StringBuilder each = new StringBuilder();
                after.forEach(rate -> each.append(text("%.2f ", rate / before)));
                table.row(
                        workload.toUpperCase(Locale.ROOT),
                        text("%,.0f", before),
                        text("%.2f", mean(after) / before),
                        each.toString().strip());
            }
        }
        new Report("Cairn: the first seconds after a restart")
                .fact("data", text("%,d keys or elements, values of 100 bytes, pipelines of %d", keys, PIPELINE))
                .table(table)
                .publish(out, spec.commandLine().getOut());
        return 0;
    }

    private static double mean(List<Double> rates) {
        return rates.stream().mapToDouble(Double::doubleValue).average().orElseThrow();
    }

    /** Returns the request rate in each second. */
    private List<Double> requests(ServerProcess process, String workload) throws IOException, InterruptedException {
        Process load = new RedisBenchmark(Integer.MAX_VALUE, 50, keys, 100)
                .start("127.0.0.1", process.port(), workload, PIPELINE);
        try {
            List<Double> rates = new ArrayList<>();
            long count = count(process);
            long nanos = System.nanoTime();
            for (int second = 1; second <= seconds; second++) {
                Thread.sleep(1000);
                long nextCount = count(process);
                long nextNanos = System.nanoTime();
                rates.add((nextCount - count) * 1e9 / (nextNanos - nanos));
                count = nextCount;
                nanos = nextNanos;
            }
            return rates;
        } finally {
            load.destroyForcibly().waitFor();
        }
    }

    private static long count(ServerProcess process) {
        return ReplicationPair.number(process, "stats", "total_commands_processed");
    }
}
