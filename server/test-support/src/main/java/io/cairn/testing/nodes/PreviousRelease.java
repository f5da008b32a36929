package io.cairn.testing.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The executable jar of the previous release, which {@code -Dcairn.former=JAR} names. It is too large to be part of the
 * sources, so {@code .ci/upgrade} builds it.
 *
 * <p><i>Immutable.</i>
 */
public final class PreviousRelease {
    private static final String JAR = System.getProperty("cairn.former", "");

    private PreviousRelease() {}

    /** Returns whether the jar has been named. */
    public static boolean isGiven() {
        return !JAR.isEmpty();
    }

    /** Returns its server, or skips the calling test if the jar has not been named. */
    public static Program program() {
        assumeTrue(isGiven(), "-Dcairn.former does not name the jar of the previous release");
        return Program.jar(Path.of(JAR));
    }

    /** Runs its command {@code cairn}, which must succeed. */
    public static void run(Object... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                JAR,
                "io.cairn.server.cli.Cairn"));
        Stream.of(arguments).map(String::valueOf).forEach(command::add);
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, process.waitFor(), output);
        } finally {
            process.destroyForcibly();
        }
    }
}
