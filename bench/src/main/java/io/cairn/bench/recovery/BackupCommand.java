package io.cairn.bench.recovery;

import static io.cairn.bench.process.Poll.secondsSince;
import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.Background;
import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.RedisBenchmark;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.Usage;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import io.cairn.engine.entry.EntrySink;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench backup}: the cost of WAL archiving, client latency during a base backup, and restore speed.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "backup",
        mixinStandardHelpOptions = true,
        description = "Measures the cost of WAL archiving, base backups under load, and restores.")
public final class BackupCommand extends Benchmark {
    private static final int CLIENTS = 50;
    private static final long SETTLE_MILLIS = 2000;
    private static final long TICK_NANOS = 10_000_000;
    private static final int BATCH = 1000; // The pipeline depth of KeyLoader.
    private static final int LARGE_BYTES = 1000;
    private static final int REQUEST_BYTES = 50; // The size of a SET without its value.
    private static final Pattern LOG_BYTES = Pattern.compile("([0-9]+) bytes of log");

    @Option(names = "--keys", description = "Preloaded keys.")
    private int keys = 3_000_000;

    @Option(names = "--size", description = "Value size in bytes.")
    private int size = 100;

    @Option(names = "--requests", description = "SETs per CPU time measurement.")
    private int requests = 1_000_000;

    @Option(
            names = "--pipeline",
            split = ",",
            defaultValue = "1,16,1000",
            description = "Pipeline depth of these SETs; 1000 uses one client and nearly incompressible values.")
    private List<Integer> pipelines = List.of();

    @Option(names = "--window", description = "SETs per p99 sample, with and without a base backup.")
    private int window = 5000;

    @Option(names = "--megabytes", description = "Amount of WAL that a restore replays.")
    private int megabytes = 600;

    @Option(names = "--replica", description = "Measure only how long a replica takes to start from a base backup")
    private boolean measuresReplica;

    @Option(names = "--rounds", description = "Rounds per measurement.")
    private int rounds = 3;

    @Option(names = "--out", description = "Report file.")
    private Path out = Path.of("bench-report.html");

    /** Runs the rounds. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        try (Fleet fleet = new Fleet()) {
            Scratch scratch = fleet.scratch();
            Report report = new Report("Cairn: backups")
                    .fact("data", text("%,d keys of %d bytes", keys, size))
                    .fact("client", RedisBenchmark.version() + ", " + CLIENTS + " connections, SET")
                    .fact("rounds", rounds);
            if (measuresReplica) {
                report.table(newReplicas(fleet));
                report.publish(out, output());
                return 0;
            }
            try (ServerProcess server =
                    fleet.start(archiving("server", scratch.path().resolve("archive")))) {
                progress.status("loading " + keys + " keys");
                new KeyLoader(size, 1).load("127.0.0.1", server.port(), 0, keys);
                report.table(archiving(server));
                report.table(bases(server, scratch));
            }
            report.table(restores(fleet));
            report.publish(out, output());
        }
        return 0;
    }

    // ---- archiving

    /**
     * Compares the archiver thread's CPU time with that of the rest of the process. Comparing separate runs would not
     * work, because compaction makes them vary by more than the archiver costs.
     */
    private ResultTable archiving(ServerProcess server) throws IOException, InterruptedException {
        ResultTable table = new ResultTable(
                "CPU time of the archiver thread, relative to all other threads",
                "pipeline",
                "other threads, us/request",
                "share",
                "min",
                "max");
        for (int pipeline : pipelines) {
            List<Double> others = new ArrayList<>();
            List<Double> shares = new ArrayList<>();
            for (int round = 0; round <= rounds; round++) { // Round 0 is the warm-up.
                awaitArchived(server);
                long allBefore = server.cpuNanos();
                long archiverBefore = archiverNanos(server);
                request(server, pipeline);
                awaitArchived(server);
                long archiver = archiverNanos(server) - archiverBefore;
                long rest = server.cpuNanos() - allBefore - archiver;
                progress.line(text(
                        "P=%d  archiver %d ticks, all others %d", pipeline, archiver / TICK_NANOS, rest / TICK_NANOS));
                if (round > 0) {
                    others.add(rest / 1e3 / requests);
                    shares.add(100.0 * archiver / rest);
                }
            }
            Spread share = Spread.of(shares);
            table.row(Integer.toString(pipeline), Spread.of(others).cell("%.2f"), share.cells("%.1f %%"));
        }
        return table;
    }

