package io.cairn.server.search.request;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests the steps of FT.AGGREGATE. */
final class AggregationRulesTest extends SearchNode {
    @Test
    void runsItsStepsInOrder() throws IOException {
        create("i SCHEMA kind TAG SORTABLE n NUMERIC name TEXT");
        String writes = """
            HSET k1 kind hut n 1 name a
            HSET k2 kind Hut n 3 name b note x
            HSET k3 kind hut name a
            HSET k4 n 8
            """;
        check(writes, () -> assertReplies("FT.AGGREGATE i", """
            * # [4, [], [], [], []]
            * LIMIT 0 0 # [4]
            `@n:[3 3]` LOAD * # [1, [kind, Hut, n, 3, name, b, note, x]]
            `@n:[3 3]` LOAD 5 @__key @note AS other @none # [1, [__key, k2, other, x]]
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
            `@n:[1 1]` ADDSCORES # [1, [__score, 1]]
            * APPLY @n+1 AS m # -Could not find the value for a parameter name, consider using EXISTS if applicable for n
            * APPLY @name+1 AS m # -Could not convert value to a number
            * FILTER @note # -Property `note` not loaded nor in schema
            * GROUPBY 1 @kind SORTBY 1 @n # -Property `n` not loaded nor in schema
            * GROUPBY 1 @kind LOAD 1 @n # -LOAD cannot be applied after projectors or reducers
            * GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @n 1 # -ERR the reducer RANDOM_SAMPLE is not supported
            * APPLY geodistance(@n) AS t # -ERR the function geodistance is not supported
            * APPLY 1+ AS t # -Syntax error at offset 2 near ''
            * LIMIT 0 2 SORTBY 2 @n DESC # [4, [n, 8], [n, 3]]
            * LIMIT 0 1 SORTBY 2 @n DESC LIMIT 1 2 # [4, [n, 3], [n, 1]]
            * LIMIT 0 2 GROUPBY 1 @n LIMIT 0 1 SORTBY 2 @n DESC # [2, [n, 3]]
            * LOAD 1 @n LIMIT 0 1 LIMIT 1 1 # [1, [n, 3]]
            * SORTBY 2 @n DESC MAX 1 LIMIT 0 2 # [4, [n, 8], [n, 3]]
            * SORTBY 2 @n DESC LIMIT 0 2 FILTER @n<8 # [4, [n, 3]]
            * SORTBY 2 @n DESC MAX 2 SORTBY 1 @n # [2, [n, 3], [n, 8]]
            * SORTBY 1 @n FILTER @n>1 LIMIT 0 1 # -ERR a FILTER between SORTBY and LIMIT, rather than before or after both, is not supported
            * LIMIT 0 1 FILTER @n>1 SORTBY 1 @n # -ERR a FILTER between SORTBY and LIMIT, rather than before or after both, is not supported
            * SCORER TFIDF LIMIT 0 0 # [4]
            * SCORER DISMAX LIMIT 0 0 # [4]
            * SCORER DISMAX ADDSCORES # -ERR SCORER DISMAX is not supported
            * HIGHLIGHT # -ERR HIGHLIGHT in FT.AGGREGATE is not supported
            `(b|c) @kind:{hut}` APPLY matched_terms() AS m APPLY matched_terms(1) AS one # [1, [m, [b, hut], one, [b]]]
            """));
    }

    @Test
    void groupsByEachElementOfAList() throws IOException {
        create("i SCHEMA a TAG b TAG");
        String writes = """
            HSET k1 a `x, y` b 1,2
            HSET k2 a y b 2
            HSET k3 a , b 1
            """;
        check(writes, () -> assertReplies("FT.AGGREGATE i * APPLY split(@a) AS a", """
            LIMIT 0 1 # [1, [a, [x, y]]]
            GROUPBY 1 @a REDUCE COUNT 0 AS n # [3, [a, x, n, 1], [a, y, n, 2], [a, nil, n, 1]]
            APPLY split(@b) AS b GROUPBY 2 @a @b # [5, [a, x, b, 1], [a, y, b, 1], [a, x, b, 2], [a, y, b, 2], [a, nil, b, 1]]
            GROUPBY 0 REDUCE TOLIST 1 @a AS l GROUPBY 1 @l # [2, [l, x], [l, y]]
            """));
    }

    @Test
    void keepsTheCaseAndTypeOfJsonValues() throws IOException {
        create("i ON JSON SCHEMA $.r AS r TAG SORTABLE $.n AS n NUMERIC");
        String writes = """
            JSON.SET k1 $ {"r":"North","n":3,"p":100,"s":"100","id":9007199254740993}
            JSON.SET k2 $ {"r":"east","n":1,"p":9.5,"s":"9","open":false}
            """;
        check(writes, () -> assertReplies("FT.AGGREGATE i *", """
            GROUPBY 1 @r # [2, [r, North], [r, east]]
            FILTER @r=='North' # [1, [r, North]]
            SORTBY 1 @r MAX 1 # [2, [r, North]]
            LOAD 3 $.p AS p SORTBY 1 @p # [2, [p, 9.5], [p, 100]]
            LOAD 3 $.s AS s SORTBY 1 @s # [2, [s, 100], [s, 9]]
            LOAD 3 $.id AS id LIMIT 0 1 # [1, [id, 9007199254740993]]
            LOAD 3 $.open AS o FILTER exists(@o)&&!@o # [1, [o, 0]]
            LOAD 1 @n GROUPBY 0 REDUCE SUM 1 @n AS s DIALECT 3 # [1, [s, 4]]
            LOAD 3 $.p AS p SORTBY 1 @p DIALECT 3 # [2, [p, [9.5]], [p, [100]]]
            LOAD 2 @r @n FILTER @r=='east' APPLY @n+1 AS n DIALECT 3 # [1, [r, ["east"], n, 2]]
            """));
    }
}
