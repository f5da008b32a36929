package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.RowBatch;
import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.Seeded;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Nodes without a row cache apply updates with old rows, and are compared with a model and by {@code cairn check}. */
final class OldRowsIT {
    private static final String USED = "wal_old_rows_used";
    private static final String BYTES = "wal_old_rows_bytes";

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node node(String... directives) throws IOException {
        return testbed.add(Program.IN_PROCESS, "--rocksdb-row-cache-bytes", "1").with(directives);
    }

    private Node replicaOf(Node primary, String... directives) throws IOException {
        Node replica = node(directives).startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        return replica;
    }

    private UpdateModel model(Node primary, long seed) throws IOException {
        UpdateModel model = new UpdateModel(node("--engine", "memory").start(), seed);
        model.create(primary);
        return model;
    }

    private static long number(Node node, String field) throws IOException {
        return Long.parseLong(Await.field(node.text("INFO", "persistence"), field));
    }

    private static Keyspace keyspace(Node node) {
        return node.server().context().keyspace();
    }

    private static long endOfRows(Node node) {
        return Objects.requireNonNull(keyspace(node).hints()).oldRows().end();
    }

    /** A value that the memtable has is not read from disk. */
    private static void update(UpdateModel model, Node primary) throws IOException {
        for (int i = 0; i < 3; i++) {
            keyspace(primary).flush();
            model.update(primary, 20);
        }
    }

    private interface Writes {
        void run() throws IOException;
    }

    /** The appliers of the replicas wait until the writes and their rows have arrived. */
    private static void asBacklog(Writes writes, Node primary, Node... replicas) throws IOException {
        CompletableFuture<Boolean> received = new CompletableFuture<>();
        try {
            for (Node replica : replicas) {
                keyspace(replica).flush();
                replica.observe(step -> {
                    if (step == Step.BEFORE_APPLY) {
                        received.join();
                    }
                });
            }
            primary.text("PUBLISH", "channel", "too long for the link's thread".repeat(20_000));
            writes.run();
            for (Node replica : replicas) {
                Await.await("the rows", () -> endOfRows(replica) == endOfRows(primary));
            }
        } finally {
            received.complete(true);
        }
        for (Node replica : replicas) {
            Await.awaitInSync(primary::info, replica::info);
        }
    }

    @Seeded(runs = 1, longRuns = 30)
    void replicasWithOtherLayoutsUseRowsInAChainAndAfterAFailoverWithARollback(long seed) throws IOException {
        Node first = node().start();
        UpdateModel model = model(first, seed);
        Node second = replicaOf(
                first,
                "--hash-max-listpack-entries",
                "0",
                "--zset-max-listpack-value",
                "0",
                "--list-max-listpack-size",
                "2");
        Node third = replicaOf(second);
        asBacklog(() -> update(model, first), first, second, third);
        assertHaveUsedRows(second, third);

        // The former primary records rows for writes that it must discard, at offsets that the new one uses too.
        second.promote();
        keyspace(first).flush();
        for (int key = 0; key < 900; key += 6) {
            first.text("SETRANGE", "k" + key, "0", "discarded");
        }
        first.follow(second);
        Await.awaitInSync(second::info, first::info);
        Await.awaitInSync(second::info, third::info);
        asBacklog(() -> update(model, second), second, first, third);
        assertHaveUsedRows(first, third);
        stopAndCheck(model, third, first, second);
    }

    @Seeded(runs = 1, longRuns = 30)
    void recoveryAndAKilledReplicaUseTheIntactRows(long seed) throws IOException {
        Node primary = node().start();
        UpdateModel model = model(primary, seed);
        primary.stop();
        Path store = primary.directory().resolve("gen-000001/store");
        Path flushed = testbed.directory().resolve("flushed");
        LiveDirectory.copy(store, flushed);
        primary.program(Program.CAIRN).start();
        Node replica = replicaOf(primary);
        replica.stop();
        model.update(primary, 60);
        primary.kill();

        // A power failure also loses the journal, and can damage the rows, which are not synced.
        LocalFiles.deleteRecursively(store);
        Files.move(flushed, store);
        Path rows = store.resolveSibling("hints/rows-0");
        byte[] bytes = Files.readAllBytes(rows);
        bytes[new Random(seed).nextInt(bytes.length)] ^= 4;
        Files.write(rows, bytes);
        primary.program(Program.IN_PROCESS).start();
        assertTrue(keyspace(primary).trustsHints());

        replica.program(Program.CAIRN).startAsReplicaOf(primary);
        Await.await(
                "some rows",
                () -> number(replica, BYTES) > 0
                        || replica.field("slave_repl_offset").equals(primary.field("master_repl_offset")));
        replica.kill();
        replica.program(Program.IN_PROCESS).startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        assertTrue(keyspace(replica).trustsHints());
        assertHaveUsedRows(primary);
        stopAndCheck(model, replica, primary);
    }

