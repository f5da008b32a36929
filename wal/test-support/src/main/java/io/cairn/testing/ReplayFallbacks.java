package io.cairn.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Fails every test during which a replay has succeeded only without its optimizations, since that fallback would hide
 * their faults. JUnit finds this extension by itself.
 *
 * <p>{@code bin/java-isolated} names a file in the environment, to which this JVM and all its descendants append a line for
 * each fallback that INFO counts.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ReplayFallbacks implements AfterEachCallback, AfterAllCallback {
    private static final @Nullable String FILE = System.getenv("CAIRN_TEST_FALLBACKS");

    /** Returns the fallbacks that a test has provoked, which then do not fail it. */
    public static List<String> takeProvoked() throws IOException {
        assumeTrue(FILE != null, "the JVM was not started by bin/java-isolated");
        return take();
    }

    private static List<String> take() throws IOException {
        if (FILE == null || !Files.exists(Path.of(FILE))) {
            return List.of();
        }
        List<String> lines = Files.readAllLines(Path.of(FILE));
        Files.delete(Path.of(FILE));
        return lines;
    }

    /** Fails if there has been a fallback since the last call. */
    public static void requireNone() throws IOException {
        assertEquals(List.of(), take(), "replays that succeeded only without hints, old rows and prefetching");
    }

    @Override
    public void afterEach(ExtensionContext context) throws IOException {
        requireNone();
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        requireNone();
    }
}
