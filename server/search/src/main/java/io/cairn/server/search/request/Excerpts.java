package io.cairn.server.search.request;

import io.cairn.engine.entry.IndexSchema.Kind;
import io.cairn.server.search.query.Arguments;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.Property;
import io.cairn.server.search.schema.Schema;
import io.cairn.server.search.schema.SearchErrors;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** The options HIGHLIGHT and SUMMARIZE of FT.SEARCH. Each applies to the TEXT fields that it names, or else to all. */
final class Excerpts {
    private final Schema schema;
    private final Map<Field, Highlighter.Tags> tags = new HashMap<>();
    private final Map<Field, Highlighter.Summary> summaries = new HashMap<>();

    Excerpts(Schema schema) {
        this.schema = schema;
    }

    void parseHighlight(Arguments in) {
        List<Field> named = fields(in);
        set(tags, named, in.accept("tags") ? new Highlighter.Tags(in.next(), in.next()) : Highlighter.Tags.DEFAULT);
    }

    void parseSummarize(Arguments in) {
        List<Field> named = fields(in);
        int fragments = Highlighter.Summary.DEFAULT.fragments();
        int words = Highlighter.Summary.DEFAULT.words();
        String separator = Highlighter.Summary.DEFAULT.separator();
        while (true) {
            if (in.accept("frags")) {
                fragments = (int) in.number(0, Integer.MAX_VALUE);
            } else if (in.accept("len")) {
                words = (int) in.number(0, Integer.MAX_VALUE);
            } else if (in.accept("separator")) {
                separator = in.next();
            } else {
                set(summaries, named, new Highlighter.Summary(fragments, words, separator));
                return;
            }
        }
    }

    private List<Field> fields(Arguments in) {
        List<Field> fields = new ArrayList<>();
        for (String name : in.accept("fields") ? in.counted() : List.<String>of()) {
            Field field = schema.field(name);
            if (field == null) {
                throw SearchErrors.of("Property `" + name + "` is not in schema");
            }
            fields.add(field);
        }
        return fields;
    }

    private <T> void set(Map<Field, T> settings, List<Field> named, T setting) {
        for (Field field : named.isEmpty() ? schema.fields() : named) {
            if (field.kind() == Kind.TEXT && !(named.isEmpty() && settings.containsKey(field))) {
                settings.put(field, setting);
            }
        }
    }

    boolean areRequested() {
        return !tags.isEmpty() || !summaries.isEmpty();
    }

    /**
     * Replaces the texts among the contents of a result.
     *
     * @param properties describe some of the contents; the others have the names that they have in the key
     */
    void apply(Map<String, byte[]> content, List<Property> properties, Highlighter highlighter, LongConsumer reserve) {
        if (!areRequested()) {
            return;
        }
        Map<String, Field> byIdentifier = new HashMap<>();
        schema.fields().stream()
                .filter(this::isSelected)
                .forEach(field -> byIdentifier.putIfAbsent(field.identifier(), field));
        Map<String, @Nullable Field> byName = new HashMap<>(byIdentifier);
        for (Property property : properties) {
            byName.put(
                    property.name(),
                    property.field() == null ? byIdentifier.get(property.identifier()) : property.field());
        }
        content.replaceAll((name, value) -> {
            Field field = byName.get(name);
            return field == null || !isSelected(field)
                    ? value
                    : highlighter.format(
                            field,
                            value,
                            tags.getOrDefault(field, Highlighter.Tags.NONE),
                            summaries.get(field),
                            reserve);
        });
    }

    private boolean isSelected(Field field) {
        return tags.containsKey(field) || summaries.containsKey(field);
    }
}
