package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.List;

/**
 * A grouped bar chart: one group per category and one bar per series, with whiskers from minimum to maximum.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Chart {
    final String title;
    final String unit;
    final List<String> categories;
    final List<Series> series = new ArrayList<>();

    /** Creates a chart without series. */
    public Chart(String title, String unit, List<String> categories) {
        this.title = title;
        this.unit = unit;
        this.categories = List.copyOf(categories);
    }

    /** Adds a series with one value per category, using NaN for a category that was not measured. */
    public Chart series(String name, List<Spread> values) {
        if (values.size() != categories.size()) {
            throw new IllegalArgumentException(values.size() + " values for " + categories.size() + " categories");
        }
        series.add(new Series(name, List.copyOf(values)));
        return this;
    }

    record Series(String name, List<Spread> values) {}
}
