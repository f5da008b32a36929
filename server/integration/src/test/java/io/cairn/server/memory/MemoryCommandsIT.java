package io.cairn.server.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the errors and field names of MEMORY match those of a real server. */
final class MemoryCommandsIT {
    private static final String LINES = """
            set k v
            memory usage k samples
            memory usage k samples x
            memory usage k samples -1
            memory usage k foo 1
            memory usage nokey
            memory usage nokey samples x
            memory usage
            memory
            memory foo
            memory stats x
            memory purge
            memory doctor x
            """;

    @TempDir
    Path directory;

    /** Without values; of an empty server, since databases with keys have a field each in Redis. */
    private static String names(String stats) {
        return stats.replaceAll("(?m)^(:.*|[0-9.e-]+|\\$[0-9]+)\r\n", "");
    }

    @Test
    void answersAsARealServerDoes() throws Exception {
        try (RedisProcess peer = RedisProcess.start(PeerServer.REDIS_8_6.program(), directory);
                RunningServer ours = RunningServer.start();
                RawClient mine = ours.connect();
                RawClient theirs = new RawClient(peer.port())) {
            List<String> expected = new ArrayList<>();
            List<String> found = new ArrayList<>();
            expected.add(names(theirs.call("MEMORY", "STATS")));
            found.add(names(mine.call("MEMORY", "STATS")));
            for (String line : LINES.lines().toList()) {
                expected.add(line + " -> " + theirs.call(line.split(" ")));
                found.add(line + " -> " + mine.call(line.split(" ")));
            }
            assertEquals(String.join("\n", expected), String.join("\n", found));
            assertTrue(mine.call("MEMORY", "DOCTOR").contains("memory"));
            assertTrue(mine.call("MEMORY", "MALLOC-STATS").contains("direct buffers"));
        }
    }

    @Test
    void theSizeOfAValueIsEstimatedFromItsElements() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient wire = server.connect()) {
            wire.call("SET", "string", "v".repeat(10_000));
            String[] add = new String[2002];
            add[0] = "SADD";
            add[1] = "set";
            for (int i = 2; i < add.length; i++) {
                add[i] = "member" + (i + 1000);
            }
            wire.call(add);
            assertEquals(":10030\r\n", wire.call("MEMORY", "USAGE", "string"));
            assertEquals(":36019\r\n", wire.call("MEMORY", "USAGE", "set"));
            assertEquals(":36019\r\n", wire.call("MEMORY", "USAGE", "set", "SAMPLES", "0"));
            wire.call("XADD", "stream", "1-1", "field", "value");
            assertEquals(":52\r\n", wire.call("MEMORY", "USAGE", "stream"));
        }
    }
}
