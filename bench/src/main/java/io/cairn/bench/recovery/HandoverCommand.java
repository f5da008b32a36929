package io.cairn.bench.recovery;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.Distribution;
import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.Load;
import io.cairn.bench.load.Mix;
import io.cairn.bench.load.Requests;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.process.Usage;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code cairn-bench handover}: the reads of a successor in its first seconds, with and without {@code
 * replica-cache-warming}, and what warming costs the primary.
 *
 * <p>The nodes read with direct I/O, so their budgets are all the memory that they have. They share the cores of one
 * machine, so the reference is the primary's rate while its replica is idle.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "handover",
        mixinStandardHelpOptions = true,
        description =
                "Measures Zipfian reads of data larger than memory after a handover, with and without cache warming.")
public final class HandoverCommand extends Benchmark {
    private static final int VALUE_BYTES = 1000;
    private static final int CLIENTS = 50;
    private static final int COST_ROUNDS = 5;

    @Option(names = "--memory", description = "Budget of each node in MiB.")
    private long memory = 512;

    @Option(names = "--ratio", defaultValue = "4", description = "Data size divided by memory.")
    private double ratio;

    @Option(names = "--disk", defaultValue = "slow", description = SlowDisk.FORMS)
    private SlowDisk disk = SlowDisk.LOCAL;

    @Option(names = "--warmup", description = "Seconds of reads that warm both nodes.")
    private int warmup = 120;

    @Option(names = "--seconds", description = "Duration of each phase.")
    private int seconds = 10;

    @Option(
            names = "--data",
            paramLabel = "DIRECTORY",
            description = "Keep the data there, and reuse it in later runs.")
    private @Nullable Path data;

    @Option(names = "--out", description = "Report file.")
    private Path out = Path.of("bench-report.html");

    private long seed;

    /** The requests of one phase, and what they have cost the node that served them. */
    private record Phase(Load.Outcome load, long diskReads, Usage usage) {
        double cpuMicros() {
            return usage.cpuNanos() / 1e3 / load.done();
        }

        List<String> row(String name, Phase reference) {
            return List.of(
                    name,
                    text("%,.0f", load.perSecond()),
                    text("%.2f", load.perSecond() / reference.load.perSecond()),
                    text("%.3f", (double) diskReads / load.done()),
                    text("%.1f", cpuMicros()),
                    load.eachSecond().stream()
                            .limit((long) load.seconds())
                            .map(done -> text("%.2f", done / reference.load.perSecond()))
                            .collect(Collectors.joining(" ")));
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Report report = new Report("Cairn: the first seconds after a handover")
                .fact("data", text("%,d values of %,d bytes, a budget of %,d MiB", keys(), VALUE_BYTES, memory))
                .fact("load", text("Zipfian GET from %d clients, disk %s, %d s of warm-up", CLIENTS, disk, warmup));
        try (Scratch scratch = Scratch.create();
                ServerProcess primary = node("primary", scratch);
                ServerProcess replica = node("replica", scratch)) {
            ReplicationPair pair = new ReplicationPair(primary, replica);
            startCold(primary);
            progress.status("loading");
            new KeyLoader(VALUE_BYTES, 1).load("127.0.0.1", primary.port(), primary.keys(), keys());
            pair.await("end of the compactions", () -> isCompacted(primary));
            if (Scratch.sizes(replica.directory()).isEmpty()) {
                primary.stop();
                // With the same SST files, a cache miss costs both nodes the same.
                Scratch.copy(primary.directory(), replica.directory());
                startCold(primary);
            }
            startReplica(pair);
            measure(pair, report);
            replica.stop();
            primary.stop();
        }
        report.publish(out, output());
        return 0;
    }

    private long keys() {
        return (long) (ratio * (memory << 20) / VALUE_BYTES);
    }

    private ServerProcess node(String name, Scratch scratch) throws IOException, InterruptedException {
        Path directory = (data == null ? scratch.path() : data).resolve(name + "-" + keys());
        String directives = "--memory-budget " + memory + "mb --rocksdb-direct-reads yes --wal-retention-bytes 256mb";
        ServerProcess node = Product.cairn(name).with(directives.split(" ", -1)).server(directory, 0);
        disk.attach(node, scratch);
        return node;
    }

    private static boolean isCompacted(ServerProcess node) {
        return node.number("everything", "rows_running_compactions") == 0;
    }