    @Test
    void onlyALaggingReplicaThatAsksForThemGetsRows() throws IOException {
        Node primary = node().start();
        UpdateModel model = model(primary, 1);
        update(model, primary);
        assertEquals(0, number(primary, BYTES), "without a replica");

        CapabilityFilter filter = testbed.closeLater(new CapabilityFilter(primary.port(), "old-rows"));
        Node earlier = node().start("--replicaof", "127.0.0.1", "" + filter.port());
        Await.awaitInSync(primary::info, earlier::info);
        earlier.stop();
        Node current = replicaOf(primary);
        for (int i = 0; i < 6; i++) {
            keyspace(primary).flush();
            model.update(primary, 10);
            Await.awaitInSync(primary::info, current::info);
        }
        earlier.start("--replicaof", "127.0.0.1", "" + filter.port());
        Await.awaitInSync(primary::info, earlier::info);
        assertTrue(number(primary, BYTES) > 0);
        assertEquals(List.of(0L, 0L), List.of(number(earlier, BYTES), number(current, BYTES)));
        model.verify(earlier);

        primary.text("CONFIG", "SET", "wal-old-rows-bytes", "0");
        Await.await("the deletion of the rows", () -> number(primary, BYTES) == 0);
        assertEquals(0, number(primary, "wal_start"));
    }

    /** The replica's keys have another value of the same length, another expiry time, or are missing. */
    @ParameterizedTest
    @CsvSource({"b, -1", "a, 9000000000000", ", -1"})
    void aReplicaWithOtherDataKeepsItAndRemembersTheContradiction(String letter, long expireAtMillis)
            throws IOException {
        int keys = 200;
        Node primary = node().start();
        for (int i = 0; i < keys; i++) {
            primary.text("SET", "k" + i, "a".repeat(1000));
        }
        Node replica = replicaOf(primary);
        String own = letter == null ? "" : letter.repeat(1000);
        RowBatch changes = keyspace(replica).store().newBatch();
        int namespace = keyspace(replica).state().namespace(0);
        for (int i = 0; i < keys; i++) {
            byte[] key = ByteText.bytes("k" + i);
            if (letter == null) {
                changes.deleteMeta(KeyHash.of(namespace, key), namespace, key);
            } else {
                changes.putMeta(
                        KeyHash.of(namespace, key),
                        namespace,
                        key,
                        MetaRow.of(ValueType.STRING, Encoding.RAW, false, expireAtMillis, ByteText.bytes(own)));
            }
        }
        keyspace(replica).store().write(changes);
        keyspace(primary).flush();
        asBacklog(
                () -> {
                    for (int i = 0; i < keys; i++) {
                        primary.text("APPEND", "k" + i, "!");
                    }
                },
                primary,
                replica);
        assertEquals(0, number(replica, USED));
        assertEquals(own + "!", replica.text("GET", "k7"));
        replica.stop();
        assertFalse(keyspace(replica.startAsReplicaOf(primary)).trustsHints());
    }

    private static void assertHaveUsedRows(Node... nodes) throws IOException {
        for (Node node : nodes) {
            assertTrue(keyspace(node).trustsHints(), "a row was wrong");
            assertTrue(number(node, USED) > 50, "used " + number(node, USED));
        }
    }

    private static void stopAndCheck(UpdateModel model, Node... nodes) throws IOException {
        for (Node node : nodes) {
            model.verify(node);
            node.stop();
            String report = CommandRun.of("check", node.directory()).exited(0).out();
            assertTrue(report.contains("errors=0 warnings=0"), report);
        }
    }
}
