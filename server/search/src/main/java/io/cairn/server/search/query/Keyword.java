package io.cairn.server.search.query;

import io.cairn.server.search.schema.Field;
import java.util.ArrayList;
import java.util.List;

/**
 * A word, pattern or list of tags that a query looks for, rather than excludes. Keywords are scored and highlighted.
 *
 * <p><i>Immutable.</i>
 *
 * @param isRequired whether every match of the query has it
 */
public record Keyword(Condition.OnTerms terms, double weight, boolean isRequired) {
    /** A longer list of tags stays one keyword, because each takes an iterator. */
    private static final int MAX_SEPARATE_TAGS = 64;

    /** Returns the keywords of a condition in their order. */
    public static List<Keyword> of(Condition condition) {
        List<Keyword> keywords = new ArrayList<>();
        collect(condition, 1, true, keywords);
        return keywords;
    }

    /** Returns the fields in which the words of a condition are looked up. */
    static List<Field> textFields(Condition condition) {
        return of(condition).stream()
                .filter(keyword -> keyword.terms().isText())
                .flatMap(keyword -> keyword.terms().fields().stream())
                .distinct()
                .toList();
    }

    private static void collect(Condition condition, double weight, boolean isRequired, List<Keyword> into) {
        if (condition instanceof Condition.And and) {
            and.parts().forEach(part -> collect(part, weight, isRequired, into));
        } else if (condition instanceof Condition.Or or) {
            or.parts().forEach(part -> collect(part, weight, false, into));
        } else if (condition instanceof Condition.Close close) {
            collect(close.all(), weight, isRequired, into);
        } else if (condition instanceof Condition.Weighted weighted) {
            collect(weighted.part(), weight * weighted.weight(), isRequired && !weighted.isOptional(), into);
        } else if (condition instanceof Condition.Phrase phrase) {
            phrase.parts().forEach(part -> collect(part, weight, isRequired, into));
        } else if (condition instanceof Condition.Terms tags
                && !tags.isText()
                && tags.terms().size() > 1
                && tags.terms().size() <= MAX_SEPARATE_TAGS) {
            tags.terms().forEach(tag -> collect(new Condition.Terms(tags.fields(), List.of(tag)), weight, false, into));
        } else if (condition instanceof Condition.OnTerms terms
                && !terms.fields().isEmpty()) {
            into.add(new Keyword(terms, weight, isRequired));
        }
    }
}
