package io.cairn.server.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.config.ConfigException;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RawClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Creates standalone groups, converts other setups to them and back, and refuses nodes that do not belong. */
class GroupIT {
    private static final String[] GROUP = Presets.group(Presets.NEVER_MILLIS, "--shutdown-timeout", "0");

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @Test
    @Tag("smoke")
    void looksLikeAStandaloneServerAndReportsItsHealth() throws Exception {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, GROUP).start();
        Node primary = nodes.get(0);
        Node replica = nodes.get(1);
        assertEquals("[min-replicas-to-ack, 1]", primary.text("CONFIG", "GET", "min-replicas-to-ack"));
        primary.awaitAll(List.of("ready:0", "code=joining"), "INFO", "health");
        StandaloneGroup.create(nodes).awaitHealthy();
        try (RespClient client = primary.connect();
                RespClient subscriber = replica.connect()) {
            client.succeed("SELECT", 1);
            client.succeed("MSET", "a", 1, "b", 2);
            assertEquals("3", client.text("EVAL", "return redis.call('GET', 'a') + redis.call('GET', 'b')", 0));
            subscriber.succeed("SUBSCRIBE", "news");
            client.succeed("PUBLISH", "news", "first");
            client.succeed("PUBLISH", "news", "second");
            assertEquals("[message, news, first]", Endpoint.format(subscriber.receive()));
            assertEquals("[message, news, second]", Endpoint.format(subscriber.receive()));
        }
        primary.awaitAll(List.of("redis_mode:standalone", "cluster_enabled:0", "group_state:ok"), "INFO");
        assertContains("cluster support disabled", primary.reply("CLUSTER", "NODES"));
        assertContains("use GROUP FAILOVER", replica.reply("REPLICAOF", "NO", "ONE"));
        assertContains("use GROUP FAILOVER", primary.reply("FAILOVER"));
        assertContains("already knows the primary", replica.reply("GROUP", "CREATE"));
        for (Node node : nodes.without(primary)) { // A replica reports a problem until it has the final membership.
            Await.await("the replica counts", () -> !node.info().contains("not_counting_reason"));
        }
        assertContains(
                "standalone group, 3 nodes",
                CommandRun.of("status", "-h", "127.0.0.1", "-p", replica.port())
                        .exited(0)
                        .out());

        int metricsPort = FreePort.find();
        replica.text("CONFIG", "SET", "metrics-port", metricsPort);
        assertEquals(503, httpStatus(metricsPort, "/primary"));
        new StandaloneGroup(nodes).failOver(replica);
        Await.await("the new primary passes the probe", () -> httpStatus(metricsPort, "/primary") == 200);

