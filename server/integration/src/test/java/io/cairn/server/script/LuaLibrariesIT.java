package io.cairn.server.script;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.server.execution.Worker;
import io.cairn.server.lua.Lua;
import io.cairn.server.lua.LuaString;
import io.cairn.server.lua.LuaTable;
import io.cairn.server.lua.Prototype;
import io.cairn.server.lua.Watch;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Checks that the Lua libraries behave as in a real server: the same expressions give the same results and errors,
 * including line numbers.
 */
final class LuaLibrariesIT {
    private static final int EXPRESSIONS = Tier.choose(200, 600);
    private static final int BATCH = 50;

    /** Writes results as text, to the last bit of numbers and byte of strings, and runs a function for its results or error. */
    private static final String PRELUDE = """
            local function shown(value, depth)
              local kind = type(value)
              if kind == 'string' then
                return (value:gsub('[^%w _.,:()-]', function(c) return string.format('%%%02x', c:byte()) end)) .. "'"
              elseif kind == 'number' then
                return string.format('%.17g', value)
              elseif kind == 'table' then
                if depth > 30 then return 'deep' end
                local entries = {}
                for key, entry in pairs(value) do
                  entries[#entries + 1] = shown(key, depth + 1) .. '=' .. shown(entry, depth + 1)
                end
                table.sort(entries)
                return '{' .. table.concat(entries, ';') .. '}'
              elseif kind == 'userdata' then
                return value == cjson.null and 'null' or kind
              end
              return kind == 'function' and kind or tostring(value)
            end
            local function keep(...) return ... end
            local function run(expression)
              local function listed(...) return select('#', ...), { ... } end
              local count, results = listed(pcall(expression))
              for i = 1, count do results[i] = shown(results[i], 0) end
              return table.concat(results, ' | ')
            end
            return {
            """;

    private static Peer peer;

    @BeforeAll
    static void start() throws IOException {
        peer = Peer.start();
    }

    @AfterAll
    static void stop() {
        if (peer != null) {
            peer.close();
        }
    }

    @Test
    void fixedCasesMatchARealServer() throws IOException {
        compare(written());
    }

    @Test
    void fixedCasesMatchARealServerThroughEval() throws Exception {
        try (RunningServer server = RunningServer.start("--engine", "memory");
                RemoteSubject client = new RemoteSubject(server.port())) {
            peer.call("SCRIPT", "FLUSH");
            // A script that lasts is begun again elsewhere: one by one, its settings are not left behind twice.
            compare(written(), 1, script -> texts(client.call("EVAL", script, "0")));
        }
    }

