package io.cairn.server.script;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.Scene;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Tests what other clients can do while a script runs indefinitely. */
final class LongRunningScriptIT {
    private static final Pattern DURATION = Pattern.compile("duration_ms\r\n:(\\d+)");
    private static final int ON_A_THREAD_OF_ITS_OWN_MILLIS = 50;
    private static final String LIBRARY = "#!lua name=l\nredis.register_function('last', function(keys)"
            + " redis.call('append', keys[1], 'x') while true do end end)"
            + " redis.register_function('last_a_while', function(keys)"
            + " redis.call('append', keys[1], 'x') while redis.call('pubsub', 'numsub', 'go')[2] == 0 do end end)";

    /** A server in which a script has the key {@code k}, and does not end by itself. */
    private static final class Scene implements AutoCloseable {
        private final RunningServer server;
        private final RawClient script;
        private final RawClient wire;

        Scene(String... directives) throws IOException {
            this("last", List.of(directives));
        }

        private Scene(String function, List<String> directives) throws IOException {
            // With a single event loop, FUNCTION STATS sees the script only after it has moved to a worker thread.
            List<String> all = new ArrayList<>(List.of("--io-threads", "1"));
            all.addAll(directives);
            server = RunningServer.start(all.toArray(String[]::new));
            wire = server.connect();
            script = server.connect();
            script.call("FUNCTION", "LOAD", LIBRARY);
            script.send(RawClient.request("FCALL", function, "1", "k"));
            await("it runs for a while", () -> lastedMillis() >= ON_A_THREAD_OF_ITS_OWN_MILLIS);
        }

        /** One in which the script ends when a client subscribes to the channel {@code go}. */
        static Scene ofAWhile() throws IOException {
            return new Scene("last_a_while", List.of("--busy-reply-threshold", "600000"));
        }

        private int lastedMillis() throws IOException {
            Matcher duration = DURATION.matcher(wire.call("FUNCTION", "STATS"));
            return duration.find() ? Integer.parseInt(duration.group(1)) : 0;
        }

        /** Ends the script as an operator does. */
        void kill() throws IOException {
            wire.call("CONFIG", "SET", "busy-reply-threshold", "1");
            assertEquals("+OK\r\n", wire.call("FUNCTION", "KILL"));
            script.reply();
        }

        @Override
        public void close() throws IOException {
            script.close();
            wire.close();
            server.close();
        }
    }

    @Test
    void commandsOnOtherKeysDoNotWait() throws IOException {
        try (Scene scene = new Scene("--busy-reply-threshold", "600000")) {
            RawClient wire = scene.wire;
            assertEquals(":3\r\n", wire.call("RPUSH", "l", "3", "1", "2"));
            assertEquals("*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n", wire.call("SORT", "l"));
            assertEquals(
                    "*1\r\n$1\r\n3\r\n", wire.call("SORT_RO", "l", "BY", "nothing", "GET", "#", "LIMIT", "0", "1"));
            wire.call("MSET", "w1", "c", "w2", "b", "w3", "a");
            String byWeight = "*3\r\n$1\r\n3\r\n$1\r\n2\r\n$1\r\n1\r\n";
            assertEquals(byWeight, wire.call("SORT", "l", "BY", "w*", "ALPHA"));
            assertEquals(
                    byWeight, wire.call("EVAL", "return redis.call('sort', KEYS[1], 'by', 'w*', 'alpha')", "1", "l"));
            assertEquals(":3\r\n", wire.call("SORT", "l", "STORE", "sorted"));
            assertEquals(":1\r\n", wire.call("MOVE", "sorted", "1"));
            assertEquals(":1\r\n", wire.call("COPY", "l", "sorted", "DB", "1", "REPLACE"));
            assertEquals("-ERR DB index is out of range\r\n", wire.call("MOVE", "l", "1000"));
            assertEquals("-ERR DB index is out of range\r\n", wire.call("COPY", "l", "l", "DB", "1000"));
            assertEquals(":1\r\n", wire.call("EVAL", "return redis.call('move', KEYS[1], 1)", "1", "l"));
            scene.kill();
        }
    }

    private static final String BUSY =
            "-BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.\r\n";

