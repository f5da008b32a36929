package io.cairn.server.command.json;

import io.cairn.engine.types.json.Document;
import io.cairn.engine.types.json.Items;
import io.cairn.engine.types.json.JsonValue;
import io.cairn.engine.types.json.JsonValue.Kind;
import io.cairn.server.command.json.JsonPath.Condition;
import io.cairn.server.command.json.JsonPath.Operator;
import io.cairn.server.command.json.JsonPath.Step;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One evaluation of a path on a document, depth first and in the order of Redis. It reads only the rows that the path
 * visits, and keeps only those with matches.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class Selection {
    /** A match counts as several steps, because the command will also do something with it. */
    private static final int MATCH_STEPS = 16;

    /** Receives a selected value, and returns whether more are wanted. */
    private interface Visitor extends Predicate<JsonValue> {}

    private final Document document;
    private final Work work;
    private final Comparisons comparisons;
    private @Nullable Map<JsonPath.Query, Optional<JsonValue>> rootQueries;
    private long[] positions = new long[8];
    private int depth;
    private boolean isPortable = true;

    Selection(Document document, Work work) {
        this.document = document;
        this.work = work;
        this.comparisons = new Comparisons(document, work);
    }

    /** Returns the first {@code max} matches. */
    List<Match> matches(JsonPath path, int max) {
        List<Match> matches = new ArrayList<>(1);
        visit(document.root(), path.steps(), 0, value -> {
            boolean sharesRow = !matches.isEmpty()
                    && matches.get(matches.size() - 1).value().bytes() == value.bytes();
            work.search(MATCH_STEPS);
            work.reserve((long) depth * Long.BYTES + (sharesRow ? 0 : value.bytes().length));
            matches.add(new Match(Arrays.copyOf(positions, depth), value));
            return matches.size() < max;
        });
        return matches;
    }

    /**
     * Returns whether the evaluation stayed within what all dialects of JSONPath agree on. They differ in filters on
     * anything but arrays, in comparisons of unlike values, and in slices that count from the end.
     */
    boolean isPortable() {
        return isPortable;
    }

    /** Returns whether Redis is known to select the same values. */
    boolean isExact() {
        return comparisons.isExact();
    }

    /** Applies the steps from {@code next} on to a value. Returns false if the visitor wants no more. */
    private boolean visit(JsonValue value, List<Step> steps, int next, Visitor visitor) {
        if (next == steps.size()) {
            return visitor.test(value);
        }
        Step step = steps.get(next);
        Visitor rest = selected -> visit(selected, steps, next + 1, visitor);
        work.search(1);
        if (step instanceof JsonPath.Descent) {
            return descend(value, rest);
        }
        if (step instanceof JsonPath.Filter filter) {
            isPortable &= value.kind() == Kind.ARRAY;
            Visitor tested = selected -> !holds(filter.condition(), selected) || rest.test(selected);
            return value.isContainer() ? range(value, 0, Long.MAX_VALUE, 1, tested) : tested.test(value);
        }
        if (!value.isContainer()) {
            return true;
        }
        if (step instanceof JsonPath.Names names) {
            return value.kind() != Kind.OBJECT || members(value, names.names(), rest);
        }
        if (step instanceof JsonPath.Indexes indexes) {
            return value.kind() != Kind.ARRAY || elements(value, indexes.indexes(), rest);
        }
        if (step instanceof JsonPath.Slice slice) {
            isPortable &= slice.start() >= 0 && slice.end() > 0;
            return value.kind() != Kind.ARRAY
                    || range(
                            value,
                            Math.max(0, position(value, slice.start())),
                            position(value, slice.end()),
                            slice.step(),
                            rest);
        }
        return range(value, 0, Long.MAX_VALUE, 1, rest);
    }

    private boolean members(JsonValue object, List<JsonValue> names, Visitor rest) {
        for (JsonValue name : names) {
            work.search(Comparisons.steps(object) + Comparisons.steps(name));
            if (!enter(document.member(object, name), rest)) {
                return false;
            }
        }
        return true;
    }

    private boolean elements(JsonValue array, List<Long> indexes, Visitor rest) {
        for (long index : indexes) {
            work.search(Comparisons.steps(array));
            long position = position(array, index);
            if (position >= 0 && !enter(document.item(array, position), rest)) {
                return false;
            }
        }
        return true;
    }

    private long position(JsonValue array, long index) {
        return index < 0 ? document.count(array) + index : index;
    }

    private boolean range(JsonValue container, long start, long end, long step, Visitor rest) {
        work.search(Comparisons.steps(container));
        Items items = document.items(container, start);
        for (long position = start; position < end && next(items); position++) {
            if ((position - start) % step == 0 && !enter(items, rest)) {
                return false;
            }
        }
        return true;
    }

    private boolean next(Items items) {
        boolean hasNext = items.next();
        work.search(1 + (hasNext ? items.length() / Work.BYTES_PER_STEP : 0));
        return hasNext;
    }

    private boolean enter(@Nullable Items item, Visitor rest) {
        if (item == null) {
            return true;
        }
        push(item.position());
        boolean wantsMore = rest.test(item.value());
        depth--;
        return wantsMore;
    }

    private void push(long position) {
        if (depth == positions.length) {
            positions = Arrays.copyOf(positions, 2 * depth);
        }
        positions[depth++] = position;
    }

    /** Visits a value and then its descendants. It does not recurse, because a replicated document has any depth. */
    private boolean descend(JsonValue value, Visitor rest) {
        int outer = depth;
        Deque<Items> open = new ArrayDeque<>();
        boolean wantsMore = rest.test(value);
        if (value.isContainer()) {
            open.push(document.items(value, 0));
        }
        while (wantsMore && !open.isEmpty()) {
            Items items = open.element();
            if (!next(items)) {
                open.pop();
                continue;
            }
            depth = outer + open.size() - 1;
            push(items.position());
            wantsMore = rest.test(items.value());
            if (items.value().isContainer()) {
                open.push(document.items(items.value(), 0));
            }
        }
        depth = outer;
        return wantsMore;
    }

    // ---- filters

    private boolean holds(Condition condition, JsonValue current) {
        work.search(1);
        if (condition instanceof JsonPath.Comparison comparison) {
            JsonValue left = value(comparison.left(), current);
            JsonValue right = value(comparison.right(), current);
            isPortable &= isPortable(left, comparison.operator(), right);
            return comparisons.holds(left, comparison.operator(), right);
        }
        if (condition instanceof JsonPath.Exists exists) {
            return value(exists.operand(), current) != null;
        }
        boolean decisive = condition instanceof JsonPath.AnyOf;
        for (Condition each : condition instanceof JsonPath.AnyOf any
                ? any.conditions()
                : ((JsonPath.AllOf) condition).conditions()) {
            if (holds(each, current) == decisive) {
                return decisive;
            }
        }
        return !decisive;
    }

    private static boolean isPortable(@Nullable JsonValue left, Operator operator, @Nullable JsonValue right) {
        if (left == null || right == null) {
            return operator != Operator.NOT_EQUAL;
        }
        boolean isEquality = operator == Operator.EQUAL || operator == Operator.NOT_EQUAL;
        return Comparisons.areOfOneKind(left, right)
                && (left.isNumber() || left.kind() == Kind.STRING || (left.kind() == Kind.BOOLEAN && isEquality));
    }

    private @Nullable JsonValue value(JsonPath.Operand operand, JsonValue current) {
        if (!(operand instanceof JsonPath.Query query)) {
            return ((JsonPath.Literal) operand).value();
        }
        if (!query.startsAtRoot()) {
            return only(query, current);
        }
        Map<JsonPath.Query, Optional<JsonValue>> known = rootQueries == null ? new IdentityHashMap<>() : rootQueries;
        rootQueries = known;
        Optional<JsonValue> result = known.get(query);
        if (result == null) {
            result = Optional.ofNullable(only(query, document.root()));
            work.reserve(result.map(value -> value.bytes().length).orElse(0));
            known.put(query, result);
        }
        return result.orElse(null);
    }

    /** Returns the match of a query if it has exactly one. */
    private @Nullable JsonValue only(JsonPath.Query query, JsonValue start) {
        List<JsonValue> found = new ArrayList<>(2);
        visit(start, query.steps(), 0, value -> found.add(value) && found.size() < 2);
        isPortable &= found.size() < 2;
        return found.size() == 1 ? found.get(0) : null;
    }
}
