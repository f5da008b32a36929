package io.cairn.server.keytransfer;

import static java.util.Map.entry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.server.differential.Peer;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.server.FixedCluster;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the chunked transfer of large values of all types between cluster nodes. */
final class LargeMoveIT {
    private static final String OTHER_ID = "b".repeat(40);
    private static final String[] KEYS = {
        "{a}string", "{a}hash", "{a}timed", "{a}set", "{a}zset", "{a}list", "{a}stream", "{a}plain"
    };
    private static final int SLOT = KeySlot.of("{a}".getBytes(StandardCharsets.US_ASCII));
    private static final int ELEMENTS = 4_000;

    /** Nothing that a payload could make shorter. */
    private static String text(int number) {
        return new Random(number)
                .ints(200, 'a', 'z' + 1)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }

    /** A node that has all slots. */
    private static RunningServer source(FixedCluster cluster) throws IOException {
        RunningServer node = RunningServer.inCluster(slots -> cluster);
        cluster.know(OTHER_ID, 1);
        cluster.own(0, KeySlot.COUNT - 1, FixedCluster.OWN_ID);
        return node;
    }

    /** A node that the slot of all keys here is on its way to. */
    private static RunningServer target() throws IOException {
        FixedCluster cluster = new FixedCluster();
        RunningServer node = RunningServer.inCluster(slots -> cluster);
        cluster.know(OTHER_ID, 1);
        cluster.own(0, KeySlot.COUNT - 1, OTHER_ID);
        cluster.importFrom(SLOT, OTHER_ID);
        return node;
    }

    private static void fill(RawClient wire) throws IOException {
        wire.call("SETRANGE", "{a}string", "3000000", "end");
        wire.call("SETRANGE", "{a}string", "700000", text(0));
        wire.call("PEXPIREAT", "{a}string", "3000000000000");
        for (int i = 0; i < ELEMENTS; i += 100) {
            StringBuilder many = new StringBuilder();
            for (int j = i; j < i + 100; j++) {
                String name = j + " " + text(j);
                many.append(RawClient.request("HSET", "{a}hash", name, "value"));
                many.append(RawClient.request("HSET", "{a}timed", name, "value"));
                if (j % 3 == 0) {
                    String due = Long.toString(3_000_000_000_000L + (j % 2 == 0 ? 0 : j));
                    many.append(RawClient.request("HPEXPIREAT", "{a}timed", due, "FIELDS", "1", name));
                }
                many.append(RawClient.request("SADD", "{a}set", name));
                many.append(RawClient.request("ZADD", "{a}zset", j % 70 + ".25", name));
                many.append(RawClient.request("RPUSH", "{a}list", name));
                many.append(RawClient.request("XADD", "{a}stream", "7-" + (j + 1), "f", name, "g", "v"));
                many.append(RawClient.request("XADD", "{a}plain", "7-" + (j + 1), "f", name));
            }
            wire.exchange(many.toString());
        }
        wire.call("ZADD", "{a}zset", "-inf", "first", "inf", "last", "1e300", "large");
        wire.call("XGROUP", "CREATE", "{a}stream", "readers", "0");
        wire.call("XGROUP", "CREATE", "{a}stream", "idle", "7-40", "ENTRIESREAD", "40");
        wire.call("XGROUP", "CREATECONSUMER", "{a}stream", "readers", "bored");
        for (String consumer : new String[] {"ann", "ben"}) {
            wire.call("XREADGROUP", "GROUP", "readers", consumer, "COUNT", "500", "STREAMS", "{a}stream", ">");
        }
        wire.call("XACK", "{a}stream", "readers", "7-3", "7-700");
        wire.call("XCLAIM", "{a}stream", "readers", "ben", "0", "7-9", "TIME", "5000", "RETRYCOUNT", "17");

        wire.call("XDEL", "{a}stream", "7-1", "7-5", "7-" + ELEMENTS); // 7-5 stays pending
        wire.call("XSETID", "{a}stream", "9-9", "ENTRIESADDED", "7000", "MAXDELETEDID", "8-0");
    }

