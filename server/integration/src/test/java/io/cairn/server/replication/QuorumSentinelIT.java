package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a real Sentinel loses no acknowledged write although the replica with the best priority lacks one. With
 * N = 1 that replica has missed the write, and with N = 2 its directory was emptied. The test starts the failover
 * itself, so that it does not depend on timeouts.
 */
class QuorumSentinelIT {
    @TempDir
    private Path path;

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void keepsAWriteThatThePreferredReplicaLacks(int acks) throws Exception {
        try (RestartableNode primary = new RestartableNode(path.resolve("primary"), acks);
                RestartableNode preferred = new RestartableNode(path.resolve("one"), acks, "--replica-priority", "1");
                RestartableNode other = new RestartableNode(path.resolve("two"), acks)) {
            primary.start();
            preferred.startAsReplicaOf(primary);
            other.startAsReplicaOf(primary);
            primary.awaitCounting(2);
            preferred.awaitInfo("quorum_members:3");
            int port = FreePort.find();
            Process process = startSentinel(port, primary.port());
            try (RespClient sentinel = connect(port)) {
                awaitReplicas(sentinel);
                if (acks == 1) {
                    preferred.stop();
                }
                assertEquals("OK", primary.call("SET", "key", "acknowledged"));
                primary.stop();
                if (acks == 2) {
                    preferred.stop();
                    preferred.directory(path.resolve("empty"));
                }
                preferred.startAsReplicaOf(primary);
                await(
                        "Sentinel has reconnected",
                        () -> preferred.text("CLIENT", "LIST").contains("-cmd"));
                await("Sentinel starts a failover", () -> "OK".equals(sentinel.call("SENTINEL", "FAILOVER", "group")));
                await("Sentinel has a new primary", () -> primaryPort(sentinel) != primary.port());

                RestartableNode successor = primaryPort(sentinel) == other.port() ? other : preferred;
                if (acks == 2) {
                    primary.startAsReplicaOf(successor);
                }
                successor.awaitCounting(acks);
                assertEquals("acknowledged", successor.text("GET", "key"));
                assertEquals("OK", successor.call("SET", "key", "later"));
            } finally {
                process.destroyForcibly().waitFor();
            }
        }
    }

    @Test
    void replacesAPrimaryWithAFullDiskOnceItsReplicasHaveSpace() throws Exception {
        try (RestartableNode primary = new RestartableNode(path.resolve("primary"), 1);
                RestartableNode one = new RestartableNode(path.resolve("one"), 1);
                RestartableNode two = new RestartableNode(path.resolve("two"), 1)) {
            primary.start();
            one.startAsReplicaOf(primary);
            two.startAsReplicaOf(primary);
            primary.awaitCounting(2);
            assertEquals("OK", primary.call("SET", "key", "acknowledged"));

            // As a replica, this node needs only half of its minimum. As a primary it would be full too.
            long free = Long.parseLong(Await.field(one.text("INFO", "persistence"), "disk_free_bytes"));
            one.call("CONFIG", "SET", "min-free-disk-bytes", free * 4 / 3);
            one.awaitInfo("slave_priority:" + Integer.MAX_VALUE);
            awaitAcknowledged(primary, 2); // The acknowledgement tells the primary.
            primary.call("CONFIG", "SET", "min-free-disk-bytes", 1L << 50);
            try (RespClient asSentinel = new RespClient(primary.port())) {
                asSentinel.succeed("CLIENT", "SETNAME", "sentinel-01234567-cmd");
                await(
                        "the fault has lasted",
                        () -> Long.parseLong(Await.field(primary.text("INFO", "persistence"), "storage_fault_millis"))
                                > 1_500);
                assertEquals("PONG", asSentinel.call("PING"));
                one.call("CONFIG", "SET", "min-free-disk-bytes", 0);
                await("the primary gives way", () -> asSentinel.call("PING") instanceof RespClient.Failure);
                assertEquals("PONG", primary.call("PING"), "other clients are served");
            }

            int port = FreePort.find();
            Process process = startSentinel(port, primary.port());
            try (RespClient sentinel = connect(port)) {
                awaitReplicas(sentinel);
                sentinel.succeed(
                        "SENTINEL",
                        "SET",
                        "group",
                        "down-after-milliseconds",
                        2_000,
                        "parallel-syncs",
                        2,
                        "failover-timeout",
                        10_000);
                await("Sentinel has a primary that accepts writes", () -> {
                    try (RespClient client = new RespClient(primaryPort(sentinel))) {
                        return "OK".equals(client.call("SET", "other", "later"));
                    }
                });
                assertEquals("acknowledged", one.text("GET", "key"));
            } finally {
                process.destroyForcibly().waitFor();
            }
        }
    }

    private static void awaitAcknowledged(RestartableNode primary, long replicas) throws IOException {
        try (RespClient client = new RespClient(primary.port())) {
            client.succeed("SET", "other", "value");
            assertEquals(replicas, client.call("WAIT", replicas, 0));
        }
    }

    private Process startSentinel(int port, int primaryPort) throws IOException {
        Path file = path.resolve("sentinel.conf");
        Files.write(
                file,
                List.of(
                        "port " + port,
                        "bind 127.0.0.1",
                        "dir " + path,
                        "sentinel monitor group 127.0.0.1 " + primaryPort + " 1",
                        "sentinel down-after-milliseconds group 600000"));
        return new ProcessBuilder("redis-server", file.toString(), "--sentinel")
                .redirectErrorStream(true)
                .redirectOutput(path.resolve("sentinel.log").toFile())
                .start();
    }

    private static RespClient connect(int port) throws IOException {
        await("Sentinel listens", () -> {
            try {
                new RespClient(port).close();
                return true;
            } catch (ConnectException e) {
                return false;
            }
        });
        return new RespClient(port);
    }

    private static void awaitReplicas(RespClient sentinel) throws IOException {
        await(
                "Sentinel knows both replicas",
                () -> sentinel.list("SENTINEL", "REPLICAS", "group").size() == 2);
    }

    private static int primaryPort(RespClient sentinel) throws IOException {
        Object port =
                sentinel.list("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "group").get(1);
        return Integer.parseInt(new String((byte[]) port, US_ASCII));
    }
}
