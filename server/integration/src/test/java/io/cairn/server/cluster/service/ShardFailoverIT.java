package io.cairn.server.cluster.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.Main;
import io.cairn.server.cluster.service.LibraryWriter.Observation;
import io.cairn.testing.Processes;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.JavaCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the primary of three server processes with SIGKILL and SIGTERM while Jedis and Lettuce write. The clients
 * must resume by themselves, and no acknowledged write may be lost.
 *
 * <p>It also logs the longest pause between two acknowledged writes in each failover. {@code -Dcairn.failovers=N} sets
 * the number of failovers per signal, and adds ioredis, which needs Node.js.
 */
class ShardFailoverIT {
    private static final Logger LOG = LoggerFactory.getLogger(ShardFailoverIT.class);
    private static final int FAILOVERS = Integer.getInteger("cairn.failovers", 1);
    private static final int TIMEOUT_MILLIS = 2_000;
    private static final int WRITES = 100;
    private static final int HANDOVER_ATTEMPTS = 3;

    @TempDir
    Path directory;

    private final List<Node> nodes = new ArrayList<>();
    private final List<LibraryWriter> writers = new ArrayList<>();
    private final Map<String, List<Observation>> observations = new TreeMap<>();

    /** A server process, which keeps its ports and its data across restarts. */
    private final class Node {
        final int port = FreePort.find();
        final int busPort = FreePort.find();
        final Path log = directory.resolve(port + ".log");
        Process process;

        Node() throws IOException {
            start();
        }

        void start() throws IOException {
            List<String> directives = new ArrayList<>(List.of("--bind", "127.0.0.1", "--port", "" + port));
            directives.addAll(List.of("--dir", directory.resolve("" + port).toString(), "--min-replicas-to-ack", "1"));
            directives.addAll(List.of("--cluster-enabled", "yes", "--cluster-port", "" + busPort));
            directives.addAll(List.of("--cluster-node-timeout", "" + TIMEOUT_MILLIS, "--min-free-disk-bytes", "0"));
            process = new ProcessBuilder(JavaCommand.of(List.of(), Main.class.getName(), directives))
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                    .start();
        }

        /** Returns the reply as text, or the reason why there is none. */
        String call(Object... command) {
            try (RespClient client = new RespClient(port)) {
                Object reply = client.call(command);
                return reply instanceof byte[] text ? new String(text, StandardCharsets.UTF_8) : String.valueOf(reply);
            } catch (IOException e) {
                return e.toString();
            }
        }

        void awaitReply(String part, Object... command) throws IOException {
            await(
                    List.of(command) + " returns " + part + " on " + port,
                    () -> call(command).contains(part));
        }

        boolean isPrimary() {
            return process.isAlive() && call("CLUSTER", "NODES").contains("myself,master");
        }
    }

