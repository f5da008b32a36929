package io.cairn.replication.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.ack.CommittedOffset;
import io.cairn.replication.quorum.Leader;
import io.cairn.testing.MemoryTempDir;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates three nodes with real engines, links and feeds under {@code min-replicas-to-ack 1}, with crashes, power
 * losses, lagging appliers and arbitrary promotions. A node that acknowledges a write must have all earlier
 * acknowledged writes, and all acknowledged changes of the shared document. {@link QuorumSimulationTest} covers far more schedules of the rules alone.
 */
class AcknowledgedWritesTest {
    private static final int NODES = 3;
    private static final int STEPS = 30;

    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final List<String> acknowledged = new ArrayList<>();
    private final List<String> acknowledgedChanges = new ArrayList<>();
    private World world;
    private Random random;
    private int nextKey;

    @TempDir(factory = MemoryTempDir.class)
    private Path directory;

    @AfterEach
    void stop() throws IOException {
        for (SimulatedNode node : nodes) {
            if (node.isUp()) {
                node.stop();
            }
        }
    }

    private void start(long seed) throws IOException {
        random = new Random(seed);
        world = new World(random);
        for (int i = 0; i < NODES; i++) {
            nodes.add(new SimulatedNode(world, 9000 + i, directory.resolve("node-" + i), false, 1));
        }
        heal(nodes.get(0));
    }

    @Seeded(runs = 1, longRuns = 20)
    void aCandidateFetchesTheDocumentWithTheWal(long seed) throws IOException {
        start(seed);
        SimulatedNode primary = nodes.get(0);
        SimulatedNode donor = nodes.get(1);
        SimulatedNode candidate = nodes.get(2);
        world.run(2_000);
        candidate.crash();
        donor.document.isDiskFull = true;
        String change = "x".repeat(30_000);
        primary.document.add(change);
        long offset = primary.replication().replicateDocument();
        CommittedOffset committed = primary.engine().context().committed();
        assertTrue(committed.isPending(committed.ticketAt(offset)));
        assertFalse(committed.hasPending(), "a handover does not wait for a byte that it keeps out of the WAL");
        world.run(2_000);
        assertTrue(donor.engine().offset() < offset, "a replica logs nothing after a change that it cannot store");
        donor.document.isDiskFull = false;
        await("the change is committed", () -> committed.offset() >= offset);

        primary.crash();
        candidate.start();
        promote(candidate);
        donor.follow(candidate.port());
        await("the candidate leads", () -> candidate.countingReplicas() == 1);
        assertTrue(candidate.document.has(change));
    }

    @Seeded(runs = 1, longRuns = 20)
    void aSnapshotNeverOvertakesTheDocument(long seed) throws IOException {
        start(seed);
        SimulatedNode primary = nodes.get(0);
        SimulatedNode added = new SimulatedNode(world, 9000 + NODES, directory.resolve("added"), false, 1);
        nodes.add(added);
        added.follow(primary.port());
        List<Long> offsets = new ArrayList<>();
        while (added.engine().offset() == 0) {
            assertTrue(offsets.size() < 50_000, "the snapshot is installed");
            primary.document.add("c" + offsets.size());
            offsets.add(primary.replication().replicateDocument());
            world.run(1);
        }
        for (int i = 0; i < offsets.size() && offsets.get(i) <= added.engine().offset(); i++) {
            assertTrue(added.document.has("c" + i), "change " + i);
        }
    }

    @Seeded(runs = 2, longRuns = 200)
    void noAcknowledgedWriteIsLost(long seed) throws IOException {
        start(seed);
        for (int step = 0; step < STEPS; step++) {
            fault(any());
            for (SimulatedNode node : nodes) {
                write(node);
                changeDocument(node);
            }
        }
        SimulatedNode primary = any();
        heal(primary);
        int before = acknowledged.size();
        await("a write is acknowledged", () -> {
            write(primary);
            return acknowledged.size() > before;
        });
        changeDocument(primary);
        await("the replicas catch up", () -> nodes.stream().allMatch(node -> node.isCaughtUpWith(primary)));
        for (SimulatedNode node : nodes) {
            assertEquals(List.of(), primary.differences(node), "keys of node " + node.port());
            assertEquals(primary.document.text(), node.document.text());
        }
    }

