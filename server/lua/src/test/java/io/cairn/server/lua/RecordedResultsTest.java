package io.cairn.server.lua;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the interpreter with results that were recorded from Redis 8.6. Each case is a line of Lua, followed by a line
 * with its result. {@code LuaLibrariesIT} records and verifies them.
 */
class RecordedResultsTest {
    /** The stack size of the server's threads, which deeply nested values need. */
    private static final long STACK_BYTES = 8 << 20;

    private static final class Unlimited implements Watch {
        @Override
        public void check() {}

        @Override
        public void checkAllocation(long bytes) {}

        @Override
        public long holds(long bytes) {
            return 2 * bytes;
        }
    }

    private final Watch watch = new Unlimited();
    private final Lua lua = new Lua(watch);
    private final LuaTable variables = lua.table();

    @ParameterizedTest
    @ValueSource(strings = {"language.txt", "libraries.txt"})
    void givesTheResultsOfRedis(String name) throws Exception {
        FutureTask<List<String>> differences = new FutureTask<>(() -> differences(name));
        new Thread(null, differences, "script", STACK_BYTES).start();
        assertEquals(List.of(), differences.get());
    }

    private List<String> differences(String name) throws IOException, SyntaxError {
        byte[] script = (read("prelude.lua") + "return evaluate(SOURCE)").getBytes(ISO_8859_1);
        LuaFunction evaluate = lua.closure(Compiler.compile(script, "@user_script", watch), openLibraries());
        List<String> lines = read(name)
                .lines()
                .filter(line -> !line.isEmpty() && !line.startsWith("--"))
                .toList();
        List<String> differences = new ArrayList<>();
        for (int i = 0; i < lines.size(); i += 2) {
            variables.put(LuaString.of("SOURCE"), LuaString.of(lines.get(i)));
            String result = "=> " + ((LuaString) lua.call(evaluate)[0]).latin();
            if (!result.equals(lines.get(i + 1))) {
                differences.add(lines.get(i) + "\n" + lines.get(i + 1) + " in Redis, but\n" + result + "\n");
            }
        }
        return differences;
    }

    private Globals openLibraries() {
        StandardFunctions.addTo(variables);
        add("coroutine", CoroutineLibrary::addTo);
        add("math", MathLibrary::addTo);
        add("table", TableLibrary::addTo);
        add("bit", BitLibrary::addTo);
        add("cjson", JsonLibrary::addTo);
        add("cmsgpack", MessagePackLibrary::addTo);
        add("struct", StructLibrary::addTo);
        LuaTable strings = lua.table();
        strings.put(LuaString.of("__index"), add("string", StringLibrary::addTo));
        lua.stringMetatable(strings);
        Globals globals = new Globals(variables);
        lua.hold(variables);
        lua.globals(globals);
        return globals;
    }

    private LuaTable add(String name, Consumer<LuaTable> library) {
        LuaTable table = lua.table();
        library.accept(table);
        variables.put(LuaString.of(name), table.readOnly(true));
        return table;
    }

    private static String read(String name) throws IOException {
        try (InputStream in = RecordedResultsTest.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), ISO_8859_1);
        }
    }
}
