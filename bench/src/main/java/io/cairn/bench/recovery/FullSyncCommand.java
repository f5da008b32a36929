package io.cairn.bench.recovery;

import static io.cairn.bench.recovery.ReplicationPair.secondsSince;
import static io.cairn.bench.recovery.ReplicationPair.text;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.RedisBenchmark;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.recovery.Kind.Pair;
import io.cairn.bench.report.Chart;
import io.cairn.bench.report.ProgressOutput;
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
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code cairn-bench fullsync}: the time from REPLICAOF on an empty replica until its link is up and it has as many
 * keys as the primary.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "fullsync",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Times full resyncs between Cairn and Redis in all role combinations, in alternating rounds.")
public final class FullSyncCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--pairs",
            split = ",",
            defaultValue = "redis-redis,cairn-cairn,redis-cairn,cairn-redis",
            description = "Primary and replica. Default: ${DEFAULT-VALUE}")
    private List<String> pairs = List.of();

    @Option(
            names = "--keys",
            defaultValue = "3000000",
            description = "Keys of the primaries. Default: ${DEFAULT-VALUE}")
    private long keys;

    @Option(names = "--size", defaultValue = "100", description = "Value size in bytes. Default: ${DEFAULT-VALUE}")
    private int size;

    @Option(
            names = "--rounds",
            defaultValue = "3",
            description = "Synchronizations of each pair. Default: ${DEFAULT-VALUE}")
    private int rounds;

    @Option(
            names = "--writers",
            defaultValue = "0",
            description = "Clients that write to the primary during the resync. Default: ${DEFAULT-VALUE}")
    private int writers;

    @Option(names = "--out", defaultValue = "bench-report.html", description = "Report file. Default: ${DEFAULT-VALUE}")
    private Path out = Path.of("bench-report.html");

    /** The number of requests per p99 sample, which takes a fraction of a second. */
    private static final int WINDOW = 8_000;

    private final ProgressOutput progress = ProgressOutput.standard();
    private final Map<Kind, ServerProcess> primaries = new EnumMap<>(Kind.class);

    /**
     * @param waits the writers' p99 latency in each window of requests, in milliseconds
     */
    private record Sync(double seconds, long bytes, List<Double> waits) {}

    /** Runs the rounds. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        List<Pair> chosen = pairs.stream().map(Pair::of).toList();
        Map<Pair, List<Sync>> found = new LinkedHashMap<>();
        try (Scratch scratch = Scratch.create()) {
            try {
                for (Pair pair : chosen) {
                    startPrimary(pair.primary(), scratch);
                }
                for (int round = 1; round <= rounds; round++) {
                    for (Pair pair : chosen) {
                        Sync sync = synchronize(pair, scratch);
                        found.computeIfAbsent(pair, key -> new ArrayList<>()).add(sync);
                        progress.line(text(
                                "round %d/%d  %-16s %6.2f s  %,10.0f keys/s  %,d bytes%s",
                                round,
                                rounds,
                                pair,
                                sync.seconds(),
                                keys / sync.seconds(),
                                sync.bytes(),
                                sync.waits().isEmpty()
                                        ? ""
                                        : text(
                                                "  p99 of writers %.1f ms",
                                                Spread.of(sync.waits()).median())));
                    }
                }
            } finally {
                primaries.values().forEach(ServerProcess::close);
            }
        }
        report(found);
        return 0;
    }

    private void startPrimary(Kind kind, Scratch scratch) throws IOException, InterruptedException {
        if (primaries.containsKey(kind)) {
            return;
        }
        ServerProcess primary = kind.server(scratch.directory(kind.text() + "-primary"));
        primaries.put(kind, primary);
        progress.status("loading " + keys + " keys into " + primary.name());
        primary.start();
        new KeyLoader(size, 1).load("127.0.0.1", primary.port(), 0, keys);
    }

    private Sync synchronize(Pair pair, Scratch scratch) throws IOException, InterruptedException {
        ServerProcess primary = Objects.requireNonNull(primaries.get(pair.primary()));
        Path directory = scratch.directory(pair.replica().text() + "-replica");
        try (ServerProcess replica = pair.replica().server(directory)) {
            progress.status("starting a replica for " + pair);
            replica.start();
            ReplicationPair link = new ReplicationPair(primary, replica);
            long sentBefore = link.sentBytes();
            progress.status("synchronizing " + pair);
            AtomicBoolean ended = new AtomicBoolean(writers == 0);
            FutureTask<List<Double>> writing = new FutureTask<>(() -> write(primary, ended));
            long started = System.nanoTime();
            link.attach();
            new Thread(writing, "writers").start();
            try {
                link.awaitSameKeys();
            } finally {
                ended.set(true);
            }
            double seconds = secondsSince(started);
            return new Sync(seconds, link.sentBytes() - sentBefore, writing.get());
        } catch (ExecutionException e) {
            throw new IOException("the writers failed", e);
        } finally {
            Scratch.delete(directory);
        }
    }

    private List<Double> write(ServerProcess primary, AtomicBoolean ended) throws IOException, InterruptedException {
        List<Double> waits = new ArrayList<>();
        while (!ended.get()) {
            waits.add(new RedisBenchmark(WINDOW, writers, (int) keys, size)
                    .run("127.0.0.1", primary.port(), "set", 1, rate -> {})
                    .p99Millis());
        }
        return waits;
    }

    private void report(Map<Pair, List<Sync>> found) throws IOException {
        Report report = new Report("Cairn: full synchronization")
                .fact("data", text("%,d keys of %d bytes", keys, size))
                .fact("rounds", rounds + ", alternating between pairs, each with a new empty replica")
                .note("Time runs from REPLICAOF to a link that is up and an equal number of keys; Redis as primary has"
                        + " repl-diskless-sync-delay 0, since it would wait for 5 s.")
                .note("Values are random letters, which neither server's snapshot compression shrinks.");
        ResultTable table = new ResultTable(
                "Full synchronization",
                "primary -> replica",
                "seconds",
                "min",
                "max",
                "keys/s",
                "MB sent",
                "MB/s",
                "p99 of writers, ms",
                "max");
        List<Spread> spreads = new ArrayList<>();
        for (Map.Entry<Pair, List<Sync>> entry : found.entrySet()) {
            Spread seconds =
                    Spread.of(entry.getValue().stream().map(Sync::seconds).toList());
            Spread bytes = Spread.of(
                    entry.getValue().stream().map(sync -> (double) sync.bytes()).toList());
            List<Double> waits = entry.getValue().stream()
                    .flatMap(sync -> sync.waits().stream())
                    .toList();
            spreads.add(seconds);
            table.row(
                    entry.getKey().toString(),
                    text("%.2f", seconds.median()),
                    text("%.2f", seconds.min()),
                    text("%.2f", seconds.max()),
                    text("%,.0f", keys / seconds.median()),
                    bytes.median() == 0 ? "-" : text("%.0f", bytes.median() / 1e6),
                    bytes.median() == 0 ? "-" : text("%.0f", bytes.median() / 1e6 / seconds.median()),
                    waits.isEmpty() ? "-" : text("%.1f", Spread.of(waits).median()),
                    waits.isEmpty() ? "-" : text("%.1f", Spread.of(waits).max()));
        }
        List<String> names = found.keySet().stream().map(Pair::toString).toList();
        report.table(table)
                .chart(new Chart("REPLICAOF to equal numbers of keys (median, lowest and highest)", "seconds", names)
                        .series("full synchronization", spreads))
                .publish(out, spec.commandLine().getOut());
    }
}
