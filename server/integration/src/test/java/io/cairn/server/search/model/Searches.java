package io.cairn.server.search.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonParser;
import io.cairn.testing.nodes.Endpoint;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Draws queries of one index, and takes their expected results from a scan of the model as it was at construction.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class Searches {
    private static final int ALL_RESULTS = 100_000;
    private static final double TOLERANCE = 1e-4;

    private final Values values;
    private final ModelIndex index;
    private final Map<String, Entity> documents;
    private final int failures;

    Searches(Values values, Model model, ModelIndex index) {
        this.values = values;
        this.index = index;
        this.documents = index.scan(model, true);
        this.failures = index.scan(model, false).size();
    }

    Step next() {
        int dialect = 1 + values.random().nextInt(2);
        return switch (values.random().nextInt(14)) {
            case 0, 1, 2 -> keys(filter(dialect), dialect);
            case 3, 4 -> page(filter(dialect), dialect);
            case 5, 6 -> sorted(filter(dialect), dialect);
            case 7, 8 ->
                nearest(
                        filter(2),
                        1 + values.random().nextInt(12),
                        ALL_RESULTS,
                        recall -> assertEquals(1, recall, "the recall"));
            case 9 -> within();
            case 10 -> groups(filter(dialect), dialect);
            case 11 -> wordCounts(filter(2));
            case 12 -> highestPrices(filter(2));
            default -> values.random().nextBoolean() ? counts() : tagValues();
        };
    }

    /** Returns queries that together read every indexed key, followed by some random ones. */
    List<Step> thorough(int randomQueries) {
        List<Step> steps = new ArrayList<>(List.of(keys(Filter.ALL, 1), groups(Filter.ALL, 1), counts(), tagValues()));
        for (int i = 0; i < randomQueries; i++) {
            steps.add(next());
        }
        return steps;
    }

    Filter filter(int dialect) {
        return values.random().nextInt(8) == 0
                ? Filter.ALL
                : Filter.draw(values, values.random().nextInt(4), dialect);
    }

    private Map<String, Entity> matching(Filter filter) {
        Map<String, Entity> matching = new TreeMap<>(documents);
        matching.values().removeIf(filter.matches().negate());
        return matching;
    }

    private Step search(String query, int dialect, Consumer<Results> expectation, Object... options) {
        List<Object> command = new ArrayList<>(List.of("FT.SEARCH", index, Entity.utf8(query), "DIALECT", dialect));
        command.addAll(List.of(options));
        return new Step(command, reply -> expectation.accept(Results.of(reply)));
    }

    private Step keys(Filter filter, int dialect, Object... options) {
        Map<String, Entity> expected = matching(filter);
        List<Object> all = new ArrayList<>(List.of("NOCONTENT", "LIMIT", 0, ALL_RESULTS));
        all.addAll(List.of(options));
        return search(filter.text(), dialect, results -> assertPage(expected, results, ALL_RESULTS), all.toArray());
    }

    private static void assertPage(Map<String, Entity> expected, Results results, int size) {
        Set<String> wrong = new TreeSet<>(results.contents().keySet());
        wrong.removeAll(expected.keySet());
        assertEquals(Set.of(), wrong, "the returned keys that do not match");
        if (size >= expected.size()) {
            Set<String> missing = new TreeSet<>(expected.keySet());
            missing.removeAll(results.contents().keySet());
            assertEquals(Set.of(), missing, "the matching keys that are not returned");
        }
        assertEquals(expected.size(), results.total(), "the total");
        assertEquals(Math.min(size, expected.size()), results.contents().size(), "the number of results");
    }

    private Step page(Filter filter, int dialect) {
        Map<String, Entity> expected = matching(filter);
        return search(filter.text(), dialect, results -> {
            assertPage(expected, results, 10);
            results.contents().forEach((key, content) -> {
                Entity entity = expected.get(key);
                if (index.type == Entity.Type.HASH) {
                    assertEquals(entity.fields(), content, key);
                } else {
                    assertEquals(
                            JsonParser.parseString(Entity.json(entity.attributes())),
                            JsonParser.parseString(content.get("$")),
                            key);
                }
            });
        });
    }

    private Step sorted(Filter filter, int dialect) {
        Map<String, Entity> expected = matching(filter);
        boolean descends = values.random().nextBoolean();
        int offset = values.random().nextInt(3) * 7;
        List<Double> prices = expected.values().stream()
                .map(Entity::price)
                .sorted(Comparator.nullsLast(
                        descends ? Comparator.<Double>reverseOrder() : Comparator.<Double>naturalOrder()))
                .skip(offset)
                .limit(20)
                .toList();
        return search(
                filter.text(),
                dialect,
                results -> {
                    assertPage(expected, results, prices.size());
                    List<Double> returned = new ArrayList<>();
                    results.contents().forEach((key, content) -> {
                        Double price = content.containsKey("price") ? Double.valueOf(content.get("price")) : null;
                        assertEquals(expected.get(key).price(), price, key);
                        returned.add(price);
                    });
                    assertEquals(prices, returned);
                },
                "SORTBY",
                "price",
                descends ? "DESC" : "ASC",
                "RETURN",
                1,
                "price",
                "LIMIT",
                offset,
                20);
    }

    /**
     * Returns a KNN query, whose results must match the filter and be ordered by their true distances.
     *
     * @param recall receives the share of the results that are among the nearest
     */
    Step nearest(Filter filter, int count, int efRuntime, Consumer<Double> recall) {
        float[] target = values.vector();
        Map<String, Double> distances = new TreeMap<>();
        matching(filter).forEach((key, entity) -> {
            if (entity.vector() != null) {
                distances.put(key, index.distance(target, entity.vector()));
            }
        });
        List<Double> nearest = distances.values().stream().sorted().limit(count).toList();
        String tuning = index == ModelIndex.HASHES ? " EF_RUNTIME " + efRuntime : "";
        return search(
                filter.text() + "=>[KNN " + count + " @vector $target" + tuning + " AS distance]",
                2,
                results -> {
                    assertEquals(nearest.size(), results.total(), "the total");
                    assertEquals(nearest.size(), results.contents().size(), "the number of results");
                    double previous = -1;
                    int found = 0;
                    for (Map.Entry<String, Map<String, String>> result :
                            results.contents().entrySet()) {
                        assertTrue(distances.containsKey(result.getKey()), result.getKey() + " does not match");
                        double distance = Double.parseDouble(result.getValue().get("distance"));
                        assertEquals(distances.get(result.getKey()), distance, TOLERANCE, result.getKey());
                        assertTrue(distance >= previous, "the results are not ordered by distance");
                        previous = distance;
                        found += distance <= nearest.get(nearest.size() - 1) + TOLERANCE ? 1 : 0;
                    }
                    recall.accept(nearest.isEmpty() ? 1 : (double) found / nearest.size());
                },
                "PARAMS",
                2,
                "target",
                Entity.field(target),
                "SORTBY",
                "distance",
                "RETURN",
                1,
                "distance",
                "LIMIT",
                0,
                count);
    }

    private Step within() {
        float[] target = values.vector();
        double radius =
                Math.round(values.random().nextDouble() * (index == ModelIndex.HASHES ? 150_000 : 800) + 1) / 1000.0;
        if (documents.values().stream()
                .anyMatch(entity -> entity.vector() != null
                        && Math.abs(index.distance(target, entity.vector()) - radius) < TOLERANCE)) {
            return within(); // Rounding would decide whether that key matches.
        }
        Filter range = new Filter(
                "@vector:[VECTOR_RANGE " + radius + " $target]",
                entity -> entity.vector() != null && index.distance(target, entity.vector()) <= radius);
        return keys(
                values.random().nextBoolean() ? range : range.and(Filter.draw(values, 1, 2)),
                2,
                "PARAMS",
                2,
                "target",
                Entity.field(target));
    }

    private Step groups(Filter filter, int dialect) {
        Map<String, List<Entity>> groups = matching(filter).values().stream()
                .collect(Collectors.groupingBy(entity -> String.valueOf(entity.text("code"))));
        Map<String, List<Double>> expected = new TreeMap<>();
        groups.forEach((code, entities) -> expected.put(
                code,
                List.of(
                        (double) entities.size(),
                        entities.stream()
                                .filter(entity -> entity.price() != null)
                                .mapToDouble(Entity::price)
                                .sum())));
        List<Object> command = new ArrayList<>(List.of("FT.AGGREGATE", index, Entity.utf8(filter.text())));
        command.addAll(List.of(
                ("GROUPBY 1 @code REDUCE COUNT 0 AS count REDUCE SUM 1 @price AS sum DIALECT " + dialect).split(" ")));
        return new Step(command, reply -> {
            Map<String, List<Double>> actual = new TreeMap<>();
            ((List<?>) reply)
                    .stream()
                            .skip(1)
                            .map(Results::pairs)
                            .forEach(row -> actual.put(
                                    String.valueOf(row.get("code")),
                                    List.of(
                                            Double.valueOf(row.get("count")),
                                            row.get("sum").equals("nan") ? 0 : Double.parseDouble(row.get("sum")))));
            assertEquals(expected, actual);
        });
    }

    private static Step aggregate(
            Object index, String query, String steps, Consumer<List<Map<String, String>>> expectation) {
        List<Object> command = new ArrayList<>(List.of("FT.AGGREGATE", index, Entity.utf8(query)));
        command.addAll(List.of(steps.split("(?<!') ")));
        return new Step(
                command,
                reply -> expectation.accept(
                        ((List<?>) reply).stream().skip(1).map(Results::pairs).toList()));
    }

    private static Map<String, Double> numbers(List<Map<String, String>> rows, String key, String value) {
        return rows.stream().collect(Collectors.toMap(row -> row.get(key), row -> Double.valueOf(row.get(value))));
    }

    private Step wordCounts(Filter filter) {
        Map<String, Double> expected = matching(filter).values().stream()
                .map(entity -> entity.text("body"))
                .filter(Objects::nonNull)
                .flatMap(body -> Stream.of(body.toLowerCase(Locale.ROOT).split("[ ,.-]+")))
                .collect(Collectors.toMap(Entity::utf8, word -> 1.0, Double::sum));
        return aggregate(
                index,
                filter.text(),
                "FILTER exists(@body) APPLY split(lower(@body),' ,.-') AS word GROUPBY 1 @word REDUCE COUNT 0 AS n DIALECT "
                        + values.any(List.of(2, 3)),
                rows -> assertEquals(expected, numbers(rows, "word", "n")));
    }

    private Step highestPrices(Filter filter) {
        List<Double> expected = matching(filter).values().stream()
                .map(Entity::price)
                .filter(Objects::nonNull)
                .sorted(Comparator.reverseOrder())
                .skip(2)
                .limit(15)
                .toList();
        return aggregate(
                index,
                filter.text(),
                "LOAD 3 " + (index.type == Entity.Type.JSON ? "$.price" : "@price") + " AS p FILTER exists(@p) "
                        + values.any(List.of("LIMIT 2 15 SORTBY 2 @p DESC", "SORTBY 2 @p DESC LIMIT 2 15"))
                        + " APPLY @p+0 AS p DIALECT " + values.any(List.of(2, 3)),
                rows -> assertEquals(
                        expected,
                        rows.stream().map(row -> Double.valueOf(row.get("p"))).toList()));
    }

    /** Returns a query of this index and of another, which must give the keys of the model the same scores. */
    List<Step> sameScoresIn(String other) {
        Filter filter = Filter.draw(values, 2, 2);
        String query = filter.text() + " ~" + Filter.draw(values, 1, 2).text();
        String steps = "ADDSCORES LOAD 1 @__key DIALECT 2 SCORER " + values.any(List.of("BM25STD", "TFIDF"));
        Map<String, Double> scores = new TreeMap<>();
        return List.of(
                aggregate(index, query, steps, rows -> scores.putAll(numbers(rows, "__key", "__score"))),
                aggregate(other, query, steps, rows -> {
                    assertEquals(matching(filter).keySet(), scores.keySet());
                    Map<String, Double> others = numbers(rows, "__key", "__score");
                    assertEquals(scores.keySet(), others.keySet());
                    others.forEach((key, score) -> assertEquals(score, scores.get(key), TOLERANCE, key));
                }));
    }

    /** Returns a query of a TAG field that FT.ALTER has added for the attribute {@code code}. */
    Step byAddedField(String name) {
        String code = values.any(Values.CODES);
        return keys(
                new Filter("@" + name + ":{" + code + "}", entity -> code.equalsIgnoreCase(entity.text("code"))), 2);
    }

    private Step counts() {
        // FT.INFO does not wait for an index that is being built, so it reports that instead of a count.
        return new Step(List.of("FT.INFO", index), reply -> {
            Map<String, String> info = Results.pairs(reply);
            if (info.get("percent_indexed").equals("1")) {
                assertEquals("" + documents.size(), info.get("num_docs"), "num_docs");
                assertEquals("" + failures, info.get("hash_indexing_failures"), "hash_indexing_failures");
            } else {
                assertEquals("1", info.get("indexing"));
            }
        });
    }

    private Step tagValues() {
        List<String> expected = documents.values().stream()
                .flatMap(entity -> entity.list("tags").stream())
                .map(tag -> Entity.utf8(tag.toString().toLowerCase(Locale.ROOT)))
                .distinct()
                .sorted()
                .toList();
        return new Step(
                List.of("FT.TAGVALS", index, "tags"),
                reply -> assertEquals(
                        expected,
                        ((List<?>) reply)
                                .stream().map(Endpoint::format).sorted().toList()));
    }
}
