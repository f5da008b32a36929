package io.cairn.server.lua;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a value as JSON.
 *
 * <p>A table whose keys are all positive integers becomes an array, with null for holes. Any other table, including an
 * empty one, becomes an object unless its metatable marks it as an array. Strings are treated as bytes and are not
 * validated as UTF-8.
 */
final class JsonEncoder {
    private static final int MAX_SLOTS = 8000; // stack slots of a C function, which also limit the depth
    private static final LuaString[] ESCAPES = new LuaString[256];

    static {
        for (int i = 0; i < 32; i++) {
            ESCAPES[i] = LuaString.latin(String.format(Locale.ROOT, "\\u%04x", i));
        }
        String plain = "\"\\/\b\t\n\f\r";
        String names = "\"\\/btnfr";
        for (int i = 0; i < plain.length(); i++) {
            ESCAPES[plain.charAt(i)] = LuaString.latin("\\" + names.charAt(i));
        }
        ESCAPES[127] = LuaString.latin("\\u007f");
    }

    private final Lua lua;
    private final JsonLibrary.Settings settings;
    private final LuaBuffer out;

    JsonEncoder(Lua lua, JsonLibrary.Settings settings) {
        this.lua = lua;
        this.settings = settings;
        this.out = new LuaBuffer(lua);
    }

    LuaString encode(@Nullable Object value) {
        append(value, 0, 1);
        return out.string();
    }

    private void quoted(LuaString text) {
        out.add('"');
        for (byte ch : text.bytes()) {
            LuaString escape = ESCAPES[ch & 0xFF];
            if (escape == null) {
                out.add(ch);
            } else {
                out.add(escape);
            }
        }
        out.add('"');
    }

    private LuaString number(double value) {
        if (!Double.isFinite(value)) {
            if (settings.encodesInvalid == 0) {
                throw lua.error("Cannot serialise number: must not be NaN or Inf");
            } else if (settings.encodesInvalid == 2) {
                return LuaString.latin("null");
            } else if (Double.isNaN(value)) {
                return LuaString.latin("nan");
            }
        }
        if (settings.precision == 14 || !Double.isFinite(value)) {
            return Conversions.string(value);
        }
        MathContext rounding = new MathContext(settings.precision, RoundingMode.HALF_EVEN);
        String text = Conversions.general(new BigDecimal(value).round(rounding), settings.precision, false);
        return LuaString.latin(value == 0 && 1 / value < 0 ? "-0" : text);
    }

    private void append(@Nullable Object value, int depth, int slots) {
        if (value instanceof LuaString string) {
            quoted(string);
        } else if (value instanceof Double number) {
            out.add(number(number));
        } else if (value instanceof LuaTable table) {
            if (depth + 1 > settings.encodeDepth || slots + 3 > MAX_SLOTS) {
                throw lua.error("Cannot serialise, excessive nesting (" + (depth + 1) + ")");
            }
            boolean isMarked = isMarkedAsArray(table);
            int length = isMarked ? table.length() : listLength(table);
            if (isMarked || length > 0) {
                list(table, length, depth + 1, slots);
            } else {
                object(table, depth + 1, slots);
            }
        } else if (value instanceof Boolean || value == null || value == LightData.NULL) {
            out.add(LuaString.latin(value instanceof Boolean ? value.toString() : "null"));
        } else {
            throw lua.error("Cannot serialise " + Conversions.type(value) + ": type not supported");
        }
    }

    private boolean isMarkedAsArray(LuaTable table) {
        LuaTable metatable = table.metatable();
        return metatable != null
                && Conversions.isTrue(lua.inJava(() -> lua.index(metatable, JsonLibrary.IS_ARRAY, null)));
    }

    /**
     * The highest key if all keys are positive integers, or else -1. A key above the int range counts as the lowest
     * int.
     */
    private int listLength(LuaTable table) {
        int max = 0;
        int count = 0;
        for (int position = table.following(0); position >= 0; position = table.following(position + 1)) {
            lua.work(1);
            if (!(table.keyAt(position) instanceof Double key) || key < 1 || Math.floor(key) != key) {
                return -1;
            }
            if (key > max) {
                max = key > Integer.MAX_VALUE ? Integer.MIN_VALUE : (int) (double) key;
            }
            count++;
        }
        if (max > count
                && settings.sparseRatio > 0
                && max > (long) count * settings.sparseRatio
                && max > settings.sparseSafe) {
            if (settings.convertsSparse == 0) {
                throw lua.error("Cannot serialise table: excessively sparse array");
            }
            return -1;
        }
        return max;
    }

    private void list(LuaTable table, int length, int depth, int slots) {
        out.add('[');
        for (int i = 1; i <= length; i++) {
            if (i > 1) {
                out.add(',');
            }
            append(table.get(i), depth, slots + 1);
        }
        out.add(']');
    }

    private void object(LuaTable table, int depth, int slots) {
        out.add('{');
        boolean isFirst = true;
        for (int position = table.following(0); position >= 0; position = table.following(position + 1)) {
            if (!isFirst) {
                out.add(',');
            }
            isFirst = false;
            Object key = table.keyAt(position);
            if (key instanceof LuaString name) {
                quoted(name);
            } else if (key instanceof Double number) {
                out.add('"');
                out.add(number(number));
                out.add('"');
            } else {
                throw lua.error("Cannot serialise " + Conversions.type(key) + ": table key must be a number or string");
            }
            out.add(':');
            append(table.valueAt(position), depth, slots + 2);
        }
        out.add('}');
    }
}
