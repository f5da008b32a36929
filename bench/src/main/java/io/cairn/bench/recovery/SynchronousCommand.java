package io.cairn.bench.recovery;

import static io.cairn.bench.recovery.ReplicationPair.text;

import io.cairn.bench.load.BackgroundLoad;
import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.load.Load;
import io.cairn.bench.load.RequestSource;
import io.cairn.bench.load.Template;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.ProgressOutput;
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
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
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
        sortOptions = false,
        description = "Compares min-replicas-to-ack 0 and 1 with SET and WAIT on Redis, each with one replica.")
public final class SynchronousCommand implements Callable<Integer> {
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

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--redis", defaultValue = "redis-server", description = "Program. Default: ${DEFAULT-VALUE}")
    private String redis = "redis-server";

    @Option(names = "--baseline", description = "Another checkout of Cairn to measure without min-replicas-to-ack.")
    private @Nullable Path baseline;

    @Option(names = "--separate-wait", description = "Send WAIT after the replies to the SETs have arrived.")
    private boolean separatesWait;

    @Option(names = "--linearizable", description = "Instead, compare GET with and without linearizable-reads.")
    private boolean comparesReads;

    @Option(names = "--keys", defaultValue = "100000", description = "Keys per workload. Default: ${DEFAULT-VALUE}")
    private int keys;

    @Option(names = "--rounds", defaultValue = "5", description = "Measured rounds. Default: ${DEFAULT-VALUE}")
    private int rounds;

    @Option(names = "--seconds", defaultValue = "2", description = "Duration of each run. Default: ${DEFAULT-VALUE}")
    private double seconds;

    @Option(names = "--out", defaultValue = "bench-report.html", description = "Report file. Default: ${DEFAULT-VALUE}")
    private Path out = Path.of("bench-report.html");

    private final ProgressOutput progress = ProgressOutput.standard();
    private final List<ServerProcess> processes = new ArrayList<>();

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

