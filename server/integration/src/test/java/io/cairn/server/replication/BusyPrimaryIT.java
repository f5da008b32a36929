package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests full resyncs from Redis and Valkey while clients write more than the primary buffers for a replica. */
class BusyPrimaryIT {
    private static final int KEYS = 500;
    private static final int WRITE_BYTES = 100_000;
    private static final int ALWAYS = 1_000_000;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final Semaphore installs = new Semaphore(0);
    private final Random random = new Random(1);

    static Stream<PeerServer> primaries() {
        return PeerServer.ofTier().stream().filter(server -> server != PeerServer.INSTALLED);
    }

    private static boolean isValkey(PeerServer server) {
        return server.name().startsWith("VALKEY");
    }

    private Node primary(PeerServer server) throws IOException {
        Node node = testbed.add(Program.peer(server), "--appendonly", "no", "--repl-backlog-size", "64kb");
        node.with("--client-output-buffer-limit", "replica", "1mb", "0", "0");
        return isValkey(server) ? node.with("--dual-channel-replication-enabled", "yes") : node;
    }

    /** Returns a replica that needs a permit to install a snapshot. */
    private Node replica(String... directives) throws IOException {
        Node node = testbed.add(Program.IN_PROCESS, directives);
        node.observe(step -> {
            if (step == Step.STAGED) {
                installs.acquireUninterruptibly();
            }
        });
        testbed.closeLater(() -> installs.release(ALWAYS));
        return node;
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private Node fill(Node primary) throws IOException {
        try (RespClient client = primary.connect()) {
            for (int i = 0; i < KEYS; i++) {
                client.succeed("SET", "key:" + i, bytes(20_000));
            }
        }
        return primary;
    }

    private void write(RespClient client) throws IOException {
        client.succeed("SET", "busy", bytes(WRITE_BYTES));
        client.succeed("INCR", "writes");
    }

    /** Writes at the pace of the replica, so that a stall of the machine does not overflow the primary's buffer. */
    private void writeToSpool(Node primary, Node replica, int writes) throws IOException {
        replica.awaitInfo("master_sync_in_progress:1");
        try (RespClient client = primary.connect()) {
            for (int i = 0; i < writes; i++) {
                long wanted = Long.parseLong(replica.field("link_spooled_bytes")) + WRITE_BYTES;
                write(client);
                Await.await("a spooled write", () -> Long.parseLong(replica.field("link_spooled_bytes")) > wanted);
            }
        }
    }

    private static void assertEqualData(Node primary, Node replica) throws IOException {
        Await.awaitInSync(primary::info, replica::info);
        assertEquals(primary.text("DBSIZE"), replica.text("DBSIZE"));
        try (RespClient one = primary.connect();
                RespClient other = replica.connect()) {
            other.call("READONLY");
            for (String key : List.of("key:0", "key:" + (KEYS - 1), "busy", "writes")) {
                assertEquals(Node.format(one.call("GET", key)), Node.format(other.call("GET", key)), key);
            }
        }
    }

    private static String fullResyncs(Node primary) throws IOException {
        return Await.field(primary.text("INFO", "stats"), "sync_full");
    }

    @ParameterizedTest
    @MethodSource("primaries")
    void oneResyncSufficesUnderTlsWithAnAclUser(PeerServer server) throws Exception {
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(testbed.directory(), "server", authority.issue("server"));
        String[] tls = TestAuthority.directives(testbed.directory(), "server").toArray(String[]::new);
        int securePort = FreePort.find();
        Node primary = fill(primary(server).with(tls).start("--tls-port", "" + securePort));
        primary.text("ACL", "SETUSER", "copy", "on", ">secret", "+psync", "+replconf", "+ping");
        if (isValkey(server)) {
            primary.text("ACL", "SETUSER", "copy", "+sync");
        }
        Node replica = replica("--masteruser", "copy", "--masterauth", "secret", "--repl-log-bytes-max", "1mb")
                .with(tls)
                .start("--tls-replication", "yes", "--replicaof", "127.0.0.1", "" + securePort);

        writeToSpool(primary, replica, 200);
        installs.release();
        assertEqualData(primary, replica);
        replica.awaitInfo("link_full_dual_channel:1", "link_spooled_bytes:0", "link_catching_up:0");
        assertEquals("1", replica.field("master_total_sync_attempts"));
        try (RespClient client = primary.connect()) {
            write(client);
            assertEquals(1L, client.call("WAIT", 1, 0));
        }
        assertEquals("1", fullResyncs(primary));
    }

    @ParameterizedTest
    @MethodSource("primaries")
    @Tag("full")
    void oneResyncSufficesInACluster(PeerServer server) throws IOException {
        String[] cluster = Presets.cluster(Presets.NEVER_MILLIS);
        Node primary = primary(server).with(cluster);
        Node replica = replica(cluster);
        Cluster.join(NodeGroup.of(primary, replica).start(), primary).awaitOk();
        fill(primary);
        replica.awaitReply("OK", "CLUSTER", "REPLICATE", primary.id());
        writeToSpool(primary, replica, 30);
        installs.release();
        assertEqualData(primary, replica);
        assertEquals("1", fullResyncs(primary));
    }

    /** Returns the ID of one of the two connections. Only that of the snapshot has run no PSYNC, or has the flag C. */
    private static String connection(Node primary, boolean ofSnapshot) throws IOException {
        return primary.text("CLIENT", "LIST", "TYPE", "replica")
                .lines()
                .filter(line -> line.matches(".*( flags=\\w*C| cmd=sync).*") == ofSnapshot)
                .map(line -> line.substring("id=".length(), line.indexOf(' ')))
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest
    @MethodSource("primaries")
    @Tag("full")
    void resyncStartsOverAfterACutOfEitherConnectionOrAKill(PeerServer server) throws IOException {
        Node primary = fill(primary(server).start("--rdb-key-save-delay", "500000"));
        Node replica = testbed.add(Program.CAIRN).start();
        replica.text("SET", "former", "data");
        replica.follow(primary);
        for (boolean ofSnapshot : new boolean[] {true, false}) {
            writeToSpool(primary, replica, 3);
            primary.text("CLIENT", "KILL", "ID", connection(primary, ofSnapshot));
            replica.awaitInfo("link_full_failures:" + (ofSnapshot ? 1 : 2));
            assertEquals("data", replica.text("GET", "former"));
        }
        replica.text("REPLICAOF", "127.0.0.1", primary.port()); // ends the delay
        writeToSpool(primary, replica, 3);
        replica.kill();
        primary.text("CONFIG", "SET", "rdb-key-save-delay", 0);

        assertEqualData(primary, replica.startAsReplicaOf(primary));
        try (Stream<Path> files = Files.list(replica.directory())) {
            assertFalse(files.anyMatch(file -> file.getFileName().toString().startsWith("temp-")));
        }
    }

    @ParameterizedTest
    @MethodSource("primaries")
    void spoolIsKeptIfTheLinkIsCutAfterTheSnapshot(PeerServer server) throws IOException {
        Node primary = fill(primary(server).start());
        Node replica = replica().startAsReplicaOf(primary);
        writeToSpool(primary, replica, 30);
        Await.await("the snapshot is loaded", installs::hasQueuedThreads);
        primary.text("CLIENT", "KILL", "TYPE", "replica");
        primary.text("INCR", "writes");
        installs.release(ALWAYS);
        assertEqualData(primary, replica);
        assertEquals("1", fullResyncs(primary));
    }

    @Test
    void freeSpaceBoundsTheSpool() throws IOException {
        Node primary = fill(primary(PeerServer.REDIS_8_6).start("--rdb-key-save-delay", "500000"));
        Node replica = replica().startAsReplicaOf(primary);
        writeToSpool(primary, replica, 160);
        replica.text("CONFIG", "SET", "min-free-disk-bytes", 1L << 50);
        try (RespClient client = primary.connect()) {
            for (int i = 0; i < 9; i++) { // past the next check, but within the primary's limit
                write(client);
            }
        }
        replica.awaitInfo("link_waits_for_disk_bytes:", "link_spooled_bytes:0", "link_full_failures:0");
    }

    /** Lets two resyncs over one connection fail, and returns the health of the replica. */
    private String failTwice(Node primary, Node replica) throws IOException {
        for (int failures = 1; failures <= 2; failures++) {
            Await.await("the snapshot is loaded", installs::hasQueuedThreads);
            try (RespClient client = primary.connect()) {
                Await.await("the primary closes the link", () -> {
                    write(client);
                    return primary.field("connected_slaves").equals("0");
                });
            }
            installs.release();
            replica.awaitInfo("link_full_failures:" + failures, "link_full_dual_channel:0");
        }
        replica.awaitReply("code=full_resync_fails", "INFO", "health");
        String health = replica.text("INFO", "health");
        assertTrue(health.contains("CONFIG SET client-output-buffer-limit"), health);
        return health;
    }

    private void assertRecovers(Node primary, Node replica) throws IOException {
        installs.release(ALWAYS);
        primary.text("CLIENT", "KILL", "TYPE", "replica");
        replica.text("REPLICAOF", "127.0.0.1", primary.port()); // ends the delay
        assertEqualData(primary, replica);
        assertFalse(replica.text("INFO", "health").contains("full_resync_fails"));
    }

    @ParameterizedTest
    @MethodSource("primaries")
    void repeatedFailureNamesTheMissingSetting(PeerServer server) throws IOException {
        String setting = isValkey(server) ? "dual-channel-replication-enabled" : "repl-diskless-sync";
        Node primary = fill(primary(server).with("--" + setting, "no").start());
        Node replica = replica().startAsReplicaOf(primary);
        String health = failTwice(primary, replica);
        assertTrue(health.contains("CONFIG SET " + setting + " yes"), health);
        primary.text("CONFIG", "SET", setting, "yes");
        assertRecovers(primary, replica);
    }

    @Test
    void repeatedFailureNamesTheMissingPermission() throws IOException {
        Node primary = fill(primary(PeerServer.VALKEY_9_1).start());
        primary.text("ACL", "SETUSER", "copy", "on", ">secret", "+psync", "+replconf", "+ping");
        Node replica = replica("--masteruser", "copy", "--masterauth", "secret").startAsReplicaOf(primary);
        String health = failTwice(primary, replica);
        assertTrue(health.contains("ACL SETUSER copy +sync"), health);
        primary.text("ACL", "SETUSER", "copy", "+sync");
        assertRecovers(primary, replica);
    }
}
