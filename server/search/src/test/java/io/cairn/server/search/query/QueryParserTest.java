package io.cairn.server.search.query;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.IndexDefinition;
import io.cairn.server.command.CommandException;
import io.cairn.server.search.schema.Schema;
import io.cairn.testing.Seeded;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Parses the queries that frameworks send, and fuzzes the parser with mutations of them. */
final class QueryParserTest {
    private static final Schema SCHEMA = new Schema(new IndexDefinition(
            "i",
            List.of(("SCHEMA t TEXT u TEXT NOSTEM g TAG INDEXEMPTY n NUMERIC INDEXMISSING p GEO"
                            + " v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC COSINE")
                    .split(" ")),
            List.of()));
    private static final Map<String, String> PARAMETERS = Map.of("b", "\0\0\0?", "k", "3", "w", "a*b", "e", "");
    private static final List<String> SAMPLES = """
            (@g:{a b | c\\-d} @n:[(5 inf] | -@g:{a})=>[KNN 4 @v $b AS vector_score]
            (*)=>[ KNN $k @v $b EF_RUNTIME 20 HYBRID_POLICY BATCHES BATCH_SIZE 5 ]=>{$YIELD_DISTANCE_AS: d}
            @v:[VECTOR_RANGE $k $b]=>{$YIELD_DISTANCE_AS: d; $EPSILON: 0.1} @t:("a b" | x | y)
            ( (@g:{x\\ y}) | (-@n:[1 +inf]) ) (@t:'word') %word% @p:[2 48 5 km]
            @t:users\\.ann* @t|u:*ann @g:{*x | x* | ""} @t:%%%x%%% w'a?c*' w'$w'
            ismissing(@n) ~@t:(x y)=>{$weight:2} @n>=5 @n!=-$k @n:[5] @g:{$w} $w
            @t:(x y* ~z)=>{$slop: 2; $inorder: true} ((x (y|"z w"))=>{$weight: 2})=>{$slop: $k}
            """.lines().toList();
    private static final String ALPHABET = "()|-~*%\"'{}[]:;@$=><!\\,. \n\0\u00ffwabetn019";

    private static Query parse(String text, int dialect) {
        return QueryParser.parse(
                SCHEMA,
                text,
                new QueryOptions(
                        dialect,
                        PARAMETERS,
                        SCHEMA.analyzer(),
                        false,
                        SCHEMA.textFields(),
                        Closeness.ANY,
                        Scoring.BM25STD));
    }

    @Test
    void parsesWhatFrameworksSend() {
        SAMPLES.forEach(sample -> assertFalse(parse(sample, 2).condition().equals(Condition.NONE), sample));
        assertEquals(new Query.Knn(3, 20), parse(SAMPLES.get(1), 2).knn());
        assertTrue(parse(SAMPLES.get(1), 2).isDistance("d"));
    }

    @Test
    void hasThePrecedenceOfEachDialect() {
        assertEquals(parse("@g:{a} (@g:{b} | @g:{c}) @g:{d}", 2), parse("@g:{a} @g:{b} | @g:{c} @g:{d}", 1));
        assertEquals(parse("(@g:{a} @g:{b}) | (@g:{c} @g:{d})", 1), parse("@g:{a} @g:{b} | @g:{c} @g:{d}", 2));
        assertEquals(parse("x y | z w", 2), parse("x y | z w", 1));
        assertEquals(parse("-(x y)", 2), parse("-x y", 1));
        assertEquals(parse("@t:(x y)", 2), parse("@t:x y", 1));
    }

    @Seeded(runs = 10, longRuns = 1000)
    void parsesOrRefusesAnyText(long seed) {
        Random random = new Random(seed);
        int accepted = 0;
        for (int i = 0; i < 5000; i++) {
            StringBuilder text = new StringBuilder(SAMPLES.get(random.nextInt(SAMPLES.size())));
            for (int edits = 1 + random.nextInt(4); edits > 0; edits--) {
                int from = random.nextInt(text.length() + 1);
                String other = SAMPLES.get(random.nextInt(SAMPLES.size()));
                switch (random.nextInt(6)) {
                    case 0 -> text.setLength(from);
                    case 1 -> text.delete(from, from + 1 + random.nextInt(5));
                    case 2 -> text.insert(from, other.substring(random.nextInt(other.length())));
                    default -> text.insert(from, ALPHABET.charAt(random.nextInt(ALPHABET.length())));
                }
            }
            int dialect = 1 + random.nextInt(2);
            try {
                parse(text.toString(), dialect);
                accepted++;
            } catch (CommandException refusal) {
                assertFalse(refusal.reply().isBlank());
            } catch (RuntimeException e) {
                throw new AssertionError("dialect " + dialect + ": " + text, e);
            }
        }
        assertTrue(accepted > 100, "only " + accepted + " queries were valid");
    }
}
