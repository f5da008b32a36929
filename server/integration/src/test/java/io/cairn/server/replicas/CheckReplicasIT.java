package io.cairn.server.replicas;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInSync;
import static io.cairn.testing.peer.Await.awaitInfo;
import static io.cairn.testing.peer.Await.awaitText;
import static io.cairn.testing.peer.Await.field;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.server.differential.CommandGenerator;
import io.cairn.server.differential.Families;
import io.cairn.server.differential.NewerGenerator;
import io.cairn.testing.Seeded;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.Holder;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code cairn check-replicas} against servers in this process. */
class CheckReplicasIT {
    private static final String LIBRARY = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    @TempDir
    private Path directory;

    private record Member(RunningServer server, RespClient client) {
        int port() {
            return server.port();
        }

        String info(String name) throws IOException {
            return field(client.text("INFO", "replication"), name);
        }
    }

    @AfterEach
    void closeAll() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    private RespClient connect(int port) throws IOException {
        RespClient client = new RespClient(port);
        opened.push(client);
        return client;
    }

    private Member add(RunningServer server) throws IOException {
        opened.push(server);
        return new Member(server, connect(server.port()));
    }

    private Member start(String... directives) throws IOException {
        return add(RunningServer.start(directives));
    }

    private Member replicaOf(Member primary, String... directives) throws IOException {
        Member replica = start(directives);
        replica.client.succeed("REPLICAOF", "127.0.0.1", primary.port());
        awaitOnline(primary, replica);
        return replica;
    }

    private static void awaitOnline(Member primary, Member replica) throws IOException {
        awaitInSync(primary.client, replica.client);
        awaitInfo(primary.client, "port=" + replica.port() + ",state=online");
    }

    private static CommandRun check(int port, Object... args) {
        return CommandRun.of(Stream.concat(Stream.of("check-replicas", "--timeout", 180, "-p", port), Stream.of(args))
                .toArray());
    }

    private static CompletableFuture<CommandRun> checkInBackground(int port, Object... args) {
        return CompletableFuture.supplyAsync(() -> check(port, args), task -> new Thread(task, "check").start());
    }

    /** The lines of the report that follow the one with this replica's address, which is left out. */
    private static List<String> linesOf(int port, CommandRun run) {
        String prefix = "  replica 127.0.0.1:" + port + ": ";
        return run.out()
                .lines()
                .dropWhile(line -> !line.startsWith(prefix))
                .takeWhile(line -> line.startsWith(prefix) || line.startsWith("    "))
                .map(line -> line.replace(prefix, "").strip())
                .toList();
    }

    /** Replaces a key's row with that of another key, bypassing the WAL. The key is deleted if there is no such key. */
    private static void corrupt(Member node, int db, String key, String source) {
        Keyspace keyspace = node.server.context().keyspace();
        byte[] name = key.getBytes(UTF_8);
        byte[] other = source.getBytes(UTF_8);
        int namespace = keyspace.state().namespace(db, name);
        int ofOther = keyspace.state().namespace(db, other);
        byte[] row = keyspace.store().meta(KeyHash.of(ofOther, other), ofOther, other, ReadMode.DISK);
        keyspace.maintain(rows -> {
            if (row == null) {
                rows.deleteMeta(KeyHash.of(namespace, name), namespace, name);
            } else {
                rows.putMeta(KeyHash.of(namespace, name), namespace, name, row);
            }
        });
    }

    private static void fill(Member primary, int keys) throws IOException {
        for (int first = 0; first < keys; first += 1000) {
            List<Object> command = new ArrayList<>(List.of("MSET"));
            for (int i = first; i < first + 1000; i++) {
                command.addAll(List.of("key:" + (100_000 + i), "v" + i));
            }
            primary.client.succeed(command.toArray());
        }
    }

    private static long checkpoints(Member node) throws IOException {
        try (Stream<Path> files =
                Files.list(Files.createDirectories(node.server.directory().resolve("checkpoints")))) {
            return files.count();
        }
    }

