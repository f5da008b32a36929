package io.cairn.server.monitoring;

import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.KeySpec;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats a slow command with its name and at most its keys, because values do not belong on a page that others may see. */
final class SlowCommand {
    private static final int MAX_KEYS = 4;
    private static final int MAX_CHARS = 64;

    private SlowCommand() {}

    static String text(CommandTable table, List<byte[]> arguments, boolean showsKeys) {
        byte[][] args = arguments.toArray(new byte[0][]);
        CommandTable.@Nullable Entry entry = table.find(args);
        if (entry == null) {
            return "?";
        }
        Command command = entry.command();
        StringBuilder text = new StringBuilder(command.name().replace('|', ' ').toUpperCase(Locale.ROOT));
        List<Integer> keys = showsKeys ? keys(command, args) : List.of();
        keys.stream().limit(MAX_KEYS).forEach(index -> text.append(' ').append(clipped(args[index])));
        int named = command.name().indexOf('|') < 0 ? 1 : 2;
        if (args.length > named + Math.min(keys.size(), MAX_KEYS)) {
            text.append(" \u2026");
        }
        return text.toString();
    }

    /** The slow log truncates the arguments, so there may be fewer than the command's key count says. */
    private static List<Integer> keys(Command command, byte[][] args) {
        try {
            return KeySpec.keys(command.keys(), args);
        } catch (RuntimeException e) {
            return List.of();
        }
    }

    private static String clipped(byte[] key) {
        String text = new String(key, 0, Math.min(key.length, 4 * MAX_CHARS), StandardCharsets.UTF_8);
        return text.length() > MAX_CHARS ? text.substring(0, MAX_CHARS) + "\u2026" : text;
    }
}
