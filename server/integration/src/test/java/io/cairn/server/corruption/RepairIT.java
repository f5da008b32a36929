package io.cairn.server.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.StorageException;
import io.cairn.server.backup.tool.ToolRun;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Executes the runbooks for REPAIR and for a corrupt WAL, on nodes with replicas, an archive or a cluster. */
final class RepairIT {
    private static final int KEYS = 1000;

    private final Random random = new Random(1);
    private final List<String> values = Stream.generate(this::text).limit(KEYS).toList();

    @TempDir
    private Path directory;

    private String text() {
        StringBuilder text = new StringBuilder();
        random.ints(200, '0', 'z').forEach(c -> text.append((char) c));
        return text.toString();
    }

    private static String key(int number) {
        return "application:session:" + (10_000 + number);
    }

    private String[] options(String... more) {
        return Stream.concat(Stream.of("--dir", data().toString()), Stream.of(more))
                .toArray(String[]::new);
    }

    private Path data() {
        return directory.resolve("data");
    }

    private void fill(RespClient client) throws IOException {
        for (int i = 0; i < KEYS; i++) {
            client.succeed("SET", key(i), values.get(i));
        }
    }

    /** Leaves a stopped directory in which the block of key 500 is corrupt. */
    private void fillAndCorrupt() throws IOException {
        try (RunningServer server = RunningServer.start(options());
                RespClient client = new RespClient(server.port())) {
            fill(client);
        }
        corrupt(".sst");
    }

