package io.cairn.server.command.lists;

import io.cairn.server.command.Command;
import java.util.ArrayList;
import java.util.List;

/**
 * The declarations of all list commands.
 *
 * <p><i>Immutable.</i>
 */
public final class ListCommands {
    private ListCommands() {}

    /** All list commands. */
    public static List<Command> commands() {
        List<Command> commands = new ArrayList<>();
        commands.addAll(ListEnds.commands());
        commands.addAll(ListItems.commands());
        commands.addAll(BlockingLists.commands());
        commands.addAll(MultiMove.commands());
        return commands;
    }
}
