package io.cairn.server.search.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests SKIPINITIALSCAN. */
final class InitialScanTest extends SearchNode {
    private void assertRefused(String part, String command) {
        String reply = text(command);
        assertTrue(reply.startsWith("-ERR") && reply.contains(part), reply);
    }

    @Test
    void createsAnIndexOnlyIfNoKeyWouldBeSkipped() throws IOException {
        succeed("HSET old:1 n 1");
        succeed("HSET new:invalid n word");
        succeed("SET new:string 1");
        assertRefused("keys to skip", "FT.CREATE i SKIPINITIALSCAN SCHEMA n NUMERIC");
        assertRefused("keys to skip", "FT.CREATE i PREFIX 2 new: old: skipinitialscan SCHEMA n NUMERIC");
        assertEquals("[]", text("FT._LIST"));

        create("i PREFIX 2 SKIPINITIALSCAN new: SKIPINITIALSCAN LANGUAGE english SCHEMA n NUMERIC");
        succeed("HSET new:1 n 1");
        succeed("HSET SKIPINITIALSCAN n 2");
        assertEquals(List.of("new:1", "SKIPINITIALSCAN"), keys("i * SORTBY n"));
    }

    @Test
    void addsAFieldOnlyIfNoKeyWouldBeSkipped() throws IOException {
        create("i SCHEMA n NUMERIC");
        succeed("HSET k n 1 note word");
        for (String field : List.of("note TEXT", "note NUMERIC", "other TAG INDEXMISSING")) {
            assertRefused("keys to skip", "FT.ALTER i SKIPINITIALSCAN SCHEMA ADD " + field);
        }
        succeed("FT.ALTER i SKIPINITIALSCAN SCHEMA ADD other TAG");
    }

    @Test
    void checksALimitedNumberOfKeys() {
        succeed("MSET " + IntStream.range(0, 12_000).mapToObj(n -> n + " v").collect(Collectors.joining(" ")));
        assertRefused("too many keys", "FT.CREATE i SKIPINITIALSCAN SCHEMA n NUMERIC");
        succeed("FT.CREATE i PREFIX 1 1 SKIPINITIALSCAN SCHEMA n NUMERIC");
    }

    @Test
    void anIndexThatWasNotCheckedAnswersButDeletesNoKeys() throws IOException {
        succeed("HSET old n 1");
        replay("i", "SKIPINITIALSCAN SCHEMA n NUMERIC");
        awaitFiles();
        assertEquals(List.of("old"), keys("i *"));
        succeed("FT.ALTER i SCHEMA ADD other TAG");
        assertRefused("DD could delete", "FT.DROPINDEX i DD");
        succeed("FT.DROPINDEX i");
        assertEquals("1", text("EXISTS old"));
    }
}
