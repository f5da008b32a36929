package io.cairn.engine.types.element;

/**
 * Scores between two bounds, each inclusive or exclusive.
 *
 * <p><i>Immutable.</i>
 */
public record ScoreRange(double min, boolean minExclusive, double max, boolean maxExclusive) {
    /** Returns whether no score can be in the range. */
    public boolean isEmpty() {
        return min > max || (min == max && (minExclusive || maxExclusive));
    }

    public boolean isAtOrAboveMin(double score) {
        return minExclusive ? score > min : score >= min;
    }

    public boolean isAtOrBelowMax(double score) {
        return maxExclusive ? score < max : score <= max;
    }
}
