package io.cairn.bench.load;

import static io.cairn.server.command.TextBytes.ascii;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Jedis;

/**
 * Loads collections over one connection, replacing any existing value. Elements are named as in {@code redis-benchmark}
 * ({@code member:000000000042}).
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class CollectionFiller implements AutoCloseable {
    private static final int AT_ONCE = 100;
    private static final int UNANSWERED_MAX = 64;

    private final Jedis client;
    private final Connection connection;
    private final byte[] value;
    private int unanswered;

    /** Adds the arguments of one element. */
    @FunctionalInterface
    private interface Element {
        void addTo(List<byte[]> arguments, long number);
    }

    /** Creates a loader for values of the given size. */
    public CollectionFiller(Jedis client, int valueBytes) {
        this.client = client;
        this.connection = client.getConnection();
        this.value = "x".repeat(valueBytes).getBytes(StandardCharsets.US_ASCII);
    }

    /** Loads counters with the value 0. */
    public void counters(String prefix, long count) {
        byte[] zero = ascii("0");
        for (long i = 0; i < count; i++) {
            send("SET", List.of(name(prefix, i), zero));
        }
        await(0);
    }

    /** Reserves an empty Bloom filter with a false positive rate of 0.01. */
    public void bloomFilter(String key, long capacity) {
        client.del(key);
        send("BF.RESERVE", List.of(ascii(key), ascii("0.01"), ascii(Long.toString(capacity))));
        await(0);
    }

    /** Loads strings. */
    public void strings(String prefix, long count) {
        for (long i = 0; i < count; i++) {
            send("SET", List.of(name(prefix, i), value));
        }
        await(0);
    }

    /** Loads hashes with the given number of fields each. */
    public void hashes(String prefix, long count, int fields) {
        for (long i = 0; i < count; i++) {
            List<byte[]> arguments = new ArrayList<>();
            arguments.add(name(prefix, i));
            for (int field = 0; field < fields; field++) {
                arguments.add(ascii("field:" + field));
                arguments.add(name("value:", i));
            }
            send("HSET", arguments);
        }
        await(0);
    }

    /** Loads a list. */
    public void list(String key, long count) {
        fill("RPUSH", key, count, (arguments, i) -> arguments.add(value));
    }

    /** Loads a set whose member numbers are multiples of {@code step}. */
    public void set(String key, long count, int step) {
        fill("SADD", key, count, (arguments, i) -> arguments.add(name("member:", i * step)));
    }

    /** Loads a hash. */
    public void hash(String key, long count) {
        fill("HSET", key, count, (arguments, i) -> {
            arguments.add(name("field:", i));
            arguments.add(value);
        });
    }

    /** Loads a sorted set in which each member's score is its number. */
    public void scores(String key, long count) {
        fill("ZADD", key, count, (arguments, i) -> {
            arguments.add(ascii(Long.toString(i)));
            arguments.add(name("member:", i));
        });
    }

    /** Loads a stream with one field per entry. */
    public void stream(String key, long count) {
        client.del(key);
        List<byte[]> arguments = List.of(ascii(key), ascii("*"), ascii("field"), value);
        for (long i = 0; i < count; i++) {
            send("XADD", arguments);
        }
        await(0);
    }

    private void fill(String command, String key, long count, Element element) {
        client.del(key);
        for (long i = 0; i < count; ) {
            List<byte[]> arguments = new ArrayList<>();
            arguments.add(ascii(key));
            for (long end = Math.min(count, i + AT_ONCE); i < end; i++) {
                element.addTo(arguments, i);
            }
            send(command, arguments);
        }
        await(0);
    }

    private void send(String command, List<byte[]> arguments) {
        byte[] name = ascii(command);
        connection.sendCommand(() -> name, arguments.toArray(byte[][]::new));
        if (++unanswered == UNANSWERED_MAX) {
            await(UNANSWERED_MAX / 2);
        }
    }

    /** Reads replies until only the given number are outstanding. */
    private void await(int missing) {
        for (Object reply : connection.getMany(unanswered - missing)) {
            if (reply instanceof RuntimeException refusal) {
                throw refusal;
            }
        }
        unanswered = missing;
    }

    private static byte[] name(String prefix, long number) {
        return ascii(KeyLoader.name(prefix, number));
    }

    @Override
    public void close() {
        client.close();
    }
}
