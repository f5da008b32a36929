package io.cairn.server.crash;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.JavaCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades a shard of three nodes one at a time under writes, from the executable jar of the previous release.
 * {@code -Dcairn.former=JAR} names that jar, which is too large to be part of the sources.
 */
class RollingUpgradeIT {
    private static final String FORMER_JAR = System.getProperty("cairn.former", "");

    @TempDir
    Path directory;

    private final List<Node> nodes = new ArrayList<>();

    private final class Node {
        final int port = FreePort.find();
        final int busPort = FreePort.find();
        final Path data = Files.createDirectory(directory.resolve("node-" + port));
        final Path log = directory.resolve(port + ".log");
        Process process;

        Node() throws IOException {}

        void start(boolean isFormer) throws IOException {
            List<String> directives = List.of(("--bind 127.0.0.1 --port " + port + " --cluster-port " + busPort
                            + " --cluster-enabled yes --min-replicas-to-ack 1 --min-free-disk-bytes 0 --dir .")
                    .split(" "));
            List<String> command = new ArrayList<>();
            if (isFormer) {
                String java =
                        Path.of(System.getProperty("java.home"), "bin", "java").toString();
                command.addAll(List.of(java, "-Xmx256m", "-XX:TieredStopAtLevel=1", "-jar", FORMER_JAR));
                command.addAll(directives);
            } else {
                command.addAll(JavaCommand.of(List.of(), "io.cairn.server.Main", directives));
            }
            process = new ProcessBuilder(command)
                    .directory(data.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
            Await.awaitText("ready to accept connections", () -> Files.readString(log));
        }

        void upgrade() throws IOException {
            process.destroy();
            assertEquals(0, process.onExit().join().exitValue(), Files.readString(log));
            start(false);
        }

        String call(Object... command) throws IOException {
            try (RespClient client = new RespClient(port)) {
                Object reply = client.call(command);
                return reply instanceof byte[] text ? new String(text, StandardCharsets.UTF_8) : String.valueOf(reply);
            }
        }
    }

    @AfterEach
    void stop() {
        nodes.forEach(node -> node.process.destroyForcibly().onExit().join());
    }

    /** Returns the primary once both replicas count. */
    private Node awaitPrimary() throws IOException {
        List<Node> found = new ArrayList<>();
        Await.await("a primary with two replicas", () -> {
            for (Node node : nodes) {
                String info = node.call("INFO", "replication");
                if (info.contains("role:master") && info.contains("counting_replicas:2")) {
                    found.add(node);
                }
            }
            return !found.isEmpty();
        });
        return found.get(0);
    }

    private Node awaitWrites(ShardWriter writer) throws IOException {
        Node primary = awaitPrimary();
        int replicaPort = nodes.get(nodes.get(0) == primary ? 1 : 0).port;
        long before = writer.acknowledgedWithout(replicaPort);
        Await.await("more writes", () -> writer.acknowledgedWithout(replicaPort) > before + 20);
        return primary;
    }

    @Test
    void losesNoWriteAndNeedsNoFullResync() throws IOException {
        assumeTrue(!FORMER_JAR.isEmpty(), "-Dcairn.former does not name the jar of the previous release");
        List<Object> create = new ArrayList<>(List.of("cluster", "create"));
        for (int i = 0; i < 3; i++) {
            Node node = new Node();
            node.start(true);
            nodes.add(node);
            create.add("127.0.0.1:" + node.port);
        }
        CommandRun.of(create.toArray()).exited(0);

        ShardWriter writer =
                new ShardWriter(nodes.stream().map(node -> node.port).toList());
        try (writer) {
            Node former = awaitWrites(writer);
            List<Node> replicas = nodes.stream().filter(node -> node != former).toList();
            for (Node replica : replicas) {
                replica.upgrade();
                awaitWrites(writer);
            }
            assertEquals("OK", replicas.get(0).call("CLUSTER", "FAILOVER"));
            Await.await("the failover", () -> awaitPrimary() != former);
            Node mixed = awaitWrites(writer);
            String refusal = mixed.call("JSON.SET", "document", "$", "{}");
            assertTrue(refusal.startsWith("Failure"), refusal);
            CommandRun.of("check-replicas", "-p", mixed.port).exited(0);

            former.upgrade();
            Node upgraded = awaitWrites(writer);
            Await.awaitText("OK", () -> upgraded.call("JSON.SET", "document", "$", "{}"));
        }
        Node primary = awaitPrimary();
        try (RespClient client = new RespClient(primary.port)) {
            assertEquals(new BitSet(), writer.missingOn(client));
        }
        CommandRun.of("check-replicas", "-p", primary.port).exited(0);
        for (Node node : nodes) {
            assertEquals("0", Await.field(node.call("INFO", "stats"), "sync_full"));
        }
    }
}
