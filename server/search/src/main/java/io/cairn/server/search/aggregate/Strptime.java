package io.cairn.server.search.aggregate;

import io.cairn.server.search.schema.SearchErrors;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import org.jspecify.annotations.Nullable;

/** Parses one time with the results of strptime and timegm of glibc, in UTC and in English. */
final class Strptime {
    private static final int ABBREVIATION_LENGTH = 3;

    private final String text;
    private int at;
    private boolean isValid = true;

    private int year = 1900;
    private int month = 1;
    private int day; // Day 0 is the last one of the previous month.
    private int dayOfYear;
    private int hour;
    private int minute;
    private int second;
    private boolean hasYear;
    private boolean hasMonth;
    private boolean hasDay;
    private boolean hasWeekday;
    private boolean isTwelveHour;
    private boolean isAfternoon;

    private Strptime(String text) {
        this.text = text;
    }

    /** Returns null unless the text begins with a time in the format. As in Redis, an offset from UTC is ignored. */
    static @Nullable Double parse(String text, String format) {
        Times.requireShort(format);
        Strptime parser = new Strptime(text);
        parser.read(format);
        return parser.isValid ? (Double) (double) parser.seconds() : null;
    }

    /** Continues after a mismatch, so that an unsupported conversion is an error for every text. */
    private void read(String format) {
        for (int i = 0; i < format.length(); ) {
            char c = format.charAt(i++);
            if (isSpace(c)) {
                skipSpace();
            } else if (c != '%') {
                require(accept(c));
            } else if (i < format.length()) {
                convert(format.charAt(i++));
            } else {
                isValid = false;
            }
        }
    }

    private void convert(char conversion) {
        switch (conversion) {
            case 'Y', 'y' -> {
                year = conversion == 'Y' ? number(0, 9999) : 1969 + Math.floorMod(number(0, 99) - 69, 100);
                hasYear = true;
            }
            case 'm', 'b', 'B', 'h' -> {
                month = conversion == 'm' ? number(1, 12) : name(Month.values());
                hasMonth = true;
            }
            case 'd', 'e' -> {
                day = number(1, 31);
                hasDay = true;
            }
            case 'j' -> dayOfYear = number(1, 366);
            case 'a', 'A' -> hasWeekday = name(DayOfWeek.values()) > 0;
            case 'u' -> hasWeekday = number(1, 7) > 0;
            case 'w' -> hasWeekday = number(0, 6) >= 0;
            case 'H', 'k' -> {
                hour = number(0, 23);
                isTwelveHour = false;
            }
            case 'I', 'l' -> {
                hour = number(1, 12) % 12;
                isTwelveHour = true;
            }
            case 'p' -> {
                isAfternoon = acceptWord("PM");
                require(isAfternoon || acceptWord("AM"));
            }
            case 'M' -> minute = number(0, 59);
            case 'S' -> second = number(0, 61);
            case 's' -> readUnixTime();
            case 'z' -> skipOffset();
            case 'Z' -> skipWord();
            case '%' -> require(accept('%'));
            default -> {
                String expansion = Times.expansion(conversion);
                if (expansion == null) {
                    throw SearchErrors.unsupported("parsing the time format %" + conversion);
                }
                read(expansion);
            }
        }
    }

    /** A day of the year only completes a partial date without a weekday. Excess days and seconds carry over. */
    private long seconds() {
        LocalDate date = LocalDate.of(year, month, 1).plusDays(day - 1L);
        if (dayOfYear > 0 && !hasWeekday && (hasYear || hasMonth || hasDay)) {
            LocalDate counted = LocalDate.of(year, 1, 1).plusDays(dayOfYear - 1L);
            LocalDate first = hasMonth ? LocalDate.of(year, month, 1) : counted.withDayOfMonth(1);
            date = first.plusDays((hasDay ? day : counted.getDayOfMonth()) - 1L);
        }
        return date.atTime(hour, minute)
                        .plusHours(isTwelveHour && isAfternoon ? 12 : 0)
                        .toEpochSecond(ZoneOffset.UTC)
                + second;
    }

    private void readUnixTime() {
        require(isAtDigit());
        double seconds = 0;
        while (isAtDigit()) {
            seconds = 10 * seconds + digit();
        }
        OffsetDateTime time = Times.of(seconds);
        if (time == null) {
            isValid = false;
            return;
        }
        year = time.getYear();
        month = time.getMonthValue();
        day = time.getDayOfMonth();
        dayOfYear = dayOfYear > 0 ? time.getDayOfYear() : 0;
        hour = time.getHour();
        minute = time.getMinute();
        second = time.getSecond();
    }

    private void skipOffset() {
        skipSpace();
        if (accept('Z')) {
            return;
        }
        require(accept('+') || accept('-'));
        skipTwoDigits(99);
        accept(':');
        if (isAtDigit()) {
            skipTwoDigits(59);
        }
    }

    private void skipTwoDigits(int max) {
        require(isAtDigit() && digit() <= max / 10);
        require(isAtDigit() && digit() <= max % 10);
    }

    /** Reads at most as many digits as {@code max} has, and stops where any further digit would exceed it. */
    private int number(int min, int max) {
        skipSpace();
        require(isAtDigit());
        int value = 0;
        for (int rest = max; rest > 0 && 10 * value <= max && isAtDigit(); rest /= 10) {
            value = 10 * value + digit();
        }
        require(value >= min && value <= max);
        return value;
    }

    /** Reads a full or abbreviated name, and returns its position, counted from 1. */
    private int name(Enum<?>[] names) {
        for (int i = 0; i < names.length; i++) {
            String name = names[i].name();
            if (acceptWord(name) || acceptWord(name.substring(0, ABBREVIATION_LENGTH))) {
                return i + 1;
            }
        }
        isValid = false;
        return 0;
    }

    private boolean acceptWord(String word) {
        boolean matches = text.regionMatches(true, at, word, 0, word.length());
        at += matches ? word.length() : 0;
        return matches;
    }

    private boolean accept(char c) {
        boolean matches = at < text.length() && text.charAt(at) == c;
        at += matches ? 1 : 0;
        return matches;
    }

    private void skipWord() {
        skipSpace();
        while (at < text.length() && !isSpace(text.charAt(at))) {
            at++;
        }
    }

    private void skipSpace() {
        while (at < text.length() && isSpace(text.charAt(at))) {
            at++;
        }
    }

    private static boolean isSpace(char c) {
        return c == ' ' || (c >= '\t' && c <= '\r');
    }

    private boolean isAtDigit() {
        return at < text.length() && text.charAt(at) >= '0' && text.charAt(at) <= '9';
    }

    private int digit() {
        return text.charAt(at++) - '0';
    }

    private void require(boolean condition) {
        isValid &= condition;
    }
}
