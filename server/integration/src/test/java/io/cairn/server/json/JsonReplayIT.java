package io.cairn.server.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.LiveDirectory;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.ScriptedPrimary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** JSON commands from the stream of a Redis or Valkey primary, and from an AOF. */
class JsonReplayIT {
    private static final String ID = "a".repeat(40);
    private static final String RESET =
            "JSON.SET k $ {`a`:[1,2,3],`s`:`x`,`b`:true,`n`:9223372036854775806,`o`:[{`p`:1},{}],`m`:[[]]}";

    private static final List<String> ALIKE = List.of(
            "JSON.NUMINCRBY k n 1",
            "JSON.NUMMULTBY k $.a[*] 2.5",
            "JSON.CLEAR k $.a",
            "JSON.DEL k $.a[0:2]",
            "JSON.ARRTRIM k a 0 1",
            "JSON.SET k $.o[?(@.p==1)].p 2",
            "JSON.SET k $..p 2",
            "JSON.STRAPPEND k s `y`");

    private static final List<String> DIFFERENT = List.of(
            "JSON.CLEAR k $.s",
            "JSON.CLEAR k $.b",
            "JSON.DEL k $.*",
            "JSON.NUMINCRBY k n 2",
            "JSON.NUMMULTBY k $.a[2] 4503599627370497",
            "JSON.ARRTRIM k a 0 -1",
            "JSON.SET k $.o[*].p 2",
            "JSON.SET k $.x.y 2",
            "JSON.DEL k $.o[0][?(@.p==1)]",
            "JSON.ARRAPPEND k $..* 1",
            "JSON.SET k $.n 0.12345678901234567890123",
            "JSON.DEL k $a");

    @TempDir
    private Path path;

    private static RunningServer replicaOf(ScriptedPrimary primary) throws IOException {

        return RunningServer.start(
                "--replicaof",
                "127.0.0.1",
                Integer.toString(primary.port()),
                "--repl-timeout",
                "600",
                "--replica-protect-data", // keeps serving reads after a skipped command
                "no",
                "--appendfsync",
                "always");
    }

    /** Waits until the replica has applied all commands, and returns the name of the first that diverged. */
    private static String awaitApplied(ScriptedPrimary primary, RespClient client) throws IOException {
        String marker = Long.toString(primary.offset());
        JsonPeers.send(primary, "SET marker " + marker);
        Await.await(
                "the stream",
                () -> client.call("GET", "marker") instanceof byte[]
                        && client.text("GET", "marker").equals(marker));
        return Await.field(client.text("INFO", "replication"), "diverged_command");
    }

    @Test
    @Tag("full")
    void followsRedisBeyondTheLimitsForClients() throws IOException {
        try (ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica = replicaOf(primary);
                RespClient client = new RespClient(replica.port())) {
            JsonPeers.accept(primary, false, ID);
            JsonPeers.send(primary, "JSON.ARRAPPEND saved $ 2");
            for (String command : DIFFERENT) {
                JsonPeers.send(primary, RESET);
                JsonPeers.send(primary, command);
            }
            JsonPeers.send(primary, "JSON.SET deep $ " + "[".repeat(3000) + "]".repeat(3000));
            JsonPeers.send(primary, "JSON.ARRAPPEND deep $" + "[0]".repeat(299) + " `" + "x".repeat(20_000) + "`");
            JsonPeers.send(primary, "JSON.SET slow $ [[[[[[[[[[[[1]]]]]]]]]]]]");
            JsonPeers.send(primary, "JSON.DEL slow $" + "[0,0,0,0]".repeat(12) + ".x");
            assertEquals("", awaitApplied(primary, client));
            assertEquals("[1,2]", client.text("JSON.GET", "saved"));
            assertEquals(26_003, client.text("JSON.GET", "deep").length());

            JsonPeers.send(primary, "JSON.SET words $ [`\\u00e9`,`-`,`\\u00e9-`]");
            JsonPeers.send(primary, "JSON.DEL words $[?@=~'^\\w$']");
            assertEquals("", awaitApplied(primary, client));
            assertEquals("\"-\"", client.text("JSON.GET", "words", "[0]"));
            JsonPeers.send(primary, "JSON.DEL words $[?@=~'\\b-']");
            assertEquals("json.del", awaitApplied(primary, client).toLowerCase(Locale.ROOT));
        }
    }