    private static void awaitReleased(Member... nodes) throws IOException {
        for (Member node : nodes) {
            awaitInfo(node.client, "replica_check_in_progress:0");
            await("the checkpoint is deleted", () -> checkpoints(node) == 0);
        }
    }

    @Seeded(runs = 1, longRuns = 30)
    void raisesNoFalseAlarmUnderWrites(long seed) throws IOException {
        Member primary = start("--stream-idmp-duration", "1");
        primary.client.succeed("FUNCTION", "LOAD", LIBRARY);
        primary.client.succeed("SETBIT", "sparse", 1 << 20, 1);
        Member executing = replicaOf(
                primary,
                "--engine",
                "memory",
                "--hash-max-listpack-entries",
                "2",
                "--zset-max-listpack-entries",
                "2",
                "--set-max-intset-entries",
                "2",
                "--list-max-listpack-size",
                "2");
        Member chained = replicaOf(executing, "--engine", "memory", "--wal", "no");
        Member loaded = start();
        Random random = new Random(seed);
        List<CommandGenerator> generators = new ArrayList<>(Families.generators());
        for (int i = 0; i < 3; i++) {
            generators.add(new NewerGenerator(true, true));
        }
        for (int round = 0; round < 4; round++) {
            // The second round begins with expired keys and fields that are not yet deleted.
            primary.client.succeed("DEBUG", "SET-ACTIVE-EXPIRE", round == 1 ? 0 : 1);
            write(primary, generators, random, 1500);
            loaded.client.succeed("REPLICAOF", "NO", "ONE");
            loaded.client.succeed("DEBUG", "CHANGE-REPL-ID");
            loaded.client.succeed("REPLICAOF", "127.0.0.1", primary.port());
            awaitInfo(loaded.client, "link_full_resyncs:1");
            awaitOnline(primary, loaded);
            CompletableFuture<CommandRun> running = checkInBackground(primary.port());
            while (!running.isDone()) {
                write(primary, generators, random, 20);
            }
            CommandRun run = running.join().exited(0);
            for (Member replica : List.of(executing, chained, loaded)) {
                assertEquals(List.of("equal"), linesOf(replica.port(), run), run.out());
            }
        }
        assertEquals("3", primary.info("replica_check_equal_replicas"));
    }

    private static void write(Member primary, List<CommandGenerator> generators, Random random, int commands)
            throws IOException {
        for (int i = 0; i < commands; i++) {
            if (i % 100 == 0) {
                primary.client.succeed("SELECT", random.nextInt(16));
                primary.client.succeed("SET", "brief:" + random.nextInt(1000), i, "PX", 1 + random.nextInt(200));
                primary.client.succeed("SET", "long:" + i % 7, "v".repeat(random.nextInt(20_000)));
                primary.client.succeed("HSETEX", "fields", "PX", 1 + random.nextInt(200), "FIELDS", 1, i, i);
                primary.client.succeed("XADD", "sent", "IDMP", random.nextInt(3), random.nextInt(5), "*", "f", i);
            }
            primary.client.call(
                    (Object[]) generators.get(random.nextInt(generators.size())).next(random));
        }
    }

    /** The random test cannot vary this limit, because APPEND or SETBIT on a HyperLogLog would really diverge. */
    @Test
    void ignoresTheEncodingOfHyperLogLogs() throws IOException {
        Member primary = start("--engine", "memory");
        Member replica = replicaOf(primary, "--engine", "memory", "--hll-sparse-max-bytes", "0");
        for (int i = 0; i < 300; i++) {
            primary.client.succeed("PFADD", "visitors:" + i % 2, i);
        }
        primary.client.succeed("PFCOUNT", "visitors:0");
        primary.client.succeed("PFMERGE", "all", "visitors:0", "visitors:1");
        check(primary.port()).exited(0);
        assertNotEquals(primary.client.call("STRLEN", "all"), replica.client.call("STRLEN", "all"));
    }

