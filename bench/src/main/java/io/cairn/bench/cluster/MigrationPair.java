package io.cairn.bench.cluster;

import static io.cairn.bench.process.Poll.secondsSince;

import io.cairn.bench.process.Fleet;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.ServerProcess;
import io.cairn.engine.keyspace.KeySlot;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisClusterException;
import redis.clients.jedis.exceptions.JedisMovedDataException;
import redis.clients.jedis.params.MigrateParams;

/**
 * Two nodes of the same type that migrate slots with CLUSTER MIGRATESLOTS, or a large hash with MIGRATE, while clients
 * write to them.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class MigrationPair {
    /** The number of slots with keys. The same number of empty slots follows them. */
    static final int SLOTS = 1_000;

    private static final int VALUE_BYTES = 100;
    private static final int KEYS_PER_PIPELINE = 1_000;
    private static final int HALF = 8_192;
    private static final int FIELD_BYTES = 1_000;
    private static final int FIELDS_PER_CALL = 100;
    private static final long REST_MILLIS = 10_000;

    /**
     * The result of a migration.
     *
     * @param seconds the time from the command until both nodes report success
     * @param cpuSeconds the CPU time of both nodes in that period
     * @param movedMillis the maximum latency of a client on the migrated slots
     * @param otherMillis the maximum latency of the clients on other slots, one per node
     */
    record Outcome(double seconds, double cpuSeconds, double movedMillis, double otherMillis) {}

    /**
     * The result of a MIGRATE, with the maximum latencies on each node.
     *
     * @param restMillis the maximum latency on either node before the migration
     */
    record KeyOutcome(double seconds, double sourceMillis, double targetMillis, double restMillis) {}

    private final ServerProcess[] nodes = new ServerProcess[2];
    private final String[] ids = new String[2];
    private final String[] tags = new String[HALF];

    MigrationPair(Fleet fleet, Product product) throws IOException, InterruptedException {
        LocalCluster cluster = new LocalCluster(fleet, product, 2, 2);
        Arrays.setAll(nodes, cluster::node);
        Arrays.setAll(ids, i -> nodes[i].call("CLUSTER", "MYID"));
        for (int i = 0, left = HALF; left > 0; i++) {
            int slot = KeySlot.of(Integer.toString(i).getBytes(StandardCharsets.US_ASCII));
            if (slot < HALF && tags[slot] == null) {
                tags[slot] = "{" + i + "}";
                left--;
            }
        }
    }

    /** Writes keys to the first slots. */
    void fill(int keys) {
        Random random = new Random(1);
        byte[] value = new byte[VALUE_BYTES];
        try (Jedis jedis = nodes[0].client()) {
            for (int i = 0; i < keys; ) {
                Pipeline pipeline = jedis.pipelined();
                for (int end = Math.min(keys, i + KEYS_PER_PIPELINE); i < end; i++) {
                    random.nextBytes(value);
                    pipeline.set((tags[i % SLOTS] + i).getBytes(StandardCharsets.US_ASCII), value);
                }
                pipeline.sync();
            }
        }
    }

    /** Writes a hash of about the given size to a slot. Its values have 1 KB and are incompressible. */
    void fill(int slot, int megabytes) {
        Random random = new Random(1);
        try (Jedis jedis = nodes[0].client()) {
            for (int i = 0; i < megabytes * 10; i++) {
                byte[][] words = new byte[1 + 2 * FIELDS_PER_CALL][];
                words[0] = (tags[slot] + "hash").getBytes(StandardCharsets.US_ASCII);
                for (int j = 1; j < words.length; j += 2) {
                    words[j] = ("field:" + i + ":" + j).getBytes(StandardCharsets.US_ASCII);
                    words[j + 1] = new byte[FIELD_BYTES];
                    random.nextBytes(words[j + 1]);
                }
                jedis.sendCommand(Protocol.Command.HSET, words);
            }
        }
    }

    /** Migrates the hash of a slot to the second node, while a client on each node writes to another slot. */
    KeyOutcome moveHash(int slot) throws InterruptedException {
        Client here = new Client(tags[HALF - 1], 0);
        Client there = new Client("a", 1);
        List.of(here, there).forEach(Thread::start);
        Thread.sleep(REST_MILLIS);
        double restMillis = Math.max(here.forget(), there.forget());
        nodes[1].call("CLUSTER", "SETSLOT", slot, "IMPORTING", ids[0]);
        nodes[0].call("CLUSTER", "SETSLOT", slot, "MIGRATING", ids[1]);
        long started = System.nanoTime();
        try (Jedis jedis = nodes[0].client()) {
            jedis.getConnection().setTimeoutInfinite();
            jedis.migrate("127.0.0.1", nodes[1].port(), 60_000, MigrateParams.migrateParams(), tags[slot] + "hash");
        }
        return new KeyOutcome(secondsSince(started), here.end(), there.end(), restMillis);
    }

    /** Migrates slots in either direction, once the target has deleted their keys from the previous migration. */
    Outcome move(boolean isBack, int first, int last) throws IOException, InterruptedException {
        int from = isBack ? 1 : 0;
        LocalCluster.POLL.await("an empty target", () -> areEmpty(nodes[1 - from], first, last));
        Client moved = new Client(tags[first] + "counter", from);
        Client other = new Client(tags[HALF - 1], 0);
        Client third = new Client("a", 1); // Its slot stays on the second node.
        List<Client> clients = List.of(moved, other, third);
        clients.forEach(Thread::start);
        TimeUnit.MILLISECONDS.sleep(500);
        clients.forEach(Client::forget); // Excludes the connection setup.
        long cpuNanos = cpuNanos();
        long started = System.nanoTime();
        nodes[from].call("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE", ids[1 - from]);
        for (ServerProcess node : nodes) {
            LocalCluster.POLL.await("the slot migration, see " + node.log(), () -> hasMoved(node));
        }
        double seconds = secondsSince(started);
        double cpuSeconds = (cpuNanos() - cpuNanos) / 1e9;
        TimeUnit.MILLISECONDS.sleep(500);
        return new Outcome(seconds, cpuSeconds, moved.end(), Math.max(other.end(), third.end()));
    }

    private long cpuNanos() {
        return nodes[0].cpuNanos() + nodes[1].cpuNanos();
    }

    private static boolean areEmpty(ServerProcess node, int first, int last) {
        try (Jedis jedis = node.client()) {
            return IntStream.rangeClosed(first, last).allMatch(slot -> jedis.clusterCountKeysInSlot(slot) == 0);
        }
    }

    private static boolean hasMoved(ServerProcess node) {
        try (Jedis jedis = node.client()) {
            List<?> moves = (List<?>) jedis.sendCommand(Protocol.Command.CLUSTER, "GETSLOTMIGRATIONS");
            StringBuilder last = new StringBuilder();
            for (Object part : (List<?>) moves.get(0)) {
                last.append(part instanceof byte[] text ? new String(text, StandardCharsets.UTF_8) : part)
                        .append(' ');
            }
            if (last.indexOf("state failed") >= 0) {
                throw new IllegalStateException(last.toString());
            }
            return last.indexOf("state success") >= 0;
        }
    }

    /** Sends requests sequentially, follows redirections, and records the maximum latency. */
    private final class Client extends Thread {
        private final String key;
        private int node;
        private volatile double longestMillis;
        private volatile boolean isOver;

        Client(String key, int node) {
            super("client-" + key);
            this.key = key;
            this.node = node;
        }

        @Override
        public void run() {
            Jedis[] connections = {nodes[0].client(), nodes[1].client()};
            try {
                while (!isOver) {
                    long started = System.nanoTime();
                    while (!isCounted(connections[node])) {
                        Thread.sleep(1);
                    }
                    longestMillis = Math.max(longestMillis, (System.nanoTime() - started) / 1e6);
                    Thread.sleep(1);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } finally {
                connections[0].close();
                connections[1].close();
            }
        }

        private boolean isCounted(Jedis connection) {
            try {
                connection.incr(key);
                return true;
            } catch (JedisMovedDataException e) {
                node = 1 - node;
                return false;
            } catch (JedisClusterException e) {
                return false; // The node does not consider the cluster up yet.
            }
        }

        /** Returns the maximum latency so far, and resets it. */
        double forget() {
            double millis = longestMillis;
            longestMillis = 0;
            return millis;
        }

        double end() throws InterruptedException {
            isOver = true;
            join();
            return longestMillis;
        }
    }
}
