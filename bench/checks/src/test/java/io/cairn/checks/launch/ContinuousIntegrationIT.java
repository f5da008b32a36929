package io.cairn.checks.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks how {@code .ci/run} counts and judges the results of its steps, which are stubs here. */
final class ContinuousIntegrationIT {
    @TempDir
    private Path root;

    @BeforeEach
    void createPassingSteps() throws IOException {
        Files.createDirectory(root.resolve(".ci"));
        Files.copy(Path.of(System.getProperty("cairn.root"), ".ci/run"), root.resolve(".ci/run"));
        Files.writeString(root.resolve(".ci/expected-skips"), "# A reason.\nSomeIT#expected\n");
        stub("bin/cairn-test", """
                [ "$1" = --ci ] || exit 2
                echo 'cairn: slowest:     7 s  io.cairn.SomeIT'
                echo 'cairn: time:     9 s  build'
                echo 'cairn: skipped: SomeIT#expected: on request'
                echo 'cairn: 10 passed, 0 failed, 1 skipped'
                """);
        stub("bin/cairn-tour", "true");
        stub("packaging/test", "echo 'cairn: 5 passed, 0 failed, 0 skipped'");
    }

    @Test
    void expectedSkipIsNamedAndCounted() throws IOException {
        assertResult(0, "cairn: skipped: SomeIT#expected: on request\ncairn: 15 passed, 0 failed, 1 skipped\n");
    }

    @Test
    void repeatsTheTimesOfAllStepsAtTheEnd() throws IOException {
        String output = assertResult(0, "cairn: 15 passed, 0 failed, 1 skipped\n");
        assertLinesMatch(
                List.of(
                        ">> the steps >>",
                        "cairn: 5 passed, 0 failed, 0 skipped",
                        "cairn: slowest:     7 s  io.cairn.SomeIT",
                        "cairn: time:     9 s  build",
                        "cairn: time: +\\d+ s  package tests",
                        "cairn: time: +\\d+ s  .ci/run in all",
                        ">> the counts >>"),
                output.lines().toList());
    }

    @Test
    void fullRunHasAllTestsAndTheTour() throws IOException {
        stub("bin/cairn-test", "[ \"$2\" = --full ] && echo 'cairn: 20 passed, 0 failed, 0 skipped'");
        assertResult(0, "cairn: 26 passed, 0 failed, 0 skipped\n", "--full");
    }

    @Test
    void passesTheOptionsForStallsOn() throws IOException {
        stub(
                "bin/cairn-test",
                "[ \"$*\" = '--ci --stalls=7 --repeat=2' ] && echo 'cairn: 1 passed, 0 failed, 0 skipped'");
        assertResult(0, "cairn: 6 passed, 0 failed, 0 skipped\n", "--stalls=7", "--repeat=2");
    }

    @Test
    void onlyTheFirstPartHasThePackageTestsAndTheTour() throws IOException {
        stub("bin/cairn-test", "echo \"$*\" >arguments; echo 'cairn: 1 passed, 0 failed, 0 skipped'");
        assertResult(0, "cairn: 1 passed, 0 failed, 0 skipped\n", "--full", "--part=11/12");
        assertEquals("--ci --full --part=11/12\n", Files.readString(root.resolve("arguments")));
        assertResult(0, "cairn: 7 passed, 0 failed, 0 skipped\n", "--full", "--part=1/12");
        assertLinesMatch(
                List.of("cairn: time: +\\d+ s  package tests", "cairn: time: +\\d+ s  tour"),
                Files.readAllLines(root.resolve("target/times")));
    }

    @Test
    void unexpectedSkipFails() throws IOException {
        stub("packaging/test", """
                echo 'cairn: skipped: the image: no namespaces here'
                echo 'cairn: 4 passed, 0 failed, 1 skipped'
                """);
        assertResult(1, "unexpected skip: the image: no namespaces here\ncairn: 14 passed, 1 failed, 1 skipped\n");
    }

    @Test
    void stepThatFailsWithoutFailedTestsCountsAsOneFailure() throws IOException {
        stub("bin/cairn-tour", "false");
        assertResult(1, "cairn: 15 passed, 1 failed, 1 skipped\n", "--full");
        stub("packaging/test", "false");
        assertResult(1, "not run after a failure: tour\ncairn: 10 passed, 1 failed, 1 skipped\n", "--full");
        stub("bin/cairn-test", "echo 'cairn: 10 passed, 0 failed, 0 skipped'; exit 1");
        assertResult(1, "cairn: 10 passed, 1 failed, 0 skipped\n", "--full");
    }

    @Test
    void packageTestsDoNotRunAfterAFailure() throws IOException {
        String end = "not run after a failure: package tests\ncairn: 9 passed, 1 failed, 0 skipped\n";
        stub("bin/cairn-test", "echo 'cairn: 9 passed, 1 failed, 0 skipped'; exit 1");
        assertResult(1, end);
        stub("bin/cairn-test", """
                echo 'cairn: skipped: SomeIT#other: no Redis'
                echo 'cairn: 9 passed, 0 failed, 1 skipped'
                """);
        assertResult(1, end);
    }

    private void stub(String name, String commands) throws IOException {
        Path script = root.resolve(name);
        Files.createDirectories(script.getParent());
        Files.writeString(script, "#!/bin/sh\n" + commands + "\n");
        assertTrue(script.toFile().setExecutable(true));
    }

    private String assertResult(int status, String lastLines, String... arguments) throws IOException {
        List<String> command =
                new ArrayList<>(List.of("bash", root.resolve(".ci/run").toString()));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(output.endsWith(lastLines), output);
        assertEquals(status, process.onExit().join().exitValue(), output);
        return output;
    }
}
