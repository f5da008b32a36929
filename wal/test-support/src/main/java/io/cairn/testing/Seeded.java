package io.cairn.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs a test method with one {@code long} parameter, the seed, several times. The seeds are derived from the name of
 * the test, so they are the same in every build.
 *
 * <p>The seed appears in the name of each run and in its failure message. {@code -Dseed=N} repeats that one run, and
 * {@code -Dcairn.runs=N} runs the test with N fresh seeds. {@code -Dcairn.runs.max=N} uses only the first N derived
 * seeds.
 *
 * <p><i>Immutable.</i>
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@TestTemplate
@Tag("seeded")
@ExtendWith(SeededRuns.class)
public @interface Seeded {
    /** Number of runs in the full {@link Tier}. The others have a fifth of them, rounded up. */
    int runs() default 20;

    /** Number of runs with {@code -Dcairn.long=true}. */
    int longRuns() default 2000;

    /** Seeds that once exposed a fault. They run in addition to the derived ones. */
    long[] regressions() default {};
}
