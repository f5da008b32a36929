package io.cairn.server.lua;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class MemoryTest {
    private static final long MAX_BYTES = 8 << 20;

    /** Ends what holds too much. */
    private static final class Bound implements Watch {
        @Override
        public void check() {}

        @Override
        public void checkAllocation(long bytes) {}

        @Override
        public long holds(long bytes) {
            if (bytes > MAX_BYTES) {
                throw new IllegalStateException("it holds " + bytes);
            }
            return Math.max(Math.min(bytes * 2, MAX_BYTES), bytes + MAX_BYTES / 16);
        }
    }

    private static Lua run(String text) throws SyntaxError {
        Watch watch = new Bound();
        Lua lua = new Lua(watch);
        LuaTable variables = lua.table();
        StandardFunctions.addTo(variables);
        for (String name : new String[] {"string", "coroutine", "table"}) {
            LuaTable library = lua.table();
            if (name.equals("string")) {
                StringLibrary.addTo(library);
            } else if (name.equals("table")) {
                TableLibrary.addTo(library);
            } else {
                CoroutineLibrary.addTo(library);
            }
            variables.put(LuaString.of(name), library);
        }
        Globals globals = new Globals(variables);
        lua.hold(variables);
        lua.globals(globals);
        lua.call(lua.closure(Compiler.compile(text.getBytes(StandardCharsets.UTF_8), "=test", watch), globals));
        return lua;
    }

    @Test
    void anyScriptThatRetainsTooMuchMemoryIsAborted() throws SyntaxError {
        for (String script : new String[] {
            "local s = string.rep('x', 1e6) return #(s..s..s..s..s..s..s..s..s..s..s..s)",
            "local s = 'x' while true do s = s .. s end",
            "local t = {} for i = 1, 1e9 do t[i] = i end",
            "local t = {} for i = 1, 1e9 do t[i] = { i } end",
            "local t = {} for i = 1, 1e9 do t[i] = 'n' .. i end",
            "local t = {} for i = 1, 1e9 do t['n' .. i] = true end",
            "local t = {} for i = 1, 1e9 do t[i] = function() return i end end",
            "local t = {} for i = 1, 1e9 do t[i] = string.gmatch('n' .. i, '.') end",
            "local t = {} for i = 1, 1e9 do t[i] = coroutine.wrap(function() coroutine.yield() end) t[i]() end",
            "local t = {} for i = 1, 1e9 do table.insert(t, string.rep('x', 100)) end",
            "return string.rep('x', 1e9)",
            "return (string.gsub(string.rep('x', 1e5), 'x', string.rep('y', 1e5)))",
        }) {
            assertThrows(IllegalStateException.class, () -> run(script), script);
        }
    }

    @Test
    void garbageIsNotCounted() throws SyntaxError {
        Lua lua = run("for i = 1, 1e5 do local t = { string.rep('x', 1000), function() return i end } end");
        assertTrue(lua.measure() < 100_000, () -> lua.measure() + " bytes");
    }
}
