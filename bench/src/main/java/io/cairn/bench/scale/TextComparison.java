package io.cairn.bench.scale;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.SlowDisk;
import java.io.IOException;
import java.util.List;

/**
 * Starts the selected servers on compressible text, with settings that compress it alike.
 *
 * <p><i>Confined to the main thread.</i>
 */
record TextComparison(Testbed testbed, TextDataset data) {
    static final Node.Clients CLIENTS = new Node.Clients(50, 16);

    /** Returns the servers in the order of their results. */
    List<Product> products() {
        return testbed.options().products().stream()
                .map(TextComparison::withLz4)
                .toList();
    }

    /** Loads the data, chooses the workers of Kvrocks for the workload, and runs the comparison. */
    void run(Traffic.Generator workload, Rotation.Comparison comparison) throws IOException, InterruptedException {
        for (Product product : products()) {
            // Cairn's bulk load compresses all files. Kvrocks would move some to its last level uncompressed.
            Product writer = product.isCairn()
                    ? withLz4(testbed.options().writer(product))
                    : product.with("--rocksdb.compression_start_level", "0");
            testbed.directory(writer, data);
        }
        new WorkerTrial(testbed, SlowDisk.LOCAL, testbed.megabytes(), CLIENTS, workload)
                .compare(products(), data, comparison);
    }

    /** Gives both servers the same algorithm, and Cairn's rule that the first two levels are not compressed. */
    private static Product withLz4(Product product) {
        if (product.options().contains("--rocksdb-compression")) {
            return product; // --directive may have chosen another
        }
        return product.isCairn()
                ? product.with("--rocksdb-compression", "lz4")
                : product.with("--rocksdb.compression", "lz4", "--rocksdb.compression_start_level", "2");
    }
}
