package io.cairn.server.group;

import io.cairn.server.acl.Users;
import io.cairn.server.join.Rounds;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.ServerAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code cairn group password}. */
@Command(
        name = "password",
        description = {
            "Changes the password of a user on all nodes of a standalone group.",
            "The first call adds the new password. When all clients use it, a second call with --finish removes the others."
        },
        footer = {
            "",
            "It also sets masterauth if the nodes log in as this user. It saves with ACL SAVE and CONFIG REWRITE, which"
                    + " overwrite edits of the files that are not loaded yet. All nodes must be running. Repeat the command to"
                    + " complete an interrupted run.",
            "",
            "It takes no password from the command line, so log in with REDISCLI_AUTH or --askpass.",
            "",
            "See docs/operate/group-procedures.md."
        })
@Examples({
    "cairn group password -p 7000 --password-file new.txt app",
    "cairn group password -p 7000 --password-file new.txt --finish app"
})
final class GroupPasswordCommand implements Callable<Integer> {
    private final Console console;
    private final Consumer<String> steps;

    @Parameters(paramLabel = "NAME", arity = "0..1", description = "The user whose password changes. Default: default")
    private String user = Users.DEFAULT;

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            required = true,
            description = "A file whose only line is the new password, or /dev/stdin")
    private Path file = Path.of("");

    @Option(names = "--finish", description = "Remove all passwords of the user except the new one")
    private boolean finishes;

    @Mixin
    private Rounds rounds = new Rounds();

    @Mixin
    private ServerAddress server = new ServerAddress();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    GroupPasswordCommand(Console console) {
        this(console, step -> {});
    }

    /** @param steps is called after each change of a node, so that tests can inject faults */
    GroupPasswordCommand(Console console, Consumer<String> steps) {
        this.console = console;
        this.steps = steps;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (server.login().hasPasswordArgument()) {
            throw new ParameterException(
                    spec.commandLine(),
                    "this command takes no password from the command line; use REDISCLI_AUTH or --askpass");
        }
        NewPassword password = NewPassword.read(file);
        server.login().alsoTry(user, password.text());
        GroupNodes nodes = GroupNodes.of(server);
        rounds.repeat(console, () -> {
            try (PasswordChange change = new PasswordChange(nodes, user, password, steps)) {
                change.run(finishes).forEach(warning -> console.say("warning: " + warning));
            }
        });
        if (finishes) {
            console.line("the user %s has only the new password on all nodes; open connections stay logged in", user);
        } else {
            console.line(
                    "the user %s has the new password on all nodes; give it to the clients, and repeat this command with --finish",
                    user);
        }
        return ExitStatus.SUCCESS;
    }
}