    @Test
    void namesWhatWasChangedOnAReplica() throws IOException {
        Member primary = start();
        Member intact = replicaOf(primary, "--engine", "memory");
        int metricsPort = FreePort.find();
        Member damaged = replicaOf(intact, "--metrics-port", Integer.toString(metricsPort));
        fill(primary, 40_000); // more than one range, and many pages
        primary.client.succeed("FUNCTION", "LOAD", LIBRARY);
        primary.client.succeed("SELECT", 3);
        primary.client.succeed("HSET", "hash", "f", "v");
        primary.client.succeed("HSETEX", "timed", "EX", 100_000, "FIELDS", 1, "f", "v");
        awaitInSync(primary.client, damaged.client);
        corrupt(damaged, 0, "key:100007", "key:100008");
        corrupt(damaged, 0, "key:132768", "missing"); // the first key of the second range
        corrupt(damaged, 0, "key:2 extra", "key:100008");
        corrupt(damaged, 3, "timed", "hash");
        damaged.server.context().keyspace().maintain(rows -> rows.delete(Family.SYSTEM, "Flib".getBytes(UTF_8)));

        CommandRun run = check(primary.port()).exited(3);
        assertTrue(run.out().contains(": 40,002 keys compared at offset "), run.out());
        assertEquals(List.of("equal"), linesOf(intact.port(), run));
        assertEquals(
                List.of(
                        "DIFFERENT in 5 keys",
                        "library=lib only on the primary",
                        "db=0 key=key:100007 string value differs elements=1",
                        "db=0 key=key:132768 only on the primary",
                        "db=0 key=key:2\\x20extra only on the replica",
                        "db=3 key=timed hash value differs elements=1"),
                linesOf(damaged.port(), run));
        awaitReleased(primary, damaged);
        for (Member node : List.of(primary, damaged)) {
            assertEquals("5", node.info("replica_check_different_keys"));
            awaitText("code=replica_differs", () -> node.client.text("INFO", "health"));
        }
        awaitText("\ncairn_replica_check_different_keys 5\n", () -> {
            try (InputStream page = URI.create("http://127.0.0.1:" + metricsPort + "/metrics")
                    .toURL()
                    .openStream()) {
                return new String(page.readAllBytes(), UTF_8);
            }
        });
        assertEquals("0", intact.info("replica_check_different_keys"));
        assertEquals(primary.info("replica_check_last_offset"), intact.info("replica_check_last_offset"));
        String status = CommandRun.of("status", "-t", 180, "-p", primary.port())
                .exited(3)
                .out();
        assertTrue(status.contains("1 replica equal, 1 different in 5 keys"), status);

        damaged.client.succeed("REPLICAOF", "NO", "ONE");
        damaged.client.succeed("DEBUG", "CHANGE-REPL-ID");
        damaged.client.succeed("REPLICAOF", "127.0.0.1", intact.port());
        awaitOnline(intact, damaged);
        assertEquals("0", damaged.info("replica_check_different_keys"));
        check(primary.port()).exited(0);
        assertEquals("0", primary.info("replica_check_different_keys"));
    }

    /** Deletes the first row of a column family from the given prefix on, bypassing the WAL. */
    private static void loseRow(Member node, Family family, byte[] from) {
        Keyspace keyspace = node.server.context().keyspace();
        byte[] key;
        try (RowCursor rows = keyspace.store().cursor(family, from, null, ReadMode.DISK)) {
            rows.seekToFirst();
            key = rows.key();
        }
        keyspace.maintain(rows -> rows.delete(family, key));
    }

