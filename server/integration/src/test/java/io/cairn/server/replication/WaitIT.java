package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.types.WouldBlockStore;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.Holder;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests WAIT and WAITAOF, mostly with a fake replica that the test controls. */
class WaitIT {
    @Test
    void clientThatDisconnectsWhileWaitingIsRemoved() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient other = server.connect()) {
            for (int i = 0; i < 20; i++) {
                try (RawClient wire = server.connect()) {
                    wire.send(RawClient.request("SET", "key", "value") + RawClient.request("WAIT", "1", "0"));
                    assertEquals("+OK\r\n", wire.reply());
                }
            }
            other.await("clients", "connected_clients:1");
        }
    }

    @Test
    void waitsOnlyForTheClientsOwnWrites() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient replica = server.connect();
                RawClient writer = server.connect();
                RawClient idle = server.connect()) {
            long snapshotEnd = follow(replica);
            assertEquals("+OK\r\n", writer.call("SET", "key", "value"));
            assertEquals(":0\r\n", writer.call("WAIT", "1", "50"));
            untilHeard(replica, snapshotEnd, idle);
            assertEquals(":0\r\n", writer.call("WAIT", "1", "50"), "the write is not acknowledged yet");
            acknowledge(replica, snapshotEnd + 100_000);
            assertEquals(":1\r\n", writer.call("WAIT", "1", "0"));
        }
    }

    /** The first request needs a key that another batch has, so that both go to the disk pool. */
    @Test
    void waitsForWritesAfterACommandThatLeavesTheEventLoop() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient replica = server.connect();
                RawClient client = server.connect()) {
            long full = follow(replica);
            untilHeard(replica, full, client);
            try (Holder holder = new Holder(server, "taken");
                    RawClient other = server.connect()) {
                client.send(RawClient.request("MGET", "taken", "other")
                        + RawClient.request("SET", "key", "value")
                        + RawClient.request("WAIT", "1", "50"));
                other.await("stats", "commands_off_loop:2");
                holder.letGo();
            }
            assertEquals("*2\r\n$-1\r\n$-1\r\n", client.reply());
            assertEquals("+OK\r\n", client.reply());
            assertEquals(":0\r\n", client.reply(), "the write is not acknowledged yet");
        }
    }

    @Test
    void demotionUnblocksAndDisconnectsWaitingClients() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient waiting = server.connect();
                RawClient other = server.connect()) {
            assertEquals("+OK\r\n", waiting.call("SET", "key", "value"));
            waiting.send(RawClient.request("WAIT", "1", "0"));
            other.await("clients", "blocked_clients:1");
            assertEquals("+OK\r\n", other.call("REPLICAOF", "127.0.0.1", "1"));
            assertEquals(
                    "-UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)\r\n",
                    waiting.reply());
            assertThrows(IOException.class, waiting::reply);
        }
    }

    @Test
    void waitaofConfirmsFsyncLocallyAndOnAReplica() throws IOException {
        try (RunningServer primary = RunningServer.start();
                RunningServer replica =
                        RunningServer.start("--replicaof", "127.0.0.1", Integer.toString(primary.port()));
                RawClient client = primary.connect();
                RawClient reader = replica.connect()) {
            assertEquals("+OK\r\n", client.call("SET", "key", "value"));
            assertEquals("*2\r\n:1\r\n:1\r\n", client.call("WAITAOF", "1", "1", "0"));
            assertEquals("$5\r\nvalue\r\n", reader.call("GET", "key"));
            assertEquals(
                    "-ERR WAITAOF cannot be used with replica instances. Please also note that writes to replicas are"
                            + " just local and are not propagated.\r\n",
                    reader.call("WAITAOF", "0", "0", "0"));
        }
    }

    /** Neither syncs of its own accord. */
    @Test
    void waitaofTriggersAnFsync() throws IOException {
        try (RunningServer primary = RunningServer.start("--appendfsync", "no");
                RunningServer replica = RunningServer.start(
                        "--appendfsync", "no", "--replicaof", "127.0.0.1", Integer.toString(primary.port()));
                RawClient client = primary.connect();
                RawClient reader = replica.connect()) {
            reader.await("replication", "master_link_status:up");
            for (int i = 0; i < 20; i++) {
                assertEquals("+OK\r\n", client.call("SET", "key", "value" + i));
                assertEquals(":1\r\n", client.call("WAIT", "1", "0"));
                assertEquals("*2\r\n:1\r\n:1\r\n", client.call("WAITAOF", "1", "1", "0"));
            }
        }
    }

    @Test
    void replicaThatHasRunAWriteAndNotSyncedItDoesNotCountForWaitaof() throws IOException {
        try (RunningServer server = RunningServer.start("--appendfsync", "no");
                RawClient replica = server.connect();
                RawClient client = server.connect()) {
            long end = follow(replica) + 100_000;
            assertEquals("+OK\r\n", client.call("SET", "key", "value"));
            untilHeard(replica, end, client);
            // This node may have it: the checkpoint for the replica syncs the log.
            assertTrue(client.call("WAITAOF", "0", "1", "20").matches("\\*2\r\n:[01]\r\n:0\r\n"));
            assertEquals("*2\r\n:1\r\n:0\r\n", client.call("WAITAOF", "1", "0", "0"), "whatever the policy");
            client.send(RawClient.request("WAITAOF", "1", "1", "0"));
            replica.send(RawClient.request("REPLCONF", "ACK", Long.toString(end), "FACK", Long.toString(end)));
            assertEquals("*2\r\n:1\r\n:1\r\n", client.reply());
        }
    }

    @Test
    void waitaofCoversATransactionThatItselfCalledWaitaof() throws IOException {
        try (RunningServer server = RunningServer.start("--appendfsync", "no");
                RawClient client = server.connect()) {
            assertEquals("+OK\r\n", client.call("MULTI"));
            assertEquals("+QUEUED\r\n", client.call("SET", "key", "value"));
            assertEquals("+QUEUED\r\n", client.call("WAITAOF", "1", "0", "0"));
            assertEquals("*2\r\n+OK\r\n*2\r\n:1\r\n:0\r\n", client.call("EXEC"), "nothing was written before it");
            assertTrue(client.call("INFO", "persistence").contains("wal_durable:0\r\n"));
            assertEquals("*2\r\n:1\r\n:0\r\n", client.call("WAITAOF", "1", "0", "0"));
            assertFalse(client.call("INFO", "persistence").contains("wal_durable:0\r\n"));
        }
    }

    @Test
    void doesNotWaitForWritesOfAnotherHistory() throws IOException {
        try (RunningServer server = RunningServer.start();
                RunningServer empty = RunningServer.start();
                RawClient client = server.connect();
                RawClient other = server.connect()) {
            assertEquals("+OK\r\n", client.call("SET", "key", "value"));
            assertEquals("*2\r\n:1\r\n:0\r\n", client.call("WAITAOF", "1", "0", "0"));
            assertEquals("+OK\r\n", other.call("REPLICAOF", "127.0.0.1", Integer.toString(empty.port())));
            other.await("replication", "master_link_status:up");
            assertEquals("+OK\r\n", other.call("REPLICAOF", "NO", "ONE"));
            assertEquals("*2\r\n:1\r\n:0\r\n", client.call("WAITAOF", "1", "0", "0"));
        }
    }

    @Test
    void severalWaitingClientsShareOneGetack() throws IOException {
        try (RunningServer server = RunningServer.start("--repl-ping-replica-period", "3600");
                RawClient replica = server.connect();
                RawClient client = server.connect()) {
            long full = follow(replica);
            untilHeard(replica, full, client);
            // The first tick with a replica may log a PING, whatever the period. This timeout needs a tick.
            assertEquals(":1\r\n", client.call("WAIT", "2", "1"));
            assertEquals("+OK\r\n", client.call("SET", "key", "value"));
            assertEquals(":0\r\n", client.call("WAIT", "1", "1"));
            String asked = offset(client);
            assertEquals(":0\r\n", client.call("WAIT", "1", "1"));
            assertEquals(asked, offset(client));
            assertEquals("+OK\r\n", client.call("SET", "key", "value"));
            String written = offset(client);
            assertEquals(":0\r\n", client.call("WAIT", "1", "1"));
            assertNotEquals(written, offset(client), "the earlier answer does not tell of it");
        }
    }

    private static String offset(RawClient client) throws IOException {
        return client.call("INFO", "replication").replaceAll("(?s).*(master_repl_offset:[0-9]+).*", "$1");
    }

    /** If it took the second after which a log is synced in any case, all of them would take longer than a test may. */
    @Test
    void replicasAreAskedAtOnceUnderAppendfsyncAlways() throws IOException {
        try (RunningServer primary = RunningServer.start("--appendfsync", "always");
                RunningServer replica = RunningServer.start(
                        "--appendfsync", "always", "--replicaof", "127.0.0.1", Integer.toString(primary.port()));
                RawClient client = primary.connect();
                RawClient reader = replica.connect()) {
            reader.await("replication", "master_link_status:up");
            for (int i = 0; i < 500; i++) {
                assertEquals("+OK\r\n", client.call("SET", "key", "value"));
                assertEquals(":1\r\n", client.call("WAIT", "1", "0"));
            }
        }
    }

    @Test
    void waitaofRefusesUnsatisfiableRequests() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient client = server.connect()) {
            assertEquals(
                    "-ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.\r\n",
                    client.call("WAITAOF", "1", "0", "0"));
            assertEquals("*2\r\n:0\r\n:0\r\n", client.call("WAITAOF", "0", "0", "0"));
            assertEquals("*2\r\n:0\r\n:0\r\n", client.call("WAITAOF", "0", "1", "1"));
            assertEquals(
                    "-ERR value is out of range, value must between 0 and 1\r\n",
                    client.call("WAITAOF", "2", "0", "0"));
            assertEquals("-ERR value is not an integer or out of range\r\n", client.call("WAITAOF", "x", "0", "0"));
            assertEquals("-ERR value is out of range, must be positive\r\n", client.call("WAITAOF", "0", "-1", "0"));
            assertEquals("-ERR timeout is negative\r\n", client.call("WAITAOF", "0", "0", "-1"));
            assertEquals("+OK\r\n", client.call("MULTI"));
            assertEquals("+QUEUED\r\n", client.call("WAITAOF", "0", "1", "0"));
            assertEquals("*1\r\n*2\r\n:0\r\n:0\r\n", client.call("EXEC"));
        }
    }

    /** GET needs the disk, so that the transaction leaves the event loop and begins again. */
    @Test
    void clientsUnblockedByARetriedTransactionAreCountedOnce() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient waiting = server.connect();
                RawClient client = server.connect()) {
            String id = waiting.call("CLIENT", "ID").strip().substring(1);
            waiting.send(RawClient.request("BLPOP", "list", "0"));
            client.await("clients", "blocked_clients:1");
            WouldBlockStore.install(server.context(), new Random(1), 1);
            assertEquals("+OK\r\n", client.call("MULTI"));
            assertEquals("+QUEUED\r\n", client.call("CLIENT", "UNBLOCK", id));
            assertEquals("+QUEUED\r\n", client.call("CLIENT", "KILL", "ID", id));
            assertEquals("+QUEUED\r\n", client.call("GET", "key"));
            assertEquals("*3\r\n:1\r\n:1\r\n$-1\r\n", client.call("EXEC"));
        }
    }

    /** Has a connection ask for everything; returns the offset at which that ends. */
    private static long follow(RawClient replica) throws IOException {
        return Long.parseLong(replica.psync("?", -1).strip().split(" ")[2]);
    }

    /** Acknowledges until the replica counts for a client that has nothing to wait for behind that offset. */
    private static void untilHeard(RawClient replica, long offset, RawClient client) throws IOException {
        Await.await("the replica is heard", () -> {
            acknowledge(replica, offset);
            return client.call("WAIT", "1", "10").equals(":1\r\n");
        });
    }

    private static void acknowledge(RawClient replica, long offset) throws IOException {
        replica.send(RawClient.request("REPLCONF", "ACK", Long.toString(offset)));
    }
}
