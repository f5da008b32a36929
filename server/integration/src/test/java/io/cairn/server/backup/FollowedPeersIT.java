package io.cairn.server.backup;

import static org.junit.jupiter.api.Assertions.assertNull;

import io.cairn.server.backup.tool.ToolRun;
import io.cairn.server.cli.Cairn;
import io.cairn.server.differential.Keys;
import io.cairn.server.differential.RandomLoad;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.testing.Seeded;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.JavaCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the data of a real server, which Cairn replicates and archives, can be restored to a point before
 * FLUSHALL: into Cairn, and into a dump file that the real server loads.
 */
final class FollowedPeersIT {
    private static final boolean IS_LONG = Boolean.getBoolean("cairn.long"); // then each run writes for minutes
    private static final int COMMANDS = IS_LONG ? 100_000 : 1500;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path path;

    @Seeded(runs = 1, longRuns = 1)
    @Tag("full")
    void redis70(long seed) throws Exception {
        follow(PeerServer.INSTALLED, "redis", seed);
    }

    @Seeded(runs = 1, longRuns = 1)
    void redis86(long seed) throws Exception {
        follow(PeerServer.REDIS_8_6, "redis", seed);
    }

    @Seeded(runs = 1, longRuns = 1)
    @Tag("full")
    void valkey91(long seed) throws Exception {
        follow(PeerServer.VALKEY_9_1, "valkey", seed);
    }

    private static void awaitServer(int port) throws IOException {
        Await.await("a server that answers", () -> {
            try (RemoteSubject client = new RemoteSubject(port)) {
                return client.call("PING").toString().equals("+PONG");
            } catch (IOException | UncheckedIOException e) {
                return false;
            }
        });
    }

    private static void assertSameKeys(Keys expected, Keys found, RandomLoad load) {
        String key = expected.difference(found);
        assertNull(
                key,
                () -> "expected " + expected.values().get(key) + "\nfound "
                        + found.values().get(key) + "\nafter\n  " + load.about(key.substring(2)));
    }

    private void follow(PeerServer server, String format, long seed) throws Exception {
        RandomLoad load = new RandomLoad(seed);
        Archived archived = new Archived(testbed, path);
        Keys before;
        boolean fieldsExpire;
        try (RedisProcess peer = RedisProcess.start(server.program(), Files.createDirectory(path.resolve("peer")));
                RemoteSubject theirs = new RemoteSubject(peer.port())) {
            load.run(theirs, COMMANDS);
            int port = FreePort.find();
            Process ours = new ProcessBuilder(JavaCommand.of(
                            List.of(),
                            Cairn.class.getName(),
                            List.of(
                                    "backup",
                                    "follow",
                                    "127.0.0.1",
                                    "" + peer.port(),
                                    archived.archive().toString(),
                                    "--",
                                    "--port",
                                    "" + port,
                                    "--archive-timeout",
                                    "1",
                                    "--min-free-disk-bytes",
                                    "0")))
                    .redirectErrorStream(true)
                    .redirectOutput(path.resolve("follower.log").toFile())
                    .start();
            awaitServer(port);
            try (RemoteSubject replica = new RemoteSubject(port)) {
                Await.awaitInSync(() -> theirs.info("replication"), () -> replica.info("replication"));
                Archived.awaitBase(replica);
                load.run(theirs, COMMANDS);
                fieldsExpire = Keys.fieldsExpire(theirs);
                before = Keys.of(theirs, fieldsExpire).lasting();
                theirs.call("FLUSHALL");
                theirs.call("SET", "late", "1");
                Await.awaitInSync(() -> theirs.info("replication"), () -> replica.info("replication"));
                Archived.awaitArchived(replica);
            } finally {
                ours.destroyForcibly().waitFor();
            }
        }
        Path restored = path.resolve("restored");
        ToolRun.succeed("restore", archived.archive(), restored, "--before", "flushall", "--occurrence", "last");
        Path again = Files.createDirectory(path.resolve("again"));
        Path configuration = Files.writeString(path.resolve("dump.conf"), "dump-format " + format + "\n");
        ToolRun.succeed("export", restored, "--dump", again.resolve("dump.rdb"), "--config", configuration);
        try (Node ours = archived.startPlain("restored");
                RemoteSubject client = new RemoteSubject(ours.port())) {
            assertSameKeys(before, Keys.of(client, fieldsExpire).lasting(), load);
        }
        try (RedisProcess peer = RedisProcess.start(server.program(), again);
                RemoteSubject client = new RemoteSubject(peer.port())) {
            assertSameKeys(before, Keys.of(client, fieldsExpire).lasting(), load);
        }
    }
}
