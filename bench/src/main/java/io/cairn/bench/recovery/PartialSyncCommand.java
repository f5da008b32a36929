package io.cairn.bench.recovery;

import static io.cairn.bench.recovery.ReplicationPair.secondsSince;
import static io.cairn.bench.recovery.ReplicationPair.text;
import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.process.Program;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.Signal;
import io.cairn.bench.process.Usage;
import io.cairn.bench.recovery.Kind.Pair;
import io.cairn.bench.report.Chart;
import io.cairn.bench.report.ProgressOutput;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import redis.clients.jedis.Jedis;

/**
 * {@code cairn-bench partial}: how fast a replica catches up, how fresh it is when idle, and how much memory stalled
 * replicas cost the primary.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "partial",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description =
                "Times partial resyncs, counts stale reads, and measures the primary's memory while its replicas are stopped.")
public final class PartialSyncCommand implements Callable<Integer> {
    private static final String AWAY = "away:";
    /** Fixes the heap size. A growing heap or cache would hide the cost of the replicas. */
    private static final String WHOLE_HEAP = "-Xms1g -Xmx1g -XX:+AlwaysPreTouch";

    private static final String[] SMALL_CACHES = {
        "--rocksdb-block-cache-bytes", "64mb", "--rocksdb-row-cache-bytes", "64mb"
    };

    private static final int WARMUP_WRITES = 3;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--pairs",
            split = ",",
            defaultValue = "cairn-cairn,cairn-redis,redis-redis",
            description =
                    "Primary and replica, each cairn, redis, or aof for Redis with an AOF. Default: ${DEFAULT-VALUE}")
    private List<String> pairs = List.of();

    @Option(names = "--peer", description = "The Redis of cairn-peers, such as redis-8.6. Default: the one on the PATH")
    private @Nullable String peer;

    @Option(
            names = "--workloads",
            split = ",",
            defaultValue = "SET,HSET,ZADD",
            description = "Writes to hot data that a suspended replica misses: ${COMPLETION-CANDIDATES}."
                    + " Default: ${DEFAULT-VALUE}")
    private List<ApplyRates.Workload> workloads = List.of();

    @Option(
            names = "--keys",
            defaultValue = "1000000",
            description = "Hot keys or members; 0 skips these workloads. Default: ${DEFAULT-VALUE}")
    private int keys;

    @Option(
            names = "--reads",
            defaultValue = "10000",
            description = "Reads after a write, per round; 0 skips them. Default: ${DEFAULT-VALUE}")
    private int reads;

    @Option(
            names = "--megabytes",
            defaultValue = "300",
            description = "Data written while the replica is disconnected; 0 skips that. Default: ${DEFAULT-VALUE}")
    private int megabytes;

    @Option(names = "--size", defaultValue = "1000", description = "Value size in bytes. Default: ${DEFAULT-VALUE}")
    private int size;

    @Option(names = "--rounds", defaultValue = "3", description = "Disconnects per replica. Default: ${DEFAULT-VALUE}")
    private int rounds;

    @Option(
            names = "--stopped",
            defaultValue = "8",
            description = "Replicas that are stopped to measure memory; 0 skips it. Default: ${DEFAULT-VALUE}")
    private int stopped;

    @Option(names = "--out", defaultValue = "bench-report.html", description = "Report file. Default: ${DEFAULT-VALUE}")
    private Path out = Path.of("bench-report.html");

    private final ProgressOutput progress = ProgressOutput.standard();
    private String redis = "redis-server";

    private record Return(double shippedSeconds, double seconds, long bytes, boolean partial) {}

    private record Growth(
            String primary, long warmKilobytes, long readKilobytes, long stoppedKilobytes, long stillConnected) {}

    /** Runs all parts. The exit status is 1 if a replica of Cairn needed a full resync. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        Map<String, List<Return>> returns = new LinkedHashMap<>();
        List<Growth> growths = new ArrayList<>();
        redis = peer == null ? redis : Program.peer(peer);
        ApplyRates rates = new ApplyRates(keys, rounds, progress);
        StaleReads stale = new StaleReads(reads, rounds);
        try (Scratch scratch = Scratch.create()) {
            for (String text : pairs) {
                Pair pair = Pair.of(text);
                if (reads > 0) {
                    withPair(pair, scratch, link -> stale.measure(pair.toString(), link));
                }
                for (ApplyRates.Workload workload : keys > 0 ? workloads : List.<ApplyRates.Workload>of()) {
                    withPair(pair, scratch, link -> rates.measure(pair.toString(), link, workload));
                }
                if (megabytes > 0) {
                    withPair(pair, scratch, link -> returns.put(pair + ", link cut", cut(pair, link)));
                }
                if (megabytes > 0 && pair.replica() == Kind.CAIRN) {
                    withPair(pair, scratch, link -> returns.put(pair + ", killed", kill(pair, link)));
                }
            }
            if (stopped > 0 && megabytes > 0) {
                for (Kind kind : pairs.stream()
                        .map(text -> Pair.of(text).primary())
                        .distinct()
                        .toList()) {
                    growths.add(grow(kind, scratch));
                }
            }
        }
        Report report = new Report("Cairn: partial resync of a reconnecting replica").fact("rounds", rounds);
        if (keys > 0) {
            rates.addTo(report);
        }
        if (reads > 0) {
            stale.addTo(report);
        }
        if (megabytes > 0) {
            addTo(report, returns, growths);
        }
        report.publish(out, spec.commandLine().getOut());
        boolean full = returns.entrySet().stream()
                .filter(entry -> entry.getKey().startsWith("cairn"))
                .flatMap(entry -> entry.getValue().stream())
                .anyMatch(each -> !each.partial());
        return full ? 1 : 0;
    }

    private interface Part {
        void run(ReplicationPair link) throws IOException, InterruptedException;
    }

    /** Runs a part on a new pair of servers. */
    private void withPair(Pair pair, Scratch scratch, Part part) throws IOException, InterruptedException {
        try (ServerProcess primary = primary(pair.primary(), scratch);
                ServerProcess replica = pair.replica()
                        .server(redis, scratch.directory(pair.replica().text() + "-replica"))) {
            part.run(connect(primary, replica));
        }
        clear(scratch);
    }

    /** Suspends the replica and closes its connection on the primary. When resumed, the replica reconnects. */
    private List<Return> cut(Pair pair, ReplicationPair link) throws IOException, InterruptedException {
        List<Return> found = new ArrayList<>();
        for (int round = 1; round <= rounds; round++) {
            Signal.STOP.send(link.replica());
            try (Jedis jedis = link.primary().client()) {
                jedis.sendCommand(() -> ascii("CLIENT"), "KILL", "TYPE", "replica");
            }
            found.add(comeBack(link, pair + ", link cut", round, () -> Signal.CONTINUE.send(link.replica())));
        }
        return found;
    }

    /** Kills and restarts the replica. */
    private List<Return> kill(Pair pair, ReplicationPair link) throws IOException, InterruptedException {
        List<Return> found = new ArrayList<>();
        for (int round = 1; round <= rounds; round++) {
            link.replica().kill();
            found.add(comeBack(link, pair + ", killed", round, () -> {
                // Without this option it would start as a primary.
                link.replica()
                        .start("--replicaof", "127.0.0.1 " + link.primary().port());
            }));
        }
        return found;
    }

    private interface Step {
        void run() throws IOException, InterruptedException;
    }

    private Return comeBack(ReplicationPair link, String what, int round, Step back)
            throws IOException, InterruptedException {
        progress.status("writing " + megabytes + " MB for " + what);
        write(link.primary());
        ApplyRates.awaitQuiet(link.primary());
        long partialsBefore = link.partials();
        long sentBefore = link.sentBytes();
        progress.status("waiting for the replica: " + what);
        long started = System.nanoTime();
        back.run();
        link.awaitShipped();
        double shipped = secondsSince(started);
        link.awaitSameOffset();
        double seconds = secondsSince(started);
        link.awaitSameKeys();
        long bytes = link.sentBytes() - sentBefore;
        Return found = new Return(shipped, seconds, bytes, link.partials() > partialsBefore);
        progress.line(text(
                "round %d/%d  %-24s shipped %.2f s  %.0f MB/s, applied %.2f s  %.0f MB/s  %s",
                round,
                rounds,
                what,
                shipped,
                bytes / 1e6 / shipped,
                seconds,
                bytes / 1e6 / seconds,
                found.partial() ? "partial" : "FULL"));
        return found;
    }

    private Growth grow(Kind kind, Scratch scratch) throws IOException, InterruptedException {
        List<ServerProcess> replicas = new ArrayList<>();
        try (ServerProcess primary = fresh(kind, scratch).environment("CAIRN_JAVA_OPTS", WHOLE_HEAP)) {
            primary.start(kind == Kind.CAIRN ? SMALL_CACHES : new String[0]);
            for (int i = 0; i < stopped; i++) {
                ServerProcess replica = Kind.REDIS.server(redis, scratch.directory("stopped-" + i));
                replicas.add(replica);
                progress.status("connecting replica " + (i + 1) + " of " + stopped);
                connect(primary, replica);
            }
            // Warm up the heap, caches and memtables first, then measure a baseline write.
            for (int i = 0; i < WARMUP_WRITES; i++) {
                writeToReaders(primary, replicas);
            }
            long warm = residentKilobytes(primary);
            writeToReaders(primary, replicas);
            long read = residentKilobytes(primary);
            for (ServerProcess replica : replicas) {
                Signal.STOP.send(replica);
            }
            progress.status("writing " + megabytes + " MB to " + primary.name() + " with stopped replicas");
            write(primary);
            long after = residentKilobytes(primary);
            Growth growth = new Growth(
                    kind.text(), warm, read, after, ReplicationPair.number(primary, "replication", "connected_slaves"));
            progress.line(text(
                    "%s with %d replicas: %,d KiB warm, %,d after a write with replicas running,"
                            + " %,d with replicas stopped, %d still connected",
                    kind.text(), stopped, warm, read, after, growth.stillConnected()));
            return growth;
        } finally {
            replicas.forEach(ServerProcess::close);
            clear(scratch);
        }
    }

    private void writeToReaders(ServerProcess primary, List<ServerProcess> replicas)
            throws IOException, InterruptedException {
        progress.status("writing " + megabytes + " MB to " + primary.name() + " with running replicas");
        write(primary);
        for (ServerProcess replica : replicas) {
            new ReplicationPair(primary, replica).awaitSameOffset();
        }
    }

    /** Starts an empty primary. */
    private ServerProcess primary(Kind kind, Scratch scratch) throws IOException, InterruptedException {
        ServerProcess primary = fresh(kind, scratch);
        primary.start();
        return primary;
    }

    /** Prepares a primary without starting it. Redis gets a backlog large enough for the written data. */
    private ServerProcess fresh(Kind kind, Scratch scratch) throws IOException {
        return kind.server(
                redis, scratch.directory(kind.text() + "-primary"), "--repl-backlog-size", backlogMegabytes() + "mb");
    }

    private long backlogMegabytes() {
        return Math.max(1, Math.max(2L * megabytes, keys / 5000));
    }

    private static ReplicationPair connect(ServerProcess primary, ServerProcess replica)
            throws IOException, InterruptedException {
        replica.start();
        ReplicationPair link = new ReplicationPair(primary, replica);
        link.attach();
        link.awaitSameKeys();
        return link;
    }

    private void write(ServerProcess primary) throws IOException {
        long count = Math.max(1, megabytes * 1_000_000L / (size + 60));
        new KeyLoader(size, 2).load("127.0.0.1", primary.port(), AWAY, 0, count);
    }

    private static long residentKilobytes(ServerProcess server) throws IOException {
        return Usage.residentBytes(server.pid()) >> 10;
    }

    private static void clear(Scratch scratch) throws IOException {
        Scratch.delete(scratch.path());
        Files.createDirectories(scratch.path());
    }

    private void addTo(Report report, Map<String, List<Return>> returns, List<Growth> growths) {
        report.fact("written while disconnected", text("%d MB in values of %d bytes", megabytes, size))
                .note(
                        "Time runs until the replica has received (shipped; for Cairn, written to its WAL) and executed"
                                + " (applied) the primary's offset at reconnect. After a kill, it includes the start of the process.")
                .note(text(
                        "A Redis primary has an in-memory repl-backlog-size of %d MB, because the default of 1 MB would"
                                + " force a full resync. Cairn uses its defaults.",
                        backlogMegabytes()));
        ResultTable table = new ResultTable(
                "Catch-up",
                "primary -> replica",
                "MB",
                "shipped, s",
                "shipped, MB/s",
                "applied, s",
                "min",
                "max",
                "applied, MB/s",
                "partial");
        List<Spread> shippedRates = new ArrayList<>();
        List<Spread> rates = new ArrayList<>();
        for (Map.Entry<String, List<Return>> entry : returns.entrySet()) {
            List<Return> each = entry.getValue();
            Spread shipped = Spread.of(each.stream().map(Return::shippedSeconds).toList());
            Spread seconds = Spread.of(each.stream().map(Return::seconds).toList());
            Spread shippedRate = Spread.of(each.stream()
                    .map(one -> one.bytes() / 1e6 / one.shippedSeconds())
                    .toList());
            Spread rate = Spread.of(
                    each.stream().map(one -> one.bytes() / 1e6 / one.seconds()).toList());
            shippedRates.add(shippedRate);
            rates.add(rate);
            table.row(
                    entry.getKey(),
                    text("%.0f", each.get(0).bytes() / 1e6),
                    text("%.2f", shipped.median()),
                    text("%.0f", shippedRate.median()),
                    text("%.2f", seconds.median()),
                    text("%.2f", seconds.min()),
                    text("%.2f", seconds.max()),
                    text("%.0f", rate.median()),
                    each.stream().filter(Return::partial).count() + " of " + each.size());
        }
        report.table(table)
                .chart(new Chart("Catching up (median, lowest and highest)", "MB/s", List.copyOf(returns.keySet()))
                        .series("shipped", shippedRates)
                        .series("applied", rates));
        if (!growths.isEmpty()) {
            growthTable(report, growths);
        }
    }

    private void growthTable(Report report, List<Growth> growths) {
        ResultTable table = new ResultTable(
                "Memory of the primary with " + stopped + " stopped replicas",
                "primary",
                "MiB warm",
                "growth, running",
                "growth, stopped",
                "replicas still connected");
        for (Growth growth : growths) {
            table.row(
                    growth.primary(),
                    text("%.1f", growth.warmKilobytes() / 1024.0),
                    text("%.1f", (growth.readKilobytes() - growth.warmKilobytes()) / 1024.0),
                    text("%.1f", (growth.stoppedKilobytes() - growth.readKilobytes()) / 1024.0),
                    Long.toString(growth.stillConnected()));
        }
        report.table(table);
        report.note(text(
                "Memory is VmRSS after %d warm-up writes of %d MB, then its growth during one write with replicas"
                        + " running and one with replicas stopped. Cairn uses small caches and a preallocated heap, which"
                        + " would otherwise grow with the data.",
                WARMUP_WRITES, megabytes));
    }
}
