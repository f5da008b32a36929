package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import java.util.Map;

/** The result of a node's turn in a round. Its text starts with the rate, which the costs follow. */
interface Rate {
    double perSecond();

    /** Returns the main result with its unit. */
    default String brief() {
        return text("%,.0f/s", perSecond());
    }

    /** Returns the results for {@code --figures}, by quantity. */
    Map<String, Double> figures();

    /** Returns whether the rate was derived from the progress of unfinished work. */
    default boolean isEstimate() {
        return false;
    }
}
