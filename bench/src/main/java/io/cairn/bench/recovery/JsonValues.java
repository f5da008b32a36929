package io.cairn.bench.recovery;

import io.cairn.bench.load.KeyLoader;
import io.cairn.bench.process.ServerProcess;
import java.util.List;
import java.util.SplittableRandom;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;

/**
 * Small JSON documents with the same field names and random contents.
 *
 * <p><i>Thread-safe.</i>
 */
public final class JsonValues {
    private static final List<String> PLANS = List.of("free", "basic", "team", "enterprise");
    private static final List<String> COUNTRIES = List.of("BR", "DE", "FR", "GB", "IN", "JP", "US");
    private static final int PIPELINE = 1000;

    private JsonValues() {}

    /** Sets the keys numbered {@code from} (inclusive) to {@code to} (exclusive). Returns the size of the values. */
    static long load(ServerProcess server, long from, long to) {
        SplittableRandom random = new SplittableRandom(from);
        long bytes = 0;
        try (Jedis client = server.client();
                Pipeline pipeline = client.pipelined()) {
            for (long number = from; number < to; number++) {
                String value = document(number, random);
                bytes += value.length();
                pipeline.set(KeyLoader.name("key:", number), value);
                if (number % PIPELINE == 0) {
                    pipeline.sync();
                }
            }
        }
        return bytes;
    }

    /** Returns a document of about 150 bytes. */
    public static String document(long number, SplittableRandom random) {
        String name = Long.toString(random.nextLong(1L << 40), Character.MAX_RADIX);
        return "{\"id\":" + number + ",\"name\":\"" + name + "\",\"email\":\"" + name + "@example.com\",\"country\":\""
                + COUNTRIES.get(random.nextInt(COUNTRIES.size())) + "\",\"plan\":\""
                + PLANS.get(random.nextInt(PLANS.size())) + "\",\"active\":" + random.nextBoolean()
                + ",\"logins\":" + random.nextInt(1000) + ",\"last_seen\":"
                + (1_700_000_000 + random.nextInt(30_000_000)) + "}";
    }
}
