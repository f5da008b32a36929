package io.cairn.server.group;

import io.cairn.server.config.ConfigException;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.join.Rounds;
import io.cairn.server.settings.Setting;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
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
            "It is meant for deployments, because a restart with a new file grants no login and changes no shared value."
        },
        footer = {
            "",
            "It runs CONFIG SET for the shareable directives and ACL SETUSER for the user lines. Without a line for default,"
                    + " requirepass replaces the passwords of that user. It skips the replication user and the users of an"
                    + " aclfile, for which there is ACL LOAD. What the configuration does not mention stays as it is.",
            "",
            "A definition replaces what commands have done since, so it revives a deleted user. To avoid that in a"
                    + " repeated deployment, give --changed-between the configuration that was applied last and the new one."
                    + " These files are only compared, so they may have placeholders for passwords. If the old one does not"
                    + " exist, nothing is applied.",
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

    @Option(
            names = "--changed-between",
            arity = "2",
            paramLabel = "FILE",
            description = "Apply only the users and directives whose definitions differ between an old and a new file")
    private List<Path> compared = List.of();

    @Mixin
    private Rounds rounds = new Rounds();

    @Mixin
    private ServerAddress server = new ServerAddress();

    GroupApplyCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        SettingsDeployment deployment;
        try {
            Configuration configuration = load(Stream.concat(Stream.of(file), directives.stream()));
            deployment = new SettingsDeployment(configuration, deleted, selection(), console);
        } catch (ConfigException e) {
            throw new ToolException(String.valueOf(e.getMessage()), "cairn config check lists all errors", e);
        }
        if (!compared.isEmpty() && deployment.isEmpty()) {
            console.line("there is no changed user or directive to apply");
            return ExitStatus.SUCCESS;
        }
        rounds.repeat(console, () -> {
            GroupNodes nodes = GroupNodes.of(server);
            deployment.applyTo(nodes.survey().primary().address(), nodes.login());
        });
        return ExitStatus.SUCCESS;
    }

    private Predicate<Setting> selection() throws ToolException {
        if (compared.isEmpty()) {
            return setting -> true;
        }
        if (compared.size() != 2) {
            throw new ToolException("--changed-between is repeated", "give it once, with two files");
        }
        Definitions now = Definitions.of(load(Stream.of(compared.get(1).toString())));
        Path old = compared.get(0);
        if (Files.notExists(old)) {
            console.line(old + " does not exist, so the group keeps its settings; cairn status shows what differs");
            return setting -> false;
        }
        // The old file may be that of another release, or include a file that is gone.
        Configuration before = new Configuration();
        ConfigFile.load(before, List.of(old.toString()), line -> {}, (line, reason) -> {
            if (line == null) {
                throw new ConfigException(reason);
            }
            console.line("not compared: " + line.where() + ", " + reason);
        });
        return now.changesSince(Definitions.of(before))::contains;
    }

    private static Configuration load(Stream<String> arguments) {
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, arguments.toArray(String[]::new));
        return configuration;
    }
}
