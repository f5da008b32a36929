package io.cairn.example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.embedded.EmbeddedCairn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.condition.OS;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.commands.ProtocolCommand;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.search.Document;
import redis.clients.jedis.search.FTCreateParams;
import redis.clients.jedis.search.IndexDataType;
import redis.clients.jedis.search.Query;
import redis.clients.jedis.search.RediSearchUtil;
import redis.clients.jedis.search.schemafields.TextField;
import redis.clients.jedis.search.schemafields.VectorField;

/** Uses the features of the embedded server that depend most on the operating system. */
record Scenarios(Path directory, String engine) {
    private static final int TIMEOUT_MILLIS = 120_000;
    private static final int KEYS = 3000;
    private static final String VALUE = "v".repeat(1000);
    private static final ProtocolCommand BACKUP = () -> new byte[] {'B', 'A', 'C', 'K', 'U', 'P'};

    /** The arguments are an empty directory and the engines. The machine must have no native transport. */
    public static void main(String[] args) throws Exception {
        for (int i = 1; i < args.length; i++) {
            Scenarios scenarios = new Scenarios(Path.of(args[0], args[i]), args[i]);
            scenarios.refuses("io-transport", "epoll");
            scenarios.run();
            System.out.println("passed: " + args[i]);
        }
    }

    void run() throws Exception {
        restart("yes");
        if (engine.equals("memory")) {
            restart("no");
        }
        replicate();
        archive();
        cluster();
        search();
        if (OS.WINDOWS.isCurrentOs()) {
            refuses("min-replicas-to-ack", "1");
            refuses("archive-command", "exit 1");
        }
    }

    private EmbeddedCairn.Builder builder() {
        return EmbeddedCairn.builder().directive("engine", engine).directive("wal-segment-bytes", "1mb");
    }

    private void restart(String wal) throws IOException {
        EmbeddedCairn.Builder builder = builder().directive("wal", wal).directory(directory.resolve("wal " + wal));
        for (int round = 0; round < 2; round++) {
            try (EmbeddedCairn server = builder.start();
                    Jedis jedis = connect(server)) {
                assertEquals((long) round * KEYS, jedis.dbSize());
                fill(jedis, round + ":");
                assertEquals(VALUE, jedis.eval("return redis.call('GET', KEYS[1])", 1, "0:0"));
                assertEquals("OK", jedis.save());
                assertFalse(jedis.info("everything").contains("used_memory:0\r"));
            }
        }
    }

    /** The replica has data of its own, which the full resync replaces. */
    private void replicate() throws Exception {
        try (EmbeddedCairn primary = builder().start();
                EmbeddedCairn replica = builder().start();
                Jedis writer = connect(primary);
                Jedis reader = connect(replica)) {
            fill(writer, "");
            reader.set("own", "value");
            reader.replicaof(primary.host(), primary.port());
            await(() -> reader.info("replication").contains("master_link_status:up"));
            writer.set("later", "value");
            await(() -> reader.exists("later"));
            assertEquals(KEYS + 1, reader.dbSize());
            assertEquals("OK", reader.replicaofNoOne());
            assertEquals(1, reader.del("later"));
        }
    }

    private void archive() throws Exception {
        Path archive = directory.resolve("archive");
        try (EmbeddedCairn server =
                        builder().directive("archive-dir", archive.toString()).start();
                Jedis jedis = connect(server)) {
            fill(jedis, "");
            await(() -> flush(jedis));
            assertTrue(Files.exists(archive.resolve("OWNER")));
        }
    }

    /** Returns false while the first base backup is in progress. */
    private static boolean flush(Jedis jedis) {
        try {
            jedis.sendCommand(BACKUP, "FLUSH");
            return true;
        } catch (JedisDataException e) {
            if (e.getMessage().contains("not complete yet")) {
                return false;
            }
            throw e;
        }
    }

    private void cluster() throws IOException {
        EmbeddedCairn.Builder builder = builder().cluster().directory(directory.resolve("cluster"));
        for (int round = 1; round <= 2; round++) {
            try (EmbeddedCairn server = builder.start();
                    Jedis jedis = connect(server)) {
                assertEquals(round, jedis.incr("starts"));
            }
        }
    }

    /** The first server indexes existing keys, and the second one opens its index files. */
    void search() throws IOException {
        EmbeddedCairn.Builder builder =
                builder().directive("search-timeout", "0").directory(directory.resolve("search"));
        for (int round = 0; round < 2; round++) {
            try (EmbeddedCairn server = builder.start();
                    RedisClient jedis = RedisClient.builder()
                            .hostAndPort(server.host(), server.port())
                            .clientConfig(DefaultJedisClientConfig.builder()
                                    .timeoutMillis(TIMEOUT_MILLIS)
                                    .build())
                            .build()) {
                if (round == 0) {
                    for (int i = 0; i < 20; i++) {
                        jedis.jsonSetWithEscape(
                                "note:" + i, Map.of("text", i % 2 == 0 ? "running" : "walking", "shape", List.of(i)));
                    }
                    jedis.ftCreate(
                            "notes",
                            FTCreateParams.createParams().on(IndexDataType.JSON),
                            TextField.of("$.text").as("text"),
                            new VectorField(
                                            "$.shape",
                                            VectorField.VectorAlgorithm.HNSW,
                                            Map.of("TYPE", "FLOAT32", "DIM", 1, "DISTANCE_METRIC", "L2"))
                                    .as("shape"));
                }
                assertEquals(List.of("note:4", "note:2"), nearest(jedis));
                if (round == 1) {
                    jedis.expire("note:4", 3600);
                    server.advanceClock(Duration.ofHours(2));
                    assertEquals(List.of("note:2", "note:6"), nearest(jedis));
                }
            }
        }
    }

    private static List<String> nearest(RedisClient jedis) {
        Query query = new Query("(runs)=>[KNN 2 @shape $target AS distance]")
                .addParam("target", RediSearchUtil.toByteArray(new float[] {3.5f}))
                .setSortBy("distance", true);
        return jedis.ftSearch("notes", query).getDocuments().stream()
                .map(Document::getId)
                .toList();
    }

    private void refuses(String directive, String value) {
        String message = assertThrows(Exception.class, builder().directive(directive, value)::start)
                .getMessage();
        assertTrue(message.contains(directive), message);
    }

    private static Jedis connect(EmbeddedCairn server) {
        return new Jedis(server.host(), server.port(), TIMEOUT_MILLIS);
    }

    private static void fill(Jedis jedis, String prefix) {
        try (Pipeline pipeline = jedis.pipelined()) {
            for (int i = 0; i < KEYS; i++) {
                pipeline.set(prefix + i, VALUE);
            }
        }
    }

    /** The timeout of the test ends the wait. */
    private static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            Thread.sleep(20);
        }
    }
}
