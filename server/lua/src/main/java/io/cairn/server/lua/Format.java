package io.cairn.server.lua;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import org.jspecify.annotations.Nullable;

/** {@code string.format}, which formats numbers like C's printf. */
final class Format {
    private static final String FLAGS = "-+ #0";
    private static final int MAX_FLAGS = 5;
    private static final int WHOLE_FROM = 100; // strings of at least this many bytes are appended unchanged
    private static final int EXACT_DIGITS = 1100; // more digits than any double has

    private final String flags;
    private final int width;
    private final int precision; // -1 if not specified
    private final int kind;

    private Format(String flags, int width, int precision, int kind) {
        this.flags = flags;
        this.width = width;
        this.precision = precision;
        this.kind = kind;
    }

    static Object format(Lua lua, @Nullable Object[] args) {
        LuaString form = Arguments.string(lua, args, 1);
        LuaBuffer joined = new LuaBuffer(lua);
        int argument = 1;
        int at = 0;
        while (at < form.length()) {
            int ch = form.at(at++);
            if (ch != '%') {
                joined.add(ch);
                continue;
            } else if (at < form.length() && form.at(at) == '%') {
                joined.add(ch);
                at++;
                continue;
            }
            argument++;
            if (argument > args.length) {
                throw lua.badArgument(argument, "no value");
            }
            int flagged = at;
            while (at < form.length() && FLAGS.indexOf(form.at(at)) >= 0) {
                at++;
            }
            if (at - flagged > MAX_FLAGS) {
                throw lua.error("invalid format (repeated flags)");
            }
            String flags = form.part(flagged, at).latin();
            int digits = digits(form, at);
            int width = number(form, at, digits);
            at = digits;
            int precision = -1;
            if (at < form.length() && form.at(at) == '.') {
                at++;
                digits = digits(form, at);
                precision = number(form, at, digits);
                at = digits;
            }
            if (at < form.length() && isDigit(form.at(at))) {
                throw lua.error("invalid format (width or precision too long)");
            }
            int kind = at < form.length() ? form.at(at++) : 0;
            add(lua, joined, new Format(flags, width, precision, kind), args, argument);
            lua.work(10);
        }
        return joined.string();
    }

    private static boolean isDigit(int ch) {
        return ch >= '0' && ch <= '9';
    }

    /** The index after at most two digits. */
    private static int digits(LuaString form, int from) {
        int at = from;
        while (at < form.length() && at < from + 2 && isDigit(form.at(at))) {
            at++;
        }
        return at;
    }

    private static int number(LuaString form, int from, int to) {
        return from == to ? 0 : Integer.parseInt(form.part(from, to).latin());
    }

    private static void add(Lua lua, LuaBuffer joined, Format format, @Nullable Object[] args, int argument) {
        switch (format.kind) {
            case 'c' -> {
                int ch = Arguments.small(lua, args, argument) & 0xFF;
                joined.add(cut(
                        format.padded("", LuaString.of(new byte[] {(byte) ch}).latin(), false)));
            }
            case 'd', 'i' -> {
                long value = Conversions.integer(Arguments.number(lua, args, argument));
                String digits = value == Long.MIN_VALUE ? "9223372036854775808" : Long.toString(Math.abs(value));
                joined.add(format.integer(value < 0 ? "-" : format.plus(), digits, value == 0));
            }
            case 'o', 'u', 'x', 'X' -> {
                long value = Conversions.unsigned(Arguments.number(lua, args, argument));
                joined.add(format.unsigned(value));
            }
            case 'e', 'E', 'f', 'g', 'G' -> joined.add(format.real(Arguments.number(lua, args, argument)));
            case 'q' -> quote(joined, Arguments.string(lua, args, argument));
            case 's' -> {
                LuaString text = Arguments.string(lua, args, argument);
                if (format.precision < 0 && text.length() >= WHOLE_FROM) {
                    joined.add(text);
                } else {
                    String shown = cut(text).latin();
                    if (format.precision >= 0 && format.precision < shown.length()) {
                        shown = shown.substring(0, format.precision);
                    }
                    joined.add(format.padded("", shown, false));
                }
            }
            default ->
                throw lua.error("invalid option '%" + (format.kind == 0 ? "" : (char) format.kind) + "' to 'format'");
        }
    }

    /** Truncates at the first zero byte, like a C string. */
    private static LuaString cut(LuaString text) {
        int zero = text.latin().indexOf(0);
        return zero < 0 ? text : text.part(0, zero);
    }

