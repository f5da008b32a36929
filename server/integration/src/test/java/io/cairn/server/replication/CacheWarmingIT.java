package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.batch.RowPrefetcher;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The data is several times as large as the row caches, and replicas receive it by a full resync, so they start cold. */
final class CacheWarmingIT {
    private static final int DB = 3;
    private static final int KEYS = 8_000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node primary;
    private RespClient client;

    @BeforeEach
    void load() throws IOException {
        primary = testbed.add(
                        Program.IN_PROCESS, "--rocksdb-row-cache-bytes", "1", "--rename-command", "STRLEN", "LENGTH")
                .start();
        client = testbed.closeLater(primary.connect());
        client.succeed("SELECT", DB);
        Random random = new Random(0);
        byte[] value = new byte[200];
        for (int i = 0; i < KEYS; i++) {
            random.nextBytes(value);
            client.send("SET", "key:" + i, value);
            client.send("HSET", "hash", i, value);
        }
        client.flush();
        for (int i = 0; i < 2 * KEYS; i++) {
            assertFalse(client.receive() instanceof RespClient.Failure);
        }
    }

    private Node replica(int port, String... directives) throws IOException {
        Node replica = testbed.add(Program.IN_PROCESS, "--rocksdb-row-cache-bytes", "512kb")
                .with(directives)
                .start("--replicaof", "127.0.0.1", "" + port);
        Await.awaitInSync(primary::info, replica::info);
        return replica;
    }

    private static boolean isCached(Node node, String key) {
        return new RowPrefetcher(node.server().context()).isCached(DB, key.getBytes(StandardCharsets.US_ASCII), null);
    }

    /** Repeats a command, because any sample may be dropped. */
    private void warm(Node replica, String key, Object... command) throws IOException {
        assertFalse(isCached(replica, key));
        Await.await("the replica caches " + key, () -> {
            client.succeed(command);
            return isCached(replica, key);
        });
    }

    @Test
    void aReplicaCachesWhatThePrimaryReadsAndKeepsItAfterItsPromotion() throws IOException {
        Node replica = replica(primary.port());
        warm(replica, "key:1", "GET", "key:1");
        warm(replica, "key:3", "MGET", "key:2", "key:3");
        warm(replica, "key:4", "LENGTH", "key:4");
        warm(replica, "key:5", "EVAL", "return redis.call('GET', KEYS[1])", 1, "key:5");
        long elements = cachedElements(replica);
        Await.await("the replica caches a field", () -> {
            client.succeed("HGET", "hash", 7);
            return cachedElements(replica) > elements;
        });
        assertEquals("0", Await.field(replica.text("INFO", "stats"), "keyspace_hits"));

        client.succeed("SET", "key:2", "newer");
        Await.awaitInSync(primary::info, replica::info);
        replica.promote();
        assertTrue(isCached(replica, "key:1"));
        try (RespClient successor = replica.connect()) {
            successor.succeed("SELECT", DB);
            assertEquals("newer", successor.text("GET", "key:2"));
        }
    }

    private static long cachedElements(Node node) throws IOException {
        return Long.parseLong(Await.field(node.text("INFO", "everything"), "rows_element_cache_rows"));
    }

    @Test
    @Tag("full")
    void needsTheCapabilityTheDirectiveAndAPriority() throws IOException {
        CapabilityFilter filter = testbed.closeLater(new CapabilityFilter(primary.port(), "message:reads"));
        Node[] cold = {
            replica(filter.port()),
            replica(primary.port(), "--replica-cache-warming", "no"),
            replica(primary.port(), "--replica-priority", "0")
        };
        warm(replica(primary.port()), "key:1", "GET", "key:1");
        client.succeed("SET", "last", "value");
        for (Node replica : cold) {
            Await.awaitInSync(primary::info, replica::info);
            assertEquals("0", replica.field("cache_warming_reads"));
        }
    }
}
