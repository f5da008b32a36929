package io.cairn.server.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.CapturedLog;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.ScriptedPrimary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The JSON writes that Redis, its earlier versions and release 1.1 execute differently, wherever they are replayed. */
class JsonDialectIT {
    private static final String ID = "a".repeat(40);

    /** A write, and the document after it in Redis 8.6.4, in Redis 8.4.0 and in release 1.1. */
    private record Write(String document, String command, String redis, String early, String cairn) {}

    private static final List<Write> WRITES = List.of(
            new Write("[[1],[2,1],[2]]", "DEL k $[?@[*]!=1]", "[[1],[2,1]]", "[[1]]", "[[1]]"),
            new Write("[[20]]", "NUMINCRBY k $..[?@>10] 1", "[[21]]", "[[22]]", "[[22]]"),
            new Write("[[[7]]]", "ARRINSERT k $..* 0 []", "[[[],[[],7]]]", "[[[[]],[7]]]", "[[[[]],[7]]]"),
            new Write("[[[]]]", "MERGE k $..* [[1]]", "[[[[1]]]]", "[[[[1]]]]", "[[[1]]]"),
            new Write("{}", "MSET k $.n 1 k $.n 2", "{`n`:1}", "{`n`:1}", "{`n`:2}"),
            new Write("[1,2]", "NUMINCRBY k $[-5,1] 1", "[2,3]", "[2,3]", "[1,3]"),
            new Write("[[5],[6]]", "DEL k $[?@[?@==$[0]]][0]", "[[],[]]", "[[],[]]", "[[5],[6]]"));

    @TempDir
    private Path path;

    private static RunningServer replicaOf(int port, String... more) throws IOException {
        List<String> directives = new ArrayList<>(List.of("--replicaof", "127.0.0.1 " + port, "--repl-timeout", "600"));
        directives.addAll(List.of(more));
        return RunningServer.start(directives.toArray(String[]::new));
    }

    /** Sends each write on a key of its own. */
    private static void sendWrites(ScriptedPrimary primary, String prefix) throws IOException {
        for (int i = 0; i < WRITES.size(); i++) {
            JsonPeers.send(
                    primary, "JSON.SET " + prefix + i + " $ " + WRITES.get(i).document());
            JsonPeers.send(primary, "JSON." + WRITES.get(i).command().replace(" k ", " " + prefix + i + " "));
        }
    }

    private static List<String> documents(RespClient client, String prefix) throws IOException {
        List<String> documents = new ArrayList<>();
        for (int i = 0; i < WRITES.size(); i++) {
            documents.add(client.text("JSON.GET", prefix + i).replace('"', '`'));
        }
        return documents;
    }

    private static void assertAsRedis(RespClient client) throws IOException {
        assertEquals(WRITES.stream().map(Write::redis).toList(), documents(client, "redis"));
        assertEquals("[0.1235]", client.text("JSON.GET", "rounded"));
    }

    private static String field(RespClient client, String name) throws IOException {
        return Await.field(client.text("INFO"), name);
    }

    private static void awaitApplied(ScriptedPrimary primary, RespClient client) throws IOException {
        Await.awaitInfo(client, "slave_repl_offset:" + primary.offset() + "\r");
    }

    private static String current(RunningServer server) throws IOException {
        return Files.readString(server.directory().resolve("CURRENT")).strip();
    }

