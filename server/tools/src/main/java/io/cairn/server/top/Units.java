package io.cairn.server.top;

import java.util.Locale;

/**
 * Formats values for narrow columns. NaN is a missing value.
 *
 * <p><i>Immutable.</i>
 */
final class Units {
    static final String NONE = "-";

    private Units() {}

    static String time(double millis) {
        if (!Double.isFinite(millis)) {
            return NONE;
        }
        if (millis >= 1000) {
            return String.format(Locale.ROOT, "%.1f s", millis / 1000);
        }
        return String.format(
                Locale.ROOT, millis == 0 || millis >= 10 ? "%.0f ms" : millis >= 1 ? "%.1f ms" : "%.2f ms", millis);
    }

    static String count(double count) {
        return String.format(Locale.ROOT, count > 0 && count < 1 ? "%.1f" : "%,.0f", count);
    }

    static String percent(double percent) {
        return Double.isFinite(percent) ? String.format(Locale.ROOT, "%.0f %%", percent) : NONE;
    }

    static String shortened(String text, int columns) {
        return text.codePointCount(0, text.length()) <= columns
                ? text
                : text.substring(0, text.offsetByCodePoints(0, columns - 3)) + "...";
    }
}