    private static void quote(LuaBuffer joined, LuaString text) {
        joined.add('"');
        for (int i = 0; i < text.length(); i++) {
            int ch = text.at(i);
            switch (ch) {
                case '"', '\\', '\n' -> {
                    joined.add('\\');
                    joined.add(ch);
                }
                case '\r' -> joined.add(LuaString.latin("\\r"));
                case 0 -> joined.add(LuaString.latin("\\000"));
                default -> joined.add(ch);
            }
        }
        joined.add('"');
    }

    private boolean has(char flag) {
        return flags.indexOf(flag) >= 0;
    }

    private String plus() {
        return has('+') ? "+" : has(' ') ? " " : "";
    }

    private LuaString padded(String sign, String text, boolean withZeros) {
        int missing = width - sign.length() - text.length();
        if (missing <= 0) {
            return LuaString.latin(sign + text);
        } else if (has('-')) {
            return LuaString.latin(sign + text + " ".repeat(missing));
        }
        return LuaString.latin(
                withZeros && has('0') ? sign + "0".repeat(missing) + text : " ".repeat(missing) + sign + text);
    }

    private LuaString integer(String sign, String digits, boolean isZero) {
        String shown = precision == 0 && isZero ? "" : digits;
        shown = "0".repeat(Math.max(0, precision - shown.length())) + shown;
        return padded(sign, shown, precision < 0);
    }

    private LuaString unsigned(long value) {
        String digits = switch (kind) {
            case 'o' -> Long.toOctalString(value);
            case 'u' -> Long.toUnsignedString(value);
            case 'x' -> Long.toHexString(value);
            default -> Long.toHexString(value).toUpperCase(java.util.Locale.ROOT);
        };
        String sign = has('#') && value != 0 && (kind == 'x' || kind == 'X') ? "0" + (char) kind : "";
        if (has('#') && kind == 'o' && precision <= digits.length()) {
            digits = value == 0 ? digits : "0" + digits;
        }
        return integer(sign, digits, value == 0 && !(has('#') && kind == 'o'));
    }

    // ---- floating-point numbers

    private LuaString real(double value) {
        boolean isNegative = Double.doubleToRawLongBits(value) < 0;
        String sign = isNegative ? "-" : plus();
        boolean isUpper = kind == 'E' || kind == 'G';
        if (!Double.isFinite(value)) {
            String text = !Double.isNaN(value) ? "inf" : "nan";
            return padded(sign, isUpper ? text.toUpperCase(java.util.Locale.ROOT) : text, false);
        }
        int digits = precision < 0 ? 6 : precision;
        BigDecimal exact = new BigDecimal(Math.abs(value));
        String text = switch (kind) {
            case 'f' -> fixed(exact, digits);
            case 'e', 'E' -> scientific(exact, digits);
            default -> general(exact, Math.max(digits, 1));
        };
        return padded(sign, isUpper ? text.toUpperCase(java.util.Locale.ROOT) : text, true);
    }

    private String fixed(BigDecimal value, int digits) {
        String text = value.setScale(digits, RoundingMode.HALF_EVEN).toPlainString();
        return has('#') && digits == 0 ? text + "." : text;
    }

    private String scientific(BigDecimal value, int digits) {
        BigDecimal rounded = value.round(new MathContext(digits + 1, RoundingMode.HALF_EVEN));
        String all = rounded.unscaledValue().toString();
        int exponent = rounded.signum() == 0 ? 0 : all.length() - 1 - rounded.scale();
        String rest = all.substring(1) + "0".repeat(Math.max(0, Math.min(EXACT_DIGITS, digits + 1 - all.length())));
        StringBuilder text = new StringBuilder().append(all.charAt(0));
        if (digits > 0 || has('#')) {
            text.append('.').append(rest, 0, digits);
        }
        return Conversions.exponent(text, exponent).toString();
    }

    private String general(BigDecimal value, int digits) {
        BigDecimal rounded = value.round(new MathContext(digits, RoundingMode.HALF_EVEN));
        String text = Conversions.general(rounded, digits, has('#'));
        if (has('#') && text.indexOf('.') < 0) {
            int exponent = text.indexOf('e');
            return exponent < 0 ? text + "." : text.substring(0, exponent) + "." + text.substring(exponent);
        }
        return text;
    }
}
