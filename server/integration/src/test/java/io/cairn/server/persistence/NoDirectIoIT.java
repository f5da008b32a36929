package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.Main;
import io.cairn.testing.Processes;
import io.cairn.testing.nodes.FaultyDisk;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.JavaCommand;
import io.cairn.testing.server.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server on a file system that refuses direct I/O, which compactions use everywhere else. */
final class NoDirectIoIT {
    private static final int KEYS = 300;

    @TempDir
    private Path directory;

    @Test
    void compactsANewStoreAndAnExistingOne() throws Exception {
        FaultyDisk disk = new FaultyDisk(directory.resolve("data"), directory);
        disk.refuseDirectIo();

        for (String value : List.of("a".repeat(1000), "b".repeat(1000))) {
            int port = FreePort.find();
            Process server = start(disk, port);
            try {
                RawClient.connect(port, server, directory.resolve("output")).close();
                overwriteUntilCompacted(port, value);
            } finally {
                Processes.kill(server);
            }
        }
        assertEquals(0, disk.refusedSstFiles(), "an SST file was opened for direct I/O");
    }

    private Process start(FaultyDisk disk, int port) throws Exception {
        List<String> options = new ArrayList<>(List.of("--port", Integer.toString(port), "--bind", "127.0.0.1"));
        options.addAll(List.of("--dir", directory.resolve("data").toString(), "--min-free-disk-bytes", "0"));
        options.addAll(List.of("--rocksdb-write-buffer-bytes", "64kb", "--rocksdb-row-cache-bytes", "1"));
        options.addAll(List.of("--rocksdb-family-options", "level0_file_num_compaction_trigger=2"));
        ProcessBuilder builder = new ProcessBuilder(JavaCommand.of(List.of(), Main.class.getName(), options))
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile());
        builder.environment().putAll(disk.environment());
        return builder.start();
    }

    private static void overwriteUntilCompacted(int port, String value) throws Exception {
        try (RespClient client = new RespClient(port)) {
            List<String> command = new ArrayList<>(List.of("MSET"));
            for (int key = 0; key < KEYS; key++) {
                command.addAll(List.of("key" + key, value));
            }
            Await.await("a compaction has read its input", () -> {
                client.succeed(command.toArray());
                return !rows(client, "rows_compaction_read_bytes").equals("0");
            });
            assertEquals(value, client.text("GET", "key1"));
            assertEquals("0", rows(client, "rows_background_errors"));
        }
    }

    private static String rows(RespClient client, String field) throws IOException {
        return Await.field(client.text("INFO", "rows"), field);
    }
}
