package io.cairn.server.cluster.service;

import static io.cairn.testing.nodes.ConfiguredGroup.initial;
import static io.cairn.testing.nodes.ConfiguredGroup.tool;
import static io.cairn.testing.nodes.Program.IN_PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.LocalFiles;
import io.cairn.server.CapturedLog;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.ConfiguredGroup;
import io.cairn.testing.nodes.LoginSetup;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Which nodes the bus of a cluster or a group admits, and what an operator sees of the others. */
class BusLoginIT {
    private static final String OPEN_BUS = "cluster-bus-port-protected-mode";

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node clusterNode(Program program, String password) throws IOException {
        Node node = testbed.add(program, Presets.cluster(Presets.NEVER_MILLIS));
        return (password.isEmpty() ? node : withPassword(node, password)).start();
    }

    private static Node withPassword(Node node, String password) {
        node.logInAs("default", password);
        return node.with("--requirepass", password);
    }

    private static void setPassword(Node node, String password) throws IOException {
        node.text("CONFIG", "SET", "requirepass", password);
        withPassword(node, password);
    }

    private static void meet(Node from, Node to) throws IOException {
        from.text(from.busCommand(), "MEET", "127.0.0.1", to.port(), to.busPort());
    }

    private static void awaitRefusal(Node node, Node peer, String reason) throws IOException {
        String text = "127.0.0.1:" + peer.busPort() + " (" + reason + ")";
        node.awaitAll(List.of("code=bus_peer_refused", text), "INFO", "health");
    }

    private static void awaitNone(Node node, String field) throws IOException {
        Await.await(
                "no " + field + " on " + node,
                () -> !node.text("INFO", "cluster").contains(field));
    }

    /** Repeats the message, because a link may still be connecting. */
    private static void awaitDelivery(Node from, Node to, String message) throws IOException {
        try (RespClient subscriber = to.connect()) {
            subscriber.succeed("SUBSCRIBE", "news");
            Await.await("a message from " + from + " to " + to, () -> {
                from.text("PUBLISH", "news", message);
                subscriber.send("PING");
                subscriber.flush();
                return Node.format(subscriber.receive()).contains(message);
            });
        }
    }

