package io.cairn.server.cluster.service;

import static io.cairn.testing.nodes.Program.IN_PROCESS;
import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.Holder;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests failovers and slot migrations in a cluster with {@code min-replicas-to-ack 1}. */
class SynchronousFailoverIT {
    /** A key in slot 3300, which the first primary owns. */
    private static final String KEY = "b";

    private static final int SLOT = 3300;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node cairn() throws IOException {
        String[] directives = {
            "--min-replicas-to-ack", "1",
            "--min-replicas-max-lag", "600",
            "--min-replicas-ack-timeout", "600000",
            "--cluster-allow-replica-migration", "no"
        };
        return testbed.add(IN_PROCESS, Presets.cluster(30_000, directives));
    }

    private Node peer(PeerServer server) throws IOException {
        return testbed.add(Program.peer(server), Presets.cluster(30_000));
    }

    private void detectFailures() throws IOException {
        testbed.nodes().configure("cluster-node-timeout", 1_000);
    }

    /** Leaves a shard with only the replica that lacks its last write, and checks that the shard waits. */
    private void failWithOnlyAStaleReplica(Cluster cluster, Node primary, Node stale, Node current) throws IOException {
        cluster.addMembers(primary, stale, current);
        primary.awaitReply("OK", "SET", KEY, "old");
        stale.awaitReply("keys=1", "INFO", "keyspace");
        stale.stop();
        primary.awaitReply("OK", "SET", KEY, "new");
        primary.stop();
        current.stop();
        detectFailures();
        stale.start();
        String awaited = current.id();
        await(
                "the replica names the node that it waits for",
                () -> stale.reply("CLUSTER", "INFO")
                        .lines()
                        .anyMatch(line -> line.startsWith("cluster_failover_waiting_for:") && line.contains(awaited)));
        assertTrue(stale.reply("INFO", "replication").contains("role:slave"));
    }

    /** Waits until one of the nodes serves the key, and returns its value. */
    private static String valueOn(Node first, Node second) throws IOException {
        String[] value = {""};
        await(() -> "a node serves the key: " + value[0], () -> {
            value[0] = first.reply("GET", KEY);
            value[0] = value[0].startsWith("Failure") ? second.reply("GET", KEY) : value[0];
            return !value[0].startsWith("Failure");
        });
        return value[0];
    }

    @Test
    void aShardWaitsForTheReplicaThatHasTheLastWrite() throws IOException {
        Node primary = cairn();
        Node stale = cairn();
        Node current = cairn();
        Node[] voters = {peer(PeerServer.REDIS_8_6), peer(PeerServer.INSTALLED)};
        Cluster cluster = Cluster.join(testbed.nodes().start(), primary, voters[0], voters[1]);
        failWithOnlyAStaleReplica(cluster, primary, stale, current);

        current.start(); // It has not been in sync since, so cluster-replica-validity-factor would exclude it.
        assertEquals("new", valueOn(current, stale));
        for (Node voter : voters) {
            assertFalse(voter.reply("CLUSTER", "INFO").contains("module_received"), "voters get no shard state");
        }
    }

    @Test
    @Tag("full")
    void forceOverridesTheRule() throws IOException {
        Node primary = cairn();
        Node stale = cairn();
        Node current = cairn();
        Node[] voters = {peer(PeerServer.VALKEY_9_1), peer(PeerServer.VALKEY_9_1)};
        Cluster cluster = Cluster.join(testbed.nodes().start(), primary, voters[0], voters[1]);
        failWithOnlyAStaleReplica(cluster, primary, stale, current);

        cluster.failOver(stale, "FORCE");
        current.start();
        assertEquals("old", valueOn(stale, current));
    }

