package io.cairn.bench.recovery;

import static io.cairn.bench.process.Poll.secondsSince;
import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.BackgroundLoad;
import io.cairn.bench.load.Distribution;
import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.Load;
import io.cairn.bench.load.Mix;
import io.cairn.bench.load.Requests;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Scratch;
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
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;
import redis.clients.jedis.Jedis;

/**
 * {@code cairn-bench fullsync}: the time from REPLICAOF on an empty replica until its link is up and it has as many
 * keys as the primary.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "fullsync",
        mixinStandardHelpOptions = true,
        description = "Times full resyncs between Cairn and Redis in all role combinations, in alternating rounds.")
public final class FullSyncCommand extends Benchmark {

    @Option(
            names = "--pairs",
            split = ",",
            defaultValue = "redis-redis,cairn-cairn,redis-cairn,cairn-redis",
            description = "Primary and replica.")
    private List<String> pairs = List.of();

    @Option(
            names = "--keys",
            split = ",",
            defaultValue = "3000000",
            description = "Keys of the primaries. With several ascending numbers, the data grows from one to the next.")
    private List<Long> keyCounts = List.of();

    @Option(names = "--json", description = "Use JSON documents of about 150 bytes as values.")
    private boolean json;

    @Option(names = "--size", description = "Value size in bytes.")
    private int size = 100;

    @Option(names = "--rounds", description = "Synchronizations of each pair.")
    private int rounds = 3;

    @Option(names = "--writers", description = "Clients that write to the primary during the resync.")
    private int writers;

    @Option(
            names = "--rate",
            showDefaultValue = Visibility.NEVER,
            description =
                    "Writes per second of all writers, of which there are 10 unless --writers is given; 0 for as many as possible.")
    private int rate;

    @Option(
            names = "--memory",
            showDefaultValue = Visibility.NEVER,
            description = "Memory limit of each Cairn server in MiB, including page cache; 0 for none.")
    private long memoryMegabytes;

    @Option(names = "--copy", description = "Also time a copy of the Cairn primary's files over a socket.")
    private boolean copy;

    @Option(names = "--out", description = "Report file.")
    private Path out = Path.of("bench-report.html");

    private static final int PACED_WRITERS = 10;
    private static final int WARM_UP_SECONDS = 2;
    private static final long POLL_MILLIS = 20;
    private static final long TIMEOUT_MILLIS = 3_600_000;
    private static final int POLLS_PER_SAMPLE = 10;

    private final Map<Kind, ServerProcess> primaries = new EnumMap<>(Kind.class);
    private final Map<Case, List<Sync>> found = new LinkedHashMap<>();
    private final Map<Long, FileCopy> copies = new LinkedHashMap<>();

    /** @param dataBytes the size of all keys and values */
    private record Case(Pair pair, long keys, long dataBytes) {}

    /** @param p99Millis the latency of the writers, or NaN if there are none */
    private record Sync(double seconds, long bytes, double p99Millis, Cost primary, Cost replica) {}

    /** The CPU time of a server during a full resync, and its highest resident memory. */
    private static final class Cost {
        private final ServerProcess server;
        private final long startNanos;
        double cpuSeconds;
        long residentBytes;

        Cost(ServerProcess server) {
            this.server = server;
            this.startNanos = server.cpuNanos();
        }

        void sample() throws IOException {
            cpuSeconds = (server.cpuNanos() - startNanos) / 1e9;
            residentBytes = Math.max(residentBytes, Usage.residentBytes(server.pid()));
        }
    }

    /** Runs the rounds. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        List<Pair> chosen = pairs.stream().map(Pair::of).toList();
        try (Fleet fleet = new Fleet()) {
            for (Pair pair : chosen) {
                if (!primaries.containsKey(pair.primary())) {
                    ServerProcess primary = server(pair.primary(), "-primary", fleet);
                    primaries.put(pair.primary(), primary);
                    primary.start();
                }
            }
            long loadedKeys = 0;
            long dataBytes = 0;
            for (long keys : keyCounts) {
                dataBytes += load(loadedKeys, keys);
                loadedKeys = keys;
                measure(chosen, keys, dataBytes, fleet);
            }
        }
        report();
        return 0;
    }

    private ServerProcess server(Kind kind, String role, Fleet fleet) throws IOException, InterruptedException {
        return fleet.add(kind.product(null, role), kind == Kind.CAIRN ? memoryMegabytes : 0);
    }

    /** Adds the same keys to each primary, and returns their size with their values. */
    private long load(long from, long to) throws IOException {
        long valueBytes = (to - from) * size;
        for (ServerProcess primary : primaries.values()) {
            progress.status("loading " + (to - from) + " keys into " + primary.name());
            if (json) {
                valueBytes = JsonValues.load(primary, from, to);
            } else {
                new KeyLoader(size, 1 + from).load("127.0.0.1", primary.port(), from, to);
            }
        }
        return valueBytes + (to - from) * KeyLoader.name("key:", 0).length();
    }

    private void measure(List<Pair> chosen, long keys, long dataBytes, Fleet fleet)
            throws IOException, InterruptedException {
        for (int round = 1; round <= rounds; round++) {
            for (Pair pair : chosen) {
                ServerProcess replica = server(pair.replica(), "-replica", fleet);
                Sync sync;
                try (replica) {
                    progress.status("starting a replica for " + pair);
                    replica.start();
                    progress.status("synchronizing " + pair);
                    sync = synchronize(Objects.requireNonNull(primaries.get(pair.primary())), replica, keys);
                } finally {
                    Scratch.delete(replica.directory());
                }
                found.computeIfAbsent(new Case(pair, keys, dataBytes), key -> new ArrayList<>())
                        .add(sync);
                progress.line(text(
                        "round %d/%d  %-16s %6.2f s  %,10.0f keys/s  %,d bytes%s",
                        round,
                        rounds,
                        pair,
                        sync.seconds(),
                        keys / sync.seconds(),
                        sync.bytes(),
                        Double.isNaN(sync.p99Millis()) ? "" : text("  p99 of writers %.1f ms", sync.p99Millis())));
            }
        }
        ServerProcess cairn = primaries.get(Kind.CAIRN);
        if (copy && cairn != null) {
            progress.status("copying the files of " + cairn.name());
            copies.put(keys, FileCopy.measure(cairn.directory(), fleet.scratch().directory("copy")));
        }
    }

    private Sync synchronize(ServerProcess primary, ServerProcess replica, long keys)
            throws IOException, InterruptedException {
        ReplicationPair link = new ReplicationPair(primary, replica);
        int connections = writers == 0 && rate > 0 ? PACED_WRITERS : writers;
        if (rate > 0) {
            writes(keys).run("127.0.0.1", primary.port(), connections, WARM_UP_SECONDS);
        }
        long sentBefore = link.sentBytes();
        try (BackgroundLoad writing =
                connections == 0 ? null : new BackgroundLoad(writes(keys), primary.port(), connections)) {
            Cost ofPrimary = new Cost(primary);
            Cost ofReplica = new Cost(replica);
            long started = System.nanoTime();
            link.attach();
            awaitLink(replica, ofPrimary, ofReplica);
            link.awaitSameKeys();
            double seconds = secondsSince(started);
            double p99Millis =
                    writing == null ? Double.NaN : writing.stop().micros().getValueAtPercentile(99) / 1e3;
            return new Sync(seconds, link.sentBytes() - sentBefore, p99Millis, ofPrimary, ofReplica);
        }
    }

    private Load writes(long keys) {
        return new Load(new Requests(Mix.WRITE, Distribution.UNIFORM, keys, size, System.nanoTime()), 1, rate);
    }

    /** Polls with a cheap command over one connection, because the servers need the processors. */
    private static void awaitLink(ServerProcess replica, Cost ofPrimary, Cost ofReplica)
            throws IOException, InterruptedException {
        try (Jedis client = replica.client()) {
            for (int polls = 0; !"connected".equals(client.role().get(3)); polls++) {
                if (polls * POLL_MILLIS > TIMEOUT_MILLIS) {
                    throw new IOException("the link is not up, see " + replica.log());
                }
                if (polls % POLLS_PER_SAMPLE == 0) {
                    ofPrimary.sample();
                    ofReplica.sample();
                }
                Thread.sleep(POLL_MILLIS);
            }
        }
        ofPrimary.sample();
        ofReplica.sample();
    }

    private void report() throws IOException {
        Report report = new Report("Cairn: full resync")
                .fact("values", json ? "JSON documents" : text("%d random letters, which do not compress", size))
                .fact("writes per second", rate > 0 ? rate : writers > 0 ? "as many as possible" : "none")
                .fact("memory limit", memoryMegabytes == 0 ? "none" : memoryMegabytes + " MiB for each Cairn server")
                .fact("rounds", rounds + ", alternating between pairs, each with a new empty replica")
                .note("Time runs from REPLICAOF to a link that is up and an equal number of keys; Redis as primary has"
                        + " repl-diskless-sync-delay 0, since it would wait for 5 s.")
                .note("CPU time and memory leave out the child process that Redis forks.");
        ResultTable times = new ResultTable(
                "Full resync",
                "primary -> replica",
                "keys",
                "seconds",
                "min",
                "max",
                "keys/s",
                "p99 of writers, ms",
                "max");
        ResultTable costs = new ResultTable(
                "Cost",
                "primary -> replica",
                "keys",
                "MB sent",
                "of the data",
                "MB/s",
                "CPU s, primary",
                "replica",
                "resident MB, primary",
                "replica");
        found.forEach((of, syncs) -> {
            Spread seconds = Spread.of(syncs, Sync::seconds);
            double bytes = Spread.of(syncs, Sync::bytes).median();
            Spread p99 = Spread.of(syncs, Sync::p99Millis);
            times.row(
                    of.pair().toString(),
                    text("%,d", of.keys()),
                    seconds.cells("%.2f"),
                    text("%,.0f", of.keys() / seconds.median()),
                    Double.isNaN(p99.median()) ? "-" : p99.cell("%.1f"),
                    Double.isNaN(p99.median()) ? "-" : text("%.1f", p99.max()));
            costs.row(
                    of.pair().toString(),
                    text("%,d", of.keys()),
                    bytes == 0 ? "-" : text("%.0f", bytes / 1e6),
                    bytes == 0 ? "-" : text("%.2f", bytes / of.dataBytes()),
                    bytes == 0 ? "-" : text("%.0f", bytes / 1e6 / seconds.median()),
                    Spread.of(syncs, sync -> sync.primary().cpuSeconds).cell("%.1f"),
                    Spread.of(syncs, sync -> sync.replica().cpuSeconds).cell("%.1f"),
                    text(
                            "%.0f",
                            Spread.of(syncs, sync -> sync.primary().residentBytes)
                                            .max()
                                    / 1e6),
                    text(
                            "%.0f",
                            Spread.of(syncs, sync -> sync.replica().residentBytes)
                                            .max()
                                    / 1e6));
        });
        report.table(times).table(costs);
        if (!copies.isEmpty()) {
            ResultTable baseline =
                    new ResultTable("Copy of the primary's files over a socket", "keys", "MB", "seconds", "MB/s");
            copies.forEach((keys, files) -> baseline.row(
                    text("%,d", keys),
                    text("%.0f", files.bytes() / 1e6),
                    text("%.2f", files.seconds()),
                    text("%.0f", files.bytes() / 1e6 / files.seconds())));
            report.table(baseline);
        }
        List<String> names = found.keySet().stream()
                .map(of -> text("%s, %,d keys", of.pair(), of.keys()))
                .toList();
        report.chart(new Chart("REPLICAOF to equal numbers of keys (median, lowest and highest)", "seconds", names)
                        .series(
                                "full resync",
                                found.values().stream()
                                        .map(syncs -> Spread.of(syncs, Sync::seconds))
                                        .toList()))
                .publish(out, output());
    }
}
