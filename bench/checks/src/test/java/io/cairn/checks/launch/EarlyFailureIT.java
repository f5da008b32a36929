package io.cairn.checks.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a lint failure or a signal ends {@code bin/cairn-test}, with all its processes and no others. */
final class EarlyFailureIT {
    /** Outlasts the test, with a suspended child, one without an environment, and one whose parent has exited. */
    private static final String HANGING_TESTS = """
            sleep 600 & echo $! >>pids
            kill -STOP $!
            env -i sleep 600 & echo $! >>pids
            (setsid sleep 600 & echo $! >>pids)
            echo $$ >>pids
            touch started
            exec sleep 600
            """;

    private static final String FAILING_LINT =
            "until [ -e started ]; do sleep 0.05; done; echo '[ERROR] Server.java is wrong'; exit 1";

    @TempDir
    private Path root;

    private FakeCheckout checkout;

    @BeforeEach
    void createCheckout() throws IOException {
        checkout = new FakeCheckout(root);
    }

    @Test
    void formattingErrorStopsTheTestsAndTheOtherLints() throws Exception {
        checkout.goal("verify", HANGING_TESTS);
        checkout.goal("spotless:check", FAILING_LINT);
        ProcessBuilder otherRun = new ProcessBuilder("sleep", "600");
        otherRun.environment().put("CAIRN_TEST_RUN", "another");
        Process other = otherRun.start();
        try {
            String output = checkout.run(1, "--ci");
            assertTrue(output.contains("[ERROR] Server.java is wrong\ncairn: the lints failed"), output);
            assertEquals(List.of(), checkout.calls("test-compile"));
            assertTestsAreGone();
            assertTrue(other.isAlive());
        } finally {
            other.destroy();
        }
    }

    @Test
    void stoppedBuildLeavesNoPartialJar() throws Exception {
        checkout.write("app/target/complete.jar", "");
        Files.setLastModifiedTime(root.resolve("app/target/complete.jar"), FileTime.fromMillis(0));
        checkout.goal("verify", "touch app/target/partial.jar\n" + HANGING_TESTS);
        checkout.goal("test-compile", FAILING_LINT);
        checkout.run(1, "--ci");
        assertTestsAreGone();
        assertTrue(Files.exists(root.resolve("app/target/complete.jar")));
        assertFalse(Files.exists(root.resolve("app/target/partial.jar")));
    }

    @Test
    void lintsThatFailAfterTheTestsFailTheRun() throws Exception {
        checkout.goal("test-compile", "until grep -q 'integration tests' target/times; do sleep 0.05; done; exit 1");
        assertTrue(checkout.run(1, "--ci").contains("the lints failed"));
    }

    @Test
    void signalStopsTheTests() throws Exception {
        checkout.goal("verify", HANGING_TESTS);
        Process run = checkout.start("--ci");
        try {
            Await.await("the tests have started", () -> Files.exists(root.resolve("started")));
        } finally {
            run.destroy();
        }
        assertEquals(128 + 15, run.waitFor());
        assertTestsAreGone();
    }

    /** Some tests interrupt a server, which would inherit an ignored signal from Maven. */
    @Test
    void testsIgnoreTheSameSignalsAsTheCaller() throws Exception {
        String command = "grep SigIgn /proc/self/status >";
        Process plain = new ProcessBuilder("bash", "-c", command + "expected")
                .directory(root.toFile())
                .start();
        assertEquals(0, plain.waitFor());
        checkout.goal("verify", command + "actual; report io.cairn.SomeIT 1");
        checkout.run(0, "--ci");
        assertEquals(checkout.read("expected"), checkout.read("actual"));
    }

    private void assertTestsAreGone() throws IOException {
        List<String> pids = checkout.read("pids").lines().toList();
        assertEquals(4, pids.size());
        for (String pid : pids) {
            // A process that has exited but has not been reaped yet has no executable.
            assertFalse(Files.exists(Path.of("/proc", pid, "exe")), pid);
        }
    }
}
