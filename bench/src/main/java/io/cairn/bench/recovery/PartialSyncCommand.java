package io.cairn.bench.recovery;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.process.Action;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.Usage;
import io.cairn.bench.recovery.Kind.Pair;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.Chart;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench partial}: how fast a replica catches up, how fresh it is when idle, and how much memory stalled
 * replicas cost the primary.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "partial",
        mixinStandardHelpOptions = true,
        description =
                "Times partial resyncs, counts stale reads, and measures the primary's memory while its replicas are stopped.")
public final class PartialSyncCommand extends Benchmark {
    private static final String AWAY = "away:";
    /** Fixes the heap size. A growing heap or cache would hide the cost of the replicas. */
    private static final String WHOLE_HEAP = "-Xms1g -Xmx1g -XX:+AlwaysPreTouch";

    private static final String[] SMALL_CACHES = {
        "--rocksdb-block-cache-bytes", "64mb", "--rocksdb-row-cache-bytes", "64mb"
    };

    private static final int WARMUP_WRITES = 3;

    @Option(
            names = "--pairs",
            split = ",",
            defaultValue = "cairn-cairn,cairn-redis,redis-redis",
            description = "Primary and replica, each cairn, redis, or aof for Redis with an AOF.")
    private List<String> pairs = List.of();

    @Option(names = "--peer", description = "The Redis of cairn-peers, such as redis-8.6. Default: the one on the PATH")
    private @Nullable String peer;

    @Option(
            names = "--workloads",
            split = ",",
            defaultValue = "SET,HSET,ZADD",
            description = "Writes to hot data that a suspended replica misses: ${COMPLETION-CANDIDATES}.")
    private List<ApplyRates.Workload> workloads = List.of();

    @Option(names = "--keys", description = "Hot keys or members; 0 skips these workloads.")
    private int keys = 1_000_000;

    @Option(names = "--reads", description = "Reads after a write, per round; 0 skips them.")
    private int reads = 10_000;

    @Option(names = "--megabytes", description = "Data written while the replica is disconnected; 0 skips that.")
    private int megabytes = 300;

    @Option(names = "--size", description = "Value size in bytes.")
    private int size = 1000;

    @Option(names = "--rounds", description = "Disconnects per replica.")
    private int rounds = 3;

    @Option(names = "--stopped", description = "Replicas that are stopped to measure memory; 0 skips it.")
    private int stopped = 8;

    @Option(names = "--out", description = "Report file.")
    private Path out = Path.of("bench-report.html");

    private final Map<String, List<Return>> returns = new LinkedHashMap<>();

    private record Return(double shippedSeconds, double seconds, long bytes, boolean partial) {}

    private record Growth(
            String primary, long warmKilobytes, long readKilobytes, long stoppedKilobytes, long stillConnected) {}

    /** Runs all parts. The exit status is 1 if a replica of Cairn needed a full resync. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        List<Growth> growths = new ArrayList<>();
        ApplyRates rates = new ApplyRates(keys, rounds, progress);
        StaleReads stale = new StaleReads(reads, rounds);

        for (String text : pairs) {
            Pair pair = Pair.of(text);
            if (reads > 0) {
                withPair(pair, link -> stale.measure(pair.toString(), link));
            }
            for (ApplyRates.Workload workload : keys > 0 ? workloads : List.<ApplyRates.Workload>of()) {
                withPair(pair, link -> rates.measure(pair.toString(), link, workload));
            }
            if (megabytes > 0) {
                withPair(pair, link -> disconnect(link, pair + ", link cut", () -> cut(link), link.replica()::resume));
            }
            if (megabytes > 0 && pair.replica() == Kind.CAIRN) {
                withPair(pair, link -> disconnect(link, pair + ", killed", link.replica()::kill, link::startReplica));
            }
        }
        if (stopped > 0 && megabytes > 0) {
            for (Kind kind : pairs.stream()
                    .map(text -> Pair.of(text).primary())
                    .distinct()
                    .toList()) {
                growths.add(grow(kind));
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
            addTo(report, growths);
        }
        report.publish(out, output());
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
    private void withPair(Pair pair, Part part) throws IOException, InterruptedException {
        try (Fleet fleet = new Fleet()) {
            ServerProcess primary = fleet.start(primary(pair.primary()));
            part.run(ReplicationPair.start(fleet, primary, pair.replica().product(peer, "-replica")));
        }
    }

    /** Suspends the replica and closes its connection on the primary. When resumed, the replica reconnects. */
    private static void cut(ReplicationPair link) throws IOException, InterruptedException {
        link.replica().suspend();
        link.primary().call("CLIENT", "KILL", "TYPE", "replica");
    }

