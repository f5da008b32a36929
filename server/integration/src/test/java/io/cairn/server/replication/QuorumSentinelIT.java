package io.cairn.server.replication;

import static io.cairn.testing.nodes.Program.IN_PROCESS;
import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Sentinels;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a real Sentinel loses no acknowledged write although the replica with the best priority lacks one. With
 * N = 1 that replica has missed the write, and with N = 2 its directory was emptied. The test starts the failover
 * itself, so that it does not depend on timeouts.
 */
class QuorumSentinelIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void keepsAWriteThatThePreferredReplicaLacks(int acks) throws Exception {
        Node primary = node(acks);
        Node preferred = node(acks, "--replica-priority", "1");
        Node other = node(acks);
        primary.start();
        preferred.startAsReplicaOf(primary);
        other.startAsReplicaOf(primary);
        primary.awaitCounting(2);
        preferred.awaitInfo("quorum_members:3");
        Sentinels sentinels = startSentinel(primary);
        if (acks == 1) {
            preferred.stop();
        }
        assertEquals("OK", primary.call("SET", "key", "acknowledged"));
        primary.stop();
        if (acks == 2) {
            preferred.stop();
            preferred.directory(testbed.directory().resolve("empty"));
        }
        preferred.startAsReplicaOf(primary);
        await("Sentinel has reconnected", () -> preferred.text("CLIENT", "LIST").contains("-cmd"));
        sentinels.nodes().get(0).awaitReply("OK", "SENTINEL", "FAILOVER", Sentinels.NAME);
        Node successor = NodeGroup.of(other, preferred)
                .awaitOne("Sentinel has a new primary", node -> node.port() == sentinels.primaryPort());
        if (acks == 2) {
            primary.startAsReplicaOf(successor);
        }
        successor.awaitCounting(acks);
        assertEquals("acknowledged", successor.text("GET", "key"));
        assertEquals("OK", successor.call("SET", "key", "later"));
    }

    @Test
    @Tag("full")
    void replacesAPrimaryWithAFullDiskOnceItsReplicasHaveSpace() throws Exception {
        Node primary = node(1);
        Node one = node(1);
        Node two = node(1);
        primary.start();
        one.startAsReplicaOf(primary);
        two.startAsReplicaOf(primary);
        primary.awaitCounting(2);
        assertEquals("OK", primary.call("SET", "key", "acknowledged"));

        // As a replica, this node needs only half of its minimum. As a primary it would be full too.
        long free = Long.parseLong(Await.field(one.text("INFO", "persistence"), "disk_free_bytes"));
        one.call("CONFIG", "SET", "min-free-disk-bytes", free * 4 / 3);
        one.awaitInfo("slave_priority:" + Integer.MAX_VALUE);
        awaitAcknowledged(primary, 2); // The acknowledgement tells the primary.
        primary.call("CONFIG", "SET", "min-free-disk-bytes", 1L << 50);
        try (RespClient asSentinel = new RespClient(primary.port())) {
            asSentinel.succeed("CLIENT", "SETNAME", "sentinel-01234567-cmd");
            await(
                    "the fault has lasted",
                    () -> Long.parseLong(Await.field(primary.text("INFO", "persistence"), "storage_fault_millis"))
                            > 1_500);
            assertEquals("PONG", asSentinel.call("PING"));
            one.call("CONFIG", "SET", "min-free-disk-bytes", 0);
            await("the primary steps down", () -> asSentinel.call("PING") instanceof RespClient.Failure);
            assertEquals("PONG", primary.call("PING"), "other clients are served");
        }

        Sentinels sentinels = startSentinel(primary);
        sentinels.set("down-after-milliseconds", 2_000, "parallel-syncs", 2, "failover-timeout", 10_000);
        testbed.nodes()
                .awaitOne(
                        "Sentinel has a primary that accepts writes",
                        node -> node.port() == sentinels.primaryPort()
                                && "OK".equals(node.call("SET", "other", "later")));
        assertEquals("acknowledged", one.text("GET", "key"));
    }

    private static void awaitAcknowledged(Node primary, long replicas) throws IOException {
        try (RespClient client = new RespClient(primary.port())) {
            client.succeed("SET", "other", "value");
            assertEquals(replicas, client.call("WAIT", replicas, 0));
        }
    }

    private Node node(int acks, String... directives) throws IOException {
        return testbed.add(IN_PROCESS, Presets.patient(acks, directives));
    }

    private Sentinels startSentinel(Node primary) throws IOException {
        Sentinels sentinels = new Sentinels(
                testbed.add(1, Program.sentinel(PeerServer.INSTALLED)).start());
        sentinels.monitor(primary, "down-after-milliseconds", Presets.NEVER_MILLIS);
        return sentinels;
    }
}
