package io.cairn.bench.compare;

import io.cairn.bench.load.CollectionFiller;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.bloom.RedisBloomProtocol.BloomFilterCommand;

/**
 * A workload on collections of a given size: its request, and the data that is loaded first.
 *
 * <p>{@link #INCR}, {@link #MSET} and {@link #HGETALL} use one key per element; all others use a single key. Random
 * numbers are below the number of elements.
 *
 * <p><i>Immutable.</i>
 */
enum ElementTest {
    /** Increments a random counter. */
    INCR("INCR", "counter:" + ElementTest.RANDOM),
    /** Sets ten random strings. */
    MSET(mset()),
    /** Pushes to the head of a list, which grows from the given size. */
    LPUSH("LPUSH", "list", ElementTest.VALUE),
    /** Pops from the head of a list, which shrinks to the given size. */
    LPOP("LPOP", "list"),
    /** Pops from the tail of a list, which shrinks to the given size. */
    RPOP("RPOP", "list"),
    /** Reads the first hundred items. */
    LRANGE_100("LRANGE", "list", "0", "99"),
    /** Adds members from a range twice the set's size, so that initially half are new. */
    SADD("SADD", "set", "member:" + ElementTest.RANDOM),
    /** Adds random members to a set that is empty when a round begins. */
    SADD_GROW("SADD", "set", "member:" + ElementTest.RANDOM),
    /** Pops from a set, which shrinks to the given size. */
    SPOP("SPOP", "set"),
    /** Overwrites an existing field. */
    HSET("HSET", "hash", "field:" + ElementTest.RANDOM, ElementTest.VALUE),
    /** Sets random fields of a hash that is empty when a round begins. */
    HSET_GROW("HSET", "hash", "field:" + ElementTest.RANDOM, ElementTest.VALUE),
    /** Reads a random hash of ten fields. */
    HGETALL("HGETALL", "hash:" + ElementTest.RANDOM),
    /** Changes the score of an existing member. */
    ZADD("ZADD", "zset", ElementTest.RANDOM, "member:" + ElementTest.RANDOM),
    /** Gives random scores to random members of a sorted set that is empty when a round begins: a new leaderboard. */
    ZADD_GROW("ZADD", "zset", ElementTest.RANDOM, "member:" + ElementTest.RANDOM),
    /** Pops from a sorted set, which shrinks to the given size. */
    ZPOPMIN("ZPOPMIN", "zset"),
    /** Reads a hundred members, starting at a random score. */
    ZRANGE("ZRANGE", "zset", ElementTest.RANDOM, "+inf", "BYSCORE", "LIMIT", "0", "100"),
    /** Reads the score of a random member. */
    ZSCORE("ZSCORE", "zset", "member:" + ElementTest.RANDOM),
    /** Reads the rank of a random member. */
    ZRANK("ZRANK", "zset", "member:" + ElementTest.RANDOM),
    /** Counts the members from a random score upward. */
    ZCOUNT("ZCOUNT", "zset", ElementTest.RANDOM, "+inf"),
    /** Appends to a stream, which grows from the given size. */
    XADD("XADD", "stream", "*", "field", ElementTest.VALUE),
    /** Reads the length of a stream. */
    XLEN("XLEN", "stream"),
    /** Reads the last ten entries of a stream. */
    XREVRANGE("XREVRANGE", "stream", "+", "-", "COUNT", "10"),
    /** Adds new items to a Bloom filter that is reserved for the given number. */
    BF_ADD("BF.ADD", "bloom", "item:" + ElementTest.RANDOM + ElementTest.RANDOM),
    /** Deletes a set, with one request per round. */
    DEL("DEL", "set");

    private static final String RANDOM = "__rand_int__";
    private static final String VALUE = "__value__";
    private static final int FIELDS = 10;

    private final List<String> request;

    ElementTest(String... request) {
        this.request = List.of(request);
    }

    private static String[] mset() {
        List<String> words = new ArrayList<>(List.of("MSET"));
        for (int i = 0; i < FIELDS; i++) {
            words.add("key:" + RANDOM);
            words.add(VALUE);
        }
        return words.toArray(String[]::new);
    }

    /** Finds a test by name, ignoring case. */
    static Optional<ElementTest> named(String test) {
        for (ElementTest each : values()) {
            if (each.name().equalsIgnoreCase(test)) {
                return Optional.of(each);
            }
        }
        return Optional.empty();
    }

    /** Returns the command name. */
    String command() {
        return request.get(0).toLowerCase(Locale.ROOT);
    }

    /** Returns the key or key prefix. Tests that share it overwrite each other's data. */
    String key() {
        return request.get(1).replace(RANDOM, "");
    }

    /** Returns whether all requests use one collection. */
    boolean hasOneKey() {
        return !request.get(1).contains(RANDOM);
    }

    /** Returns the size of the collection, which has the given prefix before its key. */
    long members(Jedis client, String prefix) {
        String key = prefix + key();
        return switch (key()) {
            case "list" -> client.llen(key);
            case "set" -> client.scard(key);
            case "hash" -> client.hlen(key);
            case "zset" -> client.zcard(key);
            case "stream" -> client.xlen(key);
            case "bloom" -> (Long) client.sendCommand(BloomFilterCommand.CARD, key);
            default -> throw new IllegalStateException(this + " uses no collection");
        };
    }

    /** Returns the request as arguments for redis-benchmark. */
    List<String> request(int valueBytes) {
        String value = "x".repeat(valueBytes);
        return request.stream().map(word -> word.equals(VALUE) ? value : word).toList();
    }

    /** Returns the exclusive upper bound of the random numbers. */
    long range(long elements) {
        return this == SADD ? 2 * elements : elements;
    }

    /** Returns whether the requests leave the size unchanged, so that one load serves several rounds. */
    boolean keepsSize() {
        return switch (this) {
            case LPUSH, LPOP, RPOP, SADD, SPOP, ZPOPMIN, XADD, BF_ADD, DEL, SADD_GROW, HSET_GROW, ZADD_GROW -> false;
            default -> true;
        };
    }

    /** Returns the number of elements to load before the given number of requests. */
    long filled(long elements, long requests) {
        return switch (this) {
            case LPOP, RPOP, SPOP, ZPOPMIN -> elements + requests;
            case SADD_GROW, HSET_GROW, ZADD_GROW -> 0;
            default -> elements;
        };
    }

    /** Loads the given number of elements. */
    void fill(CollectionFiller loader, long count) {
        switch (this) {
            case INCR -> loader.counters("counter:", count);
            case MSET -> loader.strings("key:", count);
            case LPUSH, LPOP, RPOP, LRANGE_100 -> loader.list("list", count);
            case SADD -> loader.set("set", count, 2);
            case SADD_GROW, SPOP, DEL -> loader.set("set", count, 1);
            case HSET, HSET_GROW -> loader.hash("hash", count);
            case HGETALL -> loader.hashes("hash:", count, FIELDS);
            case ZADD, ZADD_GROW, ZPOPMIN, ZRANGE, ZSCORE, ZRANK, ZCOUNT -> loader.scores("zset", count);
            case XADD, XLEN, XREVRANGE -> loader.stream("stream", count);
            case BF_ADD -> loader.bloomFilter("bloom", count);
        }
    }
}
