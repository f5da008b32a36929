package io.cairn.server.backup.tool;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.cairn.server.Main;
import io.cairn.server.Version;
import io.cairn.server.tool.Console;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * {@code bin/cairn-backup}: takes, lists, verifies, prunes and restores backups.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "cairn-backup",
        mixinStandardHelpOptions = true,
        versionProvider = BackupTool.OwnVersion.class,
        description = "Online backup and point-in-time restore.",
        footer = {"", "Exit status: 0 success, 1 failure, 2 usage error. See docs/backup.md."})
public final class BackupTool {
    private BackupTool() {}

    /** Runs the tool and exits. */
    public static void main(String[] args) {
        boolean isServer = args.length > 0 && args[0].equals("follow");
        if (!isServer && LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            context.getLogger(Logger.ROOT_LOGGER_NAME)
                    .detachAndStopAllAppenders(); // the engine's log would clutter the tool's output
        }
        System.exit(run(Console.of("cairn-backup", System.out, System.err), args));
    }

    /** Runs the tool; returns its exit status. */
    static int run(Console console, String... args) {
        CommandLine line = new CommandLine(new BackupTool());
        line.addSubcommand(new TakeCommand(console));
        line.addSubcommand(new FlushCommand(console));
        line.addSubcommand(new ListCommand(console));
        line.addSubcommand(new VerifyCommand(console));
        line.addSubcommand(new PruneCommand(console));
        line.addSubcommand(new ShowCommand(console));
        line.addSubcommand(new RestoreCommand(console));
        line.addSubcommand(new ExportCommand(console));
        line.addSubcommand(new FollowCommand());
        for (CommandLine subcommand : line.getSubcommands().values()) {
            CommandSpec spec = subcommand.getCommandSpec();
            String[] names = spec.findOption('h') == null ? new String[] {"-h", "--help"} : new String[] {"--help"};
            spec.addOption(OptionSpec.builder(names)
                    .usageHelp(true)
                    .description("Show this help")
                    .build());
        }

        line.setOut(new PrintWriter(console.out(), true, StandardCharsets.UTF_8));
        line.setErr(new PrintWriter(console.messages(), true, StandardCharsets.UTF_8));
        line.setUsageHelpAutoWidth(true);
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.setExecutionExceptionHandler((e, command, parsed) -> {
            console.say(Main.reason(e));
            return 1;
        });
        return line.execute(args);
    }

    /** The server's version. */
    static final class OwnVersion implements CommandLine.IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"cairn-backup " + Version.text()};
        }
    }
}
