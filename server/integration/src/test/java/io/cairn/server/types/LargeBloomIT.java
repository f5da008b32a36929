package io.cairn.server.types;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.testing.Latin1;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Moves filters that are larger than the heap, and filters that grow while they are moved. */
final class LargeBloomIT {
    private static final String KEY = "{b}filter";
    private static final int SLOT = KeySlot.of(Latin1.bytes(KEY));
    private static final int ITEMS = 2000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** Creates a filter of 1.38 GB. */
    private static void fill(RespClient client) throws IOException {
        client.succeed("BF.RESERVE", KEY, 0.01, 1_000_000_000);
        BloomIT.each(client, "BF.MADD", KEY, "", 0, ITEMS);
    }

    private static void assertHolds(RespClient client) throws IOException {
        assertEquals(List.of(1_378_469_280L), client.list("BF.INFO", KEY, "SIZE"));
        assertEquals((long) ITEMS, client.succeed("BF.CARD", KEY));
        List<Object> flags = BloomIT.each(client, "BF.MEXISTS", KEY, "", 0, 2 * ITEMS);
        assertEquals(Collections.nCopies(ITEMS, 1L), flags.subList(0, ITEMS));
        assertEquals(Collections.nCopies(ITEMS, 0L), flags.subList(ITEMS, 2 * ITEMS));
    }

    @Test
    @Tag("full")
    void billionItemsReachAReplicaAndAreMigrated() throws IOException {
        try (RunningServer first = RunningServer.start();
                RunningServer second = RunningServer.start();
                RespClient source = new RespClient(first.port());
                RespClient copy = new RespClient(second.port())) {
            fill(source);
            String dump = String.valueOf(source.call("DUMP", KEY));
            assertTrue(dump.contains("OOM heap budget exceeded"), dump);
            copy.succeed("REPLICAOF", "127.0.0.1", first.port());
            Await.awaitInSync(source, copy);
            assertHolds(copy);

            copy.succeed("REPLICAOF", "NO", "ONE");
            source.succeed("DEL", KEY);
            copy.succeed("MIGRATE", "127.0.0.1", first.port(), KEY, 0, Await.PATIENCE_MILLIS);
            assertHolds(source);
            assertEquals(0L, copy.succeed("DBSIZE"));
            assertEquals(1L, source.succeed("DBSIZE"));
        }
    }

    @Test
    void billionItemsMoveWithTheirSlot() throws IOException {
        Cluster nodes = Cluster.create(testbed.startClusterNodes(2), 2);
        try (RespClient source = nodes.node(0).connect();
                RespClient copy = nodes.node(1).connect()) {
            fill(source);
            nodes.migrate(nodes.node(0), nodes.node(1), SLOT, SLOT);
            assertHolds(copy);
        }
    }

    /** The target stalls at the first chunk, so that the items arrive in the middle of the transfer. */
    @Test
    @Tag("full")
    void itemsAndLayersThatAreAddedDuringMigrateArrive() throws IOException {
        try (RunningServer from = RunningServer.start();
                RunningServer to = RunningServer.start();
                RespClient source = new RespClient(from.port());
                RespClient writer = new RespClient(from.port());
                RespClient copy = new RespClient(to.port())) {
            source.succeed("BF.RESERVE", KEY, 1e-100, 10_000);
            BloomIT.each(source, "BF.MADD", KEY, "", 0, 9_990);
            CompletableFuture<Boolean> reached = new CompletableFuture<>();
            CompletableFuture<Boolean> released = new CompletableFuture<>();
            to.context().watches().listen((family, row) -> {
                reached.complete(true);
                released.join();
            });
            source.send("MIGRATE", "127.0.0.1", to.port(), KEY, 0, Await.PATIENCE_MILLIS);
            source.flush();
            String expected;
            try {
                Await.await("the first chunk arrives", reached::isDone);
                BloomIT.each(writer, "BF.MADD", KEY, "", 9_990, 10_020);
                assertEquals(List.of(2L), writer.list("BF.INFO", KEY, "FILTERS"));
                expected = writer.text("DUMP", KEY);
            } finally {
                released.complete(true);
            }
            assertEquals("OK", source.receive());
            assertTrue(expected.equals(copy.text("DUMP", KEY)), "the copy differs");
            assertTrue(!copy.text("INFO", "commandstats").contains("cmdstat_del"), "the transfer was restarted");
        }
    }
}
