package io.cairn.server.preflight;

import io.cairn.server.preflight.Finding.Severity;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ExitStatus;
import io.cairn.server.tool.Json;
import io.cairn.server.tool.JsonOption;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * The command {@code cairn config} and its subcommand {@code check}.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(name = "config", description = "Works with configuration files.")
@Examples("cairn config check /etc/cairn/cairn.conf")
public final class ConfigCommand {
    private ConfigCommand() {}

    /** The command with its subcommands. */
    public static CommandLine commands(Console console) {
        return new CommandLine(new ConfigCommand()).addSubcommand(new Check(console));
    }

    @Command(
            name = "check",
            description = {
                "Lists what a start would refuse or ignore, with file and line.",
                "It also checks included files, TLS files, the ACL file, directories and the memory budget, and names"
                        + " the values that the shared settings of a group override. It neither"
                        + " opens the data nor binds a port, so the server may be running. Run it on the server's"
                        + " machine, as its user and in its working directory."
            },
            exitCodeList = {
                "0:The configuration is valid; there may be warnings and notes",
                "1:The file cannot be read",
                "3:The server would refuse to start"
            })
    @Examples({
        "cairn config check /etc/cairn/cairn.conf",
        "# With the options that the server is started with",
        "cairn config check --json redis.conf -- --port 6380"
    })
    private static final class Check implements Callable<Integer> {
        private final Console console;

        @Mixin
        private JsonOption json = new JsonOption();

        @Parameters(index = "0", paramLabel = "FILE", description = "The configuration file, or - for standard input")
        private String file = "";

        @Parameters(
                index = "1..*",
                paramLabel = "DIRECTIVE",
                description = "Directives that override the file, after --, as for cairn server")
        private List<String> directives = List.of();

        Check(Console console) {
            this.console = console;
        }

        @Override
        public Integer call() throws IOException {
            List<String> args = new ArrayList<>(List.of(file));
            args.addAll(directives);
            List<Finding> findings = ConfigCheck.of(args);
            boolean isValid = findings.stream().noneMatch(finding -> finding.severity() == Severity.ERROR);
            if (json.isSet()) {
                console.json(Json.object("valid", isValid, "findings", findings));
            } else {
                findings.forEach(finding -> console.line(finding.text()));
                console.line(
                        "%s: %s, %s, %s",
                        isValid ? "The configuration is valid" : "The server would refuse to start",
                        count(findings, Severity.ERROR, "error"),
                        count(findings, Severity.WARNING, "warning"),
                        count(findings, Severity.NOTE, "note"));
            }
            return isValid ? ExitStatus.SUCCESS : ExitStatus.PROBLEM_FOUND;
        }

        private static String count(List<Finding> findings, Severity severity, String noun) {
            long count = findings.stream()
                    .filter(finding -> finding.severity() == severity)
                    .count();
            return count + " " + noun + (count == 1 ? "" : "s");
        }
    }
}