    /** All that there is to know of the keys. */
    private static List<String> look(RawClient wire) throws IOException {
        List<String> seen = new ArrayList<>();
        for (String key : KEYS) {
            wire.call("ASKING");
            seen.add(wire.call("PEXPIRETIME", key));
            wire.call("ASKING");
            seen.add(wire.call("DUMP", key));
        }
        return seen;
    }

    private static void assertSame(List<String> before, List<String> after) {
        for (int i = 0; i < before.size(); i++) {
            int index = i;
            assertTrue(before.get(i).equals(after.get(i)), () -> KEYS[index / 2] + (index % 2 == 0 ? "'s time" : ""));
        }
    }

    private static String statistics(RawClient wire, String command) throws IOException {
        return wire.call("INFO", "commandstats")
                .lines()
                .filter(line -> line.startsWith("cmdstat_" + command + ":"))
                .map(line -> line.replaceAll(",.*", ""))
                .findFirst()
                .orElse("none");
    }

    @Test
    void valuesOfAllTypesArriveUnchanged() throws IOException {
        FixedCluster cluster = new FixedCluster();
        try (RunningServer one = source(cluster);
                RunningServer other = target();
                RawClient wire = one.connect();
                RawClient there = other.connect()) {
            fill(wire);
            assertEquals(
                    ":3\r\n", wire.call("XNACK", "{a}stream", "readers", "FAIL", "IDS", "3", "7-800", "7-5", "7-20"));
            List<String> before = look(wire);
            String words = "MIGRATE 127.0.0.1 " + other.port() + "  0 60000 KEYS " + String.join(" ", KEYS);
            assertEquals("+OK\r\n", wire.call(words.split(" ", -1)));
            assertEquals(":0\r\n", wire.call("DBSIZE"));
            assertEquals(":" + KEYS.length + "\r\n", there.call("DBSIZE"));
            assertSame(before, look(there));
            assertEquals("cmdstat_rename-asking:calls=" + KEYS.length, statistics(there, "rename-asking"));
        }
    }

    @Test
    void refusesAStreamWhoseConsumersExceedTheHeapBudget() throws IOException {
        try (RunningServer one = source(new FixedCluster());
                RunningServer other = target();
                RawClient wire = one.connect();
                RawClient there = other.connect()) {
            wire.call("XGROUP", "CREATE", "{a}stream", "g", "0", "MKSTREAM");
            for (int i = 0; i < 3000; i++) {
                wire.call("XGROUP", "CREATECONSUMER", "{a}stream", "g", text(i).repeat(20));
            }
            String[] migrate = {"MIGRATE", "127.0.0.1", "" + other.port(), "{a}stream", "0", "60000"};
            assertEquals("+OK\r\n", wire.call("CONFIG", "SET", "maxmemory-clients", "8mb"));
            String refusal = wire.call(migrate);
            assertTrue(refusal.startsWith("-OOM ") && refusal.contains("memory-budget"), refusal);
            assertEquals(":1\r\n", wire.call("DBSIZE"));
            assertEquals(":0\r\n", there.call("DBSIZE"));

            wire.call("CONFIG", "SET", "maxmemory-clients", "64mb");
            assertEquals("+OK\r\n", wire.call(migrate));
            assertEquals(":1\r\n", there.call("DBSIZE"));
        }
    }

