package io.cairn.server.search.aggregate;

import io.cairn.engine.entry.ByteText;
import io.cairn.server.command.Reply;
import io.cairn.server.search.schema.Numerals;
import io.cairn.server.search.schema.SearchErrors;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The values of properties: a {@link Double}, a byte string, a list of values, or null.
 *
 * <p><i>Immutable.</i>
 */
public final class Values {
    /** The heap of a value apart from its bytes, including its place in a collection and in a reply. */
    private static final int OVERHEAD_BYTES = 128;

    /** From here on, a double cannot hold every integer. */
    static final double MIN_ROUNDED_INTEGER = 0x1p53;

    private Values() {}

    /** Orders values for sorting. Null comes last in both directions, and numbers precede strings. */
    public static int order(@Nullable Object one, @Nullable Object other, boolean isDescending) {
        if (one == null || other == null) {
            return Boolean.compare(one == null, other == null);
        }
        return isDescending ? order(other, one) : order(one, other);
    }

    private static int order(Object one, Object other) {
        if (one instanceof Double number && other instanceof Double otherNumber) {
            return Double.compare(number, otherNumber);
        }
        if (one instanceof String text && other instanceof String otherText) {
            return text.compareTo(otherText);
        }
        if (one instanceof List<?> list && other instanceof List<?> otherList) {
            return order(list.isEmpty() ? null : list.get(0), otherList.isEmpty() ? null : otherList.get(0), false);
        }
        return Integer.compare(rank(one), rank(other));
    }

    private static int rank(Object value) {
        return value instanceof Double ? 0 : value instanceof String ? 1 : 2;
    }

    /** Compares the operands of an operator. A string is compared with a number as a number, if it is one. */
    static int compare(@Nullable Object one, @Nullable Object other) {
        if (one == null || other == null) {
            return Boolean.compare(one != null, other != null);
        }
        if (one instanceof Double || other instanceof Double) {
            double number = operand(one);
            double otherNumber = operand(other);
            if (!Double.isNaN(number) && !Double.isNaN(otherNumber)) {
                return Double.compare(number + 0.0, otherNumber + 0.0);
            }
        }
        return order(one, other);
    }

    static double numberOrNan(@Nullable Object value) {
        return value instanceof Double number
                ? number
                : value instanceof String text ? Numerals.parse(text) : Double.NaN;
    }

    /** Like {@link #numberOrNan}, for an expression, in which the empty string counts as 0. */
    static double operand(@Nullable Object value) {
        return "".equals(value) ? 0 : numberOrNan(value);
    }

    static double number(@Nullable Object value) {
        double number = operand(value);
        if (Double.isNaN(number) && !(value instanceof Double)) {
            throw SearchErrors.of("Could not convert value to a number");
        }
        return number;
    }

    static String text(@Nullable Object value) {
        if (value instanceof Double number) {
            return Numerals.format(number);
        }
        if (value instanceof String text) {
            return text;
        }
        throw SearchErrors.of("Could not convert value to a string");
    }

    static boolean isTrue(@Nullable Object value) {
        if (value instanceof Double number) {
            return number != 0;
        }
        return value instanceof String text ? !text.isEmpty() : value instanceof List<?> list && !list.isEmpty();
    }

    static Double of(boolean isTrue) {
        return isTrue ? 1.0 : 0.0;
    }

    /** Estimates the heap of a value and of its copy in a reply. */
    public static long heapBytes(@Nullable Object value) {
        if (value instanceof List<?> list) {
            return OVERHEAD_BYTES + list.stream().mapToLong(Values::heapBytes).sum();
        }
        return OVERHEAD_BYTES + (value instanceof String text ? 2L * text.length() : 0);
    }

    static Reply reply(@Nullable Object value) {
        if (value instanceof List<?> list) {
            return Reply.array(list.stream().map(Values::reply).toList());
        }
        return value == null ? Reply.NULL : Reply.bulk(ByteText.bytes(text(value)));
    }
}
