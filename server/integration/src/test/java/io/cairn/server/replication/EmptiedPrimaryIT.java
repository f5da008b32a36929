package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.DataSetId;
import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.Variant;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Sentinels;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restarts a primary without its data, and checks that its replica remains the last copy. */
class EmptiedPrimaryIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node cairn(String... directives) throws IOException {
        return testbed.add(Program.IN_PROCESS, directives);
    }

    private Node redis(PeerServer server) throws IOException {
        return testbed.add(Program.peer(server), "--appendonly", "no", "--repl-diskless-sync-delay", "0");
    }

    /** Starts both nodes, and waits until the replica has the primary's key. */
    private static Node attach(Node replica, Node primary) throws IOException {
        primary.start().text("SET", "precious", "1");
        replica.startAsReplicaOf(primary).awaitInfo("master_link_status:up");
        return replica;
    }

    private Path restartEmpty(Node primary) throws IOException {
        primary.kill();
        Path former = Files.move(
                primary.directory(),
                Files.createTempDirectory(testbed.directory(), "former").resolve("data"));
        Files.createDirectories(primary.directory());
        primary.start();
        return former;
    }

    private static void awaitRefusal(Node replica) throws IOException {
        replica.awaitReply("code=primary_refused", "INFO", "health");
        assertEquals("1", replica.text("GET", "precious"));
    }

    private static void awaitTwoAttempts(Node replica) throws IOException {
        long attempts = Long.parseLong(replica.field("master_total_sync_attempts"));
        Await.await(
                "further attempts", () -> Long.parseLong(replica.field("master_total_sync_attempts")) > attempts + 1);
    }

    private static List<Path> copies(Node node) throws IOException {
        Path replaced = node.directory().resolve("replaced");
        if (!Files.exists(replaced)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(replaced)) {
            return files.sorted().toList();
        }
    }

    @Test
    void refusesAnotherDataSetUntilThePrimaryHasItsDirectoryBack() throws IOException {
        Node primary = cairn();
        Node replica = attach(cairn(), primary);
        assertEquals(40, primary.field("data_set_id").length());
        assertEquals(primary.field("data_set_id"), replica.field("data_set_id"));

        Path former = restartEmpty(primary);
        primary.text("SET", "new", "1");
        awaitRefusal(replica);
        primary.awaitAll(List.of("code=replica_refuses", replica.address()), "INFO", "health");
        CommandRun status = CommandRun.of("status", "-h", "127.0.0.1", "-p", primary.port());
        assertNotEquals(0, status.status());
        assertTrue(status.out().contains(replica.address()), status.out());

        replica.stop();
        awaitRefusal(replica.startAsReplicaOf(primary));
        assertTrue(primary.text("INFO", "stats").contains("sync_full:0"));

        primary.stop();
        primary.directory(former).start();
        replica.awaitInfo("master_link_status:up", "link_full_resyncs:0");
        assertFalse(replica.text("INFO", "health").contains("problem"));
        assertFalse(primary.text("INFO", "health").contains("problem"));
    }

    @Test
    void followsWhenToldAndReportsTheCopyUntilItIsMoved() throws IOException {
        Node primary = cairn();
        Node replica = attach(cairn(), primary);
        String dataSet = replica.field("data_set_id");
        restartEmpty(primary);
        awaitRefusal(replica);

        replica.follow(primary);
        replica.awaitInfo("master_link_status:up", "data_set_id:" + primary.field("data_set_id"));
        assertEquals("0", replica.text("DBSIZE"));
        assertFalse(primary.text("INFO", "health").contains("replica_refuses"));
        replica.awaitAll(List.of("ready:1", "code=data_replaced"), "INFO", "health");

        Path recovered = Files.move(copies(replica).get(0), testbed.directory().resolve("recovered"));
        Node copy = cairn().directory(recovered).start();
        assertEquals("1", copy.text("GET", "precious"));
        assertEquals(dataSet, copy.field("data_set_id"));
        Await.await("a healthy replica", () -> !replica.text("INFO", "health").contains("problem"));

        primary.text("SET", "precious", "1");
        replica.awaitReply("1", "DBSIZE");
        restartEmpty(primary);
        awaitRefusal(replica); // the command has held for one sync only
    }

    /** Stops a node, and leaves its directory as release 1.5 had it. */
    private static void stopAndForgetDataSet(Node node) throws IOException {
        node.stop();
        DataDirectory data = DataDirectory.unlocked(node.directory());
        new DataSetId(data.generation(data.current().generation())).set(null);
    }

    @Test
    void upgradedNodesAgreeOnOneIdEvenIfEachHasNamedTheData() throws IOException {
        Node primary = cairn();
        Node replica = attach(cairn(), primary);
        stopAndForgetDataSet(replica);
        stopAndForgetDataSet(primary);
        assertNotEquals(primary.start().field("data_set_id"), replica.start().field("data_set_id"));
        primary.stop();
        primary.startAsReplicaOf(replica)
                .awaitInfo(
                        "master_link_status:up", "link_full_resyncs:0", "data_set_id:" + replica.field("data_set_id"));
    }

    @Test
    void upgradedReplicaWithoutAnIdRefusesAnEmptySnapshot() throws IOException {
        Node primary = cairn();
        Node replica = attach(cairn(), primary);
        stopAndForgetDataSet(replica);
        restartEmpty(primary);
        awaitRefusal(replica.startAsReplicaOf(primary));
        primary.text("SET", "new", "1");
        primary.stop();
        primary.start().awaitReply("code=replica_refuses", "INFO", "health");
        awaitRefusal(replica);
    }

    @Test
    void cacheFollowsAnEmptiedPrimary() throws IOException {
        Node primary = cairn();
        Node replica = attach(cairn("--replica-protect-data", "no"), primary);
        restartEmpty(primary);
        replica.awaitInfo("master_link_status:up", "data_set_id:" + primary.field("data_set_id"));
        assertEquals("0", replica.text("DBSIZE"));
        assertEquals(1, copies(replica).size());
        assertFalse(replica.text("INFO", "health").contains("problem"));
    }

    @Test
    void primaryThatIsLoadedFromItsDumpFileHasTheSameDataSet() throws IOException {
        Node primary = cairn();
        Node replica = attach(cairn(), primary);
        primary.text("SAVE");
        primary.stop();
        Path empty = Files.createDirectory(testbed.directory().resolve("empty"));
        Files.copy(primary.directory().resolve("dump.rdb"), empty.resolve("dump.rdb"));
        assertEquals(
                replica.field("data_set_id"), primary.directory(empty).start().field("data_set_id"));
        replica.awaitInfo("master_link_status:up", "link_full_resyncs:2");
        assertTrue(replica.text("INFO", "health").contains("code=data_replaced")); // the dump may be old
    }

    @Test
    void replicaThatIsSentToAnotherDataSetReportsItsCopy() throws IOException {
        Node replica = attach(cairn(), cairn());
        Node other = cairn().start();
        replica.follow(other);
        replica.awaitInfo("master_link_status:up", "data_set_id:" + other.field("data_set_id"));
        assertTrue(replica.text("INFO", "health").contains("code=data_replaced"));
    }

    @Test
    void replicaThatMovesBetweenWorkingShardsKeepsACopyWithoutAProblem() throws IOException {
        NodeGroup nodes = testbed.startClusterNodes(3);
        Cluster.create(nodes, 2);
        Node replica = nodes.get(2);
        nodes.get(0).text("SET", "b", "1");
        replica.awaitReply("1", "DBSIZE");
        replica.text("CLUSTER", "REPLICATE", nodes.get(1).id());
        replica.awaitInfo("master_link_status:up", "data_set_id:" + nodes.get(1).field("data_set_id"));
        assertEquals(1, copies(replica).size());
        assertFalse(replica.text("INFO", "health").contains("data_replaced"));
    }

    @Test
    void primaryDoesNotFollowTheEndOfItsOwnChain() throws IOException {
        Node primary = cairn();
        Node middle = attach(cairn(), primary);
        Node last = cairn().startAsReplicaOf(middle);
        last.awaitInfo("master_link_status:up");
        primary.follow(last);
        awaitTwoAttempts(primary);
        assertEquals("down", primary.field("master_link_status"));
        last.promote();
        primary.awaitInfo("master_link_status:up", "link_full_resyncs:0");
    }

    @Test
    void refusesARedisThatClientsHaveWrittenToBeforeItsFirstSnapshot() throws IOException {
        Node redis = redis(PeerServer.INSTALLED);
        Node replica = attach(cairn(), redis);
        redis.text("EVAL", "for i = 1, 99 do redis.call('SET', i, i) end return 1", 0);
        replica.awaitReply("100", "DBSIZE");
        replica.stop();
        restartEmpty(redis);
        redis.text("MSET", "a", 1, "b", 2);
        awaitRefusal(replica.startAsReplicaOf(redis));
    }

    @Test
    void stalePrimaryLeavesItsLostWritesOnTheReplicaAsAProblem() throws IOException {
        Node primary = cairn();
        Node replica = attach(cairn(), primary);
        primary.stop();
        Path stale = testbed.directory().resolve("stale");
        LiveDirectory.copy(primary.directory(), stale);
        primary.start().text("SET", "later", "1");
        replica.awaitReply("2", "DBSIZE");
        primary.stop();
        primary.directory(stale).start();

        replica.awaitInfo("master_link_status:up", "master_replid:" + primary.field("master_replid"));
        replica.awaitAll(List.of("ready:1", "code=writes_cut_off"), "INFO", "health");
        replica.stop();
        assertTrue(replica.startAsReplicaOf(primary).text("INFO", "health").contains("code=writes_cut_off"));
        LocalFiles.deleteRecursively(replica.directory().resolve("cut-off"));
        Await.await(
                "the end of the problem", () -> !replica.text("INFO", "health").contains("writes_cut_off"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @RotatedArguments(oneIn = 2)
    void refusesAnEmptySnapshotOfRedisWithoutAskingForAnother(boolean isValkey) throws IOException {
        Node redis = redis(isValkey ? PeerServer.VALKEY_9_1 : PeerServer.REDIS_8_6);
        Node replica = attach(cairn(), redis);
        String dataSet = replica.field("data_set_id");
        redis.text("SAVE");
        Path former = restartEmpty(redis);
        awaitRefusal(replica);

        redis.text("SET", "new", "1");
        replica.stop();
        awaitRefusal(replica.startAsReplicaOf(redis));
        String refused = redis.field("master_replid");
        redis.text("CONFIG", "SET", "repl-backlog-ttl", "1");
        Await.await("a new replication ID", () -> !redis.field("master_replid").equals(refused));
        replica.stop();
        awaitTwoAttempts(replica.startAsReplicaOf(redis));
        awaitRefusal(replica);
        assertTrue(redis.text("INFO", "stats").contains("sync_full:1\r"));

        redis.kill();
        redis.directory(former).start();
        replica.awaitInfo("master_link_status:up", "data_set_id:" + dataSet);
        assertFalse(Files.exists(replica.directory().resolve("RESYNC-GUARD")));
    }

    @Test
    void refusalHoldsIfRedisDeniesInfo() throws IOException {
        Node redis =
                redis(PeerServer.INSTALLED).with("--user", "sync", "on", ">secret", "+psync", "+replconf", "+ping");
        Node replica = attach(cairn("--masteruser", "sync", "--masterauth", "secret"), redis);
        restartEmpty(redis);
        awaitRefusal(replica);
        redis.text("SET", "new", "1");
        awaitTwoAttempts(replica);
        awaitRefusal(replica);
        assertTrue(redis.text("INFO", "stats").contains("sync_full:1\r"));
    }

    @Test
    void redisKeepsItsDataSetUntilAnEmptyOneIsAccepted() throws IOException {
        Node redis = redis(PeerServer.INSTALLED).with("--appendonly", "yes", "--appendfsync", "always");
        Node replica = attach(cairn(), redis);
        String dataSet = replica.field("data_set_id");
        redis.kill();
        redis.start();
        replica.awaitInfo("master_link_status:up", "link_full_resyncs:2", "data_set_id:" + dataSet);

        restartEmpty(redis);
        awaitRefusal(replica);
        replica.follow(redis);
        replica.awaitInfo("master_link_status:up");
        assertEquals("0", replica.text("DBSIZE"));
        assertNotEquals(dataSet, replica.field("data_set_id"));
    }

    @Test
    void acceptsTheEmptySnapshotOfARedisThatWasFlushed() throws IOException {
        Node redis = redis(PeerServer.INSTALLED).with("--repl-backlog-size", "16384");
        Node replica = attach(cairn(), redis);
        replica.stop();
        for (int i = 0; i < 4; i++) {
            redis.text("SET", "filler", "x".repeat(100_000));
        }
        redis.text("FLUSHALL");
        replica.startAsReplicaOf(redis).awaitInfo("master_link_status:up", "link_full_resyncs:1");
        assertEquals("0", replica.text("DBSIZE"));
        assertEquals(List.of(), copies(replica));
    }

    @Test
    void sentinelsLeaveTheRefusingReplicasAloneAndCanPromoteOne() throws IOException {
        Node primary = cairn();
        NodeGroup replicas = NodeGroup.of(attach(cairn(), primary), cairn().startAsReplicaOf(primary));
        Sentinels sentinels = new Sentinels(
                testbed.add(1, Program.sentinel(PeerServer.INSTALLED)).start());
        sentinels.shortenPeriods(200);
        replicas.get(1).awaitInfo("master_link_status:up");
        sentinels.monitor(primary, "down-after-milliseconds", 600_000);

        restartEmpty(primary);
        for (Node replica : replicas) {
            awaitRefusal(replica);
            awaitTwoAttempts(replica);
            awaitRefusal(replica);
        }
        sentinels.nodes().get(0).awaitReply("OK", "SENTINEL", "FAILOVER", Sentinels.NAME);
        Node promoted = replicas.awaitOne("a promotion", Node::isPrimary);
        for (Node node : replicas.plus(List.of(primary)).without(promoted)) {
            node.awaitInfo("master_port:" + promoted.port(), "master_link_status:up");
            assertEquals("1", node.text("GET", "precious"));
        }
    }

    @Test
    @Variant
    void sentinelDoesNotMakeTheLastCopyFollowTheSuccessorOfARefusedPrimary() throws IOException {
        Node primary = cairn();
        Node keeper = attach(cairn(), primary);
        restartEmpty(primary);
        awaitRefusal(keeper);
        Node successor = cairn().startAsReplicaOf(primary);
        successor.awaitInfo("master_link_status:up");
        successor.promote();

        try (RespClient sentinel = keeper.connect()) {
            sentinel.succeed("CLIENT", "SETNAME", "sentinel-0123abcd-cmd");
            sentinel.succeed("REPLICAOF", "127.0.0.1", successor.port());
        }
        awaitRefusal(keeper);
        keeper.stop();
        keeper.start().awaitInfo("master_port:" + successor.port());
        awaitRefusal(keeper);

        keeper.follow(successor);
        keeper.awaitReply("0", "DBSIZE");
    }

    /** Sentinel takes a replica that an operator has promoted for a misconfigured one, and converts it back. */
    @Test
    @Variant
    void sentinelDoesNotEmptyTheLastCopyAfterItsPromotion() throws IOException {
        Node primary = cairn();
        Node keeper = attach(cairn(), primary);
        restartEmpty(primary);
        awaitRefusal(keeper);
        keeper.promote();

        try (RespClient sentinel = keeper.connect()) {
            sentinel.succeed("CLIENT", "SETNAME", "sentinel-0123abcd-cmd");
            sentinel.succeed("REPLICAOF", "127.0.0.1", primary.port());
        }
        awaitRefusal(keeper);
    }

    @Test
    @Variant
    void electionDoesNotMakeTheLastCopyFollowTheSuccessorOfARefusedPrimary() throws IOException {
        NodeGroup nodes = testbed.startClusterNodes(3);
        Cluster.create(nodes, 1);
        Node primary = nodes.get(0);
        Node keeper = nodes.get(1);
        Node successor = nodes.get(2);
        primary.text("SET", "precious", "1");
        keeper.awaitReply("1", "DBSIZE");
        successor.awaitReply("1", "DBSIZE");
        primary.stop();
        Path empty = Files.createDirectory(testbed.directory().resolve("empty"));
        Files.copy(primary.directory().resolve("nodes.conf"), empty.resolve("nodes.conf"));
        primary.directory(empty).start();
        keeper.awaitReply("code=primary_refused", "INFO", "health");
        successor.text("CLUSTER", "REPLICATE", primary.id());
        successor.awaitReply("0", "DBSIZE");
        successor.awaitInfo("master_link_status:up");

        successor.text("CLUSTER", "FAILOVER", "TAKEOVER");
        keeper.awaitInfo("master_port:" + successor.port());
        keeper.awaitReply("code=primary_refused", "INFO", "health");
        assertEquals("1", keeper.text("DBSIZE"));
    }

    @Test
    void clusterReplicaRefusesAPrimaryThatHasKeptOnlyItsNodesFile() throws IOException {
        NodeGroup nodes = testbed.startClusterNodes(2);
        Cluster.create(nodes, 1);
        Node primary = nodes.get(0);
        Node replica = nodes.get(1);
        primary.text("SET", "precious", "1");
        replica.awaitReply("1", "DBSIZE");
        primary.stop();
        Path empty = Files.createDirectory(testbed.directory().resolve("empty"));
        Files.copy(primary.directory().resolve("nodes.conf"), empty.resolve("nodes.conf"));
        primary.directory(empty).start();
        replica.awaitReply("code=primary_refused", "INFO", "health");

        replica.stop();
        awaitTwoAttempts(replica.start());
        replica.awaitReply("code=primary_refused", "INFO", "health");
        assertEquals("1", replica.text("DBSIZE"));

        replica.text("CLUSTER", "REPLICATE", primary.id());
        replica.awaitInfo("master_link_status:up");
        assertEquals("0", replica.text("DBSIZE"));
        assertEquals(1, copies(replica).size());
    }
}
