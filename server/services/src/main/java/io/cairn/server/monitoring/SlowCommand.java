package io.cairn.server.monitoring;

import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.KeySpec;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A slow command without its values: its name and its keys, since readers of the page have not logged in. */
final class SlowCommand {
    private static final int KEYS_MOST = 4;
    private static final int CHARS_MOST = 64;

    private SlowCommand() {}

    static String text(CommandTable table, List<byte[]> arguments) {
        byte[][] args = arguments.toArray(new byte[0][]);
        CommandTable.@Nullable Entry entry = table.find(args);
        if (entry == null) {
            return "?";
        }
        Command command = entry.command();
        StringBuilder text = new StringBuilder(command.name().replace('|', ' ').toUpperCase(Locale.ROOT));
        List<Integer> keys = keys(command, args);
        keys.stream().limit(KEYS_MOST).forEach(index -> text.append(' ').append(clipped(args[index])));
        int named = command.name().indexOf('|') < 0 ? 1 : 2;
        if (args.length > named + Math.min(keys.size(), KEYS_MOST)) {
            text.append(" \u2026");
        }
        return text.toString();
    }

    /** The slow log keeps the first arguments, which may be fewer than the call says that it has keys. */
    private static List<Integer> keys(Command command, byte[][] args) {
        try {
            return KeySpec.keys(command.keys(), args);
        } catch (RuntimeException e) {
            return List.of();
        }
    }

    private static String clipped(byte[] key) {
        String text = new String(key, 0, Math.min(key.length, 4 * CHARS_MOST), StandardCharsets.UTF_8);
        return text.length() > CHARS_MOST ? text.substring(0, CHARS_MOST) + "\u2026" : text;
    }
}
