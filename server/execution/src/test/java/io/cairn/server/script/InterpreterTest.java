package io.cairn.server.script;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.time.Clock;
import io.cairn.server.acl.Account;
import io.cairn.server.command.Call;
import io.cairn.server.command.Reply;
import io.cairn.server.session.ClientConnection;
import io.cairn.server.session.Cursors;
import io.cairn.server.session.Session;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class InterpreterTest {
    private static final String[] SCRIPTS = {
        "redis.call('x') return 1",
        "redis.pcall('x') return 1",
        "pcall(redis.call, 'x') return 1",
        "for i = 1, 10 do xpcall(function() redis.call('x') end, function() return 1 end) end return 1",
        "coroutine.resume(coroutine.create(function() redis.call('x') end)) return 1",
        "pcall(coroutine.wrap(function() redis.pcall('x') end)) return 1",
    };

    /** One command, whatever it is called. */
    private record OneCommand(Supplier<Reply> command) implements ScriptedCommands {
        @Override
        public Reply run(CommittableBatch batch, Session session, byte[][] args, Set<Limit> limits) {
            return command.get();
        }

        @Override
        public boolean mayCall(Session session, byte[][] args) {
            return true;
        }

        @Override
        public @Nullable String refuses(Session session, ScriptFlags flags) {
            return null;
        }
    }

    private static Reply run(Interpreter interpreter, String text, Supplier<Reply> command) {
        return run(interpreter, text, command, true, List.of(), List.of());
    }

    private static Reply run(
            Interpreter interpreter,
            String text,
            Supplier<Reply> command,
            boolean mayWait,
            List<byte[]> keys,
            List<byte[]> args) {
        return run(
                interpreter, text, command, new CommittableBatch(new EngineContext(Clock.SYSTEM), mayWait), keys, args);
    }

    private static Reply run(
            Interpreter interpreter,
            String text,
            Supplier<Reply> command,
            CommittableBatch batch,
            List<byte[]> keys,
            List<byte[]> args) {
        Script script = Script.of(text.getBytes(StandardCharsets.UTF_8), batch.mayWaitForDisk());
        ClientConnection wire = (ClientConnection) Proxy.newProxyInstance(
                InterpreterTest.class.getClassLoader(),
                new Class<?>[] {ClientConnection.class},
                (proxy, method, passed) -> null);
        Session session =
                new Session(1, wire, "", "", 0, Account.unlimited("default"), new Cursors(new SplittableRandom(1)));
        Call call = new Call(batch, 0, new byte[0][], session);
        ScriptRun run = new ScriptRun(
                ScriptRun.Kind.SCRIPT, script.digest(), call, new OneCommand(command), Set.of(), () -> 5000);
        return interpreter.run(run, script.code(), keys, args);
    }

    private static Reply fail(Throwable cause) {
        if (cause instanceof Error error) {
            throw error;
        }
        throw (RuntimeException) cause;
    }

    /** Redis before 7.0 seeded every script with 0, so that its append-only file could contain the script itself. */
    @Test
    void replayedScriptGetsItsOriginalRandomNumbers() {
        CommittableBatch batch = new CommittableBatch(new EngineContext(Clock.SYSTEM), true);
        batch.mode().streaming(true);
        String script = "local first = math.random() math.randomseed(0) return first == math.random()";
        Interpreter interpreter = new Interpreter(new CompiledLibraries(), false);
        assertEquals(Reply.ONE, run(interpreter, script, () -> Reply.OK, batch, List.of(), List.of()));
    }

    /** Where no call fits on top of the command, the hook cannot raise its error. */
    @Test
    void commandErrorAtMaximumCallDepthIsCaught() {
        Interpreter interpreter = new Interpreter(new CompiledLibraries(), false);
        Reply reply = run(interpreter, """
            local function f(n) if n > 0 then local x = f(n - 1) return x end redis.call('x') end
            for n = 19900, 20000 do
              if pcall(f, n) or xpcall(function() f(n) end, function(e) return e end) or pcall(redis.call, 'x') then return n end
            end
            return 1
            """, () -> Reply.error("ERR failed"));
        assertEquals(Reply.ONE, reply);
    }

    /** What it did can only be taken back with all of the script. */
    @Test
    void internalErrorInACommandAbortsTheScript() {
        Interpreter interpreter = new Interpreter(new CompiledLibraries(), false);
        for (String script : SCRIPTS) {
            IllegalStateException unexpected = new IllegalStateException("unexpected");
            assertSame(
                    unexpected,
                    assertThrows(RuntimeException.class, () -> run(interpreter, script, () -> fail(unexpected))),
                    script);
            for (Error error : new Error[] {new OutOfMemoryError("none left"), new StackOverflowError()}) {
                RuntimeException thrown =
                        assertThrows(RuntimeException.class, () -> run(interpreter, script, () -> fail(error)));
                assertSame(error, thrown.getCause(), script);
            }
            assertEquals(Reply.ONE, run(interpreter, script, () -> Reply.OK), script);
        }
    }

    private static String text(Reply reply) {
        return new String(((Reply.Bulk) reply).bytes(), StandardCharsets.UTF_8);
    }

    private static List<byte[]> strings(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> Integer.toString(i).getBytes(StandardCharsets.UTF_8))
                .toList();
    }

    @Test
    void changesToKeysAndArgvDoNotLeakBetweenScripts() {
        String[] changes = {
            "return 1",
            "KEYS[#KEYS + 1], ARGV[#ARGV + 1] = 'more', 'more' return 1",
            "KEYS[1], ARGV[2] = nil, nil return 1",
            "KEYS.name, ARGV[0] = 'x', 'x' return 1",
            "KEYS[500], ARGV[-1] = 'x', 'x' return 1",
            "for i = 1, 3000 do KEYS[i], ARGV[i] = i, i end return 1",
            "table.remove(KEYS) table.insert(ARGV, 1, 'first') return 1",
            "setmetatable(KEYS, {__index = function() return 'x' end}) setmetatable(ARGV, {__len = 1}) return 1",
        };
        String look = "local seen = {#KEYS, #ARGV, tostring(getmetatable(KEYS)), tostring(getmetatable(ARGV))} "
                + "for _, t in ipairs({KEYS, ARGV}) do for k, v in pairs(t) do seen[#seen + 1] = k .. '=' .. v end "
                + "seen[#seen + 1] = tostring(t[#t + 1]) end return table.concat(seen, ' ')";
        Interpreter interpreter = new Interpreter(new CompiledLibraries(), false);
        for (int count : new int[] {0, 1, 2, 3, 5, 2, 0, 1500, 4, 1}) {
            for (String change : changes) {
                run(interpreter, change, () -> Reply.OK, true, strings(count), strings(count + 1));
                assertEquals(
                        count + " 2 nil nil"
                                + IntStream.range(0, count)
                                        .mapToObj(i -> " " + (i + 1) + "=" + i)
                                        .collect(Collectors.joining())
                                + " nil 1=0 2=1 nil",
                        text(run(interpreter, look, () -> Reply.OK, true, strings(count), strings(2))),
                        change);
            }
        }
    }

    /** A few instructions double a string as often, and the hook is called after a thousand. */
    @Test
    void leavesTheEventLoopBeforeUsingMuchMemory() {
        Interpreter interpreter = new Interpreter(new CompiledLibraries(), false);
        for (String script : new String[] {
            "local s = 'x' for i = 1, 40 do s = s .. s end return 1",
            "coroutine.wrap(function() local s = 'x' for i = 1, 40 do s = s .. s end end)() return 1",
            "local t = {} for i = 1, 90 do t[i] = string.rep('x', 1e5) .. i end return table.concat(t)",
            "return string.rep('x', 1e8)",
            "return (string.gsub(string.rep('x', 1e5), 'x', string.rep('y', 1e5)))",
        }) {
            for (int i = 0; i < 10; i++) {
                assertThrows(
                        WouldBlockException.class,
                        () -> run(interpreter, script, () -> Reply.OK, false, List.of(), List.of()),
                        script);
                assertTrue(interpreter.kibibytes() < 16 << 10, script + " took " + interpreter.kibibytes());
                interpreter.collect();
            }
        }
    }

    /** Lua looks for each name among the locals of all functions around it. */
    @Test
    void compilesNothingLargeOnAnEventLoop() {
        byte[] text = "a = a ".repeat(20_000).getBytes(StandardCharsets.US_ASCII);
        String large = new String(text, StandardCharsets.US_ASCII) + "return 1";
        String loads = "return loadstring(ARGV[1]) and 1";
        Interpreter interpreter = new Interpreter(new CompiledLibraries(), false);
        for (String script : new String[] {large, loads}) {
            assertThrows(
                    WouldBlockException.class,
                    () -> run(interpreter, script, () -> Reply.OK, false, List.of(), List.of(text)));
        }
        assertEquals(Reply.ONE, run(interpreter, loads, () -> Reply.OK, true, List.of(), List.of(text)));
        assertEquals(
                Reply.ONE,
                run(
                        interpreter,
                        loads,
                        () -> Reply.OK,
                        false,
                        List.of(),
                        List.of("return 1".getBytes(StandardCharsets.US_ASCII))));
    }

    @Test
    void errorHandlerOfACommandCanBeInterrupted() {
        Interpreter interpreter = new Interpreter(new CompiledLibraries(), false);
        for (String script : new String[] {
            "xpcall(function() redis.call('x') end, function() while true do end end) return 1",
            "pcall(redis.call, 'x') while true do end",
            "coroutine.wrap(function() pcall(redis.call, 'x') while true do end end)() return 1",
        }) {
            assertThrows(
                    WouldBlockException.class,
                    () -> run(interpreter, script, () -> Reply.error("ERR no"), false, List.of(), List.of()),
                    script);
        }
    }

    @Test
    void commandErrorIsCaughtAtEveryCallDepth() {
        String script = "local levels = 0 local function deeper() levels = levels + 1 "
                + "local ok, reason = pcall(redis.call, 'x') "
                + "if ok or reason ~= 'ERR no' then return levels .. ' ' .. tostring(reason) end "
                + "local fine, result = pcall(deeper) return result end return deeper()";
        Interpreter interpreter = new Interpreter(new CompiledLibraries(), false);
        String end = text(run(interpreter, script, () -> Reply.error("ERR no")));
        assertEquals("199 C stack overflow", end);
        assertEquals(Reply.ONE, run(interpreter, "return 1", () -> Reply.OK));
    }

    @Test
    void isReadyBeforeTheFirstScript() {
        Interpreter interpreter = new Interpreter(new CompiledLibraries(), false);
        assertTrue(interpreter.prepare() > 0);
        assertEquals(Reply.ONE, run(interpreter, "return 1", () -> Reply.OK));
    }
}
