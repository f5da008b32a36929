package io.cairn.server.heap;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that clients that send or request too much data neither hang nor crash the server. */
final class GreedyClientsIT {
    private static final String LARGE = "v".repeat(6 << 20);

    /** Most libraries write a whole pipeline before they read the first reply. */
    @Test
    void clientMaySendAnEntirePipelineBeforeReadingReplies() throws Exception {
        try (RunningServer server = RunningServer.start();
                RawClient wire = server.connect()) {
            wire.call("SET", "large", LARGE);
            wire.call("SET", "small", "s".repeat(1000));
            wire.send(RawClient.request("GET", "large") + RawClient.request("SET", "next", LARGE));
            assertEquals(LARGE.length() + "\r\n".length(), body(wire.reply()));
            assertEquals("+OK\r\n", wire.reply());
            int requests = 100_000;
            wire.send(RawClient.request("GET", "small").repeat(requests));
            for (int i = 0; i < requests; i++) {
                assertEquals(1002, body(wire.reply()));
            }
        }
    }

    private static int body(String bulk) {
        return bulk.length() - bulk.indexOf('\n') - 1;
    }

    @Test
    void httpRequestsAreNotExecuted() throws Exception {
        try (RunningServer server = RunningServer.start();
                RawClient web = server.connect();
                RawClient page = server.connect();
                RawClient wire = server.connect()) {
            String body = "\r\nSET by:page 1\r\n";
            assertEquals("(closed)", web.exchange("POST / HTTP/1.1\r\nContent-Type: text/plain\r\n" + body));
            assertTrue(page.exchange("GET / HTTP/1.1\r\nhost: 127.0.0.1\r\n" + body)
                    .endsWith("(closed)"));
            assertEquals(":0\r\n", wire.call("EXISTS", "by:page"));
        }
    }

    @Test
    void smallCommandsInATransactionAreCounted() throws Exception {
        try (RunningServer server = RunningServer.start("--maxmemory-clients", "10mb");
                RawClient greedy = server.connect();
                RawClient other = server.connect()) {
            greedy.call("MULTI");
            String some = RawClient.request("SET", "k", "v").repeat(1000);
            assertTrue(isEnded(() -> greedy.send(some)));
            assertEquals("+PONG\r\n", other.call("PING"));
            other.await("stats", "evicted_clients:1");
            other.await("stats", "clients_heap_held:0");
        }
    }

    /** Each request is small and ends; what the server has to remember of it stays. */
    @Test
    @Tag("full")
    void subscriptionsWatchedKeysAndBlockingKeysAreCounted() throws Exception {
        for (String command : List.of("SUBSCRIBE", "WATCH", "BLPOP")) {
            try (RunningServer server = RunningServer.start("--maxmemory-clients", "10mb");
                    RawClient other = server.connect()) {
                List<RawClient> greedy = new ArrayList<>(List.of(server.connect()));
                assertTrue(isEnded(() -> {
                    StringBuilder names = new StringBuilder();
                    int count = 5000;
                    for (int i = 0; i < count; i++) {
                        String name = greedy.size() + ":" + i + ":" + System.nanoTime();
                        names.append("$")
                                .append(name.length())
                                .append("\r\n")
                                .append(name)
                                .append("\r\n");
                    }
                    boolean blocks = command.equals("BLPOP");
                    String last = blocks ? "$1\r\n0\r\n" : "";
                    String request = "*" + (count + (blocks ? 2 : 1)) + "\r\n$" + command.length() + "\r\n" + command
                            + "\r\n" + names + last;
                    RawClient wire = greedy.get(greedy.size() - 1);
                    wire.send(request);
                    if (blocks) {
                        greedy.add(server.connect());
                        if (!other.call("INFO", "stats").contains("evicted_clients:0")) {
                            throw new SocketException("one of them was ended");
                        }
                    }
                }));
                await(
                        "somebody is ended for what it holds",
                        () -> !other.call("INFO", "stats").contains("evicted_clients:0"));
                for (RawClient wire : greedy) {
                    wire.close();
                }
                other.await("stats", "clients_heap_held:0");
            }
        }
    }

