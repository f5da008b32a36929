package io.cairn.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.CapturedLog;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import io.cairn.testing.tls.TestAuthority;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests TLS between Cairn and real servers: replication, cluster nodes and Sentinel. */
class SecurePeersIT {
    private static final int KEYS = 5_000;

    @TempDir
    private Path dir;

    @BeforeEach
    void writeFiles() throws Exception {
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(dir, "server", authority.issue("server"));
    }

    private List<String> directives(int securePort, String... more) {
        List<String> directives = new ArrayList<>(TestAuthority.directives(dir, "server"));
        directives.addAll(List.of("--tls-port", Integer.toString(securePort), "--tls-replication", "yes"));
        directives.addAll(List.of(more));
        return directives;
    }

    private RunningServer cairn(int securePort, String... more) throws IOException {
        List<String> directives = directives(securePort, more);
        directives.addAll(List.of("--port", Integer.toString(FreePort.find())));
        return RunningServer.start(directives.toArray(String[]::new));
    }

    private RedisProcess real(PeerServer peer, int securePort, String... more) throws IOException {
        Path directory = Files.createDirectories(dir.resolve("real-" + securePort));
        return RedisProcess.start(
                peer.program(), directory, directives(securePort, more).toArray(String[]::new));
    }

    private static void fill(RespClient client, String prefix) throws IOException {
        for (int i = 0; i < KEYS; i++) {
            client.send("SET", prefix + i, "value-" + i);
        }
        client.flush();
        for (int i = 0; i < KEYS; i++) {
            client.receive();
        }
    }

    /** The number is told apart from the offset. */
    private static void awaitKeys(int count, RespClient client) throws IOException {
        Await.await(count + " keys", () -> Long.valueOf(count).equals(client.call("DBSIZE")));
    }

    @ParameterizedTest
    @EnumSource
    @RotatedArguments(oneIn = 2)
    void feedsARealReplicaAndFollowsARealPrimary(PeerServer peer) throws Exception {
        int ownPort = FreePort.find();
        int realPort = FreePort.find();
        try (RunningServer own = cairn(ownPort);
                RedisProcess real = real(peer, realPort);
                RespClient ownClient = new RespClient(own.port());
                RespClient realClient = real.client()) {
            fill(ownClient, "before-");
            realClient.succeed("REPLICAOF", "127.0.0.1", ownPort);
            Await.awaitInfo(realClient, "master_link_status:up");
            fill(ownClient, "after-");
            Await.awaitInSync(ownClient, realClient);
            awaitKeys(2 * KEYS, realClient);

            realClient.succeed("REPLICAOF", "NO", "ONE");
            ownClient.succeed("REPLICAOF", "127.0.0.1", realPort);
            Await.awaitInfo(ownClient, "master_link_status:up");
            fill(realClient, "later-");
            Await.awaitInSync(realClient, ownClient);
            awaitKeys(3 * KEYS, ownClient);
            assertTrue(realClient.text("INFO", "replication").contains("port=" + ownPort));
        }
    }

    /** A replica that expects TLS says so of a primary that has none, and goes on when it has. */
    @Test
    void reportsAPrimaryWithoutTls() throws Exception {
        int port = FreePort.find();
        try (RunningServer primary = RunningServer.start();
                RunningServer replica = cairn(port);
                RespClient client = new RespClient(replica.port());
                CapturedLog log = new CapturedLog("io.cairn.server.tls")) {
            client.succeed("REPLICAOF", "127.0.0.1", primary.port());
            log.await("the peer does not use TLS");
            client.succeed("CONFIG", "SET", "tls-replication", "no");
            Await.awaitInfo(client, "master_link_status:up");
        }
    }

    @Test
    void isANodeOfAClusterWithTls() throws Exception {
        int[] ports = {FreePort.find(), FreePort.find(), FreePort.find()};
        int[] busPorts = {FreePort.find(), FreePort.find(), FreePort.find()};
        List<List<String>> more = new ArrayList<>();
        for (int busPort : busPorts) {
            more.add(List.of(
                    "--cluster-enabled",
                    "yes",
                    "--tls-cluster",
                    "yes",
                    "--cluster-port",
                    Integer.toString(busPort),
                    "--cluster-node-timeout",
                    "600000"));
        }
        try (RunningServer first = cairn(ports[0], more.get(0).toArray(String[]::new));
                RunningServer second = cairn(ports[1], more.get(1).toArray(String[]::new));
                RedisProcess third =
                        real(PeerServer.REDIS_8_6, ports[2], more.get(2).toArray(String[]::new));
                RespClient one = new RespClient(first.port());
                RespClient two = new RespClient(second.port());
                RespClient three = third.client()) {
            one.succeed("CLUSTER", "ADDSLOTSRANGE", 0, 9999);
            two.succeed("CLUSTER", "ADDSLOTSRANGE", 10000, 12999);
            three.succeed("CLUSTER", "ADDSLOTSRANGE", 13000, 16383);
            one.succeed("CLUSTER", "MEET", "127.0.0.1", ports[1], busPorts[1]);
            three.succeed("CLUSTER", "MEET", "127.0.0.1", ports[0], busPorts[0]);
            for (RespClient each : List.of(one, two, three)) {
                Await.awaitText("cluster_state:ok", () -> each.text("CLUSTER", "INFO"));
                Await.awaitText("cluster_known_nodes:3", () -> each.text("CLUSTER", "INFO"));
            }
            redirectsToThePortOfTheSameKind(one, ports[0], second.port(), ports[1], third.port(), ports[2]);
            List<RespClient> nodes = List.of(one, two, three);
            movesASlot(nodes, one, two, ports[1]); // "foo" is in slot 12182, "bar" in 5061
            movesASlot(nodes, one, three, ports[2]);
        }
    }

