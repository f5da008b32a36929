package io.cairn.server.search.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that no query silently omits a key whose values are large, or exceed another limit. */
final class LargeDocumentsTest extends SearchNode {
    private static final String OMITTED = "-ERR The result depends on a value that is not indexed.";

    /** Exceeds the limit with any heap. */
    private static final String HUGE = "long text ".repeat(1_700_000);

    /** Checks lines of the form {@code command # reply}, in which the error for an omitted value is shortened. */
    private void assertOutcomes(String table) {
        assertTable(
                line -> {
                    String reply = text(line);
                    return reply.startsWith(OMITTED) ? "omitted " + reply.substring(reply.indexOf("in field")) : reply;
                },
                table);
    }

    @Test
    void indexesSeveralMegabytesOfText() throws IOException {
        create("i SCHEMA owner TAG body TEXT");
        check(() -> succeed("HSET large owner ann body ?", "long text ".repeat(220_000) + "last word"), () -> {
            assertEquals(List.of("large"), keys("i @owner:{ann}"));
            assertEquals(List.of("large"), keys("i `\"last word\"`"));
        });
    }

    @Test
    void failsOnlyTheQueriesThatDependOnAnOmittedField() throws IOException {
        create("i SCHEMA body TEXT SORTABLE title TEXT owner TAG n NUMERIC");
        Runnable writes = () -> {
            succeed("HSET huge body ? title `red hut` owner ann n 1", HUGE);
            succeed("HSET small body `long text` owner bob n 2");
        };
        check(writes, () -> {
            assertOutcomes("""
                FT.SEARCH i * NOCONTENT SORTBY n # [2, huge, small]
                FT.SEARCH i @owner:{ann} RETURN 1 n # [1, huge, [n, 1]]
                FT.SEARCH i hut NOCONTENT # [1, huge]
                FT.SEARCH i `"red hut"` NOCONTENT # [1, huge]
                FT.SEARCH i -hut NOCONTENT # [1, small]
                FT.SEARCH i @title:long NOCONTENT # [0]
                FT.SEARCH i `@title:(red hut)` SLOP 0 NOCONTENT # [1, huge]
                FT.SEARCH i `long @owner:{bob}` NOCONTENT SORTBY body # [1, small]
                FT.SEARCH i `long | @n:[1 1]` NOCONTENT SORTBY n # [2, huge, small]
                FT.SEARCH i `@n:[1 1] ~long` NOCONTENT # [1, huge]
                FT.AGGREGATE i * GROUPBY 0 REDUCE SUM 1 @n AS s # [1, [s, 3]]
                FT.TAGVALS i owner # [ann, bob]
                FT.SEARCH i long # omitted in field body of the key huge
                FT.SEARCH i -long LIMIT 0 0 # omitted in field body of the key huge
                FT.SEARCH i `lo* @owner:{ann}` # omitted in field body of the key huge
                FT.SEARCH i `"long text"` # omitted in field body of the key huge
                FT.SEARCH i `hut text` SLOP 1 # omitted in field body of the key huge
                FT.SEARCH i * NOCONTENT SORTBY body # omitted in field body of the key huge
                FT.AGGREGATE i text # omitted in field body of the key huge
                FT.AGGREGATE i * GROUPBY 1 @body # omitted in field body of the key huge
                """);
            assertEquals(2L, info("i", "num_docs"));
            assertEquals(1L, info("i", "hash_indexing_failures"));
        });
        check("HSET huge body ``", () -> assertEquals(List.of("small"), keys("i long")));
        assertEquals(0L, info("i", "hash_indexing_failures"));
    }

    @Test
    void aCursorFailsForAKeyThatHasGrownTooLarge() throws IOException {
        create("i SCHEMA body TEXT");
        check("HSET k1 body long\nHSET k2 body long", () -> {});
        List<?> first = (List<?>) call("FT.AGGREGATE i long WITHCURSOR COUNT 1");
        succeed("HSET k2 body ?", HUGE);
        assertTrue(text("FT.CURSOR READ i ?", first.get(1)).startsWith(OMITTED));
    }

    @Test
    void aValueThatIsTooLongForANumberIsInvalid() throws IOException {
        create("i SCHEMA n NUMERIC");
        check(() -> succeed("HSET k n ?", HUGE), () -> assertEquals(List.of(), keys("i *")));
    }

    @Test
    void omitsTheJsonValuesThatExceedAnyLimit() throws IOException {
        create("i ON JSON SCHEMA $.tags AS tags TAG $.n AS n NUMERIC $.w[?@=~'\\bx'] AS w TAG"
                + " $.v AS v VECTOR FLAT 6 TYPE FLOAT64 DIM 1 DISTANCE_METRIC L2");
        Runnable writes = () -> {
            succeed("JSON.SET tagged $ ?", "{\"n\":1,\"tags\":[\"" + HUGE + "\"]}");
            succeed("JSON.SET accented $ {\"n\":2,\"w\":[\"\\u00e9\"]}");
            succeed("JSON.SET far $ {\"n\":3,\"v\":[1e39]}");
        };
        check(writes, () -> assertOutcomes("""
            FT.SEARCH i * NOCONTENT SORTBY n # [3, tagged, accented, far]
            FT.SEARCH i @tags:{x} # omitted in field tags of the key tagged
            FT.TAGVALS i tags # omitted in field tags of the key tagged
            FT.SEARCH i @w:{x} # omitted in field w of the key accented
            FT.SEARCH i `*=>[KNN 1 @v $v]` PARAMS 2 v 00000000 DIALECT 2 # omitted in field v of the key far
            FT.SEARCH i `@n:[1 2]=>[KNN 1 @v $v]` PARAMS 2 v 00000000 DIALECT 2 # [0]
            """));
    }
}
