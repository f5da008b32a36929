package io.cairn.server.config;

import java.util.List;

/**
 * A line of the configuration that makes a user. What its rules mean is known when the commands are.
 *
 * <p><i>Immutable.</i>
 *
 * @param rules texts of bytes (ISO 8859-1), as the name is: keys may have any
 * @param where the line stands, for messages
 */
public record UserLine(String name, List<String> rules, String where) {
    /** The file that has the line, or whatever else it came from. */
    public String source() {
        int number = where.lastIndexOf(", line ");
        return number < 0 ? where : where.substring(0, number);
    }
}
