package io.cairn.server.search.aggregate;

import io.cairn.server.search.schema.SearchErrors;
import java.text.ParsePosition;
import java.time.DateTimeException;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.SignStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.IsoFields;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.WeekFields;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Formats and parses Unix times like strftime and strptime of C, in UTC and in English. */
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
        return time == null || format.isEmpty()
                ? null
                : formatter(format, false).format(time);
    }

    /** Returns null unless the text begins with a time in the format. As in Redis, an offset from UTC is ignored. */
    static @Nullable Double parse(String text, String format) {
        try {
            TemporalAccessor parsed = formatter(format, true).parseUnresolved(text, new ParsePosition(0));
            return parsed == null ? null : (Double) (double) seconds(parsed);
        } catch (DateTimeException outOfRange) {
            return null;
        }
    }

    /** Absent fields have the defaults of C, in which day 0 is the last one of the previous month. */
    private static long seconds(TemporalAccessor parsed) {
        if (parsed.isSupported(ChronoField.INSTANT_SECONDS)) {
            return parsed.getLong(ChronoField.INSTANT_SECONDS);
        }
        LocalDate month =
                LocalDate.of(get(parsed, ChronoField.YEAR, 1900), get(parsed, ChronoField.MONTH_OF_YEAR, 1), 1);
        LocalDate day = parsed.isSupported(ChronoField.DAY_OF_YEAR)
                ? month.withDayOfYear(get(parsed, ChronoField.DAY_OF_YEAR, 1))
                : month.plusDays(get(parsed, ChronoField.DAY_OF_MONTH, 0) - 1L);
        int hour = get(parsed, ChronoField.CLOCK_HOUR_OF_AMPM, 0) % 12 + 12 * get(parsed, ChronoField.AMPM_OF_DAY, 0);
        return day.atTime(
                        get(parsed, ChronoField.HOUR_OF_DAY, hour),
                        get(parsed, ChronoField.MINUTE_OF_HOUR, 0),
                        get(parsed, ChronoField.SECOND_OF_MINUTE, 0))
                .toEpochSecond(ZoneOffset.UTC);
    }

    private static int get(TemporalAccessor parsed, ChronoField field, int absent) {
        return parsed.isSupported(field) ? field.checkValidIntValue(parsed.getLong(field)) : absent;
    }

    private static DateTimeFormatter formatter(String format, boolean parses) {
        if (format.length() > MAX_FORMAT_BYTES) {
            throw SearchErrors.of("A time format is limited to " + MAX_FORMAT_BYTES + " bytes");
        }
        DateTimeFormatterBuilder builder =
                new DateTimeFormatterBuilder().parseCaseInsensitive().parseLenient();
        append(builder, format, parses);
        return builder.toFormatter(Locale.US);
    }

    private static void append(DateTimeFormatterBuilder to, String format, boolean parses) {
        for (int at = 0; at < format.length(); ) {
            char c = format.charAt(at++);
            if (c == '%' && at < format.length()) {
                appendConversion(to, format.charAt(at++), parses);
            } else {
                to.appendLiteral(c);
            }
        }
    }

    private static void appendConversion(DateTimeFormatterBuilder to, char conversion, boolean parses) {
        if (parses && "GUVW".indexOf(conversion) >= 0) {
            throw SearchErrors.unsupported("parsing the time format %" + conversion);
        }
        switch (conversion) {
            case 'Y' ->
                to.appendValue(
                        ChronoField.YEAR,
                        parses ? 4 : 1,
                        parses ? 4 : 10,
                        parses ? SignStyle.NOT_NEGATIVE : SignStyle.NORMAL);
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
            case 'z' -> to.appendOffset(parses ? "+HH" : "+HHMM", parses ? "Z" : "+0000");
            case 'Z' -> to.appendPattern(parses ? "['GMT']['UTC']" : "'GMT'");
            case 'c' -> append(to, "%a %b %e %T %Y", parses);
            case 'D', 'x' -> append(to, "%m/%d/%y", parses);
            case 'F' -> append(to, "%Y-%m-%d", parses);
            case 'r' -> append(to, "%I:%M:%S %p", parses);
            case 'R' -> append(to, "%H:%M", parses);
            case 'T', 'X' -> append(to, "%H:%M:%S", parses);
            case 'n' -> to.appendLiteral('\n');
            case 't' -> to.appendLiteral('\t');
            case '%' -> to.appendLiteral('%');
            default -> throw SearchErrors.unsupported("the time format %" + conversion);
        }
    }
}
