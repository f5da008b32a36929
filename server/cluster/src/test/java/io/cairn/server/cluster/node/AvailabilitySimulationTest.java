package io.cairn.server.cluster.node;

import static io.cairn.server.cluster.node.SimulatedCluster.operate;
import static io.cairn.server.cluster.node.SimulatedNode.TIMEOUT_MILLIS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Membership;
import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.Topology.State;
import io.cairn.server.cluster.node.SimulatedNode.Disk;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.Trace;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that shards of three nodes accept writes whenever two of them are healthy. All bounds are in simulated time. Node
 * {@code i} starts in shard {@code i % shards}, and the first node of each shard is its primary.
 */
class AvailabilitySimulationTest {
    /** The bound after one fault in a healthy cluster. */
    private static final long FAILOVER_MILLIS = 4 * TIMEOUT_MILLIS;

    /** The bound after many faults, which may have left an election that must time out first. */
    private static final long RECOVERY_MILLIS = 12 * TIMEOUT_MILLIS;

    private static final int ROUNDS = 4;

    /** What is wrong with one node until it is repaired. */
    enum Fault {
        HUNG_DISK,
        FAILING_DISK,
        FULL_DISK,
        CRASH,
        PARTITION,
        /** It is heard on the bus, but no replica can connect to it. */
        REFUSES_REPLICAS,
        /** The machine loses power, and with it the end of the WAL. */
        POWER_LOSS
    }

    private SimulatedCluster cluster;
    private SimulatedWorld world;
    private Random random;

    private void create(long seed, int shards) {
        random = new Random(seed);
        cluster = new SimulatedCluster(random, shards, 2, 1);
        world = cluster.world;
        world.nodes.forEach(node -> node.migrates = false); // A shard that gives a replica away has only two nodes.
    }

    /** Consecutive runs have one, two and three shards, so that both electorates are covered. */
    private void create(long seed) {
        create(seed, 1 + Math.floorMod(seed, 3));
    }

    private SimulatedNode node(int number) {
        return world.nodes.get(number);
    }

    private Membership membership(SimulatedNode node) {
        return Objects.requireNonNull(node.report().membership());
    }

    private void inflict(Fault fault, SimulatedNode node) {
        switch (fault) {
            case HUNG_DISK -> node.disk(Disk.HUNG);
            case FAILING_DISK -> node.disk(Disk.FAILING);
            case FULL_DISK -> node.disk(Disk.FULL);
            case CRASH -> node.crash();
            case REFUSES_REPLICAS -> node.refusesReplicas = true;
            case PARTITION -> world.sides[node.number] = 1 + node.number;
            case POWER_LOSS -> {
                boolean mayLoseWrites = cluster.isEveryCopyIntact();
                node.crash();
                if (mayLoseWrites) {
                    node.replication.losePower();
                    node.replication.start(); // Its report now shows the loss.
                }
            }
        }
    }

    private void repair(SimulatedNode node) {
        node.disk(Disk.GOOD);
        node.refusesReplicas = false;
        world.sides[node.number] = 0;
        if (!node.isUp()) {
            node.restart(random.nextInt(1_000));
        }
    }

    private Fault anyFault() {
        return Fault.values()[random.nextInt(Fault.values().length)];
    }

    private SimulatedNode anyNode() {
        return random.nextBoolean() ? world.any() : cluster.primaryOf(world.any());
    }

    private void randomEvents(int count) {
        for (int i = 0; i < count; i++) {
            switch (random.nextInt(6)) {
                case 0, 1 -> repair(world.any());
                case 2 -> operate(world.any(), operator -> operator.failover(Failover.COORDINATED));
                default -> inflict(anyFault(), anyNode());
            }
            cluster.run(random.nextInt(random.nextBoolean() ? 500 : 8_000));
        }
    }

    @Seeded(runs = 15, longRuns = 2_000, regressions = 8217679872222682926L)
    void writesResumeOnceAllNodesButOneAreHealthy(long seed) {
        create(seed);
        for (int round = 0; round < ROUNDS; round++) {
            randomEvents(1 + random.nextInt(8));
            // A node that has lost its tail is not healthy before it has caught up with a primary.
            SimulatedNode sick = world.nodes.stream()
                    .filter(node -> node.report().mayHaveLostTail())
                    .findFirst()
                    .orElseGet(this::anyNode);
            world.nodes.stream().filter(node -> node != sick).forEach(this::repair);
            cluster.requireCommits("with node " + sick.number + " left as it is", RECOVERY_MILLIS);
            cluster.recover();
        }
    }

    @Seeded(runs = 1, longRuns = 200)
    void aSeedDeterminesTheRun(long seed) throws Exception {
        Trace.requireRepeatable(trace -> {
                    create(seed);
                    world.trace = trace;
                    for (Fault fault : Fault.values()) {
                        SimulatedNode node = anyNode();
                        inflict(fault, node);
                        cluster.run(FAILOVER_MILLIS);
                        repair(node);
                        cluster.run(TIMEOUT_MILLIS);
                    }
                })
                .requireEvents("crash", "partition");
    }

