package io.cairn.server.preflight;

import io.cairn.server.config.ConfigLine;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Something that a start would refuse or ignore.
 *
 * <p><i>Immutable.</i>
 *
 * @param file the file, {@code standard input} or {@code the command line}; null if a default value is the cause
 * @param line the line number, or null if there is none
 */
record Finding(
        Severity severity, @Nullable String file, @Nullable Integer line, String message) {
    /** The consequence of a finding. */
    enum Severity {
        /** The server refuses to start. */
        ERROR,
        /** The server starts, but does not behave as configured. */
        WARNING,
        /** The line is ignored, and the server does not log that. */
        NOTE
    }

    static Finding at(Severity severity, @Nullable ConfigLine line, String message) {
        return line == null
                ? new Finding(severity, null, null, message)
                : new Finding(severity, line.source(), line.number() == 0 ? null : line.number(), message);
    }

    /** One line in the format of a compiler's diagnostics, without control characters. */
    String text() {
        String where = file == null ? "" : file + (line == null ? "" : ":" + line) + ": ";
        return (where + severity.name().toLowerCase(Locale.ROOT) + ": " + message).replaceAll("\\p{Cc}", "?");
    }
}
