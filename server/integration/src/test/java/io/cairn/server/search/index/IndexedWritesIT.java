package io.cairn.server.search.index;

import static io.cairn.server.search.index.Docs.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.wal.Pin;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that an index follows the keyspace of a running server. */
final class IndexedWritesIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Docs start(String... directives) throws IOException {
        return new Docs(testbed.closeLater(RunningServer.start(directives)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void aSearchSeesEveryEarlierWrite(String engine) throws IOException {
        Docs docs = start("--engine", engine).write(0, 10, "red").create().awaitIndexed();
        docs.text("HSET", "doc:0", "colour", "blue"); // changes no meta row
        docs.text("DEL", "doc:1");
        docs.text("RENAME", "doc:2", "other");
        docs.text("SET", "doc:3", "string");
        docs.text("MOVE", "doc:4", 1);
        docs.text("COPY", "doc:0", "doc:copy");
        docs.text("COPY", "doc:0", "doc:5", "DB", 1);
        try (RespClient client = docs.connect()) {
            client.succeed("MULTI");
            client.succeed("HSET", "doc:6", "colour", "blue");
            client.succeed(Docs.counting("blue"));
            client.succeed(Docs.counting("red"));
            assertEquals("[0, [3], [4]]", Endpoint.format(client.call("EXEC")));
        }
        String script =
                "redis.call('DEL', KEYS[1]) return redis.call('FT.SEARCH', 'docs', '@colour:{red}', 'LIMIT', 0, 0)";
        assertEquals("[3]", docs.reply("EVAL", script, 1, "doc:7"));
        for (int pass = 0; pass < 2; pass++) { // from the pending keys, and then from the files
            docs.assertCount(3, "red");
            docs.assertCount(3, "blue");
            docs.awaitIndexed();
        }
        docs.assertBuilds(1);
    }

    @Test
    void aSearchFindsNothingThatHasExpired() throws IOException {
        TestClock clock = TestClock.running();
        Docs docs = new Docs(testbed.closeLater(RunningServer.start(clock)));
        docs.text("DEBUG", "SET-ACTIVE-EXPIRE", 0);
        docs.write(0, 6, "red");
        docs.text("EXPIRE", "doc:0", 3600);
        docs.text("HEXPIRE", "doc:1", 3600, "FIELDS", 1, "colour");
        docs.text("EXPIRE", "doc:2", 3600);
        docs.create().awaitIndexed();
        docs.text("PERSIST", "doc:2");
        docs.text("EXPIRE", "doc:3", 3600);
        docs.assertCount(6, "red");
        clock.stepWall(7_200_000);
        docs.assertCount(3, "red");
        assertEquals("6", docs.reply("DBSIZE"));
        docs.text("DEBUG", "SET-ACTIVE-EXPIRE", 1);
        docs.scheduler().awaitIdle("janitor");
        assertEquals("4", docs.reply("DBSIZE"));
        docs.awaitIndexed().assertCount(3, "red");
    }

    @Test
    void followsSwapsAndIsDroppedByAFlushOfItsDatabase() throws IOException {
        RunningServer server = testbed.closeLater(RunningServer.start());
        Docs docs = new Docs(server).write(0, 5, "red").create().awaitIndexed();
        assertEquals(-1, Pin.lastReplica(server.context().keyspace().wal().pins()), "an index is no replica");
        try (RespClient other = docs.connect()) {
            other.succeed("SELECT", 1);
            other.succeed("HSET", "doc:0", "colour", "green");
            other.succeed("FLUSHDB");
            other.succeed("HSET", "doc:0", "colour", "blue");
            other.succeed("SWAPDB", 1, 2);
        }
        docs.assertCount(5, "red");
        docs.assertBuilds(1);
        docs.text("SWAPDB", 0, 2);
        docs.assertCount(0, "red");
        docs.assertCount(1, "blue");
        docs.awaitIndexed().text("SWAPDB", 0, 2);
        docs.assertCount(5, "red");

        docs.text("FLUSHDB");
        assertEquals("[]", docs.reply("FT._LIST"));
        assertTrue(server.context().indexes().listener() == null);
        server.scheduler().awaitIdle(Docs.INDEXER);
        assertFalse(Files.exists(server.directory().resolve("search")));
        docs.create().assertCount(0, "red");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--engine memory --wal no --maxmemory 1mb", "--engine rocksdb --maxdisk 1mb"})
    void findsNoEvictedKey(String directives) throws IOException {
        Docs docs = start((directives + " --maxmemory-policy allkeys-random").split(" ", -1));
        docs.create();
        Random random = new Random(1);
        byte[] padding = new byte[16 << 10];
        for (int i = 0; i < 200; i++) {
            random.nextBytes(padding);
            docs.text("HSET", "doc:" + i, "colour", "red", "padding", padding);
            if (i == 40) {
                docs.awaitIndexed();
            }
        }
        Await.await("keys are evicted", () -> !docs.text("INFO", "stats").contains("evicted_keys:0"));
        try (RespClient client = docs.connect()) {
            client.succeed("MULTI");
            client.succeed("DBSIZE");
            client.succeed(Docs.counting("red"));
            List<Object> replies = client.list("EXEC");
            assertEquals(List.of(replies.get(0)), replies.get(1));
        }
    }

    /** The keys are moved between two colours during the build, so an answer has all of them or is partial. */
    @Test
    void aBuildGivesNoPartialAnswerAndMissesNoWrite() throws IOException {
        int keys = 8000;
        Docs docs = start("--search-timeout", "1").write(0, keys, "red").create();
        CompletableFuture<Void> writes = CompletableFuture.runAsync(() -> {
            try {
                docs.write(0, keys / 2, "blue");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        Await.await("the build and the writes end", () -> {
            String reply = docs.reply("FT.SEARCH", "docs", "@colour:{red|blue}", "LIMIT", 0, 0, "TIMEOUT", 0);
            assertTrue(reply.equals("[" + keys + "]") || reply.matches(".*INDEXING .* [0-9]+ % done.*"), reply);
            assertTrue(docs.number("search_pending_keys") < 2048 + 1000, "writers wait for the indexer");
            return writes.isDone() && !reply.contains("INDEXING");
        });
        writes.join();
        docs.text("CONFIG", "SET", "search-timeout", 0);
        docs.awaitIndexed().assertCount(keys / 2, "red");
        docs.assertCount(keys / 2, "blue");
        docs.assertBuilds(1);
        assertFalse(docs.text("INFO", "health").contains("index_"));
        assertContains("search_failures:0", docs.text("INFO", "search"));
    }
}