    /** The applier and recovery have ordinary stacks. The document also has matches above the deepest ones. */
    @Test
    void replaysWritesAtTheBottomOfADeepDocument() throws IOException {
        String down = "[".repeat(9000);
        String up = "]".repeat(9000);
        String text = "`" + "x".repeat(20_000) + "`";
        String expected = ("{`a`:[" + down + "{`n`:2,`s`:" + text + ",`b`:[3]}" + up + "],`n`:6}").replace('`', '"');
        try (ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica = replicaOf(primary);
                RespClient client = new RespClient(replica.port())) {
            JsonPeers.acceptAsCairn(primary, ID);
            String bottom = "{`n`:1,`x`:0,`b`:[0,1,2],`s`:" + text + "}";
            JsonPeers.send(primary, "JSON.SET deep $ {`a`:[" + down + bottom + up + "],`x`:0,`n`:5}");
            JsonPeers.send(primary, "JSON.NUMINCRBY deep $..n 1");
            JsonPeers.send(primary, "JSON.DEL deep $..x");
            JsonPeers.send(primary, "JSON.NUMINCRBY deep $..b[1,1] 1");
            JsonPeers.send(primary, "JSON.DEL deep $..b[0,2]");
            assertEquals("", awaitApplied(primary, client));
            assertEquals(expected, client.text("JSON.GET", "deep"));
            LiveDirectory.copy(replica.directory(), path.resolve("killed"));
        }
        try (RunningServer server =
                        RunningServer.start("--dir", path.resolve("killed").toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals(expected, client.text("JSON.GET", "deep"));
        }
    }

    @Test
    void popsTheLastElementIfRedisSendsAnInvalidIndex() throws IOException {
        try (ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica = replicaOf(primary);
                RespClient client = new RespClient(replica.port())) {
            JsonPeers.accept(primary, false, ID);
            JsonPeers.send(primary, "JSON.SET k $ [1,2,3,4]");
            JsonPeers.send(primary, "JSON.ARRPOP k $ first");
            JsonPeers.send(primary, "JSON.ARRPOP k $ 0 ignored");
            assertEquals("", awaitApplied(primary, client));
            assertEquals("[2,3]", client.text("JSON.GET", "k"));
        }
    }

    /** The first expression shows that the limit for clients does not apply. The second would take gigabytes. */
    @Test
    void stopsAtARegularExpressionThatExceedsTheHeap() throws IOException {
        try (ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica = replicaOf(primary);
                RespClient client = new RespClient(replica.port())) {
            JsonPeers.accept(primary, false, ID);
            JsonPeers.send(primary, "JSON.SET k $ [`a`,`b`]");
            JsonPeers.send(primary, "JSON.DEL k $[?@=~'a|" + "x".repeat(5000) + "']");
            assertEquals("", awaitApplied(primary, client));
            JsonPeers.send(primary, "JSON.DEL k $[?@=~'" + "(\\w)".repeat(200_000) + "']");
            Await.awaitInfo(client, "MB of heap: raise memory-budget");
            assertEquals("[\"b\"]", client.text("JSON.GET", "k"));
        }
    }

    /** A bracket in a long class must not hide that the repetitions multiply to a billion. */
    @Test
    void reportsARegularExpressionThatIsTooLargeForRedis() throws IOException {
        try (ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica = replicaOf(primary);
                RespClient client = new RespClient(replica.port())) {
            JsonPeers.accept(primary, false, ID);
            JsonPeers.send(primary, "JSON.SET k $ [`a`]");
            JsonPeers.send(primary, "JSON.DEL k $[?@=~'[" + "a".repeat(3000) + "[]((a{999}){999}){999}']");
            assertEquals("json.del", awaitApplied(primary, client).toLowerCase(Locale.ROOT));
        }
    }

    @Test
    void reportsTheCommandsThatValkeyExecutesDifferently() throws IOException {
        try (ScriptedPrimary primary = new ScriptedPrimary();
                RunningServer replica = replicaOf(primary);
                RespClient client = new RespClient(replica.port())) {
            JsonPeers.accept(primary, true, ID);
            for (String command : ALIKE) {
                JsonPeers.send(primary, RESET);
                JsonPeers.send(primary, command);
            }
            JsonPeers.send(primary, "JSON.SET flag . true");
            JsonPeers.send(primary, "JSON.TOGGLE flag");
            assertEquals("", awaitApplied(primary, client));
            assertEquals("false", client.text("JSON.GET", "flag"));
            replica.holdFlushes(); // recovery would begin after the commands that a flush has covered
            int reported = 0;
            for (String command : DIFFERENT) {
                JsonPeers.send(primary, RESET);
                JsonPeers.send(primary, command);
                assertEquals("json.clear", awaitApplied(primary, client).toLowerCase(Locale.ROOT));
                assertEquals(
                        ++reported, replica.context().keyspace().divergence().errors(), command);
            }

            // Recovery must find the difference too, if the process ends before the command is applied.
            Path crashed = path.resolve("crashed");
            LiveDirectory.copy(replica.directory(), crashed);
            try (Stream<Path> files = Files.walk(crashed)) {
                for (Path file : files.toList()) {
                    if (file.getFileName().toString().matches("diverged|buffer-\\d+")) { // the record and the journal
                        Files.delete(file);
                    }
                }
            }
            try (RunningServer recovered = RunningServer.start("--dir", crashed.toString())) {
                String reason =
                        recovered.context().keyspace().divergence().first().reason();
                assertTrue(reason.contains("clears strings"), reason);
            }
        }
    }

    @Test
    void loadsAnAppendOnlyFile() throws IOException {
        Files.writeString(
                path.resolve("appendonly.aof"),
                RawClient.request("SELECT", "0")
                        + RawClient.request("JSON.SET", "k", ".", "{\"a\":[1]}")
                        + RawClient.request("JSON.ARRAPPEND", "k", "$.a", "2.50"));
        try (RunningServer server = RunningServer.start("--dir", path.toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals("{\"a\":[1,2.5]}", client.text("JSON.GET", "k"));
        }
    }
}
