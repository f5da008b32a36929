package io.cairn.bench.scale;

import static io.cairn.bench.process.Poll.secondsSince;
import static io.cairn.bench.report.Text.text;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.recovery.ReplicationPair;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * Measures reads and writes among many small keys, of which few fit in memory.
 *
 * <p><i>Confined to the main thread.</i>
 */
record ManyKeys(Testbed testbed, SlowDisk disk, Node.Clients clients, Dataset.Group strings) {
    private static final int GROWTH_BATCH = 50;

    /** The longest warm-up of each workload after the first. */
    private static final int SHORT_WARMUP_SECONDS = 10;

    /** The order in which a node that starts empty receives the keys. */
    enum Order {
        RANDOM,
        SORTED
    }

    /** What is measured on a bulk-loaded dataset, in this order. */
    enum Workload {
        GET("GET"),
        ABSENT("GET absent"),
        NEW("SET new"),
        EXISTING("SET existing"),
        AFTER("GET after the SETs");

        private final String title;

        Workload(String title) {
            this.title = title;
        }
    }

    /** Compares nodes that start on a bulk-loaded dataset, in alternating rounds. */
    void loaded(Set<Workload> workloads, int rounds) throws IOException, InterruptedException {
        Dataset dataset = Dataset.of(strings);
        List<Product> products = testbed.options().products();
        testbed.runTogether(title("loaded"), () -> {
            WorkerTrial trial = new WorkerTrial(testbed, disk, testbed.megabytes(), clients, strings.gets());
            trial.compare(products, dataset, nodes -> {
                nodes.run(1, this::warmUp);
                for (Workload workload : workloads.stream().sorted().toList()) {
                    compare(nodes, workload, rounds);
                }
                List<List<String>> conditions = nodes.run(1, Node::condition);
                for (int i = 0; i < products.size(); i++) {
                    testbed.print(
                            products.get(i),
                            "condition",
                            "%s",
                            conditions.get(i).get(0));
                }
            });
        });
    }

    /**
     * Waits for the key filter, and reads. Keys that may fit in memory are first read once each, because random reads
     * would take several times as long to reach them all.
     */
    private Measurement warmUp(Node node) throws IOException, InterruptedException {
        long started = System.nanoTime();
        String state = node.awaitKeyFilter();
        if (state != null) {
            testbed.print(node.product(), "key filter", "%s after %.1f s", state, secondsSince(started));
        }
        if (strings.bytes() < testbed.megabytes() << 20) {
            Names keys = strings.keys();
            node.complete(
                    clients, keys.count(), (sequence, random) -> Traffic.command("GET", keys.scattered(sequence)));
        }
        return node.measure(clients, testbed.options().warmupSeconds(node.product()), strings.gets());
    }

    private void compare(Rotation nodes, Workload workload, int rounds) throws IOException, InterruptedException {
        if (workload != Workload.GET) {
            int warmupSeconds = Math.min(testbed.options().warmupSeconds, SHORT_WARMUP_SECONDS);
            nodes.run(1, node -> measure(node, workload, warmupSeconds));
        }
        List<List<Measurement>> results = nodes.run(rounds, node -> measure(node, workload, seconds()));
        nodes.print(workload.title, results);
        for (int i = 0; workload == Workload.GET && i < results.size(); i++) {
            List<Measurement> sorted = results.get(i).stream()
                    .sorted(Comparator.comparingDouble(Measurement::perSecond))
                    .toList();
            plot(testbed.options().products().get(i), sorted.get((rounds - 1) / 2));
        }
    }

    private Measurement measure(Node node, Workload workload, int seconds) throws IOException {
        Names keys = strings.keys();
        return switch (workload) {
            case GET, AFTER -> node.measure(clients, seconds, strings.gets());
            case ABSENT ->
                node.measureAbsent(clients, seconds, (sequence, random) -> Traffic.command("GET", keys.absent(random)));
            case NEW ->
                node.measure(
                        clients,
                        seconds,
                        (sequence, random) -> Traffic.command(
                                "SET", keys.absent(random), strings.value().next(random)));
            case EXISTING -> node.measure(clients, seconds, strings.overwrites());
        };
    }

    /** Measures nodes that have grown from empty under the limit, and then again after a restart. */
    void grown(Order order) throws IOException, InterruptedException {
        testbed.run(title("grown"), null, product -> {
            try (Node node = testbed.startEmpty(product, testbed.megabytes(), disk)) {
                long started = System.nanoTime();
                grow(node, order);
                testbed.print("growth", "%,.0f keys/s", strings.keys().count() * 1e9 / (System.nanoTime() - started));
                reads(node, "");
                report(node, "", Workload.NEW);
                testbed.print("condition", "%s", node.condition());
                node.server().stop();
                testbed.print("restart", "%,d ms", node.server().start());
                reads(node, "restarted: ");
                report(node, "restarted: ", Workload.NEW);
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
            while (!replica.server().isLinkUp()) {
                if (primary.server().oomKills() > 0 || primary.server().number("stats", "sync_full") > 3) {
                    throw new IOException("the full resync does not complete");
                }
                Thread.sleep(100);
            }
            testbed.print("full resync", "%.1f s; replica: %s", secondsSince(started), replica.condition());
            testbed.print("GET on the replica", replica.measure(clients, seconds(), strings.gets()));
        }
    }

    private void backup(Product product, Node node) throws IOException, InterruptedException {
        Path target = testbed.newDirectory();
        try {
            long started = System.nanoTime();
            product.tool("backup", "take", target, "-p", node.server().port()).orThrow();
            testbed.print("backup", "%.1f s, %,d MiB", secondsSince(started), Scratch.bytes(target, "") >> 20);
        } finally {
            Scratch.delete(target);
        }
    }

    /** Returns the measurement of the keys that exist. */
    private Measurement reads(Node node, String label) throws IOException, InterruptedException {
        warmUp(node);
        Measurement gets = report(node, label, Workload.GET);
        report(node, label, Workload.ABSENT);
        return gets;
    }

    private Measurement report(Node node, String label, Workload workload) throws IOException {
        return testbed.print(label + workload.title, measure(node, workload, seconds()));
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
        return text("%,d keys, %s", strings.keys().count(), state);
    }

    private int seconds() {
        return testbed.options().seconds;
    }
}
