package io.cairn.server.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.Report;
import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.Topology;
import io.cairn.wal.simulation.Seeded;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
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
    private static final int SHARDS = 3;
    private static final int STEPS = 25;
    private static final int KEYED_SLOTS = 16;

    private SimulatedWorld world = new SimulatedWorld(new Random(0));

    @Seeded(runs = 16, longRuns = 5_000)
    void nothingCommittedIsLost(long seed) {
        simulate(seed, true);
    }

    @Test
    void findsTheLossWithoutTheElectionRule() {
        assertTrue(LongStream.range(0, 100).anyMatch(this::losesAWriteWithoutTheRule));
    }

    private boolean losesAWriteWithoutTheRule(long seed) {
        try {
            simulate(seed, false);
            return false;
        } catch (AssertionError e) {
            return e instanceof CommittedHistory.LostWriteError; // A shard may also just fail to recover.
        }
    }

    private void simulate(long seed, boolean appliesElectionRule) {
        Random random = new Random(seed);
        int replicas = 1 + random.nextInt(3);
        create(random, replicas, 1 + random.nextInt(Math.min(2, replicas)));
        world.appliesElectionRule = appliesElectionRule;
        for (int step = 0; step < STEPS; step++) {
            step(random);
            run(random.nextInt(3_000));
        }
        recover();
    }

    private void create(Random random, int replicas, int acks) {
        world = new SimulatedWorld(random);
        world.acks = acks;
        world.create(SHARDS, SHARDS * (1 + replicas));
        run(1_000);
    }

    /** Lets time pass while clients write to every node that accepts it. */
    private void run(long millis) {
        world.run(millis, () -> {
            int slot = world.random.nextInt(KEYED_SLOTS) * (Topology.SLOTS / KEYED_SLOTS);
            for (SimulatedNode node : world.nodes) {
                if (node.isServing()) {
                    node.write(slot, world.writes++);
                    world.history.checkPrimary(node);
                }
            }
        });
    }

    private void await(String what, BooleanSupplier condition) {
        for (int i = 0; i < 600 && !condition.getAsBoolean(); i++) {
            run(100);
        }
        assertTrue(condition.getAsBoolean(), () -> what + describe());
    }

    private String describe() {
        StringBuilder text = new StringBuilder();
        for (SimulatedNode node : world.nodes) {
            text.append("\n" + node.number + " " + node.topology().state() + " of "
                    + node.topology().myself().primaryId() + " " + node.replication.leader.status() + " "
                    + node.replication.voter.report().encode());
        }
        return text.toString().replaceAll("([0-9a-f]{4})[0-9a-f]{36}", "$1");
    }

    /** Ends all faults, and checks that the cluster commits writes again and has lost none. */
    private void recover() {
        world.restore();
        world.nodes.forEach(node -> node.neverFailsOver = false);
        run(15_000);
        await("the cluster recovers", this::isHealthy);
        int before = world.history.size();
        world.requireWell();
        world.run(5_000, () -> {});
        assertTrue(world.history.size() > before, this::describe);
        for (SimulatedNode node : world.nodes) {
            assertTrue(primaryOf(node).replication.isCommitted(node.log().size()), this::describe);
            world.history.checkOwner(node);
        }
    }

    /** Returns whether every node is an intact member of a shard that accepts writes and is not changing its quorum. */
    private boolean isHealthy() {
        for (SimulatedNode node : world.nodes) {
            if (!node.isServing() || node.topology().state() != Topology.State.OK) {
                return false;
            }
            SimulatedNode primary = primaryOf(node);
            Report report = node.replication.voter.report();
            Membership membership = report.membership();
            if (membership == null
                    || membership.previous() != null
                    || report.mayHaveLostTail()
                    || node.topology().holdsAny()
                    || !primary.replication.isAvailable()
                    || !membership.equals(primary.replication.voter.report().membership())
                    || membership.current().acks() != world.acks
                    || !membership.contains(node.id())
                    || membership.current().members().size() != shardSize(primary)) {
                return false;
            }
        }
        return true;
    }

    private SimulatedNode primaryOf(SimulatedNode node) {
        String id = node.topology().myself().primaryId();
        return world.nodes.stream()
                .filter(other -> other.id().equals(id))
                .findFirst()
                .orElse(node);
    }

    private long shardSize(SimulatedNode primary) {
        return world.nodes.stream().filter(node -> primaryOf(node) == primary).count();
    }

    private void step(Random random) {
        SimulatedNode node = random.nextBoolean() ? world.any() : primaryOf(world.any());
        switch (random.nextInt(16)) {
            case 0 -> {
                for (int i = 0; i < world.sides.length; i++) {
                    world.sides[i] = random.nextInt(3) == 0 ? 1 : 0;
                }
            }
            case 1 -> world.sides[node.number] = 1;
            case 2 -> {
                boolean isInbound = random.nextBoolean();
                for (SimulatedNode other : world.nodes) {
                    if (random.nextInt(4) > 0) {
                        world.blocked.add(
                                isInbound ? List.of(other.number, node.number) : List.of(node.number, other.number));
                    }
                }
            }
            case 3, 4 -> world.heal();
            case 5, 6 -> crash(node, false);
            case 7 -> crash(node, isEveryCopyIntact());
            case 8 -> node.stop(random.nextInt(8_000));
            case 9 -> {
                node.slowMillis = 1 + random.nextInt(1_000);
                node.neverFailsOver = random.nextInt(3) == 0;
                node.validityFactor = random.nextInt(2);
            }
            case 10 -> operate(node, operator -> operator.failover(Failover.COORDINATED));
            case 11 -> operate(node, random.nextBoolean() ? Operator::succeed : Operator::bumpEpoch);
            case 12 -> {
                for (int i = 0; i < 10; i++) {
                    moveSlots();
                }
            }
            default -> reconfigure(random);
        }
    }

    private void moveSlots() {
        if (world.nodes.stream().noneMatch(node -> node.topology().holdsAny())) {
            SimulatedMove.begin(world, 1 + world.random.nextInt(3_000), false);
            if (world.nodes.stream().anyMatch(node -> node.topology().holdsAny())) {
                run(world.random.nextInt(800));
                crash(primaryOf(world.any()), false);
            }
        }
    }

    private static void operate(SimulatedNode node, Consumer<Operator> operation) {
        if (node.isServing()) {
            SimulatedWorld.run(node, operation);
        }
    }

    private void crash(SimulatedNode node, boolean losesPower) {
        if (node.isUp()) {
            node.crash();
            if (losesPower) {
                node.replication.losePower();
                node.replication.start(); // Its report now shows the loss.
            }
            node.loadMillis = world.random.nextInt(3_000);
            world.after(world.random.nextInt(world.random.nextBoolean() ? 500 : 15_000), () -> {
                if (!node.isUp()) {
                    node.start();
                }
            });
        }
    }

    /** The promise does not cover the loss of all copies of a write, so only one copy is lost at a time. */
    private boolean isEveryCopyIntact() {
        return world.nodes.stream().allMatch(node -> {
            Report report = node.replication.voter.report();
            Membership membership = report.membership();
            return !report.mayHaveLostTail()
                    && membership != null
                    && membership.previous() == null
                    && membership.contains(node.id())
                    && membership.current().members().size() == shardSize(primaryOf(node));
        });
    }

    /** Changes R or N, as an operator does in a healthy cluster. The next fault may strike while that is in progress. */
    private void reconfigure(Random random) {
        if (!isHealthy() || !isEveryCopyIntact()) {
            return;
        }
        SimulatedNode node = world.any();
        SimulatedNode primary = primaryOf(node);
        long smallest = world.nodes.stream()
                .mapToLong(each -> shardSize(primaryOf(each)))
                .min()
                .orElseThrow();
        int change = random.nextInt(3);
        if (change == 0 && node != primary && shardSize(primary) > world.acks + 1) {
            String next = primaryOf(world.any()).id();
            operate(node, operator -> operator.replicate(next));
            run(random.nextInt(500));
            crash(world.any(), false);
        } else if (change == 1 && node != primary) {
            recover();
            replace(node);
        } else if (smallest > 2) {
            if (world.acks == 2) {
                recover(); // Lowering N without the old quorum is an override.
            }
            world.acks = 3 - world.acks;
            world.nodes.forEach(each -> each.replication.leader.require(world.acks));
            run(world.acks == 1 ? 2_000 : random.nextInt(300));
            crash(primary, false);
        }
    }

    /** Replaces a replica with a new node. The dead one may not be forgotten in time, and the primary may fail. */
    private void replace(SimulatedNode node) {
        SimulatedNode primary = primaryOf(node);
        if (primary == node) {
            return;
        }
        String former = node.id();
        node.replace();
        run(100);
        Runnable forget = () -> world.nodes.forEach(other -> operate(other, operator -> operator.forget(former)));
        boolean forgetsFirst = world.random.nextBoolean();
        if (forgetsFirst) {
            forget.run();
        }
        operate(node, operator -> operator.meet(primary.ip(), primary.port(), primary.port() + 10_000));
        run(4_000);
        String primaryId = primary.id();
        if (world.random.nextBoolean()) {
            crash(primary, false);
        }
        assertNull(SimulatedWorld.run(node, operator -> operator.replicate(primaryId)));
        run(world.random.nextInt(forgetsFirst ? 500 : 20_000));
        if (!forgetsFirst) {
            world.restore();
            run(4_000);
            forget.run();
        }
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
        run(cutOffMillis);
        assertTrue(node(0).write(0, world.writes++));
        run(1_500);
        node(0).crash();
    }

    @Seeded(runs = 2)
    void aShardWaitsForTheNodeThatMayHaveTheWrites(long seed) {
        failWhileOnlyNodeSixIsCurrent(seed, 0);
        node(6).crash();
        world.heal();
        run(20_000);
        assertFalse(isPrimary(3));
        assertTrue(node(3).machine().awaitedNodes().contains(node(6).id()));
        node(6).validityFactor = 1; // It has not been in sync since its restart.
        node(6).start();
        await("the most advanced replica takes over", () -> isPrimary(6));
        await("the shard accepts writes", () -> node(6).write(0, world.writes++));
        assertEquals(List.of(), node(3).machine().awaitedNodes());
        recover();
    }

    @Seeded(runs = 2)
    void forcedPromotionFetchesFromTheReachableReplica(long seed) {
        failWhileOnlyNodeSixIsCurrent(seed, 0);
        node(6).neverFailsOver = true;
        node(3).neverFailsOver = true;
        world.heal();
        run(3_000);
        assertNull(SimulatedWorld.run(node(3), operator -> operator.failover(Failover.TAKEOVER)));
        await(
                "the promotion completes",
                () -> isPrimary(3) && node(3).replication.leader.hasCompleteWal());
        world.history.checkPrimary(node(3));
        recover();
    }

    @Seeded(runs = 2)
    void shardFailsOverAfterADeadReplicaWasReplaced(long seed) {
        create(new Random(seed), 2, 1);
        node(6).replace();
        run(100);
        operate(node(6), operator -> operator.meet(node(0).ip(), node(0).port(), node(0).port() + 10_000));
        run(4_000);
        assertNull(SimulatedWorld.run(node(6), operator -> operator.replicate(node(0).id())));
        run(5_000);
        node(0).crash();
        await("a successor accepts writes", () -> node(3).write(0, world.writes++) || node(6).write(0, world.writes++));
    }

    @Seeded(runs = 2)
    void writesAreFetchedFromAReplicaThatMustNotFailOver(long seed) {
        failWhileOnlyNodeSixIsCurrent(seed, 0);
        node(6).neverFailsOver = true;
        world.heal();
        await(
                "the other replica takes over",
                () -> isPrimary(3) && node(3).replication.leader.hasCompleteWal());
        world.history.checkPrimary(node(3));
        recover();
    }

    @Seeded(runs = 3)
    void anIntactReplicaTakesOverAndFetchesFromACorruptOneThatIsAhead(long seed) {
        failWhileOnlyNodeSixIsCurrent(seed, 0);
        node(6).isCorrupt = true;
        world.heal();
        await("a replica takes over", () -> isPrimary(3) || isPrimary(6));
        assertFalse(isPrimary(6));
        await("the promotion completes", () -> node(3).replication.leader.hasCompleteWal());
        world.history.checkPrimary(node(3));
        recover();
    }

    @Seeded(runs = 2)
    void aCorruptReplicaIsTheLastResort(long seed) {
        failWhileOnlyNodeSixIsCurrent(seed, 0);
        node(3).isCorrupt = true;
        node(6).isCorrupt = true;
        world.heal();
        await("a successor accepts writes", () -> node(3).write(0, world.writes++) || node(6).write(0, world.writes++));
        recover();
    }

    @Seeded(runs = 2)
    void forceOverridesTheRuleButASuccessionDoesNot(long seed) {
        create(new Random(seed), 2, 1);
        node(0).crash();
        node(6).crash();
        assertNull(SimulatedWorld.run(node(3), Operator::succeed));
        run(10_000);
        assertFalse(isPrimary(3));
        assertNull(SimulatedWorld.run(node(3), operator -> operator.failover(Failover.FORCE)));
        world.run(2_000, () -> {});
        assertTrue(isPrimary(3) && node(3).replication.leader.hasCompleteWal());
    }

    @Seeded(runs = 2)
    void aPrimaryResumesAfterItsShardWasFencedInVain(long seed) {
        create(new Random(seed), 2, 1);
        Report before = node(6).report();
        node(0).crash();
        world.blocked.addAll(List.of(List.of(3, 1), List.of(3, 2), List.of(6, 1), List.of(6, 2)));
        await("a candidate fences the shard", () -> node(6).report().fence().isAfter(before.fence()));
        node(0).start();
        await("the primary accepts writes", () -> node(0).write(0, world.writes++));
        recover();
    }

    @Seeded(runs = 2)
    void theExchangeAddsLittleToTheElection(long seed) {
        create(new Random(seed), 2, 1);
        node(0).crash();
        await("the failure is known", () -> node(3).topology().state() == Topology.State.NOT_COVERED);
        long failedMillis = world.nowMillis();
        await("a replica takes over", () -> isPrimary(3) || isPrimary(6));
        // The delay is at most a second. The rest is for ticks and slow messages.
        assertTrue(world.nowMillis() - failedMillis <= 2_500, () -> "took " + (world.nowMillis() - failedMillis));
    }

    @Seeded(runs = 2)
    void aReplicaThatIsNeededDoesNotMigrate(long seed) {
        create(new Random(seed), 2, 2);
        node(4).crash();
        node(7).crash();
        run(30_000);
        assertEquals(SHARDS, shardSize(node(0)));
        assertEquals(SHARDS, shardSize(node(2)));
    }

    @Seeded(runs = 2)
    void aReplicaLeavesTheQuorumBeforeItMigrates(long seed) {
        create(new Random(seed), 2, 1);
        node(4).crash();
        node(7).crash();
        await("a replica migrates", () -> shardSize(node(1)) > SHARDS);
        SimulatedNode donor = shardSize(node(0)) < SHARDS ? node(0) : node(2);
        Membership membership = Objects.requireNonNull(donor.report().membership());
        assertNull(membership.previous());
        assertEquals(2, membership.current().members().size());
        recover();
    }

    @Seeded(runs = 2)
    void aFormerPrimaryKeepsNoSlotsThatItsSuccessorIsHandingOver(long seed) {
        create(new Random(seed), 1, 1);
        node(0).crash();
        await("the replica takes over", () -> isPrimary(3));
        run(3_000);
        BitSet slots = new BitSet();
        slots.set(0, 10);
        assertNull(SimulatedWorld.run(node(3), operator -> operator.beginHandover(slots, node(1).id())));
        node(0).start();
        await("the former primary follows", () -> !isPrimary(0));
        assertNull(SimulatedWorld.run(node(3), operator -> operator.cancelHandover(slots)));
        recover();
    }

    /**
     * Migrates slot 0 from node 0 to node 1, which fails after its claim has reached only the given nodes. These stay
     * cut off. There are five shards, so that node 6, the target's replica, could be elected without the source.
     */
    private void failTargetAfterItsClaim(long seed, int... informed) {
        world = new SimulatedWorld(new Random(seed));
        world.acks = 1;
        world.create(5, 10);
        assertTrue(node(0).write(0, world.writes++));
        int end = node(0).log().size();
        await("the write is committed", () -> node(0).replication.isCommitted(end));
        BitSet slots = new BitSet();
        slots.set(0, 10);
        for (int attempt = 0; attempt < 20 && world.sides[1] == 0; attempt++) { // The grant may be lost.
            SimulatedMove.begin(world, node(0), node(1), slots, () -> {
                world.sides[1] = 1;
                IntStream.of(informed).forEach(number -> world.sides[number] = 1);
            });
            await(
                    "the handover is decided",
                    () -> world.sides[1] == 1 || !node(0).topology().holdsAny());
            run(1_000);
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
        run(8_000);
        List<String> awaited = node(6).machine().awaitedNodes();
        world.heal();
        await("the target's replica serves the slot", () -> node(6).topology().isPlain(0));
        assertEquals(List.of(node(0).id()), awaited);
        world.history.checkOwner(node(6));
        recover();
    }

    @Seeded(runs = 2)
    void theSourceKeepsTheSlotsWhoseClaimReachedNoNode(long seed) {
        failTargetAfterItsClaim(seed);
        await("the target's replica takes over", () -> isPrimary(6));
        await("the source accepts writes", () -> node(0).write(0, world.writes++));
        recover();
        assertTrue(node(0).topology().isPlain(0));
    }

    @Seeded(runs = 2)
    void aTargetClaimsNoSlotsDuringAManualFailover(long seed) {
        create(new Random(seed), 1, 1);
        world.blocked.addAll(List.of(List.of(4, 0), List.of(4, 2), List.of(0, 4), List.of(2, 4))); // It gets no votes.
        assertNull(SimulatedWorld.run(node(4), operator -> operator.failover(Failover.COORDINATED)));
        await("the target pauses writes", () -> node(1).machine().messenger().isPaused);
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
        run(900);
        assertFalse(node(0).machine().areOpenSlotsReplicated());
        await("the replica has stored the mark", node(0).machine()::areOpenSlotsReplicated);
        node(0).crash();
        node(3).crash();
        node(3).start();
        await("the replica takes over", () -> isPrimary(3));
        assertEquals(
                target, Objects.requireNonNull(node(3).topology().migrating().get(1)));
    }
}
