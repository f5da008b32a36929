package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.awaitInSync;
import static io.cairn.testing.peer.Await.awaitInfo;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Peer;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests how a replica of a real Redis applies the stream and handles commands that it cannot execute. */
class ReplicaStreamIT {
    /** Defined in Redis, and not here. */
    private static final String[] UNKNOWN = {"STRANGE", "strange", "value"};

    /** A primary with a command that nobody else knows: APPEND under another name, which it logs, too. */
    private static Peer strangePrimary() throws IOException {
        return Peer.startInstalled("--rename-command", "APPEND", UNKNOWN[0]);
    }

    private static RunningServer replicaOf(Peer primary) throws IOException {
        return RunningServer.start("--replicaof", "127.0.0.1", Integer.toString(primary.port()));
    }

    private static String field(RespClient client, String name) throws IOException {
        return Await.field(client.text("INFO", "replication"), name);
    }

    private static void awaitStopped(RespClient replica) throws IOException {
        awaitInfo(replica, "apply_stopped_command:" + UNKNOWN[0]);
        awaitInfo(replica, "master_link_status:down");
        assertEquals(field(replica, "slave_repl_offset"), field(replica, "apply_stopped_offset"));
        assertFalse(field(replica, "apply_stopped_reason").isEmpty());
    }

    @Test
    void stopsAtAnUnknownCommandUntilAResyncIsRequested() throws Exception {
        try (Peer primary = strangePrimary();
                RespClient writes = new RespClient(primary.port());
                RunningServer server = replicaOf(primary);
                RespClient reads = new RespClient(server.port())) {
            writes.succeed("SET", "before", "1");
            awaitInSync(writes, reads);
            writes.succeed((Object[]) UNKNOWN);
            writes.succeed("SET", "behind", "2");
            awaitStopped(reads);
            assertEquals("1", reads.text("GET", "before"));
            assertNull(reads.call("GET", "behind"));

            reads.succeed("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            awaitInSync(writes, reads);
            assertEquals("2", reads.text("GET", "behind"));
            assertEquals("", field(reads, "apply_stopped_command"));
        }
    }

    @Test
    void replicatedSwapdbServesABlockedStreamReader() throws Exception {
        try (Peer primary = Peer.startInstalled();
                RespClient writes = new RespClient(primary.port());
                RunningServer server = replicaOf(primary);
                RespClient client = new RespClient(server.port());
                RawClient waiting = server.connect()) {
            writes.succeed("SELECT", "1");
            writes.succeed("XADD", "stream", "1-1", "field", "value");
            awaitInSync(writes, client);
            waiting.send(RawClient.request("XREAD", "BLOCK", "0", "STREAMS", "stream", "0"));
            awaitInfo(client, "blocked_clients:1");
            writes.succeed("SWAPDB", "0", "1");
            String reply = waiting.reply();
            assertTrue(reply.contains("value"), reply);
        }
    }

    @Test
    void promotionOfAStoppedReplicaKeepsAppliedWrites() throws Exception {
        try (Peer primary = strangePrimary();
                RespClient writes = new RespClient(primary.port());
                RunningServer server = replicaOf(primary);
                RespClient client = new RespClient(server.port())) {
            writes.succeed("SET", "before", "1");
            awaitInSync(writes, client);
            writes.succeed((Object[]) UNKNOWN);
            writes.succeed("SET", "behind", "2");
            awaitStopped(client);
            String id = field(client, "master_replid");
            long applied = Long.parseLong(field(client, "slave_repl_offset"));
            client.succeed("REPLICAOF", "NO", "ONE");
            assertEquals(id, field(client, "master_replid2"));
            assertEquals(applied + 1, Long.parseLong(field(client, "second_repl_offset")));
            client.succeed("SET", "own", "3");
            assertEquals("1", client.text("GET", "before"));
            assertNull(client.call("GET", "behind"));
        }
    }

    @Test
    void acceptsNonDataCommandsAndValuesOfAnySize() throws Exception {
        try (Peer primary = Peer.startInstalled();
                RespClient writes = new RespClient(primary.port());
                RunningServer server = replicaOf(primary);
                RespClient reads = new RespClient(server.port())) {
            writes.succeed("SET", "before", "1");
            writes.succeed("PFADD", "sketch", "element");
            awaitInSync(writes, reads);
            writes.call("PUBLISH", "channel", "message");
            writes.call("SPUBLISH", "channel", "message");
            writes.call("SCRIPT", "LOAD", "return 1");
            String large = "x".repeat(9_000_000);
            writes.succeed("SET", "large", large);
            writes.call("MULTI");
            writes.call("SET", "one", large);
            writes.call("PUBLISH", "channel", "message");
            writes.call("INCR", "counter");
            writes.call("EXEC");
            awaitInSync(writes, reads);
            assertEquals((long) large.length(), reads.call("STRLEN", "large"));
            assertEquals((long) large.length(), reads.call("STRLEN", "one"));
            assertEquals("1", reads.text("GET", "counter"));
        }
    }

    @Test
    void promotionInATransactionAppliesTheRemainingWal() throws Exception {
        try (Peer primary = Peer.startInstalled();
                RespClient writes = new RespClient(primary.port());
                RunningServer server = replicaOf(primary);
                RespClient client = new RespClient(server.port())) {
            writes.succeed("SET", "before", "1");
            writes.succeed("PFADD", "sketch", "element");
            awaitInSync(writes, client);
            for (int i = 0; i < 2_000; i++) {
                writes.succeed("SET", "key" + i, "v");
            }
            // As Sentinel does it. What was received by then is applied when it answers.
            client.call("MULTI");
            client.call("REPLICAOF", "NO", "ONE");
            client.call("CONFIG", "SET", "slowlog-max-len", "64");
            client.call("EXEC");
            assertEquals("master", field(client, "role"));
            long keys = (Long) client.call("DBSIZE");
            assertTrue(keys >= 1, "keys " + keys);
            client.succeed("SET", "own", "1");
            assertEquals(keys + 1, client.call("DBSIZE"));
        }
    }
}
