package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Interleaves the writes and reads of fast and slow clients, with small and large requests, alongside subscribers,
 * blocked clients and long scripts. Every reply must arrive and be correct, the heap usage of clients must stay
 * bounded, and other clients must still be served.
 *
 * <p>A client that hangs fails the test, because each has a read timeout of one minute.
 */
final class InterleavingsIT {
    private static final int CLIENTS = 6;
    private static final int ROUNDS = Tier.choose(6, 12);
    private static final long MAX_HELD_BYTES = 64 << 20;
    private static final Pattern HELD = Pattern.compile("clients_heap_held:(\\d+)");

    @Seeded(runs = 1, longRuns = 50)
    void everyClientIsAnswered(long seed) throws Exception {
        Random random = new Random(seed);
        ExecutorService threads = Executors.newCachedThreadPool(task -> new Thread(task, "client"));
        AtomicBoolean isOver = new AtomicBoolean();
        try (RunningServer server = RunningServer.start("--io-threads", "2", "--maxmemory-clients", "64mb")) {
            List<Future<Boolean>> clients = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                Random own = new Random(random.nextLong());
                String name = "client" + i;
                clients.add(threads.submit(() -> pipelines(server, name, own)));
            }
            clients.add(threads.submit(() -> hearsAndPublishes(server)));
            clients.add(threads.submit(() -> waitsForElements(server)));
            clients.add(threads.submit(() -> runsScripts(server)));
            Future<Boolean> other = threads.submit(() -> isServed(server, isOver));
            for (Future<Boolean> client : clients) {
                assertTrue(client.get());
            }
            isOver.set(true);
            assertTrue(other.get());
        } finally {
            isOver.set(true);
            threads.shutdownNow();
        }
    }

    /** Pipelines of requests whose replies are known, written in pieces, and read before, between or behind them. */
    private static boolean pipelines(RunningServer server, String name, Random random) throws Exception {
        try (RawClient wire = server.connect()) {
            String value = "";
            wire.call("SET", name, value);
            for (int round = 0; round < ROUNDS; round++) {
                StringBuilder requests = new StringBuilder();
                List<String> expected = new ArrayList<>();
                int count = 1 + random.nextInt(random.nextInt(4) == 0 ? 20_000 : 20);
                int largest = count > 1000 ? 100 : 1 << random.nextInt(22);
                for (int i = 0; i < count; i++) {
                    switch (random.nextInt(6)) {
                        case 0 -> {
                            value = String.valueOf((char) ('a' + random.nextInt(26)))
                                    .repeat(random.nextInt(largest));
                            requests.append(RawClient.request("SET", name, value));
                            expected.add("+OK\r\n");
                        }
                        case 1 -> {
                            requests.append(RawClient.request("MULTI"))
                                    .append(RawClient.request("STRLEN", name))
                                    .append(RawClient.request("EXEC"));
                            expected.addAll(List.of("+OK\r\n", "+QUEUED\r\n", "*1\r\n:" + value.length() + "\r\n"));
                        }
                        default -> {
                            requests.append(RawClient.request("GET", name));
                            expected.add("$" + value.length() + "\r\n" + value + "\r\n");
                        }
                    }
                    if (requests.length() > 24 << 20) {
                        break;
                    }
                }
                converse(wire, requests.toString(), expected, random);
            }
        }
        return true;
    }

    private static void converse(RawClient wire, String requests, List<String> expected, Random random)
            throws Exception {
        int read = 0;
        int sent = 0;
        boolean readsBetween = random.nextInt(3) == 0;
        while (sent < requests.length()) {
            int piece = Math.min(requests.length() - sent, 1 + random.nextInt(requests.length()));
            wire.send(requests.substring(sent, sent + piece));
            sent += piece;
            while (readsBetween && read < expected.size() && wire.isAnswered()) {
                assertEquals(expected.get(read++), wire.reply());
            }
        }
        boolean isSlow = random.nextInt(3) == 0;
        for (; read < expected.size(); read++) {
            if (isSlow && random.nextInt(100) == 0) {
                Thread.sleep(random.nextInt(20));
            }
            assertEquals(expected.get(read), wire.reply());
        }
    }

    private static boolean hearsAndPublishes(RunningServer server) throws IOException {
        try (RawClient publisher = server.connect();
                RawClient subscriber = server.connect()) {
            subscriber.call("SUBSCRIBE", "news");
            int messages = 2000;
            String text = "n".repeat(2000);
            for (int i = 0; i < 10; i++) {
                publisher.send(RawClient.request("PUBLISH", "news", text).repeat(messages));
                for (int message = 0; message < messages; message++) {
                    assertTrue(subscriber.reply().endsWith(text + "\r\n"));
                }
                for (int message = 0; message < messages; message++) {
                    assertEquals(":1\r\n", publisher.reply());
                }
            }
        }
        return true;
    }

    private static boolean waitsForElements(RunningServer server) throws IOException {
        try (RawClient waiting = server.connect();
                RawClient pushing = server.connect()) {
            for (int i = 0; i < 300; i++) {
                waiting.send(RawClient.request("BLPOP", "queue", "0") + RawClient.request("PING"));
                pushing.call("RPUSH", "queue", "job" + i);
                assertTrue(waiting.reply().endsWith("job" + i + "\r\n"));
                assertEquals("+PONG\r\n", waiting.reply());
            }
        }
        return true;
    }

    private static boolean runsScripts(RunningServer server) throws IOException {
        try (RawClient wire = server.connect()) {
            for (int i = 0; i < 10; i++) {
                String script = "for i = 1, 2000000 do end return redis.call('incr', KEYS[1])";
                assertEquals(":" + (i + 1) + "\r\n", wire.call("EVAL", script, "1", "runs"));
            }
        }
        return true;
    }

    /** A client that asks for little, and looks at what the others hold. */
    private static boolean isServed(RunningServer server, AtomicBoolean isOver) throws IOException {
        try (RawClient wire = server.connect()) {
            for (int i = 0; !isOver.get(); i++) {
                assertEquals("+OK\r\n", wire.call("SET", "other", "" + i));
                assertEquals("$" + ("" + i).length() + "\r\n" + i + "\r\n", wire.call("GET", "other"));
                Matcher held = HELD.matcher(wire.call("INFO", "stats"));
                assertTrue(held.find() && Long.parseLong(held.group(1)) <= MAX_HELD_BYTES);
            }
        }
        return true;
    }
}
