package io.cairn.server.types;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.cairn.engine.entry.ModuleId;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.StateKeys;
import io.cairn.server.command.Command;
import io.cairn.server.command.Modules;
import io.cairn.server.replication.CapabilityFilter;
import io.cairn.testing.Latin1;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.ScriptedPrimary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Tests what all module types share: how they are announced, and how they are kept from releases that lack them. A
 * replica whose capability is hidden stands in for release 1.0.
 */
final class ModuleTypesIT {
    private static final ValueType TYPE = ValueType.BLOOM;
    private static final String CAPABILITY = "types:";
    private static final String KEY = "{b}key";
    private static final String UNSUPPORTED = "does not support the type " + TYPE.typeName();

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    private Path path;

    static List<ValueType> modules() {
        return ValueType.modules();
    }

    /** Returns the first command that creates a value. */
    private static Object[] creation(ValueType type, String key) {
        Sample sample = Sample.of(type);
        return sample.create().apply(key).stream()
                .findFirst()
                .orElseGet(() -> sample.add().apply(key, 0))
                .toArray();
    }

    private static byte[] payload(ValueType type) throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RespClient client = new RespClient(server.port())) {
            client.succeed(creation(type, KEY));
            return (byte[]) client.succeed("DUMP", KEY);
        }
    }

    /** Tries to create a key, deletes it again, and returns the reply. */
    private static String tryWrite(RespClient client) throws IOException {
        String reply = String.valueOf(client.call(creation(TYPE, "attempt")));
        client.call("DEL", "attempt");
        return reply;
    }

    private static void assertContains(String part, Object reply) {
        assertTrue(String.valueOf(reply).contains(part), String.valueOf(reply));
    }

    private static Set<String> names(List<Object> reply) {
        return reply.stream().map(name -> Latin1.text((byte[]) name)).collect(Collectors.toCollection(TreeSet::new));
    }

    private static void follow(RespClient replica, int port, RespClient primary) throws IOException {
        replica.succeed("REPLICAOF", "127.0.0.1", port);
        Await.awaitInSync(primary, replica);
    }

    @Test
    void announcesItsModulesAndTheirCategories() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RespClient client = new RespClient(server.port());
                RawClient raw = server.connect();
                RedisProcess redis = RedisProcess.start(PeerServer.REDIS_8_6.program(), path);
                RespClient peer = redis.client()) {
            Set<String> categories = names(peer.list("ACL", "CAT"));
            assertEquals(
                    ValueType.modules().size() + 1,
                    client.list("MODULE", "LIST").size());
            assertContains("\r\nmodule:name=search,ver=80600,", client.text("INFO")); // which has no type of keys
            categories.add("search");
            assertTrue(raw.call("HELLO", "3").endsWith("modules\r\n" + raw.call("MODULE", "LIST")));
            for (ValueType type : ValueType.modules()) {
                String name = type.module();
                assertContains(
                        "%4\r\n$4\r\nname\r\n$" + name.length() + "\r\n" + name + "\r\n$3\r\nver\r\n:80600\r\n",
                        raw.call("MODULE", "LIST"));
                assertContains("\r\nmodule:name=" + name + ",ver=80600,", client.text("INFO"));
                String category = server.commands().stream()
                        .filter(command -> Modules.of(command.name()).equals(name))
                        .map(Command::group)
                        .findFirst()
                        .orElseThrow();
                categories.add(category);
                Set<String> commands = names(client.list("COMMAND", "LIST", "FILTERBY", "MODULE", name));
                assertTrue(commands.size() > 5 && commands.containsAll(names(client.list("ACL", "CAT", category))));
                client.succeed("ACL", "SETUSER", name, "~*", "+@" + category);
                client.succeed("ACL", "SETUSER", "other", "reset", "~*", "+@all", "-@" + category);
                assertEquals("OK", dryRun(client, name, creation(type, KEY)));
                assertContains("no permissions", dryRun(client, name, "GET", KEY));
                assertContains("no permissions", dryRun(client, "other", creation(type, KEY)));
            }
            assertEquals(categories, names(client.list("ACL", "CAT")));
        }
    }

    private static String dryRun(RespClient client, String user, Object... command) throws IOException {
        return client.text(Stream.concat(Stream.of("ACL", "DRYRUN", user), Stream.of(command))
                .toArray());
    }

    @ParameterizedTest
    @ValueSource(strings = {"bloomfltr", "MBbloomCF"})
    void refusesOtherModuleTypesByName(String name) throws IOException {
        byte[] value = ByteBuffer.allocate(11)
                .put((byte) 0x81)
                .putLong(new ModuleId(name, 1).bits())
                .put(new byte[] {2, 5})
                .array();
        String fields = Latin1.text(value) + "\0";
        Files.write(
                path.resolve("dump.rdb"), Latin1.bytes("REDIS0009\7\1k" + fields + "\0\1s\1v\u00ff" + "\0".repeat(8)));
        Exception refused = assertThrows(
                Exception.class,
                () -> RunningServer.inMemory("--dir", path.toString()).close());
        assertContains("(module value " + name + ") is not supported", refused);
        try (RunningServer server = RunningServer.inMemory("--dir", path.toString(), "--skip-unsupported-keys", "yes");
                RespClient client = new RespClient(server.port())) {
            assertEquals(Set.of("s"), names(client.list("KEYS", "*")));
            assertContains(
                    "module value " + name, client.call("RESTORE", "k", 0, "\7" + fields + "\11" + "\0".repeat(9)));
        }
    }

    // ---- replicas of an earlier release

    @ParameterizedTest
    @MethodSource("modules")
    void refusesWritesWhileAReplicaLacksTheType(ValueType type) throws IOException {
        String unsupported = "does not support the type " + type.typeName();
        try (RunningServer primary = RunningServer.start();
                RunningServer replica = RunningServer.start();
                RunningServer other = RunningServer.inMemory();
                CapabilityFilter link = new CapabilityFilter(primary.port(), CAPABILITY);
                RespClient client = new RespClient(primary.port());
                RespClient copy = new RespClient(replica.port());
                RespClient source = new RespClient(other.port())) {
            follow(copy, link.port(), client);
            Object[] creation = creation(type, KEY);
            source.succeed(creation);
            assertContains(unsupported, client.call(creation));
            assertContains(unsupported, client.call("RESTORE", KEY, 0, source.succeed("DUMP", KEY)));
            assertContains(
                    unsupported, source.call("MIGRATE", "127.0.0.1", primary.port(), KEY, 0, Await.PATIENCE_MILLIS));
            Stream<?> script = Stream.of("EVAL", "return redis.call(unpack(ARGV))", 0);
            assertContains(
                    unsupported,
                    client.call(Stream.concat(script, Stream.of(creation)).toArray()));
            client.succeed("MULTI");
            client.succeed(creation);
            client.succeed("SET", "plain", "value");
            assertContains(unsupported, client.list("EXEC").get(0));
            assertEquals(Set.of("plain"), names(client.list("KEYS", "*")));
            assertEquals(1, format(primary));

            copy.succeed("REPLICAOF", "127.0.0.1", primary.port()); // as after its upgrade
            Await.await("the write is accepted", () -> !(client.call(creation) instanceof RespClient.Failure));
            Await.awaitInSync(client, copy);
            assertEquals(type.typeName(), copy.text("TYPE", KEY));
        }
    }

    @Test
    void refusesWritesWhileAChainedReplicaLacksTheType() throws IOException {
        try (RunningServer primary = RunningServer.start();
                RunningServer middle = RunningServer.start();
                RunningServer last = RunningServer.start();
                CapabilityFilter link = new CapabilityFilter(middle.port(), CAPABILITY);
                RespClient client = new RespClient(primary.port());
                RespClient relay = new RespClient(middle.port());
                RespClient copy = new RespClient(last.port())) {
            follow(relay, primary.port(), client);
            follow(copy, link.port(), relay);
            Await.await(
                    "the primary learns of it",
                    () -> primary.context().admission().refusal(TYPE) != null);
            assertContains(UNSUPPORTED, tryWrite(client));
            copy.succeed("REPLICAOF", "NO", "ONE");
            Await.await("the write is accepted", () -> !tryWrite(client).contains(UNSUPPORTED));
        }
    }

    /** Redis takes no notice of the replicas of its replica. */
    @Test
    void neverSendsACommandToAReplicaThatLacksItsType() throws IOException {
        try (RunningServer middle = RunningServer.start();
                RespClient relay = new RespClient(middle.port());
                ScriptedPrimary primary = new ScriptedPrimary(relay);
                RawClient earlier = middle.connect()) {
            String position = Long.toString(primary.sendEncoded("") + 1);
            earlier.call("REPLCONF", "capa", "former-ids");
            assertContains("+CONTINUE", earlier.call("PSYNC", "a".repeat(40), position));
            primary.send(Stream.of(creation(TYPE, KEY)).map(String::valueOf).collect(Collectors.joining(" ")));
            assertEquals("", earlier.readAll());

            try (RawClient again = middle.connect()) {
                again.call("REPLCONF", "capa", "former-ids");
                again.send(RawClient.request("PSYNC", "a".repeat(40), position));
                Await.awaitInfo(relay, "psync_unsupported_type:1\r\n");
            }
        }
    }

    /** Its snapshot is never acknowledged, as if it had rejected the first key of the type. */
    @Test
    void keepsAcceptingWritesWhenAnEarlierReleaseConnectsLater() throws IOException {
        try (RunningServer primary = RunningServer.start();
                RespClient client = new RespClient(primary.port());
                RawClient earlier = primary.connect()) {
            client.succeed(creation(TYPE, KEY));
            earlier.call("REPLCONF", "capa", "eof", "capa", "former-ids");
            earlier.send(RawClient.request("PSYNC", "?", "-1"));
            Await.awaitInfo(client, "state=send_bulk");
            client.succeed(creation(TYPE, "another"));
        }
    }

    @Test
    void refusesWritesWhileADisconnectedMemberLacksTheType() throws IOException {
        try (RunningServer primary = RunningServer.start("--min-replicas-to-ack", "1");
                RunningServer first = RunningServer.start("--min-replicas-to-ack", "1");
                RunningServer second = RunningServer.start("--min-replicas-to-ack", "1");
                CapabilityFilter link = new CapabilityFilter(primary.port(), CAPABILITY);
                RespClient client = new RespClient(primary.port());
                RespClient upgraded = new RespClient(first.port());
                RespClient earlier = new RespClient(second.port())) {
            upgraded.succeed("REPLICAOF", "127.0.0.1", primary.port());
            earlier.succeed("REPLICAOF", "127.0.0.1", link.port());
            Await.awaitInfo(client, "quorum_members:3");
            Await.awaitInfo(earlier, "repl_node_id:");
            String member = Await.field(earlier.text("INFO"), "repl_node_id");
            earlier.succeed("REPLICAOF", "127.0.0.1", 0);
            Await.awaitText("quorum member " + member + " is not known to support", () -> tryWrite(client));
            earlier.succeed("REPLICAOF", "127.0.0.1", primary.port());
            Await.await("the write is accepted", () -> !tryWrite(client).contains("Failure"));
        }
    }

    @Test
    void refusesASlotImportWhileAReplicaLacksTheType() throws IOException {
        Cluster nodes = Cluster.create(testbed.startClusterNodes(2), 2);
        try (RespClient source = nodes.node(0).connect();
                RawClient earlier = nodes.node(1).server().connect()) {
            earlier.call("REPLCONF", "capa", "eof", "capa", "former-ids");
            earlier.send(RawClient.request("PSYNC", "?", "-1"));
            Await.await(
                    "the replica is connected",
                    () -> nodes.node(1).server().context().admission().refusal(TYPE) != null);
            source.succeed(creation(TYPE, KEY));
            int slot = KeySlot.of(Latin1.bytes(KEY));
            assertContains(
                    "state, failed",
                    assertThrows(AssertionError.class, () -> nodes.migrate(nodes.node(0), nodes.node(1), slot, slot)));
            assertEquals(TYPE.typeName(), source.text("TYPE", KEY));
            assertEquals(1, format(nodes.node(1).directory()));
        }
    }

    @Test
    void warnsWhenRedisRepeatedlyAbandonsSnapshots() throws IOException {
        List<String> warnings = new CopyOnWriteArrayList<>();
        AppenderBase<ILoggingEvent> log = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                warnings.add(event.getFormattedMessage());
            }
        };
        log.start();
        Logger logger = (Logger) LoggerFactory.getLogger("io.cairn.replication.primary.TypeSupport");
        logger.addAppender(log);
        try (RunningServer primary = RunningServer.start();
                RespClient client = new RespClient(primary.port())) {
            client.succeed(creation(TYPE, KEY));
            for (int attempt = 1; attempt <= 2; attempt++) {
                Path directory = Files.createDirectory(path.resolve("redis-" + attempt));
                try (RedisProcess redis = RedisProcess.start(
                                PeerServer.REDIS_8_6.program(), directory, "--replica-announce-port", "7");
                        RespClient replica = redis.client()) {
                    replica.succeed("REPLICAOF", "127.0.0.1", primary.port());
                    redis.awaitEnd(); // Redis exits at a value whose module it lacks
                    assertContains(TYPE.typeName(), redis.logText());
                }
            }
            Await.await("a warning", () -> !warnings.isEmpty());
            assertContains("repeatedly abandons snapshots", warnings);
            assertContains("replica=127.0.0.1:7 attempts=2", warnings);
        } finally {
            logger.detachAppender(log);
        }
    }

    // ---- formats that release 1.0 refuses

    private static int format(RunningServer server) throws IOException {
        return format(server.directory());
    }

    private static int format(Path data) throws IOException {
        return Integer.parseInt(Files.readString(data.resolve("CURRENT")).split(" ", -1)[1]);
    }

    /** Release 1.0 reads the layouts up to 5. */
    private static boolean hasNewLayout(RunningServer server) {
        return Objects.requireNonNull(
                        server.context().keyspace().store().get(Family.SYSTEM, StateKeys.LAYOUT, ReadMode.DISK))[0]
                > 5;
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void raisesTheFormatsAtTheFirstUseForGood(String engine) throws IOException {
        String[] directives = {"--engine", engine, "--dir", path.toString()};
        try (RunningServer server = RunningServer.start(directives);
                RunningServer replica = RunningServer.start("--engine", engine);
                RunningServer plain = RunningServer.start();
                RespClient client = new RespClient(server.port());
                RespClient copy = new RespClient(replica.port());
                RespClient other = new RespClient(plain.port())) {
            client.succeed("SET", KEY, "string");
            assertTrue(client.call(creation(TYPE, KEY)) instanceof RespClient.Failure);
            assertEquals(1, format(path));
            assertFalse(hasNewLayout(server));
            client.succeed("RESTORE", KEY, 0, payload(TYPE), "REPLACE");
            assertEquals(2, format(path));
            follow(copy, server.port(), client);
            assertEquals(2, format(replica));
            assertTrue(hasNewLayout(replica));
            follow(copy, plain.port(), other);
            assertEquals(2, format(replica));
            client.succeed("FLUSHALL");
            client.succeed("SAVE");
        }
        Files.writeString(path.resolve("CURRENT"), "cairn 1 gen-000001 primary\n"); // as after a manual repair
        try (RunningServer server = RunningServer.start(directives)) {
            assertEquals(2, format(path));
            assertTrue(hasNewLayout(server));
        }
        Files.writeString(path.resolve("CURRENT"), "cairn 2 gen-000001 primary Later-ABC\n");
        assertContains(
                "names the type Later-ABC",
                assertThrows(
                        Exception.class, () -> RunningServer.start(directives).close()));
    }

    /** The replica stops at the unknown command, so the RESTORE is only in its WAL. */
    @Test
    void raisesTheFormatOfAReplicaBeforeItAppliesTheCommand() throws IOException {
        try (RunningServer replica = RunningServer.start();
                RespClient copy = new RespClient(replica.port());
                ScriptedPrimary primary = new ScriptedPrimary(copy)) {
            assertEquals(1, format(replica));
            long end = primary.sendEncoded(RawClient.request("MULTI")
                    + RawClient.request("UNKNOWN")
                    + RawClient.request("RESTORE", KEY, "0", Latin1.text(payload(TYPE)))
                    + RawClient.request("EXEC"));
            Await.await("the unit is logged", () -> replica.context().keyspace().end() == end);
            assertEquals(2, format(replica));
            assertFalse(hasNewLayout(replica));
        }
    }

    @Test
    void raisesTheFormatsOfArchivesRestoresAndLoads() throws IOException {
        Path archive = path.resolve("archive");
        try (RunningServer server = RunningServer.start("--archive-dir", archive.toString());
                RespClient client = new RespClient(server.port())) {
            Await.await(
                    "the first base backup",
                    () -> !Await.field(client.text("INFO"), "backup_last_time").equals("0"));
            client.succeed("SET", "plain", "value");
            client.succeed("BACKUP", "FLUSH");
            assertEquals(Set.of("cairn log 2"), partVersions(archive));
            client.succeed(creation(TYPE, KEY));
            client.succeed("BACKUP", "FLUSH");
            assertEquals(Set.of("cairn log 2", "cairn log 3"), partVersions(archive));
            client.succeed("SAVE");
            CommandRun.of(
                            "load",
                            "--dir",
                            path.resolve("loaded"),
                            server.directory().resolve("dump.rdb"))
                    .exited(0);
        }
        CommandRun.of("backup", "restore", archive, path.resolve("restored")).exited(0);
        assertEquals(2, format(path.resolve("restored")));
        assertEquals(2, format(path.resolve("loaded")));
    }

    private static Set<String> partVersions(Path archive) throws IOException {
        Set<String> versions = new TreeSet<>();
        try (Stream<Path> files = Files.walk(archive)) {
            for (Path part :
                    files.filter(file -> file.toString().endsWith(".log.lz4")).toList()) {
                versions.add(Files.readString(part, StandardCharsets.ISO_8859_1).substring(8, 19));
            }
        }
        return versions;
    }
}
