package io.cairn.server.rdb;

import io.cairn.platform.time.Clock;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * {@code cairn rdb}.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(name = "rdb", description = "Analyzes and compares the contents of RDB files from Redis, Valkey or Cairn.")
@Examples({"cairn rdb report dump.rdb", "cairn rdb diff one.rdb two.rdb", "cairn rdb digest dump.rdb"})
public final class RdbCommand {
    private RdbCommand() {}

    /** The command with its subcommands. */
    public static CommandLine commands(Console console) {
        return new CommandLine(new RdbCommand())
                .addSubcommand(new ReportCommand(console))
                .addSubcommand(new DiffCommand(console, Clock.SYSTEM))
                .addSubcommand(new DigestCommand(console));
    }
}
