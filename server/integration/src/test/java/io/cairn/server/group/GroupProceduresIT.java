package io.cairn.server.group;

import static io.cairn.server.group.GroupIT.assertContains;
import static io.cairn.server.group.GroupStepsIT.GROUP;
import static io.cairn.testing.nodes.ConfiguredGroup.initial;
import static io.cairn.testing.nodes.ConfiguredGroup.tool;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.testing.Variant;
import io.cairn.testing.nodes.ConfiguredGroup;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.LoginSetup;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.PrintedProcedure;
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
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the commands of {@code docs/operate/group-procedures.md} as they are printed, on processes. */
class GroupProceduresIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final List<PrintedProcedure> sections = new ArrayList<>();

    private PrintedProcedure section(String heading) throws IOException {
        sections.add(new PrintedProcedure(heading));
        return sections.get(sections.size() - 1);
    }

    @AfterEach
    void allCommandsHaveRun() {
        sections.forEach(PrintedProcedure::requireAllRun);
    }

    @Test
    void everySectionHasATest() throws IOException {
        assertEquals(
                Set.of(
                        "Hand over",
                        "Replace a node",
                        "Remove a node",
                        "New addresses",
                        "A new password",
                        "By hand",
                        "By restarts",
                        "A lock-out",
                        "Back to one server",
                        "Convert from Sentinel",
                        "Convert from a cluster of one shard"),
                PrintedProcedure.sections().keySet());
    }

    private static StandaloneGroup create(PrintedProcedure page, NodeGroup nodes) {
        CommandRun.of(page.command("cairn group create", nodes.toArray())).exited(0);
        return new StandaloneGroup(nodes);
    }

    /** Stops a node, and returns one with its directory and other ports. */
    private Node move(Node node) throws IOException {
        node.stop();
        return testbed.add(Program.CAIRN, GROUP).directory(node.directory());
    }

    private static void assertNoFullResync(NodeGroup nodes) throws IOException {
        for (Node node : nodes) {
            assertContains("sync_full:0", node.text("INFO", "stats"));
        }
    }

    @Test
    @Variant
    void newAddresses() throws Exception {
        PrintedProcedure page = section("New addresses");
        NodeGroup nodes = testbed.add(3, Program.CAIRN, GROUP).start();
        Node primary = StandaloneGroup.create(nodes).awaitHealthy();
        String members = primary.field("quorum_member_ids");
        for (Node node : nodes.without(primary).plus(List.of(primary))) {
            if (node.isPrimary()) {
                CommandRun.of(section("Hand over").command("cairn group handover", "-p", node.port()))
                        .exited(0);
            }
            Node moved = move(node).start();
            nodes = nodes.without(node).plus(List.of(moved));
            primary = new StandaloneGroup(nodes).awaitHealthy();
            Await.awaitText(
                    "Health ok",
                    () -> CommandRun.of(page.command("cairn status", "-p", moved.port()))
                            .out());
            primary.text("INCR", "moves");
            assertEquals("0", moved.field("link_full_resyncs"));
        }

        List<Node> all = new ArrayList<>();
        for (Node node : nodes.without(primary).plus(List.of(primary))) {
            all.add(move(node));
        }
        nodes = new NodeGroup(all).start();
        primary = create(page, nodes).awaitHealthy();
        assertEquals("4", primary.text("INCR", "moves"));
        assertEquals(members, primary.field("quorum_member_ids"));
        assertNoFullResync(nodes);
    }

    /** Each step is interrupted after its first node by a restart and a handover, so that the nodes must log in again. */
    @Test
    @Variant
    void newPasswordByHand() throws Exception {
        LoginSetup setup = new LoginSetup(false, true, true);
        ConfiguredGroup group = new ConfiguredGroup(testbed, Program.CAIRN, setup);
        NodeGroup nodes = group.nodes();
        PrintedProcedure page = section("By hand");
        int steps = 0;
        for (String user : List.of("default", "app")) {
            for (List<Object[]> step : page.passwordSteps(setup, user, "new")) {
                Node first = group.awaitPrimary();
                Node successor = nodes.get(++steps % 3);
                for (Node node : NodeGroup.of(first).plus(nodes.without(first))) {
                    for (Object[] command : step) {
                        node.text(command);
                    }
                    if (node == first) {
                        group.restart(node);
                        tool("group", "handover", "-p", node.port(), "--to", successor)
                                .exited(0);
                        assertEquals("" + steps, successor.text("INCR", "steps"));
                    }
                }
            }
            group.assertLogin(true, user, "new");
            group.assertLogin(false, user, initial(user));
        }
        Await.awaitText(
                "Health ok", () -> tool("status", "-p", nodes.get(0).port()).out());
    }

    @Test
    @Tag("full")
    void newPasswordByRestarts() throws Exception {
        PrintedProcedure page = section("By restarts");
        ConfiguredGroup group = new ConfiguredGroup(testbed, Program.CAIRN, new LoginSetup(true, false, true));
        String old = ">" + initial("replica");
        for (List<String> edit :
                List.of(List.of(old, old + " >new"), List.of("^masterauth .*", "masterauth new"), List.of(old, ""))) {
            for (Node node : group.nodes()) {
                ConfiguredGroup.edit(group.configFile(node), edit.get(0), edit.get(1));
                group.restart(node);
            }
        }
        group.assertLogin(false, "replica", initial("replica"));

        Node node = group.nodes().get(0);
        page.with("FILE", group.configFile(node));
        for (List<String> edit : List.of(List.of(">old-app", ">old-app >new"), List.of(">old-app", ""))) {
            ConfiguredGroup.edit(group.configFile(node), edit.get(0), edit.get(1));
            tool(page.command("cairn group apply", "-p", node.port())).exited(0);
            group.nodes().awaitInSync(2);
            group.assertLogin(true, "app", "new");
        }
        group.assertLogin(false, "app", initial("app"));
    }

    @Test
    @Tag("full")
    void newRequirepassByRestarts() throws Exception {
        String line = "user default on >OLD >NEW ~* &* +@all";
        assertContains(line, String.valueOf(PrintedProcedure.sections().get("By restarts")));
        ConfiguredGroup group = new ConfiguredGroup(testbed, Program.IN_PROCESS, new LoginSetup(false, false, true));
        for (List<String> edit : List.of(
                List.of("^requirepass .*", "$0\n" + line.replace("OLD", initial("default"))),
                List.of("^masterauth .*", "masterauth NEW"),
                List.of("^requirepass .*\nuser default .*", "requirepass NEW"))) {
            for (Node node : group.nodes()) {
                ConfiguredGroup.edit(group.configFile(node), edit.get(0), edit.get(1));
                group.restart(node);
            }
            group.assertLogin(true, "default", "NEW");
        }
        group.assertLogin(false, "default", initial("default"));
    }

    @Test
    @Variant
    void newPasswordNewNodesAndTheWayBack() throws Exception {
        ConfiguredGroup group = new ConfiguredGroup(testbed, Program.CAIRN, new LoginSetup(true, false, true));
        Node dead = group.nodes().get(0);
        Node heir = group.nodes().get(1);
        Node leaving = group.nodes().get(2);
        dead.text("SET", "key", "value");
        PrintedProcedure page = section("A new password")
                .with("USER", "default")
                .with("FILE", Files.writeString(testbed.directory().resolve("password"), "new\n"));
        tool(page.command("cairn group password", "-p", heir.port())).exited(0);
        tool(page.command("cairn group password --password-file FILE --finish", "-p", heir.port()))
                .exited(0);

        group.nodes().awaitInSync(2);
        dead.kill();
        heir.text("GROUP", "FAILOVER", "TAKEOVER"); // in place of an election after the node timeout
        heir.awaitCounting(1);
        NodeGroup added = NodeGroup.of(group.add(), group.add()).start();
        page = section("Replace a node").with("NODE", dead);
        CommandRun.withPassword("new", page.command("cairn group create", heir, leaving, added.get(0), added.get(1)))
                .exited(0);
        tool(page.command("cairn group remove", "-p", heir.port())).exited(0);
        tool(section("Remove a node").with("NODE", leaving).command("cairn group remove", "-p", heir.port()))
                .exited(0);
        assertEquals(0, leaving.awaitExit());
        leaving.kill();

        for (Node node : added.plus(List.of(heir))) {
            node.stop();
        }
        Files.delete(heir.directory().resolve("group.conf"));
        ConfiguredGroup.edit(group.configFile(heir), "^group-.*", "");
        heir.start().text(section("Back to one server").command("QUORUM FORCE"));
        heir.awaitReply("value", "GETDEL", "key");
        group.assertLogin(true, "default", "new");
        group.assertLogin(false, "default", initial("default"));
    }

    @Test
    @Variant
    void lockOut() throws Exception {
        PrintedProcedure page = section("A lock-out");
        ConfiguredGroup group = new ConfiguredGroup(testbed, Program.CAIRN, new LoginSetup(true, true, true));
        group.nodes().get(0).text("ACL", "SETUSER", "default", "off");
        group.nodes().awaitInSync(2);
        Node node = group.nodes().get(1);
        node.stop();
        Files.writeString(group.userFile(node), "user rescue on >PASSWORD ~* +@all\n", StandardOpenOption.APPEND);
        assertContains("WRONGPASS", node.start().reply("AUTH", "rescue", "PASSWORD"));
        node.stop();
        assertContains(
                "`--group-rescue rescue`",
                String.valueOf(PrintedProcedure.sections().get("A lock-out")));
        node.start("--group-rescue", "rescue").logInAs("rescue", "PASSWORD");
        node.awaitReply("code=settings_rescued", "INFO", "health");
        node.awaitInfo("master_link_status:up", "link_catching_up:0");
        group.awaitPrimary();
        node.awaitReply("OK", page.command("GROUP FAILOVER"));
        node.awaitCounting(2);
        node.text("ACL", "SETUSER", "default", "on");
        node.logInAs("default", initial("default"));
        for (String command : List.of("ACL DELUSER", "ACL SAVE", "CONFIG REWRITE")) {
            node.text(page.command(command));
        }
        assertFalse(node.text("INFO", "health").contains("settings_rescued"));
        group.restart(node);
        group.assertLogin(true, "default", initial("default"));
        group.assertLogin(false, "rescue", "PASSWORD");
    }

    @Test
    @Variant
    void fromAClusterOfOneShard() throws Exception {
        PrintedProcedure page = section("Convert from a cluster of one shard");
        NodeGroup cluster = testbed.startClusterNodes(3, Presets.patient(1));
        CommandRun.of("cluster", "create", cluster.get(0), cluster.get(1), cluster.get(2))
                .exited(0);
        Node source = cluster.awaitOne("the primary", Node::isPrimary);
        source.text("SET", "before", 1);
        NodeGroup nodes = testbed.add(3, Program.CAIRN, GROUP).start();
        for (Node node : nodes) {
            node.text(page.command("REPLICAOF", "127.0.0.1", source.port()));
            node.awaitInfo("master_link_status:up", "link_catching_up:0");
        }
        source.text("SET", "during", 2);
        assertEquals("3", source.field("quorum_members"));

        for (Node replica : cluster.without(source)) {
            replica.stop();
        }
        source.awaitInfo("quorum_state:no_replicas");
        assertContains("NOREPLICAS", source.reply("SET", "refused", 1));
        source.text(page.command("CLIENT PAUSE"));
        for (Node node : nodes) {
            Await.await(
                    "equal offsets", () -> node.field("slave_repl_offset").equals(source.field("master_repl_offset")));
        }
        source.stop();
        for (Node node : nodes) {
            node.text(page.command("QUORUM LEAVE"));
        }
        nodes.get(0).text(page.command("REPLICAOF NO ONE"));
        create(page, nodes).awaitHealthy().text("SET", "after", 3);

        GroupStepsIT.group("handover", nodes.get(0), "--to", nodes.get(1)).exited(0);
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
        PrintedProcedure page = section("Convert from Sentinel").with("NAME", Sentinels.NAME);
        NodeGroup nodes = testbed.add(3, Program.CAIRN, Presets.patient(1));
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
            sentinels.nodes().get(0).awaitReply("OK", page.command("SENTINEL FAILOVER"));
            Node primary = nodes.without(former).awaitOne("the failover", sentinels::agreeOn);
            primary.awaitCounting(2);
            restartForGroup(former, primary);

            for (Node sentinel : sentinels.nodes()) {
                sentinel.text(page.command("SENTINEL SET"));
            }
            StandaloneGroup group = create(page, nodes);
            for (Node node : nodes.without(primary).plus(List.of(primary))) {
                assertEquals(primary.port(), namedPort(ports));
                Node sentinel = sentinels.nodes().get(nodes.indexOf(node));
                sentinel.stop();
                assertEquals(primary.port(), namedPort(ports));
                if (node == primary) {
                    CommandRun.of(page.command("cairn group handover", "-p", node.port()))
                            .exited(0);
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