    @Test
    void aRealReplicaOfTheTargetHasTheStream() throws IOException {
        FixedCluster cluster = new FixedCluster();
        try (RunningServer one = source(cluster);
                RunningServer other = target();
                Peer peer = Peer.startInstalled("--replicaof", "127.0.0.1 " + other.port());
                RawClient wire = one.connect();
                RawClient there = other.connect();
                RawClient replica = new RawClient(peer.port())) {
            replica.await("replication", "master_link_status:up");
            fill(wire);
            String[] looks = {"XLEN KEY", "XPENDING KEY readers", "XINFO GROUPS KEY", "XRANGE KEY - +"};
            List<String> before = new ArrayList<>();
            for (String look : looks) {
                before.add(wire.call(words(look.replace("KEY", "{a}stream"))));
            }
            assertEquals("+OK\r\n", wire.call("MIGRATE", "127.0.0.1", "" + other.port(), "{a}stream", "0", "60000"));
            there.call("ASKING");
            there.call("SET", "{a}last", "x"); // WAIT counts what this client has written
            assertEquals(":1\r\n", there.call("WAIT", "1", "60000"));
            for (int i = 0; i < looks.length; i++) {
                assertEquals("", difference(before.get(i), replica.call(words(looks[i].replace("KEY", "{a}stream")))));
            }
        }
    }

    /** Writes to a key that moves, and the same to one that stays: what is the other's at the end is what arrived. */
    private static final class Writer extends Thread {
        private final int port;
        private final String key;
        private final IntFunction<String[]> commands;
        private volatile int written;
        private volatile String last = "";

        Writer(int port, String key, IntFunction<String[]> commands) {
            super("writer-" + key);
            this.port = port;
            this.key = key;
            this.commands = commands;
        }

        @Override
        public void run() {
            try (RawClient wire = new RawClient(port)) {
                for (int i = 0; ; i++) {
                    String[] words = commands.apply(i);
                    words[1] = "{a}" + key;
                    last = wire.call(words);
                    if (last.startsWith("-")) {
                        return;
                    }
                    words[1] = "{b}" + key;
                    wire.call(words);
                    written = i;
                }
            } catch (IOException e) {
                last = e.toString();
            }
        }
    }

    private static String[] words(String command) {
        return command.split(" ");
    }

    /** Takes turns. */
    private static String[] oneOf(int i, String... commands) {
        return words(commands[i % commands.length]);
    }

    /** What clients do to a value of each type, named by the type and a letter. */
    private static final Map<String, IntFunction<String[]>> WRITES = Map.ofEntries(
            entry("string-a", i -> oneOf(i, "SETRANGE k " + i * 977 % 2_000_000 + " new" + i, "APPEND k more" + i)),
            entry(
                    "string-b",
                    i -> oneOf(
                            i,
                            "BITFIELD k INCRBY u8 #" + i * 977 % 800_000 + " 3 SET i16 " + i + " 5",
                            "SETBIT k " + i * 977 % 6_400_000 + " 1")),
            entry("hash-a", i -> oneOf(i, "HDEL k " + i, "HINCRBY k " + i * 7 % 5000 + " " + i, "HDEL k long" + i)),
            entry(
                    "hash-b",
                    i -> oneOf(
                            i,
                            "HPEXPIREAT k 300000000" + (1000 + i % 9000) + " FIELDS 1 " + i,
                            "HSET k " + i + " x",
                            "HPERSIST k FIELDS 1 " + (i - 2))),
            entry("set-a", i -> oneOf(i, "SREM k " + i * 31 % 6000, "SADD k " + i * 31 % 6000)),
            entry("zset-a", i -> oneOf(i, "ZREM k " + i, "ZINCRBY k 1.5 " + i * 31 % 6000)),
            entry(
                    "zset-b",
                    i -> oneOf(
                            i,
                            "ZREMRANGEBYRANK k -2 -1",
                            "ZADD k " + i + " new" + i,
                            "ZREMRANGEBYSCORE k " + i + " " + i,
                            "ZREMRANGEBYRANK k 0 1")),
            entry("list-a", i -> oneOf(i, "RPUSH k item" + i, "LPOP k 1")),
            entry("list-b", i -> oneOf(i, "LPUSH k item" + i, "RPOP k")),
            entry("list-c", i -> oneOf(i, "LPUSH k item" + i + " " + text(i) + text(i), "LTRIM k 0 3999")),
            entry("list-d", i -> oneOf(i, "LPUSH k item" + i, "LPUSH k " + text(i) + text(i), "LPOP k 2")),
            entry("list-e", i -> oneOf(i, "RPOP k 3", "RPUSH k item" + i + " b c")),
            entry(
                    "list-f",
                    i -> oneOf(
                            i,
                            "LSET k " + i % 3000 + " new" + i,
                            "LINSERT k BEFORE new" + (i - 1) + " x",
                            "LREM k 1 x")),
            entry("stream-a", i -> words("XADD k MAXLEN = 4000 9-" + (i + 1) + " field value" + i)),
            entry(
                    "stream-b",
                    i -> oneOf(i, "XADD k MAXLEN ~ 3500 9-" + (i + 1) + " field value" + i, "XDEL k 7-" + 2 * i)));

