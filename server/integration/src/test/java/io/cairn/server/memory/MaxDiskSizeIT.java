package io.cairn.server.memory;

import static io.cairn.testing.peer.Await.awaitInSync;
import static io.cairn.testing.peer.Await.awaitInfo;
import static io.cairn.testing.server.DiskCache.CAPACITY;
import static io.cairn.testing.server.DiskCache.LIMIT;
import static io.cairn.testing.server.DiskCache.directives;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.RotatedArguments;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.DiskCache;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that only writes and a lower limit cause evictions and refusals at {@code maxdisk}. */
final class MaxDiskSizeIT {
    private static final String[] WORDS =
            "order paid open shipped basket coupon north south express gift".split(" ", -1);

    @TempDir
    Path directory;

    private static String document(int seed, int items) {
        Random random = new Random(seed);
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < items; i++) {
            text.append("{\"id\": ").append(random.nextInt(10_000_000));
            text.append(", \"status\": \"").append(WORDS[random.nextInt(WORDS.length)]);
            text.append("\", \"stock\": ").append(random.nextInt(500)).append("}, ");
        }
        return text.toString();
    }

    private static byte[] noise(int seed, int length) {
        byte[] value = new byte[length];
        new Random(seed).nextBytes(value);
        return value;
    }

    private static List<Object> pipeline(RespClient client, List<Object[]> commands) throws IOException {
        List<Object> replies = new ArrayList<>();
        for (Object[] command : commands) {
            client.send(command);
        }
        client.flush();
        for (int i = 0; i < commands.size(); i++) {
            replies.add(client.receive());
        }
        return replies;
    }

    private static void succeed(RespClient client, List<Object[]> commands) throws IOException {
        for (Object reply : pipeline(client, commands)) {
            assertFalse(reply instanceof RespClient.Failure, String.valueOf(reply));
        }
    }

    private static void writeAllTypes(RespClient client) throws IOException {
        for (int i = 0; i < 6000; i += 100) {
            List<Object[]> commands = new ArrayList<>();
            for (int j = i; j < i + 100; j++) {
                commands.add(new Object[] {"SET", "doc:" + j, document(j, 24)});
                commands.add(new Object[] {"SET", "session:" + j, document(j, 2), "EXAT", 4_000_000_000L + j});
                commands.add(new Object[] {"HSET", "hash:" + j % 7, "field:" + j, document(j, 3)});
                commands.add(new Object[] {"ZADD", "zset:" + j % 7, j % 977, "member:" + j});
                commands.add(new Object[] {"RPUSH", "list:" + j % 7, document(j, 3)});
                commands.add(new Object[] {"XADD", "stream", (j + 1) + "-1", "body", document(j, 1)});
            }
            succeed(client, commands);
        }
    }

    @Test
    @Tag("full")
    void aPromotedReplicaWithOtherFilesHasTheSameSizeAndKeepsAllKeys() throws IOException {
        try (RunningServer primary = RunningServer.start("--maxdisk", "1gb", "--rocksdb-compression", "zstd");
                RunningServer replica = RunningServer.start(directives("allkeys-lru", "--rocksdb-compression", "lz4"));
                DiskCache first = new DiskCache(primary.port());
                DiskCache second = new DiskCache(replica.port())) {
            first.awaitSize();
            writeAllTypes(first.client());
            long size = first.settledSize(primary);
            primary.context().keyspace().store().flush();
            primary.context().keyspace().diskStore().compactions().compactUrgently();
            first.recount();
            assertEquals(1, (double) first.settledSize(primary) / size, 0.001);

            first.set("maxdisk", size + 100);
            for (int i = 0; i < 6000; i += 10) {
                first.client().succeed("SET", "doc:" + i, document(i, 24));
            }

            second.set("maxdisk", size - size / 25); // the most by which the nodes may disagree
            first.client().succeed("DEBUG", "CHANGE-REPL-ID");
            second.client().succeed("REPLICAOF", "127.0.0.1", primary.port());
            awaitInSync(first.client(), second.client());
            assertEquals(1, first.number("sync_full"));
            assertEquals(1, (double) second.settledSize(replica) / size, 0.05);
            assertEquals(
                    1, (double) size / replica.context().keyspace().diskStore().fileBytes(), 0.15);

            second.client().succeed("REPLICAOF", "NO", "ONE");
            second.awaitSize();
            assertTrue(second.number("maxdisk_effective") > second.number("used_disk_dataset"));
            assertEquals(first.keys(), second.keys());
            second.fill("more", CAPACITY);
            second.awaitLimit();
        }
    }

    @Test
    @Tag("full")
    void theLimitHoldsFromCompressibleToRandomValuesAndBack() throws IOException {
        String text = "row 17 ".repeat(570);
        try (RunningServer server = RunningServer.start(directives("allkeys-lru"));
                DiskCache cache = new DiskCache(server.port())) {
            cache.set("maxdisk", LIMIT / 2);
            cache.client().succeed("SET", "text", text);
            double bytesPerText = 0;
            List<String> texts = new ArrayList<>();
            List<String> randoms = new ArrayList<>();
            for (int step = 0; step < 15; step++) {
                boolean isRandom = step / 5 == 1;
                List<Object[]> commands = new ArrayList<>();
                for (int i = 0; i < (isRandom ? 70 : 2000); i++) {
                    String key = "key:" + (10_000 * (10 + step) + i);
                    (isRandom ? randoms : texts).add(key);
                    commands.add(new Object[] {"SET", key, isRandom ? noise(key.hashCode(), 4000) : text});
                }
                succeed(cache.client(), commands);
                long size = cache.settledSize(server);
                bytesPerText = step == 0 ? (double) size / cache.keys() : bytesPerText;
                cache.awaitLimit();
                double share =
                        (existing(cache, texts) * bytesPerText + existing(cache, randoms) * 4050.0) / (LIMIT / 2);
                assertTrue(
                        share < 1.1 && (share > 0.9 || cache.number("evicted_keys") == 0),
                        "step " + step + ": " + share);
            }
            assertTrue(cache.number("evicted_keys") > 5000);
        }
    }

    private static long existing(DiskCache cache, List<String> keys) throws IOException {
        return (long) cache.client()
                .succeed(Stream.concat(Stream.of("EXISTS", "absent"), keys.stream())
                        .toArray());
    }

    @ParameterizedTest
    @ValueSource(strings = {"noeviction", "allkeys-lru"})
    @RotatedArguments(oneIn = 2)
    void aReplacedCollectionNoLongerCounts(String policy) throws IOException {
        try (RunningServer server = RunningServer.start(directives(policy));
                DiskCache cache = new DiskCache(server.port())) {
            cache.fill("k", CAPACITY / 4);
            List<Object[]> replace = new ArrayList<>();
            Collections.addAll(replace, new Object[] {"MULTI"}, new Object[] {"DEL", "list"});
            for (int i = 0; i < CAPACITY * 2 / 3; i++) {
                replace.add(new Object[] {"RPUSH", "list", noise(i, 1000)});
            }
            Collections.addAll(replace, new Object[] {"EXEC"}, new Object[] {"SET", "updated", "yes"});
            for (int round = 0; round < 10; round++) {
                succeed(cache.client(), replace);
            }
            cache.awaitLimit();
            assertEquals(CAPACITY / 4 + 2, cache.keys());
        }
    }

    @Test
    void theNextCommandCanUseWhatADeletionHasFreedAndNoMore() throws IOException {
        try (RunningServer server = RunningServer.start(directives("noeviction"));
                DiskCache cache = new DiskCache(server.port())) {
            RespClient client = cache.client();
            cache.awaitSize();
            client.succeed("SET", "other", "v");
            client.succeed("SELECT", 1);
            for (Object[] deletion : List.of(new Object[] {"DEL", "large"}, new Object[] {"FLUSHDB", "SYNC"})) {
                client.succeed("SET", "large", noise(1, LIMIT / 2));
                assertTrue(cache.tryFill("k", CAPACITY).endsWith("'maxdisk'."));
                succeed(client, List.of(deletion, new Object[] {"SET", "next", "v"}));
            }

            client.succeed("SETRANGE", "collection", 20_000, "v");
            cache.tryFill("k", 2 * CAPACITY);
            cache.set("maxdisk", LIMIT / 2);
            awaitInfo(client, "maxdisk_refusing_writes:1");
            List<Object> replies =
                    pipeline(client, List.of(new Object[] {"DEL", "collection"}, new Object[] {"SET", "next", "v"}));
            assertTrue(String.valueOf(replies.get(1)).contains("OOM"), replies.toString());
        }
    }

    @Test
    void refusesAValueThatCanNeverFit() throws IOException {
        try (RunningServer server = RunningServer.start(directives("allkeys-lru"));
                DiskCache cache = new DiskCache(server.port())) {
            RespClient client = cache.client();
            cache.fill("k", CAPACITY / 2);
            byte[] value = noise(1, LIMIT + 1000);
            for (Object[] command : List.of(
                    new Object[] {"SET", "large", value},
                    new Object[] {"HSET", "large", "a", noise(2, LIMIT / 2), "b", noise(3, LIMIT / 2)},
                    new Object[] {
                        "EVAL", "redis.call('SET', 'k0', 0) return redis.call('SET', 'large', ARGV[1])", 0, value
                    })) {
                String reply = String.valueOf(client.call(command));
                assertTrue(reply.contains("The value is too large for 'maxdisk'"), reply);
            }
            client.succeed("SET", "compressible", new byte[2 * LIMIT]);
            cache.awaitLimit();
            assertEquals(CAPACITY / 2 + 1, cache.keys());
        }
    }

    @Test
    void reportsRefusedWritesAsAProblem() throws IOException {
        try (RunningServer server = RunningServer.start(directives("noeviction"));
                DiskCache cache = new DiskCache(server.port())) {
            cache.awaitSize();
            cache.fill("k", CAPACITY / 2);
            assertFalse(cache.client().text("INFO", "health").contains("maxdisk"));
            cache.tryFill("k", 2 * CAPACITY);
            cache.set("maxdisk", LIMIT / 2);
            String status =
                    CommandRun.of("status", "-p", server.port()).exited(3).out();
            assertTrue(
                    status.contains("of maxdisk 1.0 MB (20") && status.contains("critical (maxdisk_reached)"), status);
            assertTrue(cache.client().text("INFO", "health").contains("ready:1"));
            cache.set("maxdisk", 2 * LIMIT);
            assertFalse(cache.client().text("INFO", "health").contains("maxdisk"));
        }
    }

    @Test
    void countsTheOtherRowsIfASampledValueIsCorrupt() throws IOException {
        String[] options = {"--dir", directory.toString(), "--maxdisk", "1gb"};
        try (RunningServer server = RunningServer.start(options);
                DiskCache cache = new DiskCache(server.port())) {
            cache.fill("k", CAPACITY);
            server.context().keyspace().store().flush();
        }
        try (Stream<Path> files = Files.list(directory.resolve("gen-000001/store"))) {
            Path values = files.filter(file -> file.toString().endsWith(".sst"))
                    .max(Comparator.comparingLong(file -> file.toFile().length()))
                    .orElseThrow();
            byte[] bytes = Files.readAllBytes(values);
            bytes[bytes.length / 2] ^= 1;
            Files.write(values, bytes);
        }
        try (RunningServer server = RunningServer.start(options);
                DiskCache cache = new DiskCache(server.port())) {
            assertEquals(1.05, (double) cache.settledSize(server) / LIMIT, 0.05);
            server.scheduler().awaitIdle("scrub");
            assertEquals("1", Await.field(cache.client().text("INFO"), "corrupt_files"));
        }
    }

    /**
     * The sample is a directory of release 1.0.0, shut down at {@code maxdisk 1mb}. Its values are hexadecimal, which only
     * Zstandard compresses.
     */
    @ParameterizedTest
    @CsvSource({"allkeys-lru, true", "noeviction, true", "allkeys-lru, false"})
    void anUpgradeAtTheLimitLosesNoKeyAndRefusesNoOverwrite(String policy, boolean hasHint) throws IOException {
        unpack("/io/cairn/server/upgrade/former/1.0.0-at-maxdisk.zip");
        Path data = directory.resolve("data");
        if (!hasHint) {
            Files.delete(data.resolve("EVICTION")); // as after a crash soon after the first start
        }
        String[] options = {"--dir", data.toString(), "--maxdisk", "1mb", "--maxmemory-policy", policy};
        long limit = 0;
        double drift = hasHint ? 0 : 5000; // without the hint the excess is inherited, so the limit follows the size
        for (int start = 0; start < 2; start++) {
            try (RunningServer server = RunningServer.start(options);
                    DiskCache cache = new DiskCache(server.port())) {
                long size = cache.settledSize(server);
                limit = start == 0 ? cache.number("maxdisk_effective") : limit;
                assertEquals((double) limit, (double) cache.number("maxdisk_effective"), drift);
                assertEquals(1.01, (double) limit / size, 0.005);
                assertTrue(cache.client().text("INFO", "health").contains("code=maxdisk_exceeded"));
                for (int i = 0; i < 100; i++) {
                    cache.client().succeed("SET", "b" + i, cache.client().succeed("GET", "b" + (i + 1)));
                }
                assertEquals(384, cache.keys());
            }
        }
        try (RunningServer server = RunningServer.start(options);
                DiskCache cache = new DiskCache(server.port())) {
            cache.awaitSize();
            cache.set("maxmemory-policy", "allkeys-random");
            try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                for (String value : List.of("1mb", "1100kb", "0")) {
                    Object reply =
                            cache.client().call("CONFIG", "SET", "maxdisk", value, "tls-port", taken.getLocalPort());
                    assertTrue(String.valueOf(reply).contains("argument 'tls-port'"), String.valueOf(reply));
                }
            }
            assertEquals((double) limit, (double) cache.number("maxdisk_effective"), drift);
            cache.set("maxdisk", "1mb");
            cache.awaitLimit();
            assertFalse(cache.client().text("INFO", "health").contains("maxdisk"));
        }
    }

    @Test
    void enforcesALimitThatIsAddedAtARestart() throws IOException {
        try (RunningServer server = RunningServer.start("--dir", directory.toString());
                DiskCache cache = new DiskCache(server.port())) {
            cache.fill("k", 2 * CAPACITY);
        }
        try (RunningServer server = RunningServer.start(directives("allkeys-lru", "--dir", directory.toString()));
                DiskCache cache = new DiskCache(server.port())) {
            cache.assertFull();
        }
    }

    private void unpack(String resource) throws IOException {
        try (ZipInputStream zip =
                new ZipInputStream(Objects.requireNonNull(getClass().getResourceAsStream(resource)))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = directory.resolve(entry.getName());
                if (entry.isDirectory()) {
                    Files.createDirectories(file);
                } else {
                    Files.copy(zip, file);
                }
            }
        }
    }
}
