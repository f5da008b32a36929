package io.cairn.server.backup.tool;

import static io.cairn.server.backup.tool.RestoreChecks.assertRefused;
import static io.cairn.server.backup.tool.RestoreChecks.awaitArchived;
import static io.cairn.server.backup.tool.RestoreChecks.copyingTo;
import static io.cairn.server.backup.tool.RestoreChecks.info;
import static io.cairn.server.backup.tool.RestoreChecks.restoredKeys;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.Catalog;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restore reaches a time only if the archived node is known to have had all writes then. */
final class HeartbeatIT {
    @TempDir
    private Path directory;

    private Path archive() {
        return directory.resolve("archive");
    }

    private long reachMillis() throws IOException {
        return Catalog.read(Archive.open(archive().toString()))
                .timelines()
                .get(0)
                .reachMillis();
    }

    /** A time after everything that has happened so far, and before everything that follows. */
    private static long mark(Clock clock) throws IOException {
        long millis = clock.wallMillis() + 1;
        Await.await("the clock advances", () -> clock.wallMillis() > millis);
        return millis;
    }

    private void assertNotRestored(String reason, long untilMillis) {
        assertRefused(reason, "restore", archive(), directory.resolve("refused"), "--until", untilMillis);
    }

    @Test
    void anIdlePrimaryIsCoveredByOneFileUntilItMayHaveBeenReplaced() throws IOException {
        TestClock clock = TestClock.running();
        clock.stepWall(-86_400_000); // the tool refuses a time in the future
        try (RunningServer server = RunningServer.start(clock, "--archive-command", copyingTo(archive()));
                RespClient client = new RespClient(server.port())) {
            client.succeed("SET", "key", "1");
            awaitArchived(client);
            String offset = info(client, "archive_position");
            for (int i = 0; i < 3; i++) {
                long idle = mark(clock);
                clock.advance(60_000);
                Await.await("a heartbeat", () -> reachMillis() >= idle);
            }
            assertEquals(offset, info(client, "archive_position"));
            assertEquals("key", restoredKeys(archive(), "--until", reachMillis()));

            long beforeStep = reachMillis();
            clock.stepWall(-30_000);
            Await.await("the heartbeat follows the clock", () -> reachMillis() < beforeStep);

            client.succeed("CONFIG", "SET", "min-replicas-to-ack", "1");
            long isolated = mark(clock);
            client.succeed("BACKUP", "FLUSH");
            assertNotRestored("after the end of the archive", isolated);
        }
        try (Stream<Path> files = Files.list(archive().resolve("heartbeats"))) {
            assertEquals(1, files.count());
        }
    }

    @Test
    void aCommandThatReplacesNoFileStillArchivesTheWal() throws IOException {
        String command = "test ! -e " + archive() + "/%f && " + copyingTo(archive());
        try (RunningServer server = RunningServer.start("--archive-command", command);
                RespClient client = new RespClient(server.port())) {
            for (String key : new String[] {"a", "b"}) {
                client.succeed("SET", key, "1");
                awaitArchived(client);
            }
            assertEquals("ok", info(client, "archive_last_status"));
        }
        assertEquals("a b", restoredKeys(archive()));
    }

    private void awaitCovered(RespClient client, long millis) throws IOException {
        Await.await("the archive reaches " + millis, () -> {
            awaitArchived(client);
            return reachMillis() >= millis;
        });
    }

    @Test
    void aReplicaCoversNoTimeAtWhichItWasDisconnected() throws IOException {
        try (RunningServer primary =
                        RunningServer.start("--repl-ping-replica-period", "3600", "--repl-diskless-sync-delay", "0");
                RespClient writer = new RespClient(primary.port());
                RunningServer replica = RunningServer.start(
                        "--replicaof",
                        "127.0.0.1 " + primary.port(),
                        "--archive-dir",
                        archive().toString());
                RespClient client = new RespClient(replica.port())) {
            writer.succeed("SET", "early", "1");
            long connected = mark(Clock.SYSTEM);
            awaitCovered(client, connected);

            client.succeed("CONFIG", "SET", "masterauth", "wrong", "masteruser", "nobody");
            writer.succeed("CLIENT", "KILL", "TYPE", "replica");
            Await.await(
                    "the link is down", () -> client.text("INFO", "replication").contains("master_link_status:down"));
            writer.succeed("SET", "missed", "1");
            long disconnected = mark(Clock.SYSTEM);
            client.succeed("BACKUP");
            awaitArchived(client);
            assertTrue(reachMillis() < disconnected);
            assertNotRestored("after the end of the archive", disconnected);

            client.succeed("CONFIG", "SET", "masterauth", "", "masteruser", "");
            Await.await("the missed write", () -> client.call("GET", "missed") != null);
            long caughtUp = mark(Clock.SYSTEM);
            awaitCovered(client, caughtUp);
            assertNotRestored("was disconnected from its primary", disconnected);
            assertEquals("early missed", restoredKeys(archive(), "--until", reachMillis()));
        }
    }
}
