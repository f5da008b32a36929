package io.cairn.server.cluster.moves;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.cluster.Topology;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.BitSet;

/**
 * An in-process cluster of two nodes: {@code source} owns the slots up to 8191, and {@code target} the rest.
 *
 * <p><i>Confined to the test's thread.</i>
 */
public record TwoNodes(RunningServer source, RunningServer target) implements AutoCloseable {
    private static final int HALF = Topology.SLOTS / 2;

    public static TwoNodes start() throws IOException {
        TwoNodes nodes = new TwoNodes(RunningServer.clusterNode(), RunningServer.clusterNode());
        own(nodes.source, 1, 0, HALF);
        own(nodes.target, 2, HALF, Topology.SLOTS);
        nodes.source
                .cluster()
                .meet(
                        "127.0.0.1",
                        nodes.target.port(),
                        nodes.target.cluster().topology().myself().busPort());
        for (RunningServer node : new RunningServer[] {nodes.source, nodes.target}) {
            await("the cluster serves", () -> node.cluster().topology().state() == Topology.State.OK);
        }
        return nodes;
    }

    private static void own(RunningServer node, int epoch, int from, int to) {
        BitSet slots = new BitSet();
        slots.set(from, to);
        node.cluster().setConfigEpoch(epoch);
        node.cluster().addSlots(slots);
    }

    public static String id(RunningServer node) {
        return node.cluster().topology().myself().id();
    }

    /** Has slots of the source move, and waits until both sides say that they have. */
    public void move(int from, int to) throws IOException {
        try (RespClient client = new RespClient(source.port())) {
            assertEquals("OK", client.text("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", from, to, "NODE", id(target)));
        }
        awaitEnd(source, "success");
        awaitEnd(target, "success");
    }

    /** Waits until the last move that a node knows of has ended; fails if that is otherwise than expected. */
    static void awaitEnd(RunningServer node, String state) throws IOException {
        try (RespClient client = new RespClient(node.port())) {
            String[] last = {""};
            await(() -> "the move ends: " + last[0], () -> {
                last[0] = Texts.of(client.list("CLUSTER", "GETSLOTMIGRATIONS").get(0));
                return last[0].matches("(?s).*state, (success|failed|cancelled).*");
            });
            assertEquals(true, last[0].contains("state, " + state), last[0]);
        }
    }

    @Override
    public void close() throws IOException {
        source.close();
        target.close();
    }
}
