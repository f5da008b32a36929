package io.cairn.server.script;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Peer;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Random numbers, the deprecated API, and how scripts show up in statistics and client tracking. */
final class ScriptEnvironmentIT {
    private static final List<String> DEPRECATED = List.of(
            "return {getfenv() == _G, getfenv(0) == _G, getfenv(1) == _G, getfenv(type) == _G}",
            "return getfenv(2)",
            "return getfenv(-1)",
            "return getfenv('x')",
            "return setfenv(type, {})",
            "return setfenv(1)",
            "return setfenv(nil, {})",
            "setfenv(1, {a = 5}) return a",
            "return type(setfenv(1, {}))",
            "local function f() x = 1 return function() return x end end local e = {} setfenv(f, e) return {f()(), e.x}",
            "local function f() setfenv(2, {a = 7}) end f() return a",
            "local function f() return getfenv(2) end local function g() return f() end return g()",
            "return {pcall(getfenv, 1) == true, select(2, pcall(setfenv, 1, {}))}",
            "getfenv().leak = 1",
            "local p = newproxy(true) local m = getmetatable(p) m.__len = function() return 7 end"
                    + " m.__index = function(_, k) return k end m.__eq = function() return true end"
                    + " return {type(p), #p, p.x, getmetatable(newproxy(p)) == m, p == newproxy(p), p == newproxy()}",
            "return newproxy({})",
            "return newproxy(newproxy())",
            "return #newproxy()");

    @Test
    void theDeprecatedApiWorksAsInRedis() throws IOException {
        try (Peer peer = Peer.start("--lua-enable-deprecated-api", "yes");
                RunningServer server = RunningServer.inMemory("--lua-enable-deprecated-api", "yes");
                RawClient theirs = new RawClient(peer.port());
                RawClient ours = server.connect()) {
            for (String script : DEPRECATED) {
                assertEquals(theirs.call("EVAL", script, "0"), ours.call("EVAL", script, "0"), script);
            }
            assertEquals(":3\r\n", ours.call("EVAL", "setfenv(0, {a = 3}) return loadstring('return a')()", "0"));
            assertTrue(ours.call("EVAL", "return loadstring('return a')()", "0").contains("nonexistent global"));
        }
    }

    @Test
    void randomNumbersRepeatOnlyAfterASeedInTheSameScript() throws IOException {
        String draw = "return math.random() .. math.random() .. math.random()";
        String seeded = "math.randomseed(42) " + draw;
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.inMemory();
                RawClient theirs = new RawClient(peer.port());
                RawClient ours = server.connect()) {
            String first = ours.call("EVAL", draw, "0");
            ours.call("SCRIPT", "FLUSH"); // the next script gets a new interpreter
            assertNotEquals(first, ours.call("EVAL", draw, "0"));
            assertEquals(theirs.call("EVAL", seeded, "0"), ours.call("EVAL", seeded, "0"));
            String afterSeed = ours.call("EVAL", draw, "0");
            ours.call("EVAL", seeded, "0");
            assertNotEquals(afterSeed, ours.call("EVAL", draw, "0"));
        }
    }

    @Test
    void errorsAreCountedAsInRedis() throws IOException {
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.inMemory();
                RawClient theirs = new RawClient(peer.port());
                RawClient ours = server.connect()) {
            for (RawClient wire : List.of(theirs, ours)) {
                wire.call("SET", "k", "v");
                wire.call("CONFIG", "SET", "maxmemory", "1");
            }
            for (String arguments : List.of("'set', 'k', 1", "'llen', 'k'", "'get'", "'nosuch'", "'multi'", "{}", "")) {
                for (String call : List.of("redis.call(", "redis.pcall(", "return redis.pcall(")) {
                    String script = call + arguments + ")";
                    assertEquals(counted(theirs, script), counted(ours, script), script);
                }
            }
            String afterWrite = "redis.call('del', 'none') return redis.call('set', 'k', 1)";
            assertEquals(theirs.call("EVAL", afterWrite, "0"), ours.call("EVAL", afterWrite, "0"));
        }
    }

    private static List<String> counted(RawClient wire, String script) throws IOException {
        wire.call("CONFIG", "RESETSTAT");
        wire.call("EVAL", script, "0");
        return wire.call("INFO", "errorstats", "commandstats")
                .lines()
                .filter(line -> line.matches("errorstat_.*|cmdstat_(eval|set|llen|get|multi):.*"))
                .map(line -> line.replaceAll("usec.*(rejected_calls=\\d+,failed_calls=\\d+).*", "$1"))
                .sorted()
                .toList();
    }

    @Test
    void evictedScriptsAreCounted() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            for (int i = 0; i < 510; i++) {
                wire.call("EVAL", "return " + i, "0");
            }
            wire.call("SCRIPT", "LOAD", "return 509");
            assertTrue(wire.call("INFO", "memory").contains("number_of_cached_scripts:500\r\n"));
            assertTrue(wire.call("INFO", "stats").contains("evicted_scripts:10\r\n"));
            wire.call("CONFIG", "RESETSTAT");
            assertTrue(wire.call("INFO", "stats").contains("evicted_scripts:0\r\n"));
        }
    }

    @Test
    void aReadOnlyScriptTracksOnlyTheKeysThatItReads() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient tracking = server.connect();
                RawClient writer = server.connect()) {
            tracking.call("HELLO", "3");
            tracking.call("CLIENT", "TRACKING", "ON");
            tracking.call("EVAL_RO", "return redis.call('get', KEYS[2])", "2", "unread", "read");
            writer.call("SET", "unread", "1");
            writer.call("SET", "read", "1");
            assertEquals(">2\r\n$10\r\ninvalidate\r\n*1\r\n$4\r\nread\r\n", tracking.reply());
        }
    }
}
