package io.cairn.server.script;

import io.cairn.platform.time.Stopwatch;
import io.cairn.server.command.CommandException;
import io.cairn.server.lua.BitLibrary;
import io.cairn.server.lua.Builtin;
import io.cairn.server.lua.CoroutineLibrary;
import io.cairn.server.lua.DeprecatedFunctions;
import io.cairn.server.lua.Globals;
import io.cairn.server.lua.JsonLibrary;
import io.cairn.server.lua.Lua;
import io.cairn.server.lua.LuaError;
import io.cairn.server.lua.LuaFunction;
import io.cairn.server.lua.LuaString;
import io.cairn.server.lua.LuaTable;
import io.cairn.server.lua.MathLibrary;
import io.cairn.server.lua.MessagePackLibrary;
import io.cairn.server.lua.Prototype;
import io.cairn.server.lua.StandardFunctions;
import io.cairn.server.lua.StringLibrary;
import io.cairn.server.lua.StructLibrary;
import io.cairn.server.lua.TableLibrary;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The global environment of scripts and functions in one Lua state. It is read-only, because later scripts would see
 * any modification.
 *
 * <p>{@code server} is an alias of {@code redis}, as in Valkey. It is resolved on access and does not appear in
 * iteration.
 *
 * <p><i>Confined to the thread that has borrowed the interpreter.</i>
 */
final class Sandbox {
    private static final LuaString KEYS = LuaString.of("KEYS");
    private static final LuaString ARGV = LuaString.of("ARGV");
    private static final LuaString REDIS = LuaString.of("redis");
    private static final LuaString SERVER = LuaString.of("server");
    private static final LuaString INDEX = LuaString.of("__index");
    private static final LuaString SOURCE = LuaString.of("source");
    private static final LuaString LINE = LuaString.of("line");
    private static final long START_NANOS = Stopwatch.nanos();

    private final Lua lua;
    private final LuaTable ofScripts;
    private final LuaTable ofFunctions;
    private final LuaTable whileLoading;
    private final Globals scripts;
    private final Globals functions;

    /** Creates the sandbox in a Lua state; {@code own} adds further functions to the {@code redis} table. */
    Sandbox(Lua lua, boolean hasDeprecatedApi, Consumer<LuaTable> own) {
        this.lua = lua;
        LuaTable standard = lua.table();
        StandardFunctions.addTo(standard);
        if (hasDeprecatedApi) {
            DeprecatedFunctions.addTo(standard);
        }
        add(standard, "os", 1, os -> add(os, "clock", (state, args) -> clockSeconds()));
        add(standard, "coroutine", 6, CoroutineLibrary::addTo);
        add(standard, "math", 28, MathLibrary::addTo);
        add(standard, "table", 9, TableLibrary::addTo);
        add(standard, "bit", 12, BitLibrary::addTo);
        add(standard, "cjson", 0, JsonLibrary::addTo);
        add(standard, "cmsgpack", 0, MessagePackLibrary::addTo);
        add(standard, "struct", 3, StructLibrary::addTo);
        LuaTable strings = lua.table();
        strings.put(INDEX, add(standard, "string", 15, StringLibrary::addTo));
        lua.stringMetatable(strings.readOnly(true));

        LuaTable all = lua.table();
        own.accept(all);
        ApiFunctions.add(all);
        LuaString register = LuaString.of("register_function");
        LuaTable early = lua.table();
        early.put(register, all.get(register));
        ApiFunctions.addEarly(early);
        early.metatable(missing(name -> null));
        all.put(register, null);
        LuaTable forFunctions = copy(all);
        ApiFunctions.addForScripts(all);

        ofScripts = environment(standard, all);
        ofScripts.put(LuaString.of("__redis__err__handler"), new Builtin(Sandbox::described));
        ofFunctions = environment(standard, forFunctions);
        whileLoading = environment(lua.table(), early);
        scripts = new Globals(ofScripts);
        functions = new Globals(ofFunctions);
        lua.hold(ofScripts);
        lua.hold(ofFunctions);
    }

    /**
     * Elapsed time stands in for CPU time: a script keeps its thread busy, and the CPU time of the process includes
     * other threads.
     */
    private static double clockSeconds() {
        return TimeUnit.NANOSECONDS.toMicros(Stopwatch.nanos() - START_NANOS) / 1e6;
    }

