package io.cairn.engine.entry;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The structure of the arguments of an {@link IndexDefinition}, with all options of Redis. Their values are not
 * validated.
 *
 * <p><i>Immutable.</i>
 *
 * @param prefixes at least one; the empty prefix stands for all keys
 * @param options by their names in upper case; a flag has the empty string as its value
 * @param stopWords null for the default list
 */
public record IndexSchema(
        boolean isJson,
        List<String> prefixes,
        Map<String, String> options,
        @Nullable List<String> stopWords,
        List<Attribute> attributes) {
    /** The types of fields, with the options that each accepts. */
    public enum Kind {
        TEXT(Set.of("WEIGHT", "PHONETIC"), Set.of("NOSTEM", "WITHSUFFIXTRIE", "INDEXEMPTY")),
        NUMERIC(Set.of(), Set.of()),
        GEO(Set.of(), Set.of()),
        TAG(Set.of("SEPARATOR"), Set.of("CASESENSITIVE", "WITHSUFFIXTRIE", "INDEXEMPTY")),
        VECTOR(Set.of(), Set.of()),
        GEOSHAPE(Set.of(), Set.of("FLAT", "SPHERICAL"));

        @SuppressWarnings("ImmutableEnumChecker") // unmodifiable
        private final Set<String> valued;

        @SuppressWarnings("ImmutableEnumChecker") // unmodifiable
        private final Set<String> flags;

        Kind(Set<String> valued, Set<String> flags) {
            this.valued = valued;
            this.flags = flags;
        }
    }

    /**
     * One field.
     *
     * @param identifier the field of a hash, or the path in a JSON document
     * @param name the name in queries
     * @param options as those of the index; a vector also has {@link #ALGORITHM}
     */
    public record Attribute(String identifier, String name, Kind kind, Map<String, String> options) {
        /** Returns whether the field has an option. */
        public boolean has(String option) {
            return options.containsKey(option);
        }
    }

    /** The option under which FLAT or HNSW is found. */
    public static final String ALGORITHM = "ALGORITHM";

    /** The option that leaves the existing keys out of an index of Redis. */
    public static final String SKIP_INITIAL_SCAN = "SKIPINITIALSCAN";

    private static final Set<String> COUNTED = Set.of("PREFIX", "STOPWORDS");
    private static final Set<String> VALUED = Set.of(
            "ON",
            "FILTER",
            "LANGUAGE",
            "LANGUAGE_FIELD",
            "SCORE",
            "SCORE_FIELD",
            "PAYLOAD_FIELD",
            "TEMPORARY",
            "INDEXALL");
    private static final Set<String> FLAGS = Set.of(
            SKIP_INITIAL_SCAN,
            "MAXTEXTFIELDS",
            "NOOFFSETS",
            "NOHL",
            "NOFIELDS",
            "NOFREQS",
            "ASYNC",
            IndexDefinition.SYNONYMS);
    private static final Set<String> FIELD_FLAGS = Set.of("SORTABLE", "UNF", "NOINDEX", "INDEXMISSING");

    /**
     * Parses the arguments of a definition.
     *
     * @throws IllegalArgumentException with the error reply of Redis, as a byte string
     */
    public static IndexSchema parse(List<String> arguments) {
        Deque<String> rest = new ArrayDeque<>(arguments);
        Map<String, String> options = new LinkedHashMap<>();
        List<String> prefixes = List.of();
        List<String> stopWords = null;
        while (!upper(rest.peek()).equals("SCHEMA")) {
            String word = next(rest, "No schema found");
            String option = upper(word);
            if (option.equals("PREFIX")) {
                prefixes = counted(rest, option);
            } else if (option.equals("STOPWORDS")) {
                stopWords = counted(rest, option);
            } else if (VALUED.contains(option) || FLAGS.contains(option)) {
                options.put(option, FLAGS.contains(option) ? "" : value(rest, option));
            } else {
                throw new IllegalArgumentException("Unknown argument `" + word + "`");
            }
        }
        rest.remove();
        String keyType = upper(Objects.requireNonNullElse(options.remove("ON"), "HASH"));
        if (!keyType.equals("HASH") && !keyType.equals("JSON")) {
            throw new IllegalArgumentException("Invalid rule type: " + keyType);
        }
        return new IndexSchema(
                keyType.equals("JSON"),
                prefixes.isEmpty() ? List.of("") : prefixes,
                Collections.unmodifiableMap(options),
                stopWords,
                attributes(rest));
    }

    /** Returns valid arguments without a flag of the index. A prefix or field with the same name stays. */
    public static List<String> withoutFlag(List<String> arguments, String flag) {
        Deque<String> rest = new ArrayDeque<>(arguments);
        List<String> kept = new ArrayList<>();
        while (!upper(rest.peek()).equals("SCHEMA")) {
            int from = arguments.size() - rest.size();
            String option = upper(rest.remove());
            if (COUNTED.contains(option)) {
                counted(rest, option);
            } else if (VALUED.contains(option)) {
                value(rest, option);
            }
            if (!option.equals(flag)) {
                kept.addAll(arguments.subList(from, arguments.size() - rest.size()));
            }
        }
        kept.addAll(rest);
        return kept;
    }

    private static List<Attribute> attributes(Deque<String> rest) {
        List<Attribute> attributes = new ArrayList<>();
        do {
            String identifier = next(rest, "Fields arguments are missing");
            if (upper(identifier).equals("SCHEMA") && upper(rest.peek()).equals("ADD")) {
                rest.remove();
                identifier = next(rest, "Fields arguments are missing");
            }
            String name = identifier;
            if (upper(rest.peek()).equals("AS")) {
                rest.remove();
                name = next(rest, "AS requires an argument");
            }
            Kind kind = kind(next(rest, "Field `" + name + "` does not have a type"), name);
            attributes.add(new Attribute(identifier, name, kind, options(rest, kind)));
        } while (!rest.isEmpty());
        return List.copyOf(attributes);
    }

    private static Kind kind(String word, String field) {
        return Arrays.stream(Kind.values())
                .filter(kind -> kind.name().equals(upper(word)))
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException("Invalid field type for field `" + field + "`"));
    }

    private static Map<String, String> options(Deque<String> rest, Kind kind) {
        Map<String, String> options = new LinkedHashMap<>();
        if (kind == Kind.VECTOR) {
            options.put(ALGORITHM, upper(value(rest, "vector similarity algorithm")));
            Deque<String> pairs = new ArrayDeque<>(counted(rest, "vector similarity number of parameters"));
            while (!pairs.isEmpty()) {
                String option = upper(pairs.remove());
                options.put(option, upper(value(pairs, "vector similarity " + option)));
            }
        }
        while (true) {
            String option = upper(rest.peek());
            boolean isFlag = FIELD_FLAGS.contains(option) || kind.flags.contains(option);
            if (!isFlag && !kind.valued.contains(option)) {
                return Collections.unmodifiableMap(options);
            }
            rest.remove();
            options.put(option, isFlag ? "" : value(rest, option));
        }
    }

    private static List<String> counted(Deque<String> rest, String option) {
        String count = value(rest, option);
        if (!count.matches("[0-9]{1,9}")) {
            throw new IllegalArgumentException(
                    "Bad arguments for " + option + ": Could not convert argument to expected type");
        }
        List<String> values = new ArrayList<>();
        for (int left = Integer.parseInt(count); left > 0; left--) {
            values.add(value(rest, option));
        }
        return List.copyOf(values);
    }

    private static String value(Deque<String> rest, String option) {
        return next(rest, "Bad arguments for " + option + ": Expected an argument, but none provided");
    }

    private static String next(Deque<String> rest, String error) {
        if (rest.isEmpty()) {
            throw new IllegalArgumentException(error);
        }
        return rest.remove();
    }

    private static String upper(@Nullable String word) {
        return word == null ? "" : word.toUpperCase(Locale.ROOT);
    }
}