    @Test
    void namesValuesThatHaveLostARowAndContinues() throws IOException {
        Member primary = start("--engine", "memory");
        Member replica = replicaOf(primary, "--engine", "memory");
        for (int i = 0; i < 600; i++) {
            primary.client.succeed("SADD", "set", "member " + i);
        }
        primary.client.succeed("XADD", "log", "1-1", "f", "v");
        primary.client.succeed("SET", "z", 1);
        awaitInSync(primary.client, replica.client);
        Keyspace keyspace = replica.server.context().keyspace();
        int namespace = keyspace.state().namespace(0);
        for (String key : List.of("log", "set")) {
            byte[] name = key.getBytes(UTF_8);
            byte[] row = keyspace.store().meta(KeyHash.of(namespace, name), namespace, name, ReadMode.DISK);
            loseRow(replica, Family.ROWS, SystemRows.versionStart(MetaRow.version(Objects.requireNonNull(row))));
        }
        corrupt(replica, 0, "z", "missing");

        List<String> lines = linesOf(replica.port(), check(primary.port()).exited(3));
        assertLinesMatch(
                List.of(
                        "DIFFERENT in 3 keys",
                        "db=0 key=log type primary=stream replica=unreadable \\(.* has 0 entries .*\\)",
                        "db=0 key=set set value differs elements=600",
                        "db=0 key=z only on the primary"),
                lines);
        assertEquals("1", replica.info("replica_check_different_replicas"));
    }

    @Test
    void reportsAWrongKeyCount() throws IOException {
        Member primary = start("--engine", "memory");
        Member replica = replicaOf(primary, "--engine", "memory");
        primary.client.succeed("MSET", "a", 1, "b", 1);
        awaitInSync(primary.client, replica.client);
        corrupt(replica, 0, "a", "missing");
        primary.client.succeed("SET", "a", 2); // The replica counts the key a second time.
        assertEquals(
                List.of("DIFFERENT: it counts 3 keys, and the primary 2"),
                linesOf(replica.port(), check(primary.port()).exited(3)));
    }

