package io.cairn.bench.recovery;

import static io.cairn.bench.recovery.ReplicationPair.number;
import static io.cairn.bench.recovery.ReplicationPair.secondsSince;
import static io.cairn.bench.recovery.ReplicationPair.text;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.RedisBenchmark;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.Usage;
import io.cairn.bench.report.ProgressOutput;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import io.cairn.engine.entry.EntrySink;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code cairn-bench backup}: the cost of WAL archiving, client latency during a base backup, and restore speed.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "backup",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Measures the cost of WAL archiving, base backups under load, and restores.")
public final class BackupCommand implements Callable<Integer> {
    private static final int CLIENTS = 50;
    private static final long SETTLE_MILLIS = 2000;
    private static final double MICROS_PER_TICK = 10_000;
    private static final int BATCH = 1000; // The pipeline depth of KeyLoader.
    private static final int LARGE_BYTES = 1000;
    private static final int REQUEST_BYTES = 50; // The size of a SET without its value.
    private static final Pattern LOG_BYTES = Pattern.compile("([0-9]+) bytes of log");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--keys", defaultValue = "3000000", description = "Preloaded keys. Default: ${DEFAULT-VALUE}")
    private int keys;

    @Option(names = "--size", defaultValue = "100", description = "Value size in bytes. Default: ${DEFAULT-VALUE}")
    private int size;

    @Option(
            names = "--requests",
            defaultValue = "1000000",
            description = "SETs per CPU time measurement. Default: ${DEFAULT-VALUE}")
    private int requests;

    @Option(
            names = "--pipeline",
            split = ",",
            defaultValue = "1,16,1000",
            description = "Pipeline depth of these SETs; 1000 uses one client and nearly incompressible values."
                    + " Default: ${DEFAULT-VALUE}")
    private List<Integer> pipelines = List.of();

    @Option(
            names = "--window",
            defaultValue = "5000",
            description = "SETs per p99 sample, with and without a base backup. Default: ${DEFAULT-VALUE}")
    private int window;

    @Option(
            names = "--megabytes",
            defaultValue = "600",
            description = "Amount of WAL that a restore replays. Default: ${DEFAULT-VALUE}")
    private int megabytes;

    @Option(names = "--replica", description = "Measure only how long a replica takes to start from a base backup")
    private boolean measuresReplica;

    @Option(names = "--rounds", defaultValue = "3", description = "Rounds per measurement. Default: ${DEFAULT-VALUE}")
    private int rounds;

    @Option(names = "--out", defaultValue = "bench-report.html", description = "Report file. Default: ${DEFAULT-VALUE}")
    private Path out = Path.of("bench-report.html");

    private final ProgressOutput progress = ProgressOutput.standard();

    /** Runs the rounds. */
    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        try (Scratch scratch = Scratch.create()) {
            Report report = new Report("Cairn: backups")
                    .fact("data", text("%,d keys of %d bytes", keys, size))
                    .fact("client", RedisBenchmark.version() + ", " + CLIENTS + " connections, SET")
                    .fact("rounds", rounds);
            if (measuresReplica) {
                report.table(newReplicas(scratch));
                report.publish(out, spec.commandLine().getOut());
                return 0;
            }
            try (ServerProcess server = archiving("server", scratch.path().resolve("archive"), scratch)) {
                server.start();
                progress.status("loading " + keys + " keys");
                new KeyLoader(size, 1).load("127.0.0.1", server.port(), 0, keys);
                report.table(archiving(server));
                report.table(bases(server, scratch));
            }
            report.table(restores(scratch));
            report.publish(out, spec.commandLine().getOut());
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
                long allBefore = ticks(Path.of("/proc", Long.toString(server.pid()), "stat"));
                long archiverBefore = ticks(archiver(server));
                request(server, pipeline);
                awaitArchived(server);
                long archiver = ticks(archiver(server)) - archiverBefore;
                long rest = ticks(Path.of("/proc", Long.toString(server.pid()), "stat")) - allBefore - archiver;
                progress.line(text("P=%d  archiver %d ticks, all others %d", pipeline, archiver, rest));
                if (round > 0) {
                    others.add(rest * MICROS_PER_TICK / requests);
                    shares.add(100.0 * archiver / rest);
                }
            }
            Spread share = Spread.of(shares);
            table.row(
                    Integer.toString(pipeline),
                    text("%.2f", Spread.of(others).median()),
                    text("%.1f %%", share.median()),
                    text("%.1f %%", share.min()),
                    text("%.1f %%", share.max()));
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