    /** Starts a node without the list from which it would refill its cache. */
    private static void startCold(ServerProcess node, String... directives) throws IOException, InterruptedException {
        for (Path file : Scratch.sizes(node.directory()).keySet()) {
            if (file.endsWith("HOT_ROWS")) {
                Files.delete(file);
            }
        }
        node.start(directives);
    }

    private static void startReplica(ReplicationPair pair) throws IOException, InterruptedException {
        startCold(pair.replica(), "--replicaof", "127.0.0.1 " + pair.primary().port());
        pair.awaitSameKeys();
    }

    private void measure(ReplicationPair pair, Report report) throws IOException, InterruptedException {
        ServerProcess primary = pair.primary();
        warming(primary, false);
        warming(pair.replica(), false);
        Phase cold = readAfterHandover(pair);
        progress.line(
                text("cold successor: %,d requests, %,d disk reads", cold.load().done(), cold.diskReads()));
        pair.replica().stop();
        startReplica(pair);

        progress.status("warming up");
        warming(primary, true);
        Phase first = run(primary, warmup, 0);
        report.table(cost(primary, first.load().perSecond() / 2));
        report.fact("reads repeated", text("%,d", pair.replica().number("replication", "cache_warming_reads")));
        warming(primary, false);
        Phase before = run(primary, seconds, 0);
        warming(pair.replica(), false);
        Phase warm = readAfterHandover(pair);

        ResultTable table = new ResultTable(
                "Reads before and after a handover",
                "node",
                "requests/s",
                "relative",
                "disk reads per request",
                "CPU time per request, µs",
                "each second");
        table.row(before.row("primary", before));
        table.row(cold.row("successor without warming", before));
        table.row(warm.row("successor with warming", before));
        report.table(table);
    }

    /** Alternates between both settings at a fixed rate, at which the replica need not compete for the cores. */
    private ResultTable cost(ServerProcess primary, double perSecond) throws IOException {
        double[][] micros = new double[2][COST_ROUNDS];
        for (int round = 0; round < COST_ROUNDS; round++) {
            for (int on = 0; on < 2; on++) {
                warming(primary, on == 1);
                micros[on][round] = run(primary, seconds / 4.0, perSecond).cpuMicros();
            }
        }
        ResultTable table = new ResultTable(
                text("The primary at %,.0f requests/s", perSecond), "warming", "CPU time per request, µs");
        for (int on = 0; on < 2; on++) {
            Spread spread = Spread.of(micros[on]);
            table.row(on == 1 ? "yes" : "no", spread.range("%.1f"));
        }
        return table;
    }

    /** Promotes the replica, reads from it, and hands the role back. */
    private Phase readAfterHandover(ReplicationPair pair) throws IOException, InterruptedException {
        progress.status("handing over");
        ReplicationPair reversed = handOver(pair);
        Phase phase = run(reversed.primary(), seconds, 0);
        handOver(reversed);
        return phase;
    }

    private static ReplicationPair handOver(ReplicationPair pair) throws IOException, InterruptedException {
        pair.await(
                "online replica",
                () -> String.valueOf(pair.primary().info("replication", "slave0"))
                        .contains("state=online"));
        pair.primary().call("FAILOVER");
        ReplicationPair reversed = new ReplicationPair(/* primary= */ pair.replica(), /* replica= */ pair.primary());
        reversed.await("handover", reversed.replica()::isLinkUp);
        return reversed;
    }

    private static void warming(ServerProcess node, boolean isOn) {
        node.call("CONFIG", "SET", "replica-cache-warming", isOn ? "yes" : "no");
    }

    private Phase run(ServerProcess node, double duration, double perSecond) throws IOException {
        Load load = new Load(new Requests(Mix.READ, Distribution.ZIPFIAN, keys(), VALUE_BYTES, ++seed), 1, perSecond);
        long diskReads = diskReads(node);
        Usage before = Usage.of(node.pid());
        Load.Outcome outcome = load.run("127.0.0.1", node.port(), CLIENTS, duration);
        Usage usage = Usage.of(node.pid()).since(before);
        if (outcome.missing() > 0) {
            throw new IOException(node.name() + " lacks " + outcome.missing() + " of the requested keys");
        }
        return new Phase(outcome, diskReads(node) - diskReads, usage);
    }

    private static long diskReads(ServerProcess node) {
        return node.number("everything", "rows_disk_reads");
    }
}
