package io.cairn.bench.scale;

import io.cairn.bench.load.Background;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.SlowDisk;
import io.cairn.bench.recovery.ReplicationPair;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import redis.clients.jedis.Jedis;

/**
 * Checks that two nodes with full caches stay within their memory limits during a full resync, while clients write and
 * read values of nearly the largest size. These clients must wait for memory; a disconnection fails the run.
 *
 * <p><i>Confined to the main thread.</i>
 */
record MemoryPressure(Testbed testbed, SlowDisk disk, Node.Clients clients, Dataset.Group strings) {
    private static final int LARGE_CLIENTS = 6;

    /** A request can have half of the heap budget for clients. */
    private static final double BUDGET_SHARE = 0.45;

    /** Values of this size, half as many as would fill the memory, fill the row cache. */
    private static final int FILL_BYTES = 8 << 10;

    private static final int BLOCK_BYTES = 4 << 10;

    void run() throws IOException, InterruptedException {
        Dataset dataset = Dataset.of(strings);
        testbed.runOnCairn("memory pressure", dataset, product -> {
            try (Node primary = testbed.start(product, dataset, testbed.megabytes(), disk);
                    Node replica = testbed.start(product, dataset, testbed.megabytes(), disk)) {
                for (Node node : List.of(primary, replica)) {
                    node.complete(
                            new Node.Clients(4, 4),
                            (testbed.megabytes() << 19) / FILL_BYTES,
                            (sequence, random) ->
                                    Traffic.command("SET", strings.keys().absent(random), new byte[FILL_BYTES]));
                    node.complete(clients, (testbed.megabytes() << 18) / BLOCK_BYTES, strings.gets());
                    testbed.print("before", "%s", describe(node));
                }
                long budget = primary.server().number("stats", "clients_heap_max");
                int bytes = (int) Math.min(256 << 20, BUDGET_SHARE * (double) budget);
                long requests = resyncUnderLargeRequests(primary, replica, bytes);
                testbed.print("large requests", "%,d with values of up to %.1f MB", requests, bytes / 1e6);
                testbed.print("primary", "%s", describe(primary));
                testbed.print("replica", "%s", describe(replica));
            }
        });
    }

    private long resyncUnderLargeRequests(Node primary, Node replica, int bytes)
            throws IOException, InterruptedException {
        AtomicBoolean done = new AtomicBoolean();
        List<Background<Long>> writers = new ArrayList<>();
        for (int i = 0; i < LARGE_CLIENTS; i++) {
            int client = i;
            writers.add(new Background<>(
                    "large-requests", () -> writeAndRead(primary.server(), client, bytes >> (client % 3 * 2), done)));
        }
        try {
            new ReplicationPair(primary.server(), replica.server()).attach();
            while (!replica.server().isLinkUp()) {
                primary.measure(new Node.Clients(4, 1), 1, strings.gets());
            }
            replica.measure(clients, testbed.options().seconds, strings.gets());
        } finally {
            done.set(true);
        }
        long requests = 0;
        for (Background<Long> writer : writers) {
            requests += writer.result();
        }
        return requests;
    }

    private static long writeAndRead(ServerProcess server, int client, int bytes, AtomicBoolean done) {
        byte[] key = ("large:" + client).getBytes(StandardCharsets.US_ASCII);
        byte[] value = new byte[bytes];
        new SplittableRandom(client).nextBytes(value);
        long requests = 0;
        try (Jedis jedis = server.client()) {
            for (; !done.get(); requests += 2) {
                // An element takes more memory than a string, which is stored in chunks.
                jedis.hset(key, key, value);
                if (!Arrays.equals(value, jedis.hget(key, key))) {
                    throw new IllegalStateException("a large value has changed");
                }
            }
        }
        return requests;
    }

    private static String describe(Node node) throws IOException, InterruptedException {
        return "row cache " + (number(node, "memory_row_cache_used") >> 20) + " MiB, block cache "
                + (number(node, "memory_block_cache_used") >> 20) + " MiB, " + node.condition();
    }

    private static long number(Node node, String field) {
        return Long.parseLong(Objects.requireNonNull(node.server().info("memory", field), field));
    }
}
