package io.cairn.server.search.request;

import static io.cairn.server.search.request.SearchServer.words;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests FT.AGGREGATE and its cursors. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class AggregateIT {
    /** The arguments after the index, and the reply. */
    private static final String CASES = """
            * # [4, [], [], [], []]
            * LIMIT 0 0 # [4]
            @n:[3 3] LOAD * # [1, [kind, Hut, n, 3, name, b, note, x]]
            @n:[3 3] LOAD 5 @__key @note AS other @none # [1, [__key, k2, other, x]]
            * GROUPBY 1 @kind REDUCE COUNT 0 # [2, [kind, hut, __generated_aliascount, 3], [kind, nil, __generated_aliascount, 1]]
            * LOAD 1 @kind GROUPBY 1 @kind LIMIT 1 1 # [3, [kind, Hut]]
            * GROUPBY 0 REDUCE SUM 1 @n AS s REDUCE AVG 1 n AS a REDUCE MIN 1 @n AS min REDUCE MAX 1 @n # [1, [s, 12, a, 4, min, 1, __generated_aliasmaxn, 8]]
            * GROUPBY 0 REDUCE STDDEV 1 @n AS s REDUCE QUANTILE 2 @n 0.5 AS q # [1, [s, 3.60555127546, q, 3]]
            * GROUPBY 0 REDUCE COUNT_DISTINCT 1 @name AS c REDUCE TOLIST 1 @name AS l # [1, [c, 2, l, [a, b]]]
            * GROUPBY 0 REDUCE FIRST_VALUE 4 @__key BY @n DESC AS k REDUCE FIRST_VALUE 1 @n AS n # [1, [k, k4, n, 1]]
            * SORTBY 4 @name DESC @n ASC # [4, [name, b, n, 3], [name, a, n, 1], [name, a], [n, 8]]
            * SORTBY 2 @n DESC MAX 1 # [4, [n, 8]]
            * SORTBY 1 @n LIMIT 1 1 # [4, [n, 3]]
            * LOAD 1 __key FILTER !exists(@n) # [1, [__key, k3]]
            * FILTER exists(@n)&&@n>$min APPLY @n/2 AS half PARAMS 2 min 2 # [2, [n, 3, half, 1.5], [n, 8, half, 4]]
            * GROUPBY 1 @name REDUCE COUNT 0 AS c FILTER @c>1 GROUPBY 0 REDUCE SUM 1 @c AS all # [1, [all, 2]]
            @n:[1 1] ADDSCORES # [1, [__score, 1]]
            * APPLY @n+1 AS m # -Could not find the value for a parameter name, consider using EXISTS if applicable for n
            * APPLY @name+1 AS m # -Could not convert value to a number
            * FILTER @note # -Property `note` not loaded nor in schema
            * GROUPBY 1 @kind SORTBY 1 @n # -Property `n` not loaded nor in schema
            * GROUPBY 1 @kind LOAD 1 @n # -LOAD cannot be applied after projectors or reducers
            * GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @n 1 # -ERR the reducer RANDOM_SAMPLE is not supported
            * APPLY timefmt(@n) AS t # -ERR the function timefmt is not supported
            * APPLY 1+ AS t # -Syntax error at offset 2 near ''
            """;

    private final SearchServer s = new SearchServer("--engine", "memory");

    @BeforeEach
    void fill() {
        s.succeed("FLUSHALL");
        s.create("i", "SCHEMA kind TAG SORTABLE n NUMERIC name TEXT");
    }

    @AfterAll
    void stop() throws IOException {
        s.close();
    }

    @Test
    void runsItsStepsInOrder() throws IOException {
        s.succeed("HSET k1 kind hut n 1 name a");
        s.succeed("HSET k2 kind Hut n 3 name b note x");
        s.succeed("HSET k3 kind hut name a");
        s.succeed("HSET k4 n 8");
        for (int pass = 0; pass < 2; pass++) {
            assertAll(CASES.lines().map(line -> line.split(" # ", -1)).map(parts -> () -> {
                boolean isRange = parts[0].startsWith("@");
                int end = isRange ? parts[0].indexOf(']') + 1 : 1;
                assertEquals(
                        parts[1],
                        s.text("FT.AGGREGATE i ?" + parts[0].substring(end), parts[0].substring(0, end)),
                        parts[0]);
            }));
            s.awaitFiles("i");
        }
    }

    @Test
    void limitsOnlySortedRowsByDefault() throws IOException {
        s.fill(30, n -> words("HSET ? n ?", "k" + n, n));
        assertEquals(31, ((List<?>) s.call("FT.AGGREGATE i * LOAD 1 n")).size());
        assertEquals(11, ((List<?>) s.call("FT.AGGREGATE i * SORTBY 1 @n")).size());
        assertEquals("[30, [n, 21]]", s.text("FT.AGGREGATE i * SORTBY 1 @n FILTER @n>20 LIMIT 0 1"));
        try (RemoteSubject resp3 = s.connect()) {
            resp3.call("HELLO", "3");
            assertEquals(
                    "[%[+attributes, [], +format, +STRING, +results, [%[+extra_attributes, %[$n, $0], +values, []]], +total_results, 30, +warning, []], 0]",
                    resp3.call(words("FT.AGGREGATE i * SORTBY 1 @n MAX 1 WITHCURSOR"))
                            .toString());
        }
    }

    /** Adds the rows of a reply to a list, and returns the cursor. */
    private static long collect(Object reply, List<String> rows) {
        assertTrue(reply instanceof List<?>, reply::toString);
        ((List<?>) ((List<?>) reply).get(0))
                .stream()
                        .skip(1)
                        .forEach(row ->
                                rows.add(((List<?>) row).get(1).toString().substring(1)));
        return (Long) ((List<?>) reply).get(1);
    }

    @Test
    void aCursorSkipsTheKeysThatNoLongerMatch() throws IOException {
        s.fill(8, n -> words("HSET ? kind a", "k" + n));
        s.awaitFiles("i");
        List<String> rows = new ArrayList<>();
        long id = collect(s.call("FT.AGGREGATE i @kind:{a} WITHCURSOR COUNT 2 LOAD 1 __key"), rows);
        s.succeed("DEL k0 k2");
        s.succeed("HSET k3 kind b");
        s.succeed("HSET k4 n 1");
        s.succeed("HSET k9 kind a");
        s.awaitFiles("i");
        assertEquals(id, collect(s.call("FT.CURSOR READ i ?", id), rows));
        assertEquals(List.of("k0", "k1", "k4", "k5"), rows);
        assertEquals(0, collect(s.call("FT.CURSOR READ i ? COUNT 5", id), rows));
        assertEquals(List.of("k0", "k1", "k4", "k5", "k6", "k7"), rows);
        assertEquals("-Cursor not found, id: " + id, s.text("FT.CURSOR READ i ?", id));
    }

    /** Each read needs a heap reservation, so it is rolled back and retried, and so is the transaction. */
    @Test
    void aCursorLosesNoRowWhenItsCommandIsRetried() {
        s.fill(60, n -> words("HSET ? note ?", "k" + n, "x".repeat(50_000)));
        s.succeed("SET large ?", "x".repeat(3 << 20));
        List<String> rows = new ArrayList<>();
        long id = collect(s.call("FT.AGGREGATE i * LOAD 2 __key note WITHCURSOR COUNT 20"), rows);
        collect(s.call("FT.CURSOR READ i ?", id), rows);
        s.succeed("MULTI");
        s.succeed("FT.CURSOR READ i ? COUNT 1", id);
        s.succeed("GET large");
        collect(((List<?>) s.call("EXEC")).get(0), rows);
        assertEquals(0, collect(s.call("FT.CURSOR READ i ?", id), rows));
        assertEquals(IntStream.range(0, 60).mapToObj(n -> "k" + n).toList(), rows);
    }

    @Test
    void cursorsAreLimitedAndClosed() throws IOException {
        s.fill(3, n -> words("HSET ? n ?", "k" + n, n));
        s.succeed("FT.CREATE other SCHEMA n NUMERIC");
        String open = "FT.AGGREGATE i * SORTBY 1 @n WITHCURSOR COUNT 1";
        long id = collect(s.call(open), new ArrayList<>());
        assertEquals("-Cursor not found, id: " + id, s.text("FT.CURSOR READ other ?", id));
        assertEquals("+OK", s.text("FT.CURSOR DEL i ?", id));
        assertEquals("-Cursor does not exist", s.text("FT.CURSOR DEL i ?", id));
        for (int i = 0; i < 128; i++) {
            assertNotEquals(0, collect(s.call(open), new ArrayList<>()));
        }
        assertEquals("-Too many cursors allocated for index", s.text(open));
        s.advance(300_001);
        Await.awaitText("global_total, 0", () -> s.info("other", "cursor_stats").toString());
        s.succeed("FT.AGGREGATE i * WITHCURSOR COUNT 1");
        s.succeed("FT.DROPINDEX i");
        Await.awaitText("global_total, 0", () -> s.info("other", "cursor_stats").toString());
    }
}
