package io.cairn.server.join;

import static io.cairn.server.join.Nodes.call;
import static io.cairn.server.join.Nodes.cluster;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code cairn cluster create}. */
class CreateClusterIT {
    private final Nodes nodes = new Nodes();

    @AfterEach
    void stop() throws IOException {
        nodes.close();
    }

    @Test
    void createsOneShardAndLeavesItUnchangedAfterAFailover() throws IOException {
        List<String> all = nodes.start(3, "--min-replicas-to-ack", "1");
        CommandRun run = cluster("create", all).exited(0);
        assertEquals("slots 0-16383: primary %s, replicas %s %s\n".formatted(all.toArray()), run.out());
        assertTrue(!run.messages().contains("warning"), run.messages());
        assertTrue(call(all.get(0), "INFO", "replication").contains("quorum_members:3"));
        assertEquals("OK", call(all.get(0), "SET", "key", "value"));

        nodes.promote(all.get(1));
        awaitText("counting_replicas:2", () -> call(all.get(1), "INFO", "replication"));
        assertEquals(
                "slots 0-16383: primary %2$s, replicas %1$s %3$s\n".formatted(all.toArray()),
                cluster("create", all).exited(0).out());
        assertEquals("value", call(all.get(1), "GET", "key"));
        cluster("create", all, "--shards", 3).exited(1).assertOneLine("number of shards is 1");
    }

    @Test
    void completesAnInterruptedRunAndWarnsAboutAsynchronousReplication() throws IOException {
        List<String> all = nodes.start(6);
        call(all.get(0), "CLUSTER", "ADDSLOTSRANGE", 0, 5460);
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
        List<String> all = nodes.start(3, "--min-replicas-to-ack", "1");
        List<String> other = nodes.start(2);
        assertTrue(cluster("create", other).exited(0).messages().contains("cannot fail over by itself"));
        String filled = nodes.start(1).get(0);
        cluster("create", List.of(filled)).exited(0);
        call(filled, "SET", "key", "value");
        String standalone = nodes.add(RunningServer.inMemory());

        refuses(all, other.get(1), "belongs to another cluster, with the node " + other.get(0));
        refuses(all, filled, "holds data");
        refuses(all, standalone, "--cluster-enabled yes");
        refuses(all, "localhost:" + Nodes.port(all.get(0)), "the same node ID");
        cluster("create", all, "--shards", 3).exited(1).assertOneLine("more than the replicas");
        cluster("create", all, "--shards", 2).exited(2).assertOneLine("3 addresses cannot be divided into 2 shards");
        cluster("create", all, all.get(0)).exited(2).assertOneLine("listed twice");
        cluster("create", all, "host").exited(2).assertOneLine("expected HOST:PORT");
        CommandRun absent = cluster("create", all, "127.0.0.1:" + FreePort.find(), "--timeout", 1);
        assertTrue(absent.exited(1).messages().contains("timed out after 1 s: no server at"), absent.messages());
        for (String node : all) {
            String info = call(node, "CLUSTER", "INFO");
            assertTrue(info.contains("cluster_known_nodes:1") && info.contains("cluster_slots_assigned:0"), info);
        }
        assertEquals("value", call(filled, "GET", "key"));
    }

    private static void refuses(List<String> suitable, String node, String reason) {
        cluster("create", List.of(suitable.get(0), suitable.get(1), node))
                .exited(1)
                .assertOneLine(node, reason);
    }

    @Test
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
            nodes.start(1, directives.toArray(String[]::new));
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
