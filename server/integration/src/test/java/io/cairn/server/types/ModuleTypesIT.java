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
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.StateKeys;
import io.cairn.server.command.Command;
import io.cairn.server.command.Modules;
import io.cairn.testing.Latin1;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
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
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Tests what all module types share: how they are announced, and how the formats name them.
 */
final class ModuleTypesIT {
    private static final ValueType TYPE = ValueType.BLOOM;
    private static final String KEY = "{b}key";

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

    private static void assertContains(String part, Object reply) {
        assertTrue(String.valueOf(reply).contains(part), String.valueOf(reply));
    }

    private static Set<String> names(List<Object> reply) {
        return reply.stream().map(name -> Latin1.text((byte[]) name)).collect(Collectors.toCollection(TreeSet::new));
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

    // ---- replicas without the modules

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
        Logger logger = (Logger) LoggerFactory.getLogger("io.cairn.replication.primary.AbandonedSnapshots");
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

    // ---- formats

    private static void assertNamesTheNewestType(Path data) throws IOException {
        String current = Files.readString(data.resolve("CURRENT"));
        assertTrue(current.matches("cairn 2 gen-\\d+ \\w+ ft_index0\n"), current);
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void writesTheNewestFormatsBeforeAnyUseAndRefusesALaterType(String engine) throws IOException {
        String[] directives = {"--engine", engine, "--dir", path.toString()};
        for (int start = 0; start < 2; start++) {
            try (RunningServer server = RunningServer.start(directives)) {
                assertNamesTheNewestType(path);
                byte[] layout = server.context().keyspace().store().get(Family.SYSTEM, StateKeys.LAYOUT, ReadMode.DISK);
                assertEquals(16, Objects.requireNonNull(layout)[0]);
                assertFalse(server.context().keyspace().state().mayHaveIndexes());
            }
            Files.writeString(path.resolve("CURRENT"), "cairn 1 gen-000001 primary\n"); // as after a manual repair
        }
        Files.writeString(path.resolve("CURRENT"), "cairn 2 gen-000001 primary Later-ABC\n");
        assertContains(
                "names the type Later-ABC",
                assertThrows(
                        Exception.class, () -> RunningServer.start(directives).close()));
    }

    @Test
    void writesTheNewestFormatsOfArchivesRestoresAndLoads() throws IOException {
        Path archive = path.resolve("archive");
        try (RunningServer server = RunningServer.start("--archive-dir", archive.toString());
                RespClient client = new RespClient(server.port())) {
            Await.await(
                    "the first base backup",
                    () -> !Await.field(client.text("INFO"), "backup_last_time").equals("0"));
            client.succeed("SET", "plain", "value");
            client.succeed("BACKUP", "FLUSH");
            assertEquals(Set.of("cairn log 3"), partVersions(archive));
            client.succeed("SAVE");
            CommandRun.of(
                            "load",
                            "--dir",
                            path.resolve("loaded"),
                            server.directory().resolve("dump.rdb"))
                    .exited(0);
        }
        CommandRun.of("backup", "restore", archive, path.resolve("restored")).exited(0);
        assertNamesTheNewestType(path.resolve("restored"));
        assertNamesTheNewestType(path.resolve("loaded"));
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
