package io.cairn.server.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowStore;
import io.cairn.server.types.Sample;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that REPAIR copies everything that clients can still read, and what the copy costs. */
final class RepairCopyIT {
    private static final int KEYS = 20_000;

    @TempDir
    private Path directory;

    private String[] options(String... more) {
        return Stream.concat(
                        Stream.of("--dir", directory.toString(), "--scrub-bytes-per-second", "1gb"), Stream.of(more))
                .toArray(String[]::new);
    }

    private static String key(int number) {
        return "user:" + (100_000 + number);
    }

    private static String value(int number, int length) {
        byte[] bytes = new byte[length / 2];
        new Random(number).nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    private static List<@Nullable Object> run(RespClient client, int count, IntFunction<List<?>> command)
            throws IOException {
        List<@Nullable Object> replies = new ArrayList<>();
        for (int sent = 0; sent < count; ) {
            for (int end = Math.min(count, sent + 500); sent < end; sent++) {
                client.send(command.apply(sent).toArray());
            }
            client.flush();
            while (replies.size() < sent) {
                replies.add(client.receive());
            }
        }
        return replies;
    }

    private static void fill(RespClient client, int length) throws IOException {
        run(client, KEYS, i -> List.of("SET", key(i), value(i, length)));
    }

    /** The caches are much smaller than the data, and the repair reaches the corrupt block last. */
    @ParameterizedTest
    @CsvSource({"60,2mb", "500,2mb", "500,1"})
    @RotatedArguments(oneIn = 3)
    void keepsKeysThatOnlyACacheHas(int length, String rowCache) throws IOException {
        String[] options = options("--rocksdb-row-cache-bytes", rowCache, "--rocksdb-block-cache-bytes", "1mb");
        try (RunningServer server = RunningServer.start(options);
                RespClient client = new RespClient(server.port())) {
            fill(client, length);
            server.context().keyspace().store().flush();
            run(client, 300, i -> List.of("GET", key(KEYS - 300 + i)));
            run(client, 2000, i -> List.of("EXISTS", key(rowCache.equals("1") ? KEYS - 150 : i)));
            Flips.flip(directory, value(KEYS - 150, length).substring(20, 40));
            server.scrub();

            assertEquals(0, Flips.repair(client, "REPAIR"));
            assertEquals((long) KEYS, client.call("DBSIZE"));
            assertEquals(value(KEYS - 150, length), client.text("GET", key(KEYS - 150)));
            assertFalse(
                    Files.readString(directory.resolve("repair-gen-000001.txt")).contains("lost range"));
        }
    }

    /** Every second key of the corrupt block also has an outdated value in an older file. */
    @Test
    void keepsTheNewestStateOfCachedKeys() throws IOException {
        try (RunningServer server = RunningServer.start(options());
                RespClient client = new RespClient(server.port())) {
            run(client, KEYS / 2, i -> List.of("SET", key(2 * i), "old"));
            server.context().keyspace().store().flush();
            run(client, 20, i -> List.of("SET", key(999 * i), "new", "EX", 10_000));
            client.succeed("DEL", key(100));
            Flips.flip(Flips.newestFile(server, Family.META), 10);
            client.succeed("SET", key(999), "unflushed");
            client.succeed("DEL", key(1998));
            Object keys = client.call("DBSIZE");
            server.scrub();

            assertEquals(0, Flips.repair(client, "REPAIR"));
            assertEquals(keys, client.call("DBSIZE"));
            assertEquals(0L, client.call("EXISTS", key(100), key(1998)));
            assertEquals("unflushed", client.text("GET", key(999)));
            for (int i = 3; i < 20; i++) {
                assertEquals("new", client.text("GET", key(999 * i)));
                assertTrue((Long) client.succeed("TTL", key(999 * i)) > 0);
            }
        }
    }

    /** Without caches, each value must be either intact or absent and reported. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("full")
    void keepsLargeValuesOfAllTypesCompletelyOrNotAtAll(boolean isCached) throws IOException {
        Map<ValueType, String> values = new TreeMap<>();
        List<Path> files = new ArrayList<>();
        String[] options = options("--rocksdb-block-cache-bytes", "1mb");
        try (RunningServer server = RunningServer.start(options);
                RespClient client = new RespClient(server.port())) {
            for (ValueType type : ValueType.ofKeys()) {
                Sample.of(type).add(client, type.name(), 0, 1500);
                values.put(type, Sample.of(type).read(client, type.name()));
                files.add(Flips.newestFile(server, Family.ROWS));
            }
            files.add(Flips.newestFile(server, Family.SCORES));
            if (isCached) {
                assertEquals(0, flipAndRepair(server, client, files, values));
                return;
            }
        }
        try (RunningServer server = RunningServer.start(
                        options("--rocksdb-block-cache-bytes", "1mb", "--rocksdb-row-cache-bytes", "1"));
                RespClient client = new RespClient(server.port())) {
            assertEquals(values.size(), flipAndRepair(server, client, files, values));
        }
    }

    private long flipAndRepair(RunningServer server, RespClient client, List<Path> files, Map<ValueType, String> values)
            throws IOException {
        for (Path file : files) {
            Flips.flip(file, Files.size(file) / 3);
        }
        server.scrub();
        long lost = Flips.repair(client, "REPAIR");
        String report = Files.readString(directory.resolve("repair-gen-000001.txt"));
        assertTrue(lost == 0 || lost == values.size(), report);
        for (ValueType type : values.keySet()) {
            if (report.contains('"' + type.name() + '"')) {
                assertEquals(0L, client.call("EXISTS", type.name()));
            } else {
                assertEquals(values.get(type), Sample.of(type).read(client, type.name()), type.name());
            }
        }
        return lost;
    }

    /** The first collection has no row in the corrupt block, although that spans it. */
    @Test
    void keepsCollectionsWhoseElementsCanAllBeLookedUp() throws IOException {
        Path rows;
        Path scores;
        try (RunningServer server = RunningServer.start(options());
                RespClient client = new RespClient(server.port())) {
            for (String name : List.of("first", "spanned", "last")) {
                run(client, 200, i -> List.of("HSET", name, i, value(i, 100)));
            }
            run(client, 3000, i -> List.of("ZADD", "ranking", i, key(i)));
            scores = Flips.newestFile(server, Family.SCORES);
            client.succeed("HSET", "first", "new", "v");
            client.succeed("HSET", "last", "new", "v");
            rows = Flips.newestFile(server, Family.ROWS);
        }
        Flips.flip(rows, 10);
        Flips.flip(scores, Files.size(scores) / 3);
        try (RunningServer server = RunningServer.start(options("--rocksdb-row-cache-bytes", "1"));
                RespClient client = new RespClient(server.port())) {
            server.scrub();
            Flips.repair(client, "REPAIR");
            assertEquals(0L, client.call("EXISTS", "first", "last"));
            assertEquals(400, client.list("HGETALL", "spanned").size());
            assertEquals(2999L, client.call("ZRANK", "ranking", key(2999)));
            assertEquals(3000, client.list("ZRANGE", "ranking", 0, -1).size());
        }
    }

    @Test
    void keepsFunctionsThatCanStillBeCalled() throws IOException {
        try (RunningServer server = RunningServer.start(options("--rocksdb-block-cache-bytes", "1mb"));
                RespClient client = new RespClient(server.port())) {
            client.succeed(
                    "FUNCTION",
                    "LOAD",
                    "#!lua name=lib\nredis.register_function('f', function() return 7 end)\n--" + value(1, 40_000));
            assertEquals(7L, client.call("FCALL", "f", 0));
            server.context().keyspace().store().flush();
            Flips.flip(directory, value(1, 40_000).substring(100, 120));
            server.scrub();
            Flips.repair(client, "REPAIR");
            assertEquals(7L, client.call("FCALL", "f", 0));
        }
    }

    @Test
    void keepsTheAccessStatistics() throws IOException {
        try (RunningServer server =
                        RunningServer.start(options("--maxdisk", "1gb", "--maxmemory-policy", "allkeys-lfu"));
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "old", "v");
            client.succeed("FLUSHALL"); // the copy then has other namespaces
            run(client, 2000, i -> List.of("SET", key(i), value(i, 60)));
            run(client, 6000, i -> List.of("GET", key(i % 100)));
            Flips.flip(Flips.newestFile(server, Family.META), 10);
            server.scrub();
            Flips.repair(client, "REPAIR");
            long hot = run(client, 100, i -> List.of("OBJECT", "FREQ", key(i))).stream()
                    .filter(frequency -> frequency instanceof Long level && level > 5)
                    .count();
            assertTrue(hot > 75, hot + " of 100 keys are still hot");
        }
    }

