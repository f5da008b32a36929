package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.Main;
import io.cairn.testing.nodes.FaultyDisk;
import io.cairn.testing.nodes.FaultyDisk.Call;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.JavaCommand;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests reads, writes and syncs that fail or hang on a {@link FaultyDisk} until the fault is cleared. */
final class BadDiskIT {
    private static final int KEYS = 20_000;

    @TempDir
    private Path directory;

    private FaultyDisk disk;
    private Process process;
    private int port;

    @BeforeEach
    void startWithAllOnDisk() throws Exception {
        disk = new FaultyDisk(directory.resolve("data"), directory);

        try (RunningServer server = RunningServer.start("--dir", disk.data().toString());
                RawClient wire = server.connect()) {
            for (int i = 0; i < KEYS; i += 100) {
                List<String> words = new ArrayList<>(List.of("MSET"));
                for (int key = i; key < i + 100; key++) {
                    words.addAll(List.of("key" + key, value(key)));
                }
                assertEquals("+OK\r\n", wire.call(words.toArray(String[]::new)));
            }
        }

        start();
    }

    @AfterEach
    void end() throws InterruptedException {
        process.destroy();
        assertTrue(process.waitFor(Await.PATIENCE_MILLIS, TimeUnit.MILLISECONDS), "did not end");
    }

    private static String value(int key) {
        return Integer.toString(key * 31).repeat(100);
    }

