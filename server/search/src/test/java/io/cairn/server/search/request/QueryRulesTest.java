package io.cairn.server.search.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ByteText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests FT.SEARCH against the documented behaviour of Redis, whose module is not available as a reference. */
final class QueryRulesTest extends SearchNode {
    private static final String INDEX =
            "i PREFIX 1 h SCHEMA title TEXT WEIGHT 5 body TEXT tags TAG INDEXEMPTY code TAG CASESENSITIVE n NUMERIC INDEXMISSING at GEO";
    private static final String HUTS = """
            HSET h1 title `Stone hut` body `It runs to the north` tags `Red, dark blue` code Ab n 1 at 2.35,48.85
            HSET h2 title Lake body `A wooden hut` tags red code ab n 2.5 at 2.13,48.8
            HSET h3 body `Running by the lake, e\\-mail` tags green n -3 at 13.4,52.5
            HSET h4 tags ``
            HSET h5 title hut n bad
            HSET other title hut
            """;

    private String matches(String arguments) {
        return String.join(" ", new TreeSet<>(keys("i " + arguments + " PARAMS 2 p `dark blue`")));
    }

    private String order(String arguments) {
        return String.join(" ", keys("i " + arguments));
    }

    /** Returns the keys with their scores, which are cut after three decimals. */
    private String scores(String arguments) {
        return text("FT.SEARCH i " + arguments + " WITHSCORES NOCONTENT DIALECT 2")
                .replaceAll("(\\.\\d{3})\\d+", "$1");
    }

    @Test
    void matchesTheSameKeysBeforeAndAfterTheyAreInTheFiles() throws IOException {
        create(INDEX);
        check(HUTS, () -> assertTable(this::matches, """
            `*` DIALECT 1 # h1 h2 h3 h4
            `hut` DIALECT 1 # h1 h2
            `running` DIALECT 1 # h1 h3
            `the` DIALECT 1 #
            `@title:hut` DIALECT 1 # h1
            `@title|body:lake` DIALECT 1 # h2 h3
            `"stone hut"` DIALECT 1 # h1
            `"hut stone"` DIALECT 1 #
            `"runs north"` DIALECT 1 # h1
            `lak*` DIALECT 1 # h2 h3
            `l*` DIALECT 1 #
            `*e | *a* | @tags:{r*}` DIALECT 2 #
            `w'l*'` DIALECT 2 # h2 h3
            `*ake` DIALECT 1 # h2 h3
            `*ton*` DIALECT 1 # h1
            `%hat%` DIALECT 1 # h1 h2
            `%%stnoe%%` DIALECT 1 # h1
            `e\\-mail` DIALECT 1 # h3
            `stone hut | lake running` DIALECT 1 # h1 h3
            `(hut) (stone) | (lake) (running)` DIALECT 1 # h1
            `(hut) (stone) | (lake) (running)` DIALECT 2 # h1 h3
            `-stone hut` DIALECT 1 # h2 h3 h4
            `-stone hut` DIALECT 2 # h2
            `@title:stone north` DIALECT 1 #
            `@title:stone north` DIALECT 2 # h1
            `'hut stone'` DIALECT 1 # h1
            `'hut stone'` DIALECT 2 #
            `hut ~lake` DIALECT 2 # h1 h2
            `w'l?k*'` DIALECT 2 # h2 h3
            `@nothing:hut` DIALECT 1 #
            `hut @nothing:[1 2]` DIALECT 1 # h1 h2
            `@tags:{RED}` DIALECT 1 # h1 h2
            `@tags:{dark blue | green}` DIALECT 1 # h1 h3
            `@tags:{dark\\ blue}` DIALECT 1 # h1
            `@tags:{dark.blue}` DIALECT 1 # h1
            `@tags:{gr*}` DIALECT 1 # h3
            `-@tags:{red}` DIALECT 1 # h3 h4
            `@tags:{"dark blue"}` DIALECT 2 # h1
            `@tags:{""}` DIALECT 2 # h4
            `@tags:{$p}` DIALECT 2 # h1
            `@code:{Ab}` DIALECT 1 # h1
            `@n:[1 2.5]` DIALECT 1 # h1 h2
            `@n:[(1 +inf]` DIALECT 1 # h2
            `@n:[-inf (1]` DIALECT 1 # h3
            `@n:[1]` DIALECT 2 # h1
            `@n>=1` DIALECT 2 # h1 h2
            `@n!=1` DIALECT 2 # h2 h3 h4
            `ismissing(@n)` DIALECT 2 # h4
            `@at:[2.35 48.85 20 km]` DIALECT 1 # h1 h2
            `@at:[2.35 48.85 1 mi]` DIALECT 1 # h1
            `(hut)=>{$weight: 2} @n:[2 3]` DIALECT 4 # h2
            %%%wdn%%% # h1 h2
            %stnoe% #
            """));
    }

