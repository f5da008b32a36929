package io.cairn.server.search.schema;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexSchema;
import io.cairn.engine.entry.IndexSchema.Kind;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.json.JsonSelector;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A field of a {@link Schema}. Fields are compared by identity.
 *
 * <p><i>Immutable.</i>
 */
public final class Field {
    private final int ordinal;
    private final IndexSchema.Attribute attribute;
    private final @Nullable JsonSelector path;
    private final @Nullable VectorSpace space;
    private final double weight;
    private final int separator;

    Field(int ordinal, IndexSchema.Attribute attribute, boolean isJson) {
        this.ordinal = ordinal;
        this.attribute = attribute;
        if (kind() == Kind.GEOSHAPE || attribute.has("PHONETIC")) {
            throw SearchErrors.unsupported(kind() == Kind.GEOSHAPE ? "GEOSHAPE" : "PHONETIC");
        }
        path = isJson ? parsePath() : null;
        space = kind() == Kind.VECTOR ? VectorSpace.of(attribute.options()) : null;
        if (space != null && path != null && !path.isStatic()) {
            throw SearchErrors.unsupported("a path that can select several vectors, such as " + identifier() + ",");
        }
        weight = Numerals.parse(attribute.options().getOrDefault("WEIGHT", "1"));
        if (!Double.isFinite(weight) || weight < 0) {
            throw SearchErrors.of("Bad arguments for weight: Could not convert argument to expected type");
        }
        String given = attribute.options().get("SEPARATOR");
        if (given != null && given.length() != 1) {
            throw SearchErrors.of("Tag separator must be a single character. Got `" + given + "`");
        }
        separator = given != null ? given.charAt(0) : isJson ? -1 : ',';
    }

    private JsonSelector parsePath() {
        try {
            return new JsonSelector(ByteText.bytes(identifier()));
        } catch (CommandException e) {
            throw SearchErrors.of("Invalid JSONPath '" + identifier() + "' in attribute '" + name() + "'");
        }
    }

    /** Returns the position in the schema. */
    public int ordinal() {
        return ordinal;
    }

    /** Returns the name in queries. */
    public String name() {
        return attribute.name();
    }

    /** Returns the field of the hash, or the text of the path. */
    public String identifier() {
        return attribute.identifier();
    }

    /** Returns the type. */
    public Kind kind() {
        return attribute.kind();
    }

    /** Returns whether the field was declared with a flag, such as {@code SORTABLE}. */
    public boolean has(String flag) {
        return attribute.has(flag);
    }

    /** Returns the factor of its words in scores. */
    public double weight() {
        return weight;
    }

    /** Returns the byte at which tags are split, or -1. */
    public int separator() {
        return separator;
    }

    /** Returns the options of a vector field. */
    public VectorSpace space() {
        return Objects.requireNonNull(space, "not a vector field");
    }

    /** Returns whether the index stores the field's {@linkplain Document#value value}, so that no key must be read to sort by it. */
    public boolean hasColumn() {
        return kind() == Kind.NUMERIC || kind() == Kind.TAG || (kind() == Kind.TEXT && has("SORTABLE"));
    }

    /** Returns a value in the form in which it is sorted: lowered if the field of a hash is SORTABLE without UNF. */
    public @Nullable Object normalized(@Nullable Object value) {
        boolean lowers = path == null && has("SORTABLE") && !has("UNF") && !has("CASESENSITIVE");
        return lowers && value instanceof String text ? Analyzer.lower(text) : value;
    }

    @Nullable
    JsonSelector path() {
        return path;
    }
}
