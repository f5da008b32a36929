package io.cairn.server.lua;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Conversions between numbers, strings and type names that match Lua's C implementation on x86-64. */
final class Conversions {
    private static final int DIGITS = 14;
    private static final double WHOLE = 1e14; // from here on, integers have more digits than are printed
    private static final double TWO_TO_63 = 0x1p63;
    private static final MathContext ROUNDED = new MathContext(DIGITS, RoundingMode.HALF_EVEN);
    static final double MINUS_NAN = Double.longBitsToDouble(0xFFF8000000000000L);
    private static final int SMALL = 256;
    private static final LuaString[] INTEGERS = new LuaString[SMALL];

    static {
        for (int i = 0; i < SMALL; i++) {
            INTEGERS[i] = LuaString.latin(Integer.toString(i));
        }
    }

    private Conversions() {}

    static String type(@Nullable Object value) {
        if (value == null) {
            return "nil";
        } else if (value instanceof LuaString) {
            return "string";
        } else if (value instanceof Double) {
            return "number";
        } else if (value instanceof LuaTable) {
            return "table";
        } else if (value instanceof Boolean) {
            return "boolean";
        } else if (value instanceof LuaFunction) {
            return "function";
        } else if (value instanceof Coroutine) {
            return "thread";
        }
        return "userdata";
    }

    /** A human-readable description of a value. */
    static String describe(@Nullable Object value) {
        return value instanceof LuaString || value instanceof Double ? String.valueOf(string(value)) : type(value);
    }

    static boolean isTrue(@Nullable Object value) {
        return value != null && !value.equals(false);
    }

    /** Coerces a string or number to a string; null for other values. */
    static @Nullable LuaString string(@Nullable Object value) {
        if (value instanceof LuaString string) {
            return string;
        }
        return value instanceof Double number ? string(number.doubleValue()) : null;
    }

    static LuaString string(double number) {
        int small = (int) number;
        if (small == number && small >= 0 && small < SMALL && (small != 0 || 1 / number > 0)) {
            return INTEGERS[small];
        }
        return LuaString.latin(text(number));
    }

    /** Formats a number with at most 14 significant digits. */
    static String text(double number) {
        if (number == (long) number && Math.abs(number) < WHOLE) {
            return number == 0 && 1 / number < 0 ? "-0" : Long.toString((long) number);
        } else if (!Double.isFinite(number)) {
            return nonFinite(number);
        }
        return general(new BigDecimal(number).round(ROUNDED), DIGITS, false);
    }

    /** Formats an infinity or NaN. The sign of a NaN depends on the CPU. */
    static String nonFinite(double number) {
        String sign = Double.doubleToRawLongBits(number) < 0 ? "-" : "";
        return sign + (!Double.isNaN(number) ? "inf" : "nan");
    }

    /** Formats an already rounded number like C's %g. */
    static String general(BigDecimal rounded, int precision, boolean keepsZeros) {
        String digits = rounded.unscaledValue().abs().toString();
        int exponent = rounded.signum() == 0 ? 0 : digits.length() - 1 - rounded.scale();
        if (keepsZeros) {
            digits = digits + "0".repeat(Math.max(0, precision - digits.length()));
        } else {
            int end = digits.length();
            while (end > 1 && digits.charAt(end - 1) == '0') {
                end--;
            }
            digits = digits.substring(0, end);
        }
        StringBuilder text = new StringBuilder(rounded.signum() < 0 ? "-" : "");
        if (exponent < -4 || exponent >= precision) {
            text.append(digits, 0, 1);
            if (digits.length() > 1) {
                text.append('.').append(digits, 1, digits.length());
            }
            return exponent(text, exponent).toString();
        } else if (exponent < 0) {
            return text.append("0.")
                    .append("0".repeat(-exponent - 1))
                    .append(digits)
                    .toString();
        } else if (digits.length() <= exponent + 1) {
            return text.append(digits)
                    .append("0".repeat(exponent + 1 - digits.length()))
                    .toString();
        }
        return text.append(digits, 0, exponent + 1)
                .append('.')
                .append(digits, exponent + 1, digits.length())
                .toString();
    }

    static StringBuilder exponent(StringBuilder text, int exponent) {
        text.append('e').append(exponent < 0 ? '-' : '+');
        return text.append(Math.abs(exponent) < 10 ? "0" : "").append(Math.abs(exponent));
    }

