package io.cairn.server.replication;

import static io.cairn.testing.nodes.Program.IN_PROCESS;
import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Peer;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the failover protocol between servers outside a cluster: who counts, promotions, and lost tails. */
class QuorumIT {
    private static final Object NOREPLICAS = new RespClient.Failure("NOREPLICAS Not enough good replicas to write.");

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node node(int acks, String... directives) throws IOException {
        return testbed.add(IN_PROCESS, Presets.patient(acks, directives));
    }

    private static void write(Node primary, String value) throws IOException {
        assertEquals("OK", primary.call("SET", "key", value));
    }

    private static void awaitValue(Node replica, String value) throws IOException {
        await(
                "the replica has " + value,
                () -> replica.call("GET", "key") instanceof byte[] bytes
                        && new String(bytes, StandardCharsets.UTF_8).equals(value));
    }

    @Test
    void countsOnlyDirectReplicasThatCanBePromoted() throws Exception {
        Node primary = node(1).start();
        Node passive = node(1, "--replica-priority", "0").startAsReplicaOf(primary);
        node(0, "--backup-follower", "yes").startAsReplicaOf(primary);
        node(0, "--engine", "memory", "--wal", "no").startAsReplicaOf(primary);
        Node chained = node(1).startAsReplicaOf(passive);
        try (Peer redis = Peer.startInstalled();
                RespClient toRedis = new RespClient(redis.port())) {
            toRedis.succeed("REPLICAOF", "127.0.0.1", primary.port());
            primary.awaitInfo(
                    "reason=priority_0",
                    "reason=no_wal",
                    "reason=backup_follower",
                    "reason=unsupported",
                    "counting_replicas:0");
            chained.awaitInfo("master_link_status:up", "slave_priority:0");
            assertEquals(NOREPLICAS, primary.call("SET", "key", "refused"));

            passive.call("CONFIG", "SET", "replica-priority", "7");
            primary.awaitCounting(1);
            assertEquals(0L, primary.call("EXISTS", "key"));
            write(primary, "1");
            passive.awaitInfo("slave_priority:7");
            awaitValue(chained, "1");
            await("Redis has the write", () -> toRedis.call("EXISTS", "key").equals(1L));
            assertFalse(toRedis.text("INFO", "errorstats").contains("errorstat_"), "Redis got an unknown command");

            passive.call("CONFIG", "SET", "replica-priority", "0");
            primary.awaitInfo("quorum_state:no_replicas");
            assertEquals(NOREPLICAS, primary.call("SET", "key", "refused"));
        }
    }

    @Test
    void isSwitchedOnAndOffAtRunTime() throws Exception {
        Node primary = node(0).start();
        Node replica = node(0, "--appendfsync", "always").startAsReplicaOf(primary);
        write(primary, "1");
        awaitValue(replica, "1");
        assertFalse(Files.exists(primary.directory().resolve("quorum")));
        assertFalse(Files.exists(replica.directory().resolve("quorum")));

        primary.call("CONFIG", "SET", "min-replicas-to-ack", "1");
        primary.awaitCounting(1);
        write(primary, "2");
        assertEquals("1", replica.field("master_total_sync_attempts"));
        replica.stop();
        primary.awaitInfo("quorum_state:no_replicas", "quorum_waits_for:");
        assertEquals(NOREPLICAS, primary.call("SET", "key", "refused"));

        primary.call("CONFIG", "SET", "min-replicas-to-ack", "0");
        write(primary, "3");
        awaitValue(replica.startAsReplicaOf(primary), "3");
        assertFalse(replica.info().contains("repl_epoch"));
    }

    @Test
    void primaryThatRestartsAfterATimeWithoutReplicasResumesItsGroup() throws Exception {
        Node primary = node(1).start();
        Node replica = node(1).startAsReplicaOf(primary);
        primary.awaitCounting(1);
        replica.stop();
        primary.call("CONFIG", "SET", "min-replicas-to-ack", "0");
        write(primary, "1");
        primary.stop();

        replica.startAsReplicaOf(primary.start());
        primary.awaitCounting(1);
        assertEquals("1", primary.text("GET", "key"));
        awaitValue(replica, "1");
    }

