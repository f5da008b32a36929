package io.cairn.server.top;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.DiskStore;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.SlowReads;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the estimates of {@code cairn top --space} with the growth of the files by each kind of key. */
final class SpaceIT {
    /** In a command, {@code #} is a number and {@code $} an incompressible value. */
    private record Kind(String prefix, String type, int keys, int commands, int valueBytes, String command) {}

    private static final List<Kind> KINDS = List.of(
            new Kind("flag:*", "string", 20_000, 20_000, 20, "SET flag:# $ EX 100000"),
            new Kind("user:*:name", "string", 1000, 1000, 1500, "SET user:#:name $"),
            new Kind("user:*:cart", "hash", 2000, 2000, 600, "HSET user:#:cart item $"),
            new Kind("events:*", "stream", 1000, 1000, 1000, "XADD events:# * f $"),
            new Kind("doc:*", "ReJSON-RL", 20, 20, 60_000, "JSON.SET doc:# . [\"$\"]"),
            new Kind("queue", "list", 1, 2000, 700, "RPUSH queue $"),
            new Kind("ranking", "zset", 1, 5000, 100, "ZADD ranking # $"),
            new Kind("members", "set", 1, 5000, 200, "SADD members $"),
            new Kind("images", "hash", 1, 6, 400_000, "HSET images f# $"));

    private final Random random = new Random(1);

    private void fill(RespClient client, Kind kind) throws IOException {
        for (int i = 0; i < kind.commands; i++) {
            byte[] noise = new byte[kind.valueBytes * 3 / 4];
            random.nextBytes(noise);
            String value = Base64.getUrlEncoder().encodeToString(noise);
            String number = Integer.toString(i);
            client.send(Stream.of(kind.command.split(" "))
                    .map(word -> word.replace("#", number).replace("$", value))
                    .toArray());
        }
        client.flush();
        for (int i = 0; i < kind.commands; i++) {
            assertFalse(client.receive() instanceof RespClient.Failure);
        }
    }

    /** The time is never the limit, so the sample has its full size. */
    private static CommandRun space(RunningServer server, Object... more) {
        return CommandRun.of(
                Stream.concat(Stream.of("top", "--space", "--seconds", 600, "-p", server.port()), Stream.of(more))
                        .toArray());
    }

    private static Map<String, JsonObject> prefixes(JsonObject report) {
        Map<String, JsonObject> parts = new HashMap<>();
        for (JsonElement element : report.getAsJsonArray("prefixes")) {
            JsonObject part = element.getAsJsonObject();
            parts.put(part.get("prefix").getAsString() + " " + part.get("type").getAsString(), part);
        }
        return parts;
    }

    private static double other(JsonObject report, String name) {
        return report.getAsJsonObject("other").get(name).getAsDouble();
    }

    @Test
    void estimatesEachPrefixWithinAFifthAndLeavesOutGarbage() throws IOException {
        try (RunningServer server = RunningServer.start("--save", "");
                RespClient client = new RespClient(server.port())) {
            server.scheduler().hold("compaction");
            DiskStore store = server.context().keyspace().diskStore();
            Map<Kind, Double> sizes = new HashMap<>();
            for (Kind kind : KINDS) {
                long before = store.fileBytes();
                fill(client, kind);
                store.flush();
                store.compactions().compactUrgently();
                sizes.put(kind, (double) (store.fileBytes() - before));
            }
            Files.write(server.directory().resolve("unrelated"), new byte[50_000_000]);

            JsonObject report = space(server, "--json").exited(0).json();
            for (Kind kind : KINDS) {
                JsonObject part = prefixes(report).get(kind.prefix + " " + kind.type);
                assertTrue(part != null, () -> kind + " is missing in " + report);
                assertEquals(sizes.get(kind), part.get("bytes").getAsDouble(), sizes.get(kind) / 5, part::toString);
                if (kind.keys >= 1000) {
                    assertEquals(kind.keys, part.get("keys").getAsDouble(), kind.keys / 5.0, part::toString);
                }
            }
            assertEquals(0, other(report, "unexplained_bytes"));
            assertEquals(0, other(report, "garbage_bytes"), store.fileBytes() / 100.0);
            assertTrue(
                    other(report, "wal_bytes") > 10_000_000 && other(report, "other_bytes") < 50_000_000,
                    report::toString);
            String text = space(server).exited(0).out();
            assertTrue(text.lines().allMatch(line -> line.length() <= 80) && text.contains("\nuser:*:cart "), text);

            client.succeed("DEL", "queue", "images");
            fill(client, KINDS.get(1)); // overwrites
            store.flush();
            JsonObject after = space(server, "--json").exited(0).json();
            assertFalse(
                    prefixes(after).containsKey("queue list") || prefixes(after).containsKey("images hash"));
            double liveBytes =
                    report.get("live_bytes").getAsDouble() - sizes.get(KINDS.get(5)) - sizes.get(KINDS.get(8));
            assertEquals(liveBytes, after.get("live_bytes").getAsDouble(), liveBytes / 10, after::toString);

            client.succeed("FLUSHALL");
            assertEquals(
                    0,
                    space(server, "--json").exited(0).json().get("live_bytes").getAsLong());
        }
    }

