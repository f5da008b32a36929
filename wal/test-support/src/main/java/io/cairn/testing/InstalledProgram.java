package io.cairn.testing;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Finds the programs that a test needs on {@code PATH}.
 *
 * <p><i>Thread-safe.</i>
 */
public final class InstalledProgram {
    private InstalledProgram() {}

    /** Returns the name or absolute path of the program. If the program is not installed, the test is skipped. */
    public static String require(String program) {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(File.pathSeparator))
                        .anyMatch(directory ->
                                Files.isExecutable(Path.of(directory).resolve(program))),
                program + " is not installed");
        return program;
    }
}
