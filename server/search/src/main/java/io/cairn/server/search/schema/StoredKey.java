package io.cairn.server.search.schema;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexSchema.Kind;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.hash.Hashes;
import io.cairn.engine.types.json.Items;
import io.cairn.engine.types.json.JsonText;
import io.cairn.engine.types.json.JsonValue;
import io.cairn.engine.types.json.TextBuffer;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.json.JsonSelector;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A key of database 0 as a batch sees it, from which an index extracts a {@link Document} and a reply takes its
 * contents. Any method that reads may throw a {@link io.cairn.engine.rows.WouldBlockException}.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class StoredKey {
    /** The most bytes that are indexed for one key. The upper bound limits how long it occupies the indexer. */
    private static final long MAX_INDEXED_BYTES =
            Math.min(16 << 20, HeapLimit.SEARCH_DOCUMENT.bytes() / Document.INDEXING_FACTOR);

    /** What a JSON value counts beyond its text, because each becomes several objects. */
    private static final int JSON_VALUE_BYTES = 32;

    /** Opening a cursor costs about two lookups, and each further lookup about this many of its rows. */
    private static final int SCANNED_ROWS_PER_LOOKUP = 4;

    private static final int MAX_SCANNED_BYTES = 16 << 10;

    /** Why a key cannot be indexed. */
    private static final class InvalidValueException extends RuntimeException {
        private static final long serialVersionUID = 1;

        InvalidValueException(@Nullable String reason) {
            super(reason, null, false, false);
        }
    }

    /** Why a value that Redis would index is omitted. */
    private static final class OmittedValueException extends RuntimeException {
        private static final long serialVersionUID = 1;

        OmittedValueException(@Nullable String reason) {
            super(reason, null, false, false);
        }
    }

    private final Call call;
    private final Schema schema;
    private final String key;
    private final byte @Nullable [] row;
    private final io.cairn.engine.types.json.@Nullable Document json;
    private long indexedBytes;

    /** Reads the meta row of a key. The call must have a caller, so that the work of JSON paths is limited. */
    public StoredKey(Call call, Schema schema, String key) {
        this.call = call;
        this.schema = schema;
        this.key = key;
        byte[] found = call.batch().peek(0, ByteText.bytes(key));
        row = found != null && MetaRow.type(found) == schema.keyType() ? found : null;
        json = row != null && schema.isJson() ? io.cairn.engine.types.json.Document.open(call.batch(), row) : null;
    }

    /** Returns the name of the key. */
    public String key() {
        return key;
    }

    /** Returns whether the key exists and has the type of the index. */
    public boolean exists() {
        return row != null;
    }

    // ---- for the index

    /**
     * Extracts the fields. As in Redis, one invalid value keeps the whole key out of the index. A value that exceeds a
     * limit of Cairn is {@linkplain Document#omitted omitted}, and the other fields are indexed.
     */
    public Document document() {
        // A hash whose fields have all expired no longer exists for clients.
        if (row == null
                || (json == null && Hashes.hides(call.batch(), row) && Hashes.visible(call.batch(), row) == 0)) {
            return new Document(key, schema, row, null, List.of(), null, 0);
        }
        Map<String, byte[]> scanned = json == null ? scan(row) : null;
        BatchNeeds needs = call.batch().needs();
        long heldBytes = needs.heldBytes();
        LongConsumer outer = LargeRows.ask(bytes -> {});
        LargeRows.ask(bytes -> {
            requireIndexable(bytes);
            outer.accept(bytes);
        });
        indexedBytes = 0;
        try {
            return extract(row, scanned);
        } catch (InvalidValueException e) {
            return new Document(key, schema, row, null, List.of(), e.getMessage(), 0);
        } finally {
            LargeRows.ask(outer);
            needs.heldBytes(heldBytes);
        }
    }

    private Document extract(byte[] meta, @Nullable Map<String, byte[]> scanned) {
        @Nullable List<?>[] values = new List<?>[schema.fields().size()];
        List<Field> omitted = new ArrayList<>(0);
        String reason = null;
        for (Field field : schema.fieldsByPriority()) {
            JsonSelector path = field.path();
            long before = indexedBytes;
            try {
                values[field.ordinal()] = path == null ? hashValues(field, meta, scanned) : jsonValues(field, path);
            } catch (OmittedValueException | CommandException e) {
                indexedBytes = before;
                values[field.ordinal()] = List.of();
                omitted.add(field);
                reason = (e instanceof CommandException refusal ? refusal.reply() : e.getMessage()) + " in field "
                        + field.name();
            }
        }
        return new Document(key, schema, meta, values, omitted, reason, indexedBytes);
    }

    /** Reads the rows of a hash that {@link #document} needs, and keeps nothing. This is for a dry run. */
    public void loadFields() {
        if (row != null && json == null && MetaRow.inRows(row) && scan(row) == null) {
            for (Field field : schema.fields()) {
                Hashes.get(call.batch(), row, ByteText.bytes(field.identifier()));
            }
        }
    }

    private static void requireIndexable(long bytes) {
        if (bytes > MAX_INDEXED_BYTES) {
            throw new OmittedValueException(Document.TOO_LARGE + " " + MAX_INDEXED_BYTES + " bytes");
        }
    }

    private void count(long bytes) {
        indexedBytes += bytes;
        requireIndexable(indexedBytes);
    }

    /** Reads all rows of a small hash with one cursor. Returns null if a lookup for each indexed field is cheaper. */
    private @Nullable Map<String, byte[]> scan(byte[] hash) {
        int lookups = schema.fields().size();
        if (!MetaRow.inRows(hash) || (lookups - 2L) * SCANNED_ROWS_PER_LOOKUP < Hashes.count(hash)) {
            return null;
        }
        LongConsumer outer = LargeRows.ask(bytes -> {
            throw new InvalidValueException(null);
        });
        try (ElementCursor cursor = Hashes.cursor(call.batch(), hash)) {
            Map<String, byte[]> fields = new HashMap<>();
            for (long bytes = 0; bytes <= MAX_SCANNED_BYTES; ) {
                if (!cursor.next()) {
                    return fields;
                }
                Element field = cursor.element();
                String name = ByteText.of(field.member());
                byte[] value = field.value();
                fields.put(name, value);
                bytes += name.length() + value.length;
            }
            return null;
        } catch (InvalidValueException largeRow) {
            return null; // It may belong to a field that is not indexed.
        } finally {
            LargeRows.ask(outer);
        }
    }

    private @Nullable List<?> hashValues(Field field, byte[] hash, @Nullable Map<String, byte[]> scanned) {
        byte[] value = scanned == null ? lookUp(field, hash) : scanned.get(field.identifier());
        if (value == null) {
            return null;
        }
        count(value.length);
        return List.of(
                field.kind() == Kind.VECTOR
                        ? vector(field, () -> field.space().decode(value))
                        : fromText(field, ByteText.of(value)));
    }

    private byte @Nullable [] lookUp(Field field, byte[] hash) {
        try {
            byte[] value = Hashes.get(call.batch(), hash, ByteText.bytes(field.identifier()));
            requireIndexable(value == null ? 0 : value.length); // A row in memory is read without asking.
            return value;
        } catch (OmittedValueException tooLarge) {
            // No number, place or vector is that long.
            boolean mayBeValid = field.kind() == Kind.TEXT || field.kind() == Kind.TAG || !MetaRow.inRows(hash);
            throw valid(mayBeValid, tooLarge, "Invalid value", field);
        }
    }

    private static Object fromText(Field field, String text) {
        if (field.kind() == Kind.NUMERIC) {
            double number = Numerals.parse(text);
            return valid(!Double.isNaN(number), number, "Invalid numeric value", field);
        }
        if (field.kind() == Kind.GEO) {
            Place place = Place.parse(text);
            return valid(place.isValid(), place, "Invalid geo string", field);
        }
        return text;
    }

    private static <T> T valid(boolean isValid, T value, String problem, Field field) {
        if (!isValid) {
            throw new InvalidValueException(problem + " in field " + field.name());
        }
        return value;
    }

    private static float[] vector(Field field, Supplier<float[]> decoding) {
        try {
            return decoding.get();
        } catch (VectorSpace.TooLargeException e) {
            throw new OmittedValueException("A component of the vector exceeds " + Float.MAX_VALUE);
        } catch (IllegalArgumentException e) {
            throw new InvalidValueException("Invalid vector in field " + field.name() + ": " + e.getMessage());
        }
    }

    private @Nullable List<?> jsonValues(Field field, JsonSelector path) {
        List<Object> values = null;
        for (JsonValue match : path.select(call, json())) {
            if (match.kind() == JsonValue.Kind.NULL) {
                continue;
            }
            values = values == null ? new ArrayList<>() : values;
            if (field.kind() == Kind.VECTOR) {
                values.add(jsonVector(field, match));
            } else if (match.kind() != JsonValue.Kind.ARRAY) {
                addScalar(field, match, values);
            } else {
                for (Items items = json().items(match, 0); items.next(); ) {
                    addScalar(field, items.value(), values);
                }
            }
        }
        return values;
    }

    private void addScalar(Field field, JsonValue value, List<Object> values) {
        JsonValue.Kind kind = value.kind();
        count(JSON_VALUE_BYTES
                + (kind == JsonValue.Kind.STRING && value.isPaged() ? json().count(value) : value.length()));
        if (kind == JsonValue.Kind.STRING && field.kind() != Kind.NUMERIC) {
            values.add(fromText(field, ByteText.of(string(value))));
        } else if (kind == JsonValue.Kind.BOOLEAN && field.kind() == Kind.TAG) {
            values.add(Boolean.toString(value.isTrue()));
        } else if (kind != JsonValue.Kind.NULL) {
            valid(
                    value.isNumber() && field.kind() == Kind.NUMERIC,
                    value,
                    "Invalid JSON type " + kind.typeName(),
                    field);
            values.add(value.asDouble() + 0.0);
        }
    }

    private float[] jsonVector(Field field, JsonValue array) {
        double[] vector = new double[field.space().dimensions()];
        valid(
                array.kind() == JsonValue.Kind.ARRAY && json().count(array) == vector.length,
                array,
                "Invalid vector length",
                field);
        count((long) field.space().type().bytes() * vector.length);
        Items items = json().items(array, 0);
        for (int i = 0; items.next(); i++) {
            vector[i] = valid(items.value().isNumber(), items.value(), "Invalid vector element", field)
                    .asDouble();
        }
        return vector(field, () -> field.space().convert(vector));
    }

    // ---- for replies

    /**
     * Returns a property as Redis prints it, or null if the key lacks it.
     *
     * @param isMultiValue whether a path gives the JSON array of all its matches, as from dialect 3 on
     */
    public byte @Nullable [] property(Property property, boolean isMultiValue) {
        JsonSelector path = property.path();
        if (row == null || json == null || path == null) {
            return row == null || json != null
                    ? null
                    : Hashes.get(call.batch(), row, ByteText.bytes(property.identifier()));
        }
        List<JsonValue> matches = path.select(call, json);
        if (matches.isEmpty()) {
            return null;
        }
        if (isMultiValue) {
            return text(matches, true);
        }
        JsonValue first = matches.get(0);
        return switch (first.kind()) {
            case NULL -> null;
            case BOOLEAN -> ByteText.bytes(first.isTrue() ? "1" : "0");
            case NUMBER -> ByteText.bytes(Numerals.format(first.asDouble()));
            case STRING -> string(first);
            case INTEGER, ARRAY, OBJECT -> text(List.of(first), false);
        };
    }

    /** Returns the first match of a JSON path as a number, or NaN if it is neither a number nor a boolean. */
    public double number(Property property) {
        JsonSelector path = property.path();
        List<JsonValue> matches = json == null || path == null ? List.of() : path.select(call, json);
        if (matches.isEmpty()) {
            return Double.NaN;
        }
        JsonValue first = matches.get(0);
        if (first.kind() == JsonValue.Kind.BOOLEAN) {
            return first.isTrue() ? 1 : 0;
        }
        return first.isNumber() ? first.asDouble() + 0.0 : Double.NaN;
    }

    /** Passes on all fields of the hash, or {@code $} with the JSON document. */
    public void eachProperty(boolean isMultiValue, BiConsumer<String, byte[]> each) {
        if (json != null) {
            each.accept("$", text(List.of(json.root()), isMultiValue));
        } else if (row != null) {
            HeapReservation heap = call.batch().needs().gather(0);
            try (ElementCursor fields = Hashes.cursor(call.batch(), row)) {
                while (fields.next()) {
                    heap.addNew(2L
                            * (fields.element().member().length
                                    + fields.element().value().length
                                    + HeapReservation.CHUNK_BYTES));
                    each.accept(
                            ByteText.of(fields.element().member()),
                            fields.element().value());
                }
            }
        }
    }

    private byte[] string(JsonValue value) {
        if (!value.isPaged()) {
            return JsonText.unquote(value.bytes(), value.from(), value.to());
        }
        byte[] quoted = text(List.of(value), false);
        return JsonText.unquote(quoted, 0, quoted.length);
    }

    private byte[] text(List<JsonValue> values, boolean asArray) {
        JsonValue first = values.get(0);
        long expected = first.equals(json().root()) ? json().length() : first.length();
        TextBuffer text =
                new TextBuffer(expected + (asArray ? 2 : 0), call.batch().needs()::requireHeap);
        for (int i = 0; i < values.size(); i++) {
            if (asArray) {
                text.add(i == 0 ? '[' : ',');
            }
            json().appendText(values.get(i), text);
        }
        return (asArray ? text.add(']') : text).toArray();
    }

    private io.cairn.engine.types.json.Document json() {
        return Objects.requireNonNull(json);
    }
}