    @Test
    void promotedReplicaFetchesWhatOnlyTheOtherOneHas() throws Exception {
        Node primary = node(1).start();
        Node behind = node(1).startAsReplicaOf(primary);
        Node ahead = node(1).startAsReplicaOf(primary);
        primary.awaitCounting(2);
        behind.awaitInfo("quorum_members:3");
        behind.stop();
        write(primary, "acknowledged");
        primary.stop();

        behind.startAsReplicaOf(primary).promote();
        behind.awaitInfo("role:master", "quorum_state:electing", ahead.field("repl_node_id"));
        assertEquals(NOREPLICAS, behind.call("SET", "key", "refused"));
        behind.call("PUBLISH", "channel", "x".repeat(1000)); // this must not count as progress
        ahead.follow(behind);
        behind.awaitCounting(1);
        assertEquals("acknowledged", behind.text("GET", "key"));
        write(behind, "later");

        assertEquals(NOREPLICAS, primary.start().call("SET", "key", "refused"));
        primary.follow(behind);
        awaitValue(primary, "later");
        behind.awaitCounting(2);
    }

    @Test
    void emptiedOrRestoredPrimaryRecoversFromItsReplica() throws Exception {
        Node primary = node(1).start();
        Node replica = node(1).startAsReplicaOf(primary);
        primary.awaitCounting(1);
        write(primary, "1");
        Path backup = testbed.directory().resolve("backup");
        LiveDirectory.copy(primary.directory(), backup);
        write(primary, "2");

        for (Path directory : List.of(backup, testbed.directory().resolve("empty"))) {
            primary.stop();
            primary.directory(directory);
            primary.start().awaitCounting(1);
            assertEquals("2", primary.text("GET", "key"));
            write(primary, "2");
            assertEquals("0", replica.field("link_full_requested"));
            assertEquals("2", replica.text("GET", "key"));
        }
    }

    @Test
    void replicaKeepsItsDataFromAnEmptiedPrimaryWithoutAQuorum() throws Exception {
        Node primary = node(1).start();
        Node replica = node(1).startAsReplicaOf(primary);
        primary.awaitCounting(1);
        write(primary, "1");
        primary.stop();
        primary.directory(testbed.directory().resolve("empty"));
        primary.start("--min-replicas-to-ack", "0");
        replica.awaitInfo("link_refused_reason:");
        awaitValue(replica, "1");

        assertTrue(replica.text("INFO", "health").contains("QUORUM LEAVE"));
        replica.promote();
        replica.follow(primary);
        replica.awaitInfo("link_refused_reason:");
        awaitValue(replica, "1");

        assertEquals("OK", replica.call("QUORUM", "LEAVE"));
        replica.awaitInfo("master_link_status:up");
        assertEquals(0L, replica.call("DBSIZE"));
    }

    @Test
    void emptiedPrimaryRecoversAtAnotherAddressButAnUnrelatedOneDoesNot() throws Exception {
        Node primary = node(1).start();
        Node replica = node(1).startAsReplicaOf(primary);
        primary.awaitCounting(1);
        write(primary, "1");
        primary.stop();

        Node unrelated = node(1).start("--min-replicas-to-ack", "0");
        write(unrelated, "unrelated");
        unrelated.stop();
        replica.follow(unrelated.start());
        replica.awaitInfo("link_refused_reason:");
        awaitValue(replica, "1");
        assertTrue(unrelated.text("INFO", "health").contains("code=reads_held"));
        unrelated.call("CONFIG", "SET", "min-replicas-to-ack", "0");
        assertEquals("unrelated", unrelated.text("GET", "key"));

        Node elsewhere = node(1).start();
        replica.follow(elsewhere);
        elsewhere.awaitCounting(1);
        assertEquals("1", elsewhere.text("GET", "key"));
    }

