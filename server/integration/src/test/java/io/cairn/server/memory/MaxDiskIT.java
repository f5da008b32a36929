package io.cairn.server.memory;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.server.DiskCache.CAPACITY;
import static io.cairn.testing.server.DiskCache.LIMIT;
import static io.cairn.testing.server.DiskCache.directives;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.DiskCache;
import io.cairn.testing.server.Logged;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the policies at {@code maxdisk}. */
final class MaxDiskIT {
    private static final String OOM =
            "OOM command not allowed when used memory > 'maxmemory'. The data has reached 'maxdisk'.";

    @Test
    void evictsNothingWithoutALimit() throws IOException {
        try (RunningServer server = RunningServer.start("--maxmemory", "1mb", "--maxmemory-policy", "allkeys-lru");
                DiskCache cache = new DiskCache(server.port())) {
            cache.fill("a", 2 * CAPACITY);
            assertEquals(2 * CAPACITY, cache.keys());
            assertNull(server.context().keyspace().liveSize());
            assertEquals(0, cache.number("mem_access_table"));

            cache.set("maxdisk", LIMIT);
            cache.assertFull();
            cache.set("maxdisk", 0);
            cache.fill("b", 2 * CAPACITY);
            assertEquals(2 * CAPACITY, cache.read("b", 2 * CAPACITY));
            assertEquals(0, cache.number("mem_access_table"));
        }
    }

    @Test
    void refusesWritesButNotDeletionsWithoutAPolicy() throws IOException {
        try (RunningServer server = RunningServer.start(directives("noeviction"));
                DiskCache cache = new DiskCache(server.port())) {
            cache.awaitSize();
            assertEquals(OOM, cache.tryFill("k", 2 * CAPACITY));
            assertEquals(1, cache.keys() / (double) CAPACITY, 0.1);
            for (int i = 0; i < 100; i++) {
                assertEquals(1L, cache.client().succeed("DEL", "k" + i));
            }
            cache.fill("more", 10);
            assertEquals(OOM, cache.tryFill("again", CAPACITY));
            cache.client().succeed("FLUSHALL");
            cache.fill("k", CAPACITY / 2);
            assertEquals(0, cache.number("evicted_keys"));
        }
    }

    @Test
    void logsAnnouncesAndCountsEvictions() throws IOException {
        try (RunningServer server = RunningServer.start(directives("volatile-ttl", "--notify-keyspace-events", "Ee"));
                DiskCache cache = new DiskCache(server.port());
                RawClient listener = server.connect();
                RawClient tracking = server.connect()) {
            listener.call("SUBSCRIBE", "__keyevent@0__:evicted");
            cache.fill("late", CAPACITY / 2, "EX", 200_000);
            cache.fill("first", 1, "EX", 100_000);
            tracking.call("HELLO", "3");
            tracking.call("CLIENT", "TRACKING", "ON");
            tracking.call("STRLEN", "first0");
            cache.fill("soon", 2 * CAPACITY, "EX", 150_000);
            cache.assertFull();

            assertTrue(listener.reply().endsWith("evicted\r\n$6\r\nfirst0\r\n"));
            assertEquals(">2\r\n$10\r\ninvalidate\r\n*1\r\n$6\r\nfirst0\r\n", tracking.reply());
            assertTrue(Logged.lines(Logged.bytes(server)).contains("del first0"));
            assertEquals(CAPACITY / 2, cache.read("late", CAPACITY / 2));
            long written = CAPACITY / 2 + 1 + 2 * CAPACITY;
            await("all evictions are counted", () -> cache.keys() + cache.number("evicted_keys") == written);
        }
    }

    static List<String> allkeysPolicies() {
        return Tier.rotate(2, List.of("allkeys-lru", "allkeys-lfu", "allkeys-lrm", "allkeys-random"));
    }

    @ParameterizedTest
    @MethodSource("allkeysPolicies")
    void keepsTheLimitAndTheKeysThatThePolicyPrefers(String policy) throws IOException {
        TestClock clock = TestClock.running();
        try (RunningServer server = RunningServer.start(clock, directives(policy, "--lfu-decay-time", "0"));
                DiskCache cache = new DiskCache(server.port())) {
            cache.awaitSize();
            cache.fill("read", 100);
            for (int round = 0; round < 40; round++) {
                cache.fill("cold" + round + ":", CAPACITY / 10);
                cache.read("read", 100);
                clock.advance(2000);
                server.context().accessTable().age(clock.monotonicMillis(), clock.wallMillis());
            }
            cache.assertFull();
            long kept = cache.read("read", 100);
            boolean countsReads = policy.endsWith("lru") || policy.endsWith("lfu");
            assertTrue(countsReads ? kept >= 90 : kept <= 50, kept + " of the keys that were read are left");

            cache.set("maxdisk", LIMIT / 2);
            cache.assertFull();
        }
    }

    static List<String> volatilePolicies() {
        return Tier.rotate(
                1, List.of("volatile-ttl", "volatile-lru", "volatile-lrm", "volatile-lfu", "volatile-random"));
    }

