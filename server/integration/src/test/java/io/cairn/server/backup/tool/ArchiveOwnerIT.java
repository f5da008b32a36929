package io.cairn.server.backup.tool;

import static io.cairn.server.backup.tool.RestoreChecks.assertRefused;
import static io.cairn.server.backup.tool.RestoreChecks.awaitArchived;
import static io.cairn.server.backup.tool.RestoreChecks.copyingTo;
import static io.cairn.server.backup.tool.RestoreChecks.info;
import static io.cairn.server.backup.tool.RestoreChecks.restoredKeys;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One server writes to an archive, and it notices when the archive loses what it has written. */
final class ArchiveOwnerIT {
    @TempDir
    private Path directory;

    private Path archive;

    /** A server that archives only on request and when it shuts down. */
    private final class Node implements AutoCloseable {
        final RunningServer server;
        final RespClient client;

        final TestClock clock = TestClock.running();

        Node(String data) throws IOException {
            this(data, "--archive-dir", archive.toString());
        }

        Node(String data, String directive, String destination) throws IOException {
            String dir = Files.createDirectories(directory.resolve(data)).toString();
            server = RunningServer.start(clock, "--dir", dir, directive, destination, "--archive-timeout", "0");
            client = new RespClient(server.port());
        }

        void archive(String key) throws IOException {
            client.succeed("SET", key, "1");
            awaitArchived(client);
        }

        void assertCannotArchive(String reason) throws IOException {
            client.succeed("SET", "unarchived", "1");
            assertRefused(reason, "flush", "-p", server.port());
            assertRefused("cairn backup claim", "flush", "-p", server.port());
            assertEquals("err", info(client, "archive_last_status"));
            client.succeed("DEL", "unarchived");
        }

        /** Unlike an archive that may only be unmounted, one of another server needs a decision of the operator. */
        void assertIsRefused(String reason) throws IOException {
            assertCannotArchive(reason);
            String status = CommandRun.of("status", "-t", 180, "-p", server.port())
                    .exited(3)
                    .out();
            assertTrue(status.contains("cairn backup claim"), status);
        }

        void claim() throws IOException {
            ToolRun.succeed("claim", "-p", server.port());
            assertEquals("ok", info(client, "archive_last_status"));
            assertEquals("0", info(client, "archive_refused"));
        }

        @Override
        public void close() throws IOException {
            client.close();
            server.close();
        }
    }

    @BeforeEach
    void nameArchive() {
        archive = directory.resolve("archive");
    }

    @Test
    void aRestoredCopyIsRefusedUntilItClaimsTheArchive() throws IOException {
        try (Node live = new Node("live")) {
            live.archive("early");
            ToolRun.succeed("restore", archive, directory.resolve("copy"));
            try (Node copy = new Node("copy")) {
                copy.assertIsRefused(directory.resolve("live") + " since ");
                assertRefused("belongs to another server", "take", "-p", copy.server.port());
                live.archive("live");
                assertEquals("early live", restoredKeys(archive));

                copy.claim();
                live.assertIsRefused(directory.resolve("copy") + " since ");
                assertRefused("belongs to another server", "take", "-p", live.server.port());
                copy.archive("copy");
            }
        }
        assertEquals("copy early", restoredKeys(archive));
        assertEquals("early live", restoredKeys(archive, "--timeline", 1));
        ToolRun.succeed("verify", archive);
    }

