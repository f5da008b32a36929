package io.cairn.server.command;

import java.nio.charset.StandardCharsets;

/**
 * Parses doubles as C's strtod does and formats them as Redis 8.6 does.
 *
 * <p>The parser accepts an optional sign followed by a decimal or hexadecimal number, or by {@code inf} or
 * {@code infinity} in any case.
 *
 * <p><i>Immutable.</i>
 */
public final class Doubles {
    private static final int EXACT_DIGITS = 15;
    private static final double MAX_PRINTED_AS_LONG = 0x1p62;

    private Doubles() {}

    /** The double in its {@linkplain ShortDecimal short form}, or {@code inf}, {@code -inf} or {@code nan}. */
    public static byte[] format(double value) {
        return text(value).getBytes(StandardCharsets.US_ASCII);
    }

    private static String text(double value) {
        if (Double.isNaN(value)) {
            return "nan";
        }
        if (Double.isInfinite(value)) {
            return value > 0 ? "inf" : "-inf";
        }
        if (value == Math.rint(value) && Math.abs(value) <= MAX_PRINTED_AS_LONG) {
            return value == 0 && 1 / value < 0 ? "-0" : Long.toString((long) value);
        }
        String magnitude = text(ShortDecimal.of(Math.abs(value)));
        return value < 0 ? "-" + magnitude : magnitude;
    }

    /** Chooses between plain and scientific notation by the thresholds of Redis. */
    private static String text(ShortDecimal decimal) {
        String digits = Long.toString(decimal.digits());
        int exponent = decimal.exponent();
        int point = digits.length() + exponent;
        if (exponent >= 0 && exponent <= 7) {
            return digits + "0".repeat(exponent);
        }
        if (exponent < 0 && (exponent > -7 || Math.abs(point - 1) < 4)) {
            return point > 0
                    ? digits.substring(0, point) + "." + digits.substring(point)
                    : "0." + "0".repeat(-point) + digits;
        }
        String fraction = digits.length() > 1 ? "." + digits.substring(1) : "";
        return digits.charAt(0) + fraction + (point > 0 ? "e+" : "e") + (point - 1);
    }

    /**
     * Parses the entire text as a double. Whitespace is not allowed.
     *
     * @throws CommandException if the text is not a valid float, is NaN or is out of range
     */
    public static double parse(byte[] text) {
        double value = parseOrNan(text);
        if (Double.isNaN(value)) {
            throw CommandException.notFloat();
        }
        return value;
    }

    /** Like {@link #parse}, but returns NaN instead of throwing. */
    public static double parseOrNan(byte[] text) {
        long whole = digits(text);
        if (whole >= 0) {
            return whole;
        }
        if (text.length == 0 || isBlank(text[0])) {
            return Double.NaN;
        }
        Scan scan = new Scan(text, 0);
        return scan.end == text.length && !scan.outOfRange ? scan.value : Double.NaN;
    }

    /** Fast path for most scores: the value of plain digits that a double holds exactly, or else -1. */
    private static long digits(byte[] text) {
        if (text.length == 0 || text.length > EXACT_DIGITS) {
            return -1;
        }
        long number = 0;
        for (byte b : text) {
            if (b < '0' || b > '9') {
                return -1;
            }
            number = number * 10 + b - '0';
        }
        return number;
    }

    /** Like {@link #parseOrNan}, but overflow yields an infinity and underflow yields 0. */
    public static double parseWide(byte[] text) {
        if (text.length == 0 || isBlank(text[0])) {
            return Double.NaN;
        }
        Scan scan = new Scan(text, 0);
        return scan.end == text.length ? scan.value : Double.NaN;
    }

    /**
     * Parses a range bound that starts at index {@code from}, or returns NaN. More lenient than {@link #parse}: leading
     * whitespace is skipped, empty text is 0, overflow yields an infinity, underflow yields 0, and a zero byte ends the
     * text.
     */
    public static double parseBound(byte[] text, int from) {
        int start = from;
        while (start < text.length && isBlank(text[start])) {
            start++;
        }
        Scan scan = new Scan(text, start);
        if (scan.end == start) {
            return from == text.length || text[from] == 0 ? 0 : Double.NaN;
        }
        return scan.end == text.length || text[scan.end] == 0 ? scan.value : Double.NaN;
    }

