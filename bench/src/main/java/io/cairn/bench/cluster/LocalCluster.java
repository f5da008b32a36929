package io.cairn.bench.cluster;

import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Poll;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.ServerProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisException;

/**
 * A cluster whose primaries have equal shares of the slots. Further nodes become their replicas in turn.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class LocalCluster {
    private static final int SLOTS = 16384;
    private static final int MEETINGS = 20;
    private static final String KEY = "{06S}trail"; // slot 0
    static final Poll POLL = new Poll(120, 2);

    private final List<ServerProcess> nodes = new ArrayList<>();
    private final int primaries;

    LocalCluster(Fleet fleet, Product product, int primaries, int size) throws IOException, InterruptedException {
        this.primaries = primaries;
        Product member = (product.isCairn() ? product : product.with("--appendonly", "yes"))
                .with("--cluster-enabled", "yes", "--cluster-node-timeout", "2000");
        int share = SLOTS / primaries;
        for (int i = 0; i < size; i++) {
            nodes.add(fleet.start(member.named(product.name() + "-" + i)));
            node(i).call("CLUSTER", "SET-CONFIG-EPOCH", i + 1);
            if (i < primaries) {
                node(i).call("CLUSTER", "ADDSLOTSRANGE", i * share, (i == primaries - 1 ? SLOTS : (i + 1) * share) - 1);
            }
        }
        meet();
        awaitHealthy();
        for (int i = primaries; i < size; i++) {
            node(i).call("CLUSTER", "REPLICATE", node(i % primaries).call("CLUSTER", "MYID"));
        }
        awaitHealthy();
    }

    ServerProcess node(int index) {
        return nodes.get(index);
    }

    /** Introduces the nodes to the first one, retrying if a handshake times out on a busy machine. */
    private void meet() throws IOException, InterruptedException {
        ServerProcess first = nodes.get(0);
        for (ServerProcess node : nodes.subList(1, nodes.size())) {
            String id = node.call("CLUSTER", "MYID");
            for (int attempt = 0; !first.call("CLUSTER", "NODES").contains(id); attempt++) {
                if (attempt == MEETINGS) {
                    throw new IOException("cluster handshake failed, see " + first.log() + " and " + node.log());
                }
                node.call("CLUSTER", "MEET", "127.0.0.1", Integer.toString(first.port()));
                Thread.sleep(3_000);
            }
        }
    }

    /** Waits until the cluster is up and every replica is connected. */
    private void awaitHealthy() throws IOException, InterruptedException {
        for (ServerProcess node : nodes) {
            POLL.await("a healthy cluster, see " + node.log(), Poll.whenAnswered(() -> isHealthy(node)));
        }
    }

    private boolean isHealthy(ServerProcess node) {
        String info = node.call("CLUSTER", "INFO");
        return info.contains("cluster_state:ok")
                && info.contains("cluster_known_nodes:" + nodes.size())
                && !"down".equals(node.info("replication", "master_link_status"));
    }

    /** Kills the first primary and returns the milliseconds until a replica accepts a write. All are healthy on return. */
    double failover() throws IOException, InterruptedException {
        List<ServerProcess> others = new ArrayList<>();
        for (int i = 0; i < nodes.size(); i += primaries) {
            others.add(nodes.get(i));
        }
        POLL.await("a primary that accepts writes", () -> others.stream().anyMatch(LocalCluster::write));
        ServerProcess old =
                others.stream().filter(LocalCluster::write).findFirst().orElseThrow();
        others.remove(old);
        long killed = System.nanoTime();
        old.kill();
        POLL.await(
                "a new primary, see " + others.get(0).log(),
                () -> others.stream().anyMatch(LocalCluster::write));
        double millis = (System.nanoTime() - killed) / 1e6;
        old.start();
        awaitHealthy();
        POLL.await(
                "the return of the old primary, see " + old.log(),
                () -> "slave".equals(old.info("replication", "role")));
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
}
