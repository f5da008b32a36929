package io.cairn.server.backup.tool;

import static io.cairn.server.backup.tool.RestoreChecks.assertRefused;
import static io.cairn.server.backup.tool.RestoreChecks.awaitArchived;
import static io.cairn.server.backup.tool.RestoreChecks.info;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.server.differential.Peer;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The subcommands of the backup tool, and WAL archiving through failures and role changes. */
final class BackupIT {
    @TempDir
    private Path directory;

    private Path archive;
    private Path restored;

    @BeforeEach
    void choosePaths() {
        archive = directory.resolve("archive");
        restored = directory.resolve("restored");
    }

    private RunningServer start(String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--archive-timeout", "1", "--backup-interval", "0"));
        all.addAll(List.of("--archive-shutdown-timeout", "1"));
        all.addAll(List.of(directives));
        return RunningServer.start(all.toArray(String[]::new));
    }

    /** Starts a primary that already has a key, so that the first base backup of its replica contains it. */
    private RunningServer startWithKey(String key, String value) throws IOException {
        RunningServer server = start();
        try (RespClient client = new RespClient(server.port())) {
            client.succeed("SET", key, value);
        }
        return server;
    }

    private Map<Path, FileTime> files() throws IOException {
        Map<Path, FileTime> times = new TreeMap<>();
        for (Path file : LiveDirectory.files(archive)) {
            times.put(file, Files.getLastModifiedTime(file));
        }
        return times;
    }

    private static void assertExported(String summary, String output) {
        assertLinesMatch(
                List.of(summary, "the change feed continues at the position \\S+"),
                output.lines().toList());
    }

