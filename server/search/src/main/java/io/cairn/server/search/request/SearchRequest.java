package io.cairn.server.search.request;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexSchema.Kind;
import io.cairn.server.search.query.Arguments;
import io.cairn.server.search.query.CommonOptions;
import io.cairn.server.search.query.Condition;
import io.cairn.server.search.query.Query;
import io.cairn.server.search.query.RangeParser;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.Numerals;
import io.cairn.server.search.schema.Place;
import io.cairn.server.search.schema.Property;
import io.cairn.server.search.schema.Schema;
import io.cairn.server.search.schema.SearchErrors;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The arguments of FT.SEARCH. Only the constructor changes the fields. */
final class SearchRequest {
    private static final int MAX_RESULTS = 1_000_000;
    private static final int DEFAULT_COUNT = 10;

    final Query query;
    final CommonOptions options;
    final Excerpts excerpts;
    int offset;
    int count = DEFAULT_COUNT;
    boolean hasContent = true;
    boolean hasScores;
    boolean hasPayloads;
    boolean hasSortKeys;

    /** What RETURN names, or null for the whole key. */
    @Nullable
    List<Property> returned;

    /** A field of the schema or the distance, or null for the order by score. */
    @Nullable
    Property sortBy;

    boolean isDescending;

    private final Schema schema;
    private final List<Condition> filters = new ArrayList<>();

    SearchRequest(Schema schema, byte[][] args, CommonOptions options) {
        this.schema = schema;
        this.options = options;
        this.excerpts = new Excerpts(schema);
        for (Arguments in = new Arguments(args, 3); in.hasNext(); ) {
            parse(in.option(), in);
        }
        query = options.query(ByteText.of(args[2]), count > 0 && (hasScores || sortBy == null))
                .and(filters);
        if (excerpts.areRequested() && options.isMultiValue()) {
            throw SearchErrors.unsupported("HIGHLIGHT or SUMMARIZE on JSON from dialect 3 on");
        }
        if (sortBy != null && schema.field(sortBy.name()) == null && !query.isDistance(sortBy.name())) {
            throw SearchErrors.unknownProperty(sortBy.name());
        }
        if (sortBy != null && sortBy.field() != null && sortBy.field().kind() == Kind.VECTOR) {
            throw SearchErrors.unsupported("sorting by a VECTOR field");
        }
        hasContent &= returned == null || !returned.isEmpty();
    }

    private void parse(String option, Arguments in) {
        switch (option) {
            case "NOCONTENT" -> hasContent = false;
            case "WITHSCORES" -> hasScores = true;
            case "WITHPAYLOADS" -> hasPayloads = true;
            case "WITHSORTKEYS" -> hasSortKeys = true;
            case "RETURN" -> returned = Property.list(schema, in.counted());
            case "HIGHLIGHT" -> excerpts.parseHighlight(in);
            case "SUMMARIZE" -> excerpts.parseSummarize(in);
            case "LIMIT" -> parseLimit(in);
            case "SORTBY" -> parseOrder(in);
            case "INKEYS" -> parseKeys(in.counted());
            case "FILTER" -> parseRange(in);
            case "GEOFILTER" ->
                filters.add(RangeParser.circle(
                        field(in, Kind.GEO), new Place(number(in), number(in)), number(in), in.next()));
            default -> options.parse(option, in);
        }
    }

    private void parseLimit(Arguments in) {
        long first = in.number(0, Long.MAX_VALUE);
        long length = in.number(0, Long.MAX_VALUE);
        if (first > MAX_RESULTS || length > MAX_RESULTS) {
            throw SearchErrors.of((length > MAX_RESULTS ? "LIMIT" : "OFFSET") + " exceeds maximum of " + MAX_RESULTS);
        }
        offset = (int) first;
        count = (int) length;
    }

    private void parseOrder(Arguments in) {
        if (sortBy != null) {
            throw SearchErrors.of("Multiple SORTBY steps are not allowed");
        }
        sortBy = Property.list(schema, List.of(in.next())).get(0);
        isDescending = !in.accept("asc") && in.accept("desc");
    }

    private void parseKeys(List<String> keys) {
        if (!keys.isEmpty()) {
            // Set.copyOf would take quadratic time for keys with equal hash codes.
            filters.add(new Condition.Keys(new HashSet<>(keys)));
        }
    }

    private void parseRange(Arguments in) {
        Field field = field(in, Kind.NUMERIC);
        String min = in.next();
        String max = in.next();
        filters.add(RangeParser.range(field, bound(min, in), min.startsWith("("), bound(max, in), max.startsWith("(")));
    }

    private Field field(Arguments in, Kind kind) {
        String name = in.next();
        Field field = schema.field(name);
        if (field == null || field.kind() != kind) {
            throw in.invalid("`" + name + "` is not a " + kind + " field");
        }
        return field;
    }

    private static double number(Arguments in) {
        return bound(in.next(), in);
    }

    private static double bound(String text, Arguments in) {
        double number = Numerals.parse(text.startsWith("(") ? text.substring(1) : text);
        if (Double.isNaN(number)) {
            throw in.invalid("Could not convert argument to expected type");
        }
        return number;
    }
}
