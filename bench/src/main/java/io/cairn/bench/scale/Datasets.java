package io.cairn.bench.scale;

import static io.cairn.bench.process.Poll.secondsSince;
import static io.cairn.bench.report.Text.text;

import io.cairn.bench.process.Product;
import io.cairn.bench.process.Program;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.recovery.SnapshotFeed;
import io.cairn.bench.report.ProgressOutput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A directory of loaded datasets, one for each product and dataset. A dataset gets its name only when it is complete.
 *
 * <p><i>Confined to the calling thread.</i>
 */
record Datasets(Path root, Scratch scratch, ProgressOutput progress) {
    /** Returns the data directory of a dataset, after loading it if necessary. */
    Path provide(Product product, Loadable dataset) throws IOException, InterruptedException {
        Path directory = root.resolve(product.name() + "_" + dataset.name());
        if (Files.isDirectory(directory)) {
            return directory;
        }
        progress.status("loading " + directory.getFileName());
        long started = System.nanoTime();
        Path loading = Files.createTempDirectory(scratch.path(), "loading-");
        Product loader = product.isCairn() ? product : product.with("--rocksdb.write_options.disable_wal", "yes");
        try (ServerProcess server = loader.server(loading, 0)) {
            server.start();
            if (product.isCairn()) {
                SnapshotFeed.load(dataset::writeTo, server);
            } else {
                dataset.sendTo(server);
            }
            finish(product, server);
        }
        Files.move(loading, directory, StandardCopyOption.ATOMIC_MOVE);
        progress.line(text(
                "loaded %s in %.0f s, %,d MiB",
                directory.getFileName(), secondsSince(started), Scratch.bytes(directory, "") >> 20));
        return directory;
    }

    /** Stops a server that has been loaded, once its directory is ready to be kept. */
    static void finish(Product product, ServerProcess server) throws IOException, InterruptedException {
        if (!product.isCairn()) {
            server.call("FLUSHMEMTABLE");
        }
        product.awaitCompactions(server); // Otherwise each measurement would begin by repeating them.
        server.stop();
        // A replica keeps checkpoints, which would retain the loaded files after compactions have replaced them.
        for (Path checkpoints : inGenerations(server.directory(), "rollback")) {
            Scratch.delete(checkpoints);
        }
    }

    /** Returns the entries with a given name in the generations of a data directory of Cairn. */
    static List<Path> inGenerations(Path directory, String name) throws IOException {
        try (Stream<Path> paths = Files.find(directory, 2, (path, attributes) -> path.endsWith(name))) {
            return paths.toList();
        }
    }

    /** Drops a directory from the page cache, where pages that another cgroup has read would be free of charge. */
    static void evict(Path directory) throws IOException, InterruptedException {
        for (Path file : Scratch.sizes(directory).keySet()) {
            if (Scratch.isTable(file) || file.startsWith(directory.resolve("search"))) {
                Program.run("dd", "if=" + file, "iflag=nocache", "count=0").orThrow();
            }
        }
    }

    /** Returns the size of the SST and blob files in a directory, counting the links of checkpoints only once. */
    static long tableBytes(Path directory) throws IOException {
        Map<Path, Long> byName = new HashMap<>();
        Scratch.sizes(directory).forEach((file, bytes) -> {
            if (Scratch.isTable(file)) {
                byName.put(file.getFileName(), bytes);
            }
        });
        return byName.values().stream().mapToLong(Long::longValue).sum();
    }
}
