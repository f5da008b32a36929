package io.cairn.server.persistence;

import static io.cairn.server.persistence.Deletions.GONE;
import static io.cairn.server.persistence.Deletions.KEPT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.engine.TestClock;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.types.spi.ValueCommands;
import io.cairn.platform.Switch;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.nodes.CrashingServer;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import io.cairn.wal.Pin;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** COMPACT PURGE, judged by a search of all files for deleted data. */
final class PurgeIT {
    private static final String[] UNCOMPRESSED = {
        "--rocksdb-compression", "none", "--rdbcompression", "no", "--save", "", "--shutdown-timeout", "0"
    };
    private static final int PURGE_STEPS = 10;
    private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node node(String... directives) throws IOException {
        return testbed.add(Program.IN_PROCESS, UNCOMPRESSED).with(directives);
    }

    private static String info(Node node, String field) throws IOException {
        return Await.field(node.text("INFO", "everything"), field);
    }

    private static long purgedTime(Node node) throws IOException {
        return Long.parseLong(info(node, "purged_before_time"));
    }

    private static void run(Node node, String... commands) throws IOException {
        try (RespClient client = node.connect()) {
            Deletions.run(client, commands);
        }
    }

    private static void awaitPurged(Node node) throws IOException {
        String[] state = {""};
        Await.await(() -> "the end of the purge, which waits for " + state[0], () -> {
            state[0] = info(node, "purge_waiting_for");
            return !List.of("in_progress", "held").contains(info(node, "purge_status"));
        });
        assertEquals("ok", info(node, "purge_status"));
    }

    /** Purges a node, and requires that the marker was in its files before and is in none afterwards. */
    private static void purge(Node node) throws IOException {
        assertNotEquals(Set.of(), Markers.filesWith(GONE, node.directory()));
        long before = System.currentTimeMillis() / 1000;
        node.text("COMPACT", "PURGE");
        long after = System.currentTimeMillis() / 1000;
        awaitPurged(node);
        assertEquals(Set.of(), Markers.filesWith(GONE, node.directory()));
        assertTrue(purgedTime(node) >= before && purgedTime(node) <= after);
    }

    private static void awaitObstacle(Node node, String name) throws IOException {
        Await.await(
                "a purge that waits for " + name,
                () -> info(node, "purge_waiting_for").contains(name));
    }

    private static void awaitInSync(Node primary, Node replica) throws IOException {
        Await.awaitInSync(primary::info, replica::info);
    }

    private static Map<String, String> contents(Node node) throws IOException {
        Map<String, String> contents = new HashMap<>();
        try (RespClient client = node.connect()) {
            for (Object key : client.list("KEYS", "*")) {
                contents.put(Endpoint.format(key), Endpoint.format(client.call("DUMP", key)));
            }
        }
        return contents;
    }

    private static void flush(Node node) throws IOException {
        node.text("BGREWRITEAOF");
        node.awaitReply("rdb_bgsave_in_progress:0", "INFO", "persistence");
    }

