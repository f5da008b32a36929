package io.cairn.server.upgrade;

import static io.cairn.testing.nodes.Program.CAIRN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.snapshot.digest.DumpDigest;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.PreviousRelease;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.StickyClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Upgrades three nodes from the {@link PreviousRelease} one at a time under writes, and goes back. */
class RollingUpgradeIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** The value of {@code sync_full} that each node must keep until it restarts. */
    private final Map<Node, String> fullResyncs = new HashMap<>();

    private static String countFullResyncs(Node node) throws IOException {
        return Await.field(node.text("INFO", "stats"), "sync_full");
    }

    private void requireNoFullResync() throws IOException {
        for (Node node : testbed.nodes()) {
            assertEquals(fullResyncs.get(node), countFullResyncs(node), "the full resyncs from " + node);
        }
    }

    /** Returns the primary once both replicas count. */
    private Node awaitPrimary() throws IOException {
        return testbed.nodes().awaitOne("a primary with two replicas", node -> {
            String info = node.ask("INFO", "replication"); // a failover closes the connections of clients
            return info.contains("role:master") && info.contains("counting_replicas:2");
        });
    }

    private Node awaitWrites(TrackingWriter writer) throws IOException {
        Node primary = awaitPrimary();
        writer.awaitWritesWithout(testbed.nodes().without(primary).get(0), 21);
        testbed.nodes().awaitInSync(2);
        requireNoFullResync();
        return primary;
    }

    private void replace(Node node, Program program) throws IOException {
        requireNoFullResync();
        node.stop();
        fullResyncs.put(node, "0");
        node.program(program).start();
    }

    @Test
    void losesNoWriteAndNeedsNoFullResync() throws IOException {
        NodeGroup nodes = testbed.add(
                        3, PreviousRelease.program(), "--cluster-enabled", "yes", "--min-replicas-to-ack", "1")
                .start();
        CommandRun.of("cluster", "create", nodes.get(0), nodes.get(1), nodes.get(2))
                .exited(0);
        replaceUnderWrites(nodes, CAIRN);
    }

    @Test
    void aGroupLosesNoWriteAndNeedsNoFullResync() throws IOException {
        NodeGroup nodes =
                testbed.add(3, PreviousRelease.program(), Presets.group(15_000)).start();
        StandaloneGroup.create(nodes).awaitHealthy();
        nodes.configure("cluster-manual-failover-timeout", Await.PATIENCE_MILLIS);
        replaceUnderWrites(nodes, CAIRN);
        for (Node node : nodes) {
            assertEquals("[group-share-settings, yes]", node.text("CONFIG", "GET", "group-share-settings"));
        }
    }

    @Test
    void aGroupGoesBackInTheSameWay() throws IOException {
        Program release = PreviousRelease.program();
        NodeGroup nodes = testbed.add(3, CAIRN, Presets.group(15_000, "--group-share-settings", "yes"))
                .start();
        assertEquals("OK", StandaloneGroup.create(nodes).awaitHealthy().text("ACL", "SETUSER", "shared"));
        nodes.configure("cluster-manual-failover-timeout", Await.PATIENCE_MILLIS);
        replaceUnderWrites(nodes, release);
        for (Node node : nodes) {
            assertEquals("[default, shared]", node.text("ACL", "USERS"));
        }
    }

    @Test
    void aPasswordThatWasSavedAsAHashStillAppliesAfterADowngrade() throws IOException {
        Program release = PreviousRelease.program();
        Path users = Files.writeString(testbed.directory().resolve("users.acl"), "user reader on nopass ~* +get\n");
        Path file = Files.writeString(
                testbed.directory().resolve("cairn.conf"), "aclfile " + users + "\nrequirepass first\n");
        Node node = testbed.add(CAIRN).withFile(file);
        node.logInAs("default", "first");
        assertEquals("OK", node.start().text("SET", "key", "value"));
        assertEquals("OK", node.text("ACL", "SETUSER", "default", "resetpass", ">second"));
        node.logInAs("default", "second");
        assertEquals("OK", node.text("CONFIG", "REWRITE"));
        node.stop();

        String rewritten = Files.readString(file);
        assertTrue(rewritten.contains("requirepass-hashes"), rewritten);
        assertEquals("value", node.program(release).start().text("GET", "key"));
        try (RespClient client = new RespClient(node.port())) {
            assertTrue(String.valueOf(client.call("GET", "key")).contains("NOAUTH"));
            assertTrue(String.valueOf(client.call("AUTH", "first")).contains("WRONGPASS"));
        }
    }

    /** The files come from flushes, ingestion and compaction, and include a blob file. */
    @ParameterizedTest
    @CsvSource({"auto, 4096", "lz4-early, 512"})
    void thePreviousReleaseReadsTheFilesOfThisOne(String compression, String packedBytes) throws IOException {
        Program release = PreviousRelease.program();
        Node node = testbed.add(1, CAIRN, "--rocksdb-write-buffer-bytes", "1mb")
                .get(0)
                .start("--rocksdb-compression", compression, "--collection-max-packed-bytes", packedBytes);

        assertEquals(2L, node.call("HSET", "small", "first", "v".repeat(500), "second", "w".repeat(500)));
        assertEquals(1L, node.call("HSET", "hash", "field", "v".repeat(1 << 20)));
        for (int round = 0;
                Await.field(node.text("INFO", "rows"), "rows_compaction_written_bytes")
                        .equals("0");
                round++) {
            assertEquals("OK", node.text("DEBUG", "POPULATE", 5000, "round" + round, 500));
        }
        Object keys = node.call("DBSIZE");
        DumpDigest.Sum digest = digest(node);
        node.stop();
        node.program(release).start();
        assertEquals(keys, node.call("DBSIZE"));
        assertEquals(digest, digest(node));
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void thePreviousReleaseOpensTheDirectoryAndRestoresTheArchiveOfThisOne(String engine) throws Exception {
        Program release = PreviousRelease.program();
        Path archive = testbed.directory().resolve("archive");
        Node node = testbed.add(CAIRN, "--engine", engine).start("--archive-dir", archive.toString());
        Await.await(
                "the first base backup",
                () -> !Await.field(node.text("INFO", "persistence"), "backup_last_time")
                        .equals("0"));
        assertEquals("OK", node.text("JSON.SET", "document", "$", "[1]"));
        assertEquals("OK", node.text("FT.CREATE", "index", "SCHEMA", "colour", "TAG"));
        assertEquals(1L, node.call("HSET", "hash", "colour", "red"));
        node.text("BACKUP", "FLUSH");
        node.stop();

        Node restored = testbed.add(release, "--engine", engine);
        PreviousRelease.run("backup", "restore", archive, restored.directory());
        for (Node former : List.of(node.program(release).start(), restored.start())) {
            assertEquals("[1]", former.text("JSON.GET", "document"));
            former.awaitReply("[1, hash]", "FT.SEARCH", "index", "@colour:{red}", "NOCONTENT");
        }
    }

    /** The new build is paused, so this release extends the files of the previous one in its own format. */
    @Test
    void thePreviousReleaseRebuildsAnIndexThatThisOneHasExtended() throws IOException {
        Program release = PreviousRelease.program();
        Node node = testbed.add(release, "--search-timeout", "0").start();
        Object[] search = {"FT.SEARCH", "index", "@colour:{red}", "NOCONTENT"};
        assertEquals("OK", node.text("FT.CREATE", "index", "SCHEMA", "colour", "TAG"));
        assertEquals(1L, node.call("HSET", "first", "colour", "red"));
        node.awaitReply("[1, first]", search);
        node.stop();

        node.program(CAIRN).start("--min-free-disk-bytes", Long.toString(1L << 60));
        assertEquals("[1, first]", node.text(search));
        assertEquals(1L, node.call("DEL", "first"));
        node.awaitReply("[0]", search);
        node.stop();
        node.program(release).start("--min-free-disk-bytes", "0").awaitReply("[0]", search);
    }

    /** Deletes the RDB file again, so that no start can load it. */
    private static DumpDigest.Sum digest(Node node) throws IOException {
        assertEquals("OK", node.text("SAVE"));
        Path dump = node.directory().resolve("dump.rdb");
        DumpDigest.Sum sum = FormerVersionIT.digest(dump);
        Files.delete(dump);
        return sum;
    }

    private void replaceUnderWrites(NodeGroup nodes, Program program) throws IOException {
        nodes.awaitInSync(2);
        for (Node node : nodes) {
            fullResyncs.put(node, countFullResyncs(node));
        }
        TrackingWriter writer = new TrackingWriter(StickyClient.of(nodes, 1_000), new NumberedKeys("key:"), 10);
        try (writer) {
            Node former = awaitWrites(writer);
            List<Node> replicas = nodes.without(former);
            for (Node replica : replicas) {
                replace(replica, program);
                awaitWrites(writer);
            }
            assertEquals("OK", replicas.get(0).call(former.busCommand(), "FAILOVER"));
            Await.await("the failover", () -> awaitPrimary() != former);
            Node mixed = awaitWrites(writer);
            assertEquals("OK", mixed.reply("JSON.SET", "document", "$", "{}"));
            CommandRun.of("check-replicas", "-p", mixed.port()).exited(0);
            replace(former, program);
            awaitWrites(writer).awaitReply("OK", "JSON.SET", "document", "$", "{}");
        }
        Node primary = awaitPrimary();
        writer.assertNoneLost(testbed.closeLater(new StickyClient(primary::port, Await.PATIENCE_MILLIS)));
        CommandRun.of("check-replicas", "-p", primary.port()).exited(0);
        requireNoFullResync();
    }

    /** That release never forgets a message whose ID is ahead of the clock, and would refuse an XIDMPRECORD for it. */
    @Test
    void thePreviousReleaseFollowsIdempotentProducers() throws IOException {
        Program former = PreviousRelease.program();
        Node primary = testbed.add(CAIRN).start();
        Node replica = testbed.add(former).startAsReplicaOf(primary);
        Object[] resent = "XADD ahead IDMP p m * f v".split(" ");
        primary.text("XADD", "ahead", "99999999999999-0", "f", "v");
        primary.text("XCFGSET", "ahead", "IDMP-DURATION", 1);
        String first = primary.text(resent);
        Await.await("the message has expired", () -> !primary.text(resent).equals(first));
        Await.awaitInSync(primary::info, replica::info);
        replica.stop();
        Await.await("the replica has left", () -> primary.info().contains("connected_slaves:0"));
        Object[] missed = "XADD trimmed MAXLEN 0 IDMP p m * f v".split(" ");
        String id = primary.text(missed);

        replica.startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        assertEquals("1", countFullResyncs(primary));
        assertFalse(replica.info().contains("diverged_reason"), replica.info());
        assertEquals("3", replica.text("XLEN", "ahead"));
        replica.text("REPLICAOF", "NO", "ONE");
        assertEquals(id, replica.text(missed));
    }

    @Test
    void streamsInTheWalOfThePreviousReleaseReplayToTheSameData() throws IOException {
        Node node = testbed.add(PreviousRelease.program(), "--appendfsync", "always")
                .start();
        for (int i = 1; i <= 3; i++) {
            node.text("XADD", "s", "MAXLEN", 2, "IDMP", "p", i, "*", "f", "v");
        }
        node.text("XGROUP", "CREATE", "s", "g", "$", "ENTRIESREAD", 3);
        node.text("XSETID", "s", "99999999999999-0", "ENTRIESADDED", 2);
        String before = node.text("XINFO", "STREAM", "s", "FULL");
        node.kill();

        assertEquals(before, node.program(CAIRN).start().text("XINFO", "STREAM", "s", "FULL"));
    }
}
