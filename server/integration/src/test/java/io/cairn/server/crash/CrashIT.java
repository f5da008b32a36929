package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.CrashingServer;
import io.cairn.testing.nodes.CrashingServer.Way;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeatedly kills a server under load on the same directory, at named steps and at random times. Every acknowledged
 * write must survive, transactions must be atomic, and the store must match a replay of its WAL.
 */
class CrashIT {
    private static final Logger LOG = LoggerFactory.getLogger(CrashIT.class);

    private static final int MAX_WRITERS = 7; // each needs two databases of its own
    private static final int LIVES = Tier.choose(3, 10);
    private static final List<Step> STEPS = List.of(
            Step.BEFORE_APPEND,
            Step.BEFORE_ROWS,
            Step.BEFORE_PUBLISH,
            Step.BEFORE_CACHE_UPDATE,
            Step.AFTER_PUBLISH,
            Step.BEFORE_FLUSH,
            Step.AFTER_FLUSH);

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path path;

    private int cpus = 2;

    @Seeded(runs = 3, longRuns = 40)
    @Tag("smoke")
    void serverOnDiskKeepsWhatItAcknowledged(long seed) throws Exception {
        lives(seed, false, "everysec");
    }

    @Seeded(runs = 1, longRuns = 20)
    void serverThatSyncsAlwaysKeepsWhatItAcknowledged(long seed) throws Exception {
        lives(seed, false, "always");
    }

    @Seeded(runs = 2, longRuns = 20)
    void serverInMemoryKeepsWhatItAcknowledged(long seed) throws Exception {
        lives(seed, true, "everysec");
    }

    @Seeded(runs = 2, longRuns = 20)
    void serverOnSixteenCpusKeepsWhatItAcknowledged(long seed) throws Exception {
        cpus = 16;
        lives(seed, false, "everysec");
    }

    /** The heap determines the memory budget, which must afford all CPUs. */
    private Program withCpus(Program program) {
        List<String> options = new ArrayList<>(program.options());
        options.addAll(List.of("-XX:ActiveProcessorCount=" + cpus, "-Xmx1g"));
        return program.withOptions(options.toArray(String[]::new));
    }

    private void lives(long seed, boolean memory, String appendfsync) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        Path data = path.resolve("data");
        List<String> directives = new ArrayList<>(CrashedState.DIRECTIVES);
        directives.addAll(List.of("--appendfsync", appendfsync, "--engine", memory ? "memory" : "rocksdb"));
        directives.addAll(List.of("--io-threads", Integer.toString(cpus)));
        List<Writer> writers = new ArrayList<>();
        for (int i = 0; i < Math.min(cpus + 1, MAX_WRITERS); i++) {
            writers.add(new Writer(i, random.split()));
        }
        String id = "";
        long offset = 0;
        for (int life = 0; life < LIVES; life++) {
            @Nullable Step step = random.nextInt(3) == 0 ? null : STEPS.get(random.nextInt(STEPS.size()));
            long passage = step == null ? 0 : passage(random, step);
            long pauseMillis = random.nextInt(random.nextInt(4) == 0 ? 1500 : 400);
            // A row cache that is too small to be warmed makes PEXPIREAT and PERSIST write only the heads of long rows.
            List<String> ofLife = new ArrayList<>(directives);
            ofLife.addAll(life % 2 == 0 ? List.of() : List.of("--rocksdb-row-cache-bytes", "1"));
            try (Node child = testbed.addOn(data, withCpus(CrashingServer.at(step, passage, Way.HALT)), ofLife)
                    .startOrExit()) {
                if (child.hasStarted()) {
                    loadAndKill(child, writers, step == null ? pauseMillis : 1000);
                }
                int status = child.awaitExit();
                assertTrue(status == CrashingServer.HALTED || status == 137, "status " + status + "\n" + child.log());
                DirectoryHealth.require(data);
                Path copy = path.resolve("copy");
                LiveDirectory.copy(data, copy);
                CrashedState after = CrashedState.of(copy, memory);
                Directories.delete(copy);
                writers.forEach(writer -> writer.settle(after.values()));
                assertTrue(after.offset() >= offset, "offset went back");
                assertTrue(
                        offset == 0
                                || after.identity().isValid(id, offset), // an empty log has no history to go on with
                        "a replica that was away since the last life could not go on");
                id = after.identity().id();
                offset = after.offset();
            } catch (AssertionError | IOException | RuntimeException e) {
                throw new AssertionError("life " + life + " step " + step + " passage " + passage + ": " + e, e);
            }
        }
        LOG.info(
                "killed={} seed={} acknowledged={} offset={}",
                LIVES,
                seed,
                writers.stream().mapToLong(Writer::total).sum(),
                offset);
    }

    /** Steps of commits are passed thousands of times a second, those of flushes a few times. */
    private static long passage(SplittableRandom random, Step step) {
        return switch (step) {
            case BEFORE_FLUSH, AFTER_FLUSH -> 1 + random.nextInt(4);
            default -> 1 + random.nextInt(1 << random.nextInt(12));
        };
    }

    private static void loadAndKill(Node child, List<Writer> writers, long killAfterMillis) throws Exception {
        List<Thread> threads = new ArrayList<>();
        for (Writer writer : writers) {
            Thread thread = new Thread(() -> writer.write(child.port()), "writer");
            thread.start();
            threads.add(thread);
        }
        try {
            if (!child.exitsWithin(killAfterMillis)) {
                child.kill();
            }
        } finally {
            child.close(); // After a timeout it is still running, and the writers end only when it does.
            for (Thread thread : threads) {
                thread.join();
            }
        }
    }
}
