package io.cairn.server.search.query;

import io.cairn.server.search.schema.Schema;
import io.cairn.server.search.schema.SearchErrors;
import java.util.List;

/** Creates intersections, with a test of positions if SLOP or INORDER can affect them. */
final class Intersections {
    private Intersections() {}

    /** Returns the intersection of conditions whose words must be this close. */
    static Condition of(Schema schema, List<Condition> parts, Closeness closeness) {
        Condition.And all = new Condition.And(parts);
        if (closeness.equals(Closeness.ANY)
                || parts.stream().filter(Intersections::hasWords).count() < 2) {
            return all;
        }
        requireDecidable(all, false);
        schema.refuseWith("NOOFFSETS", "SLOP or INORDER");
        if (Keyword.textFields(all).size() > 1) {
            schema.requireContinuousPositions();
        }
        return new Condition.Close(all, closeness);
    }

    /** The words of an alternative count only if it matches, which {@link Positions} can tell only from words. */
    private static void requireDecidable(Condition condition, boolean isAlternative) {
        if (condition instanceof Condition.And and) {
            and.parts().forEach(part -> requireDecidable(part, isAlternative));
        } else if (condition instanceof Condition.Close close) {
            requireDecidable(close.all(), isAlternative);
        } else if (condition instanceof Condition.Or or) {
            or.parts().forEach(part -> requireDecidable(part, isAlternative || hasWords(part)));
        } else if (condition instanceof Condition.Weighted weighted) {
            requireDecidable(weighted.part(), isAlternative || (weighted.isOptional() && hasWords(weighted)));
        } else if (isAlternative && !hasWords(condition)) {
            throw SearchErrors.unsupported(
                    "SLOP or INORDER around an alternative that mixes words with other conditions");
        }
    }

    private static boolean hasWords(Condition part) {
        return Keyword.of(part).stream().anyMatch(keyword -> keyword.terms().isText());
    }
}