    private void redirectsToThePortOfTheSameKind(
            RespClient plain, int securePort, int twoPlain, int twoSecure, int threePlain, int threeSecure)
            throws Exception {
        Await.awaitText("127.0.0.1:" + twoPlain, () -> String.valueOf(plain.call("GET", "foo")));
        Await.awaitText("127.0.0.1:" + threePlain, () -> String.valueOf(plain.call("GET", "a")));
        try (SecureClient secure = new SecureClient(securePort, dir, "server")) {
            assertEquals("-MOVED 12182 127.0.0.1:" + twoSecure, secure.call("GET foo"));
            assertEquals("-MOVED 15495 127.0.0.1:" + threeSecure, secure.call("GET a"));
        }
    }

    /** There and back. */
    private static void movesASlot(List<RespClient> nodes, RespClient from, RespClient to, int toPort)
            throws IOException {
        awaitStableEpochs(nodes);
        String fromId = from.text("CLUSTER", "MYID");
        String toId = to.text("CLUSTER", "MYID");
        from.succeed("SET", "bar", "x".repeat(200_000));
        to.succeed("CLUSTER", "SETSLOT", 5061, "IMPORTING", fromId);
        from.succeed("CLUSTER", "SETSLOT", 5061, "MIGRATING", toId);
        from.succeed("MIGRATE", "127.0.0.1", toPort, "bar", 0, 60_000);
        to.succeed("CLUSTER", "SETSLOT", 5061, "NODE", toId);
        from.succeed("CLUSTER", "SETSLOT", 5061, "NODE", toId);
        assertEquals("x".repeat(200_000), to.text("GET", "bar"));
        to.succeed("DEL", "bar");
        awaitStableEpochs(nodes);
        from.succeed("CLUSTER", "SETSLOT", 5061, "IMPORTING", toId);
        to.succeed("CLUSTER", "SETSLOT", 5061, "MIGRATING", fromId);
        from.succeed("CLUSTER", "SETSLOT", 5061, "NODE", fromId);
        to.succeed("CLUSTER", "SETSLOT", 5061, "NODE", fromId);
    }

    /** A node must know all config epochs when it claims a slot, or a delayed message can override its claim. */
    private static void awaitStableEpochs(List<RespClient> nodes) throws IOException {
        Await.await("all nodes know the same distinct config epochs", () -> {
            Map<String, String> epochs = configEpochs(nodes.get(0));
            for (RespClient node : nodes) {
                if (!configEpochs(node).equals(epochs)) {
                    return false;
                }
            }
            return Set.copyOf(epochs.values()).size() == nodes.size();
        });
    }

    private static Map<String, String> configEpochs(RespClient node) throws IOException {
        Map<String, String> epochs = new HashMap<>();
        for (String line : node.text("CLUSTER", "NODES").lines().toList()) {
            String[] fields = line.split(" ", -1);
            epochs.put(fields[0], fields[6]);
        }
        return epochs;
    }

    @Test
    @Tag("full")
    void failsOverThroughASentinelWithTls() throws Exception {
        int[] ports = {FreePort.find(), FreePort.find()};
        int sentinelPort = FreePort.find();
        Path directory = Files.createDirectory(dir.resolve("sentinel"));
        Path file = directory.resolve("sentinel.conf");
        StringBuilder text = new StringBuilder("port " + sentinelPort + "\nbind 127.0.0.1\ndir " + directory + "\n");
        List<String> certificates = TestAuthority.directives(dir, "server");
        for (int i = 0; i < certificates.size(); i += 2) {
            text.append(certificates.get(i).substring(2))
                    .append(' ')
                    .append(certificates.get(i + 1))
                    .append('\n');
        }
        text.append("tls-port ").append(FreePort.find()).append("\ntls-replication yes\n");
        text.append("sentinel monitor pair 127.0.0.1 ").append(ports[0]).append(" 1\n");
        Files.writeString(file, text);
        try (RunningServer first = cairn(ports[0]);
                RunningServer second = cairn(ports[1], "--replicaof", "127.0.0.1 " + ports[0])) {
            try (RespClient one = new RespClient(first.port());
                    RespClient two = new RespClient(second.port())) {
                fill(one, "key-");
                Await.awaitInSync(one, two);
            }
            Process sentinel = new ProcessBuilder("redis-server", file.toString(), "--sentinel")
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve("log").toFile())
                    .start();
            try {
                Await.await("Sentinel has found the replica", () -> {
                    try (RespClient client = new RespClient(sentinelPort)) {
                        return String.valueOf(client.call("SENTINEL", "FAILOVER", "pair"))
                                .equals("OK");
                    } catch (IOException e) {
                        return false;
                    }
                });
                Await.awaitText("role:master", () -> replication(second));
                Await.awaitText("master_port:" + ports[1], () -> replication(first));
                Await.awaitInSync(() -> replication(second), () -> replication(first));
            } finally {
                sentinel.destroyForcibly().waitFor();
            }
        } catch (AssertionError e) {
            throw new AssertionError(
                    e.getMessage() + "\n" + Files.readString(directory.resolve("log"), StandardCharsets.UTF_8), e);
        }
    }

    /** Sentinel ends the connections of clients. */
    private static String replication(RunningServer server) throws IOException {
        try (RespClient client = new RespClient(server.port())) {
            return client.text("INFO", "replication");
        } catch (EOFException e) {
            return "";
        }
    }
}
