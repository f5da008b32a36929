package io.cairn.server.search.index;

import static io.cairn.server.search.index.Docs.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests searches and readiness while an index is built. */
final class IndexAvailabilityIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node start() throws IOException {
        return testbed.add(Program.IN_PROCESS, "--search-timeout", "0").start();
    }

    @Test
    void theFormerIndexAnswersForItsFieldsAlsoAfterARestart() throws IOException {
        Node node = start();
        Docs docs = new Docs(node).write(0, 1100, "red").create().awaitIndexed();
        docs.scheduler().hold(Docs.INDEXER);
        docs.line("FT.ALTER docs SCHEMA ADD size NUMERIC");
        docs.line("FT.ALTER docs SKIPINITIALSCAN SCHEMA ADD note TEXT");
        docs.line("HSET doc:0 colour blue size 7");
        docs.assertCount(1099, "red");
        assertEquals("[1, doc:0, [size, 7]]", docs.line("FT.SEARCH docs @text:word0 RETURN 1 size"));
        assertEquals("[blue, red]", docs.line("FT.TAGVALS docs colour"));
        assertContains("1100", docs.line("FT.AGGREGATE docs * GROUPBY 0 REDUCE COUNT 0"));
        assertTrue(docs.line("FT.INFO docs").matches(".*note.*num_docs, 1100,.* indexing, 1,.*"));
        docs.text("CONFIG", "SET", "search-timeout", 1);
        for (String query : List.of(
                "SEARCH docs @note:x",
                "SEARCH docs word0",
                "SEARCH docs -word*",
                "SEARCH docs * SORTBY size",
                "AGGREGATE docs * GROUPBY 1 @size")) {
            assertContains("INDEXING", docs.line("FT." + query + " TIMEOUT 0"));
        }

        node.stop();
        node.start("--min-free-disk-bytes", Long.toString(1L << 60)); // which pauses the build
        docs.assertCount(1099, "red");
        assertContains("predecessor=1", docs.text("INFO", "search"));
        docs.text("CONFIG", "SET", "min-free-disk-bytes", 0);
        docs.pollIndexed().awaitIndexed();
        assertEquals("[1, doc:0]", docs.reply("FT.SEARCH", "docs", "@size:[7 7]", "NOCONTENT"));
        assertEquals(1, docs.directories().size());
    }

    @Test
    void aBuildResumesAfterARestartAndMissesNoWrite() throws IOException {
        Node node = start();
        Docs docs = new Docs(node).write(1000, 3000, "red");
        docs.scheduler().hold(Docs.INDEXER);
        docs.create().scheduler().runRound(Docs.INDEXER);
        docs.write(2990, 3000, "blue").scheduler().runRound(Docs.INDEXER);
        assertContains("state=building", docs.text("INFO", "search"));
        docs.write(1000, 1010, "blue").text("DEL", "doc:1010", "doc:2999");
        node.stop();
        node.start();
        docs.assertCount(1979, "red");
        docs.assertCount(19, "blue");
        docs.assertBuilds(0);
    }

    @Test
    void aBuildOvertakesAnImportOfKeysThatItHasYetToScan() throws IOException {
        Docs docs = new Docs(start()).write(10_000, 12_000, "red");
        docs.scheduler().hold(Docs.INDEXER);
        docs.create().scheduler().runRound(Docs.INDEXER);
        for (int from = 12_000; from < 15_000; from += 1000) {
            docs.write(from, from + 1000, "red").scheduler().runRound(Docs.INDEXER);
        }
        assertContains("state=ready", docs.text("INFO", "search"));
        docs.assertCount(5000, "red");
    }

    @Test
    void aReplicaIsUnreadyForTheIndexesOfAResyncButNotForANewOrFailedOne() throws IOException {
        Node first = start();
        Node second = start();
        Docs primary = new Docs(first).write(0, 10, "red").create();
        Docs replica = new Docs(second);
        replica.scheduler().hold(Docs.INDEXER);
        replica.follow(first);
        replica.awaitInSyncWith(primary);
        assertContains("code=index_loading", replica.text("INFO", "health"));
        assertContains("ready:0", replica.text("INFO", "health"));
        replica.awaitIndexed().awaitReply("ready:1", "INFO", "health");

        primary.line("FT.CREATE later SCHEMA colour TAG");
        primary.line("FT.ALTER docs SCHEMA ADD size NUMERIC");
        replica.awaitInSyncWith(primary);
        assertEquals(2, replica.number("search_indexes_building"));
        assertContains("ready:1", replica.text("INFO", "health"));

        second.stop();
        second.startAsReplicaOf(first).awaitReply("ready:1", "INFO", "health");
        assertEquals(0, replica.number("search_indexes_building"));

        second.stop();
        LocalFiles.deleteRecursively(second.directory().resolve("search"));
        Files.createFile(second.directory().resolve("search"));
        second.startAsReplicaOf(first).awaitAll(List.of("ready:1", "code=index_failed"), "INFO", "health");
    }
}
