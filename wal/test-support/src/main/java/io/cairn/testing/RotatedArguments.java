package io.cairn.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Marks a parameterized or {@link Seeded} test whose rows of arguments are variants of one promise. The full {@link Tier}
 * runs all rows, and any other runs those whose turn it is.
 *
 * <p><i>Immutable.</i>
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(ArgumentTurns.class)
public @interface RotatedArguments {
    /** One of this many consecutive rows runs. The test must have at least as many rows. */
    int oneIn();
}
