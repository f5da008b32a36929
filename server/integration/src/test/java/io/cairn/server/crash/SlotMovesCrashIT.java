package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Seeded;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs CLUSTER MIGRATESLOTS between Cairn nodes, and between Cairn and Valkey, while clients increment and append and
 * nodes are killed. Each acknowledged command must take effect once and each slot must have one owner, without manual
 * repair.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class SlotMovesCrashIT {
    private static final Logger LOG = LoggerFactory.getLogger(SlotMovesCrashIT.class);
    private static final String CAIRN = ProcessCluster.CAIRN;
    private static final int WRITERS = 2;
    private static final int SLOTS = 500; // a move

    @TempDir
    Path path;

    private interface Scenario {
        void happen(ProcessCluster cluster, List<CountingWriter> writers) throws Exception;
    }

    /** Has it happen while clients write, and then looks at all that they wrote. */
    private void underLoad(List<String> programs, Scenario scenario) throws Exception {
        try (ProcessCluster cluster = new ProcessCluster(path, 60_000, programs)) {
            List<CountingWriter> writers = new ArrayList<>();
            for (int i = 0; i < WRITERS; i++) {
                writers.add(new CountingWriter(cluster, i));
            }
            writers.forEach(Thread::start);
            try {
                scenario.happen(cluster, writers);
                awaitWrites(writers);
            } finally {
                for (CountingWriter writer : writers) {
                    writer.end();
                }
            }
            awaitNoMove(cluster);
            cluster.awaitInSync();
            long expected = 0;
            for (CountingWriter writer : writers) {
                expected += writer.require();
                LOG.info("{} waited for {} ms at most", writer.getName(), writer.longestMillis());
            }
            long keys = expected;
            cluster.await("each key is on one node", () -> cluster.keys() == keys);
        }
    }

    private static void awaitWrites(List<CountingWriter> writers) throws IOException {
        for (CountingWriter writer : writers) {
            writer.awaitWrites();
        }
    }

    private static void begin(ProcessCluster cluster, int source, int target, int first) throws IOException {
        String last = Integer.toString(first + SLOTS - 1);
        cluster.await("a move begins", () -> {
            String reply = cluster.ask(
                    source, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE", cluster.id(target));
            return reply.equals("OK");
        });
    }

    private static void awaitNoMove(ProcessCluster cluster) throws IOException, InterruptedException {
        cluster.awaitWell();
        for (int i = 0; i < ProcessCluster.PRIMARIES; i++) {
            int node = i;
            cluster.await(
                    "no move is under way on node " + i,
                    () -> cluster.texts(node, "CLUSTER", "GETSLOTMIGRATIONS").stream()
                            .noneMatch(word -> word.matches("\\w+ing(-.*)?|failover-.*")));
        }
        cluster.awaitWell();
    }

    private static void awaitOwner(ProcessCluster cluster, int node, String slots) throws IOException {
        for (int i = 0; i < ProcessCluster.PRIMARIES; i++) {
            int asked = i;
            cluster.await(
                    "node " + i + " knows who has " + slots,
                    () -> cluster.ask(asked, "CLUSTER", "NODES")
                            .lines()
                            .anyMatch(line -> line.startsWith(cluster.id(node)) && line.contains(slots)));
        }
    }

    /** The first two nodes authenticate to each other as a user with just the permissions that Valkey needs for a migration. */
    private static void useMinimalPermissions(ProcessCluster cluster) throws IOException {
        for (int node = 0; node < 2; node++) {
            String user = "ACL SETUSER mover on >pw +cluster|syncslots +select +@write ~*";
            assertEquals("OK", cluster.ask(node, (Object[]) user.split(" ")));
            assertEquals("OK", cluster.ask(node, "CONFIG", "SET", "masteruser", "mover", "masterauth", "pw"));
        }
    }

    /** Slots go from the first node to the second, and back. */
    private void thereAndBack(String... programs) throws Exception {
        underLoad(List.of(programs), (cluster, writers) -> {
            useMinimalPermissions(cluster);
            for (int round = 0; round < 2; round++) {
                awaitWrites(writers);
                begin(cluster, 0, 1, 0);
                begin(cluster, 0, 1, SLOTS);
                awaitOwner(cluster, 1, " 0-999");
                awaitWrites(writers);
                begin(cluster, 1, 0, 0);
                awaitOwner(cluster, 0, " 0-499");
                begin(cluster, 1, 0, SLOTS);
                awaitOwner(cluster, 0, " 0-5460");
            }
        });
    }

    @AfterEach
    void directoriesAreSound() throws IOException {
        Soundness.requireAll(path);
    }

    @Test
    void betweenCairns() throws Exception {
        thereAndBack(CAIRN, CAIRN, CAIRN, CAIRN, CAIRN);
    }

    @Test
    void betweenCairnAndValkey() throws Exception {
        thereAndBack(CAIRN, PeerServer.VALKEY_9_1.program(), CAIRN);
    }

    @Test
    void whileReplicasAreReal() throws Exception {
        thereAndBack(CAIRN, CAIRN, CAIRN, PeerServer.INSTALLED.program(), PeerServer.VALKEY_9_1.program());
    }

    /** At any moment of a move one of its nodes is killed, or both are. */
    private void kill(long seed, boolean killsSource, boolean killsTarget, String... programs) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        underLoad(List.of(programs), (cluster, writers) -> {
            for (int round = 0; round < 5; round++) {
                awaitWrites(writers);
                begin(cluster, 0, 1, round * SLOTS);
                TimeUnit.MICROSECONDS.sleep(random.nextInt(random.nextBoolean() ? 100_000 : 800_000));
                boolean both = killsSource && killsTarget;
                int which = both ? random.nextInt(3) : killsSource ? 0 : 1;
                for (int node = 0; node < 2; node++) {
                    if (which == node || which == 2) {
                        cluster.kill(node);
                    }
                }
                for (int node = 0; node < 2; node++) {
                    if (which == node || which == 2) {
                        cluster.start(node);
                    }
                }
                awaitNoMove(cluster);
                LOG.info("round={} killed={}\n{}", round, which, cluster.ask(2, "CLUSTER", "NODES"));
            }
            assertEquals(3, List.of(0, 1, 2).stream().filter(cluster::isPrimary).count());
        });
    }

    @Seeded(runs = 2, longRuns = 50)
    void cairnsAreKilled(long seed) throws Exception {
        kill(seed, true, true, CAIRN, CAIRN, CAIRN);
    }

    @Seeded(runs = 1, longRuns = 20)
    void theSourceIsKilled(long seed) throws Exception {
        kill(seed, true, false, CAIRN, PeerServer.VALKEY_9_1.program(), CAIRN);
    }

    @Seeded(runs = 1, longRuns = 20)
    void theTargetIsKilled(long seed) throws Exception {
        kill(seed, false, true, PeerServer.VALKEY_9_1.program(), CAIRN, CAIRN);
    }
}
