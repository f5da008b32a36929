package io.cairn.server.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.PreviousRelease;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Upgrades nodes with a password from the {@link PreviousRelease}, and goes back. A
 * failover after each restart shows that the two releases log in to each other on the bus. Each release starts from the file that the other one has written
 * with CONFIG REWRITE.
 */
class BusLoginUpgradeIT {
    private static final String[] OPTIONS = {
        "--requirepass", "secret", "--masterauth", "secret", "--shutdown-timeout", "0"
    };

    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** The number of increments of the key {@code b}, of which each new primary makes one. */
    private long increments;

    private NodeGroup start(List<Program> programs, String... directives) throws IOException {
        NodeGroup nodes = testbed.add(programs, directives);
        for (Node node : nodes) {
            node.withConfigFile().logInAs("default", "secret");
            if (node.isCairn()) {
                node.with("--cluster-manual-failover-timeout", "" + Await.PATIENCE_MILLIS);
            }
        }
        return nodes.start();
    }

    @Test
    void aGroup() throws IOException {
        upgradeGroupAndGoBack(OPTIONS);
    }

    @Test
    void aGroupThatDoesNotShareItsSettings() throws IOException {
        upgradeGroupAndGoBack(Stream.concat(Stream.of(OPTIONS), Stream.of("--group-share-settings", "no"))
                .toArray(String[]::new));
    }

    private void upgradeGroupAndGoBack(String... options) throws IOException {
        Program release = PreviousRelease.program();
        NodeGroup nodes = start(List.of(release, release, release), Presets.group(Presets.NEVER_MILLIS, options));
        CommandRun.withPassword("secret", "group", "create", nodes.get(0), nodes.get(1), nodes.get(2))
                .exited(0);
        upgradeAndGoBack(nodes, release);
    }

    @Test
    void aCluster() throws IOException {
        Program release = PreviousRelease.program();
        NodeGroup nodes = start(List.of(release, release), Presets.cluster(Presets.NEVER_MILLIS, OPTIONS));
        Cluster.create(nodes, 1);
        upgradeAndGoBack(nodes, release);
    }

    /** Redis is a primary, and must vote in each failover of the other shard. */
    @Test
    void aClusterWithRedis() throws IOException {
        Program release = PreviousRelease.program();
        Program redis = Program.peer(PeerServer.REDIS_8_6);
        NodeGroup nodes = start(List.of(release, redis, release), Presets.cluster(2_000, OPTIONS));
        NodeGroup cairn = nodes.without(nodes.get(1));
        cairn.configure("cluster-bus-port-protected-mode", "no"); // Redis cannot log in, so it joins only this way.
        Cluster.create(nodes, 2);
        cairn.configure("cluster-bus-port-protected-mode", "yes");
        upgradeAndGoBack(cairn, release);
    }

    /** Release 2.0 has recorded each certificate as a login, and asks for none over TLS. */
    @Test
    void aClusterWithTlsAndRedis() throws IOException, GeneralSecurityException {
        Path directory = testbed.directory();
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(directory, "node", authority.issue("node"));
        Program release = PreviousRelease.program();
        NodeGroup nodes = testbed.add(
                List.of(release, release, Program.peer(PeerServer.REDIS_8_6)),
                Presets.cluster(Presets.NEVER_MILLIS, OPTIONS));
        for (Node node : nodes) {
            node.with(TestAuthority.directives(directory, "node").toArray(String[]::new))
                    .with("--tls-port", "" + FreePort.find(), "--tls-cluster", "yes")
                    .logInAs("default", "secret");
        }
        nodes.start();
        Node first = nodes.get(0);
        Node second = nodes.get(1);
        for (Node other : nodes.without(first)) {
            first.text("CLUSTER", "MEET", "127.0.0.1", other.port(), other.busPort());
        }
        awaitMessagesBetweenAll(nodes);

        restart(first, Program.CAIRN, nodes);
        first.awaitAll(
                List.of(
                        "code=bus_member_without_login",
                        second.id(),
                        nodes.get(2).id()),
                "INFO",
                "health");
        restart(second, Program.CAIRN, nodes);
        Await.await("a login", () -> !first.text("INFO", "cluster").contains(second.id()));
        restart(second, release, nodes);
        first.awaitReply(second.id(), "INFO", "cluster");
        restart(first, release, nodes);
    }

