package io.cairn.server.lua;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses a value from JSON. Positions in error messages are counted from 1. */
final class JsonDecoder {
    private static final int MAX_SLOTS = 8000; // stack slots of a C function, which also limit the depth
    private static final int MAX_NUMBER_BYTES = 1000; // bytes examined for one number
    private static final String ESCAPE_CHARS = "\"\\/bfnrt";
    private static final String UNESCAPED_CHARS = "\"\\/\b\f\n\r\t";

    /** Matches the start of a number that is valid in C but not in JSON. */
    private static final Pattern NON_JSON_NUMBER = Pattern.compile("\\+|-?0[xX\\d]|(?i:-?inf|-?nan)");

    private static final Pattern NUMBER =
            Pattern.compile("[+-]?(?:0[xX](?:\\p{XDigit}+\\.?\\p{XDigit}*|\\.\\p{XDigit}+)(?:[pP][+-]?\\d+)?"
                    + "|(?:\\d+\\.?\\d*|\\.\\d+)(?:[eE][+-]?\\d+)?|(?i:infinity|inf|nan(?:\\(\\w*\\))?))");

    private final Lua lua;
    private final JsonLibrary.Settings settings;
    private final byte[] text;
    private final int end;
    private int at;

    /** The last token found that cannot start a value. */
    private String found = "";

    private int foundAt;

    JsonDecoder(Lua lua, JsonLibrary.Settings settings, LuaString json) {
        this.lua = lua;
        this.settings = settings;
        text = json.bytes();
        if (text.length >= 2 && (text[0] == 0 || text[1] == 0)) {
            throw lua.error("JSON parser does not support UTF-16 or UTF-32");
        }
        int zero = 0;
        while (zero < text.length && text[zero] != 0) {
            zero++;
        }
        end = zero;
    }

    @Nullable
    Object decode() {
        Object value = value(0, 1);
        skip();
        if (at < end) {
            throw unexpected("the end");
        }
        return value;
    }

    private int ch() {
        return at < end ? text[at] & 0xFF : 0;
    }

    private int skip() {
        while (at < end && (text[at] == ' ' || text[at] == '\t' || text[at] == '\n' || text[at] == '\r')) {
            at++;
        }
        return ch();
    }

    /** The error for an unexpected token at the current position. */
    private LuaError unexpected(String wanted) {
        int position = at;
        Object value = scalar();
        if (value != null) {
            found = value instanceof LuaString
                    ? "T_STRING"
                    : value instanceof Double ? "T_NUMBER" : value instanceof Boolean ? "T_BOOLEAN" : "T_NULL";
            foundAt = position;
        }
        return lua.error("Expected " + wanted + " but found " + found + " at character " + (foundAt + 1));
    }

    private @Nullable Object fail(String what, int position) {
        found = what;
        foundAt = position;
        return null;
    }

    private Object value(int depth, int slots) {
        lua.work(1);
        int first = skip();
        if (first == '{') {
            return object(depth + 1, slots);
        } else if (first == '[') {
            return list(depth + 1, slots);
        }
        int position = at;
        Object value = scalar();
        if (value == null) {
            at = position;
            throw unexpected("value");
        }
        return value;
    }

    private void checkDepth(int depth, int slots) {
        if (depth > settings.decodeDepth || slots > MAX_SLOTS) {
            throw lua.error("Found too many nested data structures (" + depth + ") at character " + (at + 1));
        }
    }

    private LuaTable list(int depth, int slots) {
        checkDepth(depth, slots + 2);
        LuaTable list = lua.table();
        if (settings.marksArrays == 1) {
            LuaTable metatable = lua.table();
            metatable.put(JsonLibrary.IS_ARRAY, true);
            list.metatable(metatable.readOnly(true));
        }
        at++;
        if (skip() == ']') {
            at++;
            return list;
        }
        for (int i = 1; ; i++) {
            list.put(i, value(depth, slots + 1));
            int ch = skip();
            if (ch == ']') {
                at++;
                return list;
            } else if (ch != ',') {
                throw unexpected("comma or array end");
            }
            at++;
        }
    }

    private LuaTable object(int depth, int slots) {
        checkDepth(depth, slots + 3);
        LuaTable object = lua.table();
        at++;
        if (skip() == '}') {
            at++;
            return object;
        }
        while (true) {
            int position = at;
            Object key = skip() == '"' ? scalar() : null;
            if (key == null) {
                at = position;
                skip();
                throw unexpected("object key string");
            }
            if (skip() != ':') {
                throw unexpected("colon");
            }
            at++;
            object.put(key, value(depth, slots + 2));
            int ch = skip();
            if (ch == '}') {
                at++;
                return object;
            } else if (ch != ',') {
                throw unexpected("comma or object end");
            }
            at++;
        }
    }

