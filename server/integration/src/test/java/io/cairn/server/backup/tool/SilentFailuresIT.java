package io.cairn.server.backup.tool;

import static io.cairn.server.backup.tool.RestoreChecks.assertRefused;
import static io.cairn.server.backup.tool.RestoreChecks.awaitArchived;
import static io.cairn.server.backup.tool.RestoreChecks.info;
import static io.cairn.server.backup.tool.RestoreChecks.restoredKeys;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Situations in which a backup tool could succeed with the wrong data, or an archive could fail unnoticed. */
final class SilentFailuresIT {
    @TempDir
    private Path directory;

    private Path archive;

    @BeforeEach
    void nameArchive() {
        archive = directory.resolve("archive");
    }

    private RunningServer start(String data, String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--archive-timeout", "0", "--backup-interval", "0"));
        all.addAll(List.of(
                "--dir", Files.createDirectories(directory.resolve(data)).toString()));
        all.addAll(List.of(directives));
        return RunningServer.start(all.toArray(String[]::new));
    }

    private String copying() {
        return "install -D %p " + archive + "/%f";
    }

    private static void assertSays(ToolRun run, String... texts) {
        assertEquals(0, run.status(), run.toString());
        for (String text : texts) {
            assertTrue(run.messages().contains(text), text + " <- " + run);
        }
    }

    @Test
    void beforeNamesTheOccurrenceAndTheEndOfTheArchiveAndFlushMovesThatEnd() throws IOException {
        Path socket = directory.resolve("socket");
        try (RunningServer server = start(
                        "data",
                        "--archive-dir",
                        archive.toString(),
                        "--unixsocket",
                        socket.toString(),
                        "--port",
                        Integer.toString(FreePort.find()));
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            client.succeed("SET", "old", "1");
            client.succeed("FLUSHALL", "SYNC");
            client.succeed("MSET", "a", "1", "A", "2");
            client.succeed("SET", "a", "2");
            client.succeed("SET", "A", "3");
            awaitArchived(client);
            String end = info(client, "archive_position");
            client.succeed("FLUSHALL");
            assertSays(
                    ToolRun.of("restore", archive, directory.resolve("early"), "--before", "FLUSHALL"),
                    "last archived FLUSHALL, which ran at 20",
                    "offset " + end + "; later writes are not archived",
                    "cairn backup flush");
            assertNotEquals("0", info(client, "archive_lag_bytes"));
            String flushed = ToolRun.succeed("flush", "--socket", socket);
            assertEquals("0", info(client, "archive_lag_bytes"));
            assertTrue(flushed.endsWith(" " + info(client, "archive_position") + "\n"), flushed);
        }
        assertEquals("A a", restoredKeys(archive, "--before", "FLUSHALL", "--occurrence", "last"));
        assertSays(ToolRun.of("show", archive, "--before", "set a"), "db 0: SET a 2");
        assertSays(ToolRun.of("show", archive, "--until", "now"), "--until 'now' is 20", "the archive reaches");
        assertRefused("is 2001-09-09 01:46:40.000 UTC", "show", archive, "--until", "@1000000000");
        assertRefused("must not be negative", "show", archive, "--offset=-5");
    }

    @Test
    @Tag("full")
    void aResetToASnapshotWithArchiveCommand() throws IOException {
        resetToASnapshot("--archive-command", copying());
    }

    @Test
    void aResetToASnapshotWithArchiveDir() throws IOException {
        resetToASnapshot("--archive-dir", archive.toString());
    }

    /** Both timelines write records of the same lengths, so their parts start at the same offsets. */
    private void resetToASnapshot(String... directives) throws IOException {
        write("data", directives, "first");
        LiveDirectory.copy(directory.resolve("data"), directory.resolve("snapshot"));
        write("data", directives, "old1", "BACKUP", "old2", "old3");
        if (directives[0].equals("--archive-dir")) {
            try (RunningServer server = start("snapshot", directives)) {
                assertRefused("belongs to another server", "flush", "-p", server.port());
                ToolRun.succeed("claim", "-p", server.port());
            }
        }
        write("snapshot", directives, "new1", "new2");
        ToolRun.succeed("verify", archive);
        assertEquals("first new1 new2", restoredKeys(archive));
        assertEquals("first old1 old2 old3", restoredKeys(archive, "--timeline", 1));
    }

    private void write(String data, String[] directives, String... steps) throws IOException {
        try (RunningServer server = start(data, directives);
                RespClient client = new RespClient(server.port())) {
            for (String step : steps) {
                client.succeed(step.equals("BACKUP") ? new Object[] {step} : new Object[] {"SET", step, "1"});
                awaitArchived(client);
            }
        }
    }

    @Test
    void pruneKeepsTheFilesOfABaseBackupThatACommandIsSending() throws IOException {
        Path hold = directory.resolve("hold");
        Path waiting = directory.resolve("waiting");
        String command = "case %f in bases/*) while test -e " + hold + "; do touch " + waiting
                + "; sleep 0.05; done;; esac; " + copying();
        try (RunningServer server = start("data", "--archive-command", command);
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            client.succeed("SET", "a", "1");
            Files.createFile(hold);
            client.send("BACKUP");
            client.flush();
            Await.await("only the manifest is left to send", () -> Files.exists(waiting));
            assertSays(ToolRun.of("prune", archive, "--keep", 1), "is sending a base backup");
            Files.delete(hold);
            client.receive();
            assertEquals("", ToolRun.of("prune", archive, "--keep", 1).messages());
            assertRefused("would hide later WAL", "take", archive, "-p", server.port());
        }
        ToolRun.succeed("verify", archive);
        assertEquals("a", restoredKeys(archive));
    }

