package io.cairn.server.failover;

import static io.cairn.testing.nodes.Program.CAIRN;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.Seeded;
import io.cairn.testing.Variant;
import io.cairn.testing.nodes.Client;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.SlotClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.nodes.Workload;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kills or suspends the primary of a shard under write load, so that its replica is elected. No write that a replica
 * acknowledged is lost, and the old primary rejoins as a replica without a full resync.
 *
 * <p>{@code -Dcairn.rounds=N} runs N rounds.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class ClusterFailoverIT {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterFailoverIT.class);
    private static final int ROUNDS = Integer.getInteger("cairn.rounds", 2);
    private static final int TIMEOUT_MILLIS = 3_000;
    private static final int PRIMARIES = 3;
    private static final int WRITERS = 2;
    private static final int WRITES = 25;
    private static final int PATIENCE_MILLIS = 1_000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final List<TrackingWriter> writers = new ArrayList<>();
    private NodeGroup nodes;

    private interface Round {
        void run(int round) throws Exception;
    }

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        testbed.stop();
        DirectoryHealth.requireAll(testbed.directory());
    }

    @Test
    @Variant
    void withOnlyCairnNodes() throws Exception {
        run(List.of(CAIRN, CAIRN, CAIRN, CAIRN), ROUNDS, this::failOver);
    }

    @Test
    @Variant
    void betweenCairnAndARealRedis() throws Exception {
        Program redis = Program.peer(PeerServer.INSTALLED);
        run(List.of(CAIRN, redis, CAIRN, redis), ROUNDS, this::failOver);
    }

    @Test
    @Variant
    void withVotesOfRealNodes() throws Exception {
        Program redis = Program.peer(PeerServer.INSTALLED);
        run(List.of(CAIRN, redis, redis, CAIRN), ROUNDS, this::failOver);
    }

    /** Either side of a move fails over while a slot with many keys moves. */
    @Seeded(runs = 1, longRuns = 10)
    @Variant
    void whileSlotsMove(long seed) throws Exception {
        Random random = new Random(seed);
        run(List.of(CAIRN, CAIRN, CAIRN, CAIRN, CAIRN), ROUNDS, round -> {
            Node from = ownerOfFirstSlot();
            Node to = primary(nodes.indexOf(from) % PRIMARIES == 0 ? 1 : 0);
            Node killed = round % 2 == 0 ? to : from;
            assertEquals("OK", from.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 9, "NODE", to.id()));
            TimeUnit.MILLISECONDS.sleep(random.nextInt(400));
            killed.kill();
            Await.await("the replica takes over", partner(killed)::isPrimary);
            killed.start();
            awaitInSync();
            LOG.info("slot 0 went from={} to={} killed={} and is at {}", from, to, killed, ownerOfFirstSlot());
        });
    }

    private void run(List<Program> programs, int rounds, Round scenario) throws Exception {
        nodes = testbed.add(programs, Presets.cluster(TIMEOUT_MILLIS)).start();
        Cluster.create(nodes, PRIMARIES);
        for (int i = 0; i < WRITERS; i++) {
            Workload keys = new NumberedKeys("{06S}writer-" + i + ":", 1); // These keys are in slot 0.
            writers.add(
                    testbed.closeLater(new TrackingWriter(new SlotClient(nodes.ports(), PATIENCE_MILLIS), keys, 1)));
        }
        for (int round = 0; round < rounds; round++) {
            TrackingWriter.awaitWrites(writers, WRITES);
            scenario.run(round);
        }
        TrackingWriter.awaitWrites(writers, WRITES + 1);
        for (TrackingWriter writer : writers) {
            writer.close();
        }
        Client reader = testbed.closeLater(new SlotClient(nodes.ports(), PATIENCE_MILLIS));
        for (TrackingWriter writer : writers) {
            writer.assertNoneLost(reader);
        }
    }

    private void failOver(int round) throws Exception {
        boolean kills = round % 2 == 0;
        Node old = primary(0);
        long fullResyncs = nodes.fullResyncs();
        long since = System.nanoTime();
        if (kills) {
            old.kill();
        } else {
            old.suspend();
        }
        Await.await("the replica takes over", partner(old)::isPrimary);
        LOG.info("kills={} failover_millis={}", kills, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since));
        writers.get(0).awaitWritesWithout(old, WRITERS * WRITES);
        old.revive();
        old.awaitInfo("master_link_status:up");
        awaitInSync();
        assertEquals(fullResyncs, nodes.fullResyncs(), "full resyncs");
    }

    private void awaitInSync() throws IOException {
        new Cluster(nodes).awaitOk();
        nodes.awaitInSync(nodes.size() - PRIMARIES);
    }

    /** Returns the other node of the same shard. */
    private Node partner(Node node) {
        return nodes.get((nodes.indexOf(node) + PRIMARIES) % (2 * PRIMARIES));
    }

    private Node primary(int shard) throws IOException {
        return NodeGroup.of(nodes.get(shard), nodes.get(shard + PRIMARIES)).awaitOne("a primary", Node::isPrimary);
    }

    private Node ownerOfFirstSlot() throws IOException {
        return nodes.awaitOne(
                "slot 0 has one owner",
                node -> ownsFirstSlot(node)
                        && nodes.without(node).stream().noneMatch(ClusterFailoverIT::ownsFirstSlot));
    }

    private static boolean ownsFirstSlot(Node node) {
        return node.ask("CLUSTER", "NODES").lines().anyMatch(line -> line.matches(".*myself.* connected 0\\b.*"));
    }
}
