package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * Validates the arguments of built-in functions, with the same checks and messages as Lua's C functions. Arguments are
 * numbered from 1.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Arguments {
    private Arguments() {}

    static @Nullable Object any(Lua lua, @Nullable Object[] args, int number) {
        if (args.length < number) {
            throw lua.badArgument(number, "value expected");
        }
        return args[number - 1];
    }

    static @Nullable Object optional(@Nullable Object[] args, int number) {
        return args.length < number ? null : args[number - 1];
    }

    /** The error for an argument of the wrong type. */
    public static LuaError wrongType(Lua lua, @Nullable Object[] args, int number, String expected) {
        String type = args.length < number ? "no value" : Conversions.type(args[number - 1]);
        return lua.badArgument(number, expected + " expected, got " + type);
    }

    /** An argument that must be a table. */
    public static LuaTable table(Lua lua, @Nullable Object[] args, int number) {
        if (optional(args, number) instanceof LuaTable table) {
            return table;
        }
        throw wrongType(lua, args, number, "table");
    }

    static LuaFunction function(Lua lua, @Nullable Object[] args, int number) {
        if (optional(args, number) instanceof LuaFunction function) {
            return function;
        }
        throw wrongType(lua, args, number, "function");
    }

    /** An argument that must be a number or a string that converts to one. */
    public static double number(Lua lua, @Nullable Object[] args, int number) {
        Double value = Conversions.number(optional(args, number));
        if (value == null) {
            throw wrongType(lua, args, number, "number");
        }
        return value;
    }

    /** A numeric argument, truncated to 64 bits. */
    public static long integer(Lua lua, @Nullable Object[] args, int number) {
        return Conversions.integer(number(lua, args, number));
    }

    static long integer(Lua lua, @Nullable Object[] args, int number, long otherwise) {
        return optional(args, number) == null ? otherwise : integer(lua, args, number);
    }

    /** A numeric argument, truncated to 32 bits. */
    static int small(Lua lua, @Nullable Object[] args, int number) {
        return (int) integer(lua, args, number);
    }

    static int small(Lua lua, @Nullable Object[] args, int number, int otherwise) {
        return optional(args, number) == null ? otherwise : small(lua, args, number);
    }

    /** An argument that must be a string or a number. */
    public static LuaString string(Lua lua, @Nullable Object[] args, int number) {
        LuaString value = Conversions.string(optional(args, number));
        if (value == null) {
            throw wrongType(lua, args, number, "string");
        }
        return value;
    }
}