    /** With {@code engine memory}, a restart, a salvage and a rollback all replay the WAL from the full resync on. */
    @Test
    void keepsTheDialectOfRedisWhereverItsStreamGoes() throws IOException {
        Path archive = path.resolve("archive");
        try (ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica = replicaOf(primary.port(), "--engine", "memory", "--appendfsync", "always");
                RespClient client = new RespClient(replica.port())) {
            JsonPeers.acceptAsRedis(primary, 80604, ID);
            JsonPeers.send(primary, "JSON.MSET a $ [1] b $ [1] a $ [2]");
            JsonPeers.send(primary, "JSON.NUMINCRBY a $[-1] 1");
            awaitApplied(primary, client);
            assertTrue(current(replica).startsWith("cairn 2 "), current(replica));
            try (RunningServer chained = replicaOf(replica.port(), "--archive-dir", archive.toString());
                    RespClient copy = new RespClient(chained.port())) {
                awaitApplied(primary, copy);
                Await.await(
                        "a base backup",
                        () -> CommandRun.of("backup", "take", "-p", chained.port())
                                        .status()
                                == 0);
                JsonPeers.send(primary, "JSON.SET rounded $ [0.123456789] FPHA FP16");
                sendWrites(primary, "redis");
                awaitApplied(primary, client);
                awaitApplied(primary, copy);
                assertAsRedis(client);
                assertAsRedis(copy);
                assertEquals("", field(client, "diverged_command"));
                assertTrue(current(chained).matches("cairn 3 .* ft_index0 \\d+:redis"), current(chained));
                LiveDirectory.copy(replica.directory(), path.resolve("killed"));

                copy.succeed("REPLICAOF", "NO", "ONE");
                assertTrue(current(chained).endsWith(":redis," + primary.offset() + ":cairn-1.1"), current(chained));
                copy.succeed("SET", "promoted", "yes");
                JsonPeers.send(primary, "SET lost yes");
                awaitApplied(primary, client);
                client.succeed("REPLICAOF", "127.0.0.1", chained.port());
                Await.await("the rollback", () -> client.call("GET", "promoted") != null);
                assertEquals("0", field(client, "link_full_resyncs"));
                assertEquals(0L, client.succeed("EXISTS", "lost"));
                assertAsRedis(client);
                copy.succeed("BACKUP", "FLUSH");
            }
        }
        assertTrue(hasPart(archive, "cairn log 4\n"));
        CommandRun.of("salvage", path.resolve("killed"), path.resolve("salvaged"))
                .exited(0);
        CommandRun.of("backup", "restore", archive, path.resolve("restored")).exited(0);
        for (String name : List.of("killed", "salvaged", "restored")) {
            try (RunningServer server = RunningServer.start(
                            "--engine", "memory", "--dir", path.resolve(name).toString());
                    RespClient client = new RespClient(server.port())) {
                assertAsRedis(client);
            }
        }
    }

    @Test
    void keepsTheDialectOfRedisAfterAFullResyncOfFiles() throws IOException {
        try (CapturedLog log = new CapturedLog("io.cairn.replication");
                ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica = replicaOf(primary.port());
                RespClient client = new RespClient(replica.port())) {
            JsonPeers.acceptAsRedis(primary, 80604, ID);
            JsonPeers.send(primary, "JSON.SET rounded $ [0.123456789] FPHA FP16");
            sendWrites(primary, "copied");
            awaitApplied(primary, client);
            try (RunningServer chained = replicaOf(replica.port(), "--repl-full-sync-format", "files");
                    RespClient copy = new RespClient(chained.port())) {
                log.await("copies the primary's files");
                sendWrites(primary, "redis");
                awaitApplied(primary, copy);
                assertAsRedis(copy);
                assertEquals(documents(copy, "redis"), documents(copy, "copied"));
                assertTrue(current(chained).matches("cairn 3 .* ft_index0 \\d+:redis"), current(chained));
            }
        }
    }

    private static boolean hasPart(Path archive, String head) throws IOException {
        try (Stream<Path> files = Files.walk(archive.resolve("log"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(head)) {
                    return true;
                }
            }
        }
        return false;
    }

    @Test
    void followsEachPrimaryInItsDialectOrReportsADivergence() throws IOException {
        try (ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica = replicaOf(primary.port());
                RespClient client = new RespClient(replica.port())) {
            JsonPeers.acceptAsRedis(primary, 80400, ID);
            sendWrites(primary, "early");
            awaitApplied(primary, client);
            assertEquals(WRITES.stream().map(Write::early).toList(), documents(client, "early"));
            assertEquals("", field(client, "diverged_command"));

            JsonPeers.acceptAsCairn(primary, "c".repeat(40));
            sendWrites(primary, "cairn");
            Await.await("the second snapshot", () -> client.call("JSON.GET", "cairn0") != null);
            awaitApplied(primary, client);
            assertEquals(WRITES.stream().map(Write::cairn).toList(), documents(client, "cairn"));
            assertTrue(current(replica).startsWith("cairn 2 "), current(replica));

            JsonPeers.accept(primary, false, "b".repeat(40)); // It refuses INFO.
            JsonPeers.send(primary, "JSON.SET agreed $ [[1],[2,3]]");
            JsonPeers.send(primary, "JSON.DEL agreed $[?@[*]==1]");
            Await.await("the third snapshot", () -> client.call("JSON.GET", "agreed") != null);
            awaitApplied(primary, client);
            assertEquals("", field(client, "diverged_command"));
            sendWrites(primary, "unknown");
            awaitApplied(primary, client);
            assertEquals(WRITES.stream().map(Write::redis).toList(), documents(client, "unknown"));
            assertTrue(field(client, "diverged_reason").contains("filters on several values"));
            assertEquals("4", field(client, "unexpected_error_replies"));
        }
    }

