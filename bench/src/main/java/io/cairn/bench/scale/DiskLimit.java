package io.cairn.bench.scale;

import static io.cairn.bench.process.Poll.secondsSince;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.recovery.ReplicationPair;
import java.io.IOException;
import java.nio.file.Path;
import java.util.DoubleSummaryStatistics;
import java.util.stream.LongStream;
import redis.clients.jedis.Jedis;

/**
 * Measures how closely a node keeps to {@code maxdisk}, and what that costs. The live data is computed from the number
 * of keys, so that it does not depend on the node's own accounting.
 *
 * <p><i>Confined to the main thread.</i>
 */
record DiskLimit(Testbed testbed, long bytes) {
    private static final int KEY_BYTES = Names.BYTES + Value.LONG.bytes();

    /** With the overhead of its rows, a key takes about this much in the files. */
    private static final int STORED_KEY_BYTES = 1074;

    private static final Node.Clients WRITERS = new Node.Clients(16, 16);
    private static final int SAMPLES_PER_LIMIT = 32;
    private static final int PROBED_KEYS = 50_000;
    private static final long POLL_MILLIS = 50;

    /** Returns keys that approximately fill the limit. */
    Dataset.Group strings() {
        return Dataset.Group.strings(bytes / STORED_KEY_BYTES, Value.LONG);
    }

    /** Returns the product as an LRU cache. */
    static Product limited(Product product, long bytes) {
        return product.with("--maxdisk", Long.toString(bytes), "--maxmemory-policy", "allkeys-lru");
    }

    /** Waits until a node has counted its data, and has evicted what exceeds its limit. */
    static void awaitLimit(ServerProcess server) throws InterruptedException {
        while (memory(server, "used_disk_counting") > 0
                || memory(server, "used_disk_dataset")
                        > Math.max(memory(server, "maxdisk"), memory(server, "maxdisk_effective"))) {
            Thread.sleep(POLL_MILLIS);
        }
    }

    private static long memory(ServerProcess server, String field) {
        return server.number("memory", field);
    }

    private Traffic.Generator newKeys() {
        Names names = strings().keys();
        return (sequence, random) -> Traffic.command("SET", names.absent(random), Value.LONG.next(random));
    }

    /** Writes five times the limit, with a crash and a failover in the last fifth, and then halves the limit. */
    void size(Product product) throws IOException, InterruptedException {
        Product cache = limited(product, bytes).with("--wal-retention-bytes", Long.toString(bytes / 8));
        try (Node first = testbed.startEmpty(cache, testbed.megabytes(), SlowDisk.LOCAL)) {
            first.complete(WRITERS, bytes / KEY_BYTES, newKeys());
            for (int times = 2; times <= 4; times++) {
                write("to " + times + " x the limit", first, bytes, SAMPLES_PER_LIMIT);
            }
            first.server().kill();
            first.server().start();
            write("after kill -9", first, bytes, SAMPLES_PER_LIMIT / 2);
            try (Node second = testbed.startEmpty(cache, testbed.megabytes(), SlowDisk.LOCAL)) {
                ReplicationPair pair = new ReplicationPair(first.server(), second.server());
                pair.attach();
                pair.awaitSameKeys();
                first.complete(WRITERS, bytes / KEY_BYTES / SAMPLES_PER_LIMIT, newKeys());
                first.server().kill();
                second.server().call("REPLICAOF", "NO", "ONE");
                write("after a failover", second, bytes, SAMPLES_PER_LIMIT / 2);
                long started = System.nanoTime();
                second.server().call("CONFIG", "SET", "maxdisk", bytes / 2);
                awaitLimit(second.server());
                testbed.print("halving the limit", "%.0f s", secondsSince(started));
                write("after halving", second, bytes / 2, SAMPLES_PER_LIMIT / 2);
            }
        }
    }

    /** Writes in steps, and prints the range of the sizes between them, relative to the limit. */
    private void write(String what, Node node, long limit, int steps) throws IOException, InterruptedException {
        DoubleSummaryStatistics live = new DoubleSummaryStatistics();
        DoubleSummaryStatistics reported = new DoubleSummaryStatistics();
        DoubleSummaryStatistics files = new DoubleSummaryStatistics();
        double lastFiles = 0;
        for (int step = 0; step < steps; step++) {
            node.complete(WRITERS, limit / KEY_BYTES / SAMPLES_PER_LIMIT, newKeys());
            live.accept((double) node.server().keys() * KEY_BYTES / limit);
            reported.accept((double) memory(node.server(), "used_disk_dataset") / limit);
            lastFiles = 0;
            for (Path store : Datasets.inGenerations(node.server().directory(), "store")) {
                lastFiles += (double) Datasets.tableBytes(store) / limit;
            }
            files.accept(lastFiles);
        }
        testbed.print(
                what,
                "keys and values %.3f to %.3f of the limit, reported %.3f to %.3f, files up to %.2f, finally %.2f; %s",
                live.getMin(),
                live.getMax(),
                reported.getMin(),
                reported.getMax(),
                files.getMax(),
                lastFiles,
                node.condition());
    }

    /** Adds keys to a full store, without and with the limit. */
    void rate(Product product) throws IOException, InterruptedException {
        double unlimited = rate("SET without a limit", product, false);
        testbed.print("ratio", "%.2f", rate("SET while evicting", limited(product, bytes), true) / unlimited);
    }

    private double rate(String what, Product product, boolean evicts) throws IOException, InterruptedException {
        try (Node node = testbed.start(product, Dataset.of(strings()), testbed.megabytes(), SlowDisk.LOCAL)) {
            awaitLimit(node.server());
            node.measure(WRITERS, testbed.options().warmupSeconds, newKeys());
            Measurement result = testbed.print(what, node.measure(WRITERS, testbed.options().writeSeconds, newKeys()));
            if (evicts) {
                testbed.print("evicted keys", "%,d", node.server().number("stats", "evicted_keys"));
            }
            return result.perSecond();
        }
    }

    /** Reads some of many keys, evicts a fiftieth of the data, and counts how many of those keys were evicted. */
    void smallKeys(Product product, Dataset.Group group) throws IOException, InterruptedException {
        Names names = group.keys();
        long probed = Math.min(PROBED_KEYS, names.count() / 20);
        Product cache = limited(product, 4 * group.bytes());
        try (Node node = testbed.start(cache, Dataset.of(group), testbed.megabytes(), SlowDisk.LOCAL)) {
            ServerProcess server = node.server();
            long started = System.nanoTime();
            awaitLimit(server);
            long live = memory(server, "used_disk_dataset");
            testbed.print(
                    "count",
                    "%.0f s, %.3f of the files",
                    secondsSince(started),
                    (double) live / Datasets.tableBytes(server.directory()));
            node.complete(WRITERS, probed, (sequence, random) -> Traffic.command("GET", names.scattered(sequence)));
            server.call("CONFIG", "SET", "maxdisk", live - live / 50);
            awaitLimit(server);
            long table = memory(server, "mem_access_table");
            testbed.print(
                    "access table",
                    "%,d MiB, %.2f bytes per key, %.2f of the pool; %s",
                    table >> 20,
                    (double) table / names.count(),
                    (double) table / memory(server, "memory_pool_bytes"),
                    node.condition());
            try (Jedis client = server.client()) {
                long kept = client.exists(
                        LongStream.range(0, probed).mapToObj(names::scattered).toArray(byte[][]::new));
                testbed.print(
                        "evicted",
                        "%.2f %% of all keys, %,d of the %,d that were read",
                        100.0 * (names.count() - server.keys()) / names.count(),
                        probed - kept,
                        probed);
            }
        }
    }
}
