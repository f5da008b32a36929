package io.cairn.bench;

import io.cairn.bench.changes.ChangesCommand;
import io.cairn.bench.cluster.ClusterCommand;
import io.cairn.bench.cluster.GroupCommand;
import io.cairn.bench.commands.CommandsCommand;
import io.cairn.bench.compare.CompareCommand;
import io.cairn.bench.compare.EventLoopsCommand;
import io.cairn.bench.pages.PagesCommand;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.recovery.RestartCommand;
import io.cairn.bench.release.ReportCommand;
import io.cairn.bench.scale.ApplicationsCommand;
import io.cairn.bench.scale.CrashCommand;
import io.cairn.bench.scale.DeleteCommand;
import io.cairn.bench.scale.LatencyCommand;
import io.cairn.bench.scale.LocksCommand;
import io.cairn.bench.scale.ScaleCommand;
import io.cairn.bench.scale.SearchCommand;
import io.cairn.bench.scale.SteadyStateCommand;
import io.cairn.bench.scale.SustainedCommand;
import io.cairn.bench.soak.SoakCommand;
import java.util.List;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The command line entry point of the benchmarks.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "cairn-bench",
        mixinStandardHelpOptions = true,
        description = "Benchmarks Cairn and compares it with other Redis-protocol servers.",
        subcommands = {
            ReportCommand.class,
            CompareCommand.class,
            CommandsCommand.class,
            EventLoopsCommand.class,
            LocksCommand.class,
            ScaleCommand.class,
            ApplicationsCommand.class,
            SustainedCommand.class,
            LatencyCommand.class,
            SteadyStateCommand.class,
            SearchCommand.class,
            SoakCommand.class,
            RestartCommand.class,
            CrashCommand.class,
            ChangesCommand.class,
            DeleteCommand.class,
            GroupCommand.class,
            ClusterCommand.class,
            PagesCommand.class
        })
public final class Main {
    private static final Set<String> NO_DEFAULT = Set.of("null", "false", "", "[]", "{}");

    private Main() {}

    /** Runs the given subcommand and exits with its status. */
    public static void main(String[] args) {
        System.exit(commandLine().execute(args));
    }

    /** Returns the parser for all subcommands. */
    public static CommandLine commandLine() {
        CommandLine line = new CommandLine(new Main());
        // Everything after "jmh" is for JMH.
        line.addSubcommand(new CommandLine(new JmhCommand()).setUnmatchedOptionsArePositionalParams(true));
        line.getSubcommands().values().forEach(command -> describeDefaults(command.getCommandSpec()));
        line.registerConverter(SlowDisk.class, SlowDisk::parse);
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.setUsageHelpAutoWidth(true);
        return line;
    }

    /** Ends the description of each option with its default, unless the option or its command does that otherwise. */
    private static void describeDefaults(CommandSpec command) {
        for (OptionSpec option : List.copyOf(command.options())) {
            OptionSpec.Builder copy = option.toBuilder();
            String[] lines = copy.description();
            Object value = copy.defaultValue() == null ? option.initialValue() : copy.defaultValue();
            boolean isHidden =
                    command.usageMessage().showDefaultValues() || option.showDefaultValue() == Visibility.NEVER;
            if (!isHidden
                    && !NO_DEFAULT.contains(String.valueOf(value))
                    && !String.join("", lines).contains("Default:")) {
                lines[lines.length - 1] += (lines.length == 1 ? " " : "%n") + "Default: ${DEFAULT-VALUE}";
            }
            command.remove(option).addOption(copy.description(lines).build()); // for all options, to keep their order
        }
    }
}
