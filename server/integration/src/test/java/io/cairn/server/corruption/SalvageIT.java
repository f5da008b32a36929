package io.cairn.server.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks how a salvage counts its losses, and how it replays commands that refer to them. */
final class SalvageIT {

    @TempDir
    private Path directory;

    private RunningServer start(String name) throws IOException {
        return RunningServer.start("--dir", directory.resolve(name).toString());
    }

    private static String text(String seed) {
        byte[] bytes = new byte[5000];
        new Random(seed.hashCode()).nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    private static String library(String name) {
        return "#!lua name=" + name + "\nredis.register_function('" + name + "', function() return 1 end)\n--"
                + text(name);
    }

    private String salvage() {
        return Flips.salvage(directory.resolve("crashed"), directory.resolve("salvaged"));
    }

    @Test
    void countsTheKeysOfALostFile() throws IOException {
        Path file;
        try (RunningServer server = start("crashed");
                RespClient client = new RespClient(server.port())) {
            client.succeed("MSET", "key:5", "outdated", "other", "v");
            server.context().keyspace().diskStore().compactions().compactUrgently();
            List<String> command = new ArrayList<>(List.of("MSET"));
            for (int i = 0; i < 2000; i++) {
                command.addAll(List.of("key:" + i, "v"));
            }
            client.succeed(command.toArray());
            file = Flips.newestFile(server, Family.META);
        }
        Flips.flip(file, Files.size(file) - 2);
        String report = salvage();
        assertTrue(report.contains(" keys=1 lost_keys=2000 lost_ranges=1 "), report);
        assertTrue(report.contains("lost key: db0 \"key:5\""), report);
    }

    @Test
    void recoversALostKeyThatIsDeletedAndWrittenAgain() throws IOException {
        try (RunningServer server =
                        RunningServer.start("--dir", directory.resolve("data").toString());
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "key", text("key"));
            server.context().keyspace().store().flush();
            server.holdFlushes();
            client.succeed("DEL", "key");
            client.succeed("RPUSH", "key", "item");
            LiveDirectory.copy(directory.resolve("data"), directory.resolve("crashed"));
        }
        Flips.flip(directory.resolve("crashed"), text("key").substring(100, 120));
        String report = salvage();
        assertTrue(report.contains(" keys=1 lost_keys=0 lost_ranges=0 "), report);
    }

    /** Each library fills a block, and that of the second one is corrupt. */
    @ParameterizedTest
    @ValueSource(strings = {"delete", "replace", "flush"})
    void replaysCommandsOnALostLibrary(String change) throws IOException {
        try (RunningServer server =
                        RunningServer.start("--dir", directory.resolve("data").toString());
                RespClient client = new RespClient(server.port())) {
            for (String name : List.of("first", "lost", "other", "third")) {
                client.succeed("FUNCTION", "LOAD", library(name));
            }
            Object payload = client.succeed("FUNCTION", "DUMP");
            server.context().keyspace().store().flush();
            server.holdFlushes();
            switch (change) {
                case "delete" -> {
                    client.succeed("MULTI");
                    client.succeed("FUNCTION", "DELETE", "lost");
                    client.succeed("FUNCTION", "DELETE", "other");
                    client.succeed("EXEC");
                }
                case "replace" -> {
                    client.succeed("FUNCTION", "LOAD", "REPLACE", library("lost"));
                    client.succeed("FUNCTION", "DELETE", "lost");
                    client.succeed("FUNCTION", "RESTORE", payload, "REPLACE");
                }
                default -> {
                    client.succeed("FUNCTION", "FLUSH");
                    client.succeed("FUNCTION", "RESTORE", payload);
                }
            }
            client.succeed("SET", "later", "v");
            LiveDirectory.copy(directory.resolve("data"), directory.resolve("crashed"));
        }
        Flips.flip(directory.resolve("crashed"), text("lost").substring(100, 120));
        String report = salvage();
        assertEquals(!change.equals("flush"), report.contains("function libraries cannot be read"), report);
        try (RunningServer server = start("salvaged");
                RespClient client = new RespClient(server.port())) {
            assertEquals("v", client.text("GET", "later"));
            assertEquals(
                    change.equals("delete") ? 2 : 4,
                    client.list("FUNCTION", "LIST").size());
            assertEquals(1L, client.call("FCALL", "third", 0));
        }
    }
}
