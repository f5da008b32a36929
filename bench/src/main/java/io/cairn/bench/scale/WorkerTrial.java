package io.cairn.bench.scale;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.report.Spread;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Chooses the number of workers of Kvrocks. It reads from disk on those threads, so too few leave the CPUs idle.
 *
 * <p>Each candidate starts on a fresh copy of the dataset, so the trial neither warms nor changes the measured server.
 *
 * <p><i>Confined to the main thread.</i>
 */
record WorkerTrial(Testbed testbed, SlowDisk disk, long megabytes, Node.Clients clients, Traffic.Generator workload) {
    /** The limit of a candidate's warm-up, and also of its measurement. */
    private static final int MAX_SECONDS = 5;

    /** Loads a dataset for each product, and runs a comparison on copies of it unless only the load is wanted. */
    void compare(List<Product> products, Loadable dataset, Rotation.Comparison comparison)
            throws IOException, InterruptedException {
        for (Product product : products) {
            testbed.directory(product, dataset);
        }
        if (testbed.options().onlyPrepares) {
            return;
        }
        try (Rotation nodes = new Rotation(testbed)) {
            for (Product product : products) {
                nodes.add(startFastest(product, testbed.directory(product, dataset)));
            }
            comparison.run(nodes);
        }
    }

    /** Starts a server on a copy of a dataset, after a trial if it is Kvrocks. */
    Node startFastest(Product product, Path dataset) throws IOException, InterruptedException {
        if (product.isCairn()) {
            return start(product, dataset);
        }
        int workers = choose(product, dataset);
        testbed.print(product, "workers", "%d", workers);
        testbed.save(product, "trial", "workers", Spread.of(workers));
        return start(product.withWorkers(workers), dataset);
    }

    private int choose(Product product, Path dataset) throws IOException, InterruptedException {
        List<Integer> candidates = testbed.options().peerWorkers;
        int seconds = Math.min(MAX_SECONDS, testbed.options().warmupSeconds(product));
        int best = candidates.get(0);
        if (seconds == 0 || candidates.size() == 1) {
            return best;
        }
        double highestRate = 0;
        for (int workers : candidates) {
            try (Node node = start(product.withWorkers(workers), dataset)) {
                node.measure(clients, seconds, workload);
                Measurement result = node.measure(clients, seconds, workload);
                testbed.print(product, "trial of " + workers + " workers", "%s", result);
                if (result.perSecond() > highestRate) {
                    highestRate = result.perSecond();
                    best = workers;
                }
            }
        }
        return best;
    }

    private Node start(Product product, Path dataset) throws IOException, InterruptedException {
        return testbed.startOnCopy(product, dataset, megabytes, disk);
    }
}
