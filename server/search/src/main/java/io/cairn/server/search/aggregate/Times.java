package io.cairn.server.search.aggregate;

import io.cairn.server.search.schema.SearchErrors;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.SignStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.IsoFields;
import java.time.temporal.WeekFields;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Formats Unix times like strftime of C, in UTC and in English. */
final class Times {
    private static final int MAX_FORMAT_BYTES = 1024;

    /** The years of {@code java.time} end soon after this. */
    private static final double MAX_SECONDS = 1e16;

    private static final Map<Long, String> DAYS_FROM_SUNDAY =
            Map.of(7L, "0", 1L, "1", 2L, "2", 3L, "3", 4L, "4", 5L, "5", 6L, "6");

    private Times() {}

    /** Returns null for a number that is no time. */
    static @Nullable OffsetDateTime of(double seconds) {
        return Math.abs(seconds) < MAX_SECONDS
                ? Instant.ofEpochSecond((long) seconds).atOffset(ZoneOffset.UTC)
                : null;
    }

    /** Returns null for a number that is no time, and for an empty format. */
    static @Nullable String format(double seconds, String format) {
        OffsetDateTime time = of(seconds);
        return time == null || format.isEmpty() ? null : formatter(format).format(time);
    }

    static void requireShort(String format) {
        if (format.length() > MAX_FORMAT_BYTES) {
            throw SearchErrors.of("A time format is limited to " + MAX_FORMAT_BYTES + " bytes");
        }
    }

    /** Returns the format that a conversion abbreviates, or null. */
    static @Nullable String expansion(char conversion) {
        return switch (conversion) {
            case 'c' -> "%a %b %e %T %Y";
            case 'D', 'x' -> "%m/%d/%y";
            case 'F' -> "%Y-%m-%d";
            case 'r' -> "%I:%M:%S %p";
            case 'R' -> "%H:%M";
            case 'T', 'X' -> "%H:%M:%S";
            case 'n' -> "\n";
            case 't' -> "\t";
            default -> null;
        };
    }

    private static DateTimeFormatter formatter(String format) {
        requireShort(format);
        DateTimeFormatterBuilder builder = new DateTimeFormatterBuilder();
        append(builder, format);
        return builder.toFormatter(Locale.US);
    }

    private static void append(DateTimeFormatterBuilder to, String format) {
        for (int at = 0; at < format.length(); ) {
            char c = format.charAt(at++);
            if (c == '%' && at < format.length()) {
                appendConversion(to, format.charAt(at++));
            } else {
                to.appendLiteral(c);
            }
        }
    }

    private static void appendConversion(DateTimeFormatterBuilder to, char conversion) {
        String expansion = expansion(conversion);
        if (expansion != null) {
            append(to, expansion);
            return;
        }
        switch (conversion) {
            case 'Y' -> to.appendValue(ChronoField.YEAR, 1, 10, SignStyle.NORMAL);
            case 'y' -> to.appendValueReduced(ChronoField.YEAR, 2, 2, 1969);
            case 'G' -> to.appendValue(IsoFields.WEEK_BASED_YEAR);
            case 'm' -> to.appendPattern("MM");
            case 'b', 'h' -> to.appendPattern("MMM");
            case 'B' -> to.appendPattern("MMMM");
            case 'U' -> to.appendValue(WeekFields.of(DayOfWeek.SUNDAY, 7).weekOfYear(), 2);
            case 'V' -> to.appendValue(IsoFields.WEEK_OF_WEEK_BASED_YEAR, 2);
            case 'W' -> to.appendValue(WeekFields.of(DayOfWeek.MONDAY, 7).weekOfYear(), 2);
            case 'j' -> to.appendPattern("DDD");
            case 'd' -> to.appendPattern("dd");
            case 'e' -> to.appendPattern("ppd");
            case 'a' -> to.appendPattern("EEE");
            case 'A' -> to.appendPattern("EEEE");
            case 'u' -> to.appendValue(ChronoField.DAY_OF_WEEK, 1);
            case 'w' -> to.appendText(ChronoField.DAY_OF_WEEK, DAYS_FROM_SUNDAY);
            case 'H' -> to.appendPattern("HH");
            case 'k' -> to.appendPattern("ppH");
            case 'I' -> to.appendPattern("hh");
            case 'l' -> to.appendPattern("pph");
            case 'p' -> to.appendPattern("a");
            case 'M' -> to.appendPattern("mm");
            case 'S' -> to.appendPattern("ss");
            case 's' -> to.appendValue(ChronoField.INSTANT_SECONDS);
            case 'z' -> to.appendLiteral("+0000");
            case 'Z' -> to.appendLiteral("GMT");
            case '%' -> to.appendLiteral('%');
            default -> throw SearchErrors.unsupported("the time format %" + conversion);
        }
    }
}
