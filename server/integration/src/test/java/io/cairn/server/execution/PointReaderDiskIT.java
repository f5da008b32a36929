package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.aio.ReadQueue;
import io.cairn.platform.Switch;
import io.cairn.server.corruption.Flips;
import io.cairn.server.tool.InfoFields;
import io.cairn.testing.Latin1;
import io.cairn.testing.nodes.FaultyDisk;
import io.cairn.testing.nodes.FaultyDisk.Call;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the point reader in a process, whose store grows and whose disk is slow, hangs or fails. */
final class PointReaderDiskIT {
    private static final int READ_MILLIS = 30;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final ColdValues cold = new ColdValues();

    private static void flush(Node node) throws IOException {
        node.reply("BGREWRITEAOF");
        node.awaitReply("rows_pending_rows:0\r\n", "INFO", "rows");
    }

    @Test
    void itRunsWhileTheStoreExceedsTheMemory() throws IOException {
        Program program = Program.CAIRN.withOptions(
                "-D" + Switch.POINT_STORE_BYTES.property() + "=3000000", "-D" + Switch.POINT_VERIFY.property() + "=1");
        Node node = testbed.add(program, ColdValues.directives("--rocksdb-write-buffer-bytes", "1mb"))
                .start();
        try (RespClient client = node.connect()) {
            for (int growth = 0; growth < 2; growth++) {
                assertEquals("store_fits_memory", ColdValues.state(client));
                ColdValues.write(client);
                ColdValues.awaitReader(client);
                cold.awaitAnswers(client);
                assertEquals(0, ColdValues.count(client, "mismatches"));
                if (growth == 0) {
                    client.succeed("FLUSHALL");
                    Await.await("the reader stops", () -> {
                        client.call("COMPACT"); // It is an error if one is in progress.
                        return ColdValues.state(client).equals("store_fits_memory");
                    });
                    assertEquals(0, ColdValues.count(client, "open_files") + ColdValues.count(client, "cache_bytes"));
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"no_direct_io", "no_aio"})
    @Tag("full")
    void withoutTheSupportOfTheSystemInfoGivesTheReasonAndRocksDbReads(String reason) throws Exception {
        Program program = Program.CAIRN.withOptions("-D" + Switch.POINT_STORE_BYTES.property() + "=0");
        Node node = testbed.add(program, ColdValues.directives()).withFaultyDisk();
        if (reason.equals("no_aio")) {
            node.disk().refuseAio();
        } else {
            node.disk().refuseDirectIo();
        }
        try (RespClient client = node.start().connect()) {
            ColdValues.write(client);
            flush(node);
            Await.awaitText(reason, () -> ColdValues.state(client));
            String key = cold.next();
            assertEquals(ColdValues.value(key), client.text("GET", key));
            assertEquals(0, ColdValues.count(client, "answered_keys"));
        }
    }

    @Test
    void itStopsWhereDirectReadsGoThroughThePageCache() throws Exception {
        Node node = testbed.add(Program.CAIRN, ColdValues.directives("--rocksdb-direct-reads", "yes"))
                .withFaultyDisk();
        node.disk().ignoreDirectIo();
        try (RespClient client = node.start().connect()) {
            ColdValues.write(client);
            flush(node);
            ColdValues.awaitReader(client);
            Await.await("the reader stops", () -> {
                String key = cold.next();
                assertEquals(ColdValues.value(key), client.text("GET", key));
                return ColdValues.state(client).equals("synchronous_reads");
            });
            long answered = ColdValues.count(client, "answered_keys");
            String key = cold.next();
            assertEquals(ColdValues.value(key), client.text("GET", key));
            assertEquals(answered, ColdValues.count(client, "answered_keys"));
        }
    }

    /** INFO counts only the mismatches of the current store, whereas the log also has those of the replaced one. */
    @Test
    @Tag("full")
    void itAgreesWithRocksDbBeforeDuringAndAfterARepair() throws Exception {
        Program program = Program.CAIRN.withOptions("-D" + Switch.POINT_VERIFY.property() + "=1");
        Node node = testbed.add(program, ColdValues.directives("--rocksdb-direct-reads", "yes"))
                .start();
        String lost = ColdValues.key(ColdValues.LOADED_KEYS);
        FutureTask<?> load;
        try (RespClient client = node.connect()) {
            ColdValues.write(client);
            flush(node);
            ColdValues.awaitReader(client);
            cold.awaitAnswers(client);
            Flips.flip(node.directory(), ColdValues.value(lost).substring(100, 130));
            String reply = String.valueOf(client.call("GET", lost));
            assertTrue(reply.contains("the data is corrupt"), reply);
            Await.awaitInfo(client, "corrupt_files:1");

            long answered = ColdValues.count(client, "answered_keys");
            load = ColdValues.readUntilClosed(node.port());
            Await.await("the load has begun", () -> ColdValues.count(client, "answered_keys") > answered);
            assertEquals(1, Flips.repair(client, "REPAIR", "FORCE"));
            ColdValues.awaitReader(client);
            for (int i = 0; i < ColdValues.KEYS; i++) {
                String key = ColdValues.key(i);
                assertEquals(key.equals(lost) ? 0L : 1L, client.call("EXISTS", key), key);
            }
            Await.await("the new reader answers", () -> ColdValues.count(client, "answered_keys") > ColdValues.KEYS);
            assertEquals(0, ColdValues.count(client, "mismatches"));
        }
        node.stop();
        load.get();
        assertFalse(node.log().contains("the point reader differs"), node.log());
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "6, 4"})
    @Tag("full")
    void itsThreadsFollowTheCpus(int cpus, int threads) throws IOException {
        Program program = Program.CAIRN.withOptions("-XX:ActiveProcessorCount=" + cpus);
        String[] directives = ColdValues.directives("--rocksdb-direct-reads", "yes", "--rocksdb-background-jobs", "8");
        Node node = testbed.add(program, directives).start();
        try (RespClient client = node.connect()) {
            ColdValues.awaitReader(client);
            assertEquals((long) threads * ReadQueue.BYTES, ColdValues.count(client, "cache_bytes"), "one queue each");
        }
    }

    /** The stages share one process, which is most of their cost. */
    @Test
    void aSlowAHungAndAFailingDiskAreReported() throws Exception {
        String[] directives = ColdValues.directives(
                "--rocksdb-direct-reads", "yes", "--slowlog-log-slower-than", "" + 1000 * READ_MILLIS);
        Node node = testbed.add(Program.CAIRN, directives).withFaultyDisk().start();
        try (RespClient client = node.connect()) {
            ColdValues.write(client);
            flush(node);
            ColdValues.awaitReader(client);
            cold.awaitAnswers(client);

            node.disk().delay(Call.READ, READ_MILLIS);
            for (List<String> commands : List.of(List.of("GET"), List.of("GET", "GET", "GET"), List.of("MGET"))) {
                theWaitIsChargedOnceAndOnlyToColdCommands(client, commands);
            }
            topAndInfoNameTheSlowReads(node);
            node.disk().delay(Call.READ, 0);

            aHungReadStallsOnlyItsClient(node, client);
            aFailedReadIsAnError(node, client);
            cold.awaitAnswers(client);
        }
    }

    /** The lower bound follows from the delay, and the upper one from what the client has waited. */
    private void theWaitIsChargedOnceAndOnlyToColdCommands(RespClient client, List<String> commands)
            throws IOException {
        client.succeed("SET", "hot", "1");
        client.succeed("CONFIG", "RESETSTAT");
        client.succeed("SLOWLOG", "RESET");
        long answered = ColdValues.count(client, "answered_keys");
        long begunNanos = System.nanoTime();
        for (String command : commands) {
            client.send(command, cold.next());
            client.send("STRLEN", "hot");
        }
        client.flush();
        for (int i = 0; i < 2 * commands.size(); i++) {
            client.receive();
        }
        long waitedMicros = (System.nanoTime() - begunNanos) / 1000;

        assertEquals(answered + commands.size(), ColdValues.count(client, "answered_keys"));
        String name = commands.get(0).equals("GET") ? "get" : "mget";
        InfoFields info = InfoFields.parse(client.text("INFO", "everything"));
        InfoFields disk = info.parts("diskstat_" + name);
        assertTrue(disk.number("reads") >= commands.size(), disk::toString);
        assertTrue(disk.number("wait_usec") >= 1000 * READ_MILLIS, disk::toString);
        assertTrue(disk.number("wait_usec") <= waitedMicros, () -> "a wait was multiplied: " + disk);
        assertTrue(info.parts("cmdstat_" + name).number("usec") >= disk.number("wait_usec"));
        assertEquals(0, info.parts("diskstat_strlen").number("wait_usec"), "a cached command was blamed");
        assertTrue(Node.format(client.call("SLOWLOG", "GET")).contains(commands.get(0)));
    }

    private void topAndInfoNameTheSlowReads(Node node) throws Exception {
        AtomicBoolean isOver = new AtomicBoolean();
        FutureTask<Long> load = new FutureTask<>(() -> {
            try (RespClient client = node.connect()) {
                long before = ColdValues.count(client, "answered_keys");
                while (!isOver.get()) {
                    client.succeed("GET", cold.next());
                }
                return ColdValues.count(client, "answered_keys") - before;
            }
        });
        new Thread(load, "load").start();
        try {
            Await.awaitText(
                    "Cold reads: GET on ",
                    () -> CommandRun.of("top", "-p", node.port(), "--seconds", 1, "--timeout", 180)
                            .exited(0)
                            .out());
            Await.await("the latency is reported", () -> number(node, "storage_latency_millis") >= READ_MILLIS / 2);
        } finally {
            isOver.set(true);
            assertTrue(load.get() > 0);
        }
    }

    private void aHungReadStallsOnlyItsClient(Node node, RespClient client) throws IOException {
        long answered = ColdValues.count(client, "answered_keys");
        String key = cold.next();
        node.disk().failFiles(Call.READ, ".sst", FaultyDisk.HANGS);
        try (RespClient stalled = node.connect()) {
            stalled.send("GET", key);
            stalled.flush();
            Await.await("the read hangs", () -> number(node, "rows_disk_reads_in_flight") > 0);
            Await.await("the fault is reported", () -> number(node, "storage_fault_millis") > 500);
            assertEquals("1", client.text("GET", "hot"));
            assertEquals(answered, ColdValues.count(client, "answered_keys"));
            node.disk().healFiles();
            assertEquals(ColdValues.value(key), Latin1.text((byte[]) stalled.receive()));
        }
        assertEquals(answered + 1, ColdValues.count(client, "answered_keys"));
        Await.await("the fault has ended", () -> number(node, "storage_fault_millis") == 0);
    }

    private void aFailedReadIsAnError(Node node, RespClient client) throws IOException {
        long declined = ColdValues.count(client, "declined_keys");
        node.disk().failFiles(Call.READ, ".sst", FaultyDisk.EIO);
        String key = cold.next();
        Await.await("the fault is reported", () -> {
            String reply = String.valueOf(client.call("GET", key));
            assertTrue(reply.contains("Input/output error"), reply);
            return number(node, "storage_fault_millis") > 0;
        });
        assertTrue(ColdValues.count(client, "declined_keys") > declined);
        node.disk().healFiles();
        assertEquals(ColdValues.value(key), client.text("GET", key));
        assertEquals(0, number(node, "corrupt_files"));
    }

    private static long number(Node node, String field) throws IOException {
        return Long.parseLong(Await.field(node.text("INFO", "everything"), field));
    }
}
