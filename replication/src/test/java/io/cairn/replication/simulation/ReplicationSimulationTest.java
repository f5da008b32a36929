package io.cairn.replication.simulation;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.MemoryTempDir;
import io.cairn.testing.Seeded;
import io.cairn.testing.Trace;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates four nodes with writes, disconnections, restarts, crashes, power losses, copied directories that both stay
 * in use, promotions, chained replicas and lagging appliers. After each step, nodes must hold the same bytes for the
 * history that they claim to share, no node may have applied more than it has logged, and a primary must have applied
 * all of it. Once the faults stop, all nodes must hold the same keys.
 */
class ReplicationSimulationTest {
    private static final int NODES = 4;
    private static final int FIRST_PORT = 9000;
    private static final int STEPS = 60;
    private static final int TRACED_STEPS = 20;

    private final List<SimulatedNode> nodes = new ArrayList<>();

    @TempDir(factory = MemoryTempDir.class)
    private Path directory;

    @AfterEach
    void stop() throws IOException {
        for (SimulatedNode node : nodes) {
            if (node.isUp()) {
                node.stop();
            }
        }
        nodes.clear();
    }

    @Seeded(runs = 6, longRuns = 500)
    void nodesOfOneHistoryHoldTheSameBytes(long seed) throws IOException {
        simulate(start(seed, Trace.NONE), STEPS);
    }

    @Seeded(runs = 2, longRuns = 100)
    @Tag("full")
    void aSeedDeterminesTheRun(long seed) throws Exception {
        Trace.requireRepeatable(trace -> {
                    World world = start(seed, trace);
                    injectEachKindOfFault(world);
                    simulate(world, TRACED_STEPS);
                    stop();
                })
                .requireEvents("full resync", "partial resync", "crash", "power loss", "cut");
    }

    /** The random steps of a seed may lack any of these. */
    private void injectEachKindOfFault(World world) throws IOException {
        SimulatedNode primary = nodes.get(0);
        SimulatedNode replica = nodes.get(2);
        write(world.random(), primary);
        world.run(world.random().nextInt(100));
        world.cutAllOf(primary);
        awaitCaughtUp(world, primary);
        write(world.random(), primary);
        world.run(world.random().nextInt(100));
        replica.crash();
        replica.start();
        awaitCaughtUp(world, primary);
        write(world.random(), primary);
        primary.losePower();
        primary.start();
    }

    private World start(long seed, Trace trace) throws IOException {
        World world = new World(new Random(seed), trace);
        Path run = Files.createTempDirectory(directory, "run-");
        for (int i = 0; i < NODES; i++) {
            nodes.add(new SimulatedNode(world, FIRST_PORT + i, run.resolve("node-" + i), i % 2 == 1));
        }
        for (int i = 1; i < NODES; i++) {
            nodes.get(i).follow(FIRST_PORT + world.random().nextInt(i));
        }
        return world;
    }

    private void simulate(World world, int steps) throws IOException {
        Random random = world.random();
        SimulatedNode primary = nodes.get(0);
        for (int step = 0; step < steps; step++) {
            primary = step(world, random, primary);
            world.run(random.nextInt(400));
            requireSameBytes();
            requireOrder();
        }
        heal(world, primary);
        requireSameBytes();
        for (SimulatedNode node : nodes) {
            assertTrue(node.isCaughtUpWith(primary), "node " + node.port() + " follows " + primary.port());
            assertEquals(List.of(), primary.differences(node), "keys of node " + node.port());
        }
    }

    private SimulatedNode step(World world, Random random, SimulatedNode primary) throws IOException {
        switch (random.nextInt(14)) {
            case 0, 1 -> world.cutOne();
            case 2 -> restart(world, random.nextInt(NODES), random);
            case 10, 11 -> {
                return withLag(world, random, primary);
            }
            case 12 -> losePower(world, random);
            case 13 -> copy(world, random, primary);
            case 3 -> {
                SimulatedNode next = nodes.get(random.nextInt(NODES));
                if (next.isUp() && random.nextBoolean()) {
                    return handOver(primary, next);
                }
            }
            case 4 -> {
                SimulatedNode node = nodes.get(random.nextInt(NODES));
                SimulatedNode other = nodes.get(random.nextInt(NODES));
                if (node != primary && node != other && node.isUp()) {
                    node.follow(other.port());
                }
            }
            default -> write(random, primary);
        }
        return primary;
    }

    /** A replica has logged what it has not applied when its link is cut, it dies, is promoted or gets another primary. */
    private SimulatedNode withLag(World world, Random random, SimulatedNode primary) throws IOException {
        SimulatedNode node = nodes.get(random.nextInt(NODES));
        if (node == primary || !node.isUp() || !primary.isUp()) {
            return primary;
        }
        node.stall(true);
        write(random, primary);
        world.run(random.nextInt(600));
        SimulatedNode next = primary;
        switch (random.nextInt(4)) {
            case 0 -> world.cutAllOf(node);
            case 1 -> {
                if (!node.isInMemory()) {
                    node.crash();
                    world.run(random.nextInt(300));
                    node.start();
                }
            }
            case 2 -> next = handOver(primary, node);
            default -> {
                SimulatedNode other = nodes.get(random.nextInt(NODES));
                if (other != node) {
                    node.follow(other.port());
                }
            }
        }
        requireOrder();
        world.run(random.nextInt(300));
        node.stall(false);
        return next;
    }

