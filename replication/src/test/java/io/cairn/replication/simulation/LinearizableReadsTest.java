package io.cairn.replication.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.Report;
import io.cairn.testing.MemoryTempDir;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.Trace;
import io.cairn.testing.history.RegisterHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fails a group of three to five nodes with real engines, links and feeds over again and again, and checks the history
 * of its clients for linearizability. The old primary is partitioned, paused or crashed, or is not faulty at all. The
 * wall clocks of all nodes step every two seconds on average. A full run makes {@value #FAILOVERS} failovers
 * per seed.
 */
class LinearizableReadsTest {
    private static final Logger LOG = LoggerFactory.getLogger(LinearizableReadsTest.class);
    private static final int FAILOVERS = 20;
    private static final int TRACED_FAILOVERS = 4;
    private static final int CLIENTS = 6;

    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final Set<SimulatedNode> acknowledging = new HashSet<>();
    private RegisterHistory history;
    private World world;
    private Random random;
    private boolean isLinearizable;
    private int acks;
    private int round;
    private SimulatedNode primary;

    @TempDir(factory = MemoryTempDir.class)
    private Path directory;

    @AfterEach
    void stop() throws IOException {
        world.heal();
        for (SimulatedNode node : nodes) {
            if (node.isUp()) {
                node.stop();
            }
        }
        nodes.clear();
    }

    @Seeded(runs = 1, longRuns = 50)
    void historiesAreLinearizable(long seed) throws IOException {
        start(seed, true, Trace.NONE);
        int wanted = Tier.choose(FAILOVERS / 2, FAILOVERS);
        for (int failovers = 0; failovers < wanted; ) {
            SimulatedNode before = primary;
            failOver();
            failovers += primary == before ? 0 : 1;
        }
        LOG.warn("nodes={} acks={} failovers={} {}", nodes.size(), acks, wanted, history);
        assertEquals(List.of(), history.violations());
        assertTrue(history.reads() > FAILOVERS, "reads were answered");
    }

    @Seeded(runs = 1, longRuns = 50)
    void findsStaleReadsWithTheDirectiveOff(long seed) throws IOException {
        start(seed, false, Trace.NONE);
        while (round < FAILOVERS && history.violations().isEmpty()) {
            failOver();
        }
        LOG.warn("rounds={} {} violations={}", round, history, history.violations());
        assertFalse(history.violations().isEmpty());
    }

    @Seeded(runs = 1, longRuns = 50)
    @Tag("full")
    void aSeedDeterminesTheRun(long seed) throws Exception {
        Trace.requireRepeatable(trace -> {
                    start(seed, true, trace);
                    while (round < TRACED_FAILOVERS) {
                        failOver();
                    }
                    world.trace(history::toString);
                    stop();
                })
                .requireEvents("full resync", "partial resync", "cut");
    }

    private void start(long seed, boolean withDirective, Trace trace) throws IOException {
        random = new Random(seed);
        world = new World(random, trace);
        history = new RegisterHistory();
        round = 0;
        Path run = Files.createTempDirectory(directory, "run-");
        isLinearizable = withDirective;
        int size = 3 + random.nextInt(3);
        acks = size > 3 && random.nextInt(3) == 0 ? 2 : 1;
        for (int i = 0; i < size; i++) {
            nodes.add(new SimulatedNode(world, 9000 + i, run.resolve("node-" + i), false, acks));
            configure(nodes.get(i));
        }
        for (int i = 0; i < CLIENTS; i++) {
            // A key lives for two rounds, which bounds the number of its writes with an unknown outcome.
            new SimulatedClient(world, nodes, history, () -> "k" + (round + random.nextInt(2)), acknowledging::add)
                    .start();
        }
        settleUnder(nodes.get(0));
    }

    private void configure(SimulatedNode node) {
        node.engine().context().committed().probes().enable(isLinearizable);
    }

    private void failOver() throws IOException {
        round++;
        List<SimulatedNode> replicas = new ArrayList<>(nodes);
        replicas.remove(primary);
        Collections.shuffle(replicas, random);
        world.run(random.nextInt(200));
        if (acks == 1 && nodes.size() > 3 && random.nextInt(3) == 0) {
            // The fault interrupts this change of the membership, or follows it closely.
            replicas.get(replicas.size() - 1).replication().voter().leaving(true);
        }
        if (random.nextBoolean()) {
            world.block(primary, replicas.get(random.nextInt(replicas.size())));
        }
        world.run(random.nextInt(120));
        fail(replicas);
        world.run(random.nextInt(200));

        SimulatedNode successor = replicas.remove(0);
        acknowledging.clear();
        promote(successor, replicas);
        for (int i = 0; i < 60 && !acknowledging.contains(successor); i++) {
            world.run(50); // it may rightly wait for the old primary
        }
        world.run(random.nextInt(400));

        world.heal();
        if (!primary.isUp()) {
            primary.start();
            configure(primary);
        }
        world.run(random.nextInt(150));
        // A primary that takes its role back must not release the reads that it answered while it was replaced.
        settleUnder(random.nextInt(6) == 0 ? primary : successor);
    }

    private void fail(List<SimulatedNode> replicas) throws IOException {
        int fault = random.nextInt(10);
        switch (fault) {
            case 0 -> primary.crash();
            case 1, 2, 3 -> world.pause(primary);
            case 4, 5 -> {} // the failure detector is wrong
            default -> {
                for (SimulatedNode replica : replicas) {
                    if (fault != 6) {
                        world.block(primary, replica);
                    }
                    if (fault != 7) {
                        world.block(replica, primary);
                    }
                }
            }
        }
    }

    /**
     * Promotes as Sentinel does, or as a cluster does. A cluster fences the other replicas first, so the successor
     * commits while some of them are still connected to the old primary.
     */
    private void promote(SimulatedNode successor, List<SimulatedNode> others) {
        boolean isCluster = random.nextBoolean();
        if (isCluster) {
            Epoch epoch = nodes.stream()
                    .map(node -> node.replication().voter().state().fence())
                    .max(Comparator.naturalOrder())
                    .orElseThrow()
                    .next(successor.replication().voter().report().node());
            List<Report> reports = others.stream()
                    .map(node -> node.replication().voter().fence(epoch))
                    .toList();
            successor.forgetPrimary();
            successor.replication().promote(epoch, reports);
        } else {
            successor.promote();
        }
        for (SimulatedNode other : isCluster ? others.subList(0, acks) : others) {
            world.run(random.nextInt(50));
            other.follow(successor.port());
        }
    }

    /** Points all nodes at one, and waits until they are its members and it acknowledges a client's write. */
    private void settleUnder(SimulatedNode next) {
        primary = next;
        for (SimulatedNode node : nodes) {
            node.replication().voter().leaving(false);
            if (node != next) {
                node.follow(next.port());
            }
        }
        await("all nodes are members", () -> {
            Membership membership = next.replication().voter().state().membership();
            return next.countingReplicas() == nodes.size() - 1 && membership != null && membership.previous() == null;
        });
        acknowledging.clear();
        await("a write is acknowledged", () -> acknowledging.contains(next));
    }

    private void await(String what, BooleanSupplier condition) {
        for (int i = 0; !condition.getAsBoolean(); i++) {
            assertTrue(i < 5_000, what);
            world.run(50);
        }
    }
}
