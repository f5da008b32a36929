package io.cairn.bench.commands;

import io.cairn.bench.commands.WorkloadTable.Workload;
import io.cairn.bench.process.Program;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Machine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code cairn-bench commands}: the server's CPU time per request, relative to that of Redis.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "commands",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Compares the CPU time of Cairn and Redis 8.6 for every family of commands, on cached data.")
public final class CommandsCommand implements Callable<Integer> {
    /** The pinned build of Redis has no modules. */
    private static final Set<String> MODULE_FAMILIES = Set.of("json", "bloom", "search");

    /** Redis has no garbage collections to average over. */
    private static final int REDIS_WINDOW_SHARE = 6;

    /** A compiler thread must be seen to be left out, and polling for requests is not part of their cost. */
    private static final String JAVA_OPTIONS = " -XX:-UseDynamicNumberOfCompilerThreads -Dcairn.idle.polls=0";

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--workloads", paramLabel = "REGEX", description = "The names or families to run. Default: all")
    private Pattern selection = Pattern.compile(".*");

    @Option(names = "--list", description = "Only print the workloads.")
    private boolean lists;

    @Option(
            names = "--window-millis",
            description = "Each workload runs 4 to 14 windows of this time. Default: ${DEFAULT-VALUE}")
    private int windowMillis = 300;

    @Option(names = "--memory-budget", description = "Cairn's memory. Default: ${DEFAULT-VALUE}")
    private String memoryBudget = "3gb";

    @Option(names = "--checkout", description = "Measure another checkout of Cairn.")
    private @Nullable Path checkout;

    @Mixin
    private FigureFile figures = new FigureFile();

    /** Runs the selected workloads in the order of the table. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        WorkloadTable table = WorkloadTable.read();
        List<Workload> selected = table.workloads().stream()
                .filter(each -> selection.matcher(each.name()).matches()
                        || selection.matcher(each.family()).matches())
                .toList();
        if (selected.isEmpty() || windowMillis < 1) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--workloads must match a name in --list, and --window-millis must be at least 1");
        }
        if (lists) {
            selected.forEach(each -> print("%-13s %-22s %s", each.family(), each.name(), each.request()));
            return 0;
        }
        print("%s", Machine.describe());
        Scratch scratch = Scratch.create();
        Path root = Objects.requireNonNullElseGet(checkout, Scratch::root);
        try (ServerProcess redis = ServerProcess.peer(
                        "redis", Program.peer("redis-8.6"), scratch.directory("redis"), ServerProcess.freePort());
                ServerProcess cairn =
                        ServerProcess.cairn("cairn", root, scratch.directory("cairn"), ServerProcess.freePort())) {
            redis.start("--save", "", "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0");
            cairn.environment("CAIRN_JAVA_OPTS", System.getenv().getOrDefault("CAIRN_JAVA_OPTS", "") + JAVA_OPTIONS)
                    .start("--memory-budget", memoryBudget);
            compare(selected, new CostMeter(table, redis, false), new CostMeter(table, cairn, true));
        }
        scratch.close(); // a failure keeps the logs
        return 0;
    }

    private void compare(List<Workload> workloads, CostMeter redis, CostMeter cairn)
            throws IOException, InterruptedException {
        long windowNanos = windowMillis * 1_000_000L;
        List<Double> ratios = new ArrayList<>();
        print("%-24s %10s %10s %7s", "workload", "Cairn, us", "Redis, us", "ratio");
        for (Workload workload : workloads) {
            String label = workload.name() + (workload.isInSummary() ? "" : " +");
            double own = cairn.measure(workload, windowNanos);
            figures.add(workload.name(), "cairn", FigureFile.CPU, own);
            if (MODULE_FAMILIES.contains(workload.family())) {
                print("%-24s %10.1f", label, own);
                continue;
            }
            double other = redis.measure(workload, windowNanos / REDIS_WINDOW_SHARE);
            figures.add(workload.name(), "redis", FigureFile.CPU, other);
            print("%-24s %10.1f %10.1f %7.1f", label, own, other, own / other);
            if (workload.isInSummary()) {
                ratios.add(own / other);
            }
        }
        ratios.stream()
                .mapToDouble(Math::log)
                .average()
                .ifPresent(mean -> print(
                        "%d workloads without +: geometric mean %.2f, %d above 10",
                        ratios.size(),
                        Math.exp(mean),
                        ratios.stream().filter(ratio -> ratio > 10).count()));
    }

    private void print(String format, Object... values) {
        spec.commandLine().getOut().printf(Locale.ROOT, format + "%n", values).flush();
    }
}