    /** The corrupt block is the only one of a small flush, and its keys are scattered over the whole keyspace. */
    @ParameterizedTest
    @CsvSource({"false,60", "true,60", "false,400"})
    @Tag("full")
    void readsEachBlockAboutOnceIfTheCorruptRangeSpansMostKeys(boolean isCluster, int length) throws IOException {
        Path file;
        try (RunningServer server = start(StepObserver.NONE, isCluster);
                RespClient client = new RespClient(server.port())) {
            fill(client, length);
            server.context().keyspace().store().flush();
            run(client, 20, i -> List.of("SET", key(1000 * i), "new"));
            file = Flips.newestFile(server, Family.META);
        }
        Flips.flip(file, 10);
        AtomicReference<@Nullable RowStore> corrupt = new AtomicReference<>();
        AtomicLong blocks = new AtomicLong();
        StepObserver count = step -> {
            RowStore store = corrupt.get();
            if (step == Step.STAGED && store != null) {
                blocks.addAndGet(blockReads(store));
            }
        };
        try (RunningServer server = start(count, isCluster);
                RespClient client = new RespClient(server.port())) {
            server.scrub();
            RowStore store = server.context().keyspace().store();
            corrupt.set(store);
            blocks.set(-blockReads(store));
            long lost = Flips.repair(client, "REPAIR");
            System.out.println(
                    "repair: " + blocks + " block reads for " + KEYS + " keys, of which " + lost + " are lost");
            assertTrue(
                    lost >= 20 && lost < 20 + KEYS / 50, lost + " keys are lost"); // with false positives of the filter
            assertNull(client.call("GET", key(1000)), "an outdated value has returned");
            assertEquals(value(1001, length), client.text("GET", key(1001)));
            assertTrue(blocks.get() > 0 && blocks.get() < KEYS / 2, blocks + " block reads");
        }
    }