    @Test
    void aCommandThatHangsIsKilledAndReported() throws IOException {
        Path works = directory.resolve("works");
        String command = "test -e " + works + " || sleep 100000; " + copying();
        try (RunningServer server = start("data", "--archive-command", command, "--archive-command-timeout", "1");
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            Await.await("an error", () -> info(client, "archive_last_status").equals("err"));
            assertEquals("err", info(client, "backup_last_status"));
            assertNotEquals("0", info(client, "archive_lag_bytes"));
            assertRefused("killed after archive-command-timeout", "flush", "-p", server.port());
            Files.createFile(works);
            awaitArchived(client);
            assertEquals("ok", info(client, "backup_last_status"));
        }
    }

    @Test
    void strayFilesAreNeitherReadNorDeleted() throws IOException {
        Files.createDirectory(archive);
        Files.writeString(archive.resolve(".DS_Store"), "stray");
        write("data", new String[] {"--archive-dir", archive.toString()}, "a", "BACKUP", "b");
        List<Path> stray = new ArrayList<>();
        try (Stream<Path> files = Files.walk(archive)) {
            for (Path file : files.skip(1).toList()) {
                String name = file.getFileName().toString();
                for (String other :
                        List.of("." + name + ".Ab12Cd", name + ".1a2b3c4d.partial", ".nfs0001", "._" + name)) {
                    stray.add(Files.writeString(file.resolveSibling(other), "stray"));
                }
            }
        }
        assertSays(ToolRun.of("verify", archive), "which is not part of the archive");
        assertTrue(ToolRun.succeed("prune", archive, "--keep", 1).startsWith("1 bases deleted"));
        assertTrue(stray.stream().allMatch(Files::exists));
        assertEquals("a b", restoredKeys(archive));
    }

    /** By the wall clock, the second base backup is not due yet, and is older than the first. */
    @Test
    void aWallClockThatIsSetBackNeitherDelaysNorReordersBaseBackups() throws IOException {
        TestClock clock = TestClock.running();
        try (RunningServer server = RunningServer.start(
                        clock, "--archive-dir", archive.toString(), "--backup-interval", "3600", "--backup-keep", "1");
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            client.succeed("SET", "a", "1");
            clock.stepWall(-3_700_000);
            clock.advance(3_600_000);
            Await.await("a second base backup", () -> {
                try (Stream<Path> bases = Files.list(archive.resolve("bases"))) {
                    return bases.count() == 2;
                }
            });
            client.succeed("SET", "b", "2");
            awaitArchived(client);
        }
        ToolRun.succeed("prune", archive, "--keep", 1);
        assertEquals("a b", restoredKeys(archive));
    }

    @Test
    void aRunOfCommandsNeedsAChoiceAndAKeyMatchesAtAnyPosition() throws IOException {
        TestClock clock = TestClock.running();
        clock.stepWall(-3_600_000);
        try (RunningServer server = RunningServer.start(clock, "--archive-dir", archive.toString());
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            client.succeed("MSET", "old", 1, "a", "c", "b", 1, "c", 1, "d", 1, "e", 1);
            client.succeed("UNLINK", "old");
            clock.advance(301_000);
            client.succeed("UNLINK", "a", "b");
            client.succeed("MSET", "other", "e");
            awaitArchived(client); // the run continues in another file
            clock.advance(200_000);
            client.succeed("UNLINK", "c", "d");
            clock.advance(200_000);
            client.succeed("UNLINK", "e");
            awaitArchived(client);
        }
        ToolRun refused = ToolRun.of("restore", archive, directory.resolve("refused"), "--before", "UNLINK");
        assertEquals(1, refused.status());
        assertTrue(refused.messages().contains("a run of 3 such commands"), refused.messages());
        assertEquals("a b c d e", restoredKeys(archive, "--before", "UNLINK", "--occurrence", "first"));
        assertEquals("e other", restoredKeys(archive, "--before", "UNLINK", "--occurrence", "last"));
        assertEquals("c d e other", restoredKeys(archive, "--before", "unlink d"));
        assertEquals("", restoredKeys(archive, "--before", "MSET e"), "a value is not a key");
    }

    @Test
    void aWallClockThatJumpsForwardPrunesNoBaseBackup() throws IOException {
        TestClock clock = TestClock.running();
        try (RunningServer server = RunningServer.start(
                        clock, "--archive-dir", archive.toString(), "--backup-interval", "3600", "--backup-keep", "1");
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            server.scheduler().runRound("backup-watch");
            clock.advance(1_000_000);
            clock.stepWall(100_000_000);
            client.succeed("SET", "a", "1");
            ToolRun.succeed("take", "-p", server.port());
            try (Stream<Path> bases = Files.list(archive.resolve("bases"))) {
                assertEquals(2, bases.count());
            }
        }
    }

    @Test
    void everySubcommandHasHelp() {
        for (String name : List.of(
                "take", "flush", "claim", "key", "list", "verify", "prune", "show", "restore", "export", "follow")) {
            assertTrue(ToolRun.succeed(name, "--help").startsWith("Usage: cairn backup " + name), name);
        }
    }
}
