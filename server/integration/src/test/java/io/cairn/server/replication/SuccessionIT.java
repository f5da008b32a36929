package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.Main;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.JavaCommand;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that SHUTDOWN FAILOVER promotes a replica long before failure detection would. */
final class SuccessionIT {
    private static final String TIMEOUT_MILLIS = "600000";
    private static final String PATIENCE_SECONDS = "600"; // with a replica that is to take over

    @TempDir
    Path directory;

    /** A node of the cluster, of ours or a real one. */
    private record Node(Closeable server, int port, int busPort, RawClient client) implements AutoCloseable {
        @Override
        public void close() throws IOException {
            client.close();
            server.close();
        }

        String id() throws IOException {
            return client.call("CLUSTER", "MYID").split("\r\n")[1];
        }

        boolean knowsAsReplica(String id) throws IOException {
            return client.call("CLUSTER", "NODES")
                    .lines()
                    .anyMatch(line -> line.startsWith(id) && line.contains("slave"));
        }
    }

    private Node node(String kind) throws Exception {
        return switch (kind) {
            case "valkey" -> valkey();
            case "process" -> process();
            default -> ours();
        };
    }

    /** A process of its own, for which a signal is as good as SHUTDOWN FAILOVER. */
    private Node process() throws Exception {
        int port = FreePort.find();
        int busPort = FreePort.find();
        Process process = new ProcessBuilder(JavaCommand.of(
                        List.of(),
                        Main.class.getName(),
                        List.of(
                                "--port",
                                Integer.toString(port),
                                "--bind",
                                "127.0.0.1",
                                "--dir",
                                directory.resolve("data").toString(),
                                "--cluster-enabled",
                                "yes",
                                "--cluster-port",
                                Integer.toString(busPort),
                                "--cluster-node-timeout",
                                TIMEOUT_MILLIS,
                                "--shutdown-timeout",
                                PATIENCE_SECONDS,
                                "--shutdown-on-sigterm",
                                "failover")))
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile())
                .start();
        await("the process serves", () -> {
            try (RawClient client = new RawClient(port)) {
                return client.call("PING").equals("+PONG\r\n");
            } catch (ConnectException e) {
                return !process.isAlive();
            }
        });
        Closeable end = () -> {
            process.destroy();
            process.onExit().join();
        };
        return new Node(end, port, busPort, new RawClient(port));
    }

    private Node ours() throws IOException {
        RunningServer server = RunningServer.clusterNode("--shutdown-timeout", PATIENCE_SECONDS);
        return new Node(
                server::close,
                server.port(),
                server.cluster().topology().myself().busPort(),
                server.connect());
    }

    private Node valkey() throws IOException {
        int busPort = FreePort.find();
        RedisProcess server = RedisProcess.start(
                PeerServer.VALKEY_9_1.program(),
                directory,
                "--cluster-enabled",
                "yes",
                "--cluster-port",
                Integer.toString(busPort),
                "--cluster-node-timeout",
                TIMEOUT_MILLIS,
                "--shutdown-timeout",
                PATIENCE_SECONDS,
                "--cluster-config-file",
                "nodes-" + busPort + ".conf");
        return new Node(server::close, server.port(), busPort, new RawClient(server.port()));
    }

    static List<Arguments> pairs() {
        return Tier.rotate(
                2,
                List.of(
                        Arguments.of("valkey", "ours"),
                        Arguments.of("ours", "valkey"),
                        Arguments.of("ours", "ours"),
                        Arguments.of("process", "ours")));
    }

    @ParameterizedTest
    @MethodSource("pairs")
    void shutdownFailoverPromotesAReplica(String from, String to) throws Exception {
        try (Node primary = node(from);
                Node one = ours();
                Node other = ours();
                Node replica = node(to)) {
            primary.client().call("CLUSTER", "ADDSLOTSRANGE", "0", "5000");
            one.client().call("CLUSTER", "ADDSLOTSRANGE", "5001", "10000");
            other.client().call("CLUSTER", "ADDSLOTSRANGE", "10001", "16383");
            List<Node> nodes = List.of(primary, one, other, replica);
            for (int i = 0; i < nodes.size(); i++) { // or an election fails while they find epochs of their own
                nodes.get(i).client().call("CLUSTER", "SET-CONFIG-EPOCH", Integer.toString(i + 1));
            }
            for (Node node : List.of(one, other, replica)) {
                String[] meet = {"CLUSTER", "MEET", "127.0.0.1", "" + primary.port(), "" + primary.busPort()};
                assertEquals("+OK\r\n", node.client().call(meet));
            }
            await(
                    "the replica knows everybody",
                    () -> replica.client().call("CLUSTER", "INFO").contains("cluster_slots_assigned:16384"));
            assertEquals("+OK\r\n", replica.client().call("CLUSTER", "REPLICATE", primary.id()));
            replica.client().await("replication", "master_link_status:up");
            for (Node node : List.of(primary, one, other)) {
                await("everybody knows the replica", () -> node.knowsAsReplica(replica.id()));
            }
            await(
                    "the primary serves",
                    () -> primary.client().call("SET", "b", "1").equals("+OK\r\n"));
            if (from.equals("process")) {
                primary.server().close(); // by SIGTERM
            } else {
                primary.client().send(RawClient.request("SHUTDOWN", "FAILOVER"));
            }
            replica.client().await("replication", "role:master");
            await(
                    "it has what was written",
                    () -> replica.client().call("GET", "b").equals("$1\r\n1\r\n"));
        }
    }
}