    /** The faults are repaired one by one, and a node is lost as soon as all primaries report that they are healthy. */
    @Seeded(runs = 15, longRuns = 2_000, regressions = 4148473358858743358L)
    void aHealthyClusterSurvivesTheLossOfAnyNode(long seed) {
        create(seed);
        for (int round = 0; round < ROUNDS; round++) {
            randomEvents(1 + random.nextInt(4));
            SimulatedNode replica = world.any();
            boolean isForgotten = random.nextInt(3) == 0 && forgetIfAllAreHealthy(replica);
            cluster.run(3 * TIMEOUT_MILLIS); // A fault shows in the health only when it has been detected.
            for (int step = 0; !isHealthy(); step++) {
                assertTrue(step < 1_000, () -> "the cluster becomes healthy" + cluster.describe());
                if (step % 5 == 0) {
                    repair(world.any());
                }
                if (isForgotten && step == 20) {
                    world.nodes.stream().filter(node -> node != replica).forEach(node -> meet(node, replica));
                    cluster.run(500);
                }
                cluster.run(100);
            }
            SimulatedNode lost = anyNode();
            lost.crash();
            cluster.requireCommits("without node " + lost.number, RECOVERY_MILLIS);
            cluster.recover();
        }
    }

    private boolean forgetIfAllAreHealthy(SimulatedNode replica) {
        cluster.recover();
        if (cluster.primaryOf(replica) == replica) {
            return false;
        }
        forget(replica);
        return true;
    }

    /** A server reports a replica that refuses replicas as {@code replica_unfollowable}. That probe is not simulated. */
    private boolean isHealthy() {
        long primaries = world.nodes.stream()
                .filter(node -> node.isServing()
                        && node.disk() == Disk.GOOD
                        && node.topology().votes())
                .filter(node -> node.topology().state() == State.OK && node.replication.isHealthy())
                .count();
        return 3 * primaries == world.nodes.size() && world.nodes.stream().noneMatch(node -> node.refusesReplicas);
    }

    @ParameterizedTest
    @EnumSource
    void aPrimaryWithAFaultIsReplacedAndReturnsWithoutDisturbingItsSuccessor(Fault fault) {
        for (int shards : Tier.choose(List.of(1), List.of(1, 1, 3))) {
            create(fault.ordinal() + 31L * shards + (world == null ? 0 : world.writes), shards);
            SimulatedNode primary = node(0);
            inflict(fault, primary);
            cluster.requireCommits("after " + fault + " on a primary", FAILOVER_MILLIS);
            cluster.run(3_000);
            SimulatedNode successor = cluster.primaryOf(node(shards));
            Epoch epoch = successor.report().fence();

            repair(primary);
            requireUndisturbed(successor, epoch);
            cluster.recover();
            assertEquals(epoch, primary.report().fence());
        }
    }

    @ParameterizedTest
    @EnumSource
    void aReplicaWithAFaultStaysAMemberAndVotesOnceItIsRepaired(Fault fault) {
        create(fault.ordinal(), 1);
        Membership before = membership(node(0));
        inflict(fault, node(1));
        requireUndisturbed(node(0), before.epoch());
        assertEquals(before, membership(node(0)));

        node(0).crash();
        cluster.run(10_000);
        repair(node(1));
        if (fault != Fault.POWER_LOSS) { // Only the primary could tell what that node has lost.
            cluster.requireCommits("after the repair of the replica", FAILOVER_MILLIS);
        }
        cluster.recover();
    }

    private void requireUndisturbed(SimulatedNode primary, Epoch epoch) {
        for (int i = 0; i < 100; i++) {
            cluster.run(100);
            assertEquals(epoch, primary.report().fence());
            assertTrue(primary.write(0, world.writes++));
        }
    }

    /** The replica that is ahead must stand, so it has to repeat the attempt to store its own fence. */
    @Seeded(runs = 3)
    void aCandidateWhoseDiskFailsForAMomentIsStillElected(long seed) {
        create(seed, 1);
        world.sides[2] = 1;
        cluster.run(1_000);
        node(0).crash();
        world.heal();
        node(1).failsToFence = true;
        cluster.run(10_000);
        node(1).failsToFence = false;
        cluster.requireCommits("after the disk has recovered", FAILOVER_MILLIS);
    }

    @Seeded(runs = 3)
    void aPrimaryStaysIfItsReplicasAreNoBetterOff(long seed) {
        create(seed);
        int shards = world.nodes.size() / 3;
        Epoch epoch = node(0).report().fence();
        for (int i = 0; i < 3; i++) {
            node(i * shards).disk(Disk.FULL);
        }
        for (int i = 0; i < 200; i++) {
            cluster.run(100);
            assertTrue(node(0).topology().isPlain(0), "it serves reads and deletions");
        }
        assertEquals(epoch, node(0).report().fence());

        repair(node(shards));
        repair(node(2 * shards));
        cluster.requireCommits("once the replicas have space", FAILOVER_MILLIS);
    }

