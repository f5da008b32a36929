package io.cairn.server.command;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Builds the HELP subcommand of a container.
 *
 * <p><i>Immutable.</i>
 */
public final class Help {
    private Help() {}

    /** Declares HELP. The {@code lines} appear between the heading and the entry for HELP itself. */
    public static Command.Builder of(String container, String group, String... lines) {
        Reply reply = reply(container, lines);
        return Command.of("help", 2, call -> reply)
                .flags(Flag.LOADING, Flag.STALE)
                .group(group);
    }

    /** Builds the reply alone, for a command that declares HELP differently. */
    public static Reply reply(String container, String... lines) {
        List<Reply> text = new ArrayList<>();
        text.add(Reply.simple(container.toUpperCase(Locale.ROOT) + " takes one of these subcommands:"));
        for (String line : lines) {
            text.add(Reply.simple(line));
        }
        text.add(Reply.simple("HELP"));
        text.add(Reply.simple("    Show this list."));
        return Reply.array(text);
    }
}
