package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.engine.rows.DiskStore;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Starts, watches and cancels COMPACT as an operator does. */
final class CompactIT {
    private static final String TASK = "compaction";

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private static String info(RespClient client, String field) throws IOException {
        return Await.field(client.text("INFO", "everything"), field);
    }

    private static DiskStore store(RunningServer server) {
        return server.context().keyspace().diskStore();
    }

    private static void assertError(String expected, RespClient client, Object... command) throws IOException {
        String reply = String.valueOf(client.call(command));
        assertTrue(reply.contains(expected), reply);
    }

    /** The deleted prefix is too small for an automatic compaction. */
    @Test
    void freesADeletedPrefixOnlyOnItsOwnNodeAndChangesNoRole() throws IOException {
        NodeGroup nodes = testbed.startClusterNodes(2);
        Cluster cluster = Cluster.create(nodes, 1);
        RunningServer primary = cluster.node(0).server();
        RunningServer replica = cluster.node(1).server();
        try (RespClient client = new RespClient(primary.port());
                RespClient copy = new RespClient(replica.port())) {
            ReclaimIT.run(client, "SET kept:# $", IntStream.range(0, 30), 10_000);
            ReclaimIT.run(client, "SET old:# $", IntStream.range(0, 50), 10_000);
            Await.awaitInSync(client, copy);
            List.of(primary, replica).forEach(node -> store(node).flush());
            ReclaimIT.run(client, "UNLINK old:#", IntStream.range(0, 50), 0);
            Await.awaitInSync(client, copy);
            String id = info(client, "master_replid");

            compact(primary, client);
            Await.awaitInSync(client, copy);
            assertEquals("0", info(copy, "compact_in_progress"));
            assertEquals("none", info(copy, "compact_last_status"));
            compact(replica, copy);

            assertEquals(List.of("master", "slave"), List.of(info(client, "role"), info(copy, "role")));
            assertEquals(id, info(client, "master_replid"));
            assertEquals(30L, copy.succeed("DBSIZE"));
        }
    }

    private static void compact(RunningServer node, RespClient client) throws IOException {
        assertTrue(store(node).fileBytes() > 750_000);
        assertEquals("OK", client.text("COMPACT"));
        node.scheduler().awaitIdle(TASK);
        assertEquals("ok", info(client, "compact_last_status"));
        assertEquals("100", info(client, "compact_progress_percent"));
        assertTrue(store(node).fileBytes() < 400_000);
    }

    @Test
    void canBeWatchedAndCancelled() throws IOException {
        int metrics = FreePort.find();
        try (RunningServer server = RunningServer.start("--metrics-port", "" + metrics);
                RespClient client = new RespClient(server.port())) {
            server.scheduler().hold(TASK);
            assertError("no manual compaction", client, "COMPACT", "CANCEL");
            client.succeed("COMPACT");
            assertError("already in progress", client, "COMPACT");
            assertEquals("1", info(client, "compact_in_progress"));
            Await.awaitText(
                    "Manual compaction</th><td>in progress, 0 %",
                    () -> {
                        try (InputStream page = URI.create("http://127.0.0.1:" + metrics + "/")
                                .toURL()
                                .openStream()) {
                            return new String(page.readAllBytes(), StandardCharsets.UTF_8);
                        }
                    });
            client.succeed("COMPACT", "CANCEL");
            server.scheduler().runRound(TASK);
            assertEquals("0", info(client, "compact_in_progress"));
            assertEquals("cancelled", info(client, "compact_last_status"));
            client.succeed("COMPACT");
            server.scheduler().runRound(TASK);
            assertEquals("ok", info(client, "compact_last_status"));
        }
    }

    @Test
    void infoEstimatesWhatItFrees() throws IOException {
        TestClock clock = TestClock.running();
        try (RunningServer server = RunningServer.start(clock);
                RespClient client = new RespClient(server.port())) {
            server.scheduler().hold(TASK);
            ReclaimIT.run(client, "SET kept:# $", IntStream.range(0, 100), 10_000);
            ReclaimIT.run(client, "SET old:# $", IntStream.range(0, 50), 10_000);
            store(server).flush();
            ReclaimIT.run(client, "DEL old:#", IntStream.range(0, 50), 0);
            for (int i = 0; i < 3; i++) {
                clock.advance(60_000);
                server.scheduler().runRound(TASK);
            }
            assertEquals(500_000, Double.parseDouble(info(client, "rows_reclaimable_bytes")), 100_000);
            client.succeed("COMPACT");
            server.scheduler().runRound(TASK);
            assertEquals("0", info(client, "rows_reclaimable_bytes"));
        }
    }

    @Test
    void needsDataFilesAndAnAdministrator() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RespClient client = new RespClient(server.port())) {
            assertError("requires engine rocksdb", client, "COMPACT");
            assertError("syntax error", client, "COMPACT", "NOW");
            client.succeed("ACL", "SETUSER", "default", "-@admin");
            assertError("NOPERM", client, "COMPACT");
        }
    }
}
