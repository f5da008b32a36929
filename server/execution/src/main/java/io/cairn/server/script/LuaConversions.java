package io.cairn.server.script;

import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.server.command.Doubles;
import io.cairn.server.command.Reply;
import io.cairn.server.command.TextBytes;
import io.cairn.server.lua.Lua;
import io.cairn.server.lua.LuaString;
import io.cairn.server.lua.LuaTable;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts between Lua values and replies, by the rules that Redis documents for scripts.
 *
 * <p><i>Thread-safe</i>, except for the Lua state passed in.
 */
final class LuaConversions {
    /** The Redis field that marks an error as already counted. */
    static final LuaString COUNTED = LuaString.of("ignore_error_stats_update");

    static final LuaString ERR = LuaString.of("err");

    private static final LuaString OK = LuaString.of("ok");
    private static final LuaString DOUBLE = LuaString.of("double");
    private static final LuaString MAP = LuaString.of("map");
    private static final LuaString SET = LuaString.of("set");
    private static final LuaString BIG_NUMBER = LuaString.of("big_number");
    private static final LuaString VERBATIM = LuaString.of("verbatim_string");
    private static final LuaString FORMAT = LuaString.of("format");
    private static final LuaString STRING = LuaString.of("string");

    private static final int MAX_DEPTH = 1000;
    private static final int FORMAT_CHARS = 3; // fixed length of a verbatim string's format
    private static final double TWO_TO_63 = 0x1p63;

    private LuaConversions() {}

    /** A value cannot be converted, for example because it is nested too deeply. */
    static final class ConversionException extends RuntimeException {
        private static final long serialVersionUID = 1;

        ConversionException(String message) {
            super(message, null, false, false);
        }
    }

    // ---- to Lua

    /** A list of strings. */
    static LuaTable list(Lua lua, List<byte[]> strings) {
        LuaTable list = lua.table(strings.size(), 0);
        for (int i = 0; i < strings.size(); i++) {
            list.put(i + 1, lua.string(strings.get(i)));
        }
        return list;
    }

    /** Converts a command's reply, using the protocol version that the script has chosen. */
    static @Nullable Object of(Lua lua, Reply reply, int protocol) {
        boolean old = protocol == 2;
        return switch (reply) {
            case Reply.Bulk bulk -> {
                boolean isWhole = bulk.from() == 0 && bulk.to() == bulk.bytes().length;
                yield lua.string(isWhole ? bulk.bytes() : Arrays.copyOfRange(bulk.bytes(), bulk.from(), bulk.to()));
            }
            case Reply.Int integer -> (double) integer.value();
            case Reply.Null _, Reply.NullArray _ -> old ? false : null;
            case Reply.Simple simple -> field(lua, OK, lua.string(TextBytes.bytes(simple.text())));
            case Reply.Error error -> commandError(lua, error.text());
            case Reply.Array array -> items(lua, array.items(), protocol);
            case Reply.Real real -> number(lua, Doubles.format(real.value()), real.value(), old);
            case Reply.Decimal decimal ->
                number(
                        lua,
                        decimal.digits(),
                        Double.parseDouble(new String(decimal.digits(), StandardCharsets.US_ASCII)),
                        old);
            case Reply.Bool bool -> old ? (Object) (bool.value() ? 1.0 : 0.0) : (Object) bool.value();
            case Reply.BigNumber number -> {
                LuaString digits = lua.string(number.digits().getBytes(StandardCharsets.US_ASCII));
                yield old ? digits : field(lua, BIG_NUMBER, digits);
            }
            case Reply.Pairs pairs ->
                old ? items(lua, pairs.items(), protocol) : field(lua, MAP, map(lua, pairs.items(), protocol));
            case Reply.Members members ->
                old ? items(lua, members.items(), protocol) : field(lua, SET, set(lua, members.items(), protocol));
            case Reply.Verbatim verbatim -> {
                LuaString text = lua.string(verbatim.text());
                if (old) {
                    yield text;
                }
                LuaTable parts = field(lua, FORMAT, LuaString.of(verbatim.format()));
                parts.put(STRING, text);
                yield field(lua, VERBATIM, parts);
            }
            case Reply.Push _, Reply.Several _, Reply.Silent _ ->
                throw new ConversionException(
                        "no Lua conversion for " + reply.getClass().getSimpleName());
        };
    }

    private static LuaTable field(Lua lua, LuaString name, Object value) {
        LuaTable table = lua.table(0, 1);
        table.put(name, value);
        return table;
    }

    private static LuaTable items(Lua lua, List<? extends Reply> items, int protocol) {
        LuaTable list = lua.table(items.size(), 0);
        for (int i = 0; i < items.size(); i++) {
            list.put(i + 1, of(lua, items.get(i), protocol));
        }
        return list;
    }

    private static LuaTable map(Lua lua, List<? extends Reply> items, int protocol) {
        LuaTable map = lua.table();
        for (int i = 0; i < items.size(); i += 2) {
            Object key = of(lua, items.get(i), protocol);
            if (key != null) {
                map.put(key, of(lua, items.get(i + 1), protocol));
            }
        }
        return map;
    }