    /** They send no more than a login may have, and do not end it. */
    @Test
    void manyUnauthenticatedClientsDoNotAffectOthers() throws Exception {
        try (RunningServer server = RunningServer.start("--maxmemory-clients", "10mb", "--requirepass", "secret");
                RawClient other = server.connect()) {
            other.call("AUTH", "secret");
            String argument = "$16384\r\n" + "x".repeat(16384) + "\r\n";
            List<RawClient> unauthenticated = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                RawClient anonymous = server.connect();
                unauthenticated.add(anonymous);
                try {
                    anonymous.send("*10\r\n" + argument.repeat(9));
                } catch (SocketException e) {
                    assertTrue(i > 10, "ended at once");
                }
                assertEquals("+OK\r\n", other.call("SET", "k", argument));
            }
            String stats = other.call("INFO", "stats");
            assertFalse(stats.contains("evicted_clients:0"), stats);
            long held = Long.parseLong(stats.replaceAll("(?s).*clients_heap_held:(\\d+).*", "$1"));
            assertTrue(held <= (4 << 20), stats);
            for (RawClient anonymous : unauthenticated) {
                anonymous.close();
            }
            other.await("stats", "clients_heap_held:0");
        }
    }

    @Test
    void emptyItemsAreCounted() throws Exception {
        try (RunningServer server = RunningServer.start("--maxmemory-clients", "10mb");
                RawClient greedy = server.connect();
                RawClient other = server.connect()) {
            greedy.send("*5000002\r\n$5\r\nRPUSH\r\n$1\r\nl\r\n");
            String some = "$0\r\n\r\n".repeat(10_000);
            assertTrue(isEnded(() -> greedy.send(some)));
            assertEquals(":0\r\n", other.call("EXISTS", "l"));
        }
    }

    private interface Sending {
        void send() throws IOException;
    }

    /** Whether the connection ends while a client sends without reading; if not, it has sent a gigabyte by then. */
    private static boolean isEnded(Sending sending) throws IOException {
        try {
            for (int i = 0; i < 40_000; i++) {
                sending.send();
            }
        } catch (SocketException e) {
            return true;
        }
        return false;
    }

    @Test
    void clientOverTheOutputBufferLimitIsDisconnected() throws Exception {
        try (RunningServer server = RunningServer.start("--client-output-buffer-limit", "normal 1mb 0 0");
                RawClient reader = server.connect();
                RawClient other = server.connect()) {
            reader.call("SET", "large", LARGE);
            reader.send(RawClient.request("GET", "large"));
            other.await("stats", "client_output_buffer_limit_disconnections:1");
            assertTrue(reader.readAll().length() < LARGE.length());
        }
    }

    @Test
    void clientThatSendsTooMuchAfterABlockingCommandIsDisconnected() throws Exception {
        try (RunningServer server = RunningServer.start("--client-query-buffer-limit", "1mb");
                RawClient waiting = server.connect();
                RawClient other = server.connect()) {
            waiting.send(RawClient.request("BLPOP", "l", "0"));
            assertTrue(isEnded(
                    () -> waiting.send(RawClient.request("SET", "k", "v").repeat(1000))));
            other.await("stats", "client_query_buffer_limit_disconnections:1");
            assertEquals(":0\r\n", other.call("EXISTS", "k"));
        }
    }

    /** With a limit of one second each of these takes more than two. */
    @Test
    void sendingOrBlockedClientsAreNotIdle() throws Exception {
        try (RunningServer server = RunningServer.start();
                RawClient paused = server.connect();
                RawClient blocked = server.connect();
                RawClient idle = server.connect()) {
            blocked.send(RawClient.request("BLPOP", "l", "2.5"));
            idle.await("clients", "blocked_clients:1");
            assertEquals("+OK\r\n", idle.call("CLIENT", "PAUSE", "2500", "WRITE"));
            paused.send(RawClient.request("SET", "k", "v"));
            assertEquals("+OK\r\n", idle.call("CONFIG", "SET", "timeout", "1"));
            await("a client that sends for long is answered", () -> sendsForLong(server));
            assertEquals("+OK\r\n", paused.reply());
            assertEquals("*-1\r\n", blocked.reply());
            assertEquals("", idle.readAll()); // ended: it did nothing
        }
    }

    /** Sends a request byte by byte; false if the machine stood still meanwhile, so that nothing came for too long. */
    private static boolean sendsForLong(RunningServer server) throws IOException, InterruptedException {
        long longestNanos = 0;
        try (RawClient sender = server.connect()) {
            long last = System.nanoTime();
            sender.send("*2\r\n$4\r\nECHO\r\n$10\r\n");
            for (int i = 0; i < 10; i++) {
                sender.send("x");
                Thread.sleep(250);
                longestNanos = Math.max(longestNanos, System.nanoTime() - last);
                last = System.nanoTime();
            }
            sender.send("\r\n");
            assertEquals("$10\r\nxxxxxxxxxx\r\n", sender.reply());
            return true;
        } catch (IOException e) {
            assertTrue(longestNanos > TimeUnit.MILLISECONDS.toNanos(500), e::toString);
            return false;
        }
    }

    /** The publisher is on another event loop than half of the subscribers, and sends faster than they are handed messages. */
    @Test
    void everySubscriberGetsEveryMessage() throws Exception {
        int messages = 4000;
        int subscribers = 40;
        ExecutorService threads = Executors.newFixedThreadPool(subscribers, task -> new Thread(task, "subscriber"));
        try (RunningServer server = RunningServer.start("--io-threads", "2", "--maxmemory-clients", "64mb");
                RawClient publisher = server.connect();
                RawClient other = server.connect()) {
            List<Future<Boolean>> heard = new ArrayList<>();
            for (int i = 0; i < subscribers; i++) {
                RawClient subscriber = server.connect();
                subscriber.call("SUBSCRIBE", "news");
                heard.add(threads.submit(() -> hears(subscriber, messages)));
            }
            String text = "n".repeat(1000);
            for (int i = 0; i < messages; i += 100) {
                StringBuilder some = new StringBuilder();
                for (int message = i; message < i + 100; message++) {
                    some.append(RawClient.request("PUBLISH", "news", message + text));
                }
                publisher.send(some.toString());
                for (int message = 0; message < 100; message++) {
                    assertEquals(":" + subscribers + "\r\n", publisher.reply());
                }
                assertEquals("+PONG\r\n", other.call("PING"));
            }
            for (Future<Boolean> each : heard) {
                assertTrue(each.get());
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private static boolean hears(RawClient subscriber, int messages) throws IOException {
        try (subscriber) {
            for (int i = 0; i < messages; i++) {
                if (!subscriber.reply().contains("\r\n" + i + "n")) {
                    return false;
                }
            }
            return true;
        }
    }

    /** Publishers are slowed down while clients hold much; what they have sent is published although they do not wait. */
    @Test
    void throttledPublisherMayDisconnect() throws Exception {
        try (RunningServer server = RunningServer.start("--maxmemory-clients", "10mb");
                RawClient greedy = server.connect();
                RawClient subscriber = server.connect()) {
            subscriber.call("SUBSCRIBE", "news");
            greedy.call("MULTI");
            String value = "v".repeat(900_000);
            for (int i = 0; i < 20; i++) {
                assertEquals("+QUEUED\r\n", greedy.call("SET", "k", value));
            }
            for (int i = 0; i < 10; i++) {
                try (RawClient publisher = server.connect()) {
                    publisher.send(RawClient.request("PUBLISH", "news", "first" + i)
                            + RawClient.request("PUBLISH", "news", "next" + i));
                }
                assertTrue(subscriber.reply().contains("first" + i));
                assertTrue(subscriber.reply().contains("next" + i));
            }
        }
    }

    /** Messages that a script publishes are there all at once. */
    @Test
    void aSubscriberThatReadsNothingIsDisconnected() throws Exception {
        try (RunningServer server = RunningServer.start("--client-output-buffer-limit", "pubsub 4mb 0 0");
                RawClient lazy = server.connect();
                RawClient publisher = server.connect()) {
            lazy.call("SUBSCRIBE", "news");
            String script =
                    "for i = 1, 30000 do redis.call('publish', 'news', string.rep('n', 1000)) end return 'done'";
            assertEquals("$4\r\ndone\r\n", publisher.call("EVAL", script, "0"));
            publisher.await("stats", "client_output_buffer_limit_disconnections:1");
            assertFalse(lazy.readAll().isEmpty());
            assertEquals(":0\r\n", publisher.call("PUBLISH", "news", "more"));
        }
    }
}