    /** Many more than there are threads want everything, or the script's key, and still anybody gets to the disk threads. */
    @Test
    void waitingClientGetsBusyAndHoldsNoThread() throws IOException {
        try (Scene scene = new Scene("--busy-reply-threshold", "600000", "--disk-threads", "2")) {
            List<RawClient> waiting = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                RawClient wire = scene.server.connect();
                waiting.add(wire);
                wire.send(i % 2 == 0 ? RawClient.request("FLUSHALL") : RawClient.request("SET", "k", "v"));
            }
            assertEquals("*0\r\n", scene.wire.call("KEYS", "none")); // on a disk thread
            assertFalse(waiting.get(0).isAnswered());
            scene.wire.call("CONFIG", "SET", "busy-reply-threshold", "1");
            for (RawClient wire : waiting) {
                assertEquals(BUSY, wire.reply());
                wire.close();
            }
            scene.kill();
        }
    }

    @Test
    void waitingClientResumesWhenTheScriptEnds() throws IOException {
        try (Scene scene = Scene.ofAWhile()) {
            try (RawClient one = scene.server.connect();
                    RawClient other = scene.server.connect()) {
                assertEquals("+PONG\r\n+PONG\r\n", one.call("PING") + other.call("PING"));
                one.send(RawClient.request("SET", "k", "v") + RawClient.request("GET", "k"));
                other.send(RawClient.request("SWAPDB", "0", "1") + RawClient.request("PING"));
                assertEquals("+PONG\r\n", scene.wire.call("PING")); // the event loop has read both pipelines
                assertFalse(one.isAnswered() || other.isAnswered());
                assertTrue(scene.wire.call("SUBSCRIBE", "go").contains("subscribe"));
                assertEquals("+OK\r\n", one.reply());
                one.reply();
                assertEquals("+OK\r\n", other.reply());
                assertEquals("+PONG\r\n", other.reply());
            }
        }
    }

    /** Until the script has the key, others may be faster. */
    private static void awaitBusy(RawClient wire, String key) throws IOException {
        awaitText(BUSY, () -> wire.call("SET", key, "v"));
    }

    /** As many as there are threads for them, and one more. */
    @Test
    void longScriptsDoNotBlockDiskReads() throws IOException {
        try (Scene scene = new Scene("--busy-reply-threshold", "500", "--disk-threads", "2")) {
            try (RawClient second = scene.server.connect();
                    RawClient third = scene.server.connect()) {
                second.send(RawClient.request("FCALL", "last", "1", "k2"));
                awaitBusy(scene.wire, "k");
                awaitBusy(scene.wire, "k2");
                assertEquals(BUSY, third.call("EVAL", "for i = 1, 1e8 do end return 1", "0"));
                assertEquals("*0\r\n", third.call("KEYS", "none"));
                scene.kill();
                second.reply();
                assertEquals(":1\r\n", third.call("EVAL", "for i = 1, 1e7 do end return 1", "0"));
            }
        }
    }

    @Test
    void roleChangeAbortsTheScriptAndRollsBackItsWrites() throws IOException {
        try (ServerSocket primary = new ServerSocket(0, 1, InetAddress.getLoopbackAddress()); // and never answers
                Scene scene = new Scene("--busy-reply-threshold", "600000")) {
            String port = Integer.toString(primary.getLocalPort());
            assertEquals("+OK\r\n", scene.wire.call("REPLICAOF", "127.0.0.1", port));
            assertTrue(scene.script.reply().startsWith("-ERR script aborted"));
            scene.script.send(RawClient.request("EVAL_RO", "while true do end", "0"));
            scene.wire.send(RawClient.request("MULTI")
                    + RawClient.request("REPLICAOF", "NO", "ONE")
                    + RawClient.request("EXEC"));
            scene.wire.reply();
            scene.wire.reply();
            assertEquals("*1\r\n+OK\r\n", scene.wire.reply());
            assertEquals("$-1\r\n", scene.wire.call("GET", "k"));
        }
    }

    @Test
    void serverShutsDownDuringAScriptOfADisconnectedClient() throws IOException {
        Scene scene = new Scene("--busy-reply-threshold", "600000");
        assertEquals("+PONG\r\n", scene.wire.call("PING"));
        int port = scene.server.port();
        scene.close();
        assertThrows(IOException.class, () -> new RawClient(port));
    }
}
