package io.cairn.server.backup.restore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.backup.archive.Moments;
import io.cairn.testing.Seeded;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class TimeParserTest {
    private static final ZonedDateTime NOW =
            Instant.parse("2026-12-20T00:30:00Z").atZone(ZoneId.of("Europe/Berlin"));

    private static final List<String> SAME_TIME = List.of(
            "2026-12-19 14:03:22 UTC",
            "2026-12-19T14:03:22Z",
            "2026-12-19t14:03:22z",
            " 2026-12-19  14:03:22 GMT ",
            "2026-12-19 15:03:22",
            "2026/12/19 15:03:22",
            "2026-12-19 15:03:22 +01:00",
            "2026-12-19T15:03:22+0100",
            "2026-12-19 15:03:22 +1",
            "2026-12-19 15:03:22+01",
            "2026-12-19 15:03:22 UTC+1",
            "2026-12-19 19:33:22 +530",
            "2026-12-19 09:03:22 -05:00",
            "2026-12-19 15:03:22 Europe/Berlin",
            "1797689002",
            "@1797689002",
            "1797689002000",
            "yesterday 15:03:22",
            "YESTERDAY at 3:03:22 pm",
            "14:03:22 UTC yesterday",
            "today 09:03:22 America/New_York",
            "Sat Dec 19 14:03:22 UTC 2026",
            "Sat Dec 19 03:03:22 PM CET 2026",
            "Sat Dec 19 06:03:22 PST 2026",
            "Sat 19 Dec 2026 02:03:22 PM UTC",
            "Sat 19 Dec 14:03:22 GMT 2026",
            "Sat Dec 19 17:03:22 +03 2026",
            "Sat, 19 Dec 2026 15:03:22 +0100",
            "Saturday, December 19, 2026 15:03:22",
            "Dec 19 15:03:22",
            "19 Dec 2026 15:03:22.000",
            "4711:M 19 Dec 2026 15:03:22.000",
            "2026-12-19T140322.000Z",
            "2026-12-19T140322.000Z-0123abcd",
            "10 hours 26 minutes and 38 seconds ago",
            "10h26m38s ago");

    private static void assertTime(String expected, String typed) {
        assertEquals(Instant.parse(expected), Instant.ofEpochMilli(TimeParser.parse(typed, NOW)), typed);
    }

    @Test
    void readsTimesAsPeopleTypeThem() {
        SAME_TIME.forEach(typed -> assertTime("2026-12-19T14:03:22Z", typed));
        assertTime("2026-12-19T14:03:00Z", "2026-12-19T14:03Z");
        assertTime("2026-12-19T14:03:22.120Z", "2026-12-19 14:03:22.12 UTC");
        assertTime("2026-12-19T14:03:22.500Z", "@1797689002.5");
        assertTime("2026-07-01T07:05:00Z", "2026-7-1 9:05");
        assertTime("2026-12-18T23:00:00Z", "2026-12-19");
        assertTime("2026-12-19T00:00:00Z", "2026-12-19 UTC");
        assertTime("2026-12-20T00:06:00Z", "01:06");
        assertTime("2026-12-19T23:00:00Z", "12am");
        assertTime("2026-12-19T11:00:00Z", "yesterday noon");
        assertTime("2026-12-20T00:20:00Z", "10 minutes ago");
        assertTime("2026-12-19T23:30:00Z", "an hour ago");
        assertTime("2026-12-20T00:30:00Z", "now");
        assertTime("2026-10-25T00:30:00Z", "Sun Oct 25 02:30:00 CEST 2026");
        assertTime("2026-10-25T01:30:00Z", "Sun Oct 25 02:30:00 CET 2026");
    }

    @Test
    void acceptsAnAmbiguousAbbreviationOfTheLocalZone() {
        ZonedDateTime chicago = NOW.withZoneSameInstant(ZoneId.of("America/Chicago"));
        assertEquals(1_797_689_002_000L, TimeParser.parse("Sat Dec 19 08:03:22 CST 2026", chicago));
    }

    @Test
    void refusesInvalidAndAmbiguousTimesWithTheReason() {
        String[][] refused = {
            {"", "write it as"},
            {"soon", "write it as"},
            {"yesterday", "add the time of day"},
            {"14:03:22", "still to come today"},
            {"monday 12:00", "needs a date"},
            {"12/06/2026 14:03", "day and month"},
            {"1.2.2026", "day and month"},
            {"2 months ago", "the units are"},
            {"1.5 hours ago", "write a duration"},
            {"1969-12-31 12:00 UTC", "1970"},
            {"999999 weeks ago", "1970"},
            {"2026-13-19 14:03 UTC", "MonthOfYear"},
            {"2026-02-30 14:03 UTC", "FEBRUARY 30"},
            {"2026-12-19 25:03 UTC", "HourOfDay"},
            {"2026-12-19 14:03 pm", "between 1 and 12"},
            {"2026-12-19 14:03 15:04", "not a known time zone"},
            {"2026-12-19 14:03 MOON", "not a known time zone"},
            {"2026-12-19 14:03 IST", "several time zones"},
            {"2026-07-01 14:03 CET", "not in effect"},
            {"Fri Dec 19 14:03:22 UTC 2026", "is a saturday"},
            {"2026-03-29 02:30", "skips it in Europe/Berlin"},
            {"2026-10-25 02:30", "twice in Europe/Berlin"},
        };
        for (String[] each : refused) {
            String message = String.valueOf(
                    assertThrows(IllegalArgumentException.class, () -> TimeParser.parse(each[0], NOW), each[0])
                            .getMessage());
            assertTrue(message.contains(each[1]) && message.contains(each[0]), message);
        }
    }

    @Seeded(runs = 1, longRuns = 20)
    void readsBackWhatCommonFormatsPrint(long seed) {
        Random random = new Random(seed);
        List<String> patterns = List.of(
                "EEE MMM ppd HH:mm:ss.SSS xx yyyy",
                "EEE, dd MMM yyyy hh:mm:ss.SSS a xxx",
                "yyyy-MM-dd'T'HH:mm:ss.SSSXXX",
                "MMMM d, yyyy H:mm:ss.SSS x");
        List<String> zones = List.of("UTC", "Asia/Kathmandu", "America/St_Johns", "Pacific/Auckland");
        for (int i = 0; i < 1000; i++) {
            long millis = random.nextLong(1_000_000_000_000L, 4_000_000_000_000L);
            String printed = DateTimeFormatter.ofPattern(patterns.get(random.nextInt(patterns.size())), Locale.US)
                    .format(Instant.ofEpochMilli(millis).atZone(ZoneId.of(zones.get(random.nextInt(zones.size())))));
            for (String text : List.of(printed, Moments.text(millis), Moments.fileName(millis))) {
                assertEquals(millis, TimeParser.parse(text, NOW), text);
            }
        }
    }

    @Seeded(runs = 1, longRuns = 20)
    void mutatedInputIsParsedOrRefusedWithAReason(long seed) {
        Random random = new Random(seed);
        String alphabet = "0123456789 :-+./,@TZapm\u00e4\u0130\u0663\n";
        for (int i = 0; i < 10_000; i++) {
            StringBuilder text = new StringBuilder(SAME_TIME.get(random.nextInt(SAME_TIME.size())));
            for (int edits = 1 + random.nextInt(3); edits > 0; edits--) {
                int at = random.nextInt(text.length() + 1);
                String other = SAME_TIME.get(random.nextInt(SAME_TIME.size()));
                switch (random.nextInt(3)) {
                    case 0 -> text.insert(at, alphabet.charAt(random.nextInt(alphabet.length())));
                    case 1 -> text.delete(at, at + 1 + random.nextInt(6));
                    default -> text.insert(at, other.substring(random.nextInt(other.length())));
                }
            }
            try {
                long millis = TimeParser.parse(text.toString(), NOW);
                assertEquals(millis, TimeParser.parse(Moments.text(millis), NOW), text::toString);
            } catch (IllegalArgumentException e) {
                assertTrue(String.valueOf(e.getMessage()).startsWith("\"" + text + "\" is "), text + ": " + e);
            }
        }
    }
}
