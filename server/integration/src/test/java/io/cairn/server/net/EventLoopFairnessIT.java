package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests fairness: an event loop polls its other sockets before it has run all requests of one client or of a large
 * group of clients.
 */
final class EventLoopFairnessIT {
    private static final int MANY = 8000;

    /** What has come while the client waits is run when that is over: each turn of it ends with a commit of its own. */
    @Test
    void longPipelineSpansSeveralIterations() throws IOException {
        try (RunningServer server = RunningServer.start("--io-threads", "1");
                RawClient wire = server.connect()) {
            assertEquals(":1\r\n", wire.call("INCR", "a"));
            AtomicInteger commits = new AtomicInteger();
            Wal log = Wal.require(server.context().keyspace().wal());
            log.onAppend(commits::incrementAndGet);
            wire.send("DEBUG SLEEP 0.2\r\n" + "INCR a\r\n".repeat(MANY));
            assertEquals("+OK\r\n", wire.reply());
            for (int i = 2; i <= MANY + 1; i++) {
                assertEquals(":" + i + "\r\n", wire.reply());
            }
            assertTrue(commits.get() >= MANY / 1024, "turns: " + commits);
        }
    }

    /** With that much waiting a turn does not end, and without it it is over: the client must get on all the same. */
    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void pipelineAboveTheByteLimitOfAnIterationIsExecuted() throws IOException {
        try (RunningServer server = RunningServer.start("--io-threads", "1");
                RawClient wire = server.connect();
                RawClient other = server.connect()) {
            wire.send(RawClient.request("BLPOP", "gate", "0"));
            other.await("clients", "blocked_clients:1");
            String request = RawClient.request("SET", "key", "x".repeat(Loop.MAX_REPLY_BYTES / 1024));
            wire.send(request.repeat(MANY));
            Await.await("all of it is read", () -> {
                Matcher waiting = Pattern.compile("qbuf=([0-9]+).*cmd=blpop").matcher(other.call("CLIENT", "LIST"));
                return waiting.find() && Long.parseLong(waiting.group(1)) >= (long) MANY * request.length();
            });
            assertEquals(":1\r\n", other.call("RPUSH", "gate", "open"));
            assertTrue(wire.reply().endsWith("open\r\n"));
            for (int i = 0; i < MANY; i++) {
                assertEquals("+OK\r\n", wire.reply());
            }
        }
    }

    /** It is sent while the event loop is held in a commit of the crowd, and runs before each of those has had another turn. */
    @Test
    void aShortRequestDoesNotWaitForAllLongPipelines() throws Exception {
        try (RunningServer server = RunningServer.start("--io-threads", "1");
                RawClient wire = server.connect()) {
            List<RawClient> crowd = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                crowd.add(server.connect());
                crowd.get(i).send("BLPOP gate 0\r\n" + "INCR a\r\n".repeat(MANY / 8));
            }
            wire.await("clients", "blocked_clients:100");
            AtomicInteger commits = new AtomicInteger();
            CompletableFuture<Void> held = new CompletableFuture<>();
            CompletableFuture<Void> sent = new CompletableFuture<>();
            Wal.require(server.context().keyspace().wal()).onAppend(() -> {
                if (commits.incrementAndGet() == 20) {
                    held.complete(null);
                    sent.join();
                }
            });
            assertEquals(":100\r\n", wire.call(("RPUSH gate" + " open".repeat(100)).split(" ", -1)));
            held.join();
            int before = commits.get();
            wire.send("INCR a\r\n");
            sent.complete(null);
            long count = Long.parseLong(wire.reply().substring(1).strip());
            assertTrue(count < (before + 4) * 1024L, "it ran as number " + count);
            for (RawClient each : crowd) {
                each.close();
            }
        }
    }

    /** Those who do not get their turn at once keep the order of what they sent, and nobody is forgotten. */
    @Test
    void allOfManyClientsAreServed() throws IOException {
        try (RunningServer server = RunningServer.start("--io-threads", "1")) {
            List<RawClient> crowd = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                crowd.add(server.connect());
            }
            for (int i = 0; i < crowd.size(); i++) {
                crowd.get(i).send(("INCR a" + i + "\r\n").repeat(MANY));
                crowd.get(i).sendsNoMore();
            }
            for (RawClient each : crowd) {
                for (int i = 1; i <= MANY; i++) {
                    assertEquals(":" + i + "\r\n", each.reply());
                }
                assertEquals("", each.readAll());
                each.close();
            }
            try (RawClient wire = server.connect()) {
                wire.await("clients", "connected_clients:1");
            }
        }
    }

    /** A client that leaves has what it has sent run all the same, however many turns that takes. */
    @Test
    void requestsOfADisconnectedClientRunInLaterIterations() throws IOException {
        try (RunningServer server = RunningServer.start("--io-threads", "1");
                RawClient other = server.connect()) {
            try (RawClient wire = server.connect()) {
                wire.send("DEBUG SLEEP 0.2\r\n" + "INCR a\r\n".repeat(MANY));
            }
            other.await("clients", "connected_clients:1");
            assertEquals("$4\r\n" + MANY + "\r\n", other.call("GET", "a"));
        }
    }
}
