package io.cairn.bench.recovery;

import static io.cairn.bench.recovery.ReplicationPair.secondsSince;
import static io.cairn.bench.recovery.ReplicationPair.text;

import io.cairn.bench.load.AcknowledgedWriter;
import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.process.Program;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.Signal;
import io.cairn.bench.report.Chart;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.ProgressOutput;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import redis.clients.jedis.Jedis;

/**
 * {@code cairn-bench restart}: the time from restarting a server that was killed under load to its first GET reply.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "restart",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Kills a server under write load, restarts it, and verifies every acknowledged write.")
public final class RestartCommand implements Callable<Integer> {
    private static final int WRITERS = 4;
    private static final String BASELINE = "baseline";
    private static final String[] DIRECTIVES = {
        "--appendfsync", "everysec", "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0"
    };

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--servers",
            split = ",",
            defaultValue = "cairn,redis",
            description = "cairn, redis (AOF everysec). Default: ${DEFAULT-VALUE}")
    private List<String> servers = List.of();

    @Option(names = "--peer", description = "The Redis of cairn-peers, such as redis-8.6. Default: the one on the PATH")
    private @Nullable String peer;

    @Option(
            names = "--baseline",
            paramLabel = "CHECKOUT",
            description = "Another checkout of Cairn, which takes turns with the servers.")
    private @Nullable Path baseline;

    @Option(names = "--keys", defaultValue = "3000000", description = "Preloaded keys. Default: ${DEFAULT-VALUE}")
    private long keys;

    @Option(names = "--size", defaultValue = "100", description = "Value size in bytes. Default: ${DEFAULT-VALUE}")
    private int size;

    @Option(names = "--rounds", defaultValue = "3", description = "Kills of each server. Default: ${DEFAULT-VALUE}")
    private int rounds;

    @Option(
            names = "--write-millis",
            defaultValue = "3000",
            description = "Write duration before each kill. Default: ${DEFAULT-VALUE}")
    private long writeMillis;

    @Option(names = "--out", defaultValue = "bench-report.html", description = "Report file. Default: ${DEFAULT-VALUE}")
    private Path out = Path.of("bench-report.html");

    @Mixin
    private FigureFile figures = new FigureFile();

    private final ProgressOutput progress = ProgressOutput.standard();

    private record Restart(double seconds, long acknowledged, long missing) {}

    /** Runs the rounds. The exit status is 1 if Cairn has lost an acknowledged write. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        List<List<Restart>> found = new ArrayList<>();
        List<ServerProcess> started = new ArrayList<>();
        String redis = peer == null ? "redis-server" : Program.peer(peer);
        try (Scratch scratch = Scratch.create()) {
            try {
                for (String name : servers) {
                    Kind kind = Kind.of(name);
                    started.add(kind.server(redis, scratch.directory(kind.text()), DIRECTIVES));
                }
                if (baseline != null) {
                    started.add(ServerProcess.cairn(
                            BASELINE, baseline, scratch.directory(BASELINE), ServerProcess.freePort(), DIRECTIVES));
                }
                for (ServerProcess server : started) {
                    load(server);
                    Signal.STOP.send(server);
                    found.add(new ArrayList<>());
                }
                for (int round = 1; round <= rounds; round++) {
                    for (int turn = 0; turn < started.size(); turn++) {
                        int i = (turn + round - 1) % started.size();
                        Restart restart = restart(started.get(i), round);
                        found.get(i).add(restart);
                        progress.line(text(
                                "round %d/%d  %-8s %.2f s, %,d acknowledged, %d missing",
                                round,
                                rounds,
                                started.get(i).name(),
                                restart.seconds(),
                                restart.acknowledged(),
                                restart.missing()));
                    }
                }
            } finally {
                started.forEach(ServerProcess::close);
            }
        }
        report(started.stream().map(ServerProcess::name).toList(), found);
        boolean lost = false;
        for (int i = 0; i < servers.size(); i++) {
            // Redis is expected to lose some: it delays AOF writes during a slow fsync.
            lost |= Kind.of(servers.get(i)) == Kind.CAIRN
                    && found.get(i).stream().anyMatch(restart -> restart.missing() > 0);
        }
        return lost ? 1 : 0;
    }

    private void load(ServerProcess server) throws IOException, InterruptedException {
        progress.status("loading " + keys + " keys into " + server.name());
        server.start();
        new KeyLoader(size, 1).load("127.0.0.1", server.port(), 0, keys);
    }

    private Restart restart(ServerProcess server, int round) throws IOException, InterruptedException {
        Signal.CONTINUE.send(server);
        List<AcknowledgedWriter> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            writers.add(new AcknowledgedWriter(server.client(), "round" + round + ":" + i + ":", size));
        }
        progress.status("writing to " + server.name());
        writers.forEach(AcknowledgedWriter::start);
        Thread.sleep(writeMillis);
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
        missing += Math.max(0, keys - ReplicationPair.keys(server));
        Signal.STOP.send(server); // its cache warm-up and compactions would slow down the next server
        return new Restart(
                seconds,
                writers.stream().mapToLong(AcknowledgedWriter::acknowledged).sum(),
                missing);
    }

    private void report(List<String> names, List<List<Restart>> found) throws IOException {
        Report report = new Report("Cairn: restart after kill -9 under load")
                .fact(
                        "data",
                        text(
                                "%,d keys of %d bytes, and what %d writers added in %d ms before each kill",
                                keys, size, WRITERS, writeMillis))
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
            Spread spread = Spread.of(restarts.stream().map(Restart::seconds).toList());
            spreads.add(spread);
            long acknowledged =
                    restarts.stream().mapToLong(Restart::acknowledged).sum();
            long missing = restarts.stream().mapToLong(Restart::missing).sum();
            figures.add("restart", names.get(i), FigureFile.SECONDS, spread);
            figures.add("restart", names.get(i), FigureFile.ACKNOWLEDGED, (double) acknowledged);
            figures.add("restart", names.get(i), FigureFile.LOST, (double) missing);
            table.row(
                    names.get(i),
                    text("%.2f", spread.median()),
                    text("%.2f", spread.min()),
                    text("%.2f", spread.max()),
                    text("%,d", acknowledged),
                    text("%,d", missing));
        }
        report.table(table)
                .chart(chart.series("restart", spreads))
                .publish(out, spec.commandLine().getOut());
    }
}
