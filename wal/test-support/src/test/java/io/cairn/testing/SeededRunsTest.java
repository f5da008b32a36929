package io.cairn.testing;

import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.opentest4j.TestAbortedException;

final class SeededRunsTest {
    private final SeededRuns.Run run = new SeededRuns.Run(42);

    @Test
    void failureNamesTheSeed() {
        IOException cause = new IOException("broken");
        AssertionError failure =
                assertThrows(AssertionError.class, () -> run.handleTestExecutionException(null, cause));
        assertTrue(failure.getMessage().startsWith("-Dseed=42 "), failure.getMessage());
        assertSame(cause, failure.getCause());
    }

    @Test
    void failedAssumptionSkipsTheRun() {
        TestAbortedException skip = new TestAbortedException("needs root");
        assertSame(skip, assertThrows(TestAbortedException.class, () -> run.handleTestExecutionException(null, skip)));
    }
}
