package io.cairn.server.search.schema;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.IndexSchema;
import io.cairn.engine.entry.IndexSchema.Kind;
import io.cairn.engine.entry.ValueType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A definition that is valid and fully supported. Options that only tune the index of Redis are accepted, and a query
 * is {@linkplain #refuseWith refused} if they would change its matches there.
 *
 * <p><i>Immutable.</i>
 */
public final class Schema {
    private static final int MAX_FIELDS = 1024;
    private static final int MAX_TEXT_FIELDS = 128;
    private static final List<String> UNSUPPORTED =
            List.of("FILTER", "LANGUAGE_FIELD", "SCORE_FIELD", "PAYLOAD_FIELD", "TEMPORARY", IndexDefinition.SYNONYMS);

    /** A query needs a field that FT.ALTER has added, or newer files, so only the successor of an index can answer it. */
    public static final class AddedFieldException extends RuntimeException {
        private static final long serialVersionUID = 1;

        private AddedFieldException(String name) {
            super(name, null, false, false);
        }
    }

    private final IndexSchema declared;
    private final List<byte[]> prefixes;
    private final Map<String, Field> byName;
    private final Map<String, Field> alteredByName;
    private final List<Field> fields;
    private final List<Field> fieldsByPriority;
    private final List<Field> textFields;
    private final boolean lacksTextField; // of the altered schema
    private final Analyzer analyzer;
    private final double score;
    private final boolean hasCurrentLayout;

    /**
     * Validates a definition.
     *
     * @throws CommandException with the reason why it cannot be indexed
     */
    public Schema(IndexDefinition definition) {
        byName = new LinkedHashMap<>();
        alteredByName = Map.of();
        lacksTextField = false;
        hasCurrentLayout = true;
        try {
            declared = IndexSchema.parse(definition.arguments());
        } catch (IllegalArgumentException e) {
            throw SearchErrors.of(String.valueOf(e.getMessage()));
        }
        for (String option : UNSUPPORTED) {
            if (declared.options().containsKey(option)) {
                throw SearchErrors.unsupported("an index with " + option);
            }
        }
        for (IndexSchema.Attribute attribute : declared.attributes()) {
            if (byName.size() == MAX_FIELDS) {
                throw SearchErrors.of("Schema is limited to " + MAX_FIELDS + " fields");
            }
            if (byName.putIfAbsent(attribute.name(), new Field(byName.size(), attribute, isJson())) != null) {
                throw SearchErrors.of("Duplicate field in schema - " + attribute.name());
            }
        }
        fields = List.copyOf(byName.values());
        fieldsByPriority = fields.stream()
                .sorted(Comparator.comparing((Field field) -> field.kind() == Kind.TEXT)
                        .thenComparing(field -> field.kind() == Kind.TAG))
                .toList();
        textFields = fields.stream()
                .filter(field -> field.kind() == Kind.TEXT && !field.has("NOINDEX"))
                .toList();
        if (textFields.size() > MAX_TEXT_FIELDS) {
            throw SearchErrors.of("Schema is limited to " + MAX_TEXT_FIELDS + " TEXT fields");
        }
        score = Numerals.parse(declared.options().getOrDefault("SCORE", "1"));
        if (Double.isNaN(score) || score < 0 || score > 1) {
            throw SearchErrors.of("Invalid score");
        }
        String language = declared.options().getOrDefault("LANGUAGE", "english").toLowerCase(Locale.ROOT);
        List<String> stopWords = Objects.requireNonNullElse(declared.stopWords(), Analyzer.DEFAULT_STOP_WORDS);
        analyzer =
                new Analyzer(language, stopWords.stream().map(Analyzer::lower).collect(Collectors.toUnmodifiableSet()));
        new Stemmer(language); // refuses an unknown language
        prefixes = disjoint(declared.prefixes());
    }

    private Schema(Schema former, Schema altered, boolean hasCurrentLayout) {
        this.hasCurrentLayout = hasCurrentLayout;
        declared = former.declared;
        prefixes = former.prefixes;
        byName = former.byName;
        alteredByName = altered.byName;
        fields = former.fields;
        fieldsByPriority = former.fieldsByPriority;
        textFields = former.textFields;
        lacksTextField = altered.textFields.size() > textFields.size();
        analyzer = former.analyzer;
        score = former.score;
    }

    /**
     * Returns a schema with the same fields that knows which ones an altered schema adds.
     *
     * @param hasCurrentLayout whether its files have the current {@linkplain Document#firstPosition positions} and stems
     */
    public Schema before(Schema altered, boolean hasCurrentLayout) {
        return new Schema(this, altered, hasCurrentLayout);
    }

    /** Throws an {@link AddedFieldException} if these are the default {@link #textFields}, and the altered schema has more. */
    @SuppressWarnings("ReferenceEquality") // A query that names the same fields does not search the added ones.
    public void requireCompleteScope(List<Field> scope) {
        if (lacksTextField && scope == textFields) {
            throw new AddedFieldException("texts");
        }
    }

    /** Throws an {@link AddedFieldException} if the files count the positions of each field from 0. */
    public void requireContinuousPositions() {
        if (!hasCurrentLayout) {
            throw new AddedFieldException("positions");
        }
    }

    /** Throws an {@link AddedFieldException} if the files may have a stem for other words than those that have it now. */
    public void requireCurrentStem(String stem) {
        if (!hasCurrentLayout && Stemmer.isRevised(analyzer.language(), stem)) {
            throw new AddedFieldException("stems");
        }
    }

    /** Throws the error reply if the index has an option with which Redis ignores a feature of the query. */
    public void refuseWith(String option, String feature) {
        if (declared.options().containsKey(option)) {
            throw SearchErrors.unsupported(feature + " on an index with " + option);
        }
    }

    private static List<byte[]> disjoint(List<String> all) {
        List<String> kept = new ArrayList<>();
        for (String prefix : new TreeSet<>(all)) {
            if (kept.isEmpty() || !prefix.startsWith(kept.get(kept.size() - 1))) {
                kept.add(prefix);
            }
        }
        return kept.stream().map(ByteText::bytes).toList();
    }

    /** Returns the definition as it was written. */
    public IndexSchema declared() {
        return declared;
    }

    /** Returns whether the keys are JSON documents rather than hashes. */
    public boolean isJson() {
        return declared.isJson();
    }

    /** Returns the type of the keys. */
    public ValueType keyType() {
        return isJson() ? ValueType.JSON : ValueType.HASH;
    }

    /** Returns the prefixes of the keys, none of which begins with another. */
    public List<byte[]> prefixes() {
        return prefixes;
    }

    /** Returns whether a key has one of the prefixes. */
    public boolean covers(byte[] key) {
        for (byte[] prefix : prefixes) {
            if (key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length)) {
                return true;
            }
        }
        return false;
    }

    /** Returns all fields. */
    public List<Field> fields() {
        return fields;
    }

    /** Returns all fields with tags and then texts last, so that those of a large key are the ones to be omitted. */
    List<Field> fieldsByPriority() {
        return fieldsByPriority;
    }

    /** Returns the fields in which a word is looked up by default. */
    public List<Field> textFields() {
        return textFields;
    }

    /**
     * Returns the field of that name, or null.
     *
     * @throws AddedFieldException if only the {@linkplain #before altered schema} has it
     */
    public @Nullable Field field(String name) {
        Field field = byName.get(name);
        if (field == null && alteredByName.containsKey(name)) {
            throw new AddedFieldException(name);
        }
        return field;
    }

    /** Like {@link #field}, for a value that is read from the key. That needs no altered schema unless it has an alias. */
    @Nullable
    Field loadedField(String name) {
        Field altered = alteredByName.get(name);
        return altered != null && altered.identifier().equals(name) ? byName.get(name) : field(name);
    }

    /** Returns the analyzer of texts. */
    public Analyzer analyzer() {
        return analyzer;
    }

    /** Returns the factor of all scores. */
    public double score() {
        return score;
    }
}
