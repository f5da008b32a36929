package io.cairn.server.join;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cairn group apply}. */
@Command(
        name = "apply",
        description = {
            "Sets the shared users and directives that a configuration defines, with commands on the primary.",
            "It is meant for deployments, because a restart with a new file changes no shared value."
        },
        footer = {
            "",
            "It runs CONFIG SET for the shareable directives and ACL SETUSER for the user lines. Without a line for default,"
                    + " requirepass replaces the passwords of that user. It skips the replication user and the users of an"
                    + " aclfile, for which there is ACL LOAD. What the configuration does not mention stays as it is.",
            "",
            "See docs/operate/group.md."
        })
@Examples({
    "cairn group apply -p 7000 /etc/cairn/cairn.conf",
    "cairn group apply -p 7000 --delete-user contractor cairn.conf -- --timeout 300"
})
final class GroupApplyCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(index = "0", paramLabel = "FILE", description = "The configuration file")
    private String file = "";

    @Parameters(
            index = "1..*",
            paramLabel = "DIRECTIVE",
            description = "Directives that override the file, after --, as for cairn server")
    private List<String> directives = List.of();

    @Option(
            names = "--delete-user",
            paramLabel = "NAME",
            description = "Delete this user, unless the configuration defines it. It may be repeated")
    private List<String> deleted = List.of();

    @Mixin
    private Rounds rounds = new Rounds();

    @Mixin
    private ServerAddress server = new ServerAddress();

    GroupApplyCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Configuration configuration = new Configuration();
        try {
            ConfigFile.load(
                    configuration,
                    Stream.concat(Stream.of(file), directives.stream()).toArray(String[]::new));
        } catch (ConfigException e) {
            throw new ToolException(String.valueOf(e.getMessage()), "cairn config check lists all errors", e);
        }
        SettingsDeployment deployment = new SettingsDeployment(configuration, deleted, console);
        rounds.repeat(console, () -> {
            GroupNodes nodes = GroupNodes.of(server);
            deployment.applyTo(nodes.survey().primary().address(), nodes.login());
        });
        return ExitStatus.SUCCESS;
    }
}
