package io.cairn.platform.text;

import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * Formats quantities for people, on the status page and in the tools. NaN is a missing value.
 *
 * <p><i>Immutable.</i>
 */
public final class Units {
    /** The text of a missing value. */
    public static final String NONE = "-";

    private static final String[] BYTES = {"B", "KB", "MB", "GB", "TB", "PB"};
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final DateTimeFormatter DATE =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm 'UTC'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private Units() {}

    /** Formats a size in the largest unit that fits. */
    public static String size(long bytes) {
        return scaled(bytes, 1000);
    }

    /** Like {@link #size}, in the binary units of the configuration, so that a limit reads as it was set. */
    public static String binarySize(long bytes) {
        return scaled(bytes, 1024);
    }

    private static String scaled(long bytes, int factor) {
        double value = (double) bytes;
        int unit = 0;
        while (value >= 1000 && unit < BYTES.length - 1) {
            value /= factor;
            unit++;
        }
        return String.format(Locale.ROOT, unit == 0 ? "%.0f %s" : "%.1f %s", value, BYTES[unit]);
    }

    /** Formats a size in MB, for a column of sizes. */
    public static String megabytes(long bytes) {
        return bytes < 10_000 ? bytes + " B" : String.format(Locale.ROOT, "%,.1f MB", (double) bytes / 1e6);
    }

    public static String duration(double millis) {
        if (!Double.isFinite(millis)) {
            return NONE;
        }
        if (millis >= 1000) {
            return String.format(Locale.ROOT, "%.1f s", millis / 1000);
        }
        String format = millis == 0 || millis >= 10
                ? "%.0f ms"
                : millis >= 1 ? "%.1f ms" : millis >= 0.01 ? "%.2f ms" : "%.3f ms";
        return String.format(Locale.ROOT, format, millis);
    }

    public static String span(long seconds) {
        if (seconds < 120) {
            return seconds + " s";
        }
        if (seconds < 2 * 3600) {
            return seconds / 60 + " minutes";
        }
        if (seconds > 365 * 86_400) {
            return "more than a year";
        }
        return seconds < 2 * 86_400 ? seconds / 3600 + " hours" : seconds / 86_400 + " days";
    }

    public static String count(long count) {
        return String.format(Locale.ROOT, "%,d", count);
    }

    /** Formats a rate or a mean. */
    public static String count(double count) {
        return String.format(Locale.ROOT, count > 0 && count < 1 ? "%.1f" : "%,.0f", count);
    }

    public static String percent(double percent) {
        return Double.isFinite(percent) ? String.format(Locale.ROOT, "%.0f %%", percent) : NONE;
    }

    public static String percent(long part, long whole) {
        return percent(100.0 * part / whole);
    }

    /** Shortens a text to a number of columns. */
    public static String shortened(String text, int columns) {
        return text.codePointCount(0, text.length()) <= columns
                ? text
                : text.substring(0, text.offsetByCodePoints(0, columns - 3)) + "...";
    }

    /** The time of day in UTC. */
    public static String time(long unixSeconds) {
        return TIME.format(Instant.ofEpochSecond(unixSeconds));
    }

    public static String day(long unixSeconds) {
        return LocalDate.ofInstant(Instant.ofEpochSecond(unixSeconds), ZoneOffset.UTC)
                .toString();
    }

    public static String date(long unixSeconds) {
        return DATE.format(Instant.ofEpochSecond(unixSeconds));
    }
}
