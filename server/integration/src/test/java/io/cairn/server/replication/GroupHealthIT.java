package io.cairn.server.replication;

import static io.cairn.testing.nodes.Program.IN_PROCESS;
import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the health and the readiness of a primary and its replicas outside a cluster. */
class GroupHealthIT {

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node node(int acks, String... directives) throws IOException {
        return testbed.add(IN_PROCESS, Presets.patient(acks, directives));
    }

    private static String health(Node node) throws IOException {
        return node.text("INFO", "health");
    }

    private static void awaitHealth(Node node, String... texts) throws IOException {
        node.awaitAll(List.of(texts), "INFO", "health");
    }

    private static void awaitSurvival(Node primary) throws IOException {
        await(
                "no obstacle is reported",
                () -> !primary.info().contains("failover_obstacle")
                        && !health(primary).contains("failover_impossible"));
    }

    @Test
    void aReplicaIsReadyOnlyOnceItCounts() throws Exception {
        Node primary = node(1).start();
        node(1).startAsReplicaOf(primary);
        Node returning = node(1).startAsReplicaOf(primary);
        primary.awaitCounting(2);
        awaitHealth(returning, "ready:1");
        returning.stop();
        assertEquals("OK", primary.call("SET", "missed", new byte[1 << 20]));
        awaitHealth(primary, "ready:1", "code=failover_impossible");

        try (Relay proxy = Relay.metered(primary.port())) {
            returning.start("--replicaof", "127.0.0.1", "" + proxy.port());
            proxy.forward(100_000);
            returning.awaitInfo("master_link_status:up");
            String health = health(returning);
            assertTrue(health.contains("ready:0") && health.contains("code=replica_not_counting"), health);
            assertEquals("catching_up", returning.field("not_counting_reason"));
            assertEquals("members_absent", primary.field("failover_obstacle"));

            proxy.forwardAll();
            awaitHealth(returning, "ready:1");
            testbed.nodes().get(1).stop();
            assertEquals("OK", primary.call("SET", "key", "written with the ready replica"));
        }
    }

    @Test
    void replicasThatAreNotMeantToCountAreReady() throws Exception {
        Node primary = node(1).start();
        Node counting = node(1).startAsReplicaOf(primary);
        Node asynchronous = node(0).start();
        Node below = node(1).startAsReplicaOf(asynchronous);
        for (Node replica : List.of(
                node(1, "--replica-priority", "0").startAsReplicaOf(primary),
                node(0, "--engine", "memory", "--wal", "no").startAsReplicaOf(primary),
                node(1).startAsReplicaOf(counting),
                below,
                node(1).startAsReplicaOf(below))) {
            awaitHealth(replica, "ready:1");
        }
        // One replica that counts, and no Sentinel: a failover is left to the operator.
        primary.awaitCounting(1);
        awaitSurvival(primary);
    }

    @Test
    void aReplicaWithAFullDiskIsNotReadyAndPutsTheGroupAtRisk() throws Exception {
        Node primary = node(1).start();
        Node healthy = node(1).startAsReplicaOf(primary);
        Node full = node(1).startAsReplicaOf(primary);
        primary.awaitCounting(2);
        awaitSurvival(primary);

        assertEquals("OK", full.call("CONFIG", "SET", "min-free-disk-bytes", Long.MAX_VALUE / 4));
        primary.awaitInfo("reason=cannot_write", "quorum_changing:0", "failover_obstacle:");
        awaitHealth(primary, "ready:1", "code=failover_impossible");
        awaitHealth(full, "ready:0", "(cannot_write)");
        awaitHealth(healthy, "ready:1");

        assertEquals("OK", full.call("CONFIG", "SET", "min-free-disk-bytes", 0));
        awaitHealth(full, "ready:1");
        awaitSurvival(primary);
    }

    @Test
    void aPrimaryThatASentinelMonitorsIsMeantToSurvive() throws Exception {
        Node primary = node(0).start();
        awaitSurvival(primary);
        try (RespClient sentinel = new RespClient(primary.port())) {
            sentinel.call("SUBSCRIBE", "__sentinel__:hello");
            awaitHealth(primary, "code=failover_impossible", "no replica could succeed it");
            Node replica = node(0).startAsReplicaOf(primary);
            awaitSurvival(primary);
            replica.call("CONFIG", "SET", "replica-priority", 0);
            primary.awaitInfo("failover_obstacle:too_few_replicas");

            replica.call("CONFIG", "SET", "replica-priority", 100);
            primary.call("CONFIG", "SET", "min-replicas-to-ack", 1);
            awaitHealth(primary, "code=failover_impossible", "takes 2 replicas that count, and it has 1");
        }
        awaitSurvival(primary);
    }
}
