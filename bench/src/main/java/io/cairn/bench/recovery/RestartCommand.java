package io.cairn.bench.recovery;

import static io.cairn.bench.process.Poll.secondsSince;
import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.AcknowledgedWriter;
import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.Turn;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.Chart;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import redis.clients.jedis.Jedis;

/**
 * {@code cairn-bench restart}: the time from restarting a server that was killed under load to its first GET reply.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "restart",
        mixinStandardHelpOptions = true,
        description = "Kills a server under write load, restarts it, and verifies every acknowledged write.")
public final class RestartCommand extends Benchmark {
    private static final int WRITERS = 4;

    @Option(
            names = "--servers",
            split = ",",
            defaultValue = "cairn,redis",
            description = "cairn, redis (AOF everysec).")
    private List<String> servers = List.of();

    @Option(names = "--peer", description = "The Redis of cairn-peers, such as redis-8.6. Default: the one on the PATH")
    private @Nullable String peer;

    @Option(
            names = "--baseline",
            paramLabel = "CHECKOUT",
            description = "Another checkout of Cairn, which takes turns with the servers.")
    private @Nullable Path baseline;

    @Option(names = "--keys", description = "Preloaded keys.")
    private long keys = 3_000_000;

    @Option(names = "--size", description = "Value size in bytes.")
    private int size = 100;

    @Option(names = "--rounds", description = "Kills of each server.")
    private int rounds = 3;

    @Option(names = "--write-millis", description = "Write duration before each kill.")
    private long writeMillis = 3000;

    @Option(
            names = "--writes",
            description = "Acknowledged writes before each kill, in place of --write-millis. All servers then restart"
                    + " with about the same number of keys.")
    private long writes;

    @Option(names = "--out", description = "Report file.")
    private Path out = Path.of("bench-report.html");

    @Mixin
    private FigureFile figures = new FigureFile();

    private record Restart(double seconds, long acknowledged, long missing) {}

    /** Runs the rounds. The exit status is 1 if Cairn has lost an acknowledged write. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        List<List<Restart>> found;
        try (Fleet fleet = new Fleet()) {
            for (String name : servers) {
                load(fleet, Kind.of(name).product(peer, ""));
            }
            if (baseline != null) {
                load(fleet, Product.baseline(baseline));
            }
            found = Turn.rotate(fleet.servers(), rounds, this::restart);
            report(fleet.servers().stream().map(ServerProcess::name).toList(), found);
        }
        boolean lost = false;
        for (int i = 0; i < servers.size(); i++) {
            // Redis is expected to lose some: it delays AOF writes during a slow fsync.
            lost |= Kind.of(servers.get(i)) == Kind.CAIRN
                    && found.get(i).stream().anyMatch(restart -> restart.missing() > 0);
        }
        return lost ? 1 : 0;
    }

    private void load(Fleet fleet, Product product) throws IOException, InterruptedException {
        progress.status("loading " + keys + " keys into " + product.name());
        ServerProcess server = fleet.start(product.withAof());
        new KeyLoader(size, 1).load("127.0.0.1", server.port(), 0, keys);
        server.suspend();
    }

    private void awaitWrites(ServerProcess server, List<AcknowledgedWriter> writers)
            throws IOException, InterruptedException {
        while (acknowledged(writers) < writes) {
            if (!writers.stream().allMatch(AcknowledgedWriter::isWriting)) {
                throw new IOException("a write to " + server.name() + " failed before the kill");
            }
            Thread.sleep(1);
        }
    }

    private static long acknowledged(List<AcknowledgedWriter> writers) {
        return writers.stream().mapToLong(AcknowledgedWriter::acknowledged).sum();
    }

    private Restart restart(ServerProcess server, int round) throws IOException, InterruptedException {
        server.resume();
        List<AcknowledgedWriter> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            writers.add(new AcknowledgedWriter(server.client(), "round" + round + ":" + i + ":", size));
        }
        progress.status("writing to " + server.name());
        writers.forEach(AcknowledgedWriter::start);
        if (writes > 0) {
            awaitWrites(server, writers);
        } else {
            Thread.sleep(writeMillis);
        }
        server.kill();
        for (AcknowledgedWriter writer : writers) {
            writer.join();
        }
        long started = System.nanoTime();
        server.start();
        double seconds;
        long missing = 0;
        try (Jedis jedis = server.client()) {
            if (jedis.get(KeyLoader.name("key:", keys / 2)) == null) {
                missing++;
            }
            seconds = secondsSince(started);
            for (AcknowledgedWriter writer : writers) {
                missing += writer.missing(jedis);
            }
        }
        missing += Math.max(0, keys - server.keys());
        server.suspend(); // its cache warm-up and compactions would slow down the next server
        long acknowledged = acknowledged(writers);
        progress.line(text(
                "round %d/%d  %-8s %.2f s, %,d acknowledged, %d missing",
                round, rounds, server.name(), seconds, acknowledged, missing));
        return new Restart(seconds, acknowledged, missing);
    }

    private void report(List<String> names, List<List<Restart>> found) throws IOException {
        Report report = new Report("Cairn: restart after kill -9 under load")
                .fact(
                        "data",
                        text(
                                "%,d keys of %d bytes, and what %d writers added in %s before each kill",
                                keys, size, WRITERS, writes > 0 ? text("%,d writes", writes) : writeMillis + " ms"))
                .fact("rounds", rounds)
                .note("Time runs from process start, including the launcher and JVM startup, to the first GET reply.")
                .note("While one server is measured, the others are suspended.")
                .note("A killed process loses nothing that it has passed to the kernel, so this does not test power"
                        + " failure. Redis loses the writes that it delayed during an AOF fsync.");
        ResultTable table = new ResultTable("Restart", "server", "seconds", "min", "max", "acknowledged", "missing");
        Chart chart = new Chart("Start to first GET (median, lowest and highest)", "seconds", names);
        List<Spread> spreads = new ArrayList<>();
        for (int i = 0; i < names.size(); i++) {
            List<Restart> restarts = found.get(i);
            Spread spread = Spread.of(restarts, Restart::seconds);
            spreads.add(spread);
            long acknowledged =
                    restarts.stream().mapToLong(Restart::acknowledged).sum();
            long missing = restarts.stream().mapToLong(Restart::missing).sum();
            figures.add("restart", names.get(i), FigureFile.SECONDS, spread);
            if (i > 0) {
                Spread ratios = Spread.ofRatios(found.get(0), restarts, Restart::seconds);
                figures.add("restart", names.get(0), FigureFile.ratio(FigureFile.SECONDS, names.get(i)), ratios);
            }
            figures.add("restart", names.get(i), FigureFile.ACKNOWLEDGED, (double) acknowledged);
            figures.add("restart", names.get(i), FigureFile.LOST, (double) missing);
            table.row(names.get(i), spread.cells("%.2f"), text("%,d", acknowledged), text("%,d", missing));
        }
        report.table(table).chart(chart.series("restart", spreads)).publish(out, output());
    }
}
