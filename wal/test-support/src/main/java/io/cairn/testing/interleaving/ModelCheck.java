package io.cairn.testing.interleaving;

import io.cairn.testing.Tier;
import java.util.concurrent.TimeUnit;
import org.jetbrains.kotlinx.lincheck.execution.ExecutionResult;
import org.jetbrains.kotlinx.lincheck.execution.ExecutionResultKt;
import org.jetbrains.kotlinx.lincheck.execution.ExecutionScenario;
import org.jetbrains.kotlinx.lincheck.util.ExceptionResult;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.verifier.Verifier;

/**
 * Runs the {@code @Operation} methods of a public class in many interleavings, with Lincheck's model checker.
 *
 * <p>A <em>scenario</em> gives each thread a few random operations. It runs on a new instance of the class for each
 * interleaving, with one thread running at a time. Scenarios and interleavings are the same in every run, and a failure
 * prints the smallest scenario and its thread switches. A deadlock fails too.
 *
 * <p>Memory is sequentially consistent in these runs, so they do not find a missing fence, and
 * {@code System.nanoTime} is constant.
 *
 * <p><i>Immutable.</i>
 *
 * @param scenarios the number of scenarios; CI has a fifth of them but at least two, and long test runs ten times as many
 * @param interleavings the maximum number of interleavings of each scenario; long test runs have five times as many
 */
public record ModelCheck(int threads, int operationsPerThread, int scenarios, int interleavings) {
    private static final boolean IS_LONG = Boolean.getBoolean("cairn.long");

    /** Lincheck's default of 20 seconds would report a stalled machine as a deadlock. */
    private static final long TIMEOUT_MILLIS = TimeUnit.MINUTES.toMillis(2);

    /** Checks that the results are always those of some sequential order that respects real time. */
    public void assertLinearizable(Class<?> operations) {
        options().check(operations);
    }

    /** Checks that no operation throws. It is for operations that have several steps and make their own assertions. */
    public void assertInvariants(Class<?> operations) {
        options().verifier(NothingThrown.class).check(operations);
    }

    private ModelCheckingOptions options() {
        return new ModelCheckingOptions()
                .threads(threads)
                .actorsPerThread(operationsPerThread)
                .actorsBefore(1)
                .actorsAfter(1)
                .iterations(
                        IS_LONG
                                ? 10 * scenarios
                                : Math.min(scenarios, Tier.choose(Math.max(2, scenarios / 5), scenarios)))
                .invocationsPerIteration(IS_LONG ? 5 * interleavings : interleavings)
                .analyzeStdLib$lincheck(true) // otherwise each method of a concurrent collection counts as atomic
                .invocationTimeout$lincheck(TIMEOUT_MILLIS);
    }

    /** Rejects exceptions, which Lincheck otherwise accepts if a sequential order throws them too. */
    public static final class NothingThrown implements Verifier {
        /** Lincheck requires this signature. */
        public NothingThrown(Class<?> unusedSpecification) {}

        @Override
        public boolean verifyResults(ExecutionScenario scenario, ExecutionResult results) {
            return ExecutionResultKt.getAllResults(results).stream().noneMatch(ExceptionResult.class::isInstance);
        }
    }
}
