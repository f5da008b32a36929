package io.cairn.server.group;

import io.cairn.server.join.Address;
import io.cairn.server.join.GroupInvitation;
import io.cairn.server.join.Layout;
import io.cairn.server.join.Rounds;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.InfoFields;
import io.cairn.server.tool.LoginOptions;
import io.cairn.server.tool.RefusedException;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/**
 * {@code cairn group create}.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "create",
        description = {
            "Creates a standalone group from running servers, or adds servers to one.",
            "It waits for servers that are still starting, and returns when the group accepts writes."
        },
        footer = {
            "",
            "The servers need group-enabled yes. One of them may have data, and becomes the primary. The others must be"
                    + " empty, replicas, or restored with --as-replica. With shared settings, log in with the current password,"
                    + " even if the files of an empty node have an older one.",
            "",
            "It is safe to repeat: the command completes an interrupted run, and leaves a complete group as it is.",
            "",
            "It refuses a replica whose data comes from elsewhere, or that has newer writes than the primary."
                    + " A replica that is ahead only by the heartbeats of a former primary is accepted, but needs a full"
                    + " resync. To avoid that, stop the former primary before you promote one of its replicas.",
            "",
            "See docs/operate/group.md."
        })
@Examples({"cairn group create 127.0.0.1:7000 127.0.0.1:7001 127.0.0.1:7002"})
final class GroupCreateCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(paramLabel = "HOST:PORT", arity = "2..*", description = "All nodes, each with its port or tls-port")
    private List<String> nodes = List.of();

    @Mixin
    private Rounds rounds = new Rounds();

    @Mixin
    private LoginOptions login = new LoginOptions();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    GroupCreateCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Layout layout;
        try {
            layout = Layout.of(nodes.stream().map(Address::parse).toList(), 1);
        } catch (IllegalArgumentException | TypeConversionException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
        login.timeout(Rounds.REPLY_MILLIS);
        rounds.repeat(console, () -> checkSettings(layout));
        new GroupSetup(layout, login, rounds, console).create();
        return ExitStatus.SUCCESS;
    }

    private void checkSettings(Layout layout) throws IOException {
        for (Address node : layout.nodes()) {
            InfoFields info;
            try {
                info = InfoFields.parse(node.call(login, "INFO", "cluster"));
            } catch (IOException e) {
                new GroupInvitation(layout, login).inviteIfRefused(node, e);
                throw e;
            }
            if (!info.isGroup()) {
                throw new ToolException(
                        node
                                + (info.number("cluster_enabled") == 1
                                        ? " is a cluster node"
                                        : " is not a node of a standalone group"),
                        "start it with group-enabled yes, which Cairn 1.1 and other servers do not have");
            }
            try {
                Map<String, String> settings =
                        node.pairs(login, "CONFIG", "GET", "requirepass", "masterauth", "min-replicas-to-ack");
                if (!settings.getOrDefault("requirepass", "").isEmpty()
                        && settings.getOrDefault("masterauth", "").isEmpty()) {
                    throw new ToolException(
                            node + " has requirepass but no masterauth, so it could not replicate", "set masterauth");
                }
                if ("0".equals(settings.get("min-replicas-to-ack"))) {
                    console.say(
                            "warning: " + node + " has min-replicas-to-ack 0, so the group cannot fail over by itself");
                }
            } catch (RefusedException e) {
                console.say("warning: cannot check the settings of " + node + ": " + e.error());
            }
        }
    }
}
