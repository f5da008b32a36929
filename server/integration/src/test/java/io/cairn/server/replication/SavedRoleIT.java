package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Restarts nodes whose role a command has set, and checks what a replica answers before it has the data. */
class SavedRoleIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node start(String... directives) throws IOException {
        return testbed.add(Program.IN_PROCESS, directives).start();
    }

    @Test
    void formerPrimaryIsStillAReplicaAfterAKill() throws IOException {
        Node first = testbed.add(Program.CAIRN).start();
        Node second = start();
        second.follow(first);
        first.text("SET", "stock", 1);
        second.awaitInfo("master_link_status:up");
        first.awaitReply("OK", "FAILOVER");
        first.awaitInfo("master_link_status:up");

        first.kill();
        first.start().awaitInfo("master_port:" + second.port(), "master_link_status:up", "link_full_resyncs:0");
        assertTrue(first.reply("DECR", "stock").contains("READONLY"));
        second.stop();
        assertTrue(second.start().isPrimary());
    }

    @Test
    void configuredPrimaryTakesPrecedenceAndIsNotSaved() throws IOException {
        Node saved = start();
        Node configured = start();
        Node replica = start("--engine", "memory");
        replica.follow(saved);
        replica.stop();
        replica.startAsReplicaOf(configured).awaitInfo("master_port:" + configured.port(), "master_link_status:up");
        replica.stop();
        assertTrue(replica.start().isPrimary());
    }

    @Test
    void nodeWithoutAWalKeepsItsRoleUntilItIsPromoted() throws IOException {
        Node primary = start();
        Node replica = start("--engine", "memory", "--wal", "no");
        replica.follow(primary);
        replica.stop();
        replica.start().awaitInfo("master_link_status:up");
        replica.promote();
        replica.stop();
        assertTrue(replica.start().isPrimary());
    }

    @Test
    void savedRoleRefusesAnotherServerAtTheAddressEvenWithoutKeys() throws IOException {
        Node primary = start();
        primary.text("SET", "gone", 1);
        primary.text("DEL", "gone");
        Node replica = start();
        replica.follow(primary);
        replica.awaitInfo("master_link_status:up");
        replica.stop();
        primary.stop();

        primary.directory(Files.createDirectory(testbed.directory().resolve("other")))
                .start()
                .text("SET", "secret", 1);
        replica.start().awaitReply("code=primary_refused", "INFO", "health");
        assertEquals("0", replica.text("EXISTS", "secret"));
    }

    @Test
    void chosenDataSetIsStillAcceptedAfterARestartDuringItsFirstSync() throws IOException {
        Node primary = slowPrimary();
        Node replica = start();
        replica.text("SET", "own", 1);
        replica.follow(primary);
        replica.awaitInfo("master_sync_in_progress:1");
        assertEquals("1", replica.text("GET", "own"));
        replica.stop();

        primary.text("CONFIG", "SET", "repl-full-sync-max-bytes-per-second", 0);
        replica.start().awaitInfo("master_link_status:up", "data_set_id:" + primary.field("data_set_id"));
        assertFalse(Files.exists(replica.directory().resolve("RESYNC-GUARD")));
    }

    @Test
    void emptyReplicaDeniesNoKeyUntilItsFirstSyncCompletes() throws IOException {
        Node primary = slowPrimary();
        primary.stop();
        Node replica = testbed.add(Program.IN_PROCESS).startAsReplicaOf(primary);
        assertLoading(replica);
        primary.start();
        replica.awaitInfo("master_sync_in_progress:1");
        assertLoading(replica);

        primary.text("CONFIG", "SET", "repl-full-sync-max-bytes-per-second", 0);
        replica.awaitInfo("master_link_status:up");
        assertEquals("1", replica.text("EXISTS", "key:0"));

        primary.text("FLUSHALL");
        replica.awaitReply("0", "EXISTS", "key:0");
        primary.stop();
        replica.stop();
        assertEquals("0", replica.startAsReplicaOf(primary).text("EXISTS", "key:0"));
    }

    private static void assertLoading(Node replica) throws IOException {
        for (String read : new String[] {"EXISTS key:0", "MGET key:0 key:1", "SCAN 0", "KEYS *", "RANDOMKEY"}) {
            assertTrue(replica.reply((Object[]) read.split(" ")).contains("LOADING"), read);
        }
        assertTrue(
                replica.reply("EVAL", "return redis.call('EXISTS', 'key:0')", 0).contains("LOADING"));
        try (RespClient client = replica.connect()) {
            client.call("MULTI");
            client.call("EXISTS", "key:0");
            assertTrue(Node.format(client.call("EXEC")).contains("LOADING"));
        }
        assertEquals("PONG", replica.text("PING"));
        assertEquals("0", replica.text("DBSIZE"));
    }

    /** Starts a primary whose snapshot takes longer than any test. */
    private Node slowPrimary() throws IOException {
        Node primary = start("--repl-full-sync-max-bytes-per-second", "1024");
        byte[] value = new byte[100_000];
        for (int i = 0; i < 40; i++) {
            new Random(i).nextBytes(value);
            primary.text("SET", "key:" + i, value);
        }
        return primary;
    }
}
