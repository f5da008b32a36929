package io.cairn.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * Checks lines of the form {@code command => reply}, in which a backtick stands for a double quote.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ReplyTable {
    /** Runs a command, and returns its reply in the form of {@link #show}. */
    public interface Runner<E extends Exception> {
        String reply(String... words) throws E;
    }

    private ReplyTable() {}

    /** Returns an encoded reply on one line, without the lengths of strings. */
    public static String show(String resp) {
        return resp.replaceAll("(?m)^\\$\\d+\r\n", "")
                .replace("\r\n", " ")
                .replace("$-1", "nil")
                .strip();
    }

    /** Runs all lines, so that a failure shows every difference. */
    public static <E extends Exception> void check(String table, Runner<E> runner) throws E {
        StringBuilder actual = new StringBuilder();
        for (String line : table.lines().toList()) {
            String command = line.substring(0, line.indexOf(" => "));
            String reply = runner.reply(command.replace('`', '"').split(" ")).replace('"', '`');
            actual.append(command).append(" => ").append(reply).append('\n');
        }
        assertEquals(table, actual.toString());
    }
}
