package io.cairn.server.cluster.node;

import static io.cairn.server.cluster.node.SimulatedNode.TIMEOUT_MILLIS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.replication.quorum.Epoch;
import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.Topology.State;
import io.cairn.server.cluster.node.SimulatedNode.Disk;
import io.cairn.testing.Seeded;
import java.util.List;
import java.util.Random;

/**
 * Checks when replicas replace a primary that is alive on the bus, when they must not, and that elections end on slow
 * volumes. All bounds are in simulated time. Node {@code i} starts in shard {@code i % shards}, and node 0 is a primary.
 */
class PrimaryWatchSimulationTest {
    private static final long FAILOVER_MILLIS = 5 * TIMEOUT_MILLIS;

    private SimulatedCluster cluster;
    private SimulatedWorld world;
    private SimulatedNode primary;
    private List<SimulatedNode> replicas;

    /** Consecutive runs have one, two and three shards, so that both electorates are covered. */
    private void create(long seed) {
        create(seed, 1 + Math.floorMod(seed, 3), 2, 1);
    }

    private void create(long seed, int shards, int replicaCount, int acks) {
        cluster = new SimulatedCluster(new Random(seed), shards, replicaCount, acks);
        world = cluster.world;
        world.nodes.forEach(node -> node.migrates = false);
        primary = world.nodes.get(0);
        replicas = world.nodes.stream()
                .filter(node -> node != primary && node.number % shards == 0)
                .toList();
    }

    private List<Epoch> fences() {
        return world.nodes.stream().map(node -> node.report().fence()).toList();
    }

    /** Requires that nobody has been fenced after the events, and after the recovery from them. */
    private void requireNoElection(Runnable events) {
        List<Epoch> before = fences();
        events.run();
        cluster.recover();
        assertEquals(before, fences());
        assertTrue(primary.topology().votes());
    }

    @Seeded(runs = 6, longRuns = 300)
    void aPrimaryThatNoReplicaCanFollowIsReplacedWhileTheClusterStaysUp(long seed) {
        create(seed);
        primary.refusesReplicas = true;
        cluster.await("a replica takes over", FAILOVER_MILLIS, () -> {
            replicas.forEach(node -> assertEquals(State.OK, node.topology().state()));
            return !primary.topology().votes();
        });
        cluster.requireCommits("on the successor", TIMEOUT_MILLIS);
        cluster.recover();
    }

    @Seeded(runs = 6, longRuns = 300)
    void aSuccessorThatNobodyCanFollowIsReplaced(long seed) {
        create(seed);
        SimulatedNode successor = replicas.get(0);
        successor.refusesReplicas = true;
        SimulatedCluster.operate(successor, operator -> operator.failover(Failover.COORDINATED));
        cluster.await("it takes over", () -> successor.topology().votes());
        cluster.requireCommits("on another node", FAILOVER_MILLIS);
        cluster.recover();
    }

    @Seeded(runs = 6, longRuns = 300)
    void aPrimaryThatHearsNobodyOnTheBusIsReplaced(long seed) {
        create(seed);
        primary.isDeaf = true;
        cluster.await(
                "a replica takes over",
                FAILOVER_MILLIS,
                () -> replicas.stream().anyMatch(node -> node.topology().votes()));
        cluster.requireCommits("on the successor", TIMEOUT_MILLIS);
        cluster.recover();
    }

    @Seeded(runs = 3)
    void aDeliberateWaitIsNoReasonHoweverLongItLasts(long seed) {
        create(seed);
        requireNoElection(() -> {
            primary.waitsDeliberately = true;
            primary.refusesReplicas = true;
            cluster.run(10 * TIMEOUT_MILLIS);
            primary.waitsDeliberately = false;
            cluster.run(TIMEOUT_MILLIS); // The replicas do not reconnect at once.
        });
    }

    @Seeded(runs = 3)
    void aPrimaryStaysIfTheOtherMembersCouldNotCommitWithoutIt(long seed) {
        create(seed);
        requireNoElection(() -> {
            replicas.get(0).crash();
            primary.refusesReplicas = true;
            cluster.run(10 * TIMEOUT_MILLIS);
        });
        requireNoElection(() -> {
            replicas.get(0).disk(Disk.FULL);
            primary.refusesReplicas = true;
            cluster.run(10 * TIMEOUT_MILLIS);
            // If the disk recovered before a replica followed again, the replicas would be right to elect one of them.
            primary.refusesReplicas = false;
            cluster.run(TIMEOUT_MILLIS);
        });
        create(seed, 1, 2, 2);
        requireNoElection(() -> {
            primary.refusesReplicas = true;
            cluster.run(10 * TIMEOUT_MILLIS);
        });
    }

    @Seeded(runs = 3)
    void replicasThatReturnDoNotBlameThePrimaryForTheirAbsence(long seed) {
        create(seed);
        requireNoElection(() -> {
            replicas.forEach(SimulatedNode::crash);
            cluster.run(10 * TIMEOUT_MILLIS);
            assertFalse(primary.write(0, world.writes++));
        });
    }

    @Seeded(runs = 3)
    void aPauseOfAllNodesIsNoReason(long seed) {
        create(seed);
        requireNoElection(() -> {
            primary.disk(Disk.HUNG); // A write is in progress across the pause, and completes just after it.
            world.nodes.forEach(node -> node.stop(TIMEOUT_MILLIS - 200));
            cluster.run(TIMEOUT_MILLIS + 200);
        });
    }

    @Seeded(runs = 2)
    void anAsynchronousPrimaryIsNotReplacedForItsLinks(long seed) {
        world = new SimulatedWorld(new Random(seed));
        world.create(3, 9);
        world.nodes.get(0).refusesReplicas = true;
        world.run(10 * TIMEOUT_MILLIS, () -> assertTrue(world.nodes.get(0).write(0, world.writes++)));
    }

    @Seeded(runs = 6, longRuns = 300)
    void anElectionOnVolumesThatAreKnownToBeSlowEndsInItsFirstRound(long seed) {
        create(seed);
        long epoch = primary.report().fence().number();
        replicas.forEach(node -> node.syncMillis = 1_000);
        primary.crash();
        cluster.requireCommits("in spite of slow syncs", 15 * TIMEOUT_MILLIS);
        assertTrue(replicas.get(0).report().fence().number() <= epoch + 2, cluster::describe);
        cluster.recover();
    }

    @Seeded(runs = 6, longRuns = 300)
    void electionsBackOffUntilOneEnds(long seed) {
        create(seed);
        for (SimulatedNode node : world.nodes) {
            node.syncMillis = world.random.nextInt(4) == 0 ? 0 : 500 + world.random.nextInt(1_000);
            node.knowsSyncMillis = false;
        }
        primary.crash();
        cluster.requireCommits("in spite of slow syncs", 75 * TIMEOUT_MILLIS);
        cluster.recover();
    }
}
