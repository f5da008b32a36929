package io.cairn.server.script;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.types.WouldBlockStore;
import io.cairn.server.differential.Peer;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Scripts and functions are answered byte for byte as a real server answers them, in both protocols.
 *
 * <p>{@code scripts.txt} has the calls, one a line, words separated by {@code " | "}, with {@code \n} and {@code \\} in them. These
 * differences are known and wanted, and not in it:
 *
 * <table>
 *   <caption>What a real server does otherwise</caption>
 *   <tr><td>{@code SCRIPT HELP}, {@code SCRIPT DEBUG}</td><td>speak of a debugger</td></tr>
 *   <tr><td>{@code FUNCTION LIST} of several libraries</td><td>has the order of a hash table</td></tr>
 *   <tr><td>a table that contains itself</td><td>is sent some thousand levels deep</td></tr>
 *   <tr><td>{@code error({})}, an error whose {@code __index} fails</td><td>ends the process</td></tr>
 *   <tr><td>the last of two hundred levels of calls in C</td><td>is reached a level later</td></tr>
 *   <tr><td>patterns longer than 10,000 bytes</td><td>are tried, and may end the process</td></tr>
 *   <tr><td>{@code table.foreach} of {@code redis}</td><td>sees its fields</td></tr>
 * </table>
 */
final class ScriptIT {
    private static final Pattern ADDRESS = Pattern.compile("0x[0-9a-f]+");

