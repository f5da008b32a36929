package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.types.WouldBlockStore;
import io.cairn.testing.server.Holder;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the isolation of concurrent clients and the order of each client's replies. */
final class OrderIT {
    private static final int CLIENTS = 8;

    private static <T> FutureTask<T> start(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread thread = new Thread(task, "client");
        thread.setDaemon(true);
        thread.start();
        return task;
    }

    private static String bulk(String text) {
        return "$" + text.length() + "\r\n" + text + "\r\n";
    }

    private static long number(String reply) {
        return Long.parseLong(reply.replaceFirst("(?s)^(\\$\\d+\r\n|:)", "").strip());
    }

    @Test
    void watchedKeysLetExactlyOneOfSeveralTransactionsThrough() throws Exception {
        try (RunningServer server = RunningServer.inMemory()) {
            List<FutureTask<Integer>> clients = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(start(() -> incrementWatched(server, 100)));
            }
            int succeeded = 0;
            for (FutureTask<Integer> client : clients) {
                succeeded += client.get();
            }
            try (RawClient wire = server.connect()) {
                assertEquals(succeeded, number(wire.call("GET", "counter")));
                assertTrue(succeeded > 0);
            }
        }
    }

    /** The transaction comes to a key that another batch has, and is begun again when that is free. */
    @Test
    void keysStayWatchedUntilTheTransactionCompletes() throws Exception {
        try (RunningServer server = RunningServer.inMemory();
                Holder holder = new Holder(server, "taken");
                RawClient wire = server.connect();
                RawClient other = server.connect()) {
            String key = lockedAfter("taken");
            wire.call("WATCH", key);
            wire.call("MULTI");
            wire.call("UNWATCH");
            wire.call("EVAL", "return redis.call('EXISTS', ARGV[1])", "0", "taken");
            wire.call("SET", key, "mine");
            wire.send(RawClient.request("EXEC"));
            other.await("stats", "commands_off_loop:1");
            assertEquals("+OK\r\n", other.call("SET", key, "other"));
            holder.letGo();
            assertEquals("*-1\r\n", wire.reply());
            assertEquals(bulk("other"), other.call("GET", key));
        }
    }

    /** A key that nobody holds while he waits for the first one: keys are locked in the order of their stripes. */
    private static String lockedAfter(String first) {
        return IntStream.range(0, 1000)
                .mapToObj(i -> "k" + i)
                .filter(key -> stripe(key) > stripe(first))
                .findFirst()
                .orElseThrow();
    }

    private static int stripe(String key) {
        return KeyHash.of(0, key.getBytes(StandardCharsets.US_ASCII)) & (1 << 20) - 1;
    }

    /** One request waits for its key, the other until nobody else is at work. */
    @Test
    void ttlsCountFromExecutionAndNotFromTheStartOfAWait() throws Exception {
        try (RunningServer server = RunningServer.inMemory();
                Holder holder = new Holder(server, "taken");
                RawClient one = server.connect();
                RawClient two = server.connect();
                RawClient other = server.connect()) {
            one.send(RawClient.request("SET", "taken", "v", "PX", "1000000"));
            two.send(RawClient.request("MULTI")
                    + RawClient.request("SET", "k", "v", "PX", "1000000")
                    + RawClient.request("SWAPDB", "2", "3")
                    + RawClient.request("EXEC"));
            other.await("stats", "commands_off_loop:2");
            long until = System.currentTimeMillis() + 100;
            while (System.currentTimeMillis() < until) {
                Thread.onSpinWait();
            }
            holder.letGo();
            assertEquals("+OK\r\n", one.reply());
            assertEquals("+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n+OK\r\n", two.exchange(""));
            assertTrue(number(other.call("PEXPIRETIME", "taken")) >= until + 1_000_000);
            assertTrue(number(other.call("PEXPIRETIME", "k")) >= until + 1_000_000);
        }
    }

    @Test
    void aKeyThatHadExpiredWhenItWasWatchedMayBeDeleted() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect();
                RawClient other = server.connect()) {
            other.call("DEBUG", "SET-ACTIVE-EXPIRE", "0");
            for (boolean anew : new boolean[] {false, true}) {
                other.call("SET", "k", "v", "PX", "1");
                while (other.call("EXISTS", "k").equals(":1\r\n")) {
                    Thread.onSpinWait();
                }
                wire.call("WATCH", "k");
                assertEquals(":0\r\n", other.call("DEL", "k")); // which deletes what has expired, if nobody has yet
                if (anew) {
                    other.call("SET", "k", "w");
                    other.call("DEL", "k");
                }
                wire.call("MULTI");
                wire.call("PING");
                assertEquals(anew ? "*-1\r\n" : "*1\r\n+PONG\r\n", wire.call("EXEC"));
            }
        }
    }

    private static int incrementWatched(RunningServer server, int attempts) throws IOException {
        int succeeded = 0;
        try (RawClient wire = server.connect()) {
            for (int i = 0; i < attempts; i++) {
                wire.call("WATCH", "counter");
                String value = wire.call("GET", "counter");
                long next = value.equals("$-1\r\n") ? 1 : number(value) + 1;
                wire.call("MULTI");
                wire.call("SET", "counter", Long.toString(next));
                succeeded += wire.call("EXEC").equals("*-1\r\n") ? 0 : 1;
            }
        }
        return succeeded;
    }

    @Test
    void transactionsAndMsetAreAtomic() throws Exception {
        try (RunningServer server = RunningServer.start()) {
            AtomicBoolean stop = new AtomicBoolean();
            List<FutureTask<Integer>> readers = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                readers.add(start(() -> compareReads(server, stop)));
            }
            try (RawClient wire = server.connect()) {
                for (int i = 0; i < 500; i++) {
                    wire.call("MSET", "a", "m" + i, "b", "m" + i, "c", "m" + i);
                    wire.send(RawClient.request("MULTI")
                            + RawClient.request("SET", "a", "t" + i)
                            + RawClient.request("SET", "b", "t" + i)
                            + RawClient.request("SET", "c", "t" + i)
                            + RawClient.request("EXEC"));
                    for (int reply = 0; reply < 5; reply++) {
                        wire.reply();
                    }
                }
            }
            stop.set(true);
            for (FutureTask<Integer> reader : readers) {
                assertTrue(reader.get() > 0);
            }
        }
    }

    /** Reads once at least, however late the machine lets it begin. */
    private static int compareReads(RunningServer server, AtomicBoolean stop) throws IOException {
        int reads = 0;
        try (RawClient wire = server.connect()) {
            do {
                String all = wire.call("MGET", "a", "b", "c");
                String[] parts = all.split("\r\n");
                if (parts.length == 7) {
                    assertEquals(parts[2], parts[4], all);
                    assertEquals(parts[2], parts[6], all);
                }
                reads++;
            } while (!stop.get());
        }
        return reads;
    }

    @Test
    void repliesStayInOrderWhenACommandLeavesTheEventLoop() throws Exception {
        try (RunningServer server = RunningServer.inMemory();
                RawClient slow = server.connect();
                RawClient other = server.connect()) {
            slow.send(RawClient.request("SET", "a", "1")
                    + RawClient.request("DEBUG", "SLEEP", "0.3")
                    + RawClient.request("GET", "a")
                    + RawClient.request("INCR", "a")
                    + RawClient.request("FLUSHALL")
                    + RawClient.request("GET", "a")
                    + RawClient.request("PING"));
            assertEquals("+OK\r\n", slow.reply());
            // The one that sleeps does not hold up the others, whichever loop they are on.
            for (int i = 0; i < 20; i++) {
                assertEquals("+PONG\r\n", other.call("PING"));
            }
            assertEquals("+OK\r\n", slow.reply());
            assertEquals(bulk("1"), slow.reply());
            assertEquals(":2\r\n", slow.reply());
            assertEquals("+OK\r\n", slow.reply());
            assertEquals("$-1\r\n", slow.reply());
            assertEquals("+PONG\r\n", slow.reply());
        }
    }

    @Test
    void readsOfColdKeysKeepTheOrderOfTheirConnection() throws Exception {
        try (RunningServer server = RunningServer.start(
                "--rocksdb-row-cache-bytes",
                "1",
                "--rocksdb-block-cache-bytes",
                "1mb",
                "--rocksdb-write-buffer-bytes",
                "64kb")) {
            int keys = 20_000;
            try (RawClient wire = server.connect()) {
                StringBuilder sets = new StringBuilder();
                for (int i = 0; i < keys; i++) {
                    sets.append(RawClient.request("SET", "key:" + i, "value-" + i + "-" + "x".repeat(200)));
                }
                wire.send(sets.toString());
                for (int i = 0; i < keys; i++) {
                    assertEquals("+OK\r\n", wire.reply());
                }
            }
            List<FutureTask<Integer>> clients = new ArrayList<>();
            for (int client = 0; client < CLIENTS; client++) {
                int seed = client;
                clients.add(start(() -> readPipelined(server, keys, seed)));
            }
            for (FutureTask<Integer> client : clients) {
                assertEquals(1500, client.get());
            }
            whatFollowsAColdReadIsAnsweredBehindIt(server, keys);
            try (RawClient wire = server.connect()) {
                String info = wire.call("INFO", "stats");
                assertTrue(number(":" + info.replaceFirst("(?s).*commands_off_loop:(\\d+).*", "$1")) > 0, info);
            }
        }
    }

    private static void whatFollowsAColdReadIsAnsweredBehindIt(RunningServer server, int keys) throws IOException {
        Random random = new Random(5);
        for (int i = 0; i < 100; i++) {
            int key = random.nextInt(keys);
            String get = RawClient.request("GET", "key:" + key);
            String value = bulk("value-" + key + "-" + "x".repeat(200));
            try (RawClient wire = server.connect()) {
                String requests = get
                        + RawClient.request("MULTI")
                        + RawClient.request("SET", "m", "" + i)
                        + get
                        + RawClient.request("EXEC")
                        + RawClient.request("SELECT", "1")
                        + RawClient.request("GET", "m")
                        + RawClient.request("SELECT", "0")
                        + RawClient.request("GET", "m")
                        + RawClient.request("GET")
                        + get;
                String replies = value + "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n" + value + "+OK\r\n$-1\r\n+OK\r\n"
                        + bulk("" + i) + "-ERR wrong number of arguments for 'get' command\r\n" + value;
                assertEquals(replies, wire.exchange(requests));
                assertEquals(
                        value + value + "-ERR Protocol error: expected '$', got ':'\r\n(closed)",
                        wire.exchange(get + get + "*1\r\n:x\r\n" + get));
            }
        }
    }

    private static int readPipelined(RunningServer server, int keys, int seed) throws IOException {
        Random random = new Random(seed);
        int right = 0;
        try (RawClient wire = server.connect()) {
            for (int round = 0; round < 100; round++) {
                StringBuilder requests = new StringBuilder();
                List<String> expected = new ArrayList<>();
                for (int i = 0; i < 5; i++) {
                    int key = random.nextInt(keys);
                    String own = "own:" + seed + ":" + i;
                    requests.append(RawClient.request("SET", own, "r" + round));
                    expected.add("+OK\r\n");
                    requests.append(RawClient.request("GET", "key:" + key));
                    expected.add(bulk("value-" + key + "-" + "x".repeat(200)));
                    requests.append(RawClient.request("GET", own));
                    expected.add(bulk("r" + round));
                }
                wire.send(requests.toString());
                for (String reply : expected) {
                    right += wire.reply().equals(reply) ? 1 : 0;
                }
            }
        }
        return right;
    }

    @Test
    void pausedClientsResumeWhenThePauseEnds() throws IOException, InterruptedException, ExecutionException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient admin = server.connect();
                RawClient writer = server.connect()) {
            assertEquals("+OK\r\n", admin.call("CLIENT", "PAUSE", "60000", "WRITE"));
            writer.send(
                    RawClient.request("GET", "a") + RawClient.request("SET", "a", "1") + RawClient.request("GET", "a"));
            assertEquals("$-1\r\n", writer.reply());
            assertEquals("$-1\r\n", admin.call("GET", "a"));
            assertFalse(server.context().deletesByItself(), "nothing expires meanwhile");
            assertEquals("+OK\r\n", admin.call("CLIENT", "UNPAUSE"));
            assertTrue(server.context().deletesByItself());
            assertEquals("+OK\r\n", writer.reply());
            assertEquals(bulk("1"), writer.reply());
        }
    }

    /** A primary that hands over to a replica waits until it is as far as this node was when the pause was answered. */
    @Test
    void nothingIsWrittenOnceAPauseIsAnswered() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient admin = server.connect();
                RawClient one = server.connect();
                RawClient other = server.connect()) {
            // so that many writes are on their way to another thread
            WouldBlockStore.install(server.context(), new Random(1), 10);
            String writes = RawClient.request("INCR", "contended").repeat(50);
            for (int round = 0; round < 300; round++) {
                one.send(writes);
                other.send(writes);
                assertEquals("+OK\r\n", admin.call("CLIENT", "PAUSE", "60000", "WRITE"));
                long answered = server.context().keyspace().end();
                for (int i = 0; i < 5; i++) {
                    assertEquals("+PONG\r\n", admin.call("PING"));
                    server.context().exclusively(() -> {}); // what is under way ends
                }
                assertEquals(answered, server.context().keyspace().end(), "round " + round);
                assertEquals("+OK\r\n", admin.call("CLIENT", "UNPAUSE"));
                for (int i = 0; i < 50; i++) {
                    one.reply();
                    other.reply();
                }
            }
            assertEquals(bulk("30000"), admin.call("GET", "contended"));
        }
    }

    @Test
    void clientKillClosesOnlyTheSelectedClients() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient victim = server.connect();
                RawClient killer = server.connect()) {
            long id = number(victim.call("CLIENT", "ID"));
            assertEquals(":1\r\n", killer.call("CLIENT", "KILL", "ID", Long.toString(id)));
            assertEquals("(closed)", victim.exchange(""));
            assertEquals("+PONG\r\n", killer.call("PING"));
            String list = killer.call("CLIENT", "LIST").toLowerCase(Locale.ROOT);
            assertTrue(!list.contains("id=" + id + " "), list);
        }
    }

    @Test
    void clientsBeyondTheLimitAreRejected() throws IOException {
        try (RunningServer server = RunningServer.inMemory("--maxclients", "2", "--requirepass", "secret");
                RawClient one = server.connect();
                RawClient two = server.connect()) {
            assertEquals("-NOAUTH Authentication required.\r\n", one.call("PING"));
            assertEquals("-WRONGPASS invalid username-password pair or user is disabled.\r\n", one.call("AUTH", "x"));
            assertEquals("+OK\r\n", one.call("AUTH", "secret"));
            assertEquals("+PONG\r\n", one.call("PING"));
            assertEquals("-NOAUTH Authentication required.\r\n", two.call("PING"));
            try (RawClient three = server.connect()) {
                assertEquals("-ERR max number of clients reached\r\n(closed)", three.exchange(""));
            }
            assertEquals(
                    "-ERR Protocol error: unauthenticated bulk length\r\n(closed)",
                    two.exchange("*2\r\n$4\r\nECHO\r\n$20000\r\n"));
        }
    }
}
