package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.resp.RequestDecoder;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests large requests and replies with a heap budget of 8 MiB, which fits one request of 4 MiB or 100,000 elements.
 */
final class HeapBudgetIT {
    private static final String[] SPARE_CAPACITY = {"--maxmemory-clients", "8mb"};
    private static final String VALUE = "0123456789abcdef".repeat((3 << 20) / 16);
    private static final String REPLY = "$" + VALUE.length() + "\r\n" + VALUE + "\r\n";
    private static final String NOBODY = "clients_heap:0";
    private static final String ONE =
            "clients_heap:" + 2 * (("SET" + "a" + VALUE).length() + 3 * RequestDecoder.ARG_BYTES);

    private static String waiting(int clients) {
        return "clients_waiting_for_heap:" + clients;
    }

    /** A client's SET up to the middle of its value. */
    private static void sendHalf(RawClient wire, String key) throws IOException {
        String request = RawClient.request("SET", key, VALUE);
        wire.send(request.substring(0, request.length() / 2));
    }

    private static void sendOtherHalf(RawClient wire, String key) throws IOException {
        String request = RawClient.request("SET", key, VALUE);
        wire.send(request.substring(request.length() / 2));
    }

    @Test
    void manyClientsWithLargeValuesAreServedOneAfterTheOther() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(12, task -> new Thread(task, "client"));
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient small = server.connect()) {
            List<Future<Boolean>> clients = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                String key = "k" + i;
                clients.add(threads.submit(() -> converse(server, key)));
            }
            for (Future<Boolean> client : clients) {
                while (!client.isDone()) {
                    assertEquals("+OK\r\n", small.call("SET", "small", "value"));
                    assertEquals("$5\r\nvalue\r\n", small.call("GET", "small"));
                }
                assertTrue(client.get());
            }
            small.await("stats", NOBODY);
        } finally {
            threads.shutdown();
        }
    }

    /** Whether everything is answered as it should be. */
    private static boolean converse(RunningServer server, String key) throws IOException {
        try (RawClient wire = server.connect()) {
            String requests = RawClient.request("SET", key, VALUE)
                    + RawClient.request("APPEND", key, "!")
                    + RawClient.request("GETRANGE", key, "0", "-2").repeat(3)
                    + RawClient.request("MULTI")
                    + RawClient.request("HSET", "h" + key, "f", VALUE)
                    + RawClient.request("HGET", "h" + key, "f")
                    + RawClient.request("EXEC")
                    + RawClient.request("HGET", "h" + key, "f");
            List<String> expected = new ArrayList<>(List.of("+OK\r\n", ":" + (VALUE.length() + 1) + "\r\n"));
            expected.addAll(List.of(REPLY, REPLY, REPLY));
            expected.addAll(List.of("+OK\r\n", "+QUEUED\r\n", "+QUEUED\r\n", "*2\r\n:1\r\n" + REPLY, REPLY));
            Thread sender = new Thread(() -> send(wire, requests), "sender");
            sender.start();
            boolean good = true;
            for (String reply : expected) {
                good &= wire.reply().equals(reply);
            }
            return good;
        }
    }

    private static void send(RawClient wire, String requests) {
        try {
            wire.send(requests);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void partlyReceivedLargeRequestsDoNotDeadlock() throws Exception {
        String half = VALUE.substring(0, 3 << 19);
        String[] request = {"MSET", "a", half, "b", half, "c", half};
        String text = RawClient.request(request);
        int middle = text.length() / 3;
        ExecutorService threads = Executors.newFixedThreadPool(2, task -> new Thread(task, "client"));
        try (RunningServer server = RunningServer.start("--maxmemory-clients", "10mb");
                RawClient one = server.connect();
                RawClient other = server.connect()) {
            one.send(text.substring(0, middle));
            other.send(text.substring(0, middle));
            List<Future<String>> replies = new ArrayList<>();
            for (RawClient wire : List.of(one, other)) {
                Callable<String> rest = () -> {
                    wire.send(text.substring(middle));
                    return wire.reply();
                };
                replies.add(threads.submit(rest));
            }
            for (Future<String> reply : replies) {
                assertEquals("+OK\r\n", reply.get());
            }
        } finally {
            threads.shutdown();
        }
    }

    @Test
    void disconnectReleasesReservedMemory() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient other = server.connect();
                RawClient last = server.connect()) {
            try (RawClient leaves = server.connect();
                    RawClient killed = server.connect();
                    RawClient waits = server.connect()) {
                String id = killed.call("CLIENT", "ID").substring(1).strip();
                sendHalf(leaves, "a");
                other.await("stats", ONE);
                sendHalf(killed, "b");
                other.await("stats", waiting(1));
                sendHalf(waits, "c");
                other.await("stats", waiting(2));
                sendHalf(last, "d");
                other.await("stats", waiting(3));
                assertEquals(":1\r\n", other.call("CLIENT", "KILL", "ID", id));
                other.await("stats", waiting(2));
            }
            other.await("stats", waiting(0));
            sendOtherHalf(last, "d");
            assertEquals("+OK\r\n", last.reply());
            assertEquals(":0\r\n:0\r\n:0\r\n:1\r\n", exist(other, "a", "b", "c", "d"));
            other.await("stats", NOBODY);
        }
    }

    private static String exist(RawClient wire, String... keys) throws IOException {
        StringBuilder all = new StringBuilder();
        for (String key : keys) {
            all.append(wire.call("EXISTS", key));
        }
        return all.toString();
    }

    @Test
    void idleClientIsDisconnectedWhileOthersWait() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient idle = server.connect();
                RawClient waits = server.connect()) {
            sendHalf(idle, "a");
            waits.await("stats", ONE);
            assertEquals("+OK\r\n", waits.call("SET", "b", VALUE));
            assertEquals("(closed)", idle.exchange("x"));
        }
    }

    @Test
    void requestLargerThanTheBudgetIsRefused() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient wire = server.connect();
                RawClient other = server.connect()) {
            assertEquals(
                    "-ERR Protocol error: too big request: the server has heap for 4194304 bytes\r\n(closed)",
                    wire.exchange("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$4194305\r\n"));
            for (int i = 0; i < 3; i++) {
                other.call("APPEND", "a", VALUE);
            }
            assertEquals(
                    "-OOM heap budget exceeded: the limit is 8388608 bytes of large values."
                            + " Request less, or raise memory-budget or maxmemory-clients\r\n",
                    other.call("GET", "a"));
            assertEquals(REPLY, other.call("GETRANGE", "a", "0", Integer.toString(VALUE.length() - 1)));
            // Each for itself would fit twice, both together would not.
            other.send(RawClient.request("GETRANGE", "a", "0", "4999999").repeat(2));
            assertTrue(other.reply().startsWith("$5000000\r\n"));
            assertTrue(other.reply().startsWith("$5000000\r\n"));
            other.await("stats", NOBODY);
        }
    }

    /** The announced length exceeds the limit of the client buffers, but nothing has been allocated for it. */
    @Test
    void refusedRequestGetsItsErrorInsteadOfAnEviction() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient wire = server.connect();
                RawClient other = server.connect()) {
            assertEquals(
                    "-ERR Protocol error: too big request: the server has heap for 4194304 bytes\r\n(closed)",
                    wire.exchange("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$100000000\r\n"));
            other.await("stats", "evicted_clients:0");
        }
    }

    @Test
    void snapshotReadsLargeRowsWithoutAReservation() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient wire = server.connect()) {
            assertEquals(":1\r\n", wire.call("HSET", "h", "f", VALUE));
            assertEquals("+OK\r\n", wire.call("SAVE"));
        }
    }

    @Test
    void disconnectCancelsAPendingReplyReservation() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient one = server.connect();
                RawClient other = server.connect()) {
            assertEquals("+OK\r\n", other.call("SET", "a", VALUE));
            sendHalf(one, "b");
            other.await("stats", ONE);
            try (RawClient reads = server.connect()) {
                reads.send(RawClient.request("GET", "a"));
                other.await("stats", waiting(1));
            }
            other.await("stats", waiting(0));
            other.await("clients", "connected_clients:2");
            sendOtherHalf(one, "b");
            assertEquals("+OK\r\n", one.reply());
            assertEquals(REPLY, one.call("GET", "a"));
            other.await("stats", NOBODY);
        }
    }

    /** No disk read reserves heap for these replies. {@code %} stands for the large value. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "HSET k f %   | HGET k f",
                "HSET k f %   | HGETALL k",
                "HSET k f %   | EVAL return{redis.call(ARGV[1],KEYS[1],ARGV[2])} 1 k HGET f",
                "RPUSH k %    | LPOP k",
                "SADD k %     | SMEMBERS k",
                "ZADD k 1 %   | ZPOPMIN k",
                "XADD k * f % | XRANGE k - +"
            })
    void aLargeReplyFromRowsOnTheHeapWaitsForTheBudget(String write, String read) throws IOException {
        try (RunningServer server = RunningServer.inMemory(SPARE_CAPACITY);
                RawClient holder = server.connect();
                RawClient reader = server.connect();
                RawClient other = server.connect()) {
            other.call(write.replace("%", VALUE).split(" "));
            sendHalf(holder, "a");
            other.await("stats", ONE);
            reader.send(RawClient.request(read.split(" ")));
            other.await("stats", waiting(1));
            sendOtherHalf(holder, "a");
            assertEquals("+OK\r\n", holder.reply());
            assertTrue(reader.reply().contains(REPLY));
            other.await("stats", NOBODY);
        }
    }

    /** A reader that had to wait would get the idle holder disconnected. */
    @Test
    void aReplyNeedsNoSecondReservationForTheValueThatWasRead() throws IOException {
        String value = VALUE.substring(0, 5 << 18);
        try (RunningServer server = RunningServer.inMemory(SPARE_CAPACITY);
                RawClient holder = server.connect();
                RawClient reader = server.connect()) {
            assertEquals("+OK\r\n", reader.call("SET", "k", value));
            reader.await("stats", NOBODY);
            sendHalf(holder, "a");
            reader.await("stats", ONE);
            assertTrue(reader.call("GET", "k").equals("$" + value.length() + "\r\n" + value + "\r\n"));
            sendOtherHalf(holder, "a");
            assertEquals("+OK\r\n", holder.reply());
        }
    }

    @Test
    void aReplyFromRowsOnTheHeapMayExceedTheBudget() throws IOException {
        try (RunningServer server = RunningServer.inMemory(SPARE_CAPACITY);
                RawClient client = server.connect()) {
            assertEquals(":1\r\n", client.call("HSET", "h", "f", VALUE));
            assertTrue(client.call("HMGET", "h", "f", "f", "f").equals("*3\r\n" + REPLY.repeat(3)));
            client.await("stats", NOBODY);
        }
    }

    @Test
    void serverShutsDownWhileClientsWait() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient one = server.connect();
                RawClient waits = server.connect();
                RawClient other = server.connect()) {
            sendHalf(one, "a");
            other.await("stats", ONE);
            sendHalf(waits, "b");
            other.await("stats", waiting(1));
        }
    }

    @Test
    @Tag("full")
    void manySmallElementsCountLikeOneLargeValue() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(6, task -> new Thread(task, "client"));
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient client = server.connect()) {
            fill(client, "fits", 50_000);
            fill(client, "large", 150_000);
            String[][] tooMuch = {
                {"SMEMBERS", "large"},
                {"SUNION", "large", "fits"},
                {"SUNIONSTORE", "other", "large", "fits"},
                {"SRANDMEMBER", "large", "-10000000"},
                {"SSCAN", "large", "0", "COUNT", "1000000"},
                {"SORT", "large", "ALPHA"},
                {"SPOP", "large", "149999"},
                {"EVAL", "return #redis.call('SMEMBERS', KEYS[1])", "1", "large"}
            };
            for (String[] command : tooMuch) {
                String reply = client.call(command);
                assertTrue(
                        reply.startsWith("-OOM heap budget exceeded: the limit is 8388608 bytes"),
                        command[0] + " " + reply);
            }
            assertEquals(":150000\r\n", client.call("SCARD", "large"));
            String script = "local n = 0 for i = 1, 5 do n = n + #redis.call('SMEMBERS', KEYS[1]) end return n";
            assertEquals(":250000\r\n", client.call("EVAL", script, "1", "fits"));
            assertTrue(client.call("SORT", "fits", "ALPHA").startsWith("*50000\r\n"));
            List<Future<String>> replies = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                replies.add(threads.submit(() -> {
                    try (RawClient wire = server.connect()) {
                        return wire.call("SMEMBERS", "fits");
                    }
                }));
            }
            for (Future<String> reply : replies) {
                assertTrue(reply.get().startsWith("*50000\r\n"));
            }
            client.await("stats", NOBODY);
        } finally {
            threads.shutdown();
        }
    }

    @Test
    void collectionIsDumpedIfItsPayloadFits() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient client = server.connect()) {
            Random random = new Random(7);
            for (int i = 0; i < 20; i++) {
                String[] push = new String[1002];
                Arrays.setAll(
                        push, at -> random.longs(30).mapToObj(Long::toString).collect(Collectors.joining()));
                push[0] = "RPUSH";
                push[1] = "l";
                client.call(push);
            }
            assertTrue(client.call("DUMP", "l").startsWith("-OOM heap budget exceeded: the limit is 8388608 bytes"));
            client.call("LTRIM", "l", "0", "1999");
            assertTrue(client.call("DUMP", "l").startsWith("$"));
            client.await("stats", NOBODY);
        }
    }

    @Test
    void valueReadOnceIsCountedOnce() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient client = server.connect()) {
            assertEquals(":1\r\n", client.call("HSET", "h", "f", VALUE));
            assertEquals("*2\r\n$1\r\nf\r\n" + REPLY, client.call("HGETALL", "h"));
            assertEquals("*1\r\n" + REPLY, client.call("HMGET", "h", "f"));
            assertEquals("+OK\r\n", client.call("SET", "s", VALUE));
            String script = "local all = {} for i = 1, ARGV[1] do all[i] = redis.call('GET', 's') end return all";
            assertEquals("*2\r\n" + REPLY + REPLY, client.call("EVAL", script, "0", "2"));
            String reply = client.call("EVAL", script, "0", "3");
            assertTrue(reply.startsWith("-OOM heap budget exceeded"), reply.substring(0, 40));
            client.await("stats", NOBODY);
        }
    }

    /** The list is more than an event loop reads, and the first share for it too small. */
    @Test
    void aTransactionThatChangesSubscriptionsRunsOnce() throws IOException {
        try (RunningServer server = RunningServer.start("--maxmemory-clients", "64mb");
                RawClient client = server.connect()) {
            fill(client, "set", 50_000);
            client.call("HELLO", "3");
            assertEquals(">3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n", client.call("SUBSCRIBE", "c"));
            assertEquals("+OK\r\n", client.call("MULTI"));
            assertEquals("+QUEUED\r\n", client.call("UNSUBSCRIBE"));
            assertEquals("+QUEUED\r\n", client.call("SMEMBERS", "set"));
            String reply = client.call("EXEC");
            assertTrue(reply.contains("unsubscribe\r\n$1\r\nc\r\n:0\r\n"), reply.substring(0, 80));
        }
    }

    @Test
    void nonRetryableTransactionHasTheSameLimit() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient client = server.connect()) {
            fill(client, "set", 50_000);
            client.call("HELLO", "3");
            client.call("MULTI");
            client.call("SUBSCRIBE", "c");
            for (int i = 0; i < 8; i++) {
                client.call("SMEMBERS", "set");
            }
            assertTrue(client.call("EXEC").startsWith("-OOM heap budget exceeded"));
            client.await("stats", NOBODY);
        }
    }

    @Test
    void aTransactionCommitsItsMigrationWhenLaterCommandsExceedTheBudget() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RunningServer other = RunningServer.inMemory();
                RawClient client = server.connect();
                RawClient target = other.connect()) {
            client.call("SET", "moved", "1");
            client.call("SET", "large", VALUE);
            client.call("MULTI");
            client.call("MIGRATE", "127.0.0.1", Integer.toString(other.port()), "moved", "0", "60000");
            client.call("EVAL", "for i = 1, 100000 do redis.call('SET', 'key' .. i, i) end", "0");
            client.call("GET", "large");
            client.call("GET", "large");
            client.call("GETDEL", "large");
            client.call("SET", "last", "1");
            String replies = client.call("EXEC").replace(REPLY, "value\r\n");
            assertLinesMatch(
                    List.of(
                            "*6",
                            "\\+OK",
                            "-ERR write batch too large.*",
                            "value",
                            "value",
                            "-OOM heap budget exceeded.*",
                            "+OK"),
                    replies.lines().toList());
            assertEquals(":1\r\n", target.call("EXISTS", "moved"));
            assertEquals(":0\r\n", client.call("EXISTS", "moved", "key1"));
            assertEquals(":2\r\n", client.call("EXISTS", "large", "last"));
        }
    }

    @Test
    void aScriptCommitsItsMigrationWhenItIsAborted() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RunningServer other = RunningServer.inMemory();
                RawClient client = server.connect();
                RawClient target = other.connect()) {
            String migrate =
                    "assert(redis.call('MIGRATE', '127.0.0.1', " + other.port() + ", KEYS[1], 0, 60000).ok == 'OK') ";
            String overflow = "for i = 1, 100000 do redis.call('SET', ARGV[1] .. i, i) end";
            client.call("CONFIG", "SET", "busy-reply-threshold", "600000");
            client.call("MSET", "a", "1", "b", "1", "c", "1", "d", "1");
            client.call("SET", "large", VALUE);

            String needsMore = "redis.call('SWAPDB', 1, 2) return #redis.call('GET', 'large')";
            assertEquals(":" + VALUE.length() + "\r\n", client.call("EVAL", migrate + needsMore, "1", "a"));

            String reply = client.call("EVAL", migrate + overflow, "1", "b", "kept");
            assertTrue(reply.startsWith("-ERR write batch too large"), reply);

            client.call("MULTI");
            client.call("EVAL", migrate, "1", "c");
            client.call("EVAL", overflow, "0", "discarded");
            client.call("EXEC");

            client.call("CONFIG", "SET", "busy-reply-threshold", "1000");
            client.call("MULTI");
            client.call("EVAL", migrate + "while true do end", "1", "d");
            client.call("SET", "last", "1");
            assertLinesMatch(
                    List.of("*2", "-ERR exclusive script aborted.*", "+OK"),
                    client.call("EXEC").lines().toList());

            assertEquals(":4\r\n", target.call("EXISTS", "a", "b", "c", "d"));
            assertEquals(":0\r\n", client.call("EXISTS", "a", "b", "c", "d", "discarded1"));
            assertEquals(":2\r\n", client.call("EXISTS", "kept1", "last"));
        }
    }

    @Test
    void saveStartsOnceEvenIfItsTransactionIsRetried() throws IOException {
        try (RunningServer server = RunningServer.start(SPARE_CAPACITY);
                RawClient client = server.connect()) {
            fill(client, "set", 50_000);
            client.call("MULTI");
            client.call("BGSAVE");
            client.call("SMEMBERS", "set");
            String reply = client.call("EXEC");
            assertTrue(reply.startsWith("*2\r\n+Background saving started\r\n"), reply.substring(0, 80));
        }
    }

    private static void fill(RawClient client, String key, int members) throws IOException {
        int step = 10_000;
        for (int from = 0; from < members; from += step) {
            String[] command = new String[2 + step];
            command[0] = "SADD";
            command[1] = key;
            for (int i = 0; i < step; i++) {
                command[2 + i] = "m" + (from + i);
            }
            assertEquals(":" + step + "\r\n", client.call(command));
        }
    }
}