    @Test
    void dividesABlockByTheCompressedSizesOfItsRows() throws IOException {
        try (RunningServer server = RunningServer.start("--save", "", "--rocksdb-compression", "lz4");
                RespClient client = new RespClient(server.port())) {
            DiskStore store = server.context().keyspace().diskStore();
            fill(client, new Kind("user:*:photo", "string", 3000, 3000, 1000, "SET user:#:photo $"));
            store.flush();
            store.compactions().compactUrgently();
            double photoBytes = store.fileBytes();
            fill(
                    client,
                    new Kind("user:*:text", "string", 3000, 3000, 0, "SET user:#:text " + "lorem-#-ipsum,".repeat(60)));
            store.flush();
            store.compactions().compactUrgently();
            assertTrue(store.fileBytes() < 1.5 * photoBytes, "the texts were not compressed");

            JsonObject photos =
                    prefixes(space(server, "--json").exited(0).json()).get("user:*:photo string");
            assertEquals(photoBytes, photos.get("bytes").getAsDouble(), photoBytes / 5);
            assertEquals(3000, photos.get("keys").getAsDouble(), 3000 / 5.0);
        }
    }

    @Test
    void countsKeysThatAreNotFlushedAndNoFileTwice() throws IOException {
        try (RunningServer server = RunningServer.start("--save", "");
                RespClient client = new RespClient(server.port())) {
            assertEquals(
                    0,
                    space(server, "--json").exited(0).json().get("live_bytes").getAsLong());
            fill(client, KINDS.get(1));
            JsonObject report = space(server, "--json").exited(0).json();
            assertEquals(
                    1000, prefixes(report).get("user:*:name string").get("keys").getAsLong());

            DiskStore store = server.context().keyspace().diskStore();
            store.link(Files.createDirectories(server.directory().resolve("checkpoints"))
                    .resolve("kept"));
            assertTrue(other(space(server, "--json").json(), "checkpoints_bytes") < 500_000);
            client.succeed("FLUSHALL");
            await("only the checkpoint has the files", () -> {
                store.flush();
                store.compactions().compactUrgently();
                return other(space(server, "--json").json(), "checkpoints_bytes") > 1_000_000;
            });
        }
    }

    @Test
    void attributesLongNamesWithACommonPrefix() throws IOException {
        try (RunningServer server = RunningServer.start("--save", "");
                RespClient client = new RespClient(server.port())) {
            fill(client, new Kind("page:*", "string", 300, 300, 0, "SET page:" + "x".repeat(20_000) + "# v EX 100000"));
            DiskStore store = server.context().keyspace().diskStore();
            store.flush();
            store.compactions().compactUrgently();
            JsonObject report = space(server, "--json").exited(0).json();
            double bytes = (double) store.fileBytes();
            assertEquals(bytes, report.get("live_bytes").getAsDouble(), bytes / 5);
        }
    }

    /** The sample looks up the key of each drawn expiry time, which is where it is held. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void endsWithItsClientAndAtAShutdown(boolean shutsDown) throws IOException {
        AtomicInteger lookups = new AtomicInteger();
        try (RunningServer server = RunningServer.start(SlowReads.TINY_CACHES.toArray(String[]::new));
                RespClient client = new RespClient(server.port())) {
            fill(client, new Kind("flag:*", "string", 3000, 3000, 20, "SET flag:#:$ v EX 100000"));
            server.context().keyspace().diskStore().flush();
            try (RespClient sampling = new RespClient(server.port())) {
                DiskReads.injectFaults(mode -> {
                    if (Thread.currentThread().getName().startsWith("operator-")) {
                        lookups.incrementAndGet();
                        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
                    }
                });
                sampling.send("SPACESAMPLE", "DURATION", "600");
                sampling.flush();
                await("the sample has begun", () -> lookups.get() > 0);
                if (shutsDown) {
                    server.end();
                }
            }
            if (!shutsDown) {
                await(
                        "the sample has ended",
                        () -> !String.valueOf(client.call("SPACESAMPLE", "DURATION", "1"))
                                .contains("in progress"));
            }
            assertTrue(lookups.get() < 80, "even the first sample takes more than these " + lookups + " lookups");
        } finally {
            DiskReads.injectFaults(null);
        }
    }

    @Test
    void showsKeyNamesOnlyToAUserWhoCanListThem() throws IOException {
        try (RunningServer server = RunningServer.start();
                RunningServer memory = RunningServer.inMemory();
                RespClient client = new RespClient(server.port())) {
            client.succeed("ACL", "SETUSER", "operator", "on", ">secret", "+@admin", "+info");
            client.succeed("ACL", "SETUSER", "application", "on", ">secret", "~*", "+@all", "-@dangerous");
            space(server, "--user", "operator", "-a", "secret").exited(1).assertOneLine("NOPERM", "SCAN");
            space(server, "--user", "application", "-a", "secret").exited(1).assertOneLine("NOPERM");
            client.succeed("ACL", "SETUSER", "operator", "+scan");
            space(server, "--user", "operator", "-a", "secret").exited(0);

            space(memory).exited(1).assertOneLine("requires engine rocksdb");
            for (String bad : List.of("DURATION", "DURATION 0", "DURATION x", "COUNT 1")) {
                assertTrue(
                        client.call((Object[]) ("SPACESAMPLE " + bad).split(" ")) instanceof RespClient.Failure, bad);
            }
        }
    }
}
