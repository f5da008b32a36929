package io.cairn.server.backup.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.server.SmallDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests a disk that fills up during a base backup, WAL archiving or a restore. No data is lost, no partial result looks
 * complete, and the operation succeeds once there is space. The free space grows slightly with each attempt, so that
 * every step runs out of it.
 */
final class FullDiskIT {
    private static final int VALUE_BYTES = 1500;
    private static final long MORE_ROOM_BYTES = 24 << 10;

    @TempDir
    private Path directory;

    private Path archive;

    @BeforeEach
    void nameArchive() {
        archive = directory.resolve("archive");
    }

    /** Of a key; it cannot be compressed much. */
    private static String value(int key) {
        byte[] bytes = new byte[VALUE_BYTES];
        new Random(key).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static void set(RespClient client, int from, int to) throws IOException {
        for (int key = from; key < to; key++) {
            client.succeed("SET", "key" + key, value(key));
        }
    }

    /** Whether a restored folder has all keys up to one, and no other. */
    private static void assertHolds(Path data, int keys) throws IOException {
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals((long) keys, client.call("DBSIZE"));
            for (int key = 0; key < keys; key++) {
                assertEquals(value(key), client.text("GET", "key" + key), "key" + key);
            }
        }
    }

    private static String info(RespClient client, String field) throws IOException {
        return Await.field(client.text("INFO", "persistence"), field);
    }

    private static void awaitArchived(RespClient client) throws IOException {
        Await.await(
                () -> "archived",
                () -> !info(client, "backup_last_time").equals("0")
                        && info(client, "archive_lag_bytes").equals("0"));
    }

    /** A call that could not be done says so in its last line, with the place and what it lacks. */
    private static void assertLacksRoom(ToolRun run, Path where) {
        String said = run.messages().strip();
        String reason = said.substring(said.lastIndexOf('\n') + 1);
        assertEquals(1, run.status(), said);
        assertTrue(reason.startsWith("cairn: ") && reason.contains(where.toString()), said);
        assertTrue(reason.contains("too little free space") || reason.contains("No space left on device"), said);
        assertFalse(said.contains("\tat "), said);
    }