    @AfterEach
    void stop() {
        writers.forEach(LibraryWriter::close);
        nodes.forEach(node -> Processes.kill(node.process));
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void clientsResumeAndLoseNoAcknowledgedWrite() throws IOException {
        createCluster();
        List<Integer> ports = nodes.stream().map(node -> node.port).toList();
        if (System.getProperty("cairn.failovers") != null) {
            writers.add(LibraryWriter.ioredis(ports, directory));
        }
        writers.add(LibraryWriter.jedis(ports));
        writers.add(LibraryWriter.lettuce(ports));
        for (int round = 0; round < FAILOVERS; round++) {
            terminatePrimary();
            Node primary = awaitSteadyState();
            Processes.kill(primary.process);
            observe("SIGKILL");
            primary.start();
        }
        awaitSteadyState();
        writers.forEach(LibraryWriter::close);
        for (LibraryWriter writer : writers) {
            Set<String> stored = members(writer.name);
            assertEquals(
                    List.of(),
                    LongStream.range(0, writer.acknowledged())
                            .mapToObj(Long::toString)
                            .filter(value -> !stored.contains(value))
                            .toList(),
                    "lost writes of " + writer.name);
        }
        observations.forEach(ShardFailoverIT::report);
    }

    /** Failure detection is off meanwhile, so only a handover can replace it. That times out if the machine stalls. */
    private void terminatePrimary() throws IOException {
        boolean isReplaced = false;
        for (int attempt = 0; !isReplaced; attempt++) {
            assertTrue(attempt < HANDOVER_ATTEMPTS, this::logs);
            setNodeTimeout(600_000);
            Node primary = awaitSteadyState();
            primary.process.destroy();
            assertEquals(0, primary.process.onExit().join().exitValue(), this::logs);
            isReplaced = nodes.stream().anyMatch(Node::isPrimary);
            if (isReplaced) {
                observe("SIGTERM");
            }
            primary.start();
            setNodeTimeout(TIMEOUT_MILLIS);
        }
    }

    private void setNodeTimeout(int millis) throws IOException {
        for (Node node : nodes) {
            node.awaitReply("OK", "CONFIG", "SET", "cluster-node-timeout", millis);
        }
    }

    private void createCluster() throws IOException {
        for (int i = 0; i < 3; i++) {
            nodes.add(new Node());
        }
        Node first = nodes.get(0);
        first.awaitReply("OK", "CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
        String id = first.call("CLUSTER", "MYID");
        for (Node replica : nodes.subList(1, 3)) {
            await("a handshake", () -> {
                replica.call("CLUSTER", "MEET", "127.0.0.1", first.port, first.busPort);
                return first.call("CLUSTER", "NODES").contains(replica.call("CLUSTER", "MYID"))
                        && replica.call("CLUSTER", "REPLICATE", id).equals("OK");
            });
        }
        awaitSteadyState();
    }

    /** Waits until the shard is complete and all clients write, and returns its primary. */
    private Node awaitSteadyState() throws IOException {
        Node[] primary = new Node[1];
        await("a primary with two replicas that know each other", () -> {
            List<Node> primaries = nodes.stream().filter(Node::isPrimary).toList();
            primary[0] = primaries.size() == 1 ? primaries.get(0) : null;
            return primary[0] != null
                    && primary[0].call("INFO", "replication").contains("counting_replicas:2")
                    && nodes.stream().allMatch(ShardFailoverIT::isSettled);
        });
        awaitWrites();
        writers.forEach(LibraryWriter::observe);
        return primary[0];
    }

    private static boolean isSettled(Node node) {
        String info = node.call("CLUSTER", "INFO");
        String view = node.call("CLUSTER", "NODES");
        return info.contains("cluster_state:ok")
                && info.contains("cluster_failover_voters:members")
                && view.lines().filter(line -> line.contains("slave")).count() == 2
                && !view.contains("disconnected");
    }

    private void awaitWrites() throws IOException {
        List<Long> before = writers.stream().map(LibraryWriter::acknowledged).toList();
        for (int i = 0; i < writers.size(); i++) {
            LibraryWriter writer = writers.get(i);
            long wanted = before.get(i) + WRITES;
            await(writer.name + " writes", () -> writer.acknowledged() >= wanted);
        }
    }

    private void observe(String signal) throws IOException {
        awaitWrites();
        for (LibraryWriter writer : writers) {
            observations
                    .computeIfAbsent("signal=" + signal + " client=" + writer.name, key -> new ArrayList<>())
                    .add(writer.observe());
        }
    }

    private static void report(String what, List<Observation> seen) {
        List<Long> pauses =
                seen.stream().map(Observation::longestPauseMillis).sorted().toList();
        List<String> errors =
                seen.stream().flatMap(each -> each.errors().stream()).toList();
        LOG.warn(
                "pause of writes {} failovers={} median_ms={} max_ms={} errors={} first_error={}",
                what,
                pauses.size(),
                pauses.get(pauses.size() / 2),
                pauses.get(pauses.size() - 1),
                errors.size(),
                errors.stream().findFirst().orElse("none"));
    }

    private Set<String> members(String key) throws IOException {
        List<Object> found = new ArrayList<>();
        await("a primary returns the set", () -> {
            for (Node node : nodes) {
                try (RespClient client = new RespClient(node.port)) {
                    if (client.call("SMEMBERS", key) instanceof List<?> values) {
                        found.addAll(values);
                        return true;
                    }
                }
            }
            return false;
        });
        return found.stream()
                .map(value -> new String((byte[]) value, StandardCharsets.UTF_8))
                .collect(Collectors.toSet());
    }

    private void await(String what, Await.Condition condition) throws IOException {
        Await.await(() -> what + logs(), condition);
    }

    private String logs() {
        StringBuilder text = new StringBuilder();
        for (Node node : nodes) {
            try {
                text.append("\nnode ").append(node.port).append(":\n").append(Files.readString(node.log));
            } catch (IOException e) {
                text.append(e);
            }
        }
        return text.toString();
    }
}
