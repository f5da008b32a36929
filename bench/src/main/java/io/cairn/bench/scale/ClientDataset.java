package io.cairn.bench.scale;

import io.cairn.bench.load.Distribution;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.SlowDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Response;

/**
 * Keys of one kind that clients write in random order. Unlike after a bulk load, the rows of adjacent collections are
 * then far apart on disk.
 *
 * <p><i>Immutable.</i>
 */
record ClientDataset(DataKind kind, Names keys) {
    private static final Node.Clients WRITERS = new Node.Clients(50, 16);
    private static final int SAMPLED_KEYS = 100;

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

    /** Checks the number of keys, which Kvrocks does not maintain, and a sample of a range of scattered keys. */
    void verifyCopy(Node primary, Node replica, long first, long among) throws IOException {
        long expected = keys.count();
        long found = primary.product().isCairn() ? replica.server().keys() : expected;
        if (found != expected) {
            throw new IOException("the replica has " + found + " keys instead of " + expected);
        }
        List<byte[]> names = LongStream.rangeClosed(0, SAMPLED_KEYS)
                .mapToObj(i -> keys.scattered(first + i * (among - 1) / SAMPLED_KEYS))
                .toList();
        List<List<String>> originals = values(primary.server(), names);
        List<List<String>> copies = values(replica.server(), names);
        for (int i = 0; i < names.size(); i++) {
            if (copies.get(i).isEmpty() || !copies.get(i).equals(originals.get(i))) {
                throw new IOException(
                        "the key " + SearchClient.text(names.get(i)) + " is missing or differs on the replica");
            }
        }
    }

    /** Returns the strings of each value. They are sorted, because the order of fields may differ between nodes. */
    private List<List<String>> values(ServerProcess server, List<byte[]> names) {
        try (Jedis client = server.client();
                Pipeline pipeline = client.pipelined()) {
            List<Response<Object>> replies = names.stream()
                    .map(kind::read)
                    .map(read -> pipeline.sendCommand(() -> read[0], Arrays.copyOfRange(read, 1, read.length)))
                    .toList();
            pipeline.sync();
            return replies.stream()
                    .map(reply -> Stream.ofNullable(reply.get())
                            .flatMap(ClientDataset::strings)
                            .sorted()
                            .toList())
                    .toList();
        }
    }

    private static Stream<String> strings(Object reply) {
        return reply instanceof List<?> list
                ? list.stream().flatMap(ClientDataset::strings)
                : Stream.of(SearchClient.text((byte[]) reply));
    }
}
