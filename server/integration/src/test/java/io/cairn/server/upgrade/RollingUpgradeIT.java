package io.cairn.server.upgrade;

import static io.cairn.testing.nodes.Program.CAIRN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.snapshot.digest.DumpDigest;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.NumberedKeys;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.StickyClient;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.nodes.TrackingWriter;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Upgrades a shard or a group of three nodes one at a time under writes, from the executable jar of the previous release.
 * {@code -Dcairn.former=JAR} names that jar, which is too large to be part of the sources.
 */
class RollingUpgradeIT {
    private static final String FORMER_JAR = System.getProperty("cairn.former", "");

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
            String info = node.info();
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

    private void upgrade(Node node) throws IOException {
        requireNoFullResync();
        node.stop();
        fullResyncs.put(node, "0");
        node.program(CAIRN).start();
    }

    private static Program release() {
        assumeTrue(!FORMER_JAR.isEmpty(), "-Dcairn.former does not name the jar of the previous release");
        return Program.jar(Path.of(FORMER_JAR));
    }

    @Test
    void losesNoWriteAndNeedsNoFullResync() throws IOException {
        NodeGroup nodes = testbed.add(3, release(), "--cluster-enabled", "yes", "--min-replicas-to-ack", "1")
                .start();
        CommandRun.of("cluster", "create", nodes.get(0), nodes.get(1), nodes.get(2))
                .exited(0);
        upgradeUnderWrites(nodes);
    }

    /** Groups exist since release 1.2. */
    @Test
    void aGroupLosesNoWriteAndNeedsNoFullResync() throws IOException {
        NodeGroup nodes = testbed.add(3, release(), Presets.group(15_000)).start();
        StandaloneGroup.create(nodes).awaitHealthy();
        nodes.configure("cluster-manual-failover-timeout", Await.PATIENCE_MILLIS);
        upgradeUnderWrites(nodes);
    }

    /** The files come from flushes, ingestion and compaction, and include a blob file. */
    @Test
    void thePreviousReleaseReadsTheFilesOfThisOne() throws IOException {
        Program release = release();
        Node node = testbed.add(1, CAIRN, "--rocksdb-write-buffer-bytes", "1mb")
                .start()
                .get(0);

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

    /** Deletes the RDB file again, so that no start can load it. */
    private static DumpDigest.Sum digest(Node node) throws IOException {
        assertEquals("OK", node.text("SAVE"));
        Path dump = node.directory().resolve("dump.rdb");
        DumpDigest.Sum sum = FormerVersionIT.digest(dump);
        Files.delete(dump);
        return sum;
    }

    private void upgradeUnderWrites(NodeGroup nodes) throws IOException {
        nodes.awaitInSync(2);
        for (Node node : nodes) {
            fullResyncs.put(node, countFullResyncs(node));
        }
        TrackingWriter writer = new TrackingWriter(StickyClient.of(nodes, 1_000), new NumberedKeys("key:"), 10);
        try (writer) {
            Node former = awaitWrites(writer);
            List<Node> replicas = nodes.without(former);
            for (Node replica : replicas) {
                upgrade(replica);
                awaitWrites(writer);
            }
            assertEquals("OK", replicas.get(0).call(former.busCommand(), "FAILOVER"));
            Await.await("the failover", () -> awaitPrimary() != former);
            Node mixed = awaitWrites(writer);
            // A type is refused while a member lacks it, as release 1.0 does JSON.
            boolean lacksJson =
                    Await.field(former.text("INFO", "server"), "cairn_version").startsWith("1.0.");
            String reply = mixed.reply("JSON.SET", "document", "$", "{}");
            assertTrue(reply.startsWith(lacksJson ? "Failure" : "OK"), reply);
            CommandRun.of("check-replicas", "-p", mixed.port()).exited(0);
            upgrade(former);
            awaitWrites(writer).awaitReply("OK", "JSON.SET", "document", "$", "{}");
        }
        Node primary = awaitPrimary();
        writer.assertNoneLost(testbed.closeLater(new StickyClient(primary::port, Await.PATIENCE_MILLIS)));
        CommandRun.of("check-replicas", "-p", primary.port()).exited(0);
        requireNoFullResync();
    }
}
