package io.cairn.server.search.index;

import static io.cairn.server.search.index.Docs.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.types.IndexDefinitions;
import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.SmallDisk;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexCommit;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.NIOFSDirectory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an index through crashes, corruption, a full disk and a restore. */
final class IndexRecoveryIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node add(Program program, String... directives) throws IOException {
        return testbed.add(program, "--search-timeout", "0").with(directives);
    }

    @Test
    void isLoadedOnDemandAndCatchesUpFromTheWalAfterAKill() throws IOException {
        Path classes = testbed.directory().resolve("classes.txt");
        Node node = add(Program.CAIRN);
        node.wrap(List.of("env", "JAVA_TOOL_OPTIONS=-Xlog:class+load:file=" + classes));
        Docs docs = new Docs(node.start()).write(0, 100, "red");
        docs.text("INFO", "everything");
        docs.text("INFO", "health");
        docs.text("FT._LIST");
        assertContains("No such index", docs.reply(Docs.counting("red")));
        for (String name : List.of(" org.apache.lucene.", " io.cairn.server.search.")) {
            assertFalse(Files.readString(classes).contains(name), name);
        }
        docs.create().pollIndexed();
        assertTrue(Files.readString(classes).contains(" org.apache.lucene."));

        docs.write(50, 400, "blue").text("RENAME", "doc:0", "other");
        node.kill();
        node.start();
        docs.assertCount(49, "red");
        docs.assertCount(350, "blue");
        docs.assertBuilds(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"yes", "no"})
    @RotatedArguments(oneIn = 2)
    void survivesARestartOfTheMemoryEngine(String wal) throws IOException {
        Node node = add(Program.IN_PROCESS, "--engine", "memory", "--wal", wal);
        Docs docs = new Docs(node.start()).write(0, 10, "red").create().awaitIndexed();
        docs.write(0, 3, "blue").text("SAVE");
        node.stop();
        node.start();
        docs.assertCount(7, "red");
        docs.assertBuilds(wal.equals("yes") ? 0 : 1);
    }

    @Test
    void catchesUpAfterTheStorageIsReopened() throws IOException {
        Node node = add(Program.IN_PROCESS).start();
        Docs docs = new Docs(node).write(0, 10, "red").create().awaitIndexed();
        docs.write(0, 3, "blue");
        node.server().context().keyspace().status().stopWrites("a test", new IOException("injected"));
        docs.assertCount(7, "red");
        Await.await(
                "writes resume",
                () -> docs.reply("HSET", "doc:3", "colour", "blue").equals("0"));
        docs.assertCount(6, "red");
        docs.assertCount(4, "blue");
        docs.assertBuilds(1);
    }

    private static void flip(Path file, long at) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(at);
            int value = bytes.read();
            bytes.seek(at);
            bytes.write(value ^ 1);
        }
    }

    /** Lucene verifies a commit file when it opens it, but a segment only on request. */
    @ParameterizedTest
    @ValueSource(strings = {"segments_", ".cfs"})
    @RotatedArguments(oneIn = 2)
    void isRebuiltIfAFileIsCorrupt(String name) throws IOException {
        Node node = add(Program.IN_PROCESS).start();
        Docs docs = new Docs(node).write(0, 500, "red").create().awaitIndexed();
        node.stop();
        Path file = LiveDirectory.files(node.directory().resolve("search")).stream()
                .filter(path -> path.getFileName().toString().contains(name))
                .max(Comparator.naturalOrder())
                .orElseThrow();
        flip(file, Files.size(file) / 2);
        node.start();
        docs.write(0, 1, "blue");
        docs.scheduler().awaitIdle(Docs.INDEXER);
        docs.scheduler().awaitIdle(Docs.UPKEEP);
        docs.awaitIndexed().assertBuilds(1);
        assertEquals(1, docs.number("search_failures"));
        docs.assertCount(499, "red");
        assertEquals("500", docs.reply("DBSIZE"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aScrubOrTheDailyCheckFindsCorruptionUnderARunningServer(boolean scrubs) throws IOException {
        TestClock clock = TestClock.running();
        Docs docs = new Docs(testbed.closeLater(RunningServer.start(clock, "--scrub-period-seconds", "0")));
        docs.write(0, 500, "red").create().awaitIndexed();
        Path file = docs.directories().get(0).resolve("_0.cfs");
        flip(file, Files.size(file) / 2);
        docs.awaitIndexed().assertBuilds(1);
        if (scrubs) {
            docs.text("SCRUB");
            docs.scheduler().awaitIdle("scrub");
        } else {
            clock.advance(TimeUnit.DAYS.toMillis(1));
            docs.scheduler().awaitIdle(Docs.UPKEEP);
        }
        docs.awaitIndexed().assertBuilds(2);
        docs.assertCount(500, "red");
    }

    @Test
    void allIndexesCatchUpInOnePassOverTheWal() throws IOException {
        Node node = add(Program.IN_PROCESS).start();
        Docs docs = new Docs(node).create();
        for (int i = 0; i < 10; i++) {
            docs.line("FT.CREATE tenant" + i + " PREFIX 1 doc:" + i + " SCHEMA colour TAG");
        }
        docs.awaitIndexed().scheduler().hold(Docs.INDEXER);
        docs.write(0, 100, "red");
        long walBytes = Long.parseLong(docs.field("master_repl_offset"));
        node.stop();
        node.start();
        docs.awaitIndexed().assertCount(100, "red");
        for (int i = 1; i < 10; i++) {
            assertEquals("[11]", docs.line("FT.SEARCH tenant" + i + " * LIMIT 0 0"));
        }
        docs.assertBuilds(0);
        long readBytes = docs.number("search_wal_read_bytes");
        assertTrue(readBytes > 0 && readBytes <= walBytes, readBytes + " of " + walBytes);
    }

    @Test
    void unreadableDefinitionsDeleteNoFiles() throws IOException {
        Node node = add(Program.IN_PROCESS).start();
        Docs docs = new Docs(node).write(0, 10, "red").create().awaitIndexed();
        List<Path> directories = docs.directories();
        CommittableBatch batch = new CommittableBatch(node.server().context(), true);
        batch.exclusively(() -> batch.rows().put(Family.SYSTEM, new byte[] {SystemRows.INDEX, 'x'}, new byte[] {-1}));
        docs.text("SET", "after", "it");
        node.stop();
        node.start();
        docs.scheduler().awaitIdle(Docs.INDEXER);
        assertContains("unknown format", docs.reply("FT._LIST"));
        assertEquals(directories, docs.directories());
    }

    @Test
    void theFilesOfAnEarlierVersionAnswerUntilTheyAreReplaced() throws IOException {
        Node node = add(Program.IN_PROCESS).start();
        Docs docs = new Docs(node).write(0, 10, "red").create().awaitIndexed();
        Path current = docs.directories().get(0);
        IndexDefinition definition =
                IndexDefinitions.all(node.server().context().keyspace().store()).get(0);
        node.stop();
        setCommitFormat(Files.move(current, current.resolveSibling(Index.id(definition, 1))), 1);

        node.start("--min-free-disk-bytes", Long.toString(1L << 60)); // which pauses the build
        docs.text("DEL", "doc:0");
        docs.assertCount(9, "red");
        assertContains("state=building", docs.text("INFO", "search"));
        docs.text("CONFIG", "SET", "min-free-disk-bytes", 0);
        docs.pollIndexed().awaitIndexed().assertCount(9, "red");
        assertEquals(List.of(current), docs.directories());
    }

    @Test
    void slopAcrossFieldsWaitsForTheFilesOfAnEarlierVersionToBeReplaced() throws IOException {
        Node node = add(Program.IN_PROCESS).start();
        Docs docs = new Docs(node).write(0, 1, "red");
        docs.line("FT.CREATE docs SCHEMA colour TEXT text TEXT");
        Path current = docs.awaitIndexed().directories().get(0);
        IndexDefinition definition =
                IndexDefinitions.all(node.server().context().keyspace().store()).get(0);
        node.stop();
        Files.move(current, current.resolveSibling(Index.id(definition, 2)));

        node.start("--min-free-disk-bytes", Long.toString(1L << 60)); // which pauses the build
        Object[] slop = {"FT.SEARCH", "docs", "red word0", "SLOP", 0, "NOCONTENT"};
        assertEquals("[1, doc:0]", docs.reply("FT.SEARCH", "docs", "red word0", "NOCONTENT"));
        assertContains("paused", docs.reply(slop));
        docs.text("CONFIG", "SET", "min-free-disk-bytes", 0);
        assertEquals("[1, doc:0]", docs.pollIndexed().awaitIndexed().reply(slop));
        assertEquals(List.of(current), docs.directories());
    }

    @Test
    @Tag("full")
    void aKeyThatTheHeapCannotAffordIsReportedAndIndexedWithALargerHeap() throws IOException {
        Node node = add(Program.CAIRN.withOptions("-Xmx48m")).start();
        Docs docs = new Docs(node).create();
        String words = IntStream.range(0, 450_000)
                .mapToObj(i -> Integer.toString(i, Character.MAX_RADIX))
                .collect(Collectors.joining(" "));
        docs.text("HSET", "doc:affordable", "text", words.substring(0, 550_000));
        docs.text("HSET", "doc:large", "colour", "red", "text", words);
        assertContains("unaffordable_keys=1", docs.pollIndexed().text("INFO", "search"));
        assertContains("severity=critical,code=index_incomplete", docs.text("INFO", "health"));
        docs.assertCount(1, "red");
        assertContains("in field text of the key doc:large", docs.line("FT.SEARCH docs abc NOCONTENT"));
        node.stop();
        node.program(Program.CAIRN.withOptions("-Xmx128m")).start();
        assertEquals("[2]", docs.line("FT.SEARCH docs abc LIMIT 0 0"));
        assertContains("unaffordable_keys=0", docs.pollIndexed().text("INFO", "search"));
        docs.assertBuilds(0);
    }

    /** The current format shows that rewriting the commit does not itself cause a rebuild. */
    @ParameterizedTest
    @CsvSource({"4,0", "5,1"})
    void isRebuiltIfItsCommitHasAnotherFormat(int format, int builds) throws IOException {
        Node node = add(Program.IN_PROCESS).start();
        Docs docs = new Docs(node).write(0, 10, "red").create().awaitIndexed();
        node.stop();
        Path file = LiveDirectory.files(node.directory().resolve("search")).get(0);
        setCommitFormat(file.getParent(), format);
        node.start();
        docs.assertCount(10, "red");
        docs.assertBuilds(builds);
        assertEquals(0, docs.number("search_failures"));
    }

    /** Replaces all commits of an index with a copy of the latest one that names the given format. */
    private static void setCommitFormat(Path index, int format) throws IOException {
        try (Directory files = new NIOFSDirectory(index)) {
            List<IndexCommit> replaced = DirectoryReader.listCommits(files);
            SegmentInfos commit = SegmentInfos.readLatestCommit(files);
            String point = commit.getUserData().get("cairn");
            commit.setUserData(Map.of("cairn", format + point.substring(point.indexOf(' '))), true);
            commit.commit(files);
            for (IndexCommit each : replaced) {
                files.deleteFile(each.getSegmentsFileName());
            }
        }
    }

    @Test
    void aFailedIndexIsReportedAndDoesNotStopWrites() throws IOException {
        int metricsPort = FreePort.find();
        Node node = add(Program.IN_PROCESS, "--metrics-port", Integer.toString(metricsPort))
                .start();
        Path obstacle = Files.createFile(node.directory().resolve("search"));
        Docs docs = new Docs(node).create();
        docs.awaitReply("severity=critical,code=index_failed", "INFO", "health");
        docs.write(0, 3000, "red");
        assertContains("is not available", docs.reply(Docs.counting("red")));
        try (InputStream page = URI.create("http://127.0.0.1:" + metricsPort + "/metrics")
                .toURL()
                .openStream()) {
            assertContains(
                    "\ncairn_search_indexes_unavailable 1\n", new String(page.readAllBytes(), StandardCharsets.UTF_8));
        }
        assertContains(
                "docs, failed",
                CommandRun.of("status", "-t", 180, "-p", node.port()).out());

        Files.delete(obstacle);
        docs.pollIndexed().assertCount(3000, "red");
        assertContains(
                "docs, ready",
                CommandRun.of("status", "-t", 180, "-p", node.port()).out());
        // Their size is read once per second.
        Await.await("the files count towards the budget", () -> docs.number("search_cache_bytes") > 0);
    }

    /** Only the index has the small file system, so the free-space check of the keyspace does not see it fill up. */
    @Test
    void anIndexWithoutSpaceDoesNotStopWritesAndCatchesUpLater() throws IOException {
        Node node = add(Program.IN_PROCESS).start();
        try (SmallDisk disk = SmallDisk.mount(testbed.directory().resolve("small"), "16m")) {
            Files.createSymbolicLink(
                    node.directory().resolve("search"),
                    Files.createDirectory(disk.root().resolve("search")));
            Docs docs = new Docs(node).write(0, 500, "red").create().awaitIndexed();
            disk.leave(0);
            docs.write(400, 3400, "blue");
            docs.awaitReply("code=index_failed", "INFO", "health");
            assertEquals("3400", docs.reply("DBSIZE"));

            disk.resize("32m");
            docs.pollIndexed().assertCount(400, "red");
            docs.assertCount(3000, "blue");
            docs.assertBuilds(1);
            node.stop();
        }
    }

    @Test
    void aBuildWaitsForDiskSpace() throws IOException {
        Node primary = add(Program.IN_PROCESS).start();
        Docs docs = new Docs(primary).write(0, 10, "red").create().awaitIndexed();
        docs.text("CONFIG", "SET", "min-free-disk-bytes", 1L << 60);
        docs.awaitReply("code=disk_nearly_full", "INFO", "health");
        docs.text("DEL", "doc:0");
        docs.awaitIndexed().assertCount(9, "red");

        primary.stop();
        LocalFiles.deleteRecursively(primary.directory().resolve("search"));
        primary.start("--min-free-disk-bytes", Long.toString(1L << 60));
        assertContains("the disk is nearly full", docs.reply(Docs.counting("red")));
        docs.text("DEL", "doc:1");
        docs.text("CONFIG", "SET", "min-free-disk-bytes", 0);
        docs.pollIndexed().assertCount(8, "red");
    }

    @Test
    void isRebuiltWithoutTheKeysThatARepairLoses() throws IOException {
        Node node = add(Program.IN_PROCESS).start();
        Docs docs = new Docs(node).create();
        Random random = new Random(1);
        String lost = "";
        for (int i = 0; i < 200; i++) {
            String text =
                    random.ints(60, '0', 'z').mapToObj(Character::toString).collect(Collectors.joining());
            lost = i == 100 ? text : lost;
            docs.text("HSET", "doc:" + i, "colour", "red", "padding", text);
        }
        docs.awaitIndexed();
        node.stop();
        for (Path file : LiveDirectory.files(node.directory())) {
            int at = file.toString().endsWith(".sst")
                    ? Files.readString(file, StandardCharsets.ISO_8859_1).indexOf(lost.substring(20, 40))
                    : -1;
            if (at >= 0) {
                flip(file, at);
            }
        }
        node.start();
        assertContains("corrupt", docs.reply("HGETALL", "doc:100"));
        docs.text("REPAIR");
        docs.awaitReply("repair_in_progress:0", "INFO", "persistence");
        long kept = Long.parseLong(docs.reply("DBSIZE"));
        assertTrue(kept > 0 && kept < 200, () -> kept + " keys");
        docs.assertCount(kept, "red");
    }

    @Test
    void isRebuiltAfterARestoreOfTheBaseBackupAndTheArchive() throws IOException {
        Path archive = testbed.directory().resolve("backups");
        Node node = add(Program.IN_PROCESS).start();
        Docs docs = new Docs(node).write(0, 10, "red").create();
        node.stop();
        node.start("--archive-dir", archive.toString());
        Await.await(
                "the base backup",
                () -> !Await.field(docs.text("INFO"), "backup_last_time").equals("0"));
        docs.write(0, 3, "blue").text("FT.ALIASADD", "current", "docs");
        docs.text("FT.CREATE", "later", "SCHEMA", "colour", "TAG");
        docs.text("BACKUP", "FLUSH");

        Path restored = testbed.directory().resolve("restored");
        CommandRun.of("backup", "restore", archive, restored).exited(0);
        Node copy = add(Program.IN_PROCESS).directory(restored).start();
        for (String name : List.of("docs", "current", "later")) {
            assertEquals("[7]", copy.reply("FT.SEARCH", name, "@colour:{red}", "LIMIT", 0, 0));
        }
    }
}
