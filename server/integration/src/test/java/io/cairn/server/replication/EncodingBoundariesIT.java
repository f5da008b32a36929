package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Latin1;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Sends values on both sides of each boundary of the RDB encodings from real servers to Cairn, and back. */
final class EncodingBoundariesIT {
    /** The length of a string whose listpack entry has two forms. */
    private static final int AMBIGUOUS = 16_378;

    @TempDir
    Path path;

    static List<PeerServer> peers() {
        return Tier.choose(
                List.of(PeerServer.REDIS_8_6, PeerServer.REDIS_8_8, PeerServer.VALKEY_9_1),
                List.of(PeerServer.values()));
    }

    @ParameterizedTest
    @MethodSource("peers")
    @RotatedArguments(oneIn = 3)
    void valuesArriveUnchangedInBothDirections(PeerServer server) throws IOException {
        try (RedisProcess process = RedisProcess.start(server.program(), path);
                RespClient peer = process.client();
                RunningServer node = RunningServer.start("--engine", "memory", "--repl-diskless-sync-delay", "0");
                RespClient cairn = new RespClient(node.port())) {
            fill(peer, server);
            Map<String, Integer> expected = contents(peer);
            for (String key : expected.keySet()) {
                cairn.succeed("RESTORE", key, 0, peer.succeed("DUMP", key));
            }
            assertEquals(expected, contents(cairn), "RESTORE in Cairn");
            resync(cairn, peer, process.port());
            assertEquals(expected, contents(cairn), "full resync of Cairn");

            peer.succeed("FLUSHALL");
            call(
                    cairn,
                    List.of("MIGRATE", "127.0.0.1", process.port(), "", 0, Await.PATIENCE_MILLIS, "COPY", "KEYS"),
                    expected.keySet().stream());
            assertEquals(expected, contents(peer), "MIGRATE to the peer");

            if (server == PeerServer.REDIS_8_8) {
                cairn.succeed("CONFIG", "SET", "dump-format", "redis-8.8");
            }
            resync(peer, cairn, node.port());
            assertEquals(expected, contents(peer), "full resync of the peer");

            if (server == PeerServer.VALKEY_9_1) {
                cairn.succeed("CONFIG", "SET", "dump-format", "valkey");
            }
            cairn.succeed("SAVE");
            Path other = Files.createDirectory(path.resolve("other"));
            Files.copy(node.directory().resolve("dump.rdb"), other.resolve("dump.rdb"));
            try (RedisProcess loaded = RedisProcess.start(server.program(), other, "--sanitize-dump-payload", "yes");
                    RespClient client = loaded.client()) {
                assertEquals(expected, contents(client), "file for the peer");
            }
        }
    }

    @Test
    void aRestoredShortBackLengthDoesNotReachAnOlderReplica() throws IOException {
        try (RedisProcess newer = RedisProcess.start(
                        PeerServer.VALKEY_9_1.program(),
                        Files.createDirectory(path.resolve("newer")),
                        "--hash-max-listpack-value",
                        "100000");
                RespClient source = newer.client();
                RunningServer node = RunningServer.start("--engine", "memory", "--repl-diskless-sync-delay", "0");
                RespClient cairn = new RespClient(node.port());
                RedisProcess older = RedisProcess.start(path, "--replicaof", "127.0.0.1", "" + node.port());
                RespClient replica = older.client()) {
            Await.awaitInSync(cairn, replica);
            source.succeed("HSET", "hash", "long", "x".repeat(AMBIGUOUS), "next", 1);
            source.succeed("XADD", "stream", "1-1", "long", "x".repeat(AMBIGUOUS));
            for (String key : List.of("hash", "stream")) {
                cairn.succeed("RESTORE", key, 0, source.succeed("DUMP", key));
            }
            Await.awaitInSync(cairn, replica);
            assertEquals(contents(source), contents(replica));
        }
    }

    /** Copies the data with a full resync, and leaves both servers as primaries. */
    private static void resync(RespClient replica, RespClient primary, int port) throws IOException {
        replica.succeed("FLUSHALL");
        replica.succeed("REPLICAOF", "127.0.0.1", port);
        Await.awaitInSync(primary, replica);
        replica.succeed("REPLICAOF", "NO", "ONE");
    }

    /** The integers around the limits of the widths in strings, listpacks and intsets. */
    private static List<BigInteger> integers() {
        return IntStream.of(0, 6, 7, 12, 14, 15, 23, 31, 32, 63)
                .mapToObj(BigInteger.ONE::shiftLeft)
                .flatMap(limit -> Stream.of(limit, limit.negate()))
                .flatMap(limit -> Stream.of(limit.subtract(BigInteger.ONE), limit, limit.add(BigInteger.ONE)))
                .distinct()
                .sorted()
                .toList();
    }

    /** Integers, near misses, and compressible and random strings around the limits of lengths, back lengths and LZF. */
    private static Set<String> values() {
        Set<String> values = new LinkedHashSet<>(List.of("-0", "+1", "01", " 1", "1 ", "-", "1.0"));
        integers().forEach(integer -> values.add(integer.toString()));
        Random random = new Random(1);
        for (int limit : new int[] {1, 20, 32, 63, 125, 253, 264, 4095, 8192, AMBIGUOUS, 16_383}) {
            for (int length = limit - 1; length <= limit + 1; length++) {
                byte[] bytes = new byte[length];
                values.add(Latin1.text(bytes));
                random.nextBytes(bytes);
                values.add(Latin1.text(bytes));
            }
        }
        return values;
    }