    private static Path archiver(ServerProcess server) throws IOException {
        try (Stream<Path> threads = Files.list(Path.of("/proc", Long.toString(server.pid()), "task"))) {
            for (Path thread : threads.toList()) {
                if (Files.exists(thread)
                        && Files.readString(thread.resolve("comm")).strip().equals("archiver")) {
                    return thread.resolve("stat");
                }
            }
        }
        throw new IOException(server.name() + " has no archiver thread");
    }

    /** Returns the CPU time of a process or thread, from its stat file in /proc. */
    private static long ticks(Path stat) throws IOException {
        String line = Files.readString(stat);
        String[] fields = line.substring(line.lastIndexOf(')') + 2).split(" ", -1);
        return Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
    }

    private static void awaitArchived(ServerProcess server) throws InterruptedException {
        Thread.sleep(SETTLE_MILLIS);
        while (number(server, "persistence", "archive_lag_bytes") > 0) {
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
            Process take = tool("take", dir.toString(), "-p", Integer.toString(server.port()));
            while (take.isAlive() && number(server, "persistence", "backup_in_progress") == 0) {
                Thread.sleep(10);
            }
            List<Double> beside = new ArrayList<>();
            while (take.isAlive()) {
                double millis = p99Millis(server);
                if (take.isAlive()) {
                    beside.add(millis);
                }
            }
            seconds.add(secondsSince(started));
            said(take);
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
                text("%.2f", Spread.of(quiet).median()),
                text("%.2f", Spread.of(busy).median()),
                text("%.2f", ratio.median()),
                text("%.2f", ratio.min()),
                text("%.2f", ratio.max()),
                text("%.1f", Spread.of(seconds).median()));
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
    private ResultTable restores(Scratch scratch) throws IOException, InterruptedException {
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
            try (ServerProcess server = archiving("written" + bytes, archive, scratch)) {
                server.start();
                Path away = replica(server, scratch.directory("away" + bytes));
                awaitArchived(server);
                long count = megabytes * 1_000_000L / (bytes + REQUEST_BYTES);
                new KeyLoader(bytes, 2).load("127.0.0.1", server.port(), 0, count);
                awaitArchived(server);
                for (int round = 0; round < rounds; round++) {
                    long started = System.nanoTime();
                    logged = restore(archive, scratch.path().resolve("restored"));
                    restores.add(logged / secondsSince(started));
                    replicas.add(logged / comeBack(server, away, scratch.path().resolve("back")));
                    progress.line(text(
                            "%.0f MB of WAL, values of %d bytes: restore %.0f MB/s, replica %.0f MB/s",
                            logged, bytes, restores.get(round), replicas.get(round)));
                }
            }
            Spread rate = Spread.of(restores);
            Spread ofReplica = Spread.of(replicas);
            table.row(
                    Integer.toString(bytes),
                    text("%.0f", logged),
                    text("%.0f", rate.median()),
                    text("%.0f", rate.min()),
                    text("%.0f", rate.max()),
                    text("%.0f", ofReplica.median()),
                    text("%.0f", ofReplica.min()),
                    text("%.0f", ofReplica.max()));
        }
        return table;
    }

    /** Restores an entire archive and returns the megabytes of WAL replayed. */
    private double restore(Path archive, Path dir) throws IOException, InterruptedException {
        progress.status("restoring");
        String said = said(tool("restore", archive.toString(), dir.toString()));
        Matcher found = LOG_BYTES.matcher(said);
        if (!found.find()) {
            throw new IOException("cairn-backup did not report the WAL size: " + said);
        }
        Scratch.delete(dir);
        return Long.parseLong(found.group(1)) / 1e6;
    }