    /** Starts two primaries with half of the slots each, followed by their replicas. */
    private List<Member> startCluster() throws IOException {
        List<Member> nodes = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            Member node = add(RunningServer.clusterNode("--engine", i == 3 ? "rocksdb" : "memory"));
            nodes.add(node);
            int bus = node.server.cluster().topology().myself().busPort();
            nodes.get(0).client.succeed("CLUSTER", "MEET", "127.0.0.1", node.port(), bus);
        }
        for (int shard = 0; shard < 2; shard++) {
            Member primary = nodes.get(shard);
            Member replica = nodes.get(shard + 2);
            primary.client.succeed("CLUSTER", "ADDSLOTSRANGE", 8192 * shard, 8192 * shard + 8191);
            String id = primary.client.text("CLUSTER", "MYID");
            await(
                    "it replicates",
                    () -> !(replica.client.call("CLUSTER", "REPLICATE", id) instanceof RespClient.Failure));
            awaitOnline(primary, replica);
            awaitText("slave " + id, () -> nodes.get(2).client.text("CLUSTER", "NODES"));
        }
        awaitText("8192-16383", () -> nodes.get(2).client.text("CLUSTER", "NODES"));
        awaitText("0-8191", () -> nodes.get(2).client.text("CLUSTER", "NODES"));
        for (Member primary : nodes.subList(0, 2)) {
            awaitText("cluster_state:ok", () -> primary.client.text("CLUSTER", "INFO"));
        }
        return nodes;
    }

    /** A node loses its address when a node with another ID replies there. */
    @Test
    void namesReplacedNodesByTheirIds() throws IOException {
        String own = "a".repeat(40);
        String replica = "b".repeat(40);
        String primary = "c".repeat(40);
        Files.write(
                directory.resolve("nodes.conf"),
                List.of(
                        own + " 127.0.0.1:0@0 myself,master - 0 0 1 connected 0-8191",
                        replica + " :0@0 slave,noaddr " + own + " 0 0 1 disconnected",
                        primary + " :0@0 master,noaddr - 0 0 2 disconnected 8192-16383",
                        "vars currentEpoch 2 lastVoteEpoch 0"));
        Member node = add(RunningServer.clusterNode("--engine", "memory", "--dir", directory.toString()));
        assertEquals(node.port(), node.server.cluster().topology().myself().port());

        String reason = ": the cluster does not know its address; if it was replaced, run CLUSTER FORGET ";
        String report = check(node.port()).exited(1).out();
        assertTrue(report.contains("  replica " + replica + ": not checked" + reason + replica), report);
        assertTrue(report.contains("primary " + primary + ": check failed" + reason + primary), report);
        String status =
                CommandRun.of("status", "-t", 180, "-p", node.port()).exited(3).out();
        assertFalse((report + status).contains("127.0.0.1:0"), report + status);
    }

    @Test
    @Tag("full")
    void raisesNoFalseAlarmWhileASlotIsImported() throws Exception {
        List<Member> nodes = startCluster();
        Member source = nodes.get(0);
        Member target = nodes.get(1);
        for (int i = 0; i < 600; i++) {
            source.client.succeed("SET", "{b}" + i, "v".repeat(i));
            source.client.succeed("HSET", "{b}hash", i, i);
        }
        String id = target.client.text("CLUSTER", "MYID");
        awaitText(id, () -> source.client.text("CLUSTER", "NODES"));
        for (Member node : List.of(source, target)) {
            node.client.succeed("CONFIG", "SET", "cluster-manual-failover-timeout", 600_000);
        }
        try (Holder batch = new Holder(source.server, "other")) { // An open batch delays the handover.
            source.client.succeed("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 3300, 3300, "NODE", id);
            await(
                    "all keys have arrived",
                    () -> nodes.get(3)
                            .client
                            .call("CLUSTER", "COUNTKEYSINSLOT", 3300)
                            .equals(601L));
            check(source.port()).exited(0);
            assertEquals(601L, source.client.call("DBSIZE"));
            batch.letGo();
        }
        await("the slot has moved", () -> {
            // A handover times out if the machine stalls. Otherwise this request is refused.
            source.client.call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 3300, 3300, "NODE", id);
            return source.client.call("DBSIZE").equals(0L);
        });
        assertTrue(check(source.port()).exited(0).out().contains(": 601 keys compared"));
    }

    @Test
    void connectsToAllNodesWithTls() throws IOException, GeneralSecurityException {
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(directory, "node", authority.issue("node"));
        List<Member> nodes = new ArrayList<>();
        int[] ports = {FreePort.find(), FreePort.find()};
        for (int port : ports) {
            List<String> directives = new ArrayList<>(TestAuthority.directives(directory, "node"));
            directives.addAll(List.of("--engine", "memory", "--tls-replication", "yes", "--tls-port", "" + port));
            directives.addAll(List.of("--port", "" + FreePort.find()));
            nodes.add(start(directives.toArray(String[]::new)));
        }
        nodes.get(0).client.succeed("MSET", "a", 1, "b", 2);
        nodes.get(1).client.succeed("REPLICAOF", "127.0.0.1", ports[0]);
        awaitInfo(nodes.get(0).client, "port=" + ports[1] + ",state=online");
        awaitInSync(nodes.get(0).client, nodes.get(1).client);
        corrupt(nodes.get(1), 0, "a", "b");

        CommandRun run = check(
                ports[0],
                "--tls",
                "--cacert",
                directory.resolve("ca.crt"),
                "--cert",
                directory.resolve("node.crt"),
                "--key",
                directory.resolve("node.key"));
        assertEquals(
                List.of("DIFFERENT in 1 key", "db=0 key=a string value differs elements=1"),
                linesOf(ports[1], run.exited(3)));
    }

    @Test
    @Tag("full")
    void checksAllShardsOfACluster() throws IOException {
        List<Member> nodes = startCluster();
        for (int shard = 0; shard < 2; shard++) {
            RespClient client = nodes.get(shard).client;
            for (String key : shard == 0 ? List.of("b", "c") : List.of("a", "d", "e")) {
                client.succeed("SET", key, key);
            }
            awaitInSync(client, nodes.get(shard + 2).client);
        }
        corrupt(nodes.get(3), 0, "a", "d");
        corrupt(nodes.get(3), 0, "e", "d");

        CommandRun run = check(nodes.get(2).port(), "--limit", 1).exited(3);
        assertEquals(List.of("equal"), linesOf(nodes.get(2).port(), run));
        assertEquals(
                List.of(
                        "DIFFERENT in 2 keys",
                        "db=0 key=e string value differs elements=1",
                        "and 1 more; raise --limit to list them"),
                linesOf(nodes.get(3).port(), run));

        nodes.get(3).server.end();
        run = check(nodes.get(2).port()).exited(1);
        assertEquals(List.of("equal"), linesOf(nodes.get(2).port(), run));
        assertTrue(linesOf(nodes.get(3).port(), run).get(0).startsWith("not checked: no server at"), run.out());
    }

    @Test
    void reportsRedisAsNotCheckedAndPassesTheMarkerThroughIt() throws IOException {
        Member primary = start();
        RedisProcess redis =
                RedisProcess.start(directory, "--replicaof", "127.0.0.1", Integer.toString(primary.port()));
        opened.push(redis);
        RespClient toRedis = connect(redis.port());
        awaitInSync(primary.client, toRedis);
        awaitInfo(primary.client, "state=online");
        CommandRun run = check(primary.port()).exited(1);
        assertTrue(run.messages().contains("no replica was checked"), run.messages());

        toRedis.succeed("CONFIG", "SET", "repl-diskless-sync-delay", 0);
        Member behind = start("--engine", "memory", "--replicaof", "127.0.0.1 " + redis.port());
        awaitInfo(toRedis, "state=online");
        primary.client.succeed("SET", "before", 1);
        awaitInSync(primary.client, behind.client);
        JsonObject shard = check(primary.port(), "--json")
                .exited(0)
                .json()
                .getAsJsonArray("shards")
                .get(0)
                .getAsJsonObject();
        assertEquals(1, shard.get("keys").getAsInt());
        assertEquals(
                List.of("unsupported", "equal"),
                shard.getAsJsonArray("replicas").asList().stream()
                        .map(replica -> replica.getAsJsonObject().get("verdict").getAsString())
                        .toList());
        assertEquals("1", primary.info("replica_check_unchecked_replicas"));
        primary.client.succeed("SET", "after", 2);
        awaitInSync(primary.client, toRedis);
        assertEquals("2", toRedis.text("GET", "after"));
        assertEquals("0", field(toRedis.text("INFO"), "unexpected_error_replies"));
    }

    /** Starts a check that would take several minutes, and waits until both nodes hold their checkpoints. */
    private CompletableFuture<CommandRun> slowCheck(Member primary, Member replica) throws IOException {
        awaitReleased(primary, replica);
        CompletableFuture<CommandRun> running = checkInBackground(primary.port(), "--rate", 0.001);
        await("both have a checkpoint", () -> checkpoints(primary) > 0 && checkpoints(replica) > 0);
        return running;
    }

    @Test
    void releasesCheckpointsOnARoleChangeAFullResyncAndAFullDisk() throws IOException {
        Member primary = start();
        Member replica = replicaOf(primary);
        primary.client.succeed("SET", "large", "x".repeat(200_000));
        CompletableFuture<CommandRun> running = slowCheck(primary, replica);
        CommandRun second = check(primary.port()).exited(1);
        assertEquals(List.of("not checked: another check is in progress"), linesOf(replica.port(), second));

        replica.client.succeed("REPLICAOF", "NO", "ONE");
        assertEquals(
                List.of("not checked: the check was aborted: the node's role or primary has changed"),
                linesOf(replica.port(), running.join().exited(1)));
        awaitReleased(primary, replica);

        replica.client.succeed("REPLICAOF", "127.0.0.1", primary.port());
        awaitOnline(primary, replica);
        running = slowCheck(primary, replica);
        primary.client.succeed("DEBUG", "CHANGE-REPL-ID");
        primary.client.succeed("CLIENT", "KILL", "TYPE", "replica");
        String line = linesOf(replica.port(), running.join().exited(1)).get(0);
        assertTrue(line.matches(".*(full resync is in progress|data was replaced)"), line);
        awaitOnline(primary, replica);

        running = slowCheck(primary, replica);
        primary.client.succeed("CONFIG", "SET", "min-free-disk-bytes", "1000000gb");
        String report = running.join().exited(1).out();
        assertTrue(report.contains("the disk is nearly full"), report);
        awaitReleased(primary, replica);
        assertEquals("0", primary.info("replica_check_last_time"));
    }

    @Test
    void releasesTheCheckpointOfAClientThatDisconnectsOrIsSilent() throws IOException {
        Member primary = start();
        Member replica = replicaOf(primary, "--engine", "memory");
        try (RespClient tool = new RespClient(primary.port())) {
            tool.succeed("REPLCHECK", "START", "first", 1000, 100_000);
            await("it has a checkpoint", () -> !tool.list("REPLCHECK", "POLL").isEmpty());
            assertTrue(checkpoints(primary) > 0);
            assertRefused("no check is in progress on this connection", primary.client.call("REPLCHECK", "POLL"));
            assertRefused("invalid position", tool.call("REPLCHECK", "KEYS", 0, "x", ""));
        }
        awaitReleased(primary);

        primary.client.succeed("REPLCHECK", "START", "second", 1000, 1);
        replica.client.succeed("REPLCHECK", "EXPECT", "never", 1000, 1);
        awaitReleased(primary);
        awaitInfo(replica.client, "replica_check_in_progress:0");
        assertRefused("silent for 1 seconds", primary.client.call("REPLCHECK", "POLL"));
        assertRefused("not a primary", replica.client.call("REPLCHECK", "START", "third", 1000, 1));
    }

    private static void assertRefused(String reason, Object reply) {
        assertTrue(Objects.toString(reply).contains(reason), Objects.toString(reply));
    }

    @Test
    void worksWithSynchronousReplicationAndShowsInTheLog() throws IOException {
        Member primary = start("--engine", "memory", "--min-replicas-to-ack", "1");
        replicaOf(primary, "--engine", "memory");
        awaitInfo(primary.client, "quorum_state:ok");
        primary.client.succeed("SET", "a", 1);
        check(primary.port()).exited(0);
        Path data = primary.server.directory();
        await(
                "the committed offset is logged",
                () -> CommandRun.of("log", data, "--command", "PING").out().matches("(?s).*PING \"[0-9]+\".*"));
        List<String> lines = CommandRun.of("log", data).exited(0).out().lines().toList();
        assertEquals(2, lines.size(), lines::toString);
        String check = ".* PING \"cairn:check [0-9a-f-]+\"";
        // The committed offset that was awaited may have been logged before the check.
        assertTrue(lines.get(1).matches(check + "( \\(not known to be committed\\))?"), lines::toString);
    }

    @Test
    void namesCauseAndRemedyOfBadInput() throws IOException {
        Member primary = start("--engine", "memory", "--user", "reader", "on", ">word", "+info");
        assertTrue(check(primary.port()).exited(1).out().contains("no replicas"));
        Member replica = replicaOf(primary, "--engine", "memory", "--user", "reader", "on", ">word", "+info");
        check(FreePort.find()).exited(1).assertOneLine("no server at");
        check(replica.port()).exited(1).assertOneLine("is a replica of", "address of the primary");
        check(primary.port(), "--rate", 0).exited(2).assertOneLine("--rate must be");
        check(primary.port(), "--user", "reader", "-a", "guess").exited(1).assertOneLine("wrong password");
        String denied = check(primary.port(), "--user", "reader", "-a", "word")
                .exited(1)
                .out();
        assertTrue(denied.contains("NOPERM") && denied.contains("ACL SETUSER"), denied);

        primary.client.succeed("CLIENT", "PAUSE", 600_000, "WRITE");
        String paused = check(primary.port()).exited(1).out();
        assertTrue(paused.contains("writes are paused"), paused);
        primary.client.succeed("CLIENT", "UNPAUSE");
        for (Member node : List.of(primary, replica)) {
            awaitInfo(node.client, "replica_check_in_progress:0");
            node.client.succeed("ACL", "SETUSER", "reader", "+replcheck");
        }
        assertFalse(check(primary.port(), "--user", "reader", "-a", "word")
                .exited(0)
                .out()
                .contains("not checked"));
    }
}
