package io.cairn.server.search.aggregate;

import io.cairn.engine.entry.ByteText;
import io.cairn.server.search.query.Arguments;
import io.cairn.server.search.query.CommonOptions;
import io.cairn.server.search.query.Query;
import io.cairn.server.search.schema.Property;
import io.cairn.server.search.schema.Schema;
import io.cairn.server.search.schema.SearchErrors;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of FT.AGGREGATE. All properties of a key are loaded before the first step: those that LOAD names, and
 * the fields of the schema that a step uses.
 *
 * <p><i>Immutable.</i>
 */
public final class Plan {
    static final String KEY = "__key";
    static final String SCORE = "__score";

    /** An expression with {@code matched_terms} reports this as a property that it uses. */
    static final String MATCHED_TERMS = "matched_terms()";

    private static final int MAX_STEPS = 128;
    private static final int MAX_PROPERTIES = 1024;
    private static final int DEFAULT_SORTED_ROWS = 10;
    private static final int DEFAULT_ROWS_PER_READ = 1000;
    private static final long MAX_IDLE_MILLIS = 300_000;

    /** As in Redis, SORTBY and LIMIT without a GROUPBY between them are one step, at the position of the first. */
    private static final class Arrangement {
        @Nullable
        List<Step.Key> keys;

        long offset;
        long count = DEFAULT_SORTED_ROWS;
        boolean precedesFilter;
    }

    /** A property of the key. One that only a step names has the form in which it is sorted. */
    record Load(Property property, boolean isImplicit) {}

    private final Schema schema;
    private final CommonOptions options;
    private final Query query;
    private final List<Runnable> clauses = new ArrayList<>(); // resolved after the options, which may come last
    private final List<Step> steps = new ArrayList<>();
    private final Map<String, Load> loads = new LinkedHashMap<>();
    private final Set<String> known = new HashSet<>();
    private @Nullable Arrangement arrangement;
    private boolean isGrouped;
    private boolean loadsAll;
    private boolean loadsMatchedTerms;
    private boolean addsScores;
    private boolean hasCursor;
    private int rowsPerRead = DEFAULT_ROWS_PER_READ;
    private long maxIdleMillis = MAX_IDLE_MILLIS;

    /** Parses a command, or throws the error reply. */
    public Plan(Schema schema, byte[][] args, CommonOptions options) {
        this.schema = schema;
        this.options = options;
        for (Arguments in = new Arguments(args, 3); in.hasNext(); ) {
            parse(in.option(), in);
            if (clauses.size() > MAX_STEPS) {
                throw SearchErrors.of("An aggregation is limited to " + MAX_STEPS + " steps");
            }
        }
        query = options.query(ByteText.of(args[2]), addsScores);
        if (query.distance() != null) {
            known.add(query.distance().name());
        }
        if (addsScores) {
            known.add(SCORE);
        }
        clauses.forEach(Runnable::run);
    }

    /** Returns the arrangement since the last GROUPBY, or begins one at this step. */
    private Arrangement arrangement() {
        if (arrangement != null && arrangement.precedesFilter) {
            // Redis would filter only the rows that remain after the step that follows the FILTER.
            throw SearchErrors.unsupported("a FILTER between SORTBY and LIMIT, rather than before or after both,");
        }
        if (arrangement == null) {
            Arrangement begun = new Arrangement();
            clauses.add(() -> addSteps(begun));
            arrangement = begun;
        }
        return arrangement;
    }

    private void addSteps(Arrangement arranged) {
        List<Step.Key> keys = arranged.keys;
        if (keys != null) {
            keys.forEach(key -> use(key.name()));
        }
        if (keys != null && arranged.count > 0) {
            steps.add(new Step.Sort(keys, arranged.offset + arranged.count));
        }
        steps.add(new Step.Limit(arranged.offset, arranged.count));
    }

    private void parse(String option, Arguments in) {
        switch (option) {
            case "LOAD" -> parseLoad(in);
            case "GROUPBY" -> parseGroup(in);
            case "SORTBY" -> parseSort(in);
            case "APPLY" -> parseApply(in);
            case "FILTER" -> {
                String text = in.next();
                clauses.add(() -> steps.add(new Step.Filter(expression(text))));
                if (arrangement != null) {
                    arrangement.precedesFilter = true;
                }
            }
            case "LIMIT" -> {
                arrangement().offset = in.number(0, Integer.MAX_VALUE);
                arrangement().count = in.number(0, Long.MAX_VALUE / 2);
            }
            case "HIGHLIGHT", "SUMMARIZE" -> throw SearchErrors.unsupported(option + " in FT.AGGREGATE");
            case "ADDSCORES" -> addsScores = true;
            case "WITHCURSOR" -> parseCursor(in);
            default -> options.parse(option, in);
        }
    }

    private void parseLoad(Arguments in) {
        boolean isAll = in.accept("*");
        List<Property> properties = isAll ? List.of() : Property.list(schema, limited(in.counted()));
        clauses.add(() -> {
            if (isGrouped) {
                throw SearchErrors.of("LOAD cannot be applied after projectors or reducers");
            }
            loadsAll |= isAll;
            for (Property property : properties) {
                if (known.add(property.name()) || loads.containsKey(property.name())) {
                    loads.put(property.name(), new Load(property, false));
                }
            }
        });
    }