    @Test
    void sortsAndRestrictsByOptions() throws IOException {
        create(INDEX);
        check(HUTS, () -> assertTable(this::order, """
            * SORTBY n # h3 h1 h2 h4
            * SORTBY n DESC SCORER DISMAX # h2 h1 h3 h4
            * SORTBY title ASC # h2 h1 h3 h4
            * SORTBY title DESC # h1 h2 h4 h3
            running VERBATIM # h3
            hut INFIELDS 1 body # h2
            * INKEYS 3 h4 h2 other # h2 h4
            * FILTER n (1 inf # h2
            * GEOFILTER at 13 52 100 km # h3
            @tags:{red|green} # h3 h1 h2
            `@tags:{red} ~@code:{ab}` # h2 h1
            """));
    }

    @Test
    void marksTheWordsOfTheQuery() throws IOException {
        create(INDEX);
        check(HUTS, () -> assertReplies("FT.SEARCH i", """
            * WITHSORTKEYS SORTBY n LIMIT 1 1 RETURN 1 n # [4, h1, #1, [n, 1]]
            `ston* run @tags:{red}` RETURN 3 title body tags HIGHLIGHT # [1, h1, [title, <b>Stone</b> hut, body, It <b>runs</b> to the north, tags, Red, dark blue]]
            `"stone hut" north` RETURN 4 title AS t body HIGHLIGHT FIELDS 1 title TAGS ( ) # [1, h1, [t, (Stone) (hut), body, It runs to the north]]
            `%lace% e\\-mail` HIGHLIGHT TAGS ( ) # [1, h3, [body, Running by the (lake), (e\\-mail), tags, green, n, -3, at, 13.4,52.5]]
            `wooden | -hut` INKEYS 1 h2 RETURN 1 body HIGHLIGHT # [1, h2, [body, A <b>wooden</b> hut]]
            @title:(lake|hut) INKEYS 1 h2 RETURN 1 body HIGHLIGHT # [1, h2, [body, A wooden hut]]
            """));
    }

    @Test
    void summarizesAroundTheBestMatches() throws IOException {
        create("i ON JSON SCHEMA $.t AS t TEXT");
        String writes = """
            JSON.SET k $ `{"t":"Red  one two three four five six seven eight nine red fox ten eleven twelve."}`
            """;
        check(writes, () -> assertReplies("FT.SEARCH i", """
            `red fox` RETURN 1 t SUMMARIZE LEN 2 # [1, k, [t, Red one... nine red fox ten... ]]
            `red fox` RETURN 1 t SUMMARIZE FRAGS 1 LEN 0 SEPARATOR | HIGHLIGHT TAGS ( ) # [1, k, [t, (red) (fox)|]]
            eleven RETURN 1 $.t SUMMARIZE FIELDS 1 t LEN 4 # [1, k, [$.t, red fox ten eleven twelve.... ]]
            * RETURN 1 t SUMMARIZE FRAGS 1 LEN 1 # [1, k, [t, Red one two]]
            * HIGHLIGHT DIALECT 3 # -ERR HIGHLIGHT or SUMMARIZE on JSON from dialect 3 on is not supported
            """));
    }

    @Test
    void summarizesATextWithoutSeparators() throws IOException {
        String letter = ByteText.of("山".getBytes(StandardCharsets.UTF_8));
        create("i SCHEMA t TEXT");
        succeed("HSET k t ?", "x" + letter.repeat(9));
        assertEquals("[1, k, [t, x" + letter.repeat(3) + "]]", text("FT.SEARCH i * SUMMARIZE FRAGS 1 LEN 1"));
    }

