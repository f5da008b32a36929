package io.cairn.testing;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContextProvider;
import org.opentest4j.TestAbortedException;

/** Makes the runs of a {@link Seeded} test. */
final class SeededRuns implements TestTemplateInvocationContextProvider {
    @Override
    public boolean supportsTestTemplate(ExtensionContext context) {
        return context.getRequiredTestMethod().isAnnotationPresent(Seeded.class);
    }

    @Override
    public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(ExtensionContext context) {
        Seeded seeded = context.getRequiredTestMethod().getAnnotation(Seeded.class);
        return seeds(context, seeded).mapToObj(Run::new);
    }

    private static LongStream seeds(ExtensionContext context, Seeded seeded) {
        Long given = Long.getLong("seed");
        if (given != null) {
            return LongStream.of(given);
        }
        Integer fresh = Integer.getInteger("cairn.runs");
        if (fresh != null) {
            return new SplittableRandom().longs(fresh);
        }
        // The same seeds in every build, so that a new failure is caused by the change under test.
        String name = context.getRequiredTestClass().getName()
                + '#'
                + context.getRequiredTestMethod().getName();
        LongStream derived = new SplittableRandom(name.hashCode()).longs(declaredRuns(seeded));
        return LongStream.concat(LongStream.of(seeded.regressions()), derived);
    }

    private static int declaredRuns(Seeded seeded) {
        int runs = Boolean.getBoolean("cairn.long")
                ? seeded.longRuns()
                : Tier.choose((seeded.runs() + 4) / 5, seeded.runs());
        return Math.min(runs, Integer.getInteger("cairn.runs.max", runs));
    }

    /** One run. Its failure names the seed, and a failed assumption still skips it. */
    record Run(long seed) implements TestTemplateInvocationContext, ParameterResolver, TestExecutionExceptionHandler {
        @Override
        public String getDisplayName(int invocationIndex) {
            return "seed=" + seed;
        }

        @Override
        public List<Extension> getAdditionalExtensions() {
            return List.of(this);
        }

        @Override
        public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
            return parameter.getParameter().getType() == long.class;
        }

        @Override
        public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
            return seed;
        }

        @Override
        public void handleTestExecutionException(ExtensionContext context, Throwable failure) {
            if (failure instanceof TestAbortedException skipped) {
                throw skipped;
            }
            throw new AssertionError("-Dseed=" + seed + " repeats this: " + failure, failure);
        }
    }
}
