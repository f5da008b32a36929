package io.cairn.server.search.aggregate;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexSchema.Kind;
import io.cairn.server.search.query.Condition;
import io.cairn.server.search.query.Keyword;
import io.cairn.server.search.query.Query;
import io.cairn.server.search.query.Undecided;
import io.cairn.server.search.schema.Analyzer;
import io.cairn.server.search.schema.Document;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.Numerals;
import io.cairn.server.search.schema.Property;
import io.cairn.server.search.schema.SearchErrors;
import io.cairn.server.search.schema.StoredKey;
import io.cairn.server.search.view.Heap;
import io.cairn.server.search.view.Hit;
import io.cairn.server.search.view.KeyReader;
import io.cairn.server.search.view.View;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes the row of a hit. It reads no key if the index has all the values. A key that may have been written since the
 * view was opened is matched again, and all values of its row then come from its new contents.
 */
final class RowLoader {
    private final Plan plan;
    private final View view;
    private final boolean readsKeys;

    RowLoader(Plan plan, View view) {
        this.plan = plan;
        this.view = view;
        this.readsKeys = plan.loadsAll()
                || plan.loadsMatchedTerms()
                || plan.loads().stream().anyMatch(load -> !isKey(load) && !isColumn(load));
    }

    private static boolean isKey(Plan.Load load) {
        return load.property().field() == null && load.property().identifier().equals(Plan.KEY);
    }

    /** The column of a JSON path differs from the path's first match if that is an array or a boolean. */
    private boolean isColumn(Plan.Load load) {
        Property property = load.property();
        if (property.field() == null || !property.field().hasColumn()) {
            return false;
        }
        boolean isOneNumber = property.field().kind() == Kind.NUMERIC
                && property.path() != null
                && property.path().isStatic();
        return load.isImplicit()
                || property.path() == null
                || (isOneNumber && !plan.options().isMultiValue());
    }

    /** Returns the row, or null if the key no longer matches. */
    @Nullable
    Row load(Hit hit, KeyReader keys) throws IOException {
        Row row = readsKeys || view.isDetached() ? null : row(hit, null, null, keys);
        return row != null
                ? row
                : keys.<@Nullable Row>read(view.key(hit.doc()), stored -> {
                    Document changed = view.isCurrent(stored, keys) ? null : stored.document();
                    if (changed != null && !stillMatches(changed)) {
                        return null;
                    }
                    try {
                        return row(hit, stored, changed, keys);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
    }

    private boolean stillMatches(Document changed) {
        if (!changed.omitted().isEmpty()
                && Condition.matches(Undecided.of(view.schema(), plan.query()), changed, view.deadline()::check)) {
            throw SearchErrors.omitted(changed.key(), changed.failure());
        }
        return changed.isIndexed() && Condition.matches(plan.query().condition(), changed, view.deadline()::check);
    }

    /** Returns null if the key has not been read, but is needed. */
    private @Nullable Row row(Hit hit, @Nullable StoredKey stored, @Nullable Document changed, KeyReader keys)
            throws IOException {
        Row row = new Row();
        Query.Distance distance = plan.query().distance();
        if (distance != null) {
            float[] vector =
                    changed == null ? null : changed.vector(distance.target().field());
            double value = changed == null
                    ? hit.distance()
                    : vector == null ? Double.NaN : distance.target().distance(vector);
            putIfPresent(row, distance.name(), Double.isNaN(value) ? null : value);
        }
        if (plan.addsScores()) {
            row.put(Plan.SCORE, hit.score());
        }
        if (stored != null && plan.loadsAll()) {
            stored.eachProperty(plan.options().isMultiValue(), (name, value) -> {
                if (!row.has(name)) { // the distance and the score take precedence
                    row.put(name, ByteText.of(value));
                }
            });
        }
        if (stored != null && plan.loadsMatchedTerms()) {
            row.matchedTerms(matchedTerms(changed == null ? stored.document() : changed));
        }
        Heap whileReading = stored == null ? null : new Heap(keys.call().batch().needs());
        for (Plan.Load load : plan.loads()) {
            view.deadline().step();
            Field field = isColumn(load) ? load.property().field() : null;
            Object value = isKey(load)
                    ? view.key(hit.doc())
                    : field == null ? null : changed == null ? view.value(field, hit.doc()) : changed.value(field);
            if (!isKey(load) && (field == null || (value instanceof String text && Analyzer.mayBeCut(text)))) {
                if (stored == null || whileReading == null) {
                    return null;
                }
                value = read(load.property(), stored);
                whileReading.add(Values.heapBytes(value));
                byte[] text = hasOwnText(load.property(), value)
                        ? stored.property(load.property(), plan.options().isMultiValue())
                        : null;
                if (text != null) {
                    whileReading.add(2L * text.length);
                    row.put(load.property().name(), value, ByteText.of(text));
                    continue;
                }
            }
            putIfPresent(
                    row, load.property().name(), field != null && load.isImplicit() ? field.normalized(value) : value);
        }
        return row;
    }

    /** The reply has all matches of a path from dialect 3 on, and all digits of an integer that a double rounds. */
    private boolean hasOwnText(Property property, @Nullable Object value) {
        return plan.options().isMultiValue()
                || (property.path() != null
                        && value instanceof Double number
                        && Math.abs(number) >= Values.MIN_ROUNDED_INTEGER);
    }

    private List<String> matchedTerms(Document document) {
        Set<String> terms = new LinkedHashSet<>();
        for (Keyword keyword : Keyword.of(plan.query().condition())) {
            view.deadline().check();
            for (Field field : keyword.terms().fields()) {
                document.require(field);
                keyword.terms()
                        .found(document, field)
                        .forEach(term -> terms.add(term.replace(Analyzer.STEM_MARK, '+')));
            }
        }
        return terms.stream().limit(Functions.MAX_MATCHED_TERMS).toList();
    }

    private static @Nullable Object read(Property property, StoredKey stored) {
        double typed = stored.number(property);
        if (!Double.isNaN(typed)) {
            return typed;
        }
        byte[] bytes = stored.property(property, false);
        if (bytes == null) {
            return null;
        }
        String text = ByteText.of(bytes);
        double number =
                property.field() != null && property.field().kind() == Kind.NUMERIC ? Numerals.parse(text) : Double.NaN;
        return Double.isNaN(number) ? text : number;
    }

    private static void putIfPresent(Row row, String name, @Nullable Object value) {
        if (value != null) {
            row.put(name, value);
        }
    }
}
