package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * {@code getfenv}, {@code setfenv} and {@code newproxy}, which scripts see only with {@code lua-enable-deprecated-api}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class DeprecatedFunctions {
    private static final int PROXY_BYTES = 16;

    private DeprecatedFunctions() {}

    /** Registers the functions in a table. */
    public static void addTo(LuaTable table) {
        StandardFunctions.add(table, "getfenv", DeprecatedFunctions::environment);
        StandardFunctions.add(table, "setfenv", DeprecatedFunctions::setEnvironment);
        StandardFunctions.add(table, "newproxy", DeprecatedFunctions::proxy);
    }

    private static Object environment(Lua lua, @Nullable Object[] args) {
        Closure function = Arguments.optional(args, 1) == null ? atLevel(lua, 1) : function(lua, args);
        return function == null ? lua.globals().table : function.globals.table;
    }

    private static Object setEnvironment(Lua lua, @Nullable Object[] args) {
        LuaTable table = Arguments.table(lua, args, 2);
        Closure function = function(lua, args);
        Double level = Conversions.number(args[0]);
        if (level != null && level == 0) {
            lua.globals(new Globals(table));
            return Builtin.NOTHING;
        }
        if (function == null) {
            throw lua.error("'setfenv' cannot change environment of given object");
        }
        function.globals = new Globals(table, function.globals.codeBytes);
        return function;
    }

    /** The function that the first argument names, directly or by its stack level; null if it is a built-in one. */
    private static @Nullable Closure function(Lua lua, @Nullable Object[] args) {
        if (args[0] instanceof LuaFunction function) {
            return function instanceof Closure closure ? closure : null;
        }
        int level = Arguments.small(lua, args, 1);
        if (level < 0) {
            throw lua.badArgument(1, "level must be non-negative");
        }
        return level == 0 ? null : atLevel(lua, level);
    }

    private static @Nullable Closure atLevel(Lua lua, int level) {
        Frame at = lua.frame;
        int left = level - 1;
        while (left > 0 && at != null) {
            left -= 1 + at.tailCalls;
            at = at.caller;
        }
        if (left < 0) {
            throw lua.error("no function environment for tail call at level " + level);
        }
        if (at == null || (at.function == null && at.depth <= 1)) { // the host's frames do not count as levels
            throw lua.badArgument(1, "invalid level");
        }
        return at.function;
    }

    private static Object proxy(Lua lua, @Nullable Object[] args) {
        Object model = Arguments.optional(args, 1);
        lua.memory.add(PROXY_BYTES);
        if (!Conversions.isTrue(model)) {
            return new Proxy(null);
        } else if (model instanceof Boolean) {
            return new Proxy(lua.table());
        } else if (model instanceof Proxy proxy && proxy.metatable != null) {
            return new Proxy(proxy.metatable);
        }
        throw lua.badArgument(1, "boolean or proxy expected");
    }
}
