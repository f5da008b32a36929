package io.cairn.bench.recovery;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.BackgroundLoad;
import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.Load;
import io.cairn.bench.load.RequestSource;
import io.cairn.bench.load.Template;
import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.Turn;
import io.cairn.bench.report.Benchmark;
import io.cairn.bench.report.Report;
import io.cairn.bench.report.ResultTable;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * {@code cairn-bench synchronous}: the cost of {@code min-replicas-to-ack 1}, compared with asynchronous replication
 * and with WAIT on Redis, or the cost of {@code linearizable-reads}. Every primary has one replica.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "synchronous",
        mixinStandardHelpOptions = true,
        description = "Compares min-replicas-to-ack 0 and 1 with SET and WAIT on Redis, each with one replica.")
public final class SynchronousCommand extends Benchmark {
    private static final int CONNECTIONS = 50;
    private static final int PIPELINE = 16;
    private static final int BACKGROUND_CONNECTIONS = 5;
    private static final int BACKGROUND_WRITES_PER_SECOND = 20_000;
    private static final String VALUE = "v".repeat(100);
    private static final Template GET = Template.of("GET", "read:" + Template.NUMBER);
    private static final Template SET = Template.of("SET", "write:" + Template.NUMBER, VALUE);
    private static final Template WAIT = Template.of("WAIT", "1", "0");
    private static final String ACK = "min-replicas-to-ack";
    private static final String LINEARIZABLE = "linearizable-reads";

    @Option(names = "--redis", description = "Program.")
    private String redis = "redis-server";

    @Option(names = "--baseline", description = "Another checkout of Cairn to measure without min-replicas-to-ack.")
    private @Nullable Path baseline;

    @Option(names = "--separate-wait", description = "Send WAIT after the replies to the SETs have arrived.")
    private boolean separatesWait;

    @Option(names = "--linearizable", description = "Instead, compare GET with and without linearizable-reads.")
    private boolean comparesReads;

    @Option(names = "--keys", description = "Keys per workload.")
    private int keys = 100_000;

    @Option(names = "--rounds", description = "Measured rounds.")
    private int rounds = 5;

    @Option(names = "--seconds", defaultValue = "2", description = "Duration of each run.")
    private double seconds;

    @Option(names = "--out", description = "Report file.")
    private Path out = Path.of("bench-report.html");

    /**
     * A primary and its replica.
     *
     * @param waits whether each pipeline of writes ends with WAIT
     * @param directives what is set on the primary before each run
     */
    private record Setup(String name, ReplicationPair pair, boolean waits, Map<String, String> directives) {
        Setup(String name, ReplicationPair pair, boolean waits) {
            this(name, pair, waits, Map.of());
        }
    }

    private record Workload(String name, boolean reads, boolean writes, int pipeline) {}

    private record Run(double perSecond, double cpuMicros) {}

    /** Starts all servers and measures one workload after the other. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        Report report = new Report("Cairn: synchronous replication")
                .fact("load", text("%d connections, %,d keys, values of %d bytes", CONNECTIONS, keys, VALUE.length()))
                .fact("rounds", text("%d of %.1f s in rotating order, after a warm-up", rounds, seconds))
                .note(text(
                        "During GET with writes, other keys are written at up to %,d SET/s.",
                        BACKGROUND_WRITES_PER_SECOND))
                .note("Ratios are computed per round. CPU time includes the primary and the replica.");
        try (Fleet fleet = new Fleet()) {
            if (comparesReads) {
                compareReads(fleet, report);
            } else {
                compareReplication(fleet, report);
            }
        }
        report.publish(out, output());
        return 0;
    }

    private void compareReplication(Fleet fleet, Report report) throws IOException, InterruptedException {
        List<Setup> setups = start(fleet);
        report.fact("Redis", String.valueOf(setups.get(2).pair().primary().info("server", "redis_version")))
                .note("Redis gets WAIT 1 0 after each pipeline of SETs, " + (separatesWait ? "in" : "without")
                        + " an additional round trip.");
        for (Workload workload : List.of(
                new Workload("SET, P=16", false, true, PIPELINE),
                new Workload("SET, P=1", false, true, 1),
                new Workload("GET with writes, P=16", true, true, PIPELINE))) {
            report.table(table(workload, setups, List.of(0, 2), "ratio to N=0", "ratio to Redis"));
        }
    }

    /** Both setups use the same processes, so that they differ in nothing but the directive. */
    private void compareReads(Fleet fleet, Report report) throws IOException, InterruptedException {
        ReplicationPair pair = pair(fleet, Product.cairn("n1"));
        requireReplica(pair);
        List<Setup> setups = Stream.of("no", "yes")
                .map(value -> new Setup(LINEARIZABLE + " " + value, pair, false, Map.of(LINEARIZABLE, value)))
                .toList();
        for (Workload workload : List.of(
                new Workload("GET, P=16", true, false, PIPELINE),
                new Workload("GET, P=1", true, false, 1),
                new Workload("GET with writes, P=16", true, true, PIPELINE))) {
            report.table(table(workload, setups, List.of(0), "ratio to no"));
        }
    }

    private List<Setup> start(Fleet fleet) throws IOException, InterruptedException {
        List<Setup> setups = new ArrayList<>();
        setups.add(new Setup("N=0", pair(fleet, Product.cairn("n0")), false));
        setups.add(new Setup("N=1", pair(fleet, Product.cairn("n1")), false));
        setups.add(new Setup("Redis with WAIT", pair(fleet, Product.redis(redis).withAof()), true));
        if (baseline != null) {
            setups.add(new Setup("baseline", pair(fleet, Product.baseline(baseline)), false));
        }
        requireReplica(setups.get(1).pair());
        return setups;
    }

