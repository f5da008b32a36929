package io.cairn.server.lua;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The Lua base library, without the functions that could escape the sandbox.
 *
 * <p><i>Thread-safe.</i>
 */
public final class StandardFunctions {
    /** The heap of a string that {@code load} has read, without its bytes. */
    private static final int PART_BYTES = 48;

    static final Builtin NEXT = new Builtin(StandardFunctions::next);

    private static final Builtin LIST_ITEM = new Builtin(StandardFunctions::listItem);
    private static final int MAX_VALUES = 8000; // arguments or results of one call
    private static final int MAX_HANDLED = 20; // errors raised by an error handler itself
    private static final byte COMPILED = 27;
    private static final LuaString ERR = LuaString.latin("err");
    private static final LuaString ERROR_IN_ERROR = LuaString.latin("error in error handling");

    private StandardFunctions() {}

    /** Registers the functions in a table. */
    public static void addTo(LuaTable table) {
        table.put(LuaString.latin("_VERSION"), LuaString.latin("Lua 5.1"));
        table.put(LuaString.latin("next"), NEXT);
        add(table, "assert", StandardFunctions::check);
        add(table, "collectgarbage", StandardFunctions::collect);
        add(table, "error", StandardFunctions::fail);
        add(table, "gcinfo", (lua, args) -> (double) (lua.measure() >> 10));
        add(table, "getmetatable", StandardFunctions::metatable);
        add(table, "ipairs", (lua, args) -> new Object[] {LIST_ITEM, Arguments.table(lua, args, 1), 0.0});
        add(table, "load", StandardFunctions::load);
        add(table, "loadstring", StandardFunctions::loadString);
        add(table, "pairs", (lua, args) -> new Object[] {NEXT, Arguments.table(lua, args, 1), null});
        add(table, "pcall", StandardFunctions::callSafely);
        add(table, "rawequal", (lua, args) -> Lua.isSame(Arguments.any(lua, args, 1), Arguments.any(lua, args, 2)));
        add(table, "rawget", (lua, args) -> Arguments.table(lua, args, 1).get(Arguments.any(lua, args, 2)));
        add(table, "rawset", StandardFunctions::put);
        add(table, "select", StandardFunctions::select);
        add(table, "setmetatable", StandardFunctions::setMetatable);
        add(table, "tonumber", StandardFunctions::toNumber);
        add(table, "tostring", StandardFunctions::toText);
        add(table, "type", (lua, args) -> LuaString.latin(Conversions.type(Arguments.any(lua, args, 1))));
        add(table, "unpack", StandardFunctions::unpack);
        add(table, "xpcall", StandardFunctions::callHandled);
    }

    /** Adds a function to a table. */
    public static void add(LuaTable table, String name, Builtin.Body body) {
        table.put(LuaString.latin(name), new Builtin(body));
    }

    // ---- tables

    private static @Nullable Object next(Lua lua, @Nullable Object[] args) {
        LuaTable table = Arguments.table(lua, args, 1);
        int position = table.after(Arguments.optional(args, 2));
        if (position == -2) {
            throw lua.raise(LuaString.latin("invalid key to 'next'"));
        }
        return position < 0 ? null : new Object[] {table.keyAt(position), table.valueAt(position)};
    }

    private static @Nullable Object listItem(Lua lua, @Nullable Object[] args) {
        int index = Arguments.small(lua, args, 2) + 1;
        Object value = Arguments.table(lua, args, 1).get(index);
        return value == null ? Builtin.NOTHING : new Object[] {(double) index, value};
    }

    /** Returns the table, or raises an error if it is read-only. */
    static LuaTable changeable(Lua lua, LuaTable table) {
        if (table.isReadOnly()) {
            throw lua.raise(LuaString.latin(Names.READ_ONLY));
        }
        return table;
    }

    private static Object put(Lua lua, @Nullable Object[] args) {
        LuaTable table = Arguments.table(lua, args, 1);
        Object key = Arguments.any(lua, args, 2);
        Object value = Arguments.any(lua, args, 3);
        changeable(lua, table).put(lua.inJava(() -> lua.checked(key)), value);
        return table;
    }

    private static @Nullable Object metatable(Lua lua, @Nullable Object[] args) {
        LuaTable metatable = lua.metatable(Arguments.any(lua, args, 1));
        Object shown = metatable == null ? null : metatable.get(Names.METATABLE);
        return shown == null ? metatable : shown;
    }