    private static List<String> written() throws IOException {
        try (InputStream lines = LuaLibrariesIT.class.getResourceAsStream("libraries.txt")) {
            return new String(lines.readAllBytes(), StandardCharsets.ISO_8859_1)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("--"))
                    .toList();
        }
    }

    @Test
    void agreeOnTheSignOfNaN() throws IOException {
        List<String> values = Stream.of("nan", "-nan", "inf", "-inf", "0", "-1", "3", "0.5")
                .map(text -> "tonumber('" + text + "')")
                .toList();
        List<String> expressions = new ArrayList<>();
        for (String x : values) {
            for (String function : "abs ceil floor deg rad sqrt frexp modf".split(" ")) {
                expressions.add("return math." + function + "(" + x + ")");
            }
            for (String function : "acos asin atan cos cosh exp log log10 sin sinh tan tanh".split(" ")) {
                // For a negative argument, the sign depends on the version of glibc's log that the peer was linked
                // with.
                String sign = function.equals("log") && x.matches(".*-(1|inf)'.*") ? ":gsub('^-', '') .. ''" : "";
                expressions.add("return tostring(math." + function + "(" + x + "))" + sign);
            }
            for (String y : values) {
                if (x.contains("nan") && y.contains("nan") && !x.equals(y)) {
                    continue; // which of the two wins depends on how the C library was compiled
                }
                for (String function : "atan2 fmod pow max min".split(" ")) {
                    expressions.add("return tostring(math." + function + "(" + x + ", " + y + "))");
                }
            }
        }
        compare(expressions);
    }

    @Seeded(runs = 8, longRuns = 200)
    void combinesBits(long seed) throws IOException {
        compare(seed, BitExpressions::draw);
    }

    @Seeded(runs = 8, longRuns = 200)
    void packsStructures(long seed) throws IOException {
        compare(seed, StructExpressions::draw);
    }

    @Seeded(runs = 8, longRuns = 200)
    void packsMessages(long seed) throws IOException {
        compare(seed, MessagePackExpressions::draw);
    }

    @Seeded(runs = 8, longRuns = 200)
    void encodesAndDecodesJson(long seed) throws IOException {
        compare(seed, JsonExpressions::draw);
    }

    @Seeded(runs = 4, longRuns = 500)
    void handleUnusualArguments(long seed) throws IOException {
        compare(seed, random -> OddCalls.draw(random, false));
    }

    private static void compare(long seed, Function<Random, String> draw) throws IOException {
        Random random = new Random(seed);
        List<String> expressions = new ArrayList<>();
        for (int i = 0; i < EXPRESSIONS; i++) {
            expressions.add(draw.apply(random));
        }
        long succeeded = compare(expressions);
        assertTrue(succeeded > EXPRESSIONS / 8 && succeeded < EXPRESSIONS, () -> succeeded + " succeeded");
    }

    /** Compares one after the other, from fresh states on both sides; gives the number of those that did not fail. */
    private static long compare(List<String> expressions) throws IOException {
        peer.call("SCRIPT", "FLUSH");
        return compare(expressions, BATCH, new Expressions()::runAside);
    }

    private static long compare(List<String> expressions, int size, Function<String, List<String>> runner) {
        long succeeded = 0;
        List<String> differences = new ArrayList<>();
        for (int start = 0; start < expressions.size(); start += size) {
            List<String> batch = expressions.subList(start, Math.min(start + size, expressions.size()));
            String script = script(batch);
            List<String> ours = runner.apply(script);
            List<String> theirs = texts(peer.call("EVAL", script, "0"));
            for (int i = 0; i < batch.size(); i++) {
                if (!withoutAddresses(theirs.get(i)).equals(withoutAddresses(ours.get(i)))) {
                    differences.add(batch.get(i) + ": " + theirs.get(i) + " there, " + ours.get(i) + " here\n");
                }
            }
            assertEquals(batch.size(), ours.size());
            succeeded +=
                    ours.stream().filter(result -> result.startsWith("true")).count();
        }
        assertEquals(List.of(), differences);
        return succeeded;
    }

    private static String withoutAddresses(String result) {
        return result.replaceAll("(table|function|thread): [0-9a-fx]+", "$1");
    }

    private static List<String> texts(Object reply) {
        return ((List<?>) reply)
                .stream().map(text -> ((String) text).substring(1)).toList();
    }

    /** A script that runs each expression for itself, with its last call as the last thing that is done, and not. */
    private static String script(List<String> expressions) {
        StringBuilder script = new StringBuilder(PRELUDE);
        for (String expression : expressions) {
            script.append("run(function() ").append(expression).append(" end) .. ' || ' .. run(function() ");
            int last = expression.lastIndexOf("return ");
            if (last < 0) {
                script.append(expression);
            } else {
                script.append(expression, 0, last)
                        .append("return keep(")
                        .append(expression, last + 7, expression.length())
                        .append(')');
            }
            script.append(" end),\n");
        }
        return script.append('}').toString();
    }

    private static final class Unlimited implements Watch {
        @Override
        public void check() {}

        @Override
        public void checkAllocation(long bytes) {}

        @Override
        public long holds(long bytes) {
            return bytes * 2;
        }
    }

    /** Runs scripts in one state of Lua, without a server. */
    private static final class Expressions {
        private final Lua lua = new Lua(new Unlimited());
        private final Sandbox sandbox = new Sandbox(lua, false, api -> {});

        /** On a stack as large as those of the server's threads. */
        List<String> runAside(String script) {
            FutureTask<List<String>> task = new FutureTask<>(() -> run(script));
            new Thread(null, task, "script", Worker.STACK_BYTES).start();
            try {
                return task.get();
            } catch (InterruptedException | ExecutionException e) {
                throw new IllegalStateException(e);
            }
        }

        List<String> run(String script) {
            byte[] text = script.getBytes(StandardCharsets.ISO_8859_1);
            Prototype code = Script.compile(text, "@user_script", "");
            LuaTable results = (LuaTable) lua.call(sandbox.script(code))[0];
            List<String> texts = new ArrayList<>();
            results.forEach((place, result) ->
                    texts.add(new String(((LuaString) result).bytes(), StandardCharsets.ISO_8859_1)));
            return texts;
        }
    }
}
