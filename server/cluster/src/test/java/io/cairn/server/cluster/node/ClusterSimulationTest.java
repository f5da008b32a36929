package io.cairn.server.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.node.OperatorEvents.Event;
import io.cairn.server.cluster.node.SimulatedNode.Disk;
import io.cairn.testing.Seeded;
import io.cairn.testing.Trace;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates up to twelve nodes with network partitions, crashes, lost WAL tails, slow or faulty disks, process stalls,
 * manual failovers and slot migrations. After each step it checks that votes and epochs were durable before they were
 * sent (the simulated nodes assert this), that no node voted twice in an epoch, and that a primary in a minority
 * partition accepts no writes. Once the faults stop, the cluster must recover: all nodes agree on the owner of each
 * slot, and only that owner accepts writes.
 *
 * <p>With {@code min-replicas-to-ack}, random sequences of {@link OperatorEvents} must also lose no committed write, and
 * no two nodes may win the same epoch. That includes clusters of one or two shards, in which the members of a shard vote,
 * and their growth to three shards and back.
 */
class ClusterSimulationTest {
    private static final int STEPS = 25;
    private static final int EVENTS = 4;
    private static final int GRACE_MILLIS = 600;
    private static final int HEALING_MILLIS = 60_000;

    private final long[][] reachedMillis = new long[12][12];

    @Seeded(runs = 15, longRuns = 5_000)
    void healsWhenTheNetworkDoes(long seed) {
        injectFaultsAndHeal(seed, Trace.NONE);
    }

    @Seeded(runs = 1, longRuns = 200)
    @Tag("full")
    void aSeedDeterminesTheRun(long seed) throws Exception {
        Trace.requireRepeatable(trace -> injectFaultsAndHeal(seed, trace)).requireEvents("send");
    }

    @Seeded(runs = 1, longRuns = 100)
    @Tag("full")
    void aSeedDeterminesTheRunWithOperatorEvents(long seed) throws Exception {
        Trace.requireRepeatable(trace -> {
                    Random random = new Random(seed);
                    SimulatedCluster cluster = SimulatedCluster.small(random);
                    cluster.world.trace = trace;
                    applyOperatorEvents(cluster, random);
                })
                .requireEvents("send");
    }

    private void injectFaultsAndHeal(long seed, Trace trace) {
        Random random = new Random(seed);
        SimulatedWorld world = new SimulatedWorld(random);
        world.trace = trace;
        int primaries = 3 + random.nextInt(2);
        world.create(primaries, primaries * (2 + random.nextInt(12 / primaries - 1)));
        for (long[] reached : reachedMillis) {
            Arrays.fill(reached, world.nowMillis());
        }
        for (int step = 0; step < STEPS; step++) {
            step(world, random);
            world.run(random.nextInt(3_000), () -> watch(world));
            for (int i = 0; i < 5; i++) {
                SimulatedNode node = world.any();
                node.write(random.nextInt(Topology.SLOTS), world.writes++);
            }
        }
        world.restore();
        world.run(HEALING_MILLIS, () -> watch(world));
        world.requireWell();
    }

    /** Random faults and slot migrations make the backups outdated, and strike again while an event has its effects. */
    @Seeded(runs = 5, longRuns = 300)
    @Tag("full")
    void operatorEventsLoseNoCommittedWrite(long seed) {
        Random random = new Random(seed);
        applyOperatorEvents(SimulatedCluster.random(random), random);
    }

    @Seeded(runs = 5, longRuns = 300)
    void operatorEventsLoseNoCommittedWriteInASmallCluster(long seed) {
        Random random = new Random(seed);
        applyOperatorEvents(SimulatedCluster.small(random), random);
    }

    @Seeded(runs = 10, longRuns = 3_000)
    void aSmallClusterLosesNoCommittedWrite(long seed) {
        Random random = new Random(seed);
        SimulatedCluster cluster = SimulatedCluster.small(random);
        for (int step = 0; step < STEPS; step++) {
            cluster.step(random);
            cluster.run(random.nextInt(3_000));
        }
        cluster.recover();
    }

