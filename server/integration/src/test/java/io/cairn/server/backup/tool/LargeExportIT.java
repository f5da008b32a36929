package io.cairn.server.backup.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.engine.resp.RequestDecoder;
import io.cairn.server.command.Call;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code cairn backup export} of values that are too large for one command. */
class LargeExportIT {
    @TempDir
    private Path path;

    @Test
    @Tag("full")
    void skipsALargeHashWhoseFieldsHaveAllExpired() throws IOException {
        Path data = path.resolve("data");
        TestClock clock = TestClock.running();
        clock.stepWall(-TimeUnit.DAYS.toMillis(1));
        long startMillis = clock.wallMillis();
        try (RunningServer server = RunningServer.start(clock, "--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            for (int i = 0; i < 100; i++) {
                for (String key : new String[] {"app:expired", "app:partly"}) {
                    client.succeed("HSETEX", key, "PXAT", startMillis + 3_600_000, "FIELDS", 1, i, "x".repeat(50_000));
                }
            }
            client.succeed("HSETEX", "app:partly", "PXAT", 4_102_444_800_000L, "FIELDS", 1, "live", "value");
        }
        try (RunningServer target = RunningServer.start();
                RespClient client = new RespClient(target.port())) {
            client.succeed("SET", "app:expired", "old");
            client.succeed("ACL", "SETUSER", "default", "resetkeys", "~app:*", "~{*}*:app:*");
            client.succeed(
                    "ACL",
                    "SETUSER",
                    "default",
                    "-@all",
                    "+@write",
                    "-@dangerous",
                    "-@search",
                    "-function",
                    "+restore",
                    "+select",
                    "+ping",
                    "+get",
                    "+hget");
            CommandRun.of("backup", "export", data, "--to-server", "-p", target.port())
                    .exited(0);
            assertEquals("old", client.text("GET", "app:expired"));
            assertEquals("value", client.text("HGET", "app:partly", "live"));
        }
    }

    @Test
    void exportsLargeValuesInSmallCommandsAndReplacesAKeyOnlyWhenItIsComplete() throws IOException {
        Path data = path.resolve("data");
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            client.succeed("JSON.SET", "json", "$", "[]");
            for (int i = 0; i < 100; i++) {
                String element = i + "x".repeat(50_000);
                client.succeed("JSON.ARRAPPEND", "json", "$", '"' + element + '"');
                client.succeed("HSET", "hash", i, element);
                client.succeed("XADD", "stream", (i + 1) + "-0", "field", element);
            }
            client.succeed("SETRANGE", "string", 17_000_000, "end");
            client.succeed("PEXPIREAT", "string", 4_102_444_800_000L);
            client.succeed("BF.RESERVE", "bloom", "0.01", 4_000_000);
            client.succeed("BF.ADD", "bloom", "item");
            client.succeed("SET", "small", "value", "PXAT", 4_102_444_800_000L);
            client.succeed("SAVE");
        }
        Path file = path.resolve("keys.resp");
        CommandRun.of("backup", "export", data, "--commands", file).exited(0);
        ByteBuffer commands = ByteBuffer.wrap(Files.readAllBytes(file));
        for (RequestDecoder decoder = RequestDecoder.ofStream(); commands.hasRemaining(); ) {
            byte[][] command = decoder.next(commands);
            assertTrue(Call.heapBytes(command) < 2 << 20, new String(command[0], StandardCharsets.US_ASCII));
        }
        try (RunningServer target = RunningServer.start();
                RespClient client = new RespClient(target.port())) {
            client.succeed("SET", "json", "old");
            client.succeed("ACL", "SETUSER", "default", "-json.arrappend");
            CommandRun.of("backup", "export", data, "--keys", "json", "--to-server", "-p", target.port())
                    .exited(1);
            assertEquals("old", client.text("GET", "json"));
            client.succeed("ACL", "SETUSER", "default", "+@all");
            client.succeed("FLUSHALL");
            client.succeed("SET", "hash", "old", "EX", 1000);
            CommandRun.of("backup", "export", data, "--to-server", "-p", target.port())
                    .exited(0);
            client.succeed("SAVE");
            CommandRun.of(
                            "rdb",
                            "diff",
                            data.resolve("dump.rdb"),
                            target.directory().resolve("dump.rdb"))
                    .exited(0);
        }
    }
}
