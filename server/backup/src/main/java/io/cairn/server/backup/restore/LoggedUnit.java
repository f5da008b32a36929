package io.cairn.server.backup.restore;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * A command or transaction of the WAL, formatted for display.
 *
 * <p><i>Immutable.</i>
 *
 * @param end the offset after it
 * @param millis its timestamp
 * @param db the database that it runs in
 * @param text its commands, abbreviated if they are long
 */
public record LoggedUnit(long end, long millis, int db, String text) {
    private static final int MAX_ARG_CHARS = 60;
    private static final int MAX_ARGS = 12;
    private static final int MAX_COMMANDS = 8;

    static String text(List<byte[][]> commands) {
        String text =
                commands.stream().limit(MAX_COMMANDS).map(LoggedUnit::text).collect(Collectors.joining("; "));
        return commands.size() > MAX_COMMANDS ? text + "; ... " + commands.size() + " commands" : text;
    }

    private static String text(byte[][] args) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < args.length && i < MAX_ARGS; i++) {
            text.append(i == 0 ? "" : " ").append(text(args[i]));
        }
        return args.length > MAX_ARGS ? text + " ... " + (args.length - 1) + " arguments" : text.toString();
    }

    private static String text(byte[] arg) {
        StringBuilder text = new StringBuilder();
        boolean isPlain = arg.length > 0;
        for (int i = 0; i < arg.length && text.length() < MAX_ARG_CHARS; i++) {
            char c = (char) (arg[i] & 0xFF);
            if (c == '"' || c == '\\') {
                text.append('\\').append(c);
            } else if (c >= ' ' && c <= '~') {
                text.append(c);
            } else {
                text.append(String.format(Locale.ROOT, "\\x%02x", (int) c));
            }
            isPlain &= c > ' ' && c <= '~' && c != '"' && c != '\\';
        }
        String end = text.length() >= MAX_ARG_CHARS ? "... (" + arg.length + " bytes)" : "";
        return (isPlain ? text.toString() : "\"" + text + "\"") + end;
    }
}