    @Seeded(runs = 3)
    void aShortStallIsNoReasonToStepDown(long seed) {
        create(seed);
        Epoch epoch = node(0).report().fence();
        for (int i = 0; i < 5; i++) {
            node(0).disk(Disk.HUNG);
            cluster.run(TIMEOUT_MILLIS - 200);
            node(0).disk(Disk.GOOD);
            cluster.run(500);
        }
        requireUndisturbed(node(0), epoch);
    }

    /** Nobody could elect a successor to a silent primary here, so only a handover helps. */
    @Seeded(runs = 2)
    void aLonePrimaryWithAsynchronousReplicasHandsOverButNeverFallsSilent(long seed) {
        world = new SimulatedWorld(new Random(seed));
        world.create(1, 2);
        node(0).disk(Disk.FAILING); // It cannot store its vote.
        world.run(30_000, () -> assertEquals(State.OK, node(0).topology().state()));
        node(0).disk(Disk.FULL);
        world.run(60_000, () -> {});
        assertTrue(node(1).write(0, world.writes++));
    }

    @Seeded(runs = 3)
    void anAsynchronousShardReplacesAPrimaryWithAHungDisk(long seed) {
        world = new SimulatedWorld(new Random(seed));
        world.create(3, 6);
        node(0).disk(Disk.HUNG);
        world.run(FAILOVER_MILLIS, () -> {});
        assertTrue(node(3).write(0, world.writes++));
    }

    @Seeded(runs = 2)
    void anAsynchronousPrimaryStaysUntilItsReplicaHasCompletedItsFullResync(long seed) {
        world = new SimulatedWorld(new Random(seed));
        world.create(3, 6);
        node(3).isResyncing = true;
        assertTrue(node(0).write(0, world.writes++));
        world.run(TIMEOUT_MILLIS, () -> {});
        node(0).disk(Disk.FULL);
        world.run(30_000, () -> assertTrue(node(0).topology().isPlain(0), "it serves reads and deletions"));

        node(3).isResyncing = false;
        world.run(FAILOVER_MILLIS, () -> {});
        assertTrue(node(3).write(0, world.writes++));
    }

    /** The replica has a longer {@code cluster-manual-failover-timeout} than its primary. */
    @Seeded(runs = 3)
    void votesThatArriveAfterThePrimaryHasResumedWritesElectNobody(long seed) {
        world = new SimulatedWorld(new Random(seed));
        world.create(3, 6);
        world.nodes.forEach(node -> node.timeoutMillis = 15_000);
        node(3).manualFailoverMillis = 60_000;
        node(1).stop(6_500);
        node(2).stop(6_500);
        assertNull(SimulatedWorld.run(node(3), operator -> operator.failover(Failover.COORDINATED)));
        world.run(6_000, () -> {});
        world.run(20_000, () -> assertTrue(node(0).write(0, world.writes++)));
    }

    @Seeded(runs = 4)
    void aForgottenNodeStaysOutUntilItIsMetAgain(long seed) {
        create(seed, 1);
        SimulatedNode forgotten = node(2);
        if (random.nextBoolean()) {
            forgotten.crash();
        }
        forget(forgotten);
        SimulatedNode added = new SimulatedNode(world, 3);
        world.nodes.add(added);
        world.heal();
        cluster.run(100);
        meet(added, node(0));
        cluster.run(4_000);
        assertNull(SimulatedWorld.run(added, operator -> operator.replicate(node(0).id())));
        cluster.run(5_000);
        repair(forgotten);
        cluster.run(70_000); // Gossip is no longer told to ignore it.
        assertEquals(
                Set.of(node(0).id(), node(1).id(), added.id()),
                membership(node(0)).current().members());

        node(0).crash();
        cluster.requireCommits("without the forgotten node", FAILOVER_MILLIS);
        cluster.run(10_000);
        SimulatedNode successor = cluster.primaryOf(added);
        assertFalse(membership(successor).contains(forgotten.id()));

        meet(successor, forgotten);
        cluster.recover();
    }

    private void forget(SimulatedNode node) {
        String id = node.id();
        world.nodes.stream()
                .filter(other -> other != node)
                .forEach(other -> operate(other, operator -> operator.forget(id)));
    }

    private static void meet(SimulatedNode node, SimulatedNode other) {
        operate(node, operator -> operator.meet(other.ip(), other.port(), other.port() + 10_000));
    }

    /** A new primary has yet to learn from heartbeats who its replicas are. */
    @Seeded(runs = 5)
    void aManualFailoverRightAfterAnotherSucceedsAtTheFirstAttempt(long seed) {
        create(seed, 1);
        world.nodes.forEach(node -> node.timeoutMillis = 15_000);
        for (int next : List.of(1, 0, 2, 1)) {
            SimulatedNode replica = node(next);
            assertNull(SimulatedWorld.run(replica, operator -> operator.failover(Failover.COORDINATED)));
            cluster.await(
                    "node " + next + " takes over",
                    5_000,
                    () -> replica.topology().votes()
                            && world.nodes.stream().allMatch(node -> cluster.primaryOf(node) == replica));
        }
        cluster.recover();
    }
}
