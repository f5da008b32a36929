package io.cairn.server.join;

import static io.cairn.server.join.ClusterCommand.cluster;
import static io.cairn.testing.nodes.Program.IN_PROCESS;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code cairn cluster create}. */
class CreateClusterIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Test
    void createsOneShardAndLeavesItUnchangedAfterAFailover() throws IOException {
        List<Node> all = testbed.startClusterNodes(3, "--min-replicas-to-ack", "1");
        CommandRun run = cluster("create", all).exited(0);
        assertEquals("slots 0-16383: primary %s, replicas %s %s\n".formatted(all.toArray()), run.out());
        assertTrue(!run.messages().contains("warning"), run.messages());
        assertTrue(all.get(0).text("INFO", "replication").contains("quorum_members:3"));
        assertEquals("OK", all.get(0).text("SET", "key", "value"));

        new Cluster(new NodeGroup(all)).failOver(all.get(1));
        awaitText("counting_replicas:2", () -> all.get(1).text("INFO", "replication"));
        assertEquals(
                "slots 0-16383: primary %2$s, replicas %1$s %3$s\n".formatted(all.toArray()),
                cluster("create", all).exited(0).out());
        assertEquals("value", all.get(1).text("GET", "key"));
        cluster("create", all, "--shards", 3).exited(1).assertOneLine("number of shards is 1");
    }

    @Test
    @Tag("full")
    void completesAnInterruptedRunAndWarnsAboutAsynchronousReplication() throws IOException {
        List<Node> all = testbed.startClusterNodes(6);
        all.get(0).text("CLUSTER", "ADDSLOTSRANGE", 0, 5460);
        cluster("create", all, "--shards", 2).exited(1).assertOneLine(all.get(0) + " already owns other slots");
        CommandRun run = cluster("create", all, "--shards", 3).exited(0);
        assertEquals("""
                slots 0-5460: primary %s, replicas %s
                slots 5461-10922: primary %s, replicas %s
                slots 10923-16383: primary %s, replicas %s
                """.formatted(all.toArray()), run.out());
        assertTrue(run.messages().contains("min-replicas-to-ack is not set on " + all.get(0)), run.messages());
    }

    @Test
    void refusesUnsuitableNodesBeforeItChangesAnything() throws IOException {
        List<Node> all = testbed.startClusterNodes(3, "--min-replicas-to-ack", "1");
        List<Node> other = testbed.startClusterNodes(2);
        assertTrue(cluster("create", other).exited(0).messages().contains("cannot fail over by itself"));
        Node filled = testbed.startClusterNodes(1).get(0);
        cluster("create", List.of(filled)).exited(0);
        filled.text("SET", "key", "value");
        Node standalone =
                testbed.add(IN_PROCESS, "--engine", "memory", "--wal", "no").start();

        refuses(all, other.get(1), "belongs to another cluster, with the node " + other.get(0));
        refuses(all, filled, "holds data");
        refuses(all, standalone, "--cluster-enabled yes");
        refuses(all, "localhost:" + all.get(0).port(), "the same node ID");
        cluster("create", all, "--shards", 3).exited(1).assertOneLine("more than the replicas");
        cluster("create", all, "--shards", 2).exited(2).assertOneLine("3 addresses cannot be divided into 2 shards");
        cluster("create", all, all.get(0)).exited(2).assertOneLine("listed twice");
        cluster("create", all, "host").exited(2).assertOneLine("expected HOST:PORT");
        CommandRun absent = cluster("create", all, "127.0.0.1:" + FreePort.find(), "--timeout", 1);
        assertTrue(absent.exited(1).messages().contains("timed out after 1 s: no server at"), absent.messages());
        for (Node node : all) {
            String info = node.text("CLUSTER", "INFO");
            assertTrue(info.contains("cluster_known_nodes:1") && info.contains("cluster_slots_assigned:0"), info);
        }
        assertEquals("value", filled.text("GET", "key"));
    }

    private static void refuses(List<Node> suitable, Object node, String reason) {
        cluster("create", List.of(suitable.get(0), suitable.get(1), node))
                .exited(1)
                .assertOneLine(node.toString(), reason);
    }

    @Test
    @Tag("full")
    void usesPasswordsAndTls(@TempDir Path keys) throws Exception {
        TestAuthority authority = new TestAuthority("CA");
        authority.write(keys, "node", authority.issue("node"));
        List<String> all = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            int port = FreePort.find();
            List<String> directives = new ArrayList<>(TestAuthority.directives(keys, "node"));
            directives.addAll(List.of("--tls-port", Integer.toString(port), "--tls-auth-clients", "no"));
            directives.addAll(List.of("--tls-cluster", "yes", "--tls-replication", "yes"));
            directives.addAll(List.of("--requirepass", "secret", "--masterauth", i < 3 ? "secret" : ""));
            testbed.startClusterNodes(1, directives.toArray(String[]::new));
            all.add("localhost:" + port);
        }
        Path ca = keys.resolve("ca.crt");
        cluster("create", all, "--tls", "--cacert", ca, "-a", "wrong").exited(1).assertOneLine("wrong password");
        cluster("create", all, "--tls", "--cacert", ca, "-a", "secret")
                .exited(1)
                .assertOneLine(all.get(3), "no masterauth");
        CommandRun run = cluster("create", all.subList(0, 3), "--tls", "--cacert", ca, "-a", "secret");
        assertEquals(
                "slots 0-16383: primary %s, replicas %s %s\n".formatted(all.toArray()),
                run.exited(0).out());
    }
}
