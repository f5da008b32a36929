package io.cairn.server.backup.tool;

import static io.cairn.server.backup.tool.RestoreChecks.assertRefused;
import static io.cairn.server.backup.tool.RestoreChecks.awaitArchived;
import static io.cairn.server.backup.tool.RestoreChecks.info;
import static io.cairn.server.backup.tool.RestoreChecks.restoredKeys;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.LiveDirectory;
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

/** One server writes to an archive, and it notices when the archive loses what it has written. */
final class ArchiveOwnerIT {
    @TempDir
    private Path directory;

    private Path archive;

    /** A server that archives only on request and when it shuts down. */
    private final class Node implements AutoCloseable {
        final RunningServer server;
        final RespClient client;

        Node(String data) throws IOException {
            String dir = Files.createDirectories(directory.resolve(data)).toString();
            server = RunningServer.start("--dir", dir, "--archive-dir", archive.toString(), "--archive-timeout", "0");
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
