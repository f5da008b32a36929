package io.cairn.bench.release;

import io.cairn.bench.process.Scratch;
import io.cairn.bench.report.FigureFile;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs each step in a process of its own, so that neither a failure nor a hang affects the others.
 *
 * <p><i>Confined to the main thread.</i>
 *
 * @param launcher the path of {@code cairn-bench}
 * @param datasets the directory in which the datasets are kept
 * @param baseline a checkout of {@link Step#BASELINE}, or null to omit that release
 */
record StepRunner(
        Path launcher, Setup setup, Path datasets, @Nullable Path baseline, long limitSeconds, PrintWriter out) {
    /**
     * Runs steps, and updates the data file after each. A repetition that fails does not replace a complete result.
     *
     * @param repeats whether to run the steps that are already complete
     * @return the names of the steps that have failed
     */
    List<String> run(List<Step> steps, boolean repeats, Path file) throws IOException, InterruptedException {
        Map<String, StepResult> results = FigureFile.read(file, StepResult.class);
        List<String> failed = new ArrayList<>();
        for (Step step : steps) {
            StepResult earlier = results.get(step.name());
            boolean isComplete = earlier != null && earlier.completes(step, setup);
            if (isComplete && !repeats) {
                print(step, "already measured");
                continue;
            }
            print(step, step.command());
            StepResult result = measure(step);
            if (result.failure() == null) {
                print(step, "completed in " + result.seconds() + " s");
            } else {
                print(step, "FAILED: " + result.failure());
                failed.add(step.name());
            }
            if (result.failure() == null || !isComplete) {
                results.put(step.name(), result);
                FigureFile.write(file, results);
            }
        }
        return failed;
    }

    private StepResult measure(Step step) throws IOException, InterruptedException {
        try (Scratch scratch = Scratch.create()) {
            Path figures = scratch.path().resolve("figures.json");
            List<String> command = new ArrayList<>(List.of(launcher.toString()));
            command.addAll(step.arguments());
            Collections.addAll(command, "--figures", figures.toString());
            if (step.keepsDatasets()) {
                Collections.addAll(command, "--data", datasets.toString());
            }
            if (step.hasBaseline() && baseline != null) {
                Collections.addAll(command, "--baseline", baseline.toString(), "--written-by", baseline.toString());
            }
            if (step.writesHtml()) {
                Collections.addAll(
                        command, "--out", scratch.path().resolve("report.html").toString());
            }
            long started = System.nanoTime();
            String failure = step.discardsDatasets()
                    ? executeAndDiscard(command, datasets.resolve(step.name()))
                    : execute(command);
            return new StepResult(
                    step.command(),
                    setup,
                    LocalDate.now(ZoneOffset.UTC).toString(),
                    TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - started),
                    failure,
                    FigureFile.read(figures, Spread.class));
        }
    }

    /** Gives a benchmark an empty directory for its data. Only the servers' logs remain, and only after a failure. */
    private @Nullable String executeAndDiscard(List<String> command, Path data)
            throws IOException, InterruptedException {
        Scratch.delete(data); // An interrupted report may have left the datasets of another build.
        Collections.addAll(command, "--data", Files.createDirectories(data).toString());
        String failure = execute(command);
        if (failure == null) {
            Scratch.delete(data);
            return null;
        }
        for (Path file : Scratch.sizes(data).keySet()) {
            // The WAL files of RocksDB have the same suffix, but are deeper in the tree.
            if (!data.getFileSystem().getPathMatcher("glob:run-*/*.log").matches(data.relativize(file))) {
                Files.deleteIfExists(file);
            }
        }
        return failure;
    }

    /** Returns the reason for a failure, or null. */
    private @Nullable String execute(List<String> command) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().put("CAIRN_NO_BUILD", "1"); // All steps measure one build, even if the sources change.
        Process process = builder.start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> kill(process), "kill-step"));
        try {
            if (!process.waitFor(limitSeconds, TimeUnit.SECONDS)) {
                return "time limit of " + limitSeconds + " s";
            }
            return process.exitValue() == 0 ? null : "exit status " + process.exitValue();
        } finally {
            kill(process);
        }
    }

    /** Kills a benchmark and its servers, which may be suspended. */
    private static void kill(Process process) {
        if (process.isAlive()) {
            List<ProcessHandle> servers = process.descendants().toList();
            process.destroyForcibly().onExit().join();
            servers.forEach(ProcessHandle::destroyForcibly);
        }
    }

    private void print(Step step, String message) {
        out.println("step " + step.name() + ": " + message);
        out.flush();
    }
}