    private void request(ServerProcess server, int pipeline) throws IOException, InterruptedException {
        if (pipeline < BATCH) {
            new RedisBenchmark(requests, CLIENTS, keys, size)
                    .run("127.0.0.1", server.port(), "set", pipeline, rate -> progress.status("archiving " + rate));
        } else {
            new KeyLoader(size, 1).load("127.0.0.1", server.port(), 0, requests);
        }
    }

    /** Returns the CPU time of the archiver thread. */
    private static long archiverNanos(ServerProcess server) throws IOException {
        long nanos = Usage.threadCpuNanos(server.pid(), "archiver");
        if (nanos == 0) {
            throw new IOException(server.name() + " has no archiver thread");
        }
        return nanos;
    }

    private static void awaitArchived(ServerProcess server) throws InterruptedException {
        Thread.sleep(SETTLE_MILLIS);
        while (server.number("persistence", "archive_lag_bytes") > 0) {
            Thread.sleep(SETTLE_MILLIS / 10);
        }
    }

    // ---- base backups

    private ResultTable bases(ServerProcess server, Scratch scratch) throws IOException, InterruptedException {
        List<Double> ratios = new ArrayList<>();
        List<Double> quiet = new ArrayList<>();
        List<Double> busy = new ArrayList<>();
        List<Double> seconds = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            Path dir = scratch.path().resolve("base" + round);
            List<Double> before = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                before.add(p99Millis(server));
            }
            long started = System.nanoTime();
            Background<String> take = new Background<>("backup", () -> backup("take", dir, "-p", server.port()));
            while (!take.isDone() && server.number("persistence", "backup_in_progress") == 0) {
                Thread.sleep(10);
            }
            List<Double> beside = new ArrayList<>();
            while (!take.isDone()) {
                double millis = p99Millis(server);
                if (!take.isDone()) {
                    beside.add(millis);
                }
            }
            seconds.add(secondsSince(started));
            take.result();
            Scratch.delete(dir);
            if (beside.isEmpty()) {
                throw new IOException(
                        "the base backup finished in less time than " + window + " requests: use more keys");
            }
            quiet.add(Spread.of(before).median());
            busy.add(Spread.of(beside).median());
            ratios.add(busy.get(round) / quiet.get(round));
            progress.line(text(
                    "base backup %.1f s  p99 %.2f ms, without %.2f ms  ratio %.2f over %d windows",
                    seconds.get(round), busy.get(round), quiet.get(round), ratios.get(round), beside.size()));
        }
        Spread ratio = Spread.of(ratios);
        ResultTable table = new ResultTable(
                "Client latency during a base backup",
                "p99 ms without",
                "with",
                "ratio",
                "min",
                "max",
                "backup seconds");
        table.row(
                Spread.of(quiet).cell("%.2f"),
                Spread.of(busy).cell("%.2f"),
                ratio.cells("%.2f"),
                Spread.of(seconds).cell("%.1f"));
        return table;
    }

    private double p99Millis(ServerProcess server) throws IOException, InterruptedException {
        return new RedisBenchmark(window, CLIENTS, keys, size)
                .run("127.0.0.1", server.port(), "set", 1, rate -> {})
                .p99Millis();
    }

    // ---- restores

    /**
     * Measures restores. Each archive's only base backup is of an empty dataset, so nearly all the work is WAL replay.
     * A replica that has been disconnected since then replays the same WAL, for comparison.
     */
    private ResultTable restores(Fleet fleet) throws IOException, InterruptedException {
        Scratch scratch = fleet.scratch();
        ResultTable table = new ResultTable(
                "Replay of the same WAL by a restore and by a reconnecting replica, including process startup",
                "value bytes",
                "WAL MB",
                "restore, MB/s",
                "min",
                "max",
                "replica, MB/s",
                "min",
                "max");
        for (int bytes : List.of(size, LARGE_BYTES)) {
            Path archive = scratch.path().resolve("archive" + bytes);
            List<Double> restores = new ArrayList<>();
            List<Double> replicas = new ArrayList<>();
            double logged = 0;
            try (ServerProcess server = fleet.start(archiving("written" + bytes, archive))) {
                ServerProcess away = ReplicationPair.start(fleet, server, Product.cairn("away" + bytes))
                        .replica();
                away.stop();
                awaitArchived(server);
                long count = megabytes * 1_000_000L / (bytes + REQUEST_BYTES);
                new KeyLoader(bytes, 2).load("127.0.0.1", server.port(), 0, count);
                awaitArchived(server);
                for (int round = 0; round < rounds; round++) {
                    long started = System.nanoTime();
                    logged = restore(archive, scratch.path().resolve("restored"));
                    restores.add(logged / secondsSince(started));
                    progress.status("waiting for a replica");
                    Path back = scratch.directory("back");
                    Scratch.copy(away.directory(), back);
                    replicas.add(logged / catchUp(server, back));
                    progress.line(text(
                            "%.0f MB of WAL, values of %d bytes: restore %.0f MB/s, replica %.0f MB/s",
                            logged, bytes, restores.get(round), replicas.get(round)));
                }
            }
            Spread rate = Spread.of(restores);
            Spread ofReplica = Spread.of(replicas);
            table.row(Integer.toString(bytes), text("%.0f", logged), rate.cells("%.0f"), ofReplica.cells("%.0f"));
        }
        return table;
    }

    /** Restores an entire archive and returns the megabytes of WAL replayed. */
    private double restore(Path archive, Path dir) throws IOException, InterruptedException {
        progress.status("restoring");
        String said = backup("restore", archive.toString(), dir.toString());
        Matcher found = LOG_BYTES.matcher(said);
        if (!found.find()) {
            throw new IOException("cairn backup did not report the WAL size: " + said);
        }
        Scratch.delete(dir);
        return Long.parseLong(found.group(1)) / 1e6;
    }

    /** Starts a replica in a directory, returns the seconds until it has caught up, and deletes it. */
    private static double catchUp(ServerProcess primary, Path directory) throws IOException, InterruptedException {
        try (ServerProcess replica = Product.cairn("replica").server(directory, 0)) {
            ReplicationPair pair = new ReplicationPair(primary, replica);
            return Replay.time(pair, pair::startReplica).seconds();
        } finally {
            Scratch.delete(directory);
        }
    }

    // ---- a replica from a base backup

    /** The times include the startup of the tool and of the server. The replica has missed a few thousand writes. */
    private ResultTable newReplicas(Fleet fleet) throws IOException, InterruptedException {
        Scratch scratch = fleet.scratch();
        ResultTable table = new ResultTable(
                "A new replica from a base backup in a directory",
                "files, MB",
                "copy, s",
                "restore, s",
                "in sync, s",
                "ratio to copy",
                "primary CPU time, s");
        String archive = scratch.path().resolve("archive").toString();
        try (ServerProcess primary = fleet.start(Product.cairn("primary"))) {
            progress.status("loading " + keys + " keys");
            SnapshotFeed.load(this::writeKeys, primary);
            progress.status("taking a base backup");
            backup("take", archive, "-p", Integer.toString(primary.port()));
            new KeyLoader(size, 2).load("127.0.0.1", primary.port(), 0, Math.min(keys, 10 * BATCH));
            for (int round = 0; round < rounds; round++) {
                FileCopy copy = FileCopy.measure(primary.directory(), scratch.directory("copy"));
                Path data = scratch.directory("replica");
                long cpuNanos = primary.cpuNanos();
                long started = System.nanoTime();
                backup("restore", archive, data.toString(), "--as-replica");
                double restored = secondsSince(started);
                double seconds = restored + catchUp(primary, data);
                table.row(
                        text("%,d", copy.bytes() / 1_000_000),
                        text("%.1f", copy.seconds()),
                        text("%.1f", restored),
                        text("%.1f", seconds),
                        text("%.2f", seconds / copy.seconds()),
                        text("%.2f", (primary.cpuNanos() - cpuNanos) / 1e9));
            }
            if (primary.number("stats", "sync_full") > 0) {
                throw new IOException("a replica needed a full resync, see " + primary.log());
            }
        }
        return table;
    }

    private void writeKeys(EntrySink sink) throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < keys; i++) {
            byte[] value = new byte[size];
            random.nextBytes(value);
            sink.string(0, KeyLoader.name("key:", i).getBytes(StandardCharsets.US_ASCII), -1, value);
        }
    }

    private static Product archiving(String name, Path archive) {
        return Product.cairn(name)
                .with("--archive-dir", archive.toString(), "--archive-timeout", "1", "--backup-interval", "0");
    }

    private static String backup(Object... words) throws IOException, InterruptedException {
        Object[] arguments =
                Stream.concat(Stream.of("backup"), Stream.of(words)).toArray();
        return Product.cairn("cairn").tool(arguments).orThrow();
    }
}
