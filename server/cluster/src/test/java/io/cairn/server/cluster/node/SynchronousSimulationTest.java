package io.cairn.server.cluster.node;

import static io.cairn.server.cluster.node.SimulatedCluster.SHARDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.Report;
import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.Topology;
import io.cairn.testing.Seeded;
import io.cairn.testing.Trace;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Simulates a cluster of three shards with {@code min-replicas-to-ack} above 0. Every committed write must be in the
 * history of every later primary ({@link CommittedHistory}), and all shards must commit again once the faults stop.
 *
 * <p>In the scenarios, node 0 is the primary of the first shard, and nodes 3 and 6 are its replicas.
 */
class SynchronousSimulationTest {
    private static final int STEPS = 25;

    private SimulatedCluster cluster;
    private SimulatedWorld world;

    @Seeded(runs = 16, longRuns = 5_000)
    void nothingCommittedIsLost(long seed) {
        simulate(seed, true, Trace.NONE);
    }

    @Seeded(runs = 1, longRuns = 200)
    void aSeedDeterminesTheRun(long seed) throws Exception {
        Trace.requireRepeatable(trace -> simulate(seed, true, trace)).requireEvents("send");
    }

    @Test
    void findsTheLossWithoutTheElectionRule() {
        // The search begins with the first seed that is known to lose a write.
        assertTrue(LongStream.range(4, 100).anyMatch(this::losesAWriteWithoutTheRule));
    }

    private boolean losesAWriteWithoutTheRule(long seed) {
        try {
            simulate(seed, false, Trace.NONE);
            return false;
        } catch (AssertionError e) {
            return e instanceof CommittedHistory.LostWriteError; // A shard may also just fail to recover.
        }
    }

    private void simulate(long seed, boolean appliesElectionRule, Trace trace) {
        Random random = new Random(seed);
        use(SimulatedCluster.random(random));
        world.trace = trace;
        world.appliesElectionRule = appliesElectionRule;
        for (int step = 0; step < STEPS; step++) {
            cluster.step(random);
            cluster.run(random.nextInt(3_000));
        }
        cluster.recover();
    }

    private void create(Random random, int replicas, int acks) {
        use(new SimulatedCluster(random, SHARDS, replicas, acks));
    }

    private void use(SimulatedCluster created) {
        cluster = created;
        world = created.world;
    }

    // ---- scenarios

    private SimulatedNode node(int number) {
        return world.nodes.get(number);
    }

    private boolean isPrimary(int number) {
        return node(number).topology().myself().primaryId() == null;
    }

    /** Cuts node 3 off while writes are committed with node 6, and then stops the primary. */
    private void failWhileOnlyNodeSixIsCurrent(long seed, long cutOffMillis) {
        create(new Random(seed), 2, 1);
        world.sides[3] = 1;
        cluster.run(cutOffMillis);
        assertTrue(node(0).write(0, world.writes++));
        cluster.run(1_500);
        node(0).crash();
    }

    @Seeded(runs = 2)
    void aShardWaitsForTheNodeThatMayHaveTheWrites(long seed) {
        failWhileOnlyNodeSixIsCurrent(seed, 0);
        node(6).crash();
        world.heal();
        cluster.run(20_000);
        assertFalse(isPrimary(3));
        assertTrue(node(3).machine().awaitedNodes().contains(node(6).id()));
        node(6).validityFactor = 1; // It has not been in sync since its restart.
        node(6).start();
        cluster.await("the most advanced replica takes over", () -> isPrimary(6));
        cluster.await("the shard accepts writes", () -> node(6).write(0, world.writes++));
        assertEquals(List.of(), node(3).machine().awaitedNodes());
        cluster.recover();
    }

    @Seeded(runs = 2)
    void forcedPromotionFetchesFromTheReachableReplica(long seed) {
        failWhileOnlyNodeSixIsCurrent(seed, 0);
        node(6).neverFailsOver = true;
        node(3).neverFailsOver = true;
        world.heal();
        cluster.run(3_000);
        assertNull(SimulatedWorld.run(node(3), operator -> operator.failover(Failover.TAKEOVER)));
        cluster.await(
                "the promotion completes",
                () -> isPrimary(3) && node(3).replication.leader.hasCompleteWal());
        world.history.checkPrimary(node(3));
        cluster.recover();
    }

    @Seeded(runs = 3)
    void forcedPromotionDoesNotRelyOnAnOutdatedReport(long seed) {
        create(new Random(seed), 2, 1);
        KnownNode other = Objects.requireNonNull(node(3).machine().nodes().find(node(6).id()));
        long reported = other.stateMillis;
        cluster.await("a report arrives", () -> other.stateMillis > reported);
        cluster.run(200);
        world.blocked.add(List.of(3, 0));
        cluster.run(500);
        node(0).crash();
        world.heal();
        assertNull(SimulatedWorld.run(node(3), operator -> operator.failover(Failover.TAKEOVER)));
        cluster.recover();
    }