    /** Parses a scalar. If there is none, returns null and records the token in {@link #found}. */
    private @Nullable Object scalar() {
        int first = ch();
        if (first == '"') {
            return string();
        } else if (first == '-' || (first >= '0' && first <= '9')) {
            return number();
        } else if (first == 't' && accept("true")) {
            return true;
        } else if (first == 'f' && accept("false")) {
            return false;
        } else if (first == 'n' && accept("null")) {
            return LightData.NULL;
        }
        String token = switch (first) {
            case '{' -> "T_OBJ_BEGIN";
            case '}' -> "T_OBJ_END";
            case '[' -> "T_ARR_BEGIN";
            case ']' -> "T_ARR_END";
            case ':' -> "T_COLON";
            case ',' -> "T_COMMA";
            case 0 -> "T_END";
            default -> null;
        };
        if (token != null) {
            return fail(token, at);
        } else if (settings.decodesInvalid == 1
                && NON_JSON_NUMBER.matcher(ahead()).lookingAt()) {
            return number();
        }
        return fail("invalid token", at);
    }

    private boolean accept(String word) {
        if (end - at < word.length()) {
            return false;
        }
        for (int i = 0; i < word.length(); i++) {
            if (text[at + i] != word.charAt(i)) {
                return false;
            }
        }
        at += word.length();
        return true;
    }

    private String ahead() {
        return new String(text, at, Math.min(end - at, MAX_NUMBER_BYTES), StandardCharsets.ISO_8859_1);
    }

    private @Nullable Object number() {
        int last = at;
        long whole = 0;
        if (text[last] != '0') {
            while (last < end && last - at < 15 && text[last] >= '0' && text[last] <= '9') {
                whole = whole * 10 + text[last++] - '0';
            }
        }
        if (last > at && (last == end || ",]} \n\r\t".indexOf(text[last]) >= 0)) {
            at = last;
            return (double) whole;
        }
        String rest = ahead();
        if (settings.decodesInvalid == 0 && NON_JSON_NUMBER.matcher(rest).lookingAt()) {
            return fail("invalid number", at);
        }
        Matcher number = NUMBER.matcher(rest);
        Double value = number.lookingAt() ? Conversions.number(LuaString.latin(number.group())) : null;
        if (value == null) {
            return fail("invalid number", at);
        }
        at += number.end();
        return value;
    }

    // ---- strings

    private @Nullable Object string() {
        int from = at + 1;
        int to = from;
        while (to < end && text[to] != '"' && text[to] != '\\') {
            to++;
        }
        lua.copy(to - from);
        if (to < end && text[to] == '"') {
            at = to + 1;
            lua.memory.addString(to - from);
            return LuaString.of(Arrays.copyOfRange(text, from, to));
        }
        LuaBuffer all = new LuaBuffer(lua);
        all.add(text, from, to);
        int position = to;
        while (position < end && text[position] != '"') {
            if (text[position] != '\\') {
                all.add(text[position++]);
                continue;
            }
            int kind = position + 1 < end ? text[position + 1] : 0;
            int plain = kind == 0 ? -1 : ESCAPE_CHARS.indexOf(kind);
            if (plain >= 0) {
                all.add(UNESCAPED_CHARS.charAt(plain));
                position += 2;
            } else if (kind == 'u') {
                int used = unicode(position, all);
                if (used == 0) {
                    return fail("invalid unicode escape code", position);
                }
                position += used;
            } else {
                return fail("invalid escape code", position);
            }
        }
        if (position >= end) {
            return fail("unexpected end of string", end);
        }
        at = position + 1;
        return all.string();
    }

    /** Parses four hexadecimal digits, or returns -1. */
    private int digits(int from) {
        if (from + 4 > end) {
            return -1;
        }
        int value = 0;
        for (int i = from; i < from + 4; i++) {
            int digit = text[i] < 0 ? -1 : Character.digit(text[i], 16);
            if (digit < 0) {
                return -1;
            }
            value = value * 16 + digit;
        }
        return value;
    }

    /** Decodes a Unicode escape or surrogate pair to {@code out}. Returns the bytes consumed, or 0 if it is invalid. */
    private int unicode(int position, LuaBuffer out) {
        int code = digits(position + 2);
        if (code < 0) {
            return 0;
        }
        int used = 6;
        if (code >= 0xD800 && code <= 0xDFFF) {
            boolean isPair = position + 7 < end && text[position + 6] == '\\' && text[position + 7] == 'u';
            int low = isPair ? digits(position + 8) : -1;
            if (code >= 0xDC00 || low < 0xDC00 || low > 0xDFFF) {
                return 0;
            }
            code = Character.toCodePoint((char) code, (char) low);
            used = 12;
        }
        byte[] bytes = new String(Character.toChars(code)).getBytes(StandardCharsets.UTF_8);
        out.add(bytes, 0, bytes.length);
        return used;
    }
}