    @Test
    void aNodeJoinsOnlyWithThePassword() throws IOException {
        Node member = clusterNode(IN_PROCESS, "secret");
        Node added = clusterNode(IN_PROCESS, "");
        member.text("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
        try (CapturedLog log = new CapturedLog(RefusedPeers.class.getName())) {
            meet(added, member);
            awaitRefusal(member, added, "no_login");
            awaitRefusal(added, member, "no_login");
            assertEquals(1, log.with("refusing a peer").size());
        }
        String status =
                CommandRun.of("status", "-p", member.port(), "-a", "secret").out();
        assertTrue(status.contains(added.busPort() + " (no_login)"), status);

        setPassword(added, "wrong");
        meet(member, added);
        awaitRefusal(member, added, "wrong_password");
        assertFalse(member.text("CLUSTER", "NODES").contains(added.id()));
        assertFalse(added.text("CLUSTER", "NODES").contains(member.id()));

        setPassword(added, "secret");
        awaitDelivery(member, added, "longer than a frame ".repeat(5_000));
        awaitDelivery(added, member, "back");
        awaitNone(member, "bus_refused_peers");
    }

    private Node secureNode(String password) throws IOException, GeneralSecurityException {
        return secureNode(IN_PROCESS, password);
    }

    /** All nodes have the same certificate, whose name is localhost. */
    private Node secureNode(Program program, String password, String... directives)
            throws IOException, GeneralSecurityException {
        Path directory = testbed.directory();
        if (!Files.exists(directory.resolve("ca.crt"))) {
            TestAuthority authority = new TestAuthority("Authority");
            authority.write(directory, "node", authority.issue("node"));
        }
        Node node = testbed.add(program, Presets.cluster(Presets.NEVER_MILLIS))
                .with(TestAuthority.directives(directory, "node").toArray(String[]::new))
                .with("--tls-port", "" + FreePort.find(), "--tls-cluster", "yes")
                .with(directives);
        return withPassword(node, password).start();
    }

    @Test
    void aCertificateReplacesThePasswordOnlyWithTheExpectedName() throws IOException, GeneralSecurityException {
        Node member = secureNode("secret");
        Node added = secureNode("wrong");
        meet(added, member);
        awaitRefusal(member, added, "wrong_password");
        assertFalse(member.text("CLUSTER", "NODES").contains(added.id()));

        Node second = secureNode("secret");
        meet(second, member);
        awaitDelivery(member, second, "with the password");
        awaitNone(member, "bus_nodes_without_login");
        member.stop();
        second.stop();
        withPassword(second, "wrong").start();
        awaitRefusal(member.start(), second, "wrong_password");

        for (Node node : List.of(member, second)) {
            node.stop();
            node.start("--tls-expected-peer-name", "localhost");
        }
        awaitDelivery(member, second, "with the name");
    }

    @Test
    void theExpectedNameCanBeSetOnOneNodeAtATime() throws IOException, GeneralSecurityException {
        Node first = secureNode("secret");
        Node second = secureNode("secret");
        meet(first, second);
        awaitDelivery(first, second, "before");
        awaitNone(second, "bus_nodes_without_login");

        first.stop();
        first.start("--tls-expected-peer-name", "localhost");
        awaitDelivery(first, second, "from the node with the name");
        awaitDelivery(second, first, "to that node");
        second.awaitReply("bus_refused_connections:0", "INFO", "cluster");
    }

    @Test
    void redisJoinsWithTheExpectedName() throws IOException, GeneralSecurityException {
        Node cairn = secureNode(IN_PROCESS, "secret", "--tls-expected-peer-name", "localhost");
        Node redis = secureNode(Program.peer(PeerServer.REDIS_8_6), "secret");
        meet(cairn, redis);
        awaitDelivery(cairn, redis, "there");
        awaitDelivery(redis, cairn, "back");
        cairn.awaitReply("bus_refused_connections:0", "INFO", "cluster");
    }

    @Test
    void aLinkIsOpenedAgainBeforeItsKeysAreUsedUp() throws IOException {
        Node sender = clusterNode(Program.CAIRN.withOptions("-Dcairn.bus.key.bytes=1000000"), "secret");
        Node receiver = clusterNode(IN_PROCESS, "secret");
        meet(sender, receiver);
        awaitDelivery(sender, receiver, "before");
        String before = outgoingLink(sender);
        awaitDelivery(sender, receiver, "x".repeat(1_000_000));
        Await.await("a new link", () -> !List.of("", before).contains(outgoingLink(sender)));
        awaitDelivery(sender, receiver, "after");
        sender.awaitReply("bus_refused_connections:0", "INFO", "cluster");
    }

    /** Returns the time at which the node has opened its link, or an empty text. */
    private static String outgoingLink(Node node) throws IOException {
        Matcher link = Pattern.compile("direction, to, node, \\w+, create-time, (\\d+)")
                .matcher(node.text("CLUSTER", "LINKS"));
        return link.find() ? link.group(1) : "";
    }

    @Test
    void theToolsNameARefusal() throws IOException {
        NodeGroup nodes = testbed.startClusterNodes(2, "--requirepass", "secret", "--masteruser", "absent");
        nodes.forEach(node -> node.logInAs("default", "secret"));
        meet(nodes.get(1), nodes.get(0));
        awaitRefusal(nodes.get(0), nodes.get(1), "wrong_password");
        String messages = CommandRun.of(
                        "cluster", "create", "--timeout", 1, "--shards", 2, "-a", "secret", nodes.get(0), nodes.get(1))
                .exited(1)
                .messages();
        assertTrue(messages.contains("(wrong_password)"), messages);
    }

    @Test
    void aMemberThatHasLoggedInMustAlwaysDoSo() throws IOException {
        NodeGroup nodes = testbed.startClusterNodes(2);
        Cluster.create(nodes, 2);
        Node first = nodes.get(0);
        Node second = nodes.get(1);
        setPassword(first, "secret");
        first.awaitReply("bus_nodes_without_login:" + second.id(), "INFO", "cluster");
        awaitDelivery(second, first, "while the password is introduced");
        setPassword(second, "secret");
        awaitNone(first, "bus_nodes_without_login");

        first.stop();
        second.stop();
        first.start();
        withPassword(second, "wrong").start();
        awaitRefusal(first, second, "wrong_password");
        second.text("CONFIG", "SET", "requirepass", "");
        awaitRefusal(first, second, "no_login");
        assertFalse(first.text("CLUSTER", "INFO").matches("(?s).*messages_received:[1-9].*"));
    }

    @Test
    void refusesAnUnrelatedClusterWhoseSlotsOverlap() throws IOException {
        NodeGroup real = testbed.startClusterNodes(1);
        NodeGroup test = testbed.startClusterNodes(2);
        Cluster.join(real, real.get(0)).awaitOk();
        Cluster.join(test, test.get(0)).awaitOk();
        test.get(0).text("CLUSTER", "BUMPEPOCH");
        real.get(0).text("SET", "key", "value");

        for (Node other : test) { // The second one has no slots itself.
            meet(other, real.get(0));
            awaitRefusal(real.get(0), other, "unrelated");
            awaitRefusal(other, real.get(0), "unrelated");
        }
        assertEquals("value", real.get(0).text("GET", "key"));
        real.get(0).awaitReply("cluster_known_nodes:1", "CLUSTER", "INFO");
    }

    @ParameterizedTest
    @MethodSource("io.cairn.testing.peer.PeerServer#ofTier")
    void anotherImplementationJoinsOnlyAnOpenBusButThenStays(PeerServer server) throws IOException {
        Node cairn = clusterNode(IN_PROCESS, "secret");
        Node peer = clusterNode(Program.peer(server), "secret");
        peer.text("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
        meet(cairn, peer);
        awaitRefusal(cairn, peer, "no_login");
        assertFalse(cairn.text("CLUSTER", "NODES").contains(peer.id()));

        cairn.text("CONFIG", "SET", OPEN_BUS, "no");
        cairn.awaitReply(peer.id(), "CLUSTER", "NODES");
        peer.awaitReply(cairn.id(), "CLUSTER", "NODES");
        cairn.stop();
        cairn.start().awaitAll(List.of("bus_login_required:1", "without_login:" + peer.id()), "INFO", "cluster");
        awaitDelivery(cairn, peer, "there");
        awaitDelivery(peer, cairn, "back");
        cairn.awaitReply("bus_refused_connections:0", "INFO", "cluster");
    }

    @Test
    void aGroupStaysConnectedThroughANewPasswordAndALostVolume() throws IOException {
        ConfiguredGroup group = new ConfiguredGroup(testbed, IN_PROCESS, new LoginSetup(true, false, true));
        NodeGroup nodes = group.nodes();
        Node primary = nodes.get(0);
        Node lost = nodes.get(2);
        Path file = Files.writeString(testbed.directory().resolve("password"), "fresh");
        String outdated = Files.readString(group.configFile(lost));
        tool("group", "password", "-p", primary.port(), "--password-file", file, "replica")
                .exited(0);

        // A node that has missed the first step logs in with the old password.
        Files.writeString(group.configFile(lost), outdated);
        group.restart(lost);
        awaitAllLoggedIn(nodes);
        tool("group", "password", "-p", primary.port(), "--password-file", file, "replica")
                .exited(0);
        tool("group", "password", "-p", primary.port(), "--password-file", file, "--finish", "replica")
                .exited(0);
        group.restart(nodes.get(1));
        awaitAllLoggedIn(nodes);

        lost.kill();
        LocalFiles.deleteRecursively(lost.directory());
        Files.writeString(group.configFile(lost), outdated);
        lost.start();
        awaitRefusal(primary, lost, "wrong_password");
        lost.kill();
        Files.writeString(group.configFile(lost), outdated.replace(initial("replica"), "fresh"));
        lost.start();
        tool("group", "create", primary, nodes.get(1), lost).exited(0);
        awaitNone(primary, "bus_refused_peers");
    }

    private static void awaitAllLoggedIn(NodeGroup nodes) throws IOException {
        for (Node node : nodes) {
            // A node has recorded the login before it shows a reply to its ping.
            Await.await(
                    node + " has heard from all others",
                    () -> node.text("GROUP", "NODES")
                            .lines()
                            .allMatch(line -> line.split(" ", -1)[4].equals("0") && line.contains(" connected")));
            String info = node.text("INFO", "cluster");
            assertTrue(info.contains("bus_refused_connections:0") && !info.contains("without_login"), info);
        }
    }

    /** The users that lock the operator out are shared, but the replication user is not. */
    @Test
    @Tag("full")
    void aLockOutLeavesTheBusConnected() throws IOException {
        ConfiguredGroup group = new ConfiguredGroup(testbed, IN_PROCESS, new LoginSetup(true, false, true));
        NodeGroup nodes = group.nodes();
        nodes.get(0).text("ACL", "SETUSER", "default", "off", "resetpass");
        group.restart(nodes.get(1));
        awaitAllLoggedIn(nodes);
        nodes.get(1).text("GROUP", "FAILOVER");
        nodes.get(1).awaitReply("myself,master", "GROUP", "NODES");
    }
}