    @Seeded(runs = 2)
    void shardFailsOverAfterADeadReplicaWasReplaced(long seed) {
        create(new Random(seed), 2, 1);
        node(6).replace();
        cluster.run(100);
        SimulatedCluster.operate(
                node(6), operator -> operator.meet(node(0).ip(), node(0).port(), node(0).port() + 10_000));
        cluster.run(4_000);
        assertNull(SimulatedWorld.run(node(6), operator -> operator.replicate(node(0).id())));
        cluster.run(5_000);
        node(0).crash();
        cluster.await(
                "a successor accepts writes",
                () -> node(3).write(0, world.writes++) || node(6).write(0, world.writes++));
    }

    @Seeded(runs = 2)
    void writesAreFetchedFromAReplicaThatMustNotFailOver(long seed) {
        failWhileOnlyNodeSixIsCurrent(seed, 0);
        node(6).neverFailsOver = true;
        world.heal();
        cluster.await(
                "the other replica takes over",
                () -> isPrimary(3) && node(3).replication.leader.hasCompleteWal());
        world.history.checkPrimary(node(3));
        cluster.recover();
    }

    @Seeded(runs = 3)
    void anIntactReplicaTakesOverAndFetchesFromACorruptOneThatIsAhead(long seed) {
        failWhileOnlyNodeSixIsCurrent(seed, 0);
        node(6).isCorrupt = true;
        world.heal();
        cluster.await("a replica takes over", () -> isPrimary(3) || isPrimary(6));
        assertFalse(isPrimary(6));
        cluster.await(
                "the promotion completes", () -> node(3).replication.leader.hasCompleteWal());
        world.history.checkPrimary(node(3));
        cluster.recover();
    }

    @Seeded(runs = 2)
    void aCorruptReplicaIsTheLastResort(long seed) {
        failWhileOnlyNodeSixIsCurrent(seed, 0);
        node(3).isCorrupt = true;
        node(6).isCorrupt = true;
        world.heal();
        cluster.await(
                "a successor accepts writes",
                () -> node(3).write(0, world.writes++) || node(6).write(0, world.writes++));
        cluster.recover();
    }

    @Seeded(runs = 2)
    void forceOverridesTheRuleButASuccessionDoesNot(long seed) {
        create(new Random(seed), 2, 1);
        node(0).crash();
        node(6).crash();
        assertNull(SimulatedWorld.run(node(3), Operator::succeed));
        cluster.run(10_000);
        assertFalse(isPrimary(3));
        assertNull(SimulatedWorld.run(node(3), operator -> operator.failover(Failover.FORCE)));
        world.run(2_000, () -> {});
        assertTrue(isPrimary(3) && node(3).replication.leader.hasCompleteWal());
    }

    @Seeded(runs = 2)
    void aPrimaryResumesAfterFencingWithoutAFailover(long seed) {
        create(new Random(seed), 2, 1);
        Report before = node(6).report();
        node(0).crash();
        world.blocked.addAll(List.of(List.of(3, 1), List.of(3, 2), List.of(6, 1), List.of(6, 2)));
        cluster.await(
                "a candidate fences the shard", () -> node(6).report().fence().isAfter(before.fence()));
        node(0).start();
        cluster.await("the primary accepts writes", () -> node(0).write(0, world.writes++));
        cluster.recover();
    }

    @Seeded(runs = 2)
    void theExchangeAddsLittleToTheElection(long seed) {
        create(new Random(seed), 2, 1);
        node(0).crash();
        cluster.await("the failure is known", () -> node(3).topology().state() == Topology.State.NOT_COVERED);
        long failedMillis = world.nowMillis();
        cluster.await("a replica takes over", () -> isPrimary(3) || isPrimary(6));
        // The delay is at most a second. The rest is for ticks and slow messages.
        assertTrue(world.nowMillis() - failedMillis <= 2_500, () -> "took " + (world.nowMillis() - failedMillis));
    }

    @Seeded(runs = 2)
    void aReplicaThatIsNeededDoesNotMigrate(long seed) {
        create(new Random(seed), 2, 2);
        node(4).crash();
        node(7).crash();
        cluster.run(30_000);
        assertEquals(SHARDS, cluster.shardSize(node(0)));
        assertEquals(SHARDS, cluster.shardSize(node(2)));
    }

    @Seeded(runs = 2)
    void aReplicaLeavesTheQuorumBeforeItMigrates(long seed) {
        create(new Random(seed), 2, 1);
        node(4).crash();
        node(7).crash();
        cluster.await("a replica migrates", () -> cluster.shardSize(node(1)) > SHARDS);
        SimulatedNode donor = cluster.shardSize(node(0)) < SHARDS ? node(0) : node(2);
        Membership membership = Objects.requireNonNull(donor.report().membership());
        assertNull(membership.previous());
        assertEquals(2, membership.current().members().size());
        cluster.recover();
    }