    /** Whether the text from index {@code from} on has neither a leading blank nor a hexadecimal prefix. */
    public static boolean isDecimal(byte[] text, int from) {
        int digits = from < text.length && (text[from] == '-' || text[from] == '+') ? from + 1 : from;
        boolean isHexadecimal = digits + 1 < text.length && (text[digits + 1] | 0x20) == 'x';
        return !isHexadecimal && (from == text.length || !isBlank(text[from]));
    }

    private static boolean isBlank(byte b) {
        return b == ' ' || (b >= '\t' && b <= '\r');
    }

    /** Scans the longest number at a position in the text, yielding its value and its end. */
    private static final class Scan {
        private final byte[] text;
        private double value = Double.NaN;
        private boolean outOfRange;
        private int end;

        Scan(byte[] text, int start) {
            this.text = text;
            this.end = start;
            int at = start;
            boolean negative = at < text.length && text[at] == '-';
            if (at < text.length && (text[at] == '-' || text[at] == '+')) {
                at++;
            }
            if (word(at, "infinity")) {
                infinite(negative, at + 8);
            } else if (word(at, "inf")) {
                infinite(negative, at + 3);
            } else if (word(at, "0x") && hexadecimal(at + 2, negative)) {
                return;
            } else {
                decimal(at, negative);
            }
        }

        private void infinite(boolean negative, int to) {
            value = negative ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
            end = to;
        }

        private boolean word(int at, String word) {
            if (text.length - at < word.length()) {
                return false;
            }
            for (int i = 0; i < word.length(); i++) {
                if (Character.toLowerCase((char) (text[at + i] & 0xFF)) != word.charAt(i)) {
                    return false;
                }
            }
            return true;
        }

        private void decimal(int from, boolean negative) {
            int whole = digits(from, 10);
            int at = whole;
            int fraction = 0;
            if (at < text.length && text[at] == '.') {
                at = digits(at + 1, 10);
                fraction = at - whole - 1;
            }
            if (whole - from + fraction == 0) {
                return;
            }
            boolean zero = isZero(from, at);
            at = exponent(at, 'e');
            set(new String(text, from, at - from, StandardCharsets.US_ASCII), negative, zero, at);
        }

        private boolean hexadecimal(int from, boolean negative) {
            int whole = digits(from, 16);
            int at = whole;
            int fraction = 0;
            if (at < text.length && text[at] == '.') {
                at = digits(at + 1, 16);
                fraction = at - whole - 1;
            }
            if (whole - from + fraction == 0) {
                return false;
            }
            boolean zero = isZero(from, at);
            int after = exponent(at, 'p');
            String number = new String(text, from, after - from, StandardCharsets.US_ASCII);
            set("0x" + number + (after == at ? "p0" : ""), negative, zero, after);
            return true;
        }

        private void set(String number, boolean negative, boolean zero, int to) {
            double parsed = Double.parseDouble(number);
            outOfRange = Double.isInfinite(parsed) || (parsed == 0 && !zero);
            value = negative ? -parsed : parsed;
            end = to;
        }

        private int digits(int from, int radix) {
            int at = from;
            while (at < text.length && Character.digit((char) (text[at] & 0xFF), radix) >= 0) {
                at++;
            }
            return at;
        }

        private boolean isZero(int from, int to) {
            for (int at = from; at < to; at++) {
                if (text[at] != '0' && text[at] != '.') {
                    return false;
                }
            }
            return true;
        }

        /** The index after the exponent that starts at {@code at}, or {@code at} if there is none. */
        private int exponent(int at, char mark) {
            if (at >= text.length || (text[at] | 0x20) != mark) {
                return at;
            }
            int first = at + 1;
            if (first < text.length && (text[first] == '-' || text[first] == '+')) {
                first++;
            }
            int after = digits(first, 10);
            return after == first ? at : after;
        }
    }
}
