package io.cairn.bench.report;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * The median, minimum and maximum of several measurements.
 *
 * <p><i>Immutable.</i>
 */
public record Spread(double median, double min, double max) {
    /** Summarizes one or more values. */
    public static Spread of(Collection<Double> values) {
        if (values.isEmpty()) {
            throw new IllegalArgumentException("no values");
        }
        double[] sorted =
                values.stream().mapToDouble(Double::doubleValue).sorted().toArray();
        int middle = sorted.length / 2;
        double median = sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
        return new Spread(median, sorted[0], sorted[sorted.length - 1]);
    }

    /** Summarizes one or more values. */
    public static Spread of(double... values) {
        return of(Arrays.stream(values).boxed().toList());
    }

    /** Summarizes one figure of each round. */
    public static <T> Spread of(List<T> rounds, ToDoubleFunction<T> figure) {
        return of(rounds.stream().mapToDouble(figure).toArray());
    }

    /** Summarizes the ratios of a figure within each round. */
    public static <T> Spread ofRatios(List<? extends T> own, List<? extends T> other, ToDoubleFunction<T> figure) {
        double[] ratios = new double[own.size()];
        Arrays.setAll(ratios, i -> figure.applyAsDouble(own.get(i)) / figure.applyAsDouble(other.get(i)));
        return of(ratios);
    }

    /** Formats the median. */
    public String cell(String format) {
        return Text.text(format, median);
    }

    /** Formats the median, the minimum and the maximum for three columns. */
    public List<String> cells(String format) {
        return List.of(cell(format), Text.text(format, min), Text.text(format, max));
    }

    /** Formats the median and the range. */
    public String range(String format) {
        return Text.text("%s (%s to %s)", cells(format).toArray());
    }

    /** Formats the median, followed by the range if the values differ. */
    public String text() {
        return rounded(median) + (min < max ? " (" + rounded(min) + " to " + rounded(max) + ")" : "");
    }

    /** Formats a value with at most three significant digits and two decimals. */
    public static String rounded(double value) {
        double rounded = BigDecimal.valueOf(value).round(new MathContext(3)).doubleValue();
        return String.format(
                Locale.ROOT, rounded >= 100 || rounded == 0 ? "%,.0f" : rounded >= 10 ? "%.1f" : "%.2f", rounded);
    }
}
