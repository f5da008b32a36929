package io.cairn.bench.compare;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.Background;
import io.cairn.bench.load.Distribution;
import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.Load;
import io.cairn.bench.load.Mix;
import io.cairn.bench.load.Requests;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.Chart;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench event-loops}: the throughput of SET and GET against the number of event loops.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "event-loops",
        mixinStandardHelpOptions = true,
        description = "Draws the throughput of SET and GET against the number of event loops (io-threads).")
public final class EventLoopsCommand extends Benchmark {
    private static final int LOOPS_MAX = 64;

    private static final int LOOPS_PER_CLIENT_THREAD = 2;

    /** The measured commands. Reads come second, so that they find the cache warm. */
    private enum Request {
        SET(Mix.WRITE),
        GET(Mix.READ);

        private final Mix mix;

        Request(Mix mix) {
            this.mix = mix;
        }
    }

    private record Point(Request request, int loops, Spread perSecond, double cpuMicros, double cpus) {}

    private record Round(long requests, double perSecond) {}

    @Option(
            names = "--loops",
            split = ",",
            description = "Numbers of event loops. Default: 1, 2, 4 and so on, and the number of CPUs")
    private List<Integer> loops = defaultLoops(Runtime.getRuntime().availableProcessors());

    @Option(names = "--mode", description = "disk, memory-wal or memory.")
    private String mode = "disk";

    @Option(names = "--keys", description = "Number of keys.")
    private int keys = 1_000_000;

    @Option(names = "--size", description = "Bytes per value.")
    private int valueBytes = 100;

    @Option(names = "--clients", description = "Connections per event loop.")
    private int clientsPerLoop = 25;

    @Option(names = "--pipeline", description = "Pipeline depth.")
    private int pipeline = 16;

    @Option(names = "--warmup", defaultValue = "10", description = "Seconds before the rounds.")
    private double warmupSeconds;

    @Option(names = "--seconds", defaultValue = "5", description = "Duration of a round.")
    private double seconds;

    @Option(names = "--rounds", description = "Rounds per result.")
    private int rounds = 3;

    @Option(names = "--out", description = "Report file.")
    private Path out = Path.of("bench-report.html");

    private long seed;

    static List<Integer> defaultLoops(int processors) {
        int most = Math.min(LOOPS_MAX, processors);
        return IntStream.rangeClosed(1, most)
                .filter(count -> Integer.bitCount(count) == 1 || count == most)
                .boxed()
                .toList();
    }

    /** Starts a new server for each number of event loops, which cannot change while it runs. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        Mode chosen = validatedMode();
        List<Point> points = new ArrayList<>();
        for (int count : loops) {
            try (Fleet fleet = new Fleet()) {
                ServerProcess server =
                        fleet.start(chosen.product(Scratch.root()).with("--io-threads", Integer.toString(count)));
                new KeyLoader(valueBytes, 1).load("127.0.0.1", server.port(), 0, keys);
                for (Request request : Request.values()) {
                    progress.status(request + " with io-threads " + count);
                    points.add(measure(server, request, count));
                }
            }
        }
        report(points).publish(out, output());
        return 0;
    }

    private Mode validatedMode() {
        require(
                loops.stream().noneMatch(count -> count < 1 || count > LOOPS_MAX),
                "--loops must be between 1 and " + LOOPS_MAX);
        require(
                keys >= 1 && clientsPerLoop >= 1 && pipeline >= 1 && rounds >= 1 && seconds > 0,
                "--keys, --clients, --pipeline, --rounds and --seconds must be positive");
        require(List.of("disk", "memory-wal", "memory").contains(mode), "--mode must be disk, memory-wal or memory");
        return Mode.of(mode);
    }

    private Point measure(ServerProcess server, Request request, int count) throws IOException, InterruptedException {
        run(server, request, count, warmupSeconds);
        List<Double> rates = new ArrayList<>();
        long requests = 0;
        long cpuBefore = server.cpuNanos();
        for (int i = 0; i < rounds; i++) {
            Round round = run(server, request, count, seconds);
            rates.add(round.perSecond);
            requests += round.requests;
        }
        double cpuNanos = (double) (server.cpuNanos() - cpuBefore);
        return new Point(
                request, count, Spread.of(rates), cpuNanos / 1e3 / requests, cpuNanos / 1e9 / (rounds * seconds));
    }

    /** Sends requests from several threads, because a single one would limit a server with many event loops. */
    private Round run(ServerProcess server, Request request, int count, double duration)
            throws IOException, InterruptedException {
        int threads = (count + LOOPS_PER_CLIENT_THREAD - 1) / LOOPS_PER_CLIENT_THREAD;
        int connections = Math.max(1, clientsPerLoop * count / threads);
        List<Load> loads = new ArrayList<>();
        for (int i = 0; i < threads; i++) {
            loads.add(new Load(new Requests(request.mix, Distribution.UNIFORM, keys, valueBytes, ++seed), pipeline, 0));
        }
        List<Background<Load.Outcome>> clients = loads.stream()
                .map(load ->
                        new Background<>("client", () -> load.run("127.0.0.1", server.port(), connections, duration)))
                .toList();
        long requests = 0;
        double perSecond = 0;
        for (Background<Load.Outcome> client : clients) {
            requests += client.result().done();
            perSecond += client.result().perSecond();
        }
        return new Round(requests, perSecond);
    }

    private Report report(List<Point> points) {
        Report report = new Report("Cairn: throughput against the number of event loops")
                .fact("server", "mode " + mode)
                .fact("data", text("%,d keys, values of %,d bytes", keys, valueBytes))
                .fact("clients", text("%d connections per event loop, pipelines of %d", clientsPerLoop, pipeline))
                .note(
                        "The clients share the CPUs with the server. A result is limited by the machine once both use all of them.");
        Chart chart = new Chart(
                "Throughput by the number of event loops",
                "requests/s",
                loops.stream().map(String::valueOf).toList());
        for (Request request : Request.values()) {
            List<Point> series =
                    points.stream().filter(point -> point.request == request).toList();
            ResultTable table = new ResultTable(
                    request.name(), "event loops", "requests/s", "ratio to the first", "CPU µs", "server CPUs");
            for (Point point : series) {
                table.row(
                        Integer.toString(point.loops),
                        text("%,.0f", point.perSecond.median()),
                        text(
                                "%.2f",
                                point.perSecond.median()
                                        / series.get(0).perSecond.median()),
                        text("%.1f", point.cpuMicros),
                        text("%.1f", point.cpus));
            }
            report.table(table);
            chart.series(request.name(), series.stream().map(Point::perSecond).toList());
        }
        return report.chart(chart);
    }
}