    private static String[] first(String key, int i) {
        return switch (key.substring(0, key.indexOf('-'))) {
            case "string" -> new String[] {"APPEND", "k", text(i)};
            case "hash" -> new String[] {"HSET", "k", "" + i, "" + i, "long" + i, text(i)};
            case "set" -> new String[] {"SADD", "k", "" + i, text(i)};
            case "zset" -> new String[] {"ZADD", "k", "" + i % 50, "" + i, "3", text(i)};
            case "stream" -> new String[] {"XADD", "k", "7-" + (i + 1), "f", text(i)};
            default -> new String[] {"RPUSH", "k", text(i)};
        };
    }

    @Test
    void continuouslyWrittenValueMigratesInOnePass() throws Exception {
        FixedCluster cluster = new FixedCluster();
        try (RunningServer one = source(cluster);
                RunningServer other = target();
                Relay relay = Relay.delaying(other.port());
                RawClient wire = one.connect();
                RawClient there = other.connect();
                RawClient observer = other.connect()) {
            List<String> keys = Tier.rotate(5, WRITES.keySet().stream().sorted().toList());
            for (String key : keys) {
                StringBuilder many = new StringBuilder();
                for (int i = 0; i < ELEMENTS; i++) {
                    String[] words = first(key, i);
                    for (String tag : new String[] {"{a}", "{b}"}) {
                        words[1] = tag + key;
                        many.append(RawClient.request(words));
                    }
                }
                wire.exchange(many.toString());
            }
            cluster.migrate(SLOT, OTHER_ID); // clients are sent on that ask for a key that has left
            int moved = 0;
            for (String key : keys) {
                Writer writer = new Writer(one.port(), key, WRITES.get(key));
                writer.start();
                while (writer.written < 10 && writer.isAlive()) {
                    Thread.onSpinWait();
                }
                int before = writer.written;
                // A new connection is set up under the key's lock, so only the replies to chunks may wait for a write.
                String withoutChunks = ":" + moved + "\r\n";
                relay.passesWhile(() -> writer.written > before
                        || !writer.isAlive()
                        || observer.call("DBSIZE").equals(withoutChunks));
                assertEquals(
                        "+OK\r\n", wire.call("MIGRATE", "127.0.0.1", "" + relay.port(), "{a}" + key, "0", "60000"));
                writer.join();
                assertTrue(writer.last.startsWith("-ASK "), writer.last);
                assertTrue(writer.written > before, () -> "nobody wrote to " + key);
                there.call("ASKING");
                assertTrue(wire.call("DUMP", "{b}" + key).equals(there.call("DUMP", "{a}" + key)), key);
                moved++;
                assertEquals("cmdstat_rename-asking:calls=" + moved, statistics(there, "rename-asking"));
                assertEquals("none", statistics(there, "del"), () -> key + " was begun again");
            }
        }
    }

