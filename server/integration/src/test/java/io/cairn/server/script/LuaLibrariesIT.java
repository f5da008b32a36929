package io.cairn.server.script;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.server.differential.Subject;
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
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the Lua libraries behave as in a real server: the same expressions give the same results and errors,
 * including line numbers.
 */
final class LuaLibrariesIT {
    private static final int EXPRESSIONS = Tier.choose(200, 600);
    private static final int BATCH = 50;

    /** The recorded cases of the interpreter's module, and the code that formats results. */
    private static final Path RECORDED =
            Path.of(System.getProperty("cairn.root"), "server/lua/src/test/resources/io/cairn/server/lua");

    private static String prelude;

    private static Peer peer;

    @BeforeAll
    static void start() throws IOException {
        prelude = Files.readString(RECORDED.resolve("prelude.lua"));
        peer = Peer.start();
    }

    @AfterAll
    static void stop() {
        if (peer != null) {
            peer.close();
        }
    }

    /** To record new cases, add them without a result, and replace their file with the one that this test writes. */
    @ParameterizedTest
    @ValueSource(strings = {"language.txt", "libraries.txt"})
    void theRecordedResultsAreThoseOfARealServerAndOfEval(String name) throws IOException {
        List<String> recorded = Files.readAllLines(RECORDED.resolve(name), StandardCharsets.ISO_8859_1);
        List<String> actual = evaluate(peer, recorded);
        Path written = Files.write(
                Files.createDirectories(Path.of("target")).resolve(name), actual, StandardCharsets.ISO_8859_1);
        assertIterableEquals(recorded, actual, "the results of the real server are in " + written.toAbsolutePath());
        try (RunningServer server = RunningServer.inMemory();
                RemoteSubject client = new RemoteSubject(server.port())) {
            assertIterableEquals(recorded, evaluate(client, recorded));
        }
    }

    /** Returns the lines of a file of cases, with the results of a server. */
    private static List<String> evaluate(Subject server, List<String> lines) {
        server.call("SCRIPT", "FLUSH");
        List<String> evaluated = new ArrayList<>();
        for (String line : lines) {
            if (line.isEmpty() || line.startsWith("--")) {
                evaluated.add(line);
            } else if (!line.startsWith("=> ")) {
                String reply = (String) server.call("EVAL", prelude + "return evaluate(ARGV[1])", "0", line);
                evaluated.addAll(List.of(line, "=> " + reply.substring(1)));
            }
        }
        return evaluated;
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
        Expressions state = new Expressions();
        long succeeded = 0;
        List<String> differences = new ArrayList<>();
        for (int start = 0; start < expressions.size(); start += BATCH) {
            List<String> batch = expressions.subList(start, Math.min(start + BATCH, expressions.size()));
            String script = script(batch);
            List<String> ours = state.runAside(script);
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
        StringBuilder script = new StringBuilder(prelude).append("return {\n");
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