    @Seeded(runs = 2)
    void aFormerPrimaryKeepsNoSlotsThatItsSuccessorIsHandingOver(long seed) {
        create(new Random(seed), 1, 1);
        node(0).crash();
        cluster.await("the replica takes over", () -> isPrimary(3));
        cluster.run(3_000);
        BitSet slots = new BitSet();
        slots.set(0, 10);
        assertNull(SimulatedWorld.run(node(3), operator -> operator.beginHandover(slots, node(1).id())));
        node(0).start();
        cluster.await("the former primary follows", () -> !isPrimary(0));
        assertNull(SimulatedWorld.run(node(3), operator -> operator.cancelHandover(slots)));
        cluster.recover();
    }

    /**
     * Migrates slot 0 from node 0 to node 1, which fails after its claim has reached only the given nodes. These stay
     * cut off. There are five shards, so that node 6, the target's replica, could be elected without the source.
     */
    private void failTargetAfterItsClaim(long seed, int... informed) {
        use(new SimulatedCluster(new Random(seed), 5, 1, 1));
        assertTrue(node(0).write(0, world.writes++));
        int end = node(0).log().size();
        cluster.await("the write is committed", () -> node(0).replication.isCommitted(end));
        BitSet slots = new BitSet();
        slots.set(0, 10);
        for (int attempt = 0; attempt < 20 && world.sides[1] == 0; attempt++) { // The grant may be lost.
            SimulatedMove.begin(world, node(0), node(1), slots, () -> {
                world.sides[1] = 1;
                IntStream.of(informed).forEach(number -> world.sides[number] = 1);
            });
            cluster.await(
                    "the handover is decided",
                    () -> world.sides[1] == 1 || !node(0).topology().holdsAny());
            cluster.run(1_000);
        }
        assertEquals(1, world.sides[1]);
        node(1).crash();
    }

    @Seeded(runs = 2)
    void aSuccessorTakesTheSlotsWhoseClaimReachedOnlyTheSource(long seed) {
        failTargetAfterItsClaim(seed, 0, 5);
        assertEquals(
                node(1).id(),
                Objects.requireNonNull(node(0).topology().owner(0)).id());
        cluster.run(8_000);
        List<String> awaited = node(6).machine().awaitedNodes();
        world.heal();
        cluster.await(
                "the target's replica serves the slot", () -> node(6).topology().isPlain(0));
        assertEquals(List.of(node(0).id()), awaited);
        world.history.checkOwner(node(6));
        cluster.recover();
    }

    @Seeded(runs = 2)
    void theSourceKeepsTheSlotsWhoseClaimReachedNoNode(long seed) {
        failTargetAfterItsClaim(seed);
        cluster.await("the target's replica takes over", () -> isPrimary(6));
        cluster.await("the source accepts writes", () -> node(0).write(0, world.writes++));
        cluster.recover();
        assertTrue(node(0).topology().isPlain(0));
    }

    @Seeded(runs = 2)
    void aTargetClaimsNoSlotsDuringAManualFailover(long seed) {
        create(new Random(seed), 1, 1);
        world.blocked.addAll(List.of(List.of(4, 0), List.of(4, 2), List.of(0, 4), List.of(2, 4))); // It gets no votes.
        assertNull(SimulatedWorld.run(node(4), operator -> operator.failover(Failover.COORDINATED)));
        cluster.await("the target pauses writes", () -> node(1).machine().messenger().isPaused);
        BitSet slots = new BitSet();
        slots.set(0);
        assertEquals(
                "ERR A manual failover is in progress",
                SimulatedWorld.run(node(1), operator -> operator.takeOver(slots, node(0).id(), world.nowMillis())));
    }

    @Seeded(runs = 2)
    void aSuccessorContinuesAKeyByKeyMigration(long seed) {
        create(new Random(seed), 1, 1);
        String source = node(0).id();
        String target = node(1).id();
        node(3).stop(1_000);
        assertNull(SimulatedWorld.run(node(1), operator -> operator.importFrom(1, source)));
        assertNull(SimulatedWorld.run(node(0), operator -> operator.migrate(1, target)));
        cluster.run(900);
        assertFalse(node(0).machine().areOpenSlotsReplicated());
        cluster.await("the replica has stored the mark", node(0).machine()::areOpenSlotsReplicated);
        node(0).crash();
        node(3).crash();
        node(3).start();
        cluster.await("the replica takes over", () -> isPrimary(3));
        assertEquals(
                target, Objects.requireNonNull(node(3).topology().migrating().get(1)));
    }
}
