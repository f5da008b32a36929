package io.cairn.server.group;

import static io.cairn.server.group.GroupIT.assertContains;
import static io.cairn.server.group.GroupStepsIT.GROUP;
import static io.cairn.server.group.GroupStepsIT.group;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Variant;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Sentinels;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.StickyClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Follows the procedures of {@code docs/operate/group-procedures.md} step by step. */
class GroupProceduresIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** Stops a node, and returns one with its directory and other ports. */
    private Node move(Node node) throws IOException {
        node.stop();
        return testbed.add(Program.IN_PROCESS, GROUP).directory(node.directory());
    }

    private static void assertNoFullResync(NodeGroup nodes) throws IOException {
        for (Node node : nodes) {
            assertContains("sync_full:0", node.text("INFO", "stats"));
        }
    }

    @Test
    @Variant
    void newAddresses() throws Exception {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, GROUP).start();
        Node primary = StandaloneGroup.create(nodes).awaitHealthy();
        String members = primary.field("quorum_member_ids");
        for (Node node : nodes.without(primary).plus(List.of(primary))) {
            if (node.isPrimary()) {
                group("handover", node).exited(0);
            }
            Node moved = move(node).start();
            nodes = nodes.without(node).plus(List.of(moved));
            primary = new StandaloneGroup(nodes).awaitHealthy();
            primary.text("INCR", "moves");
            assertEquals("0", moved.field("link_full_resyncs"));
        }

        List<Node> all = new ArrayList<>();
        for (Node node : nodes.without(primary).plus(List.of(primary))) {
            all.add(move(node));
        }
        nodes = new NodeGroup(all).start();
        primary = StandaloneGroup.create(nodes).awaitHealthy();
        assertEquals("4", primary.text("INCR", "moves"));
        assertEquals(members, primary.field("quorum_member_ids"));
        assertNoFullResync(nodes);
    }

    private static String call(Node node, String password, Object... command) throws IOException {
        try (RespClient client = node.connect()) {
            client.succeed("AUTH", password);
            return Endpoint.format(client.succeed(command));
        }
    }

    /** Each step is interrupted after its first node by a restart and a handover, so that the nodes must log in again. */
    @Test
    @Variant
    void newPassword() throws Exception {
        NodeGroup nodes = testbed.add(3, Program.CAIRN, GROUP);
        nodes.forEach(node -> node.withConfigFile().with("--requirepass", "old", "--masterauth", "old"));
        nodes.start();
        CommandRun.of("group", "create", "-a", "old", nodes.get(0), nodes.get(1), nodes.get(2))
                .exited(0);
        List<String> steps =
                List.of("ACL SETUSER default >new", "CONFIG SET masterauth new", "CONFIG SET requirepass new");
        for (int step = 0; step < steps.size(); step++) {
            String password = step < 2 ? "old" : "new";
            Node first = nodes.get((step + 1) % 3);
            for (Node node : NodeGroup.of(first).plus(nodes.without(first))) {
                call(node, password, (Object[]) steps.get(step).split(" ", -1));
                call(node, password, "CONFIG", "REWRITE");
                if (node == first) {
                    node.stop();
                    node.start();
                    group("handover", nodes.get(step), "--to", node, "-a", password)
                            .exited(0);
                    assertEquals("" + (step + 1), call(node, password, "INCR", "steps"));
                }
            }
        }
        for (Node node : nodes) {
            assertContains("WRONGPASS", node.reply("AUTH", "old"));
        }
        Await.awaitText(
                "Health ok",
                () -> CommandRun.of(
                                "status", "-h", "127.0.0.1", "-p", nodes.get(0).port(), "-a", "new")
                        .out());
    }

    @Test
    @Variant
    void fromAClusterOfOneShard() throws Exception {
        NodeGroup cluster = testbed.startClusterNodes(3, Presets.patient(1));
        CommandRun.of("cluster", "create", cluster.get(0), cluster.get(1), cluster.get(2))
                .exited(0);
        Node source = cluster.awaitOne("the primary", Node::isPrimary);
        source.text("SET", "before", 1);
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, GROUP).start();
        for (Node node : nodes) {
            node.follow(source);
            node.awaitInfo("master_link_status:up", "link_catching_up:0");
        }
        source.text("SET", "during", 2);
        assertEquals("3", source.field("quorum_members"));

        for (Node replica : cluster.without(source)) {
            replica.stop();
        }
        source.awaitInfo("quorum_state:no_replicas");
        assertContains("NOREPLICAS", source.reply("SET", "refused", 1));
        source.text("CLIENT", "PAUSE", 3_600_000, "WRITE");
        for (Node node : nodes) {
            Await.await(
                    "equal offsets", () -> node.field("slave_repl_offset").equals(source.field("master_repl_offset")));
        }
        source.stop();
        for (Node node : nodes) {
            node.text("QUORUM", "LEAVE");
        }
        nodes.get(0).promote();
        StandaloneGroup.create(nodes).awaitHealthy().text("SET", "after", 3);

        group("handover", nodes.get(0), "--to", nodes.get(1)).exited(0);
        assertEquals("[1, 2, 3]", nodes.get(1).text("MGET", "before", "during", "after"));
        assertNoFullResync(nodes);
    }

    /** Asks the addresses of the Sentinels in turn, as a client does. Returns -1 if none names a primary. */
    private static int namedPort(List<Integer> ports) {
        for (int port : ports) {
            try (RespClient client = new RespClient(port)) {
                if (client.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", Sentinels.NAME) instanceof List<?> address) {
                    return Integer.parseInt(Endpoint.format(address.get(1)));
                }
            } catch (IOException e) {
                // This Sentinel has been stopped, and nothing has taken its port yet.
            }
        }
        return -1;
    }

    @Test
    @Variant
    void fromSentinelWithoutAGap() throws Exception {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, Presets.patient(1));
        Node former = nodes.get(0).start();
        for (Node replica : nodes.without(former)) {
            replica.startAsReplicaOf(former);
        }
        former.awaitCounting(2);
        Sentinels sentinels = new Sentinels(
                testbed.add(3, Program.sentinel(PeerServer.INSTALLED)).start());
        sentinels.shortenPeriods(250);
        sentinels.monitor(former, "down-after-milliseconds", Presets.NEVER_MILLIS, "parallel-syncs", 2);
        List<Integer> ports = sentinels.nodes().ports();
        TrackingWriter writer =
                new TrackingWriter(new StickyClient(() -> namedPort(ports), 1_000), new NumberedKeys("key:"), 10);
        try (writer) {
            for (Node replica : nodes.without(former)) {
                restartForGroup(replica, former);
            }
            sentinels.nodes().get(0).awaitReply("OK", "SENTINEL", "FAILOVER", Sentinels.NAME);
            Node primary = nodes.without(former).awaitOne("the failover", sentinels::agreeOn);
            primary.awaitCounting(2);
            restartForGroup(former, primary);

            sentinels.set("quorum", 100);
            StandaloneGroup group = StandaloneGroup.create(nodes);
            for (Node node : nodes.without(primary).plus(List.of(primary))) {
                assertEquals(primary.port(), namedPort(ports));
                Node sentinel = sentinels.nodes().get(nodes.indexOf(node));
                sentinel.stop();
                assertEquals(primary.port(), namedPort(ports));
                if (node == primary) {
                    group("handover", node).exited(0);
                    primary = group.awaitHealthy();
                }
                node.stop();
                assertEquals(primary.port(), namedPort(ports));
                writer.awaitWrites(10);
                node.start("--discovery-port", "" + sentinel.port(), "--discovery-name", Sentinels.NAME);
                assertEquals(primary, group.awaitHealthy());
                node.awaitReply("group_state:ok", "INFO", "cluster");
                assertEquals(primary.port(), namedPort(List.of(sentinel.port())));
            }
        }
        writer.assertNoneLost(testbed.closeLater(new StickyClient(() -> namedPort(ports), Await.PATIENCE_MILLIS)));
    }

    private static void restartForGroup(Node replica, Node primary) throws IOException {
        replica.stop();
        replica.with(GROUP)
                .with("--replicaof", "127.0.0.1", "" + primary.port())
                .start();
        primary.awaitCounting(2);
        replica.awaitReply("-cmd", "CLIENT", "LIST"); // A Sentinel has reconnected.
    }
}
