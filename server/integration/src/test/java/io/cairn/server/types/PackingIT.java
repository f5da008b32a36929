package io.cairn.server.types;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows collections that are packed by size through a restart, a full resync and the replication stream. */
final class PackingIT {
    private static final String LONG = "x".repeat(500);

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void eachNodeMovesHotValuesToRows(String engine) throws IOException {
        String[] options = {"--engine", engine, "--dir", directory.toString()};
        try (RunningServer server = RunningServer.start(options);
                RespClient client = new RespClient(server.port())) {
            client.succeed("HSET", "hash", "n", 0);
            client.succeed("SADD", "large", LONG.repeat(5));
            client.succeed("HSET", "hash", "url", LONG);
            client.succeed("ZADD", "zset", 0, LONG);
        }
        try (RunningServer server = RunningServer.start(options);
                RunningServer replica = RunningServer.start("--engine", engine);
                RespClient client = new RespClient(server.port());
                RespClient copy = new RespClient(replica.port())) {
            client.succeed("SWAPDB", 1, 2); // writes the layout row again
            copy.succeed("REPLICAOF", "127.0.0.1", server.port());
            Await.awaitInfo(copy, "master_link_status:up");
            assertFalse(inRows(copy, "hash") || inRows(copy, "zset"));
            for (int i = 0; i < 100; i++) {
                client.succeed("HINCRBY", "hash", "n", 1);
                client.succeed("ZINCRBY", "zset", 1, LONG);
            }
            Await.awaitText("100", () -> copy.text("ZSCORE", "zset", LONG));
            for (RespClient each : List.of(client, copy)) {
                boolean hasMoved = each.equals(client) || engine.equals("rocksdb"); // replay in memory moves nothing
                assertEquals(hasMoved, inRows(each, "hash"));
                assertEquals(hasMoved, inRows(each, "zset"));
                assertEquals("100", each.text("HGET", "hash", "n"));
                assertEquals(LONG, each.text("HGET", "hash", "url"));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 64})
    void aLowerLimitKeepsCollectionsInRowsWithTheSameEncodingAndOrder(int limit) throws IOException {
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port())) {
            fill(client, "packed ");
            client.succeed("CONFIG", "SET", "collection-max-packed-bytes", limit);
            fill(client, "written ");
            for (String name : List.of("short hash", "long hash", "short zset", "long zset", "short set", "long set")) {
                String packed = "packed " + name;
                byte[] payload = (byte[]) client.succeed("DUMP", packed);
                client.succeed("RESTORE", "loaded " + name, 0, payload);
                assertFalse(inRows(client, packed), packed);
                for (String key : List.of("written " + name, "loaded " + name)) {
                    assertEquals(!name.equals("short set"), inRows(client, key), key);
                    assertEquals(
                            client.text("OBJECT", "ENCODING", packed), client.text("OBJECT", "ENCODING", key), key);
                    assertArrayEquals(payload, (byte[]) client.succeed("DUMP", key), key);
                }
            }
            client.succeed("HSET", "packed short hash", "field 1", "changed");
            assertTrue(inRows(client, "packed short hash"));
        }
    }

    private static void fill(RespClient client, String prefix) throws IOException {
        for (int i = 0; i < 20; i++) {
            String name = prefix + (i % 2 == 0 ? "long" : "short");
            String element = "x".repeat(i % 2 == 0 ? 100 : 10) + i;
            client.succeed("HSET", name + " hash", "field " + i, element);
            client.succeed("ZADD", name + " zset", i, element);
            client.succeed("SADD", name + " set", element);
        }
    }

    private static boolean inRows(RespClient client, String key) throws IOException {
        return client.text("DEBUG", "OBJECT", key).contains("in_rows:1");
    }
}
