package io.cairn.server.search.request;

import static io.cairn.server.search.request.SearchServer.words;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.RemoteSubject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests the protocols and cursors of FT.AGGREGATE. Its rules are tested in the search module. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class AggregateIT {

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
    void limitsOnlySortedRowsByDefault() throws IOException {
        s.fill(30, n -> words("HSET ? n ?", "k" + n, n));
        assertEquals(31, ((List<?>) s.call("FT.AGGREGATE i * LOAD 1 n")).size());
        assertEquals(11, ((List<?>) s.call("FT.AGGREGATE i * SORTBY 1 @n")).size());
        assertEquals("[9, [n, 21]]", s.text("FT.AGGREGATE i * FILTER @n>20 SORTBY 1 @n LIMIT 0 1"));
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
        s.server.scheduler().runRound("search-upkeep");
        assertTrue(s.info("other", "cursor_stats").toString().contains("global_total, 0"));
        s.succeed("FT.AGGREGATE i * WITHCURSOR COUNT 1");
        s.succeed("FT.DROPINDEX i");
        s.server.scheduler().runRound("search-upkeep");
        assertTrue(s.info("other", "cursor_stats").toString().contains("global_total, 0"));
    }

    @Test
    void aCursorOutlivesTheFilesOfAnAlteredIndex() throws IOException {
        s.fill(8, n -> words("HSET ? kind a", "k" + n));
        s.awaitFiles("i");
        List<String> rows = new ArrayList<>();
        long id = collect(s.call("FT.AGGREGATE i @kind:{a} WITHCURSOR COUNT 2 LOAD 1 __key"), rows);
        for (String field : List.of("first", "second")) {
            s.succeed("FT.ALTER i SCHEMA ADD ? TAG", field);
            s.awaitFiles("i");
            s.server.scheduler().runRound("search-upkeep");
            s.server.awaitIdle();
            assertEquals(id, collect(s.call("FT.CURSOR READ i ?", id), rows));
        }
        assertEquals(List.of("k0", "k1", "k2", "k3", "k4", "k5"), rows);
        fill();
        assertEquals("-Cursor not found, id: " + id, s.text("FT.CURSOR READ i ?", id));
    }
}