    /** Coerces a number or numeric string to a number; null for other values. */
    static @Nullable Double number(@Nullable Object value) {
        if (value instanceof Double number) {
            return number;
        }
        return value instanceof LuaString string ? number(string) : null;
    }

    static @Nullable Double number(LuaString text) {
        byte[] bytes = text.bytes();
        int from = 0;
        int to = 0;
        while (to < bytes.length && bytes[to] != 0) {
            to++; // a C string ends at the first zero byte
        }
        while (from < to && isSpace(bytes[from])) {
            from++;
        }
        while (to > from && isSpace(bytes[to - 1])) {
            to--;
        }
        if (from == to || (to - from > 1000 && !hasOnlyDigits(bytes, from, to))) {
            return null;
        }
        long whole = 0;
        if (to - from <= 15) {
            int i = from;
            while (i < to && bytes[i] >= '0' && bytes[i] <= '9') {
                whole = whole * 10 + bytes[i++] - '0';
            }
            if (i == to) {
                return (double) whole;
            }
        }
        return parse(new String(bytes, from, to - from, StandardCharsets.ISO_8859_1));
    }

    private static boolean hasOnlyDigits(byte[] bytes, int from, int to) {
        for (int i = from; i < to; i++) {
            if (!((bytes[i] >= '0' && bytes[i] <= '9') || ".eE+-xXabcdfABCDF".indexOf(bytes[i]) >= 0)) {
                return false;
            }
        }
        return true;
    }

    /** Parses the entire text like C's strtod, including infinities and hexadecimal floats. */
    private static @Nullable Double parse(String text) {
        int at = text.charAt(0) == '-' || text.charAt(0) == '+' ? 1 : 0;
        boolean isMinus = text.charAt(0) == '-';
        String rest = text.substring(at);
        if (rest.isEmpty()) {
            return null;
        }
        char first = rest.charAt(0);
        if (rest.startsWith("0x") || rest.startsWith("0X")) {
            Double value = hexadecimal(rest.substring(2));
            return value == null ? null : (Double) (isMinus ? -value : value);
        } else if (first == 'i' || first == 'I') {
            boolean isInfinite = rest.equalsIgnoreCase("inf") || rest.equalsIgnoreCase("infinity");
            return isInfinite ? (Double) (isMinus ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY) : null;
        } else if (first == 'n' || first == 'N') {
            boolean isNan = rest.equalsIgnoreCase("nan") || rest.matches("(?i)nan\\([0-9a-z_]*\\)");
            return isNan ? (Double) (isMinus ? MINUS_NAN : Double.NaN) : null;
        } else if (first != '.' && (first < '0' || first > '9')) {
            return null;
        }
        char last = rest.charAt(rest.length() - 1);
        if (last != '.' && (last < '0' || last > '9')) {
            return null; // Java would accept a type suffix
        }
        try {
            return Double.valueOf(text);
        } catch (NumberFormatException e) {
            return null;
        }
    }

    private static @Nullable Double hexadecimal(String digits) {
        int exponentAt = Math.max(digits.indexOf('p'), digits.indexOf('P'));
        String mantissa = exponentAt < 0 ? digits : digits.substring(0, exponentAt);
        String exponent = exponentAt < 0 ? "0" : digits.substring(exponentAt + 1);
        if (mantissa.isEmpty() || mantissa.equals(".") || !mantissa.matches("[0-9a-fA-F]*\\.?[0-9a-fA-F]*")) {
            return null;
        }
        try {
            return Double.valueOf("0x" + mantissa + "p" + exponent);
        } catch (NumberFormatException e) {
            return null;
        }
    }

    static boolean isSpace(int ch) {
        return ch == ' ' || (ch >= '\t' && ch <= '\r');
    }

    /** Truncates to 64 bits. A number out of range becomes {@code Long.MIN_VALUE}. */
    static long integer(double number) {
        return number >= -TWO_TO_63 && number < TWO_TO_63 ? (long) number : Long.MIN_VALUE;
    }

    /** Converts a number to an unsigned 64-bit integer. */
    static long unsigned(double number) {
        return number >= TWO_TO_63 ? integer(number - TWO_TO_63) ^ Long.MIN_VALUE : integer(number);
    }
}
