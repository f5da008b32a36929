package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.StorageException;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that refuses a promotion stays the replica that it was. */
class RefusedPromotionIT {
    private static final Program SMALL_HEAP = Program.CAIRN.withOptions("-Xmx44m");
    private static final String REMEDY = "raise memory-budget";

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private static void writeTooMuchForASmallHeap(Node primary) throws IOException {
        primary.text("SET", "large", new byte[30 << 20]);
    }

    private static void assertRefused(Node replica, String cause, Object... command) throws IOException {
        String reply = replica.reply(command);
        assertTrue(reply.contains(cause), reply);
        assertEquals("slave", replica.field("role"));
        assertTrue(replica.text("ROLE").startsWith("[slave"));
    }

    private static void failRoleChanges(Node node) {
        node.observe(step -> {
            if (step == Step.BEFORE_CURRENT) {
                throw new StorageException("MISCONF the disk has failed");
            }
        });
    }

    private static boolean has(Node node, String file) {
        return Files.exists(node.directory().resolve(file));
    }

    private static void assertFollows(Node replica, Node primary) throws IOException {
        primary.text("SET", "later", "written");
        replica.awaitReply("written", "GET", "later");
    }

    private Node addInProcess() throws IOException {
        return testbed.add(Program.IN_PROCESS, "--shutdown-timeout", "0");
    }

    private Relay relayTo(Node primary) throws IOException {
        Relay relay = testbed.closeLater(Relay.metered(primary.port()));
        primary.route(new Node.Route("127.0.0.1", relay.port(), primary.busPort()));
        return relay;
    }

    @Test
    void memberThatCannotApplyItsWalKeepsItsLinkAndItsProgress() throws IOException {
        Node primary = testbed.add(Program.IN_PROCESS, Presets.patient(1)).start();
        Node replica = testbed.add(SMALL_HEAP, Presets.patient(1)).startAsReplicaOf(primary);
        testbed.add(Program.IN_PROCESS, Presets.patient(1)).startAsReplicaOf(primary);
        primary.awaitCounting(2);
        writeTooMuchForASmallHeap(primary);
        replica.awaitInfo(REMEDY, "master_link_status:down");
        long changes = NodeGroup.of(replica).countInLogs("quorum state changed");
        String attempts = replica.field("master_total_sync_attempts");

        assertRefused(replica, REMEDY, "REPLICAOF", "NO", "ONE");
        assertRefused(replica, REMEDY, "PSYNC", replica.field("master_replid"), 1, "FAILOVER");

        assertEquals(changes, NodeGroup.of(replica).countInLogs("quorum state changed"));
        assertEquals(attempts, replica.field("master_total_sync_attempts"));
        assertFalse(has(replica, "PROMOTED"));

        replica.text("CONFIG", "SET", "min-replicas-to-ack", 0);
        replica.text("QUORUM", "LEAVE");
        assertEquals("0", replica.field("slave_priority"), "Sentinel must not choose it outside a quorum either");
    }

    @Test
    void replicaStaysFarBehindAndThenCatchesUp() throws IOException {
        Node primary = addInProcess().start();
        Relay relay = relayTo(primary);
        relay.forwardAll();
        Node replica = addInProcess().startAsReplicaOf(primary);
        primary.text("SET", "first", "written");
        replica.awaitReply("written", "GET", "first");
        replica.kill();
        primary.text("SET", "backlog", new byte[2 << 20]);
        relay.forward(0);
        replica.startAsReplicaOf(primary);
        relay.forward(1 << 20);
        Await.await("the record of the lag", () -> has(replica, "BEHIND"));

        failRoleChanges(replica);
        assertRefused(replica, "the disk has failed", "REPLICAOF", "NO", "ONE");
        replica.awaitInfo("master_link_status:down", "link_catching_up:1", "slave_priority:0");
        assertTrue(has(replica, "BEHIND"));
        assertFalse(has(replica, "PROMOTED"));

        relay.forwardAll();
        assertFollows(replica, primary);
        assertEquals("0", replica.field("link_full_resyncs"));
    }

    @Test
    void interruptedResyncIsResumed() throws IOException {
        Node primary = addInProcess().start();
        byte[] value = new byte[500_000];
        for (int i = 0; i < 16; i++) {
            new Random(i).nextBytes(value);
            primary.text("SET", "key" + i, value);
        }
        Relay relay = relayTo(primary);
        Node replica = addInProcess().start();
        replica.text("SET", "own", "history");
        replica.follow(primary);
        relay.forward(6_000_000);
        Await.await(
                "the first chunks",
                () -> replica.field("master_sync_read_bytes").matches("[4-6]\\d{6}"));

        failRoleChanges(replica);
        assertRefused(replica, "the disk has failed", "REPLICAOF", "NO", "ONE");
        replica.observe(StepObserver.NONE);
        relay.cut();
        relay.forwardAll();

        assertFollows(replica, primary);
        assertTrue(relay.forwarded() < 13_000_000, "a second snapshot was sent: " + relay.forwarded());
    }