    @ParameterizedTest
    @MethodSource("volatilePolicies")
    void neverEvictsAKeyWithoutATtl(String policy) throws IOException {
        try (RunningServer server = RunningServer.start(directives(policy));
                DiskCache cache = new DiskCache(server.port())) {
            cache.awaitSize();
            cache.fill("plain", 300);
            cache.fill("persisted", 300, "EX", 10_000);
            for (int i = 0; i < 300; i++) {
                cache.client().succeed("PERSIST", "persisted" + i);
            }
            cache.client().succeed("HSETEX", "fields", "EX", 10_000, "FIELDS", 1, "field", "value");
            cache.fill("expiring", 2 * CAPACITY, "EX", 100_000);
            cache.assertFull();
            assertEquals(OOM, cache.tryFill("more", 2 * CAPACITY));

            assertEquals(0, cache.read("expiring", 2 * CAPACITY));
            assertEquals(600, cache.read("plain", 300) + cache.read("persisted", 300));
            assertEquals(1L, cache.client().succeed("HLEN", "fields"));
            assertEquals(1L, cache.client().succeed("DEL", "plain0"));
        }
    }

    @Test
    void evictsNothingElseForALargeCollection() throws IOException {
        try (RunningServer server = RunningServer.start(directives("volatile-ttl"));
                DiskCache cache = new DiskCache(server.port())) {
            cache.awaitSize();
            Random random = new Random(1);
            byte[] value = new byte[1000];
            for (int i = 0; i < CAPACITY / 2; i++) {
                random.nextBytes(value);
                cache.client().succeed("HSET", "large", i, value);
            }
            cache.client().succeed("EXPIRE", "large", 10_000);
            cache.fill("small", CAPACITY * 3 / 4, "EX", 100_000);
            cache.awaitLimit();
            assertEquals(0L, cache.client().succeed("EXISTS", "large"));
            assertEquals(CAPACITY * 3 / 4, cache.keys());
        }
    }

    @Test
    void limitsTheCompressedSize() throws IOException {
        try (RunningServer server = RunningServer.start("--maxmemory-policy", "allkeys-lru");
                DiskCache cache = new DiskCache(server.port())) {
            for (int i = 0; i < 1000; i++) {
                cache.client().succeed("SET", "k" + i, ("value " + i).repeat(1000));
            }
            server.context().keyspace().store().flush();
            cache.set("maxdisk", LIMIT);
            assertTrue(cache.awaitSize() > 4 * LIMIT);
            long files = server.context().keyspace().diskStore().fileBytes();
            assertEquals(1, (double) cache.number("used_disk_dataset") / files, 0.2);
            assertEquals(1000, cache.keys());
        }
    }

    @Test
    void reportsIdleTimeAndFrequency() throws IOException {
        try (RunningServer server = RunningServer.start(
                        directives("allkeys-lru", "--lfu-log-factor", "0", "--lfu-decay-time", "0"));
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "k", "v");
            client.succeed("RESTORE", "old", 0, client.succeed("DUMP", "k"), "IDLETIME", 100_000);
            client.succeed("CLIENT", "NO-TOUCH", "ON");
            client.succeed("GET", "old");
            long idleSeconds = (long) client.succeed("OBJECT", "IDLETIME", "old");
            assertTrue(idleSeconds > 25_000 && idleSeconds < 175_000, idleSeconds + " s");
            client.succeed("TOUCH", "old");
            assertTrue((long) client.succeed("OBJECT", "IDLETIME", "old") < 1000);

            client.succeed("CLIENT", "NO-TOUCH", "OFF");
            client.succeed("CONFIG", "SET", "maxmemory-policy", "allkeys-lfu");
            client.succeed("SET", "new", "v");
            assertEquals(5L, client.succeed("OBJECT", "FREQ", "new"));
            client.succeed("GET", "new");
            assertEquals(6L, client.succeed("OBJECT", "FREQ", "new"));
            for (int i = 0; i < 40; i++) {
                client.succeed("GET", "new");
            }
            assertEquals(31L, client.succeed("OBJECT", "FREQ", "new"));
        }
    }

    @Test
    void refusesAnInvalidLimit() throws IOException {
        try (RunningServer server = RunningServer.start(directives("allkeys-lru"));
                DiskCache cache = new DiskCache(server.port());
                RawClient wire = server.connect()) {
            cache.fill("k", 100);
            for (String invalid : List.of("", "-1", "many", "4 gb", "1.5gb", "50%", "99999999999999999999")) {
                String reply = wire.call("CONFIG", "SET", "maxdisk", invalid);
                assertTrue(reply.startsWith("-ERR CONFIG SET failed") && reply.contains("maxdisk"), reply);
            }
            // A number without its unit must not empty the store.
            assertTrue(wire.call("CONFIG", "SET", "maxdisk", "4").contains("must be 0 or between 1048576 and"));
            assertEquals(LIMIT, cache.number("maxdisk"));
            cache.set("maxdisk", Long.MAX_VALUE);
            cache.fill("k", 2 * CAPACITY);
            assertEquals(2 * CAPACITY, cache.keys());
        }
    }
}
