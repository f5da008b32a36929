package io.cairn.server.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cluster.ClusterControl.Failover;
import io.cairn.server.cluster.Topology;
import io.cairn.testing.Seeded;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;

/** The background deletion of a slot's former keys must never reach keys that are written later. */
class SlotDeletionSimulationTest {
    private static final int SLOT = 1; // of the first node
    private static final String REFUSAL = "ERR Slot 1 still holds keys from before, try again";

    /** Creates three primaries, and a replica of the first. */
    private static SimulatedWorld cluster(long seed) {
        SimulatedWorld world = new SimulatedWorld(new Random(seed));
        world.create(3, 4);
        return world;
    }

    private static BitSet slot() {
        BitSet slots = new BitSet();
        slots.set(SLOT);
        return slots;
    }

    /** Writes to the slot in every millisecond of one second, and requires that the acknowledged writes remain. */
    private static void assertWritesAreKept(SimulatedWorld world, SimulatedNode node) {
        List<SimulatedNode.Write> acknowledged = new ArrayList<>();
        for (int i = 0; i < 1_000 || (acknowledged.isEmpty() && i < 60_000); i++) {
            long number = world.writes++;
            if (node.write(SLOT, number)) {
                acknowledged.add(new SimulatedNode.Write(SLOT, number));
            }
            world.run(1, () -> {});
        }
        assertFalse(acknowledged.isEmpty());
        assertTrue(node.log().containsAll(acknowledged));
    }

    /** After a restart or a failover, only the keyspace knows of the import, whose keys are then deleted. */
    @Seeded(runs = 5)
    void aSlotIsNotTakenWhileAnInterruptedImportIsDeleted(long seed) {
        SimulatedWorld world = cluster(seed);
        String source = world.nodes.get(0).id();
        SimulatedNode target = world.nodes.get(1);
        target.recordedImports.set(SLOT);
        assertEquals(REFUSAL, SimulatedWorld.run(target, operator -> operator.importFrom(SLOT, source)));
        assertEquals(REFUSAL, SimulatedWorld.run(target, operator -> operator.assign(SLOT, target.id())));
        target.recordedImports.clear();
        assertNull(SimulatedWorld.run(target, operator -> operator.importFrom(SLOT, source)));
    }

    /** A restored node deletes nothing until it has replicas, which join only once it has its slots. */
    @Seeded(runs = 5)
    void anUnassignedSlotOfAnInterruptedImportCanBeAdded(long seed) {
        SimulatedNode node = cluster(seed).nodes.get(1);
        node.recordedImports.set(SLOT);
        assertNull(SimulatedWorld.run(node, operator -> operator.deleteSlots(slot())));
        assertNull(SimulatedWorld.run(node, operator -> operator.addSlots(slot())));
    }

    /** It cannot write, so the deletion would be started again and again. */
    @Seeded(runs = 5)
    void aNodeThatWasRestoredAsAReplicaStartsNoDeletion(long seed) {
        SimulatedWorld world = cluster(seed);
        SimulatedNode node = world.nodes.get(1);
        node.isStandby = true;
        node.recordedLosses.set(SLOT);
        world.run(1_000, () -> {});
        assertTrue(node.recordedLosses.get(SLOT));
    }

    @Seeded(runs = 5)
    void aDetachedReplicaImportsNothingBeforeItsFlush(long seed) {
        SimulatedWorld world = cluster(seed);
        String source = world.nodes.get(0).id();
        SimulatedNode replica = world.nodes.get(3);
        assertNull(SimulatedWorld.run(replica, Operator::detach));
        assertEquals(REFUSAL, SimulatedWorld.run(replica, operator -> operator.importFrom(SLOT, source)));
        world.run(1_000, () -> {});
        assertNull(SimulatedWorld.run(replica, operator -> operator.importFrom(SLOT, source)));
    }

    /** The replica has learned on the bus that the slot has returned, but its keyspace still records it as lost. */
    @Seeded(runs = 10)
    void aPromotedReplicaKeepsWritesToASlotThatItStillDeletes(long seed) {
        SimulatedWorld world = cluster(seed);
        SimulatedNode replica = world.nodes.get(3);
        replica.recordedLosses.set(SLOT);
        assertNull(SimulatedWorld.run(replica, operator -> operator.failover(Failover.TAKEOVER)));
        assertWritesAreKept(world, replica);
        assertTrue(replica.recordedLosses.isEmpty());
    }

    @Seeded(runs = 10)
    void aSlotThatIsAddedDirectlyAfterAResetIsHeldUntilTheFlush(long seed) {
        SimulatedWorld world = cluster(seed);
        SimulatedNode replica = world.nodes.get(3);
        assertNull(SimulatedWorld.run(replica, operator -> operator.reset(false)));
        BitSet all = new BitSet();
        all.set(0, Topology.SLOTS);
        assertNull(SimulatedWorld.run(replica, operator -> operator.addSlots(all)));
        assertTrue(replica.topology().isHeld(SLOT));
        assertWritesAreKept(world, replica);
    }

    /** Otherwise a restart would repeat the deletion, and remove the keys that had been imported meanwhile. */
    @Seeded(runs = 10)
    void theEndOfADeletionIsSavedBeforeTheSlotIsImportedAgain(long seed) {
        SimulatedWorld world = cluster(seed);
        SimulatedNode former = world.nodes.get(0);
        SimulatedNode next = world.nodes.get(1);
        assertTrue(former.write(SLOT, world.writes++));
        assertNull(SimulatedWorld.run(next, operator -> operator.importFrom(SLOT, former.id())));
        assertNull(SimulatedWorld.run(next, operator -> operator.assign(SLOT, next.id())));
        while (SimulatedWorld.run(former, operator -> operator.importFrom(SLOT, next.id())) != null) {
            world.run(1, () -> {});
        }
        List<Boolean> isSavedAsLost = new ArrayList<>();
        former.machine().messenger().whenBound(() -> isSavedAsLost.add(former.hasOnDisk("lostSlots")));
        world.run(1_000, () -> {});
        assertEquals(List.of(false), isSavedAsLost);
    }
}
