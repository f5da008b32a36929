package io.cairn.server.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.replication.quorum.Epoch;
import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology.State;
import io.cairn.testing.Seeded;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Scenarios for clusters of one or two shards, in which the members of a shard elect its primary. Node {@code i} starts in
 * shard {@code i % shards}, and the first node of each shard is its primary.
 */
class MemberElectionSimulationTest {
    private SimulatedCluster cluster;
    private SimulatedWorld world;

    private void create(long seed, int shards, int replicas, int acks) {
        use(new SimulatedCluster(new Random(seed), shards, replicas, acks));
    }

    private void use(SimulatedCluster created) {
        cluster = created;
        world = created.world;
    }

    private SimulatedNode node(int number) {
        return world.nodes.get(number);
    }

    private boolean isPrimary(int number) {
        return node(number).topology().myself().primaryId() == null;
    }

    private KnownNode view(int observer, int number) {
        return Objects.requireNonNull(
                node(observer).machine().nodes().find(node(number).id()));
    }

    private List<Epoch> fences() {
        return world.nodes.stream().map(node -> node.report().fence()).toList();
    }

    private void cut(int... numbers) {
        for (int number : numbers) {
            world.sides[number] = 1;
        }
    }

    @Seeded(runs = 3)
    void aShardOfThreeFailsOverRepeatedly(long seed) {
        create(seed, 1, 2, 1);
        SimulatedNode primary = node(0);
        for (int round = 0; round < 3; round++) {
            primary = cluster.failOver(primary);
            cluster.recover();
        }
    }

    @Seeded(runs = 3)
    void twoShardsFailOverAtOnceInDifferentEpochs(long seed) {
        create(seed, 2, 2, 1);
        cut(1, 3, 5); // Neither shard learns of the other's epoch.
        node(0).crash();
        node(1).crash();
        cluster.await("both shards have a primary", () -> cluster.owners().size() == 2);
        List<SimulatedNode> owners = cluster.owners();
        assertNotEquals(
                owners.get(0).topology().myself().configEpoch(),
                owners.get(1).topology().myself().configEpoch());
        cluster.recover();
    }

    @Seeded(runs = 2)
    void aPrimaryWithoutAMajorityStopsServing(long seed) {
        create(seed, 1, 4, 1);
        cut(0, 1); // One replica would suffice to commit.
        cluster.run(2 * SimulatedNode.TIMEOUT_MILLIS);
        assertEquals(State.MINORITY, node(0).topology().state());
        assertFalse(node(0).write(0, world.writes++));
        cluster.recover();
    }

    @Seeded(runs = 2)
    void aPrimaryKeepsServingWhileTheOtherShardIsUnreachable(long seed) {
        create(seed, 2, 2, 1);
        cut(1, 3, 5);
        cluster.run(10_000);
        assertEquals(State.OK, node(0).topology().state());
        assertEquals(State.OK, node(1).topology().state());
        cluster.recover();
    }

    /** With N = R, one replica is an election quorum. */
    @Seeded(runs = 2)
    void aReplicaThatWasCutOffFencesNobody(long seed) {
        create(seed, 1, 2, 1 + Math.floorMod(seed, 2));
        List<Epoch> before = fences();
        cut(2);
        cluster.run(20_000);
        assertEquals(
                List.of(node(0).id(), node(1).id()).stream().sorted().toList(),
                node(2).machine().awaitedNodes().stream().sorted().toList());
        world.heal();
        world.blocked.addAll(List.of(List.of(0, 2), List.of(2, 0))); // It reaches the other replica first.
        cluster.run(10_000);
        assertEquals(State.OK, node(0).topology().state());
        cluster.recover();
        assertEquals(before, fences());
    }

    @Seeded(runs = 2)
    void anOutdatedFailFlagStartsNoElection(long seed) {
        create(seed, 1, 2, 1);
        List<Epoch> before = fences();
        world.blocked.addAll(List.of(List.of(0, 2), List.of(2, 0)));
        cluster.run(5_000);
        view(2, 0).set(NodeFlag.FAILED, true);
        cluster.run(10_000);
        cluster.recover();
        assertEquals(before, fences());
    }

    @Seeded(runs = 3)
    void aFormerPrimaryReturnsWithoutDisturbingItsSuccessor(long seed) {
        create(seed, 1, 2, 1);
        cut(0);
        cluster.await("a replica takes over", () -> isPrimary(1) || isPrimary(2));
        cluster.run(5_000);
        SimulatedNode successor = node(isPrimary(1) ? 1 : 2);
        Epoch epoch = successor.report().fence();
        world.heal();
        for (int i = 0; i < 100; i++) {
            cluster.run(100);
            assertTrue(successor.write(0, world.writes++));
        }
        assertEquals(List.of(epoch, epoch, epoch), fences());
    }

    @Seeded(runs = 2)
    void aShardOfTwoKeepsItsPrimary(long seed) {
        create(seed, 1, 1, 1);
        node(1).crash();
        cluster.run(10_000);
        assertEquals(State.OK, node(0).topology().state(), "committed data can be read");
        cluster.recover();
        assertFalse(node(0).machine().resign().join());
        node(0).crash();
        cluster.run(20_000);
        assertFalse(isPrimary(1));
    }

    @Seeded(runs = 2)
    void aMixedClusterKeepsTheRulesOfRedisAlsoWhileTheOtherNodeIsDown(long seed) {
        create(seed, 2, 2, 1);
        node(5).isForeign = true;
        cluster.run(5_000);
        node(5).crash();
        for (int number : List.of(0, 2, 4)) {
            node(number).crash();
        }
        node(2).start();
        node(4).start();
        cluster.run(20_000);
        assertFalse(isPrimary(2) || isPrimary(4));

        node(5).isForeign = false; // It has been upgraded.
        node(5).start();
        cluster.await("a replica takes over", () -> isPrimary(2) || isPrimary(4));
        cluster.recover();
    }

