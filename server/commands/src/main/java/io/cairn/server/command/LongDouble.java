package io.cairn.server.command;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reproduces the results of INCRBYFLOAT, HINCRBYFLOAT and INCREX exactly. Redis computes them in the 80-bit floating-point
 * format of x86 (64-bit significand), which Java lacks, and prints them with 17 decimal places.
 *
 * <p>A value is exactly {@code significand * 2^exponent} and is representable in that format. An infinite operand makes
 * the sum invalid.
 *
 * <p><i>Immutable.</i>
 */
public final class LongDouble {
    private static final int SIGNIFICAND_BITS = 64;
    private static final int MAX_BITS = 16384;
    private static final int MIN_EXPONENT = -16445;
    private static final int SHOWN_DIGITS = 17;
    private static final int MAX_TEXT_BYTES = 5 * 1024;

    /** The largest decimal exponent (times four for binary) that digits of the allowed length can compensate for. */
    private static final int MAX_POWER = 20_000;

    private static final String NO_FLOAT = "ERR value is not a valid float";
    private static final BigInteger SHOWN_UNIT = BigInteger.TEN.pow(SHOWN_DIGITS);
    private static final Pattern DECIMAL = Pattern.compile("([+-]?)(\\d*)\\.?(\\d*)(?:[eE]([+-]?\\d+))?");
    private static final Pattern HEX =
            Pattern.compile("([+-]?)0[xX]([0-9a-fA-F]*)\\.?([0-9a-fA-F]*)(?:[pP]([+-]?\\d+))?");
    private static final Pattern INFINITE = Pattern.compile("[+-]?inf(inity)?");

    /** The largest finite number. */
    public static final LongDouble MAX = new LongDouble(
            BigInteger.ONE.shiftLeft(SIGNIFICAND_BITS).subtract(BigInteger.ONE), MAX_BITS - SIGNIFICAND_BITS);

    private final BigInteger significand;
    private final int exponent;

    private LongDouble(BigInteger significand, int exponent) {
        this.significand = significand;
        this.exponent = exponent;
    }

    /**
     * Adds two numbers given as text and formats the sum.
     *
     * @throws CommandException if an operand is not a number or the sum is not finite
     */
    public static byte[] sum(byte[] value, byte[] increment) {
        return sum(value, increment, NO_FLOAT);
    }

    /** Like {@link #sum(byte[], byte[])}, with a custom error for a stored value that is not a number. */
    public static byte[] sum(byte[] value, byte[] increment, String invalidValue) {
        LongDouble left = parse(value, invalidValue);
        LongDouble right = parse(increment, NO_FLOAT);
        LongDouble sum = left == null || right == null ? null : left.plus(right);
        if (sum == null || sum.isTooLarge()) {
            throw new CommandException("ERR increment would produce NaN or Infinity");
        }
        return sum.format();
    }

    /** Whether the text is a number (an infinity too) that these commands accept. */
    public static boolean isNumber(byte[] value) {
        try {
            parse(value, NO_FLOAT);
            return true;
        } catch (CommandException e) {
            return false;
        }
    }

    /** Whether the text is an infinity. */
    public static boolean isInfinite(byte[] value) {
        String text = new String(value, StandardCharsets.ISO_8859_1);
        return INFINITE.matcher(text.toLowerCase(Locale.ROOT)).matches();
    }

    // ---- parsing

    /** Parses a number. An infinity becomes one that {@linkplain #isTooLarge is too large}. */
    public static LongDouble of(byte[] text, String error) {
        LongDouble finite = parse(text, error);
        return finite != null ? finite : new LongDouble(BigInteger.valueOf(text[0] == '-' ? -1 : 1), MAX_BITS);
    }

    /** The number, or null for an infinity. */
    private static @Nullable LongDouble parse(byte[] bytes, String error) {
        if (bytes.length == 0 || bytes.length >= MAX_TEXT_BYTES) {
            throw new CommandException(error);
        }
        if (isInfinite(bytes)) {
            return null;
        }
        String text = new String(bytes, StandardCharsets.ISO_8859_1);
        Matcher decimal = DECIMAL.matcher(text);
        LongDouble value = decimal.matches() ? ofDecimal(decimal, error) : ofHex(text, error);
        if (value.isTooLarge()) {
            throw new CommandException(error);
        }
        return value;
    }

    private static LongDouble ofDecimal(Matcher number, String error) {
        BigInteger digits = digits(number, 10, error);
        int power = power(number, number.group(3).length(), MAX_POWER, digits, error);
        BigInteger scale = BigInteger.TEN.pow(Math.abs(power));
        return power < 0 ? ofFraction(digits, scale, error) : ofFraction(digits.multiply(scale), BigInteger.ONE, error);
    }

