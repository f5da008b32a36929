package io.cairn.testing;

import java.lang.reflect.Method;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Disables each row of {@link RotatedArguments} whose turn it is not. */
final class ArgumentTurns implements ExecutionCondition {
    private static final Pattern ROW = Pattern.compile("\\[test-template-invocation:#(\\d+)]$");

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        Matcher row = ROW.matcher(context.getUniqueId());
        if (!row.find()) {
            return ConditionEvaluationResult.enabled("");
        }
        Method test = context.getRequiredTestMethod();
        int oneIn = test.getAnnotation(RotatedArguments.class).oneIn();
        return hasTurn(test.getName(), Integer.parseInt(row.group(1)), oneIn)
                ? ConditionEvaluationResult.enabled("")
                : ConditionEvaluationResult.disabled(VariantTurns.REASON);
    }

    /** The name shifts the turns, so that the tests of one run do not all choose the same engine or the same peer. */
    static boolean hasTurn(String test, int row, int oneIn) {
        int turn = Math.floorMod((long) test.hashCode() + row, oneIn);
        return Tier.rotate(1, IntStream.range(0, oneIn).boxed().toList()).contains(turn);
    }
}
