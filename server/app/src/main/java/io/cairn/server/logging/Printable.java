package io.cairn.server.logging;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes a text safe to print. File names and the replies of other servers may contain characters that control a
 * terminal, add a line to a report, or reverse the direction of the text.
 *
 * <p><i>Immutable.</i>
 */
public final class Printable {
    /** Matches an unsafe character. */
    static final String UNSAFE = "[\\x00-\\x1f\\x7f-\\x9f\\u2028-\\u202e\\u2066-\\u2069]";

    private static final Pattern PATTERN = Pattern.compile(UNSAFE);

    private Printable() {}

    /** Replaces each unsafe character with its hexadecimal escape sequence. */
    public static String of(String text) {
        return PATTERN.matcher(text).replaceAll(found -> {
            int c = found.group().charAt(0);
            return Matcher.quoteReplacement(String.format(Locale.ROOT, c > 0xFF ? "\\u%04x" : "\\x%02x", c));
        });
    }
}
