package io.cairn.server.search.request;

import static io.cairn.server.search.request.SearchServer.words;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Checks that excessive and malformed queries are refused with an error, and never answered in part. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SearchLimitsIT {
    private static final int KEYS = 10_100;
    private static final List<String> OPTIONS = List.of(
            ("NOCONTENT WITHSCORES WITHSORTKEYS VERBATIM LIMIT 0 1 2 3 -1 x|LIMIT 1 2|SORTBY n DESC|SORTBY t|SORTBY 2 @n DESC|"
                            + "RETURN 3 n AS m|RETURN 1 $|LOAD *|LOAD 2 @t @__key|GROUPBY 1 @k|GROUPBY 0|REDUCE COUNT 0|REDUCE TOLIST 1 @n AS n|REDUCE QUANTILE 2 @n 1|"
                            + "REDUCE FIRST_VALUE 3 @n BY @k|APPLY @n*2 AS n|APPLY upper(@k)|FILTER @n>1|FILTER n 0 5|INKEYS 1 f1|INFIELDS 1 t|DIALECT 2|DIALECT 3|PARAMS 2 a b|ADDSCORES|MAX 2|"
                            + "HIGHLIGHT|HIGHLIGHT FIELDS 1 t TAGS a b|SUMMARIZE|SUMMARIZE FIELDS 1 t FRAGS 0 LEN 0|SLOP 0|INORDER|SCORER TFIDF|APPLY split(@k) AS k")
                    .split("\\|"));

    private final SearchServer s = new SearchServer("--engine", "memory", "--wal", "no");

    @BeforeAll
    void fill() throws IOException {
        s.fill(KEYS, n -> words("HSET ? t ? n ?", "k" + n, "word" + n, n));
        s.succeed("FT.CREATE i PREFIX 1 k SCHEMA t TEXT n NUMERIC k TAG");
        s.fill(5, n -> words("HSET ? t ? n ? k ?", "f" + n, "word" + n, n, n % 2));
        s.succeed("FT.CREATE few PREFIX 1 f SCHEMA t TEXT n NUMERIC k TAG");
        assertEquals(List.of((long) KEYS), s.call("FT.SEARCH i * LIMIT 0 0"));
    }

    @AfterAll
    void stop() throws IOException {
        s.close();
    }

    private void assertRefused(String start, String line, Object... values) {
        String reply = s.text(line, values);
        assertTrue(reply.startsWith("-" + start), () -> reply.substring(0, Math.min(200, reply.length())));
    }

    private static String repeated(int count, String prefix, String suffix) {
        return IntStream.range(0, count).mapToObj(n -> prefix + n + suffix).collect(Collectors.joining("|"));
    }

    @Test
    void refusesDeepAndLargeQueries() {
        assertRefused("Parser stack overflow", "FT.SEARCH i ?", "(".repeat(100_000));
        assertRefused("Parser stack overflow", "FT.SEARCH i ? DIALECT 2", "-".repeat(100_000) + "a");
        assertRefused("A query is limited to 4096 elements", "FT.SEARCH i ?", "ab ".repeat(5000));
        assertRefused("A query is limited to 4096 terms", "FT.SEARCH i ?", repeated(3000, "w", ""));
        assertRefused("A query is limited to 1048576 bytes", "FT.SEARCH i ?", " ".repeat(2 << 20));
        assertRefused(
                "The parameters in a query are limited",
                "FT.SEARCH i ? PARAMS 2 p ? DIALECT 2",
                "@k:{" + "$p ".repeat(10_000) + "}",
                "x".repeat(100_000));
        assertRefused("An expression is limited", "FT.AGGREGATE i * APPLY ?", "(".repeat(100_000));
        assertRefused("An expression is limited", "FT.AGGREGATE i * APPLY ?", "1+".repeat(100_000) + "1");
        assertRefused(
                "A parameter of an expression", "FT.AGGREGATE i * APPLY upper($p) PARAMS 2 p ?", "x".repeat(100_000));
        assertEquals("[0]", s.text("FT.SEARCH i ?", "@k:{" + repeated(20_000, "tag", "") + "}"));
    }

    @Test
    void answersTheDeepestQueries() {
        String query = "@n:[7 7]";
        for (int depth = 0; depth < 20; depth++) {
            query = "(@n:[0 " + (100 + depth) + "] (word" + (200 + depth) + " | -(none" + depth + " | -(" + query
                    + "))))";
        }
        assertEquals("[1, k7]", s.text("FT.SEARCH i ? NOCONTENT DIALECT 2", query));
        query = "@n:[7 7]";
        for (int depth = 0; depth < 60; depth++) {
            query = "(@n:[0 " + (100 + depth) + "] (word" + (200 + depth) + " | " + query + "))";
        }
        assertEquals("[1, k7]", s.text("FT.SEARCH i ? NOCONTENT DIALECT 2", query));
    }

    @Test
    void expandsAPatternCompletelyOrNotAtAll() {
        assertEquals("[1111]", s.text("FT.SEARCH i word2* LIMIT 0 0"));
        assertEquals("[10100]", s.text("FT.SEARCH i word* LIMIT 0 0"));
        assertEquals("[10100, k77]", s.text("FT.SEARCH i ? NOCONTENT LIMIT 0 1 DIALECT 2", "*ord* ~word77"));
        assertRefused("Max prefix expansions limit was reached", "FT.SEARCH i ? SLOP 1", "word* other");
    }

    /** The query compares every term with 500 patterns, which takes far longer than a millisecond on any machine. */
    @Test
    void failsAfterItsTimeout() {
        assertRefused("Timeout limit was reached", "FT.SEARCH i ? TIMEOUT 1", repeated(500, "*x", ""));
        assertRefused("Timeout limit was reached", "FT.AGGREGATE i ? TIMEOUT 1", repeated(500, "*x", ""));
    }

    @Test
    void refusesResultsThatExceedTheHeapBudget() {
        long budget = s.server.context().settings().maxHeapBytes();
        s.server.context().configure(settings -> settings.withMaxHeapBytes(4 << 20));
        try {
            assertRefused("OOM heap budget exceeded", "FT.SEARCH i * LIMIT 0 1000000");
            assertRefused("OOM heap budget exceeded", "FT.AGGREGATE i * LOAD *");
            assertRefused("OOM heap budget exceeded", "FT.AGGREGATE i * GROUPBY 1 @n REDUCE COUNT 0 LIMIT 0 1");
            assertRefused("OOM heap budget exceeded", "FT.SEARCH i * RETURN 1 ?", "$" + ".a".repeat(100_000));
            assertEquals("[10100, k10099]", s.text("FT.SEARCH i * NOCONTENT SORTBY n DESC LIMIT 0 1"));
            assertEquals("[1, [c, 10100]]", s.text("FT.AGGREGATE i * LOAD * GROUPBY 0 REDUCE COUNT 0 AS c"));
        } finally {
            s.server.context().configure(settings -> settings.withMaxHeapBytes(budget));
        }
    }

    @Seeded(runs = 5, longRuns = 200)
    void answersRandomOptionsWithoutAnInternalError(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < 1500; i++) {
            List<String> words = new ArrayList<>();
            for (int count = random.nextInt(5); count > 0; count--) {
                int choice = random.nextInt(OPTIONS.size());
                List<String> option = List.of(OPTIONS.get(choice).split(" "));
                words.addAll(
                        choice == 0 || random.nextInt(20) == 0
                                ? List.of(option.get(random.nextInt(option.size())))
                                : option);
            }
            String line = (random.nextBoolean() ? "FT.SEARCH" : "FT.AGGREGATE") + " few "
                    + (random.nextBoolean() ? "* " : "wo* ") + String.join(" ", words);
            assertFalse(s.text(line).contains("internal error"), line);
        }
    }
}
