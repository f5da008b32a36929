package io.cairn.server.config;

import java.util.List;

/**
 * A configuration line that defines a user. Its rules can be interpreted only once the commands are known.
 *
 * <p><i>Immutable.</i>
 *
 * @param rules byte strings (ISO 8859-1) like the name, because keys may contain any bytes
 * @param where the location of the line, for error messages
 */
public record UserLine(String name, List<String> rules, String where) {
    /** The file or other source that the line came from. */
    public String source() {
        int number = where.lastIndexOf(", line ");
        return number < 0 ? where : where.substring(0, number);
    }
}
