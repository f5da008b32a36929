package io.cairn.server.cluster.service;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cluster.service.SynchronousCluster.Node;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.Holder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests failovers and slot migrations in a cluster with {@code min-replicas-to-ack 1}. */
class SynchronousFailoverIT {
    /** A key in slot 3300, which the first primary owns. */
    private static final String KEY = "b";

    private static final int SLOT = 3300;

    private SynchronousCluster cluster;

    @BeforeEach
    void create(@TempDir Path directory) {
        cluster = new SynchronousCluster(directory);
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    /** Leaves a shard with only the replica that lacks its last write, and checks that the shard waits. */
    private void failWithOnlyAStaleReplica(Node primary, Node stale, Node current) throws IOException {
        cluster.replicate(primary, stale, current);
        primary.awaitReply("OK", "SET", KEY, "old");
        stale.awaitReply("keys=1", "INFO", "keyspace");
        stale.stop();
        primary.awaitReply("OK", "SET", KEY, "new");
        primary.stop();
        current.stop();
        cluster.detectFailures();
        stale.start();
        await(
                "the replica names the node that it waits for",
                () -> stale.call("CLUSTER", "INFO")
                        .lines()
                        .anyMatch(
                                line -> line.startsWith("cluster_failover_waiting_for:") && line.contains(current.id)));
        assertTrue(stale.call("INFO", "replication").contains("role:slave"));
    }

    /** Waits until one of the nodes serves the key, and returns its value. */
    private static String valueOn(Node first, Node second) throws IOException {
        String[] value = {""};
        await(() -> "a node serves the key: " + value[0], () -> {
            value[0] = first.call("GET", KEY);
            value[0] = value[0].startsWith("Failure") ? second.call("GET", KEY) : value[0];
            return !value[0].startsWith("Failure");
        });
        return value[0];
    }

    @Test
    void aShardWaitsForTheReplicaThatHasTheLastWrite() throws IOException {
        Node primary = cluster.add(null);
        Node stale = cluster.add(null);
        Node current = cluster.add(null);
        Node[] voters = {cluster.add(PeerServer.REDIS_8_6), cluster.add(PeerServer.INSTALLED)};
        cluster.join(primary, voters[0], voters[1]);
        failWithOnlyAStaleReplica(primary, stale, current);

        current.start(); // It has not been in sync since, so cluster-replica-validity-factor would exclude it.
        assertEquals("new", valueOn(current, stale));
        for (Node voter : voters) {
            assertFalse(voter.call("CLUSTER", "INFO").contains("module_received"), "voters get no shard state");
        }
    }

    @Test
    void forceOverridesTheRule() throws IOException {
        Node primary = cluster.add(null);
        Node stale = cluster.add(null);
        Node current = cluster.add(null);
        cluster.join(primary, cluster.add(PeerServer.VALKEY_9_1), cluster.add(PeerServer.VALKEY_9_1));
        failWithOnlyAStaleReplica(primary, stale, current);

        takeOver(stale, "CLUSTER", "FAILOVER", "FORCE");
        current.start();
        assertEquals("old", valueOn(stale, current));
    }

    @Test
    void aManualFailoverKeepsEveryWriteAndAResetReplicaStartsOver() throws IOException {
        Node primary = cluster.add(null);
        Node replica = cluster.add(null);
        cluster.join(primary);
        cluster.replicate(primary, replica);
        primary.awaitReply("OK", "SET", KEY, "old");
        takeOver(replica, "CLUSTER", "FAILOVER");
        replica.awaitReply("old", "GET", KEY);
        replica.awaitReply("OK", "SET", KEY, "new");

        assertEquals("OK", primary.call("CLUSTER", "RESET"));
        await("the keys are deleted", () -> !primary.call("INFO", "keyspace").contains("db0"));
        primary.awaitReply("quorum_members:1", "INFO", "replication");
        replica.awaitReply("quorum_state:no_replicas", "INFO", "replication");
        assertTrue(replica.call("SET", "other", "value").contains("NOREPLICAS"));

        // A primary that is reset starts over too, here with a new node ID.
        assertEquals("OK", primary.call("CLUSTER", "RESET", "HARD"));
        String id = primary.call("CLUSTER", "MYID");
        await("the node is in no group, and needs no replica while it has no slots", () -> {
            String info = primary.call("INFO", "replication");
            return info.contains("repl_node_id:" + id)
                    && info.contains("repl_epoch:0")
                    && info.contains("quorum_state:ok");
        });
    }

    /** Repeats a manual failover, which times out if the machine stalls. */
    private static void takeOver(Node replica, Object... command) throws IOException {
        long[] againNanos = {System.nanoTime()};
        await("the replica takes over", () -> {
            if (System.nanoTime() - againNanos[0] >= 0) {
                againNanos[0] = System.nanoTime() + TimeUnit.SECONDS.toNanos(6);
                replica.call(command);
            }
            return replica.call("CLUSTER", "NODES").contains("myself,master");
        });
    }

    /** Migrates the slot atomically, and returns the description of the migration once it has ended. */
    private static String migrate(Node source, Node target) throws IOException {
        assertEquals("OK", source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", target.id));
        return endOfMigration(source);
    }

    private static String endOfMigration(Node node) throws IOException {
        String[] last = {""};
        await(() -> "the migration ends: " + last[0], () -> {
            last[0] = node.call("CLUSTER", "GETSLOTMIGRATIONS").split("]", -1)[0];
            return last[0].matches("(?s).*state, (success|failed|cancelled).*");
        });
        return last[0];
    }

    @Test
    void slotsMoveOnlyWhenTheReplicasOfBothShardsHaveTheirData() throws Exception {
        Node source = cluster.add(null);
        Node target = cluster.add(null);
        Node sourceReplica = cluster.add(null);
        Node targetReplica = cluster.add(null);
        cluster.join(source, target);
        cluster.replicate(source, sourceReplica);
        cluster.replicate(target, targetReplica);
        source.awaitReply("OK", "SET", KEY, "old");

        source.call("CONFIG", "SET", "cluster-manual-failover-timeout", "500");
        AutoCloseable sourceStall = sourceReplica.stall();
        try (RespClient writer = new RespClient(source.port())) {
            try (sourceStall) {
                writer.send("SET", KEY, "new");
                writer.flush();
                await(
                        "the write is logged",
                        () -> source.call("INFO", "commandstats").matches("(?s).*cmdstat_set:calls=2,.*"));
                String outcome = migrate(source, target);
                assertTrue(outcome.contains("state, failed"), outcome);
            }
            assertEquals("OK", writer.receive());
        }
        endOfMigration(target);

        source.call("CONFIG", "SET", "cluster-manual-failover-timeout", "60000");
        try (Holder batch = new Holder(source.server(), "other")) { // An open batch delays the handover.
            source.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", SLOT, SLOT, "NODE", target.id);
            source.awaitReply("waiting-to-pause", "CLUSTER", "GETSLOTMIGRATIONS");
            AutoCloseable targetStall = targetReplica.stall();
            try (targetStall) {
                assertEquals("OK", source.call("SET", KEY, "newer"));
                batch.letGo();
                String outcome = endOfMigration(target);
                assertTrue(outcome.contains("Timed out waiting for the target's disk or replicas"), outcome);
            }
        }
        endOfMigration(source);
        await(
                "the slot moves",
                () -> { // A handover times out if the machine stalls.
                    endOfMigration(target);
                    return migrate(source, target).contains("state, success");
                });
        target.awaitReply("newer", "GET", KEY);

        // A key that MIGRATE has moved must still be found after a failover of its source.
        source.awaitReply("OK", "CLUSTER", "SETSLOT", SLOT, "IMPORTING", target.id);
        target.awaitReply("OK", "CLUSTER", "SETSLOT", SLOT, "MIGRATING", source.id);
        assertEquals("OK", target.call("MIGRATE", "127.0.0.1", source.port(), KEY, 0, 60_000));
        takeOver(targetReplica, "CLUSTER", "FAILOVER");
        targetReplica.awaitReply("ASK " + SLOT, "GET", KEY);
    }
}
