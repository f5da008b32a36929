package io.cairn.server.command;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Parses integer arguments as strictly as Redis does.
 *
 * <p>An integer has an optional minus sign, no plus sign, leading zeros or whitespace, and fits in 64 bits.
 *
 * <p><i>Immutable.</i>
 */
public final class Numbers {
    private static final int LONG_DIGITS = 20;

    private Numbers() {}

    /** Whether the bytes are a canonical 64-bit integer. */
    public static boolean isLong(byte[] text) {
        if (text.length == 0 || text.length > LONG_DIGITS) {
            return false;
        }
        return parseLongOr(text, 1) != 1 || parseLongOr(text, 2) == 1;
    }

    /**
     * Parses an integer.
     *
     * @throws CommandException "value is not an integer or out of range"
     */
    public static long parseLong(byte[] text) {
        long value = parseLongOr(text, 1);
        if (value == 1 && parseLongOr(text, 2) != 1) {
            throw CommandException.notInteger();
        }
        return value;
    }

    /** Parses an integer, or returns {@code otherwise} if the text is invalid. */
    public static long parseLongOr(byte[] text, long otherwise) {
        int length = text.length;
        if (length == 0 || length > LONG_DIGITS) {
            return otherwise;
        }
        if (length == 1 && text[0] == '0') {
            return 0;
        }
        boolean negative = text[0] == '-';
        int at = negative ? 1 : 0;
        if (at == length || text[at] < '1' || text[at] > '9') {
            return otherwise;
        }
        long value = 0; // negated, so that the smallest long fits
        for (; at < length; at++) {
            int digit = text[at] - '0';
            if (digit < 0 || digit > 9) {
                return otherwise;
            }
            if (value < Long.MIN_VALUE / 10 || (value == Long.MIN_VALUE / 10 && digit > 8)) {
                return otherwise;
            }
            value = value * 10 - digit;
        }
        if (!negative && value == Long.MIN_VALUE) {
            return otherwise;
        }
        return negative ? value : -value;
    }

    /** Formats an integer in decimal. */
    public static byte[] bytes(long value) {
        return Long.toString(value).getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * An unsigned 64-bit integer, or null. A negative long is refused; otherwise the syntax is that of C's strtoull.
     */
    public static @Nullable Long parseUnsignedOrNull(byte[] text) {
        if (isLong(text)) {
            long value = parseLong(text);
            return value < 0 ? null : Long.valueOf(value);
        }
        int at = 0;
        while (at < text.length && (text[at] == ' ' || (text[at] >= '\t' && text[at] <= '\r'))) {
            at++;
        }
        boolean negative = at < text.length && text[at] == '-';
        if (negative || (at < text.length && text[at] == '+')) {
            at++;
        }
        String digits = new String(text, at, text.length - at, StandardCharsets.ISO_8859_1);
        if (digits.isEmpty() || !digits.chars().allMatch(c -> c >= '0' && c <= '9')) {
            return null;
        }
        try {
            long value = Long.parseUnsignedLong(digits);
            return negative ? -value : value;
        } catch (NumberFormatException e) {
            return null; // more than 64 bits
        }
    }
}
