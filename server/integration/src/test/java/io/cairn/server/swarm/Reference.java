package io.cairn.server.swarm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.server.changes.FeedLine;
import io.cairn.testing.Latin1;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the replies and the data must be. That is Redis, except for JSON documents and Bloom filters, which it lacks.
 * Their keys are in a server without a disk or a WAL, which never replays anything.
 *
 * <p>Nothing expires here by itself, because every expiry time is shifted far into the future. {@link #expire} deletes what
 * is due by the clock of the nodes, so the result never depends on the speed of the machine.
 */
final class Reference {
    private static final long SHIFT_MILLIS = 6_000_000_000_000L;
    private static final int DATABASES = 3;

    private static final String EXPIRE = """
            local now = tonumber(ARGV[1])
            for _, key in ipairs(redis.call('KEYS', '*')) do
                local due = redis.call('PEXPIRETIME', key)
                if due > 0 and due <= now then
                    redis.call('DEL', key)
                elseif redis.call('TYPE', key).ok == 'hash' then
                    for _, field in ipairs(redis.call('HKEYS', key)) do
                        due = redis.call('HPEXPIRETIME', key, 'FIELDS', 1, field)[1]
                        if due > 0 and due <= now then
                            redis.call('HDEL', key, field)
                        end
                    end
                end
            end
            return 0""";

    private static final String DELETE = """
            local keys = redis.call('KEYS', ARGV[1])
            for _, key in ipairs(keys) do
                redis.call('DEL', key)
            end
            return #keys""";

    private static final String HASHES_WITH_COUNT = """
            local found = {}
            for _, key in ipairs(redis.call('KEYS', '*')) do
                local count = redis.call('TYPE', key).ok == 'hash' and redis.call('HGET', key, 'count')
                if count and tonumber(count) >= tonumber(ARGV[1]) then
                    found[#found + 1] = key
                end
            end
            return found""";

    /** The reads that show a value, by the first letter of its key. */
    private static final Map<String, List<String>> READS = Map.of(
            "sndS", List.of("GET ="),
            "p", List.of("PFCOUNT = absent="), // With one key, it would store its result.
            "hH", List.of("HGETALL =", "HPEXPIRETIME = FIELDS 40" + fields()),
            "lL", List.of("LRANGE = 0 -1"),
            "eE", List.of("SMEMBERS ="),
            "zZ", List.of("ZRANGE = 0 -1 WITHSCORES", "ZRANK = m7"),
            "x", List.of("XRANGE = - +", "XPENDING = g"),
            "j", List.of("JSON.GET ="),
            "b", List.of("BF.CARD =", "BF.MEXISTS = m1 m2 m3 m4 m5 m6 m7 m8 m9"));

    private final int databases;
    private final Node redis;
    private final Node modules;
    private final RespClient toRedis;
    private final RespClient toModules;
    private @Nullable Map<String, String> contents;

    Reference(Testbed testbed) throws IOException {
        this(testbed, DATABASES);
    }

    Reference(Testbed testbed, int databases) throws IOException {
        this.databases = databases;
        redis = testbed.add(Program.peer(PeerServer.REDIS_8_6), "--appendonly", "no")
                .start();
        modules = testbed.add(Program.IN_PROCESS, "--engine", "memory", "--wal", "no", "--save", "")
                .start();
        toRedis = testbed.closeLater(redis.connect());
        toModules = testbed.closeLater(modules.connect());
    }

    private static String fields() {
        return IntStream.range(0, 40).mapToObj(i -> " f" + i).reduce("", String::concat);
    }

    /** Sends units in pipelines of random depths. */
    void write(List<Unit> units, Node primary, Random random) throws IOException {
        int maxDepth = random.nextBoolean() ? 30 : 300;
        try (RespClient client = primary.connect()) {
            for (int from = 0, to; from < units.size(); from = to) {
                to = Math.min(units.size(), from + 1 + random.nextInt(maxDepth));
                write(units.subList(from, to), client);
            }
        }
    }

    /** Sends units in one pipeline to a primary and to the reference, and compares the replies. */
    void write(List<Unit> units, RespClient primary) throws IOException {
        contents = null;
        for (Unit unit : units) {
            unit.send(primary, 0);
            unit.only(command -> !command.isOfModule()).send(toRedis, SHIFT_MILLIS);
            unit.only(Reference::concernsModules).send(toModules, SHIFT_MILLIS);
        }
        for (RespClient client : List.of(primary, toRedis, toModules)) {
            client.flush();
        }
        for (Unit unit : units) {
            Iterator<String> actual = unit.receive(primary).iterator();
            Iterator<String> ofRedis =
                    unit.only(command -> !command.isOfModule()).receive(toRedis).iterator();
            Iterator<String> ofModules =
                    unit.only(Reference::concernsModules).receive(toModules).iterator();
            for (Unit.Command command : unit.commands()) {
                String reply = actual.next();
                Supplier<String> message = () -> "the reply to " + command + " in the form " + unit.form();
                if (!command.isOfModule()) {
                    assertEquals(ofRedis.next(), reply, message);
                }
                if (concernsModules(command)) {
                    assertEquals(ofModules.next(), reply, message);
                }
            }
        }
    }

    /** Both servers get the commands for whole databases, because a load puts the keys of both into other databases. */
    private static boolean concernsModules(Unit.Command command) {
        return command.isOfModule()
                || List.of("SELECT", "SWAPDB", "FLUSHDB")
                        .contains(command.words().getFirst());
    }

    /** Deletes the keys and fields that are due at a time of the nodes' clock. */
    void expire(long nowMillis) throws IOException {
        contents = null;
        for (Node node : List.of(redis, modules)) {
            try (RespClient client = node.connect()) {
                for (int db = 0; db < databases; db++) {
                    client.succeed("SELECT", db);
                    client.succeed("EVAL", EXPIRE, 0, nowMillis + SHIFT_MILLIS);
                }
            }
        }
    }

    /** Deletes the keys of the first database that match a pattern, and returns their number. */
    long delete(String pattern) throws IOException {
        contents = null;
        long deleted = 0;
        for (Node node : List.of(redis, modules)) {
            deleted += Long.parseLong(node.text("EVAL", DELETE, 0, pattern));
        }
        return deleted;
    }

    /** Returns the sorted keys of the hashes in the first database whose field {@code count} has at least this value. */
    List<String> hashesWithCount(int min) throws IOException {
        try (RespClient client = redis.connect()) {
            return client.list("EVAL", HASHES_WITH_COUNT, 0, min).stream()
                    .map(Endpoint::format)
                    .sorted()
                    .toList();
        }
    }

    /** Replaces the keys of a spare database with copies of the matching keys of database 0, and swaps it with another. */
    void swapInCopies(String pattern, int spare, int live) throws IOException {
        contents = null;
        for (Node node : List.of(redis, modules)) {
            try (RespClient client = node.connect()) {
                client.succeed("SELECT", spare);
                client.succeed("FLUSHDB");
                client.succeed("SELECT", 0);
                for (Object key : client.list("KEYS", pattern)) {
                    client.succeed("COPY", key, key, "DB", spare);
                }
                client.succeed("SWAPDB", spare, live);
            }
        }
    }

    /** Requires that a node has the same keys, values and expiry times. */
    void verify(Node node, String role) throws IOException {
        verify(read(node, 0), role + " " + node);
    }

    void verify(Map<String, String> actual, String owner) throws IOException {
        Map<String, String> expected = contents();
        Set<String> reads = new TreeSet<>(expected.keySet());
        reads.addAll(actual.keySet());
        for (String read : reads) {
            assertEquals(expected.get(read), actual.get(read), () -> read + " on the " + owner);
        }
    }

    Map<String, String> contents() throws IOException {
        if (contents == null) {
            contents = read(redis, SHIFT_MILLIS);
            contents.putAll(read(modules, SHIFT_MILLIS));
        }
        return contents;
    }

    /** Executes commands in their logged form, all of which must succeed. */
    void apply(List<FeedLine.Logged> commands) throws IOException {
        contents = null;
        for (FeedLine.Logged command : commands) {
            Object[] args = command.args().toArray();
            boolean isTimedRestore = args[0].equals("RESTORE") && !args[2].equals("0");
            int time = isTimedRestore || args[0].toString().endsWith("PEXPIREAT")
                    ? 2
                    : command.args().indexOf("PXAT") + 1;
            if (time > 0) {
                args[time] = Long.parseLong(command.args().get(time)) + SHIFT_MILLIS;
            }
            boolean isOfModule = command.keys().stream().anyMatch(key -> key.startsWith("j:") || key.startsWith("b:"));
            for (RespClient client : List.of(toRedis, toModules)) {
                if (command.keys().isEmpty() || args[0].equals("UNLINK") || isOfModule == client.equals(toModules)) {
                    client.send("SELECT", command.db());
                    client.send(args);
                    client.flush();
                    client.receive();
                    assertFalse(client.receive() instanceof RespClient.Failure, command::toString);
                }
            }
        }
    }

    List<Long> counts() throws IOException {
        return counts(redis, modules);
    }

    /** Waits until a node counts as many keys, and as many with a TTL, which takes its primary's active expiry. */
    void awaitCounts(Node node) throws IOException {
        List<Long> expected = counts();
        Await.awaitText(expected.toString(), () -> counts(node).toString());
    }

    /**
     * Waits until a primary has deleted the expired fields of its hashes. Until then, HSET and HDEL count them as existing
     * fields, as they do in Redis. Expired keys may remain.
     */
    void awaitFieldExpiry(Node primary) throws IOException {
        Await.awaitText(hashLengths(redis), () -> hashLengths(primary));
    }

    private static String hashLengths(Node node) throws IOException {
        Map<String, String> lengths = new TreeMap<>();
        try (RespClient client = node.connect()) {
            for (Object key : client.list("KEYS", "h:*")) {
                lengths.put(Endpoint.format(key), Endpoint.format(client.call("HLEN", key)));
            }
        }
        return lengths.toString();
    }

    private List<Long> counts(Node... nodes) throws IOException {
        long[] counts = new long[2 * databases];
        for (Node node : nodes) {
            String info = node.text("INFO", "keyspace");
            for (int db = 0; db < databases; db++) {
                String[] parts = Await.field(info, "db" + db).split("[=,]");
                if (parts.length > 1) {
                    counts[2 * db] += Long.parseLong(parts[1]);
                    counts[2 * db + 1] += Long.parseLong(parts[3]);
                }
            }
        }
        return Arrays.stream(counts).boxed().toList();
    }

    /** Returns the reply to each read of each key. */
    private Map<String, String> read(Node node, long shiftMillis) throws IOException {
        Map<String, String> replies = new TreeMap<>();
        try (RespClient client = node.connect()) {
            client.call("READONLY"); // Only a replica in a cluster needs it, and other servers may refuse it.
            for (int db = 0; db < databases; db++) {
                client.succeed("SELECT", db);
                List<String> reads = new ArrayList<>();
                for (Object name : client.list("KEYS", "*")) {
                    String key = Latin1.text((byte[]) name);
                    reads.add("PEXPIRETIME " + key);
                    READS.forEach((prefixes, templates) -> templates.stream()
                            .filter(template -> prefixes.indexOf(key.charAt(0)) >= 0)
                            .forEach(template -> reads.add(template.replace("=", key))));
                }
                for (String read : reads) {
                    client.send((Object[]) read.split(" "));
                }
                client.flush();
                for (String read : reads) {
                    replies.put(read + " in database " + db, normalized(read, client.receive(), shiftMillis));
                }
            }
        }
        return replies;
    }

    private static String normalized(String read, @Nullable Object reply, long shiftMillis) {
        if (read.contains("PEXPIRETIME")) {
            List<?> times = reply instanceof List<?> list ? list : Collections.singletonList(reply);
            return times.stream()
                    .map(time -> time instanceof Long millis && millis > 0 ? millis - shiftMillis : time)
                    .toList()
                    .toString();
        }
        if (reply instanceof List<?> elements && (read.startsWith("HGETALL") || read.startsWith("SMEMBERS"))) {
            int step = read.startsWith("HGETALL") ? 2 : 1;
            return IntStream.range(0, elements.size() / step)
                    .mapToObj(i -> Endpoint.format(elements.subList(i * step, (i + 1) * step)))
                    .sorted()
                    .toList()
                    .toString();
        }
        return Endpoint.format(reply);
    }
}
