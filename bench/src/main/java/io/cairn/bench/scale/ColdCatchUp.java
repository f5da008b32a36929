package io.cairn.bench.scale;

import static io.cairn.bench.report.Text.text;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.process.Usage;
import io.cairn.bench.recovery.Replay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * Measures how fast a replica that was killed makes up overwrites of keys that do not fit in memory.
 *
 * <p>The primary takes much longer to write them, so its directory is kept with the datasets. It is of this checkout for
 * every replica, and idle during the measurement. All nodes start from the baseline's dataset if there is one.
 *
 * <p><i>Confined to the main thread.</i>
 */
record ColdCatchUp(Testbed testbed, SlowDisk disk, Node.Clients clients, Dataset.Group strings, long overwrites) {

    void run() throws IOException, InterruptedException {
        List<Product> products =
                testbed.options().products().stream().filter(Product::isCairn).toList();
        if (products.isEmpty()) {
            return;
        }
        // With so small a row cache, the primary records hints and builds no key filter.
        Product current = Product.cairn("cairn").with("--rocksdb-row-cache-bytes", "8mb");
        Path before = testbed.directory(products.get(products.size() - 1), Dataset.of(strings));
        Path after = before.resolveSibling(before.getFileName() + "_overwrites-" + overwrites);
        if (!Files.isDirectory(after)) {
            overwrite(current, before, after);
        }
        String title = text("%,d keys, %,d missed overwrites", strings.keys().count(), overwrites);
        testbed.runOnCairn(title, null, product -> {
            try (Node primary = testbed.startOnCopy(current, after, testbed.megabytes(), SlowDisk.LOCAL);
                    Node replica = testbed.startOnCopy(product, before, testbed.megabytes(), disk)) {
                replica.awaitKeyFilter();
                current.awaitCompactions(primary.server());
                measure(primary, replica);
            }
        });
    }

    /** The server has no memory limit, so it reads from the page cache. */
    private void overwrite(Product product, Path before, Path after) throws IOException, InterruptedException {
        Path directory = testbed.newDirectory();
        Scratch.copy(before, directory);
        try (Node primary = new Node(product, directory, 0, false)) {
            ServerProcess server = primary.server();
            server.start();
            primary.complete(clients, overwrites, strings.overwrites());
            product.awaitCompactions(server);
            server.stop();
        }
        Files.move(directory, after, StandardCopyOption.ATOMIC_MOVE);
    }

    /** The time includes the restart. The measurement ends after {@code --write-seconds} at the latest. */
    private void measure(Node primary, Node node) throws IOException, InterruptedException {
        ServerProcess replica = node.server();
        long from = replica.offset();
        replica.kill();
        Replay replay = node.catchUp(primary, testbed.options().writeSeconds);
        double seconds = replay.seconds();
        Usage usage = replay.last().usage();
        long done = Math.round(overwrites * replay.share(from));
        if (done <= 0 || primary.server().number("stats", "sync_full") > 0) {
            throw new IOException("the replica did not continue with a partial resync, see " + replica.log());
        }

        if (replica.keys() != strings.keys().count()) {
            throw new IOException("the replica counts " + replica.keys() + " keys");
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
                (double) replica.number("persistence", "wal_hints_used") / done);
        testbed.print("condition", "%s", node.condition());
    }
}