    private void corrupt(String suffix) throws IOException {
        String part = values.get(500).substring(50, 70);
        int flipped = 0;
        for (Path file : LiveDirectory.files(data())) {
            int at = file.toString().endsWith(suffix)
                    ? Files.readString(file, StandardCharsets.ISO_8859_1).indexOf(part)
                    : -1;
            if (at >= 0) {
                try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
                    bytes.seek(at);
                    bytes.write(part.charAt(0) ^ 1);
                }
                flipped++;
            }
        }
        assertTrue(flipped > 0, "no file has the value");
    }

    private static String field(RespClient client, String name) throws IOException {
        return Await.field(client.text("INFO", "persistence"), name);
    }

    private static void assertError(String part, @Nullable Object reply) {
        assertTrue(
                reply instanceof RespClient.Failure failure && failure.message().contains(part), String.valueOf(reply));
    }

    /** Waits for the repair, and returns the number of keys that it has kept. */
    private long awaitRepair(RespClient client) throws IOException {
        Await.awaitInfo(client, "repair_in_progress:0");
        assertEquals("ok", field(client, "repair_last_status"), field(client, "repair_detail"));
        long lost = Long.parseLong(field(client, "repair_lost_keys"));
        assertTrue(lost > 0 && lost < 30, "a block has fewer than 30 keys, but " + lost + " are lost");
        assertNull(client.call("GET", key(500)));
        assertEquals(values.get(0), client.text("GET", key(0)));
        return KEYS - lost;
    }

    @Test
    void servesReadsAndRefusesWritesUntilTheCopyIsInstalled() throws IOException {
        fillAndCorrupt();
        Semaphore staged = new Semaphore(0);
        Semaphore resumed = new Semaphore(0);
        StepObserver pause = step -> {
            if (step == Step.STAGED) {
                staged.release();
                resumed.acquireUninterruptibly();
            }
        };
        try (RunningServer server = RunningServer.start(pause, options());
                RespClient client = new RespClient(server.port())) {
            String dataSet;
            try {
                assertError("the data is corrupt", client.call("GET", key(500)));
                Await.awaitText("run REPAIR", () -> client.text("INFO", "health"));
                client.succeed("SET", key(1), "unflushed");
                dataSet = Await.field(client.text("INFO", "replication"), "data_set_id");
                client.succeed("REPAIR");
                Await.await("the copy is complete", staged::tryAcquire);
                assertEquals(values.get(0), client.text("GET", key(0)));
                assertError("until the repair", client.call("SET", key(0), "v"));
                assertError("until the repair", client.call("FLUSHALL"));
                assertError("already in progress", client.call("REPAIR"));
                String health = client.text("INFO", "health");
                assertTrue(health.contains("code=repairing") && health.contains("ready:1"), health);
            } finally {
                resumed.release();
            }
            assertEquals(awaitRepair(client), client.call("DBSIZE"));
            assertEquals("unflushed", client.text("GET", key(1)));
            assertTrue(new LossReport(Files.readString(Path.of(field(client, "repair_detail"))))
                    .covers(new ShopData.Key(0, key(500))));
            assertEquals(1, DataDirectory.unlocked(data()).replaced().size(), "the corrupt data is kept");
            assertEquals(40, dataSet.length());
            assertEquals(dataSet, Await.field(client.text("INFO", "replication"), "data_set_id"));
            client.succeed("SET", key(500), "v");
            assertError("known to be corrupt", client.call("REPAIR"));
        }
    }

    @Test
    void aFailedRepairChangesNothing() throws IOException {
        fillAndCorrupt();
        StepObserver fail = step -> {
            if (step == Step.STAGED) {
                throw new StorageException("injected");
            }
        };
        try (RunningServer server = RunningServer.start(fail, options());
                RespClient client = new RespClient(server.port())) {
            assertError("the data is corrupt", client.call("GET", key(500)));
            client.succeed("REPAIR");
            Await.awaitInfo(client, "repair_in_progress:0");
            assertEquals("err", field(client, "repair_last_status"));
            assertError("the data is corrupt", client.call("GET", key(500)));
            client.succeed("SET", key(0), "v");
            assertFalse(Files.exists(data().resolve("gen-000002")));
        }
    }

    @Test
    void aFailureAfterTheSwitchStillReportsTheLosses() throws IOException {
        fillAndCorrupt();
        StepObserver fail = step -> {
            if (step == Step.BEFORE_DELETE) {
                throw new StorageException("injected");
            }
        };
        try (RunningServer server = RunningServer.start(fail, options());
                RespClient client = new RespClient(server.port())) {
            assertError("the data is corrupt", client.call("GET", key(500)));
            client.succeed("REPAIR");
            assertEquals(awaitRepair(client), client.call("DBSIZE"));
        }
    }

    @Test
    void aCompactionThatFindsCorruptionIsAStorageFailureUntilTheRepair() throws IOException {
        try (RunningServer server = RunningServer.start(options());
                RespClient client = new RespClient(server.port())) {
            fill(client);
            server.context().keyspace().store().flush();
            client.succeed("MSET", key(0), values.get(0), key(KEYS - 1), "v");
        }
        corrupt(".sst");
        String[] compacting = options("--rocksdb-family-options", "level0_file_num_compaction_trigger=1");
        for (int start = 0; start < 3; start++) {
            try (RunningServer server = RunningServer.start(compacting);
                    RespClient client = new RespClient(server.port())) {
                Await.awaitInfo(client, "writes_refused_reason:storage_failure");
                assertError("the data is corrupt", client.call("SET", "later", "v"));
                assertEquals(values.get(1), client.text("GET", key(1)));
                if (start == 2) {
                    client.succeed("REPAIR");
                    assertEquals(awaitRepair(client), client.call("DBSIZE"));
                    client.succeed("SET", "later", "v");
                }
            }
        }
    }

    @Test
    void pointsToAReplicaAndResynchronizesItAfterAForcedRepair() throws IOException {
        String port = Integer.toString(FreePort.find());
        try (RunningServer replica = RunningServer.start("--replicaof", "127.0.0.1 " + port);
                RespClient reader = new RespClient(replica.port())) {
            try (RunningServer server = RunningServer.start(options("--port", port));
                    RespClient client = new RespClient(server.port())) {
                fill(client);
                Await.awaitInSync(client, reader);
            }
            corrupt(".sst");
            try (RunningServer server = RunningServer.start(options("--port", port));
                    RespClient client = new RespClient(server.port())) {
                Await.awaitInSync(client, reader);
                Await.awaitInfo(client, "connected_slaves:1");
                server.scrub();
                Await.awaitText("Fail over to an intact replica", () -> client.text("INFO", "health"));
                assertError("may have an intact copy", client.call("REPAIR"));
                client.succeed("REPAIR", "FORCE");
                long kept = awaitRepair(client);
                client.succeed("SET", "later", "v");
                Await.await("the replica has the new data", () -> reader.call("GET", "later") instanceof byte[]);
                assertEquals(kept + 1, reader.call("DBSIZE"));
            }
        }
    }

    @Test
    void pointsToTheArchiveAndContinuesItAfterAForcedRepair() throws IOException {
        String archive = directory.resolve("archive").toString();
        Path restored = directory.resolve("restored");
        try (RunningServer server = RunningServer.start(options("--archive-dir", archive));
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            fill(client);
            awaitArchived(client);
        }
        corrupt(".sst");
        long kept;
        try (RunningServer server = RunningServer.start(options("--archive-dir", archive));
                RespClient client = new RespClient(server.port())) {
            server.scrub();
            assertError("the archive may have an intact copy", client.call("REPAIR"));
            client.succeed("REPAIR", "FORCE");
            kept = awaitRepair(client);
            client.succeed("SET", "later", "v");
            awaitArchived(client);
        }
        ToolRun.succeed("restore", archive, restored);
        try (RunningServer server = RunningServer.start("--dir", restored.toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals("v", client.text("GET", "later"));
            assertEquals(kept + 1, client.call("DBSIZE"));
        }
    }

    private static void awaitArchived(RespClient client) throws IOException {
        Await.await(
                "everything is archived",
                () -> !field(client, "backup_last_time").equals("0")
                        && client.call("BACKUP", "FLUSH") instanceof Long
                        && field(client, "backup_in_progress").equals("0"));
    }

    private void corruptAndScrub(RunningServer server, RespClient client, String name) throws IOException {
        Path file = data().resolve(name);
        Await.await(name + " exists", () -> Files.exists(file));
        // The server may replace the file by itself before the scrub reads it.
        Await.await("a scrub rewrites " + name, () -> {
            try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
                bytes.write('?');
            }
            server.scrub();
            return !field(client, "scrub_rewritten_files").equals("0");
        });
        Await.await(name + " is intact", () -> !Files.readString(file).startsWith("?"));
    }

    @Test
    void scrubRewritesTheClusterConfiguration() throws IOException {
        String id;
        try (RunningServer server = RunningServer.clusterNode(options());
                RespClient client = new RespClient(server.port())) {
            id = client.text("CLUSTER", "MYID");
            corruptAndScrub(server, client, "nodes.conf");
        }
        try (RunningServer server = RunningServer.clusterNode(options());
                RespClient client = new RespClient(server.port())) {
            assertEquals(id, client.text("CLUSTER", "MYID"));
        }
    }

    @Test
    void scrubRewritesTheQuorumState() throws IOException {
        try (RunningServer server = RunningServer.start(options("--min-replicas-to-ack", "1"));
                RespClient client = new RespClient(server.port());
                RunningServer replica =
                        RunningServer.start("--min-replicas-to-ack", "1", "--replicaof", "127.0.0.1 " + server.port());
                RespClient reader = new RespClient(replica.port())) {
            Await.await("a write is accepted", () -> !(client.call("SET", "k", "v") instanceof RespClient.Failure));
            Await.awaitInSync(client, reader);
            corruptAndScrub(server, client, "quorum");
        }
    }

    @Test
    void aReplicaRejoinsAfterItsCorruptQuorumStateIsDeleted() throws IOException {
        try (RunningServer primary = RunningServer.start("--min-replicas-to-ack", "1");
                RespClient writer = new RespClient(primary.port())) {
            String[] options = options("--min-replicas-to-ack", "1", "--replicaof", "127.0.0.1 " + primary.port());
            try (RunningServer replica = RunningServer.start(options);
                    RespClient reader = new RespClient(replica.port())) {
                Await.await("a write is accepted", () -> "OK".equals(writer.call("SET", "k", "v")));
                Await.awaitInSync(writer, reader);
            }
            Path file = data().resolve("quorum");
            byte[] bytes = Files.readAllBytes(file);
            bytes[bytes.length / 2] ^= 1;
            Files.write(file, bytes);
            Exception refusal = assertThrows(
                    Exception.class, () -> RunningServer.start(options).close());
            assertTrue(refusal.toString().contains("delete"), refusal::toString);

            Files.delete(file);
            try (RunningServer replica = RunningServer.start(options);
                    RespClient reader = new RespClient(replica.port())) {
                Await.await("a write is accepted", () -> "OK".equals(writer.call("SET", "later", "v")));
                Await.awaitInSync(writer, reader);
                assertEquals(2L, reader.call("DBSIZE"));
            }
        }
    }

    @Test
    void aNodeStartsAfterItsClusterConfigurationIsCorrected() throws IOException {
        String id;
        try (RunningServer server = RunningServer.clusterNode(options());
                RespClient client = new RespClient(server.port())) {
            id = client.text("CLUSTER", "MYID");
        }
        Path file = data().resolve("nodes.conf");
        String intact = Files.readString(file);
        Files.writeString(file, intact.replace("myself", "mxself"));
        Exception refusal = assertThrows(
                Exception.class, () -> RunningServer.clusterNode(options()).close());
        assertTrue(refusal.toString().contains("nodes.conf"), refusal::toString);

        Files.writeString(file, intact);
        try (RunningServer server = RunningServer.clusterNode(options());
                RespClient client = new RespClient(server.port())) {
            assertEquals(id, client.text("CLUSTER", "MYID"));
        }
    }

    @Test
    @Tag("full")
    void repairsAClusterNode() throws IOException {
        try (RunningServer server = RunningServer.clusterNode(options());
                RespClient client = new RespClient(server.port())) {
            client.succeed("CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
            Await.awaitText("cluster_state:ok", () -> client.text("CLUSTER", "INFO"));
            fill(client);
        }
        corrupt(".sst");
        try (RunningServer server = RunningServer.clusterNode(options());
                RespClient client = new RespClient(server.port())) {
            Await.awaitText("cluster_state:ok", () -> client.text("CLUSTER", "INFO"));
            server.scrub();
            client.succeed("REPAIR");
            assertEquals(awaitRepair(client), client.call("DBSIZE"));
            client.succeed("SET", key(500), "v");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    @RotatedArguments(oneIn = 2)
    void survivesACrashAfterTheScrubHasFoundACorruptWalSegment(String engine) throws IOException {
        Path crashed = directory.resolve("crashed");
        try (RunningServer server = RunningServer.start(options("--engine", engine));
                RespClient client = new RespClient(server.port())) {
            fill(client);
            corrupt(".log");
            server.scrub();
            assertEquals("1", field(client, "corrupt_wal_segments"));
            client.succeed("SET", "later", "v");
            LiveDirectory.copy(data(), crashed);
        }
        try (RunningServer server = RunningServer.start("--dir", crashed.toString(), "--engine", engine);
                RespClient client = new RespClient(server.port())) {
            assertEquals(KEYS + 1L, client.call("DBSIZE"));
        }
    }

    @Test
    void startsAfterAShutdownAlthoughTheNewestWalSegmentIsCorrupt() throws IOException {
        try (RunningServer server = RunningServer.start(options());
                RespClient client = new RespClient(server.port())) {
            fill(client);
        }
        corrupt(".log");
        for (long keys = KEYS; keys < KEYS + 2; keys++) {
            try (RunningServer server = RunningServer.start(options());
                    RespClient client = new RespClient(server.port())) {
                assertEquals(keys, client.call("DBSIZE"));
                client.succeed("SET", "later" + keys, "v");
            }
        }
    }
}
