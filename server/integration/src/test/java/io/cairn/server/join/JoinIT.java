package io.cairn.server.join;

import static io.cairn.server.join.ClusterCommand.cluster;
import static io.cairn.testing.nodes.Program.IN_PROCESS;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests single runs and the refusals of {@code cairn join} and {@code cairn cluster resize}; ChartIT has the rest. */
class JoinIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path directory;

    @Test
    void createsAClusterAndChangesNothingWhenRepeated() throws IOException {
        List<Node> all = testbed.startClusterNodes(3, "--min-replicas-to-ack", "1");
        Path layout = layout("\uFEFF# One shard\r\n\r\n" + addresses(" \t", all) + " \r\n");
        for (Node node : all) {
            assertEquals(node + " has joined\n", join(layout, node).exited(0).out());
        }
        awaitText("counting_replicas:2", () -> all.get(0).text("INFO", "replication"));
        for (Node node : all) {
            String messages = join(layout, node).exited(0).messages();
            assertTrue(!messages.contains("assigned") && !messages.contains("is now"), messages);
        }

        cluster("resize", all.subList(0, 2)).exited(1).assertOneLine(all.get(2).address(), "a shard that has slots");
        assertTrue(all.get(0).text("CLUSTER", "INFO").contains("cluster_known_nodes:3"));
    }

    @Test
    void checksThatNoMemberIsLeftOut() throws IOException {
        List<Node> all = testbed.startClusterNodes(3, "--min-replicas-to-ack", "1");
        cluster("create", all).exited(0);
        CommandRun.of("check-members", all.get(0), all.get(1), all.get(2)).exited(0);
        String absent = "127.0.0.1:" + FreePort.find();
        for (Node listed : all.subList(0, 2)) {
            listed.awaitInfo("quorum_members:3"); // The primary does not wait for both replicas to learn this.
            String out =
                    CommandRun.of("check-members", absent, listed).exited(3).out();
            assertTrue(out.contains("has 3 members, but only 2 nodes are listed"), out);
        }
        CommandRun.of("check-members", absent).exited(0).assertOneLine("not checked");

        all.get(2).text("CONFIG", "SET", "replica-priority", 0);
        awaitText("quorum_members:2", () -> all.get(0).text("INFO", "replication"));
        CommandRun.of("check-members", all.get(0), all.get(1)).exited(0);
        String out =
                CommandRun.of("check-members", all.get(0), all.get(2)).exited(3).out();
        assertTrue(out.contains("has 2 members, but only 1 nodes are listed that can be members"), out);
    }

    @Test
    void neverMergesClusters() throws IOException {
        List<Node> all = testbed.startClusterNodes(2);
        for (Node node : all) {
            cluster("create", List.of(node)).exited(0);
            node.text("SET", "key", node);
        }
        join(layout(addresses(" ", all)), all.get(1)).exited(1).assertOneLine("belongs to another cluster");
        cluster("resize", all, "--shards", 2).exited(1).assertOneLine("belongs to another cluster");
        for (Node node : all) {
            assertTrue(node.text("CLUSTER", "INFO").contains("cluster_known_nodes:1"));
            assertEquals(node.address(), node.text("GET", "key"));
        }
    }

    @Test
    void refusesBadInput() throws IOException {
        Node node = testbed.add(IN_PROCESS, "--engine", "memory", "--wal", "no").start();
        join(directory.resolve("absent"), node).exited(1).assertOneLine("absent");
        join(layout(""), node).exited(1).assertOneLine("does not list " + node);
        join(layout(node + " 127.0.0.1"), node).exited(1).assertOneLine("expected HOST:PORT");
        join(layout(node + "\n" + node), node).exited(1).assertOneLine("listed twice");
        join(layout(node.address()), node).exited(1).assertOneLine("is not a cluster node");
        CommandRun.of("join", "--layout", layout(node.address()), "--sentinel", node, node)
                .exited(1)
                .assertOneLine("check that it is a Sentinel");
        CommandRun.of("join", "--layout", layout(node.address()), "--sentinel", "127.0.0.1:" + FreePort.find(), node)
                .exited(1)
                .assertOneLine("has no min-replicas-to-ack");
    }

    private static String addresses(String separator, List<Node> nodes) {
        return nodes.stream().map(Node::address).collect(Collectors.joining(separator));
    }

    private Path layout(String text) throws IOException {
        return Files.writeString(directory.resolve("layout"), text);
    }

    private static CommandRun join(Path layout, Node node) {
        return CommandRun.of("join", "--layout", layout, "--timeout", 180, node);
    }
}