    @Test
    void limitsTheDistanceAndOrderOfWords() throws IOException {
        create("i SCHEMA t TEXT u TEXT g TAG");
        String writes = """
            HSET k1 t `red fox runs` g x
            HSET k2 t `fox of the red`
            HSET k3 t `red old fox often running` g x
            HSET k4 t red u fox
            HSET k5 t `red hen` u `the owl fox`
            """;
        check(writes, () -> assertTable(this::matches, """
            `red fox` SLOP -1 # k1 k2 k3 k4 k5
            `red fox` SLOP 0 # k1 k2 k4
            `red fox` SLOP 1 # k1 k2 k3 k4
            `red fox` SLOP 2 # k1 k2 k3 k4 k5
            `hen owl` SLOP 0 INORDER # k5
            `owl hen` INORDER #
            `red fox` INORDER # k1 k3 k4 k5
            `fox red` SLOP 0 INORDER # k2
            `run re* %fix%` SLOP 1 # k1
            `run re* %fix%` SLOP 2 # k1 k3
            `red @g:{x} fox -blue` SLOP 0 DIALECT 2 # k1
            `(red|old) fox` SLOP 0 INORDER # k1 k3 k4
            `((red blue)|often) old` SLOP 0 #
            `red ~often` SLOP 0 # k1 k2 k4 k5
            `"old fox" often` SLOP 0 # k3
            `@t:(red fox)=>{$slop: 1; $inorder: true}` SLOP 0 # k1 k3
            `-((red fox)=>{$slop: 0})` # k3 k5
            """));
    }

    @Test
    void refusesWhatAnIndexOfRedisWouldNotHaveStored() throws IOException {
        create("i NOOFFSETS NOFIELDS SCHEMA t TEXT u TEXT g TAG");
        succeed("HSET k t `red fox` g x");
        assertReplies("FT.SEARCH i", """
            `"red" fox @g:{x} @t|u:fox` NOCONTENT DIALECT 2 # [1, k]
            `"red fox"` # -ERR a phrase on an index with NOOFFSETS is not supported
            `red fox` SLOP 1 # -ERR SLOP or INORDER on an index with NOOFFSETS is not supported
            @u:red # -ERR a search in some of the TEXT fields on an index with NOFIELDS is not supported
            red INFIELDS 1 u # -ERR a search in some of the TEXT fields on an index with NOFIELDS is not supported
            """);
    }

    @Test
    void refusesATagThatRedisWouldShorten() throws IOException {
        create("i SCHEMA g TAG");
        succeed("HSET k1 g `far north of town`");
        succeed("HSET k2 g of");
        assertReplies("FT.SEARCH i", """
            `@g:{far north of town}` # -Syntax error: a tag with a stop word needs escaped spaces, or DIALECT 2
            `@g:{far north of town}` NOCONTENT DIALECT 2 # [1, k1]
            `@g:{far\\ north\\ of\\ town}` NOCONTENT # [1, k1]
            @g:{of} NOCONTENT # [1, k2]
            """);
    }

    @Test
    void doesNotConfuseValuesWithALongCommonPrefix() throws IOException {
        String common = "x".repeat(5000);
        create("i SCHEMA g TAG t TEXT s TEXT SORTABLE");
        Runnable writes = () -> {
            for (String key : List.of("b", "c", "a")) {
                succeed("HSET ? g ? t ? s ?", key, common + key, common + key, common + key);
            }
        };
        check(writes, () -> {
            for (String field : List.of("g", "t", "s")) {
                assertEquals("a b c", order("* SORTBY " + field));
            }
            for (String query : List.of("@g:{" + common + "a}", common + "a", "\"" + common + "a\"")) {
                assertEquals("-A word or tag in a query must be shorter than 4096 bytes", text("FT.SEARCH i ?", query));
            }
        });
    }

    /** Among three keys, the idf of BM25 is 0.981 for a term of one and 0.470 for a term of two. That of TFIDF is 2 and 1. */
    @Test
    void scoresWordsAndTags() throws IOException {
        create("i SCORE 0.5 SCHEMA t TEXT g TAG");
        String writes = """
            HSET k1 t `red red fox` g x
            HSET k2 t fox g x,y
            HSET k3 t `owl hen`
            """;
        check(writes, () -> assertTable(this::scores, """
            red # [1, k1, 0.591]
            @g:{x} # [2, k1, 0.235, k2, 0.235]
            @g:{x|y} # [2, k2, 0.725, k1, 0.235]
            `~(@g:{y}=>{$weight: 2})` # [3, k2, 0.980, k1, 0, k3, 0]
            `@g:{x} ~@g:{w'y*'}` # [2, k2, 0.735, k1, 0.235]
            fox SCORER TFIDF # [2, k2, 0.5, k1, 0.25]
            `red fox` SCORER TFIDF # [1, k1, 1.25]
            fox SCORER DOCSCORE # [2, k1, 0.5, k2, 0.5]
            """));
    }

