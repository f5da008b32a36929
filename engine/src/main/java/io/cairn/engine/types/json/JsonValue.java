package io.cairn.engine.types.json;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * One value, as a range of stored text. A container or a string may be or contain references ({@link JsonText}), so its
 * contents are read through its {@link Document}.
 *
 * <p><i>Immutable.</i>
 */
@SuppressWarnings("ArrayRecordComponent") // a view, which is never compared
public record JsonValue(byte[] bytes, int from, int to) {
    /** The types that JSON.TYPE tells apart. */
    public enum Kind {
        NULL,
        BOOLEAN,
        INTEGER,
        NUMBER,
        STRING,
        ARRAY,
        OBJECT;

        /** Returns the name in replies. */
        public String typeName() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Returns the value that a whole array of canonical text holds. */
    public static JsonValue of(byte[] text) {
        return new JsonValue(text, 0, text.length);
    }

    /** Returns the value with the given canonical ASCII text. */
    public static JsonValue of(String text) {
        return of(text.getBytes(StandardCharsets.US_ASCII));
    }

    /** Returns the value that starts at an index of stored text. */
    static JsonValue at(byte[] text, int from, int limit) {
        return new JsonValue(text, from, JsonText.skip(text, from, limit));
    }

    /** Returns the type. */
    public Kind kind() {
        return switch (opening()) {
            case 'n' -> Kind.NULL;
            case 't', 'f' -> Kind.BOOLEAN;
            case '"' -> Kind.STRING;
            case '[' -> Kind.ARRAY;
            case '{' -> Kind.OBJECT;
            default -> hasOnlyDigits() ? Kind.INTEGER : Kind.NUMBER;
        };
    }

    private boolean hasOnlyDigits() {
        for (int at = from; at < to; at++) {
            if (bytes[at] == '.' || bytes[at] == 'e') {
                return false;
            }
        }
        return true;
    }

    /** Returns whether this is an array or an object. */
    public boolean isContainer() {
        return opening() == '[' || opening() == '{';
    }

    /** Returns whether this is a number, with or without a fraction. */
    public boolean isNumber() {
        return bytes[from] == '-' || (bytes[from] >= '0' && bytes[from] <= '9');
    }

    /** Returns whether this is {@code true}. */
    public boolean isTrue() {
        return bytes[from] == 't';
    }

    /** Returns whether this is an integer in the signed 64-bit range. */
    public boolean isLong() {
        // Larger integers are unsigned, and negative when their bits are read as a long.
        return kind() == Kind.INTEGER && (length() < 19 || bytes[from] == '-' || Long.parseUnsignedLong(ascii()) >= 0);
    }

    /** Returns the number, which must be {@linkplain #isLong a long}. */
    public long asLong() {
        return Long.parseLong(ascii());
    }

    /** Returns the nearest double to the number. */
    public double asDouble() {
        return Double.parseDouble(ascii());
    }

    /** Returns the length of the stored text, in which a reference counts as a few bytes. */
    public int length() {
        return to - from;
    }

    /** Returns whether this is a reference to a value in pages. */
    public boolean isPaged() {
        return JsonText.isReference(bytes[from]);
    }

    /** Returns the row ID of a reference. */
    long id() {
        return Long.parseLong(new String(bytes, from + 1, length() - 1, StandardCharsets.US_ASCII), 16);
    }

    byte opening() {
        return JsonText.opening(bytes[from]);
    }

    private String ascii() {
        return new String(bytes, from, length(), StandardCharsets.US_ASCII);
    }
}
