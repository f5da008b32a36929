package io.cairn.server.backup.tool;

import static io.cairn.server.backup.tool.RestoreChecks.awaitArchived;
import static io.cairn.server.backup.tool.RestoreChecks.info;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.LiveDirectory;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.peer.S3Server;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The server and the backup commands with archives on an S3 server. */
final class ObjectStorageIT {
    @TempDir
    private Path directory;

    private S3Server s3;
    private String archive;

    @BeforeEach
    void startS3() throws IOException {
        s3 = new S3Server(directory.resolve("s3"));
        archive = s3.url("a");
    }

    @AfterEach
    void stopS3() {
        if (s3 != null) {
            s3.close();
        }
    }

    /** The server uploads WAL only on request, so the tools see no upload in progress. */
    private static RunningServer start(String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of(directives));
        all.addAll(List.of("--archive-timeout", "0", "--backup-interval", "0", "--repl-diskless-sync-delay", "0"));
        return RunningServer.start(all.toArray(String[]::new));
    }

    private String restoredKeys(String url, Object... target) throws IOException {
        return RestoreChecks.restoredKeys(url, Files.createTempDirectory(directory, "restored"), target);
    }

    private List<Path> objects(String prefix) {
        return LiveDirectory.files(s3.file(prefix));
    }

    @Test
    void everyCommandReadsWhatTheServerArchives() throws IOException {
        try (RunningServer server = start("--archive-dir", archive, "--backup-keep", "2");
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            for (int i = 0; i < 10; i++) { // more WAL parts than are prefetched
                client.succeed("APPEND", "a", i);
                client.succeed("BACKUP", "FLUSH");
            }
            client.succeed("FLUSHALL");
            client.succeed("SET", "b", "2");
            assertTrue(ToolRun.succeed("flush", "-p", server.port(), "--json").matches("\\{\"offset\":\\d+}\n"));

            assertTrue(ToolRun.succeed("show", archive, "--json").contains("\"command\":\"FLUSHALL\""));
            Path restored = directory.resolve("restored");
            String report = ToolRun.succeed("restore", archive, restored, "--before", "FLUSHALL", "--json");
            assertTrue(report.startsWith("{\"keys\":1,"), report);
            Path commands = directory.resolve("commands");
            String result = ToolRun.succeed("export", restored, "--commands", commands, "--json");
            assertTrue(
                    result.matches("\\{\"keys\":1,\"expired\":0,\"missing\":0,\"examined\":1,\"offset\":[1-9]\\d*,"
                            + "\"position\":\"[\\w-]+\"}\n"),
                    result);
            assertTrue(Files.readString(commands, StandardCharsets.ISO_8859_1).contains("0123456789"));

            ToolRun.succeed("take", "-p", server.port());
            String last = ToolRun.succeed("take", archive, "-p", server.port()).strip();
            assertEquals(2, objects("a/bases").size(), "backup-keep");
            assertTrue(ToolRun.succeed("prune", archive, "--keep", 1, "--json").startsWith("{\"base_backups\":1,"));
            assertTrue(ToolRun.succeed("list", archive, "--json").startsWith("{\"base_backups\":[{\"name\":\"" + last));
            assertTrue(ToolRun.succeed("verify", archive, "--json").endsWith("\"errors\":[]}\n"));
            assertEquals(ToolRun.succeed("verify", s3.file("a")), ToolRun.succeed("verify", archive));
            assertEquals("b", restoredKeys(archive));

            ToolRun.succeed("take", s3.url("standalone"), "-p", server.port());
            ToolRun.succeed("verify", s3.url("standalone"));
            String refused = String.valueOf(client.call("BACKUP", "TO", s3.endpoint() + "/other/a"));
            assertTrue(refused.contains("must be in the bucket of archive-dir"), refused);
        }
    }

    @Test
    void readsWhatAnArchiveCommandHasUploaded() throws IOException {
        try (RunningServer server = start("--archive-command", s3.uploadCommand("a"));
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            client.succeed("SET", "a", "1");
            awaitArchived(client);
        }
        ToolRun.succeed("prune", archive, "--keep", 1);
        ToolRun.succeed("verify", archive);
        assertEquals("a", restoredKeys(archive));
    }

    @Test
    void followArchivesToAUrl() {
        assertFails("specify --dir", "follow", "127.0.0.1", 1, archive);
        List<String> directives = CommandLine.populateCommand(
                        new FollowCommand(), "127.0.0.1", "1", archive, "--dir", directory.toString())
                .directives();
        assertEquals(archive, directives.get(directives.indexOf("--archive-dir") + 1));
    }

    /** Follows "After a failover" in docs/operate/backup.md. The old primary has a write that never reached the replica. */
    @Test
    @Tag("full")
    void archivingContinuesAfterAFailover() throws IOException {
        String second = s3.url("b");
        try (RunningServer primary = start("--archive-dir", archive);
                RunningServer replica = start("--archive-dir", second, "--replicaof", "127.0.0.1 " + primary.port());
                RespClient old = new RespClient(primary.port());
                RespClient promoted = new RespClient(replica.port())) {
            old.succeed("SET", "before", "1");
            Await.await("replication", () -> Long.valueOf(1).equals(promoted.call("EXISTS", "before")));
            awaitArchived(old);
            awaitArchived(promoted);
            List<Path> bases = objects("b/bases");

            promoted.succeed("REPLICAOF", "NO", "ONE");
            old.succeed("SET", "lost", "1");
            awaitArchived(old);
            promoted.succeed("SET", "after", "1");
            awaitArchived(promoted);
            assertEquals(bases, objects("b/bases"), "the history continues without a new base backup");
            assertEquals("0", info(promoted, "archive_gaps"));
            assertEquals("after before", restoredKeys(second));

            old.succeed("REPLICAOF", "127.0.0.1", replica.port());
            Await.await("replication", () -> Long.valueOf(1).equals(old.call("EXISTS", "after")));
            awaitArchived(old);
            assertEquals("after before", restoredKeys(archive));
            assertEquals("before lost", restoredKeys(archive, "--timeline", 1));
        }
    }

    private static void assertFails(String message, Object... args) {
        ToolRun run = ToolRun.of(args);
        assertEquals(1, run.status(), run.toString());
        assertEquals(1, run.messages().lines().count(), run.toString());
        assertTrue(run.messages().contains(message), run.toString());
        assertFalse(run.toString().contains(S3Server.SECRET_KEY), run.toString());
    }

    @Test
    void anUnusableLocationIsOneLineWithCauseAndRemedy() throws IOException {
        Path restored = directory.resolve("restored");
        assertFails("holds no backups: it has no file CAIRN-BACKUP; check", "restore", archive, restored);
        assertFails("does not exist: create it", "restore", s3.endpoint() + "/missing/a", restored);
        assertFails("is invalid: use s3://", "restore", s3.endpoint(), restored);
        assertFails("restore the archive first", "export", archive, "--dump", restored);
        try (S3Server other = new S3Server(directory.resolve("other"), "another-secret-key")) {
            assertFails("was denied (HTTP 403 SignatureDoesNotMatch): check AWS_", "restore", other.url("a"), restored);
        }
        assertEquals(List.of(), objects(""));
        s3.stop();
        assertFails("cannot be reached (Connection refused", "restore", archive, restored);
        assertFalse(Files.exists(restored));
    }

    @Test
    @Tag("full")
    void theServerReportsAMissingBucketAndResumesWhenItExists() throws IOException {
        archive = s3.endpoint() + "/later/a";
        try (RunningServer server = start("--archive-dir", archive);
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            String refused = String.valueOf(client.call("BACKUP", "FLUSH"));
            assertTrue(refused.contains("does not exist: create it"), refused);
            assertEquals("err", info(client, "archive_last_status"));
            assertEquals("err", info(client, "backup_last_status"));
            s3.createBucket("later");
            awaitArchived(client);
            assertEquals("ok", info(client, "archive_last_status"));
        }
        assertEquals("a", restoredKeys(archive));
    }

    @Test
    void aTruncatedObjectIsNamedAndNothingIsRestored() throws IOException {
        try (RunningServer server = start("--archive-dir", archive);
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            client.succeed("SET", "a", "1");
            awaitArchived(client);
        }
        Path restored = Files.createDirectory(directory.resolve("restored"));
        for (String kind : List.of("rows", "log", "bases")) {
            Path object = objects("a/" + kind).stream()
                    .max(Comparator.comparingLong(file -> file.toFile().length()))
                    .orElseThrow();
            String key = s3.file("").relativize(object).toString();
            String url = s3.url(key);
            byte[] intact = Files.readAllBytes(object);
            s3.put(key, Arrays.copyOf(intact, intact.length - 1));
            RestoreChecks.assertRefused("file " + url + " is ", "verify", archive);
            RestoreChecks.assertRefused("file " + url + " is ", "restore", archive, restored);
            try (Stream<Path> left = Files.list(restored)) {
                assertEquals(List.of(), left.toList(), kind);
            }
            s3.put(key, intact);
        }
        ToolRun.succeed("restore", archive, restored);
    }
}
