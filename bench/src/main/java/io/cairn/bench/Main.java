package io.cairn.bench;

import io.cairn.bench.cluster.ClusterCommand;
import io.cairn.bench.compare.CompareCommand;
import io.cairn.bench.large.LargeCommand;
import io.cairn.bench.largedata.LargeDataCommand;
import io.cairn.bench.mixed.MixedCommand;
import io.cairn.bench.pages.PagesCommand;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.recovery.BackupCommand;
import io.cairn.bench.recovery.FirstSecondsCommand;
import io.cairn.bench.recovery.FullSyncCommand;
import io.cairn.bench.recovery.PartialSyncCommand;
import io.cairn.bench.recovery.RestartCommand;
import io.cairn.bench.recovery.SynchronousCommand;
import io.cairn.bench.scale.EvictionCommand;
import io.cairn.bench.scale.ScaleCommand;
import io.cairn.bench.scale.SlowDiskCommand;
import io.cairn.bench.soak.SoakCommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;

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
            CompareCommand.class,
            LargeCommand.class,
            LargeDataCommand.class,
            ScaleCommand.class,
            SlowDiskCommand.class,
            EvictionCommand.class,
            MixedCommand.class,
            SoakCommand.class,
            RestartCommand.class,
            FirstSecondsCommand.class,
            FullSyncCommand.class,
            PartialSyncCommand.class,
            SynchronousCommand.class,
            BackupCommand.class,
            ClusterCommand.class,
            PagesCommand.class
        })
public final class Main {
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
        line.registerConverter(SlowDisk.class, SlowDisk::parse);
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.setUsageHelpAutoWidth(true);
        return line;
    }
}