    @Seeded(runs = 2)
    void theLastNodeServesAfterATakeover(long seed) {
        create(seed, 1, 2, 1);
        // A takeover loses the writes that only the other two nodes have.
        cluster.await("it has every write", () -> node(1).log().equals(node(0).log()));
        node(0).crash();
        node(2).crash();
        cluster.run(10_000);
        assertFalse(isPrimary(1));
        assertNull(SimulatedWorld.run(node(1), operator -> operator.failover(Failover.TAKEOVER)));
        cluster.await("it serves", () -> isPrimary(1) && node(1).topology().state() == State.OK);
    }

    @Seeded(runs = 3)
    void primariesResignOneAfterAnother(long seed) {
        create(seed, 1, 2, 1);
        // Primaries would refuse a second vote for two node timeouts. After a short pause, a new primary has not yet
        // heard that the others follow it.
        for (int pauseMillis : List.of(1_500, 500, 100, 0, 1_500)) {
            CompletableFuture<Boolean> replaced =
                    cluster.owners().get(0).machine().resign();
            cluster.await("the handover ends", replaced::isDone);
            assertTrue(replaced.join());
            cluster.run(pauseMillis);
        }
        cluster.recover();
    }

    @Seeded(runs = 2)
    void aPrimaryResignsInFavourOfTheOtherReplicaIfTheFirstOneExits(long seed) {
        create(seed, 1, 2, 1);
        node(2).isCorrupt = true;
        cluster.run(2_000);
        CompletableFuture<Boolean> replaced = node(0).machine().resign();
        node(1).crash();
        cluster.await("the handover ends", replaced::isDone);
        assertTrue(isPrimary(2));
        cluster.recover();
    }

    @Seeded(runs = 2)
    void aPrimaryResignsInFavourOfTheOtherReplicaIfTheFirstOneIsSilent(long seed) {
        create(seed, 1, 2, 1);
        world.nodes.forEach(node -> node.timeoutMillis = 15_000);
        node(2).isCorrupt = true;
        cluster.run(2_000);
        node(1).stop(10_000);
        CompletableFuture<Boolean> replaced = node(0).machine().resign();
        cluster.await("the handover ends", replaced::isDone);
        assertTrue(replaced.join());
        assertTrue(isPrimary(2));
    }

    /** With its later epoch, the successor would win the slot back, and the target would delete the keys. */
    @Seeded(runs = 2)
    void aSuccessorDoesNotClaimASlotThatTheOtherShardHasTaken(long seed) {
        create(seed, 2, 2, 1);
        assertNull(SimulatedWorld.run(node(1), operator -> operator.importFrom(1, node(0).id())));
        assertNull(SimulatedWorld.run(node(0), operator -> operator.migrate(1, node(1).id())));
        cluster.run(2_000);
        cut(1, 3, 5);
        node(0).crash();
        assertNull(SimulatedWorld.run(node(1), operator -> operator.assign(1, node(1).id())));
        cluster.run(20_000);
        assertFalse(isPrimary(2) || isPrimary(4));
        world.heal();
        cluster.await("a replica takes over", () -> isPrimary(2) || isPrimary(4));
        cluster.recover();
        assertTrue(node(1).topology().isPlain(1));
    }

    /** The replicas of the first shard still count two shards, and elect one of them without the other primaries. */
    @Seeded(runs = 2)
    void aShardFailsOverWithoutKnowingOfAThirdOne(long seed) {
        use(new SimulatedCluster(new Random(seed), 2, 3, 2, 1));
        cut(3, 6);
        BitSet slots = new BitSet();
        slots.set(10_000, 12_000);
        for (int attempt = 0; attempt < 20 && !node(2).topology().isPlain(10_000); attempt++) {
            SimulatedMove.begin(world, node(1), node(2), slots, () -> {});
            cluster.run(3_000);
        }
        assertFalse(node(0).machine().doMembersVote());
        cluster.await("a replica takes over", () -> isPrimary(3) || isPrimary(6));
        SimulatedNode successor = node(isPrimary(3) ? 3 : 6);
        cluster.await("the successor leads", successor.replication::isAvailable);
        Epoch epoch = successor.report().fence();
        cluster.recover();
        assertEquals(successor, cluster.primaryOf(node(0)), "the election counts");
        assertEquals(epoch, successor.report().fence(), "the former primary does not fence its successor");
    }

    @Seeded(runs = 2)
    void aReplicaThatItsShardNeedsForAnElectionDoesNotMigrate(long seed) {
        create(seed, 2, 2, 1);
        node(3).crash();
        node(5).crash();
        cluster.await(
                "the other primary stops serving", () -> node(1).topology().state() == State.MINORITY);
        cluster.run(30_000);
        assertEquals(3, cluster.shardSize(node(0)));
    }

    @Seeded(runs = 2)
    void aShardFailsOverAfterAllNodesRestartedAndThePrimaryLostItsVolume(long seed) {
        create(seed, 1, 2, 1);
        node(0).replace();
        for (int number = 1; number <= 2; number++) {
            node(number).crash();
            node(number).network++;
            node(number).start();
        }
        cluster.run(1_000);
        assertNull(SimulatedWorld.run(
                node(1), operator -> operator.meet(node(2).ip(), node(2).port(), node(2).port() + 10_000)));
        cluster.await(
                "a successor accepts writes",
                () -> node(1).write(0, world.writes++) || node(2).write(0, world.writes++));
        world.history.checkOwner(node(isPrimary(1) ? 1 : 2));
    }
}
