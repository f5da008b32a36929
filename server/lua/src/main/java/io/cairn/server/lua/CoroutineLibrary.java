package io.cairn.server.lua;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The {@code coroutine} library.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CoroutineLibrary {
    private static final int THREAD_BYTES = 200;

    private CoroutineLibrary() {}

    /** Registers the library's functions in a table. */
    public static void addTo(LuaTable table) {
        StandardFunctions.add(table, "create", CoroutineLibrary::create);
        StandardFunctions.add(table, "resume", CoroutineLibrary::resume);
        StandardFunctions.add(table, "running", (lua, args) -> lua.running());
        StandardFunctions.add(table, "status", (lua, args) -> LuaString.latin(thread(lua, args).state.text));
        StandardFunctions.add(table, "wrap", CoroutineLibrary::wrap);
        StandardFunctions.add(table, "yield", Lua::suspend);
    }

    private static Coroutine create(Lua lua, @Nullable Object[] args) {
        if (!(Arguments.optional(args, 1) instanceof Closure function)) {
            throw lua.badArgument(1, "Lua function expected");
        }
        lua.memory.add(THREAD_BYTES);
        return new Coroutine(function);
    }

    private static Coroutine thread(Lua lua, @Nullable Object[] args) {
        if (Arguments.optional(args, 1) instanceof Coroutine thread) {
            return thread;
        }
        throw lua.badArgument(1, "coroutine expected");
    }

    private static Object resume(Lua lua, @Nullable Object[] args) {
        Coroutine thread = thread(lua, args);
        try {
            return StandardFunctions.with(true, resumed(lua, thread, Arrays.copyOfRange(args, 1, args.length)));
        } catch (LuaError e) {
            return new Object[] {false, e.value()};
        }
    }

    private static @Nullable Object[] resumed(Lua lua, Coroutine thread, @Nullable Object[] args) {
        if (thread.state != Coroutine.State.SUSPENDED) {
            throw lua.raise(LuaString.latin("cannot resume " + thread.state.text + " coroutine"));
        }
        return lua.resume(thread, args);
    }

    private static Object wrap(Lua lua, @Nullable Object[] args) {
        Coroutine thread = create(lua, args);
        return new Builtin(
                (within, given) -> {
                    try {
                        return resumed(within, thread, given);
                    } catch (LuaError e) {
                        LuaString text = Conversions.string(e.value());
                        throw within.raise(text == null ? e.value() : LuaString.latin(within.where(1) + text.latin()));
                    }
                },
                thread);
    }
}