    private void parseApply(Arguments in) {
        String text = in.next();
        String name = in.accept("as") ? in.next() : text;
        clauses.add(() -> {
            steps.add(new Step.Apply(expression(text), name));
            known.add(name);
        });
    }

    private void parseSort(Arguments in) {
        List<Step.Key> keys = new ArrayList<>();
        for (String word : limited(in.counted())) {
            boolean isDirection = word.equalsIgnoreCase("ASC") || word.equalsIgnoreCase("DESC");
            if (word.startsWith("@")) {
                keys.add(new Step.Key(word.substring(1), false));
            } else if (isDirection && !keys.isEmpty()) {
                keys.add(new Step.Key(keys.remove(keys.size() - 1).name(), word.equalsIgnoreCase("DESC")));
            } else {
                throw SearchErrors.of("MISSING ASC or DESC after sort field (" + word + ")");
            }
        }
        if (arrangement != null && arrangement.keys != null) {
            arrangement = null; // Redis refuses a second SORTBY.
        }
        arrangement().keys = keys;
        long max = in.accept("max") ? in.number(0, Long.MAX_VALUE) : 0;
        if (max > 0) {
            arrangement().count = Math.min(max, Long.MAX_VALUE / 2);
        }
    }

    private void parseGroup(Arguments in) {
        arrangement = null;
        List<String> words = limited(in.counted());
        for (String word : words) {
            if (!word.startsWith("@")) {
                throw in.invalid("Unknown property `" + word + "`. Did you mean `@" + word + "`?");
            }
        }
        Map<String, Supplier<Supplier<Reducer>>> unresolved = new LinkedHashMap<>();
        while (in.accept("reduce")) {
            String function = in.option();
            List<String> arguments = in.counted();
            String generated = function
                    + String.join(",", arguments.stream().map(Plan::withoutAt).toList());
            String name = in.accept("as") ? in.next() : "__generated_alias" + generated.toLowerCase(Locale.ROOT);
            if (words.contains("@" + name)
                    || unresolved.put(name, () -> Reducer.of(function, arguments, this::property)) != null) {
                throw SearchErrors.of("Property `" + name + "` specified more than once");
            }
            limited(unresolved.keySet());
        }
        clauses.add(() -> {
            List<String> names = words.stream().map(this::property).toList();
            Map<String, Supplier<Reducer>> reducers = new LinkedHashMap<>();
            unresolved.forEach((name, reducer) -> reducers.put(name, reducer.get()));
            steps.add(new Step.Group(names, reducers));
            isGrouped = true;
            known.clear();
            known.addAll(names);
            known.addAll(reducers.keySet());
        });
    }

    private void parseCursor(Arguments in) {
        hasCursor = true;
        while (true) {
            if (in.accept("count")) {
                rowsPerRead = (int) in.number(1, Integer.MAX_VALUE);
            } else if (in.accept("maxidle")) {
                maxIdleMillis = Math.min(MAX_IDLE_MILLIS, in.number(1, Long.MAX_VALUE));
            } else {
                return;
            }
        }
    }

    private static <T extends Collection<String>> T limited(T words) {
        if (words.size() > MAX_PROPERTIES) {
            throw SearchErrors.of("A step is limited to " + MAX_PROPERTIES + " properties");
        }
        return words;
    }

    private Expression expression(String text) {
        return ExpressionParser.parse(text, options.parameters(), this::use);
    }

    private static String withoutAt(String word) {
        return word.startsWith("@") ? word.substring(1) : word;
    }

    private String property(String word) {
        use(withoutAt(word));
        return withoutAt(word);
    }

    /** Makes sure that the rows at the current step can have a property. */
    private void use(String name) {
        if (name.equals(MATCHED_TERMS)) {
            loadsMatchedTerms = true;
            return;
        }
        if (known.contains(name)) {
            return;
        }
        if (!isGrouped && (schema.field(name) != null || name.equals(KEY))) {
            known.add(name);
            loads.put(name, new Load(Property.of(schema, name, name), !loadsAll));
        } else if (isGrouped || !loadsAll) {
            throw SearchErrors.unknownProperty(name);
        }
    }

    /** Returns the options that FT.SEARCH has too. */
    public CommonOptions options() {
        return options;
    }

    /** Returns whether the rows are returned through a cursor. */
    public boolean hasCursor() {
        return hasCursor;
    }

    /** Returns the default number of rows in a reply of the cursor. */
    public int rowsPerRead() {
        return rowsPerRead;
    }

    /** Returns the idle time after which the cursor is closed. */
    public long maxIdleMillis() {
        return maxIdleMillis;
    }

    Query query() {
        return query;
    }

    List<Step> steps() {
        return steps;
    }

    Collection<Load> loads() {
        return loads.values();
    }

    boolean loadsAll() {
        return loadsAll;
    }

    boolean loadsMatchedTerms() {
        return loadsMatchedTerms;
    }

    boolean addsScores() {
        return addsScores;
    }
}
