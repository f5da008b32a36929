package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.load.Distribution;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.SlowDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Compares the servers on the data of applications. Each server starts once for all workloads on a dataset.
 *
 * <p><i>Confined to the main thread.</i>
 */
record Applications(Testbed testbed, SlowDisk disk, long megabytes, Node.Clients clients, int rounds) {
    /** The longest warm-up of a workload that resembles the one before it. */
    private static final int SHORT_WARMUP_SECONDS = 10;

    /** Starts each server on a copy of its dataset, and runs a comparison. */
    void compare(ClientDataset data, Rotation.Comparison comparison) throws IOException, InterruptedException {
        String origin = testbed.options().writtenBy == null ? "" : " written by baseline";
        String title = text("%,d %s%s, %s disk", data.keys().count(), data.kind(), origin, disk);
        testbed.runTogether(title, () -> {
            List<Product> products = testbed.options().products();
            List<Path> directories = new ArrayList<>();
            for (Product product : products) {
                directories.add(data.provide(testbed, testbed.options().writer(product), megabytes));
            }
            if (testbed.options().onlyPrepares) {
                return;
            }
            WorkerTrial trial = new WorkerTrial(testbed, disk, megabytes, clients, data.mix(Distribution.UNIFORM));
            try (Rotation nodes = new Rotation(testbed)) {
                for (int i = 0; i < products.size(); i++) {
                    nodes.add(trial.startFastest(tuned(products.get(i)), directories.get(i)));
                }
                nodes.run(1, node -> String.valueOf(node.awaitKeyFilter()));
                comparison.run(nodes);
            }
        });
    }

    private Product tuned(Product product) {
        return (disk.equals(SlowDisk.LOCAL) ? product : product.forSlowDisk()).retainingWal();
    }

    void reads(Rotation nodes, ClientDataset data) throws IOException, InterruptedException {
        measure(
                nodes,
                "uniform reads",
                false,
                data.uniform((key, random) -> data.kind().read(key)));
    }

    void commands(Rotation nodes, ClientDataset data) throws IOException, InterruptedException {
        for (DataKind.Operation operation : data.kind().operations()) {
            measure(nodes, operation.name(), false, data.uniform(operation.command()));
        }
    }

    void mix(Rotation nodes, ClientDataset data, Distribution distribution, boolean isWarm)
            throws IOException, InterruptedException {
        measure(nodes, distribution + " mix", isWarm, data.mix(distribution));
    }

    /** Measures increments in hashes and sorted sets that fit in memory, for each size in bytes. */
    void hot(long count, List<Integer> sizes) throws IOException, InterruptedException {
        testbed.runTogether(text("%,d hot keys, %s disk", count, disk), () -> {
            try (Rotation nodes = new Rotation(testbed)) {
                for (Product product : testbed.options().products()) {
                    nodes.add(testbed.startEmpty(tuned(product), megabytes, disk));
                }
                for (int i = 0; i < sizes.size(); i++) {
                    int fields = sizes.get(i) / DataKind.ELEMENT_BYTES;
                    Names keys = create(nodes, 'h', i, count, (key, random) -> DataKind.hash(key, fields, random));
                    measure(
                            nodes,
                            "HINCRBY in " + sizes.get(i) + " B",
                            false,
                            (sequence, random) -> DataKind.incrementField(keys.any(random)));
                }
                for (int i = 0; i < sizes.size(); i++) {
                    int members = sizes.get(i) / DataKind.ELEMENT_BYTES;
                    Names keys =
                            create(nodes, 'z', i, count, (key, random) -> DataKind.sortedSet(key, members, random));
                    measure(
                            nodes,
                            "ZINCRBY in " + sizes.get(i) + " B",
                            false,
                            (sequence, random) -> DataKind.incrementScore(keys.any(random), members, random));
                }
            }
        });
    }

    private Names create(Rotation nodes, char type, int index, long count, DataKind.KeyCommand command)
            throws IOException, InterruptedException {
        Names keys = new Names(text("%c%03d:", type, index), count);
        nodes.run(1, node -> node.complete(clients, count, (n, random) -> command.on(keys.scattered(n), random)));
        return keys;
    }

    /** Measures a workload after a warm-up, which is short if the nodes are warm from a similar workload. */
    void measure(Rotation nodes, String what, boolean isWarm, Traffic.Generator generator)
            throws IOException, InterruptedException {
        TestbedOptions options = testbed.options();
        int maxSeconds = isWarm ? SHORT_WARMUP_SECONDS : Integer.MAX_VALUE;
        nodes.run(
                1,
                node -> node.measure(clients, Math.min(options.warmupSeconds(node.product()), maxSeconds), generator));
        nodes.print(what, nodes.run(rounds, node -> node.measure(clients, options.seconds, generator)));
    }
}
