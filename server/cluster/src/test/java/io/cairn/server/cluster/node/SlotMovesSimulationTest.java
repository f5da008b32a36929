package io.cairn.server.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.cluster.Topology;
import io.cairn.testing.Seeded;
import io.cairn.testing.Trace;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Tag;

/**
 * Migrates slot ranges between primaries that are killed or stalled at arbitrary times, at most two at once. At the
 * end, each slot must have one owner, which has every write that any node acknowledged. {@link ClusterSimulationTest}
 * combines migrations with partitions and failovers, in which writes may be lost.
 */
class SlotMovesSimulationTest {
    private static final int STEPS = 40;

    @Seeded(runs = 30, longRuns = 5_000)
    void nothingAcknowledgedIsLost(long seed) {
        simulate(seed, Trace.NONE);
    }

    @Seeded(runs = 1, longRuns = 200)
    @Tag("full")
    void aSeedDeterminesTheRun(long seed) throws Exception {
        Trace.requireRepeatable(trace -> simulate(seed, trace)).requireEvents("send");
    }

    private static void simulate(long seed, Trace trace) {
        Random random = new Random(seed);
        SimulatedWorld world = new SimulatedWorld(random);
        world.trace = trace;
        int primaries = 4 + random.nextInt(2);
        world.create(primaries, primaries);
        world.nodes.forEach(node -> node.forgetsMost = 0);
        List<SimulatedNode.Write> acknowledged = new ArrayList<>();
        for (int step = 0; step < STEPS; step++) {
            SimulatedMove.begin(world, 1 + random.nextInt(4_000), false);
            if (random.nextInt(3) == 0) {
                world.after(random.nextInt(40), () -> disturb(world));
            }
            for (int i = random.nextInt(60); i >= 0; i--) {
                world.run(random.nextInt(random.nextInt(10) == 0 ? 500 : 5), () -> {});
                int slot = random.nextInt(Topology.SLOTS);
                for (SimulatedNode node : world.nodes) {
                    long number = world.writes++;
                    if (node.write(slot, number)) {
                        acknowledged.add(new SimulatedNode.Write(slot, number));
                    }
                }
            }
        }
        world.restore();
        world.run(60_000, () -> {});
        world.requireWell();
        for (SimulatedNode.Write write : acknowledged) {
            String owner = Objects.requireNonNull(world.nodes.get(0).topology().owner(write.slot()))
                    .id();
            for (SimulatedNode node : world.nodes) {
                long copies = node.log().stream().filter(write::equals).count();
                assertEquals(node.id().equals(owner) ? 1 : 0, copies, () -> write + " on node " + node.number);
            }
        }
    }

    private static void disturb(SimulatedWorld world) {
        SimulatedNode node = world.any();
        long away = world.nodes.stream()
                .filter(other -> other != node && (!other.isUp() || other.isStopped()))
                .count();
        if (away > 1) {
            return; // what nobody is left to know may be lost
        }
        if (world.random.nextInt(3) == 0) {
            node.stop(world.random.nextInt(6_000));
        } else if (node.isUp()) {
            node.crash();
            world.after(world.random.nextInt(world.random.nextBoolean() ? 100 : 8_000), () -> {
                if (!node.isUp()) {
                    node.start();
                }
            });
        }
    }
}
