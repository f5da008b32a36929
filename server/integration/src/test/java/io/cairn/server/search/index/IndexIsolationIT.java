package io.cairn.server.search.index;

import static io.cairn.server.search.index.Docs.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.platform.threads.TaskScheduler;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests who waits for an index that is behind, and which writes cause it no work. */
final class IndexIsolationIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final TestClock clock = TestClock.running();

    private Docs start() throws IOException {
        return new Docs(testbed.closeLater(RunningServer.start(clock, "--search-timeout", "0")));
    }

    /** Writes keys in one commit, which no backlog interrupts. */
    private static void writeAtOnce(Docs docs, int count) throws IOException {
        docs.text(
                "EVAL",
                "for i = 1, ARGV[1] do redis.call('HSET', 'doc:many' .. i, 'colour', 'grey') end return 0",
                0,
                count);
    }

    @Test
    void onlyAWriteThatAddsToAFullBacklogWaits() throws IOException {
        Docs docs = start().write(0, 3, "red").create();
        docs.line("FT.CREATE notes PREFIX 1 note: SCHEMA colour TAG");
        TaskScheduler.Hold indexer = docs.awaitIndexed().scheduler().hold(Docs.INDEXER);
        writeAtOnce(docs, 2048);
        try (RespClient plain = docs.connect();
                RespClient script = docs.connect();
                RespClient transaction = docs.connect();
                RespClient other = docs.connect()) {
            plain.send("HSET", "doc:0", "colour", "blue");
            script.send(
                    "EVAL", "redis.call('HSET', 'doc:1', 'colour', 'blue') return redis.call('INCR', 'scripts')", 0);
            transaction.succeed("MULTI");
            transaction.succeed("INCR", "transactions");
            transaction.succeed("DEL", "doc:2");
            transaction.succeed("SWAPDB", 2, 3); // which makes it exclusive
            transaction.send("EXEC");
            for (RespClient waiting : List.of(plain, script, transaction)) {
                waiting.flush();
            }
            for (String write : List.of(
                    "SET session 1",
                    "SET doc:string 1",
                    "HSET note:1 colour red",
                    "HINCRBY doc:0 views 1",
                    "EXPIRE doc:0 3600",
                    "SELECT 1",
                    "HSET doc:0 colour green",
                    "SET brief 1 EX 1")) {
                other.succeed((Object[]) write.split(" ", -1));
            }
            clock.advance(60_000);
            docs.scheduler().awaitIdle("janitor");
            assertEquals(1L, other.call("DBSIZE"));
            assertContains("code=index_backlog", docs.text("INFO", "health"));
            docs.assertCount(3, "red");

            indexer.close();
            assertEquals(
                    "[0, 1, [1, 1, OK]]",
                    Endpoint.format(List.of(plain.receive(), script.receive(), transaction.receive())));
        }
        docs.awaitIndexed().assertCount(2, "blue");
        clock.advance(60_000);
        assertFalse(docs.text("INFO", "health").contains("index_"));
    }

    @Test
    void aReplicaAppliesTheStreamWhileItsSearchesFail() throws IOException {
        Node first = testbed.add(Program.IN_PROCESS).start();
        Docs primary = new Docs(first).create();
        Docs replica = start();
        replica.follow(first);
        replica.awaitInSyncWith(primary);
        TaskScheduler.Hold indexer = replica.awaitIndexed().scheduler().hold(Docs.INDEXER);
        writeAtOnce(primary, 5000);
        primary.text("SET", "later", 1);
        replica.awaitReply("1", "GET", "later");
        replica.text("CONFIG", "SET", "search-timeout", 1);
        assertContains("INDEXING Index docs is catching up", replica.reply(Docs.counting("grey")));
        replica.text("CONFIG", "SET", "search-timeout", 0);
        indexer.close();
        replica.assertCount(5000, "grey");
    }

    /** The names of each commit exceed the replica's heap for pending keys. */
    @Test
    @Tag("full")
    void aReplicaThatExceedsItsBacklogCatchesUpFromTheWal() throws IOException {
        Node first = testbed.add(Program.IN_PROCESS).start();
        Docs primary = new Docs(first).create();
        Docs replica = new Docs(testbed.add(Program.CAIRN.withOptions("-Xmx48m"), "--search-timeout", "0")
                .startAsReplicaOf(first));
        replica.awaitInSyncWith(primary);
        replica.pollIndexed();
        for (String colour : List.of("red", "green", "blue")) {
            primary.text(
                    "EVAL",
                    "for i = 1, 5000 do redis.call('HSET', ARGV[1] .. i, 'colour', ARGV[2]) end return 0",
                    0,
                    "doc:" + "k".repeat(800),
                    colour);
        }
        primary.write(0, 10, "red");
        replica.awaitInSyncWith(primary);
        replica.assertCount(5000, "blue");
        replica.assertCount(10, "red");
        replica.assertBuilds(1);
        assertTrue(replica.number("search_wal_read_bytes") > 0);
    }

    /** The sizes give a short row, a long row, and rows of their own. */
    @ParameterizedTest
    @ValueSource(strings = {"HASH", "JSON"})
    void aWriteThatChangesNoIndexedValueWritesNoDocument(String type) throws IOException {
        Docs docs = start();
        boolean isJson = type.equals("JSON");
        List<Integer> sizes = List.of(10, 1000, 50_000);
        docs.text("DEBUG", "SET-ACTIVE-EXPIRE", 0);
        for (int size : sizes) {
            String text = "x".repeat(size);
            docs.line(
                    isJson
                            ? "JSON.SET " + size + " $ {\"views\":0,\"text\":\"" + text + "\"}"
                            : "HSET " + size + " views 0 text " + text);
            docs.text("EXPIRE", size, 100);
        }
        docs.text("COPY", 10, "untouched"); // keeps the first segment, so that any new document adds to max_doc_id
        docs.text("PERSIST", "untouched");
        docs.line("FT.CREATE docs ON " + type + " SCHEMA " + (isJson ? "$.text" : "text") + " AS text TEXT");
        docs.awaitIndexed().scheduler().hold(Docs.INDEXER);
        for (int size : sizes) {
            docs.text("EXPIRE", size, 1000);
        }
        assertEquals(0, docs.number("search_pending_keys"));
        clock.advance(20_000);
        docs.awaitIndexed();
        clock.advance(200_000);
        assertContains("num_docs, 4, max_doc_id, 4,", docs.line("FT.INFO docs"));

        for (int size : sizes) {
            docs.line(isJson ? "JSON.NUMINCRBY " + size + " $.views 1" : "HINCRBY " + size + " views 1");
        }
        assertEquals(isJson ? 3 : 0, docs.number("search_pending_keys"));
        assertContains("num_docs, 4, max_doc_id, 4,", docs.awaitIndexed().line("FT.INFO docs"));

        docs.text("PERSIST", 1000);
        clock.advance(1_000_000);
        for (int pass = 0; pass < 2; pass++) {
            assertEquals("[2]", docs.line("FT.SEARCH docs * LIMIT 0 0"));
            docs.awaitIndexed();
        }
        assertContains("num_docs, 2, max_doc_id, 4,", docs.line("FT.INFO docs"));
    }

    @Test
    @Tag("full")
    void searchesAgreeWithTheKeysThroughRandomExpiryTimesAndRecoveries() throws IOException {
        Random random = new Random(1);
        TestClock stopped = TestClock.stopped(1_800_000_000_000L);
        RunningServer server = testbed.closeLater(RunningServer.start(stopped, "--search-timeout", "0"));
        Docs docs = new Docs(server).create().awaitIndexed();
        docs.text("DEBUG", "SET-ACTIVE-EXPIRE", 0);
        docs.scheduler().hold(Docs.INDEXER);
        String count =
                "local n = 0 for i = 0, 11 do if redis.call('HGET', 'doc:' .. i, 'colour') == 'red' then n = n + 1 end end return {n}";
        try (RespClient client = docs.connect()) {
            for (int step = 0; step < 600; step++) {
                String key = "doc:" + random.nextInt(12);
                switch (random.nextInt(12)) {
                    case 0, 1 -> client.succeed("HSET", key, "colour", random.nextInt(4) > 0 ? "red" : "blue");
                    case 2 -> client.succeed("HSET", key, "padding", "x".repeat(1 << random.nextInt(14)));
                    case 3, 4, 5 -> client.succeed("EXPIRE", key, 1 + random.nextInt(60));
                    case 6 -> client.succeed("PERSIST", key);
                    case 7 -> client.succeed("HDEL", key, random.nextBoolean() ? "colour" : "padding");
                    case 8 -> client.call("RENAME", key, "doc:" + random.nextInt(12));
                    case 9 -> stopped.advance(random.nextInt(12_000));
                    default -> docs.scheduler().runRound(Docs.INDEXER);
                }
                if (step % 100 == 99) { // reopens the last commit, as after a crash
                    docs.scheduler().runRound(Docs.UPKEEP);
                    ((Indexes) server.context().indexes().listener())
                            .all()
                            .get(0)
                            .pending()
                            .outdate();
                    docs.awaitIndexed();
                }
                assertEquals(client.call("EVAL_RO", count, 0), client.call(Docs.counting("red")), "step " + step);
            }
        }
        docs.assertBuilds(1);
    }

    @Test
    void onlyIndexedBytesFillTheBacklog() throws IOException {
        Docs docs = start().create();
        docs.line("FT.CREATE steps ON JSON PREFIX 1 step: SCHEMA $.thread AS thread TAG");
        docs.awaitIndexed();
        assertFalse(healthAfterLargeDocuments(docs, "state").contains("code=index_backlog"));
        assertContains("code=index_backlog", healthAfterLargeDocuments(docs, "thread"));
    }

    /** Lets the indexer see some documents with one long member, and then writes many while it is held. */
    private String healthAfterLargeDocuments(Docs docs, String member) throws IOException {
        String script = "for i = 1, ARGV[1] do redis.call('JSON.SET', 'step:' .. i, '$', ARGV[2]) end return 0";
        String document = "{\"" + member + "\":\"" + "x".repeat(100_000) + "\"}";
        docs.text("EVAL", script, 0, 30, document);
        docs.scheduler().awaitIdle(Docs.INDEXER);
        TaskScheduler.Hold indexer = docs.scheduler().hold(Docs.INDEXER);
        docs.text("EVAL", script, 0, 90, document);
        clock.advance(60_000);
        String health = docs.text("INFO", "health");
        indexer.close();
        docs.scheduler().awaitIdle(Docs.INDEXER);
        return health;
    }
}
