package io.cairn.engine.types.json;

import java.math.BigDecimal;
import java.math.MathContext;
import tools.jackson.core.io.NumberOutput;

/**
 * Prints a double as Redis does in JSON: with the fewest digits that identify it, in plain notation from 1e-5 to below
 * 1e16, and always with a fraction or an exponent. The digits come from Jackson, because those of the JDK depend on its
 * version, and all nodes must store the same text.
 *
 * <p><i>Immutable.</i>
 */
public final class DoubleText {
    private static final int MAX_PLAIN_DIGITS = 16;
    private static final int MAX_LEADING_ZEROS = 4;

    private DoubleText() {}

    /** Returns the canonical text of a finite double. */
    public static String of(double value) {
        String java = NumberOutput.toString(value, true);
        if (java.indexOf('E') < 0) {
            return java;
        }
        BigDecimal decimal = new BigDecimal(java).abs();
        if (Math.abs(value) < Double.MIN_NORMAL) { // Java's notation has at least two digits, even if one suffices.
            BigDecimal shorter = decimal.round(new MathContext(1));
            decimal = Double.parseDouble(shorter.toString()) == Math.abs(value) ? shorter : decimal;
        }
        decimal = decimal.stripTrailingZeros();
        String sign = value < 0 ? "-" : "";
        int point = decimal.precision() - decimal.scale();
        if (point >= -MAX_LEADING_ZEROS && point <= MAX_PLAIN_DIGITS) {
            return sign + decimal.toPlainString() + (decimal.scale() > 0 ? "" : ".0");
        }
        String digits = decimal.unscaledValue().toString();
        return sign + digits.charAt(0) + (digits.length() > 1 ? "." + digits.substring(1) : "") + "e" + (point - 1);
    }
}
