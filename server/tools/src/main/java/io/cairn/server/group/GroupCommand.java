package io.cairn.server.group;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * {@code cairn group}.
 *
 * <p><i>Immutable.</i>
 */
@Command(
        name = "group",
        description = "Operates a standalone group, which fails over without Sentinel or cluster clients.")
@Examples({"cairn group create 127.0.0.1:7000 127.0.0.1:7001 127.0.0.1:7002", "cairn group handover -p 7000"})
public final class GroupCommand {
    private GroupCommand() {}

    /** Returns the command with its subcommands. */
    public static CommandLine commands(Console console) {
        return new CommandLine(new GroupCommand())
                .addSubcommand(new GroupApplyCommand(console))
                .addSubcommand(new GroupCreateCommand(console))
                .addSubcommand(new GroupHandoverCommand(console))
                .addSubcommand(new GroupPasswordCommand(console))
                .addSubcommand(new GroupRemoveCommand(console));
    }
}
