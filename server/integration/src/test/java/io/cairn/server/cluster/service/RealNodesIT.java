package io.cairn.server.cluster.service;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.testing.RotatedArguments;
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
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests a Cairn node in a Redis or Valkey cluster: it joins, wins an election, and casts a deciding vote. */
class RealNodesIT {
    private static final String TIMEOUT = "4000";

    private final List<AutoCloseable> running = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : running) {
            each.close();
        }
    }

    private record Real(RedisProcess process, int busPort) {
        String call(String... args) throws IOException {
            try (RespClient client = process.client()) {
                Object reply = client.call((Object[]) args);
                return reply instanceof byte[] bytes
                        ? new String(bytes, StandardCharsets.UTF_8).strip()
                        : String.valueOf(reply);
            }
        }

        String id() throws IOException {
            return call("CLUSTER", "MYID");
        }
    }

    private Real real(PeerServer program, String... more) throws IOException {
        int busPort = FreePort.find();
        Path dir = Files.createDirectory(directory.resolve("node-" + busPort));
        List<String> settings = new ArrayList<>(List.of(
                "--cluster-enabled",
                "yes",
                "--cluster-port",
                Integer.toString(busPort),
                "--cluster-node-timeout",
                TIMEOUT));
        settings.addAll(List.of(more));
        RedisProcess process = RedisProcess.start(program.program(), dir, settings.toArray(String[]::new));
        running.add(process);
        return new Real(process, busPort);
    }

    private RunningServer ours() throws IOException {
        RunningServer server = RunningServer.clusterNode("--cluster-node-timeout", TIMEOUT);
        running.add(server);
        return server;
    }

    private static BitSet third(int number) {
        BitSet slots = new BitSet();
        slots.set(number * 5461, number == 2 ? Topology.SLOTS : (number + 1) * 5461);
        return slots;
    }

    private static void own(Real node, int third) throws IOException {
        BitSet slots = third(third);
        assertEquals(
                "OK",
                node.call(
                        "CLUSTER",
                        "ADDSLOTSRANGE",
                        Integer.toString(slots.nextSetBit(0)),
                        Integer.toString(slots.length() - 1)));
        node.call("CLUSTER", "SET-CONFIG-EPOCH", Integer.toString(third + 1));
    }

    private static void meet(Real node, Real other) throws IOException {
        node.call(
                "CLUSTER",
                "MEET",
                "127.0.0.1",
                Integer.toString(other.process().port()),
                Integer.toString(other.busPort()));
    }

    private static void awaitWell(ClusterControl cluster, List<Real> nodes) throws IOException, InterruptedException {
        await("our node finds the cluster well", () -> cluster.topology().state() == Topology.State.OK);
        for (Real node : nodes) {
            await(
                    "node finds the cluster well",
                    () -> node.call("CLUSTER", "INFO").contains("cluster_state:ok"));
        }
    }

    @ParameterizedTest
    @MethodSource("io.cairn.testing.peer.PeerServer#ofTier")
    void realNodesElectACairnNode(PeerServer program) throws IOException, InterruptedException {
        List<Real> nodes = List.of(real(program), real(program), real(program));
        for (int i = 0; i < 3; i++) {
            own(nodes.get(i), i);
            meet(nodes.get(0), nodes.get(i));
        }
        RunningServer ours = ours();
        ClusterControl cluster = ours.cluster();
        cluster.meet("127.0.0.1", nodes.get(0).process().port(), nodes.get(0).busPort());
        awaitWell(cluster, nodes);
        await("everybody is known", () -> cluster.topology().nodes().size() == 4);

        String first = nodes.get(0).id();
        await(
                "the key is taken",
                () -> nodes.get(0).call("SET", "{06S}trail", "north").equals("OK")); // slot 0
        cluster.replicate(first);
        await(
                "our node has the key",
                () -> cluster.topology().myself().is(NodeFlag.REPLICA)
                        && ours.context().keyspace().state().keysOf(0) == 1);
        String myId = cluster.topology().myself().id();
        for (Real node : nodes) {
            await("real nodes see a replica", () -> line(node, myId).contains("slave " + first));
        }
        nodes.get(0).process().close();
        await("our node takes over", () -> isOwner(cluster, myId, 0));
        await("a real node agrees", () -> line(nodes.get(1), myId).endsWith("connected 0-5460"));
        awaitWell(cluster, nodes.subList(1, 3));
        assertEquals(1, ours.context().keyspace().state().keysOf(0));
    }

    @ParameterizedTest
    @MethodSource("io.cairn.testing.peer.PeerServer#ofTier")
    @Tag("full")
    void cairnNodeVotesForARealNode(PeerServer program) throws IOException, InterruptedException {
        Real second = real(program);
        Real third = real(program);
        Real replica = real(program);
        RunningServer ours = ours();
        ClusterControl cluster = ours.cluster();
        cluster.setConfigEpoch(1);
        cluster.addSlots(third(0));
        own(second, 1);
        own(third, 2);
        for (Real node : List.of(second, third, replica)) {
            cluster.meet("127.0.0.1", node.process().port(), node.busPort());
        }
        awaitWell(cluster, List.of(second, third, replica));
        String former = third.id();
        await(
                "it becomes a replica",
                () -> replica.call("CLUSTER", "REPLICATE", former).equals("OK"));
        await("it is in step", () -> replica.call("INFO", "replication").contains("master_link_status:up"));
        String successor = replica.id();
        await("our node sees a replica", () -> {
            ClusterNode node = cluster.topology().node(successor);
            return node != null && former.equals(node.primaryId());
        });
        third.process().close(); // two votes of three are needed, and ours is one of two that are left
        await("the real replica takes over", () -> isOwner(cluster, successor, Topology.SLOTS - 1));
        awaitWell(cluster, List.of(second, replica));
    }

    /** In place of their addresses they announce a name, as some charts have them do. */
    @ParameterizedTest
    @EnumSource(names = {"INSTALLED", "VALKEY_9_1"})
    @RotatedArguments(oneIn = 2)
    void realNodesAreReachedByTheirNames(PeerServer program) throws IOException, InterruptedException {
        String[] announced = {"--cluster-announce-ip", "localhost"};
        List<Real> nodes = List.of(real(program, announced), real(program, announced), real(program, announced));
        for (int i = 0; i < 3; i++) {
            own(nodes.get(i), i);
            meet(nodes.get(0), nodes.get(i));
        }
        RunningServer ours = ours();
        ClusterControl cluster = ours.cluster();
        cluster.meet("127.0.0.1", nodes.get(0).process().port(), nodes.get(0).busPort());
        awaitWell(cluster, nodes);
        await(
                "everybody is known by name",
                () -> cluster.topology().nodes().stream()
                                .filter(node -> node.ip().equals("localhost"))
                                .count()
                        == 3);
        await(
                "the key is taken",
                () -> nodes.get(0).call("SET", "{06S}trail", "north").equals("OK")); // slot 0
        cluster.replicate(nodes.get(0).id());
        await("our node has the key", () -> ours.context().keyspace().state().keysOf(0) == 1);
    }

    private static boolean isOwner(ClusterControl cluster, String id, int slot) {
        ClusterNode owner = cluster.topology().owner(slot);
        return owner != null && owner.id().equals(id);
    }

    private static String line(Real node, String id) throws IOException {
        return node.call("CLUSTER", "NODES")
                .lines()
                .filter(line -> line.startsWith(id))
                .findFirst()
                .orElse("");
    }
}
