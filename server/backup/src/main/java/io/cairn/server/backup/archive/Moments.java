package io.cairn.server.backup.archive;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;

/**
 * Formats times for messages and file names. {@code TimeParser} reads both forms.
 *
 * <p><i>Immutable.</i>
 */
public final class Moments {
    public static final String FILE_NAME_REGEX = "[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{6}[.][0-9]{3}Z";

    private static final DateTimeFormatter SHOWN = DateTimeFormatter.ofPattern(
                    "yyyy-MM-dd HH:mm:ss.SSS 'UTC'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);
    private static final DateTimeFormatter FILE_NAME = DateTimeFormatter.ofPattern(
                    "yyyy-MM-dd'T'HHmmss.SSS'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    private Moments() {}

    /** Formats a time for a message. */
    public static String text(long millis) {
        return SHOWN.format(Instant.ofEpochMilli(millis));
    }

    public static String fileName(long millis) {
        return FILE_NAME.format(Instant.ofEpochMilli(millis));
    }

    /** The time at the start of the name of a history or base backup; 0 if there is none, which sorts it first. */
    public static long ofFileName(String name) {
        try {
            return FILE_NAME
                    .parse(name.substring(0, name.indexOf('Z') + 1), Instant::from)
                    .toEpochMilli();
        } catch (DateTimeParseException e) {
            return 0;
        }
    }
}
