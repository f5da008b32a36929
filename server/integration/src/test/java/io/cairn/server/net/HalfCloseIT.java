package io.cairn.server.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.server.session.ClientConnection;
import io.cairn.server.session.Session;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what happens to pending requests when their client stops sending. */
final class HalfCloseIT {
    private static RunningServer start(String transport) throws IOException {
        if (transport.equals("io_uring")) {
            Throwable cause = Transport.IO_URING.unavailability();
            assumeTrue(cause == null, () -> "io_uring is not available: " + cause);
        }
        return RunningServer.inMemory("--io-transport", transport);
    }

    @ParameterizedTest
    @ValueSource(strings = {"epoll", "nio", "io_uring"})
    void requestsAreAnsweredAfterAHalfClose(String transport) throws IOException {
        try (RunningServer server = start(transport)) {
            for (int i = 0; i < 100; i++) {
                try (RawClient wire = server.connect()) {
                    wire.send("PING\r\nSET a " + i + "\r\nGET a\r\n*1\r\n$4\r\nPI");
                    assertEquals("+PONG\r\n+OK\r\n$" + ("" + i).length() + "\r\n" + i + "\r\n", wire.end());
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"epoll", "nio", "io_uring"})
    void largeRepliesAreDeliveredAfterAHalfClose(String transport) throws IOException {
        try (RunningServer server = start(transport);
                RawClient other = server.connect()) {
            String value = "x".repeat(1 << 20);
            assertEquals("+OK\r\n", other.call("SET", "a", value));
            String replies =
                    "+OK\r\n:1\r\n" + ("$" + value.length() + "\r\n" + value + "\r\n").repeat(20) + "+PONG\r\n";
            for (int i = 0; i < 5; i++) {
                try (RawClient wire = server.connect()) {
                    wire.send("DEBUG SLEEP 0.05\r\nINCR b" + i + "\r\n" + "GET a\r\n".repeat(20) + "PING\r\n");
                    wire.sendsNoMore();
                    while (other.call("EXISTS", "b" + i).equals(":0\r\n")) {
                        Thread.onSpinWait(); // until the server has begun to reply
                    }
                    assertTrue(replies.equals(wire.readAll()), "all replies");
                }
            }
        }
    }

    @Test
    void requestsAfterADiskCommandRunAfterAHalfClose() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect()) {
            int many = 20_000; // more than is read while the first sleeps
            String sleep = "DEBUG SLEEP 0.1\r\n";
            wire.send(sleep + "PING\r\n".repeat(many) + "INCR a\r\n" + sleep + "INCR a\r\n");
            String replies = "+OK\r\n" + "+PONG\r\n".repeat(many) + ":1\r\n+OK\r\n:2\r\n";
            assertTrue(replies.equals(wire.end()), "all replies");
        }
    }

    @Test
    void requestsRunEvenIfTheClientHasDisconnected() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient other = server.connect()) {
            try (RawClient wire = server.connect()) {
                String sleep = "PING\r\nDEBUG SLEEP 0.05\r\n";
                wire.send(sleep + "SELECT 1\r\n" + sleep + "INCR a\r\n" + sleep + "INCR a\r\n");
            }
            other.call("SELECT", "1");
            long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
            while (!other.call("GET", "a").equals("$1\r\n2\r\n")) {
                assertTrue(System.nanoTime() < deadline, "not all were run");
            }
            other.await("clients", "connected_clients:1");
        }
    }

    @Test
    void halfCloseDropsABlockedClientAndItsQueuedRequests() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient other = server.connect()) {
            try (RawClient wire = server.connect()) {
                wire.send("PING\r\nBLPOP list 0\r\nSET a 1\r\n");
                assertEquals("+PONG\r\n", wire.end());
            }
            try (RawClient wire = server.connect()) {
                wire.send("BLPOP list 0\r\nSET a 1\r\n");
                other.await("clients", "blocked_clients:1");
                assertEquals("", wire.end());
            }
            assertEquals(":1\r\n", other.call("RPUSH", "list", "x"));
            assertEquals(":1\r\n", other.call("LLEN", "list"));
            assertEquals(":0\r\n", other.call("EXISTS", "a"));
        }
    }

    /** The event loop stops between closing the socket and releasing the client, while the other one runs a push. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBlockedClientTakesNothingOnceItsSocketIsClosed(boolean isKilled) throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient other = server.connect();
                RawClient wire = server.connect()) {
            wire.send("BLPOP list 0\r\n");
            other.await("clients", "blocked_clients:1");
            assertEquals(
                    2,
                    server.sessions().stream()
                            .map(each -> each.wire().ioThread())
                            .distinct()
                            .count());
            ClientConnection blocked = server.sessions().stream()
                    .filter(Session::isDeferred)
                    .findAny()
                    .orElseThrow()
                    .wire();
            CompletableFuture<Void> closed = new CompletableFuture<>();
            CompletableFuture<Void> pushed = new CompletableFuture<>();
            blocked.channel().closeFuture().addListener(done -> {
                closed.complete(null);
                pushed.join();
            });
            try {
                if (isKilled) {
                    blocked.kill();
                } else {
                    wire.sendsNoMore();
                }
                closed.join();
                assertEquals(":1\r\n", other.call("RPUSH", "list", "x"));
                assertEquals(":1\r\n", other.call("LLEN", "list"));
            } finally {
                pushed.complete(null);
            }
        }
    }

    @Test
    void quitClosesAfterRepliesThatWaitForFsync() throws IOException {
        try (RunningServer server = RunningServer.start("--appendfsync", "always")) {
            for (int i = 0; i < 200; i++) {
                try (RawClient wire = server.connect()) {
                    long before = server.context().keyspace().state().offset();
                    wire.send("SET a 1\r\n");
                    while (server.context().keyspace().state().offset() == before) {
                        Thread.onSpinWait(); // until it is committed; the log takes longer
                    }
                    wire.send("GET a\r\nQUIT\r\n");
                    assertEquals("+OK\r\n$1\r\n1\r\n+OK\r\n", wire.readAll());
                }
            }
        }
    }
}
