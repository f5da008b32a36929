package io.cairn.server.lua;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads a value from JSON, or says what is wrong where. Places are counted from 1 in messages. */
final class JsonDecoder {
    private static final int MOST_SLOTS = 8000; // of the stack that a C function has, which bound the depth, too
    private static final int MOST_NUMBER = 1000; // bytes that are looked at
    private static final String LETTERS = "\"\\/bfnrt";
    private static final String MEANT = "\"\\/\b\f\n\r\t";

    /** What is a number in C but not in JSON. */
    private static final Pattern FOREIGN = Pattern.compile("\\+|-?0[xX\\d]|(?i:-?inf|-?nan)");

    private static final Pattern NUMBER =
            Pattern.compile("[+-]?(?:0[xX](?:\\p{XDigit}+\\.?\\p{XDigit}*|\\.\\p{XDigit}+)(?:[pP][+-]?\\d+)?"
                    + "|(?:\\d+\\.?\\d*|\\.\\d+)(?:[eE][+-]?\\d+)?|(?i:infinity|inf|nan(?:\\(\\w*\\))?))");

    private final Lua lua;
    private final JsonLibrary.Settings settings;
    private final byte[] text;
    private final int end;
    private int at;

    /** A token that is none that a value begins with. */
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

    private int letter() {
        return at < end ? text[at] & 0xFF : 0;
    }

    private int skip() {
        while (at < end && (text[at] == ' ' || text[at] == '\t' || text[at] == '\n' || text[at] == '\r')) {
            at++;
        }
        return letter();
    }

    /** Something else should stand here. */
    private LuaError unexpected(String wanted) {
        int place = at;
        Object value = scalar();
        if (value != null) {
            found = value instanceof LuaString
                    ? "T_STRING"
                    : value instanceof Double ? "T_NUMBER" : value instanceof Boolean ? "T_BOOLEAN" : "T_NULL";
            foundAt = place;
        }
        return lua.error("Expected " + wanted + " but found " + found + " at character " + (foundAt + 1));
    }

    private @Nullable Object fail(String what, int place) {
        found = what;
        foundAt = place;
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
        int place = at;
        Object value = scalar();
        if (value == null) {
            at = place;
            throw unexpected("value");
        }
        return value;
    }

    private void checkDepth(int depth, int slots) {
        if (depth > settings.decodeDepth || slots > MOST_SLOTS) {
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
            int letter = skip();
            if (letter == ']') {
                at++;
                return list;
            } else if (letter != ',') {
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
            int place = at;
            Object key = skip() == '"' ? scalar() : null;
            if (key == null) {
                at = place;
                skip();
                throw unexpected("object key string");
            }
            if (skip() != ':') {
                throw unexpected("colon");
            }
            at++;
            object.put(key, value(depth, slots + 2));
            int letter = skip();
            if (letter == '}') {
                at++;
                return object;
            } else if (letter != ',') {
                throw unexpected("comma or object end");
            }
            at++;
        }
    }

    /** A value that is no table; null if there is none, but something that is {@link #found}. */
    private @Nullable Object scalar() {
        int first = letter();
        if (first == '"') {
            return string();
        } else if (first == '-' || first >= '0' && first <= '9') {
            return number();
        } else if (first == 't' && takes("true")) {
            return true;
        } else if (first == 'f' && takes("false")) {
            return false;
        } else if (first == 'n' && takes("null")) {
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
        } else if (settings.decodesInvalid == 1 && FOREIGN.matcher(ahead()).lookingAt()) {
            return number();
        }
        return fail("invalid token", at);
    }

    private boolean takes(String word) {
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
        return new String(text, at, Math.min(end - at, MOST_NUMBER), StandardCharsets.ISO_8859_1);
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
        if (settings.decodesInvalid == 0 && FOREIGN.matcher(rest).lookingAt()) {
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
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        all.write(text, from, to - from);
        int place = to;
        while (place < end && text[place] != '"') {
            if (text[place] != '\\') {
                all.write(text[place++]);
                continue;
            }
            int kind = place + 1 < end ? text[place + 1] : 0;
            int plain = kind == 0 ? -1 : LETTERS.indexOf(kind);
            if (plain >= 0) {
                all.write(MEANT.charAt(plain));
                place += 2;
            } else if (kind == 'u') {
                int used = unicode(place, all);
                if (used == 0) {
                    return fail("invalid unicode escape code", place);
                }
                place += used;
            } else {
                return fail("invalid escape code", place);
            }
        }
        if (place >= end) {
            return fail("unexpected end of string", end);
        }
        at = place + 1;
        return lua.string(all.toByteArray());
    }

    /** The number of four digits, or -1. */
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

    /** Writes a character that is escaped by its number, or by a pair of them; returns how many bytes that took, or 0. */
    private int unicode(int place, ByteArrayOutputStream out) {
        int code = digits(place + 2);
        if (code < 0) {
            return 0;
        }
        int used = 6;
        if (code >= 0xD800 && code <= 0xDFFF) {
            boolean isPair = place + 7 < end && text[place + 6] == '\\' && text[place + 7] == 'u';
            int low = isPair ? digits(place + 8) : -1;
            if (code >= 0xDC00 || low < 0xDC00 || low > 0xDFFF) {
                return 0;
            }
            code = Character.toCodePoint((char) code, (char) low);
            used = 12;
        }
        byte[] bytes = new String(Character.toChars(code)).getBytes(StandardCharsets.UTF_8);
        out.write(bytes, 0, bytes.length);
        return used;
    }
}
