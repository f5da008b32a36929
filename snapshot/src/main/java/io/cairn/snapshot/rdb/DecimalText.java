package io.cairn.snapshot.rdb;

import java.nio.charset.StandardCharsets;

/** Converts between numbers and their canonical decimal text. */
final class DecimalText {
    /** The result for text that is not a canonical integer. It is outside the 32-bit range. */
    static final long NONE = Long.MIN_VALUE;

    private static final byte[] MIN = "-9223372036854775808".getBytes(StandardCharsets.US_ASCII);

    private DecimalText() {}

    /** The decimal text of a number. */
    static byte[] text(long value) {
        if (value == Long.MIN_VALUE) {
            return MIN.clone();
        }
        long rest = Math.abs(value);
        int digits = digits(rest);
        int sign = value < 0 ? 1 : 0;
        byte[] text = new byte[digits + sign];
        for (int at = text.length - 1; at >= sign; at--) {
            text[at] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
        if (sign == 1) {
            text[0] = '-';
        }
        return text;
    }

    private static int digits(long value) {
        int digits = 1;
        for (long rest = value; rest >= 10; rest /= 10) {
            digits++;
        }
        return digits;
    }

    /** Parses a canonical integer of at most 11 characters; returns {@link #NONE} for any other text. */
    static long parse(byte[] text) {
        int length = text.length;
        if (length == 0 || length > 11) {
            return NONE;
        }
        int at = text[0] == '-' ? 1 : 0;
        // "-", "-0" and leading zeros are not canonical.
        if (at == length || (text[at] == '0' && length > 1)) {
            return NONE;
        }
        long value = 0;
        for (int i = at; i < length; i++) {
            int digit = text[i] - '0';
            if (digit < 0 || digit > 9) {
                return NONE;
            }
            value = value * 10 + digit;
        }
        return at == 1 ? -value : value;
    }

    /** Parses a score: a decimal number, {@code inf} or {@code -inf}. NaN and any other text is rejected. */
    static double score(byte[] text) throws BadEncodingException {
        String string = new String(text, StandardCharsets.ISO_8859_1);
        switch (string) {
            case "inf", "+inf" -> {
                return Double.POSITIVE_INFINITY;
            }
            case "-inf" -> {
                return Double.NEGATIVE_INFINITY;
            }
            default -> {
                // Double.parseDouble also accepts whitespace, type suffixes, hexadecimal and names such as NaN.
                for (byte b : text) {
                    if ((b < '0' || b > '9') && b != '.' && b != '-' && b != '+' && b != 'e' && b != 'E') {
                        throw new BadEncodingException("score is not a number");
                    }
                }
                try {
                    return Double.parseDouble(string);
                } catch (NumberFormatException e) {
                    throw new BadEncodingException("score is not a number");
                }
            }
        }
    }
}