    /** Faults strike while the nodes disagree about the number of shards, and so about who votes. */
    @Seeded(runs = 3, longRuns = 500)
    void aClusterGrowsFromOneShardToThreeAndShrinksAgain(long seed) {
        Random random = new Random(seed);
        SimulatedCluster cluster = new SimulatedCluster(random, 1, 3, 2, 1);
        List<SimulatedNode> nodes = cluster.world.nodes;
        BitSet second = new BitSet();
        second.set(0, 100); // The simulated replication is too slow for a migration of much data.
        BitSet third = new BitSet();
        third.set(1_000, 1_100);
        requireFailover(cluster, 1);
        migrateWithFaults(cluster, nodes.get(0), nodes.get(1), second);
        requireFailover(cluster, 2);
        migrateWithFaults(cluster, nodes.get(0), nodes.get(2), third);
        requireFailover(cluster, 3);
        migrateWithFaults(cluster, nodes.get(2), nodes.get(1), third);
        requireFailover(cluster, 2);
        second.or(third);
        migrateWithFaults(cluster, nodes.get(1), nodes.get(0), second);
        requireFailover(cluster, 1);
    }

    /** Migrates slots between the shards of two nodes, and repeats that if a fault has cancelled it. */
    private static void migrateWithFaults(
            SimulatedCluster cluster, SimulatedNode from, SimulatedNode to, BitSet slots) {
        Random random = cluster.world.random;
        int slot = slots.nextSetBit(0);
        for (int attempt = 0; !cluster.primaryOf(to).topology().isPlain(slot); attempt++) {
            assertTrue(attempt < 20, "the slots migrate");
            SimulatedMove.begin(cluster.world, cluster.primaryOf(from), cluster.primaryOf(to), slots, () -> {});
            cluster.run(random.nextInt(1_000));
            for (int faults = random.nextInt(5); faults > 0; faults--) {
                cluster.fault(random);
                cluster.run(random.nextInt(random.nextBoolean() ? 200 : 5_000));
            }
            cluster.recover();
        }
    }

    private static void requireFailover(SimulatedCluster cluster, int shards) {
        List<SimulatedNode> owners = cluster.owners();
        assertEquals(shards, owners.size());
        owners.forEach(owner -> assertEquals(shards < 3, owner.machine().doMembersVote()));
        cluster.failOver(owners.get(cluster.world.random.nextInt(shards)));
        cluster.recover();
    }

    private static void applyOperatorEvents(SimulatedCluster cluster, Random random) {
        OperatorEvents events = new OperatorEvents(cluster);
        for (int round = 0; round < EVENTS; round++) {
            for (int faults = random.nextInt(4); faults > 0; faults--) {
                cluster.step(random);
                cluster.run(random.nextInt(3_000));
            }
            if (random.nextInt(3) == 0) {
                events.backUp();
            }
            if (random.nextBoolean()) {
                events.reshard();
            }
            cluster.recover();
            SimulatedNode node = cluster.world.any();
            Event event = Event.values()[random.nextInt(Event.values().length)];
            node = random.nextBoolean() ? node : cluster.primaryOf(node);

            events.apply(event, node);
            cluster.recover();
        }
    }

    /** The node has been promoted and has exchanged slots since the copies were taken. */
    @ParameterizedTest
    @EnumSource(names = {"REPLACED", "RESTORED", "CLONED", "OUTDATED_CLUSTER_CONFIGURATION"})
    void aShardSurvivesAnEventOnItsPrimary(Event event) {
        SimulatedCluster cluster = new SimulatedCluster(new Random(1), 3, 1, 1);
        OperatorEvents events = new OperatorEvents(cluster);
        SimulatedNode node = cluster.world.nodes.get(3);
        assertNull(SimulatedWorld.run(node, operator -> operator.failover(Failover.COORDINATED)));
        cluster.await("the replica takes over", () -> isPrimary(node));
        events.reshard();
        cluster.recover();
        events.apply(event, node);
        cluster.recover();
    }

