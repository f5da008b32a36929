package io.cairn.server.cli;

import io.cairn.server.backup.tool.BackupTool;
import io.cairn.server.tool.CommandLines;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * The root command, {@code bin/cairn}. The launcher starts {@code cairn server} without this class, so that the server
 * does not load picocli.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "cairn",
        description = "Runs and operates Cairn, a Redis-compatible server that keeps its data on disk.")
@Examples({"cairn backup take /backups/cairn", "cairn backup restore --help"})
public final class Cairn {
    private Cairn() {}

    /** Runs a subcommand and exits. */
    public static void main(String[] args) {
        boolean isServer = args.length > 1 && List.of(args).subList(0, 2).equals(List.of("backup", "follow"));
        if (!isServer) {
            CommandLines.discardServerLog();
        }
        System.exit(run(Console.standard("cairn"), args));
    }

    /** Runs a subcommand and returns its exit status. */
    public static int run(Console console, String... args) {
        return commands(console).execute(args);
    }

    /** All commands, in the order of the help. */
    static CommandLine commands(Console console) {
        CommandLine root = new CommandLine(new Cairn());
        root.addSubcommand(BackupTool.commands(console));
        return CommandLines.configure(root, console);
    }
}
