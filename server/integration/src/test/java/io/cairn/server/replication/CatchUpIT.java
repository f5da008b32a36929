package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests replicas that are far behind their primary, and links that fall silent. */
class CatchUpIT {
    private static final int BACKLOG_BYTES = 4_000_000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** Puts a proxy in front of a node that has not been started. */
    private Relay proxy(Node node) throws IOException {
        Relay proxy = testbed.closeLater(Relay.metered(node.port()));
        proxy.forwardAll();
        node.route(new Node.Route("127.0.0.1", proxy.port(), node.busPort()));
        return proxy;
    }

    private static void writeBacklog(Node primary) throws IOException {
        try (RespClient client = primary.connect()) {
            for (int i = 0; i < 40; i++) {
                client.succeed("SET", "{b}filler", "v".repeat(BACKLOG_BYTES / 40));
            }
            client.succeed("SET", "{b}last", "1");
        }
    }

    /** Restarts a replica after a backlog has been written, and lets it receive a quarter. */
    private static void fallBehind(Node replica, Node primary, Relay proxy, String... directives) throws IOException {
        replica.kill();
        writeBacklog(primary);
        proxy.forward(0);
        replica.start(directives);
        proxy.forward(BACKLOG_BYTES / 4);
        replica.awaitInfo("link_catching_up:1");
    }

    @Test
    void replicaAndItsOwnReplicaAreNotReadyUntilTheyHaveCaughtUp() throws IOException {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, "--shutdown-timeout", "0");
        Node primary = nodes.get(0);
        Relay proxy = proxy(primary);
        String[] replicaOf = {"--replicaof", "127.0.0.1", "" + proxy.port()};
        primary.start();
        Node replica = nodes.get(1).start(replicaOf);
        Node chained = nodes.get(2).startAsReplicaOf(replica);
        chained.awaitInfo("master_link_status:up");
        chained.kill();

        fallBehind(replica, primary, proxy, replicaOf);
        chained.startAsReplicaOf(replica);
        for (Node node : List.of(replica, chained)) {
            node.awaitInfo("master_link_status:up", "master_sync_in_progress:0", "slave_priority:0");
            node.awaitAll(List.of("ready:0", "code=replica_catching_up"), "INFO", "health");
            assertTrue(Long.parseLong(node.field("link_catch_up_bytes")) > BACKLOG_BYTES / 2, node.info());
        }
        Await.await("an estimate", () -> Long.parseLong(replica.field("link_catch_up_seconds_left")) > 0);
        primary.awaitInfo("catching_up=1");

        replica.kill();
        proxy.cut();
        replica.start(replicaOf).awaitInfo("master_link_status:down", "link_catching_up:1", "slave_priority:0");
        assertTrue(Long.parseLong(replica.field("link_catch_up_bytes")) > BACKLOG_BYTES / 2, replica.info());

        proxy.forwardAll();
        for (Node node : List.of(replica, chained)) {
            node.awaitReply("ready:1", "INFO", "health");
            node.awaitInfo("link_catching_up:0", "slave_priority:100", "link_full_resyncs:0");
            assertEquals("1", node.text("GET", "{b}last"));
        }
    }

    @Test
    void onlyAnOperatorPromotesAReplicaWhosePrimaryDiesWhileItIsFarBehind() throws IOException {
        NodeGroup nodes = testbed.add(4, Program.IN_PROCESS, Presets.cluster(1000, "--shutdown-timeout", "0"));
        Node primary = nodes.get(0); // it has the slot of {b}
        Node replica = nodes.get(3);
        Relay proxy = proxy(primary);
        primary.with("--cluster-announce-port", "" + proxy.port());
        Cluster.create(nodes.start(), 3);
        nodes.configure("cluster-replica-validity-factor", 1_000_000);

        nodes.without(primary).configure("cluster-manual-failover-timeout", Await.PATIENCE_MILLIS);
        fallBehind(replica, primary, proxy);
        primary.kill();
        Cluster.awaitView(replica, primary, line -> line.contains("fail "));
        long failedAt = Long.parseLong(replica.field("master_total_sync_attempts"));
        Await.await(
                "the time for an election has passed",
                () -> replica.isPrimary()
                        || Long.parseLong(replica.field("master_total_sync_attempts")) > failedAt + 1);
        assertFalse(replica.isPrimary());

        assertEquals("OK", replica.call("CLUSTER", "FAILOVER", "TAKEOVER"));
        replica.awaitInfo("role:master");
        replica.awaitReply("ready:1", "INFO", "health");
    }

    @Test
    void linkSurvivesAPauseAndAScriptButNotSilence() throws IOException {
        NodeGroup nodes = testbed.add(2, Program.IN_PROCESS, Presets.cluster(2000, "--repl-timeout", "1000000"));
        Node primary = nodes.get(0);
        Node replica = nodes.get(1);
        Relay proxy = proxy(primary);
        primary.with("--cluster-announce-port", "" + proxy.port());
        Cluster.create(nodes.start(), 1);

        String attempts = replica.field("master_total_sync_attempts");
        primary.text("CONFIG", "SET", "busy-reply-threshold", 100);
        try (RespClient script = primary.connect()) {
            script.send("EVAL", "while true do redis.call('GET', KEYS[1]) end", 1, "key");
            script.flush();
            long upSeconds = Long.parseLong(replica.field("master_link_up_since_seconds"));
            Await.await(
                    "the script outlasts the node timeout",
                    () -> Long.parseLong(replica.field("master_link_up_since_seconds")) > upSeconds + 3);
            primary.awaitReply("OK", "SCRIPT", "KILL");
            assertTrue(String.valueOf(script.receive()).contains("Script killed"));
        }
        primary.text("CLIENT", "PAUSE", 3000, "ALL");
        primary.text("SET", "key", "2");
        assertEquals(attempts, replica.field("master_total_sync_attempts"));

        proxy.forward(0);
        replica.awaitInfo("master_link_status:down");
        primary.awaitInfo("connected_slaves:0");
        proxy.forwardAll();
        nodes.awaitInSync(1);
    }
}
