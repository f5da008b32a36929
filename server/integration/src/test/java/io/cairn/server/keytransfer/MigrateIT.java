package io.cairn.server.keytransfer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.server.differential.Peer;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.FixedCluster;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests MIGRATE to and from Redis, between two Cairn servers, and to a misbehaving target. */
final class MigrateIT {
    private static final String HOST = "127.0.0.1";
    private static final String PASSWORD = "secret";

    // ---- as a real server does

    @Test
    void answersAsARealServerDoes() throws IOException {
        try (Peer peer = Peer.start();
                Peer theirTarget = Peer.start("--requirepass", PASSWORD);
                Peer ourTarget = Peer.start("--requirepass", PASSWORD);
                RunningServer server = RunningServer.inMemory()) {
            assertEquals(answers(peer.port(), theirTarget.port()), answers(server.port(), ourTarget.port()));
        }
    }

    private static List<String> answers(int port, int target) throws IOException {
        String to = "MIGRATE 127.0.0.1 " + target;
        String[] lines = {
            "MIGRATE 127.0.0.1 1 k 0 100",
            "SET k v",
            "MIGRATE 127.0.0.1 1 k 0 100",
            "MIGRATE 127.0.0.1 1 k 0 -5",
            "MIGRATE 127.0.0.1 1 k x 100",
            "MIGRATE 127.0.0.1 1 k 0 x",
            "MIGRATE 127.0.0.1 1 k x y foo",
            "MIGRATE 127.0.0.1 1 k 0 100 AUTH",
            "MIGRATE 127.0.0.1 1 k 0 100 AUTH2 x",
            "MIGRATE 127.0.0.1 1 k 0 100 KEYS a",
            "MIGRATE 127.0.0.1 abc k 0 100",
            "MIGRATE nobody.invalid 1 k 0 100",
            "MIGRATE 127.0.0.1 1 k",
            to + " k 0 60000",
            to + " k 0 60000 AUTH wrong",
            to + " k 99 60000 AUTH secret",
            to + " k 0 60000 AUTH secret COPY",
            "EXISTS k",
            to + " k 0 60000 AUTH2 default secret",
            "EXISTS k",
            to + " k 0 60000 REPLACE AUTH2 default secret",
            "EXISTS k",
            to + "  0 60000 KEYS",
            "MSET a 1 b 2 c 3",
            to + "  0 60000 AUTH secret COPY KEYS b",
            to + "  0 60000 AUTH secret KEYS a nokey b c",
            "EXISTS a",
            "EXISTS b",
            "EXISTS c",
            to + "  0 60000 AUTH secret REPLACE KEYS a b",
            "EXISTS a b c",
            to + "  0 60000 AUTH secret KEYS nokey",
            "SET keys 1",
            "SET other 1",
            to + "  3 60000 AUTH secret KEYS other keys",
            "EXISTS keys other",
            "SET volatile 1 PX 100000",
            "MULTI",
            to + " volatile 3 60000 AUTH secret",
            "EXISTS volatile",
            "EXEC",
        };
        List<String> answers = new ArrayList<>();
        try (RawClient wire = new RawClient(port);
                RawClient there = new RawClient(target)) {
            for (String line : lines) {
                answers.add(line.replace(" " + target, " TARGET") + " -> " + wire.call(line.split(" ", -1)));
            }
            there.call("AUTH", PASSWORD);
            answers.add(there.call("MGET", "k", "a", "b", "c"));
            there.call("SELECT", "3");
            answers.add(there.call("EXISTS", "keys", "other"));
            long ttl =
                    Long.parseLong(there.call("PTTL", "volatile").substring(1).strip());
            answers.add("has a time to live: " + (ttl > 0 && ttl <= 100_000));
        }
        return answers;
    }

    // ---- values of all types, to and fro

