package io.cairn.bench.recovery;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.RedisBenchmark;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import redis.clients.jedis.Jedis;

/**
 * {@code cairn-bench first-seconds}: the throughput right after a crash and restart, relative to before.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "first-seconds",
        mixinStandardHelpOptions = true,
        description = "Kills a server under load, restarts it, and measures the throughput in each following second.")
public final class FirstSecondsCommand extends Benchmark {
    private static final int PIPELINE = 16;

    @Option(names = "--server", description = "cairn or redis.")
    private String server = "cairn";

    @Option(names = "--baseline", paramLabel = "CHECKOUT", description = "Also measure another checkout of Cairn.")
    private @Nullable Path baseline;

    @Option(
            names = "--workloads",
            split = ",",
            defaultValue = "set,get,hset,sadd,incr",
            description = "Tests of redis-benchmark.")
    private List<String> workloads = List.of();

    @Option(names = "--keys", description = "Keys, or elements.")
    private int keys = 1_000_000;

    @Option(names = "--seconds", description = "Duration of each phase.")
    private int seconds = 10;

    @Option(names = "--out", description = "Report file.")
    private Path out = Path.of("bench-report.html");

    /** One second of a workload. */
    private record Second(double seconds, long requests, long cpuNanos) {
        static Second sum(List<Second> all) {
            return new Second(
                    all.stream().mapToDouble(Second::seconds).sum(),
                    all.stream().mapToLong(Second::requests).sum(),
                    all.stream().mapToLong(Second::cpuNanos).sum());
        }

        double perSecond() {
            return requests / seconds;
        }

        String rateAndCpuTime() {
            return text("%,.0f/s, %.1f µs", perSecond(), cpuNanos / 1e3 / requests);
        }
    }

    /** Runs the workloads in sequence. The servers take turns, and each is suspended while the other is measured. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        ResultTable table = new ResultTable(
                "Throughput and CPU time per request, before the kill and after the restart",
                "workload",
                "server",
                "before",
                "start, ms",
                "first GET, ms",
                "after",
                "relative",
                "each second");
        try (Fleet fleet = new Fleet()) {
            fleet.add(Kind.of(server).product(null, "").with("--appendonly", "yes"), 0);
            if (baseline != null) {
                fleet.add(Product.baseline(baseline).with("--appendonly", "yes"), 0);
            }
            measureAll(fleet.servers(), table);
        }
        new Report("Cairn: the first seconds after a restart")
                .fact("data", text("%,d keys or elements, values of 100 bytes, pipelines of %d", keys, PIPELINE))
                .table(table)
                .publish(out, output());
        return 0;
    }

    private void measureAll(List<ServerProcess> servers, ResultTable table) throws IOException, InterruptedException {
        for (ServerProcess process : servers) {
            process.start();
            new KeyLoader(100, 1).load("127.0.0.1", process.port(), 0, keys);
            process.suspend();
        }
        for (String workload : workloads) {
            progress.status(workload);
            for (ServerProcess process : servers) {
                process.resume();
                measure(process, workload, table);
                process.suspend();
            }
        }
    }

    private void measure(ServerProcess process, String workload, ResultTable table)
            throws IOException, InterruptedException {
        Second before = Second.sum(requests(process, workload).subList(seconds / 2, seconds));
        process.kill();
        long startMillis = process.start();
        long askedNanos = System.nanoTime();
        try (Jedis client = process.client()) {
            client.get(KeyLoader.name("key:", keys / 3));
        }
        double firstMillis = (System.nanoTime() - askedNanos) / 1e6;
        List<Second> after = requests(process, workload);
        List<String> row = List.of(
                workload.toUpperCase(Locale.ROOT),
                process.name(),
                before.rateAndCpuTime(),
                text("%,d", startMillis),
                text("%,.0f", firstMillis),
                Second.sum(after).rateAndCpuTime(),
                text("%.2f", Second.sum(after).perSecond() / before.perSecond()),
                after.stream()
                        .map(second -> text("%.2f", second.perSecond() / before.perSecond()))
                        .collect(Collectors.joining(" ")));
        progress.line(String.join(" | ", row));
        table.row(row);
    }

    /** Runs a workload, and returns each of its seconds. */
    private List<Second> requests(ServerProcess process, String workload) throws IOException, InterruptedException {
        Process load = new RedisBenchmark(Integer.MAX_VALUE, 50, keys, 100)
                .start("127.0.0.1", process.port(), workload, PIPELINE);
        try {
            List<Second> all = new ArrayList<>();
            long count = count(process);
            long cpuNanos = process.cpuNanos();
            long nanos = System.nanoTime();
            for (int second = 1; second <= seconds; second++) {
                Thread.sleep(1000);
                long nextCount = count(process);
                long nextCpuNanos = process.cpuNanos();
                long nextNanos = System.nanoTime();
                all.add(new Second((nextNanos - nanos) / 1e9, nextCount - count, nextCpuNanos - cpuNanos));
                count = nextCount;
                cpuNanos = nextCpuNanos;
                nanos = nextNanos;
            }
            return all;
        } finally {
            load.destroyForcibly().waitFor();
        }
    }

    private static long count(ServerProcess process) {
        return process.number("stats", "total_commands_processed");
    }
}
