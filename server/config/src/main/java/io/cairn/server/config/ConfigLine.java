package io.cairn.server.config;

import java.util.List;

/**
 * A line of a configuration file, or an option on the command line.
 *
 * <p><i>Immutable.</i>
 *
 * @param source the absolute path of the file, {@code standard input} or {@code the command line}
 * @param number the line number, starting at 1; 0 for an option
 * @param text the line as it was written, which may contain a password
 * @param words the name and the arguments without quotes; empty if the line is malformed
 */
public record ConfigLine(String source, int number, String text, List<String> words) {
    /** The location, for error messages. */
    public String where() {
        return number == 0 ? source : source + ", line " + number;
    }

    /** Whether the line has this name, in any letter case. */
    public boolean is(String name) {
        return !words.isEmpty() && words.get(0).equalsIgnoreCase(name);
    }
}
