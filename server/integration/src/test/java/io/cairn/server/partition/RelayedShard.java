package io.cairn.server.partition;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.server.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Three server processes on 127.0.0.1 with {@code linearizable-reads}, and the processes that decide their failovers.
 * All of them reach a server only through its {@link Relay}s, whereas clients connect directly.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class RelayedShard implements AutoCloseable {
    private static final String ADDRESS = "127.0.0.1";
    private static final int MEMBERS = 3;
    private static final long POLL_NANOS = 50_000_000;

    /** Who decides a failover. */
    enum Setup {
        /** One Sentinel of Redis. */
        SENTINEL(0),
        /** The members of the only shard. */
        ONE_SHARD(0),
        /** The primaries of two further shards. */
        THREE_SHARDS(2);

        private final int otherPrimaries;

        Setup(int otherPrimaries) {
            this.otherPrimaries = otherPrimaries;
        }
    }

    /** One server. */
    final class Node {
        final int port = FreePort.find();
        final Host host;
        private final int busPort = FreePort.find();
        private final Relay relay = new Relay(port, false, sender -> isolated == this);
        private final Relay bus = new Relay(busPort, true, this::isCutOffFrom);
        private final Path socket = sockets.resolve(Integer.toString(port));
        private volatile String id = "unknown";

        private Node(boolean isMember) throws IOException {
            Path data = Files.createDirectories(directory.resolve("node" + nodes.size()));
            List<String> lines = new ArrayList<>(List.of("bind " + ADDRESS, "port " + port, "unixsocket " + socket));
            lines.addAll(List.of("dir \"" + data + "\"", "io-threads 2", "disk-threads 2", "min-free-disk-bytes 0"));
            lines.add("replica-announce-port " + relay.port());
            if (isMember) {
                lines.addAll(List.of("min-replicas-to-ack 1", "linearizable-reads yes"));
            }
            if (setup != Setup.SENTINEL) {
                lines.addAll(List.of("cluster-enabled yes", "cluster-node-timeout 1000", "cluster-port " + busPort));
                lines.addAll(
                        List.of("cluster-announce-port " + relay.port(), "cluster-announce-bus-port " + bus.port()));
                // Otherwise the node timeout hides most stale reads, which would leave little to check.
                lines.addAll(List.of("cluster-allow-reads-when-down yes", "cluster-allow-replica-migration no"));
            }
            Path file = Files.write(Path.of(data + ".conf"), lines);
            List<String> command = JavaCommand.of(List.of(), SteppedServer.class.getName(), List.of(file.toString()));
            host = new Host(command, socket, Path.of(data + ".log"));
        }

        private boolean isCutOffFrom(String sender) {
            Node cutOff = isolated;
            return cutOff == this || cutOff != null && cutOff.id.equals(sender);
        }
    }

    private final Setup setup;
    private final Path directory;
    private final Path sockets = Files.createTempDirectory(Path.of("/tmp"), "cairn"); // A socket needs a short path.
    private final List<Node> nodes = new ArrayList<>();
    private @Nullable Host sentinel;
    private volatile @Nullable Node isolated;

    RelayedShard(Setup setup, Path directory) throws IOException {
        this.setup = setup;
        this.directory = directory;
    }

    /** Starts all processes and joins them. */
    void create() throws IOException {
        while (nodes.size() < MEMBERS + setup.otherPrimaries) {
            nodes.add(new Node(nodes.size() < MEMBERS));
        }
        heal();
        if (setup == Setup.SENTINEL) {
            createSentinelGroup();
        } else {
            createCluster();
        }
    }

    private void createSentinelGroup() throws IOException {
        String primaryPort = Integer.toString(nodes.get(0).relay.port());
        for (Node replica : members().subList(1, MEMBERS)) {
            replica.host.await("OK", "REPLICAOF", ADDRESS, primaryPort);
            replica.host.await("OK", "CONFIG", "REWRITE");
        }
        nodes.get(0).host.await("counting_replicas:2", "INFO", "replication");
        Path socket = sockets.resolve("sentinel");
        List<String> lines = List.of(
                "bind " + ADDRESS,
                "port " + FreePort.find(),
                "unixsocket " + socket,
                "dir \"" + directory + "\"",
                "sentinel monitor shard " + ADDRESS + " " + primaryPort + " 1",
                "sentinel down-after-milliseconds shard 1000",
                "sentinel failover-timeout shard 5000",
                "sentinel parallel-syncs shard 2");
        Path file = Files.write(directory.resolve("sentinel.conf"), lines);
        List<String> command = List.of(PeerServer.REDIS_8_6.program(), file.toString(), "--sentinel");
        sentinel = new Host(command, socket, directory.resolve("sentinel.log"));
        sentinel.start();
        // Shorter periods only shorten the test: an old primary is otherwise reconfigured after eight seconds.
        sentinel.await("OK", "SENTINEL", "DEBUG", "PUBLISH-PERIOD", "250", "INFO-PERIOD", "500");
    }

    private void createCluster() throws IOException {
        Node first = nodes.get(0);
        first.host.await("OK", "CLUSTER", "ADDSLOTSRANGE", Integer.toString(setup.otherPrimaries), "16383");
        for (Node node : nodes) {
            await("a node ID", () -> (node.id = node.host.ask("CLUSTER", "MYID")).matches("[0-9a-f]{40}"));
            if (!members().contains(node)) {
                node.host.await("OK", "CLUSTER", "ADDSLOTS", Integer.toString(nodes.indexOf(node) - MEMBERS));
            }
        }
        for (Node node : nodes) {
            for (Node other : nodes) {
                await(
                        "all nodes to know each other",
                        () -> { // A handshake expires if the machine stalls.
                            boolean knows = node.host.ask("CLUSTER", "NODES").contains(other.id);
                            if (!knows) {
                                node.host.ask(
                                        "CLUSTER", "MEET", ADDRESS, "" + other.relay.port(), "" + other.bus.port());
                            }
                            return knows;
                        });
            }
        }
        for (Node replica : members().subList(1, MEMBERS)) {
            replica.host.await("OK", "CLUSTER", "REPLICATE", first.id);
        }
    }

    Setup setup() {
        return setup;
    }

    List<Node> members() {
        return nodes.subList(0, MEMBERS);
    }

    /** Partitions a primary from all other nodes. */
    void isolate(Node primary) {
        isolated = primary;
    }

    /** Ends the partition, and starts or resumes every process that is not running. */
    void heal() throws IOException {
        isolated = null;
        for (Node node : nodes) {
            node.host.start();
        }
    }

    /** Waits until one primary has both replicas as members and all nodes agree, and returns that primary. */
    Node awaitHealthy() throws IOException {
        List<Node> primaries = new ArrayList<>();
        await("a healthy shard", () -> {
            primaries.clear();
            members().stream().filter(RelayedShard::leadsAll).forEach(primaries::add);
            return primaries.size() == 1 && isAgreed(primaries.get(0));
        });
        return primaries.get(0);
    }

    private static boolean leadsAll(Node node) {
        String info = node.host.ask("INFO", "replication");
        return info.contains("counting_replicas:2") && info.contains("quorum_changing:0");
    }

    private boolean isAgreed(Node primary) {
        if (sentinel == null) {
            return nodes.stream().allMatch(node -> seesNoFailure(node) && knowsVoters(node));
        }
        String view = sentinel.ask("SENTINEL", "MASTER", "shard");
        return view.contains(" port " + primary.relay.port() + " ")
                && view.contains(" flags master ")
                && sentinel.ask("SENTINEL", "REPLICAS", "shard").split(" flags slave ", -1).length == MEMBERS;
    }

    private boolean knowsVoters(Node node) {
        String voters = setup == Setup.ONE_SHARD ? "members" : "primaries";
        return node.host.ask("CLUSTER", "INFO").contains("cluster_failover_voters:" + voters);
    }

    private static boolean seesNoFailure(Node node) {
        List<String> flags = node.host.ask("CLUSTER", "NODES").lines().toList();
        return flags.stream().noneMatch(line -> line.contains("fail"))
                && flags.stream().filter(line -> line.contains("slave")).count() == MEMBERS - 1;
    }

    /** Waits for a condition. A failure shows the end of every log. */
    void await(String what, Await.Condition condition) throws IOException {
        Await.await(() -> what + hosts().map(Host::lastMessages).collect(Collectors.joining()), () -> {
            LockSupport.parkNanos(POLL_NANOS);
            return condition.holds();
        });
    }

    private Stream<Host> hosts() {
        return Stream.concat(nodes.stream().map(node -> node.host), Stream.ofNullable(sentinel));
    }

    @Override
    public void close() throws IOException {
        hosts().forEach(Host::kill);
        Files.deleteIfExists(sockets.resolve("sentinel"));
        for (Node node : nodes) {
            node.relay.close();
            node.bus.close();
            Files.deleteIfExists(node.socket);
        }
        Files.delete(sockets);
    }
}
