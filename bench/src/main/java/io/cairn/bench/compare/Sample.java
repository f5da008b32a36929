package io.cairn.bench.compare;

import java.util.EnumMap;
import java.util.Map;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The figures of one server in one round of a workload.
 *
 * <p><i>Confined to the main thread.</i>
 *
 * @param micros the latencies of all requests, if the client records them
 */
record Sample(long requests, @Nullable Histogram micros, Map<Figure, Double> figures) {
    Sample(long requests, @Nullable Histogram micros) {
        this(requests, micros, new EnumMap<>(Figure.class));
    }

    /** Records a figure, unless it is negative, which means that it is unknown. */
    Sample with(Figure figure, double value) {
        if (value >= 0 && Double.isFinite(value)) {
            figures.put(figure, value);
        }
        return this;
    }

    /** Returns a figure, or NaN if it was not measured. */
    double get(Figure figure) {
        return figures.getOrDefault(figure, Double.NaN);
    }
}
