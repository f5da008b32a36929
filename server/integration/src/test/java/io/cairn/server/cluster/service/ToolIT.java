package io.cairn.server.cluster.service;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.Topology;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Uses {@code redis-cli --cluster} to create a Cairn cluster, reshard it, fix it, and add and remove nodes, without
 * losing keys.
 *
 * <p>Operations that the tool rejects while the topology is still propagating are retried.
 */
class ToolIT {
    private static final int KEYS = 500;
    private static final String HOST = "127.0.0.1:";

    private final List<RunningServer> nodes = new ArrayList<>();
    private final Map<Integer, RespClient> clients = new HashMap<>();

    @TempDir
    private Path directory;

    @AfterEach
    void stop() throws IOException {
        for (RespClient client : clients.values()) {
            client.close();
        }
        for (RunningServer node : nodes) {
            node.close();
        }
    }

    private record Result(int status, String output) {}

    private RunningServer node() throws IOException {
        String busPort = Integer.toString(FreePort.find());
        RunningServer node = RunningServer.start(
                "--cluster-enabled", "yes", "--cluster-port", busPort, "--cluster-node-timeout", "30000");
        nodes.add(node);
        return node;
    }

    private static String address(RunningServer node) {
        return HOST + node.port();
    }

    private static String id(RunningServer node) {
        return node.cluster().topology().myself().id();
    }

