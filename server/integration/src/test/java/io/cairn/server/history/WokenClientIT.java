package io.cairn.server.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** A blocked client is served in the commit of the writer that wakes it, which random histories rarely put to the test. */
final class WokenClientIT {
    @Test
    void noLoopDoesNotHideTheWriteOfAWokenClient() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient caching = server.connect();
                RawClient blocked = server.connect()) {
            caching.call("HELLO", "3");
            caching.call("CLIENT", "TRACKING", "ON", "NOLOOP");
            assertEquals(":0\r\n", caching.call("LLEN", "done"));
            assertEquals(":0\r\n", caching.call("LLEN", "todo")); // NOLOOP matters only for a write to a tracked key
            blocked.send(RawClient.request("BLMOVE", "todo", "done", "LEFT", "RIGHT", "0"));
            caching.await("clients", "blocked_clients:1");

            String received = caching.call("RPUSH", "todo", "job");
            assertEquals("$3\r\njob\r\n", blocked.reply());
            received += caching.exchange("");
            assertTrue(received.contains("invalidate\r\n*1\r\n$4\r\ndone\r\n"), received);
        }
    }
}
