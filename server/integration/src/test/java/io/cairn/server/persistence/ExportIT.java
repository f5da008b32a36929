package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Peer;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a real server can load what {@code redis-cli --rdb} and {@code --functions-rdb} export. */
final class ExportIT {
    private static final String CODE = "#!lua name=lib\nredis.register_function('f', function() return 7 end)";

    @TempDir
    private Path directory;

    /** Keys, and what the function answers, where the export is loaded. */
    private List<Object> exported(int port, String option) throws Exception {
        String name = "export" + option + ".rdb";
        Process export = new ProcessBuilder(
                        "redis-cli",
                        "-p",
                        Integer.toString(port),
                        option,
                        directory.resolve(name).toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile())
                .start();
        assertTrue(export.waitFor(60, TimeUnit.SECONDS), "does not end");
        assertEquals(0, export.exitValue(), Files.readString(directory.resolve("output")));
        try (Peer peer = Peer.startInstalled("--dir", directory.toString(), "--dbfilename", name);
                RemoteSubject client = new RemoteSubject(peer.port())) {
            return List.of(client.call("DBSIZE"), client.call("FCALL", "f", "0"));
        }
    }

    @Test
    void exportsOnlyFunctionsOnRequest() throws Exception {
        try (RunningServer server = RunningServer.start();
                RawClient wire = server.connect()) {
            assertEquals("$3\r\nlib\r\n", wire.call("FUNCTION", "LOAD", CODE));
            assertEquals("+OK\r\n", wire.call("MSET", "a", "1", "b", "2"));
            assertEquals(List.of(2L, 7L), exported(server.port(), "--rdb"));
            assertEquals(List.of(0L, 7L), exported(server.port(), "--functions-rdb"));
        }
    }

    @Test
    void refusesAnUnsupportedFilter() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient wire = server.connect()) {
            assertEquals(
                    "-ERR Unsupported rdb-filter-only option: keys\r\n",
                    wire.call("REPLCONF", "rdb-filter-only", "functions keys"));
            assertEquals("+OK\r\n", wire.call("REPLCONF", "rdb-filter-only", ""));
        }
    }
}