    @Test
    void forgetsTheDialectsWhenASnapshotIsInstalled() throws IOException {
        try (ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica = replicaOf(primary.port());
                RespClient client = new RespClient(replica.port())) {
            JsonPeers.acceptAsRedis(primary, 80604, ID);
            sendWrites(primary, "redis");
            awaitApplied(primary, client);
            assertTrue(current(replica).startsWith("cairn 3 "), current(replica));
            JsonPeers.acceptAsIdleCairn(primary, "b".repeat(40), 5000);
            awaitApplied(primary, client);
            assertTrue(current(replica).startsWith("cairn 2 "), current(replica));
        }
    }

    @Test
    void archivesTheRestOfAReplacedWalInItsOwnDialect() throws IOException {
        Path archive = path.resolve("archive");
        try (ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica =
                        replicaOf(primary.port(), "--archive-dir", archive.toString(), "--archive-timeout", "0");
                RespClient client = new RespClient(replica.port())) {
            JsonPeers.acceptAsRedis(primary, 80604, ID);
            awaitApplied(primary, client);
            Await.await(
                    "a base backup",
                    () -> CommandRun.of("backup", "take", "-p", replica.port()).status() == 0);
            sendWrites(primary, "redis");
            awaitApplied(primary, client);
            JsonPeers.acceptAsIdleCairn(primary, "b".repeat(40), 5000);
            awaitApplied(primary, client);
            Await.await("the flush", () -> !(client.call("BACKUP", "FLUSH") instanceof RespClient.Failure));
        }
        assertTrue(hasPart(archive, "cairn log 4\n"));
    }

    /** Only the dialects without the rule ITEMS_ONLY search the name, in which a word boundary is not exact. */
    @Test
    void ignoresARegularExpressionOnAScalarThatRedisDoesNotTest() throws IOException {
        String document = "{`name`:`Zo\\u00eb`,`tags`:[`x`,`y`]}";
        String filter = "$.*[?(@=~'\\bx')]";
        try (ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica = replicaOf(primary.port());
                RespClient client = new RespClient(replica.port());
                RunningServer chained = replicaOf(replica.port());
                RespClient copy = new RespClient(chained.port())) {
            JsonPeers.acceptAsRedis(primary, 80604, ID);
            JsonPeers.send(primary, "JSON.SET k $ " + document);
            JsonPeers.send(primary, "JSON.DEL k " + filter);
            awaitApplied(primary, client);
            assertEquals("", field(client, "diverged_command"));
            assertEquals("[\"y\"]", client.text("JSON.GET", "k", "tags"));

            // The replica would fail to execute these commands if they were logged verbatim.
            client.succeed("REPLICAOF", "NO", "ONE");
            Await.awaitInSync(client, copy);
            client.succeed("JSON.SET", "k", "$", document.replace('`', '"'));
            assertEquals(1L, client.succeed("JSON.DEL", "k", filter));
            client.succeed(
                    "JSON.SET", "j", "$", document.replace("`x`", "{`a`:1}").replace('`', '"'));
            assertEquals(1L, client.succeed("JSON.DEL", "j", "$.*[?(@=~'\\bx'||@.a)].a"));
            assertTrue(client.call("JSON.DEL", "k", "$[?(@=~'\\bx')]") instanceof RespClient.Failure);
            Await.awaitInSync(client, copy);
            assertEquals("", field(copy, "diverged_command"));
            assertEquals("[\"y\"]", copy.text("JSON.GET", "k", "tags"));
            assertEquals("[{},\"y\"]", copy.text("JSON.GET", "j", "tags"));
        }
    }

    @Test
    void logsTheMatchesInOneArrayAsUnions() throws IOException {
        try (RunningServer primary = RunningServer.start();
                RunningServer replica = replicaOf(primary.port());
                RespClient client = new RespClient(primary.port());
                RespClient copy = new RespClient(replica.port())) {
            Await.awaitInSync(client, copy);
            String posts = IntStream.range(0, 3000)
                    .mapToObj(i -> "{\"id\":" + i + ",\"tags\":[1," + i % 6 + "]}")
                    .collect(Collectors.joining(",", "[", "]"));
            client.succeed("JSON.SET", "k", "$", "{\"a\":" + posts + ",\"b\":" + posts + "}");
            long before = Long.parseLong(field(client, "master_repl_offset"));
            assertEquals(5000L, client.succeed("JSON.DEL", "k", "$.*[?(@.tags[*]!=0)]"));
            long logged = Long.parseLong(field(client, "master_repl_offset")) - before;
            assertTrue(logged < 5000L * "2999,".length(), logged + " bytes");
            Await.awaitInSync(client, copy);
            assertEquals(text(client, "k"), text(copy, "k"));
        }
    }