    private SimulatedNode any() {
        return nodes.get(random.nextInt(NODES));
    }

    private void fault(SimulatedNode node) throws IOException {
        if (!node.isUp()) {
            node.start();
            return;
        }
        switch (random.nextInt(8)) {
            case 0 -> node.crash();
            case 1 -> {
                if (nodes.stream().allMatch(other -> other.isUp() && other.hasItsTail())) {
                    node.losePower();
                    node.start();
                }
            }
            case 2 -> world.cutAllOf(node);
            case 3 -> node.stall(random.nextBoolean());
            case 4 -> promote(node);
            case 5 -> {
                SimulatedNode other = any();
                if (other != node && other.isConfiguredAsPrimary()) {
                    node.follow(other.port());
                }
            }
            default -> heal(node);
        }
    }

    private void promote(SimulatedNode node) {
        node.stall(false);
        node.promote();
    }

    /** Writes some keys, and on a candidate the PUBLISH that Sentinel sends. */
    private void write(SimulatedNode node) {
        world.run(random.nextInt(100));
        if (!node.isUp() || !node.isConfiguredAsPrimary()) {
            return;
        }
        CommittedOffset committed = node.engine().context().committed();
        List<String> keys = new ArrayList<>();
        if (node.isPrimary()) { // it is not while it fetches the end of the WAL
            for (int i = random.nextInt(20); i >= 0 && !committed.lacksReplicas(); i--) {
                keys.add("key" + nextKey++);
                node.write("SET", keys.get(keys.size() - 1), "v".repeat(random.nextInt(200)));
            }
            node.write("PUBLISH", "channel", "m".repeat(random.nextInt(2000)));
        }
        long end = node.engine().offset();
        String id = node.engine().identity().id();
        world.run(random.nextInt(30));
        if (!keys.isEmpty()
                && committed.offset() >= end
                && node.engine().identity().id().equals(id)) {
            acknowledged.addAll(keys);
            acknowledged.forEach(key -> assertTrue(node.has(key), key + " on node " + node.port()));
            requireChanges(node);
        }
    }

    /** A primary changes its document even without a quorum, and also when it has been replaced without knowing it. */
    private void changeDocument(SimulatedNode node) {
        if (!node.isUp() || node.replication().leader().phase() != Leader.Phase.LEADING) {
            return;
        }
        String change = "change" + nextKey++;
        node.document.add(change);
        CommittedOffset committed = node.engine().context().committed();
        long ticket = committed.ticketAt(node.replication().replicateDocument());
        world.run(random.nextInt(30));
        if (!committed.isPending(ticket) && !committed.isAbandoned(ticket)) {
            acknowledgedChanges.add(change);
            requireChanges(node);
        }
    }

    private void requireChanges(SimulatedNode node) {
        acknowledgedChanges.forEach(
                change -> assertTrue(node.document.has(change), change + " on node " + node.port()));
    }

    private void heal(SimulatedNode primary) throws IOException {
        for (SimulatedNode node : nodes) {
            node.stall(false);
            if (!node.isUp()) {
                node.start();
            }
        }
        promote(primary);
        nodes.stream().filter(node -> node != primary).forEach(node -> node.follow(primary.port()));
        await("all nodes count", () -> primary.countingReplicas() == NODES - 1);
    }

    private void await(String what, BooleanSupplier condition) {
        for (int i = 0; !condition.getAsBoolean(); i++) {
            assertTrue(i < 5_000, what);
            world.run(50);
        }
    }
}
