package io.cairn.testing.nodes;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;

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
}