    private static void fill(RespClient peer, PeerServer server) throws IOException {
        Set<String> values = values();
        call(peer, List.of("MSET"), values.stream().flatMap(value -> Stream.of(value, value)));
        for (int limit : new int[] {0, 100_000}) { // the plain encodings, then listpacks
            for (String type :
                    server == PeerServer.INSTALLED ? List.of("hash", "zset") : List.of("hash", "zset", "set")) {
                peer.succeed(
                        "CONFIG", "SET", type + "-max-listpack-entries", limit, type + "-max-listpack-value", limit);
            }
            peer.succeed("CONFIG", "SET", "list-max-listpack-size", limit == 0 ? -1 : -5);
            call(peer, List.of("RPUSH", "list:" + limit), values.stream());
            call(peer, List.of("SADD", "set:" + limit), values.stream());
            call(peer, List.of("ZADD", "zset:" + limit), values.stream().flatMap(value -> Stream.of(1, value)));
            call(peer, List.of("HSET", "hash:" + limit), values.stream().flatMap(value -> Stream.of(value, value)));
            Stream<?> scores = Stream.concat(
                    integers().stream(), Stream.of("inf", "-inf", "0.1", Double.MAX_VALUE, Double.MIN_NORMAL));
            call(peer, List.of("ZADD", "scores:" + limit), scores.flatMap(score -> Stream.of(score, score)));
            if (server != PeerServer.INSTALLED && server != PeerServer.VALKEY_8_1) {
                String key = "expiring:" + limit;
                peer.succeed("COPY", "hash:" + limit, key);
                for (long offset : new long[] {0, 62, 63, 16_382, 16_383, (1L << 32) - 2, (1L << 32) - 1}) {
                    peer.succeed("HSETEX", key, "PXAT", 4_102_444_800_000L + offset, "FIELDS", 1, offset, "");
                }
            }
        }
        assertEquals("listpack", peer.text("OBJECT", "ENCODING", "hash:100000"));
        for (int bits : new int[] {15, 16, 31, 32, 63}) {
            call(
                    peer,
                    List.of("SADD", "intset:" + bits),
                    integers().stream().filter(integer -> integer.bitLength() <= bits));
        }
        for (int count : new int[] {63, 64, 16_383, 16_384}) {
            call(
                    peer,
                    List.of("RPUSH", "count:" + count),
                    IntStream.range(0, count).boxed());
        }
        fillStreams(peer, values);
    }

    private static void fillStreams(RespClient peer, Set<String> values) throws IOException {
        for (String value : values) {
            peer.succeed("XADD", "stream:values", "1-*", value, value);
        }
        for (BigInteger id : integers()) {
            if (id.signum() > 0) {
                peer.succeed(
                        "XADD",
                        "stream:ids",
                        id + "-" + BigInteger.ONE.shiftLeft(64).subtract(id),
                        "f",
                        "v");
            }
        }
        if (Tier.isFull()) {
            for (int length = 2_097_145; length <= 2_097_147; length++) {
                peer.succeed("XADD", "stream:long", "1-*", "f", "x".repeat(length));
            }
            for (int fields : new int[] {32_763, 32_764}) { // a listpack header counts at most 65,534 entries
                call(
                        peer,
                        List.of("XADD", "stream:" + fields, "1-1"),
                        IntStream.range(0, 2 * fields).boxed());
            }
        }
    }

    private static Object call(RespClient client, List<?> start, Stream<?> rest) throws IOException {
        return client.succeed(Stream.concat(start.stream(), rest).toArray());
    }

    /** Returns a hash code of each value. */
    private static Map<String, Integer> contents(RespClient client) throws IOException {
        Map<String, Integer> contents = new TreeMap<>();
        for (String key : texts(client.list("KEYS", "*")).toList()) {
            contents.put(key, texts(value(client, key)).toList().hashCode());
        }
        return contents;
    }

    /** Lists and streams are also read backwards, which follows the back lengths. */
    private static Object value(RespClient client, String key) throws IOException {
        return switch (client.text("TYPE", key)) {
            case "list" ->
                List.of(client.list("LRANGE", key, 0, -1), client.list("LPOS", key, "0", "RANK", -1, "COUNT", 0));
            case "stream" -> List.of(client.list("XRANGE", key, "-", "+"), client.list("XREVRANGE", key, "+", "-"));
            case "set" -> texts(client.list("SMEMBERS", key)).sorted().toList();
            case "zset" -> {
                List<Object> members = client.list("ZRANGE", key, 0, -1);
                Object scores = call(client, List.of("ZMSCORE", key), members.stream());
                yield List.of(
                        members,
                        texts(scores)
                                .map(score -> Double.valueOf(score.replace("inf", "Infinity")))
                                .toList());
            }
            case "hash" -> {
                List<String> fields = texts(client.list("HKEYS", key)).sorted().toList();
                Object times = key.startsWith("expiring")
                        ? call(client, List.of("HPEXPIRETIME", key, "FIELDS", fields.size()), fields.stream())
                        : "";
                yield List.of(fields, times, call(client, List.of("HMGET", key), fields.stream()));
            }
            default -> client.text("GET", key);
        };
    }

    private static Stream<String> texts(Object reply) {
        return reply instanceof List<?> items
                ? items.stream().flatMap(EncodingBoundariesIT::texts)
                : Stream.of(reply instanceof byte[] bytes ? Latin1.text(bytes) : String.valueOf(reply));
    }
}