    private interface Launcher {
        ServerProcess prepare(String name, Path directory, int port) throws IOException;
    }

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
        try (Scratch scratch = Scratch.create()) {
            try {
                if (comparesReads) {
                    compareReads(scratch, report);
                } else {
                    compareReplication(scratch, report);
                }
            } finally {
                processes.forEach(ServerProcess::close);
            }
        }
        report.publish(out, spec.commandLine().getOut());
        return 0;
    }

    private void compareReplication(Scratch scratch, Report report) throws IOException, InterruptedException {
        List<Setup> setups = start(scratch);
        report.fact("Redis", String.valueOf(setups.get(2).pair().primary().info("server", "redis_version")))
                .note("Redis gets WAIT 1 0 after each pipeline of SETs, " + (separatesWait ? "in" : "without")
                        + " an additional round trip.");
        for (Workload workload : List.of(
                new Workload("SET, P=16", false, true, PIPELINE),
                new Workload("SET, P=1", false, true, 1),
                new Workload("GET with writes, P=16", true, true, PIPELINE))) {
            report.table(table(workload, setups, measure(workload, setups)));
        }
    }

    /** Both setups use the same processes, so that they differ in nothing but the directive. */
    private void compareReads(Scratch scratch, Report report) throws IOException, InterruptedException {
        ReplicationPair pair = pair(scratch, "n1", cairn(Scratch.root()));
        requireReplica(pair);
        List<Setup> setups = Stream.of("no", "yes")
                .map(value -> new Setup(LINEARIZABLE + " " + value, pair, false, Map.of(LINEARIZABLE, value)))
                .toList();
        for (Workload workload : List.of(
                new Workload("GET, P=16", true, false, PIPELINE),
                new Workload("GET, P=1", true, false, 1),
                new Workload("GET with writes, P=16", true, true, PIPELINE))) {
            List<List<Run>> runs = measure(workload, setups);
            ResultTable table =
                    new ResultTable(workload.name(), "setup", "requests/s", "ratio to no", "CPU time, µs per request");
            for (int i = 0; i < setups.size(); i++) {
                List<Run> own = runs.get(i);
                table.row(setups.get(i).name(), rate(own), ratio(own, runs.get(0)), cpu(own));
            }
            report.table(table);
        }
    }

    private List<Setup> start(Scratch scratch) throws IOException, InterruptedException {
        String[] durable = {
            "--save", "", "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0", "--repl-diskless-sync-delay", "0"
        };
        List<Setup> setups = new ArrayList<>();
        setups.add(new Setup("N=0", pair(scratch, "n0", cairn(Scratch.root())), false));
        setups.add(new Setup("N=1", pair(scratch, "n1", cairn(Scratch.root())), false));
        Launcher peer = (name, directory, port) -> ServerProcess.peer(name, redis, directory, port, durable);
        setups.add(new Setup("Redis with WAIT", pair(scratch, "redis", peer), true));
        if (baseline != null) {
            setups.add(new Setup("baseline", pair(scratch, "baseline", cairn(baseline)), false));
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

    private static Launcher cairn(Path root) {
        return (name, directory, port) -> ServerProcess.cairn(name, root, directory, port);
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

    private ReplicationPair pair(Scratch scratch, String name, Launcher launcher)
            throws IOException, InterruptedException {
        progress.status("starting " + name);
        ReplicationPair pair =
                new ReplicationPair(launch(scratch, name, launcher), launch(scratch, name + "-replica", launcher));
        pair.attach();
        try (Jedis primary = pair.primary().client();
                Pipeline pipeline = primary.pipelined()) {
            IntStream.range(0, keys).forEach(key -> pipeline.set(KeyLoader.name("read:", key), VALUE));
        }
        pair.awaitSameKeys();
        return pair;
    }

    private ServerProcess launch(Scratch scratch, String name, Launcher launcher)
            throws IOException, InterruptedException {
        ServerProcess process = launcher.prepare(name, scratch.directory(name), ServerProcess.freePort());
        processes.add(process);
        process.start();
        return process;
    }

    /** Returns the measured runs of each setup. */
    private List<List<Run>> measure(Workload workload, List<Setup> setups) throws IOException, InterruptedException {
        List<List<Run>> runs = new ArrayList<>();
        for (Setup setup : setups) {
            progress.status(workload.name() + ": warming up " + setup.name());
            run(workload, setup, setup.waits() ? seconds / 2 : 2 * seconds);
            runs.add(new ArrayList<>());
        }
        for (int round = 0; round < rounds; round++) {
            progress.status(workload.name() + ": round " + (round + 1));
            for (int i = 0; i < setups.size(); i++) {
                int next = (round + i) % setups.size();
                runs.get(next).add(run(workload, setups.get(next), seconds));
            }
        }
        return runs;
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
        long beforeNanos = cpuNanos(pair);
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
        return new Run(commands / outcome.seconds(), (cpuNanos(pair) - beforeNanos) / 1e3 / commands);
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

    private static long cpuNanos(ReplicationPair pair) {
        return pair.primary().cpuNanos() + pair.replica().cpuNanos();
    }

    private static ResultTable table(Workload workload, List<Setup> setups, List<List<Run>> runs) {
        ResultTable table = new ResultTable(
                workload.name(), "setup", "requests/s", "ratio to N=0", "ratio to Redis", "CPU time, µs per request");
        for (int i = 0; i < setups.size(); i++) {
            List<Run> own = runs.get(i);
            table.row(setups.get(i).name(), rate(own), ratio(own, runs.get(0)), ratio(own, runs.get(2)), cpu(own));
        }
        return table;
    }

    private static String rate(List<Run> runs) {
        return text(
                "%,.0f", Spread.of(runs.stream().map(Run::perSecond).toList()).median());
    }

    private static String cpu(List<Run> runs) {
        return text(
                "%.2f", Spread.of(runs.stream().map(Run::cpuMicros).toList()).median());
    }

    private static String ratio(List<Run> own, List<Run> other) {
        Spread spread = Spread.of(IntStream.range(0, own.size())
                .mapToDouble(
                        round -> own.get(round).perSecond() / other.get(round).perSecond())
                .toArray());
        return text("%.2f (%.2f to %.2f)", spread.median(), spread.min(), spread.max());
    }
}