    @Test
    void outdatedConfigurationDoesNotOverruleTheGroup() throws Exception {
        Node first = node(1).start();
        Node second = node(1).startAsReplicaOf(first);
        Node third = node(1).startAsReplicaOf(first);
        first.awaitCounting(2);
        second.awaitInfo("quorum_members:3");
        first.stop();
        second.promote();
        third.follow(second);
        second.awaitCounting(1);
        write(second, "1");
        second.stop();

        first.start("--min-replicas-to-ack", "0");
        assertEquals(NOREPLICAS, first.call("SET", "key", "refused"));
        third.follow(first);
        await(
                "the former primary has fetched the write and lowered N",
                () -> !first.info().contains("quorum_state"));
        assertEquals("1", first.text("GET", "key"));
        awaitValue(third, "1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @RotatedArguments(oneIn = 2)
    void overrideKeepsTheDataOfConnectedMembers(boolean lowersN) throws Exception {
        Node primary = node(1).start();
        Node connected = node(1).startAsReplicaOf(primary);
        Node absent = node(1).startAsReplicaOf(primary);
        primary.awaitCounting(2);
        assertTrue(primary.call("QUORUM", "FORCE") instanceof RespClient.Failure);
        String absentId = absent.field("repl_node_id");
        absent.stop();
        write(primary, "1");
        primary.awaitInfo("quorum_failover_lacks:" + absentId);
        assertTrue(primary.text("INFO", "health").contains("code=failover_impossible"));

        primary.stop();
        primary.directory(testbed.directory().resolve("empty"));
        primary.start().awaitInfo("quorum_state:electing", absentId, "quorum_holds_reads:1");
        assertTrue(primary.text("INFO", "health").contains("ready:0"));
        if (lowersN) {
            primary.call("CONFIG", "SET", "min-replicas-to-ack", "0");
            primary.call("CONFIG", "SET", "min-replicas-to-ack", "1");
        } else {
            assertEquals("OK", primary.call("QUORUM", "FORCE"));
        }
        primary.awaitCounting(1);
        assertEquals("1", primary.text("GET", "key"));
        awaitValue(connected, "1");
        awaitValue(absent.startAsReplicaOf(primary), "1");
        primary.awaitCounting(2);
    }

    @Test
    void replicaThatMissedTheSwitchFetchesInsteadOfBootstrappingAGroup() throws Exception {
        Node primary = node(0).start();
        Node current = node(1).startAsReplicaOf(primary);
        Node away = node(1).startAsReplicaOf(primary);
        write(primary, "1");
        awaitValue(away, "1");
        away.stop();
        primary.call("CONFIG", "SET", "min-replicas-to-ack", "1");
        primary.awaitCounting(1);
        write(primary, "2");
        primary.stop();

        assertEquals("0", away.startAsReplicaOf(primary).field("slave_priority"));
        away.promote();
        current.follow(away);
        away.awaitCounting(1);
        assertEquals("2", away.text("GET", "key"));
    }

    @Test
    void cloneOfARunningReplicaJoinsAsANewNode() throws Exception {
        Node primary = node(1).start();
        Node original = node(1).startAsReplicaOf(primary);
        primary.awaitCounting(1);
        write(primary, "1");
        String id = original.field("repl_node_id");
        Node clone = node(1);
        LiveDirectory.copy(original.directory(), clone.directory());
        Files.delete(clone.directory().resolve("quorum.id")); // a block-level clone has the same inode
        Files.createLink(
                clone.directory().resolve("quorum.id"), original.directory().resolve("quorum.id"));

        clone.startAsReplicaOf(primary);
        primary.awaitInfo("quorum_members:3", "counting_replicas:2");
        assertEquals(id, original.field("repl_node_id"));
        assertNotEquals(id, clone.field("repl_node_id"));
    }

    @Test
    void newClusterNodeAcceptsFunctionsUntilItHasSlots() throws Exception {
        try (RunningServer server = RunningServer.clusterNode("--min-replicas-to-ack", "1");
                RespClient client = new RespClient(server.port())) {
            assertEquals(List.of(), client.list("FUNCTION", "LIST"));
            client.succeed(
                    "FUNCTION", "LOAD", "#!lua name=library\nredis.register_function('one', function() return 1 end)");
            assertEquals(1, client.list("FUNCTION", "LIST").size());
            client.succeed("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
            Await.awaitInfo(client, "quorum_state:no_replicas");
            assertEquals(NOREPLICAS, client.call("FUNCTION", "FLUSH"));
        }
    }

    @Test
    void replicaReportsPriorityZeroUntilItHasEverythingCommitted() throws Exception {
        Node primary = node(1).start();
        Node replica = node(1).startAsReplicaOf(primary);
        primary.awaitCounting(1);
        Path backup = testbed.directory().resolve("backup");
        LiveDirectory.copy(replica.directory(), backup);
        write(primary, "1");
        primary.stop();
        replica.stop();
        assertEquals("100", replica.startAsReplicaOf(primary).field("slave_priority"));

        for (Path directory : List.of(testbed.directory().resolve("empty"), backup)) {
            replica.stop();
            replica.directory(directory);
            assertEquals("0", replica.startAsReplicaOf(primary).field("slave_priority"));
        }
        replica.promote(); // as a Sentinel would that still has the earlier priority
        assertEquals("electing", replica.field("quorum_state"));
        primary.startAsReplicaOf(replica).awaitInfo("master_link_status:up");
        replica.awaitCounting(1);
        assertEquals("1", replica.text("GET", "key"));
        primary.awaitInfo("slave_priority:100");
    }

    @Test
    void failoverKeepsThePromiseAndANewReplicaReplacesADeadOne() throws Exception {
        Node first = node(1).start();
        Node second = node(1).startAsReplicaOf(first);
        first.awaitCounting(1);
        write(first, "1");
        assertEquals("OK", first.call("FAILOVER"));
        second.awaitCounting(1);
        first.awaitInfo("role:slave", "master_failover_state:no-failover");
        assertEquals("1", second.text("GET", "key"));
        write(second, "2");
        assertTrue(second.text("INFO", "stats").contains("sync_full:0"));

        second.stop();
        first.promote();
        assertEquals(NOREPLICAS, first.call("SET", "key", "refused"));
        node(1).startAsReplicaOf(first);
        first.awaitCounting(1);
        assertEquals("2", first.text("GET", "key"));
        write(first, "3");
    }

    @Test
    void primaryResumesAfterAnAbortedFailover() throws Exception {
        Node primary = node(1).start();
        Node target = node(1).startAsReplicaOf(primary);
        primary.awaitCounting(1);
        write(primary, "1");
        target.server().context().exclusively(() -> {
            try {
                primary.call("FAILOVER", "TO", "127.0.0.1", target.port(), "TIMEOUT", 1, "FORCE");
                primary.awaitInfo("role:slave", "master_failover_state:failover-in-progress");
                assertEquals("OK", primary.call("FAILOVER", "ABORT"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        primary.awaitCounting(1);
        write(primary, "2");
        awaitValue(target, "2");
    }

    /** This is the state after FAILOVER ABORT if the target had already taken over. */
    @Test
    void onlyOneOfTwoPrimariesAcknowledges() throws Exception {
        Node first = node(1).start();
        Node second = node(1).startAsReplicaOf(first);
        Node third = node(1).startAsReplicaOf(first);
        first.awaitCounting(2);
        second.awaitInfo("quorum_members:3");
        second.promote();
        first.follow(second);
        second.awaitCounting(1);
        first.promote();

        first.awaitCounting(1);
        write(first, "1");
        second.awaitInfo("quorum_state:no_replicas");
        assertEquals(NOREPLICAS, second.call("SET", "key", "refused"));

        third.follow(second);
        await(
                "the second node has fetched the write",
                () -> second.call("SET", "other", "1").equals("OK"));
        assertEquals("1", second.text("GET", "key"));
        first.awaitInfo("quorum_state:no_replicas");
    }

    /** Starts a primary that has lost its volume, and a new replica that reaches it before its former replicas do. */
    private Node foundAnotherGroup(Node primary, List<Node> former) throws IOException {
        primary.start();
        for (Node replica : former) {
            replica.startAsReplicaOf(primary);
        }
        primary.awaitCounting(2);
        write(primary, "former");
        for (Node replica : former) {
            awaitValue(replica, "former");
            replica.awaitInfo("quorum_members:3");
            replica.stop();
        }
        primary.stop();
        primary.directory(testbed.directory().resolve("empty"));
        primary.start();
        Node added = node(1).startAsReplicaOf(primary);
        primary.awaitCounting(1);
        return added;
    }

    @Test
    void primaryOfAGroupWithoutWritesStepsDownForTheFormerReplicas() throws Exception {
        Node primary = node(1);
        List<Node> former = List.of(node(1), node(1));
        Node added = foundAnotherGroup(primary, former);
        for (Node replica : former) {
            replica.startAsReplicaOf(primary);
        }
        primary.awaitCounting(3);
        assertEquals("former", primary.text("GET", "key"));
        awaitValue(added, "former");
    }

    @ParameterizedTest
    @ValueSource(strings = {"former", "new"})
    @RotatedArguments(oneIn = 2)
    void groupWithWritesStopsUntilTheOperatorChooses(String kept) throws Exception {
        Node primary = node(1);
        List<Node> former = List.of(node(1), node(1));
        Node added = foundAnotherGroup(primary, former);
        write(primary, "new");
        for (Node replica : former) {
            replica.startAsReplicaOf(primary);
            primary.awaitInfo("quorum_state:disputed", "quorum_holds_reads:1", replica.field("repl_node_id"));
            assertEquals("former", replica.text("GET", "key"));
        }
        assertEquals(NOREPLICAS, primary.call("SET", "key", "refused"));
        assertTrue(primary.text("INFO", "health").contains("QUORUM LEAVE"));

        if (kept.equals("former")) {
            added.stop();
        }
        for (Node node : kept.equals("former") ? List.of(primary) : former) {
            assertEquals("OK", node.call("QUORUM", "LEAVE"));
        }
        primary.awaitCounting(kept.equals("former") ? 2 : 3);
        assertEquals(kept, primary.text("GET", "key"));
        for (Node replica : former) {
            awaitValue(replica, kept);
        }
    }
}
