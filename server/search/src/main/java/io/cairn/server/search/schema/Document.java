package io.cairn.server.search.schema;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexSchema.Kind;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.types.json.JsonType;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What an index knows about a key at one moment. The indexer writes it to Lucene, and a search matches it directly
 * until that has happened. Text is analyzed on first use.
 *
 * <p><i>Immutable.</i>
 */
public final class Document {
    /** Indexing a text of short, distinct words takes this many times its size. */
    static final int INDEXING_FACTOR = 32;

    /** How the reason begins if values are too large. The limit depends on the heap and on the release. */
    public static final String TOO_LARGE = "The indexed values exceed";

    private static final int OVERHEAD_BYTES = 200;

    /** A text, its words and their positions. */
    private static final int TEXT_FACTOR = 5;

    private final String key;
    private final Schema schema;
    private final @Nullable List<?> @Nullable [] values;
    private final @Nullable Words[] words; // a race only repeats the analysis
    private final List<Field> omitted;
    private final @Nullable String failure;
    private final long expireAtMillis;
    private final long fieldsExpireAtMillis;
    private final long heapBytes;
    private final long valueBytes;
    private final long storedBytes;
    private volatile float maxFrequency = Float.NaN; // until the texts are analyzed

    /**
     * @param row the key's meta row, or null if it does not exist or has another type
     * @param values by field, its strings, numbers, places or vector; null without a row or if one is invalid
     */
    Document(
            String key,
            Schema schema,
            byte @Nullable [] row,
            @Nullable List<?> @Nullable [] values,
            List<Field> omitted,
            @Nullable String failure,
            long valueBytes) {
        this.key = key;
        this.schema = schema;
        this.values = values;
        this.words = new Words[values == null ? 0 : values.length];
        this.omitted = omitted;
        this.failure = failure;
        this.expireAtMillis = row == null ? Long.MAX_VALUE : orNever(MetaRow.expireAtMillis(row));
        this.fieldsExpireAtMillis = row == null ? Long.MAX_VALUE : orNever(MetaRow.fieldsExpireAtMillis(row));
        this.valueBytes = valueBytes;
        this.storedBytes = row == null || values == null ? 0 : lengthOf(schema, row);
        this.heapBytes = heapBytes(words.length, valueBytes) + key.length();
    }

    /** Estimates the heap of an analyzed document with that many fields and bytes of values. */
    public static long heapBytes(int fields, long valueBytes) {
        return (long) OVERHEAD_BYTES * (1 + fields) + TEXT_FACTOR * valueBytes;
    }

    private static long lengthOf(Schema schema, byte[] row) {
        if (schema.isJson()) {
            return JsonType.INSTANCE.bytes(row);
        }
        return MetaRow.inRows(row) ? 0 : SplitRow.payloadBytes(row);
    }

    /** Returns the length of the whole JSON document or packed hash. It is 0 for a hash in rows or an unindexed key. */
    public long storedBytes() {
        return storedBytes;
    }

    /** Returns the length of the indexed values. */
    public long valueBytes() {
        return valueBytes;
    }

    private static long orNever(long millis) {
        return millis == MetaRow.NO_EXPIRY ? Long.MAX_VALUE : millis;
    }

    /** Returns the name of the key. */
    public String key() {
        return key;
    }

    /** Returns whether the key exists, has the type of the index and could be indexed. Otherwise no query matches it. */
    public boolean isIndexed() {
        return values != null;
    }

    /** Returns why the key or one of its fields could not be indexed, or null. */
    public @Nullable String failure() {
        return failure;
    }

    /** Returns the fields whose values exceed a limit. They have no values here, and no result may depend on them. */
    public List<Field> omitted() {
        return omitted;
    }

    /** Throws the error reply if a field is {@linkplain #omitted omitted}. */
    public void require(Field field) {
        if (omitted.contains(field)) {
            throw SearchErrors.omitted(key, failure);
        }
    }

    /** Returns the most heap that indexing the document can take. */
    public long indexingBytes() {
        return INDEXING_FACTOR * valueBytes;
    }

    /** Adds everything that is indexed to a digest, except for the name of the key and its expiry time. */
    public void addTo(MessageDigest digest) {
        ByteBuffer word = ByteBuffer.allocate(Long.BYTES);
        LongConsumer add = number -> digest.update(word.putLong(0, number).array());
        add.accept(fieldsExpireAtMillis);
        if (failure != null) {
            digest.update(ByteText.bytes(failure));
        }
        for (Field field : schema.fields()) {
            List<Object> all = values(field);
            add.accept(has(field) ? all.size() : -1);
            for (Object value : all) {
                if (value instanceof String text) {
                    add.accept(text.length());
                    digest.update(ByteText.bytes(text));
                } else if (value instanceof float[] vector) {
                    ByteBuffer bytes =
                            ByteBuffer.allocate(Float.BYTES * vector.length).order(ByteOrder.LITTLE_ENDIAN);
                    bytes.asFloatBuffer().put(vector);
                    digest.update(bytes);
                } else if (value instanceof Place place) {
                    add.accept(Double.doubleToLongBits(place.longitude()));
                    add.accept(Double.doubleToLongBits(place.latitude()));
                } else {
                    add.accept(Double.doubleToLongBits((Double) value));
                }
            }
        }
    }

