package io.cairn.server.search.model;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Draws attributes from small sets, so that most queries match some keys.
 *
 * <p><i>Confined to the test's thread.</i>
 */
record Values(Random random) {
    static final List<String> ATTRIBUTES =
            List.of("title", "body", "tags", "code", "price", "sizes", "place", "vector", "note");

    /** The inflected words and their English stems. No other word shares a stem. */
    static final Map<String, String> STEMS =
            Map.of("runs", "run", "running", "run", "walked", "walk", "walking", "walk", "cats", "cat");

    static final List<String> BODY_WORDS = List.of(
            "runs", "running", "walked", "walking", "cats", "red", "reed", "wall", "king", "éclair", "x_1", "42");
    static final List<String> TITLE_WORDS =
            Stream.concat(BODY_WORDS.stream(), Stream.of("run", "walk", "cat")).toList();
    static final List<String> STOP_WORDS = List.of("the", "and", "of");
    static final List<String> TAGS = List.of("new", "news", "Old", "on sale", "a-b", "Été", "true", "7");
    static final List<String> CODES = List.of("ab", "AB", "abc", "x", "y");

    /** Neighbours in a city, on both sides of the antimeridian, and at a high latitude. */
    static final List<String> PLACES = List.of(
            "13.4,52.5",
            "13.41,52.51",
            "13.1,52.4",
            "2.35,48.85",
            "179.9,-16.5",
            "-179.9,-16.6",
            "10,84",
            "-170,84.5",
            "0,0");

    /** With these, a hash or a document has rows of its own. */
    private static final int PADDING_ATTRIBUTES = 200;

    <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    Entity entity(Entity.Type type) {
        Map<String, Object> attributes = new LinkedHashMap<>(Map.of("note", "created"));
        for (String name : ATTRIBUTES) {
            if (random.nextInt(6) > 0) {
                attributes.put(name, attribute(name, type));
            }
        }
        for (int i = random.nextInt(60) == 0 ? PADDING_ATTRIBUTES : 0; i > 0; i--) {
            attributes.put("padding" + i, Long.toHexString(random.nextLong()).repeat(10));
        }
        if (random.nextInt(5) == 0) {
            attributes.put("note", "long ".repeat(250)); // A hash with few fields, each in a row of its own.
        }
        return new Entity(type, attributes);
    }

    /** Returns a value, which sometimes cannot be indexed. */
    Object attribute(String name, Entity.Type type) {
        boolean isInvalid = random.nextInt(50) == 0;
        return switch (name) {
            case "title" -> text(TITLE_WORDS, 4);
            case "body" -> text(BODY_WORDS, 8);
            case "tags" ->
                Stream.generate(() -> any(TAGS)).limit(1 + random.nextInt(3)).toList();
            case "code" -> any(CODES);
            case "price" -> isInvalid ? "free" : (Object) price();
            case "sizes" ->
                random.ints(type == Entity.Type.JSON ? 1 + random.nextInt(3) : 1, -10, 30)
                        .boxed()
                        .toList();
            case "place" -> isInvalid ? "nowhere" : any(PLACES);
            case "vector" -> isInvalid ? new float[Entity.DIMENSIONS - 1] : vector();
            default -> "note " + random.nextInt(100);
        };
    }

    double price() {
        return (random.nextInt(80) - 20) / 2.0;
    }

    /** Returns a vector that is not zero. One in eight is the same, like the embedding of an empty text. */
    float[] vector() {
        if (random.nextInt(8) == 0) {
            return new float[] {0.5f, 1, 0, -1};
        }
        float[] vector = new float[Entity.DIMENSIONS];
        for (int i = 0; i < vector.length; i++) {
            vector[i] = random.nextInt(19) - 9;
        }
        vector[0] += 0.5f;
        return vector;
    }

    private String text(List<String> vocabulary, int maxWords) {
        List<String> parts = new ArrayList<>();
        for (int i = random.nextInt(maxWords); i >= 0; i--) {
            String word = any(random.nextInt(6) == 0 ? STOP_WORDS : vocabulary);
            parts.add(random.nextInt(4) == 0 ? word.toUpperCase(Locale.ROOT) : word);
            parts.add(any(List.of(" ", " ", ", ", "-", ". ")));
        }
        return String.join("", parts);
    }
}
