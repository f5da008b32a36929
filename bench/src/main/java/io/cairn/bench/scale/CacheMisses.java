package io.cairn.bench.scale;

import io.cairn.bench.load.Load;
import io.cairn.bench.process.Product;
import io.cairn.bench.process.ServerProcess;
import io.cairn.bench.process.SlowDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import redis.clients.jedis.Jedis;

/**
 * Compares the misses of Cairn and Redis. Both get the same sequence of reads, and each miss is followed by a SET.
 *
 * <p><i>Confined to the main thread.</i>
 */
record CacheMisses(Testbed testbed) {
    private static final double ZIPF_EXPONENT = 0.99;
    private static final int KEYS_PER_REQUEST = 32;
    private static final int KEYS_PER_CACHED_KEY = 16;
    private static final int READS_PER_CACHED_KEY = 24;

    /** The share of the reads that only warms the cache. */
    private static final double WARM_UP = 0.25;

    /** The share of its memory that Redis may use for data. */
    private static final double REDIS_SHARE = 0.9;

    private enum Pattern {
        ZIPF,
        /** The popular keys are replaced by others four times. */
        MOVING,
        /** A third of the time, every other read belongs to a scan of keys that are never read again. */
        SCANS;

        /** Returns the numbers of the keys that are read. */
        long[] reads(long cachedKeys) {
            long keys = KEYS_PER_CACHED_KEY * cachedKeys;
            long count = READS_PER_CACHED_KEY * cachedKeys;
            SplittableRandom random = new SplittableRandom(1);
            return LongStream.range(0, count)
                    .map(i -> switch (this) {
                        case ZIPF -> zipf(keys, random);
                        case MOVING -> (zipf(keys, random) + i * 5 / count * 2 * cachedKeys) % keys;
                        case SCANS -> i / (2 * cachedKeys) % 3 == 0 && i % 2 == 0 ? keys + i : zipf(keys, random);
                    })
                    .toArray();
        }
    }

    /** Draws a rank by inverting the continuous form of the distribution. */
    private static long zipf(long keys, SplittableRandom random) {
        double power = 1 - ZIPF_EXPONENT;
        return (long) Math.pow(1 + random.nextDouble() * (Math.pow((double) keys, power) - 1), 1 / power) - 1;
    }

    /** Gives Redis the memory for as many keys as Cairn holds at a limit. */
    void withSameKeys(Product product, long limitBytes) throws IOException, InterruptedException {
        long estimate = limitBytes / Value.LONG.bytes();
        Names names = new Names("user:", (KEYS_PER_CACHED_KEY + READS_PER_CACHED_KEY) * estimate);
        for (String policy : List.of("allkeys-lru", "allkeys-lfu")) {
            for (Pattern pattern : Pattern.values()) {
                long[] reads = pattern.reads(estimate);
                Product cache = DiskLimit.limited(product, limitBytes).with("--maxmemory-policy", policy);
                try (Node node = testbed.startEmpty(cache, 0, SlowDisk.LOCAL);
                        ServerProcess redis = testbed.startRedis("--maxmemory-policy", policy)) {
                    double own = missRatio(node.server(), reads, names::scattered);
                    long keys = node.server().keys();
                    fill(redis, keys, names::scattered);
                    missRatio(redis, LongStream.range(0, keys).toArray(), names::scattered); // allocates its buffers
                    redis.call("CONFIG", "SET", "maxmemory", redis.number("memory", "used_memory"));
                    redis.call("FLUSHALL");
                    double theirs = missRatio(redis, reads, names::scattered);
                    testbed.print(
                            policy + ", " + pattern.name().toLowerCase(Locale.ROOT),
                            "%.3f of Redis: %.4f with %,d keys against %.4f with %,d; exact LRU %.4f",
                            own / theirs,
                            own,
                            keys,
                            theirs,
                            redis.keys(),
                            exactLru(reads, keys));
                }
            }
        }
    }

    /** Starts both servers with the most popular keys that they can hold, of twice as many as fit the limit. */
    void inSameMemory(Product product, DiskLimit limit) throws IOException, InterruptedException {
        Names stored = limit.strings().keys();
        LongFunction<byte[]> names =
                rank -> rank < stored.count() ? stored.scattered(rank) : stored.absent(new SplittableRandom(rank));
        SplittableRandom random = new SplittableRandom(1);
        long[] reads = LongStream.generate(() -> zipf(2 * stored.count(), random))
                .limit(stored.count() / 8)
                .toArray();
        Product cache = DiskLimit.limited(product, limit.bytes());
        try (Node node = testbed.start(cache, Dataset.of(limit.strings()), testbed.megabytes(), SlowDisk.LOCAL)) {
            DiskLimit.awaitLimit(node.server());
            printHits(node.server(), reads, names);
        }
        long memory = (long) (REDIS_SHARE * (testbed.megabytes() << 20));
        try (ServerProcess redis =
                testbed.startRedis("--maxmemory-policy", "allkeys-lru", "--maxmemory", Long.toString(memory))) {
            long keys = memory / Value.LONG.bytes();
            fill(redis, keys, i -> names.apply(keys - 1 - i));
            printHits(redis, reads, names);
        }
    }

    private void printHits(ServerProcess server, long[] reads, LongFunction<byte[]> names) {
        double misses = missRatio(server, reads, names);
        testbed.print(server.name(), "hit ratio %.3f with %,d keys", 1 - misses, server.keys());
    }

    private static void fill(ServerProcess server, long keys, LongFunction<byte[]> names) throws IOException {
        Traffic sets = new Traffic((i, random) -> Traffic.command("SET", names.apply(i), Value.LONG.next(random)));
        new Load(sets, KEYS_PER_REQUEST, 0).complete("127.0.0.1", server.port(), 1, keys);
    }

    private static double missRatio(ServerProcess server, long[] reads, LongFunction<byte[]> names) {
        SplittableRandom random = new SplittableRandom(1);
        long misses = 0;
        try (Jedis client = server.client()) {
            for (int from = 0; from < reads.length; from += KEYS_PER_REQUEST) {
                byte[][] keys = Arrays.stream(reads, from, Math.min(reads.length, from + KEYS_PER_REQUEST))
                        .mapToObj(names)
                        .toArray(byte[][]::new);
                List<byte[]> values = client.mget(keys);
                List<byte[]> missing = new ArrayList<>();
                for (int i = 0; i < keys.length; i++) {
                    if (values.get(i) == null) {
                        missing.addAll(List.of(keys[i], Value.LONG.next(random)));
                        misses += from + i >= WARM_UP * reads.length ? 1 : 0;
                    }
                }
                if (!missing.isEmpty()) {
                    client.mset(missing.toArray(byte[][]::new));
                }
            }
        }
        return misses / ((1 - WARM_UP) * reads.length);
    }

    private static double exactLru(long[] reads, long capacity) {
        Set<Long> cached = new LinkedHashSet<>();
        long misses = 0;
        for (int i = 0; i < reads.length; i++) {
            misses += !cached.remove(reads[i]) && i >= WARM_UP * reads.length ? 1 : 0;
            cached.add(reads[i]);
            if (cached.size() > capacity) {
                cached.remove(cached.iterator().next());
            }
        }
        return misses / ((1 - WARM_UP) * reads.length);
    }
}
