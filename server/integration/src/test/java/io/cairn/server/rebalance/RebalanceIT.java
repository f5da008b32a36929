package io.cairn.server.rebalance;

import static io.cairn.testing.peer.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.cairn.server.cli.Cairn;
import io.cairn.server.tool.Console;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs {@code cairn rebalance} against a cluster, as an operator would. */
class RebalanceIT {
    private static final int KEYS = 3_000;

    private final List<AutoCloseable> running = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    private record Run(int status, String out, String messages) {}

    private Run tool(Object... args) {
        List<String> all =
                new ArrayList<>(List.of("rebalance", "-p", ports.get(0).toString()));
        Arrays.stream(args).map(Object::toString).forEach(all::add);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        Console console = new Console(new PrintStream(out, true, UTF_8), new PrintStream(messages, true, UTF_8));
        int status = Cairn.run(console, all.toArray(String[]::new));
        return new Run(status, out.toString(UTF_8), messages.toString(UTF_8));
    }

    private String succeed(Object... args) {
        Run run = tool(args);
        assertEquals(0, run.status(), run.toString());
        return run.out();
    }

    private void real(PeerServer program) throws IOException {
        String busPort = Integer.toString(FreePort.find());
        Path dir = Files.createDirectory(directory.resolve("node-" + busPort));
        RedisProcess process = RedisProcess.start(
                program.program(),
                dir,
                "--cluster-enabled",
                "yes",
                "--cluster-port",
                busPort,
                "--cluster-node-timeout",
                "60000");
        running.add(process);
        join(process.port(), busPort);
    }

    private void ours() throws IOException {
        RunningServer server = RunningServer.clusterNode();
        running.add(server);
        join(
                server.port(),
                Integer.toString(server.cluster().topology().myself().busPort()));
    }

    private void join(int port, String busPort) throws IOException {
        ports.add(port);
        try (RespClient first = new RespClient(ports.get(0))) {
            if (ports.size() == 1) {
                first.succeed("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            } else {
                first.succeed("CLUSTER", "MEET", "127.0.0.1", port, busPort);
            }
        }
    }

    private long keys(int node) throws IOException {
        try (RespClient client = new RespClient(ports.get(node))) {
            return (Long) client.succeed("DBSIZE");
        }
    }

    private void awaitWell() throws IOException, InterruptedException {
        for (int port : ports) {
            try (RespClient client = new RespClient(port)) {
                await("all know each other", () -> {
                    String info = client.text("CLUSTER", "INFO");
                    return info.contains("cluster_state:ok") && info.contains("cluster_known_nodes:" + ports.size());
                });
            }
        }
    }

    private void fill() throws IOException {
        try (RespClient client = new RespClient(ports.get(0))) {
            for (int i = 0; i < KEYS; i++) {
                client.succeed("SET", "key:" + i, "v".repeat(i % 300));
            }
        }
    }

    @Test
    @Tag("full")
    void worksIfNodesKeepNoMigrationLog() throws IOException, InterruptedException {
        ours();
        ours();
        awaitWell();
        try (RespClient client = new RespClient(ports.get(0))) {
            client.succeed("CONFIG", "SET", "cluster-slot-migration-log-max-len", 0);
        }
        JsonObject plan = CommandRun.of("rebalance", "-p", ports.get(0), "--json")
                .exited(0)
                .json();
        assertEquals(1, plan.getAsJsonArray("moves").size());
        for (JsonElement primary : plan.getAsJsonArray("primaries")) {
            assertEquals(
                    8192,
                    primary.getAsJsonObject()
                            .getAsJsonObject("after")
                            .get("slots")
                            .getAsDouble(),
                    8192 * 0.02);
        }
        assertTrue(succeed().contains("nothing to move"));
        assertEquals("{\"cancelled_nodes\":0}\n", succeed("--cancel", "--json"));
    }

    static List<String> clusters() {
        return Tier.rotate(1, List.of("ours real ours", "ours ours ours", "real real real"));
    }

    @ParameterizedTest
    @MethodSource("clusters")
    void balancesAndDrains(String nodes) throws IOException, InterruptedException {
        for (String node : nodes.split(" ")) {
            if (node.equals("ours")) {
                ours();
            } else {
                real(PeerServer.VALKEY_9_1);
            }
        }
        awaitWell();
        fill();
        String planned = succeed("--dry-run");
        assertTrue(planned.contains("would move slots"), planned);
        assertEquals(KEYS, keys(0));

        succeed();
        for (int node = 0; node < 3; node++) {
            awaitKeys(node, KEYS / 3.0, KEYS * 0.02);
        }
        assertTrue(succeed().contains("nothing to move"));

        succeed("--by", "bytes", "--drain", "127.0.0.1:" + ports.get(2));
        awaitKeys(0, KEYS / 2.0, KEYS * 0.05);
        await("the remaining nodes have all keys", () -> keys(0) + keys(1) == KEYS);
    }

    /** On both nodes of a migration, DBSIZE may change only after the source has reported success. */
    private void awaitKeys(int node, double expected, double tolerance) throws IOException {
        long[] last = {0};
        await(() -> "node " + node + " has about " + expected + " keys, not " + last[0], () -> {
            last[0] = keys(node);
            return Math.abs((double) last[0] - expected) <= tolerance;
        });
    }

    @Test
    void suggestsRedisCliIfNodesLackAtomicSlotMigration() throws IOException, InterruptedException {
        real(PeerServer.INSTALLED);
        real(PeerServer.INSTALLED);
        awaitWell();
        Run run = tool();
        assertEquals(1, run.status(), run.toString());
        assertTrue(run.messages().contains("redis-cli --cluster rebalance 127.0.0.1:"), run.messages());
    }

    @Test
    void refusesInvalidRequests() throws IOException, InterruptedException {
        real(PeerServer.INSTALLED);
        awaitWell();
        assertTrue(tool("--drain", "nobody").messages().contains("no primary is called nobody"));
        assertTrue(tool("--drain", "127.0.0.1:" + ports.get(0)).messages().contains("cannot drain all primaries"));
        assertEquals(2, tool("--threshold", "200").status());
        assertEquals(2, tool("--by", "weight").status());
        assertTrue(tool("--cert", "x").messages().contains("go with --tls"));
        try (RespClient client = new RespClient(ports.get(0))) {
            client.succeed("CLUSTER", "DELSLOTS", "7");
        }
        assertTrue(tool().messages().contains("no node owns slot 7: run redis-cli --cluster fix"));
    }
}
