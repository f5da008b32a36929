package io.cairn.server.search.model;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The indexes of the model, which share one prefix. */
enum ModelIndex {
    HASHES(
            Entity.Type.HASH,
            List.of("a:", "b:"),
            "title TEXT WEIGHT 2 body TEXT NOSTEM tags TAG code TAG CASESENSITIVE INDEXMISSING price NUMERIC SORTABLE"
                    + " sizes NUMERIC place GEO",
            "vector VECTOR HNSW 8 EF_CONSTRUCTION 24 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2"),
    DOCUMENTS(
            Entity.Type.JSON,
            List.of("b:", "c:"),
            "$.title AS title TEXT $.body AS body TEXT NOSTEM $.tags[*] AS tags TAG"
                    + " $.code AS code TAG CASESENSITIVE INDEXMISSING $.price AS price NUMERIC"
                    + " $.sizes AS sizes NUMERIC $.place AS place GEO",
            "$.vector AS vector VECTOR FLAT 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC COSINE"),
    /** Shares half of its keys with the first. */
    OVERLAPPING(
            Entity.Type.HASH,
            List.of("b:", "x:"),
            "title TEXT SORTABLE body TEXT NOSTEM WEIGHT 0.5 tags TAG code TAG CASESENSITIVE INDEXMISSING SORTABLE"
                    + " price NUMERIC sizes NUMERIC place GEO",
            "vector VECTOR FLAT 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC COSINE");

    final Entity.Type type;
    private final List<String> prefixes;
    private final String fields;
    private final String vectorField;

    ModelIndex(Entity.Type type, List<String> prefixes, String fields, String vectorField) {
        this.type = type;
        this.prefixes = prefixes;
        this.fields = fields;
        this.vectorField = vectorField;
    }

    /** Returns the commands that define the index, at once or with FT.ALTER. */
    List<Step> definition(boolean alters) {
        return definition(name(), alters);
    }

    List<Step> definition(String name, boolean alters) {
        String create =
                "FT.CREATE " + name + " ON " + type + " PREFIX 2 " + String.join(" ", prefixes) + " SCHEMA " + fields;
        return (alters
                        ? Stream.of(create, "FT.ALTER " + name + " SCHEMA ADD " + vectorField)
                        : Stream.of(create + " " + vectorField))
                .map(command -> Step.of((Object[]) command.split(" ")))
                .toList();
    }

    /** Scans the model for the keys that are indexed, or for those that cannot be. */
    Map<String, Entity> scan(Model model, boolean isValid) {
        Map<String, Entity> found = new TreeMap<>();
        model.first().forEach((key, entity) -> {
            if (entity.type() == type && prefixes.contains(key.substring(0, 2)) && entity.isValid() == isValid) {
                found.put(key, entity);
            }
        });
        return found;
    }

    double distance(float[] one, float[] other) {
        double squares = dot(one, one);
        double otherSquares = dot(other, other);
        return this == HASHES
                ? squares - 2 * dot(one, other) + otherSquares
                : 1 - dot(one, other) / Math.sqrt(squares * otherSquares);
    }

    private static double dot(float[] one, float[] other) {
        double sum = 0;
        for (int i = 0; i < one.length; i++) {
            sum += (double) one[i] * other[i];
        }
        return sum;
    }
}
