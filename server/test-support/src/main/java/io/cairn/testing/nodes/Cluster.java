package io.cairn.testing.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Joins running cluster nodes, and changes and observes their topology.
 *
 * <p><i>Immutable.</i>
 */
public record Cluster(NodeGroup nodes) {
    private static final int SLOTS = 16_384;
    private static final int HANDOVER_SLOWDOWN = 10;

    /** Makes the first nodes primaries and the others their replicas, in turn, and waits until those are in sync. */
    public static Cluster create(NodeGroup nodes, int primaries) throws IOException {
        Cluster cluster = join(nodes, nodes.subList(0, primaries).toArray(Node[]::new));
        for (int i = primaries; i < nodes.size(); i++) {
            nodes.get(i).awaitReply("OK", "CLUSTER", "REPLICATE", cluster.id(i % primaries));
        }
        nodes.awaitInSync(nodes.size() - primaries);
        cluster.awaitOk();
        return cluster;
    }

    /** Divides the slots evenly among the primaries, in order, and waits until all nodes know each other. */
    public static Cluster join(NodeGroup nodes, Node... primaries) throws IOException {
        for (int i = 0; i < primaries.length; i++) {
            int end = (i + 1) * SLOTS / primaries.length;
            primaries[i].awaitReply("OK", "CLUSTER", "ADDSLOTSRANGE", i * SLOTS / primaries.length, end - 1);
        }
        List<String> ids = new ArrayList<>();
        for (Node node : nodes) {
            ids.add(node.id());
            node.text("CLUSTER", "SET-CONFIG-EPOCH", ids.size());
        }
        // Each pair meets directly, because gossip takes seconds. A handshake expires if the machine stalls.
        Await.await("all nodes know each other", () -> {
            boolean isComplete = true;
            for (Node node : nodes) {
                String view = node.ask("CLUSTER", "NODES");
                for (int i = 0; i < nodes.size(); i++) {
                    if (!view.contains(ids.get(i))) {
                        isComplete = false;
                        Node.Route other = nodes.get(i).route();
                        node.ask("CLUSTER", "MEET", other.host(), other.port(), other.busPort());
                    }
                }
            }
            Thread.sleep(isComplete ? 0 : 30);
            return isComplete;
        });
        return new Cluster(nodes);
    }

    public Node node(int index) {
        return nodes.get(index);
    }

    public String id(int index) throws IOException {
        return node(index).id();
    }

    /** Adds replicas to a synchronous primary, and waits until they are members and every node knows them. */
    public void addMembers(Node primary, Node... replicas) throws IOException {
        for (Node replica : replicas) {
            replica.awaitReply("OK", "CLUSTER", "REPLICATE", primary.id());
        }
        for (Node replica : replicas) {
            replica.awaitInfo("quorum_members:" + (replicas.length + 1));
            for (Node node : nodes) {
                node.awaitReply(replica.id(), "CLUSTER", "REPLICAS", primary.id());
            }
        }
        primary.awaitInfo("quorum_changing:0");
        awaitOk();
    }

    /** Waits until every node knows all others, and reports that the cluster is up. */
    public void awaitOk() throws IOException {
        for (Node node : nodes) {
            node.awaitAll(List.of("cluster_state:ok", "cluster_known_nodes:" + nodes.size()), "CLUSTER", "INFO");
        }
    }

    /**
     * Sends CLUSTER FAILOVER once, and waits for the promotion. It first waits until the replica is connected to all
     * running nodes and they know its role, and gives the failover more time than a stalled machine needs.
     */
    public void failOver(Node replica, String... options) throws IOException {
        extendHandoverTimeout();
        for (Node other : nodes.without(replica)) {
            if (other.isRunning()) {
                awaitView(replica, other, line -> line.contains(" connected") && !line.contains("fail"));
                awaitView(other, replica, line -> line.contains(" connected") && line.contains(" slave "));
            }
        }
        Object[] command = Stream.concat(Stream.of("CLUSTER", "FAILOVER"), Stream.of(options))
                .toArray();
        assertEquals("OK", replica.call(command));
        replica.awaitReply("myself,master", "CLUSTER", "NODES");
    }

    private void extendHandoverTimeout() throws IOException {
        new NodeGroup(nodes.stream().filter(Node::isCairn).toList())
                .configure("cluster-manual-failover-timeout", Await.PATIENCE_MILLIS);
    }

    /** Waits until the line about one node in CLUSTER NODES of another passes a test. */
    public static void awaitView(Node viewer, Node subject, Predicate<String> test) throws IOException {
        String id = subject.id();
        String[] view = {""};
        Await.await(() -> "another state of " + subject + " in the view of " + viewer + ":\n" + view[0], () -> {
            view[0] = viewer.ask("CLUSTER", "NODES");
            return view[0].lines().anyMatch(line -> line.startsWith(id) && test.test(line));
        });
    }

    /**
     * Migrates slots atomically, and requires that both nodes report success. A target refuses a handover that takes 1.5
     * seconds, so the clock of a target in this process is slowed down meanwhile.
     */
    public void migrate(Node source, Node target, int firstSlot, int lastSlot) throws IOException {
        extendHandoverTimeout();
        target.clock().slowDown(HANDOVER_SLOWDOWN);
        try {
            source.text("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", firstSlot, lastSlot, "NODE", target.id());
            for (Node node : List.of(source, target)) {
                String outcome = awaitEndOfMigration(node);
                assertTrue(outcome.contains("state, success"), outcome);
            }
        } finally {
            target.clock().slowDown(1);
        }
    }

    /** Waits until the latest migration of a node has ended, and returns its description. */
    public static String awaitEndOfMigration(Node node) throws IOException {
        String[] last = {""};
        Await.await(() -> "the migration ends: " + last[0], () -> {
            last[0] = node.reply("CLUSTER", "GETSLOTMIGRATIONS").split("]", -1)[0];
            return last[0].matches("(?s).*state, (success|failed|cancelled).*");
        });
        return last[0];
    }

    /** Returns the number of keys on all primaries. */
    public long keys() throws IOException {
        long keys = 0;
        for (Node node : nodes) {
            keys += node.isPrimary() ? Long.parseLong(node.text("DBSIZE")) : 0;
        }
        return keys;
    }
}
