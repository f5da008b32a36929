package io.cairn.server.cluster.moves;

import static io.cairn.testing.nodes.Program.CAIRN;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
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
    private static final int PRIMARIES = 3;
    private static final int SLOTS = 500; // a move

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private interface Scenario {
        void happen(Cluster cluster, CountingLoad load) throws Exception;
    }

    /** Runs a scenario while clients write, and then checks all their writes. */
    private void underLoad(List<Program> programs, Scenario scenario) throws Exception {
        Cluster cluster =
                Cluster.create(testbed.add(programs, Presets.cluster(60_000)).start(), PRIMARIES);
        CountingLoad load = new CountingLoad(testbed);
        scenario.happen(cluster, load);
        load.awaitWrites();
        LOG.info("clients={}", load.stop());
        awaitNoMove(cluster);
        cluster.nodes().awaitInSync(programs.size() - PRIMARIES);
        long keys = load.verify();
        Await.await("each key is on one node", () -> cluster.keys() == keys);
    }

    private static void begin(Cluster cluster, int source, int target, int first) throws IOException {
        cluster.node(source)
                .awaitReply(
                        "OK",
                        "CLUSTER",
                        "MIGRATESLOTS",
                        "SLOTSRANGE",
                        first,
                        first + SLOTS - 1,
                        "NODE",
                        cluster.id(target));
    }

    private static void awaitNoMove(Cluster cluster) throws IOException {
        cluster.awaitOk();
        for (int i = 0; i < PRIMARIES; i++) {
            int node = i;
            Await.await(
                    "no move is under way on node " + i,
                    () -> Stream.of(cluster.node(node)
                                    .reply("CLUSTER", "GETSLOTMIGRATIONS")
                                    .split("[\\[\\]]|, "))
                            .noneMatch(word -> word.matches("\\w+ing(-.*)?|failover-.*")));
        }
        cluster.awaitOk();
    }

    private static void awaitOwner(Cluster cluster, int node, String slots) throws IOException {
        for (int i = 0; i < PRIMARIES; i++) {
            Cluster.awaitView(cluster.node(i), cluster.node(node), line -> line.contains(slots));
        }
    }

    /** Waits for a migration, and begins it again if the target is still deleting the former keys of those slots. */
    private static void complete(Cluster cluster, int source, int target, int first) throws IOException {
        String range = "slot_ranges, " + first + "-" + (first + SLOTS - 1) + ",";
        Await.awaitText("state, success", () -> {
            String all = cluster.node(source).text("CLUSTER", "GETSLOTMIGRATIONS");
            String latest = Stream.of(all.split("]", -1))
                    .filter(migration -> migration.contains(range))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError(all));
            if (latest.contains("still holds keys from before")) {
                begin(cluster, source, target, first);
            }
            return latest;
        });
    }

    /** The first two nodes authenticate to each other as a user with just the permissions that Valkey needs for a migration. */
    private static void useMinimalPermissions(Cluster cluster) throws IOException {
        for (int node = 0; node < 2; node++) {
            String user =
                    "ACL SETUSER mover on >pw +cluster|syncslots +select +@write -flushall -flushdb -swapdb -function ~*";
            assertEquals("OK", cluster.node(node).reply((Object[]) user.split(" ")));
            assertEquals("OK", cluster.node(node).reply("CONFIG", "SET", "masteruser", "mover", "masterauth", "pw"));
        }
    }

    /** Slots go from the first node to the second, and back. */
    private void thereAndBack(Program... programs) throws Exception {
        underLoad(List.of(programs), (cluster, load) -> {
            useMinimalPermissions(cluster);
            for (int round = 0; round < Tier.choose(1, 2); round++) {
                load.awaitWrites();
                begin(cluster, 0, 1, 0);
                begin(cluster, 0, 1, SLOTS);
                complete(cluster, 0, 1, 0);
                complete(cluster, 0, 1, SLOTS);
                awaitOwner(cluster, 1, " 0-999");
                load.awaitWrites();
                begin(cluster, 1, 0, 0);
                complete(cluster, 1, 0, 0);
                awaitOwner(cluster, 0, " 0-499");
                begin(cluster, 1, 0, SLOTS);
                complete(cluster, 1, 0, SLOTS);
                awaitOwner(cluster, 0, " 0-5460");
            }
        });
    }

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        testbed.stop();
        DirectoryHealth.requireAll(testbed.directory());
    }

    @Test
    @Tag("full")
    void betweenCairns() throws Exception {
        thereAndBack(CAIRN, CAIRN, CAIRN, CAIRN, CAIRN);
    }

    @Test
    @Tag("full")
    void betweenCairnAndValkey() throws Exception {
        thereAndBack(CAIRN, Program.peer(PeerServer.VALKEY_9_1), CAIRN);
    }

    @Test
    @Tag("full")
    void whileReplicasAreReal() throws Exception {
        thereAndBack(CAIRN, CAIRN, CAIRN, Program.peer(PeerServer.INSTALLED), Program.peer(PeerServer.VALKEY_9_1));
    }

    /** At any moment of a move one of its nodes is killed, or both are. */
    private void kill(long seed, boolean killsSource, boolean killsTarget, Program... programs) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        underLoad(List.of(programs), (cluster, load) -> {
            for (int round = 0; round < Tier.choose(2, 5); round++) {
                load.awaitWrites();
                begin(cluster, 0, 1, round * SLOTS);
                TimeUnit.MICROSECONDS.sleep(random.nextInt(random.nextBoolean() ? 100_000 : 800_000));
                boolean both = killsSource && killsTarget;
                int which = both ? random.nextInt(3) : killsSource ? 0 : 1;
                for (int node = 0; node < 2; node++) {
                    if (which == node || which == 2) {
                        cluster.node(node).kill();
                    }
                }
                cluster.nodes().start();
                awaitNoMove(cluster);
                LOG.info("round={} killed={}\n{}", round, which, cluster.node(2).ask("CLUSTER", "NODES"));
            }
            assertEquals(3, cluster.nodes().stream().filter(Node::isPrimary).count());
        });
    }

    @Seeded(runs = 2, longRuns = 50)
    void cairnsAreKilled(long seed) throws Exception {
        kill(seed, true, true, CAIRN, CAIRN, CAIRN);
    }

    @Seeded(runs = 1, longRuns = 20)
    @Tag("full")
    void theSourceIsKilled(long seed) throws Exception {
        kill(seed, true, false, CAIRN, Program.peer(PeerServer.VALKEY_9_1), CAIRN);
    }

    @Seeded(runs = 1, longRuns = 20)
    @Tag("full")
    void theTargetIsKilled(long seed) throws Exception {
        kill(seed, false, true, Program.peer(PeerServer.VALKEY_9_1), CAIRN, CAIRN);
    }
}
