package io.cairn.server.memory;

import static io.cairn.testing.peer.Await.awaitInSync;
import static io.cairn.testing.server.DiskCache.CAPACITY;
import static io.cairn.testing.server.DiskCache.LIMIT;
import static io.cairn.testing.server.DiskCache.directives;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.DiskCache;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a full resync carries the LRU and LFU state of keys, and which commands leave it unchanged. */
final class AccessStatisticsIT {
    private static final int HOT = CAPACITY / 4;
    private static final int COLD = CAPACITY * 2 / 3;

    @TempDir
    Path directory;

    private static String[] options(String engine, String policy) {
        return directives(policy, "--engine", engine, "--lfu-decay-time", "0", "--lfu-log-factor", "0");
    }

    private static void resync(RespClient primary, int port, RespClient replica) throws IOException {
        primary.succeed("DEBUG", "CHANGE-REPL-ID");
        replica.succeed("REPLICAOF", "127.0.0.1", port);
        awaitInSync(primary, replica);
        replica.succeed("REPLICAOF", "NO", "ONE");
    }

    @ParameterizedTest
    @ValueSource(strings = {"allkeys-lru", "volatile-lru", "allkeys-lfu"})
    @RotatedArguments(oneIn = 3)
    void hotKeysSurviveAFullResyncAndAPromotion(String policy) throws IOException {
        TestClock clock = TestClock.running();
        try (RunningServer primary = RunningServer.start(clock, options("rocksdb", policy));
                RunningServer replica = RunningServer.start(options("rocksdb", policy));
                DiskCache first = new DiskCache(primary.port());
                DiskCache second = new DiskCache(replica.port())) {
            first.client().succeed("SET", "k", "v");
            first.client().succeed("FLUSHALL"); // the nodes then hash their keys differently
            first.fill("hot", HOT, "EX", 100_000);
            first.fill("cold", COLD, "EX", 100_000);
            clock.advance(2000);
            primary.context().accessTable().age(clock.monotonicMillis(), clock.wallMillis());
            first.read("hot", HOT);
            resync(first.client(), primary.port(), second.client());

            second.awaitSize();
            second.set("maxdisk", LIMIT * 2 / 3);
            second.assertFull();
            long kept = second.read("hot", HOT);
            assertTrue(kept >= HOT * 0.99, kept + " of " + HOT + " hot keys are left");
        }
    }

    @ParameterizedTest
    @CsvSource({"rocksdb, allkeys-lru", "rocksdb, allkeys-lfu", "memory, allkeys-lru", "memory, allkeys-lfu"})
    @RotatedArguments(oneIn = 2)
    void theStatisticsReachRedisAndComeBack(String engine, String policy) throws IOException {
        boolean isLfu = policy.endsWith("lfu");
        String statistic = isLfu ? "FREQ" : "IDLETIME";
        try (RunningServer source = RunningServer.start(options(engine, policy));
                RedisProcess redis = RedisProcess.start(
                        directory,
                        "--maxmemory-policy",
                        policy,
                        "--lfu-decay-time",
                        "0",
                        "--enable-debug-command",
                        "yes",
                        "--repl-diskless-sync-delay",
                        "0");
                RunningServer target = RunningServer.start(options(engine, policy));
                RespClient first = new RespClient(source.port());
                RespClient second = redis.client();
                RespClient third = new RespClient(target.port())) {
            first.succeed("SET", "new", "v");
            first.succeed("RESTORE", "k", 0, first.succeed("DUMP", "new"), statistic, isLfu ? 20 : 100_000);
            long expected = (long) first.succeed("OBJECT", statistic, "k");
            assertTrue(expected > (isLfu ? 19 : 25_000));
            resync(first, source.port(), second);
            long inRedis = (long) second.succeed("OBJECT", statistic, "k");
            assertEquals((double) expected, (double) inRedis, isLfu ? 1 : 1000);
            resync(second, redis.port(), third);
            long found = (long) third.succeed("OBJECT", statistic, "k");
            assertEquals((double) expected, (double) found, isLfu ? 1 : 1000);
            assertTrue((long) third.succeed("OBJECT", statistic, "new") < (isLfu ? 10 : 1000));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void memoryUsageIsNoAccess(String engine) throws IOException {
        try (RunningServer server = RunningServer.start(options(engine, "allkeys-lfu"));
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "k", "v");
            Object before = client.succeed("OBJECT", "FREQ", "k");
            client.succeed("MEMORY", "USAGE", "k");
            assertEquals(before, client.succeed("OBJECT", "FREQ", "k"));
        }
    }
}
