package io.cairn.bench.scale;

import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.process.Usage;
import io.cairn.bench.recovery.ReplicationPair;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Locale;
import redis.clients.jedis.Jedis;

/**
 * Measures how fast a replica that was killed makes up overwrites of keys that do not fit in memory.
 *
 * <p>The primary takes much longer to write them, so its directory is kept with the datasets. It is of this checkout for
 * every replica, and idle during the measurement. All nodes start from the baseline's dataset if there is one.
 *
 * <p><i>Confined to the main thread.</i>
 */
record ColdCatchUp(Testbed testbed, SlowDisk disk, Node.Clients clients, Dataset.Group strings, long overwrites) {
    private static final long POLL_MILLIS = 100;

    void run() throws IOException, InterruptedException {
        List<Product> products =
                testbed.options().products().stream().filter(Product::isCairn).toList();
        if (products.isEmpty()) {
            return;
        }
        // With so small a row cache, the primary records hints and builds no key filter.
        Product current = new Product("cairn", Scratch.root(), List.of("--rocksdb-row-cache-bytes", "8mb"));
        Path before = testbed.directory(products.get(products.size() - 1), Dataset.of(strings));
        Path after = before.resolveSibling(before.getFileName() + "_overwrites-" + overwrites);
        if (!Files.isDirectory(after)) {
            overwrite(current, before, after);
        }
        String title = String.format(
                Locale.ROOT, "%,d keys, %,d missed overwrites", strings.keys().count(), overwrites);
        testbed.runOnCairn(title, null, product -> {
            try (Node primary = testbed.startOnCopy(current, after, testbed.megabytes(), SlowDisk.LOCAL);
                    Node replica = testbed.startOnCopy(product, before, testbed.megabytes(), disk)) {
                replica.awaitKeyFilter();
                current.awaitCompactions(primary.server());
                measure(primary.server(), replica);
            }
        });
    }

    /** The server has no memory limit, so it reads from the page cache. */
    private void overwrite(Product product, Path before, Path after) throws IOException, InterruptedException {
        Path directory = testbed.newDirectory();
        Datasets.copy(before, directory);
        ServerProcess server = product.server(directory, 0);
        try (Node primary = new Node(product, server, null, false)) {
            server.start();
            primary.complete(clients, overwrites, strings.overwrites());
            product.awaitCompactions(server);
            server.stop();
        }
        Files.move(directory, after, StandardCopyOption.ATOMIC_MOVE);
    }

    /** The time includes the restart. The measurement ends after {@code --write-seconds} at the latest. */
    private void measure(ServerProcess primary, Node node) throws IOException, InterruptedException {
        ServerProcess replica = node.server();
        long from = ReplicationPair.number(replica, "replication", "master_repl_offset");
        long to = ReplicationPair.number(primary, "replication", "master_repl_offset");
        replica.kill();
        long started = System.nanoTime();
        replica.start("--replicaof", "127.0.0.1", Integer.toString(primary.port()));
        long applied;
        double seconds;
        do {
            Thread.sleep(POLL_MILLIS);
            applied = Math.min(to, ReplicationPair.number(replica, "replication", "slave_repl_offset"));
            seconds = (System.nanoTime() - started) / 1e9;
        } while (applied < to && seconds < testbed.options().writeSeconds);
        Usage usage = node.usage();
        long done = Math.round((double) overwrites * (applied - from) / (to - from));
        if (done <= 0 || ReplicationPair.number(primary, "stats", "sync_full") > 0) {
            throw new IOException("the replica did not continue with a partial resync, see " + replica.log());
        }
        try (Jedis client = replica.client()) {
            if (client.dbSize() != strings.keys().count()) {
                throw new IOException("the replica counts " + client.dbSize() + " keys");
            }
        }
        testbed.print(
                "catch-up after kill -9",
                "%,.0f/s, %,d in %.1f s; per command: %s µs CPU, %.3f read calls, %,.0f B read, %.2f hints",
                done / seconds,
                done,
                seconds,
                usage.cpuPer(done),
                (double) usage.readCalls() / done,
                (double) usage.readBytes() / done,
                (double) ReplicationPair.number(replica, "persistence", "wal_hints_used") / done);
        testbed.print("condition", "%s", node.condition());
    }
}
