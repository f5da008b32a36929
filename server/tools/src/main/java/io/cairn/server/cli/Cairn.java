package io.cairn.server.cli;

import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.server.backup.tool.BackupTool;
import io.cairn.server.changes.tool.ChangesCommand;
import io.cairn.server.cluster.tool.ClusterCommand;
import io.cairn.server.delete.DeleteCommand;
import io.cairn.server.group.GroupCommand;
import io.cairn.server.inspect.CheckCommand;
import io.cairn.server.inspect.LogCommand;
import io.cairn.server.join.CheckMembersCommand;
import io.cairn.server.join.JoinCommand;
import io.cairn.server.launch.Secrets;
import io.cairn.server.load.LoadTool;
import io.cairn.server.load.SalvageCommand;
import io.cairn.server.migrate.MigrateTool;
import io.cairn.server.preflight.ConfigCommand;
import io.cairn.server.rdb.RdbCommand;
import io.cairn.server.rebalance.RebalanceTool;
import io.cairn.server.replicas.CheckReplicasCommand;
import io.cairn.server.status.StatusCommand;
import io.cairn.server.tool.CommandLines;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.top.TopCommand;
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
@Examples({"cairn server --bind 127.0.0.1 --dir /var/tmp/cairn", "cairn status", "cairn backup restore --help"})
public final class Cairn {
    /** The subcommands, in the order of the help. */
    private static final List<String> NAMES = List.of(
            "server",
            "status",
            "top",
            "config",
            "check",
            "check-replicas",
            "salvage",
            "log",
            "changes",
            "delete",
            "backup",
            "load",
            "migrate",
            "rdb",
            "group",
            "cluster",
            "rebalance",
            "join",
            "check-members");

    private Cairn() {}

    /** Runs a subcommand and exits. */
    public static void main(String[] args) {
        boolean isServer = args.length > 1 && List.of(args).subList(0, 2).equals(List.of("backup", "follow"));
        if (!isServer) {
            CommandLines.discardServerLog();
        }
        System.exit(run(Console.standard(), Secrets.restore(args)));
    }

    /** Runs a subcommand and returns its exit status. */
    public static int run(Console console, String... args) {
        return run(console, StepObserver.NONE, args);
    }

    /** Runs a subcommand with an observer of the steps of a load or a restore. */
    public static int run(Console console, StepObserver steps, String... args) {
        // Declaring the other subcommands would load hundreds of classes.
        boolean isNamed = args.length > 0 && NAMES.contains(args[0]);
        return commands(console, steps, isNamed ? List.of(args[0]) : NAMES).execute(args);
    }

    /** The root command with all subcommands. */
    static CommandLine commands(Console console) {
        return commands(console, StepObserver.NONE, NAMES);
    }

    private static CommandLine commands(Console console, StepObserver steps, List<String> names) {
        CommandLine root = new CommandLine(new Cairn());
        names.forEach(name -> root.addSubcommand(name, subcommand(name, console, steps)));
        return CommandLines.configure(root, console);
    }

    private static CommandLine subcommand(String name, Console console, StepObserver steps) {
        return switch (name) {
            case "server" -> ServerCommand.command();
            case "status" -> new CommandLine(new StatusCommand(console));
            case "top" -> new CommandLine(new TopCommand(console));
            case "config" -> ConfigCommand.commands(console);
            case "check" -> new CommandLine(new CheckCommand(console));
            case "check-replicas" -> new CommandLine(new CheckReplicasCommand(console));
            case "salvage" -> new CommandLine(new SalvageCommand(console));
            case "log" -> new CommandLine(new LogCommand(console));
            case "changes" -> new CommandLine(new ChangesCommand(console));
            case "delete" -> new CommandLine(new DeleteCommand(console));
            case "backup" -> BackupTool.commands(console, steps);
            case "load" -> new CommandLine(new LoadTool(console, steps));
            case "migrate" -> new CommandLine(new MigrateTool(console));
            case "rdb" -> RdbCommand.commands(console);
            case "group" -> GroupCommand.commands(console);
            case "cluster" -> ClusterCommand.command(console);
            case "rebalance" -> new CommandLine(new RebalanceTool(console));
            case "join" -> new CommandLine(new JoinCommand(console));
            case "check-members" -> new CommandLine(new CheckMembersCommand(console));
            default -> throw new IllegalArgumentException("unknown subcommand " + name);
        };
    }
}
