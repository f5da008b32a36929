package io.cairn.server.script;

import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that endless scripts can be killed and leave no changes, and that other clients are served meanwhile. */
final class ScriptKillIT {
    private static final String NOT_BUSY = "-NOTBUSY No scripts in execution right now.\r\n";

    /** Ways to go on for ever, and to catch whatever would end it. */
    private static final String[] ENDLESS = {
        "while true do end",
        "while true do pcall(function() while true do end end) end",
        "while true do xpcall(function() while true do end end, function(e) while true do end end) end",
        "xpcall(function() while true do end end, function() error('x') end) while true do end",
        "local function f() local ok = pcall(f) f() end f()",
        "local function f() pcall(f) while true do pcall(f) end end f()",
        "local function f(n) if n > 190 then while true do pcall(function() while true do end end) end end"
                + " string.gsub('x', 'x', function() f(n + 1) end) end f(1)",
        "local function f(n) local ok = pcall(f, n + 1) while true do end end f(1)",
        "while true do coroutine.wrap(function() while true do end end)() end",
        "while true do coroutine.resume(coroutine.create(function() while true do end end)) end",
        "local c = coroutine.wrap(function() while true do coroutine.yield() end end) while true do c() end",
        "while true do pcall(redis.call, 'incr', KEYS[1]) end",
        "while true do redis.pcall('incr', KEYS[1]) end",
        "while true do redis.pcall() end",
        "while true do pcall(error, setmetatable({}, {__index = function() while true do end end})) end",
        "while true do string.gsub('x', 'x', function() pcall(function() while true do end end) end) end",
        "while true do local s = string.rep('x', 100000) end",
        "table.sort({1, 2, 3}, function() while true do end end)",
        "error(tostring(setmetatable({}, {__tostring = function() while true do end end})))",
        "return setmetatable({}, {__index = function() while true do end end}).x",
        "load(function() return ' ' end)",
        "while true do pcall(load, function() return 'x' end) end",
        "while true do loadstring('return 1')() end",
        "local f f = function() return f() end return f()",
        "repeat collectgarbage() until false",
        "string.find(string.rep('a', 1000), string.rep('a*', 20) .. 'b')",
        "string.match(string.rep('a', 1000), string.rep('a?', 99) .. 'b')",
        "string.gsub(string.rep('a', 1000), string.rep('.-', 20) .. 'b', 'x')",
        "for _ in string.gmatch(string.rep('a', 1000), string.rep('a+', 20) .. 'b') do end",
        "pcall(string.find, string.rep('a', 40), string.rep('a*', 39) .. 'b')",
        "local s = string.rep('a', 4e6) string.find(s, string.sub(s, 1, 2e6) .. 'b', 1, true)",
        "local s = string.rep('return function() local a' .. string.rep(', a', 190) .. ' ', 150) while true do loadstring(s .. string.rep('b = b ', 1e5)) end",
        "string.find(string.rep('a', 4e7), '^[' .. string.rep('b', 9000) .. 'a]*')",
    };

    private static void kill(RawClient killer, String command) throws IOException {
        awaitText("+OK\r\n", () -> killer.call(command, "KILL"));
    }

    @Test
    void anyInfiniteLoopIsKilledAndItsWritesAreRolledBack() throws IOException {
        try (RunningServer server = RunningServer.start("--busy-reply-threshold", "20");
                RawClient killer = server.connect();
                RawClient client = server.connect()) {
            for (String script : ENDLESS) {
                client.send(RawClient.request("EVAL", "redis.call('incr', KEYS[1]) " + script, "1", "k"));
                kill(killer, "SCRIPT");
                String reply = client.reply();
                assertTrue(
                        reply.startsWith("-ERR Script killed by user with SCRIPT KILL"), () -> script + " -> " + reply);
                assertEquals("$-1\r\n", client.call("GET", "k"), script);
            }
            assertEquals(NOT_BUSY, killer.call("SCRIPT", "KILL"));
        }
    }

    /** The loop in {@code f} is asked whether to end, which takes a level of calls: at one depth that fails, and the handler is called. */
    @Test
    void errorHandlerAtMaximumCallDepthIsKilled() throws IOException {
        try (RunningServer server = RunningServer.start("--busy-reply-threshold", "500");
                RawClient killer = server.connect();
                RawClient client = server.connect()) {
            client.send(RawClient.request(
                    "EVAL",
                    "local function f(n) if n > 0 then local x = f(n - 1) return x end for i = 1, 3000 do end end"
                            + " pcall(f, 30000) for n = 19980, 20000 do xpcall(function() f(n) end, function() while true"
                            + " do end end) end",
                    "0"));
            kill(killer, "SCRIPT");
            String reply = client.reply();
            assertTrue(reply.startsWith("-ERR Script killed by user with SCRIPT KILL"), reply);
        }
    }

    @Test
    void functionsAreKilledByFunctionKill() throws IOException {
        try (RunningServer server = RunningServer.start("--busy-reply-threshold", "20");
                RawClient killer = server.connect();
                RawClient client = server.connect()) {
            client.call(
                    "FUNCTION",
                    "LOAD",
                    "#!lua name=l\nredis.register_function('f', function(keys)"
                            + " redis.call('set', keys[1], '1') while true do end end)");
            client.send(RawClient.request("FCALL", "f", "1", "k"));
            awaitText("duration_ms", () -> killer.call("FUNCTION", "STATS"));
            assertEquals(NOT_BUSY, killer.call("SCRIPT", "KILL"));
            kill(killer, "FUNCTION");
            assertTrue(client.reply().startsWith("-ERR Script killed by user with FUNCTION KILL"));
            assertEquals("$-1\r\n", client.call("GET", "k"));
        }
    }

