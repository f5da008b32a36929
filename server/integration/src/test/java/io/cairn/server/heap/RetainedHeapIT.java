package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * What the commands of a script or transaction leave on the heap until the commit counts towards the heap budget, even if
 * each of them leaves too little for a reservation, or has released its reservation.
 */
final class RetainedHeapIT {
    private static final String LOOP = "for i = 1, tonumber(ARGV[1]) do redis.call(unpack(ARGV, 2)) end return 1";

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node node;

    @BeforeEach
    void start() throws IOException {
        node = testbed.add(Program.IN_PROCESS).start();
        node.server().context().configure(settings -> settings.withMaxHeapBytes(3 << 20));
    }

    private String script(int times, Object... command) throws IOException {
        return node.reply(Stream.concat(Stream.of("EVAL", LOOP, 0, times), Stream.of(command))
                .toArray());
    }

    private String transaction(int times, Object... command) throws IOException {
        try (RespClient client = node.connect()) {
            client.succeed("MULTI");
            for (int i = 0; i < times; i++) {
                client.succeed(command);
            }
            return Endpoint.format(client.call("EXEC"));
        }
    }

    private static void assertRefused(String reply) {
        assertTrue(
                reply.contains("write batch too large") || reply.contains("heap budget exceeded"),
                () -> reply.substring(0, Math.min(200, reply.length())));
    }

    private void fillStream(int entries) throws IOException {
        for (int i = 0; i < entries; i += 500) {
            assertEquals("1", script(500, "XADD", "x", "*", "f", "v"));
        }
        node.call("XGROUP", "CREATE", "x", "g", 0);
    }

    @Test
    void theClaimsThatAScriptOrFunctionLogsCount() throws IOException {
        fillStream(8000);
        assertRefused(script(400, "XREADGROUP", "GROUP", "g", "c", "COUNT", 20, "STREAMS", "x", ">"));
        node.call("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function(_, ARGV) " + LOOP + " end)");
        assertRefused(
                node.reply("FCALL", "f", 0, 400, "XREADGROUP", "GROUP", "g", "c", "COUNT", 20, "STREAMS", "x", ">"));
        assertEquals(0L, ((List<?>) node.call("XPENDING", "x", "g")).get(0));
        assertEquals("1", script(50, "XREADGROUP", "GROUP", "g", "c", "COUNT", 20, "STREAMS", "x", ">"));
    }

    @Test
    void theClaimsThatATransactionLogsCount() throws IOException {
        fillStream(500);
        node.call("XREADGROUP", "GROUP", "g", "c", "STREAMS", "x", ">");
        assertRefused(transaction(200, "XAUTOCLAIM", "x", "g", "d", 0, 0, "COUNT", 50, "JUSTID"));
    }

    @Test
    void theLoggedResultsOfBitopCount() throws IOException {
        node.call("SET", "a", "a".repeat(20_000));
        assertRefused(script(200, "BITOP", "DIFF", "out", "a", "none"));
        assertRefused(transaction(200, "BITOP", "DIFF", "out", "a", "none"));
    }

    /** The arguments alone would fit, and the rows replace each other. */
    @Test
    void theEncodedCopyOfLoggedCommandsCounts() throws IOException {
        assertRefused(script(500, "SET", "k", "v".repeat(4000)));
    }

    @Test
    void theOverheadOfShortArgumentsCounts() throws IOException {
        Object[] push = Stream.concat(
                        Stream.of("RPUSH", "l"), Stream.generate(() -> "").limit(1000))
                .toArray();
        assertRefused(script(150, push));
    }

    @Test
    void messagesCount() throws IOException {
        assertRefused(script(4000, "PUBLISH", "channel", "m".repeat(1000)));
    }

    @Test
    void keyMissEventsCount() throws IOException {
        node.call("CONFIG", "SET", "notify-keyspace-events", "Em");
        assertRefused(script(4000, "GET", "k".repeat(1000)));
    }

    @Test
    void theLinesOfMonitorCount() throws IOException {
        assertEquals("1", script(4000, "GET", "k".repeat(1000)));
        try (RespClient monitor = node.connect()) {
            monitor.succeed("MONITOR");
            assertRefused(script(4000, "GET", "k".repeat(1000)));
        }
    }

    @Test
    void largeRowsSpillUnlessTheyReplaceEachOther() throws IOException {
        node.server().context().configure(settings -> settings.withMaxHeapBytes(64 << 20));
        for (int i = 0; i < 10; i++) {
            node.call("RPUSH", "from", "i".repeat(4 << 20));
        }
        node.call("RPUSH", "ring", "i".repeat(4 << 20), "j".repeat(4 << 20));
        assertEquals("1", script(10, "LMOVE", "ring", "ring", "LEFT", "RIGHT"));
        assertEquals(0, node.server().context().spilledWrites());
        assertEquals("1", script(10, "LMOVE", "from", "to", "LEFT", "RIGHT"));
        assertEquals(1, node.server().context().spilledWrites());
        assertEquals("10", node.reply("LLEN", "to"));
    }
}
