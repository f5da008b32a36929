package io.cairn.bench.scale;

import io.cairn.bench.load.Distribution;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.SlowDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.SplittableRandom;

/**
 * Keys of one kind that clients write in random order. Unlike after a bulk load, the rows of adjacent collections are
 * then far apart on disk.
 *
 * <p><i>Immutable.</i>
 */
record ClientDataset(DataKind kind, Names keys) {
    private static final Node.Clients WRITERS = new Node.Clients(50, 16);

    ClientDataset(DataKind kind, long count) {
        this(kind, new Names("data:", count));
    }

    /** Returns the directory in which the dataset is kept. If it is missing, measures a server that writes it. */
    Path provide(Testbed testbed, Product product, long megabytes) throws IOException, InterruptedException {
        DataKind stored = kind == DataKind.RENEWED_SESSIONS ? DataKind.SESSIONS : kind; // only their updates differ
        Path directory = testbed.data().resolve(product.name() + "_" + stored + "-" + keys.count());
        if (Files.isDirectory(directory)) {
            return directory;
        }
        // Each run copies the WAL of the dataset, so little of it is retained.
        Product writer = product.isCairn() ? product.with("--wal-retention-bytes", "16mb") : product;
        Path loading = testbed.newDirectory();
        try (Node node = testbed.startIn(writer, loading, megabytes, SlowDisk.LOCAL)) {
            int[] order = shuffled(Math.toIntExact(keys.count() * kind.creations()));
            Measurement load = node.complete(
                    WRITERS,
                    order.length,
                    (sequence, random) -> kind.create(keys.at(order[(int) sequence] % keys.count()), random));
            testbed.print(product, "initial load", "%.1f s, %s", load.outcome().seconds(), load);
            Datasets.finish(product, node.server());
        }
        testbed.print(product, "data files", "%,d MiB", Datasets.tableBytes(loading) >> 20);
        return Files.move(loading, directory, StandardCopyOption.ATOMIC_MOVE);
    }

    /** {@link Names#scattered} has a constant stride, from which caches and read-ahead could profit. */
    private static int[] shuffled(int count) {
        SplittableRandom random = new SplittableRandom(1);
        int[] order = new int[count];
        for (int i = 0; i < count; i++) {
            int other = random.nextInt(i + 1);
            order[i] = order[other];
            order[other] = i;
        }
        return order;
    }

    /** Generates a command for uniformly chosen keys. */
    Traffic.Generator uniform(DataKind.KeyCommand command) {
        return (sequence, random) -> command.on(keys.any(random), random);
    }

    /** Generates half reads and half updates. */
    Traffic.Generator mix(Distribution distribution) {
        Distribution.Chooser chooser = distribution.over(keys.count(), new SplittableRandom());
        return (sequence, random) -> {
            byte[] key = keys.at(chooser.next(keys.count()));
            return random.nextBoolean() ? kind.read(key) : kind.update(key, random);
        };
    }

    /** Generates commands that create further keys among the existing ones. */
    Traffic.Generator inserts() {
        return (sequence, random) -> kind.create(keys.absent(random), random);
    }
}