    @Test
    void killingAScriptKeepsTheRestOfItsTransaction() throws IOException {
        try (RunningServer server = RunningServer.start("--busy-reply-threshold", "20");
                RawClient killer = server.connect();
                RawClient client = server.connect()) {
            client.send(RawClient.request("MULTI")
                    + RawClient.request("SET", "a", "1")
                    + RawClient.request("EVAL", "redis.call('set', 'b', '1') while true do end", "0")
                    + RawClient.request("SET", "c", "1")
                    + RawClient.request("EXEC"));
            kill(killer, "SCRIPT");
            for (int i = 0; i < 4; i++) {
                client.reply();
            }
            String reply = client.reply();
            assertTrue(reply.startsWith("*3\r\n+OK\r\n-ERR Script killed by user"), reply);
            assertEquals("*3\r\n$1\r\n1\r\n$-1\r\n$1\r\n1\r\n", client.call("MGET", "a", "b", "c"));
        }
    }

    @Test
    void transactionThatGetsBusyIsDiscarded() throws IOException {
        try (RunningServer server = RunningServer.start("--busy-reply-threshold", "20");
                RawClient killer = server.connect();
                RawClient other = server.connect();
                RawClient client = server.connect()) {
            client.send(RawClient.request("EVAL", "redis.call('set', KEYS[1], 'x') while true do end", "1", "k"));
            awaitText("-BUSY", () -> other.call("SET", "k", "v"));
            other.call("MULTI");
            other.call("SET", "k", "v");
            assertEquals(
                    "-EXECABORT Transaction discarded because of: BUSY Redis is busy running a script."
                            + " You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n",
                    other.call("EXEC"));
            assertEquals("+PONG\r\n", other.call("PING"));
            assertEquals("-ERR EXEC without MULTI\r\n", other.call("EXEC"));
            kill(killer, "SCRIPT");
            client.reply();
        }
    }

    /** Two strings are compared for long, under their stripes, and on other threads: many threads that do so wait for each other. */
    @Test
    void clientsWaitingForOtherCommandsDoNotGetBusy() throws IOException {
        try (RunningServer server = RunningServer.start("--busy-reply-threshold", "20");
                RawClient killer = server.connect();
                RawClient client = server.connect();
                RawClient one = server.connect();
                RawClient two = server.connect();
                RawClient three = server.connect()) {
            one.call("SET", "a", "xy".repeat(1000));
            one.call("SET", "b", "yz".repeat(1000));
            client.send(RawClient.request("EVAL", "redis.call('set', KEYS[1], 'x') while true do end", "1", "k"));
            awaitText("-BUSY", () -> one.call("SET", "k", "v"));
            for (int i = 0; i < 10; i++) {
                for (RawClient other : List.of(one, two, three)) {
                    other.send(RawClient.request("LCS", "a", "b", "LEN"));
                }
                for (RawClient other : List.of(one, two, three)) {
                    assertEquals(":1000\r\n", other.reply());
                }
            }
            kill(killer, "SCRIPT");
            client.reply();
        }
    }

    @Test
    void otherClientsAreServedDuringALongScript() throws IOException {
        try (RunningServer server = RunningServer.start("--busy-reply-threshold", "60000");
                RawClient client = server.connect()) {
            client.send(RawClient.request(
                    "EVAL",
                    "redis.call('set', KEYS[1], 'x') while true do end return redis.call('get', KEYS[1])",
                    "1",
                    "k"));
            try (RawClient one = server.connect();
                    RawClient two = server.connect();
                    RawClient three = server.connect()) {
                for (int i = 0; i < 200; i++) {
                    for (RawClient other : List.of(one, two, three)) {
                        assertEquals("+OK\r\n", other.call("SET", "other" + i, "v"));
                        assertEquals(
                                "$1\r\nv\r\n",
                                other.call("EVAL", "return redis.call('get', KEYS[1])", "1", "other" + i));
                        assertEquals("$-1\r\n", other.call("GET", "k")); // nothing of it is seen
                    }
                }
                one.call("CONFIG", "SET", "busy-reply-threshold", "1");
                kill(one, "SCRIPT");
            }
            assertTrue(client.reply().startsWith("-ERR Script killed by user"));
        }
    }

    /** All clients have one event loop, and what comes first there takes longest: a call of one function. */
    @Test
    void clientsOfTheSameEventLoopAreServedDuringALongFunction() throws IOException {
        String[] scripts = {
            "string.find(string.rep('a', 1000), string.rep('a*', 20) .. 'b')",
            "string.gsub(string.rep('a', 40), string.rep('a*', 39) .. 'b', '')",
            "while true do table.sort(ARGV) end",
            "while true do string.rep('a', 2^27) end",
        };
        try (RunningServer server = RunningServer.start("--busy-reply-threshold", "1", "--io-threads", "1");
                RawClient other = server.connect();
                RawClient client = server.connect()) {
            for (String script : scripts) {
                client.send(RawClient.request("EVAL", "redis.call('set', KEYS[1], 'x') " + script, "1", "k", "b", "a"));
                for (int i = 0; i < 20; i++) {
                    assertEquals("+PONG\r\n", other.call("PING"), script);
                }
                kill(other, "SCRIPT");
                assertTrue(client.reply().startsWith("-ERR Script killed by user"), script);
            }
        }
    }

    @Test
    void scriptContinuesAfterItsClientDisconnects() throws Exception {
        try (RunningServer server = RunningServer.start();
                RawClient other = server.connect()) {
            try (RawClient client = server.connect()) {
                client.send(RawClient.request(
                        "EVAL",
                        "local x = 0 for i = 1, 3e7 do x = x + i end redis.call('set', 'left', x) return x",
                        "0"));
            }
            awaitText("$15\r\n450000015000000\r\n", () -> other.call("GET", "left"));
        }
    }
}