    private static LongDouble ofHex(String text, String error) {
        Matcher number = HEX.matcher(text);
        if (!number.matches()) {
            throw new CommandException(error);
        }
        BigInteger digits = digits(number, 16, error);
        int power = power(number, 4 * number.group(3).length(), 4 * MAX_POWER, digits, error);
        return power < 0
                ? ofFraction(digits, BigInteger.ONE.shiftLeft(-power), error)
                : ofFraction(digits.shiftLeft(power), BigInteger.ONE, error);
    }

    /** The digits before and after the point as one signed integer. */
    private static BigInteger digits(Matcher number, int radix, String error) {
        String digits = number.group(2) + number.group(3);
        if (digits.isEmpty()) {
            throw new CommandException(error);
        }
        BigInteger value = new BigInteger(digits, radix);
        return number.group(1).equals("-") ? value.negate() : value;
    }

    private static int power(Matcher number, int fraction, int max, BigInteger digits, String error) {
        if (digits.signum() == 0) {
            return 0;
        }
        BigInteger written = number.group(4) == null ? BigInteger.ZERO : new BigInteger(number.group(4));
        BigInteger power = written.subtract(BigInteger.valueOf(fraction));
        if (power.abs().compareTo(BigInteger.valueOf(max)) > 0) {
            throw new CommandException(error);
        }
        return power.intValue();
    }

    private static LongDouble ofFraction(BigInteger numerator, BigInteger denominator, String error) {
        int bits = numerator.bitLength() - denominator.bitLength(); // bit length of the quotient, or one less
        int exponent = Math.max(bits - SIGNIFICAND_BITS, MIN_EXPONENT);
        BigInteger quotient = divide(numerator, denominator, exponent);
        if (quotient.abs().bitLength() > SIGNIFICAND_BITS) {
            exponent++;
            quotient = divide(numerator, denominator, exponent);
        }
        if (quotient.signum() == 0 && numerator.signum() != 0) {
            throw new CommandException(error);
        }
        return new LongDouble(quotient, exponent);
    }

    // ---- arithmetic

    /** Returns the number with the opposite sign. */
    public LongDouble negated() {
        return new LongDouble(significand.negate(), exponent);
    }

    /** Compares by value. */
    public static int compare(LongDouble one, LongDouble other) {
        return one.plus(other.negated()).significand.signum();
    }

    /** Returns the rounded sum, which may be too large. */
    public LongDouble plus(LongDouble other) {
        int common = Math.min(exponent, other.exponent);
        BigInteger exact =
                significand.shiftLeft(exponent - common).add(other.significand.shiftLeft(other.exponent - common));
        int excess = Math.max(exact.abs().bitLength() - SIGNIFICAND_BITS, 0);
        return new LongDouble(divide(exact, BigInteger.ONE, excess), common + excess);
    }

    /** {@code numerator / (denominator * 2^exponent)} rounded to the nearest integer, ties to the even one. */
    private static BigInteger divide(BigInteger numerator, BigInteger denominator, int exponent) {
        BigInteger dividend = exponent < 0 ? numerator.abs().shiftLeft(-exponent) : numerator.abs();
        BigInteger divisor = exponent > 0 ? denominator.shiftLeft(exponent) : denominator;
        BigInteger[] parts = dividend.divideAndRemainder(divisor);
        int half = parts[1].shiftLeft(1).compareTo(divisor);
        boolean up = half > 0 || (half == 0 && parts[0].testBit(0));
        BigInteger rounded = up ? parts[0].add(BigInteger.ONE) : parts[0];
        return numerator.signum() < 0 ? rounded.negate() : rounded;
    }

    /** Whether the format can represent the number only as an infinity. */
    public boolean isTooLarge() {
        return significand.signum() != 0 && significand.abs().bitLength() + exponent > MAX_BITS;
    }

    // ---- formatting

    /** Formats the number with up to 17 decimal places. */
    public byte[] format() {
        BigInteger shown = exponent >= 0
                ? significand.shiftLeft(exponent).multiply(SHOWN_UNIT)
                : divide(significand.multiply(SHOWN_UNIT), BigInteger.ONE, -exponent);
        BigInteger[] parts = shown.abs().divideAndRemainder(SHOWN_UNIT);
        StringBuilder text = new StringBuilder(shown.signum() < 0 ? "-" : "").append(parts[0]);
        if (parts[1].signum() != 0) {
            String fraction = parts[1].toString();
            text.append('.')
                    .append("0".repeat(SHOWN_DIGITS - fraction.length()))
                    .append(fraction);
            while (text.charAt(text.length() - 1) == '0') {
                text.setLength(text.length() - 1);
            }
        }
        return text.toString().getBytes(StandardCharsets.US_ASCII);
    }
}
