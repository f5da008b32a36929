package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.RowBatch;
import io.cairn.platform.files.LocalFiles;
import io.cairn.server.crash.CrashedState;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.Seeded;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.PreviousRelease;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes without a row cache apply updates with old rows, and are compared with a model and by {@code cairn check}. */
final class OldRowsIT {
    private static final String USED = "wal_old_rows_used";
    private static final String BYTES = "wal_old_rows_bytes";
    private static final int KEYS = 1000;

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
        for (int key = 0; key < 1050; key += 7) {
            first.text("SETRANGE", "k" + key, "0", "discarded");
        }
        first.follow(second);
        Await.awaitInSync(second::info, first::info);
        Await.awaitInSync(second::info, third::info);
        asBacklog(() -> update(model, second), second, first, third);
        assertHaveUsedRows(first, third);
        assertTrue(Objects.requireNonNull(keyspace(third).hints()).unchecked().add());
        assertTrue(passesReferenceCheck(third));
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

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLaggingReplicaCatchesUpWithThePreviousReleaseOnEitherSide(boolean isPrimaryFormer) throws IOException {
        Program former = PreviousRelease.program();
        Node primary = node().program(isPrimaryFormer ? former : Program.CAIRN).start();
        UpdateModel model = model(primary, 1);
        Node replica = node().program(isPrimaryFormer ? Program.CAIRN : former).startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        replica.stop();
        for (int i = 0; i < 20; i++) {
            assertEquals("OK", primary.text("SAVE")); // flushes, so that the next updates read from disk
            model.update(primary, 20);
        }

        replica.startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);

