package io.cairn.bench.cluster;

import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.report.ProgressOutput;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.params.MigrateParams;

/**
 * Migrates one large hash between two nodes, while a client on each node reads and writes another key.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class LargeMove {
    private static final String HASH = "{06S}hash"; // slot 0
    private static final int FIELD_BYTES = 1_000;
    private static final int FIELDS_PER_CALL = 100;
    private static final long REST_MILLIS = 10_000;

    /**
     * The result of a migration.
     *
     * @param restMillis the maximum latency on either node before the migration
     */
    record Outcome(double seconds, double sourceMillis, double targetMillis, double restMillis) {}

    private LargeMove() {}

    /** Sends requests sequentially and records the maximum latency. */
    private static final class Client extends Thread {
        private final ServerProcess node;
        private final String key;
        private volatile double longestMillis;
        private volatile boolean isOver;

        Client(ServerProcess node, String key) {
            super("client-" + key);
            this.node = node;
            this.key = key;
        }

        @Override
        public void run() {
            double longest = 0;
            try (Jedis jedis = node.client()) {
                while (!isOver) {
                    long started = System.nanoTime();
                    jedis.set(key, "north ridge");
                    jedis.get(key);
                    longest = Math.max(longest, (System.nanoTime() - started) / 1e6);
                    longestMillis = longest;
                    Thread.sleep(1);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        double end() throws InterruptedException {
            isOver = true;
            join();
            return longestMillis;
        }
    }

    static Outcome run(Scratch scratch, int megabytes, ProgressOutput progress)
            throws IOException, InterruptedException {
        try (ServerProcess source = LocalCluster.start(true, "source", scratch);
                ServerProcess target = LocalCluster.start(true, "target", scratch)) {
            LocalCluster.cluster(source, "SET-CONFIG-EPOCH", "1");
            LocalCluster.cluster(target, "SET-CONFIG-EPOCH", "2");
            LocalCluster.cluster(source, "ADDSLOTSRANGE", "0", "8191");
            LocalCluster.cluster(target, "ADDSLOTSRANGE", "8192", "16383");
            LocalCluster.meet(List.of(source, target));
            for (ServerProcess node : new ServerProcess[] {source, target}) {
                LocalCluster.await(
                        "cluster_state:ok",
                        () -> LocalCluster.cluster(node, "INFO").contains("cluster_state:ok"));
            }
            progress.status("filling a hash of " + megabytes + " MB");
            fill(source, HASH, megabytes);
            double rest = Math.max(waits(source, "b", REST_MILLIS), waits(target, "a", REST_MILLIS));
            String from = LocalCluster.cluster(source, "MYID");
            String to = LocalCluster.cluster(target, "MYID");
            LocalCluster.cluster(target, "SETSLOT", "0", "IMPORTING", from);
            LocalCluster.cluster(source, "SETSLOT", "0", "MIGRATING", to);
            Client here = new Client(source, "b"); // slots 3300 and 15495
            Client there = new Client(target, "a");
            here.start();
            there.start();
            progress.status("migrating the hash");
            long started = System.nanoTime();
            try (Jedis jedis = source.client()) {
                jedis.getConnection().setTimeoutInfinite();
                jedis.migrate("127.0.0.1", target.port(), 60_000, MigrateParams.migrateParams(), HASH);
            }
            double seconds = (System.nanoTime() - started) / 1e9;
            return new Outcome(seconds, here.end(), there.end(), rest);
        }
    }

    private static double waits(ServerProcess node, String key, long millis) throws InterruptedException {
        Client client = new Client(node, key);
        client.start();
        Thread.sleep(millis);
        return client.end();
    }

    /** Writes a hash of about the given size, with 1 KB values. */
    static void fill(ServerProcess node, String key, int megabytes) {
        Random random = new Random(1);
        try (Jedis jedis = node.client()) {
            for (int i = 0; i < megabytes * 10; i++) {
                byte[][] words = new byte[1 + 2 * FIELDS_PER_CALL][];
                words[0] = key.getBytes(StandardCharsets.US_ASCII);
                for (int j = 1; j < words.length; j += 2) {
                    words[j] = ("field:" + i + ":" + j).getBytes(StandardCharsets.US_ASCII);
                    words[j + 1] = new byte[FIELD_BYTES];
                    random.nextBytes(words[j + 1]); // Incompressible.
                }
                jedis.sendCommand(Protocol.Command.HSET, words);
            }
        }
    }
}