    @Test
    void recordOfAnEarlierPromotionStillProtectsTheWrites() throws IOException {
        Node former = addInProcess().start();
        Node node = addInProcess().startAsReplicaOf(former);
        node.awaitInfo("master_link_status:up");
        node.promote();
        node.text("SET", "own", "1");
        node.stop();
        node.startAsReplicaOf(former);
        byte[] record = Files.readAllBytes(node.directory().resolve("PROMOTED"));

        failRoleChanges(node);
        assertRefused(node, "the disk has failed", "REPLICAOF", "NO", "ONE");

        assertArrayEquals(record, Files.readAllBytes(node.directory().resolve("PROMOTED")));
        node.awaitReply("code=primary_refused", "INFO", "health");
        assertEquals("1", node.text("GET", "own"));
    }

    @Test
    void primaryResumesWhenItsSuccessorRefuses() throws IOException {
        Node primary = addInProcess().start();
        Node replica = addInProcess().startAsReplicaOf(primary);
        testbed.nodes().awaitInSync(1);
        Files.createDirectory(replica.directory().resolve("PROMOTED.new"));
        assertRefused(replica, "cannot record the promotion", "REPLICAOF", "NO", "ONE");
        testbed.nodes().awaitInSync(1);

        primary.text("FAILOVER");

        primary.awaitInfo("role:master", "master_failover_state:no-failover");
        assertFollows(replica, primary);
    }

    @ParameterizedTest
    @ValueSource(strings = {"RESET", "REPLICATE NO ONE"})
    @Tag("full")
    void stoppedClusterReplicaCanDiscardItsData(String words) throws IOException {
        Node replica = stoppedClusterReplica();

        assertEquals("OK", replica.text((Object[]) ("CLUSTER " + words).split(" ")));

        replica.awaitInfo("role:master");
        replica.awaitReply("0", "DBSIZE");
        replica.kill();
        assertTrue(replica.start().isPrimary());
        assertEquals(0L, replica.call("DBSIZE"));
    }

    private Node stoppedClusterReplica() throws IOException {
        NodeGroup nodes = testbed.add(
                List.of(Program.IN_PROCESS, SMALL_HEAP),
                Presets.cluster(Presets.NEVER_MILLIS, "--shutdown-timeout", "0"));
        Cluster.create(nodes.start(), 1);
        Node replica = nodes.get(1);
        nodes.get(0).text("SET", "small", "applied");
        writeTooMuchForASmallHeap(nodes.get(0));
        replica.awaitInfo(REMEDY);
        return replica;
    }

    @Test
    void clusterReplicaRefusesEveryWayToLead() throws IOException {
        Node replica = stoppedClusterReplica();
        for (String words : List.of("FAILOVER", "FAILOVER FORCE", "FAILOVER TAKEOVER")) {
            assertRefused(replica, REMEDY, (Object[]) ("CLUSTER " + words).split(" "));
            assertTrue(replica.text("CLUSTER", "NODES").contains("myself,slave"), words);
        }
    }

    @Test
    @Tag("full")
    void groupElectsAnotherMember() throws IOException {
        NodeGroup nodes = testbed.add(
                List.of(Program.CAIRN, SMALL_HEAP, Program.IN_PROCESS), Presets.group(5000, "--shutdown-timeout", "0"));
        Node primary = StandaloneGroup.create(nodes.start()).awaitHealthy();
        writeTooMuchForASmallHeap(primary);
        nodes.get(1).awaitInfo(REMEDY);
        nodes.get(2).awaitReply("keys=1", "INFO", "keyspace");
        assertRefused(nodes.get(1), REMEDY, "GROUP", "FAILOVER", "FORCE");

        primary.kill();

        nodes.get(2).awaitInfo("role:master");
        assertEquals("slave", nodes.get(1).field("role"));
    }

    @Test
    @Tag("full")
    void candidateThatCannotApplyTheFetchedWritesBecomesAReplica() throws IOException {
        Node primary = testbed.add(Program.IN_PROCESS, Presets.patient(1)).start();
        Node candidate = testbed.add(SMALL_HEAP, Presets.patient(1)).startAsReplicaOf(primary);
        Node donor = testbed.add(Program.IN_PROCESS, Presets.patient(1)).startAsReplicaOf(primary);
        primary.awaitCounting(2);
        candidate.promote();
        writeTooMuchForASmallHeap(primary);
        primary.kill();

        donor.follow(candidate);

        candidate.awaitInfo("role:slave", "slave_priority:0", REMEDY);
        donor.awaitReply("keys=1", "INFO", "keyspace");
    }
}
