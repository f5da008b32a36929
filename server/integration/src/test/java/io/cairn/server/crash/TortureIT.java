package io.cairn.server.crash;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInSync;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.server.differential.CommandGenerator;
import io.cairn.server.differential.Families;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.CrashingServer;
import io.cairn.testing.nodes.CrashingServer.Way;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.SlowReads;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeatedly injects failures into a primary and its replica on the same directories, under commands of all families.
 * After each restart, all acknowledged writes are present, none is partially applied, and a replica that was in sync
 * resumes without a full resync. With an odd seed, the disk store has tiny caches and slow reads.
 */
@Tag("production")
class TortureIT {
    private static final Logger LOG = LoggerFactory.getLogger(TortureIT.class);
    private static final int LIVES = Tier.choose(2, 4);
    private static final int POWER_CUT_LIFE = 1; // every run has at least this power cut
    private static final int WRITERS = 2;
    private static final int FAMILIES_DB = 15;
    private static final List<Step> STEPS = List.of(
            Step.BEFORE_APPEND,
            Step.BEFORE_ROWS,
            Step.BEFORE_CACHE_UPDATE,
            Step.AFTER_PUBLISH,
            Step.BEFORE_FLUSH,
            Step.AFTER_FLUSH);

    /** How a primary's life ends. */
    private enum End {
        STOP,
        KILL,
        STEP,
        POWER_CUT,
        FAILED_CALL,
        SHUTDOWN_SAVE
    }

    /** What happens while clients write. */
    private enum Errand {
        NONE,
        SAVE,
        BGSAVE,
        FULL_DISK,
        CHANGE_OF_ROLE
    }

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path path;

    private Path primaryData = Path.of("");
    private Path replicaData = Path.of("");
    private List<String> directives = List.of();
    private SplittableRandom random = new SplittableRandom(0);
    private final List<Writer> writers = new ArrayList<>();
    private final List<PowerLoss> powerLosses = new ArrayList<>();
    private long snapshots;
    private boolean inStep;

    @Seeded(runs = 1, longRuns = 500)
    void rowsOnDisk(long seed) throws Exception {
        torture(seed, "rocksdb");
    }

    @Seeded(runs = 1, longRuns = 500)
    @Tag("full")
    void rowsInMemory(long seed) throws Exception {
        torture(seed, "memory");
    }

    private void torture(long seed, String engine) throws Exception {
        random = new SplittableRandom(seed);
        primaryData = path.resolve("one");
        replicaData = path.resolve("other");
        directives = new ArrayList<>(CrashedState.DIRECTIVES);
        directives.addAll(List.of("--engine", engine));
        if (engine.equals("rocksdb") && seed % 2 != 0) {
            directives.addAll(SlowReads.TINY_CACHES);
        }
        directives.addAll(List.of("--rocksdb-background-jobs", "8")); // four threads for each flush
        directives.addAll(List.of("--repl-ping-replica-period", "3600"));
        directives.addAll(List.of("--wal-retention-bytes", "300000"));
        for (int i = 0; i < WRITERS; i++) {
            writers.add(new Writer(i, random.split()));
        }
        for (int life = 0; life < LIVES; life++) {
            End end = life == POWER_CUT_LIFE ? End.POWER_CUT : End.values()[random.nextInt(End.values().length)];
            Errand errand =
                    end == End.FAILED_CALL ? Errand.NONE : Errand.values()[random.nextInt(Errand.values().length)];
            String what = "life " + life + " errand " + errand + " end " + end;
            LOG.info("{} engine={} seed={}", what, engine, seed);
            try {
                live(errand, end);
                for (PowerLoss power : powerLosses) {
                    power.cut(random.split());
                }
                powerLosses.clear();
                settle();
            } catch (AssertionError | IOException | RuntimeException e) {
                throw new AssertionError(what + ": " + e, e);
            }
        }
        long acknowledged = writers.stream().mapToLong(Writer::total).sum();
        LOG.info("survived lives={} engine={} seed={} acknowledged={}", LIVES, engine, seed, acknowledged);
    }

    private void live(Errand errand, End end) throws Exception {
        @Nullable Step step = end == End.STEP ? STEPS.get(random.nextInt(STEPS.size())) : null;
        long passage = 1L + random.nextInt(1 << random.nextInt(11));
        try (Node primary = end == End.FAILED_CALL
                ? testbed.addOn(primaryData, CrashingServer.at(Step.BEFORE_ROWS, passage, Way.FAIL), directives)
                        .startOrExit()
                : start(primaryData, end, step, passage, directives)) {
            if (!primary.hasStarted()) {
                int status = primary.awaitExit();
                assertTrue(status == CrashingServer.HALTED || end == End.FAILED_CALL, primary.log());
                return;
            }
            List<String> following = new ArrayList<>(directives);
            following.addAll(List.of("--replicaof", "127.0.0.1", Integer.toString(primary.port())));
            try (Node replica = start(replicaData, end, null, 0, following)) {
                Node last = primary;
                try {
                    last = write(primary, replica, errand);
                } catch (IOException e) {
                    if (end != End.FAILED_CALL && (step == null || !primary.exitsWithin(60_000))) {
                        throw e;
                    }
                    inStep = false;
                }
                end(last, end);
                Node other = last == primary ? replica : primary;
                if (random.nextBoolean()) {
                    other.terminate();
                } else {
                    other.kill();
                }
            }
        }
    }

