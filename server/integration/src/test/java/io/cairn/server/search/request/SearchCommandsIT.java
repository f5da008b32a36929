package io.cairn.server.search.request;

import static io.cairn.server.search.request.SearchServer.words;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.lock.Stripes;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests the FT commands against the documented behaviour of Redis, whose module is not available as a reference. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SearchCommandsIT {
    private static final String SCHEMA =
            "PREFIX 1 h SCHEMA title TEXT WEIGHT 5 body TEXT tags TAG INDEXEMPTY code TAG CASESENSITIVE n NUMERIC INDEXMISSING at GEO";

    private final SearchServer s = new SearchServer("--hash-max-listpack-value", "32");

    @BeforeEach
    void fill() {
        s.succeed("FLUSHALL");
        s.create("i", SCHEMA);

        s.succeed(
                "HSET h1 title ? body ? tags ? code Ab n 1 at 2.35,48.85",
                "Stone hut",
                "It runs to the north",
                "Red, dark blue");
        s.succeed("HSET h2 title Lake body ? tags red code ab n 2.5 at 2.13,48.8", "A wooden hut");
        s.succeed("HSET h3 body ? tags green n -3 at 13.4,52.5", "Running by the lake, e\\-mail");
        s.succeed("HSET h4 tags ?", "");
        s.succeed("HSET h5 title hut n bad");
        s.succeed("HSET other title hut");
    }

    @AfterAll
    void stop() throws IOException {
        s.close();
    }

    @Test
    void ordersByScoreAndThenByTheLastWrite() throws IOException {
        assertEquals("h1 h2", s.keys("i", "hut", ""));
        assertEquals("h2 h3", s.keys("i", "lake", ""));
        assertEquals("h2 h1", s.keys("i", "hut ~lake", "DIALECT 2"));
        s.awaitFiles("i");
        s.succeed("HSET h1 n 1.5");
        assertEquals("h2 h3 h4 h1", s.keys("i", "*", ""));
        assertEquals("[4, h3, h4]", s.text("FT.SEARCH i * NOCONTENT LIMIT 1 2"));
        assertEquals("[4]", s.text("FT.SEARCH i * LIMIT 0 0"));
        assertEquals("[4]", s.text("FT.SEARCH i * SORTBY n LIMIT 9 2"));
    }

    @Test
    void returnsTheContentsOfHashes() throws IOException {
        assertEquals("[1, h4, [tags, ]]", s.text("FT.SEARCH i ismissing(@n) DIALECT 2"));
        assertEquals("[1, h3, [count, -3]]", s.text("FT.SEARCH i @tags:{green} RETURN 4 n AS count title"));
        assertEquals("[1, h3]", s.text("FT.SEARCH i @tags:{green} RETURN 0"));
        assertEquals("[1, h3, 1, [n, -3]]", s.text("FT.SEARCH i @tags:{green} SCORER DOCSCORE WITHSCORES RETURN 1 n"));
        try (RemoteSubject resp3 = s.connect()) {
            resp3.call("HELLO", "3");
            assertEquals(
                    "%[+attributes, [], +format, +STRING, +results, [%[+id, $h3, +score, ,1, +extra_attributes, %[$n, $-3], +values, []]], +total_results, 1, +warning, []]",
                    resp3.call(words("FT.SEARCH i @tags:{green} SCORER DOCSCORE WITHSCORES RETURN 1 n"))
                            .toString());
            assertEquals("~[+i]", resp3.call("FT._LIST").toString());
            assertEquals("~[$Ab, $ab]", resp3.call("FT.TAGVALS", "i", "code").toString());
            String info = resp3.call("FT.INFO", "i").toString();
            assertTrue(
                    info.contains(
                            "%[+identifier, +code, +attribute, +code, +type, +TAG, +SEPARATOR, +,, +flags, [+CASESENSITIVE]]"),
                    info);
        }
    }

    @Test
    void indexesAndReturnsJson() {
        s.succeed(
                "FT.CREATE j ON JSON SCHEMA $.name AS name TEXT $.tags[*] AS tags TAG $.open AS open TAG $.n AS n NUMERIC");
        String document = "{\"name\":\"Hut\",\"tags\":[\"a,b\",\"c\"],\"open\":true,\"n\":[7,0.1]}";
        s.succeed("JSON.SET j1 $ ?", document);
        s.succeed("JSON.SET j2 $ ?", "{\"name\":5}");
        assertEquals("[1, j1, [$, " + document + "]]", s.text("FT.SEARCH j ?", "@tags:{a\\,b} @open:{true} @n:[7 7]"));
        assertEquals(
                "[1, j1, [name, Hut, tags, a,b, open, 1, $.n, [7,0.1], last, 0.1]]",
                s.text("FT.SEARCH j * RETURN 8 name tags open $.n $.none $.n[1] AS last"));
        assertEquals(
                "[1, j1, [tags, [\"a,b\",\"c\"], $, [" + document + "]]]",
                s.text("FT.SEARCH j * RETURN 2 tags $ DIALECT 3"));
        assertEquals(
                "[+indexing failures, 1, +last indexing error, +Invalid JSON type integer in field name, +last indexing error key, $j2]",
                s.info("j", "Index Errors").toString());
    }

    @Test
    void describesAnIndexExactlyAfterEachWrite() {
        assertEquals(
                List.of(4L, 1L, 0L),
                List.of(s.info("i", "num_docs"), s.info("i", "hash_indexing_failures"), s.info("i", "indexing")));
        assertEquals(
                "[+key_type, +HASH, +prefixes, [+h], +default_score, $1]",
                s.info("i", "index_definition").toString());
        assertEquals(
                "[+identifier, +title, +attribute, +title, +type, +TEXT, +WEIGHT, $5]",
                ((List<?>) s.info("i", "attributes")).get(0).toString());
        s.succeed("DEL h1 h3");
        s.succeed("HSET h5 n 5");
        assertEquals(List.of(3L, 0L), List.of(s.info("i", "num_docs"), s.info("i", "hash_indexing_failures")));
        assertEquals("[, red]", s.text("FT.TAGVALS i tags"));
    }

    @Test
    void hidesExpiredKeysAndFieldsBeforeTheyAreDeleted() throws IOException {
        s.succeed("DEBUG SET-ACTIVE-EXPIRE 0");
        s.succeed("EXPIRE h1 1000");
        s.succeed("HEXPIRE h2 1000 FIELDS 1 tags");
        s.awaitFiles("i");
        assertEquals("h1 h2", s.keys("i", "@tags:{red}", ""));
        s.advance(1_000_001);
        assertEquals("", s.keys("i", "@tags:{red}", ""));
        assertEquals("h2", s.keys("i", "hut", ""));
        assertEquals(3L, s.info("i", "num_docs"));
        s.succeed("DEBUG SET-ACTIVE-EXPIRE 1");
    }

    @Test
    void altersAndAliasesAnIndex() {
        s.succeed("HSET h2 extra x");
        s.succeed("FT.ALIASADD a i");
        s.succeed("FT.ALTER a SCHEMA ADD extra TAG");
        assertEquals("h2", s.keys("a", "@extra:{x}", ""));
        s.succeed("FT.CREATE o PREFIX 1 o SCHEMA title TEXT");
        assertEquals("-Alias already exists", s.text("FT.ALIASADD a o"));
        s.succeed("FT.ALIASUPDATE a o");
        assertEquals("other", s.keys("a", "hut", ""));
        s.succeed("FT.ALIASDEL a");
        assertEquals("-No such index a", s.text("FT.SEARCH a *"));
    }

    @Test
    void dropsAnIndexWithOrWithoutItsKeys() {
        s.succeed("FT.DROPINDEX i");
        assertEquals(6L, s.call("DBSIZE"));
        s.fill(2500, n -> words("HSET ? n ?", "hx" + n, n % 2 == 0 ? "bad" : n));
        s.succeed("FT.CREATE i " + SCHEMA);
        assertEquals("+OK", s.text("FT.DROPINDEX i DD"));
        assertEquals(2L + 1250, s.call("DBSIZE"));
        assertEquals("[]", s.text("FT._LIST"));
    }

    @Test
    void aDropKeepsTheKeysOfTheIndexThatGetsItsAliasMeanwhile() throws IOException {
        s.fill(10_000, n -> words("HSET ? n 1", "old" + n));
        s.succeed("FT.CREATE old PREFIX 1 old SCHEMA n NUMERIC");
        s.succeed("FT.ALIASADD live old");
        Object keys = s.call("DBSIZE");
        try (RemoteSubject dropping = s.connect()) {
            dropping.send(List.<String[]>of(words("FT.DROPINDEX live DD")));
            Await.await("the first deletion", () -> !s.call("DBSIZE").equals(keys));
            s.succeed("FT.ALIASUPDATE live i");
            String reply = dropping.next().toString(); // the drop may also have ended by now
            assertTrue(reply.startsWith("-The index or its alias was changed") || reply.equals("+OK"), reply);
        }
        assertEquals("[4]", s.text("FT.SEARCH live * LIMIT 0 0"));
    }

    /** More keys are written than may be pending, while the oldest pending one cannot be read. */
    @Test
    void aScriptThatHoldsAPendingKeyDelaysNoOtherWriters() throws IOException {
        s.succeed("CONFIG SET busy-reply-threshold 10"); // SCRIPT KILL works only after it
        s.awaitFiles("i");
        // Other keys can share the lock stripe of the held key, so their writer would wait for the script.
        int stripe = stripe("held");
        List<String> others = IntStream.range(0, 3_000)
                .mapToObj(n -> "hx" + n)
                .filter(key -> stripe(key) != stripe)
                .toList();
        try (RemoteSubject holding = s.connect()) {
            s.succeed("HSET held n 1");
            holding.send(List.<String[]>of(words("EVAL ? 1 held", "redis.call('del', KEYS[1]) while true do end")));
            try {
                Await.await("the script", () -> s.text("CLIENT LIST").contains("cmd=eval"));
                s.fill(others.size(), n -> words("HSET ? n 1", others.get(n)));
            } finally {
                Await.await("the end of the script", () -> s.call("SCRIPT KILL").equals("+OK"));
                holding.next();
                s.succeed("CONFIG SET busy-reply-threshold 5000");
            }
        }
        assertEquals(List.of(5L + others.size()), s.call("FT.SEARCH i * LIMIT 0 0"));
    }

    private static int stripe(String key) {
        return Stripes.of(KeyHash.of(0, ByteText.bytes(key)));
    }

    @Test
    void seesTheWritesAndDefinitionsOfItsTransactionOrScript() {
        Stream.of(
                        "MULTI",
                        "DEL h1",
                        "FT.SEARCH i hut NOCONTENT",
                        "FT.CREATE o PREFIX 1 o SCHEMA title TEXT",
                        "HSET o2 title hut",
                        "FT.SEARCH o hut LIMIT 0 0",
                        "FT.DROPINDEX o DD",
                        "EXISTS other o2",
                        "SWAPDB 0 1",
                        "FT.SEARCH i *",
                        "SWAPDB 0 1")
                .forEach(s::succeed);
        assertEquals("[1, [1, h2], +OK, 1, [2], +OK, 0, +OK, [0], +OK]", s.text("EXEC"));
        assertEquals(
                "[1, h9, [n, 9]]",
                s.text("EVAL ? 0", "redis.call('hset', 'h9', 'n', 9) return redis.call('ft.search', 'i', '@n:[9 9]')"));
        assertEquals("i", s.text("EVAL ? 1 i", "return redis.call('ft.info', KEYS[1])[2].ok"));
    }

    @Test
    void followsTheKeyPatternsOfAUser() throws IOException {
        s.succeed("FT.CREATE o PREFIX 2 o h SCHEMA title TEXT");
        s.succeed("ACL SETUSER reader reset on nopass %R~h* +@search");
        s.succeed("ACL SETUSER narrow reset on nopass ~h ~h? ~h1* ~[h* ~o* +@search");
        String refusal = "-NOPERM User does not have the required permissions to query the index";
        try (RemoteSubject user = s.connect()) {
            user.call("AUTH", "reader", "any");
            assertEquals(List.of(4L), user.call(words("FT.SEARCH i * LIMIT 0 0")));
            assertEquals(List.of("+i"), user.call("FT._LIST"));
            Stream.of(
                            "FT.SEARCH o *",
                            "FT.AGGREGATE o *",
                            "FT.INFO o",
                            "FT.CURSOR READ o 1",
                            "FT.ALIASADD a o",
                            "FT.DROPINDEX o",
                            "FT.DROPINDEX i DD",
                            "FT.CREATE all SCHEMA a TAG")
                    .forEach(command -> assertEquals(refusal, user.call(words(command)), command));
            user.call("AUTH", "narrow", "any");
            assertEquals(refusal, user.call(words("FT.SEARCH i *")));
        }
    }

    /** The keys are large enough to be stored in rows, so that reading them needs their locks. */
    @Test
    void neverReturnsAPartOfAConcurrentTransaction() throws IOException {
        s.succeed("FT.CREATE t PREFIX 1 t SCHEMA side TAG n NUMERIC");
        s.fill(40, n -> words("HSET ? side ? n 0 pad ?", "t" + n, n % 2, "x".repeat(2100)));
        AtomicBoolean isDone = new AtomicBoolean();
        try (RemoteSubject writer = s.connect()) {
            CompletableFuture<?> writes = CompletableFuture.runAsync(() -> {
                for (int round = 1; !isDone.get(); round++) {
                    writer.call(words(
                            "EVAL ? 0 ?",
                            "for i = 0, 39 do redis.call('hset', 't' .. i, 'n', ARGV[1], 'side', (i + ARGV[1]) % 2) end",
                            round));
                }
            });
            try {
                for (int i = 0; i < 100; i++) {
                    List<?> reply = (List<?>) s.call("FT.SEARCH t @side:{1} RETURN 2 side n LIMIT 0 40");
                    List<String> contents = reply.stream()
                            .filter(List.class::isInstance)
                            .map(Object::toString)
                            .distinct()
                            .toList();
                    assertTrue(
                            reply.size() == 41
                                    && contents.size() == 1
                                    && contents.get(0).startsWith("[$side, $1, "),
                            reply::toString);
                }
            } finally {
                isDone.set(true);
                writes.join();
            }
        }
    }
}