    private void requireOrder() {
        for (SimulatedNode node : nodes) {
            if (node.isUp()) {
                long applied = node.engine().applied();
                long logged = node.engine().offset();
                assertTrue(applied <= logged, "node " + node.port() + " has applied " + applied + " of " + logged);
                assertTrue(
                        !node.isPrimary() || applied == logged,
                        "primary " + node.port() + " has applied " + applied + " of " + logged);
                assertNull(node.engine().applier().stopped(), "node " + node.port());
            }
        }
    }

    private static void write(Random random, SimulatedNode primary) {
        for (int i = random.nextInt(50); i >= 0 && primary.isUp(); i--) {
            String key = "key" + random.nextInt(100);
            if (random.nextInt(5) == 0) {
                primary.write("DEL", key);
            } else {
                primary.write("SET", key, "v".repeat(random.nextInt(200)) + random.nextInt());
            }
        }
        if (random.nextInt(30) == 0 && primary.isUp()) {
            primary.write("FLUSHALL");
        }
    }

    private void restart(World world, int index, Random random) throws IOException {
        SimulatedNode node = nodes.get(index);
        if (node.isInMemory()) {
            return; // what it holds would be gone: a server saves a dump file for that
        }
        if (node.isUp()) {
            if (random.nextBoolean()) {
                node.crash();
            } else {
                node.stop();
            }
            world.run(random.nextInt(1000));
        }
        if (!node.isUp()) {
            node.start();
        }
    }

    /** Any of those that are kept on disk, the primary too. */
    private void losePower(World world, Random random) throws IOException {
        SimulatedNode node = nodes.get(random.nextInt(NODES));
        if (!node.isInMemory() && node.isUp()) {
            node.losePower();
            world.run(random.nextInt(300));
            node.start();
        }
    }

    /** A node goes on with the data of another, which goes on too: as a primary for a while, or as a replica at once. */
    private void copy(World world, Random random, SimulatedNode primary) throws IOException {
        SimulatedNode node = nodes.get(random.nextInt(NODES));
        SimulatedNode other = nodes.get(random.nextInt(NODES));
        if (node == primary || node == other || node.isInMemory() || other.isInMemory()) {
            return;
        }
        if (node.isUp()) {
            node.stop();
        }
        node.becomeCopyOf(other);
        if (random.nextBoolean()) {
            node.forgetPrimary();
        }
        world.run(random.nextInt(300));
        node.start();
        if (node.isPrimary()) {
            write(random, node);
            world.run(random.nextInt(300));
        }
        if (primary.isUp()) {
            node.follow(primary.port());
        }
    }

    /** The old primary follows the new one, with what it has: it may be ahead of it. */
    private SimulatedNode handOver(SimulatedNode primary, SimulatedNode next) {
        if (next == primary) {
            return primary;
        }
        next.promote();
        primary.follow(next.port());
        return next;
    }

    private void heal(World world, SimulatedNode primary) throws IOException {
        for (SimulatedNode node : nodes) {
            node.stall(false);
            if (!node.isUp()) {
                node.start();
            }
        }
        if (!primary.isPrimary()) {
            primary.promote();
        }
        for (SimulatedNode node : nodes) {
            if (node != primary) {
                node.follow(primary.port());
            }
        }
        world.run(60_000);
        awaitCaughtUp(world, primary);
    }

    /** A primary sends PING periodically, so there are moments at which a replica is one command behind. */
    private void awaitCaughtUp(World world, SimulatedNode primary) {
        for (int i = 0; i < 1_000 && !nodes.stream().allMatch(node -> node.isCaughtUpWith(primary)); i++) {
            world.run(10);
        }
    }

    private void requireSameBytes() throws IOException {
        for (SimulatedNode one : nodes) {
            for (SimulatedNode other : nodes) {
                if (one.port() < other.port() && one.isUp() && other.isUp()) {
                    long from = Math.max(one.wal().start(), other.wal().start());
                    long to = Math.min(
                            commonEnd(one, other),
                            Math.min(one.wal().end(), other.wal().end()));
                    if (from < to) {
                        assertArrayEquals(
                                one.logBytes(from, to),
                                other.logBytes(from, to),
                                "bytes " + from + " to " + to + " of " + one.port() + " and " + other.port());
                    }
                }
            }
        }
    }

    /** Up to where both say that they have the same history; -1 if they know of none. */
    private static long commonEnd(SimulatedNode one, SimulatedNode other) {
        WalIdentity ofOne = one.engine().identity();
        WalIdentity ofOther = other.engine().identity();
        return ofOne.idsAt(0).stream()
                .mapToLong(id -> Math.min(ofOne.endOf(id), ofOther.endOf(id)))
                .max()
                .orElse(-1);
    }
}
