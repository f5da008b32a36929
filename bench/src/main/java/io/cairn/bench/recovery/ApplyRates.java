package io.cairn.bench.recovery;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.RedisBenchmark;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.Usage;
import io.cairn.bench.report.ProgressOutput;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;

/**
 * The part of {@code cairn-bench partial} that measures how fast a suspended replica applies the writes to hot data that
 * it has missed, beside the rate at which its primary has accepted them.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class ApplyRates {
    private static final String RANDOM = "__rand_int__";
    private static final int CLIENTS = 50;
    private static final int PIPELINE = 16;
    private static final int FILL_PIPELINE = 10_000;

    /** A write to random keys or members. */
    enum Workload {
        SET(1, "SET", "key:" + RANDOM, "x".repeat(100)),
        HSET(1, "HSET", "hash:" + RANDOM, "field", RANDOM),
        ZADD(2, "ZADD", "zset", RANDOM, "member:" + RANDOM),
        /** The sorted set is empty when a round begins. */
        ZADD_GROW(1, "ZADD", "zset", RANDOM, "member:" + RANDOM);

        private final int keysPerRequest; // a slow workload has shorter rounds
        private final String request;

        Workload(int keysPerRequest, String... words) {
            this.keysPerRequest = keysPerRequest;
            this.request = String.join(" ", words);
        }

        private List<String> words() {
            return List.of(request.split(" "));
        }
    }

    private record Round(double primaryRate, double replicaRate, double cpuMicros, double applierMicros) {}

    private final int keys;
    private final int rounds;
    private final ProgressOutput progress;
    private final ResultTable table = new ResultTable(
            "Missed writes to hot data",
            "primary -> replica",
            "workload",
            "primary, per s",
            "replica, per s",
            "min",
            "max",
            "replica / primary",
            "CPU us",
            "applier us");

    ApplyRates(int keys, int rounds, ProgressOutput progress) {
        this.keys = keys;
        this.rounds = rounds;
        this.progress = progress;
    }

    /** Measures one workload on a pair that is empty and in sync. */
    void measure(String name, ReplicationPair link, Workload workload) throws IOException, InterruptedException {
        List<Round> found = new ArrayList<>();
        for (int number = 1; number <= rounds; number++) {
            if (workload == Workload.ZADD_GROW) {
                link.primary().call("FLUSHALL");
            } else if (number == 1) {
                progress.status("filling " + name + " for " + workload);
                fill(link.primary(), workload);
            }
            link.awaitSameOffset();
            Round round = round(link, workload);
            found.add(round);
            progress.line(text(
                    "round %d/%d  %-16s %-4s primary %,.0f/s, replica %,.0f/s, %.2f us of CPU time per command",
                    number, rounds, name, workload, round.primaryRate(), round.replicaRate(), round.cpuMicros()));
        }
        link.awaitSameKeys();
        Spread rate = Spread.of(found, Round::replicaRate);
        double applier = Spread.of(found, Round::applierMicros).median();
        table.row(
                name,
                workload.name(),
                Spread.of(found, Round::primaryRate).cell("%,.0f"),
                rate.cells("%,.0f"),
                Spread.of(found, each -> each.replicaRate() / each.primaryRate())
                        .cell("%.2f"),
                Spread.of(found, Round::cpuMicros).cell("%.2f"),
                applier > 0 ? text("%.2f", applier) : "");
    }

    private void fill(ServerProcess primary, Workload workload) {
        List<String> words = workload.words();
        byte[] command = words.get(0).getBytes(StandardCharsets.US_ASCII);
        try (Jedis jedis = primary.client();
                Pipeline pipeline = jedis.pipelined()) {
            for (int key = 0; key < keys; key++) {
                String[] args = new String[words.size() - 1];
                for (int i = 0; i < args.length; i++) {
                    args[i] = words.get(i + 1).replace(RANDOM, KeyLoader.name("", key));
                }
                pipeline.sendCommand(() -> command, args);
                if (key % FILL_PIPELINE == 0) {
                    pipeline.sync();
                }
            }
        }
    }

    private Round round(ReplicationPair link, Workload workload) throws IOException, InterruptedException {
        ServerProcess replica = link.replica();
        int requests = Math.max(CLIENTS * PIPELINE, keys / workload.keysPerRequest);
        replica.awaitQuiet();
        replica.suspend();
        double primaryRate = new RedisBenchmark(requests, CLIENTS, keys, 1)
                .run("127.0.0.1", link.primary().port(), workload.words(), keys, PIPELINE, progress::status)
                .requestsPerSecond();
        link.primary().awaitQuiet();
        long applierBefore = Usage.threadCpuNanos(replica.pid(), "applier");
        Replay replay = Replay.time(link, replica::resume);
        return new Round(
                primaryRate,
                requests / replay.seconds(),
                replay.last().usage().cpuNanos() / 1e3 / requests,
                (Usage.threadCpuNanos(replica.pid(), "applier") - applierBefore) / 1e3 / requests);
    }

    void addTo(Report report) {
        report.table(table)
                .note(text(
                        "Hot data is %,d keys, or members of one key. %d clients write with a pipeline of %d while the"
                                + " replica is suspended. Each server gets up to three seconds for its background work"
                                + " before the other is timed. CPU time is per command, for the whole replica and for"
                                + " its applier thread.",
                        keys, CLIENTS, PIPELINE));
    }
}
