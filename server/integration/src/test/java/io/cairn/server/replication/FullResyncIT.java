package io.cairn.server.replication;

import static io.cairn.testing.nodes.Program.IN_PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests how a full resync in chunks treats the primary's clients, and the guarantee of synchronous replication. */
class FullResyncIT {
    private static final int KEYS = 300;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node node(int acks, String... directives) throws IOException {
        return testbed.add(IN_PROCESS, Presets.patient(acks, directives));
    }

    /** Writes 3 MB that do not compress. */
    private static void fill(Node primary) throws IOException {
        Random random = new Random(1);
        try (RespClient client = new RespClient(primary.port())) {
            for (int i = 0; i < KEYS; i++) {
                byte[] value = new byte[10_000];
                random.nextBytes(value);
                client.succeed("SET", "key" + i, value);
            }
        }
    }

    /** A read inserts into a cache only after a miss. */
    private static long cacheMisses(Node node) throws IOException {
        String info = node.text("INFO", "everything");
        return Long.parseLong(Await.field(info, "rows_block_cache_misses"))
                + Long.parseLong(Await.field(info, "rows_row_cache_misses"));
    }

    /** The keys arrive ordered by slot, which is not their order in the replica's single database. */
    @Test
    void loadsTheKeysOfAClusterNodeIntoAStandaloneReplica() throws IOException {
        try (RunningServer primary = RunningServer.clusterNode();
                RunningServer replica = RunningServer.start();
                RespClient source = new RespClient(primary.port());
                RespClient copy = new RespClient(replica.port())) {
            source.succeed("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
            Await.awaitText("cluster_state:ok", () -> source.text("CLUSTER", "INFO"));
            for (int i = 0; i < KEYS; i++) {
                source.succeed("SET", "key" + i, "v".repeat(2 * i));
            }
            copy.succeed("REPLICAOF", "127.0.0.1", primary.port());
            Await.awaitInSync(source, copy);
            for (int i = 0; i < KEYS; i++) {
                assertEquals("v".repeat(2 * i), copy.text("GET", "key" + i));
            }
        }
    }

    @Test
    void honoursTheRateLimitAndLeavesTheCachesAlone() throws IOException {
        Node primary = node(0).start();
        Node replica = node(0);
        fill(primary);
        primary.call("SAVE"); // flushes, which reads from the store
        long misses = cacheMisses(primary);
        // At this rate the first chunk of keys uses up the next four minutes.
        assertEquals("OK", primary.call("CONFIG", "SET", "repl-full-sync-max-bytes-per-second", "1000"));
        replica.startAsReplicaOf(primary);
        replica.awaitInfo("master_sync_perc:9.00"); // 27 of the keys
        primary.awaitInfo("state=send_bulk", "sync_perc=9.");
        assertTrue(Long.parseLong(replica.field("master_sync_seconds_left")) >= 0, replica.info());
        assertTrue(primary.info().matches("(?s).*sync_seconds_left=[0-9].*"), primary.info());

        assertEquals("OK", primary.call("CONFIG", "SET", "repl-full-sync-max-bytes-per-second", "0"));
        Await.awaitInSync(primary::info, replica::info);
        assertEquals((long) KEYS, replica.call("DBSIZE"));
        primary.awaitInfo("state=online", "repl_log_pins:1");
        assertFalse(primary.info().contains("sync_perc"), primary.info());
        assertTrue(cacheMisses(primary) - misses < KEYS / 10, "only flushes read through the caches");
    }

    @Test
    void aPromotionDeletesThePartialSnapshot() throws IOException {
        Node primary = node(0).start();
        Node replica = node(0).start();
        try (Relay proxy = Relay.metered(primary.port())) {
            fill(primary);
            replica.call("REPLICAOF", "127.0.0.1", proxy.port());
            proxy.forward(1_000_000);
            replica.awaitInfo("master_sync_perc:2");
            assertTrue(Files.exists(replica.directory().resolve("LOADING")));
            replica.promote();
            Await.await("the deletion", () -> !Files.exists(replica.directory().resolve("gen-000002")));
            assertFalse(Files.exists(replica.directory().resolve("LOADING")));

            proxy.cut();
            primary.awaitInfo("repl_retained_snapshots:1", "repl_log_pins:1");
            primary.call("CONFIG", "SET", "repl-full-sync-retention-seconds", "0");
            primary.awaitInfo("repl_retained_snapshots:0", "repl_log_pins:0");
        }
    }

    @Test
    void aResumedReplicaCountsOnlyWithAllAcknowledgedWrites() throws IOException {
        Node primary = node(1).start();
        Node first = node(1).startAsReplicaOf(primary);
        Node second = node(1);
        try (Relay proxy = Relay.metered(primary.port())) {
            primary.awaitCounting(1);
            fill(primary);
            second.start("--replicaof", "127.0.0.1", "" + proxy.port());
            proxy.forward(1_000_000);
            second.awaitInfo("master_sync_perc:2");
            assertEquals("OK", primary.call("SET", "during", "the transfer"));
            second.stop();
            proxy.cut();
            assertEquals("OK", primary.call("SET", "during", "the interruption"));

            second.start("--replicaof", "127.0.0.1", "" + proxy.port());
            proxy.forward(1_000_000);
            second.awaitInfo("link_full_resumed:1", "slave_priority:0");
            assertEquals("1", primary.field("counting_replicas"));
            proxy.forwardAll();
            primary.awaitCounting(2);
            assertEquals("1", primary.field("psync_resumed"));

            first.stop(); // the next write depends on the resumed replica alone
            assertEquals("OK", primary.call("SET", "after", "the resync"));
            primary.stop();
            second.promote();
            first.start("--replicaof", "127.0.0.1", "" + second.port());
            second.awaitCounting(1);
            assertEquals("the interruption", second.text("GET", "during"));
            assertEquals("the resync", second.text("GET", "after"));
            assertEquals(KEYS + 2L, second.call("DBSIZE"));
        }
    }
}
