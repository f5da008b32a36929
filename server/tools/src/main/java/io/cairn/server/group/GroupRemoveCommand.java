package io.cairn.server.group;

import io.cairn.server.join.Rounds;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.ServerAddress;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code cairn group remove}. */
@Command(
        name = "remove",
        description = {
            "Removes a node from its standalone group, and shuts it down.",
            "Connect to a node that stays. The node to remove may be the primary, or down."
        },
        footer = {
            "",
            "With min-replicas-to-ack N, 2N + 1 healthy members must remain. If cairn join --watch runs, first take the"
                    + " node out of its layout file. Repeat the command to complete an interrupted run.",
            "",
            "See docs/operate/group-procedures.md."
        })
@Examples({"cairn group remove -p 7000 127.0.0.1:7003"})
final class GroupRemoveCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(paramLabel = "NODE", description = "The node to remove, as HOST:PORT or by its ID")
    private String node = "";

    @Mixin
    private Rounds rounds = new Rounds();

    @Mixin
    private ServerAddress server = new ServerAddress();

    GroupRemoveCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        GroupNodes nodes = GroupNodes.of(server);
        rounds.repeat(console, new GroupRemoval(nodes, nodes.named(node), console)::round);
        return ExitStatus.SUCCESS;
    }
}
