package io.cairn.engine.types.json;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.regex.Pattern;

/**
 * Finds a number in JSON text whose value changes when it is stored as a 64-bit integer or a double. Valkey keeps the text of such a
 * number. Another spelling of a double, with up to 17 digits, is no change.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class RoundedNumbers {
    /** A double preserves every number with this many digits. */
    private static final int SAFE_DIGITS = 15;

    private static final int DOUBLE_DIGITS = 17;
    private static final Pattern INTEGER = Pattern.compile("-?[0-9]+");

    /** A longer number counts as rounded, which bounds the memory and the time. */
    private static final int MAX_CHARS = 400;

    private final StringBuilder number = new StringBuilder();
    private boolean isInString;
    private boolean isEscaped;
    private boolean isFound;

    /** Returns whether a complete text has such a number. */
    public static boolean occurIn(byte[] text) {
        RoundedNumbers numbers = new RoundedNumbers();
        numbers.scan(text, 0, text.length);
        return numbers.finish();
    }

    /** Scans the next part of the text. The end is exclusive. */
    public void scan(byte[] text, int from, int to) {
        for (int i = from; i < to && !isFound; i++) {
            byte next = text[i];
            if (isInString) {
                isInString = isEscaped || next != '"';
                isEscaped = !isEscaped && next == '\\';
            } else if ((next >= '0' && next <= '9')
                    || next == '-'
                    || (!number.isEmpty() && "+.eE".indexOf(next) >= 0)) {
                isFound = number.append((char) next).length() > MAX_CHARS;
            } else {
                endNumber();
                isInString = next == '"';
            }
        }
    }

    /** Ends the text, and returns whether it has such a number. */
    public boolean finish() {
        endNumber();
        return isFound;
    }

    private void endNumber() {
        if (!isFound && (number.length() > SAFE_DIGITS || number.indexOf("e") >= 0 || number.indexOf("E") >= 0)) {
            isFound = isRounded(number.toString());
        }
        number.setLength(0);
    }

    private static boolean isRounded(String text) {
        try {
            double stored = Double.parseDouble(text);
            // The first test settles most numbers of a vector without arithmetic.
            if (Double.toString(stored).equals(text) || (INTEGER.matcher(text).matches() && TextParser.fits(text))) {
                return false;
            }
            BigDecimal value = new BigDecimal(text);
            return value.compareTo(BigDecimal.valueOf(stored)) != 0
                    && (value.precision() > DOUBLE_DIGITS
                            || value.compareTo(new BigDecimal(stored).round(new MathContext(value.precision()))) != 0);
        } catch (NumberFormatException e) {
            return true; // it is beyond the range of a double
        }
    }
}