    @Test
    void renameAskingValidatesItsArguments() throws IOException {
        try (RunningServer node = target();
                RawClient wire = node.connect()) {
            wire.call("ASKING");
            wire.call("XGROUP", "CREATE", "{a}s", "g", "$", "MKSTREAM");
            wire.call("ASKING");
            wire.call("SET", "{a}k", "v");
            String[][] wrong = {
                {"syntax error", "{a}s", "STREAM"},
                {"syntax error", "{a}s", "STREAM", "1"},
                {"syntax error", "{a}s", "STREAM", "1", "2", "g", "c", "3"},
                {"syntax error", "{a}s", "SOMETHING"},
                {"value is not an integer or out of range", "{a}s", "STREAM", "1", "x"},
                {"no such consumer", "{a}s", "STREAM", "1", "2", "g", "c", "3", "4"},
                {"no such consumer", "{a}s", "STREAM", "1", "2", "x", "c", "3", "4"},
                {"Operation against a key holding the wrong kind of value", "{a}k", "STREAM", "1", "2"},
            };
            for (String[] each : wrong) {
                List<String> words = new ArrayList<>(List.of("RENAME-ASKING", each[1], "{a}new", "-1"));
                words.addAll(List.of(each).subList(2, each.length));
                String reply = wire.call(words.toArray(String[]::new));
                assertTrue(reply.startsWith("-") && reply.endsWith(" " + each[0] + "\r\n"), reply);
            }
            assertEquals(":2\r\n", wire.call("DBSIZE"), "nothing has another name");
            assertEquals("+OK\r\n", wire.call("RENAME-ASKING", "{a}s", "{a}new", "-1", "STREAM", "1", "2"));
            wire.call("ASKING");
            assertTrue(wire.call("XINFO", "STREAM", "{a}new").contains("$15\r\niids-duplicates\r\n:2\r\n"));
        }
    }

    // ---- consumers

    /** What consumers do, one after another, to two streams at once; so what stays is what the one that moves has to be. */
    private static final class Consumer extends Thread {
        private static final String[] STREAMS = {"{a}moves", "{a}stays"};

        private final int port;
        private final int number;
        private volatile int done;
        private volatile String last = "";

        Consumer(int port, int number) {
            super("consumer-" + number);
            this.port = port;
            this.number = number;
        }

        private String command(int i) {
            String group = i % 7 == 0 ? "slow" : "jobs";
            String name = "c" + number + (i / 300);
            String read = "XREADGROUP GROUP " + group + " " + name + " COUNT " + (1 + i % 4);
            return switch (i % 16) {
                case 0, 1 -> "XADD KEY * job " + i + " of " + number;
                case 2 -> "XADD KEY IDMP p" + number + " m" + i / 40 + " * job " + i;
                case 3, 4, 5, 6, 7 -> read + " STREAMS KEY >";
                case 8 ->
                    i % 3 == 0
                            ? "XNACK KEY jobs SILENT IDS 2 7-" + (i + 30) + " 7-" + i / 2 + " FORCE"
                            : read + " STREAMS KEY 0";
                case 9, 10 -> "XACK KEY jobs 7-" + (number * 50 + i) + " 7-" + i + " 7-" + (i + 1) + " 7-" + (i + 2);
                case 11 -> "XCLAIM KEY jobs " + name + " 0 7-" + i + " 7-" + (i + 20);
                case 12 -> "XAUTOCLAIM KEY slow " + name + " 0 7-" + i + " COUNT 3";
                case 13 -> "XDEL KEY 7-" + (i + 5) + " 7-" + (ELEMENTS - i);
                case 14 -> i % 3 == 0 ? "XTRIM KEY MAXLEN ~ " + (ELEMENTS - i / 8) : "XACK KEY slow 7-" + i / 7;
                default -> rare(i / 16, name);
            };
        }

        private String rare(int i, String name) {
            return switch (i % 6) {
                case 0 -> "XGROUP CREATE KEY new" + number + " 7-" + i + " ENTRIESREAD " + i;
                case 1 -> "XREADGROUP GROUP new" + number + " one COUNT 30 STREAMS KEY >";
                case 2 -> "XGROUP DELCONSUMER KEY jobs c" + number + "0";
                case 3 -> "XGROUP CREATECONSUMER KEY slow bored" + i;
                case 4 -> "XGROUP SETID KEY slow 7-" + i * 3;
                default ->
                    i % 4 == 1
                            ? "XGROUP DESTROY KEY new" + number
                            : "XREADGROUP GROUP jobs " + name + " NOACK STREAMS KEY >";
            };
        }