    /** Adds a library. The initial capacity of its table determines the iteration order that scripts see. */
    private LuaTable add(LuaTable standard, String name, int spare, Consumer<LuaTable> library) {
        LuaTable table = lua.table(0, spare);
        library.accept(table);
        standard.put(LuaString.of(name), table.readOnly(true));
        return table;
    }

    private LuaTable copy(LuaTable table) {
        LuaTable copy = lua.table();
        table.forEach(copy::put);
        return copy;
    }

    private LuaTable environment(LuaTable standard, LuaTable api) {
        LuaTable environment = copy(standard);
        environment.put(REDIS, api.readOnly(true));
        environment.put(LuaString.of("_G"), environment);
        environment.metatable(missing(name -> SERVER.equals(name) ? api : null));
        return environment.readOnly(true);
    }

    /**
     * Returns a metatable that resolves missing fields through {@code elsewhere}, and raises an error if that fails.
     */
    private LuaTable missing(UnaryOperator<@Nullable Object> elsewhere) {
        LuaTable metatable = lua.table();
        metatable.put(INDEX, new Builtin((state, args) -> {
            Object name = args.length < 2 ? null : args[1];
            Object found = elsewhere.apply(name);
            if (found == null) {
                throw state.error("Script attempted to access nonexistent global variable '"
                        + StandardFunctions.text(name).latin() + "'");
            }
            return found;
        }));
        return metatable.readOnly(true);
    }

    /** Adds a server function whose exceptions become Lua errors. */
    static void add(LuaTable api, String name, Builtin.Body body) {
        StandardFunctions.add(api, name, (lua, args) -> {
            try {
                return body.call(lua, args);
            } catch (CommandException e) {
                throw lua.raise(LuaConversions.error(lua, e.reply()));
            } catch (LuaConversions.ConversionException e) {
                throw lua.raise(LuaConversions.error(lua, "ERR " + e.getMessage()));
            }
        });
    }

    // ---- execution

    /** Sets KEYS and ARGV for the next script. */
    void give(LuaTable keys, LuaTable args) {
        ofScripts.put(KEYS, keys);
        ofScripts.put(ARGV, args);
    }

    /** Releases the arguments of the last script, which may be large. */
    void dropArguments() {
        ofScripts.put(KEYS, false);
        ofScripts.put(ARGV, false);
    }

    /** Returns a script as a Lua function. */
    LuaFunction script(Prototype code) {
        lua.globals(scripts);
        return lua.closure(code, scripts);
    }

    /** Switches to the environment of library functions. */
    void enterFunction() {
        lua.globals(functions);
    }

    /**
     * Runs the code of a library with only the registration API visible. Its functions later see the full environment.
     */
    void load(Prototype code) {
        functions.show(whileLoading);
        lua.globals(functions);
        try {
            lua.call(lua.closure(code, functions));
        } finally {
            functions.show(ofFunctions);
        }
    }

    // ---- errors

    /**
     * An uncaught error.
     *
     * @param source the chunk that raised it at {@code line}, or null if unknown
     * @param isCounted whether it was already counted as a command error
     */
    record Failure(String text, @Nullable String source, long line, boolean isCounted) {}

    Failure failure(LuaError error) {
        Object value = error.value();
        String source = error.source();
        long line = error.line();
        if (!(value instanceof LuaTable table)) {
            return new Failure("ERR " + LuaConversions.text(StandardFunctions.text(value)), source, line, false);
        }
        if (source == null && table.get(SOURCE) instanceof LuaString known && table.get(LINE) instanceof Double at) {
            source = LuaConversions.text(known);
            line = (long) (double) at;
        }
        String text = table.get(LuaConversions.ERR) instanceof LuaString given
                ? LuaConversions.text(given)
                : "ERR unknown error";
        return new Failure(text, source, line, Boolean.TRUE.equals(table.get(LuaConversions.COUNTED)));
    }

    /** Converts an error that a script handles into a table with its source and line. */
    private static Object described(Lua lua, @Nullable Object[] args) {
        Object given = args.length == 0 ? null : args[0];
        LuaTable table = given instanceof LuaTable known
                ? known
                : LuaConversions.error(lua, "ERR " + LuaConversions.text(StandardFunctions.text(given)));
        LuaError error = lua.handled() == null ? lua.raise(given) : lua.handled();
        if (error.source() != null) {
            table.put(SOURCE, LuaString.of(error.source()));
            table.put(LINE, (double) error.line());
        }
        return table;
    }
}
