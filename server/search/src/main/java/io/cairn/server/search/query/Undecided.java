package io.cairn.server.search.query;

import io.cairn.server.search.schema.Document;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.Schema;
import java.util.List;

/**
 * Describes the documents for which a query cannot be decided, because it depends on one of their {@linkplain
 * Document#omitted omitted} fields. They are those that may match, but are not certain to.
 *
 * <p><i>Immutable.</i>
 */
public final class Undecided {
    private final Schema schema;

    private Undecided(Schema schema) {
        this.schema = schema;
    }

    /** Returns the condition that such documents match. */
    public static Condition of(Schema schema, Query query) {
        Undecided undecided = new Undecided(schema);
        Condition doubt = new Condition.Not(undecided.bound(query.condition(), false));
        Query.Distance distance = query.distance();
        if (distance != null) {
            doubt = or(doubt, new Condition.Omitted(List.of(distance.target().field())));
        }
        return new Condition.And(
                List.of(new Condition.Omitted(schema.fields()), undecided.bound(query.condition(), true), doubt));
    }

    /** Returns the condition for the documents that may match if {@code isUpper}, and otherwise for those that must. */
    private Condition bound(Condition condition, boolean isUpper) {
        if (condition instanceof Condition.And and) {
            return new Condition.And(bounds(and.parts(), isUpper));
        } else if (condition instanceof Condition.Or or) {
            return new Condition.Or(bounds(or.parts(), isUpper));
        } else if (condition instanceof Condition.Not not) {
            return new Condition.Not(bound(not.part(), !isUpper));
        } else if (condition instanceof Condition.Weighted weighted) {
            return weighted.isOptional() ? Condition.ALL : bound(weighted.part(), isUpper);
        }
        Condition omitted = new Condition.Omitted(fields(condition));
        Condition bound = isUpper ? or(condition, omitted) : and(condition, new Condition.Not(omitted));
        if (condition instanceof Condition.Close close) {
            return and(bound, bound(close.all(), isUpper));
        }
        // An omitted field has no terms, so a match in another field is certain.
        boolean isOnTerms = condition instanceof Condition.OnTerms || condition instanceof Condition.Phrase;
        return isOnTerms && !isUpper ? condition : bound;
    }

    private List<Condition> bounds(List<Condition> parts, boolean isUpper) {
        return parts.stream().map(part -> bound(part, isUpper)).toList();
    }

    /** Returns the fields that a condition tests itself, rather than through its parts. */
    private List<Field> fields(Condition condition) {
        return switch (condition) {
            case Condition.OnTerms terms -> terms.fields();
            case Condition.Phrase phrase -> phrase.fields();
            case Condition.Close close -> {
                // Each field between two others adds to the distance of their words.
                List<Field> searched = Keyword.textFields(close);
                yield searched.size() > 1 ? schema.textFields() : searched;
            }
            case Condition.Range range -> List.of(range.field());
            case Condition.Within circle -> List.of(circle.field());
            case Condition.Near near -> List.of(near.target().field());
            case Condition.Missing missing -> List.of(missing.field());
            case Condition.And _,
                    Condition.Or _,
                    Condition.Not _,
                    Condition.Weighted _,
                    Condition.Omitted _,
                    Condition.Keys _ -> List.of();
        };
    }

    private static Condition or(Condition one, Condition other) {
        return new Condition.Or(List.of(one, other));
    }

    private static Condition and(Condition one, Condition other) {
        return new Condition.And(List.of(one, other));
    }
}
