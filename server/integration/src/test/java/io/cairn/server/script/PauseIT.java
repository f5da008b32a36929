package io.cairn.server.script;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that scripts that are declared read-only run while writes are paused, and that other scripts wait. */
final class PauseIT {
    private static final String READS = "#!lua flags=no-writes\nreturn redis.call('get', 'k')";
    private static final String WRITES = "#!lua\nreturn 1";
    private static final String LIBRARY = "#!lua name=l\n"
            + "redis.register_function{function_name='reads', flags={'no-writes'},"
            + " callback=function() return redis.call('get', 'k') end}\n"
            + "redis.register_function('writes', function() return 1 end)";

    /** Clients that try again and again, each time on a new connection, would else fill the heap. */
    @Test
    void pausedRequestIsCountedAndReleasedOnDisconnect() throws Exception {
        int bytes = 640 << 10;
        try (RunningServer server = RunningServer.start();
                RawClient wire = server.connect()) {
            assertEquals("+OK\r\n", wire.call("CLIENT", "PAUSE", "600000", "WRITE"));
            try (RawClient paused = server.connect()) {
                paused.send(RawClient.request("SET", "k", "v".repeat(bytes)));
                wire.await("stats", "clients_heap_held:" + bytes);
            }
            wire.await("stats", "clients_heap_held:0");
            assertEquals("+OK\r\n", wire.call("CLIENT", "UNPAUSE"));
            assertEquals(":0\r\n", wire.call("EXISTS", "k"));
        }
    }

    @Test
    void readOnlyScriptsAreNotPaused() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient wire = server.connect()) {
            wire.call("SET", "k", "v");
            wire.call("FUNCTION", "LOAD", LIBRARY);
            String reads = wire.call("SCRIPT", "LOAD", READS).split("\r\n")[1];
            String writes = wire.call("SCRIPT", "LOAD", WRITES).split("\r\n")[1];
            assertEquals("+OK\r\n", wire.call("CLIENT", "PAUSE", "600000", "WRITE"));
            List<String> held = List.of(
                    RawClient.request("EVAL", "return 1", "0"),
                    RawClient.request("EVAL", WRITES, "0"),
                    RawClient.request("EVALSHA", writes, "0"),
                    RawClient.request("FCALL", "writes", "0"),
                    RawClient.request("MULTI") + RawClient.request("FCALL", "writes", "0") + RawClient.request("EXEC"));
            List<RawClient> waiting = new ArrayList<>();
            for (String request : held) {
                RawClient other = server.connect();
                other.send(request);
                waiting.add(other);
            }
            assertEquals("+OK\r\n", waiting.get(4).reply());
            assertEquals("+QUEUED\r\n", waiting.get(4).reply());
            String value = "$1\r\nv\r\n";
            assertEquals(value, wire.call("EVAL", READS, "0"));
            assertEquals(value, wire.call("EVAL_RO", "return redis.call('get', 'k')", "0"));
            assertEquals(value, wire.call("EVALSHA", reads, "0"));
            assertEquals(value, wire.call("FCALL", "reads", "0"));
            assertEquals(value, wire.call("FCALL_RO", "reads", "0"));
            wire.call("MULTI");
            wire.call("EVALSHA", reads, "0");
            assertEquals("*1\r\n" + value, wire.call("EXEC"));
            for (RawClient other : waiting) {
                assertFalse(other.isAnswered());
            }
            assertEquals("+OK\r\n", wire.call("CLIENT", "UNPAUSE"));
            for (RawClient other : waiting) {
                other.reply();
                other.close();
            }
        }
    }
}
