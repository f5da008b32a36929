package io.cairn.server.corruption;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.DataSetId;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.rows.StorageException;
import io.cairn.server.cli.Cairn;
import io.cairn.server.tool.Console;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Executes the runbooks for a corrupt file: the resync of a replica, and the salvage of a single node. */
final class CorruptionIT {
    private static final int KEYS = 1000;

    private final Random random = new Random(1);
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    @TempDir
    private Path directory;

    private String text(int length) {
        StringBuilder text = new StringBuilder();
        random.ints(length, '0', 'z').forEach(c -> text.append((char) c));
        return text.toString();
    }

    private static String key(int number) {
        return "key:" + (10_000 + number);
    }

    private List<String> fill(RespClient client) throws IOException {
        List<String> values = Stream.generate(() -> text(200)).limit(KEYS).toList();
        List<String> command = new ArrayList<>(List.of("MSET"));
        for (int i = 0; i < KEYS; i++) {
            command.addAll(List.of(key(i), values.get(i)));
        }
        client.succeed(command.toArray());
        return values;
    }

    /** Flips a bit in every file with the suffix that contains the middle of a value. */
    private static void corrupt(Path root, String suffix, String value) throws IOException {
        int flipped = 0;
        for (Path file : files(root, suffix).toList()) {
            int at = Files.readString(file, ISO_8859_1).indexOf(value.substring(50, 70));
            if (at >= 0) {
                try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
                    bytes.seek(at);
                    bytes.write(value.charAt(50) ^ 1);
                }
                flipped++;
            }
        }
        assertTrue(flipped > 0, "no file has the value");
    }

    private static Stream<Path> files(Path root, String suffix) {
        return LiveDirectory.files(root).stream().filter(file -> file.toString().endsWith(suffix));
    }

    private int cairn(Object... args) {
        out.reset();
        return Cairn.run(
                Console.of(out, out), Stream.of(args).map(String::valueOf).toArray(String[]::new));
    }

    @Test
    void reportsACorruptReplicaAndRepairsItWithOneCommand() throws IOException {
        try (RunningServer primary = RunningServer.start();
                RespClient writer = new RespClient(primary.port())) {
            List<String> values = fill(writer);
            String[] options = {"--dir", directory.toString(), "--replicaof", "127.0.0.1 " + primary.port()};
            try (RunningServer replica = RunningServer.start(options);
                    RespClient client = new RespClient(replica.port())) {
                Await.awaitInSync(writer, client);
            }
            corrupt(directory, ".sst", values.get(500));
            try (RunningServer replica = RunningServer.start(options);
                    RespClient client = new RespClient(replica.port())) {
                assertTrue(client.call("GET", key(500)) instanceof RespClient.Failure);
                replica.scheduler().awaitIdle("scrub");
                assertTrue(client.text("INFO", "health").contains("severity=critical,code=corrupt_data"));
                assertEquals(3, cairn("status", "-p", replica.port()), out::toString);
                assertEquals("2147483647", priority(client));
                client.succeed("CONFIG", "SET", "replica-priority", 0);
                assertEquals("0", priority(client));
                client.succeed("CONFIG", "SET", "replica-priority", 7);

                client.succeed("REPLICAOF", "127.0.0.1", primary.port());
                Await.awaitText("corrupt_files:0", () -> client.text("INFO", "persistence"));
                Await.awaitInSync(writer, client);
                assertEquals(values.get(500), client.text("GET", key(500)));
                assertEquals("7", priority(client));
            }

            corrupt(primary.directory(), ".log", values.get(500));
            assertEquals("Background scrub started", writer.text("SCRUB"));
            primary.scheduler().awaitIdle("scrub");
            assertTrue(writer.text("INFO", "health").contains("severity=warning,code=corrupt_wal"));
        }
    }

    @Test
    void failoverChoosesAnIntactReplica() throws IOException {
        try (RunningServer primary = RunningServer.start();
                RespClient writer = new RespClient(primary.port())) {
            List<String> values = fill(writer);
            String[] options = {"--dir", directory.toString(), "--replicaof", "127.0.0.1 " + primary.port()};
            try (RunningServer replica = RunningServer.start(options);
                    RespClient client = new RespClient(replica.port())) {
                Await.awaitInSync(writer, client);
            }
            corrupt(directory, ".sst", values.get(500));
            try (RunningServer corrupt = RunningServer.start(options);
                    RespClient first = new RespClient(corrupt.port())) {
                assertTrue(first.call("GET", key(500)) instanceof RespClient.Failure);
                Await.awaitText(",corrupt=1", () -> writer.text("INFO", "replication"));
                assertTrue(String.valueOf(writer.call("FAILOVER")).contains("only replicas with corrupt data"));
                try (RunningServer intact = RunningServer.start("--replicaof", "127.0.0.1 " + primary.port());
                        RespClient second = new RespClient(intact.port())) {
                    Await.awaitInSync(writer, second);
                    writer.succeed("SET", "last", "v");
                    assertEquals(2L, writer.succeed("WAIT", 2, 0));
                    writer.succeed("FAILOVER");
                    Await.awaitInfo(writer, "role:slave");
                    assertEquals(
                            Integer.toString(intact.port()),
                            Await.field(writer.text("INFO", "replication"), "master_port"));
                }
            }
        }
    }

    private static String priority(RespClient replica) throws IOException {
        return Await.field(replica.text("INFO", "replication"), "slave_priority");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "1"})
    @RotatedArguments(oneIn = 2)
    void repairsAReplicaWhoseWritesACompactionHasStopped(String acks) throws IOException {
        try (RunningServer primary =
                        RunningServer.start("--min-replicas-to-ack", acks, "--min-replicas-ack-timeout", "600000");
                RespClient writer = new RespClient(primary.port())) {
            String[] options = {
                "--dir",
                directory.toString(),
                "--replicaof",
                "127.0.0.1 " + primary.port(),
                "--min-replicas-to-ack",
                acks,
                "--rocksdb-family-options",
                "level0_file_num_compaction_trigger=1"
            };
            List<String> values;
            try (RunningServer replica = RunningServer.start(options);
                    RespClient client = new RespClient(replica.port())) {
                Await.awaitInSync(writer, client);
                awaitWrite(writer, key(0));
                values = fill(writer);
                Await.awaitInSync(writer, client);
            }
            corrupt(directory, ".sst", values.get(500));
            try (RunningServer replica = RunningServer.start(options);
                    RespClient client = new RespClient(replica.port())) {
                // A file that overlaps the corrupt one starts the compaction. A write on the primary could wait
                // forever.
                Await.await("writes stop", () -> {
                    byte[] absent = (key(1) + "x").getBytes(ISO_8859_1);
                    try {
                        replica.context()
                                .keyspace()
                                .maintain(rows -> rows.deleteMeta(KeyHash.of(0, absent), 0, absent));
                        replica.context().keyspace().store().flush();
                    } catch (StorageException e) {
                        assertNotNull(replica.context().failure());
                    }
                    return replica.context().failure() != null;
                });
                Await.awaitText("code=corrupt_data", () -> client.text("INFO", "health"));

                assertEquals("OK", client.text("REPLICAOF", "127.0.0.1", primary.port()));
                Await.awaitInfo(client, "link_full_resyncs:1");
                awaitWrite(writer, "later");
                Await.awaitInSync(writer, client);
                assertEquals(values.get(500), client.text("GET", key(500)));
                assertEquals("v", client.text("GET", "later"));
                assertNull(replica.context().failure());
                Await.awaitInfo(client, "corrupt_files:0");
            }
        }
    }

    /** Repeats a write until the primary has enough replicas to accept it. */
    private static void awaitWrite(RespClient writer, String key) throws IOException {
        Await.await("a write is accepted", () -> !(writer.call("SET", key, "v") instanceof RespClient.Failure));
    }

    @Test
    void repairsAReplicaOfAClusterWithOneCommand() throws IOException {
        String bus = Integer.toString(FreePort.find());
        try (RunningServer primary = RunningServer.clusterNode("--min-replicas-to-ack", "1", "--cluster-port", bus);
                RunningServer replica = RunningServer.clusterNode("--min-replicas-to-ack", "1");
                RespClient writer = new RespClient(primary.port());
                RespClient client = new RespClient(replica.port())) {
            String id = writer.text("CLUSTER", "MYID");
            writer.succeed("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
            client.succeed("CLUSTER", "MEET", "127.0.0.1", primary.port(), bus);
            Await.awaitText(id, () -> client.text("CLUSTER", "NODES"));
            client.succeed("CLUSTER", "REPLICATE", id);
            awaitWrite(writer, "foo");
            String value = text(200);
            writer.succeed("SET", "foo", value);
            Await.awaitInSync(writer, client);
            replica.context().keyspace().store().flush();
            corrupt(replica.directory(), ".sst", value);
            replica.scrub();
            assertEquals("1", Await.field(client.text("INFO"), "corrupt_files"));

            client.succeed("CLUSTER", "REPLICATE", id);
            Await.awaitInfo(client, "corrupt_files:0");
            awaitWrite(writer, "later");
            Await.awaitInSync(writer, client);
            client.succeed("READONLY");
            assertEquals(value, client.text("GET", "foo"));
        }
    }

    @Test
    @Tag("full")
    void salvagesAClusterNodeBySlot() throws IOException {
        Path data = directory.resolve("data");
        Path salvaged = directory.resolve("salvaged");
        String value = text(5000);
        try (RunningServer server = RunningServer.clusterNode("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            client.succeed("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
            Await.awaitText("cluster_state:ok", () -> client.text("CLUSTER", "INFO"));
            client.succeed("SET", "foo", value);
            client.succeed("SET", "bar", "kept");
        }
        corrupt(data, ".sst", value);
        assertEquals(3, cairn("salvage", data, salvaged), out::toString);
        assertTrue(out.toString(ISO_8859_1).contains("lost key: slot12182 \"foo\""), out::toString);
        Files.copy(data.resolve("nodes.conf"), salvaged.resolve("nodes.conf"));
        try (RunningServer server = RunningServer.clusterNode("--dir", salvaged.toString());
                RespClient client = new RespClient(server.port())) {
            Await.awaitText("cluster_state:ok", () -> client.text("CLUSTER", "INFO"));
            assertEquals("kept", client.text("GET", "bar"));
            assertEquals(1L, client.call("DBSIZE"));
        }
    }

    private static String dataSetOf(Path directory) throws IOException {
        DataDirectory data = DataDirectory.unlocked(directory);
        return Objects.requireNonNull(
                new DataSetId(data.generation(data.current().generation())).get());
    }

    @Test
    void salvagesWholeKeysAndNamesTheLostOnes() throws IOException {
        Path data = directory.resolve("data");
        Path crashed = directory.resolve("crashed");
        Path salvaged = directory.resolve("salvaged");
        List<String> values;
        List<String> items = Stream.generate(() -> text(1000)).limit(100).toList();
        String longValue = text(5000);
        String unreadable = text(200);
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            values = fill(client);
            for (String item : items) {
                client.succeed("RPUSH", "list", item);
                client.succeed("HSET", "hash", text(100), "v");
            }
            client.succeed("SET", "long", longValue);
        }
        assertEquals(0, cairn("salvage", data, directory.resolve("complete")), out::toString);
        assertTrue(out.toString(ISO_8859_1).contains("keys=1003 lost_keys=0 lost_ranges=0"), out::toString);
        assertEquals(dataSetOf(data), dataSetOf(directory.resolve("complete")));
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            server.holdFlushes(); // the salvage must find the following writes in the WAL
            assertEquals(1, cairn("salvage", data, salvaged), "the source is in use");
            client.succeed("RPUSH", "list", "last");
            client.succeed("RENAME", "list", "renamed");
            client.succeed("SADD", "source", "member");
            client.succeed("SUNIONSTORE", "list", "source");
            client.succeed("MSET", "list", "1", "good", "2");
            client.succeed("APPEND", "list", "0");
            client.succeed("COPY", "list", "copied");
            client.succeed("COPY", "long", "good", "DB", 1);
            client.succeed("RENAME", "renamed", "list");
            client.succeed("SET", key(500), "recovered");
            client.succeed("COPY", key(500), "copied from a range");
            client.succeed("RENAME", "long", key(500));
            client.succeed("RENAME", key(500), "long");
            client.succeed("APPEND", key(500), "tail");
            client.succeed("HSET", "hash", "new", "v");
            client.succeed("SWAPDB", 0, 2);
            client.succeed("SELECT", 2);
            client.succeed("APPEND", "long", "tail");
            client.succeed("SET", "unreadable", unreadable);
            client.succeed("SET", "later", "v");
            LiveDirectory.copy(data, crashed);
        }
        corrupt(crashed, ".sst", values.get(500));
        corrupt(crashed, ".sst", items.get(50));
        corrupt(crashed, ".sst", longValue);
        corrupt(crashed, ".log", unreadable);

        assertEquals(3, cairn("salvage", crashed, salvaged), out::toString);
        String report = out.toString(ISO_8859_1);
        assertEquals(
                List.of(
                        "lost key: db1 \"good\"",
                        "lost key: db2 \"key:10500\"",
                        "lost key: db2 \"list\"",
                        "lost key: db2 \"long\"",
                        "lost key: db2 \"renamed\""),
                report.lines().filter(line -> line.startsWith("lost key")).toList());
        assertTrue(report.contains("lost: The writes after WAL offset"), report);
        Matcher range = Pattern.compile("lost range: db2 from \"(key:[0-9]+)\\\\x00\" to \"(key:[0-9]+)")
                .matcher(report);
        assertTrue(range.find(), report);
        assertEquals(1, cairn("salvage", crashed, salvaged), "the target is not empty");
        assertEquals(0, cairn("check", salvaged), out::toString);
        try (RunningServer server = RunningServer.start("--dir", salvaged.toString());
                RespClient client = new RespClient(server.port())) {
            client.succeed("SELECT", 2);
            assertEquals(0L, client.call("EXISTS", "list", "renamed", "long", key(500), "unreadable", "later"));
            assertEquals(101L, client.call("HLEN", "hash"));
            assertEquals(1L, client.call("SCARD", "source"));
            assertEquals("2", client.text("GET", "good"));
            assertEquals("10", client.text("GET", "copied"));
            assertEquals("recovered", client.text("GET", "copied from a range"));
            assertEquals(4L, client.call("DEL", "source", "good", "copied", "copied from a range"));
            long missing = 0;
            for (int i = 0; i < KEYS; i++) {
                if (client.call("GET", key(i)) == null) {
                    assertFalse(key(i).compareTo(range.group(1)) <= 0 || key(i).compareTo(range.group(2)) > 0, report);
                    missing++;
                } else {
                    assertEquals(values.get(i), client.text("GET", key(i)));
                }
            }
            assertTrue(missing < 100, "a block has fewer than 100 keys, but " + missing + " are missing");
        }
    }
}