    @Test
    void leavesNothingInCursorsLogsOrTemporaryKeys() throws IOException {
        Node node = node().start();
        byte[] part = ValueCommands.temporaryName("t:large".getBytes(StandardCharsets.US_ASCII));
        try (RespClient client = node.connect();
                RespClient other = node.connect()) {
            client.succeed("FT.CREATE", "people", "PREFIX", 1, "t:", "SCHEMA", "card", "TEXT", "SORTABLE");
            for (int i = 0; i < 3; i++) {
                client.succeed("HSET", "t:" + i, "card", GONE + i);
            }
            Object cursor = client.list("FT.AGGREGATE", "people", "*", "SORTBY", 1, "@card", "WITHCURSOR", "COUNT", 1)
                    .get(1);
            other.succeed("ACL", "SETUSER", "other", "on", "nopass", "+get");
            other.succeed("AUTH", "other", "");
            other.call("GET", GONE);
            client.succeed("HOTKEYS", "START", "METRICS", 1, "CPU");
            client.call("GET", GONE);
            client.succeed("HOTKEYS", "STOP");
            assertTrue(node.text("ACL", "LOG").contains(GONE)
                    && node.text("HOTKEYS", "GET").contains(GONE));
            client.succeed("MSET", part, GONE, "cairn:load:{0}", GONE, "{17}:kept", 1, "cairn:load", 1);
            client.succeed("DEL", "t:0", "t:1", "t:2");

            client.succeed("COMPACT", "PURGE");
            awaitObstacle(node, "temporary key");
            client.succeed("DEL", "cairn:load:{0}");
            assertEquals(0, purgedTime(node));
            CommandRun.of("delete", "-p", node.port(), "--yes", "--match", "{*}????????-????-????-????-????????????:*")
                    .exited(0);
            awaitPurged(node);

            assertEquals(Set.of(), Markers.filesWith(GONE, node.directory()));
            assertTrue(client.call("FT.CURSOR", "READ", "people", cursor) instanceof RespClient.Failure);
            assertEquals(List.of(), client.list("ACL", "LOG"));
            assertFalse(Endpoint.format(client.call("HOTKEYS", "GET")).contains(GONE));
            assertEquals("2", node.text("DBSIZE"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    @RotatedArguments(oneIn = 2)
    void erasesEveryKindOfDeletionOnAPrimaryAndItsReplica(String engine) throws IOException {
        Node primary =
                node("--engine", engine, "--slowlog-log-slower-than", "0").start();
        Node replica = node("--engine", engine).startAsReplicaOf(primary);
        List<Node> nodes = List.of(primary, replica);
        try (RespClient client = primary.connect()) {
            Deletions.write(client);
            awaitInSync(primary, replica);
            for (Node node : nodes) {
                node.awaitReply("20", "FT.SEARCH", "documents", GONE, "LIMIT", 0, 0);
                flush(node);
                if (engine.equals("rocksdb")) {
                    node.text("COMPACT"); // which puts key names into RocksDB's log
                    node.awaitReply("compact_last_status:ok", "INFO", "persistence");
                }
            }
            Deletions.delete(client);
        }
        assertTrue(primary.text("SLOWLOG", "GET", -1).contains(GONE));
        primary.awaitReply("expired_subkeys:1", "INFO", "stats");
        awaitInSync(primary, replica);
        Map<Node, Map<String, String>> contents = Map.of(primary, contents(primary), replica, contents(replica));
        for (Node node : nodes) {
            purge(node);
        }
        assertFalse(primary.text("SLOWLOG", "GET", -1).contains(GONE));
        for (Node node : nodes) {
            long time = purgedTime(node);
            node.stop();
            DirectoryHealth.require(node.directory());
            if (node == primary) {
                node.start();
            } else {
                node.startAsReplicaOf(primary);
            }
            assertEquals(time, purgedTime(node));
            assertEquals(contents.get(node), contents(node));
            node.awaitReply("40", "FT.SEARCH", "documents", KEPT, "LIMIT", 0, 0);
            assertEquals("0", info(node, "search_builds"));
            assertEquals("700", node.text("ZRANK", "equal-scores", "z" + KEPT + "0000"));
        }
        run(primary, "LPUSH list a", "RPUSH list z", "ZADD equal-scores 0 m");
        awaitInSync(primary, replica);
        assertEquals("0", info(primary, "sync_full"));
        assertEquals("700", replica.text("ZRANK", "equal-scores", "m"));
        assertEquals("[a, " + KEPT + "0000]", replica.text("LRANGE", "list", 0, 1));
        assertEquals(Set.of(), Markers.filesWith(GONE, replica.directory()));
    }

    @Test
    void namesTheFilesThatHoldDataBackAndKeepsThem() throws IOException {
        Node node = node().start();
        run(node, "SET <G> <G>", "SET kept <K>", "SAVE", "DEL <G>");
        Path copy = Files.copy(
                node.directory().resolve("dump.rdb"), node.directory().resolve("before-upgrade"));
        Path cutOff = Files.createDirectory(node.directory().resolve("cut-off")).resolve("notes");
        Files.writeString(cutOff, GONE);

        node.text("COMPACT", "PURGE");
        node.awaitReply("purge_status:held", "INFO", "persistence");
        assertEquals("cut-off/,before-upgrade,dump.rdb", info(node, "purge_waiting_for"));
        assertEquals("0", info(node, "compact_in_progress"));
        assertEquals(0, purgedTime(node));
        assertEquals(Set.of("before-upgrade", "cut-off/notes", "dump.rdb"), Markers.filesWith(GONE, node.directory()));

        node.text("SAVE");
        Files.delete(cutOff);
        Await.await(
                "only the copy is left", () -> info(node, "purge_waiting_for").equals("before-upgrade"));
        try (FileChannel open = FileChannel.open(copy)) {
            Files.delete(copy);
            awaitObstacle(node, "open file before-upgrade");
            assertTrue(open.isOpen());
            assertEquals(0, purgedTime(node));
        }
        awaitPurged(node);
        assertEquals(Set.of(), Markers.filesWith(GONE, node.directory()));

        assertTrue(node.reply("COMPACT", "PURGE", "NOW").contains("syntax error"));
        node.server().scheduler().hold("purge");
        node.text("COMPACT", "PURGE");
        assertTrue(node.reply("COMPACT", "PURGE").contains("already in progress"));
        assertTrue(node.reply("COMPACT").contains("already in progress"));
        node.text("COMPACT", "CANCEL");
        assertEquals("cancelled", info(node, "purge_status"));
    }

    @Test
    @Tag("full")
    void waitsForALaggingReplicaAndIsWithdrawnByAFullResync() throws IOException {
        Node primary = node().start();
        Node replica = testbed.add(Program.CAIRN, UNCOMPRESSED).startAsReplicaOf(primary);
        run(primary, "SET <G> <G>", "SET kept <K>");
        awaitInSync(primary, replica);
        replica.suspend();
        run(primary, "SET large <K>*1500000", "DEL <G>");
        primary.text("COMPACT", "PURGE");
        awaitObstacle(primary, "replica");
        assertEquals(0, purgedTime(primary));
        replica.resume();
        awaitPurged(primary);
        assertEquals(Set.of(), Markers.filesWith(GONE, primary.directory()));

        purge(replica);
        assertEquals("1", info(primary, "sync_full"));
        replica.kill();
        run(primary, "SET <G> <G>", "DEL <G>");
        purge(primary);
        replica.startAsReplicaOf(primary);
        awaitInSync(primary, replica);
        assertEquals("2", info(primary, "sync_full"));
        assertEquals(0, purgedTime(replica));

        // Without its primary, a replica cannot know what has been deleted.
        primary.stop();
        replica.awaitInfo("master_link_status:down");
        replica.text("COMPACT", "PURGE");
        awaitObstacle(replica, "primary");
        assertEquals(0, purgedTime(replica));
    }

    /** The pin stands for a connected replica that lags, and then disconnects. */
    @Test
    void deletesNoWalAfterItsCancellation() throws IOException {
        Node node = node().start();
        run(node, "SET <G> <G>", "DEL <G>");
        try (Pin _ = node.server().context().keyspace().wal().pin(0)) {
            node.text("COMPACT", "PURGE");
            awaitObstacle(node, "replica");
            node.text("COMPACT", "CANCEL");
            node.server().scheduler().awaitIdle("purge");
        }
        node.server().scheduler().awaitIdle("wal-retention");
        assertEquals("0", info(node, "wal_start"));
    }

    @Test
    @Tag("full")
    void aReplicaWaitsForTheDeletionOfAnExpiredKeyThatItHasNotApplied() throws IOException {
        Node primary = node("--enable-debug-command", "yes").start();
        Node replica = node().startAsReplicaOf(primary);
        awaitInSync(primary, replica);
        CompletableFuture<Void> gate = new CompletableFuture<>();
        replica.observe(step -> {
            if (step == Step.BEFORE_IMMEDIATE_APPLY) {
                throw WouldBlockException.INSTANCE;
            } else if (step == Step.BEFORE_APPLY) {
                gate.join();
            }
        });
        try {
            run(primary, "DEBUG SET-ACTIVE-EXPIRE 0", "SET <G> <G> PX 100");
            long expiry = System.currentTimeMillis() + 100;
            Await.await("the key has expired", () -> System.currentTimeMillis() > expiry);
            replica.text("COMPACT", "PURGE");
            awaitObstacle(replica, "unapplied WAL");
        } finally {
            gate.complete(null);
        }
        awaitObstacle(replica, "expired keys");
        assertEquals(0, purgedTime(replica));
        run(primary, "DEBUG SET-ACTIVE-EXPIRE 1");
        awaitPurged(replica);
        assertEquals(Set.of(), Markers.filesWith(GONE, replica.directory()));
    }

    @Test
    void aFormerPrimaryCanRollBackRightAfterAPurge() throws IOException {
        Node former = node().start();
        Node successor = node().startAsReplicaOf(former);
        run(former, "SET <G> <G>", "SET kept <K>");
        awaitInSync(former, successor);
        former.server().scheduler().runRound("garbage"); // creates a rollback point
        run(former, "DEL <G>");
        awaitInSync(former, successor);
        purge(former);
        awaitInSync(former, successor);
        successor.promote();
        run(former, "SET lost 1");
        flush(former);
        former.follow(successor);
        awaitInSync(successor, former);
        assertEquals("0", info(successor, "sync_full"));
        assertNull(former.call("GET", "lost"));
        assertEquals(KEPT, former.text("GET", "kept"));
        assertEquals(0, purgedTime(former));
    }

    @Test
    void keepsTheDataThatAFullResyncHasReplaced() throws IOException {
        Node node = node("--replica-protect-data", "no").start();
        run(node, "SET <G> <G>");
        Node primary = node().start();
        run(primary, "SET kept <K>");
        node.follow(primary);
        awaitInSync(primary, node);
        node.promote();
        Files.writeString(node.directory().resolve("temp-rewriteaof-1.aof"), GONE); // as Redis leaves it
        Files.writeString(node.directory().resolve("gen-000002/diverged"), "0 VADD ERR unknown command " + GONE);
        node.text("COMPACT", "PURGE");
        awaitObstacle(node, "replaced/");
        assertEquals("temp-rewriteaof-1.aof,replaced/,gen-000002/diverged", info(node, "purge_waiting_for"));
        assertNotEquals(Set.of(), Markers.filesWith(GONE, node.directory().resolve("replaced")));
        assertEquals(0, purgedTime(node));
    }

    @Test
    void keepsTheWalThatIsNotCommitted() throws IOException {
        Node primary = node("--min-replicas-to-ack", "1").start();
        Node replica = node("--min-replicas-to-ack", "1").startAsReplicaOf(primary);
        primary.awaitCounting(1);
        run(primary, "SET <G> <G>", "DEL <G>");
        long committed = Long.parseLong(info(primary, "master_repl_offset"));
        replica.stop();
        primary.stop();
        primary.start();
        primary.text("COMPACT", "PURGE");
        awaitObstacle(primary, "uncommitted writes");
        assertTrue(Long.parseLong(info(primary, "wal_start")) < committed);
        replica.startAsReplicaOf(primary);
        awaitPurged(primary);
        assertEquals("0", info(primary, "sync_full"));
        assertEquals(Set.of(), Markers.filesWith(GONE, primary.directory()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @RotatedArguments(oneIn = 2)
    void endsEarlierPositionsOfTheFeedAndReachesTheArchive(boolean isEncrypted) throws IOException {
        Path archive = testbed.directory().resolve("archive");
        Path key = testbed.directory().resolve("archive.key");
        CommandRun.of("backup", "key", key).exited(0);
        String[] keyOption = isEncrypted ? new String[] {"--archive-key-file", key.toString()} : new String[0];
        Node node = node("--archive-dir", archive.toString(), "--backup-interval", "0")
                .with(keyOption)
                .start();
        run(node, "SET <G> <G>", "SET kept <K>");
        String position = Endpoint.format(((List<?>) node.call("CHANGES", "READ", "$")).get(0));
        Await.await(
                "the first base backup",
                () -> !info(node, "backup_last_time").equals("0")
                        && info(node, "backup_in_progress").equals("0"));
        CommandRun.of("backup", "take", archive, "-p", node.port()).exited(0);
        run(node, "DEL <G>");
        try (RespClient consumer = node.connect()) {
            consumer.send("CHANGES", "READ", "$", "BLOCK", 0); // it must neither hold the purge nor lose its position
            consumer.flush();
            node.awaitReply("blocked_clients:1", "INFO", "clients");
            try (var _ = node.server().scheduler().hold("archiver")) {
                node.text("COMPACT", "PURGE");
                awaitObstacle(node, "archive");
                assertEquals(0, purgedTime(node));
            }
            awaitPurged(node);
            assertEquals(Set.of(), Markers.filesWith(GONE, node.directory()));
            run(node, "SET next <K>");
            assertTrue(Endpoint.format(consumer.receive()).contains(KEPT));
        }
        assertTrue(node.reply("CHANGES", "READ", position).contains("NOTRETAINED"));
        assertEquals("0", info(node, "archive_gaps"));

        CommandRun.of("backup", "take", archive, "-p", node.port()).exited(0);
        run(node, "DEL next", "SET later <K>", "BACKUP FLUSH");
        assertFalse(backup(keyOption, "list", archive).contains("deleted before"));
        backup(keyOption, "prune", archive, "--keep", 1);
        assertEquals(Set.of(), Markers.filesWith(GONE, archive));
        String time = Instant.ofEpochSecond(purgedTime(node)).toString().replace("Z", "");
        assertTrue(backup(keyOption, "list", archive).contains("deleted before " + time.replace('T', ' ')));
        assertTrue(backup(keyOption, "list", archive, "--json").contains("\"purged_before_time\":\"" + time));

        Path restored = testbed.directory().resolve("restored");
        backup(keyOption, "restore", archive, restored);
        Node copy = node().directory(restored).start();
        assertEquals("2", copy.text("DBSIZE"));
        assertEquals(0, purgedTime(copy));

        Files.writeString(
                archive.resolve("rows").resolve("0".repeat(64)), GONE); // as after a base backup that has failed
        assertFalse(backup(keyOption, "list", archive).contains("deleted before"));
    }

    private static String backup(String[] options, Object... arguments) {
        CommandRun run = CommandRun.of(Stream.of(new Object[] {"backup"}, arguments, options)
                .flatMap(Stream::of)
                .toArray());
        run.exited(0);
        return run.out();
    }

    @Test
    void theTimeFollowsAClockThatIsSetBack() throws IOException {
        TestClock clock = TestClock.running();
        clock.stepWall(DAY_MILLIS);
        try (RunningServer server = RunningServer.start(clock, "--engine", "memory", "--wal", "no", "--save", "");
                RespClient client = new RespClient(server.port())) {
            client.succeed("COMPACT", "PURGE");
            Await.awaitText("purge_status:ok", () -> client.text("INFO", "persistence"));
            clock.stepWall(-DAY_MILLIS);
            long time = Long.parseLong(Await.field(client.text("INFO", "persistence"), "purged_before_time"));
            assertTrue(time > 0 && time <= clock.wallMillis() / 1000);
            Await.awaitText(
                    " " + time, () -> Files.readString(server.directory().resolve("PURGED")));
            clock.stepWall(DAY_MILLIS);
            assertEquals("" + time, Await.field(client.text("INFO", "persistence"), "purged_before_time"));
        }
    }

    /** Erasing the remnants must not change a rank, whatever the shape of the rank index. */
    @Test
    void erasesRemnantsFromARankIndexOfSeveralLevels() throws IOException {
        Node node = node("--engine", "memory").start();
        Random random = new Random(1);
        NavigableSet<String> members = new TreeSet<>();
        try (RespClient client = node.connect()) {
            for (int round = 0; round < 3; round++) {
                List<Object> added = new ArrayList<>(List.of("ZADD", "set"));
                for (int i = 0; i < 12_000; i++) {
                    String member = random.nextInt(90) + (random.nextBoolean() ? GONE : "") + random.nextInt(500);
                    members.add(member);
                    added.addAll(List.of("0", member));
                }
                client.succeed(added.toArray());
                client.succeed("ZREMRANGEBYLEX", "set", "[2", "(5");
                members.subSet("2", "5").clear();
                client.succeed(Stream.concat(
                                Stream.of("ZREM", "set"), members.stream().filter(member -> member.contains(GONE)))
                        .toArray());
                members.removeIf(member -> member.contains(GONE));
                purge(node);
                List<String> sorted = List.copyOf(members);
                for (int rank = 0; rank < sorted.size(); rank += 37) {
                    assertEquals((long) rank, client.call("ZRANK", "set", sorted.get(rank)));
                    assertEquals(
                            "[" + sorted.get(rank) + "]", Endpoint.format(client.call("ZRANGE", "set", rank, rank)));
                }
            }
        }
        node.stop();
        DirectoryHealth.require(node.directory());
    }

    /** Each process completes the purge of its predecessor, and halts one step later in its own. The last step records the time. */
    @Test
    @Tag("full")
    @Timeout(value = 15, unit = TimeUnit.MINUTES) // each of the steps writes all types and restarts the server
    void aKillDuringAPurgeLosesNothingAndPromisesNothing() throws IOException, InterruptedException {
        Node node = testbed.add(haltingAfter(1), UNCOMPRESSED).start();
        for (int step = 1; step <= PURGE_STEPS; step++) {
            node.text("COMPACT", "PURGE");
            awaitPurged(node);
            assertEquals(Set.of(), Markers.filesWith(GONE, node.directory()), "step " + step);
            long time = purgedTime(node);
            try (RespClient client = node.connect()) {
                client.succeed("FLUSHALL");
                Deletions.write(client);
                flush(node);
                Deletions.delete(client);
            }
            node.awaitReply("expired_subkeys:1", "INFO", "stats");
            Map<String, String> contents = contents(node);
            Await.await("the next second", () -> System.currentTimeMillis() / 1000 > time);
            node.ask("COMPACT", "PURGE");
            assertEquals(CrashingServer.HALTED, node.awaitExit());
            DirectoryHealth.require(node.directory());
            node.program(haltingAfter(step + 1)).start();
            assertTrue(contents.equals(contents(node)), "step " + step);
            assertEquals(step == PURGE_STEPS, purgedTime(node) != time, "step " + step);
        }
        assertEquals(Set.of(), Markers.filesWith(GONE, node.directory()));
    }

    /** Returns a server that halts after a step of its second purge. */
    private static Program haltingAfter(int step) {
        return CrashingServer.at(Step.AFTER_PURGE_STEP, PURGE_STEPS + step, CrashingServer.Way.HALT);
    }

    /** No read follows the purge, so the point reader must close the replaced files by itself. */
    @Test
    @Tag("full")
    void endsOnlyWhenThePointReaderHasClosedTheReplacedFiles() throws IOException {
        Program program = Program.CAIRN.withOptions("-D" + Switch.POINT_STORE_BYTES.property() + "=0");
        Node node = testbed.add(program, UNCOMPRESSED)
                .start("--rocksdb-row-cache-bytes", "256kb", "--rocksdb-block-cache-bytes", "1mb");
        try (RespClient client = node.connect()) {
            Deletions.run(client, 0, 1000, "SET gone:# <G>*400", "SET kept:# <K>*400");
            flush(node);
            Await.await(
                    "the point reader has been started",
                    () -> !List.of("starting", "store_fits_memory").contains(info(node, "point_reader_state")));
            assumeTrue(info(node, "point_reader_state").equals("running"), "this system lacks direct I/O or Linux AIO");
            Await.await("the point reader has opened a file", () -> {
                Deletions.run(client, 0, 1000, "GET gone:#");
                return !info(node, "rows_point_open_files").equals("0");
            });
            Deletions.run(client, 0, 1000, "DEL gone:#");
        }
        purge(node);
    }

    /** The store exceeds the caches, so that there are old rows, hints and a point reader. Clients rename a list meanwhile. */
    @Test
    @Tag("full")
    void erasesUnderLoadOnAStoreThatExceedsTheMemory() throws Exception {
        Program program = Program.CAIRN.withOptions("-D" + Switch.POINT_STORE_BYTES.property() + "=1000000");
        Node node = testbed.add(program, UNCOMPRESSED)
                .with(
                        "--rocksdb-row-cache-bytes",
                        "256kb",
                        "--rocksdb-block-cache-bytes",
                        "1mb",
                        "--rocksdb-write-buffer-bytes",
                        "1mb")
                .start();
        Node replica = node("--rocksdb-row-cache-bytes", "256kb").startAsReplicaOf(node);
        try (RespClient client = node.connect()) {
            for (int from = 0; from < 6000; from += 1000) {
                Deletions.run(
                        client,
                        from,
                        from + 1000,
                        "SET string:# <G>*50",
                        "HSET hash:# a <G>*30 b 1",
                        "SET kept:# <K>*50");
            }
            Deletions.run(client, 0, 1000, "RPUSH z <G>#");
            Deletions.run(client, 0, 1000, "RPUSH z <K>#");
            flush(node);
            for (int from = 0; from < 6000; from += 1000) {
                Deletions.run(client, from, from + 1000, "GET string:#", "DEL string:#", "HDEL hash:# a");
            }
            client.succeed("LPOP", "z", 1000);
            for (Node each : List.of(node, replica)) {
                each.text("COMPACT", "PURGE");
            }
            long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Await.PATIENCE_MILLIS);
            for (int round = 0; !info(node, "purge_status").equals("ok") && System.nanoTime() - deadline < 0; round++) {
                int from = round % 60 * 100;
                Deletions.run(client, from, from + 100, "GET kept:#", "SET kept:# <K>*50", "HINCRBY hash:# b 1");
                Deletions.run(client, round % 2 == 0 ? "RENAME z a" : "RENAME a z");
                Thread.sleep(20);
            }
        }
        for (Node each : List.of(node, replica)) {
            awaitPurged(each);
            assertEquals(Set.of(), Markers.filesWith(GONE, each.directory()));
        }
        awaitInSync(node, replica);
        assertTrue(contents(node).equals(contents(replica)));
    }
}