    private static Object setMetatable(Lua lua, @Nullable Object[] args) {
        LuaTable table = Arguments.table(lua, args, 1);
        Object next = Arguments.optional(args, 2);
        if (args.length < 2 || (next != null && !(next instanceof LuaTable))) {
            throw lua.badArgument(2, "nil or table expected");
        }
        LuaTable before = table.metatable();
        if (before != null && before.get(Names.METATABLE) != null) {
            throw lua.error("cannot change a protected metatable");
        }
        changeable(lua, table).metatable((LuaTable) next);
        return table;
    }

    private static Object unpack(Lua lua, @Nullable Object[] args) {
        LuaTable table = Arguments.table(lua, args, 1);
        int from = Arguments.small(lua, args, 2, 1);
        int to = Arguments.optional(args, 3) == null ? table.length() : Arguments.small(lua, args, 3);
        if (from > to) {
            return Builtin.NOTHING;
        }
        long count = (long) to - from + 1;
        if (count + args.length > MAX_VALUES) {
            throw lua.error("too many results to unpack");
        }
        Object[] values = new Object[(int) count];
        for (int i = 0; i < values.length; i++) {
            values[i] = table.get(from + i);
        }
        return values;
    }

    private static Object select(Lua lua, @Nullable Object[] args) {
        if (Arguments.optional(args, 1) instanceof LuaString sign && sign.length() > 0 && sign.at(0) == '#') {
            return (double) (args.length - 1);
        }
        int from = Arguments.small(lua, args, 1);
        if (from < 0) {
            from += args.length;
        }
        if (from < 1) {
            throw lua.badArgument(1, "index out of range");
        }
        return from >= args.length ? Builtin.NOTHING : Arrays.copyOfRange(args, from, args.length);
    }

    // ---- conversions

    /** Implements {@code tostring}. */
    private static @Nullable Object toText(Lua lua, @Nullable Object[] args) {
        Object value = Arguments.any(lua, args, 1);
        Object handler = lua.metamethod(value, Names.TO_STRING);
        return handler == null ? text(value) : lua.first(lua.call(handler, value));
    }

    /** Converts a value to a string, ignoring {@code __tostring}. */
    public static LuaString text(@Nullable Object value) {
        LuaString string = Conversions.string(value);
        if (string != null) {
            return string;
        } else if (value == null || value instanceof Boolean) {
            return LuaString.latin(value == null ? "nil" : value.toString());
        }
        String address = value == LightData.NULL
                ? "(nil)"
                : String.format(Locale.ROOT, "0x%012x", System.identityHashCode(value));
        return LuaString.latin(Conversions.type(value) + ": " + address);
    }

    private static @Nullable Object toNumber(Lua lua, @Nullable Object[] args) {
        int base = Arguments.small(lua, args, 2, 10);
        if (base == 10) {
            return Conversions.number(Arguments.any(lua, args, 1));
        }
        String text = Arguments.string(lua, args, 1).latin();
        if (base < 2 || base > 36) {
            throw lua.badArgument(2, "base out of range");
        }
        int zero = text.indexOf(0);
        return inBase((zero < 0 ? text : text.substring(0, zero)).strip(), base);
    }

    private static @Nullable Double inBase(String text, int base) {
        boolean isMinus = text.startsWith("-");
        String digits = isMinus || text.startsWith("+") ? text.substring(1) : text;
        if (base == 16 && (digits.startsWith("0x") || digits.startsWith("0X")) && digits.length() > 2) {
            digits = digits.substring(2);
        }
        if (digits.isEmpty() || !digits.chars().allMatch(ch -> ch < 128 && Character.digit(ch, base) >= 0)) {
            return null;
        }
        BigInteger value = new BigInteger(digits, base);
        BigInteger end = BigInteger.ONE.shiftLeft(64);
        if (value.compareTo(end) >= 0) {
            value = end.subtract(BigInteger.ONE);
        } else if (isMinus && value.signum() > 0) {
            value = end.subtract(value);
        }
        return value.doubleValue();
    }

    // ---- errors

    private static Object check(Lua lua, @Nullable Object[] args) {
        if (Conversions.isTrue(Arguments.any(lua, args, 1))) {
            return args;
        }
        throw lua.error(
                Arguments.optional(args, 2) == null
                        ? "assertion failed!"
                        : Arguments.string(lua, args, 2).latin());
    }

    private static Object fail(Lua lua, @Nullable Object[] args) {
        Object value = Arguments.optional(args, 1);
        int level = Arguments.small(lua, args, 2, 1);
        LuaString text = level > 0 ? Conversions.string(value) : null;
        if (text == null) {
            throw lua.raise(value);
        }
        throw lua.raise(LuaString.latin(lua.where(level) + text.latin()));
    }