    @Test
    void onlyOneCopyOfADataDirectoryKeepsTheArchive() throws IOException {
        try (Node first = new Node("first")) {
            first.archive("early");
        }
        LiveDirectory.copy(directory.resolve("first"), directory.resolve("clone"));
        try (Node first = new Node("first")) {
            first.archive("first");
            try (Node clone = new Node("clone")) {
                clone.assertIsRefused("belongs to another server");
                // A copy that is taken while the server runs has its token.
                Files.write(
                        directory.resolve("clone/archive/owner"),
                        Files.readAllBytes(directory.resolve("first/archive/owner")));
                clone.assertIsRefused("is ahead of this server");
            }
            first.archive("last");
        }
        assertEquals("early first last", restoredKeys(archive));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--archive-dir", "--archive-command"})
    @RotatedArguments(oneIn = 2)
    void aCopyOfAnIdleOwnerIsRefused(String directive) throws IOException {
        String destination = directive.equals("--archive-dir") ? archive.toString() : copyingTo(archive);
        try (Node live = new Node("live", directive, destination)) {
            live.archive("early");
            LiveDirectory.copy(directory.resolve("live"), directory.resolve("copy"));
            for (int start = 0; start < 2; start++) {
                try (Node copy = new Node("copy", directive, destination)) {
                    copy.assertCannotArchive("was copied to this one");
                    assertEquals("1", info(copy.client, "archive_refused"));
                }
            }
            live.archive("late");
        }
        assertEquals("early late", restoredKeys(archive));
    }

    /** Copies a running server's directory like a snapshot of its file system, which keeps the inodes. */
    private void snapshot(String from, String to) throws IOException {
        LiveDirectory.copy(directory.resolve(from), directory.resolve(to));
        Path work = directory.resolve(to).resolve("archive");
        Files.writeString(work.resolve("running"), Files.getAttribute(work, "unix:ino") + " 0 other-boot\n");
    }

    @Test
    void aSnapshotOwnsTheArchiveOnlyIfTheOwnerDoesNotAnswer() throws IOException {
        Path probe = archive.resolve("PROBE");
        String owner;
        try (Node live = new Node("live")) {
            live.archive("early");
            snapshot("live", "clone");
            snapshot("live", "rebooted");
            owner = Files.readString(archive.resolve("OWNER"));
            try (Node clone = new Node("clone")) {
                Await.await("the clone is refused", () -> {
                    live.server.scheduler().runRound("archive-owner");
                    return info(clone.client, "archive_refused").equals("1");
                });
                clone.assertCannotArchive("belongs to");
            }
            awaitArchived(live.client);
        }
        try (Node clone = new Node("clone")) {
            clone.assertCannotArchive("belongs to another server");
        }
        try (Node rebooted = new Node("rebooted")) {
            Await.await("a probe", () -> Files.exists(probe));
            assertEquals(owner, Files.readString(archive.resolve("OWNER")));
            Await.await("the probe times out", () -> {
                rebooted.clock.advance(10_000);
                return !Files.exists(probe);
            });
            rebooted.archive("late");
            assertEquals("0", info(rebooted.client, "archive_gaps"));
        }
        assertEquals("early late", restoredKeys(archive));
    }

    /** Earlier releases recorded no owner. */
    @Test
    void anArchiveWithoutAnOwnerGoesToTheServerThatWroteItsLatestHistory() throws IOException {
        try (Node first = new Node("first")) {
            first.archive("a");
        }
        Files.delete(archive.resolve("OWNER"));
        try (Node empty = new Node("empty");
                RunningServer other = RunningServer.start()) {
            empty.assertIsRefused("holds the history of another server");
            assertRefused("would hide later WAL", "take", archive, "-p", other.port());
        }
        try (Node first = new Node("first")) {
            first.archive("b");
            assertEquals("0", info(first.client, "archive_gaps"));
        }
        assertEquals("a b", restoredKeys(archive));
    }

    @Test
    @Tag("full")
    void anEmptiedArchiveStartsAgainOnlyWhenItIsClaimed() throws IOException {
        try (Node node = new Node("data")) {
            node.archive("a");
            LocalFiles.deleteRecursively(archive);
            node.assertCannotArchive("does not exist");
            assertEquals("0", info(node.client, "archive_refused"));
        }
        Files.createDirectory(archive);
        try (Node node = new Node("data")) {
            node.assertCannotArchive("holds no backups");
            assertFalse(Files.exists(archive.resolve("CAIRN-BACKUP")), "its file system may be unmounted");
            node.claim();
            node.archive("b");
        }
        assertEquals("a b", restoredKeys(archive));
    }

    @Test
    void aFlushConfirmsNothingThatTheArchiveHasLost() throws IOException {
        try (Node node = new Node("data")) {
            node.archive("a");
            for (String lost : new String[] {"bases", "log"}) {
                node.archive("before-" + lost);
                LocalFiles.deleteRecursively(archive.resolve(lost));
                awaitArchived(node.client);
            }
            assertEquals("2", info(node.client, "archive_gaps"));
        }
        assertEquals("a before-bases before-log", restoredKeys(archive));
    }

    @Test
    void aShutdownArchivesEveryAcknowledgedWrite() throws IOException {
        try (Node node = new Node("data")) {
            node.archive("a");
            node.client.succeed("SET", "last", "1");
        }
        assertEquals("a last", restoredKeys(archive));
    }
}
