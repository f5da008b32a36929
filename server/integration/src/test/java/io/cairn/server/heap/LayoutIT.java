package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.ReadMode;
import io.cairn.testing.nodes.CrashingServer;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Whether a node has packed a hash or keeps it in rows does not decide whether it can apply a write. */
class LayoutIT {
    private static final Program SMALL = CrashingServer.PROGRAM.withOptions("-Xmx44m");

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private static void repeat(RespClient client, int count, IntFunction<Object[]> command) throws IOException {
        for (int from = 0; from < count; from += 100) {
            for (int i = from; i < from + 100; i++) {
                client.send(command.apply(i));
            }
            client.flush();
            for (int i = 0; i < 100; i++) {
                Object reply = client.receive();
                assertFalse(reply instanceof RespClient.Failure, () -> String.valueOf(reply));
            }
        }
    }

    private static void incrementAll(RespClient client, int keys) throws IOException {
        client.succeed("MULTI");
        repeat(client, keys, i -> new Object[] {"HINCRBY", "h" + i, "n", 1});
        assertEquals(keys, client.list("EXEC").size());
    }

    @Test
    void aTransactionOnHashesInRowsAlsoSucceedsWhereTheyArePacked() throws Exception {
        int keys = 20_000;
        Node primary = testbed.add(SMALL).start();
        Node replica = testbed.add(SMALL);
        try (RespClient client = primary.connect()) {
            repeat(client, keys, i -> new Object[] {
                "HSET", "h" + i, "n", 0, "text", "x".repeat(i % 4 == 0 ? 1800 : 350), "draft", "y".repeat(1800)
            });
            repeat(client, keys, i -> new Object[] {"HDEL", "h" + i, "draft"});
            Await.awaitInSync(primary::info, replica.startAsReplicaOf(primary)::info); // the full resync packs them
            for (String key : List.of("h0", "h" + (keys - 1))) { // a long hash and a short one
                assertTrue(primary.reply("DEBUG", "OBJECT", key).endsWith(" in_rows:1"), key + " is in rows");
                assertTrue(replica.reply("DEBUG", "OBJECT", key).endsWith(" in_rows:0"), key + " is packed");
            }
            incrementAll(client, keys);
        }
        Await.awaitInSync(primary::info, replica::info);
        replica.promote();
        try (RespClient client = replica.connect()) {
            incrementAll(client, keys);
        }
        assertEquals("2", replica.reply("HGET", "h0", "n"));
        assertEquals("2", replica.reply("HGET", "h" + (keys - 1), "n"));
    }

    @Test
    void replayKeepsHashesPackedInMemory() throws Exception {
        Node primary = testbed.add(Program.IN_PROCESS, "--engine", "memory").start();
        Node replica = testbed.add(Program.IN_PROCESS, "--engine", "memory").startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        try (RespClient client = primary.connect()) {
            client.succeed("HSET", "h0", "url", "u".repeat(80));
            repeat(
                    client,
                    200,
                    i -> i % 2 == 0 ? new Object[] {"HINCRBY", "h0", "n", 1} : new Object[] {"HVALS", "h0"});
        }
        Await.awaitInSync(primary::info, replica::info);
        assertFalse(isInRows(primary, "h0"));
        assertFalse(isInRows(replica, "h0"));
    }

    @Test
    void aLargeTransactionLeavesTheMoveToRowsToALaterCommand() throws Exception {
        Node node = testbed.add(Program.IN_PROCESS).start();
        try (RespClient client = node.connect()) {
            client.succeed("HSET", "h0", "url", "u".repeat(80));
            client.succeed("MULTI");
            client.succeed("SET", "large", "x".repeat(2 << 20));
            repeat(client, 100, i -> new Object[] {"HINCRBY", "h0", "n", 1});
            client.succeed("EXEC");
            assertFalse(isInRows(node, "h0"));
            repeat(client, 100, i -> new Object[] {"HINCRBY", "h0", "n", 1});
            assertTrue(isInRows(node, "h0"));
        }
    }

    private static boolean isInRows(Node node, String name) {
        byte[] key = name.getBytes(StandardCharsets.US_ASCII);
        return MetaRow.inRows(
                node.server().context().keyspace().store().meta(KeyHash.of(0, key), 0, key, ReadMode.DISK));
    }
}