    private static void requireReplica(ReplicationPair pair) throws IOException, InterruptedException {
        try (Jedis primary = pair.primary().client()) {
            primary.configSet(ACK, "1");
            pair.await("acknowledged write", () -> acceptsWrites(primary));
        }
    }

    private static boolean acceptsWrites(Jedis primary) {
        try {
            return primary.set("probe", VALUE).equals("OK");
        } catch (JedisDataException e) {
            if (!String.valueOf(e.getMessage()).startsWith("NOREPLICAS")) {
                throw e;
            }
            return false;
        }
    }

    private ReplicationPair pair(Fleet fleet, Product product) throws IOException, InterruptedException {
        progress.status("starting " + product.name());
        ReplicationPair pair =
                ReplicationPair.start(fleet, fleet.start(product), product.named(product.name() + "-replica"));
        try (Jedis primary = pair.primary().client();
                Pipeline pipeline = primary.pipelined()) {
            IntStream.range(0, keys).forEach(key -> pipeline.set(KeyLoader.name("read:", key), VALUE));
        }
        pair.awaitSameKeys();
        return pair;
    }

    /** Returns the measured runs of each setup. */
    private List<List<Run>> measure(Workload workload, List<Setup> setups) throws IOException, InterruptedException {
        for (Setup setup : setups) {
            progress.status(workload.name() + ": warming up " + setup.name());
            run(workload, setup, setup.waits() ? seconds / 2 : 2 * seconds);
        }
        return Turn.rotate(setups, rounds, (setup, round) -> {
            progress.status(workload.name() + ": round " + round);
            return run(workload, setup, seconds);
        });
    }

    private Run run(Workload workload, Setup setup, double duration) throws IOException, InterruptedException {
        ReplicationPair pair = setup.pair();
        try (Jedis primary = pair.primary().client()) {
            setup.directives().forEach(primary::configSet);
        }
        int port = pair.primary().port();
        int depth = workload.pipeline();
        Pipelines writes = new Pipelines(SET, depth, setup.waits());
        Pipelines measured = workload.reads() ? new Pipelines(GET, depth, false) : writes;
        long beforeNanos = pair.cpuNanos();
        Load.Outcome outcome;
        try (BackgroundLoad writers = workload.reads() && workload.writes()
                ? new BackgroundLoad(writes.load(BACKGROUND_WRITES_PER_SECOND), port, BACKGROUND_CONNECTIONS)
                : null) {
            outcome = measured.load(0).run("127.0.0.1", port, CONNECTIONS, duration);
            if (writers != null) {
                writers.stop();
            }
        }
        if (outcome.missing() > 0) {
            throw new IOException(setup.name() + " did not find " + outcome.missing() + " keys");
        }
        pair.awaitSameOffset(); // otherwise the replica would use CPU time during the next run
        double commands = (double) outcome.done() * depth / measured.length;
        return new Run(commands / outcome.seconds(), (pair.cpuNanos() - beforeNanos) / 1e3 / commands);
    }

    /** Pipelines of one command on random keys. A WAIT can end each of them, or follow its replies. */
    private final class Pipelines implements RequestSource {
        private final SplittableRandom random = new SplittableRandom();
        private final Template command;
        private final int depth;
        private final boolean waits;
        private final int length; // includes a WAIT in the same pipeline
        private long sent;

        Pipelines(Template command, int depth, boolean waits) {
            this.command = command;
            this.depth = depth;
            this.waits = waits;
            this.length = waits && !separatesWait ? depth + 1 : depth;
        }

        /** Returns a load with the given rate, which does not count WAIT, or with maximum throughput for 0. */
        Load load(double perSecond) {
            return new Load(this, length, perSecond * length / depth);
        }

        @Override
        public int maxBytes() {
            return SET.bytes();
        }

        @Override
        public long next(ByteBuffer out) {
            long position = sent++ % length;
            (position == depth ? WAIT : command).write(out, random.nextInt(keys));
            return waits && separatesWait && position == depth - 1 ? 0 : -1;
        }

        @Override
        public void followUp(ByteBuffer out, long number) {
            WAIT.write(out, number);
        }
    }

    /** Measures a workload, and gives each setup a row with its ratios to the setups at the given indexes. */
    private ResultTable table(Workload workload, List<Setup> setups, List<Integer> references, String... headings)
            throws IOException, InterruptedException {
        List<List<Run>> runs = measure(workload, setups);
        List<String> header = new ArrayList<>(List.of("setup", "requests/s", "CPU time, µs per request"));
        header.addAll(2, List.of(headings));
        ResultTable table = new ResultTable(workload.name(), header.toArray(String[]::new));
        for (int i = 0; i < setups.size(); i++) {
            List<Run> own = runs.get(i);
            List<String> ratios = new ArrayList<>();
            for (int other : references) {
                ratios.add(Spread.ofRatios(own, runs.get(other), Run::perSecond).range("%.2f"));
            }
            table.row(
                    setups.get(i).name(),
                    Spread.of(own, Run::perSecond).cell("%,.0f"),
                    ratios,
                    Spread.of(own, Run::cpuMicros).cell("%.2f"));
        }
        return table;
    }
}
