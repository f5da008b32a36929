package io.cairn.server.memory;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInSync;
import static io.cairn.testing.server.DiskCache.CAPACITY;
import static io.cairn.testing.server.DiskCache.LIMIT;
import static io.cairn.testing.server.DiskCache.directives;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Variant;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.DiskCache;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Checks {@code maxdisk} across crashes, restarts and a failover. */
final class MaxDiskCrashIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path directory;

    private Node start(String... directives) throws IOException {
        return testbed.startOn(directory.resolve("data"), List.of(directives));
    }

    @Test
    @Variant
    void keepsTheLimitAndTheHotKeysAcrossRestarts() throws Exception {
        String[] lfu = directives("allkeys-lfu", "--lfu-decay-time", "0");
        try (Node server = start(lfu);
                DiskCache cache = new DiskCache(server.port())) {
            cache.fill("a", 3 * CAPACITY);
            server.kill();
        }
        try (Node server = start(lfu);
                DiskCache cache = new DiskCache(server.port())) {
            cache.assertFull();
            cache.set("maxdisk", 2 * LIMIT);
            cache.fill("hot", 100);
            assertEquals(100, cache.read("hot", 100));
            server.terminate();
        }
        try (Node server = start(lfu);
                DiskCache cache = new DiskCache(server.port())) {
            cache.fill("b", 3 * CAPACITY);
            cache.assertFull();
            assertTrue(cache.read("hot", 100) >= 90);
            server.terminate();
        }
        Path hint = directory.resolve("data/EVICTION");
        byte[] bytes = Files.readAllBytes(hint);
        bytes[5] ^= 0x40; // in the saved size
        Files.write(hint, bytes);
        try (Node server = start(lfu);
                DiskCache cache = new DiskCache(server.port())) {
            cache.assertFull();
            Await.awaitText("wrong checksum", server::log);
        }
        try (Node server = start("--maxmemory-policy", "allkeys-lfu");
                DiskCache cache = new DiskCache(server.port())) {
            cache.fill("c", 2 * CAPACITY);
            assertEquals(0, cache.number("evicted_keys"));
        }
    }

    @Test
    @Variant
    void aReplicaEvictsOnlyAfterAFailover() throws Exception {
        try (Node primary = start(directives(
                        "allkeys-lru", "--min-replicas-to-ack", "1", "--min-replicas-ack-timeout", "600000"));
                RunningServer replica = RunningServer.start(directives(
                        "allkeys-lru", "--maxdisk", "" + LIMIT / 2, "--replicaof", "127.0.0.1", "" + primary.port()));
                DiskCache first = new DiskCache(primary.port());
                DiskCache second = new DiskCache(replica.port())) {
            await("the replica counts", () -> first.tryFill("probe", 1).equals("OK"));
            first.fill("a", 3 * CAPACITY);
            first.assertFull();
            awaitInSync(first.client(), second.client());
            CommandRun.of("check-replicas", "--timeout", 180, "-p", primary.port())
                    .exited(0);
            assertTrue(second.awaitSize() > LIMIT * 0.9);
            assertEquals(0, second.number("evicted_keys"));

            primary.kill();
            second.client().succeed("REPLICAOF", "NO", "ONE");
            await("the new primary accepts writes without the other member", () -> {
                second.client().call("QUORUM", "FORCE");
                return second.tryFill("probe", 1).equals("OK");
            });
            second.awaitSize();
            assertTrue(second.number("maxdisk_effective") > LIMIT * 0.8); // only writes evict the excess
            second.fill("b", CAPACITY);
            second.assertFull();
        }
    }
}