    @Test
    void valuesSurviveARoundTripThroughARealServer() throws IOException {
        try (Peer peer = Peer.startInstalled();
                RunningServer one = RunningServer.start();
                RunningServer other = RunningServer.inMemory();
                RawClient wire = one.connect()) {
            fill(wire);
            String before = look(wire);
            move(one.port(), other.port());
            try (RawClient there = other.connect()) {
                assertEquals(before, look(there));
            }
            move(other.port(), peer.port());
            try (RawClient there = new RawClient(peer.port())) {
                assertEquals(before, look(there));
            }
            move(peer.port(), one.port());
            assertEquals(before, look(wire));
        }
    }

    /** Nothing that a payload could make shorter. */
    private static final String LONG = new Random(1)
            .ints(200, 'a', 'z' + 1)
            .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
            .toString();

    private static final String[] LARGE = {"hash", "set", "zset", "list"};

    private static void fillLarge(RawClient wire) throws IOException {
        for (int i = 0; i < 60; i++) {
            StringBuilder many = new StringBuilder();
            for (int j = 0; j < 100; j++) {
                String name = i + ":" + j + LONG;
                many.append(RawClient.request("HSET", "hash", name, LONG));
                many.append(RawClient.request("SADD", "set", name));
                many.append(RawClient.request("ZADD", "zset", j + ".25", name));
                many.append(RawClient.request("RPUSH", "list", name));
            }
            wire.exchange(many.toString());
        }
        wire.call("ZADD", "zset", "-inf", "first", "inf", "last", "1e15", "large");
        wire.call("PEXPIREAT", "set", "3000000000000");
    }

    /** A node of a cluster that has all slots. */
    private static RunningServer clusterNode() throws IOException {
        FixedCluster cluster = new FixedCluster();
        RunningServer node = RunningServer.inCluster(slots -> cluster);
        cluster.own(0, 16383, FixedCluster.OWN_ID);
        return node;
    }