    private RunningServer start(StepObserver steps, boolean isCluster) throws IOException {
        String[] options = options("--rocksdb-row-cache-bytes", "1");
        if (!isCluster) {
            return RunningServer.start(steps, options);
        }
        RunningServer server = RunningServer.clusterNode(steps, options);
        try (RespClient client = new RespClient(server.port())) {
            client.call("CLUSTER", "ADDSLOTSRANGE", 0, 16_383); // fails after a restart
            Await.awaitText("cluster_state:ok", () -> client.text("CLUSTER", "INFO"));
        }
        return server;
    }

    private static long blockReads(RowStore store) {
        Map<String, Long> stats = store.stats();
        return stats.getOrDefault("block_cache_hits", 0L) + stats.getOrDefault("block_cache_misses", 0L);
    }

    @Test
    void asksForAsMuchDiskSpaceAsTheCopyTakes() throws IOException {
        try (RunningServer server = RunningServer.start(options("--rocksdb-write-buffer-bytes", "64mb"));
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "flushed", "v");
            Flips.flip(Flips.newestFile(server, Family.META), 10);
            run(client, KEYS, i -> List.of("SET", key(i), value(i, 200), "EX", 10_000 + i));
            server.scrub();
            client.succeed("CONFIG", "SET", "min-free-disk-bytes", "1000000gb");
            String refusal = String.valueOf(client.call("REPAIR"));
            Matcher needed = Pattern.compile("needs ([0-9]+) MB").matcher(refusal);
            assertTrue(needed.find(), refusal);

            client.succeed("CONFIG", "SET", "min-free-disk-bytes", "1mb");
            Flips.repair(client, "REPAIR");
            long taken = LiveDirectory.files(directory.resolve("gen-000002")).stream()
                    .filter(each -> each.toString().endsWith(".sst"))
                    .mapToLong(each -> each.toFile().length())
                    .sum();
            assertTrue(taken > 2 << 20 && taken <= Long.parseLong(needed.group(1)) << 20, taken + " bytes: " + refusal);
        }
    }
}