    private Result tool(String... words) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("redis-cli", "--cluster"));
        command.addAll(List.of(words));
        Path output = directory.resolve("output");
        Path answers =
                Files.writeString(directory.resolve("answers"), "yes\nyes\nyes\n"); // fix asks, --cluster-yes or not
        Process process = new ProcessBuilder(command)
                .redirectInput(answers.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        boolean isOver = process.waitFor(3, TimeUnit.MINUTES);
        if (!isOver) {
            process.destroyForcibly().waitFor();
        }
        String text = Files.readString(output);
        assertTrue(isOver, () -> "does not end: " + String.join(" ", command) + "\n" + text);
        return new Result(process.exitValue(), text);
    }

    /** Has the tool do it, again where it was refused, and waits until all nodes agree. */
    private void succeed(String... words) throws IOException, InterruptedException {
        awaitSuccess(words);
        awaitAgreement();
    }

    private void awaitAgreement() throws IOException, InterruptedException {
        awaitSuccess("check", address(nodes.get(0)));
    }

    private void awaitSuccess(String... words) throws IOException, InterruptedException {
        Result[] last = new Result[1];
        await(() -> String.join(" ", words) + "\n" + last[0], () -> {
            last[0] = tool(words);
            return last[0].status() == 0;
        });
    }

    /** Sends a command about a key to the node that has it. */
    private Object call(String... words) throws IOException {
        int port = nodes.get(0).port();
        while (true) {
            Object reply = client(port).call((Object[]) words);
            if (!(reply instanceof RespClient.Failure failure)) {
                return reply;
            }
            assertTrue(failure.message().startsWith("MOVED "), failure.message());
            port = Integer.parseInt(failure.message().replaceFirst(".*:", ""));
        }
    }

    private RespClient client(int port) throws IOException {
        RespClient client = clients.get(port);
        if (client == null) {
            client = new RespClient(port);
            clients.put(port, client);
        }
        return client;
    }

    private void assertAllKeysAreThere() throws IOException {
        for (int i = 0; i < KEYS; i++) {
            assertEquals("north " + i, new String((byte[]) call("GET", "trail:" + i), StandardCharsets.UTF_8));
        }
        long keys = 0;
        for (RunningServer node : nodes) {
            if (slots(node) > 0) {
                keys += (Long) client(node.port()).succeed("DBSIZE");
            }
        }
        assertEquals(KEYS, keys, "each key on one node");
    }

    /** As the first node sees it, which the tool asks. */
    private int slots(RunningServer node) {
        Topology seen = nodes.get(0).cluster().topology();
        ClusterNode owner = seen.node(id(node));
        return (int) IntStream.range(0, Topology.SLOTS)
                .filter(slot -> owner != null && owner.equals(seen.owner(slot)))
                .count();
    }

    private RunningServer owner(int slot) {
        ClusterNode owner =
                Objects.requireNonNull(nodes.get(0).cluster().topology().owner(slot));
        return nodes.stream()
                .filter(node -> id(node).equals(owner.id()))
                .findFirst()
                .orElseThrow();
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void createsExpandsRepairsAndShrinksCluster() throws IOException, InterruptedException {
        create();
        for (int i = 0; i < KEYS; i++) {
            assertEquals("OK", call("SET", "trail:" + i, "north " + i));
        }
        reshard();
        fix();
        RunningServer joined = join();
        leave(joined);
    }

    private void create() throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of("create"));
        for (int i = 0; i < 6; i++) {
            words.add(address(node()));
        }
        words.addAll(List.of("--cluster-replicas", "1", "--cluster-yes"));
        Result result = tool(words.toArray(String[]::new));
        assertTrue(result.output().contains("[OK] All 16384 slots covered"), result.output());
        awaitAgreement();
        for (RunningServer node : nodes) {
            await(
                    () -> "the cluster is well",
                    () -> client(node.port()).text("CLUSTER", "INFO").contains("cluster_state:ok"));
        }
        assertEquals(3, nodes.stream().filter(node -> slots(node) > 0).count(), result.output());
    }

    private void reshard() throws IOException, InterruptedException {
        RunningServer from = nodes.get(0);
        RunningServer to = nodes.get(1);
        int before = slots(to);
        String[] move = {"--cluster-from", id(from), "--cluster-to", id(to), "--cluster-slots", "100", "--cluster-yes"};
        List<String> words = new ArrayList<>(List.of("reshard", address(from)));
        words.addAll(List.of(move));
        succeed(words.toArray(String[]::new));
        assertTrue(slots(to) >= before + 100, "slots have moved");
        assertAllKeysAreThere();

        succeed("rebalance", address(from), "--cluster-threshold", "1");
        assertTrue(slots(to) < before + 100, "slots have moved back");
        assertAllKeysAreThere();
    }

    /** A move that was given up half way, and a slot that nobody has any more. */
    private void fix() throws IOException, InterruptedException {
        String open = String.valueOf(call("CLUSTER", "KEYSLOT", "trail:0"));
        RunningServer from = owner(Integer.parseInt(open));
        RunningServer to = nodes.get(from == nodes.get(0) ? 1 : 0);
        client(to.port()).succeed("CLUSTER", "SETSLOT", open, "IMPORTING", id(from));
        client(from.port()).succeed("CLUSTER", "SETSLOT", open, "MIGRATING", id(to));
        String lost = String.valueOf(call("CLUSTER", "KEYSLOT", "trail:1"));
        for (RunningServer node : nodes) {
            client(node.port()).call("CLUSTER", "DELSLOTS", lost);
        }
        Result found = tool("check", address(from));
        assertTrue(found.status() != 0, found.output());
        Result[] last = new Result[1];
        await(
                () -> "fix\n" + last[0],
                () -> { // once a problem: while the cluster is down no key moves
                    last[0] = tool("fix", address(from));
                    return tool("check", address(from)).status() == 0;
                });
        assertAllKeysAreThere();
    }

    private RunningServer join() throws IOException, InterruptedException {
        RunningServer joined = node();
        succeed("add-node", address(joined), address(nodes.get(0)));
        await(
                () -> "all nodes know it", // the tool tells each of them where slots go
                () -> nodes.stream().allMatch(node -> node.cluster().topology().node(id(joined)) != null));
        await(
                () -> "the new one takes keys: it waits for two seconds, since it might have a successor",
                () -> client(joined.port()).text("CLUSTER", "INFO").contains("cluster_state:ok"));
        String light = id(joined) + "=0.02"; // each slot that moves costs time
        succeed("rebalance", address(nodes.get(0)), "--cluster-use-empty-masters", "--cluster-weight", light);
        assertTrue(slots(joined) > 50, "the new node has its share");
        assertAllKeysAreThere();
        return joined;
    }

    private void leave(RunningServer node) throws IOException, InterruptedException {
        String first = address(nodes.get(0));
        Result refused = tool("del-node", first, id(node));
        assertTrue(refused.status() != 0 && refused.output().contains("is not empty"), refused.output());
        succeed("rebalance", first, "--cluster-weight", id(node) + "=0");
        assertEquals(0, slots(node));
        succeed("del-node", first, id(node));
        await(
                () -> "nobody knows it",
                () -> nodes.stream()
                        .filter(other -> other != node)
                        .allMatch(other -> other.cluster().topology().node(id(node)) == null));
        assertAllKeysAreThere();
    }
}
