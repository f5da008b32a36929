package io.cairn.bench.release;

import io.cairn.bench.process.Scratch;
import io.cairn.bench.report.Benchmark;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * {@code cairn-bench report}: measures a release, and generates the published tables and charts.
 *
 * <p><i>Confined to the main thread.</i>
 */
@Command(
        name = "report",
        mixinStandardHelpOptions = true,
        description = {
            "Measures a release, and generates the tables and charts of bench/RESULTS.md, the manual and the README.",
            "It takes some hours, and saves each step in " + ReportPages.DATA_FILE + ". It skips the steps that are"
                    + " complete for the same options, versions and machine. If a step fails, the others still run,"
                    + " and the exit status is 1."
        })
public final class ReportCommand extends Benchmark {

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "Keep the datasets in this directory and reuse them. Default: a temporary directory")
    private @Nullable Path datasets;

    @Option(
            names = "--baseline",
            paramLabel = "CHECKOUT",
            description = "A checkout of release " + Step.BASELINE + ", which the crash steps measure too.")
    private @Nullable Path baseline;

    @Option(
            names = "--steps",
            split = ",",
            paramLabel = "STEP",
            completionCandidates = StepNames.class,
            description = "Run only these steps, even if they are complete: ${COMPLETION-CANDIDATES}.")
    private List<String> names = List.of();

    @Option(
            names = "--step-limit",
            paramLabel = "SECONDS",
            description = "Abort a step after this time, which includes loading its datasets.")
    private long limitSeconds = 3600;

    @Option(names = "--render", description = "Measure nothing, and only generate the pages from the data file.")
    private boolean onlyRenders;

    @Option(
            names = "--trial",
            paramLabel = "DIR",
            description = "Run the steps at a tiny size to check that they work, and write the data file and the"
                    + " pages to this directory instead of the checkout.")
    private @Nullable Path trial;

    static final class StepNames implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Step.ALL.stream().map(Step::name).iterator();
        }
    }

    /** Runs the steps, and generates the pages from all results in the data file. */
    @Override
    public Integer call() throws IOException, InterruptedException {
        List<Step> steps = steps();
        PrintWriter out = output();
        Path target = trial == null ? Scratch.root() : trial;
        Path file = target.resolve(ReportPages.DATA_FILE);
        List<String> failed = List.of();
        if (!onlyRenders) {
            require(
                    baseline == null || Setup.cairnVersion(baseline).equals(Step.BASELINE),
                    "--baseline must be release " + Step.BASELINE);
            Files.createDirectories(file.resolveSibling(""));
            try (Scratch scratch = Scratch.create()) {
                StepRunner runner = new StepRunner(
                        Scratch.root().resolve("bin/cairn-bench"),
                        Setup.current(),
                        datasets == null ? scratch.path() : datasets,
                        baseline,
                        limitSeconds,
                        out);
                out.println("Measuring with " + runner.setup().describe());
                failed = runner.run(steps, !names.isEmpty(), file);
            }
        } else if (Files.notExists(file)) {
            throw new ParameterException(spec.commandLine(), "--render needs the data file " + file);
        }
        for (Map.Entry<String, String> page :
                ReportPages.all(Scratch.root(), ReportData.read(file)).entrySet()) {
            Path generated = target.resolve(page.getKey());
            Files.createDirectories(generated.resolveSibling(""));
            out.println(Files.writeString(generated, page.getValue()));
        }
        if (!failed.isEmpty()) {
            out.println("To repeat the steps that have failed, use --steps " + String.join(",", failed));
        }
        out.flush();
        return failed.isEmpty() ? 0 : 1;
    }

    private List<Step> steps() {
        require(limitSeconds >= 1, "--step-limit must be at least 1");
        require(!onlyRenders || names.isEmpty(), "--render cannot be combined with --steps");
        Stream<Step> steps =
                names.isEmpty() ? Step.ALL.stream() : names.stream().map(this::step);
        return steps.map(step -> trial == null ? step : step.trial()).toList();
    }

    private Step step(String name) {
        return Step.ALL.stream()
                .filter(step -> step.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new ParameterException(
                        spec.commandLine(),
                        "unknown step " + name + "; the steps are " + String.join(", ", new StepNames())));
    }
}
