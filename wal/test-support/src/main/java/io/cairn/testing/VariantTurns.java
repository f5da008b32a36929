package io.cairn.testing;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Disables each {@link Variant} whose turn it is not. */
final class VariantTurns implements ExecutionCondition {
    /** {@code bin/.report} knows this reason, and does not count such a test. */
    static final String REASON = "another variant runs in this rotation";

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        Method test = context.getRequiredTestMethod();
        return selected(test.getDeclaringClass()).contains(test.getName())
                ? ConditionEvaluationResult.enabled("")
                : ConditionEvaluationResult.disabled(REASON);
    }

    static List<String> selected(Class<?> tests) {
        return Tier.rotate(
                1,
                Stream.of(tests.getDeclaredMethods())
                        .filter(method -> method.isAnnotationPresent(Variant.class))
                        .map(Method::getName)
                        .sorted()
                        .toList());
    }
}