    @Test
    void aManualFailoverKeepsEveryWriteAndAResetReplicaStartsOver() throws IOException {
        Node primary = cairn();
        Node replica = cairn();
        Cluster cluster = Cluster.join(testbed.nodes().start(), primary);
        cluster.addMembers(primary, replica);
        primary.awaitReply("OK", "SET", KEY, "old");
        cluster.failOver(replica);
        replica.awaitReply("old", "GET", KEY);
        replica.awaitReply("OK", "SET", KEY, "new");

        assertEquals("OK", primary.reply("CLUSTER", "RESET"));
        await("the keys are deleted", () -> !primary.reply("INFO", "keyspace").contains("db0"));
        primary.awaitReply("quorum_members:1", "INFO", "replication");
        replica.awaitReply("quorum_state:no_replicas", "INFO", "replication");
        assertTrue(replica.reply("SET", "other", "value").contains("NOREPLICAS"));

        // A primary that is reset starts over too, here with a new node ID.
        assertEquals("OK", primary.reply("CLUSTER", "RESET", "HARD"));
        String id = primary.reply("CLUSTER", "MYID");
        await("the node is in no group, and needs no replica while it has no slots", () -> {
            String info = primary.reply("INFO", "replication");
            return info.contains("repl_node_id:" + id)
                    && info.contains("repl_epoch:0")
                    && info.contains("quorum_state:ok");
        });
    }

    /** Keeps a replica from logging anything until the result is closed. It stays connected. */
    private static AutoCloseable stall(Node replica) throws InterruptedException {
        CountDownLatch stalled = new CountDownLatch(1);
        CompletableFuture<Void> released = new CompletableFuture<>();
        EngineContext context = replica.server().context();
        Thread holder = new Thread(
                () -> context.exclusively(() -> {
                    stalled.countDown();
                    released.join();
                }),
                "stall");
        holder.start();
        stalled.await();
        return () -> {
            released.complete(null);
            holder.join();
        };
    }

    /** Migrates the slot atomically, and returns the description of the migration once it has ended. */
    private static String migrate(Node source, Node target) throws IOException {
        assertEquals("OK", source.reply("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", target.id()));
        return Cluster.awaitEndOfMigration(source);
    }

    @Test
    void slotsMoveOnlyWhenTheReplicasOfBothShardsHaveTheirData() throws Exception {
        Node source = cairn();
        Node target = cairn();
        Node sourceReplica = cairn();
        Node targetReplica = cairn();
        Cluster cluster = Cluster.join(testbed.nodes().start(), source, target);
        cluster.addMembers(source, sourceReplica);
        cluster.addMembers(target, targetReplica);
        source.awaitReply("OK", "SET", KEY, "old");

        source.reply("CONFIG", "SET", "cluster-manual-failover-timeout", "500");
        AutoCloseable sourceStall = stall(sourceReplica);
        try (RespClient writer = new RespClient(source.port())) {
            try (sourceStall) {
                writer.send("SET", KEY, "new");
                writer.flush();
                await(
                        "the write is logged",
                        () -> source.reply("INFO", "commandstats").matches("(?s).*cmdstat_set:calls=2,.*"));
                String outcome = migrate(source, target);
                assertTrue(outcome.contains("state, failed"), outcome);
            }
            assertEquals("OK", writer.receive());
        }
        Cluster.awaitEndOfMigration(target);

        source.reply("CONFIG", "SET", "cluster-manual-failover-timeout", "60000");
        try (Holder batch = new Holder(source.server(), "other")) { // An open batch delays the handover.
            source.reply("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", target.id());
            source.awaitReply("waiting-to-pause", "CLUSTER", "GETSLOTMIGRATIONS");
            AutoCloseable targetStall = stall(targetReplica);
            try (targetStall) {
                assertEquals("OK", source.reply("SET", KEY, "newer"));
                batch.letGo();
                String outcome = Cluster.awaitEndOfMigration(target);
                assertTrue(outcome.contains("Timed out waiting for the target's disk or replicas"), outcome);
            }
        }
        Cluster.awaitEndOfMigration(source);
        await(
                "the slot moves",
                () -> { // A handover times out if the machine stalls.
                    Cluster.awaitEndOfMigration(target);
                    return migrate(source, target).contains("state, success");
                });
        target.awaitReply("newer", "GET", KEY);

        // A key that MIGRATE has moved must still be found after a failover of its source.
        source.awaitReply("OK", "CLUSTER", "SETSLOT", SLOT, "IMPORTING", target.id());
        target.awaitReply("OK", "CLUSTER", "SETSLOT", SLOT, "MIGRATING", source.id());
        assertEquals("OK", target.reply("MIGRATE", "127.0.0.1", source.port(), KEY, 0, 60_000));
        cluster.failOver(targetReplica);
        targetReplica.awaitReply("ASK " + SLOT, "GET", KEY);
    }
}