    /** Returns when the key expires, or the largest long. */
    public long expireAtMillis() {
        return expireAtMillis;
    }

    /** Returns when the first field of the hash expires, or the largest long. */
    public long fieldsExpireAtMillis() {
        return fieldsExpireAtMillis;
    }

    /** Estimates the heap that the document takes once it is analyzed. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Returns whether the key has the field, even if that is an empty array. */
    public boolean has(Field field) {
        return values != null && values[field.ordinal()] != null;
    }

    @SuppressWarnings("unchecked") // the kind of the field determines the type
    private <T> List<T> values(Field field) {
        List<?> found = values == null ? null : values[field.ordinal()];
        return found == null ? List.of() : (List<T>) found;
    }

    /** Returns the values of a NUMERIC field. */
    public List<Double> numbers(Field field) {
        return values(field);
    }

    /** Returns the values of a GEO field. */
    public List<Place> places(Field field) {
        return values(field);
    }

    /** Returns the prepared vector of a VECTOR field, or null. */
    public float @Nullable [] vector(Field field) {
        List<float[]> vectors = values(field);
        return vectors.isEmpty() ? null : vectors.get(0);
    }

    /** Returns the terms of a TEXT or TAG field. */
    public Words words(Field field) {
        if (!has(field)) {
            return Words.NONE;
        }
        Words known = words[field.ordinal()];
        if (known == null) {
            known = field.kind() == Kind.TAG
                    ? Analyzer.tags(
                            values(field), field.separator(), !field.has("CASESENSITIVE"), field.has("INDEXEMPTY"))
                    : schema.analyzer().words(values(field), !field.has("NOSTEM"), field.has("INDEXEMPTY"));
            words[field.ordinal()] = known;
        }
        return known;
    }

    /** Returns the position at which a TEXT field begins. As in Redis, each continues the one before it in the schema. */
    public int firstPosition(Field field) {
        int position = 0;
        for (Field earlier : schema.textFields()) {
            if (earlier.equals(field)) {
                break;
            }
            Words text = words(earlier);
            position += text.size() == 0 ? 0 : text.position(text.size() - 1) + 1;
        }
        return position;
    }

    /** Returns the weighted number of terms in all TEXT fields. */
    public float length() {
        double length = 0;
        for (Field field : schema.textFields()) {
            length += field.weight() * words(field).size();
        }
        return (float) length;
    }

    /** Returns the weighted frequency of the most frequent term in all TEXT fields. */
    public float maxFrequency() {
        analyze();
        return maxFrequency;
    }

    /** Analyzes the TEXT fields, unless that has been done. */
    public void analyze() {
        if (Float.isNaN(maxFrequency)) {
            maxFrequency = countMaxFrequency();
        }
    }

    private float countMaxFrequency() {
        int count = schema.textFields().stream()
                .mapToInt(field -> words(field).size())
                .sum();
        // Sorting brings equal terms together in little heap. Each entry has the hash of a term and its field.
        long[] entries = new long[count];
        int next = 0;
        for (Field field : schema.textFields()) {
            Words text = words(field);
            for (int i = 0; i < text.size(); i++) {
                entries[next++] = (text.hash(i) << Short.SIZE) | field.ordinal();
            }
        }
        Arrays.sort(entries);
        double max = 0;
        double frequency = 0;
        for (int i = 0; i < count; i++) {
            boolean isRepeated = i > 0 && entries[i] >> Short.SIZE == entries[i - 1] >> Short.SIZE;
            frequency = (isRepeated ? frequency : 0)
                    + schema.fields().get((short) entries[i]).weight();
            max = Math.max(max, frequency);
        }
        return (float) max;
    }

    /** Returns the value for sorting: the smallest number, or the first string. It is null if there is none. */
    public @Nullable Object value(Field field) {
        require(field);
        if (field.kind() == Kind.NUMERIC) {
            return numbers(field).isEmpty() ? null : Collections.min(numbers(field));
        }
        List<Object> all = values(field);
        return !all.isEmpty() && all.get(0) instanceof String text ? text : null;
    }
}