    @Test
    @Tag("full")
    void baseBackupIsCompleteOrAbsent() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(directory.resolve("disk"), "16m");
                RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port())) {
            Path full = disk.root().resolve("backups");
            set(client, 0, 100);
            int tries = 0;
            for (long room = 0; !isTaken(disk, room, full, server); room += MORE_ROOM_BYTES) {
                assertTrue(
                        ToolRun.of("restore", full, directory.resolve("none")).status() != 0, "there is no base");
                tries++;
            }
            set(client, 100, 200);
            for (long room = 0; !isTaken(disk, room, full, server); room += MORE_ROOM_BYTES) {
                ToolRun.succeed("verify", full);
                assertEquals(1, basesIn(full));
                tries++;
            }
            assertTrue(tries > 10, tries + " tries");
            ToolRun.succeed("verify", full);
            ToolRun.succeed("restore", full, directory.resolve("restored"));
        }
        assertHolds(directory.resolve("restored"), 200);
    }

    private static long basesIn(Path full) {
        return ToolRun.succeed("list", full)
                .lines()
                .filter(line -> line.matches("20.*T.*"))
                .count();
    }

    private static boolean isTaken(SmallDisk disk, long room, Path full, RunningServer server) throws IOException {
        disk.leave(room);
        ToolRun run = ToolRun.of("take", full, "-p", server.port());
        if (run.status() != 0) {
            assertLacksRoom(run, full);
        }
        return run.status() == 0;
    }

    /** Its disk is full when the server starts, and once more later. */
    @Test
    void archivingResumesAutomatically() throws Exception {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        Logger logger = (Logger) LoggerFactory.getLogger("io.cairn.server.backup");
        logger.addAppender(log);
        try (SmallDisk disk = SmallDisk.mount(directory.resolve("disk"), "64m")) {
            disk.leave(0);
            Path full = disk.root().resolve("backups");
            try (RunningServer server = RunningServer.start(
                            "--archive-dir",
                            full.toString(),
                            "--archive-timeout",
                            "1",
                            "--backup-interval",
                            "0",
                            "--wal-segment-bytes",
                            "1mb");
                    RespClient client = new RespClient(server.port())) {
                set(client, 0, 100);
                awaitField(client, "archive_last_status", "err");
                disk.leave(2 << 20);
                awaitArchived(client);
                assertEquals("ok", info(client, "archive_last_status"));
                int keys = 100;
                while (info(client, "archive_last_status").equals("ok")) {
                    set(client, keys, keys + 100);
                    keys += 100;
                }
                set(client, keys, keys + 1000); // clients do not notice
                keys += 1000;
                ToolRun.succeed("verify", full);
                ToolRun.succeed("restore", full, directory.resolve("early"));
                disk.leave(32 << 20);
                awaitArchived(client);
                awaitField(client, "archive_last_status", "ok");
                assertEquals("0", info(client, "archive_gaps"));
                ToolRun.succeed("verify", full);
                ToolRun.succeed("restore", full, directory.resolve("late"));
                assertHolds(directory.resolve("late"), keys);
            }
            assertHolds(directory.resolve("early"), keysIn(directory.resolve("early")));
            List<String> reasons = log.list.stream()
                    .map(ILoggingEvent::getFormattedMessage)
                    .filter(line -> line.contains("No space left on device"))
                    .toList();
            assertTrue(reasons.size() >= 2, reasons.toString());
            for (String reason : reasons) {
                assertTrue(reason.contains(full.toString()) && reason.indexOf('\n') < 0, reason);
            }
        } finally {
            logger.detachAppender(log);
        }
    }

    private static void awaitField(RespClient client, String field, String value) throws IOException {
        Await.await(field + " " + value, () -> info(client, field).equals(value));
    }

    private static int keysIn(Path data) throws IOException {
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            return ((Long) client.succeed("DBSIZE")).intValue();
        }
    }

    /** The server's own disk: what is to be archived is written there first. */
    @Test
    @Tag("full")
    void writesAcknowledgedOnAFullDiskAreArchivedLater() throws Exception {
        int keys = 0;
        try (SmallDisk disk = SmallDisk.mount(directory.resolve("disk"), "24m");
                RunningServer server = RunningServer.start(
                        "--dir",
                        disk.root().resolve("data").toString(),
                        "--archive-dir",
                        archive.toString(),
                        "--archive-timeout",
                        "1",
                        "--wal-segment-bytes",
                        "1mb");
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            while (!(client.call("SET", "key" + keys, value(keys)) instanceof RespClient.Failure)) {
                keys++;
            }
            disk.resize("96m");
            int next = keys;
            Await.await(
                    "writes are accepted",
                    () -> !(client.call("SET", "key" + next, value(next)) instanceof RespClient.Failure));
            keys++;
            awaitArchived(client);
            ToolRun.succeed("verify", archive);
            ToolRun.succeed("restore", archive, directory.resolve("restored"));
        }
        assertHolds(directory.resolve("restored"), keys);
    }

    @Test
    @Tag("full")
    void restoreCanBeRetriedWhenSpaceIsAvailable() throws Exception {
        try (RunningServer server = RunningServer.start(
                        "--archive-dir", archive.toString(), "--archive-timeout", "1", "--backup-interval", "0");
                RespClient client = new RespClient(server.port())) {
            set(client, 0, 200);
            awaitArchived(client);
            ToolRun.succeed("take", "-p", server.port());
            set(client, 200, 700);
            awaitArchived(client);
        }
        try (SmallDisk disk = SmallDisk.mount(directory.resolve("disk"), "32m")) {
            Path restored = disk.root().resolve("restored");
            boolean wasRefused = false;
            int begun = 0;
            for (long room = MORE_ROOM_BYTES; ; room += 2 * MORE_ROOM_BYTES) {
                disk.leave(room);
                ToolRun run = ToolRun.of("restore", archive, restored);
                if (run.status() == 0) {
                    break;
                }
                assertLacksRoom(run, restored);
                if (Files.exists(restored)) {
                    begun++;
                    IOException refused = assertThrows(
                            IOException.class,
                            () -> RunningServer.start("--dir", restored.toString())
                                    .close());
                    assertTrue(refused.getMessage().contains("is not restored yet"), refused.getMessage());
                } else {
                    wasRefused = true;
                }
            }
            assertTrue(wasRefused, "said before anything is written");
            assertTrue(begun > 2, begun + " tries that began");
            disk.leave(16 << 20);
            assertHolds(restored, 700);
        }
    }
}
