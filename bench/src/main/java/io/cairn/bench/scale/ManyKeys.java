package io.cairn.bench.scale;

import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.recovery.ReplicationPair;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/**
 * Measures reads and inserts among many small keys, of which few fit in memory.
 *
 * <p><i>Confined to the main thread.</i>
 */
record ManyKeys(Testbed testbed, SlowDisk disk, Node.Clients clients, Dataset.Group strings) {
    private static final int GROWTH_BATCH = 50;

    /** The order in which a node that starts empty receives the keys. */
    enum Order {
        RANDOM,
        SORTED
    }

    /** Measures nodes that start on a bulk-loaded dataset. */
    void loaded() throws IOException, InterruptedException {
        Dataset dataset = Dataset.of(strings);
        testbed.run(title("loaded"), dataset, product -> {
            try (Node node = testbed.start(product, dataset, testbed.megabytes(), disk)) {
                plot(product, reads(node, ""));
                inserts(node, "");
                testbed.print("GET after the SETs", node.measure(clients, seconds(), strings.gets()));
                testbed.print("condition", "%s", node.condition());
            }
        });
    }

    /** Measures nodes that have grown from empty under the limit, and then again after a restart. */
    void grown(Order order) throws IOException, InterruptedException {
        testbed.run(title("grown"), null, product -> {
            try (Node node = testbed.startEmpty(product, testbed.megabytes(), disk)) {
                long started = System.nanoTime();
                grow(node, order);
                testbed.print("growth", "%,.0f keys/s", strings.keys().count() * 1e9 / (System.nanoTime() - started));
                reads(node, "");
                inserts(node, "");
                testbed.print("condition", "%s", node.condition());
                node.server().stop();
                testbed.print("restart", "%,d ms", node.server().start());
                reads(node, "restarted: ");
                inserts(node, "restarted: ");
                testbed.print("restarted: condition", "%s", node.condition());
            }
        });
    }

    private void grow(Node node, Order order) throws IOException {
        if (order == Order.SORTED) {
            Dataset.of(strings).sendTo(node.server());
            return;
        }
        long count = strings.keys().count();
        node.complete(new Node.Clients(4, 4), (count - 1) / GROWTH_BATCH + 1, (sequence, random) -> {
            byte[][] pairs = new byte[2 * GROWTH_BATCH][];
            for (int i = 0; i < GROWTH_BATCH; i++) {
                pairs[2 * i] = strings.keys().scattered(sequence * GROWTH_BATCH + i);
                pairs[2 * i + 1] = strings.value().next(random);
            }
            return Traffic.command("MSET", pairs);
        });
    }

    /** Measures overwrites, recovery, a full resync and a backup, with at most two copies of the data on disk. */
    void operations() throws IOException, InterruptedException {
        Dataset dataset = Dataset.of(strings);
        testbed.runOnCairn(title("largest"), dataset, product -> {
            try (Node node = testbed.startInPlace(product, dataset, testbed.megabytes(), disk)) {
                testbed.print(
                        "overwrites", node.measure(clients, testbed.options().writeSeconds, strings.overwrites()));
                testbed.print("condition", "%s", node.condition());
                node.server().kill();
                testbed.print("restart after kill -9", "%,d ms", node.server().start());
                plot(product, reads(node, ""));
                fullResync(product, node);
                backup(product, node);
                testbed.print("condition", "%s", node.condition());
                node.server().stop();
            }
        });
    }

    private void fullResync(Product product, Node primary) throws IOException, InterruptedException {
        try (Node replica = testbed.startEmpty(product, testbed.megabytes(), disk)) {
            long started = System.nanoTime();
            new ReplicationPair(primary.server(), replica.server()).attach();
            while (!"up".equals(replica.server().info("replication", "master_link_status"))) {
                if (primary.kills() > 0 || ReplicationPair.number(primary.server(), "stats", "sync_full") > 3) {
                    throw new IOException("the full resync does not complete");
                }
                Thread.sleep(100);
            }
            testbed.print(
                    "full resync", "%.1f s; replica: %s", (System.nanoTime() - started) / 1e9, replica.condition());
            testbed.print("GET on the replica", replica.measure(clients, seconds(), strings.gets()));
        }
    }

    private void backup(Product product, Node node) throws IOException, InterruptedException {
        Path target = testbed.newDirectory();
        try {
            long started = System.nanoTime();
            product.tool("backup", "take", target, "-p", node.server().port()).orThrow();
            testbed.print(
                    "backup", "%.1f s, %,d MiB", (System.nanoTime() - started) / 1e9, Scratch.bytes(target, "") >> 20);
        } finally {
            Scratch.delete(target);
        }
    }

    /** Returns the measurement of the keys that exist. */
    private Measurement reads(Node node, String label) throws IOException {
        testbed.warmUp(node, clients, strings.gets());
        Measurement gets = testbed.print(label + "GET", node.measure(clients, seconds(), strings.gets()));
        Traffic.Generator absent =
                (sequence, random) -> Traffic.command("GET", strings.keys().absent(random));
        testbed.print(label + "GET absent", node.measureAbsent(clients, seconds(), absent));
        return gets;
    }

    private void inserts(Node node, String label) throws IOException {
        Traffic.Generator inserts = (sequence, random) -> Traffic.command(
                "SET", strings.keys().absent(random), strings.value().next(random));
        testbed.print(label + "SET new", node.measure(clients, seconds(), inserts));
    }

    private void plot(Product product, Measurement gets) throws IOException {
        if (gets.outcome().done() > 0 && testbed.megabytes() > 0 && disk.equals(SlowDisk.LOCAL)) {
            double ratio = (double) strings.bytes() / (testbed.megabytes() << 20);
            ScaleChart.record(
                    testbed.data(),
                    new ScaleChart.Point(product.name(), ratio, gets.perSecond(), gets.readBytesPerRequest()));
        }
    }

    private String title(String state) {
        return String.format(Locale.ROOT, "%,d keys, %s", strings.keys().count(), state);
    }

    private int seconds() {
        return testbed.options().seconds;
    }
}
