package io.cairn.server.command.geo;

import io.cairn.server.command.Reply;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;

/**
 * Formats coordinates and distances for replies and error messages.
 *
 * <p><i>Immutable.</i>
 */
final class Numerals {
    private static final int DISTANCE_DIGITS = 4;

    private Numerals() {}

    /** Formats a distance with exactly 4 decimal places. */
    static Reply distance(double distance) {
        return Reply.bulk(fixed(distance, DISTANCE_DIGITS));
    }

    /** Formats a number with {@code digits} decimal places. */
    static String fixed(double number, int digits) {
        if (Double.isInfinite(number)) {
            return number > 0 ? "inf" : "-inf";
        }
        String text = new BigDecimal(Math.abs(number))
                .setScale(digits, RoundingMode.HALF_EVEN)
                .toPlainString();
        return number < 0 || 1 / number < 0 ? "-" + text : text;
    }

    /** Longitude and latitude. */
    static Reply coordinates(Point point) {
        return Reply.array(List.of(new Reply.Real(point.longitude()), new Reply.Real(point.latitude())));
    }
}