    /** Implements {@code pcall}. As in Redis, an error table with an {@code err} field yields that field. */
    private static Object callSafely(Lua lua, @Nullable Object[] args) {
        if (args.length == 0) {
            return true;
        }
        try {
            return with(true, lua.call(args[0], Arrays.copyOfRange(args, 1, args.length)));
        } catch (LuaError e) {
            Object reason = e.value();
            if (reason instanceof LuaTable) {
                Object text = lua.inJava(() -> lua.index(reason, ERR, null));
                return text instanceof LuaString || text instanceof Double
                        ? new Object[] {false, text}
                        : new Object[] {false, reason, text};
            }
            return new Object[] {false, reason};
        }
    }

    static @Nullable Object[] with(@Nullable Object first, @Nullable Object[] rest) {
        Object[] all = new Object[rest.length + 1];
        all[0] = first;
        System.arraycopy(rest, 0, all, 1, rest.length);
        return all;
    }

    private static Object callHandled(Lua lua, @Nullable Object[] args) {
        Object handler = Arguments.any(lua, args, 2);
        try {
            return with(true, lua.call(args[0]));
        } catch (LuaError e) {
            LuaError reason = e;
            for (int i = 0; i < MAX_HANDLED && handler instanceof LuaFunction; i++) {
                lua.handled(reason);
                try {
                    return new Object[] {false, lua.first(lua.call(handler, reason.value()))};
                } catch (LuaError next) {
                    reason = next; // passed to the handler again
                } finally {
                    lua.handled(null);
                }
            }
            return new Object[] {false, ERROR_IN_ERROR};
        }
    }

    // ---- loading code

    private static @Nullable Object loadString(Lua lua, @Nullable Object[] args) {
        LuaString text = Arguments.string(lua, args, 1);
        LuaString name = Arguments.optional(args, 2) == null ? text : Arguments.string(lua, args, 2);
        return compiled(lua, text, name);
    }

    private static Object compiled(Lua lua, LuaString text, LuaString name) {
        if (text.length() > 0 && text.bytes()[0] == COMPILED) {
            return new Object[] {null, LuaString.latin("attempt to load a compiled chunk")};
        }
        try {
            Prototype code = Compiler.compile(text.bytes(), name.latin(), lua.watch);
            long bytes = code.bytes() + name.length();
            lua.memory.add(bytes);
            return lua.closure(code, new Globals(lua.globals().table, bytes));
        } catch (SyntaxError e) {
            return new Object[] {null, LuaString.latin(e.getMessage())};
        }
    }

    private static @Nullable Object load(Lua lua, @Nullable Object[] args) {
        LuaFunction reader = Arguments.function(lua, args, 1);
        LuaString name =
                Arguments.optional(args, 2) == null ? LuaString.latin("=(load)") : Arguments.string(lua, args, 2);
        List<LuaString> parts = new ArrayList<>();
        while (true) {
            Object chunk;
            try {
                chunk = lua.first(lua.call(reader));
            } catch (LuaError e) {
                return new Object[] {null, e.value()};
            }
            LuaString part = Conversions.string(chunk);
            if (chunk == null || (part != null && part.length() == 0)) {
                return compiled(lua, joined(lua, parts), name);
            } else if (part == null) {
                return new Object[] {null, LuaString.latin("reader function must return a string")};
            }
            lua.copy(part.length());
            lua.memory.take(PART_BYTES + (long) part.length());
            parts.add(part);
        }
    }

    private static LuaString joined(Lua lua, List<LuaString> parts) {
        long length = parts.stream().mapToLong(LuaString::length).sum();
        lua.memory.addString(length);
        ByteBuffer text = ByteBuffer.allocate(Math.toIntExact(length));
        parts.forEach(part -> text.put(part.bytes(), 0, part.length()));
        return LuaString.of(text.array());
    }

    // ---- memory

    private static Object collect(Lua lua, @Nullable Object[] args) {
        String option = Arguments.optional(args, 1) == null
                ? "collect"
                : new String(Arguments.string(lua, args, 1).bytes(), StandardCharsets.ISO_8859_1);
        Arguments.small(lua, args, 2, 0);
        return switch (option) {
            case "count" -> lua.measure() / 1024.0;
            case "step" -> true;
            case "collect", "stop", "restart", "setpause", "setstepmul" -> 0.0;
            default -> throw lua.badArgument(1, "invalid option '" + option + "'");
        };
    }
}