    private static void restart(Node node, Program program, NodeGroup nodes) throws IOException {
        node.stop();
        node.program(program).start();
        awaitMessagesBetweenAll(nodes);
    }

    private static void awaitMessagesBetweenAll(NodeGroup nodes) throws IOException {
        for (Node to : nodes) {
            for (Node from : nodes.without(to)) {
                try (RespClient subscriber = to.connect()) {
                    String message = UUID.randomUUID().toString();
                    subscriber.succeed("SUBSCRIBE", "news");
                    Await.await("a message from " + from + " to " + to, () -> {
                        from.text("PUBLISH", "news", message);
                        return Node.format(subscriber.call("PING")).contains(message);
                    });
                }
            }
        }
    }

    /** The first node of the shard is its primary. */
    private void upgradeAndGoBack(NodeGroup shard, Program release) throws IOException {
        shard.get(0).awaitReply("OK", "SET", "b", "0");
        configureAndRewrite(shard, "former", "77");
        replaceAll(shard, Program.CAIRN);
        requireConfiguration(shard, "[default, former]", "77");
        configureAndRewrite(shard, "current", "88");
        for (Node node : shard) {
            String info = node.text("INFO", "cluster");
            assertTrue(info.contains("bus_refused_connections:0"), info);
            for (Node other : shard) {
                String id = other.id();
                Await.await(
                        other + " logs in",
                        () -> !Await.field(node.text("INFO", "cluster"), "bus_nodes_without_login")
                                .contains(id));
            }
        }

        replaceAll(shard, release);
        requireConfiguration(shard, "[current, default, former]", "88");
        assertEquals(Long.toString(increments), shard.get(0).text("GET", "b"));
    }

    /** Adds a user and changes a directive. The replicas of a group that shares them get both from the primary. */
    private static void configureAndRewrite(NodeGroup shard, String user, String slowlogLength) throws IOException {
        for (Node node : shard) {
            if (node.isPrimary()
                    || !node.text("CONFIG", "GET", "group-share-settings").contains("yes")
                    || !node.busCommand().equals("GROUP")) {
                assertEquals("OK", node.text("ACL", "SETUSER", user, "on", ">" + user, "~*", "+get"));
                assertEquals("OK", node.text("CONFIG", "SET", "slowlog-max-len", slowlogLength));
            }
            node.awaitReply(slowlogLength, "CONFIG", "GET", "slowlog-max-len");
            assertEquals("OK", node.text("CONFIG", "REWRITE"));
        }
    }

    private static void requireConfiguration(NodeGroup shard, String users, String slowlogLength) throws IOException {
        for (Node node : shard) {
            assertEquals(users, node.text("ACL", "USERS"));
            assertEquals("[slowlog-max-len, " + slowlogLength + "]", node.text("CONFIG", "GET", "slowlog-max-len"));
            try (RespClient anonymous = new RespClient(node.port())) {
                assertTrue(String.valueOf(anonymous.call("GET", "b")).contains("NOAUTH"));
            }
        }
    }

    /** Replaces the last node first, and makes each the primary, so that the first node is the primary again in the end. */
    private void replaceAll(NodeGroup shard, Program program) throws IOException {
        for (int i = shard.size() - 1; i >= 0; i--) {
            Node node = shard.get(i);
            node.stop();
            node.program(program).start();
            shard.awaitInSync(shard.size() - 1);
            for (Node other : shard.without(node)) {
                awaitAnswer(node, other);
                awaitAnswer(other, node);
            }
            if (node.busCommand().equals("GROUP")) {
                shard.awaitOne("the primary", Node::isPrimary).awaitCounting(2);
            }
            assertEquals("OK", node.reply(node.busCommand(), "FAILOVER"));
            node.awaitReply("myself,master", node.busCommand(), "NODES");
            shard.awaitInSync(shard.size() - 1);
            assertEquals(++increments, node.call("INCR", "b"));
            assertEquals("0", Await.field(node.text("INFO", "stats"), "sync_full"), "the full resyncs from " + node);
        }
    }

    private static void awaitAnswer(Node from, Node to) throws IOException {
        String line = "(?ms).*^" + to.id() + " \\S+ (master|slave) \\S+ 0 \\S+ \\S+ connected.*";
        Await.await(
                to + " answers " + from,
                () -> from.ask(from.busCommand(), "NODES").matches(line));
    }
}