        assertEquals("1", Await.field(primary.text("INFO", "stats"), "sync_full"));
        assertTrue(number(replica, USED) > 0, "the replica has used old rows");
        assertFalse(replica.log().contains("ignoring replay hints"), replica.log());
        stopAndCheck(model, replica, primary);
    }

    /** The replica's keys have another value of the same length, another expiry time, or are missing. */
    @ParameterizedTest
    @CsvSource({"b, -1", "a, 9000000000000", ", -1"})
    @RotatedArguments(oneIn = 3)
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

    @Test
    void shortStringsNeedNoReadsAndASetGetsOnlyItsHint() throws IOException {
        Node primary = primaryWithCounters();
        Node replica = replicaOf(primary);
        onEachKey(primary, "SET K 5");
        assertEquals(0, number(primary, BYTES));
        AtomicLong reads = new AtomicLong();
        DiskReads.injectFaults(
                mode -> reads.addAndGet(Thread.currentThread().getName().equals("applier") ? 1 : 0));
        testbed.closeLater(() -> DiskReads.injectFaults(null));
        asBacklog(
                () -> {
                    onEachKey(primary, "INCR K");
                    onEachKey(primary, "PEXPIREAT K 9000000000000");
                    onEachKey(primary, "SETRANGE K 500 long");
                },
                primary,
                replica);
        // The last block is not written before it is full.
        assertTrue(number(replica, USED) > 2.5 * KEYS, "used " + number(replica, USED));
        assertTrue(reads.get() > 0 && reads.get() < KEYS, "reads " + reads);
        assertTrue(keyspace(replica).trustsHints());
        assertEquals(onEachKey(primary, "GET K"), onEachKey(replica, "GET K"));
        assertEquals(onEachKey(primary, "PEXPIRETIME K"), onEachKey(replica, "PEXPIRETIME K"));
        assertClean(replica);
    }

    /** The counts reveal a single key that is missing or has lost its TTL, and the sample reveals the other differences. */
    @ParameterizedTest
    @CsvSource({
        "DEL K, 500, 501",
        "PERSIST K, 500, 501",
        "INCR K, 0, 1000",
        "PEXPIREAT K 8000000000001, 0, 1000",
        "SETRANGE K 500 x, 0, 1000",
        "SETRANGE K 90000 x, 0, 1000"
    })
    @RotatedArguments(oneIn = 3)
    void aReplicaWithOtherShortStringsReportsItAndStaysConsistent(String change, int from, int to) throws IOException {
        Node primary = primaryWithCounters();
        Node replica = replicaOf(primary);
        diverge(replica, change, from, to);
        List<String> own = onEachKey(replica, "STRLEN K");
        asBacklog(() -> onEachKey(primary, "PEXPIREAT K 9000000000000"), primary, replica);
        assertFalse(keyspace(replica).trustsHints());
        assertTrue(replica.text("INFO", "health").contains("code=hints_contradicted"));
        assertEquals(0, number(replica, USED));
        assertEquals(own, onEachKey(replica, "STRLEN K"));
        assertClean(replica);
    }

    @ParameterizedTest
    @CsvSource({
        "INCR K, errors=0 warnings=0",
        "PEXPIREAT K 8000000000001, outdated entry",
        "SETRANGE K 500 x, unused value row",
        "SETRANGE K 90000 x, no key refers to",
        "DEL K;XADD K 1-1 f v;PEXPIREAT K 8000000000000, no key refers to"
    })
    @RotatedArguments(oneIn = 3)
    void aKeyThatEscapesTheSampleGetsThePrimarysValueAndWhatItLeavesIsReported(String changes, String finding)
            throws IOException {
        Node primary = primaryWithCounters();
        Node replica = replicaOf(primary);
        for (String change : changes.split(";")) {
            diverge(replica, change, 7, 8);
        }

        asBacklog(() -> onEachKey(primary, "PEXPIREAT K 9000000000000"), primary, replica);

        assertEquals(onEachKey(primary, "GET K"), onEachKey(replica, "GET K"));
        assertTrue(keyspace(replica).trustsHints());
        replica.stop();
        String report = CommandRun.of("check", replica.directory()).out();
        assertTrue(report.contains("errors=0") && report.contains(finding), report);
        replica.startAsReplicaOf(primary);
        assertEquals(report.contains("warnings=0"), passesReferenceCheck(replica));
    }

    @Test
    void differencesThatCancelOutInTheCountsAreReported() throws IOException {
        Node primary = primaryWithCounters();
        primary.text("SET", "other", "1");
        Node replica = replicaOf(primary);
        diverge(replica, "PERSIST K", 7, 8);
        diverge(replica, "PEXPIREAT other 8000000000000", 0, 1);

        asBacklog(() -> onEachKey(primary, "INCR K"), primary, replica);

        assertTrue(keyspace(replica).trustsHints());
        assertFalse(passesReferenceCheck(replica));
    }

    private static boolean passesReferenceCheck(Node node) throws IOException {
        Await.awaitText("engine_phase:normal", () -> node.text("INFO", "rows"));
        node.server().scheduler().runRound("reference-check");
        assertEquals(
                0, Objects.requireNonNull(keyspace(node).hints()).unchecked().count());
        return keyspace(node).trustsHints();
    }

    /** With the primary's head, the long string would be unreadable, and the rows of the hash would have no owner. */
    @ParameterizedTest
    @CsvSource({
        "SETRANGE K 500 x, APPEND K more, PERSIST K, GET K",
        "HSET K f V, HSET K g VVVVVVVVVV, HSET K f 1, HGET K g"
    })
    @RotatedArguments(oneIn = 2)
    void longValuesAndCollectionsKeepTheirOwnHeads(String create, String change, String update, String read)
            throws IOException {
        Node primary = node().start();
        onEachKey(primary, create.replace("V", "v".repeat(500)));
        onEachKey(primary, "PEXPIREAT K 8000000000000");
        Node replica = replicaOf(primary);
        diverge(replica, change.replace("V", "v".repeat(500)), 7, 27);
        List<String> own = onEachKey(replica, read);
        asBacklog(() -> onEachKey(primary, update), primary, replica);
        assertEquals(own, onEachKey(replica, read));
        assertClean(replica);
    }

    private Node primaryWithCounters() throws IOException {
        Node primary = node().start();
        onEachKey(primary, "SET K 1 PXAT 8000000000000");
        return primary;
    }

    /** The names are long, so that few keys fill a block. */
    private static byte[][] command(String template, int key) {
        return Stream.of(template.split(" "))
                .map(word -> ByteText.bytes(word.equals("K") ? "counter:".repeat(20) + key : word))
                .toArray(byte[][]::new);
    }

    /** Runs a command on each key after a flush, and returns the replies. */
    private static List<String> onEachKey(Node node, String template) throws IOException {
        keyspace(node).flush();
        try (RespClient client = node.connect()) {
            for (int key = 0; key < KEYS; key++) {
                client.send((Object[]) command(template, key));
            }
            client.flush();
            List<String> replies = new ArrayList<>();
            for (int key = 0; key < KEYS; key++) {
                replies.add(Node.format(client.receive()));
                assertFalse(replies.get(key).contains("Failure"), replies.get(key));
            }
            return replies;
        }
    }

    /** Changes a range of keys on a replica. Its store stays consistent, and nothing records the difference. */
    private static void diverge(Node replica, String template, int from, int to) {
        CommandExecutor executor = CrashedState.executor();
        try (CommittableBatch batch = new CommittableBatch(replica.server().context(), true)) {
            batch.exclusively(() -> {
                batch.mode().streaming(true);
                for (int key = from; key < to; key++) {
                    executor.execute(batch, 0, command(template, key));
                    batch.endUnit();
                }
                batch.replayed(keyspace(replica).state().offset(), 0);
            });
        }
    }

    private static void assertClean(Node node) throws IOException {
        node.stop();
        String report = CommandRun.of("check", node.directory()).exited(0).out();
        assertTrue(report.contains("errors=0 warnings=0"), report);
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
            assertClean(node);
        }
    }
}
