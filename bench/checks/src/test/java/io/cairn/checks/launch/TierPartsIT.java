package io.cairn.checks.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks how {@code bin/cairn-test --part} divides a tier, and how the times for that are recorded. */
final class TierPartsIT {
    private static final List<String> CLASSES = List.of("AIT", "BIT", "CIT", "DTest", "ETests", "wal/AIT");

    private FakeCheckout checkout;

    @BeforeEach
    void createCheckout(@TempDir Path root) throws IOException {
        checkout = new FakeCheckout(root);
        for (String name : CLASSES) {
            checkout.write("app/src/test/java/io/" + name + ".java", "");
        }
    }

    @Test
    void withoutTimesEachClassAndTheLintsRunInOnePart() throws Exception {
        List<String> classes = new ArrayList<>();
        for (int part = 1; part <= 3; part++) {
            classes.addAll(classesOf("--ci", "--part=" + part + "/3"));
            assertEquals(part == 1 ? 1 : 0, checkout.calls("spotless:check").size());
            assertEquals(part == 1 ? 1 : 0, checkout.calls("test-compile").size());
        }
        assertEquals(CLASSES, classes.stream().sorted().toList());
    }

    @Test
    void dividesByTheTimesOfTheTier() throws Exception {
        checkout.write(".ci/test-times", """
                # A comment.
                ci 100 5 io.AIT
                ci 50 5 io.BIT
                ci 999 5 io.DeletedIT
                ci 25 1 packages
                full 100 5 io.AIT
                full 10 5 io.CIT
                full 30 1 io.CIT
                """);
        assertEquals(List.of("CIT", "DTest", "ETests", "wal/AIT"), classesOf("--ci", "--part=1/2"));
        assertEquals(List.of("AIT", "BIT"), classesOf("--ci", "--part=2/2"));
        assertEquals(List.of("AIT", "BIT"), classesOf("--seeds", "--part=2/2"));
        assertEquals(List.of("CIT"), classesOf("--full", "--part=1/2"));
    }

    @Test
    void refusesWhatItCannotDivide() throws Exception {
        for (String arguments :
                List.of("--ci --part=0/2", "--ci --part=3/2", "--ci --part", "--part=1/2", "--ci --part=1/2 BIT")) {
            assertTrue(checkout.run(1, arguments.split(" ")).contains("--part needs"), arguments);
        }
    }

    @Test
    void recordsTheTimesOfAWholeRunAndKeepsTheOthers() throws Exception {
        checkout.write(".ci/test-times", """
                # A comment.
                ci 9 5 io.DeletedIT
                ci 999 2 lints
                ci 25 1 packages
                full 7 5 io.AIT
                """);
        checkout.goal("verify", """
                report io.AIT 10.2
                report 'io.AIT(alone)' 20
                report io.BIT 0.4
                report io.DTest 2
                report 'io.DTest$Nested' 2
                """);
        checkout.run(0, "--ci");
        checkout.run(0, "--record-times");
        assertLinesMatch(
                List.of(
                        "# A comment.",
                        "ci 20 1 io.AIT",
                        "ci 10 5 io.AIT",
                        "ci 4 2 io.DTest",
                        "ci (?!999 )\\d+ 2 lints",
                        "ci 25 1 packages",
                        "full 7 5 io.AIT"),
                checkout.read(".ci/test-times").lines().toList());

        for (String argument : List.of("--part=1/2", "BIT", "-DskipITs")) {
            checkout.run(0, "--ci", argument);
            assertTrue(checkout.run(1, "--record-times").contains("not a whole one"), argument);
        }
    }

    private List<String> classesOf(String... arguments) throws Exception {
        checkout.run(0, arguments);
        String call = checkout.calls("verify").get(0);
        assertTrue(
                call.matches(".*-Dsurefire.excludesFile=(/.*/target/other-parts) -Dfailsafe.excludesFile=\\1 .*"),
                call);
        List<String> excluded = checkout.read("target/other-parts").lines().toList();
        assertTrue(excluded.contains("**/*$*"));
        return CLASSES.stream()
                .filter(name -> !excluded.contains("io/" + name + ".java"))
                .toList();
    }
}
