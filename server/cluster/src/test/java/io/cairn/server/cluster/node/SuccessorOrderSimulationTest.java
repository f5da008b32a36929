package io.cairn.server.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.bus.PromotionReason;
import io.cairn.server.cluster.bus.Standing;
import io.cairn.testing.Seeded;
import java.util.List;
import java.util.Random;

/** Checks who succeeds the primary of a group of three, and the reason that it reports. Times are simulated. */
class SuccessorOrderSimulationTest {
    private SimulatedCluster cluster;
    private SimulatedNode primary;

    /** The replica with the better priority. It has the greater ID, which would otherwise put it last. */
    private SimulatedNode preferred;

    private SimulatedNode other;

    private void create(long seed) {
        cluster = new SimulatedCluster(new Random(seed), 1, 2, 1);
        List<SimulatedNode> nodes = cluster.world.nodes;
        primary = nodes.get(0);
        preferred = nodes.get(nodes.get(1).id().compareTo(nodes.get(2).id()) > 0 ? 1 : 2);
        other = nodes.get(3 - preferred.number);
        nodes.forEach(node -> node.standing = new Standing(100, false));
        preferred.standing = new Standing(1, false);
        cluster.run(3_000);
    }

    private void crashWithEqualLogs() {
        cluster.world.run(2_000, () -> {});
        primary.crash();
    }

    private void crashWhileBehind(SimulatedNode replica) {
        cluster.world.sides[replica.number] = 1;
        cluster.run(500);
        primary.crash();
        cluster.world.heal();
    }

    /** The recovery verifies that no committed write is lost. */
    private void requireSuccessor(SimulatedNode expected, PromotionReason reason) {
        cluster.await(
                "a replica takes over",
                () -> preferred.topology().votes() || other.topology().votes());
        assertTrue(expected.topology().votes());
        assertEquals(reason, expected.machine().promotionReason());
        cluster.recover();
    }

    @Seeded(runs = 1, longRuns = 30)
    void aShutdownUnderWritesFollowsThePriority(long seed) {
        create(seed);
        assertEquals(List.of(preferred.id(), other.id()), primary.machine().successors());
        assertFalse(primary.machine().resign().isDone());
        requireSuccessor(preferred, PromotionReason.PRIMARY_SHUTDOWN);
    }

    @Seeded(runs = 1, longRuns = 30)
    void aStepDownFollowsThePriority(long seed) {
        create(seed);
        primary.disk(SimulatedNode.Disk.FULL);
        requireSuccessor(preferred, PromotionReason.PRIMARY_FAULT);
    }

    @Seeded(runs = 1, longRuns = 30)
    void aHandoverSkipsAReplicaThatLags(long seed) {
        create(seed);
        KnownNode first = primary.machine().nodes().find(preferred.id());
        KnownNode second = primary.machine().nodes().find(other.id());
        SuccessorOrder order = new SuccessorOrder(primary);
        for (int i = 0; i < 30; i++) {
            order.tick();
            cluster.run(100);
        }
        second.offset = primary.offset();
        first.offset = primary.offset() - 1;
        assertTrue(order.forHandover().compare(first, second) < 0);
        first.offset = 1;
        assertTrue(order.forHandover().compare(first, second) > 0);
    }

    @Seeded(runs = 1, longRuns = 30)
    void thePriorityBreaksATieAfterACrash(long seed) {
        create(seed);
        crashWithEqualLogs();
        requireSuccessor(preferred, PromotionReason.PRIMARY_UNREACHABLE);
    }

    @Seeded(runs = 1, longRuns = 30)
    void aLongerLogBeatsThePriority(long seed) {
        create(seed);
        crashWhileBehind(preferred);
        requireSuccessor(other, PromotionReason.PRIMARY_UNREACHABLE);
    }

    @Seeded(runs = 1, longRuns = 30)
    void aReplicaWithReadyIndexesTakesOverAndFetchesWhatItLacks(long seed) {
        create(seed);
        preferred.standing = new Standing(1, true);
        cluster.run(2_000);
        assertEquals(List.of(other.id(), preferred.id()), primary.machine().successors());
        crashWhileBehind(other);
        requireSuccessor(other, PromotionReason.PRIMARY_UNREACHABLE);
    }

    @Seeded(runs = 1, longRuns = 30)
    void anIndexThatAllReplicasBuildDelaysNoElection(long seed) {
        create(seed);
        preferred.standing = new Standing(1, true);
        other.standing = new Standing(100, true);
        crashWithEqualLogs();
        cluster.await(
                "the election",
                SimulatedNode.TIMEOUT_MILLIS + 2_500,
                () -> preferred.topology().votes());
    }

    @Seeded(runs = 1, longRuns = 30)
    void anUnreadyIndexIsBetterThanCorruptData(long seed) {
        create(seed);
        other.standing = new Standing(100, true);
        preferred.isCorrupt = true;
        crashWithEqualLogs();
        requireSuccessor(other, PromotionReason.PRIMARY_UNREACHABLE);
    }

    @Seeded(runs = 1, longRuns = 30)
    void theIdsDecideBesideAMemberThatReportsNoStanding(long seed) {
        create(seed);
        other.standing = Standing.UNKNOWN;
        crashWithEqualLogs();
        requireSuccessor(other, PromotionReason.PRIMARY_UNREACHABLE);
    }

    @Seeded(runs = 1, longRuns = 30)
    void anOperatorMayChooseTheWorstSuccessor(long seed) {
        for (Failover way : Failover.values()) {
            create(seed);
            other.standing = new Standing(Integer.MAX_VALUE, true);
            cluster.world.run(2_000, () -> {});
            SimulatedCluster.operate(other, operator -> operator.failover(way));
            cluster.world.run(4_000, () -> {});
            requireSuccessor(other, way == Failover.COORDINATED ? PromotionReason.HANDOVER : PromotionReason.FORCED);
        }
    }

    @Seeded(runs = 1, longRuns = 30)
    void reportsAPrimaryThatCouldNotBeFollowed(long seed) {
        create(seed);
        cluster.world.run(2_000, () -> {});
        primary.refusesReplicas = true;
        cluster.await("it is replaced", () -> !primary.topology().votes());
        assertEquals(
                PromotionReason.PRIMARY_UNFOLLOWABLE,
                cluster.owners().get(0).machine().promotionReason());
    }

    @Seeded(runs = 1, longRuns = 30)
    void changingStandingsLoseNoWriteUnderRandomFaults(long seed) {
        create(seed);
        Random random = new Random(seed);
        for (int i = 0; i < 20; i++) {
            cluster.world.nodes.forEach(node -> node.standing = new Standing(random.nextInt(4), random.nextBoolean()));
            cluster.step(random);
            cluster.run(random.nextInt(3_000));
        }
        cluster.recover();
    }
}
