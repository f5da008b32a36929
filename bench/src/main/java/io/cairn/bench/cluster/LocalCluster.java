package io.cairn.bench.cluster;

import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisException;

/**
 * A cluster of three primaries with one replica each, in which the first shard's primary is killed. That shard can have
 * a second replica, which it needs to accept writes after a failover under {@code min-replicas-to-ack 1}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class LocalCluster implements AutoCloseable {
    private static final int NODES = 6;
    private static final int SLOTS = 16384;
    private static final int MEETINGS = 20;
    private static final int BUS_PORT_OFFSET = 10_000;
    private static final String KEY = "{06S}trail"; // slot 0
    static final long TIMEOUT_NANOS = 120_000_000_000L;

    private final List<ServerProcess> nodes = new ArrayList<>();

    LocalCluster(boolean isCairn, Scratch scratch) throws IOException, InterruptedException {
        this(
                isCairn,
                isCairn ? "cairn" : "redis",
                NODES,
                scratch,
                isCairn ? List.of("--memory-budget", "384mb") : List.of());
    }

    /** Starts Cairn nodes with a second replica in the first shard. */
    LocalCluster(int replicasToAck, Scratch scratch) throws IOException, InterruptedException {
        this(
                true,
                "n" + replicasToAck,
                NODES + 1,
                scratch,
                List.of("--memory-budget", "384mb", "--min-replicas-to-ack", Integer.toString(replicasToAck)));
    }

    private LocalCluster(boolean isCairn, String name, int size, Scratch scratch, List<String> directives)
            throws IOException, InterruptedException {
        for (int i = 0; i < size; i++) {
            nodes.add(start(isCairn, name + "-" + i, scratch, directives.toArray(String[]::new)));
        }
        for (int i = 0; i < size; i++) {
            int third = SLOTS / 3;
            String epoch = Integer.toString(i + 1);
            cluster(i, "SET-CONFIG-EPOCH", epoch);
            if (i < 3) {
                int last = i == 2 ? SLOTS - 1 : (i + 1) * third - 1;
                cluster(i, "ADDSLOTSRANGE", Integer.toString(i * third), Integer.toString(last));
            }
        }
        meet(nodes);
        awaitHealthy();
        for (int i = 3; i < size; i++) {
            cluster(i, "REPLICATE", cluster(i % 3, "MYID"));
        }
        awaitHealthy();
    }

    static ServerProcess start(boolean isCairn, String name, Scratch scratch, String... more)
            throws IOException, InterruptedException {
        return start(isCairn ? "" : "redis-server", name, scratch, more);
    }

    /**
     * @param program the executable of a Redis or Valkey server; empty for Cairn
     */
    static ServerProcess start(String program, String name, Scratch scratch, String... more)
            throws IOException, InterruptedException {
        List<String> directives =
                new ArrayList<>(List.of("--cluster-enabled", "yes", "--cluster-node-timeout", "2000"));
        directives.addAll(List.of(more));
        int port = ServerProcess.freePort();
        while (port + BUS_PORT_OFFSET > 65_535) {
            port = ServerProcess.freePort();
        }
        if (!program.isEmpty()) {
            directives.addAll(List.of("--save", "", "--appendonly", "yes", "--repl-diskless-sync-delay", "0"));
        }
        String[] words = directives.toArray(String[]::new);
        ServerProcess node = program.isEmpty()
                ? ServerProcess.cairn(name, Scratch.root(), scratch.directory(name), port, words)
                : ServerProcess.peer(name, program, scratch.directory(name), port, words);
        node.start();
        return node;
    }

    /** Introduces the nodes to the first one, retrying if a handshake times out on a busy machine. */
    static void meet(List<ServerProcess> nodes) throws IOException, InterruptedException {
        ServerProcess first = nodes.get(0);
        for (ServerProcess node : nodes.subList(1, nodes.size())) {
            String id = cluster(node, "MYID");
            for (int attempt = 0; !cluster(first, "NODES").contains(id); attempt++) {
                if (attempt == MEETINGS) {
                    throw new IOException("cluster handshake failed, see " + first.log() + " and " + node.log());
                }
                cluster(node, "MEET", "127.0.0.1", Integer.toString(first.port()));
                Thread.sleep(3_000);
            }
        }
    }

    private String cluster(int node, String... words) {
        return cluster(nodes.get(node), words);
    }

    static String cluster(ServerProcess node, String... words) {
        try (Jedis jedis = node.client()) {
            Object reply = jedis.sendCommand(Protocol.Command.CLUSTER, words);
            return reply instanceof byte[] bytes ? new String(bytes, StandardCharsets.UTF_8) : "" + reply;
        }
    }

    static void await(String what, BooleanSupplier condition) throws IOException, InterruptedException {
        long started = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - started > TIMEOUT_NANOS) {
                throw new IOException("timed out waiting for " + what);
            }
            Thread.sleep(2);
        }
    }

    /** Waits until the cluster is up and every replica is connected. */
    private void awaitHealthy() throws IOException, InterruptedException {
        for (ServerProcess node : nodes) {
            await("a healthy cluster, see " + node.log(), () -> isHealthy(node));
        }
    }

    private boolean isHealthy(ServerProcess node) {
        try {
            String info = cluster(node, "INFO");
            return info.contains("cluster_state:ok")
                    && info.contains("cluster_known_nodes:" + nodes.size())
                    && !"down".equals(node.info("replication", "master_link_status"));
        } catch (JedisException e) {
            return false; // The node is changing its role.
        }
    }

    /** Kills a primary and returns the milliseconds until a replica accepts a write. All are healthy on return. */
    double failover() throws IOException, InterruptedException {
        List<ServerProcess> others = new ArrayList<>();
        for (int i = 0; i < nodes.size(); i += 3) {
            others.add(nodes.get(i));
        }
        await("a primary that accepts writes", () -> others.stream().anyMatch(LocalCluster::write));
        ServerProcess old =
                others.stream().filter(LocalCluster::write).findFirst().orElseThrow();
        others.remove(old);
        long killed = System.nanoTime();
        old.kill();
        await("a new primary, see " + others.get(0).log(), () -> others.stream().anyMatch(LocalCluster::write));
        double millis = (System.nanoTime() - killed) / 1e6;
        old.start();
        awaitHealthy();
        await("the return of the old primary, see " + old.log(), () -> "slave".equals(old.info("replication", "role")));
        awaitHealthy();
        return millis;
    }

    private static boolean write(ServerProcess node) {
        try (Jedis jedis = node.client()) {
            return "OK".equals(jedis.set(KEY, "north ridge"));
        } catch (JedisException e) {
            return false; // The node is not a primary, or the cluster is down.
        }
    }

    @Override
    public void close() {
        nodes.forEach(ServerProcess::close);
    }
}
