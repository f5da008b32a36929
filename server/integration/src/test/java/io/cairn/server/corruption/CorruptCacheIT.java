package io.cairn.server.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.LiveDirectory;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a cache with corrupt blocks replies to every write. */
final class CorruptCacheIT {
    private static final int KEYS = 10_000;

    private final Random random = new Random(1);

    @TempDir
    private Path directory;

    private RunningServer start() throws IOException {
        return RunningServer.start(
                "--dir", directory.toString(), "--maxdisk", "8mb", "--maxmemory-policy", "allkeys-lru");
    }

    /** Returns the number of writes that were refused. */
    private int write(RespClient client, int first, int count) throws IOException {
        int refused = 0;
        for (int i = first; i < first + count; i++) {
            byte[] value = new byte[300];
            random.nextBytes(value);
            client.send("SET", "application:session:" + (100_000 + i), value);
        }
        client.flush();
        for (int i = 0; i < count; i++) {
            refused += client.receive() instanceof RespClient.Failure ? 1 : 0;
        }
        return refused;
    }

    private Path fill() throws IOException {
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            assertEquals(0, write(client, 0, KEYS));
        }
        return LiveDirectory.files(directory).stream()
                .filter(file -> file.toString().endsWith(".sst"))
                .max(Comparator.comparingLong(file -> file.toFile().length()))
                .orElseThrow();
    }

    private static void flip(Path file, int from, int to) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        for (int at = from; at < to; at += 1000) {
            bytes[at] ^= 1;
        }
        Files.write(file, bytes);
    }

    @Test
    void evictsTheKeysOfTheOtherBlocks() throws IOException {
        flip(fill(), 100, 101);
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            client.succeed("CONFIG", "SET", "maxdisk", "1mb");
            Await.await("keys are evicted", () -> (Long) client.succeed("DBSIZE") < KEYS / 2);
            assertEquals(0, write(client, KEYS, 500));
        }
    }

    @Test
    @Tag("full")
    void repliesIfTheRemainingKeysAreUnreadable() throws IOException {
        Path file = fill();
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            Await.awaitInfo(client, "used_disk_counting:0");
            flip(file, 100, (int) Files.size(file) * 9 / 10);
            client.succeed("CONFIG", "SET", "maxdisk", "1mb");
            Await.await("eviction begins", () -> (Long) client.succeed("DBSIZE") < KEYS);
            // A throttled writer waits for the verdict of one sweep, instead of having its own keys evicted.
            int[] accepted = {0};
            Await.await("writes are refused", () -> write(client, KEYS + accepted[0]++, 1) > 0);
            assertTrue(accepted[0] < 500, accepted[0] + " writes were accepted");
            assertEquals("OK", client.text("FLUSHALL"));
        }
    }
}