    /** Standalone base backups: existing files are unchanged, and a later backup adds only new ones. */
    @Test
    void takesStandaloneBaseBackups() throws IOException {
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            assertEquals(
                    new RespClient.Failure("ERR there is no archive: set archive-dir, or name a directory"),
                    client.call("BACKUP"));
            assertTrue(
                    client.call("BACKUP", "TO", directory.toString()).toString().contains("holds no backups"));
            String first = ToolRun.succeed("take", archive, "-p", server.port()).strip();
            Map<Path, FileTime> before = files();
            client.succeed("SET", "b", "2");
            String second =
                    ToolRun.succeed("take", archive, "-p", server.port()).strip();
            Map<Path, FileTime> after = files();
            after.keySet().retainAll(before.keySet());
            assertEquals(before, after);
            String list = ToolRun.succeed("list", archive);
            assertTrue(list.contains(first) && list.contains(second), list);
            ToolRun.succeed("restore", archive, restored, "--base", first);
            ToolRun.succeed("prune", archive, "--keep", 1);
            assertFalse(ToolRun.succeed("list", archive).contains(first));
            ToolRun.succeed("verify", archive);
            ToolRun.succeed("restore", archive, directory.resolve("second"));
        }
        assertKeys(restored, "a", "1", "b", null);
        assertKeys(directory.resolve("second"), "a", "1", "b", "2");
    }

    private static void assertKeys(Path data, String... keysAndValues) throws IOException {
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            for (int i = 0; i < keysAndValues.length; i += 2) {
                String expected = keysAndValues[i + 1];
                if (expected == null) {
                    assertNull(client.call("GET", keysAndValues[i]), keysAndValues[i]);
                } else {
                    assertEquals(expected, client.text("GET", keysAndValues[i]), keysAndValues[i]);
                }
            }
        }
    }

    @Test
    void refusesInvalidRequestsBeforeWritingAnything() throws IOException {
        try (RunningServer server = start("--archive-dir", archive.toString());
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            awaitArchived(client);
            assertRefused("is before the oldest base", "restore", archive, restored, "--until", "2020-01-01 00:00 UTC");
            assertRefused("is in the future", "restore", archive, restored, "--until", "2999-01-01T00:00Z");
            assertRefused("is ambiguous", "restore", archive, restored, "--until", "yesterday");
            assertRefused("in no archived history", "restore", archive, restored, "--offset", "999999999");
            assertRefused("holds no FLUSHALL", "restore", archive, restored, "--before", "FLUSHALL");
            assertRefused("there is no base backup x", "restore", archive, restored, "--base", "x");
            assertRefused("is in use by a running process", "restore", archive, server.directory());
            Path full = Files.createDirectory(directory.resolve("full"));
            Files.writeString(full.resolve("letter"), "mine");
            assertRefused("is not empty: it holds letter", "restore", archive, full);
            assertRefused("is not empty, and holds no backups", "take", full, "-p", server.port());
            assertRefused("holds no backups", "restore", full, restored);
            Files.writeString(archive.resolve("CAIRN-BACKUP"), "cairn backup 3\n");
            assertRefused("has version 3", "restore", archive, restored);
            assertFalse(Files.exists(restored));
            try (Stream<Path> files = Files.list(full)) {
                assertEquals(1, files.count());
            }
        }
        String noLog = String.valueOf(assertThrows(
                        IOException.class,
                        () -> start("--archive-dir", archive.toString(), "--engine", "memory", "--wal", "no"))
                .getMessage());
        assertTrue(noLog.contains("wal no"), noLog);
        try (RunningServer server = start("--engine", "memory", "--wal", "no")) {
            assertRefused("runs with wal no", "take", directory.resolve("other"), "-p", server.port());
        }
    }

    /** Expired keys are counted, and kept on request; a single key is exported to a running server. */
    @Test
    @Tag("full")
    void keepsExpiredKeysOnRequest() throws Exception {
        TestClock clock = TestClock.running();
        clock.stepWall(-3_600_000); // The tools use the system clock.
        try (RunningServer server =
                        RunningServer.start(clock, "--backup-interval", "0", "--archive-dir", archive.toString());
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client); // The first base backup must precede the expiration.
            long due = clock.wallMillis() + 1_800_000;
            client.succeed("SET", "cart:7", "apples", "PXAT", due);
            client.succeed("HSET", "hash", "field", "1", "lasting", "2");
            client.succeed("HPEXPIREAT", "hash", due, "FIELDS", 1, "field");
            client.succeed("SET", "other", "1");
            String offset = Await.field(client.text("INFO", "replication"), "master_repl_offset");
            clock.stepWall(3_600_000);
            server.scheduler().awaitIdle("janitor");
            awaitArchived(client);
            ToolRun gone = ToolRun.of("restore", archive, directory.resolve("gone"), "--offset", offset);
            assertTrue(gone.messages().contains("2 of the keys and fields"), gone.messages());
            client.succeed("SET", "cart:7", "pears");
            ToolRun skipped = ToolRun.of(
                    "export", directory.resolve("gone"), "--keys", "cart:*", "--to-server", "-p", server.port());
            assertTrue(skipped.messages().contains("1 keys were skipped"), skipped.toString());
            assertEquals("pears", client.text("GET", "cart:7"), "an expired key must not delete the live one");
            ToolRun.succeed("restore", archive, restored, "--offset", offset, "--expired", "kept");
            ToolRun.succeed(
                    "restore", archive, directory.resolve("shifted"), "--offset", offset, "--expired", "shifted");
            assertExported(
                    "1 keys sent",
                    ToolRun.succeed("export", restored, "--keys", "cart:*", "--to-server", "-p", server.port()));
            assertEquals("apples", client.text("GET", "cart:7"));
            assertEquals(-1L, client.call("PTTL", "cart:7"));
            Path commands = directory.resolve("commands");
            ToolRun.succeed("export", restored, "--keys", "o*", "--commands", commands);
            assertRefused("already exists", "export", restored, "--commands", commands);
            assertTrue(Files.readString(commands, java.nio.charset.StandardCharsets.ISO_8859_1)
                    .contains("RESTORE"));
        }
        assertKeys(directory.resolve("gone"), "cart:7", null, "other", "1");
        try (RunningServer server = RunningServer.start("--dir", restored.toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals("apples", client.text("GET", "cart:7"));
            assertEquals("1", client.text("HGET", "hash", "field"));
        }
    }

    @Test
    void showsTheCommandsAroundAPointInTime() throws IOException {
        try (RunningServer server = start("--archive-dir", archive.toString());
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            awaitArchived(client);
            client.succeed("SET", "b", "two words");
            client.succeed("DEL", "a");
            client.succeed("SET", "c", "3");
            awaitArchived(client);
            List<String> lines = ToolRun.succeed("show", archive, "--before", "del a")
                    .lines()
                    .toList();
            assertTrue(lines.get(lines.size() - 4).endsWith("db 0  SET b \"two words\""), lines.toString());
            assertTrue(lines.get(lines.size() - 3).startsWith("---- --offset "), lines.toString());
            assertTrue(lines.get(lines.size() - 2).endsWith("db 0  DEL a"), lines.toString());
            String offset = lines.get(lines.size() - 3).split(" ")[2];
            ToolRun.succeed("restore", archive, restored, "--offset", offset);
            client.succeed("BACKUP");
            String behindBase = ToolRun.succeed("show", archive);
            for (String command : List.of("SET b \"two words\"", "DEL a", "SET c 3")) {
                assertTrue(behindBase.contains(command), behindBase);
            }
        }
        assertKeys(restored, "a", "1", "b", "two words", "c", null);
    }

    /** After a full resync the rest of the old WAL is archived, followed by a new base backup. */
    @Test
    void aFullResyncEndsAHistory() throws IOException {
        try (RunningServer one = startWithKey("a", "1");
                RunningServer other = start();
                RunningServer replica = start(
                        "--archive-dir",
                        archive.toString(),
                        "--archive-timeout",
                        "3600",
                        "--replicaof",
                        "127.0.0.1 " + one.port());
                RespClient first = new RespClient(one.port());
                RespClient second = new RespClient(other.port());
                RespClient client = new RespClient(replica.port())) {
            second.succeed("SET", "b", "1");
            Await.awaitInSync(first, client);
            Await.await("a base of it", () -> ToolRun.of("list", archive).out().contains(" 1 "));
            first.succeed("SET", "a", "2"); // stays unarchived: the segment is not full and the timeout is long
            Await.awaitInSync(first, client);
            client.succeed("REPLICAOF", "127.0.0.1", other.port());
            Await.awaitInSync(second, client);
            Await.await("another history", () -> histories() == 2);
            ToolRun.succeed("verify", archive);
            assertTrue(ToolRun.of("restore", archive, restored).messages().contains("2 unrelated data sets"));
            ToolRun.succeed("restore", archive, restored, "--timeline", 1, "--before", "SET a 2");
            ToolRun.succeed("restore", archive, directory.resolve("last"), "--timeline", 2);
        }
        assertKeys(restored, "a", "1", "b", null);
        assertKeys(directory.resolve("last"), "a", null, "b", "1");
    }

    @Test
    void restoresAShardOfACluster() throws IOException {
        try (RunningServer server =
                        RunningServer.clusterNode("--archive-dir", archive.toString(), "--archive-timeout", "1");
                RespClient client = new RespClient(server.port())) {
            client.succeed("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            Await.await(
                    "the cluster serves", () -> client.text("CLUSTER", "INFO").contains("cluster_state:ok"));
            client.succeed("SET", "a", "1");
            awaitArchived(client);
            client.succeed("SET", "b", "2");
            client.succeed("FLUSHALL");
            awaitArchived(client);
        }
        ToolRun.succeed("restore", archive, restored, "--before", "FLUSHALL");
        Path commands = directory.resolve("commands");
        assertRefused("with --config", "export", restored, "--commands", commands);
        Path configuration = Files.writeString(directory.resolve("cairn.conf"), "cluster-enabled yes\n");
        assertExported(
                "2 keys in " + commands,
                ToolRun.succeed("export", restored, "--commands", commands, "--config", configuration));
        try (RunningServer server = RunningServer.clusterNode("--dir", restored.toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals(2L, client.call("DBSIZE"));
            Set<Object> withKeys =
                    Set.of(client.call("CLUSTER", "KEYSLOT", "a"), client.call("CLUSTER", "KEYSLOT", "b"));
            List<Object> others = new ArrayList<>(List.of("CLUSTER", "ADDSLOTS"));
            LongStream.range(0, 16384).filter(slot -> !withKeys.contains(slot)).forEach(others::add);
            client.succeed(others.toArray());
            Await.await(
                    "the cluster serves", () -> client.text("CLUSTER", "INFO").contains("cluster_state:ok"));
            assertEquals("2", client.text("GET", "b"));
        }
    }

    /** archive-command fails until the retention limit is exceeded; once it works again, a new history starts. */
    @Test
    @Tag("full")
    void prolongedArchiveCommandFailureLeavesAGap() throws IOException {
        Path flag = directory.resolve("works");
        Files.createFile(flag);
        String command = "test -e " + flag + " && install -D %p " + archive + "/%f";
        try (RunningServer server = start("--archive-command", command, "--archive-log-bytes-max", "100000");
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            awaitArchived(client);
            Files.delete(flag);
            client.succeed("SET", "b", "x".repeat(1000));
            Await.await("it fails", () -> info(client, "archive_last_status").equals("err"));
            assertEquals("0", info(client, "archive_gaps"));
            client.succeed("SET", "b", "x".repeat(200_000));
            Await.await("a gap", () -> info(client, "archive_gaps").equals("1"));
            Files.createFile(flag);
            client.succeed("SET", "c", "3");
            Await.await("a new base", () -> histories() == 2);
            awaitArchived(client);
            ToolRun.succeed("verify", archive);
            ToolRun.succeed("restore", archive, restored);
        }
        assertKeys(restored, "a", "1", "c", "3");
    }

    /** A standalone base backup in the archive would hide the WAL that follows it. */
    @Test
    void baseBackupTakenIntoTheArchiveJoinsItsWalHistory() throws IOException {
        try (RunningServer server = start("--archive-dir", archive.toString());
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            awaitArchived(client);
            ToolRun.succeed("take", archive, "-p", server.port());
            client.succeed("SET", "b", "2");
            awaitArchived(client);
            ToolRun.succeed("restore", archive, restored);
        }
        assertKeys(restored, "a", "1", "b", "2");
    }

    /** A different command has a different destination, which lacks the data files. */
    @Test
    @Tag("full")
    void changedArchiveCommandReceivesAllDataFiles() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        for (Path there : List.of(directory.resolve("one"), archive)) {
            try (RunningServer server =
                            start("--dir", data.toString(), "--archive-command", "install -D %p " + there + "/%f");
                    RespClient client = new RespClient(server.port())) {
                client.succeed("SET", "a", "1");
                awaitArchived(client);
                client.succeed("BACKUP");
            }
        }
        ToolRun.succeed("verify", archive);
        ToolRun.succeed("restore", archive, restored);
        assertKeys(restored, "a", "1");
    }

    /** The number of timelines that can be restored. */
    private long histories() {
        return ToolRun.of("list", archive)
                .out()
                .lines()
                .filter(line -> line.startsWith("any"))
                .count();
    }

    private static void retain(RunningServer server) throws IOException {
        Keyspace keyspace = server.context().keyspace();
        Wal wal = Wal.require(keyspace.wal());
        wal.floor(keyspace.durableOffset());
        wal.retain(System.currentTimeMillis());
    }

    /** Unarchived WAL is retained across a restart. */
    @Test
    void aRestartWhileACommandFailsLeavesNoGap() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        Path flag = Files.createFile(directory.resolve("works"));
        String[] directives = {
            "--dir",
            data.toString(),
            "--archive-command",
            "test -e " + flag + " && install -D %p " + archive + "/%f",
            "--wal-segment-bytes",
            "20000",
            "--wal-retention-bytes",
            "20000"
        };
        try (RunningServer server = start(directives);
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            awaitArchived(client);
            Files.delete(flag);
            for (int i = 0; i < 10; i++) {
                client.succeed("SET", "b" + i, "x".repeat(15_000));
            }
            Await.await("it fails", () -> info(client, "archive_last_status").equals("err"));
        }
        try (RunningServer server = start(directives);
                RespClient client = new RespClient(server.port())) {
            Await.await("it fails", () -> info(client, "archive_last_status").equals("err"));
            retain(server);
            Files.createFile(flag);
            awaitArchived(client);
            assertEquals("0", info(client, "archive_gaps"));
            ToolRun.succeed("restore", archive, restored, "--before", "SET b9");
        }
        assertKeys(restored, "a", "1", "b0", "x".repeat(15_000), "b9", null);
    }

    /** Clients take priority: unarchived WAL is released before the disk fills up. */
    @Test
    void lowDiskSpaceReleasesUnarchivedWal() throws IOException {
        Path flag = Files.createFile(directory.resolve("works"));
        String command = "test -e " + flag + " && install -D %p " + archive + "/%f";
        try (RunningServer server = start("--archive-command", command, "--wal-segment-bytes", "20000");
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            awaitArchived(client);
            Files.delete(flag);
            for (int i = 0; i < 10; i++) {
                client.succeed("SET", "b", "x".repeat(15_000));
            }
            Await.await("it fails", () -> info(client, "archive_last_status").equals("err"));
            assertEquals("0", info(client, "archive_gaps"));
            client.succeed("CONFIG", "SET", "min-free-disk-bytes", "1125899906842624");
            Await.await("a gap", () -> info(client, "archive_gaps").equals("1"));
        }
    }

    /** While the rest of a replaced WAL is unarchived, it is retained and no base backup is taken. */
    @Test
    @Tag("full")
    void remainderOfAReplacedWalIsArchivedHoweverLongItTakes() throws IOException {
        Path flag = Files.createFile(directory.resolve("works"));
        String command =
                "case %f in log/*) test -e " + flag + " || exit 1; sleep 1.5;; esac; install -D %p " + archive + "/%f";
        try (RunningServer one = startWithKey("a", "1");
                RunningServer other = start();
                RunningServer replica = start(
                        "--archive-command",
                        command,
                        "--archive-log-bytes-max",
                        "100000",
                        "--replicaof",
                        "127.0.0.1 " + one.port());
                RespClient first = new RespClient(one.port());
                RespClient second = new RespClient(other.port());
                RespClient client = new RespClient(replica.port())) {
            second.succeed("SET", "b", "x".repeat(200_000)); // so that offsets are far from those of the first
            Await.awaitInSync(first, client);
            Await.await("a base of it", () -> ToolRun.of("list", archive).out().contains(" 1 "));
            Await.awaitInfo(client, "backup_in_progress:0");
            Files.delete(flag);
            first.succeed("SET", "a", "2");
            Await.awaitInSync(first, client);
            client.succeed("REPLICAOF", "127.0.0.1", other.port());
            Await.awaitInSync(second, client);
            String refused = client.call("BACKUP").toString();
            assertTrue(refused.contains("is not archived yet"), refused);
            Files.createFile(flag);
            Await.await(
                    "the rest",
                    () -> ToolRun.of("show", archive, "--before", "SET a 2").status() == 0);
        }
    }

    @Test
    void retriesATransientErrorDuringShutdown() throws IOException {
        Path fails = directory.resolve("fails");
        Path failed = directory.resolve("failed");
        Path retried = directory.resolve("retried");
        String command = "if test -e " + fails + "; then mv " + fails + " " + failed + "; exit 1; fi; if test -e "
                + failed + "; then touch " + retried + "; fi";
        try (RunningServer server = start(
                        "--archive-command", command, "--archive-timeout", "0", "--archive-shutdown-timeout", "60");
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            Files.createFile(fails);
            client.succeed("SET", "a", "1");
        }
        assertTrue(Files.exists(retried), "the shutdown sent the last write again");
    }

    /** A hung command delays a shutdown only until archive-shutdown-timeout. */
    @Test
    void hangingArchiveCommandIsKilledAtShutdown() throws Exception {
        Path began = directory.resolve("began");
        Path hangs = directory.resolve("hangs");
        String command = "if test -e " + hangs + "; then touch " + began + "; exec sleep 100000; fi";
        String[] directives = {
            "--archive-command", command, "--archive-timeout", "0", "--archive-shutdown-timeout", "60"
        };
        TestClock clock = TestClock.running();
        FutureTask<Boolean> timeout = new FutureTask<>(() -> {
            Await.await("the command hangs", () -> Files.exists(began));
            clock.advance(60_000);
            return true;
        });
        try (RunningServer server = RunningServer.start(clock, directives);
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            Files.createFile(hangs);
            client.succeed("SET", "a", "1");
            new Thread(timeout, "shutdown-timeout").start();
        }
        timeout.get();
        assertTrue(Files.exists(began), "the shutdown tried to archive the last write");
    }

    /** An unresponsive network file system does not block a shutdown, and the next start resumes archiving. */
    @Test
    void hangingArchiveDirectoryDoesNotBlockShutdown() throws Exception {
        Path data = Files.createDirectory(directory.resolve("data"));
        String[] directives = {"--dir", data.toString(), "--archive-dir", archive.toString()};
        Path mark = archive.resolve("CAIRN-BACKUP");
        Path aside = directory.resolve("aside");
        try (RunningServer server = start(directives);
                RespClient client = new RespClient(server.port());
                RawClient other = server.connect()) {
            client.succeed("SET", "a", "1");
            awaitArchived(client);
            Files.move(mark, aside);
            assertEquals(
                    0,
                    new ProcessBuilder("mkfifo", mark.toString())
                            .inheritIO()
                            .start()
                            .waitFor());
            client.succeed("SET", "b", "2");
            Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
            Files.createSymbolicLink(elsewhere.resolve("CAIRN-BACKUP"), mark);
            other.send(RawClient.request("BACKUP", "TO", elsewhere.toString()));
            Await.await("both hang", () -> isAtArchive("archiver") && isAtArchive("base-backup"));
            server.end();
            Files.newOutputStream(mark).close(); // they see an empty file
            Await.await("they end", () -> !isAtArchive("archiver") && !isAtArchive("base-backup"));
            Files.move(aside, mark, StandardCopyOption.REPLACE_EXISTING);
            try (RunningServer next = start(directives);
                    RespClient again = new RespClient(next.port())) {
                awaitArchived(again);
                assertEquals("0", info(again, "archive_gaps"));
                ToolRun.succeed("restore", archive, restored);
            }
        }
        assertKeys(restored, "a", "1", "b", "2");
    }

    private static boolean isAtArchive(String thread) {
        return Thread.getAllStackTraces().entrySet().stream()
                .filter(entry -> entry.getKey().getName().equals(thread))
                .flatMap(entry -> Arrays.stream(entry.getValue()))
                .anyMatch(frame -> frame.getClassName().endsWith(".Archive"));
    }

    /** Corrupt WAL causes a gap, after which a new base backup continues the archive. */
    @Test
    void walCorruptionLeavesAGap() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        Path flag = Files.createFile(directory.resolve("works"));
        String[] directives = {
            "--dir",
            data.toString(),
            "--archive-command",
            "test -e " + flag + " && install -D %p " + archive + "/%f",
            "--wal-segment-bytes",
            "20000"
        };
        try (RunningServer server = start(directives);
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            awaitArchived(client);
            Files.delete(flag);
            for (int i = 0; i < 10; i++) {
                client.succeed("SET", "b" + i, "x".repeat(15_000));
            }
            Await.await("it fails", () -> info(client, "archive_last_status").equals("err"));
            server.end();
            flipAByteOfTheLog(data);
            Files.createFile(flag);
            try (RunningServer next = start(directives);
                    RespClient again = new RespClient(next.port())) {
                Await.await("a gap", () -> info(again, "archive_gaps").equals("1"));
                Await.await("a new base", () -> histories() == 2);
                again.succeed("SET", "c", "3");
                awaitArchived(again);
                assertEquals("1", info(again, "archive_gaps"));
                ToolRun.succeed("verify", archive);
                ToolRun.succeed("restore", archive, restored, "--before", "SET c 3");
            }
        }
        assertKeys(restored, "a", "1", "b9", "x".repeat(15_000), "c", null);
    }

    /** Corrupts a segment that is full but not archived yet. */
    private static void flipAByteOfTheLog(Path data) throws IOException {
        Path segment = LiveDirectory.files(data).stream()
                .filter(file -> file.getFileName().toString().matches("[0-9]{20}[.]log"))
                .skip(3)
                .findFirst()
                .orElseThrow();
        byte[] bytes = Files.readAllBytes(segment);
        bytes[bytes.length / 2] ^= 1;
        Files.write(segment, bytes);
    }

    /** Corrupt staging files are rewritten or discarded, and archiving continues. */
    @Test
    void corruptLeftoverFilesDoNotStopArchiving() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        String[] directives = {"--dir", data.toString(), "--archive-dir", archive.toString()};
        try (RunningServer server = start(directives);
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            awaitArchived(client);
        }
        Files.writeString(data.resolve("archive/part"), "no part");
        Files.createDirectory(data.resolve("archive/rest"));
        Files.writeString(data.resolve("archive/rest/00000000000000000000.log"), "no log");
        try (RunningServer server = start(directives);
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "b", "2");
            awaitArchived(client);
            assertFalse(Files.exists(data.resolve("archive/rest")));
            ToolRun.succeed("restore", archive, restored);
        }
        assertKeys(restored, "a", "1", "b", "2");
    }

    /** Otherwise an archive that is too small for a base backup would have no space left for the WAL. */
    @Test
    void failedBaseBackupLeavesNoDataFiles() throws IOException {
        Files.createDirectory(archive);
        Files.writeString(archive.resolve("CAIRN-BACKUP"), "cairn backup 1\n");
        Files.createSymbolicLink(archive.resolve("bases"), directory.resolve("nowhere"));
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            assertTrue(client.call("BACKUP", "TO", archive.toString()) instanceof RespClient.Failure);
            try (Stream<Path> rows = Files.list(archive.resolve("rows"))) {
                assertEquals(0, rows.count());
            }
        }
    }

    /** A command that failed on the archiving replica is skipped by a restore too. */
    @Test
    @Tag("full")
    void restoreReportsWhatItOmits() throws Exception {
        try (Peer peer = Peer.startInstalled();
                RespClient writes = new RespClient(peer.port())) {
            writes.succeed("SET", "text", "1");
            try (RunningServer server = start(
                            "--archive-dir",
                            archive.toString(),
                            "--replicaof",
                            "127.0.0.1 " + peer.port(),
                            "--replica-protect-data",
                            "no");
                    RespClient client = new RespClient(server.port())) {
                Await.await(
                        "a base of it", () -> ToolRun.of("list", archive).out().contains(" 1 "));
                writes.succeed("DEBUG", "REPLICATE", "LPUSH", "text", "element");
                writes.succeed("SET", "behind", "2");
                Await.await("it is in step", () -> client.call("GET", "behind") != null);
                awaitArchived(client);
            }
        }
        ToolRun run = ToolRun.of("restore", archive, restored, "--allow-diverged");
        assertEquals(0, run.status(), run.messages());
        assertTrue(run.messages().contains("1 commands of the WAL failed"), run.messages());
        assertTrue(run.messages().contains("LPUSH"), run.messages());
        assertKeys(restored, "text", "1", "behind", "2");
    }

    /** Otherwise a clock that was wrong once would postpone base backups for years. */
    @Test
    void baseBackupDatedInTheFutureDoesNotDelayTheNextOne() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        String[] directives = {
            "--dir", data.toString(), "--archive-dir", archive.toString(), "--backup-interval", "9999"
        };
        try (RunningServer server = start(directives);
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "a", "1");
            awaitArchived(client);
        }
        Path progress = data.resolve("archive/progress");
        Files.writeString(progress, Files.readString(progress).replaceAll("\nbase [0-9]+\n", "\nbase 4102444800000\n"));
        try (RunningServer server = start(directives)) {
            Await.await("another base", () -> {
                try (Stream<Path> bases = Files.list(archive.resolve("bases"))) {
                    return bases.count() == 2 && server.port() > 0;
                }
            });
        }
    }
}
