package io.cairn.bench.compare;

import java.util.Locale;

/**
 * A test with a pipeline depth and a collection size. Size 0 selects the built-in {@code redis-benchmark} test.
 *
 * <p><i>Immutable.</i>
 */
record Workload(String test, int pipeline, long elements) {
    @Override
    public String toString() {
        String name = test.toUpperCase(Locale.ROOT) + " P=" + pipeline;
        return elements == 0 ? name : String.format(Locale.ROOT, "%s %,d", name, elements);
    }
}
