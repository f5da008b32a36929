package io.cairn.server.types;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.server.replication.CapabilityFilter;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What a key of every type must support. Each test has a small and a large value of each {@link ValueType}, and
 * compares them through the type's own read command. A large value is stored in rows, and MIGRATE sends it in chunks.
 */
class DataTypeContractIT {
    private static final int SMALL = 5;
    private static final int LARGE = 4000;
    private static final long FUTURE_MILLIS = 4_102_444_800_000L;
    private static final String TAG = "{b}";
    private static final int SLOT = KeySlot.of(TAG.getBytes(StandardCharsets.US_ASCII));

    private static final List<Key> KEYS = ValueType.ofKeys().stream()
            .flatMap(type -> Stream.of(new Key(type, SMALL), new Key(type, LARGE)))
            .toList();

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    private Path path;

    private record Key(ValueType type, int elements) {
        String name() {
            return TAG + type + ":" + elements;
        }

        /** Returns the type, the expiry time and the value that is stored under a name. */
        String read(RespClient client, String name) throws IOException {
            assertEquals(type.typeName(), client.text("TYPE", name), name);
            return client.text("PEXPIRETIME", name) + " " + Sample.of(type).read(client, name);
        }
    }

    private static void fill(RespClient client) throws IOException {
        for (Key key : KEYS) {
            Sample.of(key.type).add(client, key.name(), 0, key.elements);
            client.succeed("PEXPIREAT", key.name(), FUTURE_MILLIS + key.elements);
        }
    }

    /** Adds an element to every value, and requires that its read command shows that. */
    private static void modify(RespClient client) throws IOException {
        for (Key key : KEYS) {
            String before = key.read(client, key.name());
            Sample.of(key.type).add(client, key.name(), key.elements, key.elements + 1);
            assertNotEquals(before, key.read(client, key.name()), key.name());
        }
    }

    private static Map<String, String> read(RespClient client) throws IOException {
        Map<String, String> values = new TreeMap<>();
        for (Key key : KEYS) {
            values.put(key.name(), key.read(client, key.name()));
        }
        return values;
    }

    private static void assertHolds(Map<String, String> expected, RespClient client, String suffix) throws IOException {
        for (Key key : KEYS) {
            String found = key.read(client, key.name() + suffix);
            assertTrue(found.equals(expected.get(key.name())), key.name() + suffix + " differs");
        }
    }

    /** Requires that a directory has these values, that they can be modified, and that it is healthy afterwards. */
    private static void assertOpens(Map<String, String> expected, Path data, String engine) throws IOException {
        try (RunningServer server = RunningServer.start("--dir", data.toString(), "--engine", engine);
                RespClient client = new RespClient(server.port())) {
            assertHolds(expected, client, "");
            for (Key key : KEYS) {
                Sample.of(key.type).add(client, key.name(), key.elements + 1, key.elements + 2);
            }
            assertHealthy(server, client, data);
        }
    }