    private SimulatedWorld faultFreeCluster(long seed, int primaries, int all) {
        SimulatedWorld world = new SimulatedWorld(new Random(seed));
        world.create(primaries, all);
        return world;
    }

    private static boolean isPrimary(SimulatedNode node) {
        return node.machine().nodes().myself().isPrimary();
    }

    /** Its primary works, but is not asked: the others' votes count. */
    @Seeded(runs = 5)
    void forcedFailoverWinsAnElectionWithoutThePrimary(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 4);
        SimulatedNode primary = world.nodes.get(0);
        SimulatedNode replica = world.nodes.get(3);
        primary.stop(1_500); // it holds up no writes, and has not failed
        assertNull(SimulatedWorld.run(replica, operator -> operator.failover(Failover.FORCE)));
        world.run(1_000, () -> {});
        assertTrue(isPrimary(replica), "the replica has taken over");
        world.run(20_000, () -> {});
        assertTrue(!isPrimary(primary), "the old primary follows");
        world.requireWell();
    }

    /** The votes of the first failover must not keep their voters from supporting the third. */
    @Seeded(runs = 3)
    void aShardCanBeHandedBackAndForthWithoutAPause(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 4);
        for (int successor : new int[] {3, 0, 3, 0}) {
            SimulatedNode replica = world.nodes.get(successor);
            assertNull(SimulatedWorld.run(replica, operator -> operator.failover(Failover.COORDINATED)));
            world.run(1_000, () -> {});
            assertTrue(isPrimary(replica), "node " + successor + " has taken over");
        }
        world.requireWell();
    }

    /** The first candidate stalls before it has counted its votes, so the voters do not know yet that it has won. */
    @Seeded(runs = 5)
    void aSecondCandidateGetsNoVotesWhileTheFirstCanStillWin(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 9);
        SimulatedNode first = world.nodes.get(3);
        SimulatedNode second = world.nodes.get(6);
        long epoch = first.machine().nodes().currentEpoch();
        BooleanSupplier hasVote =
                () -> world.nodes.stream().anyMatch(node -> node.machine().nodes().lastVoteEpoch > epoch);
        assertNull(SimulatedWorld.run(first, operator -> operator.failover(Failover.FORCE)));
        for (int millis = 0; millis < 1_000 && !hasVote.getAsBoolean(); millis++) {
            world.run(1, () -> {});
        }
        assertTrue(hasVote.getAsBoolean() && !isPrimary(first), "the votes are in transit");
        first.stop(700); // A longer stall would make the voters close the connections that carry their votes.
        world.run(350, () -> {}); // All nodes get the request, so the second candidate asks in a higher epoch.
        assertNull(SimulatedWorld.run(second, operator -> operator.failover(Failover.FORCE)));
        world.run(10_000, () -> assertFalse(isPrimary(second), "the second candidate has won too"));
        assertTrue(isPrimary(first), "the first candidate has taken over");
        world.requireWell();
    }

    /** Another replica takes over while this one is stalled. Its forced failover must not depose that new primary. */
    @Seeded(runs = 5)
    void aManualFailoverEndsWhenItsNodeFollowsAnotherPrimary(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 9);
        SimulatedNode outdated = world.nodes.get(3);
        SimulatedNode winner = world.nodes.get(6);
        assertNull(SimulatedWorld.run(outdated, operator -> operator.failover(Failover.FORCE)));
        outdated.stop(500);
        assertNull(SimulatedWorld.run(winner, operator -> operator.failover(Failover.TAKEOVER)));
        world.run(10_000, () -> assertTrue(!isPrimary(outdated), "the outdated failover has ended"));
        assertTrue(isPrimary(winner), "the first successor stays");
        world.requireWell();
    }

    @Seeded(runs = 3)
    void aCorruptReplicaIsElectedOnlyIfNoIntactOneIsLeft(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 9);
        SimulatedNode intact = world.nodes.get(3);
        SimulatedNode corrupt = world.nodes.get(6);
        corrupt.isCorrupt = true;
        world.sides[intact.number] = 1;
        assertTrue(world.nodes.get(0).write(0, world.writes++));
        world.run(500, () -> {});
        assertTrue(corrupt.offset() > intact.offset(), "the corrupt replica is ahead");
        world.nodes.get(0).crash();
        world.heal();
        world.run(15_000, () -> assertTrue(!isPrimary(corrupt), "the corrupt replica waits"));
        assertTrue(isPrimary(intact), "the intact replica has taken over");

        intact.crash();
        world.run(15_000, () -> {});
        assertTrue(isPrimary(corrupt), "the corrupt replica is the last resort");
    }

    /** That it needs a moment to find the others is no partition. */
    @Seeded(runs = 5)
    void restartedPrimaryServesAfterTwoSeconds(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 3);
        SimulatedNode primary = world.nodes.get(0);
        world.nodes.get(1).stop(1_000);
        world.nodes.get(2).stop(1_000);
        primary.crash();
        primary.start();
        world.run(1_900, () -> {});
        assertTrue(primary.topology().state() != Topology.State.OK, "it may have a successor");
        world.run(500, () -> {});
        assertEquals(Topology.State.OK, primary.topology().state());
    }

    /** As a container does. Clients ask any node for the addresses, also this one for its own. */
    @Seeded(runs = 5)
    void nodeThatRestartsAtAnotherAddressIsFound(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 4);
        SimulatedNode primary = world.nodes.get(0);
        primary.crash();
        primary.network = 1;
        primary.start();
        world.run(5_000, () -> {});
        requireAddress(world, primary, primary.ip());
        world.requireWell();
    }

    @Seeded(runs = 5)
    void announcedAddressCanBeWithdrawn(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 3);
        SimulatedNode node = world.nodes.get(0);
        String seen = node.ip();
        node.announcedIp = "10.0.9.9";
        world.run(3_000, () -> {});
        requireAddress(world, node, "10.0.9.9");
        node.announcedIp = "";
        world.run(3_000, () -> {});
        requireAddress(world, node, seen);
    }

    private static void requireAddress(SimulatedWorld world, SimulatedNode node, String ip) {
        for (SimulatedNode observer : world.nodes) {
            ClusterNode seen = Objects.requireNonNull(observer.topology().node(node.id()));
            assertEquals(ip, seen.ip(), "as node " + observer.number + " tells clients");
        }
    }

    /** The others know that it is back before it has read its data. */
    @Seeded(runs = 5)
    void loadingPrimaryIsNotReplacedImmediately(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 4);
        SimulatedNode primary = world.nodes.get(0);
        primary.crash();
        world.run(1_000, () -> {});
        primary.loadMillis = 1_900; // with the second before, longer than anybody waits for an answer
        primary.start();
        world.run(1_800, () -> {});
        assertTrue(!primary.write(0, world.writes++), "the data is not there yet");
        world.run(800, () -> {});
        assertTrue(primary.write(0, world.writes++), "it has heard the others meanwhile");
        world.run(10_000, () -> {});
        assertTrue(!isPrimary(world.nodes.get(3)));
        world.requireWell();
    }

    /** It hears of that before it has read its data. */
    @Seeded(runs = 5)
    void keysOfASlotThatWasReassignedMeanwhileAreDeleted(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 3);
        SimulatedNode former = world.nodes.get(0);
        SimulatedNode next = world.nodes.get(1);
        assertTrue(former.write(0, world.writes++));
        assertTrue(former.write(1, world.writes++));
        former.stop(1_000_000); // a crash could take these writes
        assertNull(SimulatedWorld.run(next, operator -> operator.importFrom(0, former.id())));
        assertNull(SimulatedWorld.run(next, operator -> operator.assign(0, next.id())));
        world.run(1_000, () -> {});
        former.restart(1_500);
        world.run(10_000, () -> {});
        assertEquals(0, former.slots().keysIn(0));
        assertEquals(1, former.slots().keysIn(1));
        assertEquals(0, former.topology().importing().size());
        world.requireWell();
    }

    @Seeded(runs = 5)
    void primaryThatLoadsTooLongIsReplaced(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 4);
        SimulatedNode primary = world.nodes.get(0);
        primary.crash();
        primary.loadMillis = 15_000;
        primary.start();
        world.run(12_000, () -> {});
        assertTrue(isPrimary(world.nodes.get(3)));
        world.run(20_000, () -> {});
        assertTrue(!isPrimary(primary));
        world.requireWell();
    }

    /** Its successor could not write yet. */
    @Seeded(runs = 5)
    void laggingReplicaDelaysItsElectionSoThePrimaryCanReturn(long seed) {
        for (boolean comesBack : new boolean[] {true, false}) {
            SimulatedWorld world = faultFreeCluster(seed, 3, 4);
            SimulatedNode primary = world.nodes.get(0);
            SimulatedNode replica = world.nodes.get(3);
            replica.lagBytes = 100 << 20;
            primary.crash();
            for (int i = 0; i < 100 && !seesFailure(replica); i++) {
                world.run(100, () -> {});
            }
            assertTrue(seesFailure(replica));
            world.run(1_800, () -> {}); // it would be elected by now
            assertTrue(!isPrimary(replica), "it has not asked for votes");
            if (comesBack) {
                primary.start();
            }
            world.run(10_000, () -> {});
            assertEquals(!comesBack, isPrimary(replica));
        }
    }

    private static boolean seesFailure(SimulatedNode node) {
        return node.machine().nodes().all().stream().anyMatch(member -> member.is(NodeFlag.FAILED));
    }

    /** No majority is left that could vote. */
    @Seeded(runs = 5)
    void takeoverNeedsNoVotes(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 6);
        for (int i = 0; i < 3; i++) {
            world.nodes.get(i).crash();
        }
        world.run(10_000, () -> {});
        for (SimulatedNode replica : world.nodes.subList(3, 6)) {
            assertTrue(!isPrimary(replica), "nobody is elected");
            assertTrue(
                    SimulatedWorld.run(replica, operator -> operator.failover(Failover.COORDINATED)) != null,
                    "nobody to coordinate with");
            assertNull(SimulatedWorld.run(replica, operator -> operator.failover(Failover.TAKEOVER)));
        }
        world.run(10_000, () -> {});
        for (SimulatedNode node : world.nodes.subList(3, 6)) {
            assertEquals(Topology.State.OK, node.topology().state());
        }
        world.restore();
        world.run(20_000, () -> {});
        world.requireWell();
    }

    @Seeded(runs = 5)
    void replicaMigratesToAnOrphanedPrimary(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 7); // the first has two replicas: nodes 3 and 6
        world.nodes.get(4).crash();
        world.run(30_000, () -> {});
        String orphan = world.nodes.get(1).id();
        long came = List.of(world.nodes.get(3), world.nodes.get(6)).stream()
                .filter(node -> orphan.equals(node.topology().myself().primaryId()))
                .count();
        assertEquals(1, came, "one of the two has gone there");
        world.nodes.get(4).start();
        world.run(30_000, () -> {});
        world.requireWell();
    }

    @Seeded(runs = 5)
    void anotherReplicaIsElectedIfTheWinnerRefusesItsPromotion(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 9);
        List<SimulatedNode> replicas = List.of(world.nodes.get(3), world.nodes.get(6));
        replicas.forEach(node -> node.refusesPromotion = true);
        world.nodes.get(0).crash();
        world.run(60_000, () -> {
            if (replicas.stream().anyMatch(node -> node.promotionRefusal() != null)) {
                replicas.forEach(node -> node.refusesPromotion = node.promotionRefusal() != null);
            }
        });
        assertEquals(1, replicas.stream().filter(node -> node.refusesPromotion).count());
        replicas.forEach(node -> assertEquals(!node.refusesPromotion, isPrimary(node)));
        world.nodes.get(0).start();
        world.run(20_000, () -> {});
        world.requireWell();
    }

    /** Its replica has not heard that slots came, and has their keys. */
    @Seeded(runs = 5)
    void promotedReplicaAlsoOwnsRecentlyImportedSlots(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 6);
        SimulatedNode source = world.nodes.get(0);
        SimulatedNode target = world.nodes.get(1);
        SimulatedNode replica = world.nodes.get(4);
        BitSet slots = new BitSet();
        slots.set(0, 1_000);
        world.sides[replica.number] = 1;
        assertNull(SimulatedWorld.run(source, operator -> operator.beginHandover(slots, target.id())));
        assertNull(SimulatedWorld.run(target, operator -> operator.takeOver(slots, source.id(), world.nowMillis())));
        world.run(500, () -> {}); // the others have heard of it
        target.crash();
        world.heal();
        world.run(20_000, () -> {});
        assertTrue(isPrimary(replica));
        for (SimulatedNode node : List.of(source, replica)) {
            assertEquals(
                    replica.id(),
                    Objects.requireNonNull(node.topology().owner(0)).id());
        }
        target.start();
        world.run(20_000, () -> {});
        world.requireWell();
    }

    /** The source may have resumed writes by then. */
    @Test
    void rejectsLateSlotHandoverWhenWallClockIsSetBack() {
        SimulatedWorld world = faultFreeCluster(1, 3, 3);
        SimulatedNode source = world.nodes.get(0);
        SimulatedNode target = world.nodes.get(1);
        BitSet slots = new BitSet();
        slots.set(0, 1_000);
        assertNull(SimulatedWorld.run(source, operator -> operator.beginHandover(slots, target.id())));
        long askedMillis = target.nowMillis();
        long wallMillis = target.clock.wallMillis();
        world.run(SimulatedNode.TIMEOUT_MILLIS, () -> {});
        target.clock.stepWall(wallMillis - target.clock.wallMillis());
        String error = SimulatedWorld.run(target, operator -> operator.takeOver(slots, source.id(), askedMillis));
        assertTrue(String.valueOf(error).endsWith("The slot handover has timed out"), error);
        assertEquals(
                source.id(), Objects.requireNonNull(target.topology().owner(0)).id());
    }

    /** Else nobody could tell whether it has them. Once it has failed, the operator decides. */
    @Seeded(runs = 5)
    void aNodeThatMayTakeSlotsIsForgottenOnlyWhenItHasFailed(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 4, 4);
        SimulatedNode source = world.nodes.get(0);
        SimulatedNode target = world.nodes.get(1);
        BitSet slots = new BitSet();
        slots.set(0, 10);
        assertNull(SimulatedWorld.run(source, operator -> operator.beginHandover(slots, target.id())));
        String refusal = SimulatedWorld.run(source, operator -> operator.forget(target.id()));
        assertTrue(String.valueOf(refusal).contains("handover to this node is pending"), refusal);
        target.crash();
        world.run(10_000, () -> {});
        assertTrue(source.topology().isHeld(0));
        assertNull(SimulatedWorld.run(source, operator -> operator.forget(target.id())));
        assertFalse(source.topology().isHeld(0));
    }

    /** It had told others that it took the slots, and the source has written to them since. */
    @Seeded(runs = 5)
    void aForgottenNodeThatJoinsAgainDoesNotGetTheSlots(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 4, 4);
        SimulatedNode source = world.nodes.get(0);
        SimulatedNode target = world.nodes.get(1);
        BitSet slots = new BitSet();
        slots.set(0, 10);
        assertNull(SimulatedWorld.run(source, operator -> operator.beginHandover(slots, target.id())));
        world.sides[source.number] = 1;
        assertNull(SimulatedWorld.run(target, operator -> operator.takeOver(slots, source.id(), world.nowMillis())));
        world.run(500, () -> {});
        target.crash();
        world.heal();
        world.run(10_000, () -> {});
        assertTrue(source.topology().isHeld(0));
        assertNull(SimulatedWorld.run(source, operator -> operator.forget(target.id())));
        world.run(70_000, () -> {}); // so long others remember that it was forgotten
        target.start();
        world.run(1_000, () -> {});
        assertNull(SimulatedWorld.run(
                target, operator -> operator.meet(source.ip(), source.port(), source.port() + 10_000)));
        world.run(20_000, () -> {});
        assertTrue(source.topology().isMyself(source.topology().owner(0)));
        world.requireWell();
    }

    /** Such a node has no slots and no address, so it is never marked as failed. */
    @Seeded(runs = 5)
    void targetThatWasResetCanBeForgotten(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 4);
        SimulatedNode source = world.nodes.get(0);
        SimulatedNode target = world.nodes.get(3);
        assertNull(SimulatedWorld.run(target, Operator::detach));
        world.run(2_000, () -> {});
        String former = target.id();
        BitSet slots = new BitSet();
        slots.set(0, 10);
        assertNull(SimulatedWorld.run(source, operator -> operator.beginHandover(slots, former)));
        assertNull(SimulatedWorld.run(target, operator -> operator.reset(true)));
        world.run(10_000, () -> {});
        assertTrue(source.topology().isHeld(0));
        assertNull(SimulatedWorld.run(source, operator -> operator.forget(former)));
        assertFalse(source.topology().isHeld(0));
    }

    /** What changes is saved once a tick, and at once only where an epoch is new, or keys have come. */
    @Seeded(runs = 5)
    void manyEmptySlotsMoveWithoutASaveEach(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 3);
        SimulatedNode source = world.nodes.get(0);
        SimulatedNode target = world.nodes.get(1);
        String from = source.id();
        String to = target.id();
        long[] before = world.nodes.stream().mapToLong(SimulatedNode::saves).toArray();
        long startedMillis = world.nowMillis();
        int moves = 100;
        for (int i = 0; i < moves; i++) {
            int slot = 1 + i; // between those that have keys
            assertNull(SimulatedWorld.run(target, operator -> operator.importFrom(slot, from)));
            assertNull(SimulatedWorld.run(source, operator -> operator.migrate(slot, to)));
            assertNull(SimulatedWorld.run(target, operator -> operator.assign(slot, to)));
            world.run(10, () -> {}); // its promise is kept, and told
            assertNull(SimulatedWorld.run(source, operator -> operator.assign(slot, to)));
        }
        long ticks = (world.nowMillis() - startedMillis) / SimulatedWorld.TICK_MILLIS + 2;
        for (SimulatedNode node : world.nodes) {
            long saves = node.saves() - before[node.number];
            long max = ticks + 1; // one epoch is new
            assertTrue(saves <= max, () -> "saves of node " + node.number + ": " + saves + ", at most " + max);
        }
        world.run(1_000, () -> {}); // messages may be slow
        world.requireWell();
    }

    /** After a crash they would be missing, instead of being asked for where they are; in an empty slot they may be new there. */
    @Seeded(runs = 5)
    void slotIsMarkedOnDiskBeforeItsKeysMigrate(long seed) {
        SimulatedWorld world = faultFreeCluster(seed, 3, 3);
        SimulatedNode source = world.nodes.get(0);
        SimulatedNode target = world.nodes.get(1);
        assertTrue(source.write(2, world.writes++));
        for (int slot = 1; slot <= 2; slot++) {
            long saves = source.saves();
            int marked = slot;
            assertNull(SimulatedWorld.run(source, operator -> operator.migrate(marked, target.id())));
            assertEquals(saves, source.saves(), "nobody has asked for a key yet");
            boolean[] isMarked = new boolean[1];
            source.machine()
                    .messenger()
                    .whenKept(() -> isMarked[0] = source.hasOnDisk("[" + marked + "->-" + target.id()));
            assertEquals(saves + 1, source.saves());
            world.run(SimulatedWorld.TICK_MILLIS, () -> {});
            assertTrue(isMarked[0], "before it calls back");
        }
        long saves = target.saves();
        assertNull(SimulatedWorld.run(target, operator -> operator.importFrom(3, source.id())));
        assertEquals(saves, target.saves(), "this can wait");
        target.machine().end();
        assertEquals(saves + 1, target.saves(), "nothing is lost at an orderly end");
    }

    private void step(SimulatedWorld world, Random random) {
        SimulatedNode node = world.any();
        switch (random.nextInt(11)) {
            case 0, 1 -> {
                for (int i = 0; i < world.sides.length; i++) {
                    world.sides[i] = random.nextInt(3) == 0 ? 1 : 0;
                }
            }
            case 2, 3 -> world.heal();
            case 4, 5 -> {
                if (node.isUp()) {
                    node.crash();
                    node.loadMillis = random.nextInt(4_000);
                    world.after(random.nextInt(10_000), () -> {
                        if (!node.isUp()) {
                            node.start();
                        }
                    });
                }
            }
            case 6 -> node.stop(random.nextInt(8_000));
            case 7 -> {
                node.slowMillis = 1 + random.nextInt(1_000);
                node.disk(random.nextBoolean() ? Disk.GOOD : Disk.values()[random.nextInt(Disk.values().length)]);
            }
            case 8 -> {
                if (node.isUp() && !node.isStopped()) {
                    SimulatedWorld.run(node, operator -> operator.failover(Failover.values()[random.nextInt(3)]));
                }
            }
            case 9 -> SimulatedMove.begin(world, 1 + random.nextInt(3_000), true);
            default -> move(world, random, random.nextInt(Topology.SLOTS));
        }
    }

    /** As redis-cli moves a slot, and it may end half way. */
    private void move(SimulatedWorld world, Random random, int slot) {
        SimulatedNode target = world.any();
        ClusterNode owner = target.topology().owner(slot);
        if (owner == null || !target.isUp() || target.isStopped()) {
            return;
        }
        SimulatedNode source = world.nodes.stream()
                .filter(node -> node.id().equals(owner.id()))
                .findFirst()
                .orElseThrow();
        if (!source.isUp() || source.isStopped()) {
            return;
        }
        String from = source.id();
        String to = target.id();
        if (SimulatedWorld.run(target, operator -> operator.importFrom(slot, from)) != null
                || SimulatedWorld.run(source, operator -> operator.migrate(slot, to)) != null) {
            SimulatedWorld.run(target, operator -> operator.stabilize(slot));
            return;
        }
        if (random.nextInt(4) == 0) {
            world.after(20_000, () -> {
                if (target.isUp()) {
                    SimulatedWorld.run(target, operator -> operator.stabilize(slot));
                }
            });
            return;
        }
        source.log().removeIf(write -> write.slot() == slot);
        if (SimulatedWorld.run(target, operator -> operator.assign(slot, to)) == null) {
            target.machine().messenger().whenBound(() -> {
                if (source.isUp()) {
                    SimulatedWorld.run(source, operator -> operator.assign(slot, to)); // its reply comes then
                }
            });
        }
    }

    /** A primary that has not reached the majority for twice the timeout takes no writes. */
    private void watch(SimulatedWorld world) {
        long now = world.nowMillis();
        for (SimulatedNode node : world.nodes) {
            boolean isRunning = node.isUp() && !node.isStopped();
            for (SimulatedNode other : world.nodes) {
                boolean isReached = other.isUp()
                        && !other.isStopped()
                        && (!other.isLoading() || other.stalledMillis() <= SimulatedNode.TIMEOUT_MILLIS)
                        && world.reach(node, other);
                if (!isRunning || isReached) {
                    reachedMillis[node.number][other.number] = now;
                }
            }
            if (isRunning && node.machine().nodes().myself().isVotingPrimary() && !hasReachedMajority(world, node)) {
                assertTrue(
                        node.topology().state() != Topology.State.OK,
                        () -> "node " + node.number + " is apart from the majority and should refuse writes at " + now
                                + "\n" + NodesText.write(node.machine().nodes(), false, node.clock));
            }
        }
    }

    private boolean hasReachedMajority(SimulatedWorld world, SimulatedNode node) {
        long since = world.nowMillis() - 2 * SimulatedNode.TIMEOUT_MILLIS - GRACE_MILLIS;
        List<String> voters = node.machine().nodes().all().stream()
                .filter(KnownNode::isVotingPrimary)
                .map(KnownNode::id)
                .toList();
        return world.nodes.stream()
                        .filter(other -> voters.contains(other.id()))
                        .filter(other -> reachedMillis[node.number][other.number] >= since)
                        .count()
                > voters.size() / 2;
    }
}
