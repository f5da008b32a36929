package io.cairn.server.rdb.report;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.IndexSchema.Kind;
import io.cairn.engine.sizing.DryLoad;
import io.cairn.server.command.CommandException;
import io.cairn.server.search.schema.Field;
import io.cairn.server.search.schema.Schema;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Estimates the files of one search index from the keys that it covers, without building it.
 *
 * <p>The fields of hashes are measured. JSON paths are not evaluated: a document counts as if it had every field, and as
 * if everything except its vectors were indexed text.
 */
final class IndexEstimate {
    /** The terms and positions of natural language take about this share of the text. */
    private static final double BYTES_PER_TEXT_BYTE = 0.4;

    private static final int DOCUMENT_BYTES = 8;
    private static final int TAG_BYTES = 2;
    private static final int NUMBER_BYTES = 14;
    private static final int PLACE_BYTES = 20;

    /** The lowest level of a graph has up to 2 M neighbours per vector. */
    private static final int GRAPH_BYTES_PER_M = 2 * Integer.BYTES;

    private static final int JSON_BYTES_PER_DIMENSION = 10;

    private final String name;
    private final Schema schema;
    private final Map<String, List<Field>> byIdentifier;
    private long keys;
    private double bytes;
    private long graphBytes;

    /** @throws CommandException if Cairn does not support the definition */
    IndexEstimate(IndexDefinition definition) {
        name = Names.text(ByteText.bytes(definition.name()));
        schema = new Schema(definition);
        byIdentifier = schema.fields().stream().collect(Collectors.groupingBy(Field::identifier));
    }

    boolean covers(byte[] key) {
        return schema.covers(key);
    }

    /** Whether the size depends on values that this class does not measure. */
    boolean hasUnmeasuredText() {
        return schema.isJson()
                && schema.fields().stream().anyMatch(field -> field.kind() == Kind.TEXT || field.kind() == Kind.TAG);
    }

    /** Adds a field of a hash whose name the index covers. */
    void addField(byte[] identifier, int valueBytes) {
        if (!schema.isJson()) {
            byIdentifier.getOrDefault(ByteText.of(identifier), List.of()).forEach(field -> add(field, valueBytes));
        }
    }

    /** Adds a key whose name the index covers, after its fields. */
    void addKey(DryLoad.Key key) {
        if (key.type() != schema.keyType()) {
            return;
        }
        keys++;
        bytes += DOCUMENT_BYTES + key.name().length;
        if (schema.isJson()) {
            long textBytes = key.bytes();
            for (Field field : schema.fields()) {
                add(field, 0);
                textBytes -= field.kind() == Kind.VECTOR
                        ? (long) JSON_BYTES_PER_DIMENSION * field.space().dimensions()
                        : 0;
            }
            bytes += hasUnmeasuredText() ? BYTES_PER_TEXT_BYTE * Math.max(0, textBytes) : 0;
        }
    }

    private void add(Field field, int valueBytes) {
        bytes += switch (field.kind()) {
            case TEXT -> BYTES_PER_TEXT_BYTE * valueBytes + (field.hasColumn() ? valueBytes : 0);
            case TAG -> TAG_BYTES + valueBytes;
            case NUMERIC -> NUMBER_BYTES;
            case GEO, GEOSHAPE -> PLACE_BYTES;
            case VECTOR -> vectorBytes(field);
        };
        if (field.kind() == Kind.VECTOR && field.space().hasGraph()) {
            graphBytes += vectorBytes(field);
        }
    }

    private static long vectorBytes(Field field) {
        long neighbourBytes = field.space().hasGraph()
                ? (long) GRAPH_BYTES_PER_M * field.space().m()
                : 0;
        return (long) Float.BYTES * field.space().dimensions() + neighbourBytes;
    }

    Report.Index result() {
        return new Report.Index(name, keys, Math.round(bytes), graphBytes);
    }
}
