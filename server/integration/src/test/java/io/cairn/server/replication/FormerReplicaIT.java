package io.cairn.server.replication;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the snapshot for a replica that announces the capabilities of a release without XNACK. */
final class FormerReplicaIT {
    private static final char STREAM_WITH_PRODUCERS = 26;

    @Test
    void receivesNackedEntriesUnderAConsumerWithAnEmptyName(@TempDir Path directory) throws IOException {
        String rdb;
        try (RunningServer primary = RunningServer.start();
                RespClient client = new RespClient(primary.port())) {
            client.succeed("XADD", "jobs", "IDMP", "sensor", "first", "*", "a", "b");
            String id = client.text("XADD", "jobs", "*", "a", "b");
            client.succeed("XGROUP", "CREATE", "jobs", "g", 0);
            client.succeed("XREADGROUP", "GROUP", "g", "ann", "STREAMS", "jobs", ">");
            client.succeed("XNACK", "jobs", "g", "FAIL", "IDS", 1, id);
            rdb = snapshot(primary.port());
        }
        assertTrue(rdb.contains(STREAM_WITH_PRODUCERS + "\4jobs"), rdb);
        Files.writeString(directory.resolve("dump.rdb"), rdb, ISO_8859_1);
        try (RunningServer loaded = RunningServer.start("--dir", directory.toString());
                RespClient client = new RespClient(loaded.port())) {
            for (String consumer : List.of("ann", "")) {
                assertEquals(
                        1,
                        client.list("XPENDING", "jobs", "g", "-", "+", 10, consumer)
                                .size());
            }
            client.succeed("XADD", "jobs", "IDMP", "sensor", "first", "*", "a", "b");
            assertEquals(2L, client.call("XLEN", "jobs"));
        }
    }

    private static String snapshot(int port) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(Await.PATIENCE_MILLIS);
            BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
            socket.getOutputStream()
                    .write("REPLCONF capa eof capa psync2 capa snapshot-chunks capa field-expiry\r\n"
                            .getBytes(ISO_8859_1));
            assertEquals("+OK", in.readLine());
            socket.getOutputStream().write("PSYNC ? -1\r\n".getBytes(ISO_8859_1));
            String line = "";
            while (!line.startsWith("$")) {
                line = Objects.requireNonNull(in.readLine());
            }
            assertTrue(line.startsWith("$EOF:"), line);
            String mark = line.substring("$EOF:".length());
            StringBuilder rdb = new StringBuilder();
            while (rdb.indexOf(mark) < 0) {
                int next = in.read();
                assertTrue(next >= 0, "the snapshot is incomplete");
                rdb.append((char) next);
            }
            return rdb.substring(0, rdb.length() - mark.length());
        }
    }
}