    /** Both nodes in step, and some writes; which node is the primary then. */
    private Node write(Node primary, Node replica, Errand errand) throws Exception {
        try (RespClient one = primary.connect();
                RespClient other = replica.connect()) {
            awaitInSync(one, other);
            if (inStep) {
                assertEquals(snapshots, snapshots(), "a replica that was in step takes another snapshot");
            }
            for (Writer writer : writers) {
                writer.write(primary.port(), 50 + random.nextInt(300));
            }
            commands(primary, 500);
            switch (errand) {
                case NONE -> {}
                case SAVE, BGSAVE -> one.succeed(errand.name());
                case FULL_DISK -> fillDisk(one);
                case CHANGE_OF_ROLE -> {
                    one.succeed("DEBUG", "SET-ACTIVE-EXPIRE", "0"); // or it would write on its own behind the change
                    awaitInSync(one, other);
                    long before = snapshots();
                    other.succeed("REPLICAOF", "NO", "ONE");
                    one.succeed("REPLICAOF", "127.0.0.1", replica.port());
                    awaitInSync(other, one);
                    assertEquals(before, snapshots(), "a former primary takes another snapshot");
                    Path former = primaryData;
                    primaryData = replicaData;
                    replicaData = former;
                }
            }
            inStep = true;
            return errand == Errand.CHANGE_OF_ROLE ? replica : primary;
        } finally {
            snapshots = snapshots();
        }
    }

    private static void fillDisk(RespClient client) throws IOException, InterruptedException {
        client.succeed("CONFIG", "SET", "min-free-disk-bytes", "1125899906842624");
        awaitReply(client, true, "SET", "xprobe", "1");
        client.call("SAVE");
        client.succeed("CONFIG", "SET", "min-free-disk-bytes", "0");
        awaitReply(client, false, "SET", "xprobe", "1");
    }

    private static void awaitReply(RespClient client, boolean refused, Object... command) throws IOException {
        await(
                "writes are " + (refused ? "refused" : "accepted"),
                () -> client.call(command) instanceof RespClient.Failure == refused);
    }

    /** Commands of all families, whatever they answer; log and rows must agree on them. */
    private void commands(Node server, int count) throws IOException {
        Random drawn = new Random(random.nextLong());
        List<CommandGenerator> generators = Families.generators();
        try (RespClient client = server.connect()) {
            client.succeed("SELECT", FAMILIES_DB);
            for (int i = 0; i < count; i++) {
                client.call((Object[])
                        generators.get(drawn.nextInt(generators.size())).next(drawn));
            }
        }
    }

    // ---- how it ends

    private void end(Node server, End end) throws Exception {
        List<Thread> threads = new ArrayList<>();
        if (end == End.POWER_CUT && server.isAlive()) {
            awaitDurable(server);
            writers.forEach(Writer::powerMayFail);
            inStep = false; // the replica may have what the primary lost
        }
        if (server.isAlive()) {
            for (Writer writer : writers) {
                Thread thread = new Thread(() -> writer.write(server.port()), "writer");
                thread.start();
                threads.add(thread);
            }
        }
        try {
            if (!server.exitsWithin(random.nextInt(400))) {
                switch (end) {
                    case STOP -> server.terminate();
                    case SHUTDOWN_SAVE -> shutdown(server);
                    default -> server.kill();
                }
            }
        } finally {
            server.close(); // After a timeout it is still running, and the writers end only when it does.
            for (Thread thread : threads) {
                thread.join();
            }
        }
    }

    private static void shutdown(Node server) throws IOException, InterruptedException {
        try (RespClient client = server.connect()) {
            client.send("SHUTDOWN", "SAVE");
            client.flush();
            assertEquals(0, server.awaitExit());
        }
    }

    private static void awaitDurable(Node server) throws IOException, InterruptedException {
        try (RespClient client = server.connect()) {
            long end = field(client, "wal_end");
            await("all of the log is on disk", () -> field(client, "wal_durable") >= end);
        }
    }

    // ---- what is there then

    private void settle() throws IOException {
        Path copy = path.resolve("copy");
        LiveDirectory.copy(primaryData, copy);
        try (Engine engine = CrashedState.open(copy, directives.contains("memory"))) {
            Contents contents =
                    Contents.of(engine.keyspace().store(), engine.keyspace().state());
            assertEquals(List.of(), contents.faults());
            writers.forEach(writer -> writer.settle(contents.values()));
        }
        DirectoryHealth.requireAll(path);
        Directories.delete(copy);
    }

    private static long field(RespClient client, String name) throws IOException {
        Matcher matcher = Pattern.compile(name + ":(\\d+)").matcher(client.text("INFO"));
        assertTrue(matcher.find(), name);
        return Long.parseLong(matcher.group(1));
    }

    /** Starts a node. If its life ends with a power cut, both nodes lose what they have not synced. */
    private Node start(Path data, End end, @Nullable Step step, long passage, List<String> with)
            throws IOException, InterruptedException {
        if (end == End.POWER_CUT) {
            PowerLoss power = PowerLoss.watch(data, path);
            powerLosses.add(power);
            return testbed.addOn(data, CrashingServer.PROGRAM, with)
                    .withEnvironment(power.environment())
                    .startOrExit();
        }
        return testbed.addOn(data, CrashingServer.at(step, passage, Way.HALT), with)
                .startOrExit();
    }

    /** Snapshots that either node received so far. */
    private long snapshots() throws IOException {
        return testbed.nodes().fullResyncs();
    }
}
