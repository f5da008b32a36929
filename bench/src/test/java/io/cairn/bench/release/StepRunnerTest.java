package io.cairn.bench.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.bench.Main;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Runs steps with a script in place of the benchmarks. */
@EnabledOnOs(OS.LINUX)
class StepRunnerTest {
    private static final Setup SETUP = new Setup("a machine", Map.of("Cairn", "1"));
    private static final Step FIRST = new Step("first", "a", false);
    private static final Step SECOND = new Step("second", "b", false);

    @TempDir
    Path directory;

    private Path launcher;
    private Path file;

    @BeforeEach
    void createLauncher() throws IOException {
        file = directory.resolve("results.json");
        launcher = Files.writeString(directory.resolve("launcher"), """
                #!/bin/sh
                [ "$1" != hang ] || exec sleep 600
                cd "$(dirname "$0")"
                printf %s "$1" >>runs
                printf '{"runs": [%d, 0.25, 100]}' "$(wc -c <runs)" >"$3"
                [ ! -e "$1.fails" ]
                """);
        assertTrue(launcher.toFile().setExecutable(true));
    }

    @Test
    void continuesAfterAFailureAndResumesWithTheFailedStep() throws Exception {
        Path fault = Files.createFile(directory.resolve("a.fails"));
        assertEquals(List.of("first"), run(SETUP, false, FIRST, SECOND));
        assertEquals("exit status 1", result(FIRST).failure());
        assertEquals(Map.of("runs", new Spread(1, 0.25, 100)), result(FIRST).figures());

        Files.delete(fault);
        assertEquals(List.of(), run(SETUP, false, FIRST, SECOND));
        assertEquals("aba", runs());
        assertTrue(result(FIRST).completes(FIRST, SETUP) && result(SECOND).completes(SECOND, SETUP));
    }

    @Test
    void repetitionReplacesACompleteResultOnlyIfItSucceeds() throws Exception {
        run(SETUP, false, FIRST, SECOND);
        Files.createFile(directory.resolve("b.fails"));
        assertEquals(List.of("second"), run(SETUP, true, FIRST, SECOND));
        assertEquals(3, result(FIRST).figures().get("runs").median());
        assertEquals(2, result(SECOND).figures().get("runs").median());
    }

    @Test
    void measuresAgainAfterTheVersionOrTheOptionsHaveChanged() throws Exception {
        Setup next = new Setup("a machine", Map.of("Cairn", "2"));
        run(SETUP, false, FIRST);
        run(next, false, FIRST);
        run(next, false, new Step("first", "c", false));
        assertEquals("aac", runs());
    }

    @Test
    void abortsAStepThatHangs() throws Exception {
        Step hanging = new Step("hanging", "hang", false);
        assertEquals(List.of("hanging"), runner(SETUP, 1).run(List.of(hanging), false, file));
        assertEquals("time limit of 1 s", result(hanging).failure());
    }

    @Test
    void aSustainedStepLeavesOnlyTheLogsOfAFailure() throws Exception {
        Files.writeString(launcher, """
                #!/bin/sh
                cd "${5:?}" && mkdir -p dataset run-1/node-1 || exit
                touch dataset/1.sst run-1/node-1/2.log run-1/node-1.log
                [ -e ../succeeds ]
                """);
        Step step = new Step("long", "sustained", false);
        Path data = directory.resolve("long");
        assertEquals(List.of("long"), run(SETUP, false, step));
        assertEquals(
                Set.of(data.resolve("run-1/node-1.log")), Scratch.sizes(data).keySet());

        Files.createFile(directory.resolve("succeeds"));
        assertEquals(List.of(), run(SETUP, false, step));
        assertTrue(Files.notExists(data));
    }

    @Test
    void refusesACorruptDataFileAndKeepsIt() throws Exception {
        run(SETUP, false, FIRST);
        String valid = Files.readString(file).strip();
        List<String> corrupt =
                new ArrayList<>(List.of("{\"first\": {}}", "{\"first\": null}", valid.replace("0.25", "x")));
        for (int length = 0; length < valid.length(); length++) {
            corrupt.add(valid.substring(0, length));
        }
        for (String text : corrupt) {
            Files.writeString(file, text);
            IOException refusal = assertThrows(IOException.class, () -> run(SETUP, true, FIRST), text);
            assertTrue(refusal.getMessage().startsWith(file.toString()), refusal.getMessage());
            assertEquals(text, Files.readString(file));
        }
    }

    @Test
    void benchmarksAcceptTheOptionsOfEveryStep() {
        CommandLine parser = Main.commandLine();
        for (Step step : Step.ALL) {
            CommandSpec benchmark = parser.parseArgs(step.arguments().toArray(String[]::new))
                    .subcommand()
                    .commandSpec();
            assertNotNull(benchmark.findOption("--figures"), step.name());
            assertEquals(step.writesHtml(), benchmark.findOption("--out") != null, step.name());
        }
    }

    private List<String> run(Setup setup, boolean repeats, Step... steps) throws Exception {
        return runner(setup, 600).run(List.of(steps), repeats, file);
    }

    private StepRunner runner(Setup setup, long limitSeconds) {
        return new StepRunner(launcher, setup, directory, null, limitSeconds, new PrintWriter(new StringWriter()));
    }

    private StepResult result(Step step) throws IOException {
        return ReportData.read(file).steps().get(step.name());
    }

    private String runs() throws IOException {
        return Files.readString(directory.resolve("runs"));
    }
}