    private void start() throws Exception {
        port = FreePort.find();
        ProcessBuilder builder = new ProcessBuilder(JavaCommand.of(
                        List.of(),
                        Main.class.getName(),
                        List.of(
                                "--port",
                                Integer.toString(port),
                                "--bind",
                                "127.0.0.1",
                                "--dir",
                                directory.resolve("data").toString(),
                                "--min-free-disk-bytes",
                                "0",
                                "--rocksdb-write-buffer-bytes", // a few thousand writes cause a flush
                                "2mb",
                                "--rocksdb-block-cache-bytes",
                                "1mb",
                                "--rocksdb-row-cache-bytes", // or all rows are there soon after the start
                                "1mb")))
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile());
        builder.environment().putAll(disk.environment());
        process = builder.start();
        connect().close();
    }

    private RawClient connect() throws IOException {
        return RawClient.connect(port, process, directory.resolve("output"));
    }

    private static String bulk(String value) {
        return "$" + value.length() + "\r\n" + value + "\r\n";
    }

    @Test
    void answersAnErrorWhileReadsFailAndValuesAfterwards() throws Exception {
        try (RawClient wire = connect()) {
            // The new replication ID is flushed soon after a start, and a flush that cannot read its file stops writes.
            Await.awaitText("pending_rows:0\r\n", () -> wire.call("INFO", "everything"));
            assertEquals("+OK\r\n", wire.call("SET", "hot", "1"));
            disk.failFiles(Call.READ, ".sst", FaultyDisk.EIO);
            int errors = 0;
            for (int key = 0; key < KEYS; key += 100) {
                String reply = wire.call("GET", "key" + key);
                if (!reply.equals(bulk(value(key)))) { // its block may be in memory
                    assertTrue(reply.startsWith("-ERR ") && reply.contains("Input/output error"), reply);
                    errors++;
                }
                assertEquals("$1\r\n1\r\n", wire.call("GET", "hot"));
            }
            assertTrue(errors > KEYS / 200, errors + " reads failed");
            String several = wire.call("MGET", "key50", "key5050", "key10050", "key15050", "key19050");
            assertTrue(several.startsWith("-ERR "), several);
            String written = wire.call("APPEND", "key7050", "more");
            assertTrue(written.startsWith("-ERR "), written);

            disk.healFiles();
            for (int key = 0; key < KEYS; key += 50) {
                assertEquals(bulk(value(key)), wire.call("GET", "key" + key));
            }
            assertEquals("+OK\r\n", wire.call("SET", "hot", "2"));
        }
    }

    @Test
    void answersOthersWhileReadsHang() throws Exception {
        try (RawClient cold = connect();
                RawClient hot = connect()) {
            assertEquals("+OK\r\n", hot.call("SET", "hot", "1"));
            disk.failFiles(Call.READ, ".sst", FaultyDisk.HANGS);
            String[] keys = {"key77", "key5077", "key9077", "key12077", "key15077", "key18077"};
            for (String key : keys) {
                cold.send(RawClient.request("GET", key));
            }
            for (int i = 0; i < 1000; i++) {
                assertEquals("$1\r\n1\r\n", hot.call("GET", "hot"));
                assertEquals("+OK\r\n", hot.call("SET", "hot", "1"));
            }
            assertFalse(cold.isAnswered(), "the disk has not answered");
            disk.healFiles();
            for (String key : keys) {
                assertEquals(bulk(value(Integer.parseInt(key.substring(3)))), cold.reply());
            }
        }
    }

    /** RocksDB takes nothing more after such errors, and the log nothing after a failed sync, until they are opened anew. */
    @Test
    void writesResumeAutomaticallyWithoutDataLoss() throws Exception {
        List<Integer> acknowledged = new ArrayList<>();
        try (RedisProcess replica = RedisProcess.start(directory);
                RespClient there = replica.client();
                RespClient here = new RespClient(port)) {
            there.succeed("REPLICAOF", "127.0.0.1", Integer.toString(port));
            Await.awaitInfo(there, "master_link_status:up");
            refuseAndAccept(Call.WRITE, "/store/", FaultyDisk.EDQUOT, "Disk quota exceeded", acknowledged);
            refuseAndAccept(Call.WRITE, "/wal/", FaultyDisk.EDQUOT, "Disk quota exceeded", acknowledged);
            refuseAndAccept(Call.SYNC, "/wal/", FaultyDisk.EIO, "Input/output error", acknowledged);
            Await.awaitInSync(here, there);
            assertEquals(here.succeed("DBSIZE"), there.succeed("DBSIZE"));
            Await.awaitInfo(here, "sync_full:1\r\n");
        }
        process.destroyForcibly().waitFor();
        start();
        try (RawClient wire = connect()) {
            requireAll(wire, acknowledged);
        }
    }

    /** Writes until that is refused, has the disk work again, and writes on. */
    private void refuseAndAccept(Call call, String pathPart, int error, String named, List<Integer> acknowledged)
            throws Exception {
        RawClient waiting = connect();
        assertEquals("+OK\r\n", waiting.call("SET", "hot", "1"));
        disk.failFiles(call, pathPart, error);
        String refused = "";
        while (!refused.startsWith("-")) {
            try (RawClient wire = connect()) {
                while ((refused = write(wire, acknowledged)).equals("+OK\r\n")) {
                    // until it is refused
                }
            } catch (EOFException e) {
                // whose write was under way
            }
        }
        assertTrue(refused.startsWith("-MISCONF ") && refused.contains(named), refused);
        try (waiting) {
            assertEquals(":1\r\n", waiting.call("WAIT", "2", "2000"));
        }
        try (RawClient wire = connect()) {
            wire.await("persistence", "writes_refused:" + refused.strip().substring(1));
            requireAll(wire, List.of(77));
            disk.healFiles();
            Await.await(
                    "writes are accepted", () -> wire.call("SET", "hot", "1").equals("+OK\r\n"));
            for (int i = 0; i < 100; i++) {
                assertEquals("+OK\r\n", write(wire, acknowledged));
            }
            wire.await("persistence", "writes_refused:");
            requireAll(wire, acknowledged);
        }
    }

    private static String write(RawClient wire, List<Integer> acknowledged) throws IOException {
        int key = KEYS + acknowledged.size();
        String reply = wire.call("SET", "key" + key, value(key));
        if (reply.equals("+OK\r\n")) {
            acknowledged.add(key);
        }
        return reply;
    }

    private static void requireAll(RawClient wire, List<Integer> keys) throws IOException {
        for (int key : keys) {
            assertEquals(bulk(value(key)), wire.call("GET", "key" + key));
        }
    }
}
