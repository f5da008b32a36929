package io.cairn.checks.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks {@code bin/cairn-test --failed}, and what selects the variants of a run. */
final class RepeatedRunIT {
    private static final String SOURCE = "app/src/main/java/io/cairn/Server.java";
    private static final String SELECTION = "-pl|-am|(app|wal)(,.*)?|-D(it[.])?test=.*|.*failIfNoSpecifiedTests.*";

    private FakeCheckout checkout;

    @BeforeEach
    void createCheckout(@TempDir Path root) throws IOException {
        checkout = new FakeCheckout(root);
        for (String name : List.of("CrashIT", "GoodIT", "TypesTest")) {
            checkout.write("app/src/test/java/io/cairn/" + name + ".java", "@Tag(\"smoke\")");
        }
        checkout.write("wal/src/test/java/io/cairn/wal/CrashIT.java", "");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--stalls", "--ci --stalls", "--full -Dseed=7", "--quick", "--seeds", "CrashIT TypesTest"})
    void repeatsOnlyTheFailedClassesWithTheSameOptions(String arguments) throws Exception {
        checkout.goal("verify", """
                report io.cairn.GoodIT 1
                report io.cairn.CrashIT-alone 1 failure
                report 'io.cairn.TypesTest$Nested' 1 error
                """);
        checkout.run(1, arguments.split(" "));
        List<String> options = optionsExceptTheSelection();

        checkout.write(SOURCE, "class Server { int corrected; }");
        checkout.goal("verify", "report io.cairn.CrashIT 1");
        checkout.run(0, "--failed");
        assertEquals(options, optionsExceptTheSelection());
        String call = checkout.calls("verify").get(0);
        assertTrue(
                call.contains("-pl app,app -am -Dtest=None,io.cairn.TypesTest -Dit.test=None,io.cairn.CrashIT "), call);
        assertTrue(checkout.run(1, "--failed").contains("no failed run"));
    }

    @Test
    void repeatsTheStallsOfTheRunThatFailed() throws Exception {
        checkout.goal("verify", "case $* in *stalls=8*) r=failure ;; esac; report io.cairn.GoodIT 1 $r");
        checkout.run(1, "GoodIT", "--stalls=7", "--repeat=5");
        checkout.run(1, "--failed");
        assertEquals(1, checkout.calls("verify").size());
        assertTrue(optionsExceptTheSelection().contains("-Dcairn.stalls=8"));
    }

    @Test
    void repeatsTheWholeOfARunThatDidNotFinish() throws Exception {
        checkout.goal("verify", "report io.cairn.GoodIT 1 failure; exit 1");
        checkout.run(1, "--ci");
        List<String> calls = checkout.calls("verify");
        checkout.run(1, "--failed");
        assertEquals(calls, checkout.calls("verify"));
        assertEquals(1, checkout.calls("test-compile").size());
    }

    @Test
    void refusesAnotherTierOrOtherClasses() throws Exception {
        for (String argument : List.of("--ci", "GoodIT")) {
            assertTrue(checkout.run(1, argument, "--failed").contains("from the last run"));
        }
    }

    @Test
    void onlyTheSourcesOfTheProductSelectTheVariants() throws Exception {
        String rotation = rotation();
        for (String file : List.of(
                "docs/README.md",
                "app/src/test/java/io/cairn/GoodIT.java",
                "app/src/main/java/io/cairn/.Server.java.swp",
                "app/target/src/main/Generated.java",
                "bench/src/main/java/Load.java",
                "wal/test-support/src/main/java/Tier.java")) {
            checkout.write(file, "changed");
        }
        assertEquals(rotation, rotation());
        checkout.write(SOURCE, "class Server { int changed; }");
        assertNotEquals(rotation, rotation());
    }

    private String rotation() throws Exception {
        checkout.run(0, "--ci");
        return optionsExceptTheSelection().stream()
                .filter(option -> option.startsWith("-Dcairn.rotation="))
                .findFirst()
                .orElseThrow();
    }

    private List<String> optionsExceptTheSelection() throws IOException {
        return Stream.of(checkout.calls("verify").get(0).split(" "))
                .filter(option -> !option.matches(SELECTION))
                .toList();
    }
}