    @Test
    void deletedKeysDoNotCountTowardsTheLimitOfPatterns() throws IOException {
        succeed(
                "HSET gone t ?",
                IntStream.range(0, 10_100).mapToObj(n -> "draft" + n).collect(Collectors.joining(" ")));
        succeed("HSET kept t `first draft7`");
        create("i SCHEMA t TEXT");
        assertEquals("gone kept", matches("draft*"));
        assertTrue(text("FT.SEARCH i `first draft*` SLOP 0").startsWith("-Max prefix expansions"));
        check("DEL gone", () -> assertEquals("[1, kept, 0.575]", scores("`first draft*` SLOP 0")));
    }

    @Test
    void refusesBadCommandsWithTheErrorsOfRedis() throws IOException {
        create(INDEX);
        assertTable(this::text, """
            FT.CREATE i SCHEMA a TAG # -Index already exists
            FT.CREATE x SCHEMA a TAG a TEXT # -Duplicate field in schema - a
            FT.CREATE x SCHEMA a COLOUR # -Invalid field type for field `a`
            FT.CREATE x SCHEMA a TEXT PHONETIC dm:en # -ERR PHONETIC is not supported
            FT.CREATE x SCHEMA a GEOSHAPE # -ERR GEOSHAPE is not supported
            FT.CREATE x FILTER @a>1 SCHEMA a NUMERIC # -ERR an index with FILTER is not supported
            FT.CREATE x LANGUAGE chinese SCHEMA a TEXT # -ERR the language chinese is not supported
            FT.CREATE x SCHEMA v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2 # -ERR the vector type INT8 is not supported
            FT.ALTER i SCHEMA ADD n TAG # -Duplicate field in schema - n
            FT.ALTER x SCHEMA ADD n TAG # -Unknown index name
            FT.INFO x # -Unknown index name: no such index
            FT.DROPINDEX x # -Unknown Index name
            FT.SEARCH x * # -No such index x
            FT.ALIASDEL x # -Alias does not exist
            FT.TAGVALS i x # -No such field
            FT.TAGVALS i n # -Not a tag field
            FT.SEARCH i (hut # -Syntax error at offset 4 near
            FT.SEARCH i "hut # -Syntax error at offset 0 near "hut
            FT.SEARCH i @n:[a] # -Syntax error at offset 4 near a]
            FT.SEARCH i @x:hut DIALECT 2 # -Unknown field at offset 0 near x
            FT.SEARCH i @n:{a} DIALECT 2 # -Expected a TAG field at offset 0 near n
            FT.SEARCH i $x DIALECT 2 # -No such parameter `x`
            FT.SEARCH i * DIALECT 5 # -Bad arguments for DIALECT: Value is outside acceptable bounds
            FT.SEARCH i * LIMIT 0 # -Bad arguments for LIMIT: Expected an argument, but none provided
            FT.SEARCH i * LIMIT 0 1000001 # -LIMIT exceeds maximum of 1000000
            FT.SEARCH i * SORTBY x # -Property `x` not loaded nor in schema
            FT.SEARCH i * RETURN 2 n AS # -RETURN path AS name - must be accompanied with NAME
            FT.SEARCH i * FAST # -Unknown argument `FAST` at position 1 for <main>
            FT.SEARCH i * SCORER DISMAX # -ERR SCORER DISMAX is not supported
            FT.SEARCH i * HIGHLIGHT FIELDS 1 x # -Property `x` is not in schema
            FT.SEARCH i * SLOP -2 # -Bad arguments for SLOP: Value is outside acceptable bounds
            FT.SEARCH i hut=>{$inorder:2} # -Invalid value (2) for `inorder`
            FT.SEARCH i `hut ((old -red)|new)` SLOP 0 # -ERR SLOP or INORDER around an alternative that mixes words with other conditions is not supported
            FT.SEARCH i * EXPLAINSCORE # -ERR EXPLAINSCORE is not supported
            """);
        assertEquals("[+i]", text("FT._LIST"));
    }
}
