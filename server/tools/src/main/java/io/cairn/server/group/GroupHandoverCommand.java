package io.cairn.server.group;

import io.cairn.server.join.Rounds;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.ServerAddress;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code cairn group handover}. */
@Command(
        name = "handover",
        description = {
            "Makes a replica the primary of its standalone group.",
            "Connect to any node. The command returns when the successor commits writes."
        },
        footer = {
            "",
            "It never forces a promotion, and loses no acknowledged write. With --to, it is safe to repeat.",
            "",
            "It waits until the successor is in sync and enough members for an election are healthy.",
            "",
            "See docs/operate/group-procedures.md."
        })
@Examples({"cairn group handover -p 7000", "cairn group handover -p 7000 --to 127.0.0.1:7002"})
final class GroupHandoverCommand implements Callable<Integer> {
    private final Console console;

    @Option(
            names = "--to",
            paramLabel = "NODE",
            description = "The successor, as HOST:PORT or by its ID. Default: the first successor in cairn status")
    private @Nullable String to;

    @Mixin
    private Rounds rounds = new Rounds();

    @Mixin
    private ServerAddress server = new ServerAddress();

    GroupHandoverCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        GroupNodes nodes = GroupNodes.of(server);
        rounds.repeat(console, new GroupHandover(nodes, to == null ? null : nodes.named(to), console)::round);
        return ExitStatus.SUCCESS;
    }
}
