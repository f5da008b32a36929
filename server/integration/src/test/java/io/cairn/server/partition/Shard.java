package io.cairn.server.partition;

import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.server.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A primary with two replicas on hosts 0 to 2, and the Redis 8.6 processes that decide about its failover on the
 * remaining hosts: two further primaries of a cluster, or three Sentinels.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class Shard implements AutoCloseable {
    static final int NODES = 3;
    static final int PORT = 6379;

    /** The time after which an unreachable node is considered down. */
    static final int TIMEOUT_MILLIS = 1_000;

    /** A check of the shard opens many connections, so it is repeated less often than other conditions. */
    private static final long POLL_NANOS = 100_000_000;

    /**
     * What the shard consists of.
     *
     * @param isCluster whether it belongs to a cluster, or is monitored by Sentinel
     * @param isCairn whether its nodes are Cairn, or Redis 8.6
     * @param replicasToAck the value of {@code min-replicas-to-ack}
     */
    record Setup(boolean isCluster, boolean isCairn, int replicasToAck) {
        int hosts() {
            return NODES + (isCluster ? 2 : 3);
        }
    }

    private final Setup setup;
    private final Network network;
    private final Path directory;
    private final Path sockets;
    private final List<Host> hosts = new ArrayList<>();

    Shard(Setup setup, Network network, Path directory) throws IOException {
        this.setup = setup;
        this.network = network;
        this.directory = directory;
        this.sockets = Files.createTempDirectory(Path.of("/tmp"), "cairn"); // The path of a socket must be short.
    }

    /** Starts all processes and joins them, with host 0 as the primary. */
    void create() throws IOException {
        for (int host = 0; host < setup.hosts(); host++) {
            hosts.add(configure(host));
        }
        start();
        if (setup.isCluster()) {
            createCluster();
        } else {
            createSentinels();
        }
    }

    private Host configure(int host) throws IOException {
        Path data = Files.createDirectories(directory.resolve("host" + host));
        Path socket = sockets.resolve(Integer.toString(host));
        List<String> lines = new ArrayList<>(List.of("port " + PORT, "bind " + Network.address(host)));
        lines.addAll(List.of("protected-mode no", "unixsocket " + socket, "dir \"" + data + "\""));
        boolean isSentinel = host >= NODES && !setup.isCluster();
        if (!isSentinel) {
            lines.addAll(List.of("save \"\"", "appendonly yes", "repl-diskless-sync-delay 0", "repl-timeout 5"));
            lines.add("repl-ping-replica-period 1");
        }
        if (setup.isCluster()) {
            lines.addAll(List.of("cluster-enabled yes", "cluster-node-timeout " + TIMEOUT_MILLIS));
            lines.add("cluster-allow-replica-migration no");
        } else if (host > 0 && !isSentinel) {
            lines.add("replicaof " + Network.address(0) + " " + PORT);
        }
        boolean isCairn = setup.isCairn() && host < NODES;
        if (isCairn) {
            lines.addAll(List.of("io-threads 2", "disk-threads 2", "min-free-disk-bytes 0"));
        }
        if (setup.replicasToAck() > 0 && isCairn) {
            lines.add("min-replicas-to-ack " + setup.replicasToAck());
        }
        String file =
                Files.write(directory.resolve("host" + host + ".conf"), lines).toString();
        List<String> command = new ArrayList<>(
                isCairn
                        ? JavaCommand.of(List.of(), "io.cairn.server.Main", List.of(file))
                        : List.of(PeerServer.REDIS_8_6.program(), file));
        if (isSentinel) {
            command.add("--sentinel");
        }
        return new Host(network.on(host, command), socket, directory.resolve("host" + host + ".log"));
    }

    private void createCluster() throws IOException {
        host(0).await("OK", "CLUSTER", "ADDSLOTSRANGE", "2", "16383");
        for (int host = 1; host < hosts.size(); host++) {
            if (host >= NODES) {
                host(host).await("OK", "CLUSTER", "ADDSLOTS", Integer.toString(host - NODES));
            }
            host(host).await("OK", "CLUSTER", "MEET", Network.address(0), Integer.toString(PORT));
        }
        for (Host host : hosts) {
            await("all nodes to know each other", () -> {
                LockSupport.parkNanos(POLL_NANOS);
                if (host.ask("CLUSTER", "INFO").contains("cluster_known_nodes:" + hosts.size())) {
                    return true;
                }
                for (int other = 1; other < hosts.size(); other++) { // A handshake expires if the machine stalls.
                    if (!host(0).ask("CLUSTER", "NODES").contains(Network.address(other) + ":")) {
                        host(0).ask("CLUSTER", "MEET", Network.address(other), Integer.toString(PORT));
                    }
                }
                return false;
            });
        }
        String[] id = {""};
        await("the ID of the primary", () -> {
            id[0] = host(0).ask("CLUSTER", "MYID");
            return id[0].matches("[0-9a-f]{40}");
        });
        for (int host = 1; host < NODES; host++) {
            host(host).await("OK", "CLUSTER", "REPLICATE", id[0]);
        }
    }

    private void createSentinels() throws IOException {
        host(0).await("connected_slaves:2", "INFO", "replication");
        for (Host sentinel : hosts.subList(NODES, hosts.size())) {
            // Shorter periods only shorten the test: an old primary is otherwise reconfigured after eight seconds.
            sentinel.await("OK", "SENTINEL", "DEBUG", "PUBLISH-PERIOD", "250", "INFO-PERIOD", "2000");
            sentinel.await("OK", "SENTINEL", "MONITOR", "shard", Network.address(0), Integer.toString(PORT), "2");
            sentinel.await("OK", "SENTINEL", "SET", "shard", "down-after-milliseconds", "" + TIMEOUT_MILLIS);
            sentinel.await("OK", "SENTINEL", "SET", "shard", "failover-timeout", "" + 3 * TIMEOUT_MILLIS);
        }
    }

    Setup setup() {
        return setup;
    }

    Host host(int host) {
        return hosts.get(host);
    }

    /** Starts or resumes every process that is not running. */
    void start() throws IOException {
        for (Host host : hosts) {
            host.start();
        }
    }

    boolean isPrimary(int host) {
        return host(host).ask("ROLE").startsWith("master ");
    }

    /** Waits until one primary acknowledges writes, both replicas follow it, and all others agree. Returns its host. */
    int awaitHealthy() throws IOException {
        int[] primary = {0};
        await("a healthy shard", () -> {
            LockSupport.parkNanos(POLL_NANOS);
            for (int i = 0; i < NODES && !isPrimary(primary[0]); i++) {
                primary[0] = (primary[0] + 1) % NODES;
            }
            return isHealthy(primary[0]);
        });
        return primary[0];
    }

    private boolean isHealthy(int primary) {
        String address = Network.address(primary);
        for (int host = 0; host < hosts.size(); host++) {
            boolean isReplica = host < NODES && host != primary;
            if (isReplica && !host(host).ask("ROLE").startsWith("slave " + address + " " + PORT + " connected ")) {
                if (setup.isCluster() && !setup.isCairn() && followsReplica(host)) {
                    host(host).ask("CLUSTER", "REPLICATE", host(primary).ask("CLUSTER", "MYID"));
                }
                return false;
            }
            if (host >= NODES && !agrees(host(host), address)) {
                return false;
            }
        }
        return host(primary).ask("SET", "{a}probe", "1").equals("OK");
    }

    /** Redis can leave a replica attached to the old primary, which an operator has to repair. */
    private boolean followsReplica(int host) {
        String role = host(host).ask("ROLE");
        return IntStream.range(0, NODES)
                .anyMatch(other -> role.startsWith("slave " + Network.address(other) + " ")
                        && host(other).ask("ROLE").startsWith("slave "));
    }

    private boolean agrees(Host voter, String primary) {
        if (setup.isCluster()) {
            String nodes = voter.ask("CLUSTER", "NODES");
            return !nodes.contains("fail")
                    && nodes.lines().filter(line -> line.contains("slave")).count() == NODES - 1
                    && nodes.lines().anyMatch(line -> line.contains(primary + ":") && line.contains("2-16383"));
        }
        String view = voter.ask("SENTINEL", "MASTER", "shard");
        return Stream.of("ip " + primary + " ", "flags master ", "num-slaves 2 ", "num-other-sentinels 2 ")
                .allMatch(view::contains);
    }

    /** Waits for a condition. A failure shows the end of every log. */
    void await(String what, Await.Condition condition) throws IOException {
        Await.await(() -> what + hosts.stream().map(Host::lastMessages).collect(Collectors.joining()), condition);
    }

    @Override
    public void close() throws IOException {
        hosts.forEach(Host::kill);
        try (Stream<Path> files = Files.list(sockets)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        Files.delete(sockets);
    }
}
