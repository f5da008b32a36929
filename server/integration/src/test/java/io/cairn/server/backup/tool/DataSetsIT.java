package io.cairn.server.backup.tool;

import static io.cairn.server.backup.tool.RestoreChecks.assertRefused;
import static io.cairn.server.backup.tool.RestoreChecks.awaitArchived;
import static io.cairn.server.backup.tool.RestoreChecks.copyingTo;
import static io.cairn.server.backup.tool.RestoreChecks.restoredKeys;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.DataSetId;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.Catalog;
import io.cairn.server.backup.archive.DataSet;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.peer.S3Server;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Servers record their data set in the archive, so that another one never displaces its backups. */
final class DataSetsIT {
    @TempDir
    private Path directory;

    private Path archive() {
        return directory.resolve("archive");
    }

    private RunningServer start(String data, String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of(directives));
        all.addAll(List.of(
                "--dir", Files.createDirectories(directory.resolve(data)).toString()));
        return RunningServer.start(all.toArray(String[]::new));
    }

    private void archiveKey(String key, String data, String... directives) throws IOException {
        try (RunningServer server = start(data, directives);
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", key, "1");
            awaitArchived(client);
        }
    }

    private static List<String> dataSets(Object archive) throws IOException {
        return Catalog.read(Archive.open(archive.toString())).dataSets().stream()
                .map(DataSet::id)
                .toList();
    }

    private String dataSetIn(String data) {
        return String.valueOf(new DataSetId(directory.resolve(data).resolve("gen-000001")).get());
    }

    @Test
    void aStartOnAnEmptyDirectoryWithArchiveCommand() throws IOException {
        String[] archiving = {"--archive-command", copyingTo(archive())};
        archiveKey("real", "real", archiving);
        archiveKey("other", "empty", archiving);
        assertEquals(List.of(dataSetIn("real"), dataSetIn("empty")), dataSets(archive()));
        assertTrue(ToolRun.succeed("list", archive()).contains(dataSetIn("real")));
        ToolRun.succeed("prune", archive(), "--keep", 1);
        assertRefused("--timeline 1 (data set " + dataSetIn("real"), "restore", archive(), directory.resolve("no"));

        ToolRun.succeed("restore", archive(), directory.resolve("replica"), "--timeline", 1, "--as-replica");
        assertEquals(dataSetIn("real"), dataSetIn("replica"));
        ToolRun.succeed("restore", archive(), directory.resolve("restored"), "--timeline", 1);
        archiveKey("later", "restored", archiving);
        assertEquals(List.of(dataSetIn("empty"), dataSetIn("real")), dataSets(archive()));
        ToolRun.succeed("prune", archive(), "--discard", dataSetIn("empty"));
        ToolRun.succeed("verify", archive());
        assertEquals("later real", restoredKeys(archive()));
    }

    @Test
    void aServerPrunesOnlyItsOwnDataSet() throws IOException {
        assertPrunesOnlyItsOwn(archive().toString());
    }

    @Test
    @Tag("full")
    void aServerPrunesOnlyItsOwnDataSetInABucket() throws IOException {
        try (S3Server s3 = new S3Server(directory.resolve("s3"))) {
            assertPrunesOnlyItsOwn(s3.url("archive"));
        }
    }

    private void assertPrunesOnlyItsOwn(String archive) throws IOException {
        String[] archiving = {"--archive-dir", archive, "--backup-keep", "1", "--backup-interval", "0"};
        archiveKey("real", "real", archiving);
        try (RunningServer server = start("empty", archiving);
                RespClient client = new RespClient(server.port())) {
            client.succeed("BACKUP", "CLAIM");
            client.succeed("SET", "other", "1");
            client.succeed("BACKUP");
        }
        assertEquals(2, Catalog.read(Archive.open(archive)).bases().size());
        assertRefused("unrelated data sets", "restore", archive, directory.resolve("no"));
        assertEquals("real", restoredKeys(archive, directory.resolve("restored"), "--timeline", 1));
    }

    private static void awaitKey(RespClient client, String key) throws IOException {
        Await.await("the key " + key, () -> Long.valueOf(1).equals(client.call("EXISTS", key)));
    }

    @Test
    void aNewNodeThatFollowsAPrimaryHasOneDataSet() throws IOException {
        try (RunningServer primary = start("primary");
                RespClient writer = new RespClient(primary.port());
                RunningServer node = start("node", "--archive-dir", archive().toString());
                RespClient client = new RespClient(node.port())) {
            writer.succeed("CONFIG", "SET", "repl-diskless-sync-delay", "0");
            writer.succeed("SET", "real", "1");
            awaitArchived(client);
            client.succeed("REPLICAOF", "127.0.0.1", primary.port());
            awaitKey(client, "real");
            awaitArchived(client);
        }
        assertEquals("real", restoredKeys(archive()));
    }

    /** A Redis takes a new replication ID when it restarts from its AOF. */
    @Test
    void aFollowerArchivesARedisThatRestartsWithItsDataAndRefusesAnEmptyOne() throws IOException {
        Path data = Files.createDirectory(directory.resolve("redis"));
        RedisProcess first = RedisProcess.start(data, "--appendonly", "yes");
        String port = Integer.toString(first.port());
        try (first;
                RunningServer follower = start(
                        "follower",
                        "--replicaof",
                        "127.0.0.1 " + port,
                        "--backup-follower",
                        "yes",
                        "--archive-dir",
                        archive().toString());
                RespClient client = new RespClient(follower.port())) {
            try (RespClient writer = first.client()) {
                writer.succeed("SET", "early", "1");
                awaitKey(client, "early");
                awaitArchived(client);
            }
            first.close();
            try (RedisProcess again = RedisProcess.start(data, "--appendonly", "yes");
                    RespClient writer = again.client()) {
                writer.succeed("SET", "late", "1");
                writer.succeed("CONFIG", "SET", "port", port);
                awaitKey(client, "late");
                awaitArchived(client);
            }
            Catalog catalog = Catalog.read(Archive.open(archive().toString()));
            assertEquals(2, catalog.timelines().size());
            assertTrue(catalog.bases().stream().allMatch(base -> base.origin().followsRedis()));
            try (RedisProcess empty = RedisProcess.start(Files.createDirectory(directory.resolve("empty")));
                    RespClient writer = empty.client()) {
                writer.succeed("CONFIG", "SET", "port", port);
                Await.await(
                        "a refusal", () -> client.text("INFO", "replication").contains("snapshot that is empty"));
                awaitArchived(client);
            }
        }
        assertEquals("early late", restoredKeys(archive()));
    }
}
