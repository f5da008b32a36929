package io.cairn.server.backup.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that {@code verify} detects any corruption of a backup, and that {@code restore} names the corrupt file and
 * restores nothing.
 */
final class CorruptBackupIT {
    @TempDir
    private Path directory;

    private Path archive;
    private final Random random = new Random(7);

    /** One base and three parts of the log behind it: everything is needed. */
    @BeforeEach
    void archiveSomething() throws IOException {
        archive = directory.resolve("archive");
        try (RunningServer server = RunningServer.start(
                        "--archive-dir", archive.toString(), "--archive-timeout", "1", "--backup-interval", "0");
                RespClient client = new RespClient(server.port())) {

            RestoreChecks.awaitArchived(client);
            for (int i = 0; i < 3; i++) {
                client.succeed("SET", "key" + i, "value " + i);
                client.succeed("BACKUP", "FLUSH");
            }
        }
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> files = Files.walk(archive)) {
            return files.filter(Files::isRegularFile)
                    .filter(file -> !file.endsWith("LOCK") && !file.endsWith("OWNER"))
                    .filter(file -> !file.getParent().endsWith("heartbeats"))
                    .sorted()
                    .toList();
        }
    }

    private void assertFound(Path file, String damage) throws IOException {
        ToolRun verified = ToolRun.of("verify", archive);
        assertEquals(1, verified.status(), damage + " " + file);
        assertTrue(verified.messages().contains(file.getFileName().toString()), damage + " <- " + verified);
        Path into = directory.resolve("restored");
        ToolRun restored = ToolRun.of("restore", archive, into);
        assertEquals(1, restored.status(), damage + " " + file);
        assertTrue(restored.messages().contains(file.getFileName().toString()), damage + " <- " + restored);
        assertFalse(Files.exists(into.resolve("CURRENT")), damage + " " + file);
    }

    @Test
    void aCorruptHeartbeatIsReportedButPreventsNoRestore() throws IOException {
        Path heartbeat;
        try (Stream<Path> files = Files.list(archive.resolve("heartbeats"))) {
            heartbeat = files.findFirst().orElseThrow();
        }
        Files.writeString(heartbeat, Files.readString(heartbeat).replace("time 1", "time 2"));
        ToolRun verified = ToolRun.of("verify", archive);
        assertTrue(verified.messages().contains(heartbeat + " is damaged"), verified::toString);
        ToolRun.succeed("restore", archive, directory.resolve("restored"));
    }

    @Test
    void detectsAnyCorruptTruncatedMissingOrSwappedFile() throws IOException {
        assertTrue(ToolRun.succeed("verify", archive).contains("files are intact"));
        List<Path> all = files();
        List<String> kinds = new ArrayList<>();
        for (Path file : all) {
            byte[] bytes = Files.readAllBytes(file);
            byte[] flipped = bytes.clone();
            flipped[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
            Files.write(file, flipped);
            assertFound(file, "flipped");
            Files.write(file, Arrays.copyOf(bytes, random.nextInt(bytes.length)));
            assertFound(file, "cut");
            Files.delete(file);
            if (file.getParent().endsWith("bases")) { // nothing else has its name
                assertEquals(1, ToolRun.of("verify", archive).status());
                assertEquals(
                        1,
                        ToolRun.of("restore", archive, directory.resolve("restored"))
                                .status());
            } else if (!isLastPart(file)) { // that looks like log which was not archived yet
                assertFound(file, "missing");
            }
            Path other = all.get((all.indexOf(file) + 1) % all.size());
            Files.copy(other, file);
            assertFound(file, "exchanged");
            Files.write(file, bytes);
            kinds.add(archive.relativize(file).getName(0).toString());
        }
        assertEquals(
                List.of("CAIRN-BACKUP", "bases", "log", "rows"),
                kinds.stream().distinct().toList());
        assertTrue(ToolRun.succeed("verify", archive).contains("files are intact"));
        ToolRun.succeed("restore", archive, directory.resolve("restored"));
    }

    @Test
    void detectsAMissingIntermediateManifest() throws IOException {
        List<String> names = new ArrayList<>();
        try (RunningServer server = RunningServer.start(
                        "--archive-dir", directory.resolve("another").toString());
                RespClient client = new RespClient(server.port())) {
            RestoreChecks.awaitArchived(client);
            for (int i = 0; i < 3; i++) {
                names.add(client.text("BACKUP"));
            }
        }
        ToolRun.succeed("verify", directory.resolve("another"));
        Files.delete(directory.resolve("another/bases").resolve(names.get(1)));
        assertTrue(ToolRun.of("verify", directory.resolve("another"))
                .messages()
                .contains(names.get(1).replaceFirst("Z-.*", "Z* is missing")));
    }

    private boolean isLastPart(Path file) throws IOException {
        List<Path> parts = files().stream()
                .filter(each -> each.toString().endsWith(".lz4"))
                .toList();
        return file.toString().endsWith(".lz4") && parts.stream().noneMatch(each -> each.compareTo(file) > 0);
    }
}
