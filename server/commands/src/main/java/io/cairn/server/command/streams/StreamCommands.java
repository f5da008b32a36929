package io.cairn.server.command.streams;

import io.cairn.server.command.Command;
import java.util.ArrayList;
import java.util.List;

/**
 * The declarations of all stream commands.
 *
 * <p><i>Immutable.</i>
 */
public final class StreamCommands {
    private StreamCommands() {}

    /** All stream commands. */
    public static List<Command> commands() {
        List<Command> commands = new ArrayList<>();
        commands.addAll(EntryWrites.commands());
        commands.addAll(EntryReads.commands());
        commands.addAll(GroupCommands.commands());
        commands.addAll(PendingCommands.commands());
        commands.addAll(InfoCommands.commands());
        return commands;
    }
}