    /**
     * A client that deletes its key is sent to the other node from then on. There it must not find the old value, and what it writes there must
     * not be deleted.
     */
    @Test
    void keyOfAMigratingSlotIsLockedUntilItHasMoved() throws Exception {
        FixedCluster cluster = new FixedCluster();
        AtomicReference<CompletableFuture<String>> deletion = new AtomicReference<>();
        try (RunningServer server = RunningServer.inCluster(slots -> cluster);
                RawClient wire = server.connect();
                RawClient other = server.connect();
                FakeTarget target = new FakeTarget(command -> {
                    if (command.startsWith("RESTORE-ASKING a ")) {
                        CompletableFuture<String> reply =
                                CompletableFuture.supplyAsync(() -> callOf(other, "DEL", "a"));
                        deletion.set(reply);
                        try {
                            reply.get(300, TimeUnit.MILLISECONDS);
                        } catch (TimeoutException e) {
                            return "+OK\r\n";
                        } catch (InterruptedException | ExecutionException e) {
                            throw new IOException(e);
                        }
                    }
                    return "+OK\r\n";
                })) {
            String there = "c".repeat(40);
            cluster.know(there, 1);
            cluster.own(0, KeySlot.COUNT - 1, FixedCluster.OWN_ID);
            wire.call("SET", "a", "old");
            cluster.migrate(KeySlot.of(new byte[] {'a'}), there);
            assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "a", "0", "60000"));
            String reply = deletion.get().get(60, TimeUnit.SECONDS);
            assertTrue(reply.startsWith("-ASK "), reply);
            assertFalse(target.heard().contains("DEL a"), target.heard()::toString);
        }
    }

    /** New entries are added there from now on. */
    @Test
    void blockedGroupReaderIsRedirectedWhenTheStreamMigrates() throws IOException {
        FixedCluster cluster = new FixedCluster();
        try (RunningServer server = RunningServer.inCluster(slots -> cluster);
                RawClient wire = server.connect();
                RawClient reader = server.connect();
                FakeTarget target = new FakeTarget(command -> "+OK\r\n")) {
            String there = "c".repeat(40);
            cluster.know(there, 1);
            cluster.own(0, KeySlot.COUNT - 1, FixedCluster.OWN_ID);
            wire.call("XGROUP", "CREATE", "a", "g", "$", "MKSTREAM");
            reader.send(RawClient.request("XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "a", ">"));
            wire.await("clients", "blocked_clients:1");
            cluster.migrate(KeySlot.of(new byte[] {'a'}), there);
            assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "a", "0", "60000"));
            assertEquals("-ASK " + KeySlot.of(new byte[] {'a'}) + " 127.0.0.1:1\r\n", reader.reply());
        }
    }

    private static String callOf(RawClient client, String... words) {
        try {
            return client.call(words);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A real server has no name for what is on its way, so it gets each at once. */
    @Test
    void largeCollectionsMigrateIntactFromAClusterNode() throws IOException {
        try (Peer peer = Peer.startInstalled();
                RunningServer one = clusterNode();
                RawClient wire = one.connect();
                RawClient there = new RawClient(peer.port())) {
            fillLarge(wire);
            String before = contents(wire, LARGE);
            for (String key : LARGE) {
                assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, "" + peer.port(), key, "0", "60000"));
            }
            assertEquals(":0\r\n", wire.call("DBSIZE"));
            assertTrue(before.equals(contents(there, LARGE)), "the same there");
            assertTrue(
                    there.call("INFO", "commandstats").contains("cmdstat_restore-asking:calls=" + LARGE.length + ","));
        }
    }

    /** Each at once: outside of a cluster clients may read it there before it is gone here. */
    @Test
    @Tag("full")
    void largeCollectionsSurviveARoundTripThroughARealServer() throws IOException {
        try (Peer peer = Peer.startInstalled();
                RunningServer one = RunningServer.start();
                RawClient wire = one.connect();
                RawClient there = new RawClient(peer.port())) {
            fillLarge(wire);
            wire.call("SET", "small", "1");
            String before = contents(wire, LARGE);
            String words = "MIGRATE 127.0.0.1 PORT  0 60000 KEYS hash small set zset list";
            assertEquals(
                    "+OK\r\n", wire.call(words.replace("PORT", "" + peer.port()).split(" ", -1)));
            assertEquals(":0\r\n", wire.call("DBSIZE"));
            assertTrue(before.equals(contents(there, LARGE)), "the same there");
            wire.call("HSET", "hash", "a", "b");
            String busy = "-ERR Target instance replied with error: BUSYKEY Target key name already exists.\r\n";
            assertEquals(
                    "+OK\r\n",
                    there.call(words.replace("PORT", "" + one.port())
                            .replace("hash ", "")
                            .split(" ", -1)));
            assertEquals(":1\r\n", there.call("DBSIZE"));
            assertEquals("+OK\r\n", there.call("MIGRATE", HOST, "" + one.port(), "hash", "0", "60000", "REPLACE"));
            assertTrue(before.equals(contents(wire, LARGE)), "the same here again");
            there.call("HSET", "hash", "a", "b");
            assertEquals(busy, wire.call("MIGRATE", HOST, "" + peer.port(), "hash", "0", "60000"));
            assertEquals(":1\r\n", there.call("HLEN", "hash"));
            assertEquals(":6000\r\n", wire.call("HLEN", "hash"));
        }
    }

    private static String contents(RawClient wire, String... keys) throws IOException {
        StringBuilder seen = new StringBuilder();
        for (String key : keys) {
            seen.append(wire.call("TYPE", key)).append(wire.call("PEXPIRETIME", key), 0, 4); // a while is lost
        }
        seen.append(wire.call("HLEN", "hash")).append(wire.call("HGET", "hash", "59:99" + LONG));
        seen.append(wire.call("SORT", "set", "ALPHA")).append(wire.call("LRANGE", "list", "0", "-1"));
        return seen.append(wire.call("ZRANGE", "zset", "0", "-1", "WITHSCORES")).toString();
    }

    private static void fillHash(RawClient wire) throws IOException {
        StringBuilder many = new StringBuilder();
        for (int i = 0; i < 6000; i++) {
            many.append(RawClient.request("HSET", "hash", "field" + i, LONG));
        }
        wire.exchange(many.toString());
    }

    private static String answerOfPieces(String command) {
        return command.equals("RENAME-ASKING")
                ? "-ERR wrong number of arguments for 'rename-asking' command\r\n"
                : command.startsWith("EXISTS") ? ":0\r\n" : ":1\r\n";
    }

    /** Another value takes its place, of which nothing is known. */
    private static void replace(RawClient wire) throws IOException {
        wire.call("COPY", "hash", "{hash}elsewhere");
        wire.call("HSET", "{hash}elsewhere", "late", "x");
        wire.call("RENAME", "{hash}elsewhere", "hash");
    }

    /** Takes pieces of a hash that a client replaces as a whole when the second one comes. */
    private static FakeTarget targetOfAReplacedHash(RawClient client) throws IOException {
        AtomicInteger chunks = new AtomicInteger();
        return new FakeTarget(command -> {
            if (command.startsWith("HSET") && chunks.incrementAndGet() == 2) {
                replace(client);
            }
            return answerOfPieces(command);
        });
    }

    @Test
    void largeCollectionReplacedInFlightIsSentAgain() throws IOException {
        try (RunningServer server = clusterNode();
                RawClient wire = server.connect();
                RawClient other = server.connect()) {
            try (FakeTarget target = targetOfAReplacedHash(other)) {
                fillHash(wire);
                assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "hash", "0", "60000"));
                assertEquals(":0\r\n", wire.call("EXISTS", "hash"));
                List<String> heard = target.heard().stream()
                        .filter(command -> !command.equals("ASKING"))
                        .toList();
                assertEquals("EXISTS hash", heard.get(2));
                String name = heard.get(3).split(" ")[1];
                assertTrue(name.endsWith(":hash"), name);
                assertEquals("PEXPIRE " + name + " 120000", heard.get(4), "it has a time to live until all is there");
                assertTrue(heard.get(5).startsWith("HSET " + name + " "));
                assertEquals("PEXPIRE " + name + " 120000 XX", heard.get(6));
                int given = heard.indexOf("DEL " + name);
                String second = heard.get(given + 2).split(" ")[1];
                assertFalse(second.equals(name), "nothing of the first attempt gets into the second");
                assertTrue(
                        heard.subList(given, heard.size()).stream().anyMatch(command -> command.contains(" late x")));
                assertEquals("RENAME-ASKING " + second + " hash -1", heard.get(heard.size() - 1));
            }
        }
    }

    /** There is no second round for a copy that was taken, but for one that was not. */
    @Test
    void largeCollectionReplacedDuringCopyArrivesComplete() throws IOException {
        try (RunningServer server = clusterNode();
                RawClient wire = server.connect();
                RawClient other = server.connect()) {
            try (FakeTarget target = targetOfAReplacedHash(other)) {
                fillHash(wire);
                assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "hash", "0", "60000", "COPY"));
                List<String> heard = target.heard();
                assertTrue(heard.get(heard.size() - 1).startsWith("RENAME-ASKING "));
                assertEquals(":6001\r\n", wire.call("HLEN", "hash"));
            }
        }
    }

    /** The partial key can expire on the target while the source is paused, and the next chunk then creates it again. */
    @Test
    void sourceKeepsALargeCollectionIfTheTargetLostChunks() throws IOException {
        try (RunningServer server = clusterNode();
                RawClient wire = server.connect();
                FakeTarget target =
                        new FakeTarget(command -> command.endsWith(" XX") ? ":0\r\n" : answerOfPieces(command))) {
            fillHash(wire);
            assertEquals(
                    "-ERR Target instance replied with error: ERR the partially transferred key was lost on the target\r\n",
                    wire.call("MIGRATE", HOST, target.port(), "hash", "0", "60000"));
            assertEquals(":6000\r\n", wire.call("HLEN", "hash"));
            assertFalse(target.heard().stream().anyMatch(command -> command.startsWith("RENAME-ASKING ")));
        }
    }

    private static final String[] KEYS = {
        "string",
        "number",
        "large",
        "list",
        "longlist",
        "hash",
        "longhash",
        "set",
        "ints",
        "longset",
        "zset",
        "longzset"
    };

    private static void fill(RawClient wire) throws IOException {
        wire.call("SET", "string", "value");
        wire.call("SET", "number", "12345678901");
        wire.call("SET", "large", "x".repeat(3_000_000));
        wire.call("RPUSH", "list", "a", "b", "17");
        wire.call("HSET", "hash", "a", "b", "c", "17");
        wire.call("SADD", "set", "a", "b", "17");
        wire.call("SADD", "ints", "1", "2", "-17");
        wire.call("ZADD", "zset", "1.5", "a", "-inf", "b", "17", "c");
        StringBuilder many = new StringBuilder();
        for (int i = 0; i < 1000; i++) {
            many.append(RawClient.request("RPUSH", "longlist", "item" + i));
            many.append(RawClient.request("HSET", "longhash", "field" + i, "value" + i));
            many.append(RawClient.request("SADD", "longset", "member" + i));
            many.append(RawClient.request("ZADD", "longzset", i + ".25", "member" + i));
        }
        wire.exchange(many.toString());
        wire.call("PEXPIREAT", "hash", "3000000000000");
    }

    private static String look(RawClient wire) throws IOException {
        StringBuilder seen = new StringBuilder();
        seen.append(wire.call("MGET", "string", "number", "large"));
        seen.append(wire.call("LRANGE", "list", "0", "-1")).append(wire.call("LRANGE", "longlist", "0", "-1"));
        seen.append(wire.call("HMGET", "hash", "a", "c")).append(wire.call("HLEN", "longhash"));
        seen.append(wire.call("HMGET", "longhash", "field0", "field999"));
        seen.append(wire.call("SORT", "set", "ALPHA")).append(wire.call("SORT", "longset", "ALPHA"));
        seen.append(wire.call("SORT", "ints")).append(wire.call("ZRANGE", "zset", "0", "-1", "WITHSCORES"));
        seen.append(wire.call("ZRANGE", "longzset", "0", "-1", "WITHSCORES"));
        seen.append(wire.call("TTL", "list"));
        long ttl = Long.parseLong(wire.call("PTTL", "hash").substring(1).strip());
        long due = ttl + System.currentTimeMillis();
        return seen.append(Math.abs(due - 3_000_000_000_000L) < 600_000).toString();
    }

    private static void move(int from, int to) throws IOException {
        List<String> words = new ArrayList<>(List.of("MIGRATE", HOST, Integer.toString(to), "", "0", "60000", "KEYS"));
        words.addAll(List.of(KEYS));
        try (RawClient wire = new RawClient(from)) {
            assertEquals("+OK\r\n", wire.call(words.toArray(String[]::new)));
            assertEquals(":0\r\n", wire.call("DBSIZE"));
        }
    }

    // ---- what others do meanwhile

    @Test
    void keyModifiedInFlightIsSentAgain() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect();
                RawClient other = server.connect()) {
            AtomicInteger restores = new AtomicInteger();
            try (FakeTarget target = new FakeTarget(command -> {
                if (command.startsWith("RESTORE a ") && restores.incrementAndGet() == 1) {
                    other.call("APPEND", "a", "more");
                }
                return "+OK\r\n";
            })) {
                wire.call("MSET", "a", "some", "b", "other");
                assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "", "0", "60000", "KEYS", "a", "b"));
                List<String> heard = target.heard();
                assertEquals("SELECT 0", heard.get(0));
                assertTrue(heard.get(1).startsWith("RESTORE a 0 \u0000\u0004some"), heard.get(1));
                assertTrue(heard.get(2).startsWith("RESTORE b 0 \u0000\u0005other"), heard.get(2));
                assertTrue(heard.get(3).startsWith("RESTORE a 0 \u0000\u0008somemore"), heard.get(3));
                assertTrue(heard.get(3).endsWith(" REPLACE"), heard.get(3));
                assertEquals(4, heard.size(), "b is not sent again");
                assertEquals(":0\r\n", wire.call("EXISTS", "a", "b"));
                assertEquals(1, target.connections());
            }
        }
    }

    /** That a stream gets a group is no modification for WATCH, but the group must not be left behind. */
    @Test
    void streamThatGetsAGroupInFlightIsSentAgain() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect();
                RawClient other = server.connect()) {
            AtomicInteger restores = new AtomicInteger();
            try (FakeTarget target = new FakeTarget(command -> {
                if (command.startsWith("RESTORE") && restores.incrementAndGet() == 1) {
                    other.call("XGROUP", "CREATE", "s", "group", "$");
                }
                return "+OK\r\n";
            })) {
                wire.call("XADD", "s", "1-1", "f", "v");
                assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "s", "0", "60000"));
                List<String> heard = target.heard();
                assertTrue(heard.get(heard.size() - 1).contains("group"), heard.toString());
                assertEquals(2, restores.get());
            }
        }
    }

    @Test
    void continuouslyModifiedKeyIsEventuallyLocked() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect();
                RawClient other = server.connect()) {
            AtomicInteger restores = new AtomicInteger();
            try (FakeTarget target = new FakeTarget(command -> {
                if (command.startsWith("RESTORE")) {
                    other.send(RawClient.request("INCR", "a"));
                    if (restores.incrementAndGet() <= 8) {
                        other.reply();
                    }
                }
                return "+OK\r\n";
            })) {
                wire.call("SET", "a", "1");
                assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "a", "0", "60000"));
                assertEquals(9, restores.get());
                assertEquals(":1\r\n", other.reply(), "it was let in when the key was gone");
            }
        }
    }

    @Test
    void sourceKeepsAHashIfTheTargetLacksFieldExpiry() throws IOException {
        try (Peer target = Peer.startInstalled();
                RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect();
                RawClient there = new RawClient(target.port())) {
            String refused =
                    "-ERR Target instance replied with error: ERR DUMP payload version or checksum are wrong\r\n";
            String port = Integer.toString(target.port());
            wire.call("HSET", "timed", "a", "1", "b", "2");
            assertEquals("*1\r\n:1\r\n", wire.call("HEXPIRE", "timed", "100000", "FIELDS", "1", "a"));
            wire.call("HSET", "plain", "a", "1");
            assertEquals(refused, wire.call("MIGRATE", HOST, port, "timed", "0", "60000"));
            assertEquals(refused, wire.call("MIGRATE", HOST, port, "", "0", "60000", "KEYS", "timed", "plain"));
            assertEquals("*2\r\n$1\r\na\r\n$1\r\nb\r\n", wire.call("HKEYS", "timed"));
            assertEquals(":0\r\n", there.call("EXISTS", "timed"));
            assertEquals(":1\r\n", there.call("EXISTS", "plain"));
            assertEquals(":0\r\n", wire.call("EXISTS", "plain"), "it was taken, and is not in two places");
            assertEquals("*1\r\n:1\r\n", wire.call("HPERSIST", "timed", "FIELDS", "1", "a"));
            assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, port, "timed", "0", "60000"));
            assertEquals(":2\r\n", there.call("HLEN", "timed"));
        }
    }

    @Test
    void unresponsiveTargetBlocksNoOtherClient() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient wire = server.connect();
                RawClient other = server.connect();
                FakeTarget target = new FakeTarget(command -> null)) {
            wire.call("MSET", "a", "1", "b", "2");
            wire.send(RawClient.request("MIGRATE", HOST, target.port(), "", "0", "3000", "KEYS", "a", "b"));
            while (target.heard().size() < 3) {
                Thread.onSpinWait();
            }
            assertEquals(":2\r\n", other.call("INCR", "a"));
            assertEquals("+OK\r\n", other.call("SWAPDB", "1", "2"));
            assertEquals("-IOERR error or timeout reading to target instance\r\n", wire.reply());
            assertEquals(":2\r\n", wire.call("EXISTS", "a", "b"));
        }
    }

    @Test
    void nothingIsDeletedWhileClientsArePaused() throws Exception {
        AtomicBoolean isPaused = new AtomicBoolean();
        try (RunningServer server = RunningServer.start();
                RawClient wire = server.connect();
                RawClient other = server.connect();
                FakeTarget target = new FakeTarget(command -> {
                    if (command.startsWith("RESTORE")) {
                        other.call("CLIENT", "PAUSE", "60000", "WRITE");
                        isPaused.set(true);
                    }
                    return "+OK\r\n";
                })) {
            wire.call("SET", "a", "1");
            wire.send(RawClient.request("MIGRATE", HOST, target.port(), "a", "0", "60000"));
            Await.await("the pause", isPaused::get);
            Thread.sleep(300);
            assertEquals(":1\r\n", other.call("EXISTS", "a"), "a replica may have been promoted that has it");
            other.call("CLIENT", "UNPAUSE");
            assertEquals("+OK\r\n", wire.reply());
            assertEquals(":0\r\n", other.call("EXISTS", "a"));
        }
    }

    /** What consumers do is no modification for clients that watch the stream. */
    @Test
    void streamAcknowledgedInFlightIsSentAgain() throws IOException {
        AtomicInteger restores = new AtomicInteger();
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect();
                RawClient other = server.connect();
                FakeTarget target = new FakeTarget(command -> {
                    if (command.startsWith("RESTORE") && restores.incrementAndGet() == 1) {
                        assertEquals(":1\r\n", other.call("XACK", "s", "g", "1-1"));
                    }
                    return "+OK\r\n";
                })) {
            wire.call("XADD", "s", "1-1", "f", "v");
            wire.call("XGROUP", "CREATE", "s", "g", "0");
            wire.call("XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">");
            assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "s", "0", "60000"));
            assertEquals(2, restores.get());
        }
    }

    @Test
    void keysAreSentOnceThoughTheirTransactionNeedsMoreOfTheHeap() throws IOException {
        try (RunningServer server = RunningServer.start();
                RawClient wire = server.connect();
                FakeTarget target = new FakeTarget(command -> "+OK\r\n")) {
            wire.call("SET", "a", "1");
            wire.call("SETRANGE", "large", "30000000", "x");
            wire.call("MULTI");
            wire.call("MIGRATE", HOST, target.port(), "a", "0", "60000");
            wire.call("GET", "large");
            assertTrue(wire.call("EXEC").startsWith("*2\r\n+OK\r\n$30000001\r\n"));
            assertEquals(2, target.heard().size());
        }
    }

    @Test
    void keyDeletedInFlightIsNotDeletedTwice() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect();
                RawClient other = server.connect();
                FakeTarget target = new FakeTarget(command -> {
                    if (command.startsWith("RESTORE")) {
                        other.call("FLUSHALL");
                    }
                    return "+OK\r\n";
                })) {
            wire.call("SET", "a", "1");
            assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "a", "0", "60000"));
            assertEquals(":0\r\n", wire.call("DBSIZE"));
        }
    }

    @Test
    void keyDeletedInFlightIsRemovedFromTheTarget() throws IOException {
        try (RunningServer server = RunningServer.inMemory();
                RawClient wire = server.connect();
                RawClient other = server.connect();
                FakeTarget target = new FakeTarget(command -> {
                    if (command.startsWith("RESTORE a")) {
                        other.call("RENAME", "a", "elsewhere");
                    }
                    return command.startsWith("DEL") ? ":1\r\n" : "+OK\r\n";
                })) {
            wire.call("MSET", "a", "1", "b", "2");
            assertEquals("+OK\r\n", wire.call("MIGRATE", HOST, target.port(), "", "0", "60000", "KEYS", "a", "b"));
            assertEquals("DEL a", target.heard().get(3));
            assertEquals(4, target.heard().size());
            assertEquals(":1\r\n", wire.call("EXISTS", "a", "b", "elsewhere"));
        }
    }
}
