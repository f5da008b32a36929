package io.cairn.server.search.query;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A parsed query.
 *
 * <p><i>Immutable.</i>
 *
 * @param distance the distance that each result has, if any
 * @param knn if not null, only the results with the smallest distance count
 */
public record Query(
        Condition condition,
        @Nullable Distance distance,
        @Nullable Knn knn,
        Scoring scoring) {
    /** The query that matches every document. */
    public static final Query ALL = new Query(Condition.ALL, null, null, Scoring.DOCSCORE);

    /** The distance to a target, and its name as a property of a result. */
    public record Distance(Target target, String name) {}

    /** The number of neighbours, and of the candidates that a graph is asked for. */
    public record Knn(int count, int candidates) {}

    /** Returns a copy with further conditions. */
    public Query and(List<Condition> more) {
        return more.isEmpty()
                ? this
                : new Query(
                        new Condition.And(Stream.concat(Stream.of(condition), more.stream())
                                .toList()),
                        distance,
                        knn,
                        scoring);
    }

    /**
     * Returns whether the matches must be ordered by their scores. Beside a distance, tags alone do not rank them,
     * because clients use tags as filters and expect the nearest vector first.
     */
    public boolean isRanked() {
        return scoring != Scoring.DOCSCORE && Keyword.of(condition).stream().anyMatch(this::ranks);
    }

    private boolean ranks(Keyword keyword) {
        return keyword.terms().isText() || (distance == null && (scoring == Scoring.TFIDF || !keyword.isRequired()));
    }

    /** Returns whether a property is the distance. */
    public boolean isDistance(String property) {
        return distance != null && distance.name().equals(property);
    }
}
