package io.cairn.bench.scale;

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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisConnectionException;

/**
 * Checks that two nodes with full caches stay within their memory limits during a full resync, while clients write and
 * read values of nearly the largest size.
 *
 * <p><i>Confined to the main thread.</i>
 */
record MemoryPressure(Testbed testbed, SlowDisk disk, Node.Clients clients, Dataset.Group strings) {
    private static final int LARGE_CLIENTS = 6;

    /** A value can have a quarter of the heap. */
    private static final int HEAP_SHARE = 5;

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
                long requests = resyncUnderLargeRequests(primary, replica);
                testbed.print("large requests", "%,d; %d clients evicted", requests, evictedClients(primary.server()));
                testbed.print("primary", "%s", describe(primary));
                testbed.print("replica", "%s", describe(replica));
            }
        });
    }

    private long resyncUnderLargeRequests(Node primary, Node replica) throws IOException, InterruptedException {
        int bytes = (int) Math.min(256 << 20, number(primary, "memory_heap_target") / HEAP_SHARE);
        AtomicBoolean done = new AtomicBoolean();
        List<CompletableFuture<Long>> writers = new ArrayList<>();
        for (int i = 0; i < LARGE_CLIENTS; i++) {
            int client = i;
            writers.add(CompletableFuture.supplyAsync(
                    () -> writeAndRead(primary.server(), client, bytes >> client % 3 * 2, done),
                    task -> new Thread(task, "large-requests").start()));
        }
        try {
            new ReplicationPair(primary.server(), replica.server()).attach();
            while (!"up".equals(replica.server().info("replication", "master_link_status"))) {
                primary.measure(new Node.Clients(4, 1), 1, strings.gets());
            }
            replica.measure(clients, testbed.options().seconds, strings.gets());
        } finally {
            done.set(true);
        }
        try {
            return writers.stream().mapToLong(CompletableFuture::join).sum();
        } catch (CompletionException e) {
            throw new IOException(e.getCause());
        }
    }

    private static long writeAndRead(ServerProcess server, int client, int bytes, AtomicBoolean done) {
        byte[] key = ("large:" + client).getBytes(StandardCharsets.US_ASCII);
        byte[] value = new byte[bytes];
        new SplittableRandom(client).nextBytes(value);
        long requests = 0;
        while (!done.get()) {
            long evicted = evictedClients(server);
            try (Jedis jedis = server.client()) {
                for (; !done.get(); requests += 2) {
                    // An element takes more memory than a string, which is stored in chunks.
                    jedis.hset(key, key, value);
                    if (!Arrays.equals(value, jedis.hget(key, key))) {
                        throw new IllegalStateException("a large value has changed");
                    }
                }
            } catch (JedisConnectionException e) {
                // The server keeps its memory limit by disconnecting the client with the largest buffers.
                if (evictedClients(server) == evicted) {
                    throw e;
                }
            }
        }
        return requests;
    }

    private static long evictedClients(ServerProcess server) {
        return Long.parseLong(Objects.requireNonNull(server.info("stats", "evicted_clients")));
    }

    private static String describe(Node node) throws IOException, InterruptedException {
        return "row cache " + (number(node, "memory_row_cache_used") >> 20) + " MiB, block cache "
                + (number(node, "memory_block_cache_used") >> 20) + " MiB, " + node.condition();
    }

    private static long number(Node node, String field) {
        return Long.parseLong(Objects.requireNonNull(node.server().info("memory", field), field));
    }
}