    private void disconnect(ReplicationPair link, String what, Action leave, Action back)
            throws IOException, InterruptedException {
        List<Return> found = new ArrayList<>();
        for (int round = 1; round <= rounds; round++) {
            leave.run();
            found.add(comeBack(link, what, round, back));
        }
        returns.put(what, found);
    }

    private Return comeBack(ReplicationPair link, String what, int round, Action back)
            throws IOException, InterruptedException {
        progress.status("writing " + megabytes + " MB for " + what);
        write(link.primary());
        link.primary().awaitQuiet();
        long partialsBefore = link.primary().number("stats", "sync_partial_ok");
        long sentBefore = link.sentBytes();
        progress.status("waiting for the replica: " + what);
        Replay replay = Replay.time(link, back);
        double shipped = replay.first(sample -> sample.isLinkUp() && sample.received() == replay.target())
                .seconds();
        double seconds = replay.seconds();
        link.awaitSameKeys();
        long bytes = link.sentBytes() - sentBefore;
        boolean isPartial = link.primary().number("stats", "sync_partial_ok") > partialsBefore;
        Return found = new Return(shipped, seconds, bytes, isPartial);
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

    private Growth grow(Kind kind) throws IOException, InterruptedException {
        List<ServerProcess> replicas = new ArrayList<>();
        try (Fleet fleet = new Fleet()) {
            ServerProcess primary = fleet.add(primary(kind), 0).environment("CAIRN_JAVA_OPTS", WHOLE_HEAP);
            primary.start(kind == Kind.CAIRN ? SMALL_CACHES : new String[0]);
            for (int i = 0; i < stopped; i++) {
                progress.status("connecting replica " + (i + 1) + " of " + stopped);
                replicas.add(ReplicationPair.start(fleet, primary, Kind.REDIS.product(peer, "-stopped-" + i))
                        .replica());
            }
            // Warm up the heap, caches and memtables first, then measure a baseline write.
            for (int i = 0; i < WARMUP_WRITES; i++) {
                writeToReaders(primary, replicas);
            }
            long warm = residentKilobytes(primary);
            writeToReaders(primary, replicas);
            long read = residentKilobytes(primary);
            for (ServerProcess replica : replicas) {
                replica.suspend();
            }
            progress.status("writing " + megabytes + " MB to " + primary.name() + " with stopped replicas");
            write(primary);
            long after = residentKilobytes(primary);
            Growth growth =
                    new Growth(kind.text(), warm, read, after, primary.number("replication", "connected_slaves"));
            progress.line(text(
                    "%s with %d replicas: %,d KiB warm, %,d after a write with replicas running,"
                            + " %,d with replicas stopped, %d still connected",
                    kind.text(), stopped, warm, read, after, growth.stillConnected()));
            return growth;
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

    /** Redis gets a backlog large enough for the written data. */
    private Product primary(Kind kind) throws IOException, InterruptedException {
        return kind.product(peer, "-primary").with("--repl-backlog-size", backlogMegabytes() + "mb");
    }

    private long backlogMegabytes() {
        return Math.max(1, Math.max(2L * megabytes, keys / 5000));
    }

    private void write(ServerProcess primary) throws IOException {
        long count = Math.max(1, megabytes * 1_000_000L / (size + 60));
        new KeyLoader(size, 2).load("127.0.0.1", primary.port(), AWAY, 0, count);
    }

    private static long residentKilobytes(ServerProcess server) throws IOException {
        return Usage.residentBytes(server.pid()) >> 10;
    }

    private void addTo(Report report, List<Growth> growths) {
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
            Spread shipped = Spread.of(each, Return::shippedSeconds);
            Spread seconds = Spread.of(each, Return::seconds);
            Spread shippedRate = Spread.of(each, one -> one.bytes() / 1e6 / one.shippedSeconds());
            Spread rate = Spread.of(each, one -> one.bytes() / 1e6 / one.seconds());
            shippedRates.add(shippedRate);
            rates.add(rate);
            table.row(
                    entry.getKey(),
                    text("%.0f", each.get(0).bytes() / 1e6),
                    shipped.cell("%.2f"),
                    shippedRate.cell("%.0f"),
                    seconds.cells("%.2f"),
                    rate.cell("%.0f"),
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
