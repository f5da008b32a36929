package io.cairn.bench.release;

import io.cairn.bench.report.Spread;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The entry of a step in the data file, which is a JSON object with the names of the steps as keys.
 *
 * <p><i>Immutable.</i>
 *
 * @param failure why the step did not complete, or null if it did
 * @param figures its results, which are incomplete after a failure
 */
record StepResult(
        String command,
        Setup setup,
        String date,
        long seconds,
        @Nullable String failure,
        Map<String, Spread> figures) {
    StepResult {
        Objects.requireNonNull(command);
        Objects.requireNonNull(setup);
        Objects.requireNonNull(date);
        Objects.requireNonNull(figures);
    }

    /** Returns whether this is a complete result of the step's present options and of the given setup. */
    boolean completes(Step step, Setup current) {
        return failure == null && command.equals(step.command()) && setup.equals(current);
    }
}
