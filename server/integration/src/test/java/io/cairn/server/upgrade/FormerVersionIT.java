package io.cairn.server.upgrade;

import static io.cairn.testing.peer.Await.awaitInfo;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.ReplacedNote;
import io.cairn.engine.inspect.CheckReport;
import io.cairn.engine.inspect.DirectoryCheck;
import io.cairn.engine.inspect.Finding;
import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.BootId;
import io.cairn.replication.replica.PromotionGuard;
import io.cairn.server.corruption.Flips;
import io.cairn.server.crash.CrashedState;
import io.cairn.server.crash.Directories;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.digest.DumpDigest;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that data directories written by earlier versions open with all their data. Each is stored in a resource file
 * of this class.
 *
 * <p>Those in {@code former} are named after the commit or release that wrote them. They also contain {@code expected.rdb}, which
 * that version produced by starting on a copy of the directory and running SAVE. They hold values of all types in all
 * layouts, functions, groups with pending entries and several databases, written half before a SAVE and half after it.
 * The WAL of release 1.1.0 also has each kind of JSON write whose meaning has changed since, and its standalone RocksDB
 * sample has an archive. The two samples outside {@code former} were made by killing a server that had run {@link #COMMANDS}.
 */
class FormerVersionIT {
    /** Has 300 databases, and was killed during a flush: after the flush marker, with later writes in the journal. */
    private static final String RELEASED = "ec3e8b22-rocksdb-killed";

    /**
     * Has the formats that are new in release 1.2.0, and an archive. The node had this history:
     *
     * <ol>
     *   <li>It followed a scripted Redis primary, had a replica for a moment, and took a base backup.
     *   <li>It received a write to the key {@code dialect} that gives [[21]] in Redis and [[22]] in release 1.1.
     *   <li>It was promoted, got three search indexes, and became a standalone group of one member.
     *   <li>After the last commit of the indexes, {@code hut:3} changed from red to blue, the red {@code hut:4} was
     *       deleted, the red {@code hut:5} was added, and {@code trail:2} got the tag {@code long}.
     * </ol>
     */
    private static final String GROUP = "1.2.0-group-killed";

    /** Was killed as a replica of Redis, just after the same write to {@code dialect}. A promotion would have flushed it. */
    private static final String REPLICA = "1.2.0-replica-killed";

    /** This and the next samples were written by {@code packaging/sample}. */
    private static final String RELEASE_13 = "1.3.0-group-killed";

    private static final String RELEASE_14 = "1.4.0-group-killed";

    private static final String RELEASE_15 = "1.5.0-group-killed";

    private static final String RELEASE_20 = "2.0.0-group-killed";

    private static final String COMMANDS = """
            SET text value
            SET number 42 PXAT 4102444800000
            SETRANGE chunks 20000 end
            RPUSH list a b c
            LPUSH rows 1 2 3 4 5 6 7 8 9
            SADD numbers 1 2 70000
            SADD set a b c d e f g h i
            HSET hash field value other 2
            HSET hashrows a 1 b 2 c 3 d 4 e 5 f 6
            HSET xtimed a 1 b 2
            HPEXPIREAT xtimed 4102444800000 FIELDS 1 a
            ZADD scores 1 a 2.5 b -inf c
            ZADD scorerows 1 a 2 b 3 c 4 d 5 e 6 f
            XADD xstream 5-1 field value
            XADD xstream 6-1 field other
            XGROUP CREATE xstream group 5-1
            SELECT 3
            SET elsewhere 1
            """;

    @TempDir
    Path directory;

    /** The rows in RocksDB lag behind the WAL. The sample was written with small thresholds, so it has all layouts. */
    @Test
    void rowsOnDisk() throws IOException {
        opensWhole("rocksdb");
    }

    /** The rows are in an imported RDB file. The WAL starts after that file, and its replication ID has changed since. */
    @Test
    void rowsInMemory() throws IOException {
        opensWhole("memory");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ae38518-rocksdb-closed",
                "ae38518-rocksdb-killed",
                "ae38518-memory-closed",
                "ae38518-memory-killed",
                "04c4528-rocksdb-closed",
                "04c4528-rocksdb-killed",
                "04c4528-memory-closed",
                "04c4528-memory-killed",
                "04c4528-cluster-killed",
                RELEASED,
                "f1b3e660-rocksdb-killed",
                "f1b3e660-cluster-killed",
                "1.0.0-rocksdb-killed",
                "1.0.0-memory-killed",
                "1.0.0-cluster-killed",
                "1.1.0-rocksdb-killed",
                "1.1.0-memory-killed",
                "1.1.0-cluster-killed",
                GROUP,
                REPLICA
            })
    void opensTheDirectoryOfAReleasedVersion(String name) throws IOException {
        unpack("former/" + name + ".zip", directory);
        DumpDigest.Sum expected = digest(directory.resolve("expected.rdb"));
        assertTrue(expected.keys() >= 18, name + " " + expected);
        Path data = directory.resolve("data");
        requireHealthy(data);
        String engine = name.contains("memory") ? "memory" : "rocksdb";
        String databases = name.equals(RELEASED) ? "300" : "16";
        String[] options = {"--engine", engine, "--databases", databases, "--dir", data.toString()};
        if (name.equals(RELEASED)) {
            keepJournal(data);
        }
        for (int start = 0; start < 2; start++) {
            try (RunningServer server = start(name, options);
                    RespClient client = new RespClient(server.port())) {
                assertEquals(expected, saved(client, data), "start " + start);
                if (name.contains("cluster")) {
                    awaitText("cluster_state:ok", () -> client.text("CLUSTER", "INFO"));
                } else if (name.contains("group")) {
                    awaitInfo(client, "group_state:ok");
                }
                assertEquals("another", client.text("FCALL", "north", "1", "text"));
                client.succeed("SET", "text", "another"); // it can be written to, and the next start runs that
            }
            Files.delete(data.resolve("dump.rdb"));
        }
        requireHealthy(data);
    }

    /** Starts a server of the kind that wrote a sample. */
    private static RunningServer start(String name, String... options) throws IOException {
        if (name.contains("cluster")) {
            return RunningServer.clusterNode(options);
        }
        List<String> all = new ArrayList<>(List.of(options));
        if (name.contains("group")) {
            all.addAll(List.of("--group-enabled", "yes", "--min-replicas-to-ack", "0"));
            all.addAll(List.of("--cluster-port", Integer.toString(FreePort.find())));
        }
        return RunningServer.start(all.toArray(String[]::new));
    }

    @Test
    void replaysTheWalOfRelease12InItsDialect() throws IOException {
        unpack("former/" + REPLICA + ".zip", directory);
        Path data = directory.resolve("data");
        String dialects = Files.readString(data.resolve("CURRENT")).split(" ", -1)[5];
        long redisOffset = Long.parseLong(dialects.substring(0, dialects.indexOf(":redis")));
        assertTrue(new DirectoryCheck(data).run().appliedOffset() <= redisOffset, "the write is only in the WAL");
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals("[[21]]", client.text("JSON.GET", "dialect"));
        }
    }

    @Test
    void keepsTheIndexesAndTheGroupOfRelease12() throws IOException {
        unpack("former/" + GROUP + ".zip", directory);
        Path data = directory.resolve("data");
        String id = Files.readString(data.resolve("group.conf")).split(" ", -1)[0];
        try (RunningServer server = start(
                        GROUP,
                        "--dir",
                        data.toString(),
                        "--search-timeout",
                        "0",
                        "--min-free-disk-bytes",
                        Long.toString(1L << 60));
                RespClient client = new RespClient(server.port())) {
            assertEquals(id, client.text("GROUP", "MYID"));
            assertSearchResults(client);
            // Without free space the new files are not built, so those of the sample have answered.
            assertFalse(client.text("INFO", "search").contains("predecessor=0"));
            client.succeed("CONFIG", "SET", "min-free-disk-bytes", 0);
            Await.await("the new files", () -> !client.text("INFO", "search").contains("predecessor=1"));
            assertSearchResults(client);
        }
    }

    /** The sample has only these keys, each with an element of 100 bytes. A field of {@code timed} expires in 2100. */
    @Test
    void keepsSmallValuesOfRelease12InRowsUntilTheyAreLoadedAgain() throws IOException {
        unpack("former/1.2.0-long-elements.zip", directory);
        DumpDigest.Sum expected = digest(directory.resolve("expected.rdb"));
        Path data = directory.resolve("data");
        requireHealthy(data);
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals(expected, saved(client, data));
            for (String key : List.of("hash", "timed", "set", "zset")) {
                String encoding = client.text("OBJECT", "ENCODING", key);
                assertTrue(client.text("DEBUG", "OBJECT", key).contains("in_rows:1"), key);
                client.succeed("RESTORE", key, 0, client.succeed("DUMP", key), "REPLACE");
                assertTrue(client.text("DEBUG", "OBJECT", key).contains("in_rows:0"), key);
                assertEquals(encoding, client.text("OBJECT", "ENCODING", key));
            }
            assertEquals(expected, saved(client, data));
        }
        requireHealthy(data);
    }

    /** Only the refusal of a repair shows the known peers. */
    @Test
    void knowsThePeersOfRelease12() throws IOException {
        unpack("former/" + GROUP + ".zip", directory);
        Path data = directory.resolve("data");
        List<String> peers = Files.readAllLines(data.resolve("PEERS"));
        assertEquals(2, peers.size());
        Flips.flip(data, "marker-of-the-random-value");
        try (RunningServer server = start(GROUP, "--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            server.scrub();
            String refusal = String.valueOf(client.call("REPAIR"));
            assertTrue(refusal.contains(String.join(", ", peers)), refusal);
        }
    }

    @Test
    void restoresTheArchiveOfRelease12() throws IOException {
        unpack("former/" + GROUP + ".zip", directory);
        Path data = directory.resolve("restored");
        CommandRun.of("backup", "restore", directory.resolve("archive"), data).exited(0);
        try (RunningServer server = RunningServer.start("--dir", data.toString(), "--search-timeout", "0");
                RespClient client = new RespClient(server.port())) {
            assertEquals("[[21]]", client.text("JSON.GET", "dialect"));
            assertEquals(digest(directory.resolve("expected.rdb")), saved(client, data));
            assertSearchResults(client);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {RELEASE_13, RELEASE_14, RELEASE_15, RELEASE_20})
    void opensTheDirectoryAndTheArchiveOfAGroupWithSharedSettings(String name) throws IOException {
        unpack("former/" + name + ".zip", directory);
        DumpDigest.Sum expected = digest(directory.resolve("expected.rdb"));
        Path data = directory.resolve("data");
        requireHealthy(data);
        try (RunningServer server = start(
                        name, "--dir", data.toString(), "--group-share-settings", "yes", "--search-timeout", "0");
                RespClient client = new RespClient(server.port())) {
            assertEquals(expected, saved(client, data));
            assertEquals("sample:1 sample:2", search(client, "samples", "lake"));
            assertEquals(
                    "77",
                    Endpoint.format(
                            client.list("CONFIG", "GET", "slowlog-max-len").get(1)));
            assertEquals("OK", client.text("ACL", "DRYRUN", "reader", "GET", "text"));
        }
        Path restored = directory.resolve("restored-now");
        CommandRun.of("backup", "restore", directory.resolve("archive"), restored)
                .exited(0);
        try (RunningServer server = RunningServer.start("--dir", restored.toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals(expected, saved(client, restored));
            if (!name.equals(RELEASE_13)) { // whose archives have no settings
                assertEquals("OK", client.text("ACL", "DRYRUN", "reader", "GET", "text"));
            }
        }
    }

    /** The node had followed port 7390. It has 3,000 long keys and 2,000 short ones, whose last SETs are not flushed. */
    @ParameterizedTest
    @ValueSource(strings = {RELEASE_13, RELEASE_14, RELEASE_15, RELEASE_20})
    void usesTheKeyFilterTheHintsAndThePromotionRecord(String name) throws IOException {
        unpack("former/" + name + ".zip", directory);
        Path data = directory.resolve("promoted");
        requireHealthy(data);
        Path copy = directory.resolve("copy");
        LiveDirectory.copy(data, copy);
        try (RunningServer server = RunningServer.start(
                        "--dir",
                        data.toString(),
                        "--rocksdb-row-cache-bytes",
                        "16mb",
                        "--rocksdb-write-buffer-bytes",
                        "1mb");
                RespClient client = new RespClient(server.port())) {
            assertEquals(5000L, client.succeed("DBSIZE"));
            assertTrue(server.context().keyspace().hints().used() > 0, "recovery has used the hints");
            server.context().keyspace().flush();
            for (int key = 1; key <= 2000; key++) {
                assertEquals("new", client.text("GET", "short:" + key));
                assertEquals(8000L, client.succeed("STRLEN", "long:" + (1000 + key)));
            }
            String rows = client.text("INFO", "rows");
            assertTrue(rows.contains("key_filter_state:ready") && rows.contains("key_filter_scans:0"), rows);
        }
        try (Engine engine = CrashedState.open(copy, false)) {
            PromotionGuard guard = new PromotionGuard(engine);
            guard.restarted("127.0.0.1", 7390);
            assertTrue(guard.isGuarded());
            guard.restarted("127.0.0.1", 7389);
            assertFalse(guard.isGuarded(), "an unreadable record would stand for every primary");
        }
    }

    /** The last writes have appended a byte to the first 24 long keys, and are not flushed. */
    @ParameterizedTest
    @ValueSource(strings = {RELEASE_14, RELEASE_15, RELEASE_20})
    void usesTheOldRowsOfLongValues(String name) throws IOException {
        unpack("former/" + name + ".zip", directory);
        try (RunningServer server = RunningServer.start(
                        "--dir", directory.resolve("promoted").toString());
                RespClient client = new RespClient(server.port())) {
            HintLog hints = server.context().keyspace().hints();
            long ofShortStrings = hints.unchecked().count();
            assertTrue(hints.oldRows().used() > ofShortStrings, "recovery has used the old rows");
            for (int key = 1; key <= 24; key++) {
                assertEquals("x".repeat(8000) + "!", client.text("GET", String.format(Locale.ROOT, "long:%04d", key)));
            }
        }
    }

    /** Release 1.5 has recorded the former primary of one node, and the archive of the other. */
    @ParameterizedTest
    @ValueSource(strings = {"promoted", "data"})
    void bgrewriteaofKeepsAWalThatRelease15HasShared(String node) throws IOException {
        unpack("former/" + RELEASE_15 + ".zip", directory);
        String data = directory.resolve(node).toString();
        try (RunningServer server = start(node.equals("data") ? RELEASE_15 : node, "--dir", data);
                RespClient client = new RespClient(server.port())) {
            long start = server.context().keyspace().wal().start();
            client.succeed("BGREWRITEAOF");
            Await.awaitText("aof_rewrite_in_progress:0", () -> client.text("INFO", "persistence"));
            server.scheduler().awaitIdle("wal-retention");
            assertEquals(start, server.context().keyspace().wal().start());
        }
    }

    /** Database 1 has 4,000 counters, whose increments from 41 are not flushed. */
    @Test
    void usesTheOldRowsOfShortStrings() throws IOException {
        unpack("former/" + RELEASE_15 + ".zip", directory);
        Path data = directory.resolve("promoted");
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            assertTrue(server.context().keyspace().hints().unchecked().count() > 0, "recovery has trusted old rows");
            client.succeed("SELECT", 1);
            assertEquals(4000L, client.succeed("DBSIZE"));
            for (int key = 1; key <= 4000; key++) {
                assertEquals("42", client.text("GET", "counter:" + key));
            }
        }
        requireHealthy(data);
    }

    @ParameterizedTest
    @ValueSource(strings = {RELEASE_14, RELEASE_15, RELEASE_20})
    void keepsTheSavedRole(String name) throws IOException {
        unpack("former/" + name + ".zip", directory);
        Path data = directory.resolve("replica");
        requireHealthy(data);
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            String replication = client.text("INFO", "replication");
            assertEquals("slave", Await.field(replication, "role"));
            assertEquals("0", Await.field(replication, "master_port"));
            awaitText("old", () -> String.valueOf(client.text("GET", "short:2")));
        }
    }

    /** Without the record of the restore, the node would obey {@code replicaof}. Port 0 makes it connect to no server. */
    @ParameterizedTest
    @ValueSource(strings = {RELEASE_14, RELEASE_15, RELEASE_20})
    void aRestoredDirectoryStaysAPrimary(String name) throws IOException {
        unpack("former/" + name + ".zip", directory);
        Path data = directory.resolve("restored");
        requireHealthy(data);
        try (RunningServer server = start(name, "--dir", data.toString(), "--replicaof", "127.0.0.1 0");
                RespClient client = new RespClient(server.port())) {
            assertEquals("master", Await.field(client.text("INFO", "replication"), "role"));
            assertEquals(digest(directory.resolve("expected.rdb")), saved(client, data));
        }
    }

    /** No primary has the snapshot any more, so the request to resume shows that the note was read. */
    @ParameterizedTest
    @ValueSource(strings = {RELEASE_14, RELEASE_15, RELEASE_20})
    void asksToResumeTheFullResync(String name) throws IOException {
        unpack("former/" + name + ".zip", directory);
        Path data = directory.resolve("resyncing");
        assertTrue(Files.readString(data.resolve("LOADING")).contains(" versions\n"));
        try (RunningServer primary = RunningServer.start();
                RespClient writer = new RespClient(primary.port())) {
            writer.succeed("SET", "key", "value");
            try (RunningServer replica = RunningServer.start(
                            "--dir",
                            data.toString(),
                            "--replica-protect-data",
                            "no",
                            "--replicaof",
                            "127.0.0.1 " + primary.port());
                    RespClient reader = new RespClient(replica.port())) {
                awaitInfo(reader, "master_link_status:up");
                assertEquals("1", Await.field(writer.text("INFO", "everything"), "psync_resume_unknown"));
                assertEquals("value", reader.text("GET", "key"));
            }
        }
        requireHealthy(data);
    }

    @ParameterizedTest
    @ValueSource(strings = {RELEASE_14, RELEASE_15, RELEASE_20})
    void completesTheFlushOfALargeWrite(String name) throws IOException {
        unpack("former/" + name + ".zip", directory);
        Path data = directory.resolve("spilled");
        String notes = new DirectoryCheck(data).run().notes().toString();
        assertTrue(notes.contains("interrupted a flush"), notes);
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals(1000L, client.succeed("SCARD", "large"));
            assertEquals(1000, client.list("SMEMBERS", "large").size());
        }
        requireHealthy(data);
    }

    @Test
    void keepsTheDataSetAndTheTimeOfThePurge() throws IOException {
        unpack("former/" + RELEASE_20 + ".zip", directory);
        Path data = directory.resolve("purged");
        requireHealthy(data);
        String dataSet = Files.readString(data.resolve("gen-000001/data-set"));
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            String info = client.text("INFO", "everything");
            assertEquals(dataSet.lines().toList().get(1), Await.field(info, "data_set_id"));
            assertTrue(Long.parseLong(Await.field(info, "purged_before_time")) > 0, info);
            assertEquals("[value, null]", Endpoint.format(client.list("MGET", "kept", "deleted")));
        }
    }

    /** The retention of the copy may have ended since the sample was written, so no server starts on its parent. */
    @Test
    void opensTheDataThatAFullResyncHasReplaced() throws IOException {
        unpack("former/" + RELEASE_20 + ".zip", directory);
        Path copy;
        try (Stream<Path> copies = Files.list(directory.resolve("replaced/replaced"))) {
            copy = copies.findFirst().orElseThrow();
        }
        assertEquals(new ReplacedNote(1, true), ReplacedNote.of(copy));
        try (RunningServer server = RunningServer.start("--dir", copy.toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals("value", client.text("GET", "own"));
        }
    }

    /** Queries each kind of field in the indexes of {@link #GROUP}. */
    private static void assertSearchResults(RespClient client) throws IOException {
        assertEquals("hut:1", search(client, "huts", "walked"));
        assertEquals("hut:1", search(client, "huts", "\"north ridge\""));
        assertEquals("hut:1 hut:5", search(client, "huts", "@colour:{red}"));
        assertEquals("hut:2 hut:3", search(client, "shelters", "@colour:{blue}"));
        assertEquals("hut:2 hut:3", search(client, "huts", "@height:[2000 4000]"));
        assertEquals("hut:2", search(client, "huts", "@place:[8 46 10 km]"));
        assertEquals("trail:1 trail:2", search(client, "trails", "@tags:{long}"));

        // The vector of hut:N is (N, 0). Those of the points form a grid of 50 by 42, and have an HNSW graph.
        assertEquals("hut:2", nearest(client, "huts", 1, "", 2, 0));
        assertEquals("point:1007", nearest(client, "points", 1, " EF_RUNTIME 100", 7, 20));
    }

    static String nearest(RespClient client, String index, int count, String options, float x, float y)
            throws IOException {
        byte[] vector = ByteBuffer.allocate(2 * Float.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putFloat(x)
                .putFloat(y)
                .array();
        return search(client, index, "*=>[KNN " + count + " @v $vector" + options + "]", "PARAMS", 2, "vector", vector);
    }

    /** Returns the matching keys in alphabetical order. */
    static String search(RespClient client, String index, String query, Object... options) throws IOException {
        List<Object> command = new ArrayList<>(List.of("FT.SEARCH", index, query, "NOCONTENT", "DIALECT", 2));
        command.addAll(List.of(options));
        return client.list(command.toArray()).stream()
                .skip(1)
                .map(Endpoint::format)
                .sorted()
                .collect(Collectors.joining(" "));
    }

    @Test
    void restoresTheArchiveAndSalvagesTheDirectoryOfRelease11() throws IOException {
        unpack("former/1.1.0-rocksdb-killed.zip", directory);
        CommandRun.of("backup", "restore", directory.resolve("archive"), directory.resolve("restored"))
                .exited(0);
        CommandRun.of("salvage", directory.resolve("data"), directory.resolve("salvaged"))
                .exited(0);
        for (Path data : List.of(directory.resolve("restored"), directory.resolve("salvaged"))) {
            try (RunningServer server = RunningServer.start("--dir", data.toString());
                    RespClient client = new RespClient(server.port())) {
                assertEquals("{\"s\":[3,22],\"c\":52}", client.text("JSON.GET", "scalars"));
                assertEquals(digest(directory.resolve("expected.rdb")), saved(client, data), data.toString());
            }
        }
    }

    /** The sample has the directories of a primary and its two replicas with 100 keys, after a shutdown. */
    @Test
    void quorumGroupResumes() throws IOException {
        unpack("former/491206d6-quorum-group.zip", directory);
        try (RunningServer primary = member("primary");
                RunningServer first = member("first", "--replicaof", "127.0.0.1 " + primary.port());
                RunningServer second = member("second", "--replicaof", "127.0.0.1 " + primary.port());
                RespClient client = new RespClient(primary.port())) {
            awaitText("counting_replicas:2", () -> client.text("INFO", "replication"));
            client.succeed("SET", "later", "value");
            assertEquals(2L, client.succeed("WAIT", 2, 0));
            assertTrue(client.text("INFO", "stats").contains("sync_full:0"));
            for (RunningServer server : List.of(primary, first, second)) {
                try (RespClient each = new RespClient(server.port())) {
                    assertEquals(101L, each.succeed("DBSIZE"));
                }
            }
        }
    }

    private RunningServer member(String name, String... more) throws IOException {
        List<String> options = new ArrayList<>(List.of("--min-replicas-to-ack", "1"));
        options.addAll(List.of("--dir", directory.resolve(name).toString()));
        options.addAll(List.of(more));
        return RunningServer.start(options.toArray(String[]::new));
    }

    @Test
    void refusedStartLeavesTheDirectoryToTheEarlierVersion() throws IOException {
        unpack("former/04c4528-cluster-killed.zip", directory);
        Path data = directory.resolve("data");
        Map<String, String> before = Directories.snapshot(data.resolve("gen-000001"));
        IOException refusal = assertThrows(IOException.class, () -> RunningServer.start("--dir", data.toString()));
        assertTrue(refusal.getMessage().contains("belongs to a cluster node"), refusal.getMessage());
        assertEquals(before, Directories.snapshot(data.resolve("gen-000001")));
    }

    @Test
    void interruptedFlushAndJournalOfReleasedVersionAreRead() throws IOException {
        unpack("former/" + RELEASED + ".zip", directory);
        Path data = directory.resolve("data");
        CheckReport report = new DirectoryCheck(data).run();
        assertTrue(
                report.notes().get(0).contains("interrupted a flush"),
                report.notes().toString());
        assertTrue(report.appliedOffset() < report.walEnd());

        Path store = keepJournal(data);
        Path flushFile = store.resolve("window-rows.sst");
        Files.move(flushFile, directory.resolve("away"));
        assertEquals(
                List.of(new Finding(
                        Finding.Kind.CORRUPT_FILE, data.relativize(flushFile).toString(), "the file is missing")),
                new DirectoryCheck(data).run().findings());
        Files.move(directory.resolve("away"), flushFile);

        try (RocksRowStore rows = RocksRowStore.open(store, RocksOptions.small())) {
            assertEquals(
                    report.walEnd(),
                    Objects.requireNonNull(StateRows.read(rows, 300)).offset());
        }
    }

    /** A start deletes the journal in a copy of a directory, unless the file BOOT describes the copy. */
    private static Path keepJournal(Path data) throws IOException {
        Path store = data.resolve("gen-000001/store");
        Path current = store.resolve("CURRENT");
        Map<String, Object> file = Files.readAttributes(current, "unix:ino,ctime");
        Files.writeString(
                store.resolve("BOOT"),
                BootId.current() + " " + file.get("ino") + " " + file.get("ctime") + " " + Files.readString(current));
        return store;
    }

    private static void requireHealthy(Path data) throws IOException {
        Map<String, String> before = Directories.snapshot(data);
        DirectoryHealth.require(data);
        assertEquals(before, Directories.snapshot(data));
    }

    private void opensWhole(String engine) throws IOException {
        unpack(engine + ".zip", directory.resolve("data"));
        DumpDigest.Sum expected;
        try (RunningServer fresh =
                        RunningServer.start("--dir", directory.resolve("fresh").toString());
                RespClient client = new RespClient(fresh.port())) {
            for (String command : COMMANDS.lines().toList()) {
                client.succeed((Object[]) command.split(" ", -1));
            }
            expected = saved(client, directory.resolve("fresh"));
        }
        Path data = directory.resolve("data");
        requireHealthy(data);
        for (int start = 0; start < 2; start++) {
            try (RunningServer server = RunningServer.start("--engine", engine, "--dir", data.toString());
                    RespClient client = new RespClient(server.port())) {
                assertEquals(expected, saved(client, data), "start " + start);
            }
            Files.delete(data.resolve("dump.rdb"));
        }
    }

    private static DumpDigest.Sum saved(RespClient client, Path in) throws IOException {
        client.succeed("SAVE");
        return digest(in.resolve("dump.rdb"));
    }

    static DumpDigest.Sum digest(Path dump) throws IOException {
        DumpDigest digest = new DumpDigest();
        RdbFile.load(dump, digest, RdbEvents.NONE, RdbReadOptions.DEFAULT.withDatabases(300));
        return digest.sum();
    }

    static void unpack(String name, Path into) throws IOException {
        InputStream packed = Objects.requireNonNull(FormerVersionIT.class.getResourceAsStream(name), name);
        try (ZipInputStream files = new ZipInputStream(packed)) {
            for (ZipEntry file = files.getNextEntry(); file != null; file = files.getNextEntry()) {
                Path to = into.resolve(file.getName());
                Files.createDirectories(Objects.requireNonNull(to.getParent()));
                if (!file.isDirectory()) {
                    Files.copy(files, to);
                }
            }
        }
    }
}
