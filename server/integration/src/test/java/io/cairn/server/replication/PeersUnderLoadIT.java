package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInSync;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.crash.CrashedState;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.server.differential.Keys;
import io.cairn.server.differential.NewerGenerator;
import io.cairn.server.differential.RandomLoad;
import io.cairn.server.differential.RemoteSubject;
import io.cairn.server.differential.Subject;
import io.cairn.testing.Seeded;
import io.cairn.testing.Variant;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs each supported peer server as Cairn's primary and then as its replica, under a load of all command families.
 * After either side restarts, replication resumes with a partial resync and both have the same data.
 */
final class PeersUnderLoadIT {
    private static final int COMMANDS = 800;
    private static final int LOG = 4000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path path;

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        DirectoryHealth.requireAll(path);
    }

    @Seeded(runs = 1, longRuns = 20)
    @Variant
    void redis70(long seed) throws Exception {
        follow(PeerServer.INSTALLED, seed);
    }

    @Seeded(runs = 1, longRuns = 20)
    @Variant
    void redis80(long seed) throws Exception {
        follow(PeerServer.REDIS_8_0, seed);
    }

    @Seeded(runs = 1, longRuns = 20)
    void redis86(long seed) throws Exception {
        follow(PeerServer.REDIS_8_6, seed);
    }

    @Seeded(runs = 1, longRuns = 20)
    @Variant
    void valkey81(long seed) throws Exception {
        follow(PeerServer.VALKEY_8_1, seed);
    }

    /** This seed once exposed a fault. It is a test of its own, so that CI runs no other seed with this peer. */
    @Test
    @Tag("full")
    void valkey91WithARegressionSeed() throws Exception {
        follow(PeerServer.VALKEY_9_1, -5557079676836935722L);
    }

    @Seeded(runs = 1, longRuns = 20)
    @Variant
    void valkey91(long seed) throws Exception {
        follow(PeerServer.VALKEY_9_1, seed);
    }

    private void follow(PeerServer server, long seed) throws Exception {
        RandomLoad load = new RandomLoad(seed);
        try (Node ours = asReplica(server, load)) {
            asPrimary(server, ours, load);
        }
    }

    private Node asReplica(PeerServer server, RandomLoad load) throws Exception {
        RedisProcess peer = startPeer(server, "primary");
        Node ours = null;
        try {
            try (RemoteSubject theirs = new RemoteSubject(peer.port())) {
                load.run(theirs, COMMANDS);
                ours = startOurs("--replicaof", "127.0.0.1", Integer.toString(peer.port()));
                load.run(theirs, COMMANDS);
                awaitEqual(theirs, ours.port(), load);
                // A FLUSHALL of the load aborts the peer's snapshot, so the first full resync may have been repeated.
                String fullResyncs = Await.field(theirs.info("stats"), "sync_full");

                ours.kill();
                load.run(theirs, COMMANDS);
                ours = startOurs("--replicaof", "127.0.0.1", Integer.toString(peer.port()));
                load.run(theirs, COMMANDS);
                awaitEqual(theirs, ours.port(), load);
                assertEquals(fullResyncs, Await.field(theirs.info("stats"), "sync_full"));
            }
            peer = restart(peer, server, "primary");
            try (RemoteSubject theirs = new RemoteSubject(peer.port());
                    RemoteSubject replica = new RemoteSubject(ours.port())) {
                replica.call("REPLICAOF", "127.0.0.1", Integer.toString(peer.port()));
                load.run(theirs, COMMANDS);
                awaitEqual(theirs, ours.port(), load);
                assertEquals("0", Await.field(theirs.info("stats"), "sync_full"));
                replica.call("REPLICAOF", "NO", "ONE");
            }
            return ours;
        } catch (Throwable e) {
            if (ours != null) {
                ours.close();
            }
            throw withLog(e, peer);
        } finally {
            peer.close();
        }
    }

    private void asPrimary(PeerServer server, Node first, RandomLoad load) throws Exception {
        String[] replicaOf = {"--replicaof", "127.0.0.1", Integer.toString(first.port())};
        RedisProcess peer = startPeer(server, "replica", replicaOf);
        load.draw(new NewerGenerator(
                server != PeerServer.INSTALLED && server != PeerServer.VALKEY_8_1, server == PeerServer.REDIS_8_6));
        try {
            try (RemoteSubject ours = new RemoteSubject(first.port())) {
                load.run(ours, COMMANDS);
                awaitEqual(ours, peer.port(), load);
                peer = restart(peer, server, "replica", replicaOf);
                load.run(ours, COMMANDS);
                awaitEqual(ours, peer.port(), load);
                assertEquals("1", Await.field(ours.info("stats"), "sync_full"));
            }
            first.kill();
            try (Node second = startOurs();
                    RemoteSubject ours = new RemoteSubject(second.port());
                    RemoteSubject replica = new RemoteSubject(peer.port())) {
                replica.call("REPLICAOF", "127.0.0.1", Integer.toString(second.port()));
                load.run(ours, COMMANDS);
                awaitEqual(ours, peer.port(), load);
                assertEquals("0", Await.field(ours.info("stats"), "sync_full"));
            }
        } catch (Throwable e) {
            throw withLog(e, peer);
        } finally {
            peer.close();
        }
    }

    private static AssertionError withLog(Throwable failure, RedisProcess peer) throws IOException {
        String log = peer.logText();
        return new AssertionError(
                failure.getMessage() + "\nthe peer's log ends with\n" + log.substring(Math.max(0, log.length() - LOG)),
                failure);
    }

    private RedisProcess startPeer(PeerServer server, String name, String... more) throws IOException {
        Path directory = Files.createDirectories(path.resolve(name));
        return RedisProcess.start(server.program(), directory, more);
    }

    /** Ends it in good order; its data and its replication offset are in a file then. */
    private RedisProcess restart(RedisProcess peer, PeerServer server, String name, String... more) throws IOException {
        try (RespClient client = peer.client()) {
            client.send("SHUTDOWN", "SAVE");
            client.flush();
            peer.awaitEnd();
        }
        return startPeer(server, name, more);
    }

    private Node startOurs(String... more) throws IOException {
        List<String> directives = new ArrayList<>(CrashedState.DIRECTIVES);
        directives.addAll(List.of(more));
        return testbed.startOn(path.resolve("ours"), directives);
    }

    private static void awaitEqual(Subject primary, int replicaPort, RandomLoad load) throws IOException {
        try (RemoteSubject replica = new RemoteSubject(replicaPort)) {
            boolean fieldsExpire = Keys.fieldsExpire(primary) && Keys.fieldsExpire(replica);
            String[] last = {""};
            await(() -> "the same data\n" + last[0] + "\n" + replica.info("replication"), () -> {
                awaitInSync(() -> primary.info("replication"), () -> replica.info("replication"));
                last[0] = difference(Keys.of(primary, fieldsExpire), Keys.of(replica, fieldsExpire), load);
                return last[0].isEmpty(); // what expires meanwhile is gone from both soon
            });
            String state = replica.info("replication");
            assertFalse(state.contains("diverged"), state);
            // A real replica skips a command that it rejects, and later commands may overwrite the difference.
            String rejected = Await.field(replica.info("stats"), "unexpected_error_replies");
            assertTrue(rejected.equals("0") || rejected.isEmpty(), "the replica rejected commands: " + rejected);
        }
    }

    private static String difference(Keys expected, Keys found, RandomLoad load) {
        String key = expected.difference(found);
        return key == null
                ? ""
                : "key " + key + "\n  primary: " + expected.values().get(key) + "\n  replica: "
                        + found.values().get(key) + "\nafter\n  " + load.about(key.substring(2));
    }
}