        @Override
        public void run() {
            try (RawClient wire = new RawClient(port)) {
                for (int i = 0; last.isEmpty(); i++) {
                    wire.call("MULTI");
                    for (String stream : STREAMS) {
                        String queued = wire.call(words(command(i).replace("KEY", stream)));
                        last = queued.startsWith("-") ? queued : last;
                    }
                    wire.call(last.isEmpty() ? "EXEC" : "DISCARD");
                    done = i;
                }
            } catch (IOException e) {
                last = e.toString();
            }
        }
    }

    private static List<String> lookAtStream(RawClient wire, String key) throws IOException {
        List<String> seen = new ArrayList<>();
        for (String command : new String[] {
            "XINFO STREAM KEY FULL COUNT 0", "XPENDING KEY jobs", "XPENDING KEY slow", "XRANGE KEY - +", "DUMP KEY"
        }) {
            wire.call("ASKING");
            seen.add(wire.call(words(command.replace("KEY", key))));
        }
        return seen;
    }

    /** Where two long replies begin to differ. */
    private static String difference(String one, String other) {
        int at = 0;
        while (at < one.length() && at < other.length() && one.charAt(at) == other.charAt(at)) {
            at++;
        }
        if (at == one.length() && at == other.length()) {
            return "";
        }
        int from = Math.max(0, at - 200);
        return one.substring(from, Math.min(one.length(), at + 100)) + "\n<>\n"
                + other.substring(from, Math.min(other.length(), at + 100));
    }

    @Test
    @Tag("full")
    void streamWithActiveConsumersMigratesInOnePass() throws Exception {
        FixedCluster cluster = new FixedCluster();
        try (RunningServer one = source(cluster);
                RunningServer other = target();
                Relay relay = Relay.delaying(other.port());
                RawClient wire = one.connect();
                RawClient there = other.connect()) {
            for (String stream : Consumer.STREAMS) {
                StringBuilder many = new StringBuilder();
                for (int i = 1; i <= ELEMENTS; i++) {
                    many.append(RawClient.request("XADD", stream, "7-" + i, "f", text(i) + text(i + 1)));
                }
                wire.exchange(many.toString());
                wire.call("XGROUP", "CREATE", stream, "jobs", "0");
                wire.call("XGROUP", "CREATE", stream, "slow", "7-1000");
            }
            cluster.migrate(SLOT, OTHER_ID);
            List<Consumer> consumers = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                consumers.add(new Consumer(one.port(), i));
            }
            consumers.forEach(Thread::start);
            while (consumers.stream().anyMatch(consumer -> consumer.done < 400 && consumer.isAlive())) {
                Thread.onSpinWait();
            }
            int before = consumers.stream().mapToInt(consumer -> consumer.done).sum();
            relay.passesWhile(
                    () -> consumers.stream().mapToInt(consumer -> consumer.done).sum() > before
                            || consumers.stream().noneMatch(Thread::isAlive));
            assertEquals(
                    "+OK\r\n", wire.call("MIGRATE", "127.0.0.1", "" + relay.port(), Consumer.STREAMS[0], "0", "60000"));
            for (Consumer consumer : consumers) {
                consumer.join();
                assertTrue(consumer.last.startsWith("-ASK "), consumer.last);
            }
            int worked = consumers.stream().mapToInt(consumer -> consumer.done).sum() - before;
            assertTrue(worked > 0, "nobody worked");
            List<String> stayed = lookAtStream(wire, Consumer.STREAMS[1]);
            List<String> moved = lookAtStream(there, Consumer.STREAMS[0]);
            for (int i = 0; i < stayed.size(); i++) {
                assertEquals("", difference(stayed.get(i), moved.get(i)));
            }
            assertFalse(stayed.get(0).contains("iids-duplicates\r\n:0\r\n"), "no producer sent anything twice");
            assertEquals("none", statistics(there, "del"), "it was begun again");
        }
    }
}