    private static LuaTable set(Lua lua, List<? extends Reply> items, int protocol) {
        LuaTable set = lua.table();
        for (Reply item : items) {
            Object member = of(lua, item, protocol);
            if (member != null) {
                set.put(member, true);
            }
        }
        return set;
    }

    private static Object number(Lua lua, byte[] digits, double value, boolean old) {
        return old ? lua.string(digits) : field(lua, DOUBLE, value);
    }

    /** Converts a command's error, marked as already counted. */
    static LuaTable commandError(Lua lua, String text) {
        LuaTable error = error(lua, text);
        error.put(COUNTED, true);
        return error;
    }

    /** Creates an error table. */
    static LuaTable error(Lua lua, String text) {
        return field(lua, ERR, lua.string(TextBytes.bytes(text)));
    }

    // ---- from Lua

    /** A value as the argument of a command; null if it is neither a string nor a number. */
    static byte @Nullable [] argument(@Nullable Object value) {
        if (value instanceof LuaString string) {
            return string.bytes();
        }
        return value instanceof Double number ? argument((double) number) : null;
    }

    /** Unlike in a reply, zero has no sign here and NaN has one. */
    private static byte[] argument(double number) {
        if (Double.isNaN(number)) {
            return TextBytes.bytes(Double.doubleToRawLongBits(number) < 0 ? "-nan" : "nan");
        }
        return Doubles.format(number == 0 ? 0 : number);
    }

    /** Decodes a Lua string. */
    static String text(LuaString string) {
        return TextBytes.text(string.bytes());
    }

    /**
     * Converts a value to a reply, using the protocol version that the script has chosen.
     *
     * @param reservation accounts for the heap of each part
     */
    static Reply reply(@Nullable Object value, int protocol, HeapReservation reservation) {
        return reply(value, protocol, reservation, 0);
    }

    private static Reply reply(@Nullable Object value, int protocol, HeapReservation reservation, int depth) {
        if (value instanceof LuaString string) {
            reservation.addNew(string.length());
            return Reply.bulk(string.bytes());
        } else if (value instanceof Double number) {
            return Reply.integer(truncated(number));
        } else if (value instanceof Boolean truth) {
            return protocol != 2 ? new Reply.Bool(truth) : truth ? Reply.ONE : Reply.NULL;
        } else if (value instanceof LuaTable table) {
            return reply(table, protocol, reservation, depth);
        }
        return Reply.NULL;
    }

    /** Converts like a C cast on x86-64. */
    private static long truncated(double value) {
        return value >= -TWO_TO_63 && value < TWO_TO_63 ? (long) value : Long.MIN_VALUE;
    }

    private static Reply reply(LuaTable table, int protocol, HeapReservation reservation, int depth) {
        if (depth == MAX_DEPTH) {
            throw new ConversionException("ERR reached lua stack limit");
        }
        Reply special = table.hasOnlyList() ? null : special(table, protocol, reservation, depth);
        if (special != null) {
            return special;
        }
        List<Reply> items = new ArrayList<>();
        for (int i = 1; ; i++) {
            Object item = table.get(i);
            if (item == null) {
                return Reply.array(items);
            }
            items.add(reply(item, protocol, reservation, depth + 1));
        }
    }

    /** Converts a table with a special field such as {@code err} or {@code ok}; returns null for other tables. */
    private static @Nullable Reply special(LuaTable table, int protocol, HeapReservation reservation, int depth) {
        if (table.get(ERR) instanceof LuaString error) {
            return new Reply.Error(text(error), Boolean.TRUE.equals(table.get(COUNTED)));
        } else if (table.get(OK) instanceof LuaString status) {
            return Reply.simple(text(status));
        } else if (table.get(DOUBLE) instanceof Double number) {
            return Reply.real(number);
        } else if (table.get(MAP) instanceof LuaTable map) {
            return new Reply.Pairs(fields(map, protocol, reservation, depth, true));
        } else if (table.get(SET) instanceof LuaTable set) {
            return new Reply.Members(fields(set, protocol, reservation, depth, false));
        } else if (table.get(BIG_NUMBER) instanceof LuaString digits) {
            return new Reply.BigNumber(text(digits).replace('\r', ' ').replace('\n', ' '));
        } else if (table.get(VERBATIM) instanceof LuaTable parts
                && parts.get(FORMAT) instanceof LuaString format
                && parts.get(STRING) instanceof LuaString text) {
            return new Reply.Verbatim((text(format) + "   ").substring(0, FORMAT_CHARS), text.bytes());
        }
        return null;
    }

    private static List<Reply> fields(
            LuaTable table, int protocol, HeapReservation reservation, int depth, boolean withValues) {
        List<Reply> fields = new ArrayList<>();
        table.forEach((key, value) -> {
            fields.add(reply(key, protocol, reservation, depth + 1));
            if (withValues) {
                fields.add(reply(value, protocol, reservation, depth + 1));
            }
        });
        return fields;
    }
}
