package io.cairn.server.cluster.service;

import static io.cairn.testing.peer.Await.await;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of in-process nodes with {@code min-replicas-to-ack 1}, and of real servers. The node timeout is long
 * until {@link #detectFailures} is called.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class SynchronousCluster implements AutoCloseable {
    private final Path directory;
    private final List<Node> nodes = new ArrayList<>();
    private String timeoutMillis = "30000";

    /** A node, which keeps its ports and its data across restarts. */
    final class Node {
        private final int busPort = FreePort.find();
        private final Path data = Files.createDirectory(directory.resolve("node-" + busPort));
        private final int port;
        private @Nullable RunningServer server;
        private @Nullable RedisProcess process;
        final String id;

        private Node(@Nullable PeerServer program) throws IOException {
            nodes.add(this);
            if (program == null) {
                port = FreePort.find();
                start();
            } else {
                process = RedisProcess.start(
                        program.program(),
                        data,
                        "--cluster-enabled",
                        "yes",
                        "--cluster-port",
                        Integer.toString(busPort),
                        "--cluster-node-timeout",
                        timeoutMillis);
                port = process.port();
            }
            id = call("CLUSTER", "MYID");
        }

        void start() throws IOException {
            List<String> directives = new ArrayList<>(List.of("--dir", data.toString(), "--min-replicas-to-ack", "1"));
            directives.addAll(List.of("--port", Integer.toString(port), "--cluster-port", Integer.toString(busPort)));
            directives.addAll(List.of("--cluster-node-timeout", timeoutMillis, "--min-replicas-max-lag", "600"));
            directives.addAll(
                    List.of("--min-replicas-ack-timeout", "600000", "--cluster-allow-replica-migration", "no"));
            server = RunningServer.clusterNode(directives.toArray(String[]::new));
        }

        void stop() throws IOException {
            if (server != null) {
                server.close();
                server = null;
            }
            if (process != null) {
                process.close();
                process = null;
            }
        }

        /** Keeps a Cairn replica from logging anything until the result is closed. It stays connected. */
        AutoCloseable stall() throws InterruptedException {
            CountDownLatch stalled = new CountDownLatch(1);
            CompletableFuture<Void> released = new CompletableFuture<>();
            EngineContext context = server().context();
            Thread holder = new Thread(
                    () -> context.exclusively(() -> {
                        stalled.countDown();
                        released.join();
                    }),
                    "stall");
            holder.start();
            stalled.await();
            return () -> {
                released.complete(null);
                holder.join();
            };
        }

        private boolean isUp() {
            return server != null || process != null;
        }

        RunningServer server() {
            return Objects.requireNonNull(server);
        }

        int port() {
            return port;
        }

        /** Returns the reply as text, also if it is an error. */
        String call(Object... command) throws IOException {
            try (RespClient client = new RespClient(port)) {
                return text(client.call(command));
            }
        }

        void awaitReply(String part, Object... command) throws IOException {
            String[] last = {""};
            await(() -> List.of(command) + " returns " + part + ", not " + last[0], () -> {
                last[0] = call(command);
                return last[0].contains(part);
            });
        }
    }

    SynchronousCluster(Path directory) {
        this.directory = directory;
    }

    private static String text(@Nullable Object reply) {
        if (reply instanceof List<?> parts) {
            return parts.stream().map(SynchronousCluster::text).toList().toString();
        }
        return reply instanceof byte[] bytes ? new String(bytes, StandardCharsets.UTF_8) : String.valueOf(reply);
    }

    /** Starts a node: Cairn if {@code program} is null. */
    Node add(@Nullable PeerServer program) throws IOException {
        return new Node(program);
    }

    /** Divides the slots among the primaries, and waits until all nodes know each other. */
    void join(Node... primaries) throws IOException {
        for (int i = 0; i < primaries.length; i++) {
            int from = i * 16_384 / primaries.length;
            primaries[i].call("CLUSTER", "ADDSLOTSRANGE", from, (i + 1) * 16_384 / primaries.length - 1);
        }
        for (int i = 0; i < nodes.size(); i++) {
            nodes.get(i).call("CLUSTER", "SET-CONFIG-EPOCH", i + 1);
        }
        for (int i = 0; i < nodes.size(); i++) {
            for (Node other : nodes.subList(0, i)) {
                nodes.get(i).call("CLUSTER", "MEET", "127.0.0.1", other.port, other.busPort);
            }
        }
        for (Node node : nodes) {
            for (Node other : nodes) {
                node.awaitReply(other.id, "CLUSTER", "NODES");
            }
            node.awaitReply("cluster_state:ok", "CLUSTER", "INFO");
        }
    }

    /** Adds replicas to a primary, and waits until they are members of its quorum and every node knows them. */
    void replicate(Node primary, Node... replicas) throws IOException {
        for (Node replica : replicas) {
            replica.awaitReply("OK", "CLUSTER", "REPLICATE", primary.id);
        }
        for (Node replica : replicas) {
            replica.awaitReply("quorum_members:" + (replicas.length + 1), "INFO", "replication");
            for (Node node : nodes) {
                node.awaitReply(replica.id, "CLUSTER", "REPLICAS", primary.id);
            }
        }
        primary.awaitReply("quorum_changing:0", "INFO", "replication");
    }

    /** Shortens the node timeout, also for nodes that start later. */
    void detectFailures() throws IOException {
        timeoutMillis = "1000";
        for (Node node : nodes) {
            if (node.isUp()) {
                node.call("CONFIG", "SET", "cluster-node-timeout", timeoutMillis);
            }
        }
    }

    @Override
    public void close() throws IOException {
        for (Node node : nodes) {
            node.stop();
        }
    }
}
