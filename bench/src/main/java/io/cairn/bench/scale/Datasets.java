package io.cairn.bench.scale;

import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.process.Program;
import io.cairn.bench.process.Scratch;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.recovery.SnapshotFeed;
import io.cairn.bench.report.ProgressOutput;
import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import redis.clients.jedis.Jedis;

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
        progress.line(String.format(
                Locale.ROOT,
                "loaded %s in %.0f s, %,d MiB",
                directory.getFileName(),
                (System.nanoTime() - started) / 1e9,
                Scratch.bytes(directory, "") >> 20));
        return directory;
    }

    /** Stops a server that has been loaded, once its directory is ready to be kept. */
    static void finish(Product product, ServerProcess server) throws IOException, InterruptedException {
        if (!product.isCairn()) {
            try (Jedis client = server.client()) {
                client.sendCommand(() -> ascii("FLUSHMEMTABLE"));
            }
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

    /**
     * Copies a data directory. A file that never changes becomes a hard link, unless another copy already links to it:
     * two servers would share its pages in the page cache.
     */
    static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> paths = Files.walk(from)) {
            for (Path path : paths.toList()) {
                Path target = to.resolve(from.relativize(path));
                if (Files.isDirectory(path)) {
                    Files.createDirectories(target);
                } else if (!isTable(path)) {
                    Files.copy(path, target);
                } else if (Files.getAttribute(path, "unix:nlink").equals(1)) {
                    Files.createLink(target, path);
                } else {
                    LocalFiles.sync(Files.copy(path, target)); // Dirty pages cannot be evicted.
                }
            }
        }
    }

    /** Drops a directory from the page cache, where pages that another cgroup has read would be free of charge. */
    static void evict(Path directory) throws IOException, InterruptedException {
        for (Path file : Scratch.sizes(directory).keySet()) {
            if (isTable(file) || file.startsWith(directory.resolve("search"))) {
                Program.run("dd", "if=" + file, "iflag=nocache", "count=0").orThrow();
            }
        }
    }

    /** Returns the size of the SST and blob files in a directory, counting the links of checkpoints only once. */
    static long tableBytes(Path directory) throws IOException {
        Map<Path, Long> byName = new HashMap<>();
        Scratch.sizes(directory).forEach((file, bytes) -> {
            if (isTable(file)) {
                byName.put(file.getFileName(), bytes);
            }
        });
        return byName.values().stream().mapToLong(Long::longValue).sum();
    }

    private static boolean isTable(Path file) {
        return file.toString().endsWith(".sst") || file.toString().endsWith(".blob");
    }
}
