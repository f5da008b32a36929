package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.inspect.DirectoryCheck;
import io.cairn.engine.inspect.Finding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Runs the check of {@code cairn check} in this process, as the last step of a crash test. Orphaned rows fail it too.
 *
 * <p><i>Immutable.</i>
 */
public final class DirectoryHealth {
    private DirectoryHealth() {}

    /** Checks a stopped data directory. A server that was killed before it wrote CURRENT has left none. */
    public static void require(Path directory) throws IOException {
        if (Files.exists(directory.resolve("CURRENT"))) {
            List<Finding> findings = new DirectoryCheck(directory)
                    .run().findings().stream()
                            .filter(finding -> finding.kind() != Finding.Kind.DIVERGED)
                            .toList();
            assertEquals(List.of(), findings, "cairn check " + directory);
        }
    }

    /** Checks all data directories directly below a directory. */
    public static void requireAll(Path parent) throws IOException {
        try (Stream<Path> children = Files.list(parent)) {
            for (Path child : children.toList()) {
                require(child);
            }
        }
    }
}