    /** The calls of the file by what stands above them. */
    private static Map<String, List<String>> calls() throws IOException {
        Map<String, List<String>> calls = new TreeMap<>();
        List<String> group = List.of();
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(
                Objects.requireNonNull(ScriptIT.class.getResourceAsStream("scripts.txt")), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (line.startsWith("# ")) {
                    group = calls.computeIfAbsent(line, title -> new ArrayList<>());
                } else {
                    group.add(line);
                }
            }
        }
        return calls;
    }

    private static String[] words(String line) {
        String[] words = line.split(" \\| ", -1);
        for (int i = 0; i < words.length; i++) {
            words[i] = words[i].replace("\\\\", "\0").replace("\\n", "\n").replace("\0", "\\");
        }
        return words;
    }

    private static String answer(RawClient wire, String line) throws IOException {
        return ADDRESS.matcher(wire.call(words(line))).replaceAll("address");
    }

    @Test
    void answerAsARealServerDoes() throws IOException {
        int count = 0;
        List<String> differences = new ArrayList<>();
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.start()) {
            for (String protocol : new String[] {"2", "3"}) {
                for (Map.Entry<String, List<String>> group : calls().entrySet()) {
                    try (RawClient theirs = new RawClient(peer.port());
                            RawClient ours = server.connect()) {
                        for (RawClient wire : List.of(theirs, ours)) {
                            wire.call("HELLO", protocol);
                            wire.call("FLUSHALL");
                            wire.call("FUNCTION", "FLUSH");
                            wire.call("SCRIPT", "FLUSH");
                        }
                        for (String line : group.getValue()) {
                            String expected = answer(theirs, line);
                            String actual = answer(ours, line);
                            if (!expected.equals(actual)) {
                                differences.add("RESP" + protocol + ": " + line + "\n" + expected + actual);
                            }
                            count++;
                        }
                    }
                }
            }
        }
        assertEquals(List.of(), differences);
        assertTrue(count > 900, "only " + count + " calls");
    }

    @Test
    void answerAsARealServerDoesWithDiskWaits() throws IOException {
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.inMemory()) {
            WouldBlockStore.install(server.context(), new Random(7), 2);
            for (Map.Entry<String, List<String>> group : calls().entrySet()) {
                try (RawClient theirs = new RawClient(peer.port());
                        RawClient ours = server.connect()) {
                    for (RawClient wire : List.of(theirs, ours)) {
                        wire.call("FLUSHALL");
                        wire.call("FUNCTION", "FLUSH");
                    }
                    for (String line : group.getValue()) {
                        assertEquals(answer(theirs, line), answer(ours, line), line);
                    }
                }
            }
        }
    }

    /** It runs twice, and nothing is left of the first time. */
    @Test
    void errorNamesTheLineOfAScriptThatIsRetriedExclusively() throws IOException {
        String fails = "function() string.find('a', '%') end";
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            for (String call : new String[] {
                "local ok, reason = pcall(" + fails + ") return reason",
                "local ok, reason = xpcall(" + fails + ", function(reason) return reason end) return reason",
                "local ok, reason = coroutine.resume(coroutine.create(" + fails + ")) return reason",
            }) {
                assertEquals("+OK\r\n", wire.call("SET", "k", "1"));
                assertEquals(
                        "$50\r\nuser_script:1: malformed pattern (ends with '%') 2\r\n",
                        wire.call(
                                "EVAL",
                                "local n = redis.call('incr', KEYS[1]) redis.call('select', 1) redis.call('flushall') "
                                        + call + " .. ' ' .. n",
                                "1",
                                "k"));
            }
        }
    }

    @Test
    void differDeliberatelyFromARealServerInEdgeCases() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            String[][] calls = {
                {"error({})", "-ERR unknown error script: "},
                {"error({foo='y'})", "-ERR unknown error script: "},
                {"local t={} t[1]=t return t", "-ERR reached lua stack limit"},
                {"return redis.breakpoint()", "$-1"},
                {
                    "local a = string.find(string.rep('a', 6000), string.rep('a?', 6000))",
                    "-ERR user_script:1: pattern too complex script: "
                },
            };
            for (String[] call : calls) {
                String reply = wire.call("EVAL", call[0], "0");
                assertTrue(reply.startsWith(call[1]), call[0] + " -> " + reply);
            }
            assertTrue(wire.call("SCRIPT", "DEBUG", "YES").startsWith("-ERR there is no debugger"));
            assertEquals("+OK\r\n", wire.call("SCRIPT", "DEBUG", "NO"));
        }
    }

    @Test
    void areKnownByTheirDigestUntilTheyAreFlushed() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient one = server.connect();
                RawClient two = server.connect()) {
            String digest = one.call("SCRIPT", "LOAD", "return ARGV[1]").substring(5, 45);
            for (int i = 0; i < 600; i++) {
                one.call("EVAL", "return " + i, "0");
            }
            assertEquals("$1\r\nx\r\n", two.call("EVALSHA", digest, "0", "x"));
            assertEquals("*1\r\n:1\r\n", two.call("SCRIPT", "EXISTS", digest));
            String first = "06d3d9b2060dd51343d5f19f0e531f15c507e3d1";
            assertEquals("*1\r\n:0\r\n", two.call("SCRIPT", "EXISTS", first));
            two.call("SCRIPT", "FLUSH");
            assertEquals("-NOSCRIPT No matching script. Please use EVAL.\r\n", one.call("EVALSHA", digest, "0", "x"));
            assertEquals("*1\r\n:0\r\n", one.call("SCRIPT", "EXISTS", digest));
            for (int i = 0; i < 3000; i++) {
                assertEquals(":" + i + "\r\n", one.call("EVAL", "return " + i, "0"));
            }
        }
    }

    /** As in Valkey, whose libraries are written with that name. */
    @Test
    void serverIsAnotherNameForRedis() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            assertEquals(
                    "$2\r\n1t\r\n",
                    wire.call(
                            "EVAL",
                            "server.call('SET', KEYS[1], 1) "
                                    + "return server.pcall('GET', KEYS[1]) .. tostring(server == redis):sub(1, 1)",
                            "1",
                            "k"));
            assertEquals("$1\r\nl\r\n", wire.call("FUNCTION", "LOAD", """
                            #!lua name=l
                            server.register_function('f', function(keys) return server.call('GET', keys[1]) end)
                            server.register_function{function_name='g', callback=function() return server.status_reply('x') end,
                              flags={'no-writes'}}
                            server.log(server.LOG_NOTICE, 'loaded')"""));
            assertEquals("$1\r\n1\r\n", wire.call("FCALL", "f", "1", "k"));
            assertEquals("+x\r\n", wire.call("FCALL_RO", "g", "0"));
        }
    }
}