    /** Synchronizes a replica, stops it and returns its data directory. */
    private static Path replica(ServerProcess primary, Path directory) throws IOException, InterruptedException {
        try (ServerProcess replica = Kind.CAIRN.server(directory)) {
            replica.start();
            ReplicationPair link = new ReplicationPair(primary, replica);
            link.attach();
            link.awaitSameKeys();
            replica.stop();
        }
        return directory;
    }

    /** Starts a replica on a copy of its data and returns the seconds until it has caught up. */
    private double comeBack(ServerProcess primary, Path away, Path copy) throws IOException, InterruptedException {
        progress.status("waiting for a replica");
        try (Stream<Path> files = Files.walk(away)) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(away.relativize(file)));
            }
        }
        try (ServerProcess replica = Kind.CAIRN.server(copy, "--replicaof", "127.0.0.1 " + primary.port())) {
            long started = System.nanoTime();
            replica.start();
            new ReplicationPair(primary, replica).awaitSameOffset();
            double seconds = secondsSince(started);
            replica.stop();
            Scratch.delete(copy);
            return seconds;
        }
    }

    // ---- a replica from a base backup

    /** The times include the startup of the tool and of the server. The replica has missed a few thousand writes. */
    private ResultTable newReplicas(Scratch scratch) throws IOException, InterruptedException, ExecutionException {
        ResultTable table = new ResultTable(
                "A new replica from a base backup in a directory",
                "files, MB",
                "copy, s",
                "restore, s",
                "in sync, s",
                "ratio to copy",
                "primary CPU time, s");
        String archive = scratch.path().resolve("archive").toString();
        try (ServerProcess primary = Kind.CAIRN.server(scratch.directory("primary"))) {
            primary.start();
            progress.status("loading " + keys + " keys");
            SnapshotFeed.load(this::writeKeys, primary);
            progress.status("taking a base backup");
            said(tool("take", archive, "-p", Integer.toString(primary.port())));
            new KeyLoader(size, 2).load("127.0.0.1", primary.port(), 0, Math.min(keys, 10 * BATCH));
            for (int round = 0; round < rounds; round++) {
                FileCopy copy = FileCopy.measure(primary.directory(), scratch.directory("copy"));
                Path data = scratch.directory("replica");
                long cpuNanos = Usage.of(primary.pid()).cpuNanos();
                long started = System.nanoTime();
                said(tool("restore", archive, data.toString(), "--as-replica"));
                double restored = secondsSince(started);
                try (ServerProcess replica = Kind.CAIRN.server(data, "--replicaof", "127.0.0.1 " + primary.port())) {
                    replica.start();
                    new ReplicationPair(primary, replica).awaitSameOffset();
                    double seconds = secondsSince(started);
                    table.row(
                            text("%,d", copy.bytes() / 1_000_000),
                            text("%.1f", copy.seconds()),
                            text("%.1f", restored),
                            text("%.1f", seconds),
                            text("%.2f", seconds / copy.seconds()),
                            text("%.2f", (Usage.of(primary.pid()).cpuNanos() - cpuNanos) / 1e9));
                }
                Scratch.delete(data);
            }
            if (number(primary, "stats", "sync_full") > 0) {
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

    private static ServerProcess archiving(String name, Path archive, Scratch scratch) throws IOException {
        return Kind.CAIRN.server(
                scratch.directory(name),
                "--archive-dir",
                archive.toString(),
                "--archive-timeout",
                "1",
                "--backup-interval",
                "0");
    }

    private static Process tool(String... words) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Scratch.root().resolve("bin/cairn-backup").toString());
        command.addAll(List.of(words));
        return new ProcessBuilder(command).redirectErrorStream(true).start();
    }

    private static String said(Process tool) throws IOException, InterruptedException {
        String said = new String(tool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (tool.waitFor() != 0) {
            throw new IOException("cairn-backup failed: " + said);
        }
        return said;
    }
}
