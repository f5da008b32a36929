package io.cairn.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Marks the test methods of a class that check the same promise in different ways. The full {@link Tier} runs all of
 * them, and any other runs the one whose turn it is.
 *
 * <p><i>Immutable.</i>
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(VariantTurns.class)
public @interface Variant {}
