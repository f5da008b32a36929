package io.cairn.bench.soak;

import static io.cairn.bench.soak.Request.write;
import static io.cairn.server.command.TextBytes.ascii;

import io.cairn.bench.load.KeyLoader;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.util.SafeEncoder;

/**
 * Generates hashes with a search index, and searches whose results are known. Each owner keeps {@value #PER_OWNER}
 * documents, and each write gives its document a unique version.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
final class Documents {
    private static final String INDEX = "documents";
    private static final String PREFIX = "document:";
    private static final int PER_OWNER = 100;
    private static final int DOCUMENT_BYTES = 1000;
    private static final int WORDS = 20;
    private static final int VOCABULARY = 50_000;

    private final int owners;
    private final SplittableRandom random;
    private long version;

    Documents(long dataBytes, long seed) {
        this.owners = Math.toIntExact(dataBytes / DOCUMENT_BYTES / PER_OWNER + 1);
        this.random = new SplittableRandom(seed);
    }

    int count() {
        return owners * PER_OWNER;
    }

    static void createIndex(Jedis primary) {
        String definition = INDEX + " PREFIX 1 " + PREFIX + " SCHEMA owner TAG version NUMERIC text TEXT";
        primary.sendCommand(() -> ascii("FT.CREATE"), definition.split(" "));
    }

    /** Returns the number of documents in a node's index, and the sum of their versions. */
    static String digest(Jedis node) {
        String query = INDEX + " * GROUPBY 0 REDUCE COUNT 0 AS documents REDUCE SUM 1 @version AS versions";
        List<?> rows = (List<?>) node.sendCommand(() -> ascii("FT.AGGREGATE"), query.split(" "));
        return String.valueOf(SafeEncoder.encodeObject(rows.get(1)));
    }

    /** Returns the request that creates each document. */
    Stream<List<Request>> load() {
        return IntStream.range(0, count()).mapToObj(number -> List.of(rewrite(number)));
    }

    /** Returns a write with the search that must find it, or a search that must count all documents of an owner. */
    List<Request> next() {
        int number = random.nextInt(count());
        String owner = "@owner:{" + number % owners + "}";
        if (random.nextBoolean()) {
            return List.of(
                    new Request(false, List.of((long) PER_OWNER)::equals, "FT.SEARCH", INDEX, owner, "LIMIT", 0, 0));
        }
        Request write = rewrite(number);
        String query = owner + " @version:[" + version + " " + version + "]";
        return List.of(
                write, new Request(false, reply -> isOnly(number, reply), "FT.SEARCH", INDEX, query, "NOCONTENT"));
    }

    private static boolean isOnly(int number, @Nullable Object reply) {
        return reply instanceof List<?> found
                && found.size() == 2
                && found.get(1) instanceof byte[] key
                && Arrays.equals(key, ascii(KeyLoader.name(PREFIX, number)));
    }

    private Request rewrite(int number) {
        String text =
                random.ints(WORDS, 0, VOCABULARY).mapToObj(word -> "w" + word).collect(Collectors.joining(" "));
        byte[] payload = new byte[DOCUMENT_BYTES - text.length()];
        random.nextBytes(payload);
        String key = KeyLoader.name(PREFIX, number);
        return write("HSET", key, "owner", number % owners, "version", ++version, "text", text, "payload", payload);
    }
}
