package io.cairn.snapshot.rdb;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.IndexSchema;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.snapshot.digest.KeyText;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates index definitions into {@linkplain SearchCodes those of Redis 8.0}, which later versions also load. */
final class SearchWriter {
    private static final Logger LOG = LoggerFactory.getLogger(SearchWriter.class);
    private static final int NARROW_TEXT_FIELDS = 32;
    private static final int BLOCK_SIZE = 1024;

    private final List<ModuleValue.Field> fields = new ArrayList<>();
    private int sortables;
    private int texts;

    private SearchWriter() {}

    /** Returns the auxiliary data. A definition that cannot be expressed in it is left out, with a warning. */
    static ModuleValue write(List<IndexDefinition> indexes) {
        List<ModuleValue.Field> all = new ArrayList<>();
        int count = 0;
        for (IndexDefinition index : indexes) {
            try {
                SearchWriter writer = new SearchWriter();
                writer.index(index, IndexSchema.parse(index.arguments()));
                all.addAll(writer.fields);
                count++;
            } catch (IllegalArgumentException e) {
                LOG.warn(
                        "the RDB data omits an index that cannot be written in the format of Redis index={} reason=\"{}\"",
                        KeyText.of(ByteText.bytes(index.name())),
                        e.getMessage());
            }
        }
        all.add(0, new ModuleValue.Int(count));
        return ModuleValue.of(SearchCodes.REDIS_8_0, all);
    }

    private void index(IndexDefinition index, IndexSchema schema) {
        if (schema.options().containsKey(IndexDefinition.SYNONYMS)) {
            throw new IllegalArgumentException("its synonyms are not stored");
        }
        text(index.name());
        numbers(flags(schema), schema.attributes().size());
        schema.attributes().forEach(attribute -> field(attribute, schema.isJson()));
        text(schema.isJson() ? "JSON" : "HASH");
        texts(schema.prefixes());
        SearchCodes.RULE_OPTIONS.forEach(option -> optional(schema.options().get(option)));
        real(schema.options().getOrDefault("SCORE", "1"));
        numbers(
                code(
                        SearchCodes.LANGUAGES,
                        schema.options().getOrDefault("LANGUAGE", "english").toLowerCase(Locale.ROOT)),
                0);
        List<String> stopWords = schema.stopWords();
        if (stopWords != null) {
            numbers(stopWords.size());
            stopWords.forEach(this::bytes);
        }
        String seconds = schema.options().get("TEMPORARY");
        numbers(seconds == null ? SearchCodes.NO_TIMEOUT : Long.parseLong(seconds) * 1000);
        texts(index.aliases());
    }

    private static long flags(IndexSchema schema) {
        long flags = SearchCodes.STORES_ALL;
        flags |= schema.stopWords() == null ? 0 : SearchCodes.HAS_STOP_WORDS;
        flags |= schema.options().containsKey("TEMPORARY") ? SearchCodes.IS_TEMPORARY : 0;
        flags |= schema.options().containsKey(IndexSchema.SKIP_INITIAL_SCAN) ? SearchCodes.SKIPS_INITIAL_SCAN : 0;
        if (schema.options().containsKey("NOOFFSETS")) {
            flags &= ~(SearchCodes.STORES_TERM_OFFSETS | SearchCodes.STORES_BYTE_OFFSETS);
        }
        int texts = 0;
        for (IndexSchema.Attribute attribute : schema.attributes()) {
            texts += attribute.kind() == IndexSchema.Kind.TEXT ? 1 : 0;
            flags |= attribute.kind() == IndexSchema.Kind.VECTOR ? SearchCodes.HAS_VECTORS : 0;
            flags |= attribute.has("PHONETIC") ? SearchCodes.HAS_PHONETIC : 0;
            flags |= attribute.name().equals(attribute.identifier()) ? 0 : SearchCodes.HAS_FIELD_ALIAS;
        }
        if (schema.options().containsKey("NOFIELDS")) {
            return flags & ~SearchCodes.STORES_FIELDS;
        }
        return flags | (texts > NARROW_TEXT_FIELDS ? SearchCodes.IS_WIDE : 0);
    }

    private void field(IndexSchema.Attribute attribute, boolean isJson) {
        text(attribute.name());
        optional(attribute.name().equals(attribute.identifier()) ? null : attribute.identifier());
        long options = 0;
        for (int bit = 0; bit < SearchCodes.FIELD_OPTIONS.size(); bit++) {
            options |= attribute.has(SearchCodes.FIELD_OPTIONS.get(bit)) ? 1L << bit : 0;
        }
        numbers(SearchCodes.of(attribute.kind()), options, attribute.has("SORTABLE") ? sortables++ : -1);
        switch (attribute.kind()) {
            case TEXT -> {
                numbers(texts++);
                real(attribute.options().getOrDefault("WEIGHT", "1"));
            }
            case TAG -> {
                numbers(SearchCodes.TAG_TRIMS | (attribute.has("CASESENSITIVE") ? SearchCodes.TAG_CASE_SENSITIVE : 0));
                bytes(attribute.options().getOrDefault("SEPARATOR", isJson ? "\0" : ","));
            }
            case VECTOR -> vector(attribute.options());
            case GEOSHAPE -> numbers(attribute.has("FLAT") ? 0 : 1);
            case NUMERIC, GEO -> {}
        }
    }

    private void vector(Map<String, String> options) {
        boolean isGraph = code(List.of("FLAT", "HNSW"), options.get(IndexSchema.ALGORITHM)) == SearchCodes.HNSW;
        int type = code(SearchCodes.VECTOR_TYPES, options.get("TYPE"));
        long dimensions = Long.parseLong(options.getOrDefault("DIM", ""));
        int metric = code(SearchCodes.METRICS, options.get("DISTANCE_METRIC"));
        numbers(dimensions * SearchCodes.VECTOR_TYPE_BYTES.get(type));
        if (isGraph) {
            numbers(SearchCodes.TIERED, SearchCodes.HNSW, 0, type, dimensions, metric, 0, BLOCK_SIZE);
            numbers(
                    Long.parseLong(options.getOrDefault("M", "16")),
                    Long.parseLong(options.getOrDefault("EF_CONSTRUCTION", "200")),
                    Long.parseLong(options.getOrDefault("EF_RUNTIME", "10")));
        } else {
            numbers(SearchCodes.FLAT, type, dimensions, metric, 0, BLOCK_SIZE, BLOCK_SIZE);
        }
    }

    private static int code(List<String> names, @Nullable String name) {
        if (name == null || !names.contains(name)) {
            throw new IllegalArgumentException(name + " is not one of " + names);
        }
        return names.indexOf(name);
    }

    private void numbers(long... numbers) {
        Arrays.stream(numbers).forEach(number -> fields.add(new ModuleValue.Int(number)));
    }

    private void real(String number) {
        fields.add(new ModuleValue.Real(Double.parseDouble(number)));
    }

    private void optional(@Nullable String text) {
        numbers(text == null ? 0 : 1);
        if (text != null) {
            text(text);
        }
    }

    private void texts(List<String> list) {
        numbers(list.size());
        list.forEach(this::text);
    }

    private void text(String text) {
        bytes(text + "\0");
    }

    private void bytes(String bytes) {
        fields.add(new ModuleValue.Text(bytes.length(), new ByteArrayInputStream(ByteText.bytes(bytes))));
    }
}