        replica.text("ACL", "SETUSER", "default", "-lolwut"); // the replication user, which is not shared
        primary.awaitAll(List.of("code=users_differ", replica.address()), "INFO", "health");
        nodes.forEach(node -> node.ask("ACL", "SETUSER", "default", "-lolwut"));
        new StandaloneGroup(nodes).awaitHealthy();
    }

    @Test
    void aGroupUnderSentinelConvertsAndGoesBackWithoutAFullResync() throws Exception {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, Presets.patient(1));
        Node primary = nodes.get(1).start();
        for (Node replica : nodes.without(primary)) {
            replica.with("--replicaof", "127.0.0.1", "" + primary.port()).start();
        }
        primary.awaitCounting(2);
        primary.text("SET", "before", 1);
        String members = primary.field("quorum_member_ids");
        for (Node node : List.of(nodes.get(0), nodes.get(2), primary)) {
            node.stop();
            node.with(GROUP).start();
            primary.awaitCounting(2);
            primary.text("INCR", "during");
        }
        StandaloneGroup group = StandaloneGroup.create(nodes);
        assertEquals(primary, group.awaitHealthy());
        assertEquals(members, primary.field("quorum_member_ids"));
        assertContains("sync_full:0", primary.text("INFO", "stats"));
        Node successor = nodes.get(0);
        group.failOver(successor);
        successor.stop();
        successor.start(); // Its replicaof directive is outdated now.
        assertEquals(successor, group.awaitHealthy());
        successor.text("SET", "after", 1);

        for (Node node : nodes) {
            node.stop();
        }
        assertContains(
                "belongs to a standalone group",
                assertThrows(ConfigException.class, () -> primary.start("--group-enabled", "no"))
                        .getMessage());
        for (Node node : nodes) {
            Files.delete(node.directory().resolve("group.conf"));
            node.with("--group-enabled", "no");
        }
        successor.start("--replicaof", "no", "one");
        for (Node replica : nodes.without(successor)) {
            replica.startAsReplicaOf(successor);
        }
        successor.awaitCounting(2);
        assertEquals(members, successor.field("quorum_member_ids"));
        assertEquals("[1, 3, 1]", successor.text("MGET", "before", "during", "after"));
        assertContains("sync_full:0", successor.text("INFO", "stats"));
    }

    @Test
    void takesOverFromRedis() throws Exception {
        Node redis = testbed.add(Program.peer(PeerServer.REDIS_8_6)).start();
        redis.text("EVAL", "redis.call('SELECT', 1) return redis.call('SET', 'key', 'value')", 0);
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, GROUP);
        for (Node node : nodes) {
            node.startAsReplicaOf(redis);
        }
        redis.text("CONFIG", "SET", "repl-ping-replica-period", 3600);
        testbed.nodes().awaitInSync(3);
        StandaloneGroup.tryCreate(nodes).exited(1).assertOneLine("REPLICAOF NO ONE");
        Node heir = nodes.get(2);
        heir.promote();
        assertEquals(heir, StandaloneGroup.create(nodes).awaitHealthy());
        assertEquals("value", heir.text("EVAL", "redis.call('SELECT', 1) return redis.call('GET', 'key')", 0));
        assertContains("sync_full:0", heir.text("INFO", "stats"));
    }

    @Test
    void refusesToOverwriteAReplicaWithUnrelatedData() throws Exception {
        Node source = testbed.add(Program.IN_PROCESS).start();
        source.text("SET", "key", "value");
        NodeGroup nodes = testbed.add(2, Program.IN_PROCESS, GROUP);
        nodes.get(0).with("--min-replicas-to-ack", "0").start().text("SET", "stray", 1);
        nodes.get(1).startAsReplicaOf(source);
        nodes.get(1).awaitAll(List.of("db0:keys=1"), "INFO", "keyspace");
        assertContains(
                "does not come from", StandaloneGroup.tryCreate(nodes).exited(1).messages());
        assertEquals("value", nodes.get(1).text("GET", "key"));
    }

    @Test
    void refusesASeedNodeThatLacksWritesOfAReplicaButNotOneThatLacksHeartbeats() throws Exception {
        Node source = testbed.add(Program.IN_PROCESS, "--repl-ping-replica-period", "1")
                .start();
        source.text("SET", "old", 1);
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, GROUP);
        for (Node node : nodes) {
            node.startAsReplicaOf(source).awaitReply("db0:keys=1", "INFO", "keyspace");
        }
        Node lagging = nodes.get(0);
        Node heir = nodes.get(1);
        Node other = nodes.get(2);
        lagging.promote();
        source.text("SET", "new", 2);
        heir.awaitReply("db0:keys=2", "INFO", "keyspace");
        assertContains(
                heir.address() + " has newer writes",
                StandaloneGroup.tryCreate(nodes).exited(1).messages());

        heir.promote();
        lagging.follow(heir);
        long end = Long.parseLong(heir.field("second_repl_offset"));
        Await.await("a later heartbeat", () -> Long.parseLong(other.field("master_repl_offset")) > end);
        lagging.awaitReply("db0:keys=2", "INFO", "keyspace");
        assertEquals(heir, StandaloneGroup.create(nodes).awaitHealthy());
        assertEquals("[1, 2]", heir.text("MGET", "old", "new"));
        assertEquals("1", heir.text("GROUP", "WRITES-AFTER", -1));
        assertEquals("0", heir.text("GROUP", "WRITES-AFTER", Long.MAX_VALUE));
    }

    @Test
    void growsFromAStandaloneDirectoryAndFromBackups() throws Exception {
        Path archive = testbed.directory().resolve("archive");
        Node first = testbed.add(Program.IN_PROCESS, "--archive-dir", archive.toString())
                .start();
        first.text("SET", "key", "value");
        first.stop();
        first.with(GROUP).start();
        Node second = testbed.add(Program.IN_PROCESS, GROUP).start();
        assertContains(
                "only with three nodes",
                StandaloneGroup.tryCreate(List.of(second, first)).exited(0).messages());
        CommandRun.of("backup", "take", "-h", "127.0.0.1", "-p", first.port()).exited(0);

        Node third = testbed.add(Program.IN_PROCESS, GROUP);
        CommandRun.of("backup", "restore", archive, third.directory(), "--as-replica")
                .exited(0);
        assertContains("until it has joined its group", third.start().reply("GET", "key"));
        StandaloneGroup group = StandaloneGroup.create(NodeGroup.of(first, second, third));
        assertEquals("0", third.field("link_full_resyncs"));
        group.failOver(third);
        assertEquals("value", third.text("GET", "key"));

        NodeGroup restored = testbed.add(2, Program.IN_PROCESS, GROUP);
        CommandRun.of("backup", "restore", archive, restored.get(1).directory()).exited(0);
        StandaloneGroup.create(restored.start());
        assertEquals("value", restored.get(1).text("GET", "key"));
    }

    @Test
    void refusesClusterNodesAndOtherGroups() throws Exception {
        Node member = testbed.add(Program.CAIRN, GROUP).start();
        Node clusterNode = testbed.add(Program.CAIRN, Presets.cluster(Presets.NEVER_MILLIS))
                .start();
        Node stranger = testbed.add(Program.IN_PROCESS, GROUP).start();
        StandaloneGroup.tryCreate(List.of(member, clusterNode)).exited(1).assertOneLine("is a cluster node");
        CommandRun.of("cluster", "create", member, stranger).exited(1).assertOneLine("cairn group create");
        member.text("GROUP", "MEET", "127.0.0.1", clusterNode.port(), clusterNode.busPort());
        Await.awaitText("the peer is a node of a standalone group", clusterNode::log);
        clusterNode.text("CLUSTER", "MEET", "127.0.0.1", member.port(), member.busPort());
        Await.awaitText("the peer is a cluster node", member::log);

        member.text("GROUP", "CREATE");
        stranger.text("GROUP", "CREATE");
        StandaloneGroup.tryCreate(List.of(member, stranger)).exited(1).assertOneLine("belongs to another");
        stranger.text("GROUP", "MEET", "127.0.0.1", member.port(), member.busPort());
        Await.awaitText("the peer belongs to another group", member::log);
        assertTrue(member.isPrimary() && stranger.isPrimary());
    }

    @Test
    void refusesContradictoryDirectives() throws Exception {
        Node node = testbed.add(Program.IN_PROCESS);
        assertContains(
                "needs group-enabled",
                assertThrows(ConfigException.class, () -> node.start("--primary-port", "1"))
                        .getMessage());
        node.with(GROUP);
        assertContains(
                "exclude each other",
                assertThrows(ConfigException.class, () -> node.start("--cluster-enabled", "yes"))
                        .getMessage());
        assertContains(
                "needs a tls-port",
                assertThrows(ConfigException.class, () -> node.start("--primary-tls-port", "1"))
                        .getMessage());
    }

    private static int httpStatus(int port, String path) throws IOException {
        try (RawClient client = new RawClient(port)) {
            client.send("GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
            return Integer.parseInt(client.readAll().split(" ", 3)[1]);
        }
    }

    static void assertContains(String part, String text) {
        assertTrue(text.contains(part), text);
    }
}