    /** Stops the server and runs {@code cairn check}, which also warns of rows that no value uses. */
    private static void assertHealthy(RunningServer server, RespClient client, Path data) throws IOException {
        Object keys = client.succeed("DBSIZE");
        client.succeed("SAVE");
        server.end();
        String report = CommandRun.of("check", data).exited(0).out();
        assertTrue(report.contains("is healthy: errors=0 warnings=0 keys=" + keys + " "), report);
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    @RotatedArguments(oneIn = 2)
    void isCopiedRenamedDumpedAndRestored(String engine) throws IOException {
        try (RunningServer server = RunningServer.start("--engine", engine);
                RespClient client = new RespClient(server.port())) {
            fill(client);
            Map<String, String> original = read(client);
            for (Key key : KEYS) {
                String name = key.name();
                assertEquals(1L, client.succeed("COPY", name, name + ":copy"));
                client.succeed("RENAME", name + ":copy", name + ":renamed");
                Object payload = client.succeed("DUMP", name);
                client.succeed("RESTORE", name + ":restored", FUTURE_MILLIS + key.elements, payload, "ABSTTL");
                assertTrue((Long) client.succeed("MEMORY", "USAGE", name) > key.elements, name);
                client.succeed("OBJECT", "ENCODING", name);
            }
            modify(client);
            assertHolds(original, client, ":renamed");
            assertHolds(original, client, ":restored");
            for (ValueType type : ValueType.ofKeys()) {
                List<Object> page = client.list("SCAN", 0, "COUNT", 1000, "TYPE", type.typeName());
                assertEquals(6, ((List<?>) page.get(1)).size(), type.typeName());
            }
            assertHealthy(server, client, server.directory());
        }
    }

    @ParameterizedTest
    @CsvSource({"rocksdb, expired_keys", "memory, expired_keys", "rocksdb, evicted_keys", "memory, evicted_keys"})
    @RotatedArguments(oneIn = 2)
    void expiresAndIsEvicted(String engine, String counter) throws IOException {
        TestClock clock = TestClock.running();
        try (RunningServer server = RunningServer.start(clock, "--engine", engine);
                RespClient client = new RespClient(server.port())) {
            fill(client);
            byte[] aboveTheLimit = new byte[2 << 20];
            new Random(1).nextBytes(aboveTheLimit);
            client.succeed("SET", "lasting", aboveTheLimit);
            if (counter.equals("expired_keys")) {
                for (Key key : KEYS) {
                    client.succeed("PEXPIRE", key.name(), 50);
                }
                clock.advance(51);
                server.awaitIdle();
            } else {
                String limit = engine.equals("memory") ? "maxmemory" : "maxdisk";
                client.succeed("CONFIG", "SET", "maxmemory-policy", "volatile-random", limit, "1mb");
                Await.await(
                        "the keys are evicted", () -> client.succeed("DBSIZE").equals(1L));
                server.scheduler().runRound(engine.equals("memory") ? "janitor" : "eviction");
            }
            assertEquals("" + KEYS.size(), Await.field(client.text("INFO", "stats"), counter));
            assertEquals(1L, client.succeed("DBSIZE"));
            assertHealthy(server, client, server.directory());
        }
    }

    static List<String> recoveredEngines() {
        return Tier.rotate(1, List.of("rocksdb", "memory"));
    }

    /** A copy of a live directory is what a crash leaves. The first has only the WAL, the second also saved rows. */
    @ParameterizedTest
    @MethodSource("recoveredEngines")
    void isRecoveredAfterACrash(String engine) throws IOException {
        try (RunningServer server = RunningServer.start("--engine", engine, "--appendfsync", "always");
                RespClient client = new RespClient(server.port())) {
            Closeable held = server.holdFlushes();
            try (held) {
                fill(client);
                LiveDirectory.copy(server.directory(), path.resolve("first"));
            }
            assertOpens(read(client), path.resolve("first"), engine);
            client.succeed("SAVE");
            modify(client);
            LiveDirectory.copy(server.directory(), path.resolve("second"));
            assertOpens(read(client), path.resolve("second"), engine);
        }
    }

    /** Without the capability {@code snapshot-chunks}, the primary sends a plain RDB. */
    @ParameterizedTest
    @CsvSource({"rocksdb, memory, none-of-them", "memory, rocksdb, none-of-them", "rocksdb, rocksdb, snapshot-chunks"})
    @RotatedArguments(oneIn = 3)
    void reachesAReplica(String from, String to, String hiddenCapability) throws IOException {
        try (RunningServer primary = RunningServer.start("--engine", from);
                RunningServer replica = RunningServer.start("--engine", to);
                CapabilityFilter link = new CapabilityFilter(primary.port(), hiddenCapability);
                RespClient source = new RespClient(primary.port());
                RespClient copy = new RespClient(replica.port())) {
            fill(source);
            copy.succeed("REPLICAOF", "127.0.0.1", link.port());
            Await.awaitInSync(source, copy);
            assertHolds(read(source), copy, "");
            modify(source);
            Await.awaitInSync(source, copy);
            assertHolds(read(source), copy, "");
            Await.awaitInfo(source, "sync_full:1\r\n");
            CommandRun.of("check-replicas", "-p", primary.port()).exited(0);
            assertHealthy(replica, copy, replica.directory());
        }
    }

    @Test
    void isRestoredFromABackupAndSalvaged() throws IOException {
        Path archive = path.resolve("archive");
        Map<String, String> expected;
        try (RunningServer server = RunningServer.start("--archive-dir", archive.toString(), "--backup-interval", "0");
                RespClient client = new RespClient(server.port())) {
            fill(client);
            Await.await("the first base backup", () -> isBackedUp(client));
            CommandRun.of("backup", "take", archive, "-p", server.port()).exited(0);
            modify(client);
            client.succeed("BACKUP", "FLUSH");
            expected = read(client);
            server.end();
            CommandRun.of("salvage", server.directory(), path.resolve("salvaged"))
                    .exited(0);
        }
        CommandRun.of("backup", "restore", archive, path.resolve("restored")).exited(0);
        assertOpens(expected, path.resolve("restored"), "rocksdb");
        assertOpens(expected, path.resolve("salvaged"), "rocksdb");
    }

    private static boolean isBackedUp(RespClient client) throws IOException {
        String info = client.text("INFO", "persistence");
        return Await.field(info, "backup_in_progress").equals("0")
                && !Await.field(info, "backup_last_time").equals("0");
    }

    private static void migrate(RespClient source, RunningServer target, RespClient copy) throws IOException {
        for (Key key : KEYS) {
            assertEquals(
                    "OK", source.text("MIGRATE", "127.0.0.1", target.port(), key.name(), 0, Await.PATIENCE_MILLIS));
        }
        assertEquals(0L, source.succeed("DBSIZE"));
        assertEquals((long) KEYS.size(), copy.succeed("DBSIZE"));
    }

    /** MIGRATE sends a relative TTL, so the expiry time may become later by the duration of the transfer. */
    private static void assertMigrated(Map<String, String> expected, RespClient copy) throws IOException {
        for (Key key : KEYS) {
            long shift = (Long) copy.succeed("PEXPIRETIME", key.name()) - FUTURE_MILLIS;
            assertTrue(Math.abs(shift) < 86_400_000, key.name() + " expires " + shift + " ms later");
            copy.succeed("PEXPIREAT", key.name(), FUTURE_MILLIS + key.elements);
        }
        assertHolds(expected, copy, "");
    }

    @Test
    void isMigratedWhole() throws IOException {
        try (RunningServer from = RunningServer.start();
                RunningServer to = RunningServer.start();
                RespClient source = new RespClient(from.port());
                RespClient copy = new RespClient(to.port())) {
            fill(source);
            Map<String, String> expected = read(source);
            migrate(source, to, copy);
            assertMigrated(expected, copy);
            assertHealthy(to, copy, to.directory());
        }
    }

    @Test
    void isMigratedInChunks() throws IOException {
        Cluster nodes = Cluster.create(testbed.startClusterNodes(2), 2);
        try (RespClient source = nodes.node(0).connect();
                RespClient copy = nodes.node(1).connect()) {
            fill(source);
            Map<String, String> expected = read(source);
            String target = nodes.id(1);
            copy.succeed("CLUSTER", "SETSLOT", SLOT, "IMPORTING", nodes.id(0));
            source.succeed("CLUSTER", "SETSLOT", SLOT, "MIGRATING", target);
            migrate(source, nodes.node(1).server(), copy);
            copy.succeed("CLUSTER", "SETSLOT", SLOT, "NODE", target);
            String calls = Await.field(copy.text("INFO", "commandstats"), "cmdstat_rename-asking");
            assertTrue(calls.startsWith("calls=" + ValueType.ofKeys().size() + ","), calls);
            assertMigrated(expected, copy);
            assertHealthy(nodes.node(1).server(), copy, nodes.node(1).directory());
        }
    }

    @Test
    void movesWithItsSlot() throws IOException {
        Cluster nodes = Cluster.create(testbed.startClusterNodes(2), 2);
        try (RespClient source = nodes.node(0).connect();
                RespClient copy = nodes.node(1).connect()) {
            fill(source);
            Map<String, String> expected = read(source);
            nodes.migrate(nodes.node(0), nodes.node(1), SLOT, SLOT);
            assertHolds(expected, copy, "");
            assertHealthy(nodes.node(1).server(), copy, nodes.node(1).directory());
        }
    }
}