    @Test
    void followsRedisWithoutAWal() throws IOException {
        try (ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica = replicaOf(primary.port(), "--engine", "memory", "--wal", "no");
                RespClient client = new RespClient(replica.port())) {
            JsonPeers.acceptAsRedis(primary, 80800, ID);
            JsonPeers.send(primary, "JSON.SET rounded $ [0.123456789] FPHA FP16");
            sendWrites(primary, "redis");
            awaitApplied(primary, client);
            assertAsRedis(client);
        }
    }

    /**
     * A replica executes its primary's log in the dialect of release 1.1. The document is in pages, so the commands on
     * single paths also check what the primary has changed in one pass.
     */
    @Seeded(runs = 1, longRuns = 10)
    void logsWhatRelease11ExecutesAlike(long seed) throws IOException {
        Random random = new Random(seed);
        try (RunningServer primary = RunningServer.start();
                RunningServer replica = replicaOf(primary.port());
                RespClient client = new RespClient(primary.port());
                RespClient copy = new RespClient(replica.port())) {
            Await.awaitInSync(client, copy);
            int rounds = Tier.choose(1500, 5000);
            for (int round = 0; round < rounds; round++) {
                String key = "k" + round;
                client.succeed("JSON.SET", key, "$", document(random, round % 50 == 0 ? 400 : 4));
                Object reply = client.call(command(random, key).toArray());
                assertFalse(reply instanceof RespClient.Failure failure
                        && failure.message().contains("internal"));
            }
            Await.awaitInSync(client, copy);
            for (int round = 0; round < rounds; round++) {
                assertEquals(text(client, "k" + round), text(copy, "k" + round), "round " + round);
            }
            assertEquals("", field(copy, "diverged_command"));
            assertTrue(current(replica).startsWith("cairn 2 "), current(replica));
            client.succeed("SAVE");
            primary.end();
            assertTrue(
                    CommandRun.of("check", primary.directory()).exited(0).out().contains("errors=0 warnings=0"));
        }
    }

    private static String text(RespClient client, String key) throws IOException {
        return client.call("JSON.GET", key) instanceof byte[] text ? new String(text, StandardCharsets.UTF_8) : "";
    }

    private static String document(Random random, int items) {
        boolean isObject = random.nextBoolean();
        return IntStream.range(0, items)
                .mapToObj(i -> (isObject ? "\"" + (i < 2 ? "ab".charAt(i) : "q\\\"\\\\" + i) + "\":" : "")
                        + (items > 4 && i % 8 == 7 ? '"' + "x".repeat(random.nextInt(5000)) + '"' : value(random, 3)))
                .collect(Collectors.joining(",", isObject ? "{" : "[", isObject ? "}" : "]"));
    }

    private static String value(Random random, int depth) {
        return switch (random.nextInt(depth == 0 ? 3 : 8)) {
            case 0, 1 -> Integer.toString(random.nextInt(3));
            case 2 -> pick(random, "true", "\"s\"", "[]", "{}");
            case 3, 4, 5 -> "[" + value(random, depth - 1) + "," + value(random, depth - 1) + "]";
            default -> "{\"a\":" + value(random, depth - 1) + ",\"b\":" + value(random, depth - 1) + "}";
        };
    }

    private static String path(Random random) {
        StringBuilder path = new StringBuilder("$");
        for (int steps = random.nextInt(3); steps >= 0; steps--) {
            path.append(pick(
                    random,
                    ".a",
                    ".c",
                    ".*",
                    "..*",
                    "..a",
                    "[0]",
                    "[-9]",
                    "[0,0]",
                    "[?@>0]",
                    "..[?@!=1]",
                    "[?@.*==1]",
                    "[?@..*!=2]",
                    "[?@.*]",
                    "[?@[?@==1]]",
                    "[?@.a<$.a.*]"));
        }
        return path.toString();
    }

    private static List<String> command(Random random, String key) {
        String template = pick(
                random,
                "DEL k p",
                "DEL k p",
                "CLEAR k p",
                "SET k p v",
                "SET k p v NX",
                "SET k p [0.1234567] FPHA FP64",
                "MERGE k p v",
                "MERGE k p {\"a\":null,\"c\":{\"d\":1}}",
                "MSET k p v k p v",
                "MSET k p v k $ v k p v",
                "NUMINCRBY k p 1",
                "TOGGLE k p",
                "STRAPPEND k p \"t\"",
                "ARRAPPEND k p v",
                "ARRINSERT k p 0 v",
                "ARRPOP k p",
                "ARRPOP k p 0",
                "ARRTRIM k p 1 1");
        return Stream.of(("JSON." + template).split(" "))
                .map(word -> switch (word) {
                    case "k" -> key;
                    case "p" -> path(random);
                    case "v" -> value(random, 2);
                    default -> word;
                })
                .toList();
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
