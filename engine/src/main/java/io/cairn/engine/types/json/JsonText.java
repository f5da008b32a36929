package io.cairn.engine.types.json;

import java.nio.charset.StandardCharsets;

/**
 * Scans and edits stored text: canonical JSON in which a reference may stand for a value.
 *
 * <p>A reference is the byte 1, 2 or 3 for an array, an object or a string, followed by a row ID in hexadecimal. It is
 * skipped like a number, and is easy to find, because canonical text has no other control characters. An <em>item</em>
 * is an element of an array, or a member of an object together with its name.
 *
 * <p><i>Immutable.</i>
 */
public final class JsonText {
    /** The opening bytes of the values that the references 1, 2 and 3 stand for. */
    private static final String REFERENCED = " [{\"";

    private static final String ESCAPED = "\"\\\b\f\n\r\t";
    private static final String ESCAPES = "\"\\bfnrt";
    private static final int UNICODE_ESCAPE_BYTES = 6;

    private JsonText() {}

    /** Returns the end of the value that starts at {@code at}, or -1 if it is open at {@code limit}. */
    static int skip(byte[] text, int at, int limit) {
        byte first = text[at];
        if (first == '"') {
            return skipString(text, at, limit);
        }
        if (first != '[' && first != '{') {
            while (at < limit && text[at] != ',' && text[at] != ']' && text[at] != '}') {
                at++;
            }
            return at;
        }
        for (int depth = 0; at >= 0 && at < limit; ) {
            byte b = text[at];
            at = b == '"' ? skipString(text, at, limit) : at + 1;
            if (b == '[' || b == '{') {
                depth++;
            } else if ((b == ']' || b == '}') && --depth == 0) {
                return at;
            }
        }
        return -1;
    }

    /** Returns the index after the string that starts at {@code at}, or -1 if it is open at {@code limit}. */
    public static int skipString(byte[] text, int at, int limit) {
        for (int i = at + 1; i < limit; i++) {
            byte b = text[i];
            if (b == '"') {
                return i + 1;
            }
            if (b == '\\') {
                i++;
            }
        }
        return -1;
    }

    /** Returns the start of the value of the item at {@code at}, in a container with the given opening byte. */
    static int skipName(byte opening, byte[] text, int at, int limit) {
        return opening == '{' ? skipString(text, at, limit) + 1 : at;
    }

    /** Returns the index after the item at {@code at} and the comma or closing bracket that follows it. */
    static int skipItem(byte opening, byte[] text, int at, int limit) {
        int end = skip(text, skipName(opening, text, at, limit), limit);
        if (end < at) {
            throw new IllegalStateException("stored JSON text is truncated");
        }
        return end + 1;
    }

    /** Within a string, returns the first boundary between characters from {@code limit} on, or its closing quote. */
    static int skipCharacters(byte[] text, int at, int limit) {
        while (text[at] != '"' && (at < limit || (text[at] & 0xC0) == 0x80)) {
            at += encodedBytes(text, at);
        }
        return at;
    }

    private static int encodedBytes(byte[] text, int at) {
        return text[at] != '\\' ? 1 : text[at + 1] == 'u' ? UNICODE_ESCAPE_BYTES : 2;
    }

    /** Returns the number of items of a container, or the number of UTF-8 bytes of a string. */
    static int count(byte[] text, int from, int to) {
        int count = 0;
        for (int at = from + 1; at < to - 1; count++) {
            at = text[from] == '"' ? at + encodedBytes(text, at) : skipItem(text[from], text, at, to);
        }
        return count;
    }

    /**
     * Returns a container in which {@code items}, separated by commas, replace those from {@code first} to {@code end}
     * (exclusive). For a string, it appends the characters {@code items}.
     */
    static byte[] splice(byte[] text, int from, int to, long first, long end, byte[] items) {
        byte opening = text[from];
        TextBuffer result = new TextBuffer(to - from + items.length + 1L);
        if (opening == '"') {
            return result.add(text, from, to - 1).add(items).add('"').toArray();
        }
        int cut = from + 1;
        for (long i = 0; i < first; i++) {
            cut = skipItem(opening, text, cut, to);
        }
        int rest = cut;
        for (long i = first; i < end; i++) {
            rest = skipItem(opening, text, rest, to);
        }
        result.add(text, from, Math.max(from + 1, cut - 1));
        addItems(result, items, 0, items.length);
        addItems(result, text, rest, to - 1);
        return result.add(text[to - 1]).toArray();
    }

    /** Appends items, if there are any, to a buffer that starts with the opening byte of a container. */
    static void addItems(TextBuffer container, byte[] text, int from, int to) {
        if (from < to) {
            if (container.length() > 1) {
                container.add(',');
            }
            container.add(text, from, to);
        }
    }

    static byte closing(byte opening) {
        return (byte) (opening == '[' ? ']' : opening == '{' ? '}' : '"');
    }

    // ---- references

    static boolean isReference(byte first) {
        return (first & 0xE0) == 0;
    }

    /** Returns the index of the next reference, or {@code to} if there is none. */
    static int findReference(byte[] text, int at, int to) {
        while (at < to && !isReference(text[at])) {
            at++;
        }
        return at;
    }

    static byte[] reference(byte opening, long id) {
        return ((char) REFERENCED.indexOf(opening) + Long.toHexString(id)).getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns the first byte that a value has when its reference, if it is one, is resolved. */
    static byte opening(byte first) {
        return isReference(first) ? (byte) REFERENCED.charAt(first) : first;
    }

    // ---- strings

    /** Returns the canonical text of a string, which must be valid UTF-8. */
    public static byte[] quote(byte[] utf8) {
        TextBuffer text = new TextBuffer(utf8.length + 2L).add('"');
        for (byte b : utf8) {
            addEscaped(text, b & 0xFF);
        }
        return text.add('"').toArray();
    }

    /** Appends one byte of a string. */
    static void addEscaped(TextBuffer text, int b) {
        if (b >= ' ' && b != '"' && b != '\\') {
            text.add(b);
        } else if (ESCAPED.indexOf(b) >= 0) {
            text.add('\\').add(ESCAPES.charAt(ESCAPED.indexOf(b)));
        } else {
            text.addAscii("\\u00").add(Character.forDigit(b >> 4, 16)).add(Character.forDigit(b & 15, 16));
        }
    }

    /** Returns the UTF-8 bytes of a string, given its canonical text. */
    public static byte[] unquote(byte[] text, int from, int to) {
        TextBuffer utf8 = new TextBuffer(to - from - 2);
        for (int at = from + 1; at < to - 1; at += encodedBytes(text, at)) {
            if (text[at] != '\\') {
                utf8.add(text[at]);
            } else if (text[at + 1] == 'u') {
                utf8.add(Character.digit(text[at + 4], 16) << 4 | Character.digit(text[at + 5], 16));
            } else {
                utf8.add(ESCAPED.charAt(ESCAPES.indexOf(text[at + 1])));
            }
        }
        return utf8.toArray();
    }
}
