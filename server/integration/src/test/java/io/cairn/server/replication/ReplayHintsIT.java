package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.Seeded;
import io.cairn.testing.Variant;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Nodes without a row cache apply overwrites with hints, and are compared with a model and by {@code cairn check}. */
final class ReplayHintsIT {
    private static final int PIPELINES = 100;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node node(Program program) throws IOException {
        return testbed.add(program, "--rocksdb-row-cache-bytes", "1");
    }

    private static long number(Node node, String field) throws IOException {
        return Long.parseLong(Await.field(node.text("INFO", "everything"), field));
    }

    @Seeded(runs = 3, longRuns = 30)
    void recoveryUsesTheIntactHints(long seed) throws IOException {
        OverwriteModel model = new OverwriteModel(seed);
        Node node = node(Program.IN_PROCESS).start();
        model.write(node, PIPELINES / 2);
        node.stop();
        Path store = node.directory().resolve("gen-000001/store");
        Path flushed = testbed.directory().resolve("flushed");
        LiveDirectory.copy(store, flushed);
        node.program(Program.CAIRN).start();
        model.write(node, 2 * PIPELINES);
        node.kill();

        // A power failure also loses the journal, and can damage the hints, which are not synced.
        LocalFiles.deleteRecursively(store);
        Files.move(flushed, store);
        Path hints = store.resolveSibling("hints/0");
        byte[] bytes = Files.readAllBytes(hints);
        bytes[new Random(seed).nextInt(bytes.length)] ^= 4;
        Files.write(hints, bytes);

        node.program(Program.IN_PROCESS).start();
        assertHasUsedHints(node);
        stopAndCheck(model, node);
    }

    @Seeded(runs = 3, longRuns = 30)
    @Variant
    void replicasWithOtherLayoutsUseHintsAlsoInAChainAndAfterAFailover(long seed) throws IOException {
        OverwriteModel model = new OverwriteModel(seed);
        Node first = node(Program.IN_PROCESS).start();
        model.write(first, PIPELINES / 2);
        Node second = node(Program.IN_PROCESS)
                .with("--hll-sparse-max-bytes", "0", "--hash-max-listpack-entries", "0")
                .startAsReplicaOf(first);
        Await.awaitInSync(first::info, second::info);
        Node third = node(Program.IN_PROCESS).startAsReplicaOf(second);
        Await.awaitInSync(first::info, third::info);
        writeBacklog(model, first, second, third);
        assertHasUsedHints(second);
        assertHasUsedHints(third);

        // The former primary records hints for writes that it must discard, at offsets that the new one uses too.
        second.promote();
        new OverwriteModel(seed + 1).write(first, PIPELINES);
        first.follow(second);
        Await.awaitInSync(second::info, first::info);
        writeBacklog(model, second, first, third);
        assertHasUsedHints(first);
        assertHasUsedHints(third);
        stopAndCheck(model, third, first, second);
    }

    @Seeded(runs = 3, longRuns = 30)
    @Variant
    void aReplicaIsKilledWhileItCatchesUp(long seed) throws IOException {
        OverwriteModel model = new OverwriteModel(seed);
        Node primary = node(Program.IN_PROCESS).start();
        Node replica = node(Program.CAIRN).startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        replica.suspend();
        model.write(primary, 3 * PIPELINES);
        replica.resume();
        Await.await("some hints", () -> number(replica, "wal_hints_bytes") >= number(primary, "wal_hints_bytes") / 2);
        replica.kill();
        model.write(primary, PIPELINES);
        replica.program(Program.IN_PROCESS).startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        assertTrue(replica.server().context().keyspace().trustsHints());
        stopAndCheck(model, replica);
    }

    @Test
    void aReplicaWithASizeLimitReadsTheOldHeads() throws IOException {
        OverwriteModel model = new OverwriteModel(1);
        Node primary = node(Program.IN_PROCESS).start();
        Node limited = node(Program.IN_PROCESS).with("--maxdisk", "1gb").startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, limited::info);
        Await.await(
                "the size to be tracked",
                () -> limited.server().context().keyspace().liveSize() != null);
        writeBacklog(model, primary, limited);
        assertEquals(0, number(limited, "wal_hints_used"));
        stopAndCheck(model, limited);
    }

    /** The applier threads of the replicas wait until all writes have arrived. */
    private static void writeBacklog(OverwriteModel model, Node primary, Node... replicas) throws IOException {
        CompletableFuture<Boolean> received = new CompletableFuture<>();
        try {
            for (Node replica : replicas) {
                replica.observe(step -> {
                    if (step == Step.BEFORE_APPLY) {
                        received.join();
                    }
                });
            }
            model.write(primary, PIPELINES);
            for (int i = 0; i < 2; i++) { // a block can follow the next write
                model.write(primary, 1);
                long offset = number(primary, "master_repl_offset");
                for (Node replica : replicas) {
                    Await.await("the stream", () -> number(replica, "slave_read_repl_offset") >= offset);
                }
            }
        } finally {
            received.complete(true);
        }
        for (Node replica : replicas) {
            Await.awaitInSync(primary::info, replica::info);
        }
    }

    private static void assertHasUsedHints(Node node) throws IOException {
        assertTrue(node.server().context().keyspace().trustsHints(), "a hint was wrong");
        assertTrue(number(node, "wal_hints_used") > 0, "no hint was used");
    }

    private static void stopAndCheck(OverwriteModel model, Node... nodes) throws IOException {
        for (Node node : nodes) {
            model.verify(node);
            node.stop();
            String report = CommandRun.of("check", node.directory()).exited(0).out();
            assertTrue(report.contains("errors=0 warnings=0"), report);
        }
    }
}
